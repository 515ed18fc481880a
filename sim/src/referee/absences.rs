//! ABSENT: a node that is behind a near peer asks that peer before it acts on the absence of a key.

use std::time::Duration;

use reknit::internals::model::{Dot, Key, Policy};

use super::state::{Absence, Referee};

/// A request with the shortest time limit waits this long for a peer. After that, its node may give up.
pub(super) const PATIENCE_MIN: Duration = Duration::from_millis(400);

/// A peer that has held a lasting value of a key ever since the start of the node that calls it absent.
#[derive(Debug)]
pub(crate) struct Witness {
    pub peer: usize,
    pub dot: Dot,
    /// Whether a handshake has told the node of this dot.
    pub is_announced: bool,
}

impl Referee {
    /// The peers that would have refuted an absence.
    pub fn witnesses(&self, Absence { node, key, is_write, is_hasty }: &Absence) -> Vec<Witness> {
        let (Some(ledger), Some(process)) = (self.keys.get(key), self.processes.get(node)) else {
            return Vec::new();
        };
        // A resync and a move close the way to a peer for a while.
        let is_steady =
            self.upset_at <= process.began && !self.resynced.contains(node) && ledger.upset_at == 0;
        if !is_hasty || !is_steady || self.policies.of(key) != Policy::Lww {
            return Vec::new();
        }
        let told = process.told.get(&process.rules.partition_of(key.as_bytes()));
        let witness = |(peer, missed, dot): &(usize, Key, Dot)| {
            if missed != key || ledger.dots(*peer) != [*dot] || self.resynced.contains(peer) {
                return None;
            }
            let stamp = ledger.version(*dot).stamp;
            // The row of a write has changed by now.
            let is_missed = if *is_write { ledger.removed < Some(stamp) } else { ledger.misses(*node, *dot) };
            let is_announced = told.is_some_and(|dots| dots.contains(*dot));
            (is_missed && ledger.lasts_from(stamp)).then_some(Witness {
                peer: *peer,
                dot: *dot,
                is_announced,
            })
        };
        process.backlog.iter().filter_map(witness).collect()
    }
}
