use super::*;
use crate::dialling::DUPLICATE_WINDOW;
use crate::transport::LaneLimit;

#[derive(Default)]
struct Plain;

impl Dialect for Plain {
    const LANES: &[LaneLimit] = &[LaneLimit { frames: 10, bytes: 1000 }];

    fn is_valid(_: &Bytes) -> bool {
        true
    }
}

type Registry = super::Registry<Plain>;

const SECOND: Duration = Duration::from_secs(1);

fn address(port: u16) -> Address {
    Address::new(&format!("127.0.0.1:{port}")).unwrap()
}

fn hello(id: &str, port: u16, instance: u128) -> Peer {
    Peer { id: NodeId::new(id).unwrap(), address: address(port), instance }
}

fn me() -> NodeId {
    NodeId::new("m").unwrap()
}

fn frame() -> Bytes {
    Bytes::from_static(b"frame")
}

/// Whether the connection `serial` currently carries the frames to `id`.
fn is_current(registry: &mut Registry, id: &str, serial: u64) -> bool {
    registry.next(&NodeId::new(id).unwrap(), serial) != WriterAction::Finish
}

#[test]
fn of_two_simultaneous_connections_the_one_from_the_lower_node_id_stays() {
    let now = Instant::now();
    for i_am_lower in [true, false] {
        let peer = hello(if i_am_lower { "z" } else { "a" }, 2, 7);
        for mine_first in [true, false] {
            let mut registry = Registry::default();
            let first = registry.register(&me(), &peer, mine_first, now).serial;
            let second = registry.register(&me(), &peer, !mine_first, now).serial;

            let (mine, theirs) = if mine_first { (first, second) } else { (second, first) };
            assert_eq!(is_current(&mut registry, peer.id.as_str(), mine), i_am_lower);
            assert_eq!(is_current(&mut registry, peer.id.as_str(), theirs), !i_am_lower);
        }
    }
}

#[test]
fn a_restarted_or_reconnecting_peer_replaces_its_old_connection() {
    let now = Instant::now();
    for (instance, later) in [(7, DUPLICATE_WINDOW), (8, SECOND)] {
        let mut registry = Registry::default();
        registry.register(&me(), &hello("z", 2, 7), true, now);
        let second = registry.register(&me(), &hello("z", 2, instance), false, now + later).serial;
        assert!(is_current(&mut registry, "z", second));
    }
}

#[test]
fn queued_frames_are_sent_on_the_next_connection() {
    let now = Instant::now();
    let mut registry = Registry::default();
    assert!(
        matches!(registry.send(&address(1), &address(2), frame(), now), QueueResult::Dial(to) if to == address(2))
    );
    assert!(matches!(registry.send(&address(1), &address(2), frame(), now), QueueResult::Waits));

    let serial = registry.register(&me(), &hello("a", 2, 7), false, now).serial;

    let id = NodeId::new("a").unwrap();
    assert_eq!(registry.next(&id, serial), WriterAction::Write(vec![frame(), frame()]));
    assert_eq!(registry.next(&id, serial), WriterAction::Wait);
    assert!(matches!(registry.send(&address(1), &address(2), frame(), now), QueueResult::Wake(_)));
    assert_eq!(registry.dial_failed(&address(2), DialFailure::Unreachable, 0.5, now), 0);
    assert_eq!(registry.next(&id, serial), WriterAction::Write(vec![frame()]));
}

#[test]
fn a_failed_dial_is_repeated_ever_more_slowly_down_to_once_a_second() {
    let start = Instant::now();
    let mut now = start;
    let mut registry = Registry::default();
    let mut dials = Vec::new();
    while now - start < 5 * SECOND {
        if let QueueResult::Dial(to) = registry.send(&address(1), &address(2), frame(), now) {
            dials.push((now - start).as_millis());
            assert_eq!(registry.dial_failed(&to, DialFailure::Unreachable, 1.0, now), 1);
        }
        now += Duration::from_millis(1);
    }

    assert_eq!(dials, [0, 250, 750, 1750, 2750, 3750, 4750]);
}

#[test]
fn a_long_connection_is_replaced_at_once_if_frames_are_waiting() {
    let now = Instant::now();
    let mut registry = Registry::default();
    let serial = registry.register(&me(), &hello("a", 2, 7), true, now).serial;
    registry.send(&address(1), &address(2), frame(), now);

    let dial = registry.ended(&NodeId::new("a").unwrap(), serial, 0.0, now + 60 * SECOND);

    assert_eq!(dial, Some(address(2)));
    assert_eq!(registry.ended(&NodeId::new("a").unwrap(), serial, 0.0, now + 60 * SECOND), None);
}

#[test]
fn an_alias_leads_to_the_advertised_address_until_that_is_unreachable() {
    let now = Instant::now();
    let mut registry = Registry::default();
    let alias = Address::new("localhost:2").unwrap();
    registry.send(&address(1), &alias, frame(), now);
    registry.dial_succeeded(&alias, &address(2), now);
    let serial = registry.register(&me(), &hello("a", 2, 7), true, now).serial;
    assert_eq!(registry.next(&NodeId::new("a").unwrap(), serial), WriterAction::Write(vec![frame()]));
    assert!(matches!(registry.send(&address(1), &alias, frame(), now), QueueResult::Wake(_)));

    registry.ended(&NodeId::new("a").unwrap(), serial, 0.0, now + 60 * SECOND);
    registry.dial_failed(&address(2), DialFailure::Unreachable, 0.0, now + 60 * SECOND);

    let sent = registry.send(&address(1), &alias, frame(), now + 60 * SECOND);
    assert!(matches!(sent, QueueResult::Dial(to) if to == alias));
}

#[test]
fn an_address_of_this_node_itself_is_not_tried_again_for_a_while() {
    let now = Instant::now();
    let mut registry = Registry::default();
    let alias = Address::new("localhost:1").unwrap();
    assert!(matches!(registry.send(&address(1), &address(1), frame(), now), QueueResult::Own));
    assert!(matches!(registry.send(&address(1), &alias, frame(), now), QueueResult::Dial(_)));
    registry.dial_failed(&alias, DialFailure::Own, 0.0, now);

    assert!(matches!(registry.send(&address(1), &alias, frame(), now + SECOND), QueueResult::Own));
    assert!(matches!(registry.send(&address(1), &alias, frame(), now + SELF_MEMORY), QueueResult::Dial(_)));
}

#[test]
fn addresses_and_connections_are_bounded() {
    let now = Instant::now();
    let mut registry = Registry::default();
    let connected = registry.register(&me(), &hello("a", 2, 7), true, now).serial;
    for port in 10..5000 {
        registry.send(&address(1), &address(port), frame(), now);
        registry.dial_failed(&address(port), DialFailure::Unreachable, 0.0, now);
    }

    assert_eq!(registry.routes.len(), ROUTES_MAX);
    assert!(is_current(&mut registry, "a", connected));
    let entered = (0..2 * CONNECTIONS_MAX).filter(|_| registry.enter(None)).count();
    assert_eq!(entered, CONNECTIONS_MAX);
    registry.leave(None);
    assert!(registry.enter(None));
    registry.stop();
    registry.leave(None);
    assert!(!registry.enter(None));
}

#[test]
fn one_peer_cannot_take_all_connections() {
    let mut registry = Registry::default();
    let (greedy, other) = (NodeId::new("greedy").unwrap(), NodeId::new("other").unwrap());

    let entered = (0..CONNECTIONS_MAX).filter(|_| registry.enter(Some(&greedy))).count();

    assert_eq!(entered, CONNECTIONS_PER_PEER_MAX);
    assert!(registry.enter(Some(&other)));
    registry.leave(Some(&greedy));
    assert!(registry.enter(Some(&greedy)));
}

#[test]
fn nodes_with_the_same_address_each_get_their_own_frames() {
    let (mut registry, now) = (Registry::default(), Instant::now());
    let shops = ["north", "south"].map(|id| hello(id, 1, 7));
    let serials = shops.each_ref().map(|shop| registry.register(&me(), shop, false, now).serial);
    for (shop, serial) in shops.iter().zip(serials) {
        let frame = Bytes::from(shop.id.to_string());
        registry.send(&address(1), &with_name(&shop.id, &shop.address), frame.clone(), now);
        assert_eq!(registry.next(&shop.id, serial), WriterAction::Write(vec![frame]));
    }
}
