//! The place of a connection among the open ones. Clients that wait for changes have places of their own, so that thousands
//! of them leave the ordinary ones to others.

use std::sync::{Arc, Mutex};

use rustix::process::{Resource, getrlimit};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::reaper::Registration;

/// Maximum number of connections of watchers.
const WATCHERS_MAX: u64 = 8192;
/// Open files that watchers leave to HTTP and Redis clients, to peers, and to the store.
const FILES_RESERVED: u64 = 2560;
/// Number of further watchers that may keep an ordinary place. A process with few open files has only these.
const GUESTS_MAX: usize = 256;

/// The place of one connection. Clones share it.
#[derive(Clone, Debug)]
pub(super) struct ConnectionSlot(Arc<Mutex<HeldSlot>>);

#[derive(Debug)]
struct HeldSlot {
    _permit: OwnedSemaphorePermit,
    /// `None` for a watcher: closing it would not free an ordinary place.
    registration: Option<Registration>,
}

/// The places of watchers.
#[derive(Debug)]
pub(super) struct WatcherSlots {
    places: Arc<Semaphore>,
    guests: Arc<Semaphore>,
    /// The number of all watchers that can be admitted.
    pub count: usize,
}

impl ConnectionSlot {
    /// An ordinary place.
    pub fn new(permit: OwnedSemaphorePermit, registration: Registration) -> ConnectionSlot {
        ConnectionSlot(Arc::new(Mutex::new(HeldSlot { _permit: permit, registration: Some(registration) })))
    }
}

impl WatcherSlots {
    /// As many places as the limit of open files allows.
    pub fn new() -> WatcherSlots {
        let files = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let places = files.saturating_sub(FILES_RESERVED).min(WATCHERS_MAX) as usize;
        let (count, guests) = (places + GUESTS_MAX, Arc::new(Semaphore::new(GUESTS_MAX)));
        WatcherSlots { places: Arc::new(Semaphore::new(places)), guests, count }
    }

    /// Admits a request that waits for changes; `None` if there are too many. Its connection moves to a watcher's place
    /// until it closes. If none is free, the request has to hold the returned permit.
    pub fn admit(&self, connection: Option<&ConnectionSlot>) -> Option<Option<OwnedSemaphorePermit>> {
        if let Some(ConnectionSlot(held)) = connection {
            let mut held = held.lock().expect("nothing panics while holding it");
            if held.registration.is_none() {
                return Some(None);
            }
            if let Ok(permit) = Arc::clone(&self.places).try_acquire_owned() {
                *held = HeldSlot { _permit: permit, registration: None };
                return Some(None);
            }
        }
        Arc::clone(&self.guests).try_acquire_owned().ok().map(Some)
    }
}
