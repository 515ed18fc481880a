//! Stores the versions of a first copy without a look at the disk. They arrive in key order, and mostly behind the last stored key.

use super::vacant_keys::VacantKeys;
use super::*;

/// After a shorter run of new keys, a search for the next stored key would cost more than it saves.
const RUN_MIN: usize = 8;

impl Replica {
    /// Merges entries as [`Replica::merge_all`] does, and faster if they are new keys in key order.
    pub(super) fn merge_sorted(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[Entry],
    ) -> Result<Vec<Merged>, StorageError> {
        // A key in quarantine has no record, but is not absent.
        let is_damaged = self.damage.has_quarantine || !self.damage.damaged.is_empty();
        if is_damaged || entries.len() < 2 || !entries.is_sorted_by_key(|entry| &entry.key) {
            return self.merge_all(now, store, entries);
        }
        let mut merged = vec![Merged::Won; self.append(now, store, entries)?];
        while let Some(of_key) = entries[merged.len()..].chunk_by(|one, next| one.key == next.key).next() {
            merged.extend(self.merge_all(now, store, of_key)?);
            if self.damage.has_quarantine {
                break;
            }
            self.merge.vacant = Some(VacantKeys::find(store, &of_key[0].key)?);
            let appended = self.append(now, store, &entries[merged.len()..])?;
            merged.resize(merged.len() + appended, Merged::Won);
            if appended < RUN_MIN {
                break;
            }
        }
        merged.extend(self.merge_all(now, store, &entries[merged.len()..])?);
        Ok(merged)
    }

    /// Stores the first entries, while they are plain new versions in the vacant range. Returns their number.
    fn append(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        entries: &[Entry],
    ) -> Result<usize, StorageError> {
        let Some(mut vacant) = self.merge.vacant.take() else { return Ok(0) };
        let mut row = Row::default();
        let mut appended = 0;
        for Entry { key, version } in entries {
            let is_twin = appended > 0 && entries[appended - 1].key == *key;
            if is_twin || !vacant.contains(key) || !self.is_plain_and_new(key, version) {
                break;
            }
            let is_boundary = self.chunks.key().is_boundary(key);
            // The chunk that begins here would take over later rows, which have to be read.
            if is_boundary && !vacant.is_last() {
                break;
            }
            self.clock.observe(version.stamp, now);
            self.mark(version.dot);
            row.versions.clear();
            row.versions.push(version.clone());
            self.put_row(store, key, &row, &[])?;
            self.chunks.append(key, &row.versions, is_boundary);
            appended += 1;
        }
        if let Some(last) = entries[..appended].last() {
            vacant.begin_after(&last.key);
            store.apply(std::mem::take(&mut self.merge.gathered))?;
        }
        self.merge.vacant = Some(vacant);
        Ok(appended)
    }

    /// Whether a merge into an absent record would just store this version.
    fn is_plain_and_new(&self, key: &Key, version: &Version) -> bool {
        let policy = self.policy(key);
        !policy.keeps_concurrent()
            && !cell::applies(policy, [version])
            && is_well_formed(version)
            && !self.dots.seen.contains(version.dot)
    }
}
