//! MAJ: a majority read returns the version that most members of its node's quorum held throughout, or a later one.
//!
//! A lost disk or a departure thus excuses only the writes that it has left on too few disks. The judge decides whether an
//! acknowledged write had to be on more.

use std::collections::BTreeMap;

use reknit::internals::model::{Ack, Causality, Key, Policy, Reply, Request, Stamp};

use super::ledger::{KeyLedger, is_lasting};
use super::members::KnownMembers;
use super::state::{MajorityRead, Referee, RequestName};
use crate::check::Finding;
use crate::check::promises::MAJ;

impl Referee {
    /// A request has reached a node. Returns what its answer is judged by, if it is a majority read.
    pub(super) fn majority_read(&self, request: &Request) -> Option<MajorityRead> {
        let Request::Read { key, asked: Ack::Majority, .. } = request else { return None };
        let ledger = self.keys.get(key).filter(|_| self.policies.of(key) == Policy::Lww)?;
        Some(MajorityRead { began: self.moment, held: ledger.latest_by_node(), confirmed: ledger.confirmed })
    }

    /// A node is about to reply. `members` reads from its disk who holds a key.
    pub(super) fn judge_majority(
        &mut self,
        node: usize,
        name: RequestName,
        reply: &Reply,
        members: impl FnOnce(&Key) -> Option<KnownMembers>,
    ) {
        let Some(open) = self.processes.get(&node).and_then(|process| process.open.get(&name)) else {
            return;
        };
        match (&open.request, reply, &open.majority) {
            (
                Request::Put { key, ack: Ack::Majority, .. }
                | Request::Delete { key, ack: Ack::Majority, .. },
                Reply::Written { id, .. },
                _,
            ) => {
                let ledger = self.keys.entry(key.clone()).or_default();
                ledger.confirmed = ledger.confirmed.max(Some(id.stamp));
            }
            (Request::Read { key, .. }, Reply::Value(found), Some(read)) => {
                let ledger = &self.keys[key];
                let owed = members(key).and_then(|members| self.held_by_majority(ledger, read, &members));
                let has_older = |stamp| read.held.values().any(|held| *held < stamp);
                let is_collected = |stamp| !ledger.lasts_from(stamp) && !has_older(stamp);
                self.shares.add(
                    "majority_reads",
                    read.confirmed <= owed || read.confirmed.is_some_and(is_collected),
                );
                let Some(owed) = owed else { return };
                let text = match found {
                    Some(found) if found.stamp < owed => format!("the write of {}", found.stamp),
                    None if ledger.lasts_from(owed) => "no value".to_owned(),
                    _ => return,
                };
                let text =
                    format!("a majority read returned {text}, although a majority held the write of {owed}");
                self.findings.push((node, Finding::of_key(MAJ, key, text)));
            }
            _ => {}
        }
    }

    /// The latest timestamp that more than half of the quorum had reached during the whole read.
    fn held_by_majority(
        &self,
        ledger: &KeyLedger,
        read: &MajorityRead,
        members: &KnownMembers,
    ) -> Option<Stamp> {
        // The value of increments has no single timestamp.
        let is_plain = ledger.versions.values().all(|known| known.version.causality == Causality::None);
        let now = ledger.latest_by_node();
        let holders = members.quorum.iter().filter_map(|id| self.numbers.get(id));
        let holders = holders.filter(|node| self.replaced_at.get(node) <= Some(&read.began));
        let mut stamps: Vec<Stamp> =
            holders.filter_map(|node| Some(*read.held.get(node)?.min(now.get(node)?))).collect();
        stamps.sort();
        let owed = stamps.into_iter().rev().nth(members.quorum.len() / 2);
        owed.filter(|_| is_plain && ledger.upset_at <= read.began)
    }
}

impl KeyLedger {
    fn latest_by_node(&self) -> BTreeMap<usize, Stamp> {
        let latest = self.disks.iter().filter_map(|(node, disk)| {
            let sound = disk.dots.iter().filter(|dot| disk.has_sound(**dot));
            Some((*node, sound.map(|dot| self.version(*dot).stamp).max()?))
        });
        latest.collect()
    }

    /// Whether all versions from this timestamp on are values without a deadline.
    pub(super) fn lasts_from(&self, stamp: Stamp) -> bool {
        self.versions.values().all(|known| known.version.stamp < stamp || is_lasting(&known.version))
    }
}
