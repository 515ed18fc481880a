//! The values that a row stands for, written a second time from docs/conflicts.md.

use std::collections::BTreeSet;

use bytes::Bytes;
use reknit::internals::model::{Causality, Dot, Policy, Version, WallTime};

use super::forks::EditGraph;
use super::ledger::{KeyLedger, is_lasting};

impl KeyLedger {
    /// The values of a row at some time, in the order of their bytes. `None` for a history with a conflict or a gap, and for
    /// increments that are concurrent with other changes.
    pub fn values(&self, policy: Policy, dots: &[Dot], at: WallTime) -> Option<Vec<Bytes>> {
        let row: Vec<&Version> = dots.iter().map(|dot| self.version(*dot)).collect();
        match policy {
            Policy::History(strategy) => EditGraph::of(&row)?.values(strategy),
            Policy::Lww | Policy::Counter if row.len() > 1 => Some(vec![self.sum(dots)?.to_string().into()]),
            _ => {
                let live =
                    row.iter().filter(|one| !one.tombstone && one.expires_at.is_none_or(|end| at < end));
                // Siblings with equal bytes and media types are one value.
                let contents = BTreeSet::from_iter(live.map(|one| (&one.value, &one.content_type)));
                Some(contents.into_iter().map(|(value, _)| value.clone()).collect())
            }
        }
    }

    /// The value of the first version, plus each increment that only the writers of the others knew.
    fn sum(&self, dots: &[Dot]) -> Option<i64> {
        let pasts: Vec<BTreeSet<Dot>> = dots.iter().map(|dot| self.past(*dot)).collect();
        let mut sum = number(&self.version(dots[0]).value)?;
        // A deadline or a delete may have ended an increment, and may have left the disks since.
        let ended = self.past_of_all(
            self.versions.keys().copied().filter(|dot| !is_lasting(self.version(*dot))).collect(),
        );
        let has_deadlines = self.versions.values().any(|known| known.version.expires_at.is_some());
        for dot in pasts.iter().flatten().collect::<BTreeSet<_>>() {
            if pasts.iter().all(|past| past.contains(dot)) {
                continue;
            }
            let known = &self.versions[dot];
            let is_timeless = known.base.dots.iter().chain([dot]).all(|dot| is_lasting(self.version(*dot)));
            // Joining a version that has passed a deadline can end the increments of another one.
            let has_joined_an_end = known.base.dots.len() > 1 && has_deadlines;
            // A write may have replaced an increment of a format before 4 without having seen it.
            let is_unseen_write =
                |other: &Dot| self.versions[other].added.is_none() && !self.past(*other).contains(dot);
            let may_be_replaced = matches!(known.version.causality, Causality::Counter(_))
                && pasts.iter().flatten().any(is_unseen_write);
            let may_be_gone = ended.contains(dot) || has_joined_an_end || may_be_replaced;
            let added = known.added.filter(|_| is_timeless && !may_be_gone)?;
            sum = sum.checked_add(if pasts[0].contains(dot) { 0 } else { added })?;
        }
        Some(sum)
    }

    /// A version with all on which it was built.
    pub fn past(&self, dot: Dot) -> BTreeSet<Dot> {
        self.past_of_all(vec![dot])
    }

    fn past_of_all(&self, mut open: Vec<Dot>) -> BTreeSet<Dot> {
        let mut past = BTreeSet::new();
        while let Some(dot) = open.pop() {
            if past.insert(dot) {
                open.extend(&self.versions[&dot].base.dots);
            }
        }
        past
    }
}

pub(super) fn number(value: &[u8]) -> Option<i64> {
    std::str::from_utf8(value).ok()?.parse().ok()
}
