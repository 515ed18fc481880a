use std::time::Duration;

use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::model::{MemberState, Refusal, Reply, Request, WallTime};
use crate::node::StateMachine;
use crate::testing::partitions::{PartitionedCluster, id, rule};

const UNTIL: WallTime = WallTime(5000);

fn revoke(name: char, force: bool) -> Request {
    Request::Revoke { id: id(name), until: UNTIL, force }
}

fn run(cluster: &mut PartitionedCluster, seconds: u64) {
    cluster.run(Duration::from_secs(seconds));
}

fn knows(cluster: &PartitionedCluster, at: char, revoked: char) -> bool {
    cluster.node(at).revocations().covers(&id(revoked), UNTIL)
}

fn refusal(reply: Reply) -> String {
    let Reply::Refused(Refusal::Member(text)) = reply else { panic!("{reply:?}") };
    text
}

/// The revoked node stays off, as its connections would be refused.
#[test]
fn all_members_learn_of_a_revocation_through_losses_cuts_restarts_and_restores() {
    let others = ['b', 'c', 'd'];
    for seed in 0..12 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut cluster = PartitionedCluster::with_rules("a b c d e", seed, vec![rule("", 2, 3, None)]);
        let [restored, cut_off] = [(); 2].map(|()| *others.choose(&mut rng).unwrap());
        cluster.crash('e');
        cluster.crash(restored);
        let backup = rng.random_bool(0.7).then(|| cluster.backup(restored));
        cluster.start(restored);
        cluster.cut('a', cut_off);
        cluster.loss = rng.random_range(0.0..0.4);

        assert_eq!(cluster.ask('a', revoke('e', false)), Reply::Done);
        cluster.run(Duration::from_millis(rng.random_range(0..3000)));
        for name in ['a', restored] {
            cluster.crash(name);
        }
        cluster.replace_disk(restored, backup);
        cluster.start('a');
        assert!(knows(&cluster, 'a', 'e'), "seed {seed}");
        cluster.start(restored);
        cluster.loss = 0.0;
        run(&mut cluster, 10);

        assert_eq!(others.map(|name| knows(&cluster, name, 'e')), [true; 3], "seed {seed}");
    }
}

#[test]
fn pings_find_a_member_that_has_missed_a_revocation() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 1, 2, None)]);
    cluster.cut('a', 'b');
    assert_eq!(cluster.ask('a', revoke('x', true)), Reply::Done);
    cluster.heal();
    assert!(!knows(&cluster, 'b', 'x'));
    run(&mut cluster, 2);
    assert!(knows(&cluster, 'b', 'x'));
}

#[test]
fn a_revocation_covers_the_last_certificate_of_a_member_whatever_the_clocks_say() {
    let issued = UNTIL.after(Duration::from_secs(7200));
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 1, 2, None)]);
    assert_eq!(cluster.ask('b', Request::SetCertified { issued }), Reply::Done);
    run(&mut cluster, 2);
    cluster.crash('b');
    cluster.crash('a');
    cluster.start('a');
    assert_eq!(cluster.ask('a', revoke('b', false)), Reply::Done);
    assert_eq!(cluster.node('a').revocations().until(&id('b')), Some(issued));
}

#[test]
fn a_revoked_member_is_removed_unless_it_has_the_last_copy() {
    for (replicas, state) in [(2, None), (1, Some(MemberState::Alive))] {
        let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 8, replicas, None)]);
        cluster.crash('b');
        assert_eq!(cluster.ask('a', revoke('b', false)), Reply::Done);
        let Reply::Members(members) = cluster.ask('a', Request::Members) else { panic!() };
        assert_eq!(members.get(1).map(|view| view.member.state), state);
        assert!(knows(&cluster, 'a', 'b'));
    }
}

#[test]
fn a_revocation_that_would_lock_nobody_out_is_refused() {
    let mut cluster = PartitionedCluster::with_rules("a b", 1, vec![rule("", 1, 2, None)]);
    assert!(refusal(cluster.ask('a', revoke('x', false))).starts_with("x is not known as a member"));
    assert!(refusal(cluster.ask('a', revoke('a', true))).starts_with("a node cannot revoke itself"));

    let own = cluster.own_mut('a').clone();
    let mut old = PartitionedCluster::new(1);
    old.earlier_release.insert('b');
    old.add('a', own.clone());
    old.add('b', own.clone());
    old.add('c', own);
    run(&mut old, 10);
    assert!(refusal(old.ask('a', revoke('c', false))).starts_with("b could not enforce a revocation"));
    assert_eq!(old.ask('a', revoke('b', false)), Reply::Done);
}
