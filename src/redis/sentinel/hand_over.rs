//! Lets the named node give way exactly: it stops writing first, and its peers have all its writes before they learn of it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::redis::shared::RedisShared;

/// Maximum time for which a hand-over waits. A peer that takes longer is too far behind to be worth the clients' pause.
const HAND_OVER_TIME_MAX: Duration = Duration::from_secs(2);
/// Maximum time for which a stop then waits until the peers name another node.
const SWITCH_TIME_MAX: Duration = Duration::from_secs(1);
/// Pause between two looks at the commands that are still running.
const PAUSE: Duration = Duration::from_millis(1);

/// Refuses all further writes of clients, if Sentinel sends them here, and waits until no node does so any more. A peer would
/// otherwise send them to the next process of this node, which takes writes beside the new named one.
pub(in crate::redis) async fn before_stop(shared: &RedisShared) {
    let sentinel = &shared.sentinel;
    if !sentinel.has_own_clients() {
        return;
    }
    sentinel.is_giving_way.store(true, Ordering::SeqCst);
    sentinel.stopping.notify_one();
    let mut views = sentinel.view.subscribe();
    tokio::select! {
        biased;
        _ = async { views.wait_for(|view| !view.is_named_by_any).await.is_ok() } => {}
        () = shared.store.sleep(HAND_OVER_TIME_MAX + SWITCH_TIME_MAX) => {}
    }
}

/// Waits until the commands that have begun are done, and the nodes that could be named next have all writes of this one.
pub(super) async fn await_peers(shared: &RedisShared) {
    let store = &shared.store;
    let wait = async {
        while shared.sentinel.running_sessions.load(Ordering::SeqCst) > 0 {
            store.sleep(PAUSE).await;
        }
        store.hand_over().await;
    };
    tokio::select! {
        biased;
        () = wait => {}
        () = store.sleep(HAND_OVER_TIME_MAX) => {}
    }
}
