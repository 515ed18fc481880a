//! `report.html`: a space-time diagram of a run, in one file that needs no network.
//!
//! This module writes the data and `page.js` draws them. Each row is a JSON array without field names, which keeps
//! the file small. Times are in microseconds.
#![allow(missing_docs, reason = "the fields are the names by which page.js reads the data")]

use std::time::Duration;

use serde::Serialize;

use super::random::nanos;

const FRAME: &str = include_str!("page.html");
const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = concat!(include_str!("sequence.js"), include_str!("page.js"));

/// The content of a page.
#[derive(Default, Serialize)]
pub struct PageData<'a> {
    pub scenario: &'a str,
    pub about: &'a str,
    pub world: &'static str,
    pub seed: u64,
    pub verdict: &'static str,
    pub again: String,
    pub hash: String,
    pub count: u64,
    pub end: u64,
    /// Time until all replicas agreed; -1 if they never did.
    pub agreed: i64,
    pub nodes: &'a [String],
    pub states: Vec<String>,
    pub violations: Vec<ViolationRow<'a>>,
    pub kinds: &'a [String],
    pub deliveries: [&'static str; 6],
    pub keys: Vec<String>,
    /// Timestamp, version id, value, 1 for a tombstone.
    pub versions: Vec<(String, String, &'a str, u8)>,
    pub messages: Vec<MessageRow<'a>>,
    /// Time, node or -1, kind, text, key or -1.
    pub events: Vec<(u64, i64, &'static str, &'a str, i64)>,
    pub requests: Vec<RequestRow<'a>>,
    /// Time, node, key, versions.
    pub held: Vec<(u64, usize, usize, &'a [usize])>,
    pub digests: Vec<(u64, usize, u32)>,
    pub differing: Vec<(u64, usize)>,
    pub offsets: Vec<(u64, usize, i64)>,
    /// Time, cut links as `from * nodes + to`.
    pub cuts: Vec<(u64, Vec<usize>)>,
    pub left_out: u64,
    /// Whether the page shows keys and the agreement of replicas.
    pub has_keys: bool,
    /// The text of each message, if there is one.
    pub contents: Vec<&'a str>,
    pub answers: PageAnswers,
}

/// The answers to the question why a node shows a value.
#[derive(Default, Serialize)]
pub struct PageAnswers {
    /// The command that asks, without the node and the key.
    pub ask: String,
    /// The key whose story a page without a violation begins with.
    pub first_key: Option<usize>,
    /// Time, sender, receiver, kind of message, key: a version that was new to the receiver.
    pub arrivals: Vec<(u64, usize, usize, &'static str, usize)>,
    /// Time from which it holds, node, key, lines, time of the arrival that has brought the value or -1. The first line is the value.
    pub rows: Vec<(u64, usize, usize, Vec<usize>, i64)>,
    pub lines: Vec<String>,
}

/// Time, sender, receiver, kind, bytes, arrival of both copies or -1, delivery, keys.
pub type MessageRow<'a> = (u64, usize, usize, usize, usize, i64, i64, usize, &'a [usize]);

/// Time, node, verb, key or -1, value, time of the response or -1, status or 0, response.
pub type RequestRow<'a> = (u64, usize, &'a str, i64, &'a str, i64, u16, &'a str);

/// A failed check.
#[derive(Serialize)]
pub struct ViolationRow<'a> {
    pub code: &'static str,
    pub at: u64,
    pub node: i64,
    pub key: i64,
    pub text: &'a str,
    pub promise: String,
    /// The events that led to it, each with its time.
    pub story: Vec<(u64, String)>,
}

impl PageData<'_> {
    /// The whole page.
    pub fn html(&self) -> String {
        let data = serde_json::to_string(self).expect("the data are plain values");
        // `</` and `<!--` would change where the script element ends.
        let data = data.replace('<', "\\u003c");
        let title = format!("{} seed {}", self.scenario, self.seed);
        let title = title.replace('&', "&amp;").replace('<', "&lt;").replace('%', "&#37;");
        // The data are inserted last, so placeholders in them are not replaced.
        FRAME
            .replace("%TITLE%", &title)
            .replace("%STYLE%", STYLE)
            .replace("%SCRIPT%", SCRIPT)
            .replacen("%DATA%", &data, 1)
    }
}

/// The time at which a message reached its receiver intact.
pub(super) fn arrival(message: &MessageRow<'_>) -> Option<u64> {
    let &(.., first, _, delivery, _) = message;
    u64::try_from(first).ok().filter(|_| Delivery::ALL[delivery] == Delivery::Arrived)
}

/// The outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Delivery {
    /// It arrived.
    Arrived,
    /// The network lost it.
    Lost,
    /// The link was cut when it was sent.
    Cut,
    /// The link was cut while it was in flight.
    CutInFlight,
    /// The receiver was down.
    ReceiverDown,
    /// It arrived with flipped bits.
    Corrupt,
}

impl Delivery {
    /// All outcomes, in the order of their numbers.
    pub const ALL: [Delivery; 6] = [
        Delivery::Arrived,
        Delivery::Lost,
        Delivery::Cut,
        Delivery::CutInFlight,
        Delivery::ReceiverDown,
        Delivery::Corrupt,
    ];

    /// Its description on the page.
    pub fn word(self) -> &'static str {
        match self {
            Delivery::Arrived => "arrived",
            Delivery::Lost => "lost by the network",
            Delivery::Cut => "the link was cut",
            Delivery::CutInFlight => "the link was cut while it was in flight",
            Delivery::ReceiverDown => "the receiver was down",
            Delivery::Corrupt => "arrived corrupt",
        }
    }
}

/// Microseconds, the time unit of the page and the exports.
pub fn micros(at: Duration) -> u64 {
    nanos(at) / 1_000
}
