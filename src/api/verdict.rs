//! The state of the cluster in one sentence, as this node sees it, and what needs attention. `/health`, `/status`,
//! `reknit status` and the web page all show this verdict.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use crate::model::{Address, Member, MemberState, MemberView, Mode, NodeId, Status, WallTime};
use crate::store::SharedSettings;

/// Time for which two members may differ before that needs attention. Normally, members exchange writes much faster.
const DIVERGENCE_MAX: Duration = Duration::from_secs(15);
/// A transfer without progress for longer is a problem.
const STALL_MAX: Duration = Duration::from_secs(60);

/// How well the cluster works.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, JsonSchema, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum HealthLevel {
    /// Nothing needs attention.
    Healthy,
    /// Clients are served, but something needs attention.
    Degraded,
    /// This node refuses writes, or does not reach most of the cluster.
    Impaired,
}

/// A seed node that this node tries to reach without success.
#[derive(Clone, PartialEq, Eq, Debug, JsonSchema, Serialize)]
pub struct UnreachableSeed {
    /// Its address.
    #[schemars(with = "String")]
    pub address: Address,
    /// Why the last attempt failed.
    pub reason: String,
}

/// The state of the cluster as this node sees it.
#[derive(Clone, PartialEq, Eq, Debug, JsonSchema, Serialize)]
pub struct Verdict {
    /// How well the cluster works.
    pub level: HealthLevel,
    /// One sentence, such as `healthy: 3 of 3 members, in sync`.
    pub text: String,
    /// What needs attention, each with what to do about it.
    pub problems: Vec<String>,
}

/// Findings about a node that its [`Status`] does not contain.
#[derive(Default)]
pub struct Surroundings {
    pub seeds: Vec<UnreachableSeed>,
    /// The setting in which this node differs from its cluster.
    pub differing_settings: Option<String>,
    /// Missing copies and stuck moves.
    pub placement_problems: Vec<String>,
    pub refused_clients: Option<String>,
}

/// Judges the state of a node and of its members.
pub fn judge(status: &Status, members: &[MemberView], around: &Surroundings, now: WallTime) -> Verdict {
    let mut found = Findings::default();
    found.0.extend(around.differing_settings.clone().map(|text| (HealthLevel::Impaired, text)));
    found.node(status);
    for MemberView { member, last_seen } in members.iter().filter(|view| view.member.id != status.me.id) {
        found.member(status, member, now.0.saturating_sub(last_seen.0));
    }
    found.data(status);
    for id in &status.slow_disks {
        let text = format!(
            "{id} has a slow disk: its syncs take over 100 ms; clients and queues prefer other nodes"
        );
        found.note(HealthLevel::Degraded, text);
    }
    found.0.extend(
        around
            .placement_problems
            .iter()
            .chain(&around.refused_clients)
            .map(|text| (HealthLevel::Degraded, text.clone())),
    );
    for UnreachableSeed { address, reason } in &around.seeds {
        found.note(HealthLevel::Degraded, format!("cannot reach seed node {address}: {reason}"));
    }
    let (alive, count) = (status.alive_count, status.member_count);
    if alive * 2 <= count && count > 1 {
        let text = "this node does not reach a majority of the members; writes with `ack=majority` fail";
        found.note(HealthLevel::Impaired, text.to_owned());
    }
    let word = match found.level() {
        HealthLevel::Healthy => "healthy",
        HealthLevel::Degraded => "degraded",
        HealthLevel::Impaired => "impaired",
    };
    let cluster = match count {
        1 => "a single node".to_owned(),
        _ if alive == 1 => format!("1 of {count} members"),
        _ => format!("{alive} of {count} members, {}", sync_text(status, members)),
    };
    let level = found.level();
    Verdict {
        level,
        text: format!("{word}: {cluster}"),
        problems: found.0.into_iter().map(|(_, text)| text).collect(),
    }
}

fn sync_text(status: &Status, members: &[MemberView]) -> &'static str {
    let is_alive = |id: &NodeId| {
        members.iter().any(|view| view.member.id == *id && view.member.state == MemberState::Alive)
    };
    match status.peers.iter().filter(|peer| is_alive(&peer.id)).all(|peer| peer.in_step) {
        true => "in sync",
        false => "exchanging data",
    }
}

/// What needs attention, in the order in which it was found.
#[derive(Default)]
struct Findings(Vec<(HealthLevel, String)>);

impl Findings {
    fn note(&mut self, level: HealthLevel, text: String) {
        self.0.push((level, text));
    }

    fn level(&self) -> HealthLevel {
        self.0.iter().map(|(level, _)| *level).max().unwrap_or(HealthLevel::Healthy)
    }

    fn node(&mut self, status: &Status) {
        if let Some(reason) = &status.refused {
            self.note(HealthLevel::Impaired, format!("the cluster refuses this node as a member: {reason}"));
        }
        let text = match status.me.mode {
            _ if status.disk_full => {
                "the disk is full: this node takes no values; delete keys or make space, and it resumes"
            }
            Mode::Normal if status.disk_low => "the disk is nearly full; delete keys, or make it larger",
            Mode::Normal => return,
            Mode::ReadOnly => "this node is read-only",
            Mode::Draining => "this node is stopping",
            Mode::Syncing => "this node is copying the data of the cluster; it takes writes afterwards",
        };
        let is_planned = !status.disk_full && status.me.mode != Mode::Draining;
        self.note(if is_planned { HealthLevel::Degraded } else { HealthLevel::Impaired }, text.to_owned());
    }

    fn member(&mut self, status: &Status, member: &Member, silent_millis: u64) {
        let id = &member.id;
        match member.state {
            MemberState::Left | MemberState::Forgotten => return,
            MemberState::Suspect => return self.note(HealthLevel::Degraded, format!("{id} does not answer")),
            MemberState::Down => {
                let span = match silent_millis {
                    // This node has not received any message from the member since this node started.
                    millis if millis > 1 << 40 => String::new(),
                    millis => format!(" for {}", span_text(Duration::from_millis(millis))),
                };
                let doubt = match status.alive_count == 1 && status.member_count > 2 {
                    true => {
                        "this node reaches no member, so check its own link and its hub first; otherwise "
                    }
                    false => "",
                };
                let text = format!(
                    "{id} has been down{span}; {doubt}start it again, or run `reknit members remove {id}` if it will not return"
                );
                return self.note(HealthLevel::Degraded, text);
            }
            MemberState::Alive => {}
        }
        if let Some(difference) = SharedSettings::of(member).difference(SharedSettings::of(&status.me)) {
            let text = format!(
                "unlike this node, {id} has {difference}; they exchange no data until both have the same"
            );
            return self.note(HealthLevel::Degraded, text);
        }
        let Some(peer) = status.peers.iter().find(|peer| peer.id == *id) else { return };
        if let Some(link) = peer.link.as_ref().filter(|link| link.stalled > STALL_MAX) {
            let (span, bytes) = (span_text(link.stalled), link.backlog);
            let text = format!(
                "the transfer with {id} has not moved for {span}, with {bytes} bytes left; check its link"
            );
            return self.note(HealthLevel::Degraded, text);
        }
        let divergent = Duration::from_millis(peer.divergent_ms);
        if !peer.in_step && divergent > DIVERGENCE_MAX {
            let text = format!(
                "{id} has been out of sync for {}: it lacks {} versions, and this node lacks {}",
                span_text(divergent),
                peer.lag,
                peer.behind
            );
            self.note(HealthLevel::Degraded, text);
        }
    }

    fn data(&mut self, status: &Status) {
        for reason in &status.unserved {
            let text =
                format!("some keys cannot be reached, because no node serves their partition: {reason}");
            self.note(HealthLevel::Impaired, text);
        }
        if !status.quarantined.is_empty() {
            let text = "some records are corrupt until a peer repairs them; `reknit conflicts` lists them";
            self.note(HealthLevel::Degraded, text.to_owned());
        }
        if !status.orphaned_keys.is_empty() {
            let text = "some keys have orphaned versions, which could be deleted data; `reknit conflicts` lists them";
            self.note(HealthLevel::Degraded, text.to_owned());
        }
    }
}

/// A duration in its largest unit, such as `5 min`.
fn span_text(span: Duration) -> String {
    match span.as_secs() {
        seconds @ 0..120 => format!("{seconds} s"),
        seconds @ 120..7200 => format!("{} min", seconds / 60),
        seconds @ 7200..172_800 => format!("{} h", seconds / 3600),
        seconds => format!("{} days", seconds / 86_400),
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
