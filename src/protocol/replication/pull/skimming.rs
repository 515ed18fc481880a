//! Streams of a node that has no room for all entries. The deletes that would make room may lie anywhere in a peer's log.

use super::*;

impl Pulls {
    /// The node leaves out an entry. No step that is under way may count as complete.
    pub(crate) fn begin_skimming(&mut self, now: Now) {
        self.is_skimming = true;
        for pull in self.by_peer.values_mut().filter(|pull| !pull.skims) {
            if matches!(pull.state, StreamState::Connecting | StreamState::Streaming) {
                pull.become_state(StreamState::Error);
                pull.retry_at = Some(now.mono);
            }
        }
    }

    /// The node has room again. Streams continue from their stored positions.
    pub(crate) fn end_skimming(&mut self, now: Now) {
        if std::mem::take(&mut self.is_skimming) {
            for pull in self.by_peer.values_mut().filter(|pull| !pull.is_running()) {
                (pull.hole, pull.digest, pull.look_at) = (None, None, Some(now.mono));
            }
        }
    }

    pub(crate) fn is_skimming(&self) -> bool {
        self.is_skimming
    }
}
