//! `reknit status` and `reknit members`: the state of the cluster, as one node sees it.

use std::time::Duration;

use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::arguments::MembersCommand;
use super::failure::{CliFailure, not_understood};
use super::options::OutputFormat;
use super::show::{self, members_table, print, print_painted, show, size_text, state_color, status_table};
use crate::client::HttpClient;

/// Maximum time to wait until a node has joined.
const JOIN_WAIT_MAX: Duration = Duration::from_secs(15);

/// The fields of `/status` that the summary shows.
#[derive(Deserialize)]
struct Summary {
    verdict: StatusVerdict,
    version: String,
    /// Missing at a node of release d5583f5.
    level: Option<StatusLevel>,
    started: u64,
    keys: Option<u64>,
    disk_bytes: Option<u64>,
    memory_bytes: Option<u64>,
    node: StatusNode,
    /// Missing at a node before 0.1.7.
    keeper: Option<StatusKeeper>,
    /// Missing at a node before 0.1.11.
    #[serde(default)]
    unsent: u64,
    #[serde(default)]
    peers: Vec<StatusPeer>,
}

#[derive(Deserialize)]
struct StatusPeer {
    id: String,
    #[serde(default)]
    lag: u64,
    /// Missing at a node before 0.1.11.
    lag_age_ms: Option<u64>,
}

#[derive(Deserialize)]
struct StatusKeeper {
    id: String,
    reason: String,
}

#[derive(Deserialize)]
struct StatusVerdict {
    level: String,
    text: String,
    problems: Vec<String>,
}

#[derive(Deserialize)]
struct StatusLevel {
    current: u16,
    supported: u16,
    held_at: Option<u16>,
    lagging: Vec<String>,
}

#[derive(Deserialize)]
struct StatusNode {
    id: String,
    address: String,
}

/// Prints a summary, followed by all details with `is_verbose`.
pub fn status(client: &HttpClient, output: OutputFormat, is_verbose: bool) -> Result<(), CliFailure> {
    let answer = client.read("/status", &[])?;
    if output != OutputFormat::Table {
        return show(output, &answer, status_table);
    }
    let summary: Summary = serde_json::from_slice(&answer).map_err(not_understood)?;
    print_painted(&summary.verdict.text, state_color(&summary.verdict.level))?;
    print(crate::text::printable(summary.text()).as_bytes())?;
    if is_verbose {
        print(b"\n")?;
        show(output, &answer, status_table)?;
    }
    Ok(())
}

impl Summary {
    fn text(&self) -> String {
        let mut lines: Vec<_> = self.verdict.problems.iter().map(|problem| format!("- {problem}")).collect();
        let size = |bytes: Option<u64>| bytes.map_or_else(|| "unknown".to_owned(), size_text);
        let keys = self.keys.map_or_else(|| "unknown".to_owned(), |keys| keys.to_string());
        lines.extend([
            String::new(),
            format!("node     {} at {}", self.node.id, self.node.address),
            format!("keys     {keys}"),
            format!("disk     {}", size(self.disk_bytes)),
            format!("memory   {}", size(self.memory_bytes)),
            format!("version  {}, running since {}", self.version, show::time_text(Some(self.started))),
        ]);
        lines.extend(self.keeper.as_ref().map(|keeper| format!("keeper   {}: {}", keeper.id, keeper.reason)));
        lines.extend(self.level.as_ref().map(StatusLevel::text));
        if self.unsent > 0 {
            lines.push(format!(
                "unsent   {} writes are only on this node; `reknit unsent` lists them",
                self.unsent
            ));
        }
        lines.extend(self.lag_lines());
        lines.join("\n") + "\n"
    }

    /// A line for each peer that lacks a write, the longest delay first.
    fn lag_lines(&self) -> Vec<String> {
        let mut lagging = Vec::from_iter(self.peers.iter().filter(|peer| peer.lag > 0));
        lagging.sort_by_key(|peer| std::cmp::Reverse(peer.lag_age_ms));
        let line = |peer: &StatusPeer| {
            let age = crate::api::span_text(Duration::from_millis(peer.lag_age_ms?));
            Some(format!("lag      {} lacks {} writes, the oldest for {age}", peer.id, peer.lag))
        };
        lagging.into_iter().filter_map(line).collect()
    }
}

impl StatusLevel {
    fn text(&self) -> String {
        let mut text = format!("level    {} of {}", self.current, self.supported);
        if self.held_at.is_some() {
            text += ", held by `max_cluster_level`";
        }
        if !self.lagging.is_empty() {
            text += &format!(
                "; waits for {} (earlier release, held, syncing or not answering)",
                self.lagging.join(", ")
            );
        }
        text
    }
}

impl MembersCommand {
    /// Changes the members, and prints the outcome.
    pub fn run(
        &self,
        client: &HttpClient,
        output: OutputFormat,
        timeout: Duration,
    ) -> Result<(), CliFailure> {
        let wait = JOIN_WAIT_MAX.min(timeout / 2).max(Duration::from_millis(1));
        let wait = ("wait", format!("{}ms", wait.as_millis()).into_bytes());
        let (path, parameters, body) = match self {
            MembersCommand::Join { address } => ("/members/join", vec![wait], json!({ "address": address })),
            MembersCommand::Leave { cancel: true, .. } => ("/members/stay", Vec::new(), json!({})),
            MembersCommand::Revoke { id, force } => {
                ("/members/revoke", Vec::new(), json!({ "id": id, "force": force }))
            }
            MembersCommand::Leave { force, .. } => ("/members/leave", Vec::new(), json!({ "force": force })),
            MembersCommand::Remove { id, force } => {
                ("/members/remove", Vec::new(), json!({ "id": id, "force": force }))
            }
        };
        let answer = client.post(path, &parameters, body.to_string().as_bytes())?;
        if output != OutputFormat::Table {
            return show(output, &answer, status_table);
        }
        let answer: Json = serde_json::from_slice(&answer).map_err(not_understood)?;
        print(format!("{}\n", show::text(&answer, "status")).as_bytes())?;
        match self {
            MembersCommand::Join { .. } => show(output, &client.read("/members/", &[])?, members_table),
            MembersCommand::Leave { .. } | MembersCommand::Revoke { .. } | MembersCommand::Remove { .. } => {
                Ok(())
            }
        }
    }
}
