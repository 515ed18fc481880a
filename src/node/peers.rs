//! Dispatches each message from a peer to the part that handles it.

use super::Node;
use crate::model::{Entry, MemberState, NodeId};
use crate::protocol::Message;
use crate::protocol::completeness::Testimony;
use crate::protocol::wire::kinds::{AcceptedSenders, NodePart};
use crate::protocol::wire::message::Data;
use crate::protocol::wire::tenth_level;
use crate::storage::{Storage, StorageError};

impl<S: Storage> Node<S> {
    pub(super) fn on_message(&mut self, from: &NodeId, message: Message) -> Result<(), StorageError> {
        self.note_contact(from);
        let Some((message, quorum, told)) = self.admit(from, message) else { return Ok(()) };
        let Some(message) = self.fitting_part(message)? else { return Ok(()) };
        match message.part() {
            NodePart::Gossip => self.on_gossip_message(from, message),
            NodePart::Replication => self.on_replication_message(from, quorum, told, message),
            NodePart::Sync => self.on_sync_message(from, quorum, told, message),
            NodePart::Conflicts => self.on_conflict_message(from, message),
            NodePart::Deletes => self.on_delete_message(from, message),
            NodePart::Queues => {
                self.on_queue_message(from, message);
                Ok(())
            }
            NodePart::Host => {
                self.cx.out.count("messages_malformed", 1);
                Ok(())
            }
        }
    }

    /// Returns the message to handle, the digest of the quorum that the sender of data knows, and its testimony.
    /// Drops data messages from nodes that are not members, data messages without the
    /// current handshake id, and messages that need space on a full disk or at a replica that departs.
    fn admit(&mut self, from: &NodeId, message: Message) -> Option<(Message, u64, Testimony)> {
        let cx = &mut self.cx;
        if message.senders() != AcceptedSenders::Anybody {
            if !cx.membership.takes_data_from(from) {
                // The sender joins first, and then sends again.
                cx.out.count("messages_from_strangers", 1);
                return None;
            }
            // The handlers of membership messages call `on_heard` themselves, after they have merged the sender's
            // record.
            cx.membership.on_heard(cx.now, from, &mut cx.out);
        }
        let message = tenth_level::lifted(message, self.handshakes.policies(), self.handshakes.number(from));
        let (message, quorum, told) = match message {
            Message::TestifiedData(Data { data, .. }, _) if !data.needs_handshake() => {
                cx.out.count("messages_malformed", 1);
                return None;
            }
            Message::TestifiedData(Data { handshake, quorum, data }, told) => {
                if !self.handshakes.accepts(cx, from, handshake) {
                    return None;
                }
                (*data, quorum, told)
            }
            message if message.needs_handshake() => {
                cx.out.count("messages_without_handshake", 1);
                return None;
            }
            message => (message, 0, Testimony::default()),
        };
        if message.own_kind().is_some_and(|kind| kind.needs_space) {
            // A quorum read stores nothing if this node has seen all versions in the reply.
            let is_seen = |entry: &Entry| cx.replica.seen().contains(entry.version.dot);
            let adds_nothing = matches!(&message, Message::ReadReply(reply) | Message::NoCopyReply(reply) if reply.entries.iter().all(is_seen));
            if !self.space.is_enough() && !adds_nothing {
                cx.out.count("messages_refused_disk_full", 1);
                return None;
            }
            // The others could not confirm that they have everything while this node gets more. One that still
            // copies goes on, because the members behind it wait for its copy.
            let awaits_answers = self.gossip.handoff().is_asking() && !cx.replica.state().may_lack_keys();
            // A replica that has left runs until the end of its turn. It must neither confirm a copy nor write a side note then.
            let has_left = cx.membership.me().state == MemberState::Left;
            if awaits_answers || has_left {
                cx.out.count("messages_refused_handoff", 1);
                return None;
            }
        }
        Some((message, quorum, told))
    }
}
