//! Brings this node up to date, for a read that must not be stale.
//!
//! A write is acknowledged once one node has it. So a majority is not enough: every node that holds the keys must answer.

use std::time::Duration;

use bytes::Bytes;
use futures_util::future::try_join_all;

use super::error::{Cause, StoreError};
use super::read::{QuorumRead, READ_PATIENCE};
use super::state::Store;
use super::unchanged::every_copy;
use super::waiter_table::KeySelection;
use crate::model::{Key, Member, MemberState, NodeId, PartitionId, Refusal, Reply, Request, WallTime};
use crate::storage::rows;

/// Pause before a further sync with a member.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

impl Store {
    /// Lets later reads of these keys include all writes that any member has acknowledged so far.
    ///
    /// # Errors
    /// A member with some of the keys does not answer within [`READ_PATIENCE`]. Or the selection is a prefix, and has a
    /// partition with several replicas, of which this node has none.
    pub(crate) async fn refresh(&self, selection: &KeySelection) -> Result<(), StoreError> {
        let table = self.member_table().await?.into_iter().map(|view| view.member);
        let members = Vec::from_iter(table.filter(|member| member.state <= MemberState::Down));
        if selection.is_prefix {
            return self.refresh_prefix(&selection.start, &members).await;
        }
        // No client can have written a key that is invalid.
        let Ok(key) = Key::new([b"/", &selection.start[..]].concat()) else { return Ok(()) };
        let holders = self.holders_of(self.partition_of(&key), &members)?;
        let all = QuorumRead { nodes: every_copy(holders.len()), timeout: READ_PATIENCE };
        match self.read(&key, Some(all)).await {
            // The copies are merged, and the later read decides what to make of them.
            Err(error) if error.is_wrong_type() => Ok(()),
            Err(error) if matches!(error.cause(), Cause::Refused(Refusal::Heads { .. })) => Ok(()),
            result => result.map(drop),
        }
    }

    async fn refresh_prefix(&self, prefix: &[u8], members: &[Member]) -> Result<(), StoreError> {
        let me = self.snapshot(|disk| rows::identity(disk))?.map(|identity| identity.id);
        let mut peers = std::collections::BTreeSet::new();
        for partition in self.partitions_below(prefix) {
            let holders = self.holders_of(partition, members)?;
            if self.snapshot(|disk| self.are_readable(disk, &[partition]))? {
                peers.extend(holders.into_iter().filter(|id| Some(*id) != me.as_ref()));
            } else if holders.len() > 1 {
                let text = format!(
                    "this node has no replica of the partition {partition}, so it cannot compare the copies of its keys; \
                     use a node that has one, or allow a stale read"
                );
                return Err(Refusal::Policy(text.into()).into());
            }
        }
        try_join_all(peers.into_iter().map(|peer| self.sync_prefix(peer, prefix))).await.map(drop)
    }

    /// The members with a replica of a partition. Fails if one of them is down.
    fn holders_of<'a>(
        &self,
        partition: PartitionId,
        members: &'a [Member],
    ) -> Result<Vec<&'a NodeId>, StoreError> {
        let holders = members.iter().filter(|member| self.holds(member, partition));
        holders
            .map(|it| if it.state == MemberState::Down { Err(silent(&it.id)) } else { Ok(&it.id) })
            .collect()
    }

    async fn sync_prefix(&self, peer: &NodeId, prefix: &[u8]) -> Result<(), StoreError> {
        let request =
            Request::Sync { peer: peer.clone(), prefix: Bytes::copy_from_slice(prefix), dry_run: false };
        let synced = async {
            loop {
                match self.ask(request.clone(), READ_PATIENCE).await {
                    Ok(Reply::Synced(report)) if matches!(report.ended, "equal" | "repaired") => {
                        return Ok(());
                    }
                    // The peer is not connected now, or too many syncs wait.
                    Err(error) if matches!(error.cause(), Cause::Refused(Refusal::Member(_))) => {}
                    Err(error) => return Err(error),
                    Ok(_) => {}
                }
                self.sleep(RETRY_PAUSE).await;
            }
        };
        tokio::select! {
            biased;
            result = synced => result,
            () = self.sleep(READ_PATIENCE) => Err(silent(peer)),
        }
    }

    /// The time for which this node has reached no majority of the members, itself included. `None` while it reaches one.
    pub(crate) fn cut_off_for(&self) -> Result<Option<Duration>, StoreError> {
        let mut others = self.snapshot(|disk| rows::members(disk))?;
        others.retain(|row| row.member.state <= MemberState::Down);
        let missing = others.iter().filter(|row| row.member.state != MemberState::Alive);
        if missing.clone().count() * 2 <= others.len() {
            return Ok(None);
        }
        let WallTime(last_seen) = missing.map(|row| row.last_seen).max().unwrap_or_default();
        Ok(Some(Duration::from_millis(self.now().0.saturating_sub(last_seen))))
    }
}

fn silent(member: &NodeId) -> StoreError {
    let text = format!(
        "the member {member} does not answer, and may have newer writes; try again later, or allow a stale read"
    );
    StoreError::new(Cause::Refused(Refusal::ReadTimeout { answered: 1, asked: 2 }), text)
}
