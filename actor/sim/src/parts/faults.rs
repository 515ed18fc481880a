//! The faults that any cluster can have, and their effect on links and clocks.

use std::fmt;
use std::time::Duration;

use super::clocks::MachineClock;
use super::figures::{Draw, show_draw, show_duration, show_offset, show_share};
use super::links::SimLinks;
use super::messages::MessageFault;
use super::words::Word;

/// A fault as a scenario writes it. Nodes are given by their names.
#[derive(Clone, Debug)]
pub enum FaultStep {
    Plain(DrawnStep),
    Shared(SharedStep),
    Bandwidth(Option<u64>),
    /// A crash now, or at a moment of a turn.
    Crash(String, Option<Trap>),
    /// A crash after the next output of this kind.
    CrashOn(String, Word),
    IsolateOn(String, Word),
    Wipe(String),
    Join(String),
    Leave(String),
}

/// A step that the store's scenarios hold as it is.
#[derive(Clone, Debug, PartialEq)]
pub enum SharedStep {
    Message(MessageFault),
    /// Sets the share of late messages.
    Late(f64),
    SlowDisk(String, Duration),
    Wait,
}

/// A fault that waits for a moment of a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trap {
    pub moment: Moment,
    /// The position of the sync from now on, or of the first output that is not sent.
    pub position: Option<u32>,
    /// Whether the node starts anew, so that the syncs of its recovery count.
    pub is_at_start: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    BeforeSync,
    AfterSync,
    MidSend,
    IoError,
    DiskFull,
}

impl SharedStep {
    /// The names of its nodes.
    pub fn nodes_mut(&mut self) -> Vec<&mut String> {
        match self {
            SharedStep::Message(MessageFault { from, to, .. }) => vec![from, to],
            SharedStep::SlowDisk(node, _) => vec![node],
            SharedStep::Late(_) | SharedStep::Wait => Vec::new(),
        }
    }
}

impl fmt::Display for SharedStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SharedStep::Message(fault) => fault.fmt(f),
            SharedStep::Late(share) => write!(f, "set late {}", show_share(*share)),
            SharedStep::SlowDisk(node, time) => write!(f, "slow-disk {node} {}", show_duration(*time)),
            SharedStep::Wait => f.write_str("wait"),
        }
    }
}

/// A change of the links. `N` is the number or the name of a node.
#[derive(Clone, Debug)]
pub enum LinkStep<N = usize> {
    Partition(Vec<Vec<N>>),
    Isolate(N),
    Cut(N, N),
    Heal,
    Loss(f64),
    Duplicate(f64),
    Delay(Draw<Duration>),
}

/// A change of a wall clock.
#[derive(Clone, Copy, Debug)]
pub enum ClockStep {
    /// Sets the offset from true time, in milliseconds.
    Skew(i64),
    /// Moves the clock by this many milliseconds.
    Jump(i64),
    Freeze,
    Thaw,
}

/// A change of a machine, other than a crash. Each system has moments of its own at which it can crash.
#[derive(Clone, Copy, Debug)]
pub enum MachineStep {
    Restart,
    Pause,
    Resume,
    Clog,
    Unclog,
    /// Slows the machine by this factor.
    Slow(u32),
    Clock(ClockStep),
}

/// A step of a drawn timeline. It prints as a line of a scenario.
#[derive(Clone, Debug)]
pub enum DrawnStep {
    Links(LinkStep<String>),
    Machine(String, MachineStep),
}

impl LinkStep<String> {
    pub(crate) fn numbered(self, number: impl Fn(&str) -> usize) -> LinkStep {
        match self {
            LinkStep::Partition(sides) => LinkStep::Partition(
                sides.iter().map(|side| side.iter().map(|node| number(node)).collect()).collect(),
            ),
            LinkStep::Isolate(node) => LinkStep::Isolate(number(&node)),
            LinkStep::Cut(from, to) => LinkStep::Cut(number(&from), number(&to)),
            LinkStep::Heal => LinkStep::Heal,
            LinkStep::Loss(share) => LinkStep::Loss(share),
            LinkStep::Duplicate(share) => LinkStep::Duplicate(share),
            LinkStep::Delay(delay) => LinkStep::Delay(delay),
        }
    }
}

impl LinkStep {
    /// Changes the links. Returns whether other links may be cut now.
    pub fn apply(&self, links: &mut SimLinks) -> bool {
        match self {
            LinkStep::Partition(sides) => links.partition(sides),
            LinkStep::Isolate(node) => links.isolate(*node),
            LinkStep::Cut(from, to) => links.cut(*from, *to),
            LinkStep::Heal => links.heal(),
            LinkStep::Loss(share) => links.set_loss(*share),
            LinkStep::Duplicate(share) => links.set_duplicate(*share),
            LinkStep::Delay(delay) => links.set_delay(delay),
        }
        !matches!(self, LinkStep::Loss(_) | LinkStep::Duplicate(_) | LinkStep::Delay(_))
    }
}

impl ClockStep {
    /// Changes a clock at the true time `at`.
    pub fn apply(self, clock: &mut MachineClock, at: Duration) {
        match self {
            ClockStep::Skew(millis) => clock.skew(millis),
            ClockStep::Jump(millis) => clock.jump(millis),
            ClockStep::Freeze => clock.freeze(at),
            ClockStep::Thaw => clock.thaw(),
        }
    }

    /// The verb, and its milliseconds if it has any.
    pub fn words(self) -> (&'static str, Option<i64>) {
        match self {
            ClockStep::Skew(millis) => ("skew", Some(millis)),
            ClockStep::Jump(millis) => ("jump", Some(millis)),
            ClockStep::Freeze => ("freeze", None),
            ClockStep::Thaw => ("thaw", None),
        }
    }
}

impl fmt::Display for DrawnStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DrawnStep::Links(step) => match step {
                LinkStep::Partition(sides) => {
                    let sides: Vec<String> = sides.iter().map(|side| side.join(" ")).collect();
                    write!(f, "partition {}", sides.join(" | "))
                }
                LinkStep::Isolate(node) => write!(f, "isolate {node}"),
                LinkStep::Cut(from, to) => write!(f, "cut {from} -> {to}"),
                LinkStep::Heal => write!(f, "heal"),
                LinkStep::Loss(share) => write!(f, "set loss {}", show_share(*share)),
                LinkStep::Duplicate(share) => write!(f, "set duplicate {}", show_share(*share)),
                LinkStep::Delay(delay) => {
                    write!(f, "set delay {}", show_draw(delay, |time| show_duration(*time)))
                }
            },
            DrawnStep::Machine(node, step) => match step {
                MachineStep::Restart => write!(f, "restart {node}"),
                MachineStep::Pause => write!(f, "pause {node}"),
                MachineStep::Resume => write!(f, "resume {node}"),
                MachineStep::Clog => write!(f, "clog {node}"),
                MachineStep::Unclog => write!(f, "unclog {node}"),
                MachineStep::Slow(factor) => write!(f, "slow {node} x{factor}"),
                MachineStep::Clock(step) => match step.words() {
                    (verb, Some(millis)) => write!(f, "{verb} {node} {}", show_offset(millis)),
                    (verb, None) => write!(f, "{verb} {node}"),
                },
            },
        }
    }
}

impl From<DrawnStep> for String {
    fn from(step: DrawnStep) -> String {
        step.to_string()
    }
}
