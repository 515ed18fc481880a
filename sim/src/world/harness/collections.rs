//! Connects the [model of collections](crate::referee::collections) with the calls and the phases of a run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::MemberState;

use super::Harness;
use super::progress::RunState;
use crate::calls::WorldDisks;
use crate::check::answers::CallAnswer;
use crate::check::promises::{ALIVE, NO_ROWS};
use crate::check::{Dump, Finding, Phase, Site};
use crate::referee::collections::{CallFaults, DiskView, Leftover, keys_of, kind_of, leftover};
use crate::scenario::calls::{CallKind, without_script};
use crate::scenario::{Scenario, Step};

/// Interval between two looks at the disks while sweeps go on.
const SWEEP_INTERVAL: Duration = Duration::from_secs(3);
/// A longer step of a wall clock is a leap.
const LEAP_MIN: Duration = Duration::from_secs(600);
/// The command that reads each type, and the words after its key.
const READS: [&[&str]; 5] =
    [&["HGETALL"], &["SMEMBERS"], &["ZRANGE", "0", "-1", "WITHSCORES"], &["LRANGE", "0", "-1"], &["XLEN"]];

/// A read of each collection that a scenario uses.
pub(super) fn reads_of(scenario: &Scenario) -> BTreeSet<Vec<String>> {
    let mut reads = BTreeSet::new();
    for timed in &scenario.timeline {
        let Step::Call { call, .. } = &timed.step else { continue };
        let CallKind::Redis(commands) = &call.kind else { continue };
        let commands = Vec::from_iter(commands.iter().map(|words| without_script(words)));
        for (kind, key) in commands.iter().filter_map(|words| kind_of(&words[0]).zip(keys_of(words).first()))
        {
            let mut read: Vec<String> = READS[kind as usize].iter().map(ToString::to_string).collect();
            read.insert(1, key.clone());
            reads.insert(read);
        }
    }
    reads
}

impl Harness {
    /// The store of a node is about to read its disk.
    pub(super) fn show_round(&self, at: Duration, node: usize, disks: &dyn WorldDisks) {
        disks.read(node, &mut |disk| {
            let (view, mut referee) = (DiskView::read(disk, self.now(node, at).wall)?, self.referee.lock());
            referee.work_began(node, view.millis, &view);
            referee.work_ended(node);
            Ok(())
        });
    }

    /// Shows the oracle each removal of a row as a delete.
    pub(super) fn report_removals(&mut self, at: Duration) {
        for key in std::mem::take(&mut self.referee.lock().removals.dropped) {
            self.oracle.element_dropped(&key);
            self.collections.last = at;
        }
        let removals = std::mem::take(&mut self.referee.lock().removals.new);
        for (node, key, id) in removals {
            self.oracle.row_removed(at, &self.nodes[node].name, key, id);
            self.collections.last = at;
            self.await_joined_versions(at, 1);
        }
    }

    /// Tells the referee which faults can have affected a call at this node that ends now.
    pub(super) fn show_faults(&self, at: Duration, node: usize, began: Duration) {
        let mut past = self.scenario.timeline.iter().take_while(|timed| timed.at <= at);
        let has_fault = past.any(|timed| !matches!(timed.step, Step::Call { .. } | Step::Placement(_)));
        let calls = &mut self.referee.lock().calls;
        calls.were_apart |=
            has_fault || self.links.counts.lost + self.links.counts.corrupted + self.links.counts.tail > 0;
        calls.pops.faults = if calls.were_apart { self.faults_since(began) } else { CallFaults::default() };
        calls.pops.client = node;
    }

    /// Judges what needs all calls of a run.
    pub(super) fn judge_ended_calls(&mut self, at: Duration) {
        let mut findings = self.histories.judge(&mut self.referee.lock().shares);
        findings.extend(self.referee.lock().undelivered());
        findings.into_iter().for_each(|finding| self.report(at, Site::Reply, None, finding));
    }

    /// Judges the answer to Redis commands. After all faults, an error is no answer.
    pub(super) fn judge_commands(
        &mut self,
        at: Duration,
        id: u64,
        answer: &CallAnswer,
        is_final: bool,
    ) -> Option<Finding> {
        let mut referee = self.referee.lock();
        // A lost message lets a node ask another replica for the keys that it does not hold.
        let may_change_replica = self.oracle.has_rules() && referee.calls.were_apart;
        let is_connected = |since| !may_change_replica && self.faults_since(since) == CallFaults::default();
        let was_connected = self.histories.began(id).is_some_and(is_connected);
        self.histories.call_ended(id, at, answer, was_connected);
        let failure = (is_final && answer.reply().is_none() && !referee.meets_lost_row(id))
            .then(|| Finding::new(ALIVE, format!("a read kept failing: {answer:?}")));
        referee.call_ended(id, answer.reply()).or(failure)
    }

    /// A replica without peers goes by its old time for an hour after a leap of its clock: see docs/design/deletes.md.
    fn may_doubt_clock(&self, node: usize, at: Duration) -> bool {
        let now = self.now(node, at);
        let steady = self.nodes[node].wall_at_start.after(now.mono.0);
        let may_be_alone = self.judged_nodes().len() == 1 || self.oracle.has_rules();
        may_be_alone && now.wall > steady.after(LEAP_MIN)
    }

    /// Puts the end of the quiet phase off until deleted histories, and deleted and expired collections, have left no rows.
    pub(super) fn awaits_sweeps(&mut self, at: Duration, records: &BTreeMap<usize, Dump>) -> bool {
        if !matches!(self.progress, RunState::InSync { phase: Phase::Quiet, .. }) {
            return false;
        }
        let unfinished =
            records.keys().find_map(|node| Some((*node, self.referee.lock().unfinished_removal(*node)?)));
        if let Some((node, key)) = unfinished {
            let finding = Finding::of_key(NO_ROWS, &key, "this removed element never got its tombstone");
            self.report(at, Site::Phase(Phase::Quiet), Some(node), finding);
        }
        // Sweeps and garbage collection wait for every member.
        let tables = &self.membership.tables;
        let mut members = tables.values().flat_map(|table| &table.others);
        // A node with seeds that has never met a member cannot know that it is alone.
        let has_peer = members.clone().next().is_some() || self.nodes.len() == 1;
        let is_whole =
            has_peer && members.all(|(id, it)| it.state > MemberState::Down || tables.contains_key(id));
        let left = records.iter().filter(|(node, _)| !self.may_doubt_clock(**node, at)).filter_map(
            |(node, disk)| {
                let millis = self.now(*node, at).wall.0;
                let history = self.referee.lock().deleted_history(*node, millis).map(Leftover::Garbage);
                Some((self.has_collections.then(|| leftover(disk, millis)).flatten().or(history)?, *node))
            },
        );
        match left.filter(|(left, _)| is_whole || *left == Leftover::Deadline).max() {
            Some(_) if self.may_collect(at) => {
                self.progress = RunState::InSync { phase: Phase::Quiet, until: at + SWEEP_INTERVAL };
                return true;
            }
            Some((Leftover::Garbage(key), node))
                if self.slowest_timing().tombstone_grace <= SWEEP_INTERVAL * 5 =>
            {
                self.report(
                    at,
                    Site::Phase(Phase::Quiet),
                    Some(node),
                    Finding::of_key(NO_ROWS, &key, "this row was never removed"),
                );
            }
            left if self.has_collections => {
                self.referee.lock().shares.add("leftovers", is_whole && left.is_none())
            }
            _ => {}
        }
        false
    }
}
