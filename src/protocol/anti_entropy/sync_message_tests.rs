//! Statements survive a round trip, and invalid bytes are rejected without harm.

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;

fn bound() -> impl Strategy<Value = Vec<u8>> {
    vec(prop_oneof![Just(b'a'), Just(b'b'), any::<u8>()], 0..12)
}

fn range() -> impl Strategy<Value = KeyRange> {
    (bound(), proptest::option::of(vec(any::<u8>(), 1..6))).prop_map(|(from, more)| {
        let to = more.map(|more| [from.as_slice(), more.as_slice()].concat());
        KeyRange { from, to }
    })
}

fn part() -> impl Strategy<Value = Statement> {
    let pieces = (proptest::collection::btree_set(bound(), 2..20), any::<bool>(), any::<u64>());
    prop_oneof![
        pieces.prop_map(|(bounds, is_last, fingerprint)| {
            let mut bounds = bounds.into_iter();
            let from = bounds.next().unwrap();
            let mut pieces: Vec<_> = bounds.map(|to| (Some(to), fingerprint)).collect();
            if is_last {
                pieces.push((None, fingerprint));
            }
            Statement::Pieces { from, pieces }
        }),
        (range(), vec(0..1_u64 << 48, 0..20))
            .prop_map(|(range, fingerprints)| Statement::Rows(range, fingerprints)),
        (range(), vec(0..1_u64 << 48, 0..20))
            .prop_map(|(range, fingerprints)| Statement::Want(range, fingerprints)),
    ]
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn statements_survive_a_round_trip(parts in vec(part(), 0..8)) {
        let mut writer = Writer::default();
        for part in &parts {
            writer.add(part);
        }

        prop_assert_eq!(read(&writer.into_bytes()), Some(parts));
    }

    #[test]
    fn arbitrary_bytes_never_panic(bytes in vec(any::<u8>(), 0..200)) {
        let _ = read(&bytes);
    }

    #[test]
    fn a_truncated_message_yields_a_prefix_of_its_statements(parts in vec(part(), 1..4), cut in any::<prop::sample::Index>()) {
        let mut writer = Writer::default();
        for part in &parts {
            writer.add(part);
        }
        let bytes = writer.into_bytes();
        let cut = cut.index(bytes.len());

        if let Some(read) = read(&bytes[..cut]) {
            prop_assert!(read.len() < parts.len() && read == parts[..read.len()]);
        }
    }
}
