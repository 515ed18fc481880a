//! Writes that Consul's API leaves out.

use super::tests::config;
use super::*;
use crate::model::Key;
use crate::redis::tests::ask_store;

#[test]
fn a_write_is_needless_only_if_no_node_has_a_later_value() {
    for (rules, writer) in itertools::iproduct!(["", "=2x3"], 0..2) {
        let (cluster, key) =
            (TestCluster::new(1, 4, &config(&[("placement", rules)])), Key::from_path("k").unwrap());
        let write = |line| cluster.run(ask_store(cluster.store(writer), line)) == "+OK";
        assert!(write("SET k old"));
        cluster.advance(Duration::from_secs(5));
        let kind = cluster.run(cluster.store(3).read_single(&key)).unwrap().unwrap().content_type;
        let is_needless = |node| cluster.run(cluster.store(node).unchanged(&key, b"old", &kind)).is_some();
        assert!((0..4).all(is_needless), "{rules}");

        // With rules, at least one of the two writers holds the key.
        cluster.partition([writer]);
        if write("SET k new") {
            assert!(!is_needless(3), "{rules}");
            cluster.heal();
            assert!(!is_needless(3), "{rules}");
            assert!(write("SET k old EX 900"));
            cluster.settle();
            assert!(!is_needless(3), "the write would remove the deadline");
        }
    }
}
