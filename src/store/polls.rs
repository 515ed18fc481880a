//! The open polls of this node: timestamp collisions in which its first value is behind, and votes are missing.

use super::disk;
use super::error::StoreError;
use super::state::Store;
use crate::model::{Key, Version};
use crate::protocol::conflict::decisions::header;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, ballots};

/// The two versions of an open poll, without their values.
pub(crate) struct OpenPoll {
    pub key: Key,
    /// The version that reads show for now.
    pub leader: Version,
    /// The version that this node had first.
    pub ballot: Version,
}

impl Store {
    /// The open polls of the keys with a prefix, in key order.
    pub(crate) async fn open_polls(&self, prefix: Vec<u8>) -> Result<Vec<OpenPoll>, StoreError> {
        let read = move |store: &Store| {
            store.snapshot(|disk| {
                let mut polls = Vec::new();
                for partition in disk::partitions_here(disk)? {
                    let replica = PartitionReader::new(disk, partition);
                    for (key, ballot) in ballots::with_prefix(&replica, &prefix)? {
                        // A ballot outlives its poll by a few seconds.
                        if let [leader] = rows::head(&replica, &key)?.versions()
                            && (leader.stamp, leader.tombstone) == (ballot.stamp, false)
                            && leader.votes <= 1
                            && leader.vote_winner.unwrap_or(leader.dot) != ballot.dot
                        {
                            polls.push(OpenPoll { key, leader: header(leader), ballot: header(&ballot) });
                        }
                    }
                }
                polls.sort_by(|one, other| one.key.cmp(&other.key));
                Ok(polls)
            })
        };
        self.heavy(read).await
    }
}
