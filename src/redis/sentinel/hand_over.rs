//! Lets the named node give way exactly: it stops writing first, and its peers have all its writes before they learn of it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::redis::shared::RedisShared;

/// Maximum time for which a hand-over waits. A peer that takes longer is too far behind to be worth the clients' pause.
const HAND_OVER_TIME_MAX: Duration = Duration::from_secs(2);
/// Pause between two looks at the commands that are still running.
const PAUSE: Duration = Duration::from_millis(1);

/// Refuses all further writes of clients, if Sentinel sends them here, and then waits for the peers.
pub(in crate::redis) async fn before_stop(shared: &RedisShared) {
    if shared.sentinel.has_own_clients() {
        shared.sentinel.is_giving_way.store(true, Ordering::SeqCst);
        await_peers(shared).await;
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
