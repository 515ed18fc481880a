//! The node's view of its cluster: members, events, and whether it has caught up.

use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime};

use tokio::sync::watch;

use super::error::{StoreError, StoreErrorKind};
use super::state::Store;
use super::value::system_time;
use crate::model::offer::{OfferTable, RedisOffer};
use crate::model::{Address, MemberState, MemberView, Mode, PeerStatus, QuorumState, Reply, Request, Status};
use crate::storage::rows;

/// Interval between two looks at the state of a node that is catching up.
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(20);

/// A member of a cluster, as one node sees it.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ClusterMember {
    /// Its `node_id`.
    pub id: String,
    /// Its address for peers and HTTP clients, as `host:port`.
    pub address: String,
    /// Whether it answers.
    pub state: MemberState,
}

/// Something that a node reports, such as a member that is down or a conflict.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct NodeEvent {
    /// The kind of event, as in the log and in `GET /events`.
    pub name: &'static str,
    /// The details, for people.
    pub text: String,
    /// The time by the node's clock.
    pub at: SystemTime,
    /// Number of events before this one that were lost, because the node keeps only the last 1024.
    pub missed: u64,
}

/// The events of a node, the oldest first.
#[derive(Debug)]
pub struct NodeEvents {
    store: Store,
    news: watch::Receiver<()>,
    since: u64,
}

impl NodeEvents {
    /// Waits for the next event. `None` once the node has stopped. Dropping the future loses nothing.
    pub async fn next(&mut self) -> Option<NodeEvent> {
        loop {
            self.news.mark_unchanged();
            let mut page = self.store.0.notifier.events_after(self.since, 1);
            if let Some((number, reported)) = page.events.pop() {
                self.since = number;
                let (event, at) = (reported.event, system_time(reported.at.0));
                return Some(NodeEvent { name: event.name, text: event.text, at, missed: page.missed });
            }
            tokio::select! {
                biased;
                changed = self.news.changed() => changed.ok()?,
                _ = self.store.closed() => return None,
            }
        }
    }
}

impl Store {
    /// The events since the start of the node.
    pub(crate) fn events(&self) -> NodeEvents {
        NodeEvents { store: self.clone(), news: self.0.notifier.listen_to_events(), since: 0 }
    }

    pub(crate) async fn status(&self) -> Result<Box<Status>, StoreError> {
        match self.ask(Request::Status, Duration::ZERO).await? {
            Reply::Status(status) => Ok(status),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Whether clients should be sent here: the node has what its reachable peers had at its start.
    pub(crate) async fn is_ready(&self) -> Result<bool, StoreError> {
        if self.0.was_ready.load(Ordering::Relaxed) && !self.is_filling()? {
            return Ok(true);
        }
        let status = self.status().await?;
        let is_ready = status.is_caught_up
            && status.me.mode != Mode::Syncing
            && (status.dots_seen > 0 || !self.expects_contact());
        self.0.was_ready.store(is_ready, Ordering::Relaxed);
        Ok(is_ready)
    }

    /// Whether a replica of this node is catching up with a near peer.
    pub(crate) fn is_behind(&self) -> Result<bool, StoreError> {
        self.snapshot(|disk| {
            for partition in super::disk::partitions_here(disk)? {
                if rows::catch_ups::is_behind(&crate::storage::partition::PartitionReader::new(
                    disk, partition,
                ))? {
                    return Ok(true);
                }
            }
            Ok(false)
        })
    }

    pub(crate) async fn member_table(&self) -> Result<Vec<MemberView>, StoreError> {
        match self.ask(Request::Members, Duration::ZERO).await? {
            Reply::Members(members) => Ok(members),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Tells the other members this node's offer to Sentinel clients, and returns the last ones that they have told.
    pub(crate) async fn offer(&self, own: Option<RedisOffer>) -> Result<Box<OfferTable>, StoreError> {
        match self.ask(Request::Offer(own.map(Box::new)), Duration::ZERO).await? {
            Reply::Offers(table) => Ok(table),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// The addresses of removed members. The member table that clients see leaves them out.
    pub(crate) fn removed_addresses(&self) -> Result<Vec<Address>, StoreError> {
        let members = self.snapshot(|disk| rows::members(disk))?.into_iter().map(|row| row.member);
        Ok(members
            .filter(|member| member.state == MemberState::Forgotten)
            .map(|member| member.address)
            .collect())
    }

    /// Missing copies and stuck moves of partitions.
    pub(crate) async fn placement_problems(&self) -> Result<Vec<String>, StoreError> {
        if !self.is_partitioned() {
            return Ok(Vec::new());
        }
        match self.ask(Request::PlacementProblems, Duration::ZERO).await? {
            Reply::PlacementProblems(problems) => Ok(problems),
            other => Err(StoreError::unexpected(&other)),
        }
    }

    pub(crate) async fn members(&self) -> Result<Vec<ClusterMember>, StoreError> {
        let member = |MemberView { member, .. }| ClusterMember {
            id: member.id.to_string(),
            address: member.address.to_string(),
            state: member.state,
        };
        Ok(self.member_table().await?.into_iter().map(member).collect())
    }

    /// Waits until this node has had the data of each member that answers, and can reach all keys. A node that
    /// `expects_peers`, or knows some, needs at least one of them.
    pub(crate) async fn caught_up(&self, expects_peers: bool) -> Result<(), StoreError> {
        // Under load, a node is rarely level with all peers at the same moment.
        let mut reached = std::collections::BTreeSet::new();
        loop {
            match async { Ok::<_, StoreError>((self.status().await?, self.member_table().await?)) }.await {
                Ok((status, members)) => {
                    let level = status.peers.iter().filter(|peer| self.has_data_of(&status, peer));
                    reached.extend(level.map(|peer| peer.id.clone()));
                    let mut alive = members
                        .iter()
                        .map(|view| &view.member)
                        .filter(|member| member.state == MemberState::Alive);
                    let has_all =
                        alive.all(|member| member.id == status.me.id || reached.contains(&member.id));
                    let has_any = !reached.is_empty() || !expects_peers && status.member_count == 1;
                    let serves = status.me.mode != Mode::Syncing && status.unserved.is_empty();
                    if has_all && has_any && serves && !self.is_filling()? {
                        return Ok(());
                    }
                }
                Err(error) if error.kind() == StoreErrorKind::Unavailable => {}
                Err(error) => return Err(error),
            }
            self.sleep(CATCH_UP_INTERVAL).await;
        }
    }

    /// Whether this node has everything that a peer had at their last handshake.
    fn has_data_of(&self, status: &Status, peer: &PeerStatus) -> bool {
        // Before a handshake, `behind` is zero and the peer seems to lack everything.
        let has_handshake = match self.is_partitioned() {
            false => peer.lag < status.dots_seen,
            true => peer.seen_hash.is_some() && matches!(status.me.quorum, QuorumState::Counted(_)),
        };
        peer.in_step || has_handshake && peer.behind == 0
    }
}
