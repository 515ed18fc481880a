//! A site returns after a million deletes. Run it with `cargo test --release -p reknit --lib million_deletes_tests -- --ignored`.

use std::time::Duration;

use crate::model::{NodeId, Request};
use crate::storage::Table;
use crate::testing::Cluster;

const WRITES: usize = 1000;
const DELETES: usize = 1_000_000;

#[test]
#[ignore = "takes a minute in a release build"]
fn offline_writes_survive_a_million_deletes_of_other_keys_and_deleted_keys_stay_deleted() {
    let mut cluster = Cluster::new("a c", 1);
    cluster.settle();
    cluster.partition("a | c");
    for number in 0..WRITES {
        cluster.put('c', &format!("orders/{number}"), "offline");
        cluster.put('c', &format!("drafts/{number}"), "offline");
    }
    cluster.settle();
    cluster.ask('a', Request::Remove { id: NodeId::new("c").unwrap(), force: true });
    (0..WRITES).for_each(|number| drop(cluster.delete('a', &format!("drafts/{number}"))));
    for number in 0..DELETES {
        cluster.delete('a', &format!("sessions/{number}"));
        if number % 1000 == 0 {
            cluster.run(Duration::from_secs(1));
        }
    }
    cluster.settle();
    assert_eq!(cluster.row_count('a', Table::Records), 0, "all tombstones are collected");

    cluster.heal();
    cluster.run(Duration::from_secs(60));

    let mut count = |prefix: &str, value: &str| {
        (0..WRITES)
            .filter(|number| cluster.get_everywhere(&format!("{prefix}/{number}")) == [value; 2])
            .count()
    };
    assert_eq!([count("orders", "offline"), count("drafts", "-")], [WRITES; 2]);
}
