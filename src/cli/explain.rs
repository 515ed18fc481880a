//! `reknit explain`: shows the versions of a key on every member, the winner first.
//!
//! It reads exports, which contain all metadata of a version, and so needs a token with the scope `admin`.

use std::cmp::Reverse;
use std::io::{BufRead, BufReader};

use serde_json::{Value as Json, json};

use super::failure::{CliFailure, not_understood};
use super::options::OutputFormat;
use super::show::{print_json, print_table, text, time_text};
use crate::client::HttpClient;
use crate::model::Key;
use crate::old_names;
use crate::store::KeyDescription;

/// Reads the versions of a key from every member that the node knows.
pub fn explain(client: &HttpClient, output: OutputFormat, key: &Key) -> Result<(), CliFailure> {
    let members: Json = serde_json::from_slice(&client.read("/members/", &[])?).map_err(not_understood)?;
    let (mut rows, mut failure, mut has_answer) = (Vec::new(), None, false);
    for member in members.as_array().into_iter().flatten() {
        let id = text(member, "id");
        match versions_of(client, member, key) {
            Ok(found) => {
                rows.extend(found);
                has_answer = true;
            }
            Err(error) => {
                rows.push(json!({ "member": id, "holds": format!("unknown: {error}") }));
                failure = Some(error);
            }
        }
    }
    match output {
        OutputFormat::Json | OutputFormat::Raw => print_json(&Json::Array(rows))?,
        OutputFormat::Table => table(&rows)?,
    }
    match failure {
        Some(failure) if !has_answer => Err(CliFailure::NoMemberAnswered(Box::new(failure))),
        _ => Ok(()),
    }
}

/// One row per version that a member has, or one row for a collection or for `nothing`.
fn versions_of(client: &HttpClient, member: &Json, key: &Key) -> Result<Vec<Json>, CliFailure> {
    let id = text(member, "id");
    let (address, client) = (text(member, "address"), client.at(&text(member, "address"))?);
    // The private address of a site may lead to another node here.
    let status: Json = serde_json::from_slice(&client.read("/status", &[])?).map_err(not_understood)?;
    let found = text(&status["node"], "id");
    if found != id {
        return Ok(vec![json!({ "member": id, "holds": format!("unknown: {address} belongs to {found}") })]);
    }
    // Earlier releases cannot describe a key.
    if let Ok(Some(KeyDescription { kind: Some(kind), len, .. })) = client.describe(key) {
        return Ok(vec![json!({ "member": id, "holds": format!("{} of {len}", kind.name()) })]);
    }
    let mut versions = export_of(&client, key)?;
    if versions.is_empty() {
        return Ok(vec![json!({ "member": id, "holds": "nothing" })]);
    }
    versions.sort_by_key(|version| Reverse(rank(version)));
    let row = |(place, version)| json!({ "member": id, "holds": kind(&version), "place": place, "version": version });
    let mut rows: Vec<Json> =
        versions.into_iter().map(old_names::kv::explained).enumerate().map(row).collect();
    if has_open_poll(&client, key)? {
        rows[0]["open_poll"] = true.into();
    }
    Ok(rows)
}

/// Whether the member had another value first, and waits for votes.
fn has_open_poll(client: &HttpClient, key: &Key) -> Result<bool, CliFailure> {
    let query = [("prefix", key.as_bytes().to_vec()), ("limit", b"1".to_vec())];
    let page: Json = serde_json::from_slice(&client.read("/conflicts", &query)?).map_err(not_understood)?;
    let first = &page["items"][0];
    Ok(first["kind"] == "open-poll" && text(first, "key") == key.to_string())
}

fn export_of(client: &HttpClient, key: &Key) -> Result<Vec<Json>, CliFailure> {
    let wanted = key.to_string();
    let lines = BufReader::new(client.open("/export", &[("prefix", key.as_bytes().to_vec())])?);
    // The first line is enough: a key sorts before all longer keys that start with it.
    let Some(line) = lines.lines().next() else { return Ok(Vec::new()) };
    let line = line.map_err(|error| CliFailure::Io("the export".into(), error))?;
    let line: Json = serde_json::from_str(&line).map_err(not_understood)?;
    let versions = line.get("versions").filter(|_| text(&line, "key") == wanted);
    Ok(versions.and_then(Json::as_array).cloned().unwrap_or_default())
}

/// The conflict resolution order: the version with the highest rank wins.
fn rank(version: &Json) -> (u64, u64, bool, u64, Reverse<u64>, String, u64) {
    let number = |name| version.get(name).and_then(Json::as_u64).unwrap_or(0);
    let is_deleted = version.get("deleted").and_then(Json::as_bool).unwrap_or(false);
    let (age, origin) = (Reverse(number("author_joined")), text(version, "origin"));
    (number("millis"), number("counter"), is_deleted, number("votes"), age, origin, number("seq"))
}

fn kind(version: &Json) -> &'static str {
    match version.get("deleted").and_then(Json::as_bool) {
        Some(true) => "tombstone",
        // No write has this timestamp.
        _ if version["millis"] == 0 && version["counter"] == 0 && version["causality"] != "" => "side note",
        _ => "value",
    }
}

fn table(rows: &[Json]) -> Result<(), CliFailure> {
    let head = ["MEMBER", "HOLDS", "WRITTEN", "TIMESTAMP", "VOTES", "AUTHOR JOINED", "DOT"];
    print_table(&head, rows, |row| {
        let poll = if row["open_poll"] == true { ", open poll" } else { "" };
        let mut cells = vec![text(row, "member"), text(row, "holds") + poll];
        if let Some(version) = row.get("version") {
            cells.extend([
                time_text(version.get("millis").and_then(Json::as_u64)),
                format!("{}.{}", text(version, "millis"), text(version, "counter")),
                text(version, "votes"),
                time_text(version.get("author_joined").and_then(Json::as_u64)),
                format!("{}:{}", text(version, "origin"), text(version, "seq")),
            ]);
        }
        cells.resize(head.len(), String::new());
        cells
    })
}
