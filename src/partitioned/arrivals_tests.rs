use super::*;
use crate::model::{Labels, NodeId};

const PAUSE: Duration = Duration::from_millis(500);

fn members(count: u64) -> Vec<Candidate> {
    let id = |number| NodeId::new(&format!("n{number}")).unwrap();
    (0..count).map(|number| Candidate { id: id(number), labels: Labels::default(), capacity: 1 }).collect()
}

fn at(millis: u64) -> Instant {
    Instant::default() + Duration::from_millis(millis)
}

#[test]
fn each_arrival_begins_a_new_pause_but_a_departure_does_not() {
    let mut arrivals = MemberArrivals::after(members(1));
    assert!(arrivals.are_over(at(0), &members(1), PAUSE));
    assert!(!arrivals.are_over(at(100), &members(2), PAUSE));
    assert!(!arrivals.are_over(at(400), &members(3), PAUSE));
    assert_eq!(arrivals.end(), Some(at(900)));
    assert!(arrivals.are_over(at(900), &members(3), PAUSE));
    assert!(arrivals.are_over(at(901), &members(2), PAUSE));
}

#[test]
fn endless_arrivals_delay_moves_for_ten_pauses() {
    let mut arrivals = MemberArrivals::default();
    let first = (0..100).find(|step| arrivals.are_over(at(step * 250), &members(step + 1), PAUSE));
    assert_eq!(first, Some(20));
}
