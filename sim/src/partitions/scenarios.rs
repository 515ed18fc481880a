//! Named runs of moves that are easy to get wrong: `sim partitions scenario=NAME`.
//!
//! Each one begins with a cluster and its placement rule: a prefix, the number of partitions, the number of replicas (0 for
//! all nodes), and the label of the owners. At the end, all faults end and all promises are checked. To add a scenario, write
//! a function and add its name to the list at the end. `sim partitions scenario=all` plays all of them.

use std::time::Duration;

use reknit::model::Ack::{Local, Majority};
use reknit::model::{
    Causality, Condition, Dot, Entry, Origin, PartitionView, Policies, Policy, ReplicaState, Reply, Request,
    Stamp, Version, WallTime,
};
use reknit::testing::partitions::{TestDisk, key, rule};

use super::harness::{PartitionHarness, name_of};

/// Size of the values in scenarios that measure transfers.
const ROW_SIZE: usize = 10_000;

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// A new node takes its share while clients write.
fn fourth_node_takes_its_share<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 8, 3, None));
    run.load(secs(5));
    run.join("d");
    run.load(secs(20));
}

/// The owner of a partition changes and changes back, with shorter and longer pauses, while one node does not hear of it.
fn owners_change_and_change_back<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 4, 1, None));
    run.load(secs(5));
    for pause in [1, 20, 100, 500, 2500] {
        run.set_capacity('b', 64);
        run.separate("a", "b c");
        run.load(ms(pause));
        run.set_capacity('b', 1);
        run.load(ms(pause));
        run.heal();
        run.load(ms(pause));
    }
}

/// Node a hands its replica to b at the moment in which b leaves and hands it to a. Messages overtake each other, so each of
/// them believes for a while that the other one owns the partition.
fn each_thinks_the_other_owns<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a", rule("", 1, 1, None));
    run.load(secs(5));
    run.cluster.delay = ms(100);
    run.own.capacity = 64;
    for pause in (0..400).step_by(20) {
        run.join("b");
        run.wait_for("partition-gained");
        run.wait(ms(pause));
        run.leave('b');
        run.wait(secs(5));
    }
}

/// All nodes hold a partition, and then one of them is enough. No majority read misses a write.
fn everybody_held_it<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c d e", rule("", 1, 0, None));
    run.load(secs(5));
    run.change_rules(vec![rule("", 1, 1, None)]);
    run.load(secs(10));
}

/// Three nodes join while one of three replicas is down.
fn joins_while_one_is_down<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 8, 3, None));
    run.load(secs(5));
    run.crash('c');
    ["d", "e", "f"].into_iter().for_each(|name| run.join(name));
    run.load(secs(60));
    run.power_on('c');
}

/// A node crashes when it begins to hand off, when it has dropped a replica, and while it deletes the rows.
fn killed_while_it_drops<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b", rule("", 4, 2, None));
    for number in 0..1500 {
        run.put('a', &format!("row/{number}"), Local);
    }
    ["c", "d", "e"].into_iter().for_each(|name| run.join(name));
    for (event, pause) in [("partition-losing", 0), ("partition-lost", 0), ("partition-lost", 6)] {
        let Some(name) = run.wait_for(event) else { return };
        run.wait(ms(pause));
        run.crash(name);
        run.wait(ms(300));
        run.power_on(name);
    }
}

/// A removed node returns after its keys were deleted. They stay deleted.
fn old_holder_returns<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c d", rule("", 2, 2, None));
    (0..20).for_each(|number| run.put('b', &name_of(number), Local));
    run.wait(secs(1));
    run.crash('a');
    run.wait(secs(4));
    run.remove('a');
    run.wait(secs(15));
    (0..20).for_each(|number| run.delete('c', &name_of(number), Local));
    // The tombstones are garbage-collected.
    run.wait(secs(30));
    run.power_on('a');
}

/// The owner loses its disk after another node has copied the data. That node is no longer an owner, but keeps the only
/// copy until the owner has it again.
fn last_word_of_a_dead_owner<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a", rule("", 1, 1, None));
    run.load(secs(5));
    run.own.capacity = 64;
    run.join("b");
    run.wait_for("partition-gained");
    run.crash('a');
    run.cluster.replace_disk('a', None);
    run.set_capacity('b', 1);
    run.cluster.own_mut('a').capacity = 64;
    run.power_on('a');
}

/// A node leaves while clients write.
fn leaves_under_load<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c d", rule("", 8, 2, None));
    run.load(secs(5));
    run.leave('b');
    run.load(secs(20));
    let has_left = run.cluster.stopped.contains(&'b');
    run.expect(has_left, "b has not left");
}

/// A site works without the others.
fn site_on_its_own<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.own.labels.insert("site".into(), "berlin".into());
    run.start("a b", rule("site/", 1, 0, Some("site=berlin")));
    run.own.labels.clear();
    ["c", "d"].into_iter().for_each(|name| run.join(name));
    run.load(secs(5));
    run.separate("a b", "c d");
    run.wait(secs(5));
    run.put('a', "site/door", Majority);
    run.delete('b', "site/window", Majority);
    run.load(secs(10));
}

/// The capacity of a node changes each second.
fn capacity_flaps<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 8, 2, None));
    for round in 0..20 {
        run.set_capacity('a', if round % 2 == 0 { 4 } else { 1 });
        run.load(secs(1));
    }
}

/// A cluster without rules gets partitions while clients write.
fn rolling_partitioner_change<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.set_rules(vec![]);
    ["a", "b", "c", "d"].into_iter().for_each(|name| run.join(name));
    run.load(secs(15));
    run.change_rules(vec![rule("", 8, 2, None)]);
    run.load(secs(10));
}

/// A node moves its partitions to others. Then its disk is replaced by an older copy.
fn restored_while_moving<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 8, 1, None));
    run.load(secs(5));
    run.crash('b');
    let backup = run.cluster.backup('b');
    run.power_on('b');
    run.set_capacity('a', 64);
    run.wait_for("partition-lost");
    run.crash('b');
    run.cluster.replace_disk('b', Some(backup));
    run.power_on('b');
    run.load(secs(5));
}

/// A removed node has deleted a key and written it again. The others have garbage-collected another delete since. The new
/// value stays.
fn orphaned_over_a_delete<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 1, 0, None));
    run.put('a', "color", Local);
    run.put('a', "t/4", Local); // Has the GC watermark of `color`.
    run.wait(secs(2));
    run.separate("c", "a b");
    run.delete('c', "color", Local);
    run.wait(ms(200));
    run.put('c', "color", Local);
    run.crash('c');
    run.remove('c');
    run.delete('a', "t/4", Local);
    run.wait(secs(30));
    run.heal();
    run.power_on('c');
}

/// The label of a rule is misspelt on all nodes, and corrected later. No data is dropped.
fn no_node_has_the_label<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.own.labels.insert("site".into(), "x".into());
    run.start("a b", rule("", 2, 0, Some("site=x")));
    run.load(secs(5));
    run.change_rules(vec![rule("", 2, 0, Some("site=xx"))]);
    run.load(secs(20));
    run.change_rules(vec![rule("", 2, 0, Some("site=x"))]);
}

/// Three nodes join over slow links. They receive hardly more data than they keep.
fn new_nodes_on_slow_links<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 32, 3, None));
    let value = "v".repeat(ROW_SIZE);
    for number in 0..800 {
        run.cluster.put('a', &format!("row/{number}"), &value);
    }
    run.wait(secs(5));
    run.cluster.rate = Some(500);
    ["d", "e", "f"].into_iter().for_each(|name| run.join(name));
    run.wait(secs(60));
    for name in ['d', 'e', 'f'] {
        let Reply::Partitions(views) = run.cluster.ask(name, Request::Partitions { without: None }) else {
            return;
        };
        let kept = ROW_SIZE * views.iter().filter_map(|view| view.keys).sum::<u64>() as usize;
        let received = run.cluster.received(name);
        run.expect(
            received * 10 <= kept * 13,
            &format!("SENT: {name} received {received} bytes and keeps {kept}"),
        );
    }
    run.cluster.rate = None;
}

/// A node drops its replica, but the others do not hear it. A new owner does not wait for that node.
fn nobody_hears_the_farewell<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a", rule("", 8, 1, None));
    run.load(secs(5));
    run.cluster.delay = ms(50);
    run.own.capacity = 64;
    run.join("b");
    run.wait_for("partition-lost");
    run.separate("a", "b c");
    run.join("c");
    run.wait(ms(10));
    run.heal();
}

/// The only node with the data is down. Two new nodes learn of each other before they know the cluster, and must not take the
/// partitions as new.
fn new_nodes_meet_each_other_first<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b", rule("", 8, 1, None));
    run.load(secs(10));
    run.crash('a');
    run.wait(secs(3));
    run.cluster.delay = ms(100);
    for pair in [["c", "d"], ["e", "f"]] {
        pair.into_iter().for_each(|name| run.join(name));
        run.load(secs(5));
    }
}

/// A node leaves while another one is down. The handoff takes longer than the request waits.
fn leaves_after_a_long_handoff<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b c", rule("", 4, 2, None));
    run.load(secs(5));
    run.crash('c');
    run.leave('b');
    run.wait(secs(40));
}

/// The disk of a new node is full before the node has received its partitions.
fn disk_full_during_a_move<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b", rule("", 8, 1, None));
    run.load(secs(5));
    run.join("c");
    run.wait_for("partition-gaining");
    run.cluster.fill_disk('c', secs(20));
    run.load(secs(20));
}

/// An import has more gaps between its dots than `seen` has room for. The partitions move nevertheless.
fn import_with_gaps<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.start("a b", rule("", 2, 2, None));
    import_rows(run, 1000, 1000);
    import_rows(run, 1000, 0);
    let last = run.cluster.ask('a', Request::Get { key: key("row/1000") });
    let is_renamed = matches!(last, Reply::Value(Some(version)) if version.dot.origin != Origin::new(1, 7));
    run.expect(is_renamed, "HELD: an imported version stays outside `seen`");
    run.own.capacity = 64;
    ["c", "d"].into_iter().for_each(|name| run.join(name));
    run.load(secs(10));
}

/// An import with such gaps comes before the first placement rules, so its versions keep their dots.
fn import_before_rules<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.set_rules(vec![]);
    ["a", "b", "c"].into_iter().for_each(|name| run.join(name));
    run.load(secs(5));
    import_rows(run, 1000, 1000);
    run.change_rules(vec![rule("", 2, 1, None)]);
    run.own.capacity = 64;
    run.join("d");
    run.load(secs(10));
}

/// Siblings keep their dots, too. After the second import, both nodes have the same `seen`, but only a has all versions.
fn leaves_after_import_of_siblings<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.cluster.policies = Policies::new([(b"row/".to_vec(), Policy::Siblings)]).expect("one valid rule");
    run.start("a b", rule("", 1, 2, None));
    import_rows(run, 300, 300);
    run.wait(secs(5));
    import_rows(run, 1000, 700);
    run.leave('a');
    run.wait(secs(10));
}

/// Imports `count` keys at node a, with a gap after each dot. `taken` of them must be new.
fn import_rows<D: TestDisk>(run: &mut PartitionHarness<D>, count: u64, taken: u64) {
    let model = Version {
        stamp: Stamp { millis: 1, counter: 0 },
        dot: Dot { origin: Origin::new(1, 7), seq: 0 },
        author_joined: WallTime(1),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: "v".into(),
    };
    let entry = |number: u64| Entry {
        key: key(&format!("row/{number}")),
        version: Version { dot: Dot { seq: 2 * number, ..model.dot }, ..model.clone() },
    };
    let reply = run.cluster.ask('a', Request::Import { entries: (1..=count).map(entry).collect() });
    let is_right = matches!(&reply, Reply::Imported(counts) if counts.taken == taken);
    run.expect(is_right, &format!("an import should take {taken} versions: {reply:?}"));
}

/// Node c begins to join the quorum of an empty partition. It misses the first write, and stops being an owner. The new owner
/// can join only after c, so c still needs the data.
fn empty_replica_joins_and_hands_off<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.own.capacity = 64;
    run.start("a b", rule("", 1, 3, None));
    run.crash('b');
    run.own.capacity = 1;
    run.join("c");
    run.wait(secs(5));
    run.own.capacity = 64;
    run.join("d");
    run.wait(secs(2));
    run.separate("c", "a d");
    run.put('a', "first", Local);
    run.wait(ms(100));
    run.heal();
    run.wait(secs(2));
}

/// Node d holds no data. It forwards a read that has to wait, restarts, and forwards a read of another key. Both replies reach the
/// second process.
fn reply_to_an_earlier_process<D: TestDisk>(run: &mut PartitionHarness<D>) {
    run.own.labels.insert("role".into(), "data".into());
    run.start("a b c", rule("", 1, 3, Some("role=data")));
    run.own.labels.clear();
    run.join("d");
    ["alice", "bob"].into_iter().for_each(|key| run.put('a', key, Majority));
    run.wait(secs(5));
    run.separate("a", "b c");
    run.separate("b", "c");
    for key in ["alice", "bob"] {
        run.crash('d');
        run.power_on('d');
        run.wait(ms(50));
        run.read('d', key);
        run.wait(ms(50));
    }
    run.heal();
    run.wait(secs(3));
}

/// A backup is restored on two new nodes, whose seed nodes name only each other. They serve its data at once, and their
/// deletes never reach the original cluster.
fn restored_copy_stays_apart<D: TestDisk>(run: &mut PartitionHarness<D>) {
    use_a_copy(run, false, ms(900));
}

/// The same with disks on which an earlier release has run since the restore.
fn used_copy_stays_apart<D: TestDisk>(run: &mut PartitionHarness<D>) {
    use_a_copy(run, true, secs(15));
}

/// Restores a copy of a cluster, and deletes a key in it. The copy must serve the key after the time `ready`.
fn use_a_copy<D: TestDisk>(run: &mut PartitionHarness<D>, have_met: bool, ready: Duration) {
    run.start("a b", rule("", 4, 2, None));
    run.put('a', "precious", Majority);
    run.load(secs(2));
    run.tell("x and y are restored from a backup of a");
    run.cluster.restore_apart('a', &['x', 'y'], have_met);
    run.wait(ready);
    let views = run.cluster.ask('y', Request::Partitions { without: None });
    let is_served =
        |view: &PartitionView| view.replicas.iter().any(|(_, state)| *state == ReplicaState::Serving);
    let is_ready = matches!(&views, Reply::Partitions(views) if views.iter().all(is_served));
    run.expect(is_ready, &format!("HELD: the copy does not serve after {ready:?}: {views:?}"));
    let value = run.cluster.get('y', "precious");
    run.expect(value.starts_with("precious"), &format!("DUR: precious in the copy is {value}"));
    let delete =
        Request::Delete { key: key("precious"), condition: Condition::None, ack: Local, timeout: secs(2) };
    let reply = run.cluster.ask('y', delete);
    run.expect(
        matches!(reply, Reply::Written { .. }),
        &format!("REPLY: the copy refuses a delete: {reply:?}"),
    );
    run.wait(secs(5));
    run.cluster.stop_apart();
}

/// A function that plays the steps of a scenario.
type Steps<D> = fn(&mut PartitionHarness<D>);

macro_rules! scenarios {
    ($($name:ident)*) => {
        /// The names of all scenarios.
        pub const NAMES: &[&str] = &[$(stringify!($name)),*];

        /// The steps of a scenario.
        pub fn find<D: TestDisk>(name: &str) -> Option<Steps<D>> {
            match name {
                $(stringify!($name) => Some($name),)*
                _ => None,
            }
        }
    };
}

scenarios! {
    fourth_node_takes_its_share
    owners_change_and_change_back
    each_thinks_the_other_owns
    everybody_held_it
    joins_while_one_is_down
    killed_while_it_drops
    old_holder_returns
    last_word_of_a_dead_owner
    leaves_under_load
    site_on_its_own
    capacity_flaps
    rolling_partitioner_change
    restored_while_moving
    orphaned_over_a_delete
    no_node_has_the_label
    new_nodes_on_slow_links
    nobody_hears_the_farewell
    new_nodes_meet_each_other_first
    leaves_after_a_long_handoff
    disk_full_during_a_move
    import_with_gaps
    import_before_rules
    leaves_after_import_of_siblings
    empty_replica_joins_and_hands_off
    reply_to_an_earlier_process
    restored_copy_stays_apart
    used_copy_stays_apart
}
