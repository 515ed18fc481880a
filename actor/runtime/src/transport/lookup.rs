//! Looks up host names, and remembers where each peer was last.

use std::collections::BTreeMap;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, Semaphore, oneshot, watch};
use tokio::time::timeout;

use super::registry::ROUTES_MAX;
use crate::{Address, NodeId};

/// Maximum time for one look-up. By default, the C library needs as long to give up three silent name servers.
const LOOKUP_MAX: Duration = Duration::from_secs(30);
/// Maximum number of look-ups that this process runs at a time. Each blocks a thread, and cannot be cancelled.
const LOOKUPS_MAX: usize = 256;
/// Maximum number of socket addresses that are used for one name.
const SOCKETS_MAX: usize = 16;

static LOOKUP_THREADS: Semaphore = Semaphore::const_new(LOOKUPS_MAX);

/// At least one socket address, or why the name has none.
type Found = Result<Vec<SocketAddr>, String>;

/// The socket addresses of `host:port`. It takes at most [`LOOKUP_MAX`].
pub(crate) async fn look_up(address: &Address) -> Found {
    if let Ok(socket) = address.as_str().parse() {
        return Ok(vec![socket]);
    }
    let found = timeout(LOOKUP_MAX, ask_system(address.clone())).await;
    let found = found.unwrap_or_else(|_| Err(format!("no answer within {} s", LOOKUP_MAX.as_secs())));
    found.map_err(|reason| format!("the look-up of its name has failed ({reason})"))
}

/// The look-up gets a thread of its own. On tokio's blocking threads, it would delay reads of the disk and the end of the process.
async fn ask_system(address: Address) -> Found {
    let room = LOOKUP_THREADS.acquire().await.expect("it is never closed");
    let (sender, receiver) = oneshot::channel();
    let ask = move || {
        let _room = room;
        let _ = sender.send(address.as_str().to_socket_addrs());
    };
    std::thread::Builder::new().name("look-up".into()).spawn(ask).map_err(|error| error.to_string())?;
    let sockets = receiver.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
    let sockets = Vec::from_iter(sockets.take(SOCKETS_MAX));
    if sockets.is_empty() { Err("it has no address".into()) } else { Ok(sockets) }
}

/// A look-up that goes on while nobody waits for it.
pub(super) struct Lookup(watch::Receiver<Option<Found>>);

impl Lookup {
    pub fn start(found: impl Future<Output = Found> + Send + 'static) -> Lookup {
        let (sender, receiver) = watch::channel(None);
        tokio::spawn(async move { sender.send_replace(Some(found.await)) });
        Lookup(receiver)
    }

    /// Waits for the result. Cancel safe.
    pub async fn found(&mut self) -> Found {
        let found = self.0.wait_for(Option::is_some).await.ok().and_then(|found| found.clone());
        found.unwrap_or_else(|| Err("this node is stopping".into()))
    }
}

/// The result of the last look-up of a name, and the peer that had this name.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct LastAddress {
    pub(super) peer: NodeId,
    pub(super) sockets: Vec<SocketAddr>,
}

/// The last addresses of peers, by `host:port`. With [`ROUTES_MAX`] entries, it drops one for each new one.
#[derive(Debug, Default)]
pub struct LastAddresses {
    table: Mutex<BTreeMap<Address, LastAddress>>,
    changed: Notify,
}

impl LastAddresses {
    /// Takes over the table of an earlier process.
    pub fn restore(&self, stored: BTreeMap<Address, LastAddress>) {
        self.table().extend(stored.into_iter().take(ROUTES_MAX));
    }

    /// Waits for a change since the last call, and returns the table. Cancel safe.
    pub async fn changed(&self) -> BTreeMap<Address, LastAddress> {
        self.changed.notified().await;
        self.table().clone()
    }

    pub(super) fn get(&self, address: &Address) -> Option<LastAddress> {
        self.table().get(address).cloned()
    }

    pub(super) fn remember(&self, address: &Address, last: LastAddress) {
        let mut table = self.table();
        // A name server may rotate its answers.
        let has_same = |known: &LastAddress| {
            known.peer == last.peer
                && known.sockets.len() == last.sockets.len()
                && last.sockets.iter().all(|socket| known.sockets.contains(socket))
        };
        if !is_name(address) || table.get(address).is_some_and(has_same) {
            return;
        }
        if table.len() >= ROUTES_MAX && !table.contains_key(address) {
            table.pop_first();
        }
        table.insert(address.clone(), last);
        self.changed.notify_one();
    }

    pub(super) fn forget(&self, address: &Address) {
        if self.table().remove(address).is_some() {
            self.changed.notify_one();
        }
    }

    fn table(&self) -> MutexGuard<'_, BTreeMap<Address, LastAddress>> {
        self.table.lock().expect("no holder panics")
    }
}

/// Whether the host of an address needs a look-up.
pub(super) fn is_name(address: &Address) -> bool {
    address.as_str().parse::<SocketAddr>().is_err()
}
