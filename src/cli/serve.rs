//! `reknit serve`: runs a [`Server`] as a process, with its flags, signals, log and limits.

mod logging;
mod restart;
mod service;

use std::ffi::OsString;
use std::fmt;
use std::fs::Permissions;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches, value_parser};
use rustix::fs::Mode;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::JoinHandle;

use super::input::InputFile;
use crate::config::{Config, ConfigError, ConfigKey, KEYS};
use crate::driver::tokio_world::conversion;
use crate::server::{NamedBackup, OpenPorts, Server, ServerError, check_backup, check_data};
use crate::storage::engine::Engine;
use logging::{LogHandle, announce, print_line, start_log, targets};
use service::StartReports;

const ABOUT: &str = "Run a node of a reknit cluster. Without arguments, it runs alone on 127.0.0.1:8080 with its data in ./data";

const HELP: &str = "\
Every setting can be a key in CONFIG (port), an environment variable (REKNIT_PORT) or a flag (--port).
Flags take precedence over variables, variables over the file, and the file over defaults.

Exit codes:
  0  stopped by SIGTERM or SIGINT, or left its cluster
  1  cannot start or continue
  2  invalid arguments or configuration
  3  the disk failed, and reopening it did not help";

/// The failure that ended the process.
#[derive(Debug)]
enum NodeFailure {
    Config(ConfigError),
    Server(ServerError),
}

/// The arguments of `reknit serve`.
#[derive(Clone, Debug)]
pub struct ServeArguments(ArgMatches);

/// Runs a node until it stops. `arguments` begin with the name of the program.
pub fn main(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let command = Command::new("reknit serve").version(crate::model::release::text()).about(ABOUT);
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
            .arg(switch(
                "check-config",
                "Check the configuration and the stored data, change nothing, and exit",
            ))
            .arg(switch("print-config", "Print the configuration with the source of each value, and exit"))
            .arg(
                restore
                    .value_parser(value_parser!(PathBuf))
                    .help("Restore a backup into an empty data_dir first; `-` reads standard input"),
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
        if !arguments.get_flag("check-config") {
            return Ok(());
        }
    }
    if arguments.get_flag("check-config") {
        let mut warnings = config.check_start().map_err(NodeFailure::Config)?;
        let data = check_files(&config, arguments.get_one("restore")).map_err(ConfigError::Contradiction);
        warnings.extend(data.map_err(NodeFailure::Config)?);
        warnings.extend(ignored_file(arguments));
        warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
        print_line("the configuration is valid");
        return Ok(());
    }
    let log = start_log(&config);
    let start = StartReports::begin();
    keep_files_private(&config.data_dir);
    for warning in config.warnings().into_iter().chain(ignored_file(arguments)) {
        tracing::warn!(event = "configuration", "{warning}");
    }
    if let Some(backup) = arguments.get_one::<PathBuf>("restore") {
        let what = || format!("restore {} into {}", backup.display(), config.data_dir.display());
        let file = InputFile::open(backup).map_err(|error| NodeFailure::start(&what(), error))?;
        let checked = check_backup(&config, &mut &file).and_then(|()| Ok(file.rewind()?));
        checked.map_err(|error| NodeFailure::start(&what(), error))?;
        let report = &mut conversion::log_progress();
        let restored =
            Engine::restore_with_gap(&config.data_dir, &mut &file, &config.policies, config.memory, report);
        let (counted, gap) = restored.map_err(|error| NodeFailure::start(&what(), error))?;
        tracing::info!(event = "restored", rows = counted.rows, bytes = counted.bytes, "{}", what());
        if let Some(gap) = gap {
            tracing::warn!(
                event = "backup-partial",
                "{gap}; the other keys must come from other nodes or their backups"
            );
        }
    }
    allow_many_files();
    return_large_blocks_at_once();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| NodeFailure::start("start the I/O runtime", error))?;
    let reread = || configuration(arguments);
    let result = runtime.block_on(run_node(config, &log, &reread, start));
    // Does not wait for running tasks: they can only be reads whose clients have disconnected.
    runtime.shutdown_background();
    result
}

/// Checks the stored data, or the backup that is to be restored.
fn check_files(config: &Config, backup: Option<&PathBuf>) -> Result<Option<String>, String> {
    let Some(path) = backup else { return check_data(config, None) };
    let file = InputFile::open(path).map_err(|error| {
        format!("--restore: {} into {}: {error}", path.display(), config.data_dir.display())
    })?;
    check_data(config, Some(NamedBackup { path, bytes: &mut &file }))
}

/// A warning for those who expect a node to read `./config.yaml` unasked, as KVS does.
fn ignored_file(arguments: &ArgMatches) -> Option<String> {
    let is_ignored = !arguments.contains_id("CONFIG") && std::path::Path::new("config.yaml").is_file();
    is_ignored.then(|| "./config.yaml is not read; name it as the first argument to use it".to_owned())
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

/// Lets the allocator give a freed block of 1 MiB or more back to the system without a delay. Otherwise, a load of such values
/// keeps up to 80 MiB of freed blocks, and takes a node beyond its `memory`. That load gets about a third slower.
fn return_large_blocks_at_once() {
    const LARGE_KIB: std::ffi::c_long = 1024;
    mimalloc::option_set(mimalloc::sys::mi_option_arena_purge_immediate_size, LARGE_KIB);
}

/// Runs the node until a signal or a failure.
async fn run_node(
    config: Config,
    log: &LogHandle,
    reread: Reread<'_>,
    start: StartReports,
) -> Result<(), NodeFailure> {
    let no_signals = |error| NodeFailure::start("listen for signals", error);
    let mut signals = StopSignals::listen().map_err(no_signals)?;
    // SIGHUP reloads the configuration, tokens and certificates.
    let mut hangup = signal(SignalKind::hangup()).map_err(no_signals)?;
    let ports = Arc::new(OpenPorts::bind(&config).map_err(NodeFailure::Server)?);
    let mut server = Server::open(config.clone(), ports.clone()).await.map_err(NodeFailure::Server)?;
    announce(&config);
    start.ready();
    let mut watchdog = start_watchdog(&server);
    let mut reloaded = None;

    loop {
        tokio::select! {
            biased;
            () = server.stopping() => break,
            () = signals.next() => break,
            _ = hangup.recv() => {
                server.reload(&config);
                reloaded = reconfigure(&server, &config, log, reread).await.or(reloaded);
            }
            () = server.rules_due() => {
                watchdog.abort();
                let restart = restart::with_new_rules(server, &config, reloaded.as_ref(), &ports);
                server = service::report_during(restart).await.map_err(NodeFailure::Server)?;
                watchdog = start_watchdog(&server);
            }
        }
    }
    drop(ports);
    service::stopping();
    watchdog.abort();
    tokio::select! {
        biased;
        result = service::report_during(server.shut_down()) => result.map_err(NodeFailure::Server),
        () = signals.next() => Err(NodeFailure::start("finish the shutdown", "interrupted by a second signal")),
    }
}

/// Reloads the settings that can change while the node runs: the log level, the intervals, and `read_only` if
/// it has changed. An invalid configuration changes nothing. Returns a valid one.
async fn reconfigure(
    server: &Server,
    started: &Config,
    log: &LogHandle,
    reread: Reread<'_>,
) -> Option<Config> {
    let config = match reread() {
        Ok(config) => config,
        Err(failure) => {
            tracing::error!(
                event = "configuration-not-reloaded",
                "{failure}; the old configuration stays in use"
            );
            return None;
        }
    };
    if let Err(error) = log.reload(targets(&config)) {
        tracing::error!(event = "log-not-reloaded", "{error}");
    }
    config.warn_of_restart(started);
    server.services.reload(config.settings()).await;
    tracing::info!(event = "configuration-reloaded", "reloaded the log level and the intervals");
    Some(config)
}

#[allow(clippy::disallowed_methods, reason = "the watchdog is a task of this process's own runtime")]
fn start_watchdog(server: &Server) -> JoinHandle<()> {
    tokio::spawn(service::run_watchdog(server.store().clone(), server.progress.clone()))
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

impl NodeFailure {
    fn start(step: &str, reason: impl fmt::Display) -> NodeFailure {
        NodeFailure::Server(ServerError::start(step, reason))
    }

    fn exit_code(&self) -> u8 {
        match self {
            NodeFailure::Config(_) => 2,
            NodeFailure::Server(error) if error.is_disk_failure() => 3,
            NodeFailure::Server(_) => 1,
        }
    }
}

impl fmt::Display for NodeFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NodeFailure::Config(error) => error.fmt(f),
            NodeFailure::Server(error) => error.fmt(f),
        }
    }
}
