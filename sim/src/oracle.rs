//! The oracle: gathers everything that a world observes, and reports every violated promise at once.
//!
//! It does not trust what a node says about itself. Only observable behaviour counts: replies, messages, and
//! the records on disks. It knows nothing about the worlds, draws no random numbers and never reads a clock.
//!
//! It relies on the world for three things:
//! - Observations arrive in the order in which they happened.
//! - The reported records are those that a power failure at that moment would leave.
//! - A message is reported when its node sends it, whether or not it arrives.

mod attempts;
mod confirmations;
pub(crate) mod forwarding;
pub(crate) mod groups;
mod records;
mod replies;
pub(crate) mod steps;
mod tally;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use reknit::internals::model::{
    Condition, Dot, Entry, Key, PartitionId, Placement, Policies, Policy, Request, Stamp, Version, WallTime,
};
use reknit::internals::node::{Event, Level};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::message::{
    Data, Durable, Pull, Push, ReadReply, Repair, StepEnd, StepPart,
};

use crate::check::cells::is_cell;
use crate::check::clock::ClockBounds;
use crate::check::concurrent::ConcurrentVersions;
use crate::check::facts::{Facts, Floor, KeyNo, NodeNo};
use crate::check::no_invention::{ClockQuality, KeyOperation};
use crate::check::promises::{CONV, LOG};
use crate::check::{Finding, Site, Violation};
use tally::{CountedEvent, Tally};

/// Identifies one client operation of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpId(pub u64);

/// Maximum number of violations that are kept.
pub const VIOLATIONS_MAX: usize = 64;

/// The reference model of a whole cluster.
#[derive(Debug, Default)]
pub struct Oracle {
    /// The rules and the partition whose keys are judged. Without it, all keys are.
    scope: Option<(Arc<Placement>, PartitionId)>,
    facts: Facts,
    policies: Policies,
    concurrent: ConcurrentVersions,
    /// Operations on keys under the default conflict policy.
    ops: BTreeMap<OpId, ClientOp>,
    /// Open writes to keys whose versions have no order, each with the event that it counts as.
    unordered_writes: BTreeMap<OpId, Option<CountedEvent>>,
    clock_bounds: Option<ClockBounds>,
    /// Incremented whenever a node may have lost durable versions: its disk was replaced, or a resync began or ended.
    /// If this number changes during an operation, the reply is not compared with what the node held before.
    durability_epoch: u32,
    /// The node and key of a corrupted record, from [`Oracle::record_corrupted`] until the call of
    /// [`Oracle::disk_replaced`] that follows.
    corrupted_record: Option<(NodeNo, KeyNo)>,
    /// The corrupt records of a repaired disk, until [`Oracle::disk_replaced`] follows.
    lost_records: Vec<KeyNo>,
    quiet_since: Option<Duration>,
    in_sync_since: Option<Duration>,
    violations: Vec<Violation>,
    /// Violations reported so far by promise, node and key. Each is reported once.
    reported: BTreeSet<(&'static str, Option<NodeNo>, Option<KeyNo>)>,
    /// Further keys that clients have incremented or given a new deadline. Their versions
    /// have no order, so only their convergence is judged.
    unordered: BTreeSet<KeyNo>,
    tally: Tally,
    /// The latest timestamp, in milliseconds, of any version that can be garbage-collected. A node that
    /// garbage-collects the version remembers its timestamp as the GC watermark of a whole group of keys.
    latest_collectable: u64,
}

/// A client operation on a key under the default conflict policy.
#[derive(Debug)]
struct ClientOp {
    node: NodeNo,
    key: KeyNo,
    operation: KeyOperation,
    state: OpState,
    /// The floor of the key at the node when the operation was invoked.
    floor: Floor,
    /// The latest timestamp that the node held when the operation was invoked.
    stamp: Stamp,
    durability_epoch: u32,
    /// The latest time that the node's wall clock showed until the reply, if known.
    wall: Option<WallTime>,
}

impl ClientOp {
    /// Whether the operation may have written a version that no reply has named.
    fn is_unanswered_write(&self) -> bool {
        self.operation != KeyOperation::Get && self.state != OpState::Answered
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OpState {
    Open,
    /// No reply will come, so the outcome stays unknown.
    Lost,
    Answered,
}

/// Time and place of an observation.
#[derive(Clone, Copy)]
struct Sighting {
    at: Duration,
    node: NodeNo,
    site: Site,
}

impl Oracle {
    /// An oracle without observations.
    pub fn new() -> Oracle {
        Oracle::default()
    }

    /// Sets the greatest error of the run's wall clocks. Needed to judge most timestamps.
    pub fn set_clock_bounds(&mut self, bounds: ClockBounds) {
        self.clock_bounds = Some(bounds);
    }

    /// Sets which keys have counters, histories or siblings.
    pub fn set_policies(&mut self, policies: Policies) {
        self.policies = policies;
    }

    /// A client sends a request to a node. Ignores requests that are not about a key.
    pub fn invoked(&mut self, op: OpId, node: &str, request: &Request) {
        let Some((key, operation)) = key_operation(request) else { return };
        if !self.has_order(key) {
            let policy = self.policies.of(key);
            if keeps_values(policy) {
                self.concurrent.submitted(request);
            }
            if !matches!(request, Request::Get { .. } | Request::Read { .. }) {
                self.unordered_writes.insert(op, counted_as(policy, request));
            }
            return;
        }
        if matches!(request, Request::Add { .. } | Request::AddDecimal { .. } | Request::Expire { .. }) {
            self.unordered.insert(self.facts.key_number(key));
        }
        let (node, key) = (self.facts.node_number(node), self.facts.key_number(key));
        self.facts.key_mut(key).submitted.submit(&operation);
        let client_op = ClientOp {
            node,
            key,
            operation,
            state: OpState::Open,
            floor: self.facts.floor(node, key),
            stamp: self.facts.node(node).stamp,
            durability_epoch: self.durability_epoch,
            wall: None,
        };
        let before = self.ops.insert(op, client_op);
        assert!(before.is_none(), "every operation has its own id");
    }

    /// Sets the latest time that a node's wall clock showed during an operation. Called just before
    /// [`Oracle::answered`].
    pub fn set_wall(&mut self, op: OpId, wall: WallTime) {
        if let Some(client_op) = self.ops.get_mut(&op) {
            client_op.wall = Some(wall);
        }
    }

    /// No reply will come: the outcome of the operation stays unknown.
    pub fn lost(&mut self, op: OpId) {
        self.unordered_writes.remove(&op);
        if let Some(client_op) = self.ops.get_mut(&op).filter(|client_op| client_op.state == OpState::Open) {
            client_op.state = OpState::Lost;
            if client_op.operation != KeyOperation::Get {
                self.tally.add(CountedEvent::UnknownOutcome);
            }
        }
    }

    /// A node sends a message. All versions in the message, and all that it lists as held, count as durable on that
    /// node.
    pub fn sent(&mut self, at: Duration, from: &str, message: &Message) {
        match message {
            Message::Push(Push { entries }) => {
                self.tally.add_many(CountedEvent::EntryPushed, entries.len());
                self.observe_entries(at, from, entries);
            }
            Message::Step(StepPart { entries, .. }) => {
                self.tally.add_many(CountedEvent::EntryPulled, entries.len());
                self.observe_entries(at, from, entries);
            }
            Message::Durable(durable) => self.observe_durable(from, durable),
            Message::Pull(pull) | Message::KeyPull(pull, _) => self.observe_pull(from, pull),
            Message::StepEnd(StepEnd { seen, .. }) | Message::KeyStepEnd(StepEnd { seen, .. }, _) => {
                self.tally.add_many(CountedEvent::PullCompleted, usize::from(seen.is_some()));
            }
            Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) => {
                self.sent(at, from, data)
            }
            Message::Sync(sync) => self.observe_entries(at, from, &sync.entries),
            Message::ReadReply(ReadReply { entries, .. })
            | Message::NoCopyReply(ReadReply { entries, .. })
            | Message::ReservedWrite(Repair { entries }, _)
            | Message::Repair(Repair { entries }) => {
                self.observe_entries(at, from, entries);
            }
            // Later writes have to exceed it, although it may never become a version.
            Message::Reserve(_, stamp, _) => {
                self.latest_collectable = self.latest_collectable.max(stamp.millis)
            }
            Message::Evidence(part) => self.facts.note_evidence(&part.keys),
            Message::VoteRequest(_) => self.tally.add(CountedEvent::VoteRequest),
            Message::SyncOpen(_)
            | Message::SyncEqual(_)
            | Message::ReadRequest(_)
            | Message::SparingReadRequest(..)
            | Message::ReservationReply(..)
            | Message::MemberTable(_)
            | Message::Handshake(_)
            | Message::LeveledHandshake(_, _)
            | Message::DotsRequest(_)
            | Message::Dots(_)
            | Message::GcWatermarksRequest(_)
            | Message::GcWatermarks(_)
            | Message::EvidenceRequest(_)
            | Message::ResyncCheck(_)
            | Message::ResyncVerdicts(_)
            | Message::Partition(_)
            | Message::Bundle(_)
            | Message::SharedDigest(_)
            | Message::PartitionDigests(_)
            | Message::PartitionChanged
            | Message::Revocations(_)
            | Message::RoomRequest
            | Message::RoomReply(_)
            | Message::RetiredRanges(_)
            | Message::VoteCount(_)
            | Message::Renewal(_)
            | Message::DurableRequest(_)
            | Message::ForwardedRequest(_)
            | Message::ForwardedReply(_)
            | Message::NoticeBatch(_)
            | Message::NoticeReceipt(_)
            | Message::Offer(_)
            | Message::RankedOffer(..)
            | Message::Call(_)
            | Message::Claim(_)
            | Message::Checkup(_)
            | Message::TimedCheckup(..)
            | Message::Ping(_)
            | Message::Pong(_)
            | Message::Refuse(_)
            | Message::VoteReply(_)
            | Message::ValueVote(..)
            | Message::Gossip(_)
            | Message::ProbeRequest(_)
            | Message::ProbeReport(_) => {}
        }
    }

    fn observe_durable(&mut self, from: &str, Durable { dots }: &Durable) {
        let node = self.facts.node_number(from);
        let mut held = Vec::new();
        for (origin, first, last) in dots.iter() {
            let dot = |seq| Dot { origin, seq };
            held.extend(self.facts.in_run(dot(first), dot(last)));
        }
        held.into_iter().for_each(|version| self.facts.claim(node, version));
    }

    fn observe_pull(&mut self, from: &str, Pull { seen, .. }: &Pull) {
        let node = self.facts.node_number(from);
        let facts = self.facts.node_mut(node);
        let mut ranges = seen.told().clone();
        ranges.restore(0, &facts.pulled_ranges);
        facts.pulled_ranges = ranges;
        self.tally.add(CountedEvent::Pull);
    }

    fn observe_entries(&mut self, at: Duration, from: &str, entries: &[Entry]) {
        let node = self.facts.node_number(from);
        let sighting = Sighting { at, node, site: Site::Message };
        for Entry { key, version } in entries {
            if !self.judges(key) {
                continue;
            }
            if self.has_order(key) {
                let version = self.observe(sighting, key, version);
                self.facts.claim(node, version);
            } else {
                self.observe_unordered(sighting, key, version);
            }
        }
    }

    /// A message or a disk shows a version of a key without an order.
    fn observe_unordered(&mut self, sighting: Sighting, key: &Key, version: &Version) {
        self.latest_collectable = self.latest_collectable.max(version.stamp.millis);
        if keeps_values(self.policies.of(key)) {
            let finding = self.concurrent.observed(key, version);
            self.report_findings(sighting, finding);
        }
    }

    /// Whether one version of a key beats all others, as long as no client increments it.
    fn has_order(&self, key: &Key) -> bool {
        self.policies.of(key) == Policy::Lww && !is_cell(key)
    }

    fn judges(&self, key: &Key) -> bool {
        self.scope.as_ref().is_none_or(|(rules, partition)| rules.partition_of(key.as_bytes()) == *partition)
    }

    /// A node restarts from its own disk.
    pub fn restarted(&mut self, node: &str) {
        self.end_resync(node);
        self.tally.add(CountedEvent::Restart);
    }

    /// A node logs an event. An event with level error asks an operator to act, so it violates LOG.
    pub fn logged(&mut self, at: Duration, node: &str, event: &Event) {
        match event.name {
            "resync" => {
                let node = self.facts.node_number(node);
                self.facts.begin_resync(node);
                self.durability_epoch += 1;
                self.tally.add(CountedEvent::Resync);
            }
            "forgotten-returned" => {
                self.facts.has_removed_returned = true;
                self.facts.is_return_unsettled = true;
            }
            "resynced" | "resync-left" => self.end_resync(node),
            "garbage-collected" => self.tally.add(CountedEvent::Collection),
            "history-truncated" => self.tally.add(CountedEvent::Truncation),
            _ => {}
        }
        if event.level == Level::Error {
            let sighting = Sighting { at, node: self.facts.node_number(node), site: Site::Log };
            self.report(LOG, sighting, None, |_| format!("{}: {}", event.name, event.text));
        }
    }

    /// A node has finished a resync: from now on it must keep its versions again.
    fn end_resync(&mut self, node: &str) {
        let node = self.facts.node_number(node);
        if std::mem::take(&mut self.facts.node_mut(node).is_resyncing) {
            self.durability_epoch += 1;
        }
    }

    /// Faults and clients stop: the nodes begin to converge.
    pub fn quiet_began(&mut self, at: Duration) {
        self.quiet_since = Some(at);
        self.in_sync_since = None;
    }

    /// The world compared the records of its nodes.
    pub fn compared(&mut self, at: Duration, in_sync: bool) {
        self.in_sync_since = if in_sync { self.in_sync_since.or(Some(at)) } else { None };
    }

    /// Time from the beginning of the quiet phase until the nodes were in sync for good.
    pub fn converged_after(&self) -> Option<Duration> {
        Some(self.in_sync_since?.saturating_sub(self.quiet_since?))
    }

    /// All violations, in the order in which they were found.
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// How often each rare event happened. Lists events that never happened too.
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        self.tally.counts()
    }

    /// Reports a violation at a node, unless it was reported before.
    fn report(
        &mut self,
        code: &'static str,
        sighting: Sighting,
        key: Option<KeyNo>,
        text: impl FnOnce(&Facts) -> String,
    ) {
        if self.is_new(code, Some(sighting.node), key) {
            let Sighting { at, node, site } = sighting;
            let node = Some(self.facts.node_name(node).to_owned());
            let key = key.map(|key| self.facts.key(key).key.clone());
            self.violations.push(Violation { code, site, at, node, key, text: text(&self.facts) });
        }
    }

    /// Reports the findings of a check about a node.
    fn report_findings(&mut self, sighting: Sighting, findings: impl IntoIterator<Item = Finding>) {
        for Finding { code, key, text } in findings {
            let key = key.map(|key| self.facts.key_number(&key));
            self.report(code, sighting, key, |_| text);
        }
    }

    /// From now on, the deadlines up to this time may have passed.
    fn reach(&mut self, at: Duration) {
        let fastest = self.clock_bounds.map(|bounds| bounds.fastest(at));
        self.facts.fastest_clock = self.facts.fastest_clock.max(fastest);
    }

    fn clock_quality(&self) -> ClockQuality {
        let are_close = self.clock_bounds.as_ref().is_none_or(ClockBounds::are_within_drift);
        if are_close { ClockQuality::Close } else { ClockQuality::FarApart }
    }

    fn is_new(&mut self, code: &'static str, node: Option<NodeNo>, key: Option<KeyNo>) -> bool {
        let is_judged = code == CONV || key.is_none_or(|key| !self.unordered.contains(&key));
        is_judged && self.violations.len() < VIOLATIONS_MAX && self.reported.insert((code, node, key))
    }
}

/// Whether each version under a policy has the very bytes of its client's write.
fn keeps_values(policy: Policy) -> bool {
    matches!(policy, Policy::Siblings | Policy::History(_))
}

/// The rare event that a write of a key without an order is.
fn counted_as(policy: Policy, write: &Request) -> Option<CountedEvent> {
    match (policy, write) {
        (Policy::History(_), _) => Some(CountedEvent::Transaction),
        (
            Policy::Siblings,
            Request::Put { condition: Condition::Saw(_), .. }
            | Request::Delete { condition: Condition::Saw(_), .. },
        ) => Some(CountedEvent::WriteWithToken),
        (Policy::Siblings, _) => Some(CountedEvent::SiblingAdded),
        (Policy::Lww | Policy::Counter, _) => None,
    }
}

/// The key of a request, and its operation under the default conflict policy.
fn key_operation(request: &Request) -> Option<(&Key, KeyOperation)> {
    match request {
        Request::Put { key, value, content_type, ttl, .. } => {
            let (value, content_type) = (value.clone(), content_type.clone());
            Some((key, KeyOperation::Put { value, content_type, ttl: *ttl }))
        }
        // Nodes refuse patches of keys without a history.
        Request::Patch { key, .. } => Some((key, KeyOperation::Get)),
        Request::Add { key, .. } | Request::AddDecimal { key, .. } | Request::Expire { key, .. } => {
            Some((key, KeyOperation::Get))
        }
        Request::Delete { key, .. } => Some((key, KeyOperation::Delete)),
        Request::Get { key } | Request::Read { key, .. } => Some((key, KeyOperation::Get)),
        Request::Members
        | Request::Status
        | Request::PlacementProblems
        | Request::Join { .. }
        | Request::SeedFound { .. }
        | Request::Leave { .. }
        | Request::Stay
        | Request::Revoke { .. }
        | Request::Remove { .. }
        | Request::Sync { .. }
        | Request::Drain
        | Request::Explain { .. }
        | Request::SetMode { .. }
        | Request::Retime { .. }
        | Request::Rekey { .. }
        | Request::SetCertified { .. }
        | Request::SetRepairs { .. }
        | Request::Import { .. }
        | Request::List { .. }
        | Request::ListLive { .. }
        | Request::CountLive { .. }
        | Request::GetAfter { .. }
        | Request::HistoryPiece { .. }
        | Request::Changes { .. }
        | Request::Count { .. }
        | Request::Atomic { .. }
        | Request::Cursor { .. }
        | Request::KeepCursor { .. }
        | Request::Procedure(_)
        | Request::Broadcast(_)
        | Request::Listen
        | Request::Offer(_)
        | Request::Keeper(_)
        | Request::Copies { .. }
        | Request::AwaitCopies { .. }
        | Request::AwaitLastWrite { .. }
        | Request::CountCopies { .. }
        | Request::RecentWrites { .. }
        | Request::AwaitChanges { .. }
        | Request::Partitions { .. } => None,
    }
}

#[cfg(test)]
mod observations;
#[cfg(test)]
mod model_tests;
#[cfg(test)]
mod tests;
