use std::time::Duration;

use super::*;
use crate::model::Origin;

fn at(seconds: u64) -> Instant {
    Instant(Duration::from_secs(seconds))
}

fn dot(origin: u64, seq: u64) -> Dot {
    Dot { origin: Origin(origin), seq }
}

#[test]
fn only_a_later_write_of_an_origin_renews_its_time() {
    let (mut writes, partition) = (RecentWrites::default(), PartitionId(1));
    for (time, write) in [(1, dot(1, 5)), (1, dot(2, 1)), (2, dot(1, 5)), (2, dot(1, 4)), (2, dot(2, 2))] {
        writes.extend(at(time), partition, Some(write));
    }
    assert_eq!(writes.since(at(1)), [(partition, dot(1, 5)), (partition, dot(2, 2))]);
    assert_eq!(writes.since(at(2)), [(partition, dot(2, 2))]);
}

#[test]
fn the_origin_with_the_oldest_write_makes_room() {
    let mut writes = RecentWrites::default();
    for origin in 0..=ORIGINS_MAX as u64 {
        writes.extend(at(origin), PartitionId(1), Some(dot(origin, 1)));
    }
    assert_eq!(writes.since(at(0)).len(), ORIGINS_MAX);
    assert_eq!(writes.since(at(1)).len(), ORIGINS_MAX);
}
