//! Violations of promises, as checks find them and as reports show them.

use std::fmt;
use std::time::Duration;

use reknit::internals::model::{Key, PartitionId};

/// A violation as a check finds it. The oracle or the harness adds the time and the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Code of the promise, one of [`super::promises`].
    pub code: &'static str,
    /// The key, if the violation is about one.
    pub key: Option<Key>,
    /// The observed state, and the expected one.
    pub text: String,
}

impl Finding {
    /// A finding that is about no single key.
    pub fn new(code: &'static str, text: impl Into<String>) -> Finding {
        Finding { code, key: None, text: text.into() }
    }

    /// The same finding about the replica of a partition.
    pub(crate) fn in_partition(self, partition: PartitionId) -> Finding {
        Finding { text: format!("partition {partition}: {}", self.text), ..self }
    }

    /// A finding about a key.
    pub fn of_key(code: &'static str, key: &Key, text: impl Into<String>) -> Finding {
        Finding { code, key: Some(key.clone()), text: text.into() }
    }
}

/// Source of the observation that showed a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Site {
    /// A reply to a client.
    Reply,
    /// A message that a node sent.
    Message,
    /// The records of a node or disk.
    Dump,
    /// The check of the whole cluster at the end of a phase.
    Phase(Phase),
    /// A node's log.
    Log,
}

/// The phases of a run that end with a check of the whole cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    /// Faults and clients have stopped, and the nodes had the time they need to converge.
    Quiet,
    /// Every node has lost its power and restarted.
    Cold,
    /// The nodes are in sync and nothing happens.
    Idle,
    /// One node has crashed.
    Death,
    /// The crashed node has restarted.
    Return,
}

impl Phase {
    /// The phase as reports name it.
    pub fn name(self) -> &'static str {
        match self {
            Phase::Quiet => "quiet",
            Phase::Cold => "cold",
            Phase::Idle => "idle",
            Phase::Death => "death",
            Phase::Return => "return",
        }
    }
}

impl Site {
    fn name(self) -> &'static str {
        match self {
            Site::Reply => "reply",
            Site::Message => "message",
            Site::Dump => "dump",
            Site::Phase(phase) => phase.name(),
            Site::Log => "log",
        }
    }
}

/// One violated promise, shown as `ORD t=41.203s node=c key=k3: holds …`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Code of the promise, one of [`super::promises`].
    pub code: &'static str,
    /// Source of the observation.
    pub site: Site,
    /// Virtual time of the observation.
    pub at: Duration,
    /// The node, if the violation is about one.
    pub node: Option<String>,
    /// The key, if the violation is about one.
    pub key: Option<Key>,
    /// The observed state, and the expected one.
    pub text: String,
}

impl Violation {
    /// Groups failures that probably have the same cause: promise and site, without anything that depends on
    /// the seed.
    pub fn signature(&self) -> String {
        format!("{}/{}", self.code, self.site.name())
    }
}

/// A key for a report; long keys are cut.
pub fn abbreviated(key: &Key) -> String {
    const CHARACTERS_MAX: usize = 40;
    let text = key.to_string();
    match text.char_indices().nth(CHARACTERS_MAX) {
        None => text,
        Some((end, _)) => format!("{}… ({} bytes)", &text[..end], key.as_bytes().len()),
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} t={:.3}s", self.code, self.at.as_secs_f64())?;
        if let Some(node) = &self.node {
            write!(f, " node={node}")?;
        }
        if let Some(key) = &self.key {
            write!(f, " key={}", abbreviated(key))?;
        }
        write!(f, ": {}", self.text)
    }
}
