use std::fmt::Write;

use expect_test::expect;

use super::*;
use crate::model::{NodeId, PeerStatus, ProtocolRange, Stamp};

fn member(name: &str, state: MemberState) -> Member {
    Member {
        id: NodeId::new(name).unwrap(),
        address: Address::new(&format!("{name}:1")).unwrap(),
        boot_count: 1,
        incarnation: 0,
        state,
        joined: WallTime(7),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: ProtocolRange { min: 1, max: 1 },
        placement: None,
    }
}

fn peer(name: &str, divergent_ms: u64) -> PeerStatus {
    PeerStatus {
        id: NodeId::new(name).unwrap(),
        stream: "live",
        in_step: divergent_ms == 0,
        seen_hash: None,
        lag: 0,
        lag_age: std::time::Duration::ZERO,
        behind: divergent_ms / 1000,
        divergent_ms,
        link: None,
        in_session: false,
        last_session: None,
    }
}

/// The verdict of `a` about a cluster of `a`, `b` and `c`.
fn verdict(others: [(MemberState, u64); 2], change: impl FnOnce(&mut Status)) -> String {
    let mut members = vec![member("a", MemberState::Alive)];
    members.extend(["b", "c"].iter().zip(others).map(|(name, (state, _))| member(name, state)));
    let alive_count = members.iter().filter(|member| member.state == MemberState::Alive).count();
    let peers = ["b", "c"].iter().zip(others).map(|(name, (_, divergent))| peer(name, divergent));
    let mut status = Status {
        is_caught_up: true,
        rule_wait: None,
        unsent: Vec::new(),
        me: members[0].clone(),
        disk_full: false,
        disk_low: false,
        slow_disks: Vec::new(),
        keeper: None,
        refused: None,
        limits: Vec::new(),
        member_count: 3,
        alive_count,
        origins: 0,
        dots_seen: 0,
        seen_hash: 0,
        high_water: Stamp::default(),
        quarantined: Vec::new(),
        orphaned_keys: Vec::new(),
        unserved: Vec::new(),
        troubles: Vec::new(),
        peers: peers.collect(),
        counters: Vec::new(),
    };
    change(&mut status);
    let views = members.into_iter().map(|member| MemberView { member, last_seen: WallTime(1_000) });
    let views: Vec<_> = views.collect();
    let Verdict { text, problems, .. } = judge(&status, &views, &Surroundings::default(), WallTime(301_000));
    let mut out = text + "\n";
    problems.iter().for_each(|problem| writeln!(out, "- {problem}").unwrap());
    out
}

#[test]
fn a_verdict_names_what_needs_attention_and_what_to_do() {
    use MemberState::{Alive, Down, Suspect};

    expect![[r#"
        healthy: 3 of 3 members, in sync
    "#]]
    .assert_eq(&verdict([(Alive, 0), (Alive, 0)], |_| {}));
    // A short difference is normal.
    expect![[r#"
        healthy: 3 of 3 members, exchanging data
    "#]]
    .assert_eq(&verdict([(Alive, 0), (Alive, 2_000)], |_| {}));
    expect![[r#"
        degraded: 2 of 3 members, exchanging data
        - b has been out of sync for 40 s: it lacks 0 versions, and this node lacks 40
        - c has been down for 5 min; start it again, or run `reknit members remove c` if it will not return
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
    "#]]
    .assert_eq(&verdict([(Alive, 40_000), (Down, 0)], |_| {}));
    expect![[r#"
        impaired: 1 of 3 members
        - the disk is full: this node takes no values; delete keys or make space, and it resumes
        - b does not answer
        - c has been down for 5 min; this node reaches no member, so check its own link and its hub first; otherwise start it again, or run `reknit members remove c` if it will not return
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
        - this node does not reach a majority of the members; writes with `ack=majority` fail
    "#]]
    .assert_eq(&verdict([(Suspect, 0), (Down, 0)], |status| status.disk_full = true));
    expect![[r#"
        degraded: 3 of 3 members, in sync
        - this node is copying the data of the cluster; it takes writes afterwards
    "#]]
    .assert_eq(&verdict([(Alive, 0), (Alive, 0)], |status| status.me.mode = Mode::Syncing));
}

#[test]
fn a_single_node_is_healthy_unless_it_cannot_reach_its_seeds() {
    let status = Status {
        is_caught_up: true,
        rule_wait: None,
        unsent: Vec::new(),
        me: member("a", MemberState::Alive),
        disk_full: false,
        disk_low: false,
        slow_disks: Vec::new(),
        keeper: None,
        member_count: 1,
        alive_count: 1,
        origins: 0,
        dots_seen: 0,
        seen_hash: 0,
        high_water: Stamp::default(),
        quarantined: Vec::new(),
        orphaned_keys: Vec::new(),
        unserved: Vec::new(),
        troubles: Vec::new(),
        peers: Vec::new(),
        counters: Vec::new(),
        refused: None,
        limits: Vec::new(),
    };
    let seed = UnreachableSeed { address: Address::new("b:1").unwrap(), reason: "connection refused".into() };

    let alone = judge(&status, &[], &Surroundings::default(), WallTime(0));
    let lost =
        judge(&status, &[], &Surroundings { seeds: vec![seed], ..Surroundings::default() }, WallTime(0));

    assert_eq!((alone.level, alone.text.as_str()), (HealthLevel::Healthy, "healthy: a single node"));
    assert_eq!(lost.level, HealthLevel::Degraded);
    let remedy = "start it, or take it out of `seed_nodes` and restart this node";
    assert_eq!(lost.problems, [format!("cannot reach seed node b:1: connection refused; {remedy}")]);
}

#[test]
fn a_transfer_without_progress_is_a_problem() {
    let after = |seconds| {
        let link = crate::model::LinkStatus {
            backlog: 7,
            stalled: Duration::from_secs(seconds),
            ..Default::default()
        };
        verdict([(MemberState::Alive, 0); 2], |status| status.peers[0].link = Some(link))
    };
    assert!(after(59).starts_with("healthy"));
    assert!(after(61).starts_with("degraded: 3 of 3 members, a transfer has stalled"));
    assert!(after(61).contains("the transfer with b has not moved for 61 s, with 7 bytes left"));
}

/// The verdict of `a` about a trouble of one member. `c` is in this state.
fn about(name: &str, kind: TroubleKind, c: MemberState) -> String {
    let trouble = Trouble { member: NodeId::new(name).unwrap(), kind };
    verdict([(MemberState::Alive, 0), (c, 0)], |status| status.troubles.push(trouble))
}

#[test]
fn each_trouble_is_named_with_its_member_and_its_remedy() {
    use CertificateRole::{Authority, Node};
    use MemberState::{Alive, Down};
    use TroubleKind::*;

    let texts = [
        about("a", CorruptRecords(1), Alive),
        about("b", LostRecords(100), Alive),
        about("b", MissingRows, Alive),
        about("b", RepairedDisk(2), Alive),
        about("b", WrongClock(3_599_998), Alive),
        about("a", WrongClock(-50_399_900), Alive),
        about("b", DisputedClock(-90_000), Alive),
        about("b", OtherSettings, Alive),
        about("c", OtherLevel(ProtocolRange { min: 0, max: 0 }), Down),
        about("a", ExpiringCertificate(Authority, WallTime(1_000_000_000)), Alive),
        about("a", ExpiredCertificate(Node, WallTime(1_000)), Alive),
        about("c", ExpiredCertificate(Node, WallTime(1_000)), Down),
    ];
    expect![[r#"
        degraded: 3 of 3 members, some data is damaged
        - this node (a) has 1 corrupt record in quarantine, waiting for a repair by a peer; start the members that are down, and check its disk; `reknit conflicts` at a lists the keys
        degraded: 3 of 3 members, some data is damaged
        - b has 100 or more lost records that no member can repair; `reknit conflicts` at b lists the keys; write or delete them, or restore them from a backup
        degraded: 3 of 3 members, some data is damaged
        - rows are missing from the disk of b, and no peer has replaced them yet; start the members that are down, or restore a backup, and check its disk
        degraded: 3 of 3 members, in sync
        - b has repaired its damaged store 2 times in a row, so its disk may be failing; check or replace the disk, and then delete `reknit.redb.damaged-2` in its `data_dir`
        degraded: 3 of 3 members, in sync
        - the clock of b is 60 min ahead of the others': its writes beat later ones, and values expire early there; correct it, as with NTP
        degraded: 3 of 3 members, in sync
        - the clock of this node (a) is 14 h behind the others': the values that it writes expire early, and its writes can lose to earlier ones; correct it, as with NTP
        degraded: 3 of 3 members, in sync
        - the clock of b is 90 s behind that of this node (a), and no majority of clocks tells which one is wrong; compare both with the true time, and correct it, as with NTP
        degraded: 3 of 3 members, no replication with b
        - unlike this node, b has other `policies` or `placement` rules; they exchange no data until both have the same
        degraded: 2 of 3 members, in sync
        - c works at cluster level 0, and this node at 1; they exchange no data until c runs a later release, or has a higher `max_cluster_level`
        - c has been down for 5 min; it may be running, so solve the problem above first
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
        degraded: 3 of 3 members, in sync
        - the certificate of the authority of this node (a) expires in 11 days; renew the authority at all nodes and clients, and reload the nodes with SIGHUP
        impaired: 3 of 3 members, in sync
        - the certificate of this node (a) expired 5 min ago, so new connections fail; renew `tls_certificate` of a, and reload that node with SIGHUP
        degraded: 2 of 3 members, in sync
        - the certificate of c expired 5 min ago, so new connections fail; renew `tls_certificate` of c, and reload that node with SIGHUP
        - c has been down for 5 min; it may be running, so solve the problem above first
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
    "#]].assert_eq(&texts.concat());
}

#[test]
fn a_certificate_needs_attention_from_two_weeks_before_its_end() {
    use crate::api::troubles::{CertificateExpiry, trouble_name};
    const DAY: u64 = 86_400_000;

    let (member, end) = (NodeId::new("a").unwrap(), WallTime(20 * DAY));
    let certificate = CertificateExpiry { member, role: CertificateRole::Node, end };
    let name = |now| certificate.trouble(WallTime(now)).map_or("", |trouble| trouble_name(trouble.kind));

    let names = [6 * DAY - 1, 6 * DAY, 20 * DAY, 20 * DAY + 1].map(name);
    assert_eq!(names, ["", "certificate-expiring", "certificate-expiring", "certificate-expired"]);
}

#[test]
fn a_member_that_refuses_is_not_called_down_and_one_without_a_name_may_be_running() {
    use crate::model::RefusingEnd::{Peer, ThisNode};
    use MemberState::{Down, Suspect};

    let refused = |reason: RefusalReason, by| TroubleKind::Refused(reason.by(by));
    let hub = Trouble { member: NodeId::new("b").unwrap(), kind: refused(RefusalReason::NeedsTls, Peer) };
    let texts = [
        about("c", refused(RefusalReason::WrongSecret, Peer), Down),
        about("c", refused(RefusalReason::UnknownAuthority, ThisNode), Suspect),
        about("c", refused(RefusalReason::OtherNode, ThisNode), Down),
        about("c", TroubleKind::UnresolvedName, Down),
        verdict([(Down, 0); 2], |status| status.troubles.push(hub)),
    ];
    expect![[r#"
        degraded: 2 of 3 members, in sync
        - c refuses connections with this node (a), because their cluster secrets differ; give both the same secret, and restart the node that had another one
        degraded: 2 of 3 members, in sync
        - this node (a) refuses connections with c, because the `tls_authority` of this node (a) has not signed the certificate of c; give both the same authority and certificates from it, and reload them with SIGHUP
        degraded: 2 of 3 members, in sync
        - a node with another name answers at the address of c; if it belongs to this cluster, the event `refused` has the remedy
        - c has been down for 5 min; start it again, or run `reknit members remove c` if it will not return
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
        degraded: 2 of 3 members, in sync
        - this node cannot look up the name in the address c:1 of c; check the name servers of this host, and that they have this name
        - c has been down for 5 min; it may be running, so check the look-up of its name first; otherwise start it again, or run `reknit members remove c` if it will not return
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
        impaired: 1 of 3 members
        - b refuses connections with this node (a), because only b uses TLS; give this node (a) `tls_certificate`, `tls_key` and the same `tls_authority`, and restart it
        - c has been down for 5 min; it may be running, so solve the problem above first
        - until the members that are down return or are removed, deleted and expired keys keep their space, the cluster level cannot rise, and those members count for majorities
        - this node does not reach a majority of the members; writes with `ack=majority` fail
    "#]].assert_eq(&texts.concat());
}
