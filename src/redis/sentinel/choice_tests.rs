use std::time::Duration;

use super::choice::NodeChoice;
use crate::model::offer::PeerOffer::{self, Away, Made, Unheard};
use crate::model::offer::RedisOffer;
use crate::model::{Address, Instant, NodeId};

fn id(name: &str) -> NodeId {
    NodeId::new(name).unwrap()
}

fn offer(term: Option<u64>, names: Option<&str>) -> RedisOffer {
    let address = Address::new("host:1").unwrap();
    RedisOffer { address, zone: None, is_ready: true, term, names: names.map(id), was_asked: true }
}

/// The choice of node `a` beside `b` and `c`, and whether it disconnects its clients.
fn step(choice: &mut NodeChoice, second: u64, b: PeerOffer, c: PeerOffer) -> (Option<&str>, bool) {
    let now = Instant::default() + Duration::from_secs(second);
    let dismisses = choice.step(now, vec![(id("b"), b), (id("c"), c)]);
    (choice.named().map(|(id, _)| id.as_str()), dismisses)
}

#[test]
fn a_node_waits_a_limited_time_for_a_member_that_may_have_the_clients() {
    let a = &mut NodeChoice::new(id("a"), offer(None, None));
    assert_eq!(step(a, 0, Unheard, Away), (None, false));
    assert_eq!(step(a, 5, Unheard, Away), (Some("a"), false));
}

#[test]
fn clients_move_to_a_returned_node_once_it_has_their_writes_or_after_ten_seconds() {
    for is_level in [true, false] {
        let (a, b) = (&mut NodeChoice::new(id("a"), offer(None, None)), Made(offer(Some(1), Some("b"))));
        step(a, 0, Away, Away);
        assert_eq!(step(a, 1, b.clone(), Away), (Some("a"), false));
        if is_level {
            a.on_level(&id("b"));
        }
        assert_eq!(step(a, if is_level { 2 } else { 11 }, b, Away), (Some("b"), true));
    }
}

#[test]
fn a_node_keeps_its_clients_while_a_peer_would_send_them_back() {
    let (a, b) = (&mut NodeChoice::new(id("a"), offer(Some(1), Some("a"))), Made(offer(Some(2), Some("b"))));
    let dismissals = ["a", "b", "b"].map(|named| step(a, 0, b.clone(), Made(offer(None, Some(named)))).1);
    assert_eq!(dismissals, [false, true, false]);
}

#[test]
fn a_node_that_has_not_caught_up_is_never_named() {
    let behind = |term| RedisOffer { is_ready: false, ..offer(term, None) };
    let a = &mut NodeChoice::new(id("a"), behind(None));
    assert_eq!(step(a, 0, Made(behind(Some(9))), Away), (None, false));
}

#[test]
fn a_restarted_node_disconnects_the_clients_that_were_sent_to_its_earlier_process() {
    let (a, b) = (&mut NodeChoice::new(id("a"), offer(None, None)), Made(offer(Some(2), Some("b"))));
    assert_eq!([0, 1].map(|second| step(a, second, b.clone(), Away).1), [true, false]);
}

#[test]
fn a_node_disconnects_the_clients_that_a_member_may_have_sent_unseen() {
    let (a, b) = (&mut NodeChoice::new(id("a"), offer(None, None)), Made(offer(Some(2), Some("b"))));
    step(a, 0, Made(offer(None, None)), Away);
    let c = Made(offer(None, Some("b")));
    let dismissals = [Away, c.clone(), Away, c].map(|c| step(a, 1, b.clone(), c).1);
    assert_eq!(dismissals, [true, true, false, false]);
}

#[test]
fn a_peer_without_an_address_is_never_named() {
    let shop = RedisOffer { address: Address::new("b.invalid:1").unwrap(), ..offer(Some(9), Some("b")) };
    assert_eq!(step(&mut NodeChoice::new(id("a"), offer(None, None)), 0, Made(shop), Away).0, Some("a"));
}
