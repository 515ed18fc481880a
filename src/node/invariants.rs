//! The facts that hold at the end of each turn. Tests, seeds and the fuzzer assert them, so that a run fails at the cause.
//!
//! They concern only the node's own bookkeeping: no peer and no disk can make one false.

use super::Node;
use super::timers::NodeTimer;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    pub(super) fn assert_invariants(&self) {
        assert!(!self.cx.membership.has_changed(), "outputs leave before the member table is durable");
        self.cx.replica.news.assert_indexed();
        self.assert_disk_checked();
        self.handshakes.assert_invariants(&self.cx.out, self.deletes.resync().is_running());
        self.assert_catch_up();
        self.assert_gate();
    }

    pub(super) fn assert_disk_checked(&self) {
        debug_assert_eq!(
            self.space.is_enough(),
            self.timers[NodeTimer::DiskRetry].is_none(),
            "exactly a full disk is tried again"
        );
    }
}
