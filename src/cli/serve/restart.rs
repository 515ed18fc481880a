//! Starts a node again within its process, once all members have its new `policies` and `placement`.
//!
//! The store, the services and their clients all rely on one set of rules. An orderly stop leaves none that could mix two sets.

use std::sync::Arc;
use std::time::Duration;

use crate::config::Config;
use crate::model::Mode;
use crate::node::Settings;
use crate::server::{OpenPorts, Server, ServerError};

/// The last reads of the stopped node may still hold the lock of the disk. The start is tried this often, with this pause.
const ATTEMPTS_MAX: u32 = 25;
const ATTEMPT_PAUSE: Duration = Duration::from_millis(200);

/// Keeps the ports open, the intervals of the last reload, and the mode that an operator has set.
pub(super) async fn with_new_rules(
    server: Server,
    started: &Config,
    reloaded: Option<&Config>,
    ports: &Arc<OpenPorts>,
) -> Result<Server, ServerError> {
    let mut config = started.clone();
    // A full disk shows as the mode read-only, too.
    let status = server.store().status().await.ok().filter(|status| !status.disk_full);
    config.read_only =
        status.map_or(reloaded.unwrap_or(started).read_only, |it| it.me.mode == Mode::ReadOnly);
    server.shut_down().await?;
    let server = open_patiently(&config, ports).await?;
    if let Some(reloaded) = reloaded {
        server.services.reload(Settings { mode: config.settings().mode, ..reloaded.settings() }).await;
    }
    tracing::info!(event = "started-again", "this node serves again");
    Ok(server)
}

async fn open_patiently(config: &Config, ports: &Arc<OpenPorts>) -> Result<Server, ServerError> {
    for _ in 1..ATTEMPTS_MAX {
        match Server::open(config.clone(), ports.clone()).await {
            Ok(server) => return Ok(server),
            Err(error) => tracing::debug!(event = "not-started-yet", "{error}"),
        }
        tokio::time::sleep(ATTEMPT_PAUSE).await;
    }
    Server::open(config.clone(), ports.clone()).await
}
