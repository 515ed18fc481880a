//! The parts of a running node, in the order of their start and their shutdown.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::OptionFuture;
use rustix::process::{Resource, getrlimit};
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::error::ServerError;
use super::node_loop::{LoopParts, rng};
use super::ports::OpenPorts;
use super::progress::LoopProgress;
use super::repair::{open_repairing, report_repairs};
use super::slow_start::{SLOW_AFTER, answer_probes};
use crate::api::{self, ApiState, App, Info};
use crate::assembly::{HostFacts, NodeServices, STEP_TIME_MAX};
use crate::config::Config;
use crate::driver::tokio_world::{
    ClusterCredentials, ClusterIdentity, LoopFailure, LoopThread, Peers, PeersSettings, StorageMetrics,
    SystemClock, Tls, conversion,
};
use crate::driver::{DurableNotifier, mailbox};
use crate::http::server::{self, ConnectionLimits, ConnectionMetrics, RequestLimits, ServeOptions};
use crate::model::{Request, Version};
use crate::protocol::identity::{Belonging, OwnPlace};
use crate::redis;
use crate::storage::rows;
use crate::store::{SharedReader, Store, Tokens};

/// Number of open files that are not available to client connections: 256 for peers, and 64 for the store.
const FILES_RESERVED: u64 = 256 + 64;

/// The parts of a running node.
pub(super) struct NodeProcess {
    running: LoopThread,
    pub store: Store,
    pub services: NodeServices,
    pub credentials: NodeCredentials,
    pub has_next_rules: bool,
    pub progress: LoopProgress,
    serving: JoinHandle<()>,
    /// Stops `serving`.
    stop: CancellationToken,
}

/// The parts of a node that a reload of its files changes.
#[derive(Clone)]
pub(super) struct NodeCredentials {
    peers: Peers,
    tokens: Tokens,
    tls: Option<Tls>,
    /// Is notified when the node may not know the date of its certificate: after a reload, and after it has been opened.
    unannounced: Arc<Notify>,
}

impl NodeProcess {
    /// Also returns the configuration with the ports that the system has chosen.
    pub fn start(config: &Config, ports: &OpenPorts) -> Result<(NodeProcess, Config), ServerError> {
        let (listener, redis_listener) = ports.listeners()?;
        let port = |listener: &TcpListener| {
            listener
                .local_addr()
                .map(|address| address.port())
                .map_err(|error| ServerError::start("find the own port", error))
        };
        let config = config.with_ports(port(&listener)?, redis_listener.as_ref().map(port).transpose()?);
        let config = config.within_container();
        Ok((NodeProcess::start_on(&config, listener, redis_listener)?, config))
    }

    fn start_on(
        config: &Config,
        listener: TcpListener,
        redis_listener: Option<TcpListener>,
    ) -> Result<NodeProcess, ServerError> {
        let tokens = read_tokens(config)?;
        tokens.plain.allow(config.insecure_tokens);
        let tls = config.read_tls().map_err(|error| ServerError::start("read the certificates", error))?;
        let secrets = config.cluster_secrets();
        let secrets = secrets.map_err(|error| ServerError::start("read the cluster secret", error))?;
        let probes = answer_probes(&listener, tls.clone(), SLOW_AFTER);
        let _probes = probes.map_err(|error| ServerError::start("answer probes", error))?;
        let cluster = open_identity(config)?;
        let clock = SystemClock::start();
        let reader = SharedReader::default();
        let notifier = DurableNotifier::default();
        let (peers, network) =
            Peers::start(peers_settings(config, secrets, tls.clone(), &cluster, &notifier));
        let stop = CancellationToken::new();
        peers.keep_addresses_in(&config.data_dir, stop.clone());
        show_members(&peers, reader.clone());
        let (mailbox, envelopes) = mailbox();
        let storage_metrics = StorageMetrics::default();
        let opened = Arc::<Notify>::default();
        let credentials = NodeCredentials::new(peers.clone(), tokens.clone(), tls.clone());
        let progress = LoopProgress::default();
        let parts = LoopParts {
            cluster: cluster.clone(),
            reader: reader.clone(),
            metrics: storage_metrics.clone(),
            clock,
            network,
            envelopes,
            opened: vec![opened.clone(), credentials.unannounced.clone()],
            progress: progress.clone(),
        };
        let (running, of_run) = parts.start(config, notifier.clone())?;
        let config = &of_run;
        let metrics = ConnectionMetrics::default();
        let app = App {
            mailbox,
            reader,
            clock: Arc::new(clock),
            info: info(config, cluster),
            value_bytes_max: Version::VALUE_BYTES_MAX,
            limits: RequestLimits::default(),
            notifier,
            connections: metrics.clone(),
            storage_metrics,
            shutdown: stop.clone(),
            tokens: tokens.clone(),
            spool_dir: config.data_dir.clone(),
        };
        let api = start_api(app, config, &peers)?;
        let store = api.store.clone();
        let repairs = report_repairs(store.clone(), config.data_dir.clone(), opened);
        tokio::spawn(stop.clone().run_until_cancelled_owned(repairs));
        let router = api::router_with_peers(api, peers.clone());
        let limits = connection_limits(getrlimit(Resource::Nofile).current);
        let host = host_facts(config, &limits);
        let services = NodeServices::start_on(store.clone(), config, &host);
        let redis = redis_listener.map(|listener| {
            let (service, clients) = (services.redis().clone(), host.redis_clients_max);
            let serving = redis::accept_clients(listener, service, tls.clone(), clients, stop.clone());
            after_first_contact(store.clone(), stop.clone(), serving)
        });
        let options = ServeOptions {
            limits,
            tls: tls.clone(),
            peers: Some(peers.clone()),
            metrics,
            shutdown: stop.clone(),
        };
        let serving = tokio::spawn(async {
            tokio::join!(server::serve(listener, router, options), OptionFuture::from(redis));
        });
        let has_next_rules = config.has_next_rules();
        Ok(NodeProcess { running, store, services, credentials, has_next_rules, progress, serving, stop })
    }

    /// Runs until `stop` is cancelled or the loop ends. Then it cancels `stopping`, and shuts down.
    pub async fn run(
        mut self,
        stop: CancellationToken,
        stopping: CancellationToken,
    ) -> Result<(), ServerError> {
        let ended = loop {
            tokio::select! {
                biased;
                result = self.running.ended() => break Some(result.map(drop)),
                () = stop.cancelled() => break None,
                () = self.credentials.unannounced.notified() => {
                    if let Some(issued) = self.credentials.tls.as_ref().and_then(Tls::issued) {
                        // After a timeout, the loop still carries out the request.
                        let _ = timeout(STEP_TIME_MAX, self.store.ask(Request::SetCertified { issued }, Duration::ZERO)).await;
                    }
                }
                key = self.credentials.peers.new_key() => {
                    let request = Request::Rekey { secret: key.to_vec() };
                    // After a timeout, the loop still carries out the request.
                    let _ = timeout(STEP_TIME_MAX, self.store.ask(request, Duration::ZERO)).await;
                }
            }
        };
        stopping.cancel();
        self.shut_down(ended).await.map_err(ServerError::of_loop)
    }

    /// Finishes requests in progress and stops. `ended` is the result of the loop, if it has ended already.
    async fn shut_down(mut self, ended: Option<Result<(), LoopFailure>>) -> Result<(), LoopFailure> {
        let clients = async {
            self.stop.cancel();
            // Ignores a panic of the server task, because the node is stopping anyway.
            let _ = self.serving.await;
        };
        if ended.is_none() {
            self.services.stop(clients).await;
        } else {
            clients.await;
            self.store.close();
        }
        self.credentials.peers.stop(STEP_TIME_MAX).await;
        match ended {
            Some(result) => result,
            None => end(&mut self.running).await,
        }
    }
}

impl NodeCredentials {
    fn new(peers: Peers, tokens: Tokens, tls: Option<Tls>) -> NodeCredentials {
        NodeCredentials { peers, tokens, tls, unannounced: Arc::default() }
    }

    /// Reloads tokens, secrets and certificates. After an error, the old ones stay in use.
    pub fn reload(&self, config: &Config) {
        let tokens = config.tokens_file.as_deref().map(|path| self.tokens.reload(path));
        if let Some(Err(error)) = tokens {
            tracing::error!(event = "tokens-not-reloaded", "{error}; the old tokens stay in use");
        }
        match config.cluster_secrets() {
            Ok(secrets) => self.peers.replace_secrets(&secrets),
            Err(error) => {
                tracing::error!(event = "secrets-not-reloaded", "{error}; the old secrets stay in use");
            }
        }
        let tls = self.tls.as_ref().zip(config.tls());
        let tls = tls.map(|(tls, [certificate, key, authority])| tls.reload(certificate, key, authority));
        match tls {
            None => {}
            // New connections use the new certificates.
            Some(Ok(())) => {
                self.peers.reconnect();
                self.unannounced.notify_one();
            }
            Some(Err(error)) => {
                tracing::error!(
                    event = "certificates-not-reloaded",
                    "{error}; the old certificates stay in use"
                );
            }
        }
        tracing::info!(event = "reloaded", "reloaded tokens, secrets and certificates");
    }
}

/// Runs `serving` once a new node knows whether it lacks data, or has begun to stop.
async fn after_first_contact(store: Store, stop: CancellationToken, serving: impl Future<Output = ()>) {
    stop.run_until_cancelled(store.first_contact()).await;
    serving.await;
}

fn read_tokens(config: &Config) -> Result<Tokens, ServerError> {
    match &config.tokens_file {
        Some(path) => Tokens::read(path).map_err(|error| ServerError::start("read the tokens", error)),
        None => Ok(Tokens::default()),
    }
}

/// Lets new connections read the stored member table.
fn show_members(peers: &Peers, reader: SharedReader) {
    peers.find_members_with(move || {
        let table = reader.read(|disk| rows::members(disk)).ok()?;
        Some(table.into_iter().map(|row| row.member).collect())
    });
}

fn peers_settings(
    config: &Config,
    secrets: Vec<Vec<u8>>,
    tls: Option<Tls>,
    cluster: &ClusterIdentity,
    notifier: &DurableNotifier,
) -> PeersSettings {
    PeersSettings {
        id: config.node_id.clone(),
        address: config.advertise_address.clone(),
        secrets,
        cluster: cluster.clone(),
        notifier: notifier.clone(),
        insecure_peers: config.insecure_peers,
        has_tokens: config.tokens_file.is_some(),
        compression: config.peer_compression,
        tls,
        rng: rng(),
    }
}

/// The state of the API, with the tasks that it needs beside requests.
fn start_api(app: App, config: &Config, peers: &Peers) -> Result<Arc<ApiState>, ServerError> {
    let api = ApiState::new(app, Some(peers.clone()));
    let answers = api.keep_answers_in(&config.data_dir);
    answers.map_err(|error| ServerError::start("read the files reknit.answers.* in data_dir", error))?;
    let peers = peers.clone();
    api.store.expect_contact(config.seed_nodes.clone(), move |seed| peers.node_at(seed));
    tokio::spawn(api::log_troubles(api.clone()));
    Ok(api)
}

/// Limits the number of client connections according to the maximum number of open files. At the limit, the server
/// closes idle connections to accept new ones. Without any free file, the node could neither accept a peer nor write
/// a backup.
fn connection_limits(files_max: Option<u64>) -> ConnectionLimits {
    let defaults = ConnectionLimits::default();
    let free = files_max.map_or(u64::MAX, |files| files.saturating_sub(FILES_RESERVED));
    let free = usize::try_from(free).unwrap_or(usize::MAX).max(1);
    let connections_max = defaults.connections_max.min(free);
    if connections_max < defaults.connections_max {
        tracing::warn!(
            event = "few-files",
            connections_max,
            "the limit of open files allows few clients; raise it"
        );
    }
    ConnectionLimits { connections_max, ..defaults }
}

fn host_facts(config: &Config, http: &ConnectionLimits) -> HostFacts {
    HostFacts {
        seed: getrandom::u64().unwrap_or_default(),
        redis_clients_max: config.redis_port.map_or(0, |_| redis_limit(config, http)),
        processor_time: Some(processor_time),
    }
}

/// The time for which this thread has used a processor.
fn processor_time() -> Duration {
    rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}

/// The number of Redis clients for which files are left. With very few files, they share those of the HTTP clients.
fn redis_limit(config: &Config, http: &ConnectionLimits) -> usize {
    let files = getrlimit(Resource::Nofile).current.and_then(|files| usize::try_from(files).ok());
    let (wanted, others) =
        (config.redis_max_clients, FILES_RESERVED as usize + ConnectionLimits::default().connections_max);
    let allowed = files.unwrap_or(usize::MAX).saturating_sub(others).max(http.connections_max);
    if allowed < wanted {
        let needed = wanted + others;
        tracing::warn!(
            event = "few-files",
            "the limit of open files allows {allowed} Redis clients; {wanted} need {needed} files"
        );
    }
    allowed.min(wanted)
}

fn info(config: &Config, cluster: ClusterIdentity) -> Info {
    Info {
        id: config.node_id.clone(),
        host_names: config.known_host_names(),
        version: env!("CARGO_PKG_VERSION"),
        cluster,
        policies: config.policies.clone(),
        majority_prefixes: config.majority_prefixes.clone(),
        placement: config.placement.clone(),
    }
}

/// Reads the identity of the cluster, or creates one. If the node has seed nodes, a new identity is provisional: the
/// node gives it up when it joins their cluster. Data of format 1 is converted first, and its members count like seed nodes.
fn open_identity(config: &Config) -> Result<ClusterIdentity, ServerError> {
    let has_members = open_repairing(config, || conversion::convert(&config.data_dir, &config.policies));
    let has_members = has_members.map_err(|error| {
        ServerError::start(&format!("open the data in {}", config.data_dir.display()), error)
    })?;
    let own = OwnPlace::new(&config.node_id, &config.advertise_address, &config.seed_nodes);
    let identity = ClusterIdentity::open_with(&config.data_dir, |stored| match stored {
        Some(stored) => stored.restarted(own),
        None if has_members => Belonging::stored(ClusterCredentials::new(rng(), true), None).restarted(own),
        None => Belonging::found(own, rng()),
    });
    identity.map_err(|error| ServerError::start("read the identity of the cluster", error))
}

/// Waits for the end of the loop.
async fn end(running: &mut LoopThread) -> Result<(), LoopFailure> {
    match timeout(STEP_TIME_MAX, running.ended()).await {
        Ok(result) => result.map(drop),
        Err(_) => {
            tracing::warn!(
                event = "loop-still-busy",
                "the loop did not end within 5 s; all acknowledged writes are durable"
            );
            Ok(())
        }
    }
}
