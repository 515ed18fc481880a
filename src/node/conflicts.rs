//! The part *conflicts*: reports the conflicts that merges have found, and writes this member's [sides] and
//! the results of [votes](crate::protocol::conflict::vote).

use super::{Level, Node, Settings, is_due};
use crate::model::{Mode, NodeId, Timing};
use crate::protocol::Message;
use crate::protocol::conflict::decisions::header;
use crate::protocol::conflict::vote::{CollisionRule, Votes};
use crate::protocol::context::Context;
use crate::protocol::wire::message::VoteCount;
use crate::storage::{Batch, Storage, StorageError};

#[derive(Debug)]
pub(super) struct ConflictPart {
    votes: Votes,
}

impl ConflictPart {
    /// Continues the polls of the stored ballots.
    pub fn load(cx: &mut Context<impl Storage>, settings: &Settings) -> Result<ConflictPart, StorageError> {
        let mut votes = Votes::new(settings.collision, settings.timing.vote_max);
        votes.resume(cx.now.mono, &cx.store, &mut cx.rng)?;
        Ok(ConflictPart { votes })
    }

    pub fn votes(&self) -> &Votes {
        &self.votes
    }

    pub fn save(&mut self, batch: &mut Batch) {
        self.votes.save(batch);
    }

    pub fn set_timing(&mut self, timing: &Timing) {
        self.votes.set_patience(timing.vote_max);
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_conflict_message(
        &mut self,
        from: &NodeId,
        message: Message,
    ) -> Result<(), StorageError> {
        let (cx, votes) = (&mut self.cx, &mut self.conflicts.votes);
        match message {
            Message::VoteCount(count) => cx.replica.decisions.note_count(&count),
            Message::VoteRequest(request) => {
                votes.on_vote_request(&cx.store, cx.replica.seen(), from, &request, &mut cx.out)?;
            }
            Message::VoteReply(reply) => votes.on_vote_reply(from, &reply, None, &mut cx.out),
            Message::ValueVote(reply, value) => votes.on_vote_reply(from, &reply, Some(value), &mut cx.out),
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
        Ok(())
    }

    pub(super) fn follow_conflicts(&mut self) -> Result<(), StorageError> {
        self.conflicts.votes.level = self.cluster_level();
        let cx = &mut self.cx;
        for (name, text) in cx.replica.take_notices() {
            cx.out.event(Level::Info, name, text);
        }
        self.write_notes()?;
        let (cx, votes) = (&mut self.cx, &mut self.conflicts.votes);
        for collision in cx.replica.take_collisions() {
            votes.on_collision(cx.now.mono, cx.replica.origin(), collision, &mut cx.rng, &mut cx.out);
        }
        // In the turn of the collision: a peer that copies this row afterwards must find the mark.
        if self.conflicts.votes.owes_marks() && self.may_write_results() {
            for mark in self.conflicts.votes.take_marks(&self.cx.store)? {
                if let Some(entry) = self.cx.replica.rule(&mut self.cx.store, &mut self.cx.rng, mark)? {
                    self.replication.push(entry);
                }
            }
        }
        if is_due(self.conflicts.votes.next_wakeup(), self.cx.now) {
            self.count_votes()?;
        }
        Ok(())
    }

    fn write_notes(&mut self) -> Result<(), StorageError> {
        let counts_sides = self.settings.collision == CollisionRule::Majority;
        let cx = &mut self.cx;
        for (key, note) in
            std::mem::take(&mut cx.replica.news.owed_notes).into_iter().filter(|_| counts_sides)
        {
            let joined = cx.membership.me().joined;
            if let Some(entry) = cx.replica.write_note(&mut cx.store, &mut cx.rng, key, note, joined)? {
                cx.out.count("side_notes", 1);
                self.replication.push(entry);
            }
        }
        Ok(())
    }

    /// A result has a new dot. A departure would leave that behind, and a resync would not find out that its value was deleted.
    fn may_write_results(&self) -> bool {
        let is_leaving = self.cx.membership.me().mode == Mode::Draining || self.gossip.handoff().is_asking();
        !is_leaving && !self.deletes.resync().is_running() && self.space.is_enough()
    }

    fn count_votes(&mut self) -> Result<(), StorageError> {
        let knows_voters =
            self.handshakes.knows_holders(&self.cx) && self.handshakes.outside_holders(&self.cx).is_empty();
        if !knows_voters || !self.may_write_results() {
            self.conflicts.votes.put_off(self.cx.now.mono);
            return Ok(());
        }
        let (cx, votes) = (&mut self.cx, &mut self.conflicts.votes);
        votes.on_tick(cx.now.mono, &cx.store, cx.replica.seen(), &cx.membership, &mut cx.out)?;
        for (result, mut count) in votes.take_counted() {
            if let Some(result) = result {
                let Some(entry) = cx.replica.rule(&mut cx.store, &mut cx.rng, result)? else {
                    cx.out.count("vote_results_outdated", 1);
                    continue;
                };
                count.winner = header(&entry.version);
                self.replication.push(entry);
            }
            let VoteCount { key, winner, .. } = &count;
            let confirmed = winner.vote_winner.unwrap_or(winner.dot);
            let text = format!("{key}: {} confirms {confirmed} with {} votes", winner.dot, winner.votes);
            cx.out.event(Level::Info, "vote-result", text);
            cx.replica.decisions.note_count(&count);
            for peer in cx.membership.data_peers() {
                cx.out.send(&peer, Message::VoteCount(Box::new(count.clone())));
            }
        }
        Ok(())
    }
}
