//! Situations that broke other membership protocols, each run with many seeds.
//!
//! A scenario panics if the protocol fails. All of them are tests, and `sim mutants` uses them to find known
//! bugs.

use std::time::Duration;

use reknit::internals::model::{MemberState, ProtocolRange};
use reknit::internals::protocol::timing::Timing;

use super::world::{MemberSetup, MembershipWorld, address, id, network, setups};

const fn s(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// A member with these seed nodes.
fn setup(name: &str, seeds: &[&str]) -> MemberSetup {
    MemberSetup::new(name, seeds.iter().map(|seed| address(seed)).collect())
}

fn world(setups: Vec<MemberSetup>, seed: u64) -> MembershipWorld {
    MembershipWorld::new(setups, &network(0.0), Timing::default(), seed)
}

/// Runs until all tables agree. Returns whether that happened in time.
fn agrees_within(world: &mut MembershipWorld, time: Duration) -> bool {
    let until = world.at + time;
    world.run_until(until, MembershipWorld::agrees)
}

fn dead_duplicate_and_own_seed_addresses_do_no_harm(seed: u64) {
    let all = ["nobody", "a", "a", "b", "dead"];
    let mut world = world(vec![setup("a", &all), setup("b", &all), setup("dead", &[])], seed);

    world.start(0);
    world.start(1);

    assert!(agrees_within(&mut world, s(3)), "seed {seed}");
    world.run(s(60));
    assert_eq!(world.logged("member-down") + world.logged("name-conflict"), 0, "seed {seed}");
}

fn a_seed_node_that_starts_late_is_found(seed: u64) {
    let mut world = world(vec![setup("a", &["late"]), setup("late", &[])], seed);
    world.start(0);
    world.run(s(600));

    world.start(1);

    assert!(agrees_within(&mut world, s(35)), "seed {seed}");
}

fn two_clusters_merge_after_one_join_command(seed: u64) {
    let nodes = ["a", "b", "c"].map(|name| setup(name, &["a"]));
    let others = ["d", "e", "f"].map(|name| setup(name, &["d"]));
    let mut world = world([nodes, others].concat(), seed);
    (0..6).for_each(|node| world.start(node));
    world.run(s(10));
    assert!(!world.agrees());

    world.with(1, |table, now, _| table.join(now, address("e")));

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn two_clusters_with_a_common_seed_node_merge_after_a_partition(seed: u64) {
    let nodes = [setup("a", &[]), setup("b", &["a", "d"]), setup("c", &[]), setup("d", &["c"])];
    let mut world = world(nodes.to_vec(), seed);
    world.links.partition(&[vec![0, 1], vec![2, 3]]);
    (0..4).for_each(|node| world.start(node));
    world.run(s(120));
    assert!(!world.agrees());

    world.links.heal();

    assert!(agrees_within(&mut world, s(35)), "seed {seed}");
}

fn ten_nodes_can_join_in_the_same_millisecond(seed: u64) {
    let mut world = world(setups(11), seed);
    world.start(0);
    world.run(s(1));

    (1..11).for_each(|node| world.start(node));

    assert!(agrees_within(&mut world, s(3)), "seed {seed}");
    world.run(s(60));
    assert_eq!(world.logged("member-suspect") + world.logged("member-down"), 0, "seed {seed}");
}

fn ten_nodes_that_start_together_form_one_cluster(seed: u64) {
    let mut world = world(setups(10), seed);

    (0..10).for_each(|node| world.start(node));

    assert!(agrees_within(&mut world, s(4)), "seed {seed}");
}

fn a_second_node_with_the_same_name_is_refused_and_told_why(seed: u64) {
    let impostor = MemberSetup { address: address("elsewhere"), ..setup("b", &["a"]) };
    let mut world = world(vec![setup("a", &["b"]), setup("b", &["a"]), impostor], seed);
    world.start(0);
    world.start(1);
    world.run(s(5));

    world.start(2);
    world.run(s(300));

    let held = world.table(0).and_then(|table| table.address(&id("b"))).cloned();
    assert_eq!(held, Some(address("b")), "seed {seed}");
    assert_eq!(world.logged("member-moved"), 0, "the name does not flap (seed {seed})");
    let told =
        |node, name| world.log.iter().filter(|(_, at, event)| *at == node && event.name == name).count();
    assert!(told(0, "name-conflict") <= 2, "seed {seed}: {:?}", world.log);
    assert!(
        (1..=3).contains(&(told(2, "refused") + told(2, "name-conflict"))),
        "seed {seed}: {:?}",
        world.log
    );
    assert!(agree(&world, &[0, 1]), "seed {seed}");
}

/// Whether these nodes consider each other alive.
fn agree(world: &MembershipWorld, nodes: &[usize]) -> bool {
    let name = |node: usize| world.table(node).map(|table| table.me().id.clone()).expect("it runs");
    let knows = |node: usize, other: usize| world.state(node, &name(other)) == Some(MemberState::Alive);
    nodes.iter().all(|&node| nodes.iter().all(|&other| node == other || knows(node, other)))
}

fn an_address_can_be_reused_by_another_node(seed: u64) {
    let heir = MemberSetup { address: address("b"), ..setup("heir", &["a"]) };
    let mut world = world(vec![setup("a", &[]), setup("b", &["a"]), setup("c", &["a"]), heir], seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));

    world.crash(1);
    world.start(3);
    world.run(s(30));

    assert_eq!(world.state(0, &id("b")), Some(MemberState::Down), "seed {seed}");
    assert_eq!(world.state(2, &id("heir")), Some(MemberState::Alive), "seed {seed}");
    assert!(world.logged("address-reused") >= 1, "seed {seed}");
    let suspicions = world.logged("member-suspect");
    world.run(s(120));
    assert_eq!(world.logged("member-suspect"), suspicions, "nothing flaps (seed {seed})");
}

fn a_node_keeps_its_name_after_it_moves_to_another_address(seed: u64) {
    let mut world = world(vec![setup("a", &[]), setup("b", &["a"]), setup("c", &["a"])], seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));

    world.crash(1);
    world.set_up(1, MemberSetup { address: address("moved"), ..setup("b", &["a"]) });
    world.start(1);
    world.run(s(10));

    assert!(world.agrees(), "seed {seed}");
    let held = world.table(2).and_then(|table| table.address(&id("b"))).cloned();
    assert_eq!(held, Some(address("moved")), "seed {seed}");
}

fn a_wiped_node_can_rejoin_under_its_name(seed: u64) {
    let mut world = world(setups(3), seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));

    for _ in 0..3 {
        world.crash(1);
        world.wipe(1);
        world.start(1);
        assert!(agrees_within(&mut world, s(5)), "seed {seed}");
    }
}

fn a_cloned_disk_with_a_new_name_is_a_separate_member(seed: u64) {
    let mut world = world(setups(3), seed);
    (0..2).for_each(|node| world.start(node));
    world.run(s(5));

    world.clone_disk(0, 2);
    world.start(2);

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn a_node_suspects_nobody_after_a_long_pause(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.run(s(5));

    world.pause(2);
    world.run(s(30));
    assert_eq!(world.state(0, &id("n2")), Some(MemberState::Down), "seed {seed}");
    world.log.clear();
    world.resume(2);

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
    world.run(s(30));
    assert_eq!(world.logged("member-down"), 0, "seed {seed}: {:?}", world.log);
}

fn a_member_recovers_from_a_flapping_link(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    for _ in 0..100 {
        world.links.isolate(4);
        world.run(Duration::from_millis(700));
        world.links.heal();
        world.run(Duration::from_millis(300));
    }

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn a_one_way_link_failure_causes_no_suspicion(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.links.cut(0, 1);

    world.run(s(120));

    let suspicions = world.logged("member-suspect");
    assert_eq!(suspicions + world.logged("member-down"), 0, "others are asked to try (seed {seed})");
    assert!(world.agrees(), "seed {seed}");
}

fn a_loss_of_25_percent_causes_no_false_death(seed: u64) {
    let mut world = MembershipWorld::new(setups(10), &network(0.25), Timing::default(), seed);
    (0..10).for_each(|node| world.start(node));

    assert!(agrees_within(&mut world, s(10)), "seed {seed}");
    world.run(s(300));
    assert_eq!(world.logged("member-down"), 0, "seed {seed}");
}

fn two_nodes_reconnect_after_an_hour_apart(seed: u64) {
    let mut world = MembershipWorld::acquainted(2, &network(0.0), Timing::default(), seed);
    world.links.isolate(0);
    world.run(s(3_600));

    world.links.heal();

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn a_leave_spreads_even_if_only_one_member_receives_it(seed: u64) {
    let mut world = MembershipWorld::acquainted(10, &network(0.0), Timing::default(), seed);
    world.run(s(5));
    (1..9).for_each(|node| world.links.cut(0, node));

    world.with(0, |table, now, out| table.leave(now, out));
    world.crash(0);
    world.links.heal();
    world.run(s(10));

    for node in 1..10 {
        assert_eq!(world.state(node, &id("n0")), Some(MemberState::Left), "node {node}, seed {seed}");
    }
    assert_eq!(world.logged("member-down"), 0, "seed {seed}");
}

fn a_removed_member_returns_only_by_joining_again(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.crash(4);
    world.run(s(20));
    // Node 3 is isolated during the removal and keeps the old record.
    world.links.isolate(3);
    world.with(0, |table, now, out| table.remove(now, &id("n4"), false, out).expect("it is down"));
    world.run(s(20));
    world.links.heal();
    world.run(s(200));

    for node in 0..4 {
        assert_eq!(world.state(node, &id("n4")), Some(MemberState::Forgotten), "node {node}, seed {seed}");
    }

    world.start(4);
    assert!(agrees_within(&mut world, s(10)), "seed {seed}");
    assert!(world.logged("forgotten-returned") >= 1, "the return is logged (seed {seed})");
}

fn only_a_majority_forgets_members_that_are_long_gone(seed: u64) {
    let timing = Timing { forget_after: Some(s(60)), ..Timing::default() };
    let mut world = MembershipWorld::acquainted(5, &network(0.0), timing, seed);
    world.links.partition(&[vec![0, 1, 2], vec![3, 4]]);

    world.run(s(120));

    assert_eq!(world.state(0, &id("n3")), Some(MemberState::Forgotten), "seed {seed}");
    assert_eq!(world.state(3, &id("n0")), Some(MemberState::Down), "seed {seed}");

    world.links.heal();
    assert!(agrees_within(&mut world, s(35)), "they reconnect nevertheless (seed {seed})");
}

fn a_restarted_node_needs_no_seed_node(seed: u64) {
    let mut world = world(vec![setup("a", &[]), setup("b", &["a"]), setup("c", &["a"])], seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));

    (0..3).for_each(|node| world.crash(node));
    (0..3).for_each(|node| world.set_up(node, setup(["a", "b", "c"][node], &[])));
    (0..3).for_each(|node| world.start(node));

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn the_time_of_the_first_join_survives_wiped_disks(seed: u64) {
    let mut world = world(setups(3), seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));
    let joined = |world: &MembershipWorld| {
        world.table(0).and_then(|table| table.member(&id("n1"))).map(|it| it.joined)
    };
    let first = joined(&world);

    for _ in 0..5 {
        world.crash(1);
        world.run(s(10));
        world.wipe(1);
        world.start(1);
        assert!(agrees_within(&mut world, s(5)), "seed {seed}");
    }

    assert_eq!(joined(&world), first, "seed {seed}");
    let own = world.table(1).map(|table| table.me().joined);
    assert_eq!(own, first, "a wiped node is told when it joined (seed {seed})");
}

fn a_node_that_receives_nothing_declares_nobody_dead_at_once(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.run(s(5));
    (1..5).for_each(|node| world.links.cut(node, 0));

    world.run(Duration::from_millis(4_500));
    world.links.heal();

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
    assert_eq!(
        world.logged("member-down"),
        0,
        "no other node confirmed its suspicions (seed {seed}): {:?}",
        world.log
    );
}

fn a_node_that_sends_but_receives_nothing_is_not_declared_dead(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.run(s(5));
    world.links.isolate(0);
    let is_suspect = |world: &MembershipWorld| world.state(1, &id("n0")) == Some(MemberState::Suspect);
    let until = world.at + s(10);
    assert!(world.run_until(until, is_suspect), "seed {seed}");

    // The node can send again but receives nothing, so it cannot refute the suspicion.
    world.links.heal();
    (1..5).for_each(|node| world.links.cut(node, 0));
    world.run(s(6));

    let deaths = world.log.iter().filter(|(_, node, event)| *node != 0 && event.name == "member-down");
    let of_it = deaths.filter(|(_, _, event)| event.text.starts_with("n0 "));
    assert_eq!(of_it.count(), 0, "seed {seed}: {:?}", world.log);
}

fn a_pause_does_not_shorten_the_time_of_a_suspect(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.run(s(5));
    world.links.isolate(3);
    let is_suspect = |world: &MembershipWorld| world.state(2, &id("n3")) == Some(MemberState::Suspect);
    let until = world.at + s(10);
    assert!(world.run_until(until, is_suspect), "seed {seed}");

    world.pause(2);
    world.links.heal();
    world.run(s(10));
    world.log.clear();
    world.resume(2);

    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
    assert_eq!(world.logged("member-down"), 0, "seed {seed}: {:?}", world.log);
}

fn fifty_nodes_detect_a_death_within_five_seconds(seed: u64) {
    let mut world = MembershipWorld::acquainted(50, &network(0.0), Timing::default(), seed);
    world.run(s(3) + Duration::from_millis(seed * 137 % 1_000));
    let victim = usize::try_from(seed % 50).expect("below fifty");
    world.crash(victim);
    let crashed = world.at;

    let name = id(&format!("n{victim}"));
    let knows = |world: &MembershipWorld, node: usize| world.state(node, &name) == Some(MemberState::Down);
    let some = |world: &MembershipWorld| (0..50).any(|node| knows(world, node));
    assert!(world.run_until(crashed + s(5), some), "no node detected the death (seed {seed})");

    let all = |world: &MembershipWorld| (0..50).all(|node| node == victim || knows(world, node));
    let until = world.at + Duration::from_millis(500);
    assert!(world.run_until(until, all), "some have not heard (seed {seed})");
    assert_eq!(world.logged("member-down"), 49, "and of no other node (seed {seed})");
}

fn gossip_reaches_fifty_nodes_within_a_second(seed: u64) {
    let mut world = MembershipWorld::acquainted(50, &network(0.0), Timing::default(), seed);
    world.run(s(3));

    world.with(0, |table, now, _| table.update_me(now, |_| {}));
    let fact = world.table(0).expect("it runs").me().incarnation;

    let until = world.at + s(1);
    let knows = |world: &MembershipWorld, node: usize| {
        let held = world.table(node).and_then(|table| table.member(&id("n0")));
        held.is_some_and(|held| held.incarnation >= fact)
    };
    let all = |world: &MembershipWorld| (1..50).all(|node| knows(world, node));
    assert!(world.run_until(until, all), "seed {seed}");
}

fn an_isolated_node_learns_of_a_removal_within_seconds(seed: u64) {
    let mut world = MembershipWorld::acquainted(5, &network(0.0), Timing::default(), seed);
    world.crash(4);
    world.run(s(20));
    world.links.isolate(3);
    world.with(0, |table, now, out| table.remove(now, &id("n4"), false, out).expect("it is down"));
    world.run(s(20));

    world.links.heal();

    let until = world.at + s(15);
    let is_told = |world: &MembershipWorld| world.state(3, &id("n4")) == Some(MemberState::Forgotten);
    assert!(world.run_until(until, is_told), "seed {seed}");
}

fn a_node_with_another_protocol_version_is_refused_and_both_log_it_once(seed: u64) {
    let later = ProtocolRange { min: 900, max: 902 };
    let other = MemberSetup { protocol: later, ..setup("c", &["a", "b"]) };
    let mut world = world(vec![setup("a", &[]), setup("b", &["a"]), other], seed);
    (0..3).for_each(|node| world.start(node));

    world.run(s(300));

    let told =
        |node, name| world.log.iter().filter(|(_, at, event)| *at == node && event.name == name).count();
    for node in 0..2 {
        assert_eq!(world.state(node, &id("c")), None, "seed {seed}");
        assert_eq!(told(node, "protocol-conflict"), 1, "seed {seed}: {:?}", world.log);
    }
    // Each of the two nodes refuses it separately.
    assert_eq!(told(2, "refused"), 2, "seed {seed}: {:?}", world.log);
    assert!(agree(&world, &[0, 1]), "seed {seed}");

    // With the same version as the others it can join.
    world.crash(2);
    world.set_up(2, setup("c", &["a", "b"]));
    world.start(2);
    assert!(agrees_within(&mut world, s(5)), "seed {seed}");
}

fn a_node_with_other_policies_is_a_member_without_data_exchange(seed: u64) {
    let other = MemberSetup { policies: 5, ..setup("c", &["a"]) };
    let mut world = world(vec![setup("a", &[]), setup("b", &["a"]), other], seed);
    (0..3).for_each(|node| world.start(node));

    world.run(s(300));

    assert!(world.agrees(), "seed {seed}");
    let takes = |node: usize, name| world.table(node).expect("it runs").takes_data_from(&id(name));
    assert!(takes(0, "b") && takes(1, "a"), "seed {seed}");
    assert!(!takes(0, "c") && !takes(1, "c") && !takes(2, "a") && !takes(2, "b"), "seed {seed}");
    let told = |node| {
        world.log.iter().filter(|(_, at, event)| *at == node && event.name == "policies-differ").count()
    };
    assert_eq!((told(0), told(1), told(2)), (1, 1, 2), "once per member: seed {seed}: {:?}", world.log);

    world.crash(2);
    world.set_up(2, setup("c", &["a"]));
    world.start(2);
    world.run(s(5));
    let takes = |node: usize, name| world.table(node).expect("it runs").takes_data_from(&id(name));
    assert!(world.agrees() && takes(0, "c") && takes(1, "c") && takes(2, "a"), "seed {seed}");
}

fn a_running_clone_with_the_same_name_is_refused(seed: u64) {
    let clone = MemberSetup { address: address("clone"), ..setup("b", &["a"]) };
    let mut world = world(vec![setup("a", &["b"]), setup("b", &["a"]), setup("c", &["a"]), clone], seed);
    (0..3).for_each(|node| world.start(node));
    world.run(s(5));

    // The clone has the whole disk, including boot count and join time.
    world.clone_disk(1, 3);
    world.start(3);
    world.run(s(300));

    for node in [0, 2] {
        let held = world.table(node).and_then(|table| table.address(&id("b"))).cloned();
        assert_eq!(held, Some(address("b")), "seed {seed}: {:?}", world.log);
    }
    // The log events of the refused clone are ignored.
    let flaps = world.log.iter().filter(|(_, node, event)| {
        *node != 3 && ["member-moved", "member-suspect", "member-down"].contains(&event.name)
    });
    assert_eq!(flaps.count(), 0, "seed {seed}: {:?}", world.log);
    let told =
        |node, name| world.log.iter().filter(|(_, at, event)| *at == node && event.name == name).count();
    assert!(
        (1..=3).contains(&(told(3, "refused") + told(3, "name-conflict"))),
        "seed {seed}: {:?}",
        world.log
    );
    assert!(agree(&world, &[0, 1, 2]), "seed {seed}");
}

macro_rules! scenarios {
    ($($name:ident)*) => {
        /// All scenarios with their names.
        pub const ALL: &[(&str, fn(u64))] = &[$((stringify!($name), $name)),*];

        #[cfg(test)]
        mod tests {
            $(
                #[test]
                fn $name() {
                    // `sim searches` plays ten seeds.
                    super::$name(0);
                }
            )*
        }
    };
}

scenarios! {
    dead_duplicate_and_own_seed_addresses_do_no_harm
    a_seed_node_that_starts_late_is_found
    two_clusters_merge_after_one_join_command
    two_clusters_with_a_common_seed_node_merge_after_a_partition
    ten_nodes_can_join_in_the_same_millisecond
    ten_nodes_that_start_together_form_one_cluster
    a_second_node_with_the_same_name_is_refused_and_told_why
    an_address_can_be_reused_by_another_node
    a_node_keeps_its_name_after_it_moves_to_another_address
    a_wiped_node_can_rejoin_under_its_name
    a_cloned_disk_with_a_new_name_is_a_separate_member
    a_node_suspects_nobody_after_a_long_pause
    a_member_recovers_from_a_flapping_link
    a_one_way_link_failure_causes_no_suspicion
    a_loss_of_25_percent_causes_no_false_death
    two_nodes_reconnect_after_an_hour_apart
    a_leave_spreads_even_if_only_one_member_receives_it
    a_removed_member_returns_only_by_joining_again
    only_a_majority_forgets_members_that_are_long_gone
    a_restarted_node_needs_no_seed_node
    the_time_of_the_first_join_survives_wiped_disks
    a_node_that_receives_nothing_declares_nobody_dead_at_once
    a_node_that_sends_but_receives_nothing_is_not_declared_dead
    a_pause_does_not_shorten_the_time_of_a_suspect
    fifty_nodes_detect_a_death_within_five_seconds
    gossip_reaches_fifty_nodes_within_a_second
    an_isolated_node_learns_of_a_removal_within_seconds
    a_node_with_another_protocol_version_is_refused_and_both_log_it_once
    a_node_with_other_policies_is_a_member_without_data_exchange
    a_running_clone_with_the_same_name_is_refused
}
