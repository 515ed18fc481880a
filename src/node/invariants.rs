//! The facts that hold at the end of each turn. Tests, seeds and the fuzzer assert them, so that a run fails at the cause.
//!
//! They concern only the node's own bookkeeping: no peer and no disk can make one false.

use super::Node;
use super::timers::NodeTimer;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    pub(super) fn assert_invariants(&self) {
        assert!(!self.cx.membership.has_changed(), "outputs leave before the member table is durable");
        assert!(self.cx.replica.unindexed.is_empty(), "the index of collections is behind their rows");
        assert_eq!(
            self.space.is_enough(),
            self.timers[NodeTimer::DiskRetry].is_none(),
            "exactly a full disk is tried again"
        );
        self.handshakes.assert_invariants(&self.cx.out, self.deletes.resync().is_running());
        self.assert_catch_up();
        self.assert_gate();
    }
}
