//! The part *conflicts*: reports the conflicts that merges have found, and writes this member's [sides](crate::protocol::conflict::history::sides) and
//! the results of [votes](crate::protocol::conflict::vote).

use super::{Level, Node, Settings, is_due};
use crate::model::{Feature, Mode, NodeId, Timing};
use crate::protocol::Message;
use crate::protocol::conflict::decisions::header;
use crate::protocol::conflict::vote::{CollisionRule, Votes};
use crate::protocol::context::Context;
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
                let (seen, hearsay) = (cx.replica.seen(), &cx.replica.hearsay);
                votes.answer(&cx.store, seen, hearsay, from, &request, &mut cx.out)?;
            }
            Message::VoteReply(reply) => votes.on_vote_reply(from, &reply, &mut cx.out),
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
        let counts_sides = self.conflicts.votes.level.has(Feature::SideNotes)
            && self.settings.collision == CollisionRule::Majority;
        for (key, meeting) in std::mem::take(&mut cx.replica.meetings).into_iter().filter(|_| counts_sides) {
            if let Some(note) =
                cx.replica.take_side(&mut cx.store, &mut cx.rng, key, meeting, cx.membership.me())?
            {
                cx.out.count("side_notes", 1);
                self.replication.push(note);
            }
        }
        for collision in cx.replica.take_collisions() {
            self.conflicts.votes.on_collision(
                cx.now.mono,
                cx.replica.origin(),
                collision,
                &mut cx.rng,
                &mut cx.out,
            );
        }
        // A member that has abstained must not vote later, or it could turn a poll that is decided.
        cx.replica.hearsay.trim(|news| self.conflicts.votes.has_ballot_in(news));
        if !is_due(self.conflicts.votes.next_wakeup(), cx.now) {
            return Ok(());
        }
        let knows_voters =
            self.handshakes.knows_holders(cx) && self.handshakes.outside_holders(cx).is_empty();
        let is_leaving = cx.membership.me().mode == Mode::Draining || self.gossip.handoff().is_asking();
        if !knows_voters || is_leaving || self.deletes.resync().is_running() || !self.space.is_enough() {
            self.conflicts.votes.put_off(cx.now.mono);
            return Ok(());
        }
        self.conflicts.votes.count(
            cx.now.mono,
            &cx.store,
            &cx.replica.hearsay,
            &cx.membership,
            &mut cx.out,
        )?;
        for (result, mut count) in self.conflicts.votes.take_counted() {
            let Some(entry) = cx.replica.rule(&mut cx.store, &mut cx.rng, result)? else {
                cx.out.count("vote_results_outdated", 1);
                continue;
            };
            let confirmed = std::mem::replace(&mut count.winner, header(&entry.version));
            let text = format!(
                "{}: {} confirms {} with {} votes",
                entry.key, entry.version.dot, confirmed.dot, confirmed.votes
            );
            cx.out.event(Level::Info, "vote-result", text);
            cx.replica.decisions.note_count(&count);
            for peer in cx
                .membership
                .data_peers()
                .iter()
                .filter(|_| self.conflicts.votes.level.has(Feature::DurableBallots))
            {
                cx.out.send(peer, Message::VoteCount(Box::new(count.clone())));
            }
            self.replication.push(entry);
        }
        Ok(())
    }
}
