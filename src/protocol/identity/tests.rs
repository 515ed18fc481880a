use uuid::Uuid;

use super::*;

fn cluster(number: u8, is_provisional: bool) -> ClusterCredentials {
    ClusterCredentials {
        id: Uuid::from_bytes([number; 16]),
        key: [number; 32],
        is_provisional,
        former: Vec::new(),
    }
}

#[test]
fn two_settled_clusters_never_join() {
    for dialed_by_me in [false, true] {
        assert_eq!(cluster(1, false).compare(&cluster(2, false), dialed_by_me), Comparison::Different);
    }
}

#[test]
fn both_sides_of_a_connection_agree_on_who_joins() {
    for (mine, theirs) in [(1, 2), (2, 1), (1, 1)] {
        for (is_new, are_new) in [(false, true), (true, false), (true, true), (false, false)] {
            let (mine, theirs) = (cluster(mine, is_new), cluster(theirs, are_new));
            let (client, server) = (mine.compare(&theirs, true), theirs.compare(&mine, false));

            let expected = match client {
                Comparison::Join => Comparison::PeerJoins,
                // The server refuses. It joins after it has opened a connection to a member.
                Comparison::PeerJoins if !is_new => Comparison::NotJoined,
                Comparison::PeerJoins => Comparison::Join,
                same_for_both => same_for_both,
            };
            assert_eq!(server, expected, "{mine:?} connects to {theirs:?}");
        }
    }
}

#[test]
fn the_rest_of_a_cluster_follows_a_node_that_has_joined_another_one() {
    let (left, right) = (cluster(1, false), cluster(2, false));
    let first = left.joined(&right);

    assert_eq!((first.id, &first.former), (right.id, &vec![left.id]));
    for dialed_by_me in [false, true] {
        assert_eq!(left.compare(&first, dialed_by_me), Comparison::Join);
        assert_eq!(first.compare(&left, dialed_by_me), Comparison::PeerJoins);
        assert_eq!(right.compare(&first, dialed_by_me), Comparison::Same);
    }

    // Both clusters may join each other at the same time.
    let second = right.joined(&left);
    assert_eq!(first.compare(&second, true), Comparison::Join);
    assert_eq!(second.compare(&first, false), Comparison::PeerJoins);
}

fn at(host: &str) -> Address {
    Address::new(&format!("{host}:1")).unwrap()
}

fn place(name: &str, host: &str, seeds: &[&str]) -> OwnPlace {
    OwnPlace::new(&NodeId::new(name).unwrap(), &at(host), &Vec::from_iter(seeds.iter().map(|seed| at(seed))))
}

fn new_node(name: &str, host: &str, seeds: &[&str]) -> Belonging {
    Belonging::found(place(name, host, seeds), [7; 32])
}

/// Whether a node joins an established shop that takes it for its hub.
fn joins_shop(node: &Belonging, seconds: u64) -> bool {
    let caller =
        Caller { cluster: &cluster(1, false), address: &at("shop"), expects: Some(&at("hub@centre")) };
    node.answer(&caller, Duration::from_secs(seconds)) == Comparison::Join
}

#[test]
fn only_a_new_disk_with_the_name_and_the_address_of_a_member_takes_its_place() {
    let moved = new_node("hub", "elsewhere", &[]).restarted(place("hub", "centre", &[]));
    let mut foreign = new_node("hub", "centre", &["other"]);
    foreign.connected(Comparison::Join, &cluster(2, false), &[&at("other")]);
    let upgraded = Belonging::stored(cluster(2, false), None).restarted(place("hub", "centre", &[]));

    assert!(joins_shop(&new_node("hub", "centre", &[]).restarted(place("hub", "centre", &[])), 0));
    for stranger in
        [new_node("copy", "centre", &[]), new_node("hub", "elsewhere", &[]), moved, foreign, upgraded]
    {
        assert!(!joins_shop(&stranger, 100), "{stranger:?}");
    }
}

#[test]
fn a_new_node_tries_its_own_seed_nodes_first() {
    let node = new_node("hub", "centre", &["other"]);
    assert_eq!([joins_shop(&node, 9), joins_shop(&node, 10)], [false, true]);
}

#[test]
fn a_seed_node_or_the_choice_of_an_operator_may_dial_in() {
    assert!(joins_shop(&new_node("renamed", "centre", &["shop"]), 0));
    assert!(joins_shop(&Belonging { wish: Some(at("shop")), ..new_node("renamed", "centre", &[]) }, 0));
}

#[test]
fn a_member_of_an_established_cluster_joins_no_stranger_at_another_seed_address() {
    let mut node = new_node("shop", "shop", &["centre", "gone"]);
    node.connected(Comparison::Join, &cluster(1, false), &[&at("centre")]);
    assert_eq!(node.shown_to(&at("gone")).compare(&cluster(2, false), true), Comparison::Different);
}

#[test]
fn a_node_is_a_stranger_to_the_source_of_its_identity_until_that_one_is_a_member() {
    let own = || place("shop", "shop", &["centre", "other"]);
    let (hub, mut node) = (NodeId::new("hub").unwrap(), Belonging::found(own(), [7; 32]));
    node.connected(Comparison::Join, &cluster(1, false), &[&at("centre")]);
    node.dialled(Comparison::Join, &at("centre"), &hub);
    let mut node = node.restarted(own());

    node.follow_members(|name| *name != hub);
    assert_eq!(["centre", "other"].map(|host| node.is_stranger_to(&at(host))), [true, false]);

    node.follow_members(|name| *name == hub);
    node.follow_members(|_| false);
    assert!(!node.is_stranger_to(&at("centre")));
}
