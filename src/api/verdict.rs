//! The state of the cluster in one sentence, as this node sees it, and what needs attention. `/health`, `/status`,
//! `reknit status` and the web page all show this verdict.

use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use super::troubles::{span_text, trouble_text};
use crate::model::{
    Address, CertificateRole, Member, MemberState, MemberView, Mode, NodeId, PeerStatus, RefusalReason,
    Status, Trouble, TroubleKind, WallTime,
};

/// Time for which two members may differ before that needs attention. Normally, members exchange writes much faster.
const DIVERGENCE_MAX: Duration = Duration::from_secs(15);
/// A transfer without progress for longer is a problem.
const STALL_MAX: Duration = Duration::from_secs(60);

/// The cost of members that are down. By default, nothing removes them.
const HELD_BACK: &str = "until the members that are down return or are removed, deleted and expired keys keep their space, \
                         the cluster level cannot rise, and those members count for majorities";

/// How well the cluster works.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, JsonSchema, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum HealthLevel {
    /// Nothing needs attention.
    Healthy,
    /// Clients are served, but something needs attention.
    Degraded,
    /// This node refuses writes, does not reach most of the cluster, or has an expired certificate.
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
    for trouble in &status.troubles {
        found.note(level_of(trouble, &status.me), trouble_text(trouble, status, members, now));
    }
    for MemberView { member, last_seen } in members.iter().filter(|view| view.member.id != status.me.id) {
        found.member(status, member, now.0.saturating_sub(last_seen.0));
    }
    if members
        .iter()
        .any(|view| view.member.state == MemberState::Down && !is_refusing(status, &view.member.id))
    {
        found.note(HealthLevel::Degraded, HELD_BACK.to_owned());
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
        let text = format!(
            "cannot reach seed node {address}: {reason}; start it, or take it out of `seed_nodes` and restart this node"
        );
        found.note(HealthLevel::Degraded, text);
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

/// A node whose own certificate has expired gets no new client, and one without its cluster refuses most reads. With any other
/// trouble, it serves on.
fn level_of(trouble: &Trouble, me: &Member) -> HealthLevel {
    match trouble.kind {
        TroubleKind::ExpiredCertificate(..) if trouble.member == me.id => HealthLevel::Impaired,
        TroubleKind::UnmetCluster => HealthLevel::Impaired,
        _ => HealthLevel::Degraded,
    }
}

/// Whether a trouble of a member keeps all data from it.
fn is_apart(status: &Status, id: &NodeId) -> bool {
    let mut own = status.troubles.iter().filter(|trouble| trouble.member == *id);
    own.any(|trouble| matches!(trouble.kind, TroubleKind::OtherSettings | TroubleKind::OtherLevel(_)))
}

/// Whether a trouble tells why a member does not answer. It runs then, and must not be removed.
fn is_locked_out(status: &Status, id: &NodeId) -> bool {
    status.troubles.iter().any(|trouble| match trouble.kind {
        TroubleKind::ExpiredCertificate(CertificateRole::Node, _) => {
            [id, &status.me.id].contains(&&trouble.member)
        }
        TroubleKind::OtherLevel(_) => trouble.member == *id,
        // The member of the refusal may be the hub that relays to all others.
        TroubleKind::Refused(_) => status.alive_count == 1 && is_refusing(status, &trouble.member),
        _ => false,
    })
}

/// Whether a member answers or calls, and one of the two nodes refuses the other. That trouble says all about its absence.
fn is_refusing(status: &Status, id: &NodeId) -> bool {
    let mut own = status.troubles.iter().filter(|trouble| trouble.member == *id);
    own.any(
        |trouble| matches!(trouble.kind, TroubleKind::Refused(it) if it.reason != RefusalReason::OtherNode),
    )
}

/// The beginning of the remedy for a member that is down, if the cause may lie at this node.
fn doubt_text(status: &Status, id: &NodeId) -> &'static str {
    if status.troubles.contains(&Trouble { member: id.clone(), kind: TroubleKind::UnresolvedName }) {
        "it may be running, so check the look-up of its name first; otherwise "
    } else if status.alive_count == 1 && status.member_count > 2 {
        "this node reaches no member, so check its own link and its hub first; otherwise "
    } else {
        ""
    }
}

/// The state of replication with the members that are alive. The worst one counts.
fn sync_text(status: &Status, members: &[MemberView]) -> String {
    let is_alive = |id: &NodeId| {
        members.iter().any(|view| view.member.id == *id && view.member.state == MemberState::Alive)
    };
    let peers = || status.peers.iter().filter(|peer| is_alive(&peer.id));
    let is_stalled = |peer: &PeerStatus| peer.link.as_ref().is_some_and(|link| link.stalled > STALL_MAX);
    let is_damage = |trouble: &Trouble| {
        matches!(
            trouble.kind,
            TroubleKind::CorruptRecords(_) | TroubleKind::LostRecords(_) | TroubleKind::MissingRows
        )
    };
    let apart: Vec<_> = peers().filter(|peer| is_apart(status, &peer.id)).collect();
    match apart[..] {
        [peer] => format!("no replication with {}", peer.id),
        [_, ..] => format!("no replication with {} of them", apart.len()),
        [] if peers().any(is_stalled) => "a transfer has stalled".to_owned(),
        [] if status.troubles.iter().any(is_damage) => "some data is damaged".to_owned(),
        [] if peers().all(|peer| peer.in_step) => "in sync".to_owned(),
        [] => "exchanging data".to_owned(),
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
            MemberState::Suspect | MemberState::Down if is_refusing(status, id) => return,
            MemberState::Suspect => return self.note(HealthLevel::Degraded, format!("{id} does not answer")),
            MemberState::Down => {
                let span = match silent_millis {
                    // This node has not received any message from the member since this node started.
                    millis if millis > 1 << 40 => String::new(),
                    millis => format!(" for {}", span_text(Duration::from_millis(millis))),
                };
                if is_locked_out(status, id) {
                    let text = format!(
                        "{id} has been down{span}; it may be running, so solve the problem above first"
                    );
                    return self.note(HealthLevel::Degraded, text);
                }
                let doubt = doubt_text(status, id);
                let text = format!(
                    "{id} has been down{span}; {doubt}start it again, or run `reknit members remove {id}` if it will not return"
                );
                return self.note(HealthLevel::Degraded, text);
            }
            MemberState::Alive => {}
        }
        if is_apart(status, id) {
            return;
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
        if !status.orphaned_keys.is_empty() {
            let text = "some keys have orphaned versions, which could be deleted data; `reknit conflicts` lists them";
            self.note(HealthLevel::Degraded, text.to_owned());
        }
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
