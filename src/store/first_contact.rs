//! The first contact of an empty node with its cluster. Until then, the node cannot know that it lacks data, and a write
//! would keep it from copying that data first. So its clients wait.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::StoreError;
use super::state::Store;
use crate::model::{Member, MemberState, QuorumState};

/// Maximum time for which an empty node waits for its cluster. It then works alone, like a site that is offline.
pub(super) const FIRST_CONTACT_TIME_MAX: Duration = Duration::from_secs(10);
/// Interval between two looks at the node.
const INTERVAL: Duration = Duration::from_millis(5);

impl Store {
    /// Makes [`Store::first_contact`] wait until this node has data, has begun to copy it, or has found that its peers
    /// have none either. `are_seeds_away` tells whether each seed node has failed to answer.
    pub(crate) fn expect_contact(&self, are_seeds_away: impl Fn() -> bool + Send + Sync + 'static) {
        self.0.expects_contact.store(true, Ordering::Release);
        let store = self.clone();
        self.0.tasks.spawn(Box::pin(async move {
            let has_contact = async {
                // Clients get the errors of the node themselves.
                while !store.has_contact(&are_seeds_away).await.unwrap_or(true) {
                    store.sleep(INTERVAL).await;
                }
            };
            tokio::select! {
                biased;
                () = has_contact => {}
                () = store.sleep(FIRST_CONTACT_TIME_MAX) => {}
            }
            store.0.expects_contact.store(false, Ordering::Release);
        }));
    }

    /// Whether clients still have to wait for [`Store::first_contact`].
    pub(crate) fn expects_contact(&self) -> bool {
        self.0.expects_contact.load(Ordering::Acquire)
    }

    /// Waits until this node knows whether it lacks the data of its cluster.
    pub(crate) async fn first_contact(&self) {
        while self.expects_contact() {
            self.sleep(INTERVAL).await;
        }
    }

    async fn has_contact(&self, are_seeds_away: &impl Fn() -> bool) -> Result<bool, StoreError> {
        let status = self.status().await?;
        if status.dots_seen > 0
            || status.refused.is_some()
            || self.is_filling()?
            || self.differing_settings()?.is_some()
        {
            return Ok(true);
        }
        let members = self.member_table().await?;
        let others = members.iter().map(|view| &view.member).filter(|member| member.id != status.me.id);
        let alive: Vec<&Member> = others.filter(|member| member.state == MemberState::Alive).collect();
        if alive.is_empty() {
            return Ok(are_seeds_away());
        }
        // A digest that differs would have begun the copy. A peer outside the quorum may be new itself.
        let is_compared = |member: &&Member| {
            status.peers.iter().any(|peer| peer.id == member.id && peer.seen_hash.is_some())
        };
        let mut counted = alive.iter().filter(|member| matches!(member.quorum, QuorumState::Counted(_)));
        Ok(counted.any(is_compared) || alive.iter().all(is_compared))
    }
}
