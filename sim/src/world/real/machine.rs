//! One node as a folder and a process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::Sender;

use anyhow::{Context, Result, ensure};
use std::os::unix::process::CommandExt;

use super::client::NodeClient;
use super::relays::source_of;

/// Below the ports that the kernel gives to clients, so that none takes the port of a node that is off.
const PORTS: std::ops::Range<u32> = 10_000..20_000;
/// The settings that a reload can change. They stand in the file of a node, and all others are flags.
const RELOADED: [&str; 7] = [
    "probe_interval",
    "suspect_timeout",
    "gossip_interval_min",
    "gossip_interval_max",
    "sync_interval",
    "catchup_interval",
    "read_only",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Power {
    NeverStarted,
    On,
    Paused,
    /// It has got SIGTERM.
    Stopping,
    /// It was asked to leave.
    Leaving,
    Off,
    Left,
}

/// The program and the logs that all nodes of a run share.
pub(super) struct Launcher {
    pub program: PathBuf,
    pub preload: PathBuf,
    /// Gets each line of a log, with its node.
    pub lines: Sender<(usize, String)>,
    pub logs: Option<PathBuf>,
}

pub(super) struct Machine {
    pub name: String,
    pub folder: PathBuf,
    pub client: NodeClient,
    /// Those of its next start, by their keys.
    pub settings: BTreeMap<String, String>,
    /// Those of its last start.
    pub started_with: BTreeMap<String, String>,
    pub power: Power,
    pub starts: u64,
    pub is_removed: bool,
    pub is_clogged: bool,
    /// Whether its next start restores its backup.
    restores: bool,
    child: Option<Child>,
}

/// A port that no other node of this process gets soon. Each process begins at another one.
pub(super) fn free_port() -> Result<u16> {
    static TAKEN: AtomicU32 = AtomicU32::new(0);
    let next = || {
        PORTS.start + (std::process::id() * 211 + TAKEN.fetch_add(1, Ordering::Relaxed)) % PORTS.len() as u32
    };
    let mut ports = PORTS.map(|_| next() as u16);
    ports.find(|port| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok()).context("no port is free")
}

impl Machine {
    pub fn new(name: &str, folder: PathBuf) -> Result<Machine> {
        fs::create_dir(&folder)?;
        let (client, (settings, started_with)) =
            (NodeClient::new(free_port()?, free_port()?), Default::default());
        let (name, power) = (name.to_owned(), Power::NeverStarted);
        Ok(Machine {
            name,
            folder,
            client,
            settings,
            started_with,
            power,
            starts: 0,
            is_removed: false,
            is_clogged: false,
            restores: false,
            child: None,
        })
    }

    pub fn data(&self) -> PathBuf {
        self.folder.join("data")
    }

    pub fn set(&mut self, key: &str, value: impl ToString) {
        self.settings.insert(key.to_owned(), value.to_string());
    }

    /// Whether it answers requests.
    pub fn runs(&self) -> bool {
        matches!(self.power, Power::On | Power::Leaving)
    }

    pub fn has_process(&self) -> bool {
        self.child.is_some()
    }

    pub fn write_file(&self) -> Result<()> {
        let reloaded = self.settings.iter().filter(|(key, _)| RELOADED.contains(&key.as_str()));
        Ok(fs::write(
            self.folder.join("node.yaml"),
            reloaded.map(|(key, value)| format!("{key}: {value}\n")).collect::<String>(),
        )?)
    }

    pub fn start(&mut self, number: usize, launcher: &Launcher) -> Result<()> {
        self.write_file()?;
        let flags = self
            .settings
            .iter()
            .filter(|(key, value)| !RELOADED.contains(&key.as_str()) && !value.is_empty());
        let mut command = Command::new(&launcher.program);
        command.args(["serve", "node.yaml", "--data-dir=data", "--log-format=json", "--insecure-peers=true"]);
        // The step `restart` stands for an operator, who also wants a node back that has left.
        command.arg("--rejoin=true");
        command.args(flags.map(|(key, value)| format!("--{}={value}", key.replace('_', "-"))));
        command.args(std::mem::take(&mut self.restores).then_some("--restore=backup"));
        let own = std::env::vars_os()
            .map(|(name, _)| name)
            .filter(|name| name.to_string_lossy().starts_with("REKNIT_"));
        for name in own {
            command.env_remove(name);
        }
        command.env("LD_PRELOAD", &launcher.preload).env("SIM_CLOCK", self.folder.join("clock"));
        command.env("SIM_ADDRESS", u32::from(source_of(number)).to_string());
        // Ctrl-C is for the conductor, which then ends the nodes.
        command
            .process_group(0)
            .current_dir(&self.folder)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::piped());
        let mut child =
            command.spawn().with_context(|| format!("cannot start {}", launcher.program.display()))?;
        let (log, lines) =
            (BufReader::new(child.stderr.take().expect("it is piped")), launcher.lines.clone());
        let path = launcher.logs.as_ref().map(|folder| folder.join(format!("{}.log", self.name)));
        let open = |path| {
            File::options()
                .create(true)
                .write(true)
                .append(self.starts > 0)
                .truncate(self.starts == 0)
                .open(path)
        };
        let mut copy = path.map(open).transpose()?;
        std::thread::spawn(move || {
            for line in log.lines().map_while(Result::ok) {
                copy.iter_mut().for_each(|file| drop(writeln!(file, "{line}")));
                drop(lines.send((number, line)));
            }
        });
        (self.child, self.power, self.started_with) = (Some(child), Power::On, self.settings.clone());
        self.starts += 1;
        Ok(())
    }

    /// Sends a signal, such as `TERM`.
    pub fn signal(&self, name: &str) -> Result<()> {
        let Some(child) = &self.child else { return Ok(()) };
        let sent = Command::new("sh").args(["-c", &format!("kill -{name} {}", child.id())]).status()?;
        ensure!(sent.success(), "cannot send SIG{name} to {}", self.name);
        Ok(())
    }

    pub fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            drop(child.kill().and_then(|()| child.wait()));
        }
    }

    /// Whether its process has just ended by itself, and if so, whether it has succeeded.
    pub fn take_end(&mut self) -> Option<bool> {
        let status = self.child.as_mut()?.try_wait().ok()??;
        self.child = None;
        Some(status.success())
    }

    /// Copies the files of this node as they are at one moment.
    pub fn copy_data(&self, to: &Path) -> Result<()> {
        self.signal("STOP")?;
        copy_folder(&self.data(), to)?;
        if self.power == Power::Paused { Ok(()) } else { self.signal("CONT") }
    }

    pub fn wipe(&mut self) -> Result<()> {
        self.restores = false;
        remove(&self.data())
    }

    /// Puts a backup in the place of the last backup or snapshot.
    pub fn keep_backup(&self, bytes: &[u8]) -> Result<()> {
        remove(&self.folder.join("snapshot"))?;
        Ok(fs::write(self.folder.join("backup"), bytes)?)
    }

    /// Returns whether there was a backup or a snapshot.
    pub fn restore(&mut self) -> Result<bool> {
        if self.folder.join("snapshot").exists() {
            self.wipe()?;
            copy_folder(&self.folder.join("snapshot"), &self.data())?;
        } else if self.folder.join("backup").exists() {
            self.wipe()?;
            self.restores = true;
        } else {
            return Ok(false);
        }
        Ok(true)
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill();
    }
}

fn remove(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    Ok(())
}

fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    remove(to)?;
    let copied = Command::new("cp").args(["-a", "--sparse=always"]).args([from, to]).status()?;
    ensure!(copied.success(), "cannot copy {}", from.display());
    Ok(())
}
