//! SEEN and READY: what a node says about its data as a whole is true of its disk.

use std::collections::BTreeSet;

use reknit::internals::model::{Dot, DotSet, Key, PartitionId, Policy};

use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::{ANSWER, READY, SEEN};

impl Referee {
    /// A replica ends a stream with these dots. It must hold each of these versions or a later one, or have removed it.
    pub(super) fn vouched(
        &mut self,
        node: usize,
        replica: PartitionId,
        seen: &DotSet,
        is_excused: impl Fn(&Key) -> bool,
        is_collected: impl Fn(Dot) -> bool,
    ) {
        let rules = &self.processes[&node].rules;
        // Retired origins have no ranges, and say nothing about late writes.
        let is_named = |dot: &Dot| dot.origin.generation() >= seen.retired().below && seen.contains(*dot);
        for (key, ledger) in self.keys.iter().filter(|(key, _)| rules.partition_of(key.as_bytes()) == replica)
        {
            let mut held = ledger.disks.values().flat_map(|disk| &disk.dots);
            // All members had a dot of a GC cut, so it stays seen while the node searches for a corrupt record.
            let is_corrupt = ledger.disks.get(&node).is_some_and(|disk| !disk.corrupt.is_empty());
            let is_false = |dot: &&Dot| {
                is_named(dot) && ledger.misses(node, **dot) && !(is_corrupt && is_collected(**dot))
            };
            if let Some(dot) = held.find(is_false).filter(|_| !is_excused(key)) {
                let text =
                    format!("told a peer that it has seen {dot}, but holds neither that nor a later version");
                self.findings.push((node, Finding::of_key(SEEN, key, text)));
            }
        }
    }

    /// A node passes a health check. It has been able to reach `peers` ever since its start.
    pub fn ready(&mut self, node: usize, peers: &BTreeSet<usize>) -> Option<Finding> {
        self.shares.add("health_checks", !peers.is_empty());
        let is_missed = |(peer, key, dot): &&(usize, Key, Dot)| {
            let ledger = &self.keys[key];
            peers.contains(peer)
                && ledger.disks.get(peer).is_some_and(|disk| disk.has_sound(*dot))
                && ledger.misses(node, *dot)
                && ledger.disks.get(&node).is_none_or(|disk| disk.corrupt.is_empty())
        };
        let (_, key, dot) = self.processes.get(&node)?.backlog.iter().find(is_missed)?;
        Some(Finding::of_key(
            READY,
            key,
            format!("is ready without {dot}, which a reachable peer had at its start"),
        ))
    }

    /// A node without a row has called a key absent. It has been able to reach all others, its `peers`, ever since its start.
    pub fn judge_absence(&self, node: usize, key: &Key, peers: &BTreeSet<usize>) -> Option<Finding> {
        let (ledger, backlog) = (self.keys.get(key)?, &self.processes.get(&node)?.backlog);
        let (_, _, dot) = backlog.iter().find(|(_, missed, _)| missed == key)?;
        let has_it =
            |peer: &usize| backlog.contains(&(*peer, key.clone(), *dot)) && ledger.dots(*peer) == [*dot];
        let is_known = !peers.is_empty() && peers.iter().all(has_it) && ledger.upset_at == 0;
        let is_shown = ledger.lasts_from(ledger.version(*dot).stamp) && self.policies.of(key) == Policy::Lww;
        let text = format!("took the key for absent, although all its peers had {dot} at its start");
        (is_known && is_shown && ledger.misses(node, *dot)).then(|| Finding::of_key(ANSWER, key, text))
    }
}
