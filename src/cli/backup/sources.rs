//! The members from which `reknit backup --cluster` takes its snapshots.
//!
//! A source first runs a sync session with each member that shares its keys. Its snapshot then has their writes, merged by
//! the rules of the cluster.
#![allow(clippy::disallowed_methods, reason = "a client waits for its nodes in real time")]

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::cli::failure::{CliFailure, check_sync, not_understood};
use crate::client::HttpClient;

/// Maximum number of members that are asked at once.
const QUESTIONS_MAX: usize = 32;
/// Maximum number of repeated sessions in one backup. Nodes that have just started need some seconds to meet.
const RETRIES_MAX: u32 = 40;
const RETRY_PAUSE: Duration = Duration::from_millis(250);

#[derive(Deserialize)]
pub(super) struct ListedMember {
    pub id: String,
    address: String,
    state: String,
    pub policies: String,
}

impl ListedMember {
    pub fn belongs(&self) -> bool {
        !matches!(self.state.as_str(), "left" | "forgotten")
    }
}

#[derive(Deserialize)]
struct SourceStatus {
    node: SourceNode,
    alive_count: usize,
    peers: Vec<SourcePeer>,
}

#[derive(Deserialize)]
struct SourceNode {
    id: String,
    mode: String,
}

#[derive(Deserialize)]
struct SourcePeer {
    behind: u64,
}

/// A member that answers.
pub(super) struct BackupSource {
    pub client: HttpClient,
    pub handicap: SourceHandicap,
}

/// The reasons to prefer another source, the gravest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SourceHandicap {
    is_copying: bool,
    unreached_members: usize,
    /// Whether it knows of versions that it lacks, as after a restart.
    is_behind: bool,
}

pub(super) struct BackupSources {
    /// The members that answer, by name.
    pub nodes: BTreeMap<String, BackupSource>,
    /// The reason for each other member.
    silent: BTreeMap<String, String>,
    /// The members whose writes a source could not fetch, each with a sentence that says so.
    pub missed: BTreeMap<String, String>,
    retries: u32,
}

impl BackupSources {
    /// Asks all members. The URLs in `--node` come first, because the addresses of members may be private.
    pub fn meet(client: &HttpClient, members: &[ListedMember]) -> BackupSources {
        let named = |url: &String| ask(client.at(url).ok()?, members.len()).ok();
        let visit =
            |member: &ListedMember| ask(client.at_member(&member.id, &member.address)?, members.len());
        let mut nodes: BTreeMap<_, _> = client.endpoints().iter().filter_map(named).collect();
        nodes.retain(|id, _| members.iter().any(|member| member.id == *id));
        let others: Vec<_> = members.iter().filter(|member| !nodes.contains_key(&member.id)).collect();
        let mut silent = BTreeMap::new();
        for group in others.chunks(QUESTIONS_MAX) {
            std::thread::scope(|scope| {
                let answers: Vec<_> = group.iter().map(|member| scope.spawn(|| visit(member))).collect();
                for (ListedMember { id, address, .. }, answer) in group.iter().zip(answers) {
                    let reason = match answer.join().expect("a request does not panic") {
                        Ok((found, source)) if found == *id => {
                            nodes.insert(found, source);
                            continue;
                        }
                        Ok((found, _)) => format!("{address} belongs to {found}; add its URL to --node"),
                        Err(failure) => failure.to_string(),
                    };
                    silent.insert(id.clone(), reason);
                }
            });
        }
        BackupSources { nodes, silent, missed: BTreeMap::new(), retries: 0 }
    }

    /// Lets a source fetch what these members have. Remembers each member for which that fails.
    pub fn catch_up<'a>(&mut self, source: &str, members: impl Iterator<Item = &'a String>) {
        for member in members.filter(|member| *member != source) {
            let Err(failure) = self.sync(source, member) else { continue };
            let reason = self.silent.get(member).cloned().unwrap_or_else(|| {
                format!("{source} cannot fetch them ({failure}); also back up {member} without --cluster")
            });
            let lack = format!("the backup lacks writes that only {member} has: {reason}");
            self.missed.entry(member.clone()).or_insert(lack);
        }
    }

    fn sync(&mut self, source: &str, member: &str) -> Result<(), CliFailure> {
        loop {
            let report = self.nodes[source].client.sync_with(member);
            let result = report.map_err(CliFailure::from).and_then(|report| check_sync(&report));
            let is_forbidden = result.as_ref().is_err_and(|failure| failure.exit_code() == 6);
            if result.is_ok()
                || is_forbidden
                || !self.nodes.contains_key(member)
                || self.retries == RETRIES_MAX
            {
                return result;
            }
            self.retries += 1;
            std::thread::sleep(RETRY_PAUSE);
        }
    }
}

fn ask(client: HttpClient, members: usize) -> Result<(String, BackupSource), CliFailure> {
    let SourceStatus { node, alive_count, peers } = read(&client, "/status")?;
    let handicap = SourceHandicap {
        is_copying: node.mode == "syncing",
        unreached_members: members.saturating_sub(alive_count),
        is_behind: peers.iter().any(|peer| peer.behind > 0),
    };
    Ok((node.id, BackupSource { client, handicap }))
}

pub(super) fn read<T: DeserializeOwned>(client: &HttpClient, path: &str) -> Result<T, CliFailure> {
    serde_json::from_slice(&client.read(path, &[])?).map_err(not_understood)
}
