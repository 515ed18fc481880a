//! The knowledge of the referee, and the faults that change it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};

use reknit::internals::model::{
    Condition, Dot, DotSet, Instant, Key, PartitionId, Placement, Policies, Request, Version, WallTime,
};

use super::collections::{CollectionCalls, HeldCollections, RowRemovals};
use super::ledger::{KeyLedger, RowMoment, is_lasting};
use super::loss_notes::Losses;
use super::shares::JudgedShares;
use crate::check::{Dump, Finding};

/// The referee of a run. The harness and all nodes report to it.
#[derive(Clone, Debug)]
pub(crate) struct SharedReferee(Arc<Mutex<Referee>>);

/// A reply that rests on a key without a row.
#[derive(Debug)]
pub(crate) struct Absence {
    pub node: usize,
    pub key: Key,
    /// Whether it is an increment or a conditional write, and not a read.
    pub is_write: bool,
    /// Whether the node could have waited for a peer, or could have waited longer.
    pub is_hasty: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Referee {
    /// The work of the last turn of each node.
    pub work: BTreeMap<usize, super::work::TurnWork>,
    pub(super) policies: Policies,
    pub(super) keys: BTreeMap<Key, KeyLedger>,
    /// The last process of each node that has run.
    pub(super) processes: BTreeMap<usize, WatchedProcess>,
    /// Counts the changes of rows and the faults.
    pub(super) moment: u64,
    /// The last moment at which a disk was replaced, or a member or a replica came or went.
    pub(super) upset_at: u64,
    /// By node, the last moment at which its disk was replaced.
    pub(super) replaced_at: BTreeMap<usize, u64>,
    /// No hybrid clock is later than this.
    pub(super) latest: WallTime,
    /// Each with its node. The harness takes them after each turn.
    pub findings: Vec<(usize, Finding)>,
    /// The harness takes these, and knows whom the node could ask.
    pub absences: Vec<Absence>,
    pub shares: JudgedShares,
    /// The rows that all nodes have written since the harness last looked.
    pub rows_written: usize,
    /// The nodes that have had a full disk since then.
    pub full_disks: BTreeSet<usize>,
    /// The nodes that have begun a resync.
    pub(super) resynced: BTreeSet<usize>,
    pub calls: CollectionCalls,
    pub(super) held: HeldCollections,
    pub removals: RowRemovals,
    pub losses: Losses,
}

#[derive(Debug, Default)]
pub(super) struct WatchedProcess {
    pub rules: Placement,
    pub open: BTreeMap<RequestName, OpenRequest>,
    /// Whether the first version on its disk came from a peer. `None` before that version.
    pub is_copy: Option<bool>,
    /// The open requests that it has sent to a peer. It runs one itself if that peer refuses it.
    pub forwarded: BTreeMap<RequestName, OpenRequest>,
    /// The versions that it has from a client, although other nodes know them.
    pub imported: BTreeSet<Dot>,
    /// The versions that the other nodes held at its start, each with its holder.
    pub backlog: Vec<(usize, Key, Dot)>,
    /// The moment of its start.
    pub began: u64,
    /// By replica, the dots that any handshake to this process has named.
    pub told: BTreeMap<PartitionId, DotSet>,
    /// The time since which it has run without a message.
    pub alone_since: Instant,
    pub last_turn: Instant,
    /// The latest time that its wall clock has shown, and the latest time of its start by that clock.
    pub clock: (WallTime, WallTime),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RequestName {
    Client(u64),
    Forwarded(u64),
}

#[derive(Debug)]
pub(super) struct OpenRequest {
    pub request: Request,
    pub began: Instant,
    /// The earliest time on the node's clock since then.
    pub wall: WallTime,
    /// One for each atomic step. Other requests have one part.
    pub parts: Vec<RequestPart>,
}

#[derive(Debug)]
pub(super) struct RequestPart {
    pub key: Key,
    pub condition: Condition,
    /// The part as a request of its own, if it writes.
    pub write: Option<Request>,
    /// All states of the row since the request arrived.
    pub rows: Vec<RowMoment>,
    /// Whether it wants an absent key, and met a collection when it arrived.
    pub meets_collection: bool,
}

impl SharedReferee {
    pub fn new(policies: Policies) -> SharedReferee {
        SharedReferee(Arc::new(Mutex::new(Referee { policies, ..Referee::default() })))
    }

    pub fn lock(&self) -> MutexGuard<'_, Referee> {
        self.0.lock().expect("no panic with the lock held")
    }
}

impl Referee {
    /// A process has opened its disk.
    pub(super) fn started(&mut self, node: usize, rules: Placement, disk: &Dump) {
        let before = self.processes.remove(&node);
        if before.as_ref().is_none_or(|before| before.rules != rules) {
            self.upset();
        }
        self.found(node, disk);
        let is_copy = before.and_then(|before| before.is_copy).filter(|_| !disk.seen.is_empty());
        let mut backlog = Vec::new();
        for (key, ledger) in &mut self.keys {
            let is_unplaced = rules.number_of_key(key.as_bytes()).is_none();
            let is_served = disk
                .replica(rules.partition_of(key.as_bytes()))
                .is_some_and(|it| it.is_serving && !it.records.seen.is_empty());
            for (peer, _) in
                self.processes.iter().filter(|(_, peer)| peer.rules == rules && (is_unplaced || is_served))
            {
                backlog.extend(ledger.dots(*peer).last().map(|dot| (*peer, key.clone(), *dot)));
            }
            if disk.seen.is_empty() && is_unplaced {
                let is_everywhere =
                    |dot: &Dot| self.processes.keys().all(|peer| ledger.dots(*peer) == [*dot]);
                let owed = ledger.versions.keys().copied().find(is_everywhere);
                ledger.disks.entry(node).or_default().owed =
                    owed.filter(|dot| is_lasting(ledger.version(*dot)));
            }
        }
        let began = self.moment;
        self.processes.insert(node, WatchedProcess { rules, is_copy, backlog, began, ..Default::default() });
    }

    /// A disk has this content after a crash. Its last turn may have become durable without any output.
    pub fn found(&mut self, node: usize, disk: &Dump) {
        let readable = disk.readable_parts();
        let disk = disk.with_partitions();
        let held = self.keys.iter().filter(|(_, ledger)| !ledger.dots(node).is_empty()).map(|(key, _)| key);
        for key in held.chain(disk.keys()).chain(readable.keys()).cloned().collect::<BTreeSet<Key>>() {
            let row = disk.get(&key).or(readable.get(&key)).map_or(&[][..], Vec::as_slice);
            self.found_row(node, &key, row);
            self.stored(node, &key, row);
        }
    }

    /// A node has changed a row.
    pub(super) fn stored(&mut self, node: usize, key: &Key, row: &[Version]) {
        self.held.row_changed(node, key);
        self.moment += 1;
        let ledger = self.keys.entry(key.clone()).or_default();
        let mut process = self.processes.get_mut(&node);
        if let (Some(process), Some(first)) = (&mut process, row.first())
            && process.rules.number_of_key(key.as_bytes()).is_none()
        {
            let is_from_peer =
                ledger.versions.contains_key(&first.dot) && !process.imported.contains(&first.dot);
            process.is_copy.get_or_insert(is_from_peer);
        }
        let is_copy = process.as_ref().is_some_and(|process| process.is_copy == Some(true));
        ledger.store(node, row, &ledger.moment(node, false), self.moment);
        self.latest = row.iter().map(|version| WallTime(version.stamp.millis)).fold(self.latest, Ord::max);
        let parts = process
            .into_iter()
            .flat_map(|process| process.open.values_mut())
            .flat_map(|open| &mut open.parts);
        parts.filter(|part| part.key == *key).for_each(|part| part.rows.push(ledger.moment(node, is_copy)));
    }

    /// The number of changes of rows and of faults so far.
    pub fn moment(&self) -> u64 {
        self.moment
    }

    /// Whether a version of a key has first reached a disk after this moment.
    pub fn is_written_since(&self, key: &Key, moment: u64) -> bool {
        self.keys.get(key).is_some_and(|ledger| ledger.versions.values().any(|known| known.born > moment))
    }

    /// A disk was wiped, restored or cloned.
    pub fn disk_replaced(&mut self, node: usize, disk: &Dump) {
        for ledger in self.keys.values_mut() {
            ledger.disks.remove(&node);
        }
        self.removals.hidden.remove(&node);
        self.held.disk_replaced(node);
        self.found(node, disk);
        self.upset();
        self.replaced_at.insert(node, self.moment);
    }

    pub fn resync_began(&mut self, node: usize) {
        self.resynced.insert(node);
    }

    /// Whether a node that has held a key has begun a resync.
    pub(super) fn was_resynced(&self, key: &Key) -> bool {
        self.keys.get(key).is_some_and(|ledger| ledger.disks.keys().any(|node| self.resynced.contains(node)))
    }

    /// A record was corrupted at a node that knows these members.
    pub fn corrupted(&mut self, node: usize, key: &Key, mut peers: BTreeSet<usize>) {
        self.moment += 1;
        let rules = |node: &usize| self.processes.get(node).map(|process| &process.rules);
        peers.retain(|peer| rules(peer) == rules(&node));
        self.keys.entry(key.clone()).or_default().corrupt(node, &peers, self.moment);
        // The tombstone of a removed element may have been the only one. Then a peer rightly brings the element back.
        let held = self.keys[key].dots(node);
        if let Some(hidden) = self.removals.hidden.get_mut(&node)
            && hidden.get(key).is_some_and(|row| row.iter().all(|old| !held.contains(&old.dot)))
        {
            hidden.remove(key);
        }
        self.held.row_upset(key);
    }

    /// A disk, a member or a replica has come or gone. A node that searches for a version may now ask the wrong peers.
    pub fn upset(&mut self) {
        self.member_met();
        for ledger in self.keys.values_mut() {
            ledger.disks.values_mut().for_each(|disk| disk.owed = None);
            if ledger.upset_at > 0 {
                ledger.versions.values_mut().for_each(|known| known.may_be_lost = true);
            }
        }
    }

    /// The members that a node knows have changed.
    pub fn member_met(&mut self) {
        self.moment += 1;
        self.upset_at = self.moment;
    }
}
