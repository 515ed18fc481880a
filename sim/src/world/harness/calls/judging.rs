//! Gathers the facts by which [`crate::check::answers`] judges a call.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::StoreErrorKind;
use reknit::internals::model::{Key, PartitionId, Version};

use crate::calls::WorldDisks;
use crate::check::answers::plain;
use crate::check::answers::{AtomicGroup, CallAnswer, GuardedKey, JudgedCall, Shown};
use crate::check::census::{CallScope, Census};
use crate::check::promises::EXPECT;
use crate::check::version_text::ValueText;
use crate::check::{Finding, Site, refusals};
use crate::scenario::Step;
use crate::scenario::calls::{ApplyPart, CallKind, Guard, PartAction, StoreCall};
use crate::trace::{TraceDetail, TraceEvent};
use crate::world::Harness;
use crate::world::harness::nodes::NodePower;

/// A call without an answer.
pub(super) struct OpenCall {
    pub node: usize,
    pub call: StoreCall,
    /// Whether it is one of the checks at the end of the run.
    pub is_final: bool,
    /// `None` until the store has got it.
    pub start: Option<CallStart>,
}

/// Facts that outlive a call.
#[derive(Default)]
pub(super) struct CallFacts {
    /// Incremented whenever data may be lost or a node may lack it with good reason: a disk is replaced or damaged, a
    /// resync begins or ends, or a member comes or goes.
    epoch: u64,
    resyncing: BTreeSet<(usize, PartitionId)>,
    /// The replicas of partitions that copy or have copied, and do not serve yet. No client has read their values.
    gaining: BTreeSet<(usize, PartitionId)>,
    /// By node, the rows that all complete replicas had in this epoch while the node depended on them.
    owed: BTreeMap<usize, BTreeMap<Key, Vec<Version>>>,
    /// The time at which each replica last asked for a step of a stream.
    pulled_at: BTreeMap<(usize, PartitionId), Duration>,
    groups: Vec<EndedGroup>,
}

struct EndedGroup {
    group: AtomicGroup,
    node: usize,
    /// The epoch in which its call began.
    epoch: u64,
    /// Whether the node cannot carry out the steps any more.
    is_decided: bool,
}

/// The state of the cluster when a store got a call.
pub(super) struct CallStart {
    at: Duration,
    epoch: u64,
    /// The moment of the referee.
    moment: u64,
    scope: CallScope,
    census: Census,
    /// The rows that were owed to the node by then. A row that reaches all replicas later may be missing in the answer.
    owed: BTreeMap<Key, Vec<Version>>,
    guards: Vec<GuardedKey>,
    slowest_clock: u64,
    /// Number of atomic groups whose calls had ended.
    groups: usize,
}

impl Harness {
    /// Data may be lost from now on, or a node may lack it with good reason.
    pub(in crate::world::harness) fn disturb_calls(&mut self) {
        self.calls.facts.epoch += 1;
        self.calls.facts.owed.clear();
    }

    /// A node is about to start. A new one has no data, and a restart ends a resync.
    pub(in crate::world::harness) fn note_start_for_calls(&mut self, node: usize) {
        let was_resyncing = self.calls.facts.resyncing.iter().any(|(of, _)| *of == node);
        self.calls.facts.resyncing.retain(|(of, _)| *of != node);
        if was_resyncing || self.nodes[node].power != NodePower::Off {
            self.disturb_calls();
        }
    }

    /// A node logs an event.
    pub(in crate::world::harness) fn note_for_calls(
        &mut self,
        node: usize,
        replica: PartitionId,
        event: &str,
    ) {
        let gaining = &mut self.calls.facts.gaining;
        match event {
            "bootstrap-started" | "bootstrap-finished" if replica != PartitionId::UNPLACED => {
                gaining.insert((node, replica));
            }
            "partition-gained" | "partition-lost" => gaining.retain(|(of, _)| *of != node),
            _ => {}
        }
        match event {
            "resync" => drop(self.calls.facts.resyncing.insert((node, replica))),
            "resynced" | "resync-left" => drop(self.calls.facts.resyncing.remove(&(node, replica))),
            "member-left" | "member-forgotten" | "partition-gaining" | "partition-lost" => {}
            "bootstrap-finished" => return self.note_end_of_copy(node, replica),
            _ => return,
        }
        self.disturb_calls();
    }

    /// A replica asks for a step of a stream.
    pub(in crate::world::harness) fn note_pull(&mut self, at: Duration, node: usize, replica: PartitionId) {
        self.calls.facts.pulled_at.insert((node, replica), at);
    }

    /// A copy does not owe a key whose first write came after its last request: the last step may have been on its way.
    fn note_end_of_copy(&mut self, node: usize, replica: PartitionId) {
        let Some(&pulled_at) = self.calls.facts.pulled_at.get(&(node, replica)) else { return };
        let Some(mut owed) = self.calls.facts.owed.remove(&node) else { return };
        let (placement, timeline) = (self.placement_at(node), &self.scenario.timeline);
        owed.retain(|key, _| {
            let first = timeline.iter().find(|timed| leaves_value(&timed.step, key.as_bytes()).is_some());
            placement.partition_of(key.as_bytes()) != replica
                || first.is_none_or(|first| first.at <= pulled_at)
        });
        self.calls.facts.owed.insert(node, owed);
    }

    pub(super) fn note_start(&mut self, at: Duration, open: &OpenCall, disks: &dyn WorldDisks) -> CallStart {
        let scope = scope_of(&open.call.kind);
        let census = self.take_census(open.node, &scope, disks);
        if census.asks_others() && !census.is_seeking && self.calls.facts.resyncing.is_empty() {
            // The disk of a former member may keep a value that all others have deleted and garbage-collected.
            let is_permanent = |key: &Key| self.writes_of(key.as_bytes()).all(|is_lasting| is_lasting);
            let asked: Vec<&Key> =
                census.keys().into_iter().filter(|key| !census.is_local(key) && is_permanent(key)).collect();
            let rows =
                asked.into_iter().filter_map(|key| Some((key.clone(), census.owed_row(key)?.to_vec())));
            self.calls.facts.owed.entry(open.node).or_default().extend(rows);
        }
        let walls = (0..self.nodes.len()).map(|node| self.now(node, at).wall.0);
        let slowest_clock = match census.asks_others() {
            true => walls.min().unwrap_or_default(),
            false => self.now(open.node, at).wall.0,
        };
        let (epoch, groups) = (self.calls.facts.epoch, self.calls.facts.groups.len());
        // Only a census of all disks can tell whether the others still have them.
        let owed =
            self.calls.facts.owed.get(&open.node).filter(|_| census.has_others()).into_iter().flatten();
        let owed = owed
            .filter(|(key, _)| scope.contains(key))
            .map(|(key, row)| (key.clone(), row.clone()))
            .collect();
        let moment = self.referee.lock().moment();
        CallStart {
            at,
            epoch,
            moment,
            scope,
            census,
            owed,
            guards: self.guards(&open.call.kind),
            slowest_clock,
            groups,
        }
    }

    fn take_census(&self, node: usize, scope: &CallScope, disks: &dyn WorldDisks) -> Census {
        let mut census = Census { node, placement: self.placement_at(node), ..Census::default() };
        let add = |census: &mut Census, node| {
            disks.read(node, &mut |disk| census.add(node, disk, scope));
        };
        add(&mut census, node);
        if census.asks_others() || self.calls.facts.owed.contains_key(&node) {
            let is_other =
                |other: &usize| *other != node && self.nodes[*other].power != NodePower::NeverStarted;
            (0..self.nodes.len()).filter(is_other).for_each(|other| add(&mut census, other));
            let is_former = |other: &usize| {
                let other = &self.nodes[*other];
                other.power == NodePower::Left || other.is_removed && other.copy.is_none()
            };
            census.former = (0..self.nodes.len()).filter(is_other).filter(is_former).collect();
        }
        census
    }

    fn guards(&self, kind: &CallKind) -> Vec<GuardedKey> {
        let guard = |ApplyPart { key, guard, .. }: &ApplyPart| {
            let is_as_read = (*guard)? == Guard::AsRead;
            let tag = self.calls.memory.lock().tags.get(key).filter(|_| is_as_read).map(ToString::to_string);
            let is_permanent = self.writes_of(key).all(|is_lasting| is_lasting);
            let key = Key::new(key.clone()).ok()?;
            let has_had_elements = self.referee.lock().has_had_elements(&key);
            Some(GuardedKey { key, tag, is_permanent, has_had_elements })
        };
        operations_of(kind).iter().filter_map(guard).collect()
    }

    /// For each step of the run that may change a key, whether it leaves a value for good.
    fn writes_of<'a>(&'a self, wanted: &'a [u8]) -> impl Iterator<Item = bool> + 'a {
        self.scenario.timeline.iter().filter_map(move |timed| leaves_value(&timed.step, wanted))
    }

    /// Records and judges the answer to a call. Without `disks`, the node is off.
    pub(super) fn end_call(
        &mut self,
        at: Duration,
        id: u64,
        open: OpenCall,
        answer: &CallAnswer,
        disks: Option<&dyn WorldDisks>,
    ) {
        let (node, StoreCall { kind, expected }) = (open.node, &open.call);
        let word = answer.word(kind);
        self.record_answer(at, id, node, answer, &word);
        self.witness_answer(at, id, answer);
        self.refused_steps.answered(id, answer);
        self.judge_service(at, id, node, refusals::in_answer(answer));
        let mut finding = None;
        if let Some(start) = &open.start {
            finding = disks.and_then(|disks| self.judge_call(at, &open, start, answer, disks));
            self.note_group(&open, start.epoch, answer, disks.is_none());
        }
        if matches!(kind, CallKind::Redis(commands) if crate::scenario::calls::uses_item(commands))
            && word == "0"
        {
            finding = Some(Finding::new(
                crate::check::promises::QUEUE,
                "a worker got an item before the rest of its job",
            ));
        }
        if matches!(kind, CallKind::Redis(_)) && self.has_collections {
            let popped = self.calls.memory.lock().pops.remove(&id);
            let answer = popped.as_ref().unwrap_or(answer);
            self.show_faults(at, node, open.start.as_ref().map_or(at, |start| start.at));
            finding = self.judge_commands(at, id, answer, open.is_final).or(finding);
        }
        if matches!(kind, CallKind::Redis(commands) if commands[0][0] == "SENTINEL") {
            finding = finding.or(self.judge_referral(at, node, &plain(&word)));
        }
        let unmet = expected
            .as_ref()
            .filter(|expected| **expected != word && **expected != plain(&word))
            .map(|expected| {
                let reason = if let CallAnswer::Error { text, .. } = answer {
                    format!(": {text}")
                } else {
                    String::new()
                };
                let text = format!(
                    "expected {expected:?} from {}, but got {}{reason}",
                    kind.verb(),
                    ValueText(word.as_bytes())
                );
                Finding { code: EXPECT, key: kind.key().and_then(|key| Key::new(key.to_vec()).ok()), text }
            });
        for finding in finding.into_iter().chain(unmet) {
            self.report(at, Site::Reply, Some(node), finding);
        }
    }

    fn record_answer(&mut self, at: Duration, id: u64, node: usize, answer: &CallAnswer, word: &str) {
        let (status, text) = match answer {
            CallAnswer::Silence => return self.trace.record(at, Some(node), &TraceEvent::NoAnswer { id }),
            CallAnswer::Error { kind, text, .. } => (status_of(*kind), text.clone()),
            _ => (200, ValueText(word.as_bytes()).to_string()),
        };
        self.trace.record(at, Some(node), &TraceEvent::Answer { id, status, stamp: None, dot: None });
        self.trace.record_detail(at, Some(node), &TraceDetail::ReplyText { id, text: &text });
    }

    fn judge_call(
        &self,
        at: Duration,
        open: &OpenCall,
        start: &CallStart,
        answer: &CallAnswer,
        disks: &dyn WorldDisks,
    ) -> Option<Finding> {
        let facts = &self.calls.facts;
        let may_answer = |(node, _): &(usize, PartitionId)| *node == open.node || start.census.has_others();
        let is_calm =
            start.epoch == facts.epoch && (open.is_final || !facts.resyncing.iter().any(may_answer));
        let is_still_owed = |key| facts.owed.get(&open.node).is_some_and(|rows| rows.contains_key(key));
        let is_calm = is_calm && start.owed.keys().all(is_still_owed);
        let after = is_calm.then(|| self.take_census(open.node, &start.scope, disks));
        let during = self.scenario.timeline.iter().filter(|timed| (start.at..=at).contains(&timed.at));
        let mut steps = during.map(|timed| &timed.step);
        let is_clock_set = steps.any(|step| matches!(step, Step::Skew(..) | Step::Jump(..)));
        let mut written = BTreeSet::new();
        if let (CallAnswer::Keys(mirror), CallKind::Watch { .. }) = (answer, &open.call.kind) {
            let referee = self.referee.lock();
            written.extend(
                mirror.keys.keys().filter(|key| referee.is_written_since(key, start.moment)).cloned(),
            );
        }
        let call = JudgedCall {
            kind: &open.call.kind,
            scope: &start.scope,
            guards: &start.guards,
            policies: &self.policies,
            censuses: after.as_ref().map(|after| (&start.census, after)),
            owed: &start.owed,
            written: &written,
            slowest_clock: (!is_clock_set).then_some(start.slowest_clock),
            is_final: open.is_final,
        };
        if let CallAnswer::Keys(shown) = answer {
            let kind = if matches!(open.call.kind, CallKind::Read(_)) { "reads" } else { "listings" };
            self.referee.lock().shares.add(kind, call.knows_most_of(shown));
        }
        call.judge(answer).or_else(|| match (answer, &open.call.kind) {
            (CallAnswer::Keys(listing), CallKind::List { .. }) => self.judge_groups(open, start, listing),
            (CallAnswer::Done(reply), CallKind::Redis(_)) if reply.ends_with("PONG") => {
                self.judge_readiness(at, open.node)
            }
            _ => None,
        })
    }

    /// Notes the keys of an `apply` that no other step changes.
    fn note_group(&mut self, open: &OpenCall, epoch: u64, answer: &CallAnswer, has_crashed: bool) {
        let is_own = |one: &&ApplyPart| {
            matches!(one.action, PartAction::Put { ttl: None, .. }) && self.writes_of(&one.key).count() == 1
        };
        let own = operations_of(&open.call.kind).iter().filter(is_own);
        let keys: Vec<Key> = own.filter_map(|one| Key::new(one.key.clone()).ok()).collect();
        let is_written = match answer {
            CallAnswer::Done(_) => Some(true),
            CallAnswer::Silence | CallAnswer::Error { kind: StoreErrorKind::Unconfirmed, .. } => None,
            _ => Some(false),
        };
        if !keys.is_empty() {
            let (group, is_decided) = (AtomicGroup { keys, is_written }, has_crashed || is_written.is_some());
            self.calls.facts.groups.push(EndedGroup { group, node: open.node, epoch, is_decided });
        }
    }

    /// Other nodes receive the writes of a group one by one, and may lose some of them with a disk.
    fn judge_groups(&self, open: &OpenCall, start: &CallStart, listing: &Shown) -> Option<Finding> {
        let facts = &self.calls.facts;
        let is_due = |EndedGroup { group, node, epoch, is_decided }: &&EndedGroup| {
            let is_writer = *node == open.node && *is_decided && start.census.placement.is_empty();
            let has_all = *epoch == facts.epoch && facts.resyncing.is_empty() && (is_writer || open.is_final);
            group.keys.iter().all(|key| start.scope.contains(key))
                && (has_all || group.is_written == Some(false))
        };
        facts.groups[..start.groups].iter().filter(is_due).find_map(|ended| ended.group.judge(listing))
    }
}

/// Whether a step leaves a value of a key for good. `None` if it cannot change the key.
fn leaves_value(step: &Step, wanted: &[u8]) -> Option<bool> {
    match step {
        Step::Put { key, options, .. } if key == wanted => Some(options.ttl.is_none()),
        Step::Delete { key, .. } | Step::Change { key, .. } if key == wanted => Some(false),
        Step::Call { call, .. } => match &call.kind {
            CallKind::Purge(prefix) => wanted.starts_with(prefix).then_some(false),
            CallKind::Redis(commands) => {
                let is_wide = |name: &String| {
                    ["FLUSH", "EVAL", "SWAP"].iter().any(|start| name.to_uppercase().starts_with(start))
                };
                let may_write = |words: &Vec<String>| {
                    let names_keys = words.get(1).is_some_and(|script| script.contains("KEYS["));
                    words.first().is_some_and(is_wide) && !names_keys
                        || words.iter().any(|word| word.as_bytes() == wanted)
                };
                commands.iter().any(may_write).then_some(false)
            }
            CallKind::Increment(key, _) => (key == wanted).then_some(true),
            kind => {
                let is_write = |one: &&ApplyPart| one.key == wanted && one.action != PartAction::Check;
                let write = operations_of(kind).iter().find(is_write)?;
                Some(matches!(write.action, PartAction::Put { ttl: None, .. } | PartAction::Add(_)))
            }
        },
        _ => None,
    }
}

fn scope_of(kind: &CallKind) -> CallScope {
    match kind {
        CallKind::List { prefix, .. }
        | CallKind::Watch { prefix, .. }
        | CallKind::Purge(prefix)
        | CallKind::Export(prefix) => CallScope::Prefix(prefix.strip_prefix(b"/").unwrap_or(prefix).to_vec()),
        _ => {
            let keys = operations_of(kind).iter().map(|one| one.key.as_slice()).chain(kind.key());
            CallScope::Keys(keys.filter_map(|key| Key::new(key.to_vec()).ok()).collect())
        }
    }
}

fn operations_of(kind: &CallKind) -> &[ApplyPart] {
    if let CallKind::Apply(operations) = kind { operations } else { &[] }
}

/// The HTTP status for a kind of error.
fn status_of(kind: StoreErrorKind) -> u16 {
    match kind {
        StoreErrorKind::Invalid => 400,
        StoreErrorKind::ConditionFailed => 412,
        StoreErrorKind::Conflict => 409,
        StoreErrorKind::Unavailable => 503,
        StoreErrorKind::Unconfirmed => 504,
        _ => 500,
    }
}
