//! Sends notices to all members: in order, once, and without a silent loss.
//!
//! A node numbers its notices, and keeps them in memory until every member has confirmed them. Each member has one batch
//! in flight, which is repeated until it is confirmed. If the sender had to drop notices, the receiver reports
//! [`Notice::Lost`] in their place. Unconfirmed notices end with the process of their sender, and no receiver can tell whether
//! there were any. So each restart or removal of a member is reported as a loss, too, unless its last notice was a farewell.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use rand::Rng;

use crate::model::notice::{NOTICE_BYTES_MAX, Notice};
use crate::model::{Instant, NodeId, Refusal, Reply, RequestId};
use crate::protocol::context::Context;
use crate::protocol::outbox::Outbox;
use crate::protocol::questions::Asking;
use crate::protocol::wire::message::{Message, NoticeBatch, NoticeReceipt};

/// Maximum size of the unconfirmed notices, and of the received ones that no client has fetched.
const QUEUE_BYTES_MAX: usize = 32 << 20;
/// Maximum time for which a notice waits for a member.
const AGE_MAX: Duration = Duration::from_secs(60);
/// Time after which an unconfirmed batch is sent again.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// Maximum number of processes whose position a receiver remembers. It forgets the one that is silent for longest.
const SENDERS_MAX: usize = 4096;
/// Maximum number of requests that wait for notices.
const LISTENERS_MAX: usize = 16;

/// The notices that a node sends and receives.
#[derive(Debug, Default)]
pub(crate) struct Broadcasts {
    /// Names this process. It is drawn with the first notice.
    run: Option<u64>,
    /// The number of the first notice in `unconfirmed`.
    first: u64,
    unconfirmed: VecDeque<(Instant, Notice)>,
    unconfirmed_bytes: usize,
    /// The members that have not confirmed all notices.
    receivers: BTreeMap<NodeId, NoticeReceiver>,
    /// For each sending process: the number of its next notice, and the time of its last batch.
    senders: BTreeMap<u64, (u64, Instant)>,
    /// `None` until a client listens.
    received: Option<Vec<Notice>>,
    received_bytes: usize,
    listeners: Vec<RequestId>,
}

#[derive(Debug, Default)]
struct NoticeReceiver {
    /// The number of the first notice that it has not confirmed.
    confirmed: u64,
    batch: Asking,
    is_reachable: bool,
}

impl Broadcasts {
    /// Queues notices for all other members. Returns the number of those that are reachable.
    pub fn add<S>(&mut self, cx: &mut Context<S>, notices: Vec<Notice>) -> usize {
        let members = cx.membership.counted();
        if members.is_empty() {
            return 0;
        }
        self.run.get_or_insert_with(|| cx.rng.next_u64());
        let confirmed = self.end();
        for member in members {
            self.receivers.entry(member).or_insert(NoticeReceiver { confirmed, ..Default::default() });
        }
        for notice in notices {
            let notice = match notice {
                Notice::Farewell(_) => Notice::Farewell(cx.membership.me().boot_count),
                notice if notice.size() <= NOTICE_BYTES_MAX => notice,
                Notice::Published { channel, .. } => Notice::Lost(Some(channel)),
                Notice::Answer { id, .. } => Notice::Answer { id, counts: None },
                Notice::Lost(_) | Notice::Question { .. } => Notice::Lost(None),
            };
            self.unconfirmed_bytes += notice.size();
            self.unconfirmed.push_back((cx.now.mono, notice));
        }
        cx.membership.data_peers().len()
    }

    /// Answers a request with the next notices of other members.
    pub fn listen(&mut self, id: RequestId, out: &mut Outbox) {
        if self.listeners.len() >= LISTENERS_MAX {
            return out.reply(id, Reply::Refused(Refusal::TooManyPending { limit: LISTENERS_MAX }));
        }
        self.received.get_or_insert_default();
        self.listeners.push(id);
    }

    /// Takes the notices of a batch that are new, and confirms them.
    pub fn on_batch<S>(&mut self, cx: &mut Context<S>, from: &NodeId, batch: NoticeBatch) {
        let NoticeBatch { run, confirmed, first, notices } = batch;
        if self.received_bytes > QUEUE_BYTES_MAX {
            // The sender repeats the batch.
            return;
        }
        let known = self.senders.get(&run).map_or(confirmed, |(next, _)| confirmed.max(*next));
        let next = known.max(first.saturating_add(notices.len() as u64));
        let repeated = usize::try_from(known.saturating_sub(first)).unwrap_or(usize::MAX);
        let lost = (first > known).then_some(Notice::Lost(None));
        for notice in lost.into_iter().chain(notices.into_iter().skip(repeated)) {
            cx.membership
                .set_farewell(from, if let Notice::Farewell(boot) = notice { Some(boot) } else { None });
            match (&mut self.received, notice) {
                (_, Notice::Farewell(_)) => {}
                (Some(received), notice) => {
                    self.received_bytes += notice.size();
                    received.push(notice);
                }
                // A node without listeners has no subscriptions.
                (None, Notice::Question { id, .. }) => {
                    self.add(cx, vec![Notice::Answer { id, counts: Some(Vec::new()) }]);
                }
                (None, _) => {}
            }
        }
        self.senders.insert(run, (next, cx.now.mono));
        if self.senders.len() > SENDERS_MAX {
            let silent = self.senders.iter().min_by_key(|(_, (_, heard))| *heard).map(|(run, _)| *run);
            self.senders.remove(&silent.expect("the table is full"));
        }
        cx.out.send(from, Message::NoticeReceipt(NoticeReceipt { run, next }));
    }

    /// Handles the confirmation of a batch.
    pub fn on_receipt(&mut self, from: &NodeId, NoticeReceipt { run, next }: NoticeReceipt) {
        let is_valid = self.run == Some(run) && next <= self.end();
        if let Some(receiver) = self.receivers.get_mut(from).filter(|it| is_valid && it.confirmed < next) {
            *receiver = NoticeReceiver { confirmed: next, ..Default::default() };
        }
    }

    /// Ends a turn: answers the listeners, and sends the batches that are due.
    pub fn send_due<S>(&mut self, cx: &mut Context<S>) {
        if cx.membership.take_has_ended()
            && let Some(received) = &mut self.received
            && received.last() != Some(&Notice::Lost(None))
        {
            received.push(Notice::Lost(None));
        }
        if let Some(received) = &mut self.received
            && !received.is_empty()
            && !self.listeners.is_empty()
        {
            self.listeners.drain(..).for_each(|id| cx.out.reply(id, Reply::Notices(received.clone())));
            (*received, self.received_bytes) = (Vec::new(), 0);
        }
        let Some(run) = self.run.filter(|_| !self.receivers.is_empty()) else { return };
        let (end, members, reachable) = (self.end(), cx.membership.counted(), cx.membership.data_peers());
        self.receivers.retain(|id, receiver| receiver.confirmed < end && members.contains(id));
        self.drop_old(cx);
        for (id, receiver) in &mut self.receivers {
            receiver.is_reachable = reachable.contains(id);
            if receiver.is_reachable && receiver.batch.attempt(cx.now.mono, &cx.out.links, id, RETRY_INTERVAL)
            {
                let (confirmed, first, mut bytes) =
                    (receiver.confirmed, receiver.confirmed.max(self.first), 0);
                let rest = self.unconfirmed.range((first - self.first) as usize..).map(|(_, notice)| notice);
                let fits = |notice: &&Notice| {
                    bytes += notice.size();
                    bytes <= NOTICE_BYTES_MAX
                };
                let notices = rest.take_while(fits).cloned().collect();
                cx.out.send(id, Message::NoticeBatch(NoticeBatch { run, confirmed, first, notices }));
            }
        }
    }

    /// The time at which a batch is sent again.
    pub fn next_wakeup(&self) -> Option<Instant> {
        self.receivers.values().filter(|it| it.is_reachable).map(|it| it.batch.next_attempt()).min()
    }

    /// Drops the notices that all members have confirmed, and those beyond the limits.
    fn drop_old<S>(&mut self, cx: &mut Context<S>) {
        let wanted = self.receivers.values().map(|receiver| receiver.confirmed).min().unwrap_or(u64::MAX);
        while let Some((added, notice)) = self.unconfirmed.front() {
            if self.first >= wanted {
                if self.unconfirmed_bytes <= QUEUE_BYTES_MAX && cx.now.mono.since(*added) <= AGE_MAX {
                    break;
                }
                cx.out.count("notices_dropped", 1);
            }
            self.unconfirmed_bytes -= notice.size();
            self.unconfirmed.pop_front();
            self.first += 1;
        }
    }

    fn end(&self) -> u64 {
        self.first + self.unconfirmed.len() as u64
    }
}
