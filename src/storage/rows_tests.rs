use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;

use super::*;
use crate::model::{Address, Member, MemberState, Mode, NodeId, Origin, ProtocolRange};
use crate::storage::memory::Memory;
use crate::storage::{Storage, Table};

fn dots_() -> impl Strategy<Value = Dot> {
    (any::<u64>(), any::<u64>()).prop_map(|(origin, seq)| Dot { origin: Origin(origin), seq })
}

fn stamps() -> impl Strategy<Value = Stamp> {
    (any::<u64>(), any::<u16>()).prop_map(|(millis, counter)| Stamp { millis, counter })
}

fn keys() -> impl Strategy<Value = Key> {
    "[a-z]{1,4}(/[a-z]{1,4}){0,3}".prop_map(|text| Key::new(text.into_bytes()).expect("a normal form"))
}

fn names() -> impl Strategy<Value = NodeId> {
    "[a-z][a-z0-9-]{0,20}".prop_map(|name| NodeId::new(&name).expect("a name"))
}

fn versions() -> impl Strategy<Value = Version> {
    let rest = (any::<bool>(), option::of(any::<u64>()), "[ -~]{0,255}", vec(any::<u8>(), 0..300));
    let author = (any::<u64>(), crate::testing::arbitrary::causality());
    (stamps(), dots_(), author, any::<u16>(), option::of(dots_()), rest).prop_map(
        |(
            stamp,
            dot,
            (joined, causality),
            votes,
            vote_winner,
            (tombstone, expires_at, content_type, value),
        )| Version {
            stamp,
            dot,
            author_joined: WallTime(joined),
            causality,
            votes,
            vote_winner,
            tombstone,
            expires_at: expires_at.map(WallTime),
            content_type,
            value: value.into(),
        },
    )
}

/// The same versions with new dots, because two keys never share a dot.
fn apart(row: &Row) -> Row {
    let mut row = row.clone();
    row.versions.iter_mut().for_each(|version| version.dot.seq = version.dot.seq.wrapping_add(1 << 63));
    row.versions.sort_by_key(|version| version.dot);
    row
}

/// Versions of a history with few different values, some of which are large enough to be stored by their
/// hash.
fn transactions() -> impl Strategy<Value = Row> {
    let len = prop_oneof![Just(0_usize), Just(BODY_BYTES_MIN - 1), Just(BODY_BYTES_MIN), Just(300)];
    let edit = crate::testing::arbitrary::edit();
    let one = (versions(), edit, len, 0_u8..2).prop_map(|(version, edit, len, byte)| Version {
        causality: Causality::Transaction(Box::new(edit)),
        value: vec![byte; len].into(),
        tombstone: false,
        ..version
    });
    vec(one, 0..6).prop_map(row)
}

/// Rows of none, one and several versions.
fn rows_() -> impl Strategy<Value = Row> {
    vec(versions(), 0..4).prop_map(row)
}

fn row(mut versions: Vec<Version>) -> Row {
    versions.sort_by_key(|version| version.dot);
    versions.dedup_by_key(|version| version.dot);
    Row { versions }
}

fn members_() -> impl Strategy<Value = MemberRow> {
    let states = [
        MemberState::Alive,
        MemberState::Suspect,
        MemberState::Down,
        MemberState::Left,
        MemberState::Forgotten,
    ];
    let states = proptest::sample::select(states.to_vec());
    let modes = proptest::sample::select(vec![Mode::Normal, Mode::ReadOnly, Mode::Draining, Mode::Syncing]);
    let place = (names(), "[a-z]{1,10}:[1-9][0-9]{0,3}");
    let rest = (any::<u64>(), any::<(u16, u16)>(), any::<u64>(), any::<u64>());
    let fields = (any::<u64>(), any::<u32>(), states, any::<u64>(), modes, option::of(any::<u64>()));
    (place, fields, rest).prop_map(|((id, address), fields, (policies, (min, max), last_seen, away))| {
        let (boot_count, incarnation, state, joined, mode, origin) = fields;
        let member = Member {
            id,
            address: Address::new(&address).expect("an address"),
            boot_count,
            incarnation,
            state,
            joined: WallTime(joined),
            mode,
            down_ms: last_seen / 2,
            quorum: crate::model::QuorumState::Counted(last_seen),
            origin: origin.map(Origin),
            policies,
            protocol: ProtocolRange { min, max },
            placement: None,
        };
        MemberRow { member, last_seen: WallTime(last_seen), away: std::time::Duration::from_secs(away) }
    })
}

fn stored(batch: Batch) -> Memory {
    let mut store = Memory::default();
    store.apply(batch).expect("memory");
    store
}

/// A disk and its change log, for tests that write rows.
#[derive(Default)]
struct Disk {
    store: Memory,
    log: ChangeLog,
}

impl Disk {
    fn with(key: &Key, row: &Row) -> Disk {
        let mut disk = Disk::default();
        disk.put(key, row, &[]);
        disk
    }

    fn put(&mut self, key: &Key, row: &Row, before: &[Version]) {
        let mut batch = Batch::default();
        put_row(&self.store, &mut self.log, &mut batch, key, row, before).expect("memory");
        self.store.apply(batch).expect("memory");
    }

    fn quarantine(&mut self, key: &Key, record: Vec<u8>, dots: &[Dot]) -> Vec<Dot> {
        let mut batch = Batch::default();
        let lost =
            put_in_quarantine(&self.store, &mut self.log, &mut batch, key, record, dots).expect("memory");
        self.store.apply(batch).expect("memory");
        lost
    }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn a_record_reads_as_it_was_written(key in keys(), row in rows_()) {
        let store = Disk::with(&key, &row).store;

        let written = if row.versions.is_empty() { Record::Absent } else { Record::Row(row.clone()) };
        prop_assert_eq!(record(&store, &key).unwrap(), written);
        for dot in row.dots() {
            prop_assert_eq!(dots(&store, dot, dot, 2).unwrap(), vec![(dot, key.clone())]);
        }
    }

    #[test]
    fn a_history_reads_as_it_was_written_whatever_was_there_and_equal_bodies_lie_there_once(
        key in keys(), before in transactions(), after in transactions(), stays in vec(any::<bool>(), 6),
    ) {
        // The new record keeps some of the old versions.
        let kept = before.versions.iter().zip(&stays).filter(|(_, stays)| **stays).map(|(version, _)| version);
        let mut versions: Vec<Version> = kept.chain(&after.versions).cloned().collect();
        versions.sort_by_key(|version| version.dot);
        versions.dedup_by_key(|version| version.dot);
        let row = Row { versions };
        let other = Key::new([key.as_bytes(), b"x"].concat());

        let mut disk = Disk::with(&key, &before);
        other.iter().for_each(|other| disk.put(other, &apart(&before), &[]));
        disk.put(&key, &row, &before.versions);

        let written = if row.versions.is_empty() { Record::Absent } else { Record::Row(row.clone()) };
        prop_assert_eq!(record(&disk.store, &key).unwrap(), written);
        let bodies = |row: &Row| {
            let long = |version: &Version| {
                let body = version.value.to_vec();
                (body.len() >= BODY_BYTES_MIN).then_some(body)
            };
            let distinct: std::collections::BTreeSet<Vec<u8>> = row.versions.iter().filter_map(long).collect();
            if row.versions.len() > 1 { distinct.len() } else { 0 }
        };
        let beside = if other.is_ok() { bodies(&before) } else { 0 };
        prop_assert_eq!(disk.store.tables().rows(Table::Bodies).len(), bodies(&row) + beside);

        let dots: Vec<Dot> = row.dots().collect();
        let lost = disk.quarantine(&key, Vec::new(), &dots);
        let store = disk.store;
        if row.versions.len() > 1 {
            let versions = row.clone();
            prop_assert_eq!(record(&store, &key).unwrap(), Record::Row(versions), "a rotten index costs nothing");
            prop_assert!(lost.is_empty());
        } else {
            prop_assert_eq!(record(&store, &key).unwrap(), Record::Corrupt);
            prop_assert_eq!(lost, dots);
            prop_assert_eq!(store.tables().rows(Table::Bodies).len(), beside, "nothing is left of it");
        }
    }

    #[test]
    fn of_versions_that_lie_apart_only_those_are_lost_that_cannot_be_read(
        key in keys(),
        row in transactions(),
        place in any::<usize>(),
    ) {
        let mut disk = Disk::with(&key, &row);
        let all = disk.store.scan(Table::Versions, (Bound::Unbounded, Bound::Unbounded), 99, false).unwrap();
        prop_assume!(!all.is_empty());
        let (at, mut bytes) = all[place % all.len()].clone();
        let bit = place / all.len() % (bytes.len() * 8);
        bytes[bit / 8] ^= 1 << (bit % 8);
        let mut batch = Batch::default();
        batch.put(Table::Versions, at, bytes);
        disk.store.apply(batch).unwrap();
        prop_assert_eq!(record(&disk.store, &key).unwrap(), Record::Corrupt);

        let dots: Vec<Dot> = row.dots().collect();
        let lost = disk.quarantine(&key, vec![1, 2, 3], &dots);
        let store = disk.store;

        prop_assert_eq!(lost.len(), 1);
        let left = row.versions.iter().filter(|version| version.dot != lost[0]).cloned().collect();
        prop_assert_eq!(
            record(&store, &key).unwrap(),
            Record::Row(Row { versions: left })
        );
        prop_assert_eq!(quarantined_dots(&store, &key).unwrap(), lost);
    }

    #[test]
    fn a_version_with_a_flag_that_nobody_sets_is_none(key in keys(), version in crate::testing::arbitrary::version(), flag in 4_u32..8) {
        let mut body = vec![0; HEAD_BYTES];
        encode_version(&mut body, &version);
        body[HEAD_BYTES] |= 1 << flag;

        let bytes = seal(FORMAT_ONE_VERSION, &key, body);

        prop_assert_eq!(decode_record(&key, bytes.into()), Record::Corrupt);
    }

    #[test]
    fn a_flipped_bit_in_a_body_is_rot(key in keys(), row in transactions(), place in any::<usize>()) {
        let mut store = Disk::with(&key, &row).store;
        let all = store.scan(Table::Bodies, (Bound::Unbounded, Bound::Unbounded), 9, false).unwrap();
        if let Some((at, mut bytes)) = all.first().cloned() {
            let bit = place % (bytes.len() * 8);
            bytes[bit / 8] ^= 1 << (bit % 8);
            let mut batch = Batch::default();
            batch.put(Table::Bodies, at, bytes);
            store.apply(batch).unwrap();

            prop_assert_eq!(record(&store, &key).unwrap(), Record::Corrupt);
        }
    }

    #[test]
    fn a_flipped_bit_anywhere_in_a_record_is_rot(key in keys(), version in versions(), place in any::<usize>()) {
        let mut bytes = encode_record(&key, &version);
        let bit = place % (bytes.len() * 8);
        bytes[bit / 8] ^= 1 << (bit % 8);

        prop_assert_eq!(decode_record(&key, bytes.into()), Record::Corrupt);
    }

    #[test]
    fn a_flipped_bit_in_the_format_of_a_record_is_rot(key in keys(), version in versions(), bit in 0_u32..8) {
        let mut bytes = encode_record(&key, &version);
        bytes[0] ^= 1 << bit;

        prop_assert_eq!(decode_record(&key, bytes.into()), Record::Corrupt);
    }

    #[test]
    fn a_record_that_is_cut_short_or_grew_is_rot(
        key in keys(), version in versions(), place in any::<usize>(), more in any::<u8>()
    ) {
        let bytes = encode_record(&key, &version);
        let mut longer = bytes.clone();
        longer.push(more);

        let cut = &bytes[..place % bytes.len()];

        prop_assert_eq!(decode_record(&key, Bytes::copy_from_slice(cut)), Record::Corrupt);
        prop_assert_eq!(decode_record(&key, longer.into()), Record::Corrupt);
    }

    #[test]
    fn a_record_under_another_key_is_rot(key in keys(), other in keys(), version in versions()) {
        prop_assume!(key != other);
        let bytes = encode_record(&key, &version);

        prop_assert_eq!(decode_record(&other, bytes.into()), Record::Corrupt);
    }

    #[test]
    fn what_is_replaced_leaves_no_dot_behind(key in keys(), old in rows_(), new in rows_(), stays in any::<bool>()) {
        let mut new = new;
        if let Some(version) = old.versions.first().filter(|old| stays && new.version(old.dot).is_none()) {
            new.versions.push(version.clone());
            new.versions.sort_by_key(|version| version.dot);
        }
        let mut disk = Disk::with(&key, &old);
        disk.put(&key, &new, &old.versions);
        let store = disk.store;

        let (first, last) = ([0; 16], [255; 16]);
        let dot = |bytes: [u8; 16]| decode_dot(&bytes).expect("sixteen bytes");
        let held: Vec<Dot> = dots(&store, dot(first), dot(last), 9).unwrap().into_iter().map(|(dot, _)| dot).collect();
        prop_assert_eq!(held, new.dots().collect::<Vec<_>>());
        let entries = log_entries(&store, 0, usize::MAX).unwrap();
        prop_assert_eq!(entries.iter().map(|entry| entry.dot).collect::<BTreeSet<_>>(), new.dots().collect());
    }

    #[test]
    fn dots_sort_as_their_rows_do(a in dots_(), b in dots_()) {
        prop_assert_eq!(a.cmp(&b), encode_dot(a).cmp(&encode_dot(b)));
    }

    #[test]
    fn seen_members_and_identity_read_as_they_were_written(
        dots in crate::testing::arbitrary::wild_dot_set(),
        member in members_(),
        (id, boot_count, joined, high_water) in (names(), any::<u64>(), any::<u64>(), stamps()),
    ) {
        let identity_row = Identity { id, boot_count, joined: WallTime(joined), high_water, quorum: member.member.quorum };
        let mut batch = Batch::default();
        for origin in dots.origins() {
            put_runs(&mut batch, Table::Seen, origin, dots.runs(origin));
        }
        put_member(&mut batch, &member);
        put_identity(&mut batch, &identity_row);
        let store = stored(batch);

        prop_assert_eq!(dot_set(&store, Table::Seen).unwrap(), dots);
        prop_assert_eq!(members(&store).unwrap(), vec![member]);
        prop_assert_eq!(identity(&store).unwrap(), Some(identity_row));
    }

    #[test]
    fn rows_that_are_cut_short_are_damage_and_no_panic(member in members_(), cut in 0..30_usize) {
        let mut batch = Batch::default();
        put_member(&mut batch, &member);
        put_runs(&mut batch, Table::Seen, Origin(1), &[(1, 2)]);
        put_identity(&mut batch, &Identity {
            id: member.member.id, boot_count: 1, joined: WallTime(1), high_water: Stamp { millis: 1, counter: 0 },
            quorum: Default::default(),
        });
        let cut_rows = batch.iter().map(|mut change| {
            change.value = change.value.map(|value| &value[..cut.min(value.len() - 1)]);
            change
        });
        let store = stored(cut_rows.collect());

        // The last field is text, which may still be valid after it was cut. All fields before it have a fixed
        // length.
        if cut < 18 {
            prop_assert!(matches!(members(&store), Err(StorageError::Damaged(_))));
            prop_assert!(matches!(identity(&store), Err(StorageError::Damaged(_))));
        }
        // An empty value is a valid list without ranges.
        prop_assert_eq!(dot_set(&store, Table::Seen).is_ok(), cut == 0);
    }
}

#[test]
fn a_row_under_what_is_no_key_is_damage() {
    let mut batch = Batch::default();
    batch.put(Table::Records, "a//b", "anything");
    batch.put(Table::Dots, "short", "a");
    let store = stored(batch);

    let all = (Bound::Unbounded, Bound::Unbounded);
    let (first, last) = ([0; 16], [255; 16]);
    let dot = |bytes| decode_dot(bytes).expect("sixteen bytes");

    assert!(matches!(records(&store, all, 1, false), Err(StorageError::Damaged(_))));
    assert!(matches!(dots(&store, dot(&first), dot(&last), 1), Err(StorageError::Damaged(_))));
}

#[test]
fn an_intact_record_of_an_unknown_kind_is_an_error_and_not_corrupt() {
    let key = Key::from_path("k").unwrap();
    let header = |flags: u8, causality: u8| {
        [&[0; HEAD_BYTES][..], &[flags], &[1; 36], &[causality, 0, 0, 0, 0, 0]].concat()
    };
    let read = |record: Vec<u8>| {
        let mut tables = crate::storage::memory::Tables::default();
        tables.rows_mut(Table::Records).insert(key.as_bytes().to_vec(), record);
        super::record(&tables, &key)
    };
    assert!(matches!(read(seal(FORMAT_ONE_VERSION, &key, header(FLAG_CAUSALITY, 1))), Ok(Record::Row(_))));

    for (format, flags, causality) in
        [(9, 0, 0), (FORMAT_ONE_VERSION, 0x10, 0), (FORMAT_ONE_VERSION, FLAG_CAUSALITY, 10)]
    {
        let mut record = seal(format, &key, header(flags, causality));
        assert!(matches!(read(record.clone()), Err(StorageError::Format(_))), "{format} {flags} {causality}");
        record[1] ^= 1;
        assert_eq!(read(record).unwrap(), Record::Corrupt);
    }
}
