//! The events of a run: always as one hash, and on request as a list.

use std::fmt::Debug;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::effort::MessageFates;
use crate::parts::messages::ANY_KIND;
use crate::parts::page::Delivery;
use crate::parts::random::nanos;

/// Maximum number of events in the list. Further ones are only hashed and counted.
const ENTRIES_MAX: usize = 60_000;
/// Maximum number of characters in the text of an event.
const TEXT_CHARS_MAX: usize = 240;

#[derive(Clone, Default)]
pub(crate) struct Trace {
    pub hash: u64,
    pub events: u64,
    pub is_listed: bool,
    pub entries: Vec<Entry>,
    /// The number of events that did not fit into the list.
    pub left_out: u64,
    /// The number of `tracing` events in the list.
    pub logs: usize,
    /// The steps that named a message which did not come before the faults ended.
    pub unmet: Vec<String>,
    pub fates: MessageFates,
    /// The nodes that were down when the faults ended.
    pub revived: Vec<usize>,
    /// The last call of the user's code.
    pub activity: Activity,
}

/// A call of the user's code. A panic or a hang is blamed on it.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Activity {
    /// Counts the calls.
    pub number: u64,
    pub at: Duration,
    pub node: Option<usize>,
    pub name: &'static str,
}

#[derive(Clone)]
pub(crate) struct Entry {
    pub at: Duration,
    pub node: Option<usize>,
    pub kind: EntryKind,
    pub text: String,
}

#[derive(Clone)]
pub(crate) enum EntryKind {
    /// A fault, a phase or a log event, by the word that the page knows it by.
    Event(&'static str),
    Message {
        to: usize,
        bytes: usize,
        sum: u64,
        arrives: [Option<Duration>; 2],
        delivery: Delivery,
    },
    /// The request with this position in the history.
    Request(usize),
    Reply(usize),
    /// A new result of `System::state`. This kind and the next two only serve the picture, and are not hashed.
    State,
    /// The links that are cut from now on, as `from * nodes + to`.
    Cuts(Vec<usize>),
    /// The lead of a wall clock, in milliseconds.
    Offset(i64),
}

/// A trace that outlives a run that hangs or panics.
#[derive(Clone, Default)]
pub(crate) struct SharedTrace(Arc<Mutex<Trace>>);

impl SharedTrace {
    pub fn get(&self) -> MutexGuard<'_, Trace> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Trace {
    /// Adds an event whose text says all about it.
    pub fn record(&mut self, at: Duration, node: Option<usize>, kind: EntryKind, text: &str) {
        self.add_to_hash(at, node, xxh3_64(text.as_bytes()));
        self.list(at, node, kind, text);
    }

    pub fn add_to_hash(&mut self, at: Duration, node: Option<usize>, content: u64) {
        let numbers = [nanos(at), node.map_or(u64::MAX, |node| node as u64), content];
        self.hash = xxh3_64_with_seed(numbers.map(u64::to_le_bytes).as_flattened(), self.hash);
        self.events += 1;
    }

    /// Adds an entry to the list, if there is a list with room. Returns its position.
    pub fn list(&mut self, at: Duration, node: Option<usize>, kind: EntryKind, text: &str) -> Option<usize> {
        if !self.has_room() {
            self.left_out += 1;
            return None;
        }
        self.entries.push(Entry { at, node, kind, text: shortened(text) });
        Some(self.entries.len() - 1)
    }

    pub fn has_room(&self) -> bool {
        self.is_listed && self.entries.len() < ENTRIES_MAX
    }

    /// The events as text.
    pub fn lines<'a>(&'a self, nodes: &'a [String]) -> impl Iterator<Item = String> + 'a {
        self.entries.iter().filter_map(move |Entry { at, node, kind, text }| {
            let text = match kind {
                EntryKind::Event(_) => text.clone(),
                EntryKind::Message { to, sum, arrives, delivery, .. } => {
                    let time = |at: &Duration| format!("{:.6}s", at.as_secs_f64());
                    let fate = match (delivery, &arrives[0]) {
                        (Delivery::Arrived, Some(at)) if *at > self.activity.at => {
                            "still in flight at the end".to_owned()
                        }
                        (Delivery::Arrived, Some(at)) => format!("arrives at {}", time(at)),
                        (Delivery::Lost, _) => delivery.word().to_owned(),
                        _ => format!("lost: {}", delivery.word()),
                    };
                    let again = arrives[1]
                        .as_ref()
                        .map(|at| format!(", a copy arrives at {}", time(at)))
                        .unwrap_or_default();
                    format!("sends to {}: {text} (hash {sum:016x}), {fate}{again}", nodes[*to])
                }
                EntryKind::Request(call) => format!("gets request {call}: {text}"),
                EntryKind::Reply(call) => format!("answers request {call}: {text}"),
                EntryKind::State | EntryKind::Cuts(_) | EntryKind::Offset(_) => return None,
            };
            Some(format!("{:.6}s {} {text}", at.as_secs_f64(), node.map_or("*", |node| &nodes[node])))
        })
    }
}

/// The name with which the text of a message begins, such as that of its variant.
pub(crate) fn kind_name(message: &str) -> &str {
    let name = message.split(|c: char| !c.is_alphanumeric() && c != '_').next();
    name.filter(|name| name.starts_with(char::is_alphabetic)).unwrap_or(ANY_KIND)
}

/// A value as `Debug` prints it, shortened.
pub(crate) fn described(value: &impl Debug) -> String {
    shortened(&format!("{value:?}"))
}

/// The beginning of a text on one line. A hash stands for the rest, so different texts stay different.
fn shortened(text: &str) -> String {
    match text.char_indices().nth(TEXT_CHARS_MAX) {
        Some((end, _)) => format!("{}… ({:016x})", &text[..end], xxh3_64(text.as_bytes())),
        None => text.to_owned(),
    }
    .replace('\n', " ")
}
