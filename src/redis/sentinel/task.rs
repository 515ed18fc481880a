//! Keeps the choice up to date, and moves the clients when it changes.

use std::time::Duration;

use bytes::Bytes;

use super::choice::NodeChoice;
use crate::model::offer::RedisOffer;
use crate::model::{Address, Intake, Member, Mode};
use crate::redis::sentinel_state::{SWITCH_CHANNEL, SentinelView, host_and_port};
use crate::redis::shared::RedisShared;
use crate::store::StoreError;

/// Interval between two looks at the offers.
const INTERVAL: Duration = Duration::from_millis(200);
/// The port of a service without a listener.
const DEFAULT_PORT: u16 = 6379;

/// Runs until the store is closed.
pub(in crate::redis) async fn run(shared: &RedisShared) {
    let (store, mut task, mut was_asked) = (&shared.store, None, false);
    while !store.is_closed() {
        if task.is_none() {
            task = store.offer(None).await.ok().map(|table| SentinelTask::new(shared, table.me));
        }
        if let Some(task) = &mut task
            && let Err(error) = task.look(was_asked).await
        {
            tracing::debug!("the choice for Sentinel clients stays as it is: {error}");
        }
        tokio::select! {
            biased;
            () = shared.sentinel.asked.notified(), if !was_asked => was_asked = true,
            () = shared.sentinel.stopping.notified() => {}
            () = store.sleep(INTERVAL) => {}
        }
    }
}

struct SentinelTask<'a> {
    shared: &'a RedisShared,
    choice: NodeChoice,
    last_named: Option<Address>,
}

impl<'a> SentinelTask<'a> {
    fn new(shared: &'a RedisShared, me: Member) -> SentinelTask<'a> {
        let settings = &shared.settings.sentinel;
        let beside_peers = || {
            let port = shared.listener.map_or(DEFAULT_PORT, |(port, _)| port);
            Address::new(&format!("{}:{port}", me.address.as_str().rsplit_once(':')?.0)).ok()
        };
        let address = settings.address.clone().or_else(beside_peers).unwrap_or(me.address);
        let zone = settings.zone.clone();
        let own = RedisOffer { address, zone, is_ready: false, term: None, names: None, was_asked: false };
        SentinelTask { shared, choice: NodeChoice::new(me.id, own), last_named: None }
    }

    async fn look(&mut self, was_asked: bool) -> Result<(), StoreError> {
        let (store, choice) = (&self.shared.store, &mut self.choice);
        if choice.has_lagging() {
            let peers = store.status().await?.peers;
            peers.iter().filter(|peer| peer.lag == 0).for_each(|peer| choice.on_level(&peer.id));
        }
        choice.own.was_asked = was_asked;
        let (told, is_ready) = (choice.own.clone(), store.is_ready().await?);
        let table = store.offer(Some(told.clone())).await?;
        // If all nodes are full, clients still need one to read and to delete.
        let gives_way = table.intake != Intake::Everything && table.has_peer_with_room;
        let is_ready = is_ready && !self.shared.sentinel.refuses_writes();
        choice.own.is_ready = is_ready && table.mode == Mode::Normal && !gives_way;
        if told.is_ready && !choice.own.is_ready && self.shared.sentinel.has_own_clients() {
            // The peers follow the offer, and the node refuses writes already.
            super::hand_over::await_peers(self.shared).await;
        }
        choice.burdens = table.burdens;
        let must_dismiss = choice.step(store.uptime(), table.peers);
        self.show(table.intake);
        if must_dismiss {
            tracing::info!(
                event = "sentinel-dismissal",
                "disconnecting Redis clients, so that they move to another node"
            );
            self.shared.clients.lock().dismiss_all();
        }
        if self.choice.own != told {
            store.offer(Some(self.choice.own.clone())).await?;
        }
        Ok(())
    }

    /// Gives the choice to commands and subscribers.
    fn show(&mut self, intake: Intake) {
        let SentinelTask { shared, choice, last_named } = self;
        let others = choice.offers().filter(|(id, offer)| **id != choice.me && offer.zone == choice.own.zone);
        shared.sentinel.view.send_replace(SentinelView {
            named: choice.named().map(|(id, offer)| (id.clone(), offer.clone())),
            names_itself: choice.own.term.is_some(),
            is_named_by_any: choice.followers().next().is_some(),
            others: others.map(|(id, offer)| (id.clone(), offer.clone())).collect(),
            silent: choice
                .silent()
                .map(|(id, offer)| (id.clone(), offer.map(|it| it.address.clone())))
                .collect(),
            was_asked: choice.own.was_asked,
            intake,
        });
        let Some((id, RedisOffer { address, .. })) = choice.named() else { return };
        let Some(old) = last_named.replace(address.clone()).filter(|old| old != address) else { return };
        tracing::info!(
            event = "sentinel-switch",
            "Sentinel clients now use {id} at {address}, instead of {old}"
        );
        let places = [host_and_port(&old), host_and_port(address)].concat().join(" ");
        let message = format!("{} {places}", shared.settings.sentinel.name);
        // Without Sentinel clients, a pattern such as `*` belongs to a program that expects only its own messages.
        shared.channels.lock().announce(
            &Bytes::from_static(SWITCH_CHANNEL),
            &message.into(),
            choice.own.was_asked,
        );
    }
}
