//! One [`Oracle`] for each group of keys that stay together: the keys without a placement rule, and each partition of the
//! last rules of the run.
//!
//! Rules only divide partitions. So on each disk, one replica contains all keys of a group: its *home*. Each oracle sees the
//! messages, events and records of the homes of its group, as if they were whole nodes. A run without rules has one group.
//!
//! A forwarded request is judged at the node that carries it out, and its client must get that node's reply.
//! Both copies of a duplicated one reach the same process, because a connection ends with its process. The
//! checks of failure detection concern the whole cluster. When the faults end, nodes with earlier rules are restarted, and members that will not return
//! are removed.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use reknit::internals::model::{
    Ack, Condition, DotSet, Key, PartitionId, Placement, Policies, Reply, Request, VersionId, WallTime,
};
use reknit::internals::node::Event;
use reknit::internals::protocol::Message;

use super::attempts::Forwarding;
use super::confirmations::HandoffAnswers;
use super::steps::removes_rows;
use super::{OpId, Oracle, Sighting, VIOLATIONS_MAX, key_operation};
use crate::check::clock::ClockBounds;
use crate::check::dump::AccountedFor;
use crate::check::{Dump, Phase, Site, Violation, convergence, placed};

/// The oracles of a run. Its methods are those of [`Oracle`], for whole nodes.
#[derive(Debug)]
pub(crate) struct Groups {
    /// The last rules of the run.
    rules: Arc<Placement>,
    policies: Policies,
    /// The keys without a rule come first, then the partitions in their order.
    pub(super) groups: Vec<Group>,
    /// The home of each group, by the digest of the rules of a node.
    homes: BTreeMap<u64, Vec<PartitionId>>,
    /// The digest of the rules with which each node last started.
    started_with: BTreeMap<String, u64>,
    /// Whether nodes have ever run with different partitions.
    were_rules_mixed: bool,
    /// Nodes that belong to another cluster.
    strangers: BTreeSet<String>,
    /// The group of the corrupted record, until [`Groups::disk_replaced`] follows.
    corrupted: Option<usize>,
    pub(super) forwarding: Forwarding,
    /// Number of replicas that were dropped.
    drops: u64,
    /// Number of rows of collections that were removed.
    removals: u64,
}

/// A group of keys.
#[derive(Debug, Default)]
pub(super) struct Group {
    pub(super) oracle: Oracle,
    /// The nodes that may have a replica.
    pub(super) holders: BTreeSet<String>,
    /// The nodes that hand off their replica. A node leaves this set if a disk is replaced, which may have had the other copy.
    losing: BTreeSet<String>,
    confirmations: HandoffAnswers,
}

/// The records of a group on one disk.
enum GroupRecords<'a> {
    Held(Cow<'a, Dump>),
    Dropped(Cow<'a, Dump>),
    Absent,
    /// The rows are between two partitions, or belong to another cluster.
    Unknown,
}

impl<'a> GroupRecords<'a> {
    fn held(self) -> Option<Cow<'a, Dump>> {
        if let GroupRecords::Held(records) = self { Some(records) } else { None }
    }
}

impl Groups {
    /// `placements` are all rules of the run, in order.
    pub fn new(placements: &[&Placement], policies: &Policies, bounds: ClockBounds) -> Groups {
        let none = Placement::default();
        let rules = Arc::new(placements.last().map_or(&none, |last| last).clone());
        let ids = || [PartitionId::UNPLACED].into_iter().chain(rules.partitions().iter().copied());
        let group = |partition| {
            let scope = (!rules.is_empty()).then(|| (rules.clone(), partition));
            let mut oracle = Oracle { scope, ..Oracle::new() };
            oracle.set_clock_bounds(bounds);
            oracle.set_policies(policies.clone());
            Group { oracle, ..Group::default() }
        };
        let homes = |old: &Placement| {
            let parts =
                |home: &PartitionId| rules.parts_of(old, *home).into_iter().zip(std::iter::repeat(*home));
            let homes: BTreeMap<_, _> = old.partitions().iter().flat_map(parts).collect();
            (old.digest(), ids().map(|id| homes.get(&id).copied().unwrap_or_default()).collect())
        };
        Groups {
            groups: ids().map(group).collect(),
            homes: placements.iter().copied().chain([&none]).map(homes).collect(),
            policies: policies.clone(),
            rules,
            started_with: BTreeMap::new(),
            were_rules_mixed: false,
            strangers: BTreeSet::new(),
            corrupted: None,
            forwarding: Forwarding::default(),
            drops: 0,
            removals: 0,
        }
    }

    /// Whether the run has placement rules at any time.
    pub fn has_rules(&self) -> bool {
        self.groups.len() > 1
    }

    /// A node starts with these rules. With `has_past`, its disk is from before all rules.
    pub fn started(&mut self, node: &str, rules: &Placement, has_past: bool) {
        let digest = rules.digest();
        self.were_rules_mixed |= self.started_with.values().any(|other| *other != digest);
        self.started_with.insert(node.to_owned(), digest);
        for (group, home) in self.groups.iter_mut().zip(&self.homes[&digest]) {
            if has_past || *home == PartitionId::UNPLACED {
                group.holders.insert(node.to_owned());
            }
        }
    }

    /// A node belongs to another cluster. Nothing about it is judged.
    pub fn ignore(&mut self, node: &str) {
        self.strangers.insert(node.to_owned());
    }

    pub(super) fn group_of(&self, key: &Key) -> usize {
        self.rules.number_of_key(key.as_bytes()).map_or(0, |number| number + 1)
    }

    /// Visits the groups whose keys are in a replica of a node.
    fn each_in(&mut self, node: &str, replica: PartitionId, mut visit: impl FnMut(&mut Group)) {
        if let [only] = &mut self.groups[..] {
            return visit(only);
        }
        let Some(digest) = self.started_with.get(node) else { return };
        let homes = self.groups.iter_mut().zip(&self.homes[digest]);
        homes.filter(|(_, home)| **home == replica).for_each(|(group, _)| visit(group));
    }

    fn oracles(&mut self) -> impl Iterator<Item = &mut Oracle> {
        self.groups.iter_mut().map(|group| &mut group.oracle)
    }

    fn view<'a>(&self, group: usize, node: &str, disk: &'a Dump) -> GroupRecords<'a> {
        if self.strangers.contains(node) || disk.placed.as_ref().is_some_and(|placed| placed.is_splitting) {
            return GroupRecords::Unknown;
        }
        if !self.has_rules() {
            return GroupRecords::Held(Cow::Borrowed(disk));
        }
        let of_group = |records: &Dump| Cow::Owned(records.only(|key| self.group_of(key) == group));
        let Some(placed) = &disk.placed else { return GroupRecords::Held(of_group(disk)) };
        let home = self.homes[&placed.rules.digest][group];
        match placed.replicas.get(&home) {
            _ if home == PartitionId::UNPLACED => GroupRecords::Held(of_group(disk)),
            Some(replica) if replica.is_dropped => GroupRecords::Dropped(of_group(&replica.records)),
            Some(replica) => GroupRecords::Held(of_group(&replica.records)),
            None => GroupRecords::Absent,
        }
    }

    /// The records of a group on those of these disks that have a replica of it.
    fn held<'a>(
        &self,
        group: usize,
        disks: impl IntoIterator<Item = (&'a str, &'a Dump)>,
    ) -> impl Iterator<Item = (&'a str, Dump)> {
        disks
            .into_iter()
            .filter_map(move |(node, disk)| Some((node, self.view(group, node, disk).held()?.into_owned())))
    }

    fn replicas(&self, group: usize, disks: &BTreeMap<String, Dump>) -> BTreeMap<String, Dump> {
        let held = self.held(group, disks.iter().map(|(node, disk)| (node.as_str(), disk)));
        held.map(|(node, records)| (node.to_owned(), records)).collect()
    }

    /// See [`Oracle::invoked`].
    pub fn invoked(&mut self, at: Duration, op: OpId, node: &str, request: &Request) {
        if self.strangers.contains(node) || removes_rows(request) {
            return;
        }
        let key = key_operation(request).map(|(key, _)| key);
        let group = key.map_or(0, |key| self.group_of(key));
        if let Some(key) = key.filter(|_| self.has_rules()) {
            self.forwarding.asked(at, op, node, key, request);
        }
        self.groups[group].oracle.invoked(op, node, request);
    }

    /// A node has written a tombstone for a row of a collection, with a good reason.
    pub fn row_removed(&mut self, at: Duration, node: &str, key: Key, id: VersionId) {
        self.removals += 1;
        let (group, op) = (self.group_of(&key), OpId(u64::MAX - self.removals));
        let delete =
            Request::Delete { key, condition: Condition::None, ack: Ack::Local, timeout: Duration::ZERO };
        self.groups[group].oracle.invoked(op, node, &delete);
        self.judge_reply(at, group, op, &Reply::Written { id, acked: 1 });
    }

    /// A node has replaced an element by a marker. The referee judges that row from now on, and the oracle its convergence.
    pub fn element_dropped(&mut self, key: &Key) {
        let group = self.group_of(key);
        let oracle = &mut self.groups[group].oracle;
        oracle.unordered.insert(oracle.facts.key_number(key));
    }

    fn oracle_of(&mut self, op: OpId) -> &mut Oracle {
        let group = self.forwarding.key_of(op).map_or(0, |key| self.group_of(key));
        &mut self.groups[group].oracle
    }

    /// See [`Oracle::set_wall`].
    pub fn set_wall(&mut self, op: OpId, wall: WallTime) {
        self.oracle_of(op).set_wall(op, wall);
    }

    /// See [`Oracle::answered`].
    pub fn answered(&mut self, at: Duration, op: OpId, reply: &Reply) {
        match self.forwarding.key_of(op).map(|key| self.group_of(key)) {
            Some(group) => self.placed_key_answered(at, group, op, reply),
            None => self.judge_reply(at, 0, op, reply),
        }
    }

    /// Judges the reply of a replica.
    pub(super) fn judge_reply(&mut self, at: Duration, group: usize, op: OpId, reply: &Reply) {
        if self.were_rules_mixed {
            // Groups that had one home have the same GC watermarks.
            let latest = self.oracles().map(|oracle| oracle.latest_collectable).max();
            self.groups[group].oracle.latest_collectable = latest.unwrap_or_default();
        }
        self.groups[group].oracle.answered(at, op, reply);
    }

    /// See [`Oracle::lost`].
    pub fn lost(&mut self, op: OpId) {
        self.oracle_of(op).lost(op);
    }

    /// A replica of a node sends a message. See [`Oracle::sent`].
    pub fn sent(&mut self, at: Duration, from: &str, replica: PartitionId, message: &Message) {
        self.each_in(from, replica, |group| {
            group.confirmations.sent(from, message);
            group.oracle.sent(at, from, message);
        });
    }

    /// A replica of a node logs an event. See [`Oracle::logged`].
    pub fn logged(&mut self, at: Duration, node: &str, replica: PartitionId, event: &Event) {
        if event.name == "forgotten-returned" {
            // That member may bring writes of any partition.
            self.oracles().for_each(|oracle| oracle.facts.is_return_unsettled = true);
        }
        self.each_in(node, replica, |group| {
            group.confirmations.logged(node, event);
            group.oracle.logged(at, node, event);
        });
    }

    /// The disks begin with GC watermarks up to this time. Writes must be later, whatever their node's clock shows.
    pub(crate) fn collected_before_run(&mut self, until: WallTime) {
        self.oracles().for_each(|oracle| oracle.latest_collectable = oracle.latest_collectable.max(until.0));
    }

    /// See [`Oracle::may_outlive_delete`].
    pub(crate) fn may_outlive_delete(&mut self, key: &Key, has_resynced: bool) -> bool {
        let group = self.group_of(key);
        self.groups[group].oracle.may_outlive_delete(key, has_resynced)
    }

    /// A node has created a replica.
    pub fn gaining(&mut self, node: &str, replica: PartitionId) {
        self.each_in(node, replica, |group| group.holders.extend([node.to_owned()]));
    }

    /// A node begins to hand off a replica.
    pub fn losing(&mut self, node: &str, replica: PartitionId) {
        self.each_in(node, replica, |group| group.losing.extend([node.to_owned()]));
    }

    /// See [`Oracle::restarted`].
    pub fn restarted(&mut self, node: &str) {
        self.groups[0].oracle.restarted(node);
        self.oracles().for_each(|oracle| oracle.end_resync(node));
    }

    /// See [`Oracle::dumped`]. Returns whether the disk shows a drop that [`Groups::judge_drops`] has not seen yet.
    pub fn dumped(&mut self, at: Duration, node: &str, disk: &Dump) -> bool {
        let mut has_dropped = false;
        for number in 0..self.groups.len() {
            let view = self.view(number, node, disk);
            let group = &mut self.groups[number];
            match view {
                GroupRecords::Held(records) => {
                    group.holders.insert(node.to_owned());
                    group.oracle.dumped(at, node, &records);
                }
                GroupRecords::Dropped(_) => has_dropped |= group.holders.contains(node),
                GroupRecords::Absent => group.oracle.dumped(at, node, &Dump::new()),
                GroupRecords::Unknown => {}
            }
        }
        has_dropped
    }

    /// Learns of the deletes and expiring values on a disk. A node that has lost its last peer can garbage-collect a vote
    /// result or an unanswered write that no message has shown.
    pub(crate) fn observe_collectable(&mut self, at: Duration, node: &str, disk: &Dump) {
        if self.strangers.contains(node) {
            return;
        }
        let replicas = disk.placed.iter().flat_map(|placed| placed.replicas.values());
        for (key, versions) in replicas.map(|replica| &replica.records).chain([disk]).flatten() {
            for version in versions.iter().filter(|version| version.tombstone || version.expires_at.is_some())
            {
                let group = self.group_of(key);
                self.groups[group].oracle.version_stored(at, node, key, version);
            }
        }
    }

    /// Judges the replicas that a node has just dropped. Their rows are still on its `disk`.
    pub fn judge_drops(&mut self, at: Duration, node: &str, disk: &Dump, others: &[(&str, &Dump)]) {
        let is_splitting = |disk: &Dump| disk.placed.as_ref().is_some_and(|placed| placed.is_splitting);
        for number in 0..self.groups.len() {
            let GroupRecords::Dropped(records) = self.view(number, node, disk) else { continue };
            let copies: Vec<(&str, Dump)> = self.held(number, others.iter().copied()).collect();
            let Group { oracle, holders, losing, confirmations } = &mut self.groups[number];
            if !holders.remove(node) {
                continue;
            }
            if losing.remove(node) && !others.iter().any(|(_, other)| is_splitting(other)) {
                let copies: Vec<&Dump> = copies.iter().map(|(_, records)| records).collect();
                let sighting = Sighting { at, node: oracle.facts.node_number(node), site: Site::Dump };
                let judged = records.only(|key| !confirmations.is_outdated(node, key));
                oracle.report_findings(sighting, placed::judge_drop(&judged, &copies, &self.policies));
            }
            oracle.handed_off(at, node, &records, &copies);
            self.drops += 1;
        }
    }

    /// See [`Oracle::record_corrupted`].
    pub fn record_corrupted(&mut self, node: &str, key: &Key) {
        let group = self.group_of(key);
        self.corrupted = Some(group);
        self.groups[group].confirmations.corrupted(node, key);
        self.groups[group].oracle.record_corrupted(node, key);
    }

    /// See [`Oracle::record_lost`].
    pub(crate) fn record_lost(&mut self, key: &Key) {
        let group = self.group_of(key);
        self.groups[group].oracle.record_lost(key);
    }

    /// See [`Oracle::disk_replaced`].
    pub fn disk_replaced(&mut self, at: Duration, node: &str, disk: &Dump, others: &[(&str, Dump)]) {
        let corrupted = self.corrupted.take();
        for number in corrupted.map_or(0..self.groups.len(), |group| group..group + 1) {
            let records = self.view(number, node, disk).held();
            let others: Vec<_> =
                self.held(number, others.iter().map(|(other, disk)| (*other, disk))).collect();
            let Group { oracle, holders, losing, .. } = &mut self.groups[number];
            // A corrupt record excuses at most its own key, and `confirmations` decides that.
            if corrupted.is_none() {
                losing.clear();
            }
            holders.remove(node);
            holders.extend(records.is_some().then(|| node.to_owned()));
            oracle.disk_replaced(at, node, &records.unwrap_or_default(), &others);
        }
    }

    /// See [`Oracle::judge_collection`].
    pub fn judge_collection(
        &mut self,
        at: Duration,
        collection: &CollectedDots<'_>,
        member: &str,
        seen: &AccountedFor,
    ) {
        let CollectedDots { node, replica, dots } = *collection;
        self.each_in(node, replica, |group| group.oracle.judge_collection(at, node, dots, member, seen));
    }

    /// See [`Oracle::judge_phase`].
    pub fn judge_phase(&mut self, at: Duration, phase: Phase, running: &BTreeMap<String, Dump>) {
        for number in 0..self.groups.len() {
            let replicas = self.replicas(number, running);
            self.groups[number].oracle.judge_phase(at, phase, &replicas);
        }
    }

    /// Whether the replicas of each group hold the same records, apart from garbage collection.
    pub fn agree(&self, running: &BTreeMap<String, Dump>) -> bool {
        (0..self.groups.len()).all(|group| convergence::agree(&self.replicas(group, running)))
    }

    /// Whether the replicas of each group hold the same records, byte for byte.
    pub fn are_equal(&self, running: &BTreeMap<String, Dump>) -> bool {
        (0..self.groups.len()).all(|group| {
            let replicas = self.replicas(group, running);
            let mut rows = replicas.values().map(|records| &**records);
            rows.next().is_none_or(|first| rows.all(|other| other == first))
        })
    }

    /// The records that a node shows its clients: its own, and for other partitions those of a node that serves them.
    pub fn shown_by(&self, own: &Dump, running: &[&Dump]) -> Dump {
        let mut shown = own.only(|_| true);
        for partition in own.placed.iter().flat_map(|placed| placed.rules.placement.partitions()) {
            let replicas =
                [own].into_iter().chain(running.iter().copied()).filter_map(|disk| disk.replica(*partition));
            if let Some(replica) = replicas.into_iter().find(|replica| replica.is_serving) {
                shown.extend((*replica.records).clone());
            }
        }
        shown
    }

    /// See [`Oracle::quiet_began`].
    pub fn quiet_began(&mut self, at: Duration) {
        self.groups[0].oracle.quiet_began(at);
    }

    /// See [`Oracle::compared`].
    pub fn compared(&mut self, at: Duration, in_sync: bool) {
        self.groups[0].oracle.compared(at, in_sync);
    }

    /// See [`Oracle::may_await_sync_session`].
    pub(crate) fn may_await_sync_session(&self) -> bool {
        self.groups.iter().any(|group| group.oracle.may_await_sync_session())
    }

    /// See [`Oracle::converged_after`].
    pub fn converged_after(&self) -> Option<Duration> {
        self.groups[0].oracle.converged_after()
    }

    /// Whether any promise was violated.
    pub fn has_violations(&self) -> bool {
        self.groups.iter().any(|group| !group.oracle.violations().is_empty())
    }

    /// The first violations of all groups. Those that name no key name their partition.
    pub fn violations(&self) -> Vec<Violation> {
        let mut all = self.groups[0].oracle.violations().to_vec();
        for (group, partition) in self.groups[1..].iter().zip(self.rules.partitions()) {
            all.extend(group.oracle.violations().iter().cloned().map(|violation| match violation.key {
                None => Violation { text: format!("partition {partition}: {}", violation.text), ..violation },
                Some(_) => violation,
            }));
        }
        all.sort_by_key(|violation| violation.at);
        all.truncate(VIOLATIONS_MAX);
        all
    }

    /// See [`Oracle::counts`].
    pub fn counts(&self) -> BTreeMap<&'static str, u64> {
        let mut counts = BTreeMap::from([
            ("replicas_dropped", self.drops),
            ("requests_forwarded", self.forwarding.count()),
        ]);
        for (name, count) in self.groups.iter().flat_map(|group| group.oracle.counts()) {
            *counts.entry(name).or_default() += count;
        }
        counts
    }
}

/// A garbage collection of dots that no replica had collected before.
#[derive(Clone, Copy)]
pub(crate) struct CollectedDots<'a> {
    pub node: &'a str,
    pub replica: PartitionId,
    pub dots: &'a DotSet,
}
