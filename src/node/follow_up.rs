//! After each input, the parts of a node react to what the others have found.
//!
//! ```text
//! make room ▶ follow peers ▶ repair rows ▶ judge the replica ▶ serve what waits ▶ tidy up ▶ follow own record ▶ index
//! ```
//!
//! Each phase rests on the ones before it. Whatever it leaves for an earlier one waits for the next input.

use super::{Input, Node};
use crate::model::Request;
use crate::protocol::wire::kinds::NodePart;
use crate::storage::{Storage, StorageError};

/// The state that an input may have changed. A part that it leaves alone waits for its timer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Touched {
    Members,
    Rows,
    Everything,
}

impl Touched {
    pub fn by(input: &Input) -> Touched {
        match input {
            Input::Message { message, .. } if message.part() == NodePart::Gossip => Touched::Members,
            Input::Request {
                request:
                    Request::Procedure(_)
                    | Request::Atomic { .. }
                    | Request::AwaitCopies { .. }
                    | Request::AwaitLastWrite { .. },
                ..
            } => Touched::Rows,
            Input::Request { request, .. } if request.key().is_some() => Touched::Rows,
            _ => Touched::Everything,
        }
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn follow_up(&mut self, touched: Touched) -> Result<(), StorageError> {
        // A request may have met a corrupt record, which concerns all parts.
        let touched = if self.cx.replica.is_whole() { touched } else { Touched::Everything };
        self.make_room()?;
        self.follow_peers(touched)?;
        self.repair_rows(touched)?;
        self.judge_replica()?;
        self.serve_waiting()?;
        self.tidy_up(touched)?;
        self.follow_own_record()?;
        // Any phase may have written rows.
        self.index_changes()?;
        self.cx.replica.news.assert_indexed();
        Ok(())
    }

    /// Frees what the input has made needless, and only then asks whether the disk is full.
    fn make_room(&mut self) -> Result<(), StorageError> {
        self.collect_forgotten();
        self.free_deleted_histories()?;
        self.check_disk()
    }

    /// Decides with which peers this node exchanges data. Collections and resyncs need to know whether the disk has room.
    fn follow_peers(&mut self, touched: Touched) -> Result<(), StorageError> {
        self.assert_disk_checked();
        if touched == Touched::Rows {
            // The phase before may have ended handshakes.
            return self.follow_handshakes();
        }
        self.settle_age()?;
        self.raise_level_if_due()?;
        // Sends membership changes in the same turn in which they happened.
        self.tick_membership();
        self.meet_peers();
        if !self.settings.is_partition {
            self.handshakes.check_clock(&mut self.cx);
        }
        self.run_checkups()?;
        self.follow_rules();
        self.follow_peer_states()?;
        if touched == Touched::Everything {
            self.collect_garbage()?;
            self.trim_if_stuck()?;
        }
        // A resync or a garbage collection ends handshakes. Some of them may be opened again at once.
        self.tick_handshakes();
        self.follow_handshakes()?;
        self.tick_streams()
    }

    /// Checks and repairs rows with the peers whose handshakes are open now.
    fn repair_rows(&mut self, touched: Touched) -> Result<(), StorageError> {
        if self.space.is_enough() {
            self.cx.replica.confirm(&mut self.cx.store)?;
        }
        if touched != Touched::Rows {
            self.run_repairs()?;
            // A repair can end a handshake, too.
            self.tick_handshakes();
        }
        self.tick_pushes();
        self.search_lost()
    }

    /// Decides from the streams and repairs whether the replica is complete, and whether it is behind.
    fn judge_replica(&mut self) -> Result<(), StorageError> {
        self.follow_state()?;
        self.follow_lag()
    }

    /// Carries out the requests and the votes that wait. Both depend on whether the replica may lack keys.
    fn serve_waiting(&mut self) -> Result<(), StorageError> {
        if cfg!(debug_assertions) {
            self.assert_catch_up();
        }
        self.end_listening()?;
        self.open_gate()?;
        // The requests may have added conflicts.
        self.follow_conflicts()
    }

    /// Removes what has expired. The collisions of the input have been handed to the votes by now.
    fn tidy_up(&mut self, touched: Touched) -> Result<(), StorageError> {
        self.cx.replica.news.assert_collisions_taken();
        if touched == Touched::Members {
            return Ok(());
        }
        self.survey()?;
        self.sweep_collections()
    }

    /// Lets this node's record tell what the phases before have changed.
    fn follow_own_record(&mut self) -> Result<(), StorageError> {
        self.announce_origin();
        self.join_quorum();
        self.depart_if_confirmed()?;
        // The second tick of this input. It sends a change of this node's own record in the same turn, too.
        self.tick_membership();
        if self.cx.membership.has_changed() {
            self.cx.out.set_quorum(self.cx.membership.quorum().digest);
            self.follow_generations();
            self.follow_zones();
            self.end_grants_of_down();
        }
        self.testify();
        self.plan_pings();
        Ok(())
    }
}
