//! `INFO`. A field is there only if the node knows its value.

use std::fmt::Write;
use std::sync::Arc;
use std::time::Duration;

use super::arguments::CommandArguments;
use super::clients::ClientEvent;
use super::reply::{ReplyResult, text};
use super::shared::{CensusState, RedisShared};
use crate::store::KeyCensus;

/// The version of Redis whose commands this server follows. Clients choose their commands by it.
pub(super) const REDIS_VERSION: &str = "7.2.0";
const SECTIONS: [&str; 8] =
    ["Server", "Clients", "Memory", "Persistence", "Stats", "Replication", "Cluster", "Keyspace"];
/// Maximum time for which `INFO` waits for a count of the keys. It shows the one before then.
const CENSUS_PATIENCE: Duration = Duration::from_secs(1);
/// A store with at most this many rows is counted for each `INFO`.
const FRESH_ROWS_MAX: u64 = 10_000;
/// The count of a larger store is used for this many times as long as it took.
const CENSUS_PAUSE_FACTOR: u32 = 50;

type InfoFields = Vec<(&'static str, String)>;

/// Runs `INFO [section…]`.
pub(super) async fn info(shared: &Arc<RedisShared>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let names = arguments.rest();
    let is_named = |name: &str| names.iter().any(|given| given.eq_ignore_ascii_case(name.as_bytes()));
    let is_all = names.is_empty() || ["all", "default", "everything"].into_iter().any(is_named);
    let is_ready = shared.store.is_ready().await.unwrap_or(false);
    let mut sections = Vec::new();
    for name in SECTIONS.into_iter().filter(|name| is_all || is_named(name)) {
        let mut lines = format!("# {name}\r\n");
        for (field, value) in fields(shared, name, is_ready) {
            let _ = write!(lines, "{field}:{value}\r\n");
        }
        let counts = if name == "Keyspace" { census(shared).await } else { None };
        // An empty section would say that there are no keys. Clients need a plain `INFO` to connect, so that must not fail.
        if name == "Keyspace" && counts.is_none() {
            if is_named(name) {
                return Err("TRYAGAIN this node has not counted its keys yet".into());
            }
            continue;
        }
        for (number, counts) in counts.iter().flat_map(|census| census.databases.iter().enumerate()) {
            let (keys, expiring) = (counts.keys, counts.expiring);
            if keys > 0 {
                let mean = counts.millis_left.checked_div(u128::from(expiring)).unwrap_or(0);
                let _ = write!(lines, "db{number}:keys={keys},expires={expiring},avg_ttl={mean}\r\n");
            }
        }
        sections.push(lines);
    }
    Ok(text(sections.join("\r\n")))
}

fn fields(shared: &RedisShared, section: &str, is_ready: bool) -> InfoFields {
    let numbers = |fields: &[(&'static str, u64)]| -> InfoFields {
        fields.iter().map(|(name, number)| (*name, number.to_string())).collect()
    };
    match section {
        "Server" => server(shared),
        "Clients" => {
            let connected = shared.clients.lock().connected.len() as u64;
            let blocked = shared.blocked.lock().count() as u64;
            let mut fields = numbers(&[("connected_clients", connected), ("blocked_clients", blocked)]);
            fields.extend(shared.listener.map(|(_, clients)| ("maxclients", clients.to_string())));
            fields
        }
        "Memory" => {
            #[cfg(feature = "lua")]
            let scripts = shared.scripts.lock().count() as u64;
            #[cfg(not(feature = "lua"))]
            let scripts = 0;
            [memory(shared), numbers(&[("number_of_cached_scripts", scripts)])].concat()
        }
        "Persistence" => numbers(&[("loading", (!is_ready).into()), ("aof_enabled", 1)]),
        "Stats" => {
            let (channels, patterns) = shared.channels.lock().sizes();
            let clients = shared.clients.lock();
            numbers(&[
                ("total_connections_received", clients.received),
                ("total_commands_processed", clients.total(ClientEvent::Command)),
                ("total_net_input_bytes", clients.total(ClientEvent::ByteIn)),
                ("total_net_output_bytes", clients.total(ClientEvent::ByteOut)),
                (
                    "rejected_connections",
                    shared.store.redis_pool().refused.load(std::sync::atomic::Ordering::Relaxed),
                ),
                ("evicted_keys", shared.store.evicted_keys()),
                ("keyspace_hits", clients.total(ClientEvent::Hit)),
                ("keyspace_misses", clients.total(ClientEvent::Miss)),
                ("pubsub_channels", channels as u64),
                ("pubsub_patterns", patterns as u64),
                ("total_error_replies", clients.total(ClientEvent::Error)),
            ])
        }
        // Every node takes writes, and none follows another. Load balancers look for `role:master`.
        "Replication" => {
            let is_named = shared.sentinel.view.borrow().names_itself;
            let mut fields = vec![(
                "role",
                if is_ready && !shared.sentinel.is_too_full() { "master" } else { "slave" }.into(),
            )];
            fields.extend(numbers(&[("connected_slaves", 0), ("named_by_sentinel", is_named.into())]));
            fields
        }
        "Cluster" => numbers(&[("cluster_enabled", 0)]),
        _ => Vec::new(),
    }
}

fn server(shared: &RedisShared) -> InfoFields {
    let uptime = shared.store.uptime().since(shared.started).as_secs();
    let mut fields = vec![
        ("redis_version", REDIS_VERSION.to_owned()),
        ("reknit_version", env!("CARGO_PKG_VERSION").to_owned()),
        ("redis_mode", "standalone".to_owned()),
        ("os", format!("{} {}", std::env::consts::OS, std::env::consts::ARCH)),
        ("arch_bits", usize::BITS.to_string()),
        ("run_id", shared.run_id.clone()),
        ("server_time_usec", (u128::from(shared.store.now().0) * 1000).to_string()),
        ("uptime_in_seconds", uptime.to_string()),
        ("uptime_in_days", (uptime / 86_400).to_string()),
    ];
    if let Some((port, _)) = shared.listener {
        fields.extend([("process_id", std::process::id().to_string()), ("tcp_port", port.to_string())]);
    }
    fields
}

fn memory(shared: &RedisShared) -> InfoFields {
    #[cfg(feature = "server")]
    let resident = crate::driver::tokio_world::resident_bytes();
    #[cfg(not(feature = "server"))]
    let resident: Option<u64> = None;
    let mut fields = Vec::new();
    if let Some(bytes) = resident {
        let human = format!("{:.2}M", bytes as f64 / f64::from(1 << 20));
        fields.extend([("used_memory", bytes.to_string()), ("used_memory_human", human)]);
        fields.push(("used_memory_rss", bytes.to_string()));
    }
    let (limit, policy) = shared.store.cache_policy();
    fields.extend([("maxmemory", limit.to_string()), ("maxmemory_policy", policy.to_owned())]);
    fields
}

/// The keys of all databases. Counting reads every row, so all clients share one count.
async fn census(shared: &Arc<RedisShared>) -> Option<KeyCensus> {
    let (store, started) = (&shared.store, shared.store.uptime());
    let is_due = |state: &mut CensusState| {
        let is_due = !state.is_running && state.last.as_ref().is_none_or(|(_, until)| *until <= started);
        state.is_running |= is_due;
        is_due
    };
    if shared.census.send_if_modified(is_due) {
        let shared = Arc::clone(shared);
        store.spawn(async move {
            let last = shared.store.census().await.ok().map(|census| {
                let now = shared.store.uptime();
                let factor = if census.rows <= FRESH_ROWS_MAX { 0 } else { CENSUS_PAUSE_FACTOR };
                (census, now + now.since(started) * factor)
            });
            shared.census.send_replace(CensusState { is_running: false, last });
        });
    }
    let mut states = shared.census.subscribe();
    tokio::select! {
        biased;
        _ = async { states.wait_for(|state| !state.is_running).await.is_ok() } => {}
        () = store.sleep(CENSUS_PATIENCE) => {}
    }
    shared.census.borrow().last.as_ref().map(|(census, _)| census.clone())
}
