//! Membership: nodes never return to older member records, and they know which members run and which are gone.
//!
//! | code | promise |
//! |---|---|
//! | `MEM-MONO` | A node never sends a member record that is older than one it sent before. |
//! | `MEM-ACC` | A node that runs and can be reached is not declared down. |
//! | `MEM-COMP` | Every crash is detected, and every running member is in all member tables. |
//! | `NOGHOST` | A node that left, was removed or never existed is not believed to run. |
//! | `L-REJOIN` | A member that restarted is known to be back. |
//! | `QUIET` | Idle nodes in sync send no data, and few frames of other kinds. |
//! | `NOFLAP` | Without faults, a node does not keep changing its view of a member. |
//!
//! The checks read messages and disks; the harness tells them the true state of each node.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use reknit::internals::model::{Member, MemberState, NodeId, WallTime};
use reknit::internals::node::settings::Timing;
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::message::{Gossip, MemberTable, Ping, Pong};
use reknit::internals::storage::{Read, StorageError, rows};

use super::promises::{L_REJOIN, MEM_ACC, MEM_COMP, MEM_MONO, NOFLAP, NOGHOST, QUIET};
use super::violation::Finding;

/// Decides which of two records of one member is newer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct MemberRank {
    boot_count: u64,
    incarnation: u32,
    state: MemberState,
}

impl MemberRank {
    fn of(member: &Member) -> MemberRank {
        MemberRank { boot_count: member.boot_count, incarnation: member.incarnation, state: member.state }
    }
}

impl fmt::Display for MemberRank {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = format!("{:?}", self.state).to_lowercase();
        write!(f, "{state} (boot {}, incarnation {})", self.boot_count, self.incarnation)
    }
}

/// The member table on a node's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StoredMembers {
    /// The node's own boot count.
    pub boot_count: u64,
    /// The node's records of the other members.
    pub others: BTreeMap<NodeId, Member>,
}

/// Reads the member table of a disk.
///
/// # Errors
/// The store cannot be read.
pub fn stored_members(store: &(impl Read + ?Sized)) -> Result<StoredMembers, StorageError> {
    let boot_count = rows::identity(store)?.map_or(0, |identity| identity.boot_count);
    let others = rows::members(store)?.into_iter().map(|row| (row.member.id.clone(), row.member));
    Ok(StoredMembers { boot_count, others: others.collect() })
}

/// The true state of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrueState {
    /// It runs.
    Running,
    /// It runs, but one of its turns may take longer than a probe waits: it may be suspected for a moment.
    RunningSlowly,
    /// It runs, but an operator had it removed. Other nodes may regard it as running or as removed.
    Removed,
    /// It has crashed and is still a member.
    Off,
    /// It left, was removed, or never started.
    Gone,
}

/// The member records that every node has sent: the basis of MEM-MONO.
#[derive(Debug, Default)]
pub struct MembershipClaims {
    /// The last record sent, by sender and member.
    sent: BTreeMap<(usize, NodeId), SentRecord>,
    /// The boot count that each node had before its last restart. The next one must be greater.
    previous_boots: BTreeMap<usize, u64>,
}

#[derive(Clone, Copy, Debug)]
struct SentRecord {
    rank: MemberRank,
    joined: WallTime,
}

impl MembershipClaims {
    /// Checks the member records in a message that the node called `name` sends.
    pub fn judge(&mut self, node: usize, name: &str, message: &Message) -> Option<Finding> {
        let records = match message {
            Message::MemberTable(MemberTable { members, .. }) => members,
            Message::Ping(Ping { rumours, .. })
            | Message::Pong(Pong { rumours, .. })
            | Message::Gossip(Gossip { rumours, .. }) => rumours,
            _ => return None,
        };
        let text = records.iter().find_map(|record| self.judge_record(node, name, record));
        text.map(|text| Finding::new(MEM_MONO, text))
    }

    fn judge_record(&mut self, node: usize, name: &str, record: &Member) -> Option<String> {
        let is_own = record.id.as_str() == name;
        let previous = self.previous_boots.get(&node).copied();
        if let Some(previous) = previous.filter(|previous| is_own && record.boot_count <= *previous) {
            return Some(format!("{name} restarted with boot count {} after {previous}", record.boot_count));
        }
        let new = SentRecord { rank: MemberRank::of(record), joined: record.joined };
        let old = self.sent.insert((node, record.id.clone()), new)?;
        let id = &record.id;
        if new.rank < old.rank {
            return Some(format!("{name} sent that {id} is {} after {}", new.rank, old.rank));
        }
        (new.joined > old.joined)
            .then(|| format!("{name} sent that {id} joined at {} after {}", new.joined.0, old.joined.0))
    }

    /// A node restarts from its own disk.
    pub fn restarted(&mut self, node: usize, name: &str) {
        let own = NodeId::new(name).ok().and_then(|id| self.sent.get(&(node, id)));
        if let Some(own) = own {
            self.previous_boots.insert(node, own.rank.boot_count);
        }
    }

    /// A node's disk was replaced: it may go back to any older record.
    pub fn forget(&mut self, node: usize) {
        self.sent.retain(|(sender, _), _| *sender != node);
        self.previous_boots.remove(&node);
    }
}

/// Counts how often each node changed its view of each member since the last real change: the basis of
/// NOFLAP.
#[derive(Debug, Default)]
pub struct MembershipViews(BTreeMap<(usize, String), u32>);

/// Maximum number of changes of one view. A crash causes two: suspicion, then death. A slow disk can cause a
/// few more: a turn that outlasts the shortest probe leads to a suspicion that is refuted.
const VIEW_CHANGES_MAX: u32 = 6;

impl MembershipViews {
    /// Counts an event in a node's log. `text` begins with the name of the member that the event is about.
    pub fn changed(&mut self, node: usize, event: &str, text: &str) -> Option<Finding> {
        if !matches!(event, "member-suspect" | "member-refuted" | "member-down" | "member-back") {
            return None;
        }
        let member = text.split(' ').next().unwrap_or_default();
        let changes = self.0.entry((node, member.to_owned())).or_default();
        *changes += 1;
        (*changes > VIEW_CHANGES_MAX).then(|| {
            Finding::new(NOFLAP, format!("changed its view of {member} {changes} times, now {event}"))
        })
    }

    /// Starts counting again after a node started or crashed.
    pub fn reset(&mut self) {
        self.0.clear();
    }
}

/// A violation that a node's member table shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberTableFinding {
    /// The node whose member table is wrong.
    pub holder: NodeId,
    /// The violation.
    pub finding: Finding,
}

/// Compares member tables with the true states of all nodes of the scenario.
pub fn judge_tables(
    tables: &BTreeMap<NodeId, StoredMembers>,
    truth: &BTreeMap<NodeId, TrueState>,
) -> Vec<MemberTableFinding> {
    let mut found = Vec::new();
    for (holder, table) in tables {
        let mut report = |finding| found.push(MemberTableFinding { holder: holder.clone(), finding });
        for (id, state) in truth.iter().filter(|(id, _)| *id != holder) {
            let boot_count = tables.get(id).map(|table| table.boot_count);
            judge_record(table.others.get(id), id, *state, boot_count).into_iter().for_each(&mut report);
        }
        for stranger in table.others.keys().filter(|id| !truth.contains_key(id)) {
            report(Finding::new(NOGHOST, format!("{stranger} is in the member table but never existed")));
        }
    }
    found
}

/// Compares a member record with the member's true state. `boot_count` is the member's own, if it is known.
fn judge_record(
    record: Option<&Member>,
    id: &NodeId,
    state: TrueState,
    boot_count: Option<u64>,
) -> Option<Finding> {
    let is_running = matches!(state, TrueState::Running | TrueState::RunningSlowly);
    let Some(member) = record else {
        return is_running
            .then(|| Finding::new(MEM_COMP, format!("{id} runs but is missing from the table")));
    };
    let known = MemberRank::of(member);
    if is_running {
        let may_be_suspect = state == TrueState::RunningSlowly && member.state == MemberState::Suspect;
        let is_alive = member.state == MemberState::Alive || may_be_suspect;
        let is_current = is_alive && boot_count.is_none_or(|boot_count| member.boot_count == boot_count);
        let boot_count = boot_count.unwrap_or_default();
        let text = || format!("{id} runs in boot {boot_count}, but is believed {known}");
        return (!is_current).then(|| Finding::new(L_REJOIN, text()));
    }
    match state {
        TrueState::Off if member.state < MemberState::Down => {
            Some(Finding::new(MEM_COMP, format!("{id} is off, but is believed {known}")))
        }
        TrueState::Gone if member.state < MemberState::Down => {
            Some(Finding::new(NOGHOST, format!("{id} is gone, but is believed {known}")))
        }
        _ => None,
    }
}

/// Checks the claim that the member called `name` is down. `calm` is the time since which all nodes can reach
/// each other, or `None` while faults continue.
pub fn judge_death(name: &str, is_running: bool, calm: Option<Duration>, timing: &Timing) -> Option<Finding> {
    let is_calm = calm.is_some_and(|calm| calm >= calm_after(timing));
    (is_running && is_calm).then(|| Finding::new(MEM_ACC, format!("declared {name} down, which is running")))
}

/// Time after the last fault during which a running node may still be declared down. After this time, all suspicions
/// from before the end of the faults are over.
pub fn calm_after(timing: &Timing) -> Duration {
    timing.suspect_timeout * 2 + timing.probe_interval * 4
}

/// Time within which all nodes must detect a crash if there are no other faults: two rounds of probes, one
/// more probe, the longest suspicion, and some time for gossip.
pub fn crash_detected_within(timing: &Timing, nodes: usize) -> Duration {
    let probes = u32::try_from(2 * nodes + 6).unwrap_or(u32::MAX);
    timing.probe_interval * probes + timing.suspect_timeout * 2
}

/// Time within which all nodes must notice that a member is back if there are no other faults.
pub fn return_detected_within(timing: &Timing, nodes: usize) -> Duration {
    timing.probe_interval * u32::try_from(nodes + 6).unwrap_or(u32::MAX) + timing.retry_min * 4
}

/// Checks the number of data frames that idle nodes sent while their replicas were equal.
pub fn judge_idle_data(data_frames: u64) -> Option<Finding> {
    (data_frames > 0).then(|| {
        Finding::new(QUIET, format!("{data_frames} data frames were sent although all replicas agree"))
    })
}

/// Checks the number of frames that `nodes` idle nodes sent within `time`.
pub fn judge_idle_traffic(timing: &Timing, nodes: usize, time: Duration, frames: u64) -> Option<Finding> {
    let max = idle_frames_max(timing, nodes, time);
    (frames > max).then(|| {
        Finding::new(QUIET, format!("{nodes} idle nodes sent {frames} frames, which is more than {max}"))
    })
}

/// Maximum number of frames without data that `nodes` idle nodes may send within `time`. Counts probes and their
/// replies, exchanges of member tables, and openings of sync sessions, each with some slack. A table may have more
/// members than there are running nodes.
fn idle_frames_max(timing: &Timing, nodes: usize, time: Duration) -> u64 {
    let times = |interval: Duration| time.as_secs_f64() / interval.as_secs_f64().max(0.001) + 1.0;
    let per_node = times(timing.probe_interval) * 3.0
        + times(timing.gossip_interval_min) * 8.0
        + times(timing.sync_interval) * 8.0
        + times(timing.catchup_interval) * 4.0
        + times(timing.retry_max) * 4.0;
    (per_node * nodes as f64) as u64
}

#[cfg(test)]
#[path = "membership_tests.rs"]
mod tests;
