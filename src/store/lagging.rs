//! Cursors that this node cannot continue yet. The node remembers since when, so that its patience does not depend on
//! how long each request of a client waits.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use crate::model::Instant;

/// Time that a node has to catch up with a cursor from another node, before the client has to start over.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of cursors that are remembered. The clients of further ones start over at once.
const CURSORS_MAX: usize = 4096;

/// The time at which this node was first behind each cursor, by the cursor's hash.
#[derive(Default)]
pub(super) struct LaggingCursors(Mutex<BTreeMap<u64, Instant>>);

impl LaggingCursors {
    /// Notes that this node is behind a cursor. Returns whether its client has waited long enough.
    pub fn is_overdue(&self, cursor: u64, now: Instant) -> bool {
        let mut cursors = self.cursors();
        if cursors.len() >= CURSORS_MAX && !cursors.contains_key(&cursor) {
            cursors.retain(|_, since| now.since(*since) < CATCH_UP_TIMEOUT * 60);
            if cursors.len() >= CURSORS_MAX {
                return true;
            }
        }
        now.since(*cursors.entry(cursor).or_insert(now)) >= CATCH_UP_TIMEOUT
    }

    fn cursors(&self) -> MutexGuard<'_, BTreeMap<u64, Instant>> {
        self.0.lock().expect("nothing panics while holding it")
    }
}
