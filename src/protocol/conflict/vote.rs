//! Votes on timestamp collisions: two values of a key with equal timestamps, both written by clients.
//!
//! The order of versions picks a winner at once. A member whose first value loses keeps it as its *ballot*, and asks all members
//! which value they had first. It confirms the value with most votes by a *vote result*: a new version that wins over both.
//!
//! - A poll decides only if the missing votes could not change its outcome. Otherwise it stays open, also across restarts.
//! - A member that had no value before the rivals met abstains, from cluster level 9 on. It still keeps its ballot, or it
//!   would later vote for the leader against a third value.
//! - A member can confirm only the two values that it has. Any other value is confirmed by one of its own voters.
//! - Two such values may tie, and both get a result. The order of versions then prefers the older author.
//! - A later write, a delete, an increment or a change of the deadline ends the poll.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rand::{Rng, RngExt};

use crate::model::{Causality, ClusterLevel, Dot, DotSet, Feature, Instant, Key, NodeId, Origin, Version};
use crate::protocol::conflict::decisions::header;
use crate::protocol::conflict::hearsay::Hearsay;
use crate::protocol::conflict::order;
use crate::protocol::membership::Membership;
use crate::protocol::outbox::{Level, Outbox};
use crate::protocol::questions::OpenQuestion;
use crate::protocol::wire::message::{Message, VoteCount, VoteReply, VoteRequest};
use crate::storage::rows::{self, ballots};
use crate::storage::{Batch, Read, StorageError};

/// Maximum number of polls that one turn continues.
pub const POLLS_MAX: usize = 256;
/// Maximum size of all ballots, in bytes.
pub const POLL_BYTES_MAX: usize = 16 << 20;
/// Maximum number of ballots. Without room for its ballot, a member votes for the winner by the order of versions.
pub const ARRIVALS_MAX: usize = 4096;
#[doc(hidden)]
pub const ARRIVALS_OF_KEY_MAX: usize = 16;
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
    /// Below level 4, ballots are not stored, and the first vote result is final.
    pub(crate) level: ClusterLevel,
    polls: BTreeMap<Key, Poll>,
    by_number: BTreeMap<u64, Key>,
    bytes: usize,
    unsaved: BTreeSet<Key>,
    next: Option<Instant>,
    results: Vec<(VoteResult, VoteCount)>,
}

#[derive(Debug)]
struct Poll {
    number: u64,
    ballot: Version,
    /// [`ABSTENTION`] for a member that abstains.
    votes: OpenQuestion<Dot>,
    count_at: Instant,
}

enum PollOutcome {
    Open,
    Lost,
    Decided(Box<(VoteResult, VoteCount)>),
}

impl Votes {
    /// No polls. A member asks again after at most `vote_max`. With [`CollisionRule::Oldest`] the node only answers others.
    pub fn new(rule: CollisionRule, vote_max: Duration) -> Votes {
        let (polls, by_number, unsaved, results) = Default::default();
        Votes {
            rule,
            vote_max,
            level: ClusterLevel::FIRST,
            polls,
            by_number,
            bytes: 0,
            unsaved,
            next: None,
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
        if !self.level.has(Feature::DurableBallots) {
            return;
        }
        for key in std::mem::take(&mut self.unsaved) {
            ballots::put(batch, &key, self.polls.get(&key).map(|poll| &poll.ballot));
        }
    }

    /// Whether a ballot is among these dots.
    pub(crate) fn has_ballot_in(&self, dots: &DotSet) -> bool {
        self.polls.values().any(|poll| dots.contains(poll.ballot.dot))
    }

    /// Changes the time after which a member asks again.
    pub fn set_patience(&mut self, vote_max: Duration) {
        self.vote_max = vote_max;
    }

    /// Keeps the stored value as a ballot if it was the first one, and has lost.
    pub fn on_collision(
        &mut self,
        now: Instant,
        own: Option<Origin>,
        collision: Collision,
        rng: &mut impl Rng,
        out: &mut Outbox,
    ) {
        let Collision { key, held, came } = collision;
        if came.votes == 0 {
            let text = format!("{key}: {} and {} have the stamp {}", held.dot, came.dot, held.stamp);
            out.event(Level::Info, "collision", text);
        }
        let is_first = self.polls.get(&key).is_none_or(|poll| poll.ballot.stamp != held.stamp);
        if self.rule == CollisionRule::Oldest || !is_first || order::beats(&held, &came) {
            return;
        }
        self.close(&key);
        if self.polls.len() >= ARRIVALS_MAX || self.bytes + held.size() > POLL_BYTES_MAX {
            return out.count("collisions_not_voted", 1);
        }
        self.open(now, own, key, held, rng);
    }

    /// The writer of a value asks at once. Its result usually spares the other voters their polls.
    fn open(&mut self, now: Instant, own: Option<Origin>, key: Key, ballot: Version, rng: &mut impl Rng) {
        debug_assert!(!self.polls.contains_key(&key), "{key} has a ballot already");
        let is_writer = own == Some(ballot.dot.origin);
        let at = if is_writer { now } else { now + self.vote_max.mul_f64(rng.random_range(0.5..1.0)) };
        let number = rng.next_u64();
        self.bytes += ballot.size();
        self.next = Some(self.next.map_or(at, |next| next.min(at)));
        self.unsaved.insert(key.clone());
        self.by_number.insert(number, key.clone());
        self.polls.insert(key, Poll { number, ballot, votes: OpenQuestion::new(at), count_at: at });
    }

    fn close(&mut self, key: &Key) {
        let Some(poll) = self.polls.remove(key) else { return };
        self.by_number.remove(&poll.number);
        self.bytes -= poll.ballot.size();
        match self.level.has(Feature::DurableBallots) {
            true => self.unsaved.insert(key.clone()),
            false => self.unsaved.remove(key),
        };
    }

    /// Tells another node which value this node had first. A node without a ballot still holds that value.
    ///
    /// # Errors
    /// The disk is broken.
    pub fn on_vote_request(
        &self,
        store: &impl Read,
        seen: &DotSet,
        from: &NodeId,
        request: &VoteRequest,
        out: &mut Outbox,
    ) -> Result<(), StorageError> {
        self.answer(store, seen, &Hearsay::default(), from, request, out)
    }

    /// Like [`Votes::on_vote_request`], but abstains if this node has its value only from `hearsay`.
    pub(crate) fn answer(
        &self,
        store: &impl Read,
        seen: &DotSet,
        hearsay: &Hearsay,
        from: &NodeId,
        request: &VoteRequest,
        out: &mut Outbox,
    ) -> Result<(), StorageError> {
        let VoteRequest { poll, ref key, pair } = *request;
        let first = plain_value(store, key)?.and_then(|held| {
            let ballot =
                self.polls.get(key).map(|poll| &poll.ballot).filter(|ballot| ballot.stamp == held.stamp);
            let first = ballot.unwrap_or(&held).dot;
            let mut rivals = pair.into_iter().chain(held.vote_winner);
            if !pair.contains(&held.dot) && !pair.contains(&first) {
                None
            } else if rivals.any(|rival| abstains(self.level, hearsay, first, rival)) {
                Some(ABSTENTION)
            } else if hearsay.has(first) && !pair.iter().all(|dot| seen.contains(*dot)) {
                // The unknown dot may be a vote result for a rival of the same catch-up.
                None
            } else {
                Some(first)
            }
        });
        out.count("votes_cast", u64::from(first.is_some_and(|first| first != ABSTENTION)));
        out.send(from, Message::VoteReply(VoteReply { poll, first }));
        Ok(())
    }

    /// Notes the vote of a member.
    pub fn on_vote_reply(&mut self, from: &NodeId, reply: &VoteReply, out: &mut Outbox) {
        let Some(poll) = self.by_number.get(&reply.poll).and_then(|key| self.polls.get_mut(key)) else {
            return out.count("answers_late", 1);
        };
        let Some(first) = reply.first.filter(|_| poll.votes.awaits(from)) else { return };
        poll.votes.on_answer(from, first);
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
        self.count(now, store, &Hearsay::default(), members, out)
    }

    /// Like [`Votes::on_tick`], but without this node's vote if it has its ballot only from `hearsay`.
    pub(crate) fn count(
        &mut self,
        now: Instant,
        store: &impl Read,
        hearsay: &Hearsay,
        members: &Membership,
        out: &mut Outbox,
    ) -> Result<(), StorageError> {
        let due = self.polls.iter().filter(|(_, poll)| poll.count_at <= now).take(POLLS_MAX);
        let voters = members.counted();
        for key in due.map(|(key, _)| key.clone()).collect::<Vec<Key>>() {
            let poll = self.polls.get_mut(&key).expect("just listed");
            let is_open = |held: &Version| {
                held.stamp == poll.ballot.stamp
                    && held.vote_winner.unwrap_or(held.dot) != poll.ballot.dot
                    && (held.votes == 0 || self.level.has(Feature::DurableBallots))
            };
            let Some(held) = plain_value(store, &key)?.filter(is_open) else {
                out.count("polls_overtaken", 1);
                self.close(&key);
                continue;
            };
            poll.votes.answers.retain(|voter, _| voters.binary_search(voter).is_ok());
            let has_vote =
                !abstains(self.level, hearsay, poll.ballot.dot, held.vote_winner.unwrap_or(held.dot));
            match poll.outcome(&key, &held, has_vote, voters.len(), out) {
                PollOutcome::Lost => {
                    self.close(&key);
                    continue;
                }
                // The ballot stays until the result is in the row.
                PollOutcome::Decided(result) => self.results.push(*result),
                PollOutcome::Open if poll.votes.is_due(now) => {
                    poll.ask(now, self.vote_max / 2, &key, held.dot, members, out)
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

    /// The results of polls that were decided since the last call.
    pub fn take_results(&mut self) -> Vec<VoteResult> {
        self.take_counted().into_iter().map(|(result, _)| result).collect()
    }

    /// These results with their votes.
    pub(crate) fn take_counted(&mut self) -> Vec<(VoteResult, VoteCount)> {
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
            // A third value leads. Its voters may have lost their disks since.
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

    /// Counts the votes of this node and of its `peers`, of which some may be missing.
    fn outcome(
        &self,
        key: &Key,
        held: &Version,
        has_vote: bool,
        peers: usize,
        out: &mut Outbox,
    ) -> PollOutcome {
        let mut counts = BTreeMap::from_iter(has_vote.then_some((self.ballot.dot, 1_u16)));
        self.votes.answers.values().for_each(|dot| *counts.entry(*dot).or_default() += 1);
        counts.remove(&ABSTENTION);
        let missing = (peers - self.votes.answers.len()) as u16;
        let mut with_votes =
            |value: &Version| Version { votes: counts.remove(&value.dot).unwrap_or(0), ..value.clone() };
        let (own, mut rival) = (with_votes(&self.ballot), with_votes(held));
        let third = counts.into_values().max().unwrap_or(0);
        let at_best =
            |value: &Version| Version { votes: value.votes.saturating_add(missing), ..value.clone() };
        if held.votes > 0 {
            // Its count stands. Its dot is not that of a write, so it also keeps a tie between authors of one age.
            (rival.votes, rival.dot) = (held.votes, Dot::NEVER);
            if usize::from(held.votes) * 2 > peers + 1 || order::beats(&rival, &at_best(&own)) {
                return PollOutcome::Lost;
            }
        }
        let (winner, loser) =
            if held.votes > 0 || order::beats(&own, &rival) { (own, rival) } else { (rival, own) };
        if winner.votes == 0 && missing == 0 && third == 0 {
            // All members abstain, so the order of versions stands.
            return PollOutcome::Lost;
        }
        let leads_others = winner.votes > third + missing || missing == 0 && winner.votes == third;
        if !leads_others || !order::beats(&winner, &at_best(&loser)) {
            return PollOutcome::Open;
        }
        let (votes, second, is_tie) =
            (winner.votes, loser.votes.max(third), winner.votes == loser.votes.max(third));
        let rule = if is_tie { "the older author" } else { "most votes" };
        let text =
            format!("{key}: {} wins {votes} to {second} among {} members, by {rule}", winner.dot, peers + 1);
        out.event(Level::Info, "collision-vote", text);
        let loser = header(if held.votes > 0 { held } else { &loser });
        let count = VoteCount { key: key.clone(), winner: header(&winner), loser, is_tie };
        let (pair, confirmed) = ([held.dot, self.ballot.dot], Version { votes: 0, ..winner });
        PollOutcome::Decided(Box::new((VoteResult { key: key.clone(), pair, confirmed, votes }, count)))
    }
}

/// Whether a node has no vote between its first value and a rival.
fn abstains(level: ClusterLevel, hearsay: &Hearsay, first: Dot, rival: Dot) -> bool {
    level.has(Feature::Abstention) && hearsay.has_both(first, rival)
}

/// The only version of a key, if it is a value without increments or a changed deadline.
fn plain_value(store: &impl Read, key: &Key) -> Result<Option<Version>, StorageError> {
    let versions = rows::record(store, key)?.row().unwrap_or_default().versions;
    let only = <[Version; 1]>::try_from(versions).ok().map(|[only]| only);
    Ok(only.filter(|only| !only.tombstone && !matches!(only.causality, Causality::Cell(_))))
}

#[cfg(test)]
#[path = "vote_tests.rs"]
mod tests;
