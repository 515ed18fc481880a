//! Hearsay: the versions that a replica has learned of all at once, from a peer that had seen them all.
//!
//! A replica that catches up with two rivals in one go had neither before they met. It has no vote in their collision, and no
//! side in their fork. The peer may send it only the winner, so its rows cannot tell that.

use std::collections::VecDeque;

use crate::model::{Dot, DotSet};
use crate::storage::{Batch, Read, StorageError, rows};

/// Maximum number of catch-ups that a replica remembers. After that, it counts for a copied value that has not lost yet.
const CATCH_UPS_MAX: usize = 16;

/// The dots of the latest catch-ups, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct Hearsay {
    catch_ups: VecDeque<(u64, DotSet)>,
    /// The catch-ups from this number on are not stored yet.
    unsaved: u64,
}

impl Hearsay {
    pub(crate) fn load(store: &impl Read) -> Result<Hearsay, StorageError> {
        let mut catch_ups = rows::catch_ups::load(store)?;
        catch_ups.sort_by_key(|(number, _)| *number);
        let unsaved = catch_ups.last().map_or(0, |(number, _)| number.saturating_add(1));
        Ok(Hearsay { catch_ups: catch_ups.into(), unsaved })
    }

    /// A peer has seen these dots, which this replica lacked.
    pub(crate) fn add(&mut self, news: DotSet) {
        if news.count() < 2 || self.catch_ups.iter().any(|(_, known)| known.includes(&news)) {
            return;
        }
        self.push(news);
    }

    fn push(&mut self, news: DotSet) {
        let number = self.catch_ups.back().map_or(0, |(number, _)| number.saturating_add(1));
        self.catch_ups.push_back((number, news));
    }

    /// Forgets the oldest catch-ups beyond the limit. Up to half of all count as new instead, if they are needed.
    pub(crate) fn trim(&mut self, is_needed: impl Fn(&DotSet) -> bool) {
        let mut kept = 0;
        while self.catch_ups.len() > CATCH_UPS_MAX {
            let (_, oldest) = self.catch_ups.pop_front().expect("it is not empty");
            if kept < CATCH_UPS_MAX / 2 && is_needed(&oldest) {
                self.push(oldest);
                kept += 1;
            }
        }
    }

    /// Whether this replica has learned of a version in a catch-up.
    pub(crate) fn has(&self, dot: Dot) -> bool {
        self.catch_ups.iter().any(|(_, news)| news.contains(dot))
    }

    /// Whether this replica has learned of `first` only together with its rival.
    pub(crate) fn has_both(&self, first: Dot, rival: Dot) -> bool {
        first != rival && self.catch_ups.iter().any(|(_, news)| news.contains(first) && news.contains(rival))
    }

    pub(crate) fn save(&mut self, batch: &mut Batch) {
        for (number, news) in &self.catch_ups {
            if *number >= self.unsaved {
                rows::catch_ups::put(batch, (number % CATCH_UPS_MAX as u64) as u8, *number, news);
                self.unsaved = number.saturating_add(1);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Origin;
    use crate::storage::Storage;
    use crate::storage::memory::Memory;

    #[test]
    fn the_latest_catch_ups_outlive_a_restart_and_stay_apart() {
        let dot = |origin, seq| Dot { origin: Origin(origin), seq };
        let (mut store, mut hearsay) = (Memory::default(), Hearsay::default());
        hearsay.add(DotSet::from_iter([dot(3, 1), dot(4, 1)]));
        for seq in 1..=CATCH_UPS_MAX as u64 + 1 {
            hearsay.add(DotSet::from_iter([dot(1, seq), dot(2, seq)]));
            hearsay.trim(|news| news.contains(dot(3, 1)));
            let mut batch = Batch::default();
            hearsay.save(&mut batch);
            store.apply(batch).unwrap();
            hearsay = Hearsay::load(&store).unwrap();
        }

        assert!(hearsay.has_both(dot(1, 3), dot(2, 3)) && hearsay.has_both(dot(2, 17), dot(1, 17)));
        assert!(!hearsay.has_both(dot(1, 2), dot(2, 2)), "the oldest have made room");
        assert!(hearsay.has_both(dot(3, 1), dot(4, 1)), "but not one that is needed");
        assert!(!hearsay.has_both(dot(1, 3), dot(2, 4)), "it had the one before it heard of the other");
    }
}
