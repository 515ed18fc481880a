//! Votes on timestamp collisions: two values of a key with equal timestamps, both written by clients.
//!
//! The order of versions picks a leader at once. Each member keeps its first value as its *ballot*. One whose value is behind asks all members
//! which value they had first. It confirms the value with most votes by a *vote result*: a new version that wins over both.
//!
//! - A poll decides only if the missing votes could not change its outcome. Otherwise it stays open, also across restarts.
//! - A member that meets a rival *marks* the leader at once: it writes a result with one vote, that of the author.
//!   A later copy of the row then brings no client's write, so its member has no ballot, and abstains.
//! - From cluster level 11 on, equal values of several authors share their votes.
//! - A value that a node has dropped unasked loses to a rival that this node had not met.
//! - A member can confirm only the two values that it has. Any other value is confirmed by one of its own voters.
//! - Two such values may tie, and both get a result. The order of versions then prefers the older author.
//! - A later write, a delete, an increment or a change of the deadline ends the poll.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::{Rng, RngExt};

use crate::model::{ClusterLevel, Dot, DotSet, Feature, Instant, Key, NodeId, Origin, Version};
use crate::protocol::conflict::ballot_rule::{RivalFacts, opens_ballot};
use crate::protocol::conflict::decisions::header;
use crate::protocol::conflict::{cell, order};
use crate::protocol::membership::Membership;
use crate::protocol::outbox::{Level, Outbox};
use crate::protocol::questions::OpenQuestion;
use crate::protocol::wire::message::{Message, ValueDigest, VoteCount, VoteReply, VoteRequest};
use crate::storage::rows::{self, ballots};
use crate::storage::{Batch, Read, StorageError};

/// Maximum number of polls that one turn continues.
pub const POLLS_MAX: usize = 256;
/// Maximum size of all ballots, in bytes.
pub const POLL_BYTES_MAX: usize = 16 << 20;
/// Maximum number of ballots. Without room for its ballot, a member votes for the leader.
pub const ARRIVALS_MAX: usize = 4096;
/// The vote of a member that abstains. No value has this dot.
const ABSTENTION: Dot = Dot::NEVER;
/// Pause before the polls that a turn has left over.
const PAUSE: Duration = Duration::from_millis(10);

/// The rule for two values of a key with equal timestamps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CollisionRule {
    /// The value that most members received first wins. The older author wins a tie.
    Majority,
    /// The older author wins.
    Oldest,
}

impl CollisionRule {
    /// The name in configurations.
    pub fn word(self) -> &'static str {
        match self {
            CollisionRule::Majority => "majority",
            CollisionRule::Oldest => "oldest",
        }
    }

    /// The rule with this name.
    ///
    /// # Errors
    /// No rule has this name.
    pub fn from_word(word: &str) -> Result<CollisionRule, String> {
        match word {
            "majority" => Ok(CollisionRule::Majority),
            "oldest" => Ok(CollisionRule::Oldest),
            other => Err(format!("`{other}` is neither majority nor oldest")),
        }
    }
}

/// Two values of a key with equal timestamps at this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Collision {
    /// The key.
    pub key: Key,
    /// The stored value.
    pub held: Version,
    /// The new value.
    pub came: Version,
}

/// The result of a poll. It is written only if the key still has one of the two values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteResult {
    /// The key.
    pub key: Key,
    /// The winner by the order of versions, then the loser.
    pub pair: [Dot; 2],
    /// The write to confirm.
    pub confirmed: Version,
    /// Number of members that received this write first; at least one.
    pub votes: u16,
}

/// The ballots of one node, and their polls.
#[derive(Debug)]
pub struct Votes {
    rule: CollisionRule,
    vote_max: Duration,
    /// It decides whether equal values share their votes.
    pub(crate) level: ClusterLevel,
    polls: BTreeMap<Key, Poll>,
    by_number: BTreeMap<u64, Key>,
    bytes: usize,
    unsaved: BTreeSet<Key>,
    next: Option<Instant>,
    /// The keys whose leader may still need its mark.
    unmarked: BTreeSet<Key>,
    /// The decided polls. One that a mark has settled needs no result.
    results: Vec<(Option<VoteResult>, VoteCount)>,
}

#[derive(Debug)]
struct Poll {
    number: u64,
    ballot: Version,
    votes: OpenQuestion<Vote>,
    count_at: Instant,
}

#[derive(Clone, Copy, Debug)]
struct Vote {
    /// [`ABSTENTION`] for a member that abstains.
    first: Dot,
    value: Option<ValueDigest>,
}

enum PollOutcome {
    Open,
    /// The ballot can change nothing any more.
    Over,
    Decided(Box<(Option<VoteResult>, VoteCount)>),
}

/// The value that a row shows during a poll.
struct Leader {
    /// The stored version. For a marker, it is the header of the dropped value, with the marker's dot.
    held: Version,
    standing: Standing,
    is_dropped: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Standing {
    /// A client's write.
    Written,
    /// It has met a rival. Its votes are still to be counted, but it has at least one.
    Marked,
    /// A vote result, whose count stands.
    Counted,
}

impl Leader {
    /// `None` if the row has a delete, increments or a changed deadline.
    fn load(store: &impl Read, key: &Key) -> Result<Option<Leader>, StorageError> {
        let versions = rows::record(store, key)?.row().unwrap_or_default().versions;
        let dropped = dropped_value(&versions);
        let is_dropped = dropped.is_some();
        let only = <[Version; 1]>::try_from(versions).ok().map(|[only]| only);
        let Some(held) = dropped.or(only.filter(|only| !only.tombstone && cell::of(only).is_none())) else {
            return Ok(None);
        };
        let standing = match held.votes {
            0 => Standing::Written,
            1 => Standing::Marked,
            _ => Standing::Counted,
        };
        Ok(Some(Leader { held, standing, is_dropped }))
    }

    /// The dot of the client's write.
    fn write(&self) -> Dot {
        let is_itself = self.standing == Standing::Written && !self.is_dropped;
        self.held.vote_winner.filter(|_| !is_itself).unwrap_or(self.held.dot)
    }

    /// The dot by which polls and votes name it. Each member may have written a mark of its own.
    fn name(&self) -> Dot {
        if self.standing == Standing::Counted { self.held.dot } else { self.write() }
    }

    /// `None` if the row has dropped it.
    fn value(&self) -> Option<ValueDigest> {
        (!self.is_dropped).then(|| digest(&self.held))
    }

    /// The value that a member with this ballot has to mark, if there is one.
    fn to_mark<'a>(&'a self, ballot: &'a Version) -> Option<&'a Version> {
        match self.standing {
            Standing::Written if self.is_dropped => Some(ballot),
            Standing::Written => Some(&self.held),
            // A third value has arrived, which the order of versions prefers.
            Standing::Marked if ballot.author_joined < self.held.author_joined => Some(ballot),
            Standing::Marked | Standing::Counted => None,
        }
    }
}

impl Votes {
    /// No polls. A member asks again after at most `vote_max`. With [`CollisionRule::Oldest`] the node only answers others.
    pub fn new(rule: CollisionRule, vote_max: Duration) -> Votes {
        let (polls, by_number, unsaved, unmarked, results) = Default::default();
        Votes {
            rule,
            vote_max,
            level: ClusterLevel::OLDEST,
            polls,
            by_number,
            bytes: 0,
            unsaved,
            next: None,
            unmarked,
            results,
        }
    }

    /// Continues the polls of the stored ballots.
    pub(crate) fn resume(
        &mut self,
        now: Instant,
        store: &impl Read,
        rng: &mut impl Rng,
    ) -> Result<(), StorageError> {
        ballots::load(store)?.into_iter().for_each(|(key, ballot)| self.open(now, None, key, ballot, rng));
        self.unsaved.clear();
        Ok(())
    }

    /// Adds the ballots that have changed to `batch`.
    pub(crate) fn save(&mut self, batch: &mut Batch) {
        for key in std::mem::take(&mut self.unsaved) {
            ballots::put(batch, &key, self.polls.get(&key).map(|poll| &poll.ballot));
        }
    }

    /// Changes the time after which a member asks again.
    pub fn set_patience(&mut self, vote_max: Duration) {
        self.vote_max = vote_max;
    }

    /// Keeps the stored value as a ballot if it was the first one.
    pub fn on_collision(
        &mut self,
        now: Instant,
        own: Option<Origin>,
        collision: Collision,
        rng: &mut impl Rng,
        out: &mut Outbox,
    ) {
        let Collision { key, held, came } = collision;
        let is_written = came.votes == 0;
        let is_mark = came.votes == 1;
        let is_own_value = came.vote_winner == Some(held.dot);
        let is_marked_rival = is_mark && !is_own_value;
        if is_written || is_marked_rival {
            let text = format!("{key}: {} and {} have the stamp {}", held.dot, came.dot, held.stamp);
            out.event(Level::Info, "collision", text);
        }
        let leads = is_own_value || order::beats(&held, &came);
        let facts = RivalFacts {
            decides_by_age: self.rule == CollisionRule::Oldest,
            has_ballot: self.polls.get(&key).is_some_and(|poll| poll.ballot.stamp == held.stamp),
            is_held_leading: leads,
            is_rival_uncounted: is_written || is_mark,
        };
        if !opens_ballot(facts) {
            return;
        }
        self.close(&key);
        if !self.has_room_for(&held) {
            return out.count("collisions_not_voted", 1);
        }
        self.open(now, own.filter(|_| !leads), key, held, rng);
    }

    fn has_room_for(&self, ballot: &Version) -> bool {
        self.polls.len() < ARRIVALS_MAX && self.bytes + ballot.size() <= POLL_BYTES_MAX
    }

    /// The writer of a value that is behind asks at once. Its result usually spares the other voters their polls.
    fn open(&mut self, now: Instant, own: Option<Origin>, key: Key, ballot: Version, rng: &mut impl Rng) {
        debug_assert!(!self.polls.contains_key(&key), "{key} has a ballot already");
        let is_writer = own == Some(ballot.dot.origin);
        let at = if is_writer { now } else { now + self.vote_max.mul_f64(rng.random_range(0.5..1.0)) };
        let number = rng.next_u64();
        self.bytes += ballot.size();
        self.next = Some(self.next.map_or(at, |next| next.min(at)));
        self.unsaved.insert(key.clone());
        self.unmarked.insert(key.clone());
        self.by_number.insert(number, key.clone());
        self.polls.insert(key, Poll { number, ballot, votes: OpenQuestion::new(at), count_at: at });
    }

    fn close(&mut self, key: &Key) {
        let Some(poll) = self.polls.remove(key) else { return };
        self.by_number.remove(&poll.number);
        self.bytes -= poll.ballot.size();
        self.unmarked.remove(key);
        self.unsaved.insert(key.clone());
    }

    /// Whether [`Votes::take_marks`] may return some.
    pub(crate) fn owes_marks(&self) -> bool {
        !self.unmarked.is_empty()
    }

    /// The marks that this node has to write.
    pub(crate) fn take_marks(&mut self, store: &impl Read) -> Result<Vec<VoteResult>, StorageError> {
        let mut marks = Vec::new();
        for key in std::mem::take(&mut self.unmarked) {
            let ballot = &self.polls[&key].ballot;
            let leader = Leader::load(store, &key)?;
            let Some(leader) = leader.filter(|leader| is_open(leader, ballot)) else { continue };
            if let Some(confirmed) = leader.to_mark(ballot).cloned() {
                marks.push(VoteResult { key, pair: [leader.held.dot, ballot.dot], confirmed, votes: 1 });
            }
        }
        Ok(marks)
    }

    /// Tells another node which value this node had first. A node without a ballot still holds that value, or has had none.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn on_vote_request(
        &self,
        store: &impl Read,
        _seen: &DotSet,
        from: &NodeId,
        request: &VoteRequest,
        out: &mut Outbox,
    ) -> Result<(), StorageError> {
        let VoteRequest { poll, ref key, pair } = *request;
        let first = Leader::load(store, key)?.and_then(|leader| {
            let ballot = self.polls.get(key).map(|poll| &poll.ballot);
            let (first, value) = match ballot.filter(|ballot| ballot.stamp == leader.held.stamp) {
                Some(ballot) => (ballot.dot, Some(digest(ballot))),
                None if leader.standing == Standing::Marked && self.has_room_for(&leader.held) => {
                    (ABSTENTION, None)
                }
                None => (leader.name(), leader.value()),
            };
            // Otherwise the asker has another collision in mind, or has yet to receive a result.
            (pair.contains(&leader.name()) || pair.contains(&first)).then_some(Vote { first, value })
        });
        let value = first.and_then(|vote| vote.value).filter(|_| self.level.has(Feature::ValueVotes));
        let first = first.map(|vote| vote.first);
        out.count("votes_cast", u64::from(first.is_some_and(|first| first != ABSTENTION)));
        let reply = VoteReply { poll, first };
        match value {
            Some(value) => out.send(from, Message::ValueVote(reply, value)),
            None => out.send(from, Message::VoteReply(reply)),
        }
        Ok(())
    }

    /// Notes the vote of a member.
    pub fn on_vote_reply(
        &mut self,
        from: &NodeId,
        reply: &VoteReply,
        value: Option<ValueDigest>,
        out: &mut Outbox,
    ) {
        let Some(poll) = self.by_number.get(&reply.poll).and_then(|key| self.polls.get_mut(key)) else {
            return out.count("answers_late", 1);
        };
        let Some(first) = reply.first.filter(|_| poll.votes.awaits(from)) else { return };
        poll.votes.on_answer(from, Vote { first, value });
        if !poll.votes.awaits_any() {
            (poll.count_at, self.next) = (Instant::default(), Some(Instant::default()));
        }
    }

    /// Counts the polls that are due, and asks the members that have not voted.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn on_tick(
        &mut self,
        now: Instant,
        store: &impl Read,
        _seen: &DotSet,
        members: &Membership,
        out: &mut Outbox,
    ) -> Result<(), StorageError> {
        let due = self.polls.iter().filter(|(_, poll)| poll.count_at <= now).take(POLLS_MAX);
        let voters = members.counted();
        for key in due.map(|(key, _)| key.clone()).collect::<Vec<Key>>() {
            let poll = self.polls.get_mut(&key).expect("just listed");
            let leader = Leader::load(store, &key)?;
            let Some(leader) = leader.filter(|leader| is_open(leader, &poll.ballot)) else {
                out.count("polls_overtaken", 1);
                self.close(&key);
                continue;
            };
            poll.votes.answers.retain(|voter, _| voters.binary_search(voter).is_ok());
            match poll.outcome(&key, &leader, voters.len(), self.level, out) {
                PollOutcome::Over => {
                    self.close(&key);
                    continue;
                }
                PollOutcome::Decided(decided) => {
                    // The ballot stays until the result is in the row.
                    let is_in_row = decided.0.is_none();
                    self.results.push(*decided);
                    if is_in_row {
                        self.close(&key);
                        continue;
                    }
                }
                PollOutcome::Open if poll.votes.is_due(now) => {
                    poll.ask(now, self.vote_max / 2, &key, leader.name(), members, out)
                }
                PollOutcome::Open => {}
            }
            if poll.votes.is_due(now) {
                poll.votes.next_round = now + self.vote_max / 2;
            }
            poll.count_at = poll.votes.next_round;
        }
        self.next = self.polls.values().map(|poll| poll.count_at.max(now + PAUSE)).min();
        Ok(())
    }

    /// Postpones all polls, because the node cannot write a result or does not know all voters.
    pub(crate) fn put_off(&mut self, now: Instant) {
        self.next = Some(now + self.vote_max / 2);
    }

    /// Time of the next call of [`Votes::on_tick`].
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.next
    }

    /// The polls that were decided since the last call, with their votes.
    pub(crate) fn take_counted(&mut self) -> Vec<(Option<VoteResult>, VoteCount)> {
        std::mem::take(&mut self.results)
    }
}

impl Poll {
    fn ask(
        &mut self,
        now: Instant,
        pause: Duration,
        key: &Key,
        held: Dot,
        members: &Membership,
        out: &mut Outbox,
    ) {
        if self.votes.answers.len() + 1 == members.count() {
            // The voters of another value have to write the result. They may have lost their disks since.
            self.votes.answers.clear();
        }
        let mut peers = members.data_peers();
        peers.retain(|peer| !self.votes.answers.contains_key(peer));
        let peers = self.votes.round(now, &out.links, peers, pause);
        out.count("polls", u64::from(!peers.is_empty()));
        for peer in &peers {
            let request = VoteRequest { poll: self.number, key: key.clone(), pair: [held, self.ballot.dot] };
            out.send(peer, Message::VoteRequest(request));
        }
    }

    /// The votes for each value, including that of this node. Equal values go by one dot: that of the ballot or the leader, if possible.
    fn counts(&self, leader: &Leader) -> BTreeMap<Dot, u16> {
        let mut names = BTreeMap::from_iter(leader.value().map(|value| (value, leader.name())));
        names.insert(digest(&self.ballot), self.ballot.dot);
        let mut counts = BTreeMap::from([(self.ballot.dot, 1_u16)]);
        for vote in self.votes.answers.values().filter(|vote| vote.first != ABSTENTION) {
            let name = vote.value.map_or(vote.first, |value| *names.entry(value).or_insert(vote.first));
            *counts.entry(name).or_default() += 1;
        }
        counts
    }

    /// Counts the votes of this node and of its `peers`, of which some may be missing.
    fn outcome(
        &self,
        key: &Key,
        leader: &Leader,
        peers: usize,
        level: ClusterLevel,
        out: &mut Outbox,
    ) -> PollOutcome {
        let mut counts = self.counts(leader);
        let missing = (peers - self.votes.answers.len()) as u16;
        let shares_value = level.has(Feature::ValueVotes)
            && leader.standing != Standing::Counted
            && leader.value() == Some(digest(&self.ballot));
        if leader.name() == self.ballot.dot || shares_value {
            // The voters of the leader only keep their ballots for those of a rival, which have both values.
            return if missing == 0 && counts.len() == 1 { PollOutcome::Over } else { PollOutcome::Open };
        }
        let held = &leader.held;
        let own = Version { votes: counts.remove(&self.ballot.dot).unwrap_or(0), ..self.ballot.clone() };
        let mut rival = Version { dot: leader.name(), ..held.clone() };
        rival.votes = counts.remove(&rival.dot).unwrap_or(0).max(held.votes);
        let third = counts.into_values().max().unwrap_or(0);
        let at_best =
            |value: &Version| Version { votes: value.votes.saturating_add(missing), ..value.clone() };
        let is_counted = leader.standing == Standing::Counted;
        if is_counted {
            // Its count stands. Its dot is not that of a write, so it also keeps a tie between authors of one age.
            (rival.votes, rival.dot) = (held.votes, Dot::NEVER);
            if usize::from(held.votes) * 2 > peers + 1 || order::beats(&rival, &at_best(&own)) {
                return PollOutcome::Over;
            }
        }
        let own_leads = is_counted || order::beats(&own, &rival);
        let (winner, loser) = if own_leads { (own, rival) } else { (rival, own) };
        let leads_others = winner.votes > third + missing || missing == 0 && winner.votes == third;
        if !leads_others || !order::beats(&winner, &at_best(&loser)) {
            return PollOutcome::Open;
        }
        // Another result with one vote would not beat the mark for certain.
        let mark_stands = leader.standing == Standing::Marked && winner.votes == 1;
        if own_leads && mark_stands || !own_leads && leader.is_dropped {
            return PollOutcome::Over;
        }
        let votes = winner.votes;
        let second = loser.votes.max(third);
        let is_tie = votes == second;
        let rule = if is_tie { "the older author" } else { "most votes" };
        let text =
            format!("{key}: {} wins {votes} to {second} among {} members, by {rule}", winner.dot, peers + 1);
        out.event(Level::Info, "collision-vote", text);
        let loser = header(if is_counted { held } else { &loser });
        let count = VoteCount {
            key: key.clone(),
            winner: header(if mark_stands { held } else { &winner }),
            loser,
            is_tie,
        };
        let pair = [held.dot, self.ballot.dot];
        let result = VoteResult { key: key.clone(), pair, confirmed: Version { votes: 0, ..winner }, votes };
        PollOutcome::Decided(Box::new(((!mark_stands).then_some(result), count)))
    }
}

fn digest(version: &Version) -> ValueDigest {
    let mut hasher = blake3::Hasher::new_derive_key("reknit 2027-01 value of a vote");
    hasher.update(&(version.content_type.len() as u64).to_be_bytes());
    hasher.update(version.content_type.as_bytes());
    hasher.update(&version.value);
    let mut bytes = [0; 16];
    hasher.finalize_xof().fill(&mut bytes);
    ValueDigest(bytes)
}

/// Whether a ballot still matters beside the leader of its row.
fn is_open(leader: &Leader, ballot: &Version) -> bool {
    let leads = leader.write() == ballot.dot;
    let may_change = match leader.standing {
        Standing::Written | Standing::Marked => !leads || !leader.is_dropped,
        Standing::Counted => !leads,
    };
    leader.held.stamp == ballot.stamp && may_change
}

/// The header of the value that a row has dropped unasked, if its marker is all that is left. It has the marker's dot.
pub(crate) fn dropped_value(versions: &[Version]) -> Option<Version> {
    let [marker] = versions else { return None };
    let state = cell::of(marker).filter(|state| !state.is_counted && cell::dropped_at(versions).is_some())?;
    let base = state.base?;
    Some(Version {
        stamp: base.stamp,
        author_joined: base.author_joined.0,
        votes: base.votes,
        tombstone: false,
        causality: Default::default(),
        ..marker.clone()
    })
}

/// Whether `held` is a client's write with the timestamp of a dropped value, but not that value.
pub(crate) fn is_other_write(dropped: &Version, held: &Version) -> bool {
    let is_written = !held.tombstone && held.votes == 0 && cell::of(held).is_none();
    is_written
        && held.stamp == dropped.stamp
        && dropped.vote_winner != Some(held.vote_winner.unwrap_or(held.dot))
}

#[cfg(test)]
#[path = "vote_tests.rs"]
mod tests;
