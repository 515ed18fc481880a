//! Properties of the member table, and tests of probes and joins.

use std::collections::BTreeSet;
use std::time::Duration;

use proptest::collection::vec;
use proptest::prelude::*;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::merge::{BOOT_COUNT_MAX, rank};
use super::removal::REMOVED_MAX;
use super::*;
use crate::model::Mode;
use crate::protocol::outbox::Action;
use crate::protocol::wire::message::{MemberTable, Ping};
use crate::testing::arbitrary;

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
        joined: WallTime(1_000_000),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: crate::protocol::wire::codec::PROTOCOL,
        placement: None,
    }
}

fn row(member: Member) -> MemberRow {
    MemberRow { member, last_seen: WallTime(0), away: Duration::ZERO }
}

fn at(millis: u64) -> Now {
    Now { mono: Instant(Duration::from_millis(millis)), wall: WallTime(1_000_000 + millis) }
}

/// The table of a node that knows no other member yet.
fn greeting(member: Member) -> MemberTable {
    MemberTable { members: vec![member], answer: true }
}

/// Node `a` with these stored records.
fn load(known: Vec<Member>) -> Membership {
    let mut rng = ChaCha8Rng::from_seed([1; 32]);
    let me = record("a", 1, 0, MemberState::Alive);
    let known = known.into_iter().map(row).collect();
    Membership::load(me, known, Vec::new(), Timing::default(), at(0), &mut rng)
}

/// Runs the timers until `end`. Returns the members that were pinged.
fn live(table: &mut Membership, end: u64) -> BTreeSet<NodeId> {
    let mut rng = ChaCha8Rng::from_seed([2; 32]);
    let mut out = Outbox::default();
    while let Some(mono) = table.next_wakeup().filter(|wakeup| *wakeup <= at(end).mono) {
        let now = Now { mono, ..at(end) };
        table.on_tick(now, 0, &mut rng, &mut out);
        assert!(table.next_wakeup().unwrap() > now.mono);
    }
    let pinged = out.take().into_iter().filter_map(|action| match action {
        Action::Send(to, Message::Ping(_)) => Some(to),
        _ => None,
    });
    pinged.collect()
}

/// The records of all other members.
fn beliefs(table: &Membership) -> Vec<Member> {
    table.peers.values().map(|peer| peer.member.clone()).collect()
}

/// Gives records of the same rank the same content. In a real cluster this holds, because only the member itself
/// creates its records.
fn honest(member: Member) -> Member {
    let address = Address::new(&format!("{}:{}", member.id, 7000 + member.boot_count % 1000)).unwrap();
    Member { address, mode: Mode::Normal, origin: None, ..member }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn records_merge_to_the_same_table_in_any_order(
        (rumours, shuffled) in vec(arbitrary::member().prop_map(honest), 0..20)
            .prop_flat_map(|rumours| (Just(rumours.clone()), Just(rumours).prop_shuffle())),
    ) {
        let mut out = Outbox::default();
        let (mut one, mut other) = (load(Vec::new()), load(Vec::new()));

        for rumour in rumours {
            one.merge(at(0), rumour, &mut out);
        }
        for rumour in &shuffled {
            other.merge(at(0), rumour.clone(), &mut out);
        }

        prop_assert_eq!(beliefs(&one), beliefs(&other));

        let before = beliefs(&one);
        for rumour in shuffled {
            one.merge(at(0), rumour, &mut out);
        }
        prop_assert_eq!(before, beliefs(&one), "a rumour heard again changes nothing");
    }

    #[test]
    fn a_node_refutes_every_newer_record_of_itself(
        rumours in vec(arbitrary::member(), 0..20),
    ) {
        let mut table = load(Vec::new());
        let mut out = Outbox::default();

        for mut rumour in rumours {
            (rumour.id, rumour.address) = (id("a"), table.me().address.clone());
            table.merge(at(0), rumour.clone(), &mut out);

            let is_believed = rumour.boot_count <= BOOT_COUNT_MAX;
            prop_assert_eq!(table.me().state, MemberState::Alive);
            prop_assert!(!is_believed || rank(table.me()) >= rank(&rumour));
        }
    }
}

#[test]
fn a_node_raises_its_incarnation_or_its_boot_count_above_a_newer_record() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();

    table.merge(at(0), record("a", 1, 3, MemberState::Suspect), &mut out);
    assert_eq!((table.me().boot_count, table.me().incarnation), (1, 4));

    table.merge(at(0), record("a", 7, 2, MemberState::Alive), &mut out);
    assert_eq!((table.me().boot_count, table.me().incarnation), (8, 0));
}

#[test]
fn the_earliest_known_join_time_is_kept() {
    let mut table = load(vec![record("b", 2, 0, MemberState::Alive)]);
    let mut out = Outbox::default();
    let earlier = |name| Member { joined: WallTime(5), ..record(name, 1, 0, MemberState::Down) };

    table.merge(at(0), earlier("b"), &mut out);
    table.merge(at(0), earlier("a"), &mut out);

    assert_eq!(beliefs(&table), [Member { joined: WallTime(5), ..record("b", 2, 0, MemberState::Alive) }]);
    assert_eq!(table.me().joined, WallTime(5));
}

#[test]
fn members_that_are_down_are_probed_and_those_that_left_are_not() {
    let states = [
        ("b", MemberState::Alive),
        ("c", MemberState::Suspect),
        ("d", MemberState::Down),
        ("e", MemberState::Left),
        ("f", MemberState::Forgotten),
    ];
    let mut table = load(states.iter().map(|(name, state)| record(name, 1, 0, *state)).collect());

    let pinged = live(&mut table, 10_000);

    assert_eq!(pinged, ["b", "c", "d"].map(id).into());
}

#[test]
fn a_stored_suspect_that_stays_silent_goes_down() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Suspect)]);

    live(&mut table, 10_000);

    assert_eq!(beliefs(&table), [record("b", 1, 0, MemberState::Down)]);
}

#[test]
fn a_suspect_that_sends_messages_does_not_go_down() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive)]);
    let mut out = Outbox::default();
    table.merge(at(0), record("b", 1, 0, MemberState::Suspect), &mut out);

    for second in 1..20 {
        table.on_heard(at(second * 1000), &id("b"), &mut out);
        live(&mut table, second * 1000 + 500);
    }

    assert_eq!(beliefs(&table), [record("b", 1, 0, MemberState::Suspect)]);
}

#[test]
fn a_ping_carries_the_record_that_its_target_must_refute() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Down), record("c", 1, 0, MemberState::Alive)]);

    assert_eq!(table.rumours_for(&id("b"), RUMOURS_MAX)[1], record("b", 1, 0, MemberState::Down));
    assert_eq!(table.rumours_for(&id("c"), RUMOURS_MAX), [table.me().clone()]);
}

#[test]
fn a_record_is_repeated_a_limited_number_of_times() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive)]);
    table.merge(at(0), record("c", 1, 0, MemberState::Alive), &mut Outbox::default());

    let told = (0..100).filter(|_| table.rumours_for(&id("b"), RUMOURS_MAX).len() > 1).count();

    assert_eq!(told, gossip::repeats(2) as usize);
}

/// A ping that carries the sender's own record.
fn ping_from(table: &mut Membership, now: Now, own: &Member, out: &mut Outbox) {
    let ping = Ping { nonce: 7, seen: 0, table: 0, rumours: vec![own.clone()] };
    table.on_ping(now, &own.id, ping, 0, out);
}

#[test]
fn a_member_gets_the_table_while_its_record_is_tied_with_the_known_one() {
    let known = record("b", 2, 0, MemberState::Alive);
    let counted = Member { quorum: crate::model::QuorumState::Counted(1), ..known.clone() };
    let syncing = Member { mode: Mode::Syncing, ..known.clone() };
    let raised = Member { incarnation: 1, ..counted.clone() };
    let mut table = load(vec![known.clone()]);
    ping_from(&mut table, at(1), &known, &mut Outbox::default());

    let tables = [known, counted, syncing, raised].map(|own| {
        let mut out = Outbox::default();
        ping_from(&mut table, at(2), &own, &mut out);
        out.take().iter().filter(|action| matches!(action, Action::Send(_, Message::MemberTable(_)))).count()
    });

    assert_eq!(tables, [0, 1, 1, 0]);
}

#[test]
fn a_withdrawn_node_does_not_answer_a_tied_record() {
    let known = record("b", 2, 0, MemberState::Alive);
    let mut table = load(vec![known.clone()]);
    let first = Member { address: elsewhere(), ..table.me().clone() };
    table.withdraw(at(0), &first, &mut Outbox::default());
    let mut out = Outbox::default();

    ping_from(&mut table, at(1), &Member { mode: Mode::Syncing, ..known }, &mut out);

    assert!(out.take().is_empty());
}

fn refusals(out: &mut Outbox, to: &Address) -> usize {
    let is_it = |action: &Action| matches!(action, Action::SendTo(at, Message::Refuse(_)) if at == to);
    out.take().iter().filter(|action| is_it(action)).count()
}

fn elsewhere() -> Address {
    Address::new("elsewhere:7000").unwrap()
}

#[test]
fn a_node_id_stays_with_its_live_holder_and_the_claim_is_refused() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();
    let holder = record("b", 1, 0, MemberState::Alive);
    let claimant = Member { address: elsewhere(), joined: WallTime(9), boot_count: 5, ..holder.clone() };
    ping_from(&mut table, at(0), &holder, &mut out);

    table.on_member_table(at(10), &id("b"), greeting(claimant.clone()), 0, &mut out);
    ping_from(&mut table, at(20), &holder, &mut out);

    assert_eq!(refusals(&mut out, &elsewhere()), 1);
    live(&mut table, 2_000);
    assert_eq!(table.address(&id("b")), Some(&holder.address));
}

#[test]
fn a_moved_member_keeps_its_id_if_its_old_address_stays_silent() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive)]);
    let mut out = Outbox::default();
    let moved = Member { address: elsewhere(), boot_count: 2, ..record("b", 1, 0, MemberState::Alive) };

    table.on_member_table(at(10), &id("b"), greeting(moved), 0, &mut out);
    assert_ne!(table.address(&id("b")), Some(&elsewhere()), "the old place is asked first");
    live(&mut table, 2_000);

    assert_eq!(table.address(&id("b")), Some(&elsewhere()));
}

#[test]
fn a_member_whose_move_arrives_by_gossip_is_no_duplicate_of_itself() {
    let (mut table, mut out) = (load(vec![record("b", 1, 0, MemberState::Alive)]), Outbox::default());
    let moved = Member { address: elsewhere(), ..record("b", 2, 0, MemberState::Alive) };

    ping_from(&mut table, at(10), &moved, &mut out);
    table.merge(at(20), moved.clone(), &mut out);
    ping_from(&mut table, at(30), &moved, &mut out);

    assert_eq!(refusals(&mut out, &elsewhere()), 0);
}

#[test]
fn a_member_that_has_stopped_in_order_moves_at_once() {
    let stopped = Member { mode: Mode::Draining, ..record("b", 1, 1, MemberState::Alive) };
    let moved = Member { address: elsewhere(), ..record("b", 2, 0, MemberState::Alive) };
    let (mut table, mut out) = (load(vec![stopped.clone()]), Outbox::default());

    for own in [&moved, &stopped, &moved] {
        ping_from(&mut table, at(10), own, &mut out);
        assert_eq!(table.address(&id("b")), Some(&elsewhere()));
    }
    assert_eq!(refusals(&mut out, &stopped.address), 0);
}

#[test]
fn the_later_of_two_nodes_with_one_id_withdraws() {
    let (mut older, mut younger) = (load(Vec::new()), load(Vec::new()));
    let mut out = Outbox::default();
    younger.me.joined = WallTime(2_000_000);
    younger.me.address = elsewhere();
    let seen_of = |table: &Membership| Member { boot_count: 9, ..table.me().clone() };

    let (of_older, of_younger) = (seen_of(&older), seen_of(&younger));
    older.merge(at(0), of_younger, &mut out);
    younger.merge(at(0), of_older, &mut out);

    assert!(!older.joining.has_withdrawn() && younger.joining.has_withdrawn());
    assert!(older.me().boot_count == 10 && younger.me().boot_count == 1, "only one of them goes on");
    assert!(live(&mut younger, 20_000).is_empty());
}

#[test]
fn a_member_becomes_suspect_when_another_one_uses_its_address() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive)]);
    let mut out = Outbox::default();
    let other =
        Member { address: table.address(&id("b")).unwrap().clone(), ..record("c", 1, 0, MemberState::Alive) };

    ping_from(&mut table, at(0), &other, &mut out);

    assert_eq!(table.member(&id("b")).unwrap().state, MemberState::Suspect);
}

#[test]
fn a_node_with_another_protocol_is_refused_and_counted_once() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();
    let protocol = crate::model::ProtocolRange { min: 90, max: 99 };
    let stranger = Member { protocol, ..record("b", 1, 0, MemberState::Alive) };

    for second in 0..20 {
        table.on_member_table(at(second * 1000), &id("b"), greeting(stranger.clone()), 0, &mut out);
    }

    assert_eq!(table.count(), 1);
    assert!(out.counters().contains(&("joins_refused", 1)), "{:?}", out.counters());
    assert_eq!(refusals(&mut out, &stranger.address), 20);
}

#[test]
fn a_suspicion_is_shorter_if_more_nodes_confirm_it() {
    let others = ["b", "c", "d", "e", "f"].map(|name| record(name, 1, 0, MemberState::Alive));
    let mut out = Outbox::default();
    let mut lasts = Vec::new();
    for confirming in 0..5 {
        let mut table = load(others.to_vec());
        table.accuse(at(0), &id("b"), &mut out);
        for name in ["c", "d", "e", "f"].iter().take(confirming) {
            table.on_unreached(&id(name), &[id("b")]);
            table.on_unreached(&id(name), &[id("b")]);
        }
        lasts.push(table.peers[&id("b")].suspicion.as_ref().unwrap().down_at.0);
    }

    assert!(lasts.windows(2).all(|pair| pair[0] >= pair[1]), "{lasts:?}");
    assert_eq!(lasts[0], Timing::default().suspect_timeout * 2);
    assert_eq!(lasts[3], Timing::default().suspect_timeout);
}

#[test]
fn a_node_that_was_stopped_declares_no_member_down() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive), record("c", 1, 0, MemberState::Alive)]);
    let mut out = Outbox::default();
    let mut rng = ChaCha8Rng::from_seed([3; 32]);
    for name in ["b", "c"] {
        table.on_heard(at(0), &id(name), &mut out);
    }
    table.accuse(at(0), &id("b"), &mut out);
    table.on_tick(at(400), 0, &mut rng, &mut out);

    table.on_tick(at(60_000), 0, &mut rng, &mut out);

    assert_eq!(table.member(&id("b")).unwrap().state, MemberState::Suspect);
    assert_eq!(table.member(&id("c")).unwrap().state, MemberState::Alive);
}

/// Lets the downtime pass until `end`, in steps of 250 ms.
fn let_downtime_pass(table: &mut Membership, from: u64, end: u64) {
    let mut out = Outbox::default();
    for step in from / 250..=end / 250 {
        table.forget_down_members(at(step * 250), &mut out);
    }
}

/// The table of a node that joined `age` ms ago and knows these members. `forget_after` is one minute.
fn table_of_age(age: u64, known: Vec<Member>) -> Membership {
    let mut table = load(known);
    table.timing.forget_after = Some(Duration::from_secs(60));
    table.downtime = downtime::Downtime::new(&table.timing, at(0));
    table.me.joined = WallTime(1_000_000 - age);
    table
}

#[test]
fn only_a_majority_forgets_members_that_are_down_for_too_long() {
    let down = ["c", "d", "e"].map(|name| record(name, 1, 0, MemberState::Down));
    let alive = ["b", "f", "g"].map(|name| record(name, 1, 0, MemberState::Alive));
    let forget = |known: Vec<Member>| {
        let mut table = table_of_age(0, known);
        let_downtime_pass(&mut table, 0, 75_000);
        table.in_states(&[MemberState::Forgotten]).len()
    };

    assert_eq!(forget([&down[..], &alive[..]].concat()), 3);
    assert_eq!(forget([&down[..], &alive[..2]].concat()), 0, "three of six are no majority");
}

#[test]
fn downtime_does_not_count_while_a_node_is_isolated() {
    let names = ["b", "c", "d", "e"];
    let mut table = table_of_age(0, names.map(|name| record(name, 1, 0, MemberState::Down)).to_vec());
    let_downtime_pass(&mut table, 0, 90_000);

    for name in &names[..3] {
        table.merge(at(90_000), record(name, 1, 1, MemberState::Alive), &mut Outbox::default());
    }
    let_downtime_pass(&mut table, 90_000, 140_000);
    assert_eq!(table.member(&id("e")).unwrap().state, MemberState::Down);

    let_downtime_pass(&mut table, 140_000, 151_000);
    assert_eq!(table.member(&id("e")).unwrap().state, MemberState::Forgotten);
}

#[test]
fn nodes_that_exchange_downtimes_do_not_count_them_twice() {
    let known = |other| vec![record(other, 1, 0, MemberState::Alive), record("d", 1, 0, MemberState::Down)];
    let (mut one, mut other) = (table_of_age(0, known("b")), table_of_age(0, known("c")));
    let mut out = Outbox::default();

    for millis in (0..30_000).step_by(70) {
        let (from, to) = if millis % 140 == 0 { (&mut one, &mut other) } else { (&mut other, &mut one) };
        from.forget_down_members(at(millis), &mut out);
        to.merge(at(millis + 10), from.member(&id("d")).unwrap().clone(), &mut out);
    }

    let counted = one.member(&id("d")).unwrap().down_ms;
    assert!((29_000..=30_100).contains(&counted), "{counted}");
}

#[test]
fn short_lived_members_that_died_do_not_block_the_majority_for_ever() {
    let known = || {
        let dead = ["c", "d", "e"].map(|name| record(name, 1, 0, MemberState::Down));
        [&dead[..], &[record("b", 1, 0, MemberState::Alive)]].concat()
    };
    let forgotten_by = |age| {
        let mut table = table_of_age(age, known());
        let_downtime_pass(&mut table, 0, 59_000);
        assert!(!table.sees_majority(at(59_000)));
        let_downtime_pass(&mut table, 59_000, 125_000);
        table.in_states(&[MemberState::Forgotten]).len()
    };

    assert_eq!(forgotten_by(120_000), 3);
    assert_eq!(forgotten_by(0), 0, "nobody is old enough to judge");
}

#[test]
fn a_node_that_is_cut_off_from_a_young_cluster_forgets_nobody() {
    let mut table =
        table_of_age(0, ["b", "c", "d"].map(|name| record(name, 1, 0, MemberState::Down)).to_vec());

    let_downtime_pass(&mut table, 0, 600_000);

    assert!(!table.sees_majority(at(600_000)));
    assert_eq!(table.in_states(&[MemberState::Forgotten]).len(), 0);
}

#[test]
fn a_node_beyond_the_limit_is_refused_with_the_reason() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive), record("c", 1, 0, MemberState::Left)])
        .with_members_max(2);
    let mut out = Outbox::default();

    let third = record("d", 1, 0, MemberState::Alive);
    table.on_member_table(at(0), &id("d"), greeting(third.clone()), 0, &mut out);
    assert_eq!(refusals(&mut out, &third.address), 0, "records of removed members make room");

    let fourth = record("e", 1, 0, MemberState::Alive);
    table.on_member_table(at(0), &id("e"), greeting(fourth.clone()), 0, &mut out);
    assert_eq!(refusals(&mut out, &fourth.address), 1);
    assert_eq!(table.count(), 3);
}

#[test]
fn a_full_table_keeps_the_latest_removed_members_in_any_order() {
    for order in [["b", "c", "d"], ["d", "c", "b"], ["c", "d", "b"]] {
        let mut table = load(Vec::new()).with_members_max(2);

        for name in order {
            table.merge(at(0), record(name, 1, 0, MemberState::Left), &mut Outbox::default());
        }

        assert_eq!(table.in_states(&[MemberState::Left]), [id("c"), id("d")], "{order:?}");
    }
}

#[test]
fn an_old_name_of_a_renamed_node_leaves_unless_somebody_answers() {
    let known = ["b", "c"].map(|name| record(name, 0, 0, MemberState::Alive)).to_vec();
    let mut table = load(known).with_old_names(vec![id("b"), id("c")]);

    live(&mut table, 900);
    assert_eq!(table.in_states(&[MemberState::Suspect]), [id("b"), id("c")]);
    table.merge(at(900), record("c", 0, 1, MemberState::Alive), &mut Outbox::default());
    table.on_heard(at(900), &id("c"), &mut Outbox::default());
    live(&mut table, 8_000);

    assert_eq!(table.member(&id("b")).unwrap().state, MemberState::Left);
    assert_ne!(table.member(&id("c")).unwrap().state, MemberState::Left);
}

#[test]
fn a_refused_node_knows_it_until_a_member_accepts_it() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();

    table.on_refused(&id("b"), "there is no room", &mut out);
    assert_eq!(table.refused(), Some("there is no room"));

    table.on_member_table(at(0), &id("b"), greeting(record("b", 1, 0, MemberState::Alive)), 0, &mut out);
    assert_eq!(table.refused(), None);
}

#[test]
fn the_number_of_removed_members_is_limited() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();

    for number in 0..1_000_u64 {
        let name = format!("n{number}");
        table.merge(at(0), record(&name, 1, 0, MemberState::Alive), &mut out);
        table.merge(at(0), record(&name, 1, 0, MemberState::Left), &mut out);
    }

    assert_eq!(table.others().count(), REMOVED_MAX);
}

#[test]
fn a_node_whose_seed_address_is_its_own_does_not_refuse_itself() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();

    table.on_member_table(at(0), &id("a"), greeting(table.me().clone()), 0, &mut out);

    assert_eq!(out.take(), []);
}

#[test]
fn only_members_that_are_down_can_be_removed() {
    let mut table = load(vec![record("b", 1, 0, MemberState::Alive), record("c", 1, 0, MemberState::Down)]);
    let mut out = Outbox::default();

    assert!(table.remove(at(0), &id("b"), false, &mut out).is_err());
    assert!(table.remove(at(0), &id("x"), false, &mut out).is_err());
    table.remove(at(0), &id("c"), false, &mut out).unwrap();

    assert!(table.takes_data_from(&id("b")) && !table.takes_data_from(&id("c")));
    assert_eq!(table.count(), 2);
}

#[test]
fn a_refusal_is_reported_once_and_truncated() {
    let mut table = load(Vec::new());
    let mut out = Outbox::default();

    table.on_refused(&id("b"), &"x".repeat(1_000_000), &mut out);
    table.on_refused(&id("b"), &"x".repeat(1_000_000), &mut out);

    let actions = out.take();
    let [Action::Event(event)] = &actions[..] else { panic!("{actions:?}") };
    assert!(event.text.len() < 300);
}

#[test]
fn two_nodes_that_declared_each_other_down_recover() {
    let mut cluster = crate::testing::Cluster::new("a b", 11);
    let states = |cluster: &mut crate::testing::Cluster, name| match cluster
        .ask(name, crate::model::Request::Members)
    {
        crate::model::Reply::Members(views) => {
            views.into_iter().map(|view| view.member.state).collect::<Vec<_>>()
        }
        other => panic!("{other:?}"),
    };
    cluster.partition("a | b");
    cluster.run(Duration::from_secs(10));
    assert_eq!(states(&mut cluster, 'a'), [MemberState::Alive, MemberState::Down]);
    assert_eq!(states(&mut cluster, 'b'), [MemberState::Down, MemberState::Alive]);

    cluster.heal();
    cluster.run(Duration::from_secs(2));

    assert_eq!(states(&mut cluster, 'a'), [MemberState::Alive, MemberState::Alive]);
    assert_eq!(states(&mut cluster, 'b'), [MemberState::Alive, MemberState::Alive]);
}
