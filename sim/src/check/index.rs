//! IDX: a disk's log, which maps dots to keys, matches its records in both directions. So does the table of
//! value bodies that versions share.

use std::collections::BTreeSet;
use std::ops::Bound;

use reknit::internals::model::{Dot, Key, Origin};
use reknit::internals::storage::{Read, StorageError, Table, rows};

/// Compares the log of a store with its records. Ignores keys with a corrupt record.
pub fn judge(store: &(impl Read + ?Sized)) -> Option<String> {
    match difference(store) {
        Ok(difference) => difference,
        Err(error) => Some(format!("cannot read the log: {error}")),
    }
}

fn difference(store: &(impl Read + ?Sized)) -> Result<Option<String>, StorageError> {
    let (first, last) = (Dot { origin: Origin(0), seq: 0 }, Dot { origin: Origin(u64::MAX), seq: u64::MAX });
    let by_dot: BTreeSet<(Dot, Key)> = rows::dots(store, first, last, usize::MAX)?.into_iter().collect();
    let entries = rows::log_entries(store, 0, usize::MAX)?;
    if entries.last().is_some_and(|last| last.at > rows::ChangeLog::load(store).map_or(0, |log| log.end())) {
        return Ok(Some("the log has an entry behind its end".to_owned()));
    }
    let logged: BTreeSet<(Dot, Key)> = entries.into_iter().map(|entry| (entry.dot, entry.key)).collect();
    if let Some((dot, key)) = logged.symmetric_difference(&by_dot).next() {
        return Ok(Some(format!("{dot} of {key} stands in the log or in its index, and not in both")));
    }
    let mut held = BTreeSet::new();
    let mut corrupt = BTreeSet::new();
    let mut bodies = BTreeSet::new();
    for (key, record) in rows::records(store, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)? {
        if !record.is_sound() {
            corrupt.insert(key);
            continue;
        }
        bodies.extend(rows::places_of_bodies(&key, record.versions()));
        bodies.extend(rows::place_of_value(store, &key)?);
        held.extend(record.versions().iter().map(|version| (version.dot, key.clone())));
    }
    if let Some((dot, key)) = held.difference(&logged).next() {
        return Ok(Some(format!("the log lacks {dot}, which {key} holds")));
    }
    // The bodies of a corrupt record are unknown.
    let stored = store.scan(Table::Bodies, (Bound::Unbounded, Bound::Unbounded), usize::MAX, false)?;
    if corrupt.is_empty() && !stored.iter().map(|(place, _)| place).eq(&bodies) {
        return Ok(Some(format!("{} bodies are stored, but {} are referenced", stored.len(), bodies.len())));
    }
    let stray = logged.difference(&held).find(|(_, key)| !corrupt.contains(key));
    Ok(stray.map(|(dot, key)| format!("the log lists {dot} under {key}, which does not hold it")))
}

#[cfg(test)]
mod tests {
    use reknit::internals::model::{Row, Stamp, Version, WallTime};
    use reknit::internals::storage::memory::Memory;
    use reknit::internals::storage::{Batch, Storage};

    use super::*;

    fn version(seq: u64) -> Version {
        Version {
            stamp: Stamp { millis: 1_000, counter: 0 },
            dot: Dot { origin: Origin(10), seq },
            author_joined: WallTime(1),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: "text/plain".to_owned(),
            value: format!("v{seq}").into(),
        }
    }

    /// A store in which key `k` holds version 1, and whose log has these rows.
    fn store(logged: &[(u64, &str)]) -> Memory {
        let mut store = Memory::default();
        let (mut log, mut batch) = (rows::ChangeLog::default(), Batch::default());
        let key = Key::from_path("k").expect("a key");
        let row = Row::one(version(1));
        rows::put_row(&store, &mut log, &mut batch, &key, &row, &[]).expect("memory does not fail");
        log.save(&mut batch);
        for (place, (seq, key)) in (1_u64..).zip(logged) {
            let dot = rows::encode_dot(Dot { origin: Origin(10), seq: *seq });
            batch.put(Table::Dots, dot, place.to_be_bytes());
            batch.put(Table::Log, place.to_be_bytes(), [&dot[..], key.as_bytes()].concat());
        }
        batch.put(Table::Meta, "log-end", 9_u64.to_be_bytes());
        store.apply(batch).expect("memory does not fail");
        store
    }

    #[test]
    fn a_log_that_lists_exactly_the_held_versions_passes() {
        assert_eq!(judge(&store(&[(1, "k")])), None);
    }

    #[test]
    fn a_row_of_a_version_that_was_replaced_is_found() {
        let found = judge(&store(&[(1, "k"), (2, "k")])).expect("a stray row");
        assert!(found.contains("which does not hold it"), "{found}");
    }

    #[test]
    fn a_version_that_the_log_lists_under_another_key_is_found() {
        assert!(judge(&store(&[(1, "other")])).is_some());
    }
}
