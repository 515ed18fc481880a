//! The requests of `WAIT`. Each gets its answer in the turn of the confirmation that it needs.

use std::time::Duration;

use crate::model::{Dot, DotSet, Instant, Reply, RequestId};
use crate::node::Node;
use crate::node::timers::NodeTimer;
use crate::storage::Storage;

/// Maximum number of requests that wait. Further ones get the current count.
const COPY_WAITS_MAX: usize = 16_384;
/// Maximum time of one wait. The client then asks again, which also finds copies that no confirmation has told of.
const PATIENCE_MAX: Duration = Duration::from_millis(50);

#[derive(Debug)]
pub(super) struct CopyWait {
    id: RequestId,
    through: Option<Dot>,
    wanted: usize,
    until: Instant,
}

impl<S: Storage> Node<S> {
    pub(in crate::node) fn await_copies(
        &mut self,
        id: RequestId,
        through: Option<Dot>,
        wanted: usize,
        patience: Duration,
    ) {
        let has_room = self.replication.copy_waits.len() < COPY_WAITS_MAX;
        let until = self.cx.now.mono + if has_room { patience.min(PATIENCE_MAX) } else { Duration::ZERO };
        self.answer_or_keep(CopyWait { id, through: through.or(self.last_write()), wanted, until });
    }

    /// Counts again for the requests whose last write is among the `confirmed` ones, or whose time has ended.
    pub(super) fn follow_copy_waits(&mut self, confirmed: &DotSet) {
        self.timers[NodeTimer::CopyWait] = None;
        for wait in std::mem::take(&mut self.replication.copy_waits) {
            if wait.until <= self.cx.now.mono || wait.through.is_some_and(|dot| confirmed.contains(dot)) {
                self.answer_or_keep(wait);
            } else {
                self.keep_copy_wait(wait);
            }
        }
    }

    fn answer_or_keep(&mut self, wait: CopyWait) {
        let members = self.count_peers_with(wait.through.into_iter(), false);
        if members >= wait.wanted || wait.until <= self.cx.now.mono {
            self.cx.out.reply(wait.id, Reply::Copies { through: wait.through, members });
        } else {
            self.keep_copy_wait(wait);
        }
    }

    fn keep_copy_wait(&mut self, wait: CopyWait) {
        let timer = &mut self.timers[NodeTimer::CopyWait];
        *timer = Some(timer.map_or(wait.until, |earlier| earlier.min(wait.until)));
        self.replication.copy_waits.push(wait);
    }
}
