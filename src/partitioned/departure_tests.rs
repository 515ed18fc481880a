use super::*;
use crate::model::Placement;
use crate::partitioned::PlacementSettings;
use crate::testing::partitions::{PartitionedCluster, id, rule};

const LEAVE: Request = Request::Leave { force: false };
const FORCED: Request = Request::Leave { force: true };

fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

fn filled(names: &str, partitions: u16, replicas: u8) -> PartitionedCluster {
    let mut cluster = PartitionedCluster::with_rules(names, 1, vec![rule("", partitions, replicas, None)]);
    for number in 0..20 {
        cluster.put('a', &format!("k{number}"), "v");
    }
    cluster.run(secs(1));
    cluster
}

fn assert_complete(cluster: &mut PartitionedCluster) {
    let at = cluster.names()[0];
    (0..20).for_each(|number| assert_eq!(cluster.get(at, &format!("k{number}")), "v"));
}

fn refusal(reply: Reply) -> String {
    let Reply::Refused(Refusal::Member(text)) = reply else { panic!("{reply:?}") };
    text
}

fn problems(cluster: &mut PartitionedCluster, at: char) -> Vec<String> {
    let Reply::PlacementProblems(problems) = cluster.ask(at, Request::PlacementProblems) else { panic!() };
    problems
}

#[test]
fn a_departure_that_costs_a_copy_needs_force_and_shows_afterwards() {
    let mut cluster = filled("a b c", 2, 3);
    assert_eq!(
        refusal(cluster.ask('c', LEAVE)),
        "this node stays: all keys would keep only 2 of their 3 replicas; add a node first, or use force"
    );
    assert_eq!(problems(&mut cluster, 'a'), [""; 0]);

    assert_eq!(cluster.ask('c', FORCED), Reply::Done);
    cluster.run(secs(1));

    let missing =
        "all keys have 2 of 3 copies, because too few nodes can hold them; add a node, or lower `replicas`";
    assert_eq!(problems(&mut cluster, 'a'), [missing]);
}

#[test]
fn the_last_node_of_a_site_stays() {
    let mut cluster = PartitionedCluster::new(2);
    let placement = Placement::new([rule("site/", 1, 0, Some("site=berlin"))]).unwrap();
    for (name, site) in [('a', "berlin"), ('b', "paris")] {
        let labels = [("site".to_owned(), site.to_owned())].into();
        cluster.add(name, PlacementSettings { placement: placement.clone(), labels, capacity: 1 });
    }
    cluster.run(secs(5));
    let text = refusal(cluster.ask('a', LEAVE));
    assert!(
        text.contains("the keys below site/ would be lost, because no other node with site=berlin"),
        "{text}"
    );
    assert_eq!(cluster.ask('b', LEAVE), Reply::Done);
}

#[test]
fn of_two_nodes_that_leave_together_one_stays_if_it_is_needed() {
    for (names, replicas) in [("a b", 1), ("a b c", 2)] {
        let mut cluster = filled(names, 4, replicas);
        let requests = ['a', 'b'].map(|name| cluster.send(name, LEAVE).unwrap());
        cluster.run(secs(15));
        assert_eq!(cluster.reply(requests[0]), Some(Reply::Done), "{names}");
        refusal(cluster.reply(requests[1]).unwrap());
        assert_eq!(problems(&mut cluster, 'b'), [""; 0]);
        assert_complete(&mut cluster);
    }
}

#[test]
fn a_forced_departure_hands_off_what_it_can() {
    let mut cluster = filled("a b", 4, 1);
    assert_eq!(cluster.ask('a', FORCED), Reply::Done);
    cluster.run(secs(1));
    assert_complete(&mut cluster);
}

#[test]
fn a_forced_departure_ends_although_no_owner_answers() {
    let mut cluster = filled("a b", 2, 2);
    cluster.crash('b');
    assert_eq!(cluster.ask('a', FORCED), Reply::Done);
    assert!(cluster.events.iter().any(|(.., event)| event.name == "partitions-given-up"));
}

/// Starts a departure of `c` that cannot end, because `b` is down.
fn stuck_departure() -> (PartitionedCluster, crate::model::RequestId) {
    let mut cluster = filled("a b c", 8, 2);
    cluster.crash('b');
    cluster.run(secs(8));
    let request = cluster.send('c', LEAVE).unwrap();
    cluster.run(secs(5));
    (cluster, request)
}

fn shows_departure(cluster: &mut PartitionedCluster) -> bool {
    problems(cluster, 'a').iter().any(|text| text.starts_with("c is leaving, and has "))
}

#[test]
fn a_departure_shows_at_other_members_and_survives_a_restart() {
    let (mut cluster, _) = stuck_departure();
    assert!(shows_departure(&mut cluster));
    cluster.crash('c');
    cluster.start('c');
    cluster.run(secs(5));
    assert!(shows_departure(&mut cluster));

    cluster.start('b');
    cluster.run(secs(30));
    assert_eq!(cluster.names(), ['a', 'b']);
    assert_complete(&mut cluster);

    let disk = crate::storage::memory::Memory::new(cluster.backup('c'));
    assert!(matches!(crate::node::check_has_not_left(&disk), Err(StorageError::Left(_))));
    cluster.start('c');
    cluster.run(secs(30));
    assert_eq!(cluster.names(), ['a', 'b', 'c']);
    assert_eq!(problems(&mut cluster, 'a'), [""; 0]);
    crate::node::check_has_not_left(cluster.node('c').store()).unwrap();
}

#[test]
fn a_cancelled_departure_gives_the_former_cluster_back() {
    let (mut cluster, request) = stuck_departure();
    assert_eq!(refusal(cluster.ask('a', Request::Stay)), NOT_LEAVING);
    assert_eq!(cluster.ask('c', Request::Stay), Reply::Done);
    assert_eq!(refusal(cluster.reply(request).unwrap()), CANCELLED);

    cluster.crash('c');
    cluster.start('c');
    cluster.start('b');
    cluster.run(secs(30));
    assert_eq!(cluster.names(), ['a', 'b', 'c']);
    assert_eq!(problems(&mut cluster, 'a'), [""; 0]);
    assert_complete(&mut cluster);
}

#[test]
fn the_last_holder_of_a_partition_is_removed_only_with_force() {
    let mut cluster = filled("a b c", 8, 2);
    cluster.crash('b');
    cluster.crash('c');
    cluster.run(secs(8));
    let remove = |name, force| Request::Remove { id: id(name), force };
    assert_eq!(cluster.ask('a', remove('b', false)), Reply::Done);
    cluster.run(secs(3));

    let text = refusal(cluster.ask('a', remove('c', false)));
    assert!(text.starts_with("c has the last copy of ") && text.contains("would be lost"), "{text}");

    assert_eq!(cluster.ask('a', remove('c', true)), Reply::Done);
    assert!(cluster.events.iter().any(|(.., event)| event.name == "partitions-given-up"));
}

#[test]
fn missing_copies_and_blocked_moves_are_problems_until_they_end() {
    let mut cluster = filled("a b c", 1, 2);
    let Reply::Partitions(views) = cluster.ask('a', Request::Partitions { without: None }) else { panic!() };
    let [first, second] = [0, 1].map(|place| views[0].owners[place].as_str().chars().next().unwrap());
    cluster.crash(second);
    cluster.run(secs(5));
    cluster.send(first, LEAVE);
    cluster.run(secs(5));
    let blocked =
        format!("1 of 1 partitions cannot finish moving; the first waits for {second}, which is down");
    assert!(problems(&mut cluster, first).iter().any(|text| text.starts_with(&blocked)));
    cluster.start(second);
    cluster.run(secs(15));
    assert_eq!(problems(&mut cluster, second), [""; 0]);

    let other = cluster.names().into_iter().find(|name| *name != second).unwrap();
    cluster.crash(other);
    cluster.run(secs(5));
    assert!(problems(&mut cluster, second)[0].starts_with("1 of 1 partitions lack copies: some have only 1"));
}

#[test]
fn nodes_that_disagree_about_the_replicas_show_a_stuck_move() {
    let mut cluster = filled("a b", 1, 2);
    cluster.crash('a');
    cluster.own_mut('a').placement = Placement::new([rule("", 1, 1, None)]).unwrap();
    cluster.start('a');
    cluster.run(secs(30));
    assert_eq!(problems(&mut cluster, 'a'), [""; 0]);
    cluster.run(secs(35));
    assert!(problems(&mut cluster, 'a')[0].contains("`replicas` and `on` must be the same on all nodes"));
}
