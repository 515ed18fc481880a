//! The part *gossip*: this node as a member. It joins the quorum, raises the cluster level, sends notices and departs.

mod age;
mod departure;
pub(super) mod identity;
mod level;
mod listening;
mod removal;

pub use self::departure::LEAVE_PATIENCE;
use self::departure::Leaving;
pub(crate) use self::departure::{CANCELLED, NOT_LEAVING, RESUMED, check_has_not_left};
use crate::model::notice::Notice;
use crate::model::{Member, NodeId, Now, Reply, Request, RequestId, Timing, WallTime};
use crate::node::{Node, is_due};
use crate::protocol::Message;
use crate::protocol::broadcast::Broadcasts;
use crate::protocol::replication::handoff::Handoff;
use crate::protocol::replication::quorum_join::QuorumJoin;
use crate::protocol::wire::message::{Ping, Pong};
use crate::storage::format::Format;
use crate::storage::rows::Identity;
use crate::storage::rows::age::AuthorAge;
use crate::storage::{Storage, StorageError};

/// The member table itself is in the context, because all parts read it.
#[derive(Debug)]
pub(super) struct GossipPart {
    /// The node's identity as stored on disk.
    saved: Identity,
    /// The format of the rows. The replica of a partition leaves it to the node that holds it.
    format: Format,
    have_partitions_data: bool,
    age: Option<AuthorAge>,
    /// Set in the replica of a partition.
    age_of_host: Option<WallTime>,
    broadcasts: Broadcasts,
    quorum_join: QuorumJoin,
    /// The requests that wait while the node listens.
    held: Vec<(RequestId, Request)>,
    leaving: Option<Leaving>,
    is_leaving_stored: bool,
    handoff: Handoff,
}

impl GossipPart {
    pub fn new(
        saved: Identity,
        age: Option<AuthorAge>,
        format: Format,
        timing: &Timing,
        now: Now,
    ) -> GossipPart {
        let (broadcasts, leaving, handoff) = Default::default();
        GossipPart {
            saved,
            age,
            age_of_host: None,
            format,
            have_partitions_data: false,
            broadcasts,
            quorum_join: QuorumJoin::new(now, timing),
            held: Vec::new(),
            leaving,
            is_leaving_stored: false,
            handoff,
        }
    }

    pub fn broadcasts(&self) -> &Broadcasts {
        &self.broadcasts
    }

    pub fn quorum_join(&self) -> &QuorumJoin {
        &self.quorum_join
    }

    pub fn handoff(&self) -> &Handoff {
        &self.handoff
    }

    pub fn is_departing(&self) -> bool {
        self.leaving.is_some() || self.handoff.owners().is_some()
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_gossip_message(&mut self, from: &NodeId, message: Message) -> Result<(), StorageError> {
        self.lower_level_for(from, &message)?;
        if let Message::MemberTable(table) = &message {
            self.check_levels(from, &table.members);
        }
        let (now, cx) = (self.cx.now, &mut self.cx);
        match message {
            Message::MemberTable(table) => {
                cx.membership.on_member_table(now, from, table, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::Ping(ping) => self.on_ping(from, ping)?,
            Message::Pong(pong) => self.on_pong(from, pong)?,
            Message::Checkup(note) => self.on_checkup(from, &note, None),
            Message::TimedCheckup(note, facts, member_facts) => {
                self.on_checkup(from, &note, Some((facts, member_facts)))
            }
            Message::Revocations(theirs) => {
                cx.membership.on_revocations(from, &theirs, &mut cx.rng, &mut cx.out)
            }
            Message::Refuse(refuse) => self.on_refuse(from, &refuse),
            Message::NoticeBatch(batch) => self.gossip.broadcasts.on_batch(cx, from, batch),
            Message::NoticeReceipt(receipt) => self.gossip.broadcasts.on_receipt(from, receipt),
            Message::Gossip(gossip) => {
                cx.membership.on_gossip(now, from, gossip, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::ProbeRequest(request) => {
                cx.membership.on_probe_request(now, from, request, cx.replica.seen_digest(), &mut cx.out);
            }
            Message::ProbeReport(report) => cx.membership.on_probe_report(now, from, &report, &mut cx.out),
            _ => unreachable!("the table of kinds gives other messages to other parts"),
        }
        Ok(())
    }

    fn on_ping(&mut self, from: &NodeId, ping: Ping) -> Result<(), StorageError> {
        let (digest, boot_count) = (ping.seen, boot_count_in(from, &ping.rumours));
        let cx = &mut self.cx;
        cx.membership.on_ping(cx.now, from, ping, cx.replica.seen_digest(), &mut cx.out);
        self.on_digest(from, digest, boot_count)
    }

    fn on_pong(&mut self, from: &NodeId, pong: Pong) -> Result<(), StorageError> {
        let (digest, boot_count) = (pong.seen, boot_count_in(from, &pong.rumours));
        let cx = &mut self.cx;
        cx.membership.on_pong(cx.now, from, pong, cx.replica.seen_digest(), &mut cx.out);
        self.on_digest(from, digest, boot_count)
    }

    pub(super) fn tick_membership(&mut self) {
        let cx = &mut self.cx;
        if is_due(cx.membership.next_wakeup(), cx.now) {
            cx.membership.on_tick(cx.now, cx.replica.seen_digest(), &mut cx.rng, &mut cx.out);
        }
    }

    /// Sets whether this replica may serve although it has met no complete one.
    pub fn set_may_found(&mut self, may_found: bool) {
        self.gossip.quorum_join.set_may_found(may_found);
    }

    pub(super) fn join_quorum(&mut self) {
        if !self.settings.is_partition {
            self.gossip.quorum_join.set_may_found(!self.is_listening());
        }
        self.gossip.quorum_join.look(&mut self.cx, &mut self.handshakes);
    }

    pub(super) fn broadcast(&mut self, id: RequestId, notices: Vec<Notice>) {
        let members = self.gossip.broadcasts.add(&mut self.cx, notices);
        self.cx.out.reply(id, Reply::Count(members as u64));
    }

    pub(super) fn listen(&mut self, id: RequestId) {
        self.gossip.broadcasts.listen(id, &mut self.cx.out);
    }

    pub(super) fn send_notices(&mut self) {
        self.gossip.broadcasts.send_due(&mut self.cx);
    }
}

/// The boot count of the sender of these member records. The sender's own record is the first one.
fn boot_count_in(from: &NodeId, rumours: &[Member]) -> Option<u64> {
    rumours.first().filter(|member| member.id == *from).map(|member| member.boot_count)
}
