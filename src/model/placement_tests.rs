use proptest::prelude::*;

use super::*;
use crate::model::{MemberPlacement, ReplicaState};

fn rule(prefix: &str, partitions: u16, replicas: Option<u8>, on: Option<&str>) -> PlacementRule {
    let on = on.map(|label| label.split_once('=').unwrap()).map(|(name, value)| (name.into(), value.into()));
    PlacementRule { prefix: prefix.into(), partitions, replicas, on }
}

fn candidate(name: &str, label: Option<&str>, capacity: u8) -> Candidate {
    let labels = label.map(|label| label.split_once('=').unwrap()).into_iter();
    let labels = labels.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    Candidate { id: NodeId::new(name).unwrap(), labels, capacity }
}

fn nodes(count: usize) -> Vec<Candidate> {
    (0..count).map(|number| candidate(&format!("n{number}"), None, 1)).collect()
}

#[test]
fn the_longest_prefix_places_a_key() {
    let placement =
        Placement::new([rule("", 4, Some(3), None), rule("site/berlin/", 1, None, Some("site=berlin"))])
            .unwrap();
    assert_eq!(placement.partitions().len(), 5);
    assert_eq!(placement.number_of_key(b"site/berlin/x"), Some(4));
    assert!(placement.number_of_key(b"site/paris/x").unwrap() < 4);
    assert_eq!(placement.below(b"site/berlin/"), (vec![placement.partitions()[4]], false));
    assert_eq!(placement.below(b"site/").0.len(), 5);
    assert_eq!(placement.below(b"other/").0.len(), 4);

    let sites = Placement::new([rule("site/", 2, Some(1), None)]).unwrap();
    assert_eq!(sites.partition_of(b"other"), PartitionId::UNPLACED);
    assert_eq!(sites.below(b"").0.len(), 2);
    assert!(sites.below(b"").1 && !sites.below(b"site/a").1);
    assert_eq!(sites.below(b"other"), (vec![], true));
}

#[test]
fn owners_need_the_label_and_are_spread_over_zones() {
    let placement =
        Placement::new([rule("", 16, Some(2), None), rule("b/", 1, None, Some("site=b"))]).unwrap();
    let candidates = [
        candidate("a", Some("zone=1"), 1),
        candidate("b", Some("zone=1"), 1),
        candidate("c", Some("zone=1"), 1),
        candidate("d", Some("zone=2"), 1),
        candidate("e", Some("site=b"), 1),
    ];
    for number in 0..16 {
        let owners = placement.owners(number, &candidates[..4]);
        assert_eq!(owners.len(), 2);
        assert!(owners.iter().any(|owner| owner.as_str() == "d"), "one in each zone: {owners:?}");
    }
    assert_eq!(placement.owners(16, &candidates), [NodeId::new("e").unwrap()]);
    assert!(placement.owners(16, &candidates[..4]).is_empty());
}

#[test]
fn a_new_node_takes_its_share_and_moves_nothing_else() {
    let placement = Placement::new([rule("", 256, Some(3), None)]).unwrap();
    let (before, after) = (nodes(6), nodes(7));
    let mut gained = 0;
    for number in 0..256 {
        let (old, new) = (placement.owners(number, &before), placement.owners(number, &after));
        let added: Vec<_> = new.iter().filter(|owner| !old.contains(owner)).collect();
        assert!(added.iter().all(|owner| owner.as_str() == "n6"));
        gained += added.len();
    }
    // A seventh of all replicas is 110.
    assert!((80..140).contains(&gained), "{gained}");
}

#[test]
fn capacity_decides_about_the_share() {
    let placement = Placement::new([rule("", 512, Some(1), None)]).unwrap();
    let candidates = [candidate("a", None, 3), candidate("b", None, 1), candidate("gone", None, 0)];
    let owned = (0..512).filter(|number| placement.owners(*number, &candidates)[0].as_str() == "a").count();
    assert!((350..420).contains(&owned), "{owned} of 512, three quarters are 384");
}

#[test]
fn invalid_rules_are_refused() {
    let error = |rules: Vec<PlacementRule>| Placement::new(rules).unwrap_err().to_string();
    assert_eq!(
        error(vec![rule("a/", 1, None, None), rule("a/", 2, None, None)]),
        "the prefix `a/` has two rules"
    );
    assert_eq!(error(vec![rule("", 3, None, None)]), "3 partitions: use a power of two, such as 64");
    assert_eq!(error(vec![rule("", 2048, None, None)]), "2048 partitions in all rules; the limit is 1024");
    assert_eq!(error(vec![rule("", 1, Some(0), None)]), "`replicas` must be at least 1");
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn replica_states_are_kept_apart(states in proptest::collection::vec(0_usize..3, 0..40)) {
        let all = [ReplicaState::Absent, ReplicaState::Filling, ReplicaState::Serving];
        let mut record = MemberPlacement::default();
        for (number, state) in states.iter().enumerate().rev() {
            record.set_replica(number, all[(*state + 1) % 3]);
            record.set_replica(number, all[*state]);
        }
        for (number, state) in states.iter().enumerate() {
            prop_assert_eq!(record.replica(number), all[*state]);
        }
        prop_assert_eq!(record.replica(states.len() + 4), ReplicaState::Absent);
    }

    #[test]
    fn the_order_of_members_does_not_matter(number in 0_usize..64, shift in 0_usize..9) {
        let placement = Placement::new([rule("", 64, Some(3), None)]).unwrap();
        let mut shifted = nodes(9);
        shifted.rotate_left(shift);
        prop_assert_eq!(placement.owners(number, &nodes(9)), placement.owners(number, &shifted));
    }
}

fn parsed(text: &str) -> Placement {
    let rules =
        text.split_whitespace().map(|rule| crate::model::placement_text::rule_with_tags(rule).unwrap());
    Placement::with_tags(rules.collect()).unwrap()
}

#[test]
fn a_rule_with_tags_hashes_the_same_part_of_a_key_as_redis_cluster() {
    let (plain, tagged) = (parsed("=1024"), parsed("=1024+tags"));
    let parts = [("a{b}c", "b"), ("{b}{c}", "b"), ("}{{b}}", "{b"), ("a{}{b}", "a{}{b}"), ("a{b", "a{b")];
    for (key, part) in parts {
        assert_eq!(tagged.number_of_key(key.as_bytes()), plain.number_of_key(part.as_bytes()), "{key}");
    }
    assert_ne!(plain.number_of_key(b"a{b}c"), plain.number_of_key(b"b"));
    assert_eq!(tagged.encode(), [0, 0, 0x84, 0]);
    assert_eq!(Placement::decode(&tagged.encode()), Some(tagged));
}

#[test]
fn tags_change_only_where_each_key_and_its_evidence_stay_in_a_part_of_their_partition() {
    let all = ["", "=1", "=4", "=4+tags", "=8+tags", "=4 a=4+tags", "=4+tags a=8", "=1 a=4+tags"];
    let mut changes = 0;
    for (old, new) in itertools::iproduct!(all.map(parsed), all.map(parsed)) {
        if old == new || new.check_refines(&old).is_err() {
            continue;
        }
        changes += 1;
        for key in (0..50).map(|number| format!("a{{{number}}}").into_bytes()) {
            let home = new.partition_of(&key);
            assert!(new.parts_of(&old, old.partition_of(&key)).contains(&home), "{old:?} {new:?}");
            assert!(new.has_hashes(home, xxh3_64(&key) as u16));
        }
    }
    assert_eq!(changes, 15);
}
