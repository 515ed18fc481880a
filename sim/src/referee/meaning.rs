//! The values that a row stands for, written a second time from docs/conflicts.md.

use std::collections::BTreeSet;

use bytes::Bytes;
use reknit::model::{Causality, Dot, Edit, EditKind, Policy, Version, WallTime};

use super::ledger::{KeyLedger, is_lasting};

impl KeyLedger {
    /// The values of a row at some time, in the order of their bytes. `None` for an open fork of a history, and for
    /// increments that are concurrent with other changes.
    pub fn values(&self, policy: Policy, dots: &[Dot], at: WallTime) -> Option<Vec<Bytes>> {
        let row: Vec<&Version> = dots.iter().map(|dot| self.version(*dot)).collect();
        match policy {
            Policy::History(_) if !row.is_empty() => replay(&row),
            Policy::Lww | Policy::Counter if row.len() > 1 => Some(vec![self.sum(dots)?.to_string().into()]),
            _ => {
                let live =
                    row.iter().filter(|one| !one.tombstone && one.expires_at.is_none_or(|end| at < end));
                let mut values: Vec<Bytes> = live.map(|one| one.value.clone()).collect();
                values.sort();
                Some(values)
            }
        }
    }

    /// The value of the first version, plus each increment that only the writers of the others knew.
    fn sum(&self, dots: &[Dot]) -> Option<i64> {
        let pasts: Vec<BTreeSet<Dot>> = dots.iter().map(|dot| self.past(*dot)).collect();
        let mut sum = number(&self.version(dots[0]).value)?;
        for dot in pasts.iter().flatten().collect::<BTreeSet<_>>() {
            if pasts.iter().all(|past| past.contains(dot)) {
                continue;
            }
            let known = &self.versions[dot];
            let is_timeless = known.base.dots.iter().chain([dot]).all(|dot| is_lasting(self.version(*dot)));
            let added = known.added.filter(|_| is_timeless)?;
            sum = sum.checked_add(if pasts[0].contains(dot) { 0 } else { added })?;
        }
        Some(sum)
    }

    /// A version with all on which it was built.
    pub fn past(&self, dot: Dot) -> BTreeSet<Dot> {
        let (mut past, mut open) = (BTreeSet::new(), vec![dot]);
        while let Some(dot) = open.pop() {
            if past.insert(dot) {
                open.extend(&self.versions[&dot].base.dots);
            }
        }
        past
    }
}

/// Applies the patches since the last full write or delete, if they form one line.
fn replay(row: &[&Version]) -> Option<Vec<Bytes>> {
    let edits = row.iter().map(|version| Some((*version, edit(version)?))).collect::<Option<Vec<_>>>()?;
    let parents: BTreeSet<Dot> =
        edits.iter().flat_map(|(_, edit)| &edit.parents).map(|parent| parent.dot).collect();
    let heads: Vec<_> = edits.iter().filter(|(version, _)| !parents.contains(&version.dot)).collect();
    let [mut at] = heads[..] else { return None };
    let mut patches = Vec::new();
    let mut value = loop {
        let (version, edit) = at;
        match edit.kind {
            EditKind::Full => break Some(version.value.to_vec()),
            EditKind::Delete => break None,
            EditKind::Patch { offset } => patches.push((offset as usize, &version.value)),
        }
        at = match edit.parents[..] {
            [] => break None,
            [parent] => edits.iter().find(|(version, _)| version.dot == parent.dot)?,
            _ => return None,
        };
    };
    for (offset, patch) in patches.into_iter().rev() {
        let (value, end) = (value.get_or_insert_default(), offset + patch.len());
        value.resize(value.len().max(end), 0);
        value[offset..end].copy_from_slice(patch);
    }
    Some(value.into_iter().map(Bytes::from).collect())
}

fn edit(version: &Version) -> Option<&Edit> {
    if let Causality::Transaction(edit) = &version.causality { Some(edit) } else { None }
}

pub(super) fn number(value: &[u8]) -> Option<i64> {
    std::str::from_utf8(value).ok()?.parse().ok()
}
