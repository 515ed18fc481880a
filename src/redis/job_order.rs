//! Jobs that go to the node without waiting for each other.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::call::CallEffects;
use super::job::{ClientJob, JobOutcome};
use super::reply::RedisReply;
use super::shared::RedisShared;
use crate::store::{Cause, KeyTransaction, PendingTransaction, StoreError, TransactionOrder};

/// Maximum size of the replies to a pipeline.
pub(super) const REPLIES_BYTES_MAX: usize = 256 << 20;

/// Keeps jobs in order, and limits the size of their replies.
pub(super) struct JobOrder {
    order: TransactionOrder,
    replies: Arc<AtomicUsize>,
    bytes_max: usize,
}

impl JobOrder {
    pub fn new(bytes_max: usize) -> JobOrder {
        JobOrder { order: TransactionOrder::default(), replies: Arc::default(), bytes_max }
    }

    pub fn begin(&self, shared: &Arc<RedisShared>, job: Arc<ClientJob>) -> PendingTransaction<JobOutcome> {
        let (own, replies, bytes_max) = (Arc::clone(shared), Arc::clone(&self.replies), self.bytes_max);
        shared.store.begin(&self.order, job.job.size(), move |transaction: &mut KeyTransaction<'_>| {
            let outcome = job.run(transaction, &own);
            let size = outcome.reply.size() + outcome.effects.published_bytes;
            if replies.fetch_add(size, Ordering::Relaxed) > bytes_max {
                transaction.fail(too_many_replies(bytes_max));
                return JobOutcome {
                    reply: RedisReply::Null,
                    effects: CallEffects::default(),
                    database: job.database,
                };
            }
            outcome
        })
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
