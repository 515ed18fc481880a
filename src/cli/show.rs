//! Output: tables, JSON, or raw bytes.

use std::io::{self, IsTerminal, Write};

use anstream::{AutoStream, ColorChoice};
use anstyle::AnsiColor;
use comfy_table::{ColumnConstraint, Table, Width, presets};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::failure::{CliFailure, not_understood};
use super::keys::api_to_text;
use super::options::OutputFormat;
use crate::client::ClientError;
use crate::text::printable;

/// Prints a JSON response in the chosen format; `table` prints it as a table.
pub fn show(
    output: OutputFormat,
    answer: &[u8],
    table: fn(&Json) -> Result<(), CliFailure>,
) -> Result<(), CliFailure> {
    let json: Json = serde_json::from_slice(answer).map_err(not_understood)?;
    match output {
        OutputFormat::Raw => print(answer),
        OutputFormat::Json => print_json(&json),
        OutputFormat::Table => table(&json),
    }
}

/// Prints the members, one per row.
pub fn members_table(members: &Json) -> Result<(), CliFailure> {
    let rows = members.as_array().ok_or_else(|| ClientError::Answer("expected a list of members".into()))?;
    print_table(
        &["ID", "ADDRESS", "STATE", "MODE", "JOINED", "LAST SEEN", "VERSION", "COMMIT", "LINK"],
        rows,
        |row| {
            let time = |name| time_text(row.get(name).and_then(Json::as_u64));
            let mut cells = ["id", "address", "state", "mode"].map(|name| text(row, name)).to_vec();
            if let Some(count) = row["partitions_to_hand_off"].as_u64() {
                cells[3] = format!("leaving, {count} partitions left");
            }
            cells.extend([time("joined_timestamp"), time("last_seen")]);
            cells.extend(["version", "commit"].map(|name| row[name].as_str().unwrap_or("-").to_owned()));
            cells.push(row.get("link").map_or_else(|| "-".to_owned(), link_text));
            cells
        },
    )
}

/// Such as `via hub, 700 ms, 128 kbit/s, 320 kB queued, 20 s left`.
fn link_text(link: &Json) -> String {
    let number = |name: &str| link[name].as_u64();
    let queued = number("backlog_bytes").filter(|bytes| *bytes >= 1000);
    let parts = [
        Some(link["via"].as_str().map_or_else(|| "direct".to_owned(), |relay| format!("via {relay}"))),
        number("round_trip_ms").map(|millis| format!("{millis} ms")),
        number("bytes_per_second").map(|rate| format!("{} kbit/s", rate / 125)),
        queued.map(|bytes| format!("{} kB queued", bytes / 1000)),
        queued.and(number("seconds_left")).map(|seconds| format!("{seconds} s left")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

/// Prints one row per partition.
pub fn partitions_table(partitions: &Json) -> Result<(), CliFailure> {
    let rows =
        partitions.as_array().ok_or_else(|| ClientError::Answer("expected a list of partitions".into()))?;
    print_table(&["PARTITION", "PREFIX", "OWNERS", "REPLICAS", "KEYS", "WAITS FOR"], rows, |row| {
        let items = |name: &str| row.get(name).and_then(Json::as_array).cloned().unwrap_or_default();
        let owners: Vec<String> =
            items("owners").iter().filter_map(Json::as_str).map(str::to_owned).collect();
        let replica = |replica: &Json| match text(replica, "state").as_str() {
            "serving" => text(replica, "node"),
            state => format!("{} ({state})", text(replica, "node")),
        };
        let replicas: Vec<String> = items("replicas").iter().map(replica).collect();
        let keys = row.get("keys").and_then(Json::as_u64).map_or_else(String::new, |keys| keys.to_string());
        let waits_for = row.get("waits_for").map_or_else(String::new, |_| text(row, "waits_for"));
        vec![text(row, "id"), text(row, "prefix"), owners.join(" "), replicas.join(" "), keys, waits_for]
    })
}

/// Prints one row per key in conflict.
pub fn conflicts_table(conflicts: &Json) -> Result<(), CliFailure> {
    let items = conflicts.get("items").or_else(|| conflicts.get("conflicts")).unwrap_or(conflicts);
    let mut rows = items
        .as_array()
        .cloned()
        .ok_or_else(|| ClientError::Answer("expected a list of conflicts".into()))?;
    for orphaned in conflicts.get("orphaned").and_then(Json::as_array).into_iter().flatten() {
        let mut row = orphaned.clone();
        row["kind"] = "orphaned".into();
        rows.push(row);
    }
    print_table(&["KEY", "KIND", "POLICY", "DETAILS"], &rows, |row| {
        let policy = [text(row, "policy"), text(row, "strategy")].join(":");
        let key = api_to_text(&text(row, "key"));
        vec![key, text(row, "kind"), policy.trim_end_matches(':').to_owned(), conflict_text(row)]
    })
}

/// Such as `2 versions, written 2027-01-05T09:00:00Z, reads fail`.
fn conflict_text(row: &Json) -> String {
    // An orphaned version is its own row.
    let versions = row["versions"].as_array().map_or(std::slice::from_ref(row), Vec::as_slice);
    let last = versions.iter().filter_map(|version| version["timestamp"].as_u64()).max();
    let parts = [
        (versions.len() > 1).then(|| format!("{} versions", versions.len())),
        last.map(|millis| format!("written {}", time_text(Some(millis)))),
        row["discarded"].as_u64().map(|edits| format!("{edits} discarded")),
        (row["deleted"] == true).then(|| "a delete".to_owned()),
        (row["open"] == true).then(|| "reads fail".to_owned()),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

/// Prints one row per event.
pub fn events_table(answer: &Json) -> Result<(), CliFailure> {
    let rows =
        answer["events"].as_array().ok_or_else(|| ClientError::Answer("expected a list of events".into()))?;
    if let Some(missed @ 1..) = answer["missed"].as_u64() {
        warn(&format!("note: {missed} earlier events are only in the log of the node"));
    }
    print_table(&["TIME", "LEVEL", "EVENT", "TEXT"], rows, |row| {
        vec![time_text(row["timestamp"].as_u64()), text(row, "level"), text(row, "event"), text(row, "text")]
    })
}

/// Prints one row per field. Nested fields have names such as `peers.0.id`.
pub fn status_table(status: &Json) -> Result<(), CliFailure> {
    let mut rows = Vec::new();
    flatten("", status, &mut rows);
    print_table(&["FIELD", "VALUE"], &rows, |row| vec![text(row, "field"), text(row, "value")])
}

fn flatten(name: &str, value: &Json, rows: &mut Vec<Json>) {
    let below = |inner: &str| if name.is_empty() { inner.to_owned() } else { format!("{name}.{inner}") };
    match value {
        Json::Object(fields) => fields.iter().for_each(|(field, value)| flatten(&below(field), value, rows)),
        Json::Array(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(index, value)| flatten(&below(&index.to_string()), value, rows));
        }
        plain => rows.push(json!({ "field": name, "value": plain })),
    }
}

/// A field as text; empty if it is missing or null.
pub fn text(row: &Json, name: &str) -> String {
    match row.get(name) {
        None | Some(Json::Null) => String::new(),
        Some(Json::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    }
}

/// Formats milliseconds since 1970 in UTC.
pub fn time_text(millis: Option<u64>) -> String {
    millis.and_then(crate::text::time).unwrap_or_default()
}

/// A size with a unit, such as `12.3 MB`.
pub fn size_text(bytes: u64) -> String {
    match bytes {
        0..1000 => format!("{bytes} bytes"),
        1000..1_000_000 => format!("{:.1} kB", bytes as f64 / 1e3),
        1_000_000..1_000_000_000 => format!("{:.1} MB", bytes as f64 / 1e6),
        _ => format!("{:.1} GB", bytes as f64 / 1e9),
    }
}

/// Prints a line, in colour if standard output is a terminal and `NO_COLOR` is not set.
pub fn print_painted(line: &str, color: AnsiColor) -> Result<(), CliFailure> {
    let is_plain = AutoStream::choice(&io::stdout()) == ColorChoice::Never;
    let style = if is_plain { anstyle::Style::new() } else { color.on_default() };
    write_out(format!("{style}{}{style:#}\n", printable(line)).as_bytes())
}

/// The colour of a member's state, or of a level of health.
pub fn state_color(state: &str) -> AnsiColor {
    match state {
        "alive" | "healthy" => AnsiColor::Green,
        "suspect" | "degraded" => AnsiColor::Yellow,
        _ => AnsiColor::Red,
    }
}

/// Prints aligned columns without borders.
pub fn print_table(
    head: &[&str],
    rows: &[Json],
    cells: impl Fn(&Json) -> Vec<String>,
) -> Result<(), CliFailure> {
    print_rows(head, rows.iter().map(cells))
}

/// Prints aligned columns without borders.
pub fn print_rows(head: &[&str], rows: impl Iterator<Item = Vec<String>>) -> Result<(), CliFailure> {
    PagedTable::new(head).print(rows)
}

/// A table that is printed in parts. A column is as wide as its widest cell so far.
pub struct PagedTable<'a> {
    /// `None` once it is printed.
    head: Option<&'a [&'a str]>,
    widths: Vec<u16>,
}

impl<'a> PagedTable<'a> {
    pub fn new(head: &'a [&'a str]) -> PagedTable<'a> {
        PagedTable { head: Some(head), widths: vec![0; head.len()] }
    }

    /// Prints more rows. They have no control characters, because a pipe may lead to a terminal, too.
    pub fn print(&mut self, rows: impl Iterator<Item = Vec<String>>) -> Result<(), CliFailure> {
        let mut table = Table::new();
        table.load_style(presets::NOTHING);
        if let Some(head) = self.head.take() {
            table.set_header(head);
        }
        for row in rows {
            table.add_row(row.iter().map(|cell| printable(cell).replace(['\t', '\r', '\n'], " ")));
        }
        for (width, content) in self.widths.iter_mut().zip(table.column_max_content_widths()) {
            // A column includes a space on each side.
            *width = content.saturating_add(2).max(*width);
        }
        table.set_constraints(
            self.widths.iter().map(|width| ColumnConstraint::Absolute(Width::Fixed(*width))),
        );
        if table.is_empty() && table.header().is_none() {
            return Ok(());
        }
        // Removes the space with which the table library begins each line.
        let lines =
            table.lines().map(|line| format!("{}\n", line.strip_prefix(' ').unwrap_or(&line).trim_end()));
        print(lines.collect::<String>().as_bytes())
    }
}

/// An indented JSON array that is printed in parts.
#[derive(Default)]
pub struct PagedArray {
    is_open: bool,
}

impl PagedArray {
    /// Prints more items.
    pub fn print(&mut self, items: &[impl Serialize]) -> Result<(), CliFailure> {
        let text = serde_json::to_string_pretty(items).expect("our structs serialize");
        let Some(inner) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix("\n]")) else {
            return Ok(());
        };
        let before = if std::mem::replace(&mut self.is_open, true) { "," } else { "[" };
        print([before, inner].concat().as_bytes())
    }

    pub fn finish(self) -> Result<(), CliFailure> {
        print(if self.is_open { b"\n]\n" } else { b"[]\n" })
    }
}

/// Prints indented JSON.
pub fn print_json(json: &impl Serialize) -> Result<(), CliFailure> {
    let mut text = serde_json::to_string_pretty(json).expect("our structs serialize");
    text.push('\n');
    print(text.as_bytes())
}

/// Prints a line to standard error, without control characters.
pub fn warn(line: &str) {
    eprintln!("{}", printable(line));
}

/// Prints exactly these bytes to a file or a pipe. A terminal gets their control characters escaped.
pub fn print(bytes: &[u8]) -> Result<(), CliFailure> {
    if io::stdout().is_terminal() { write_out(printable(bytes).as_bytes()) } else { write_out(bytes) }
}

fn write_out(bytes: &[u8]) -> Result<(), CliFailure> {
    let mut out = io::stdout().lock();
    out.write_all(bytes)
        .and_then(|()| out.flush())
        .map_err(|error| CliFailure::Io(super::output::STANDARD_OUTPUT.to_owned(), error))
}
