//! `reknit serve`: runs a node. It reads the configuration, assembles disk, node, peers and API, and shuts them
//! down in order.

mod logging;
mod service;

use std::ffi::OsString;
use std::fmt;
use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use futures_util::future::OptionFuture;
use rustix::fs::Mode;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::api::{self, ApiState, App, Info, SharedReader, Tokens};
use crate::config::{Config, ConfigError, ConfigKey, KEYS};
use crate::driver::tokio_world::{
    ClusterCredentials, ClusterIdentity, LoopFailure, LoopThread, Peers, PeersSettings, StorageMetrics,
    SystemClock, TcpNetwork, Tls, connect_engine, conversion, spawn_loop,
};
use crate::driver::{Clock, DurableNotifier, Mailbox, RequestEnvelope, mailbox};
use crate::http::server::{self, ConnectionLimits, ConnectionMetrics, RequestLimits, ServeOptions};
use crate::model::{Now, Placement, Reply, Request, Version};
use crate::node::{Node, Settings, StateMachine};
use crate::partitioned::PartitionedNode;
use crate::redis;
use crate::storage::StorageError;
use crate::storage::engine::Engine;
use crate::storage::format1::converted_state;
use crate::storage::split::apply_rules;
use logging::{LogHandle, announce, print_line, start_log, targets};

const ABOUT: &str = "Run a node of a reknit cluster. Without arguments, it runs alone on 127.0.0.1:8080 with its data in ./data";

const HELP: &str = "\
Every setting can be a key in CONFIG (port), an environment variable (REKNIT_PORT) or a flag (--port).
Flags take precedence over variables, variables over the file, and the file over defaults.

Exit codes:
  0  stopped by SIGTERM or SIGINT, or left its cluster
  1  cannot start or continue
  2  invalid arguments or configuration
  3  the disk failed, and reopening it did not help";

/// Maximum time for each step of a shutdown: to start draining, to close peer connections, and to end the
/// loop.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);
/// Number of open files that are not available to client connections: 256 for peers, and 64 for the store.
const FILES_RESERVED: u64 = 256 + 64;
/// Maximum number of attempts to reopen a disk while its last readers still use it.
const LOCKED_RETRIES: u32 = 50;
/// Pause between two such attempts.
const LOCKED_PAUSE: Duration = Duration::from_millis(100);

/// The failure that ended the process.
#[derive(Debug)]
enum NodeFailure {
    Config(ConfigError),
    /// A step of the start or the shutdown failed. The fields are the step and the reason.
    Start(String, String),
    Loop(LoopFailure),
}

/// The arguments of `reknit serve`.
#[derive(Clone, Debug)]
pub struct ServeArguments(ArgMatches);

/// Runs a node until it stops. `arguments` begin with the name of the program.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let command = Command::new("reknit serve").version(env!("CARGO_PKG_VERSION")).about(ABOUT);
    ServeArguments(ServeArguments::augment_args(command).get_matches_from(arguments)).run()
}

impl ServeArguments {
    /// Runs a node until it stops.
    pub fn run(&self) -> ExitCode {
        match run(&self.0) {
            Ok(()) => ExitCode::SUCCESS,
            Err(failure) => {
                eprintln!("reknit: {}", crate::text::printable(failure.to_string()));
                ExitCode::from(failure.exit_code())
            }
        }
    }
}

impl Args for ServeArguments {
    fn augment_args(command: Command) -> Command {
        let switch = |name: &'static str, about: &'static str| {
            Arg::new(name).long(name).action(ArgAction::SetTrue).help(about)
        };
        let setting = |key: &'static ConfigKey| {
            let dashed = key.name.replace('_', "-");
            let arg = Arg::new(key.name).long(dashed).value_name("VALUE").help(key.about);
            arg.alias(key.name).help_heading("Settings").value_parser(value_parser!(String))
        };
        let restore = Arg::new("restore").long("restore").value_name("FILE");
        command
            .after_help(HELP)
            .arg(Arg::new("CONFIG").value_parser(value_parser!(PathBuf)).help("Configuration file (YAML)"))
            .arg(switch("check-config", "Check the configuration and exit"))
            .arg(switch("print-config", "Print the configuration with the source of each value, and exit"))
            .arg(
                restore
                    .value_parser(value_parser!(PathBuf))
                    .help("Restore a backup into an empty data_dir first"),
            )
            .args(KEYS.iter().map(setting))
    }

    fn augment_args_for_update(command: Command) -> Command {
        ServeArguments::augment_args(command)
    }
}

impl FromArgMatches for ServeArguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<ServeArguments, clap::Error> {
        Ok(ServeArguments(matches.clone()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0 = matches.clone();
        Ok(())
    }
}

fn run(arguments: &ArgMatches) -> Result<(), NodeFailure> {
    let config = configuration(arguments)?;
    if arguments.get_flag("print-config") {
        print_line(config.to_yaml().trim_end());
        return Ok(());
    }
    if arguments.get_flag("check-config") {
        let warnings = config.check_start(arguments.get_one::<PathBuf>("restore").map(PathBuf::as_path));
        warnings.map_err(NodeFailure::Config)?.iter().for_each(|warning| eprintln!("warning: {warning}"));
        print_line("the configuration is valid");
        return Ok(());
    }
    let log = start_log(&config);
    keep_files_private(&config.data_dir);
    config.warnings().iter().for_each(|warning| tracing::warn!(event = "configuration", "{warning}"));
    if let Some(backup) = arguments.get_one::<PathBuf>("restore") {
        let what = || format!("restore {} into {}", backup.display(), config.data_dir.display());
        let restored =
            Engine::restore_with(&config.data_dir, backup, &config.policies, conversion::log_progress());
        let counted = restored.map_err(|error| NodeFailure::start(&what(), error))?;
        tracing::info!(event = "restored", rows = counted.rows, bytes = counted.bytes, "{}", what());
    }
    allow_many_files();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| NodeFailure::start("start the I/O runtime", error))?;
    let reread = || configuration(arguments);
    let result = runtime.block_on(run_node(config, &log, &reread));
    // Does not wait for running tasks: they can only be reads whose clients have disconnected.
    runtime.shutdown_background();
    result
}

fn configuration(arguments: &ArgMatches) -> Result<Config, NodeFailure> {
    let file = arguments.get_one::<PathBuf>("CONFIG").map(PathBuf::as_path);
    let text = |text: OsString| text.to_string_lossy().into_owned();
    let variables = std::env::vars_os().map(|(name, value)| (text(name), text(value)));
    let flag = |key: &ConfigKey| Some((key.name.to_owned(), arguments.get_one::<String>(key.name)?.clone()));
    Config::load(file, variables, KEYS.iter().filter_map(flag)).map_err(NodeFailure::Config)
}

/// Hides the data from other users of this host. This applies to all files that the process creates, and to existing
/// files in the data directory.
fn keep_files_private(data_dir: &Path) {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
    let entries = std::fs::read_dir(data_dir).into_iter().flatten().flatten();
    for path in entries.map(|entry| entry.path()).filter(|path| path.is_file()) {
        let is_ours = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"reknit."));
        if is_ours && let Err(error) = std::fs::set_permissions(&path, Permissions::from_mode(0o600)) {
            let path = path.display();
            tracing::warn!(event = "files-not-private", "cannot hide {path} from other users: {error}");
        }
    }
}

/// Raises the limit of open files to its maximum. With the usual 1,024, clients alone could use up all of
/// them.
fn allow_many_files() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum }) {
        tracing::warn!(event = "few-files", "cannot raise the limit of {current:?} open files: {error}");
    }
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

/// Runs the node until a signal or a failure.
async fn run_node(config: Config, log: &LogHandle, reread: Reread<'_>) -> Result<(), NodeFailure> {
    let no_signals = |error| NodeFailure::start("listen for signals", error);
    let mut signals = StopSignals::listen().map_err(no_signals)?;
    // SIGHUP reloads the configuration, tokens and certificates.
    let mut hangup = signal(SignalKind::hangup()).map_err(no_signals)?;
    // Binds the port before it opens the data. If the node is already running, the second start then fails before it
    // touches the data.
    let listener = server::listen(config.listen())
        .map_err(|error| NodeFailure::start(&format!("listen on {}", config.listen()), error))?;

    let redis_listener = config.redis_listen().map(|address| {
        server::listen(address)
            .map_err(|error| NodeFailure::start(&format!("listen on {address} for Redis clients"), error))
    });

    let mut process = NodeProcess::start(&config, listener, redis_listener.transpose()?)?;
    announce(&config);
    service::ready();
    let watchdog = start_watchdog(&process.mailbox);

    let mut applied = config.clone();
    let ended = loop {
        tokio::select! {
            biased;
            result = process.running.ended() => break Some(result.map(drop)),
            () = signals.next() => break None,
            key = process.peers.new_key() => {
                let request = Request::Rekey { secret: key.to_vec() };
                // After a timeout, the loop still carries out the request.
                let _ = timeout(SHUTDOWN_TIMEOUT, process.mailbox.ask(request)).await;
            }
            _ = hangup.recv() => {
                process.reload(&config);
                reconfigure(&process.mailbox, &mut applied, log, reread).await;
            }
        }
    };
    service::stopping();
    watchdog.abort();
    tokio::select! {
        biased;
        result = process.shut_down(ended) => result.map_err(NodeFailure::Loop),
        () = signals.next() => Err(NodeFailure::start("finish the shutdown", "interrupted by a second signal")),
    }
}

/// Reloads the settings that can change while the node runs: the log level, the intervals, and `read_only` if
/// it has changed. An invalid configuration changes nothing.
async fn reconfigure(mailbox: &Mailbox, before: &mut Config, log: &LogHandle, reread: Reread<'_>) {
    let config = match reread() {
        Ok(config) => config,
        Err(failure) => {
            tracing::error!(
                event = "configuration-not-reloaded",
                "{failure}; the old configuration stays in use"
            );
            return;
        }
    };
    if let Err(error) = log.reload(targets(&config)) {
        tracing::error!(event = "log-not-reloaded", "{error}");
    }
    let settings = config.settings();
    let mut requests = vec![Request::Retime { timing: Box::new(settings.timing) }];
    config.warn_of_restart(before);
    if std::mem::replace(&mut before.read_only, config.read_only) != config.read_only {
        requests.push(Request::SetMode { mode: settings.mode });
    }
    for request in requests {
        if !matches!(timeout(SHUTDOWN_TIMEOUT, mailbox.ask(request)).await, Ok(Ok(Reply::Done))) {
            tracing::warn!(event = "not-reconfigured", "the node did not accept the new configuration");
        }
    }
    tracing::info!(event = "configuration-reloaded", "reloaded the log level and the intervals");
}

/// The parts of a running process.
struct NodeProcess {
    running: LoopThread,
    mailbox: Mailbox,
    store: crate::store::Store,
    peers: Peers,
    serving: JoinHandle<()>,
    tokens: Tokens,
    tls: Option<Tls>,
    /// Stops `serving`.
    stop: CancellationToken,
}

impl NodeProcess {
    fn start(
        config: &Config,
        listener: TcpListener,
        redis_listener: Option<TcpListener>,
    ) -> Result<NodeProcess, NodeFailure> {
        let tokens = match &config.tokens_file {
            Some(path) => Tokens::read(path).map_err(|error| NodeFailure::start("read the tokens", error))?,
            None => Tokens::default(),
        };
        let tls = config.read_tls().map_err(|error| NodeFailure::start("read the certificates", error))?;
        let secrets = config.cluster_secrets();
        let secrets = secrets.map_err(|error| NodeFailure::start("read the cluster secret", error))?;
        let cluster = open_identity(config)?;
        let clock = SystemClock::start();
        let reader = SharedReader::default();
        let notifier = DurableNotifier::default();
        let (peers, network) = Peers::start(PeersSettings {
            id: config.node_id.clone(),
            address: config.advertise_address.clone(),
            secrets,
            cluster: cluster.clone(),
            notifier: notifier.clone(),
            insecure_peers: config.insecure_peers,
            has_tokens: config.tokens_file.is_some(),
            compression: config.peer_compression,
            tls: tls.clone(),
            rng: rng(),
        });
        let (mailbox, envelopes) = mailbox();
        let storage_metrics = StorageMetrics::default();
        let parts = LoopParts {
            cluster: cluster.clone(),
            reader: reader.clone(),
            metrics: storage_metrics.clone(),
            clock,
            network,
            envelopes,
        };
        let running = parts.start(config, notifier.clone())?;
        let stop = CancellationToken::new();
        let metrics = ConnectionMetrics::default();
        let app = App {
            mailbox: mailbox.clone(),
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
        let api = ApiState::new(app, Some(peers.clone()));
        let store = api.store.clone();
        let router = api::router_with_peers(Arc::clone(&api), peers.clone());
        let limits = connection_limits(getrlimit(Resource::Nofile).current);
        let redis = redis_listener
            .map(|listener| redis::serve(listener, api, tls.clone(), limits.connections_max, stop.clone()));
        let options = ServeOptions { limits, tls: tls.clone(), metrics, shutdown: stop.clone() };
        let serving = start_serving(server::serve(listener, router, options), redis);
        Ok(NodeProcess { running, mailbox, store, peers, serving, tokens, tls, stop })
    }

    /// Reloads tokens, secrets and certificates. After an error, the old ones stay in use.
    fn reload(&self, config: &Config) {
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
            Some(Ok(())) => self.peers.reconnect(),
            Some(Err(error)) => {
                tracing::error!(
                    event = "certificates-not-reloaded",
                    "{error}; the old certificates stay in use"
                );
            }
        }
        tracing::info!(event = "reloaded", "reloaded tokens, secrets and certificates");
    }

    /// Finishes requests in progress and stops. `ended` is the result of the loop, if it has ended already.
    async fn shut_down(mut self, ended: Option<Result<(), LoopFailure>>) -> Result<(), LoopFailure> {
        if ended.is_none() {
            let _ = timeout(SHUTDOWN_TIMEOUT, self.store.finish_prefix_deletes()).await;
            drain(&self.mailbox).await;
        }
        self.stop.cancel();
        // Ignores a panic of the server task, because the process is stopping anyway.
        let _ = self.serving.await;
        // The loop ends when all clones of the mailbox are dropped.
        self.store.close();
        drop(self.mailbox);
        self.peers.stop(SHUTDOWN_TIMEOUT).await;
        match ended {
            Some(result) => result,
            None => end(&mut self.running).await,
        }
    }
}

#[allow(clippy::disallowed_methods, reason = "the servers are a task of this process's own runtime")]
fn start_serving(
    http: impl Future<Output = ()> + Send + 'static,
    redis: Option<impl Future<Output = ()> + Send + 'static>,
) -> JoinHandle<()> {
    tokio::spawn(async {
        tokio::join!(http, OptionFuture::from(redis));
    })
}

#[allow(clippy::disallowed_methods, reason = "the watchdog is a task of this process's own runtime")]
fn start_watchdog(mailbox: &Mailbox) -> JoinHandle<()> {
    tokio::spawn(service::run_watchdog(mailbox.clone()))
}

fn info(config: &Config, cluster: ClusterIdentity) -> Info {
    Info {
        id: config.node_id.clone(),
        host_names: config.known_host_names(),
        version: env!("CARGO_PKG_VERSION"),
        cluster,
        policies: config.policies.clone(),
        placement: config.placement.clone(),
    }
}

/// Reads the identity of the cluster, or creates one. If the node has seed nodes, a new identity is provisional: the
/// node gives it up when it joins their cluster. Data of format 1 is converted first, and its members count like seed nodes.
fn open_identity(config: &Config) -> Result<ClusterIdentity, NodeFailure> {
    let has_members = conversion::convert(&config.data_dir, &config.policies).map_err(|error| {
        NodeFailure::start(&format!("open the data in {}", config.data_dir.display()), error)
    })?;
    let has_seeds = config.seed_nodes.iter().any(|seed| *seed != config.advertise_address);
    let identity =
        ClusterIdentity::open(&config.data_dir, ClusterCredentials::new(rng(), has_seeds || has_members));
    identity.map_err(|error| NodeFailure::start("read the identity of the cluster", error))
}

/// Parts from which the loop of a node is built.
struct LoopParts {
    cluster: ClusterIdentity,
    reader: SharedReader,
    metrics: StorageMetrics,
    clock: SystemClock,
    network: TcpNetwork,
    envelopes: mpsc::Receiver<RequestEnvelope>,
}

impl LoopParts {
    /// Starts the loop of a node with or without partitions.
    fn start(self, config: &Config, notifier: DurableNotifier) -> Result<LoopThread, NodeFailure> {
        match config.placement_settings() {
            None => self.start_with(config, notifier, |mut engine, settings, rng, now| {
                // Refuses data that belongs to placement rules.
                apply_rules(&mut engine, &Placement::default())?;
                Node::open(engine, settings, rng, now)
            }),
            Some(own) => self.start_with(config, notifier, move |engine, settings, rng, now| {
                PartitionedNode::open(engine, settings, own.clone(), rng, now)
            }),
        }
    }

    /// Opens the disk and the node on it, and starts the loop. After a disk failure, both are opened again.
    fn start_with<N: StateMachine + Send + 'static>(
        self,
        config: &Config,
        notifier: DurableNotifier,
        open: impl Fn(Engine, Settings, [u8; 32], Now) -> Result<N, StorageError> + Send + 'static,
    ) -> Result<LoopThread, NodeFailure> {
        let LoopParts { cluster, reader, metrics, clock, network, envelopes } = self;
        let step = format!("open the data in {}", config.data_dir.display());
        let config = config.clone();
        let open_node = move |retries| {
            reader.set(None);
            let mut engine = open_engine(&config.data_dir, retries)?;
            connect_engine(&mut engine, config.data_dir.clone(), clock, &metrics);
            if let Some(state) = converted_state(&engine)? {
                cluster.set_converted(state, &config.cluster_secrets().unwrap_or_default());
            }
            let disk = engine.reader();
            let settings = Settings { cluster_secret: cluster.get().key.to_vec(), ..config.settings() };
            let node = open(engine, settings, rng(), clock.now())?;
            reader.set(Some(disk));
            Ok(node)
        };
        let node = open_node(0).map_err(|error: StorageError| NodeFailure::start(&step, error))?;
        let reopen = move || open_node(LOCKED_RETRIES);
        spawn_loop(node, clock, network, envelopes, notifier, reopen).map_err(NodeFailure::Loop)
    }
}

/// Opens the disk, with retries while a reader still uses it.
fn open_engine(data_dir: &Path, retries: u32) -> Result<Engine, StorageError> {
    for _ in 0..retries {
        match Engine::open(data_dir) {
            Err(StorageError::Locked) => pause(LOCKED_PAUSE),
            other => return other,
        }
    }
    Engine::open(data_dir)
}

#[allow(clippy::disallowed_methods, reason = "the loop's own thread, which has no node to run at that time")]
fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Makes the node refuse new writes and tell its peers that it is stopping.
async fn drain(mailbox: &Mailbox) {
    tracing::info!(event = "draining", "stopping: refusing new writes and finishing requests in progress");
    if !matches!(timeout(SHUTDOWN_TIMEOUT, mailbox.ask(Request::Drain)).await, Ok(Ok(_))) {
        tracing::warn!(event = "not-drained", "the node did not answer within 5 s; stopping anyway");
    }
}

/// Waits for the end of the loop.
async fn end(running: &mut LoopThread) -> Result<(), LoopFailure> {
    match timeout(SHUTDOWN_TIMEOUT, running.ended()).await {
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

/// The signals that stop a node.
struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
}

impl StopSignals {
    fn listen() -> io::Result<StopSignals> {
        Ok(StopSignals {
            terminate: signal(SignalKind::terminate())?,
            interrupt: signal(SignalKind::interrupt())?,
        })
    }

    async fn next(&mut self) {
        tokio::select! {
            biased;
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

/// Reads the configuration again from the same sources.
type Reread<'a> = &'a dyn Fn() -> Result<Config, NodeFailure>;

/// Random bytes from the operating system.
pub(super) fn rng() -> [u8; 32] {
    let mut rng = [0; 32];
    getrandom::fill(&mut rng).expect("the operating system provides random bytes");
    rng
}

impl NodeFailure {
    fn start(step: &str, reason: impl fmt::Display) -> NodeFailure {
        NodeFailure::Start(step.to_owned(), reason.to_string())
    }

    fn exit_code(&self) -> u8 {
        match self {
            NodeFailure::Start(..) => 1,
            NodeFailure::Config(_) => 2,
            NodeFailure::Loop(LoopFailure::Storage(_)) => 3,
            NodeFailure::Loop(LoopFailure::Start(_) | LoopFailure::Panicked) => 1,
        }
    }
}

impl fmt::Display for NodeFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeFailure::Config(error) => error.fmt(f),
            NodeFailure::Start(step, reason) => write!(f, "cannot {step}: {reason}"),
            NodeFailure::Loop(failure) => failure.fmt(f),
        }
    }
}
