use super::*;
use crate::model::{Address, MemberPlacement, Mode, NodeId, ProtocolRange};

/// A member with these digests of policies and partitions. The letter of its name gives its age.
fn member(name: char, policies: u64, partitions: Option<u64>, quorum: QuorumState) -> Member {
    Member {
        id: NodeId::new(&name.to_string()).unwrap(),
        address: Address::new("host:1").unwrap(),
        boot_count: 1,
        incarnation: 0,
        state: MemberState::Alive,
        joined: WallTime(name as u64),
        mode: Mode::Normal,
        down_ms: 0,
        origin: None,
        quorum,
        policies: policies ^ partitions.unwrap_or(0),
        protocol: ProtocolRange { min: 1, max: 1 },
        placement: partitions
            .map(|partitions| Box::new(MemberPlacement { partitions, ..Default::default() })),
    }
}

/// The names of the members that find that they differ.
fn differing(members: &[Member]) -> String {
    let differs = |me: &&Member| {
        let identity = Identity { quorum: me.quorum, ..Identity::first(me.id.clone(), me.joined) };
        difference(SharedSettings::of(me), &identity, members).is_some()
    };
    members.iter().filter(differs).map(|member| member.id.as_str()).collect()
}

#[test]
fn exactly_one_side_has_the_settings_of_the_cluster() {
    let old = |name, policies| member(name, policies, None, QuorumState::Counted(1));
    let new = |name, policies| member(name, policies, None, QuorumState::Outside);
    assert_eq!(differing(&[old('a', 1), old('b', 1)]), "");
    assert_eq!(differing(&[old('a', 2), old('b', 1), old('c', 1)]), "a");
    assert_eq!(differing(&[old('a', 1), old('b', 2)]), "b");
    assert_eq!(differing(&[new('a', 2), new('b', 2), old('c', 1)]), "ab");
    let gone = |name| Member { state: MemberState::Left, ..old(name, 2) };
    assert!(!differing(&[gone('a'), gone('b'), old('c', 1)]).contains('c'));
}

#[test]
fn a_difference_names_its_setting() {
    let of =
        |policies, partitions| SharedSettings::of(&member('a', policies, partitions, QuorumState::Outside));
    let cluster = of(1, Some(64));
    assert_eq!(cluster.difference(cluster), None);
    assert_eq!(of(2, Some(64)).difference(cluster), Some("other `policies`"));
    assert_eq!(of(1, Some(8)).difference(cluster), Some("other `placement` rules"));
    assert_eq!(of(1, None).difference(cluster), Some("no `placement` rules"));
    assert_eq!(of(2, Some(8)).difference(cluster), Some("other `placement` rules and `policies`"));
}

#[test]
fn only_a_restarted_member_with_the_same_policies_is_in_a_change_of_rules() {
    let counted = QuorumState::Counted(1);
    let is_change = |policies, quorum, boot_count| {
        let me = member('b', policies, Some(8), quorum);
        let identity = Identity { quorum, boot_count, ..Identity::first(me.id.clone(), me.joined) };
        let found = difference(SharedSettings::of(&me), &identity, &[member('a', 1, None, counted)]);
        found.unwrap().is_change_of_rules
    };
    assert!(is_change(1, counted, 2));
    assert!(!is_change(2, counted, 2) && !is_change(1, QuorumState::Outside, 2) && !is_change(1, counted, 1));
}

#[test]
fn a_node_whose_disk_has_other_partitions_is_told_that_going_back_needs_an_empty_one() {
    let model = member('a', 1, Some(8), QuorumState::Counted(1));
    let needs_empty_disk = |policies, partitions, is_early| {
        let own = SharedSettings::of(&member('b', policies, partitions, QuorumState::Outside));
        remedy(own, &model, is_early).contains("an empty `data_dir`")
    };
    for is_early in [true, false] {
        assert!(needs_empty_disk(1, Some(16), is_early));
        assert!(!needs_empty_disk(2, Some(8), is_early) && !needs_empty_disk(1, None, is_early));
    }
}
