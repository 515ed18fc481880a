//! Each promise is violated by one example and kept by a similar one.

use reknit::internals::model::{Address, Mode, ProtocolRange};
use reknit::internals::protocol::wire::message::Gossip;

use super::*;

fn id(name: &str) -> NodeId {
    NodeId::new(name).unwrap()
}

fn record(name: &str, boot_count: u64, incarnation: u32, state: MemberState) -> Member {
    Member {
        id: id(name),
        address: Address::new(&format!("{name}:7000")).unwrap(),
        boot_count,
        incarnation,
        state,
        joined: WallTime(5),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: ProtocolRange { min: 1, max: 1 },
        placement: None,
    }
}

fn gossip(record: &Member) -> Message {
    Message::Gossip(Gossip { rumours: vec![record.clone()], unreached: Vec::new() })
}

/// The code of the first violation if node `a` sends these records one after the other.
fn judge_sent(claims: &mut MembershipClaims, records: &[Member]) -> Option<&'static str> {
    records.iter().find_map(|record| claims.judge(0, "a", &gossip(record))).map(|finding| finding.code)
}

/// The codes of all violations if `a` (boot 1) has these records in its member table, and `state` is the true state
/// of `b` (boot 2).
fn judge_believed(records: &[Member], state: TrueState) -> Vec<&'static str> {
    let others = records.iter().map(|member| (member.id.clone(), member.clone())).collect();
    let mut tables = BTreeMap::from([(id("a"), StoredMembers { boot_count: 1, others })]);
    if matches!(state, TrueState::Running | TrueState::RunningSlowly) {
        let others = BTreeMap::from([(id("a"), record("a", 1, 0, MemberState::Alive))]);
        tables.insert(id("b"), StoredMembers { boot_count: 2, others });
    }
    let truth = BTreeMap::from([(id("a"), TrueState::Running), (id("b"), state)]);
    judge_tables(&tables, &truth).into_iter().map(|found| found.finding.code).collect()
}

#[test]
fn sending_an_older_member_record_violates_mem_mono() {
    let (alive, down) = (record("b", 1, 0, MemberState::Alive), record("b", 1, 0, MemberState::Down));
    let refuted = record("b", 1, 1, MemberState::Alive);

    let judge = |records: &[Member]| judge_sent(&mut MembershipClaims::default(), records);
    assert_eq!(judge(&[down.clone(), alive.clone()]), Some("MEM-MONO"));
    assert_eq!(judge(&[alive, down, refuted]), None);
}

#[test]
fn sending_a_later_join_time_violates_mem_mono() {
    let earlier = record("b", 1, 0, MemberState::Alive);
    let later = Member { joined: WallTime(9), ..earlier.clone() };

    let judge = |records: &[Member]| judge_sent(&mut MembershipClaims::default(), records);
    assert_eq!(judge(&[earlier.clone(), later.clone()]), Some("MEM-MONO"));
    assert_eq!(judge(&[later, earlier]), None);
}

#[test]
fn restarting_with_the_same_boot_count_violates_mem_mono() {
    let own = |boot_count| record("a", boot_count, 0, MemberState::Alive);
    let after_restart = |boot_count| {
        let mut claims = MembershipClaims::default();
        assert_eq!(judge_sent(&mut claims, &[own(3)]), None);
        claims.restarted(0, "a");
        judge_sent(&mut claims, &[own(boot_count)])
    };

    assert_eq!(after_restart(3), Some("MEM-MONO"));
    assert_eq!(after_restart(4), None);
}

#[test]
fn a_node_whose_disk_was_replaced_may_send_older_records() {
    let mut claims = MembershipClaims::default();
    judge_sent(&mut claims, &[record("a", 3, 0, MemberState::Alive), record("b", 1, 5, MemberState::Down)]);

    claims.forget(0);

    assert_eq!(judge_sent(&mut claims, &[record("a", 1, 0, MemberState::Alive)]), None);
    assert_eq!(judge_sent(&mut claims, &[record("b", 1, 0, MemberState::Alive)]), None);
}

#[test]
fn a_running_node_that_is_missing_from_a_table_violates_mem_comp() {
    assert_eq!(judge_believed(&[], TrueState::Running), ["MEM-COMP"]);
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Alive)], TrueState::Running), [""; 0]);
}

#[test]
fn a_restarted_node_known_as_down_or_in_an_earlier_boot_violates_l_rejoin() {
    let judge = |boot_count, state, truth| judge_believed(&[record("b", boot_count, 0, state)], truth);

    assert_eq!(judge(2, MemberState::Down, TrueState::Running), ["L-REJOIN"]);
    assert_eq!(judge(2, MemberState::Suspect, TrueState::Running), ["L-REJOIN"]);
    assert_eq!(judge(2, MemberState::Suspect, TrueState::RunningSlowly), [""; 0]);
    assert_eq!(judge(1, MemberState::Suspect, TrueState::RunningSlowly), ["L-REJOIN"]);
    assert_eq!(judge(2, MemberState::Down, TrueState::RunningSlowly), ["L-REJOIN"]);
    assert_eq!(judge(1, MemberState::Alive, TrueState::Running), ["L-REJOIN"]);
}

#[test]
fn an_undetected_crash_violates_mem_comp() {
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Suspect)], TrueState::Off), ["MEM-COMP"]);
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Down)], TrueState::Off), [""; 0]);
}

#[test]
fn declaring_a_reachable_running_node_down_violates_mem_acc() {
    let timing = Timing::default();
    let (calm, one) = (Some(calm_after(&timing)), Duration::from_millis(1));
    let declared_down =
        |is_running, calm| judge_death("b", is_running, calm, &timing).map(|finding| finding.code);

    assert_eq!(declared_down(true, calm), Some("MEM-ACC"));
    assert_eq!(declared_down(true, calm.map(|calm| calm + one)), Some("MEM-ACC"));

    assert_eq!(declared_down(false, calm), None, "it is off");
    assert_eq!(declared_down(true, calm.map(|calm| calm - one)), None, "an earlier suspicion may still end");
    assert_eq!(declared_down(true, None), None, "it may be unreachable");
}

#[test]
fn believing_that_a_departed_node_runs_violates_noghost() {
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Alive)], TrueState::Gone), ["NOGHOST"]);
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Left)], TrueState::Gone), [""; 0]);
    assert_eq!(judge_believed(&[record("b", 2, 0, MemberState::Forgotten)], TrueState::Gone), [""; 0]);
    assert_eq!(judge_believed(&[], TrueState::Gone), [""; 0]);
}

#[test]
fn a_member_that_never_existed_violates_noghost() {
    let known = [record("b", 2, 0, MemberState::Alive), record("x", 1, 0, MemberState::Down)];
    assert_eq!(judge_believed(&known, TrueState::Running), ["NOGHOST"]);
}

#[test]
fn idle_nodes_may_probe_but_send_no_data() {
    let timing = Timing::default();
    let judge =
        |frames| judge_idle_traffic(&timing, 3, Duration::from_secs(60), frames).map(|finding| finding.code);

    let probes_and_replies = 3 * 2 * 120;
    let endless_replies = 60 * 1000 / 10;
    assert_eq!(judge(endless_replies), Some("QUIET"));
    assert_eq!(judge(probes_and_replies), None);
    assert_eq!(judge_idle_data(1).map(|finding| finding.code), Some("QUIET"));
    assert_eq!(judge_idle_data(0), None);
}

#[test]
fn changing_a_view_again_and_again_violates_noflap() {
    let mut views = MembershipViews::default();
    let judge = |views: &mut MembershipViews, events: &[&str]| {
        let findings = events.iter().filter_map(|event| views.changed(0, event, "b at b:7000"));
        findings.map(|finding| finding.code).collect::<Vec<_>>()
    };

    assert_eq!(judge(&mut views, &["member-suspect", "member-down"]), [""; 0]);
    views.reset();
    assert_eq!(judge(&mut views, &["member-rejoined"]), [""; 0]);
    (0..3).for_each(|_| assert_eq!(judge(&mut views, &["member-suspect", "member-refuted"]), [""; 0]));
    assert_eq!(judge(&mut views, &["member-suspect"]), ["NOFLAP"]);
    assert_eq!(views.changed(1, "member-suspect", "b at b:7000"), None);
}
