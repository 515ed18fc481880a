//! Jobs that go to the node without waiting for each other.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::call::CallEffects;
use super::job::{ClientJob, JobOutcome};
use super::reply::RedisReply;
use super::shared::RedisShared;
use crate::store::{Cause, Detour, KeyTransaction, PendingTransaction, StoreError, TransactionOrder};

/// Keeps jobs in order, and limits the size of their replies.
pub(super) struct JobOrder {
    order: TransactionOrder,
    replies: Arc<AtomicUsize>,
    bytes_max: usize,
    /// Whether reads begin here. Any other read is counted where it has begun.
    counts_reads: bool,
}

impl JobOrder {
    pub fn new(bytes_max: usize) -> JobOrder {
        JobOrder {
            order: TransactionOrder::default(),
            replies: Arc::default(),
            bytes_max,
            counts_reads: false,
        }
    }

    /// For the pipeline of a client of this node.
    pub fn of_pipeline(shared: &RedisShared) -> JobOrder {
        JobOrder { counts_reads: true, ..JobOrder::new(shared.store.byte_budget().pipeline_bytes_max()) }
    }

    pub fn begin(&self, shared: &Arc<RedisShared>, job: Arc<ClientJob>) -> PendingTransaction<JobOutcome> {
        let (own, replies, bytes_max) = (Arc::clone(shared), Arc::clone(&self.replies), self.bytes_max);
        let is_counted = self.counts_reads || !job.job.is_read();
        shared.store.begin(&self.order, job.job.size(), move |transaction: &mut KeyTransaction<'_>| {
            let outcome = job.run(transaction, &own);
            let size = outcome.reply.size() + outcome.effects.published_bytes;
            // Another node must not wait for a pop, which could outlast its call.
            let may_wait = job.caller.is_none() && !transaction.has_failed();
            let error = if replies.fetch_add(size, Ordering::Relaxed) > bytes_max {
                too_many_replies(bytes_max)
            } else if !job.room.try_reserve(size) && may_wait {
                Detour::Room(size).into()
            } else {
                job.room.add(if is_counted { size } else { 0 });
                return outcome;
            };
            transaction.fail(error);
            JobOutcome { reply: RedisReply::Null, effects: CallEffects::default(), database: job.database }
        })
    }

    /// Ends a hold once the jobs that have begun have run.
    pub fn release(&self, shared: &RedisShared, hold: crate::store::KeyHold) {
        shared.store.release_in_turn(&self.order, hold);
    }

    /// Whether a job has not run, and will not unless it is committed.
    pub fn has_skipped(&self, job: &PendingTransaction<JobOutcome>) -> bool {
        self.order.has_skipped(job)
    }
}

pub(super) fn too_many_replies(bytes_max: usize) -> StoreError {
    let text = format!(
        "the replies to this pipeline have more than {} MiB; this command changed nothing",
        bytes_max >> 20
    );
    StoreError::new(Cause::TooLarge(bytes_max), text)
}
