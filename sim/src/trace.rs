//! The trace of a run. It computes one hash of all events. On request, it also writes the events as lines of JSON and
//! passes them to observers.
//!
//! Two runs with the same hash did the same things at the same times with the same bytes. The lines have a
//! fixed order of fields, so equal seeds give byte-equal files.

use std::collections::BTreeSet;
use std::io::Write;
use std::time::Duration;

use reknit::internals::model::{Decision, Entry, Key, PartitionId, Placement, Policies, Version};
use reknit::internals::node::Level;
use serde::{Serialize, Serializer};
use xxhash_rust::xxh3::Xxh3Default;

use crate::check::Dump;
use crate::random::nanos;

/// Number of bytes that are buffered before they are hashed.
const BUFFERED_BYTES_MAX: usize = 4096;
/// The files of a run have this many messages. Of later ones, they have those that follow another event closely.
const FIRST_MESSAGES: u64 = 40_000;
const AFTERMATH: Duration = Duration::from_secs(2);

/// Tells the messages of a long, idle stretch, which the files of a run leave out.
#[derive(Clone, Debug, Default)]
pub(crate) struct IdleFilter {
    messages: u64,
    last_event: Duration,
}

impl IdleFilter {
    /// Takes the next event, and returns whether it is such a message.
    pub fn is_idle(&mut self, at: Duration, event: &TraceEvent<'_>) -> bool {
        if !matches!(event, TraceEvent::Send { .. }) {
            self.last_event = at;
            return false;
        }
        self.messages += 1;
        self.messages > FIRST_MESSAGES && at > self.last_event + AFTERMATH
    }
}

/// An event of a run. Nodes are numbered in the order of the scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "what", rename_all = "kebab-case")]
pub enum TraceEvent<'a> {
    /// A phase of the run begins.
    Phase {
        /// `heal`, `quiet`, `still`, `power-cycle`, `cold`, `idle`, `death`, `return` or `check`.
        name: &'a str,
    },
    /// The node starts.
    Start {
        /// Number of starts so far, including this one.
        start: u64,
    },
    /// The power of the node fails.
    Crash {
        /// The point of its turn, such as `before-persist`.
        boundary: &'a str,
    },
    /// The node's process is paused.
    Pause,
    /// The node's process continues.
    Resume,
    /// The node left its cluster, and its process ended.
    Left,
    /// The scenario changes the node's disk or settings.
    Disk {
        /// `wipe`, `backup`, `restore`, `clone`, `rot`, `slow`, `quick` or `configure`.
        action: &'a str,
    },
    /// The scenario changes the node's wall clock.
    Clock {
        /// `skew`, `jump`, `freeze` or `thaw`.
        action: &'a str,
        /// The new offset of a skew, or the distance of a jump.
        millis: i64,
    },
    /// The scenario changes the links.
    Links {
        /// The step, as scenarios write it.
        action: &'a str,
    },
    /// A client sends a request.
    Ask {
        /// Identifies the request.
        id: u64,
        /// The verb of the request, such as `put`.
        verb: &'a str,
        /// The key, if the request is about one.
        #[serde(serialize_with = "percent_encoded")]
        key: Option<&'a Key>,
    },
    /// The node replies to a request.
    Answer {
        /// Identifies the request.
        id: u64,
        /// The HTTP status that the API returns for this reply.
        status: u16,
        /// Timestamp of the version in the reply: milliseconds and counter.
        stamp: Option<(u64, u16)>,
        /// Dot of the version in the reply: origin and sequence number.
        dot: Option<(u64, u64)>,
    },
    /// No reply will come: the node is off.
    NoAnswer {
        /// Identifies the request.
        id: u64,
    },
    /// The node sends a frame.
    Send {
        /// The receiving node.
        to: usize,
        /// The kind of message.
        kind: &'a str,
        /// Length of the frame.
        bytes: usize,
        /// Checksum in the frame's header.
        sum: u64,
        /// Arrival times of the copies, in nanoseconds; none for a lost copy.
        arrives: (Option<u64>, Option<u64>),
    },
    /// The node rejects a frame that cannot be decoded.
    Reject {
        /// The sending node.
        from: usize,
    },
    /// The node logs an event.
    Log {
        /// `info`, `warn` or `error`.
        level: &'a str,
        /// Name of the event.
        name: &'a str,
        /// Details of the event.
        text: &'a str,
    },
    /// The node's records at the end of a phase.
    Digest {
        /// Hash of all records.
        records: u64,
    },
    /// The replicas are in sync.
    Agree {
        /// Time since the beginning of the phase.
        after_millis: u64,
    },
    /// A promise is violated.
    Broken {
        /// Code of the promise.
        code: &'a str,
        /// The observed state, and the expected one.
        text: &'a str,
    },
}

fn percent_encoded<S: Serializer>(key: &Option<&Key>, serializer: S) -> Result<S::Ok, S::Error> {
    match key {
        Some(key) => serializer.collect_str(key),
        None => serializer.serialize_none(),
    }
}

/// The name of a log level in traces.
pub fn level_word(level: Level) -> &'static str {
    match level {
        Level::Info => "info",
        Level::Warn => "warn",
        Level::Error => "error",
    }
}

/// Details for observers that want them. They are expensive to gather, and no part of the trace.
#[derive(Clone, Debug)]
pub enum TraceDetail<'a> {
    /// The content of the frame that was just sent, if the frame completes a message or was damaged.
    FrameContents {
        /// Keys of the versions in the message.
        keys: &'a [&'a Key],
        /// Whether the frame was damaged in transit.
        is_damaged: bool,
    },
    /// The value in the request that was just sent.
    WrittenValue {
        /// Identifies the request.
        id: u64,
        /// The value.
        value: &'a [u8],
    },
    /// The reply that was just given.
    ReplyText {
        /// Identifies the request.
        id: u64,
        /// A short description of the reply.
        text: &'a str,
    },
    /// The durable records of a node.
    Records(&'a Dump),
    /// The offset of a node's wall clock from true time, in milliseconds.
    ClockOffset(i64),
    /// All directions of links that are cut from now on, as pairs of sender and receiver.
    CutLinks(BTreeSet<(usize, usize)>),
    /// The policies of the run.
    Policies(&'a Policies),
    /// The `max_clock_drift` of the run.
    DriftMax(Duration),
    /// A real process has said when its node joined, and which origin it has. Nobody sees which node has a version first.
    Introduced(reknit::internals::model::WallTime, Option<reknit::internals::model::Origin>),
    /// Whether the following requests are those of a step of the scenario.
    InStep(bool),
    /// The words after the verb and the key of the request that was just sent, if it has no whole value.
    Operands {
        /// Identifies the request.
        id: u64,
        /// The words.
        text: &'a str,
    },
    /// A message has brought a version to the node, in a turn that is durable now.
    Arrived {
        /// The sender.
        from: usize,
        /// The kind of the message.
        kind: &'static str,
        /// The version with its key.
        entry: &'a Entry,
    },
    /// That turn has left a key with these versions.
    Stored(&'a Key, &'a [Version]),
    /// That turn has decided a poll.
    Counted(&'a Key, &'a Decision),
    /// The placement rules on the disk of the node, and the partitions that it holds.
    Partitions(&'a Placement, &'a BTreeSet<PartitionId>),
    /// The next end of the node's process is that of an orderly stop.
    HasStopped,
}

/// Observes the events of a run as they happen.
pub trait TraceObserver: Send {
    /// An event happened. `node` is `None` for an event that is not about a single node.
    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>);

    /// Whether the observer also wants details.
    fn wants_details(&self) -> bool {
        false
    }

    /// A detail. Called only if [`TraceObserver::wants_details`] returns true.
    fn on_detail(&mut self, _at: Duration, _node: Option<usize>, _detail: &TraceDetail<'_>) {}
}

/// Collects the events of a run.
#[derive(Default)]
pub struct Trace {
    hash: Xxh3Default,
    buffer: Vec<u8>,
    events: u64,
    names: Vec<String>,
    lines: Option<Box<dyn Write + Send>>,
    idle: IdleFilter,
    /// The number of messages that `lines` has left out since its last line.
    left_out: u64,
    observers: Vec<Box<dyn TraceObserver>>,
    /// The first error of `lines`.
    error: Option<std::io::Error>,
}

impl std::fmt::Debug for Trace {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Trace").field("events", &self.events).finish_non_exhaustive()
    }
}

#[derive(Serialize)]
struct TraceLine<'a> {
    ns: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<&'a str>,
    #[serde(flatten)]
    event: &'a TraceEvent<'a>,
}

impl Trace {
    /// A trace that only computes the hash.
    pub fn hashed() -> Trace {
        Trace::default()
    }

    /// Also writes every event as a line of JSON. `names` are the names of the nodes.
    pub fn with_lines(mut self, lines: Box<dyn Write + Send>, names: Vec<String>) -> Trace {
        self.names = names;
        self.lines = Some(lines);
        self
    }

    /// Also passes every event to `observer`.
    pub fn with_observer(mut self, observer: Box<dyn TraceObserver>) -> Trace {
        self.observers.push(observer);
        self
    }

    /// Whether any observer wants details.
    pub fn wants_details(&self) -> bool {
        self.observers.iter().any(|observer| observer.wants_details())
    }

    /// Passes a detail to the observers that want it.
    pub fn record_detail(&mut self, at: Duration, node: Option<usize>, detail: &TraceDetail<'_>) {
        for observer in self.observers.iter_mut().filter(|observer| observer.wants_details()) {
            observer.on_detail(at, node, detail);
        }
    }

    /// Adds an event.
    pub fn record(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        self.events += 1;
        let out = &mut self.buffer;
        out.extend_from_slice(&nanos(at).to_le_bytes());
        out.push(node.map_or(u8::MAX, |node| node as u8));
        append(event, out);
        if out.len() > BUFFERED_BYTES_MAX {
            self.hash.update(out);
            out.clear();
        }
        for observer in &mut self.observers {
            observer.on_event(at, node, event);
        }
        if self.lines.is_some() && self.idle.is_idle(at, event) {
            self.left_out += 1;
        } else if let Some(lines) = &mut self.lines {
            if self.left_out > 0 {
                // The hash lets `sim diff` notice a difference among these.
                let mut hash = self.hash.clone();
                hash.update(&self.buffer);
                let (count, sum) = (std::mem::take(&mut self.left_out), hash.digest());
                let line = format!(
                    "{{\"ns\":{},\"what\":\"idle\",\"messages\":{count},\"sum\":{sum}}}\n",
                    nanos(at)
                );
                self.error = self.error.take().or(lines.write_all(line.as_bytes()).err());
            }
            let node = node.and_then(|node| self.names.get(node)).map(String::as_str);
            let line = serde_json::to_vec(&TraceLine { ns: nanos(at), node, event });
            let mut line = line.expect("events have only plain data");
            line.push(b'\n');
            if let Err(error) = lines.write_all(&line) {
                self.error.get_or_insert(error);
            }
        }
    }

    /// Number of events so far.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the hash of all events.
    ///
    /// # Errors
    /// The lines could not be written.
    pub fn finish(&mut self) -> std::io::Result<u64> {
        self.hash.update(&self.buffer);
        self.buffer.clear();
        if let Some(lines) = &mut self.lines {
            lines.flush()?;
        }
        self.error.take().map_or_else(|| Ok(self.hash.digest()), Err)
    }
}

/// Appends the canonical bytes of an event: a tag, then its fields. Texts are preceded by their length.
fn append(event: &TraceEvent<'_>, out: &mut Vec<u8>) {
    match *event {
        TraceEvent::Phase { name } => append_texts(out, 0, &[name]),
        TraceEvent::Start { start } => append_numbers(out, 1, &[start]),
        TraceEvent::Crash { boundary } => append_texts(out, 2, &[boundary]),
        TraceEvent::Pause => out.push(3),
        TraceEvent::Resume => out.push(4),
        TraceEvent::Left => out.push(5),
        TraceEvent::Disk { action } => append_texts(out, 6, &[action]),
        TraceEvent::Clock { action, millis } => {
            append_texts(out, 7, &[action]);
            out.extend_from_slice(&millis.to_le_bytes());
        }
        TraceEvent::Links { action } => append_texts(out, 8, &[action]),
        TraceEvent::Ask { id, verb, key } => {
            append_texts(out, 9, &[verb]);
            let key = key.map_or(&[][..], Key::as_bytes);
            out.extend_from_slice(&(key.len() as u64).to_le_bytes());
            out.extend_from_slice(key);
            out.extend_from_slice(&id.to_le_bytes());
        }
        TraceEvent::Answer { id, status, stamp, dot } => {
            let (millis, counter) = stamp.unwrap_or_default();
            let (origin, seq) = dot.unwrap_or_default();
            let present = u64::from(stamp.is_some()) + 2 * u64::from(dot.is_some());
            append_numbers(out, 10, &[id, status.into(), present, millis, counter.into(), origin, seq]);
        }
        TraceEvent::NoAnswer { id } => append_numbers(out, 11, &[id]),
        // The checksum covers the kind and all other bytes of the frame.
        TraceEvent::Send { to, kind: _, bytes, sum, arrives: (first, second) } => {
            let arrives = [first.unwrap_or(u64::MAX), second.unwrap_or(u64::MAX)];
            append_numbers(out, 12, &[to as u64, bytes as u64, sum, arrives[0], arrives[1]]);
        }
        TraceEvent::Reject { from } => append_numbers(out, 13, &[from as u64]),
        TraceEvent::Log { level, name, text } => append_texts(out, 14, &[level, name, text]),
        TraceEvent::Digest { records } => append_numbers(out, 15, &[records]),
        TraceEvent::Agree { after_millis } => append_numbers(out, 16, &[after_millis]),
        TraceEvent::Broken { code, text } => append_texts(out, 17, &[code, text]),
    }
}

fn append_numbers(out: &mut Vec<u8>, tag: u8, numbers: &[u64]) {
    out.push(tag);
    for number in numbers {
        out.extend_from_slice(&number.to_le_bytes());
    }
}

fn append_texts(out: &mut Vec<u8>, tag: u8, texts: &[&str]) {
    out.push(tag);
    for text in texts {
        out.extend_from_slice(&(text.len() as u64).to_le_bytes());
        out.extend_from_slice(text.as_bytes());
    }
}

#[cfg(test)]
#[path = "trace_tests.rs"]
mod tests;
