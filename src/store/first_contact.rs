//! The first contact of an empty node with its cluster. Until then, the node must refuse most reads, and a write would keep it from
//! copying the data first. So its clients wait for some seconds.

use std::sync::atomic::Ordering;
use std::time::Duration;

use super::error::StoreError;
use super::state::Store;
use crate::model::{Address, Mode, NodeId, Request, Status, TroubleKind};

/// Maximum time for which the clients of an empty node wait for its cluster.
pub(super) const FIRST_CONTACT_TIME_MAX: Duration = Duration::from_secs(10);
/// Interval between two looks at the node while clients wait.
const INTERVAL: Duration = Duration::from_millis(5);
/// The same afterwards, while the node still seeks its cluster.
const LATER_INTERVAL: Duration = Duration::from_millis(500);

impl Store {
    /// Makes [`Store::first_contact`] wait, and tells the node which nodes answer at its seed addresses. `node_at` knows that.
    pub(crate) fn expect_contact(
        &self,
        mut seeds: Vec<Address>,
        node_at: impl Fn(&Address) -> Option<NodeId> + Send + Sync + 'static,
    ) {
        if !self.is_filling().unwrap_or(false) {
            return;
        }
        self.0.expects_contact.store(true, Ordering::Release);
        let store = self.clone();
        self.0.tasks.spawn(Box::pin(async move {
            let began = store.uptime();
            // Clients get the errors of the node themselves.
            while let Ok(status) = store.report_seeds(&mut seeds, &node_at).await {
                let has_waited = store.uptime().since(began) >= FIRST_CONTACT_TIME_MAX;
                if has_waited || store.has_contact(&status).unwrap_or(true) {
                    store.0.expects_contact.store(false, Ordering::Release);
                }
                let is_seeking =
                    status.troubles.iter().any(|trouble| trouble.kind == TroubleKind::UnmetCluster);
                match (store.expects_contact(), is_seeking) {
                    (true, _) => store.sleep(INTERVAL).await,
                    (false, true) => store.sleep(LATER_INTERVAL).await,
                    (false, false) => break,
                }
            }
            store.0.expects_contact.store(false, Ordering::Release);
        }));
    }

    /// Whether clients still have to wait for [`Store::first_contact`].
    pub(crate) fn expects_contact(&self) -> bool {
        self.0.expects_contact.load(Ordering::Acquire)
    }

    /// Waits until this node knows whether its cluster has data, or has tried long enough to find that out.
    pub(crate) async fn first_contact(&self) {
        while self.expects_contact() {
            self.sleep(INTERVAL).await;
        }
    }

    /// Tells the node of the seed addresses that have answered, removes these, and returns its status.
    async fn report_seeds(
        &self,
        seeds: &mut Vec<Address>,
        node_at: &impl Fn(&Address) -> Option<NodeId>,
    ) -> Result<Box<Status>, StoreError> {
        for seed in std::mem::take(seeds) {
            match node_at(&seed) {
                Some(id) => drop(self.ask(Request::SeedFound { seed, id }, Duration::ZERO).await?),
                None => seeds.push(seed),
            }
        }
        self.status().await
    }

    fn has_contact(&self, status: &Status) -> Result<bool, StoreError> {
        let has_met_data = status.dots_seen > 0 || status.me.mode == Mode::Syncing;
        let is_refused = status.refused.is_some() || self.differing_settings()?.is_some();
        Ok(has_met_data || is_refused || status.is_caught_up || !self.is_filling()?)
    }
}
