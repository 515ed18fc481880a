//! The time of the story, and the wall clocks that the nodes read.
//!
//! A real machine is sometimes late. So the time of the story stops at each step until the conductor lets it go on. Two writes of one
//! moment then get one timestamp, as in the simulator, and no value expires while a process starts.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};

use crate::clocks::START_MILLIS;
use crate::scenario::{ClockModel, Draw};

const MILLISECOND: i64 = 1_000_000;
const START: i64 = START_MILLIS as i64 * MILLISECOND;

/// All times are in nanoseconds, and those of the story count from 1970, too.
pub(super) struct StoryClock {
    /// The time of the story minus that of the machine.
    shift: i64,
    /// The time at which the story stops.
    ceiling: i64,
    nodes: Vec<NodeClock>,
}

struct NodeClock {
    file: File,
    lead: i64,
    tick: i64,
    /// 0 while it runs.
    frozen: i64,
}

/// A step that changes the clock of one node.
pub(super) enum ClockChange {
    Skew(i64),
    Jump(i64),
    Freeze,
    Thaw,
}

fn machine_time() -> i64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default().as_nanos() as i64
}

/// Compiles the library that makes a process read its clock from a file.
pub(super) fn compile_preload(folder: &Path) -> Result<PathBuf> {
    ensure!(cfg!(target_os = "linux"), "world=real needs Linux");
    let (source, library) = (folder.join("preload.c"), folder.join("preload.so"));
    std::fs::write(&source, include_str!("preload.c"))?;
    let compiled = Command::new("cc")
        .args(["-shared", "-fPIC", "-O1", "-o"])
        .args([&library, &source])
        .arg("-ldl")
        .output();
    let compiled = compiled.context("cannot start the C compiler `cc`")?;
    ensure!(
        compiled.status.success(),
        "cannot compile preload.c:\n{}",
        String::from_utf8_lossy(&compiled.stderr)
    );
    Ok(library)
}

impl StoryClock {
    /// The story stands at its beginning. Each node has its model, and the path of its file.
    pub fn new<'a>(nodes: impl Iterator<Item = (&'a ClockModel, PathBuf)>) -> Result<StoryClock> {
        let clock_of = |(model, path): (&ClockModel, PathBuf)| {
            let (Draw::Each(skew) | Draw::Once(skew)) = &model.skew;
            let tick = (model.granularity.as_nanos() as i64).max(MILLISECOND);
            Ok(NodeClock { file: File::create(path)?, lead: skew.start() * MILLISECOND, tick, frozen: 0 })
        };
        let clock = StoryClock {
            shift: START - machine_time(),
            ceiling: START,
            nodes: nodes.map(clock_of).collect::<Result<_>>()?,
        };
        clock.publish()?;
        Ok(clock)
    }

    pub fn now(&self) -> Duration {
        Duration::from_nanos(((machine_time() + self.shift).min(self.ceiling) - START).max(0) as u64)
    }

    /// Lets the story go on from where it stands, until this time.
    pub fn run_until(&mut self, at: Duration) -> Result<()> {
        self.shift = self.shift.min(self.ceiling - machine_time());
        self.publish()?;
        self.ceiling = self.ceiling.max(START + at.as_nanos() as i64);
        self.publish()
    }

    /// The time on the clock of a node, in milliseconds.
    pub fn wall(&self, node: usize) -> u64 {
        let NodeClock { lead, tick, frozen, .. } = self.nodes[node];
        let running = START + self.now().as_nanos() as i64 + lead;
        (if frozen == 0 { running - running % tick } else { frozen } / MILLISECOND) as u64
    }

    pub fn change(&mut self, node: usize, change: &ClockChange) -> Result<()> {
        let (wall, clock) = (self.wall(node) as i64 * MILLISECOND, &mut self.nodes[node]);
        match change {
            ClockChange::Skew(millis) => clock.lead = millis.saturating_mul(MILLISECOND),
            ClockChange::Jump(millis) => {
                clock.lead = clock.lead.saturating_add(millis.saturating_mul(MILLISECOND))
            }
            ClockChange::Freeze => clock.frozen = wall,
            ClockChange::Thaw => clock.frozen = 0,
        }
        self.publish()
    }

    fn publish(&self) -> Result<()> {
        for node in &self.nodes {
            let fields = [self.shift, self.ceiling, node.lead, node.tick, node.frozen];
            node.file.write_all_at(&fields.map(i64::to_ne_bytes).concat(), 0)?;
        }
        Ok(())
    }
}
