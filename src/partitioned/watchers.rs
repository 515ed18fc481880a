//! Tells the nodes that follow the changes of a partition when there are new ones.
//!
//! A node that reads the changes of a partition becomes its *watcher*. The next change wakes each watcher once, with a message
//! that carries no data. The watcher then reads again. If that message is lost, the watcher reads again after some seconds.

use super::PartitionedNode;
use super::spreading::Recipient;
use super::watcher_table::ChangeWatchers;
use crate::model::{NodeId, Now, PartitionId, Reply, Request};
use crate::protocol::Message;
use crate::storage::{Storage, StorageError};

/// Maximum number of requests that wait for changes. A store has one at a time, so the oldest ones have no client any more.
const WAITING_MAX: usize = 16;

impl<S: Storage> PartitionedNode<S> {
    /// Makes a node the watcher of the partitions whose changes it reads with this request.
    pub(super) fn add_watcher(&mut self, node: &NodeId, request: &Request) {
        let Request::Changes { after, .. } = request else { return };
        for (partition, _) in after {
            let mark = match self.held.get_mut(partition) {
                Some(held) => held.node.change_mark(),
                None if *partition == PartitionId::UNPLACED => self.main.change_mark(),
                None => continue,
            };
            self.watchers.add(*partition, mark, node);
        }
    }

    /// Answers with the signal of this node once it differs from `known`.
    pub(super) fn await_changes(
        &mut self,
        now: Now,
        recipient: Recipient,
        known: u64,
    ) -> Result<(), StorageError> {
        let ChangeWatchers { signal, waiting, .. } = &mut self.watchers;
        let answered = if known == *signal {
            waiting.push_back(recipient);
            if waiting.len() > WAITING_MAX { waiting.pop_front() } else { None }
        } else {
            Some(recipient)
        };
        let reply = Reply::Count(*signal);
        answered.map_or(Ok(()), |recipient| self.answer(now, recipient, reply))
    }

    /// Wakes the watchers that are due.
    pub(super) fn tell_watchers(&mut self, now: Now) -> Result<(), StorageError> {
        while let Some(node) = self.watchers.due.pop_first() {
            if node != self.settings.id {
                self.send(&node, Message::PartitionChanged);
                continue;
            }
            self.watchers.signal = self.spreading.number();
            while let Some(recipient) = self.watchers.waiting.pop_front() {
                self.answer(now, recipient, Reply::Count(self.watchers.signal))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
#[path = "watchers_tests.rs"]
mod tests;
