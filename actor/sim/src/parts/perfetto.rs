//! `perfetto.json`: trace events for Perfetto (https://ui.perfetto.dev) and chrome://tracing.
//!
//! Each node is a process with three tracks: faults and log, client requests, and messages. Messages are
//! connected by flow arrows. The file has one event per line.

use serde_json::{Value, json};

use super::page::{Delivery, PageData, arrival};

/// The tracks of a node.
const EVENTS: u64 = 1;
const CLIENTS: u64 = 2;
const MESSAGES: u64 = 3;
/// Length of the slice of a message in microseconds. It is visible and shorter than any delay.
const SLICE_MICROS: u64 = 100;

/// The content of the file.
pub fn json_of(run: &PageData<'_>) -> String {
    let mut lines: Vec<Value> = Vec::new();
    for (node, name) in run.nodes.iter().enumerate() {
        lines.push(json!({ "ph": "M", "name": "process_name", "pid": node, "args": { "name": name } }));
        for (track, name) in [(EVENTS, "events"), (CLIENTS, "clients"), (MESSAGES, "messages")] {
            let args = json!({ "name": name });
            lines.push(json!({ "ph": "M", "name": "thread_name", "pid": node, "tid": track, "args": args }));
        }
    }
    for &(at, node, what, text, _) in &run.events {
        // An event without a node is drawn across all nodes.
        let (scope, node) = if node < 0 { ("g", 0) } else { ("t", node) };
        lines.push(json!({
            "ph": "i", "name": text, "cat": what, "ts": at, "pid": node, "tid": EVENTS, "s": scope
        }));
    }
    for &(begin, node, verb, key, value, answered, status, answer) in &run.requests {
        let end = u64::try_from(answered).unwrap_or(begin);
        let key = usize::try_from(key).map_or("", |key| &run.keys[key]);
        let args = json!({ "value": value, "status": (status != 0).then_some(status), "answer": answer });
        lines.push(json!({
            "ph": "X", "name": format!("{verb} {key}"), "cat": "client", "ts": begin, "dur": end - begin,
            "pid": node, "tid": CLIENTS, "args": args
        }));
    }
    for (number, message) in run.messages.iter().enumerate() {
        let &(sent, from, to, kind, bytes, _, _, delivery, _) = message;
        let (kind, delivery) = (&run.kinds[kind], Delivery::ALL[delivery]);
        let args = json!({ "to": run.nodes[to], "bytes": bytes, "delivery": delivery.word() });
        let slice = |node: usize, at: u64| {
            json!({
                "ph": "X", "name": kind, "cat": "message", "ts": at, "dur": SLICE_MICROS, "pid": node,
                "tid": MESSAGES, "args": args
            })
        };
        lines.push(slice(from, sent));
        let Some(there) = arrival(message) else {
            continue;
        };
        lines.push(slice(to, there));
        for (phase, node, at) in [("s", from, sent), ("f", to, there)] {
            lines.push(json!({
                "ph": phase, "bp": "e", "id": number, "name": kind, "cat": "message", "ts": at, "pid": node,
                "tid": MESSAGES
            }));
        }
    }
    let lines: Vec<String> = lines.iter().map(Value::to_string).collect();
    format!("{{\"traceEvents\":[\n{}\n]}}\n", lines.join(",\n"))
}
