//! The side of a replica in a [reserved write](super::reserved_writes) of another node.

use crate::model::{Dot, Entry, Key, NodeId, QuorumState, Stamp};
use crate::node::Node;
use crate::protocol::Message;
use crate::protocol::peer_rows::{self, RowRoute};
use crate::protocol::replica::reservations::Reservation;
use crate::protocol::wire::message::{Handshake, ReadRequest, ReservationState};
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    pub(super) fn on_reserve(
        &mut self,
        from: &NodeId,
        request: ReadRequest,
        stamp: Stamp,
        spared: &[Dot],
    ) -> Result<(), StorageError> {
        if self.reserve_for(from, &request.key, Reservation { stamp, poll: request.poll })? {
            self.on_read_request(from, request, spared)?;
        }
        Ok(())
    }

    /// Stores the write in any case. Its author has it, so it would arrive anyway.
    pub(super) fn on_reserved_write(
        &mut self,
        from: &NodeId,
        entries: &[Entry],
        poll: u64,
    ) -> Result<(), StorageError> {
        let [Entry { key, version }] = entries else { return Ok(()) };
        peer_rows::take(&mut self.cx, RowRoute::Read, entries)?;
        let record = self.salvaged_recent(key)?;
        let is_here = record.versions().iter().any(|held| held.dot == version.dot)
            || record.is_sound() && self.cx.replica.seen().contains(version.dot);
        if self.reserve_for(from, key, Reservation { stamp: version.stamp, poll })? && is_here {
            self.cx.out.send(from, Message::ReservationReply(poll, ReservationState::Fulfilled));
        }
        Ok(())
    }

    /// Returns whether the peer has the reservation. Otherwise tells it the timestamp that it has to exceed.
    fn reserve_for(&mut self, peer: &NodeId, key: &Key, wanted: Reservation) -> Result<bool, StorageError> {
        let cx = &mut self.cx;
        let is_reserved = cx.replica.reservations.reserve(&mut cx.store, key, wanted)?;
        if !is_reserved {
            let state = ReservationState::Overtaken(cx.replica.reservations.of(key));
            cx.out.send(peer, Message::ReservationReply(wanted.poll, state));
        }
        Ok(is_reserved)
    }

    /// A replica that joins the quorum takes over the reservations of the others, and so do those that stay when one leaves. The
    /// next majority could otherwise confirm an earlier timestamp, and a write that nobody confirms would replace that.
    pub(in crate::node) fn inherit_reservations(
        &mut self,
        told: &Handshake,
        reserved: Option<Stamp>,
    ) -> Result<(), StorageError> {
        let is_joining = !matches!(self.cx.membership.me().quorum, QuorumState::Counted(_));
        let is_sender_leaving = told.answer && told.question != 0;
        match reserved.filter(|_| is_joining || is_sender_leaving) {
            Some(stamp) => self.cx.replica.reservations.raise_floor(&mut self.cx.store, stamp),
            None => Ok(()),
        }
    }
}
