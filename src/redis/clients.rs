//! The connected clients, and what they have done.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::Bytes;
use tokio::sync::oneshot;

use super::activity::ClientActivity;
use crate::model::{Address, Instant};

/// Something that is counted for `INFO`.
#[derive(Clone, Copy)]
pub(super) enum ClientEvent {
    Command,
    Error,
    Hit,
    Miss,
    ByteIn,
    ByteOut,
}

/// Each client has its own counters, so that processors share none.
#[derive(Default)]
pub(super) struct ClientCounters {
    counts: [AtomicU64; 6],
    activity: Mutex<ClientActivity>,
}

impl ClientCounters {
    pub fn add(&self, event: ClientEvent, count: usize) {
        if count > 0 {
            self.counts[event as usize].fetch_add(count as u64, Ordering::Relaxed);
        }
    }

    fn get(&self, event: ClientEvent) -> u64 {
        self.counts[event as usize].load(Ordering::Relaxed)
    }

    pub fn activity(&self) -> MutexGuard<'_, ClientActivity> {
        self.activity.lock().expect("nothing panics while holding it")
    }
}

/// A client as `CLIENT LIST` shows it.
pub(super) struct ClientRecord {
    pub address: String,
    /// The address at which it has reached this node.
    pub reached_at: Option<Address>,
    pub since: Instant,
    pub name: Bytes,
    pub library: (Bytes, Bytes),
    pub counters: Arc<ClientCounters>,
    /// Dropping it tells the session to end.
    stay: Option<oneshot::Sender<()>>,
}

#[derive(Default)]
pub(super) struct ClientTable {
    /// The number of clients that have ever connected, and so the id of the last one.
    pub received: u64,
    pub connected: BTreeMap<u64, ClientRecord>,
    /// The sums of the clients that have left.
    gone: ClientCounters,
}

impl ClientTable {
    /// Adds a client, and returns its id.
    pub fn add(&mut self, since: Instant, address: String, counters: Arc<ClientCounters>) -> u64 {
        self.received += 1;
        let record = ClientRecord {
            address,
            reached_at: None,
            since,
            name: Bytes::new(),
            library: Default::default(),
            counters,
            stay: None,
        };
        self.connected.insert(self.received, record);
        self.received
    }

    /// Returns a channel that [`ClientTable::dismiss_all`] closes.
    pub fn dismissal(&mut self, id: u64) -> Option<oneshot::Receiver<()>> {
        let (stay, dismissal) = oneshot::channel();
        self.connected.get_mut(&id)?.stay = Some(stay);
        Some(dismissal)
    }

    /// Ends the sessions of all clients, after the commands that they are running.
    pub fn dismiss_all(&mut self) {
        self.connected.values_mut().for_each(|client| client.stay = None);
    }

    pub fn remove(&mut self, id: u64) {
        let Some(record) = self.connected.remove(&id) else { return };
        for (sum, own) in self.gone.counts.iter_mut().zip(&record.counters.counts) {
            *sum.get_mut() += own.load(Ordering::Relaxed);
        }
    }

    /// The sum of all clients since the start.
    pub fn total(&self, event: ClientEvent) -> u64 {
        self.gone.get(event) + self.connected.values().map(|client| client.counters.get(event)).sum::<u64>()
    }

    /// The line of a client in `CLIENT LIST`.
    pub fn line(&self, id: u64, now: Instant) -> String {
        let Some(client) = self.connected.get(&id) else { return String::new() };
        let [name, library, version] =
            [&client.name, &client.library.0, &client.library.1].map(|word| String::from_utf8_lossy(word));
        let address = &client.address;
        let local = client.reached_at.as_ref().map_or("", Address::as_str);
        let age = now.since(client.since).as_secs();
        let activity = client.counters.activity().fields(client.since, now);
        let [received, sent, commands] = [ClientEvent::ByteIn, ClientEvent::ByteOut, ClientEvent::Command]
            .map(|event| client.counters.get(event));
        format!(
            "id={id} addr={address} laddr={local} name={name} age={age} {activity} lib-name={library} lib-ver={version} \
             tot-net-in={received} tot-net-out={sent} tot-cmds={commands}\n"
        )
    }
}
