//! The tasks beside the loop of a node, and the steps of a reload and of an orderly stop.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::Notify;

use crate::config::Config;
use crate::model::notice::Notice;
use crate::model::placement::ZONE;
use crate::model::{Mode, Reply, Request};
use crate::node::Settings;
use crate::redis::{RedisService, RedisSettings, ScriptLimits, SentinelSettings};
use crate::store::Store;

/// Maximum time for each step of a reload or a stop.
pub(crate) const STEP_TIME_MAX: Duration = Duration::from_secs(5);

/// The tasks of one process: eviction, the calls of other nodes, and with a Redis port also messages and the Sentinel.
/// Clones share them.
#[derive(Clone)]
pub struct NodeServices {
    store: Store,
    redis: RedisService,
    /// The setting `read_only` at the last start or reload.
    is_read_only: Arc<AtomicBool>,
    /// Ends the tasks of the Redis port.
    port_closed: Arc<Notify>,
}

/// The facts that come from the host, and not from the configuration.
pub(crate) struct HostFacts {
    /// Decides all random choices.
    pub seed: u64,
    pub redis_clients_max: usize,
    /// Reads the processor time of a thread.
    pub processor_time: Option<fn() -> Duration>,
}

impl NodeServices {
    /// Starts the tasks on a simulated host. They end when the store is closed.
    pub fn start(store: Store, config: &Config, seed: u64) -> NodeServices {
        let host = HostFacts { seed, redis_clients_max: config.redis_max_clients, processor_time: None };
        NodeServices::start_on(store, config, &host)
    }

    pub(crate) fn start_on(store: Store, config: &Config, host: &HostFacts) -> NodeServices {
        for (prefix, bytes) in &config.cache_limits {
            store.limit_cache(prefix.clone(), *bytes);
        }
        store.byte_budget().follow_memory(config.memory);
        store.follow_tombstone_grace(config.tombstone_grace);
        let settings = redis_settings(config, host);
        let for_peers = RedisService::with(store.clone(), !host.seed, settings.clone());
        store.spawn(async move { for_peers.serve_calls().await });
        let port = config.redis_port.map(|port| (port, host.redis_clients_max));
        let redis = RedisService::at_port(store.clone(), host.seed, port, settings);
        let services = NodeServices {
            store,
            redis,
            is_read_only: Arc::new(config.read_only.into()),
            port_closed: Arc::default(),
        };
        if port.is_some() {
            services.store.spawn(services.clone().attend_port());
        }
        services
    }

    async fn attend_port(self) {
        self.store.first_contact().await;
        tokio::select! {
            biased;
            () = self.port_closed.notified() => {}
            () = self.redis.attend_port() => {}
        }
    }

    /// The service for Redis clients.
    pub fn redis(&self) -> &RedisService {
        &self.redis
    }

    /// Applies the intervals of `settings`, and its mode if that has changed. Otherwise the mode that an operator has set stays.
    pub async fn reload(&self, settings: Settings) {
        let is_read_only = settings.mode == Mode::ReadOnly;
        let mut requests = vec![Request::Retime { timing: Box::new(settings.timing) }];
        if self.is_read_only.swap(is_read_only, Ordering::Relaxed) != is_read_only {
            requests.push(Request::SetMode { mode: settings.mode });
        }
        for request in requests {
            if !matches!(self.step(self.store.ask(request, Duration::ZERO)).await, Some(Ok(Reply::Done))) {
                tracing::warn!(event = "not-reconfigured", "the node did not accept the new configuration");
            }
        }
    }

    /// Refuses new writes, waits for `clients` to finish their requests, tells the peers, and closes the store.
    pub async fn stop(&self, clients: impl Future<Output = ()>) {
        let store = &self.store;
        // A delete that takes longer fails, and says so.
        self.step(store.finish_prefix_deletes()).await;
        tracing::info!(
            event = "draining",
            "stopping: refusing new writes and finishing requests in progress"
        );
        self.redis.give_way().await;
        if !matches!(self.step(store.ask(Request::Drain, Duration::ZERO)).await, Some(Ok(_))) {
            tracing::warn!(event = "not-drained", "the node did not answer within 5 s; stopping anyway");
        }
        self.port_closed.notify_one();
        clients.await;
        self.step(store.finish_calls()).await;
        // Without it, the other members disconnect their subscribers.
        self.step(store.broadcast(vec![Notice::Farewell(0)])).await;
        // A reply leaves before the frames of its turn, so only the next one shows that they are queued.
        self.step(store.broadcast(Vec::new())).await;
        store.close();
    }

    /// `None` after [`STEP_TIME_MAX`].
    async fn step<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            result = work => Some(result),
            () = self.store.sleep(STEP_TIME_MAX) => None,
        }
    }
}

fn redis_settings(config: &Config, host: &HostFacts) -> RedisSettings {
    RedisSettings {
        sentinel: SentinelSettings {
            name: config.redis_sentinel_name.clone(),
            address: config.redis_advertise_address.clone(),
            zone: config.labels.get(ZONE).cloned(),
        },
        splits_transactions: config.redis_split_transactions,
        scripts: ScriptLimits {
            processor_time: host.processor_time,
            ..ScriptLimits::within(config.redis_max_script_time)
        },
    }
}
