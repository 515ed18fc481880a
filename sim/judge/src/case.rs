//! One attempt to explain one read: which writes it may have seen, and which it must have.
//!
//! Clients do not see when a write reaches a node. So each question has a cautious answer in both directions, and the rules
//! complain only about answers that no delivery of the writes explains.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;

use crate::cluster::Cluster;
use crate::history::{Change, Outcome, Policy};
use crate::keys::{KeyFacts, Moment, Read, Write};
use crate::names::{Limit, LimitSet, Rule};
use crate::network::NEVER;

/// The number of latest writes of each kind that a read is compared with, unless it is final.
const RECENT_MAX: usize = 24;

/// A rule that an answer breaks, and how.
#[derive(Debug)]
pub(crate) struct Breach {
    pub rule: Rule,
    pub text: String,
}

pub(crate) type Ruling = Result<(), Breach>;

/// Everything that is known about a key.
pub(crate) struct Subject<'a> {
    pub cluster: &'a Cluster<'a>,
    pub key: &'a Bytes,
    pub facts: &'a KeyFacts,
    pub policy: Policy,
    pub placed_since: Duration,
    /// The time from which its cache may be full.
    pub full_since: Duration,
    /// Its reads, by their positions in the history.
    pub contexts: BTreeMap<usize, &'a Read>,
}

impl<'a> Subject<'a> {
    pub fn new(
        cluster: &'a Cluster<'a>,
        key: &'a Bytes,
        facts: &'a KeyFacts,
        full_since: Duration,
    ) -> Subject<'a> {
        let policy = cluster.policy_of(key);
        let reads = facts.reads.iter().filter(|_| policy == Policy::Siblings);
        let contexts = reads.map(|read| (read.at.operation, read)).collect();
        Subject { cluster, key, facts, policy, placed_since: cluster.placed_since(key), full_since, contexts }
    }
}

pub(crate) struct Case<'a> {
    pub subject: &'a Subject<'a>,
    pub cluster: &'a Cluster<'a>,
    pub read: &'a Read,
    allowed: LimitSet,
    /// The allowed limits that have applied.
    pub applied: Cell<LimitSet>,
    /// The number of writes that the rules may still look at. It keeps the cost of a history linear.
    pub steps: Cell<usize>,
}

impl<'a> Case<'a> {
    pub fn new(subject: &'a Subject<'a>, read: &'a Read, allowed: LimitSet, steps: usize) -> Case<'a> {
        Case {
            subject,
            cluster: subject.cluster,
            read,
            allowed,
            applied: Cell::default(),
            steps: Cell::new(steps),
        }
    }

    /// Whether a limit excuses this read, given that its documented condition `applies`.
    pub fn excuses(&self, limit: Limit, applies: impl FnOnce() -> bool) -> bool {
        let is_excused = self.allowed.contains(limit) && applies();
        if is_excused {
            self.applied.set(self.applied.get().with(limit));
        }
        is_excused
    }

    pub fn is_final(&self) -> bool {
        self.read.at.began >= self.cluster.settled
    }

    /// The writes that began before the end of the read, the latest first.
    pub fn earlier(&self, writes: &'a [Write]) -> impl Iterator<Item = &'a Write> {
        let end = writes.partition_point(|write| write.at.began <= self.read.at.ended);
        let has_steps = |_: &&Write| self.steps.replace(self.steps.get().saturating_sub(1)) > 0;
        writes[..end].iter().rev().take_while(has_steps)
    }

    /// The writes that can have had an effect on the answer, the latest first.
    pub fn possible(&self, writes: &'a [Write]) -> impl Iterator<Item = &'a Write> {
        self.earlier(writes).filter(|write| {
            let has_timed_out = matches!(write.outcome, Outcome::TimedOut(_));
            self.may_see(write, self.read.at) && (!has_timed_out || self.excuses(Limit::AckTimeout, || true))
        })
    }

    /// The writes that the answer must take into account, the latest first.
    pub fn owed(&self, writes: &'a [Write]) -> impl Iterator<Item = &'a Write> {
        let count = if self.is_final() { usize::MAX } else { RECENT_MAX };
        self.earlier(writes).take(count).filter(|write| self.is_owed(write))
    }

    /// Whether another node than the client's may have served an operation.
    pub fn is_placed(&self, at: Moment) -> bool {
        self.subject.placed_since <= at.ended
    }

    /// Whether a write can have reached an operation.
    pub fn may_see(&self, write: &Write, by: Moment) -> bool {
        if write.at.operation == by.operation {
            return write.at.step < by.step;
        }
        let arrival = self.cluster.network.earliest(write.at.node, write.at.began, by.node);
        // An operation without an end may have run at any node.
        arrival <= by.ended || by.ended == NEVER
    }

    /// Whether a write, or one that has replaced it, had certainly reached an operation.
    pub fn saw(&self, write: &Write, by: Moment) -> bool {
        if write.at.operation == by.operation {
            return write.at.step < by.step && write.is_acknowledged() && !self.may_have_lost(by);
        }
        let sightings = write.sightings.borrow();
        let is_own_reply = sightings.iter().any(|read| read.operation == by.operation && read.step < by.step);
        is_own_reply || !self.is_placed(by) && !self.may_have_lost(by) && self.holds(write, by.node, by.began)
    }

    /// Whether the node of an operation has lost the key while that went on.
    fn may_have_lost(&self, at: Moment) -> bool {
        self.cluster.nodes[at.node]
            .losses_of(self.subject.key)
            .any(|loss| (at.began..=at.ended).contains(&loss.at))
    }

    /// Whether a peer may have run this command on a collection for a node that was copying it, and has lost it by `at`.
    fn may_have_lost_borrowed(&self, read: Moment, at: Duration) -> bool {
        let mut losses = self.cluster.nodes.iter().flat_map(|life| life.losses_of(self.subject.key));
        !self.subject.facts.elements.is_empty() && losses.any(|loss| (read.began..=at).contains(&loss.at))
    }

    /// Whether the disk of a node certainly has a write at a time, or one that has replaced it.
    pub fn holds(&self, write: &Write, node: usize, at: Duration) -> bool {
        self.has_on_disk(write, node, at, true)
    }

    /// Like [`Case::holds`]. The answers of the node count as proof only if they `show_its_disk`.
    fn has_on_disk(&self, write: &Write, node: usize, at: Duration, show_its_disk: bool) -> bool {
        let life = &self.cluster.nodes[node];
        let loss = life.losses_of(self.subject.key).rfind(|loss| loss.at <= at);
        if let Some(backup) = loss.and_then(|loss| loss.backup.filter(|backup| *backup < loss.at))
            && self.has_on_disk(write, node, backup, show_its_disk)
        {
            return true;
        }
        let is_on_this_disk = |since: Duration| loss.is_none_or(|loss| loss.at < since);
        let was_sighted = |read: &Moment| {
            read.node == node
                && read.ended < at
                && is_on_this_disk(read.began)
                && !self.may_have_lost_borrowed(*read, at)
        };
        if show_its_disk
            && write.sightings.borrow().iter().any(|read| was_sighted(read) && !self.is_placed(*read))
        {
            return true;
        }
        let Moment { node: author, began, ended, .. } = write.at;
        let may_be_lost = || self.may_have_run_at_source(write) && self.may_have_lost_borrowed(write.at, at);
        if !write.is_acknowledged() || ended >= at || self.is_placed(write.at) || may_be_lost() {
            return false;
        }
        let is_everywhere = write.copies() >= self.cluster.size_at(ended) && life.has_started_by(ended);
        if node == author || is_everywhere {
            return is_on_this_disk(began);
        }
        let arrival = self.cluster.network.delivered(author, ended, node);
        let is_sent = !self.may_have_lost(Moment { ended: arrival, ..write.at });
        arrival < at && arrival < self.subject.placed_since && is_on_this_disk(began) && is_sent
    }

    /// Whether the read must return a write, or the effect of one that beats it.
    pub fn is_owed(&self, write: &Write) -> bool {
        let at = self.read.at;
        if self.saw(write, at) || self.is_own(write) {
            return !self.may_be_dropped(write);
        }
        if !write.is_acknowledged() || write.at.ended >= at.began {
            return false;
        }
        let is_excused = if self.must_inherit(write) {
            false
        } else if self.is_final() {
            self.excuses(loss_limit(write), || !self.survives(write, |_| true))
        } else if self.read.is_majority && self.is_confirmed(write) {
            self.excuses(Limit::MajorityLost, || self.may_miss_majority(write))
        } else {
            self.excuses(Limit::StaleRead, || true)
        };
        !is_excused && !self.may_be_dropped(write)
    }

    /// Whether a client of the read's node has made or read a write of a placed key before, and the cluster was calm since then.
    fn is_own(&self, write: &Write) -> bool {
        let at = self.read.at;
        let written = write.is_acknowledged().then_some(write.at);
        let sightings = write.sightings.borrow();
        let mut earlier =
            written.iter().chain(sightings.iter()).filter(|it| it.node == at.node && it.ended < at.began);
        let has_no_losses =
            || self.cluster.nodes.iter().all(|life| life.losses_of(self.subject.key).next().is_none());
        self.is_placed(at)
            && earlier.any(|since| self.cluster.was_calm(since.began, at.ended))
            && has_no_losses()
    }

    /// Whether a majority of the members has acknowledged a write.
    pub fn is_confirmed(&self, write: &Write) -> bool {
        let Outcome::Stored { copies, is_majority, .. } = write.outcome else { return false };
        is_majority
            || copies > 1 && 2 * copies > self.cluster.size_at(write.at.ended) && write.stamp().is_some()
    }

    /// Whether a member that may have had a write was lost or removed before the end of the read.
    fn may_miss_majority(&self, write: &Write) -> bool {
        let until = self.read.at.ended;
        let did_rules_differ = |at: Moment| self.cluster.did_rules_differ(self.subject.key, at.began);
        if self.cluster.were_separate(write.at.node, self.read.at.node, write.at.began)
            || did_rules_differ(write.at) && did_rules_differ(self.read.at)
        {
            return true;
        }
        self.cluster.nodes.iter().enumerate().any(|(node, life)| {
            let arrival = self.cluster.network.earliest(write.at.node, write.at.began, node);
            let is_lost = life.losses_of(self.subject.key).any(|loss| (arrival..=until).contains(&loss.at));
            // A node that is no member, or has forgotten its members, counts another majority than the others.
            let is_party = arrival <= until || node == self.read.at.node;
            is_lost || is_party && life.was_cast_out_by(until)
        })
    }

    /// Whether one of the final members that are `trusted` has certainly kept a write.
    fn survives(&self, write: &Write, trusted: impl Fn(usize) -> bool) -> bool {
        let nodes = || self.cluster.nodes.iter().enumerate();
        let stays_local = !self.is_placed(self.read.at)
            && !Case::may_be_forwarded(write)
            && !self.may_have_run_at_source(write);
        // A node that copies or repairs a collection lets a peer answer, and keeps no copy of that answer.
        let is_string = self.subject.facts.elements.is_empty();
        let holds =
            |node: usize| trusted(node) && self.has_on_disk(write, node, self.read.at.began, is_string);
        if stays_local && nodes().any(|(node, life)| life.is_final_member && holds(node)) {
            return true;
        }
        let mut lost_copies = 0;
        // Such a copy may have gone to a node that had the write already.
        let mut handed_copies = 0;
        for (node, life) in nodes() {
            let arrival = self.cluster.network.earliest(write.at.node, write.at.began, node);
            let losses = life.losses_of(self.subject.key).filter(|loss| loss.at >= arrival).count();
            let has_handed_over = life.handovers.last().is_some_and(|at| life.starts.last() < Some(at));
            handed_copies += life.handovers.iter().filter(|at| **at >= arrival).count();
            let is_gone = !life.is_final_member && !has_handed_over || !trusted(node);
            let was_running = life.starts.len() > life.stops.len() || life.stops.last() >= Some(&arrival);
            let count = losses + usize::from(is_gone && was_running && arrival < NEVER);
            // Replicas move, so one node can lose several copies of a placed key.
            lost_copies += if stays_local { count.min(1) } else { count };
        }
        let is_certain = stays_local || !self.is_placed(self.read.at);
        lost_copies == 0 || is_certain && write.copies() > lost_copies + handed_copies
    }

    /// Whether the only copy of a write may be at the keeper of a queue.
    fn may_be_forwarded(write: &Write) -> bool {
        write.copies() == 1 && write.at.is_routed
    }

    /// Whether a resync may have dropped a write, because only nodes that had missed a garbage collection had it.
    fn may_be_dropped(&self, write: &Write) -> bool {
        let until = self.read.at.ended;
        let is_insider = |node: usize| !self.cluster.nodes[node].was_outsider_by(until);
        let nodes = 0..self.cluster.nodes.len();
        if nodes.clone().all(is_insider) {
            return false;
        }
        let outsiders = nodes.clone().filter(|node| !is_insider(*node)).count();
        let is_inside = write.copies() > outsiders
            || !self.is_placed(write.at) && !write.at.is_routed && is_insider(write.at.node);
        let is_kept_inside = if self.is_final() { self.survives(write, is_insider) } else { is_inside };
        if is_kept_inside {
            return false;
        }
        let is_renewal = self.earlier(&self.subject.facts.renewals).any(|renewal| renewal.at == write.at);
        let may_be_author =
            |node: &usize| *node == write.at.node || write.at.is_routed || self.is_placed(write.at);
        let was_removed =
            |node: usize| self.cluster.nodes[node].removals.first().is_some_and(|at| *at <= until);
        self.excuses(Limit::RemovedRenewal, || {
            is_renewal && nodes.clone().filter(may_be_author).any(was_removed)
        }) || self.excuses(Limit::Orphaned, || self.may_have_ended_after(write))
            || self.excuses(Limit::OrphanedBelow3, || self.cluster.settings.has_old_deletes)
            || self.excuses(Limit::OrphanedWithoutEvidence, || self.cluster.settings.may_lack_evidence)
    }

    /// Whether the key, or one of its elements, may have been deleted or have expired with a later timestamp than that of a write.
    fn may_have_ended_after(&self, write: &Write) -> bool {
        let facts = self.subject.facts;
        let is_later = |other: &Write| other.at != write.at && other.stamps.1 >= write.stamps.0;
        let elements = facts.elements.values().flat_map(|elements| elements.values());
        let deletes = elements.chain([&facts.string]).map(|register| &register.deletes);
        let removals = deletes.chain(facts.trims.values()).chain([&facts.evictions]);
        let mut mortal = self.earlier(&facts.string.puts).chain(self.earlier(&facts.renewals));
        removals.flat_map(|writes| self.earlier(writes)).any(is_later)
            || mortal.any(|other| other.at != write.at && self.may_expire(other, self.read.at))
            || !facts.elements.is_empty() && self.earlier(&facts.string.puts).any(is_later)
    }

    /// Whether a limit lets a deleted or replaced value return.
    pub fn may_return(&self, value: &Write) -> bool {
        let until = self.read.at.ended;
        let lives = || self.cluster.nodes.iter();
        let is_since = |at: &Duration| (value.at.began..=until).contains(at);
        let is_imported = || lives().any(|life| life.imports.iter().any(is_since));
        let has_outsider = || lives().any(|life| life.was_outsider_by(until));
        let was_corrupt = || {
            lives()
                .flat_map(|life| life.losses_of(self.subject.key))
                .any(|loss| loss.key.is_some() && is_since(&loss.at))
        };
        self.excuses(Limit::KeptWithoutEvidence, || {
            let is_named = |key: &Option<Bytes>| key.as_ref().is_none_or(|key| key == self.subject.key);
            lives()
                .flat_map(|life| &life.kept_without_evidence)
                .any(|(at, key)| is_since(at) && is_named(key))
        }) || self.excuses(Limit::OldImport, || is_imported() && self.cluster.settings.may_lack_evidence)
            || self.excuses(Limit::CorruptCopy, || has_outsider() && was_corrupt())
    }

    /// A breach of the rule that a read breaks if it overlooks this write. `otherwise` is the rule of the policy.
    pub fn overlooked(&self, write: &Write, otherwise: Rule) -> Breach {
        let rule = if self.read.is_majority && self.is_confirmed(write) && !self.is_final() {
            Rule::MajorityRead
        } else if self.must_inherit(write) && !self.is_final() {
            Rule::NewNode
        } else if self.is_own(write) && !self.is_final() {
            Rule::OwnWrites
        } else if write.change == Change::Delete && otherwise == Rule::LastWriter {
            Rule::StaysDeleted
        } else {
            otherwise
        };
        Breach { rule, text: format!("in spite of {}", self.describe(write)) }
    }

    /// A write in words.
    pub fn describe(&self, write: &Write) -> String {
        let what = match &write.change {
            Change::Put(value, _) if value.is_empty() => "write".to_owned(),
            Change::Put(value, _) => format!("write of {}", quoted(value)),
            Change::Patch(offset, _) => format!("patch at byte {offset}"),
            Change::Delete => "delete".to_owned(),
            Change::Add(amount, _) => format!("increment by {amount}"),
            Change::Expire(_) => "change of the deadline".to_owned(),
        };
        format!(
            "{}'s {what} at {:.3} s",
            self.cluster.settings.nodes[write.at.node],
            write.at.began.as_secs_f64()
        )
    }
}

/// The limit that applies if all disks with a write are lost.
fn loss_limit(write: &Write) -> Limit {
    match write.change {
        Change::Delete => Limit::DeleteLost,
        Change::Add(..) => Limit::IncrementsLost,
        Change::Put(..) | Change::Patch(..) | Change::Expire(_) => Limit::DisksLost,
    }
}

/// The beginning of a value, for a report.
pub(crate) fn quoted(value: &[u8]) -> String {
    const BYTES_MAX: usize = 40;
    let rest = if value.len() > BYTES_MAX { "…" } else { "" };
    format!("`{}{rest}`", value[..value.len().min(BYTES_MAX)].escape_ascii())
}
