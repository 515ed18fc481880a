//! Writes the log of a node to standard error, and its address to standard output.

use std::io::{self, Write};

use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use crate::config::{Config, LogFormat, LogLevel};

/// Changes the log level while the node runs.
pub type LogHandle = tracing_subscriber::reload::Handle<Targets, tracing_subscriber::Registry>;

pub fn targets(config: &Config) -> Targets {
    let level = match config.log_level {
        LogLevel::Trace => LevelFilter::TRACE,
        LogLevel::Debug => LevelFilter::DEBUG,
        LogLevel::Info => LevelFilter::INFO,
        LogLevel::Warn => LevelFilter::WARN,
        LogLevel::Error => LevelFilter::ERROR,
    };
    // Libraries only log warnings and errors.
    let libraries = level.min(LevelFilter::WARN);
    Targets::new().with_default(libraries).with_target("reknit", level)
}

pub fn start_log(config: &Config) -> LogHandle {
    let (targets, handle) = tracing_subscriber::reload::Layer::new(targets(config));
    let registry = tracing_subscriber::registry().with(targets);
    let lines = tracing_subscriber::fmt::layer().with_writer(io::stderr);
    match config.log_format {
        LogFormat::Text => registry.with(lines.with_ansi(io::IsTerminal::is_terminal(&io::stderr()))).init(),
        LogFormat::Json => registry.with(lines.json().flatten_event(true)).init(),
    }
    handle
}

/// Prints the node's address to standard output, and logs the start.
pub fn announce(config: &Config) {
    let (id, listen, data) = (&config.node_id, config.listen(), config.data_dir.display());
    let scheme = if config.tls().is_some() { "https" } else { "http" };
    print_line(&format!("{id} listens on {scheme}://{listen}, data in {data}"));
    tracing::info!(node = %id, event = "started", %listen, %data, version = env!("CARGO_PKG_VERSION"), "started");
}

/// Prints a line to standard output.
pub fn print_line(line: &str) {
    // Standard output may be closed.
    let _ = writeln!(io::stdout(), "{line}");
}
