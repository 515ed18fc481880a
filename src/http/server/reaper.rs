//! Connection reaper: closes idle connections, the oldest first, while new clients wait for a connection
//! slot.
//!
//! Without it, 1,024 clients that keep connections open or send their headers slowly (slowloris) lock
//! everybody else out until a timeout.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use prometheus_client::metrics::counter::Counter;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

/// Interval between closings while no connection slot is free.
const INTERVAL: Duration = Duration::from_millis(20);
/// Maximum number of connections closed per interval. Starts at 1 and doubles, so that a slowloris attack
/// cannot starve new clients.
const BATCH_MAX: usize = 16;
/// After this time without a closing, the batch size starts at 1 again.
const BATCH_RESET: Duration = Duration::from_secs(5);

/// Hands out connection slots and closes idle connections when none is free.
pub struct ConnectionReaper {
    slots: Arc<Semaphore>,
    connections: OpenConnections,
    reaped: Counter,
    batch: usize,
    next: Instant,
}

impl ConnectionReaper {
    /// A reaper for at most `connections_max` connections; `reaped` counts those it closes.
    pub fn new(connections_max: usize, reaped: Counter) -> ConnectionReaper {
        ConnectionReaper {
            slots: Arc::new(Semaphore::new(connections_max)),
            connections: OpenConnections::default(),
            reaped,
            batch: 1,
            next: Instant::now(),
        }
    }

    /// The number of free connection slots.
    pub fn free_slots(&self) -> usize {
        self.slots.available_permits()
    }

    /// Waits for a connection slot. Cancelling the call loses nothing: the next one continues at the same
    /// pace.
    pub async fn slot(&mut self) -> OwnedSemaphorePermit {
        let now = Instant::now();
        if now > self.next + BATCH_RESET {
            self.batch = 1;
        }
        if now > self.next + INTERVAL {
            self.next = now + INTERVAL;
        }
        loop {
            let slot = Arc::clone(&self.slots).acquire_owned();
            if let Ok(slot) = timeout_at(self.next, slot).await {
                return slot.expect("it is never closed");
            }
            let closed = (0..self.batch).filter(|_| self.connections.close_oldest()).count();
            self.reaped.inc_by(closed as u64);
            self.batch = BATCH_MAX.min(2 * self.batch);
            self.next = Instant::now() + INTERVAL;
        }
    }

    /// Registers a new connection, which also has to close when `shutdown` is cancelled.
    pub fn register(&self, shutdown: &CancellationToken) -> Registration {
        let mut all = self.connections.0.lock().expect("nothing panics while holding it");
        let number = all.last_key_value().map_or(0, |(last, _)| last + 1);
        let closing = shutdown.child_token();
        all.insert(number, closing.clone());
        Registration { connections: self.connections.clone(), number, closing }
    }
}

/// The connections that can be asked to close, in the order in which they were accepted.
#[derive(Clone, Debug, Default)]
struct OpenConnections(Arc<Mutex<BTreeMap<u64, CancellationToken>>>);

impl OpenConnections {
    /// Asks the oldest connection to close that has not been asked yet. Returns false if none is left.
    fn close_oldest(&self) -> bool {
        let oldest = self.0.lock().expect("nothing panics while holding it").pop_first();
        oldest.inspect(|(_, closing)| closing.cancel()).is_some()
    }
}

/// A connection that the reaper knows; dropping it unregisters the connection.
#[derive(Debug)]
pub struct Registration {
    connections: OpenConnections,
    number: u64,
    /// Cancelled once the connection has to close after its requests in progress.
    pub closing: CancellationToken,
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.connections.0.lock().expect("nothing panics while holding it").remove(&self.number);
    }
}
