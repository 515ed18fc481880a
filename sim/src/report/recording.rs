//! Records a run for the report page and the exports.
//!
//! A [`Recorder`] watches the run and fills a [`Recording`], a plain value. It contains more than the trace:
//! the data of each node, the offsets of the clocks and the keys in each message. Watching does not change
//! the run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{Dot, EditKind, Key, Origin, Policies, Stamp, Version, key};
use xxhash_rust::xxh3::xxh3_64;

use super::key_log::KeyLog;
use crate::check::Dump;
use crate::trace::{IdleFilter, TraceDetail, TraceEvent, TraceObserver};

pub use reknit_actor_sim::parts::page::{Delivery, micros};

/// Maximum number of recorded messages. A random run has some ten thousand. Further ones are only counted.
pub const MESSAGES_MAX: usize = 400_000;
/// Maximum number of recorded events of each other kind.
pub const EVENTS_MAX: usize = 200_000;
/// Maximum number of recorded keys per message. One part of a stream can contain thousands.
const KEYS_OF_MESSAGE_MAX: usize = 64;
/// Maximum number of bytes shown of a value.
const VALUE_SHOWN_MAX: usize = 48;
/// Minimum change of a clock offset that is recorded, in milliseconds.
const OFFSET_STEP_MILLIS: i64 = 10;

/// A message between two nodes.
#[derive(Clone, Debug)]
pub struct SentMessage {
    /// Time of sending.
    pub at: Duration,
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// Its kind, an index into [`Recording::kinds`].
    pub kind: usize,
    /// Size of the frame.
    pub bytes: usize,
    /// Arrival times of its copies.
    pub arrives: [Option<Duration>; 2],
    /// Keys of its entries, as indexes into [`Recording::keys`].
    pub keys: Vec<usize>,
    /// Whether the network flipped bits.
    pub is_corrupt: bool,
}

/// Any event other than a message: a fault, a log line, a phase or a violation.
#[derive(Clone, Debug)]
pub struct RecordedEvent {
    /// Its time.
    pub at: Duration,
    /// The node, unless it concerns the whole cluster.
    pub node: Option<usize>,
    /// Its kind: `start`, `crash`, `log`, …
    pub what: &'static str,
    /// Its description.
    pub text: String,
}

/// A request of a client and its response.
#[derive(Clone, Debug)]
pub struct RecordedRequest {
    /// Id of the request.
    pub id: u64,
    /// Time of the request.
    pub at: Duration,
    /// The node.
    pub node: usize,
    /// `put`, `get`, `delete`, `leave`, …
    pub verb: String,
    /// An index into [`Recording::keys`].
    pub key: Option<usize>,
    /// The value to write.
    pub value: String,
    /// Time and HTTP status of the response; `None` without a response.
    pub answered: Option<(Duration, u16)>,
    /// Text of the response.
    pub answer: String,
}

/// A change of the versions that a node holds of a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeldVersions {
    /// Time of the first observation.
    pub at: Duration,
    /// The node.
    pub node: usize,
    /// An index into [`Recording::keys`].
    pub key: usize,
    /// Indexes into [`Recording::versions`]; empty if the key is gone.
    pub versions: Vec<usize>,
}

/// The part of a version that the page shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordedVersion {
    /// Its HLC timestamp.
    pub stamp: Stamp,
    /// Its id.
    pub dot: Dot,
    /// The beginning of its value, as text.
    pub value: String,
    /// Whether it is a tombstone.
    pub is_tombstone: bool,
}

/// The record of a run.
#[derive(Clone, Debug, Default)]
pub struct Recording {
    /// Names of the nodes.
    pub names: Vec<String>,
    /// Kinds of messages.
    pub kinds: Vec<String>,
    /// All keys that occur in the run.
    pub keys: Vec<Key>,
    /// All versions that a node held.
    pub versions: Vec<RecordedVersion>,
    /// Messages in the order of sending.
    pub messages: Vec<SentMessage>,
    /// All other events in order.
    pub events: Vec<RecordedEvent>,
    /// Client requests in order.
    pub requests: Vec<RecordedRequest>,
    /// Changes of the data that nodes hold.
    pub held: Vec<HeldVersions>,
    /// Changes of the digest of all data of a node: time, node, digest. 0 means no data.
    pub digests: Vec<(Duration, usize, u32)>,
    /// Changes of the number of keys that differ between running nodes.
    pub differing_keys: Vec<(Duration, usize)>,
    /// Changes of clock offsets: time, node, milliseconds ahead.
    pub offsets: Vec<(Duration, usize, i64)>,
    /// Changes of the set of cut links, as pairs of sender and receiver.
    pub cuts: Vec<(Duration, BTreeSet<(usize, usize)>)>,
    /// Number of messages, requests, events and data changes that exceeded a maximum and were not recorded.
    pub left_out: u64,
    pub(crate) log: KeyLog,
    pub(crate) policies: Policies,
    idle: IdleFilter,
    /// Whether the last message goes unless it turns out to have keys.
    is_last_idle: bool,
    key_indexes: BTreeMap<Key, usize>,
    version_indexes: BTreeMap<(Stamp, Dot, u64), usize>,
    open_requests: BTreeMap<u64, usize>,
    now: Vec<NodeTrack>,
    differing: BTreeSet<usize>,
}

#[derive(Clone, Debug, Default)]
struct NodeTrack {
    has_power: bool,
    has_stopped: bool,
    /// Times at which the node started and went down.
    powers: Vec<(Duration, bool)>,
    holds: BTreeMap<usize, Vec<usize>>,
    root: u64,
    offset: Option<i64>,
}

/// Watches a run and fills a [`Recording`].
#[derive(Clone, Debug)]
pub struct Recorder(Arc<Mutex<Recording>>);

impl Recorder {
    /// Creates a recorder for a cluster of these nodes.
    pub fn new(names: Vec<String>) -> Recorder {
        let now = vec![NodeTrack::default(); names.len()];
        let differing_keys = vec![(Duration::ZERO, 0)];
        let log = KeyLog::new(&names);
        Recorder(Arc::new(Mutex::new(Recording { names, now, log, differing_keys, ..Recording::default() })))
    }

    /// The record so far.
    pub fn recording(&self) -> MutexGuard<'_, Recording> {
        self.0.lock().expect("no thread panics while it holds the lock")
    }
}

impl TraceObserver for Recorder {
    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        self.recording().on_event(at, node, event);
    }

    fn wants_details(&self) -> bool {
        true
    }

    fn on_detail(&mut self, at: Duration, node: Option<usize>, fact: &TraceDetail<'_>) {
        self.recording().on_detail(at, node, fact);
    }
}

impl Recording {
    fn on_event(&mut self, at: Duration, node: Option<usize>, event: &TraceEvent<'_>) {
        if std::mem::replace(&mut self.is_last_idle, self.idle.is_idle(at, event)) {
            self.left_out += u64::from(self.messages.pop_if(|last| last.keys.is_empty()).is_some());
        }
        match *event {
            TraceEvent::Send { to, kind, bytes, sum: _, arrives } => {
                let message = SentMessage {
                    at,
                    from: node.unwrap_or_default(),
                    to,
                    kind: self.kind(kind),
                    bytes,
                    arrives: [arrives.0, arrives.1].map(|at| at.map(Duration::from_nanos)),
                    keys: Vec::new(),
                    is_corrupt: false,
                };
                self.send(message);
            }
            TraceEvent::Ask { id, verb, key } => {
                let request = RecordedRequest {
                    id,
                    at,
                    node: node.unwrap_or_default(),
                    verb: verb.to_owned(),
                    key: key.map(|key| self.key(key)),
                    value: String::new(),
                    answered: None,
                    answer: String::new(),
                };
                self.request(request);
            }
            TraceEvent::Answer { id, status, stamp: _, dot } => self.answered(at, id, status, dot),
            TraceEvent::NoAnswer { id } => drop(self.open_requests.remove(&id)),
            TraceEvent::Start { start } => {
                self.power(at, node, true);
                let text = if start == 1 { "starts" } else { "restarts" };
                self.record(at, node, "start", text.to_owned());
            }
            TraceEvent::Crash { boundary } => {
                self.power(at, node, false);
                let has_stopped = node.is_some_and(|node| std::mem::take(&mut self.now[node].has_stopped));
                self.record(at, node, "crash", crash_text(boundary, has_stopped));
            }
            TraceEvent::Left => {
                self.power(at, node, false);
                self.record(at, node, "left", "has left the cluster".to_owned());
            }
            TraceEvent::Pause => self.record(at, node, "pause", "is paused".to_owned()),
            TraceEvent::Resume => self.record(at, node, "resume", "resumes".to_owned()),
            TraceEvent::Disk { action } => self.record(at, node, "disk", disk_text(action)),
            TraceEvent::Clock { action, millis } => {
                let by = if millis == 0 { String::new() } else { format!(" {millis:+} ms") };
                self.record(at, node, "clock", format!("wall clock: {action}{by}"));
            }
            TraceEvent::Links { action } => self.record(at, node, "links", action.to_owned()),
            TraceEvent::Phase { name } => self.record(at, node, "phase", name.to_owned()),
            TraceEvent::Reject { from } => {
                let text = format!("rejects a frame from {}", self.names[from]);
                self.record(at, node, "log", text);
            }
            TraceEvent::Log { level, name, text } => {
                self.record(at, node, "log", format!("{level} {name}: {text}"));
            }
            TraceEvent::Agree { after_millis } => {
                let text = format!("all replicas agree {after_millis} ms after the faults ended");
                self.record(at, node, "agree", text);
            }
            TraceEvent::Broken { code, text } => self.record(at, node, "broken", format!("{code}: {text}")),
            TraceEvent::Digest { .. } => {}
        }
    }

    fn on_detail(&mut self, at: Duration, node: Option<usize>, fact: &TraceDetail<'_>) {
        let node = node.unwrap_or_default();
        match *fact {
            TraceDetail::FrameContents { keys, is_damaged } => {
                let keys = keys.iter().take(KEYS_OF_MESSAGE_MAX).map(|key| self.key(key)).collect();
                if let Some(message) = self.messages.last_mut().filter(|message| message.at == at) {
                    (message.keys, message.is_corrupt) = (keys, is_damaged);
                }
            }
            TraceDetail::WrittenValue { id, value } => {
                if let Some(index) = self.open_requests.get(&id) {
                    self.requests[*index].value = excerpt(value);
                }
            }
            TraceDetail::ReplyText { id, text } => {
                if let Some(index) = self.open_requests.remove(&id) {
                    self.requests[index].answer = text.to_owned();
                }
            }
            TraceDetail::Operands { id, text } => {
                if let Some(index) = self.open_requests.get(&id) {
                    self.requests[*index].value = excerpt(text.as_bytes());
                }
            }
            TraceDetail::Records(records) => {
                self.holds(at, node, records);
                self.log.dumped(at, node, records);
            }
            TraceDetail::Arrived { from, kind, entry } => self.log.arrived(at, node, from, kind, entry),
            TraceDetail::Stored(key, versions) => self.log.stored(at, node, key, versions),
            TraceDetail::Counted(key, poll) => self.log.counted(key, poll),
            TraceDetail::Partitions(rules, held) => self.log.holds_partitions(at, node, rules, held),
            TraceDetail::Policies(policies) => self.policies = policies.clone(),
            TraceDetail::DriftMax(drift) => self.log.drift_max = drift,
            TraceDetail::Introduced(joined, origin) => self.log.introduced(node, joined, origin),
            TraceDetail::HasStopped => self.now[node].has_stopped = true,
            TraceDetail::InStep(_) => {}
            TraceDetail::ClockOffset(millis) => {
                self.log.set_lead(node, millis);
                let known = self.now[node].offset;
                if known.is_none_or(|known| (millis - known).abs() >= OFFSET_STEP_MILLIS) {
                    self.now[node].offset = Some(millis);
                    self.offsets.push((at, node, millis));
                }
            }
            TraceDetail::CutLinks(ref cuts) => self.cuts.push((at, cuts.clone())),
        }
    }

    fn answered(&mut self, at: Duration, id: u64, status: u16, dot: Option<(u64, u64)>) {
        let Some(request) = self.open_requests.get(&id).map(|index| &mut self.requests[*index]) else {
            return;
        };
        request.answered = Some((at, status));
        if let Some((origin, seq)) = dot.filter(|_| request.verb != "get") {
            self.log.written(request.at, request.node, Dot { origin: Origin(origin), seq });
        }
    }

    /// By how many milliseconds the clock of a node is ahead at that time.
    pub(crate) fn lead_at(&self, node: usize, at: Duration) -> i64 {
        let earlier = &self.offsets[..self.offsets.partition_point(|(since, ..)| *since <= at)];
        earlier.iter().rfind(|(_, of, _)| *of == node).map_or(0, |(.., millis)| *millis)
    }

    fn send(&mut self, message: SentMessage) {
        if self.messages.len() < MESSAGES_MAX {
            self.messages.push(message);
        } else {
            self.left_out += 1;
        }
    }

    /// The index of a kind of message in `kinds`.
    fn kind(&mut self, name: &str) -> usize {
        self.kinds.iter().position(|known| known == name).unwrap_or_else(|| {
            self.kinds.push(name.to_owned());
            self.kinds.len() - 1
        })
    }

    fn request(&mut self, request: RecordedRequest) {
        if self.requests.len() < EVENTS_MAX {
            self.open_requests.insert(request.id, self.requests.len());
            self.requests.push(request);
        } else {
            self.left_out += 1;
        }
    }

    fn record(&mut self, at: Duration, node: Option<usize>, what: &'static str, text: String) {
        if self.events.len() >= EVENTS_MAX {
            self.left_out += 1;
            return;
        }
        self.events.push(RecordedEvent { at, node, what, text });
    }

    fn power(&mut self, at: Duration, node: Option<usize>, has_power: bool) {
        let Some(node) = node else { return };
        self.now[node].has_power = has_power;
        self.now[node].powers.push((at, has_power));
        let everything = (0..self.keys.len()).collect();
        self.compare(at, everything);
    }

    fn holds(&mut self, at: Duration, node: usize, records: &Dump) {
        let mut next = BTreeMap::new();
        for (key, held) in records {
            let index = self.key(key);
            let versions: Vec<usize> = held.iter().map(|version| self.version(version)).collect();
            next.insert(index, versions);
        }
        let last = std::mem::take(&mut self.now[node].holds);
        let gone = last.keys().filter(|key| !next.contains_key(key)).map(|key| (*key, Vec::new()));
        let new = next.iter().filter(|(key, versions)| last.get(key) != Some(versions));
        let changes: Vec<(usize, Vec<usize>)> =
            gone.chain(new.map(|(key, versions)| (*key, versions.clone()))).collect();
        self.now[node].holds = next;
        if changes.is_empty() {
            return;
        }
        for (key, versions) in &changes {
            let old = last.get(key).map_or(0, |versions| self.digest(*key, versions));
            let new = if versions.is_empty() { 0 } else { self.digest(*key, versions) };
            self.now[node].root ^= old ^ new;
            if self.held.len() < EVENTS_MAX {
                self.held.push(HeldVersions { at, node, key: *key, versions: versions.clone() });
            } else {
                self.left_out += 1;
            }
        }
        let root = self.now[node].root;
        // The page shows the digest only as a colour, so 24 bits are enough. 0 is white and means no data.
        self.digests.push((at, node, if root == 0 { 0 } else { (root >> 40) as u32 | 1 }));
        self.compare(at, changes.into_iter().map(|(key, _)| key).collect());
    }

    fn digest(&self, key: usize, versions: &[usize]) -> u64 {
        let mut bytes = self.keys[key].as_bytes().to_vec();
        for version in versions {
            let RecordedVersion { stamp, dot, .. } = &self.versions[*version];
            bytes.extend_from_slice(&stamp.millis.to_le_bytes());
            bytes.extend_from_slice(&stamp.counter.to_le_bytes());
            bytes.extend_from_slice(&dot.origin.0.to_le_bytes());
            bytes.extend_from_slice(&dot.seq.to_le_bytes());
        }
        xxh3_64(&bytes)
    }

    /// Updates the number of keys that differ between running nodes, after a change of these keys.
    fn compare(&mut self, at: Duration, keys: Vec<usize>) {
        for key in keys {
            let mut held = self.now.iter().filter(|node| node.has_power).map(|node| node.holds.get(&key));
            let first = held.next().flatten();
            if held.all(|other| other == first) {
                self.differing.remove(&key);
            } else {
                self.differing.insert(key);
            }
        }
        let count = self.differing.len();
        match self.differing_keys.last_mut() {
            Some((_, known)) if *known == count => {}
            Some((when, known)) if *when == at => *known = count,
            _ => self.differing_keys.push((at, count)),
        }
    }

    fn key(&mut self, key: &Key) -> usize {
        if let Some(index) = self.key_indexes.get(key) {
            return *index;
        }
        self.key_indexes.insert(key.clone(), self.keys.len());
        self.keys.push(key.clone());
        let index = self.keys.len() - 1;
        // Questions are about the key of a collection.
        if let Some(owner) = key.owner() {
            self.key(&owner);
        }
        index
    }

    fn version(&mut self, version: &Version) -> usize {
        let name = (version.stamp, version.dot, xxh3_64(&version.value));
        let next = self.versions.len();
        let index = *self.version_indexes.entry(name).or_insert(next);
        if index == next {
            self.versions.push(RecordedVersion {
                stamp: version.stamp,
                dot: version.dot,
                value: describe(version),
                is_tombstone: version.tombstone,
            });
        }
        index
    }

    /// The index of a key that occurs in the run.
    pub fn key_index(&self, key: &Key) -> Option<usize> {
        self.key_indexes.get(key).copied()
    }

    /// The index of the key that a logged event is about. The text of such an event begins with the key and a colon.
    pub(super) fn key_of(&self, event: &RecordedEvent) -> Option<usize> {
        let mut parts = event.text.split(": ").skip(1).skip_while(|part| part.starts_with("partition "));
        let name = parts.next().filter(|_| event.what == "log" && parts.next().is_some())?;
        self.key_index(&Key::try_from(Bytes::from(key::decode(name).ok()?)).ok()?)
    }

    /// The outcome of the first copy of a message.
    pub fn delivery(&self, message: &SentMessage) -> Delivery {
        let is_cut = |at| {
            let last = self.cuts.partition_point(|(since, _)| *since <= at);
            last > 0 && self.cuts[last - 1].1.contains(&(message.from, message.to))
        };
        let Some(there) = message.arrives[0] else {
            return if is_cut(message.at) { Delivery::Cut } else { Delivery::Lost };
        };
        if is_cut(there) {
            Delivery::CutInFlight
        } else if !self.has_power(message.to, there) {
            Delivery::ReceiverDown
        } else if message.is_corrupt {
            Delivery::Corrupt
        } else {
            Delivery::Arrived
        }
    }

    /// Whether a node runs at that time.
    pub fn has_power(&self, node: usize, at: Duration) -> bool {
        let powers = &self.now[node].powers;
        let last = powers.partition_point(|(since, _)| *since <= at);
        last > 0 && powers[last - 1].1
    }
}

/// The end of a process.
pub(super) fn crash_text(boundary: &str, has_stopped: bool) -> String {
    if has_stopped {
        "has stopped in order".to_owned()
    } else {
        format!("loses power ({})", boundary.replace('-', " "))
    }
}

/// A step at one machine. The trace files all of these under its disk.
pub(super) fn disk_text(action: &str) -> String {
    match action {
        "stop" => "is asked to stop".to_owned(),
        "reload" => "reloads its settings".to_owned(),
        "configure" => "gets a setting for its next start".to_owned(),
        "upgrade" | "downgrade" => format!("release: {action}"),
        "quick" => "is no longer slow".to_owned(),
        _ => format!("disk: {action}"),
    }
}

/// The content of a version. The edits of a history that are no whole value are described in words.
fn describe(version: &Version) -> String {
    let kind = version.causality.edit().map_or(EditKind::Full, |edit| edit.kind);
    match kind {
        _ if version.side_note().is_some() => "a side note".to_owned(),
        EditKind::Delete => "a delete".to_owned(),
        EditKind::Patch { offset } => format!("{} at byte {offset}", excerpt(&version.value)),
        EditKind::Full if version.value.is_empty() && !version.tombstone => "an empty value".to_owned(),
        EditKind::Full => excerpt(&version.value),
    }
}

/// The beginning of a value, without line breaks.
fn excerpt(value: &[u8]) -> String {
    let text = String::from_utf8_lossy(&value[..value.len().min(VALUE_SHOWN_MAX)]);
    let mut line: String = text.chars().map(|c| if c.is_control() { '·' } else { c }).collect();
    if value.len() > VALUE_SHOWN_MAX {
        line.push_str(&format!("… ({} bytes)", value.len()));
    }
    line
}

#[cfg(test)]
#[path = "recording_tests.rs"]
mod tests;
