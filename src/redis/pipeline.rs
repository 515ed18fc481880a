//! The commands of a client that are on their way. Consecutive writes wait for the disk together, and their replies keep
//! their order.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::SemaphorePermit;

use super::call::CallEffects;
use super::catalogue::CommandKind;
use super::clients::{ClientCounters, ClientEvent};
use super::job::{JobOutcome, RedisJob};
use super::reply::RedisReply;
use super::rights::ClientRights;
use super::shared::RedisShared;
use super::strings::sum_reply;
use crate::driver::PendingReply;
use crate::model::Reply;
use crate::model::notice::Notice;
use crate::store::{Cause, KeyTransaction, PendingTransaction, StoreError, TransactionOrder};

/// Maximum number of commands that are on their way.
const PIPELINED_MAX: usize = 512;
/// Maximum size of the replies to them.
const REPLIES_BYTES_MAX: usize = 256 << 20;

pub(super) struct Pipeline<'a> {
    shared: &'a Arc<RedisShared>,
    counters: &'a ClientCounters,
    pending: VecDeque<PendingJob<'a>>,
    /// Set while transactions are on their way: their order, and the size of their replies.
    transactions: Option<(TransactionOrder, Arc<AtomicUsize>)>,
    /// Messages that the other nodes have yet to get.
    notices: Vec<Notice>,
}

enum PendingJob<'a> {
    Done(RedisReply, CallEffects),
    /// A write that needs no old value, with the name of its command.
    Blind(&'static str, JobOutcome, Result<PendingReply, StoreError>, SemaphorePermit<'a>),
    Transaction(PendingTransaction<JobOutcome>, SemaphorePermit<'a>),
}

/// The client of a job.
#[derive(Clone, Copy)]
pub(super) struct JobClient<'a> {
    pub rights: &'a ClientRights,
    pub database: u8,
}

impl<'a> Pipeline<'a> {
    pub fn new(shared: &'a Arc<RedisShared>, counters: &'a ClientCounters) -> Pipeline<'a> {
        Pipeline { shared, counters, pending: VecDeque::new(), transactions: None, notices: Vec::new() }
    }

    pub fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.pending.len() >= PIPELINED_MAX
    }

    /// Adds a reply that is known already.
    pub fn add_reply(&mut self, reply: RedisReply) {
        self.pending.push_back(PendingJob::Done(reply, CallEffects::default()));
    }

    /// Sends a job to the node. If too many requests wait for it, the earlier replies go to `out` first.
    pub async fn send(
        &mut self,
        job: RedisJob,
        client: JobClient<'_>,
        out: &mut (impl FnMut(RedisReply) + Send),
    ) {
        let store = &self.shared.store;
        let permit = match store.try_reserve(1) {
            Some(permit) => permit,
            None => {
                Box::pin(self.finish(out)).await;
                store.reserve(1).await
            }
        };
        // A blind write would overtake a transaction that has to run again.
        if let (RedisJob::Single(command), None) = (&job, &self.transactions)
            && matches!(command.spec.kind, CommandKind::Blind(_))
            && let Some((outcome, request)) = store
                .plan_blind(|transaction| job.run(transaction, self.shared, client.rights, client.database))
        {
            let pending = match request {
                Some(request) => {
                    PendingJob::Blind(command.spec.name, outcome, store.start(request).await, permit)
                }
                None => PendingJob::Done(outcome.reply, outcome.effects),
            };
            return self.pending.push_back(pending);
        }
        let transaction = self.begin(job, client);
        self.pending.push_back(PendingJob::Transaction(transaction, permit));
    }

    /// Runs a job in the node's turn, and waits for it. The pipeline must be empty.
    pub async fn run(
        &mut self,
        job: RedisJob,
        client: JobClient<'_>,
    ) -> Result<(RedisReply, u8), StoreError> {
        let store = &self.shared.store;
        let permit = store.reserve(1).await;
        let outcome = store.commit(self.begin(job, client)).await;
        drop(permit);
        self.transactions = None;
        let JobOutcome { reply, effects, database } = outcome?;
        self.apply(effects);
        self.send_notices().await;
        Ok((reply, database))
    }

    /// Runs a job that only reads. The pipeline must be empty. Returns the reply and the client's database.
    pub async fn view(
        &mut self,
        job: &RedisJob,
        client: JobClient<'_>,
    ) -> Result<(RedisReply, u8), StoreError> {
        let shared = &**self.shared;
        let outcome = shared
            .store
            .view(|transaction| job.run(transaction, shared, client.rights, client.database))
            .await?;
        self.apply(outcome.effects);
        Ok((outcome.reply, outcome.database))
    }

    /// Waits for all jobs, and gives their replies to `out`.
    pub async fn finish(&mut self, out: &mut (impl FnMut(RedisReply) + Send)) {
        let store = &self.shared.store;
        while let Some(pending) = self.pending.pop_front() {
            let result = match pending {
                PendingJob::Done(reply, effects) => Ok((reply, effects)),
                PendingJob::Blind(_, _, Err(error), _) => Err(error),
                PendingJob::Blind(name, outcome, Ok(reply), _permit) => match store.finish_steps(reply).await
                {
                    // Only the node knows the sum of an increment.
                    Ok(Reply::Value(Some(sum))) => Ok((sum_reply(name, sum.value).into(), outcome.effects)),
                    reply => reply.map(|_| (outcome.reply, outcome.effects)),
                },
                PendingJob::Transaction(pending, _permit) => {
                    Box::pin(store.commit(pending)).await.map(|outcome| (outcome.reply, outcome.effects))
                }
            };
            let reply = result.map_err(|error| self.shared.refusal(error)).map(|(reply, effects)| {
                self.apply(effects);
                reply
            });
            out(reply.into());
        }
        self.transactions = None;
        if !self.notices.is_empty() {
            Box::pin(self.send_notices()).await;
        }
    }

    fn begin(&mut self, job: RedisJob, client: JobClient<'_>) -> PendingTransaction<JobOutcome> {
        let (order, replies) = self.transactions.get_or_insert_default();
        let (shared, rights, replies) = (Arc::clone(self.shared), client.rights.clone(), Arc::clone(replies));
        let (bytes, database) = (job.size(), client.database);
        let code = move |transaction: &mut KeyTransaction<'_>| {
            let outcome = job.run(transaction, &shared, &rights, database);
            let size = outcome.reply.size() + outcome.effects.published_bytes;
            if replies.fetch_add(size, Ordering::Relaxed) > REPLIES_BYTES_MAX {
                let text =
                    "the replies to this pipeline have more than 256 MiB; this command changed nothing";
                transaction.fail(StoreError::new(Cause::TooLarge(REPLIES_BYTES_MAX), text));
                return JobOutcome { reply: RedisReply::Null, effects: CallEffects::default(), database };
            }
            outcome
        };
        self.shared.store.begin(order, bytes, code)
    }

    fn apply(&mut self, effects: CallEffects) {
        self.counters.add(ClientEvent::Hit, effects.hits);
        self.counters.add(ClientEvent::Miss, effects.misses);
        for (channel, message) in effects.published {
            self.shared.channels.lock().publish(&channel, &message);
            self.notices.push(Notice::Published { channel, message });
        }
    }

    async fn send_notices(&mut self) {
        let notices = std::mem::take(&mut self.notices);
        // Any other error means that the node stops.
        while !notices.is_empty()
            && let Err(error) = self.shared.store.broadcast(notices.clone()).await
            && matches!(error.cause(), Cause::Busy(_))
        {
            self.shared.store.sleep(std::time::Duration::from_millis(1)).await;
        }
    }
}
