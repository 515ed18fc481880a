use super::*;
use crate::model::{Mode, ProtocolRange, WallTime};

fn id(name: &str) -> NodeId {
    NodeId::new(name).unwrap()
}

fn at(seconds: u64) -> Instant {
    Instant(Duration::from_secs(seconds))
}

fn shop(state: MemberState) -> Member {
    Member {
        id: id("shop"),
        address: Address::new("shop:1").unwrap(),
        boot_count: 1,
        incarnation: 0,
        state,
        joined: WallTime(0),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: ProtocolRange { min: 1, max: 1 },
        placement: None,
    }
}

fn with_members(names: impl IntoIterator<Item = NodeId>) -> Refusals {
    let mut refusals = Refusals::default();
    refusals.follow_members(at(0), || Some(names.into_iter().collect()));
    refusals
}

fn call(reason: RefusalReason, seconds: u64) -> RefusedCall {
    RefusedCall { refusal: reason.by(RefusingEnd::ThisNode), is_twin: false, at: at(seconds) }
}

#[test]
fn a_claimed_name_explains_only_a_member_that_is_away_and_only_for_a_while() {
    let mut refusals = with_members([id("shop")]);
    let refused = call(RefusalReason::WrongSecret, 10);
    refusals.on_call(Some(&id("shop")), refused);

    assert_eq!(refusals.of_member(&shop(MemberState::Alive), false, at(11)), None);
    assert_eq!(refusals.of_member(&shop(MemberState::Down), false, at(99)), Some(refused.refusal));
    assert_eq!(refusals.of_member(&shop(MemberState::Down), false, at(100)), None);
    refusals.on_connected(&id("shop"));
    assert_eq!(refusals.of_member(&shop(MemberState::Down), false, at(11)), None);
}

#[test]
fn a_twin_is_named_beside_the_member_that_is_alive() {
    let mut refusals = with_members([id("shop")]);
    let refused = RefusedCall { is_twin: true, ..call(RefusalReason::IdTaken, 0) };
    refusals.on_call(Some(&id("shop")), refused);

    assert_eq!(refusals.of_member(&shop(MemberState::Alive), false, at(1)), Some(refused.refusal));
}

#[test]
fn strangers_take_no_memory_and_one_report_and_hide_no_member() {
    let mut refusals = with_members([id("shop")]);
    let mut report =
        |name: &str, seconds| refusals.on_call(Some(&id(name)), call(RefusalReason::WrongSecret, seconds));

    assert_eq!((0..5000).filter(|number| report(&format!("x{number}"), 1)).count(), 1);
    assert_eq!([report("shop", 2), report("shop", 601), report("shop", 602)], [true, false, true]);
    assert_eq!(refusals.calls.len(), 1);
}

#[test]
fn the_reports_of_one_interval_are_bounded() {
    let names = Vec::from_iter((0..1000).map(|number| id(&format!("m{number}"))));
    let mut refusals = with_members(names.clone());

    let reports = names.iter().filter(|name| refusals.on_call(Some(name), call(RefusalReason::NeedsTls, 1)));
    assert_eq!(reports.count(), REPORTS_MAX);
}

#[test]
fn a_refused_dial_concerns_a_member_unless_another_node_has_answered() {
    use MemberState::{Alive, Down};
    use RefusalReason::{NotJoined, OtherNode, UnexpectedAnswer, WrongSecret};

    let table = [
        (WrongSecret, Some("shop"), Down, Some(WrongSecret)),
        (WrongSecret, None, Alive, Some(WrongSecret)),
        (WrongSecret, Some("other"), Down, Some(OtherNode)),
        (WrongSecret, Some("other"), Alive, None),
        (UnexpectedAnswer, None, Alive, None),
        (NotJoined, Some("shop"), Down, None),
    ];
    for (reason, named, state, expected) in table {
        let member = shop(state);
        let mut refusals = Refusals::default();
        refusals.on_dial(
            &member.address,
            RefusedDial { refusal: reason.by(RefusingEnd::Peer), named: named.map(id) },
        );

        let found = refusals.of_member(&member, true, at(0)).map(|refusal| refusal.reason);
        assert_eq!(found, expected, "{reason:?} from {named:?} while {state:?}");
        assert_eq!(refusals.of_member(&member, false, at(0)), None, "a later dial has ended otherwise");
    }
}
