//! `shiviz.log`: a log with vector clocks for ShiViz (https://bestchai.bitbucket.io/shiviz/).
//!
//! Each event has two lines, first the node with its vector clock and then the event. The default pattern of
//! ShiViz, `(?<host>\\S*) (?<clock>{.*})\\n(?<event>.*)`, parses them.

use std::collections::BTreeMap;
use std::time::Duration;

use super::page::{PageData, arrival};

/// Maximum number of events, because a browser cannot draw more. The first ones are kept.
pub const EVENTS_MAX: usize = 20_000;

/// One event of the log; messages are indexes into [`PageData::messages`].
enum ShivizEvent<'a> {
    Send(usize),
    Receive(usize),
    Other(&'a str),
}

/// The content of the file.
pub fn log(run: &PageData<'_>) -> String {
    let mut entries: Vec<(u64, usize, ShivizEvent<'_>)> = Vec::new();
    for (number, message) in run.messages.iter().enumerate() {
        let &(at, from, to, ..) = message;
        entries.push((at, from, ShivizEvent::Send(number)));
        if let Some(there) = arrival(message) {
            entries.push((there, to, ShivizEvent::Receive(number)));
        }
    }
    for &(at, node, _, text, _) in &run.events {
        if let Ok(node) = usize::try_from(node) {
            entries.push((at, node, ShivizEvent::Other(text)));
        }
    }
    // The sort is stable: at the same time, messages precede other events.
    entries.sort_by_key(|(at, _, _)| *at);
    let nodes = run.nodes.len();
    let mut clocks = vec![vec![0_u64; nodes]; nodes];
    let mut in_flight: BTreeMap<usize, Vec<u64>> = BTreeMap::new();
    let mut text = String::new();
    for (at, node, entry) in entries.into_iter().take(EVENTS_MAX) {
        clocks[node][node] += 1;
        let text_of_entry = match entry {
            ShivizEvent::Send(number) => {
                in_flight.insert(number, clocks[node].clone());
                let (_, _, to, kind, ..) = run.messages[number];
                format!("sends {} to {}", run.kinds[kind], run.nodes[to])
            }
            ShivizEvent::Receive(number) => {
                for (own, theirs) in
                    clocks[node].iter_mut().zip(in_flight.remove(&number).unwrap_or_default())
                {
                    *own = (*own).max(theirs);
                }
                let (_, from, _, kind, ..) = run.messages[number];
                format!("receives {} from {}", run.kinds[kind], run.nodes[from])
            }
            ShivizEvent::Other(text) => text.replace('\n', " "),
        };
        let clock: Vec<String> = (0..nodes)
            .filter(|&other| clocks[node][other] > 0)
            .map(|other| format!("\"{}\":{}", run.nodes[other], clocks[node][other]))
            .collect();
        text += &format!(
            "{} {{{}}}\n{:.6}s {text_of_entry}\n",
            run.nodes[node],
            clock.join(","),
            Duration::from_micros(at).as_secs_f64()
        );
    }
    text
}
