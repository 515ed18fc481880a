//! After each input, the parts of a node react to what the others have found.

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
        let (has_peer_news, has_row_news) = (touched != Touched::Rows, touched != Touched::Members);
        self.collect_forgotten();
        self.free_deleted_histories()?;
        self.check_disk()?;
        if has_peer_news {
            self.follow_peers(touched)?;
        } else {
            self.follow_handshakes()?;
        }
        if self.space.is_enough() {
            self.cx.replica.confirm(&mut self.cx.store)?;
        }
        if has_peer_news {
            self.run_repairs()?;
            self.tick_handshakes();
        }
        self.tick_pushes();
        self.search_lost()?;
        self.follow_state()?;
        self.follow_lag()?;
        self.open_gate()?;
        self.follow_conflicts()?;
        if has_row_news {
            self.survey()?;
            self.sweep_collections()?;
        }
        self.follow_own_record()?;
        self.index_changes()
    }

    fn follow_peers(&mut self, touched: Touched) -> Result<(), StorageError> {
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
        self.tick_streams();
        Ok(())
    }

    fn follow_own_record(&mut self) -> Result<(), StorageError> {
        self.announce_origin();
        self.join_quorum();
        self.depart_if_confirmed()?;
        // A change of this node's own record is sent in the same turn, too.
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
