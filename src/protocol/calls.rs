//! Carries a call to another node at most once, and brings its answer back.
//!
//! Only the caller has timers. It repeats its piece until the other node confirms it, and each repeat fetches the next piece
//! of the answer. A call begins only with a fresh *ticket* of the called process. So neither a restart nor a late copy repeats
//! it, and a caller that got no ticket knows that nothing has happened.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use rand::Rng;

use crate::model::keeper::{CALL_BYTES_MAX, CallId, CallPiece, KeeperReply};
use crate::model::{Dot, Instant, MemberState, NodeId, PartitionId, Refusal, Reply, RequestId};
use crate::protocol::context::Context;
use crate::protocol::questions::Asking;
use crate::protocol::wire::message::Message;

const PIECE_BYTES_MAX: usize = 48 << 10;
/// Interval between repeats. An older ticket is renewed before a call, because its node may be gone.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// Maximum age of the ticket of a new call, and the time that a slow link can add to it.
const TICKET_AGE_MAX: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(8));
/// Maximum duration of a call, without the time behind a backlog. The called node remembers it for twice as long.
const CALL_TIME_MAX: Duration = Duration::from_secs(60);
/// Maximum number of open calls of this node.
const OPEN_MAX: usize = 16_384;
/// With this many bytes of other nodes' calls and their answers, a node begins no further one.
const SERVED_BYTES_MAX: usize = 256 << 20;

/// The last ticket of a member with its arrival, and the calls that it may forget.
type HeldTicket = ((u64, Duration), Instant, Vec<u64>);

/// The calls of a node, in both directions.
#[derive(Debug, Default)]
pub(crate) struct CallTable {
    /// The name of this process, once it serves calls.
    pub run: Option<u64>,
    open: BTreeMap<u64, SentCall>,
    tickets: BTreeMap<NodeId, HeldTicket>,
    /// Each call with the time at which it is forgotten. One that is done has no transfer.
    served: BTreeMap<CallId, (Instant, Option<Box<CallTransfer>>)>,
    /// At least the size of `served`.
    served_bytes: usize,
    tidied_at: Instant,
    /// The pieces of this turn. The node adds its writes to the last ones, and sends them after its pushes.
    pieces: Vec<(NodeId, CallPiece)>,
}

/// A whole call, or a whole answer with the request that waits for it.
#[derive(Debug)]
pub(crate) struct CallArrival {
    pub id: CallId,
    pub request: Option<RequestId>,
    pub bytes: Bytes,
    pub writes: Vec<(PartitionId, Dot)>,
}

impl CallArrival {
    pub fn is_declined(&self) -> bool {
        self.bytes.is_empty()
    }

    pub fn into_answer(self) -> KeeperReply {
        if self.is_declined() { KeeperReply::NotRun } else { KeeperReply::Answer(self.bytes) }
    }
}

#[derive(Debug)]
struct SentCall {
    to: NodeId,
    request: RequestId,
    transfer: CallTransfer,
    /// Set once the call may have been carried out.
    ticket: Option<(u64, Duration)>,
    began: Instant,
    /// Its beginning, or the last time at which its link had a backlog.
    free_since: Instant,
    piece: Asking,
}

#[derive(Debug, Default)]
struct CallTransfer {
    outgoing: Option<Bytes>,
    confirmed: u32,
    incoming: Vec<u8>,
    received: u32,
    is_whole: bool,
}

impl CallTransfer {
    fn piece(&self, number: u64, ticket: Option<(u64, Duration)>) -> CallPiece {
        let mut piece = CallPiece {
            number,
            ticket,
            received: self.received,
            offset: self.confirmed,
            ..Default::default()
        };
        if let Some(all) = self.outgoing.as_ref().filter(|_| ticket.is_some()) {
            let rest = all.slice(all.len().min(self.confirmed as usize)..);
            piece.writes =
                (rest.len() <= PIECE_BYTES_MAX && rest.is_empty() == all.is_empty()).then(Vec::new);
            piece.bytes = rest.slice(..rest.len().min(PIECE_BYTES_MAX));
        }
        piece
    }

    fn take(&mut self, from: &NodeId, piece: CallPiece) -> Option<CallArrival> {
        self.confirmed = self.confirmed.max(piece.received);
        if self.is_whole || piece.offset != self.received || self.incoming.len() > CALL_BYTES_MAX {
            return None;
        }
        self.incoming.extend_from_slice(&piece.bytes);
        (self.received, self.is_whole) = (self.incoming.len() as u32, piece.writes.is_some());
        let (writes, id) = (piece.writes?, (from.clone(), piece.number));
        Some(CallArrival { id, request: None, bytes: std::mem::take(&mut self.incoming).into(), writes })
    }
}

impl CallTable {
    pub fn call<S>(&mut self, cx: &mut Context<S>, request: RequestId, to: NodeId, bytes: Bytes) {
        if self.open.len() >= OPEN_MAX {
            return cx.out.reply(request, Reply::Refused(Refusal::TooManyPending { limit: OPEN_MAX }));
        }
        let (transfer, now) = (CallTransfer { outgoing: Some(bytes), ..Default::default() }, cx.now.mono);
        let ticket = self.tickets.get(&to).filter(|it| now.since(it.1) < RETRY_INTERVAL).map(|it| it.0);
        self.open.insert(
            cx.rng.next_u64(),
            SentCall { to, request, transfer, ticket, began: now, free_since: now, piece: Asking::default() },
        );
    }

    pub fn answer(&mut self, now: Instant, id: CallId, bytes: Bytes) {
        let Some((_, Some(transfer))) = self.served.get_mut(&id) else { return };
        self.served_bytes += bytes.len();
        transfer.outgoing = Some(bytes);
        self.tell(now, id);
    }

    /// Tells the caller that its call has not run. That is an empty answer.
    pub fn decline(&mut self, now: Instant, id: CallId) {
        self.answer(now, id, Bytes::new());
    }

    /// Whether a call has arrived whose answer has not been sent, or one of this node may have run and has no answer yet.
    pub fn owes_answer(&self) -> bool {
        let mut transfers = self.served.values().filter_map(|(_, transfer)| transfer.as_deref());
        !self.pieces.is_empty()
            || transfers.any(|transfer| transfer.is_whole && transfer.outgoing.is_none())
            || self.open.values().any(|call| call.ticket.is_some())
    }

    /// Whether other nodes have called this one lately.
    pub fn is_serving(&self) -> bool {
        !self.served.is_empty()
    }

    pub fn on_piece<S>(
        &mut self,
        cx: &mut Context<S>,
        from: &NodeId,
        piece: CallPiece,
    ) -> Option<CallArrival> {
        if piece.is_answer {
            return self.on_answer(cx, from, piece);
        }
        let (now, run, id) = (cx.now.mono, self.run?, (from.clone(), piece.number));
        for number in &piece.done {
            let done = (now + TICKET_AGE_MAX.0 + TICKET_AGE_MAX.1, None);
            self.served.entry((from.clone(), *number)).and_modify(|call| *call = done);
        }
        let age_max = TICKET_AGE_MAX.0 + cx.out.links.patience(from).min(TICKET_AGE_MAX.1);
        let is_fresh = piece.ticket.is_some_and(|(of, at)| of == run && now.since(Instant(at)) < age_max);
        if is_fresh && self.served_bytes < SERVED_BYTES_MAX {
            self.served.entry(id.clone()).or_insert_with(|| (now + 2 * CALL_TIME_MAX, Some(Box::default())));
        }
        self.served_bytes += piece.bytes.len();
        let arrival = self.served.get_mut(&id).and_then(|(_, transfer)| transfer.as_mut()?.take(from, piece));
        if arrival.is_none() {
            self.tell(now, id);
        }
        arrival
    }

    fn tell(&mut self, now: Instant, id: CallId) {
        let (unknown, ticket) = (CallTransfer::default(), self.run.map(|run| (run, now.0)));
        let transfer = self.served.get(&id).and_then(|(_, transfer)| transfer.as_deref()).unwrap_or(&unknown);
        self.pieces.push((id.0, CallPiece { is_answer: true, ..transfer.piece(id.1, ticket) }));
    }

    fn on_answer<S>(&mut self, cx: &mut Context<S>, from: &NodeId, piece: CallPiece) -> Option<CallArrival> {
        let (now, number, ticket) = (cx.now.mono, piece.number, piece.ticket?);
        let call = self.open.get_mut(&number).filter(|call| call.to == *from)?;
        let known = self.tickets.entry(from.clone()).or_default();
        (known.0, known.1) = (ticket, now);
        let earlier = call.ticket;
        // With a later ticket, a call could begin again at a node that has forgotten it.
        call.ticket = earlier.filter(|_| now.since(call.began) >= CALL_TIME_MAX).or(Some(ticket));
        if earlier.is_some_and(|(run, _)| run != ticket.0) {
            cx.out.reply(self.open.remove(&number)?.request, Reply::Refused(Refusal::Silent(from.clone())));
            return None;
        }
        let before = (call.transfer.confirmed, call.transfer.received);
        let arrival = call.transfer.take(from, piece);
        if earlier.is_none() || before != (call.transfer.confirmed, call.transfer.received) {
            call.piece = Asking::default();
        }
        let arrival = arrival?;
        known.2.push(number);
        Some(CallArrival { request: Some(self.open.remove(&number)?.request), ..arrival })
    }

    /// Ends a turn: gives up on silent nodes, and sends the pieces that are due.
    pub fn send_due<S>(
        &mut self,
        cx: &mut Context<S>,
        mut writes: impl FnMut(&Context<S>, bool) -> Vec<(PartitionId, Dot)>,
    ) {
        let now = cx.now.mono;
        self.open.retain(|number, call| {
            if call.piece.next_attempt() > now {
                return true;
            }
            if call.ticket.is_some() && cx.out.links.has_backlog(&call.to) {
                call.free_since = now;
            }
            let (to, age) = (&call.to, now.since(call.free_since));
            let age_max = call.ticket.map_or(TICKET_AGE_MAX.0 + cx.out.links.patience(to), |_| CALL_TIME_MAX);
            if age >= age_max || cx.membership.member(to).is_none_or(|it| it.state > MemberState::Suspect) {
                let unsent = Reply::Keeper(KeeperReply::NotRun);
                cx.out.reply(
                    call.request,
                    call.ticket.map_or(unsent, |_| Reply::Refused(Refusal::Silent(to.clone()))),
                );
                return false;
            }
            if call.piece.attempt(now, &cx.out.links, to, RETRY_INTERVAL.max(age / 4)) {
                let done = self.tickets.get_mut(to).map(|it| std::mem::take(&mut it.2)).unwrap_or_default();
                self.pieces
                    .push((to.clone(), CallPiece { done, ..call.transfer.piece(*number, call.ticket) }));
            }
            true
        });
        let mut known = [None, None];
        for (to, mut piece) in self.pieces.drain(..) {
            if let Some(named) = piece.writes.as_mut().filter(|_| !piece.bytes.is_empty()) {
                named.clone_from(
                    known[usize::from(piece.is_answer)].get_or_insert_with(|| writes(cx, piece.is_answer)),
                );
            }
            cx.out.send(&to, Message::Call(Box::new(piece)));
        }
        if now.since(self.tidied_at) >= TICKET_AGE_MAX.0 {
            self.tickets.retain(|id, _| cx.membership.takes_data_from(id));
            self.served.retain(|(from, _), (until, transfer)| {
                if transfer.is_some() && cx.out.links.has_bulk(from) {
                    *until = now + 2 * CALL_TIME_MAX;
                }
                *until > now
            });
            let size = |it: &CallTransfer| it.received as usize + it.outgoing.as_ref().map_or(0, Bytes::len);
            self.served_bytes = self.served.values().map(|(_, it)| 128 + it.as_deref().map_or(0, size)).sum();
            self.tidied_at = now;
        }
    }

    /// The time of the next repeat.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.open.values().map(|call| call.piece.next_attempt()).min()
    }
}
