//! Reports the conflicts that merges have found, and writes this member's [sides](crate::protocol::conflict::history::sides) and
//! the results of [votes](crate::protocol::conflict::vote).

use super::{Level, Node, is_due};
use crate::model::{Feature, Mode};
use crate::protocol::Message;
use crate::protocol::conflict::decisions::header;
use crate::protocol::conflict::vote::CollisionRule;
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    pub(super) fn follow_conflicts(&mut self) -> Result<(), StorageError> {
        self.votes.level = self.cluster_level();
        let cx = &mut self.cx;
        for (name, text) in cx.replica.take_notices() {
            cx.out.event(Level::Info, name, text);
        }
        let counts_sides =
            self.votes.level.has(Feature::SideNotes) && self.settings.collision == CollisionRule::Majority;
        for (key, meeting) in std::mem::take(&mut cx.replica.meetings).into_iter().filter(|_| counts_sides) {
            if let Some(note) =
                cx.replica.take_side(&mut cx.store, &mut cx.rng, key, meeting, cx.membership.me())?
            {
                cx.out.count("side_notes", 1);
                self.pushes.add(note);
            }
        }
        for collision in cx.replica.take_collisions() {
            self.votes.on_collision(cx.now.mono, cx.replica.origin(), collision, &mut cx.rng, &mut cx.out);
        }
        if !is_due(self.votes.next_wakeup(), cx.now) {
            return Ok(());
        }
        let knows_voters =
            self.handshakes.knows_holders(cx) && self.handshakes.outside_holders(cx).is_empty();
        let is_leaving = cx.membership.me().mode == Mode::Draining || self.handoff.is_asking();
        if !knows_voters || is_leaving || self.resync.is_running() || !self.disk.is_enough() {
            self.votes.put_off(cx.now.mono);
            return Ok(());
        }
        self.votes.count(cx.now.mono, &cx.store, &cx.replica.hearsay, &cx.membership, &mut cx.out)?;
        for (result, mut count) in self.votes.take_counted() {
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
            for peer in
                cx.membership.data_peers().iter().filter(|_| self.votes.level.has(Feature::DurableBallots))
            {
                cx.out.send(peer, Message::VoteCount(Box::new(count.clone())));
            }
            self.pushes.add(entry);
        }
        Ok(())
    }
}
