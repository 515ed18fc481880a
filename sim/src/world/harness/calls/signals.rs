//! SIGTERM and SIGHUP: the services of a node stop in order, or reload their settings.

use std::time::Duration;

use reknit::internals::driver::Tasks;
use tokio::sync::oneshot;

use crate::scenario::Boundary;
use crate::world::{Harness, Order};

/// The time that the ports of a real node give the requests in progress.
const CLIENTS_TIME_MAX: Duration = Duration::from_secs(10);

/// A signal whose handler has not ended.
pub(super) struct OpenSignal {
    pub node: usize,
    is_stop: bool,
    /// `None` until the handler has begun.
    ended: Option<oneshot::Receiver<()>>,
    /// Dropped once the node has no open calls.
    clients: Option<oneshot::Sender<()>>,
}

impl Harness {
    /// Sends SIGTERM or SIGHUP to a node.
    pub(in crate::world::harness) fn signal(&mut self, node: usize, is_stop: bool) {
        if self.is_on(node) && !self.is_stopping(node) {
            self.calls.signals.push(OpenSignal { node, is_stop, ended: None, clients: None });
        }
    }

    pub(in crate::world::harness) fn is_stopping(&self, node: usize) -> bool {
        self.calls.signals.iter().any(|signal| signal.node == node && signal.is_stop)
    }

    /// Begins and ends the handlers of a node, after a round of its store.
    pub(super) fn follow_signals(&mut self, node: usize) {
        let (process, settings) = (&self.calls.processes[&node], &self.nodes[node].settings);
        let has_clients = self.calls.open.values().any(|open| open.node == node);
        for signal in self.calls.signals.iter_mut().filter(|it| it.node == node && it.ended.is_none()) {
            let (services, runtime) = (process.services.clone(), process.runtime.clone());
            let ((end, ended), (clients, gone)) = (oneshot::channel(), oneshot::channel());
            (signal.ended, signal.clients) = (Some(ended), Some(clients));
            let reloaded = (!signal.is_stop).then(|| settings.clone());
            process.runtime.spawn(Box::pin(async move {
                match reloaded {
                    Some(settings) => services.reload(settings).await,
                    None => services.stop(async { _ = runtime.within(CLIENTS_TIME_MAX, gone).await }).await,
                }
                _ = end.send(());
            }));
        }
        self.calls.signals.retain_mut(|signal| {
            signal.clients.take_if(|_| signal.node == node && !has_clients);
            let has_ended = signal.ended.as_mut().is_some_and(|ended| ended.try_recv().is_ok());
            if has_ended && signal.is_stop {
                self.outages.stopped.insert(signal.node);
                self.orders.push_back(Order::Crash(signal.node, Boundary::BetweenTurns));
            }
            !has_ended
        });
    }
}
