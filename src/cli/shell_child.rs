//! Runs each command of an interactive shell in a process of its own. Ctrl-C then ends the command wherever it waits,
//! and the shell goes on.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use clap::ValueEnum;
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

use super::session::ClientSession;

/// The variable that gives a process its line. Other users could see an argument.
pub(super) const LINE_VARIABLE: &str = "REKNIT_SHELL_LINE";
/// Maximum size of such a line, in bytes: Linux limits a variable to 128 KiB.
pub(super) const LINE_BYTES_MAX: usize = 100 << 10;

/// Starts this program again, with the settings of the shell.
pub(super) struct ShellChild {
    command: Command,
    runtime: Runtime,
}

impl ShellChild {
    pub(super) fn new(session: &ClientSession, authority: Option<&Path>) -> io::Result<ShellChild> {
        let output = session.output.to_possible_value().expect("no format is hidden");
        let mut command = Command::new(std::env::current_exe()?);
        // The name decides between `reknit` and its old names.
        command.arg0(std::env::args_os().next().unwrap_or_default());
        command.args(["shell", "--output", output.get_name()]);
        command.args(["--node", &session.client.endpoints().join(",")]);
        command.args(["--timeout", &format!("{}ms", session.timeout.as_millis().max(1))]);
        command.args(session.client.has_insecure_tokens.then_some("--insecure-tokens"));
        command.envs(authority.map(|path| ("REKNIT_CA", path)));
        command
            .env_remove("REKNIT_TOKEN_FILE")
            .env("REKNIT_TOKEN", session.client.token().unwrap_or_default());
        Ok(ShellChild {
            command,
            runtime: tokio::runtime::Builder::new_current_thread().enable_io().build()?,
        })
    }

    /// Runs a line until it is done or interrupted.
    pub(super) fn run(&mut self, line: &str) -> io::Result<()> {
        self.runtime.block_on(async {
            let (mut interrupted, mut ended) =
                (signal(SignalKind::interrupt())?, signal(SignalKind::child())?);
            let mut child = self.command.env(LINE_VARIABLE, line).spawn()?;
            while child.try_wait()?.is_none() {
                tokio::select! {
                    biased;
                    _ = interrupted.recv() => {
                        child.kill()?;
                        eprintln!();
                    }
                    _ = ended.recv() => {}
                }
            }
            Ok(())
        })
    }
}
