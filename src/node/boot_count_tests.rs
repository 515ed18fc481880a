//! A node restarts many times while another one is away.

use std::time::Duration;

use super::ORIGINS_MAX;
use crate::model::{Bounds, DotSet, Origin, Refusal, Reply, Request};
use crate::storage::{Batch, Table, rows};
use crate::testing::Cluster;

/// Number of origins after the restarts of the test.
const ORIGINS: u32 = 10_000;

/// The state on disk after many process runs. Each run has overwritten the value of the previous run.
fn long_life(runs: u32) -> Batch {
    let mut seen = DotSet::default();
    (1..=runs).for_each(|run| seen.insert_run(Origin::new(run, u64::from(run) << 7), 1, 3));
    let mut batch = Batch::default();
    seen.origins().for_each(|origin| rows::put_runs(&mut batch, Table::Seen, origin, seen.runs(origin)));
    batch
}

#[test]
fn a_member_recovers_after_ten_thousand_restarts_of_another_one() {
    let restarts = crate::testing::cases::few_or_all(3, 30);
    let mut cluster = Cluster::new("a b c", 5);
    cluster.put('a', "k", "first");
    cluster.settle();
    cluster.crash('c');
    for name in ['a', 'b'] {
        cluster.crash(name);
        cluster.damage(name, long_life(ORIGINS - restarts));
    }
    cluster.start('a');
    cluster.start('b');
    cluster.settle();

    for restart in (0..restarts).rev() {
        cluster.crash('b');
        cluster.start('b');
        cluster.run(Duration::from_millis(30));
        cluster.put('b', "k", &restart.to_string());
    }
    cluster.settle();
    cluster.start('c');
    cluster.settle();

    // The test cluster panics if a message exceeds the size limits.
    assert_eq!(cluster.get_everywhere("k"), ["0", "0", "0"]);
    let origins = |cluster: &mut Cluster, name| match cluster.ask(name, Request::Status) {
        Reply::Status(status) => (status.origins, status.seen_hash),
        other => panic!("{other:?}"),
    };
    let all = ['a', 'b', 'c'].map(|name| origins(&mut cluster, name));
    assert!(all[0].0 <= Bounds::default().origins, "the old origins are retired: {all:?}");
    assert!(all[0] == all[1] && all[1] == all[2], "{all:?}");
}

#[test]
fn a_run_beyond_the_maximum_number_of_origins_refuses_writes() {
    let mut cluster = Cluster::new("a b", 6);
    // While `b` is down, no origin is retired.
    cluster.crash('b');
    cluster.crash('a');
    cluster.damage('a', long_life(ORIGINS_MAX as u32));
    cluster.start('a');
    cluster.settle();

    let refused = cluster.put('a', "k", "v");

    assert_eq!(refused, Reply::Refused(Refusal::TooManyOrigins { limit: ORIGINS_MAX }));
}
