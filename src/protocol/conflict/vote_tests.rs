use std::time::Duration;

use itertools::Itertools;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::model::{Address, Member, MemberState, Mode, Now, Stamp, WallTime};
use crate::protocol::outbox::Action;
use crate::protocol::timing::Timing;
use crate::protocol::wire::message::MemberTable;
use crate::storage::memory::{Memory, Tables};
use crate::storage::{Batch, Storage};

const VOTE_MAX: Duration = Duration::from_secs(5);
/// The node under test has written value 2.
const OWN: Origin = Origin(3);

/// The value written by origin `1 + number`. A lower number has the older author.
fn value(number: u8) -> Version {
    Version {
        stamp: Stamp { millis: 1000, counter: 1 },
        dot: Dot { origin: Origin(1 + u64::from(number)), seq: 1 },
        author_joined: WallTime(u64::from(number)),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: String::new(),
        value: vec![number].into(),
    }
}

fn key() -> Key {
    Key::from_path("k").unwrap()
}

fn member(name: &str) -> Member {
    Member {
        id: NodeId::new(name).unwrap(),
        address: Address::new(&format!("{name}:1")).unwrap(),
        boot_count: 1,
        incarnation: 0,
        state: MemberState::Alive,
        joined: WallTime(0),
        mode: Mode::Normal,
        down_ms: 0,
        quorum: Default::default(),
        origin: None,
        policies: 0,
        protocol: crate::protocol::wire::codec::PROTOCOL,
        placement: None,
    }
}

fn members(count: u8) -> Membership {
    let mut rng = ChaCha8Rng::from_seed([1; 32]);
    let now = Now::default();
    let mut members =
        Membership::load(member("me"), Vec::new(), Vec::new(), Timing::default(), now, &mut rng);
    for number in 0..count {
        let peer = member(&format!("p{number}"));
        let table = MemberTable { members: vec![peer.clone()], answer: false };
        members.on_member_table(now, &peer.id, table, 0, &mut Outbox::default());
    }
    members
}

/// The value that the node confirms after it has received value 0, with its votes. `None` stands for a silent peer.
fn poll(ballots: &[Option<u8>]) -> Option<(u8, u16)> {
    let (mut store, mut batch) = (Memory::new(Tables::default()), Batch::default());
    let mut log = rows::ChangeLog::load(&store).unwrap();
    rows::put_row(&store, &mut log, &mut batch, &key(), &value(0).into(), &[]).unwrap();
    store.apply(batch).unwrap();
    let (mut votes, mut out) = (Votes::new(CollisionRule::Majority, VOTE_MAX), Outbox::default());
    let (now, members, seen) = (Instant::default(), members(ballots.len() as u8), DotSet::default());
    let collision = Collision { key: key(), held: value(2), came: value(0) };
    votes.on_collision(now, Some(OWN), collision, &mut ChaCha8Rng::from_seed([7; 32]), &mut out);
    votes.on_tick(now, &store, &seen, &members, &mut out).unwrap();
    for action in out.take() {
        let Action::Send(peer, Message::VoteRequest(request)) = action else { continue };
        let first = ballots[peer.as_str()[1..].parse::<usize>().unwrap()].map(|number| value(number).dot);
        for _ in 0..2 {
            votes.on_vote_reply(&peer, &VoteReply { poll: request.poll, first }, None, &mut out);
        }
    }
    votes.on_tick(now + VOTE_MAX, &store, &seen, &members, &mut out).unwrap();
    votes
        .take_counted()
        .into_iter()
        .rev()
        .find_map(|(result, _)| result)
        .map(|result| (result.confirmed.value[0], result.votes))
}

/// The value with most votes, the lowest of several, and its votes.
fn plurality(ballots: &[u8]) -> (u8, u16) {
    let votes = |value| ballots.iter().chain([&2]).filter(|ballot| **ballot == value).count() as u16;
    (0..4).rev().map(|value| (value, votes(value))).max_by_key(|(_, votes)| *votes).unwrap()
}

#[test]
fn a_poll_decides_only_what_no_missing_vote_could_change() {
    let choices = [None, Some(0), Some(1), Some(2), Some(3)];
    for ballots in (0..=4).flat_map(|peers| vec![choices; peers].into_iter().multi_cartesian_product()) {
        let completions =
            ballots.iter().map(|ballot| ballot.map_or(0..4, |it| it..it + 1)).multi_cartesian_product();
        let winners: Vec<(u8, u16)> = completions.map(|all| plurality(&all)).collect();
        match (poll(&ballots), &winners[..]) {
            // The voters of value 1 confirm it with as many votes, and the order of versions prefers it.
            (Some((2, votes)), [(1, same)]) => assert_eq!(votes, *same, "{ballots:?}"),
            (Some(result), [only]) => assert_eq!(result, *only, "{ballots:?}"),
            (Some((value, _)), _) => {
                assert!(winners.iter().all(|(winner, _)| *winner == value), "{ballots:?}")
            }
            (None, [(only, _)]) => assert!([1, 3].contains(only), "{ballots:?}"),
            (None, _) => {}
        }
    }
    assert_eq!(poll(&[Some(2), Some(2), None, None]), Some((2, 3)));
}

#[test]
fn ballots_stay_within_their_bound() {
    let (mut votes, mut out) = (Votes::new(CollisionRule::Majority, VOTE_MAX), Outbox::default());
    let mut rng = ChaCha8Rng::from_seed([7; 32]);
    for number in 0..ARRIVALS_MAX + 10 {
        let collision = Collision {
            key: Key::from_path(&format!("k/{number}")).unwrap(),
            held: value(2),
            came: value(0),
        };
        votes.on_collision(Instant::default(), Some(OWN), collision, &mut rng, &mut out);
    }
    assert_eq!((votes.polls.len(), votes.by_number.len()), (ARRIVALS_MAX, ARRIVALS_MAX));
    assert!(out.counters().contains(&("collisions_not_voted", 10)));
}
