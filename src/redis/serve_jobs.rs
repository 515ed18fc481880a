//! The side of the keeper: runs forwarded jobs, and claims their keys for this node.

use std::sync::Arc;

use super::job::{ClientJob, JobOutcome, JobResult};
use super::job_order::JobOrder;
use super::sent_job::SentJob;
use super::shared::RedisShared;
use crate::model::key_scope::KeyScope;
use crate::store::{HoldWait, RemoteCaller, RemoteError, StoreError};

/// Once the replies of a call have this size, its further jobs fail.
const ANSWER_BYTES_MAX: usize = 48 << 20;

/// Answers the call of another node.
pub(super) async fn serve(
    shared: Arc<RedisShared>,
    jobs: Vec<SentJob>,
    caller: RemoteCaller,
) -> Result<Vec<Result<JobOutcome, RemoteError>>, StoreError> {
    let caller = Arc::new(caller);
    let jobs: Result<Vec<_>, _> = jobs.into_iter().map(|job| job.into_job(&shared, &caller)).collect();
    let results = run_as_keeper(&shared, &jobs?).await?;
    let unpack = |outcome: JobOutcome| JobOutcome { reply: outcome.reply.unpacked(), ..outcome };
    Ok(results.into_iter().map(|result| result.map(unpack).map_err(RemoteError::of)).collect())
}

/// Returns the results of the first jobs, or none while this node waits for other replicas. After an error, none has run.
pub(super) async fn run_as_keeper(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
) -> Result<Vec<JobResult>, StoreError> {
    let attempt = || async {
        let mut results = run_here(shared, jobs, None).await;
        let mut declined = None;
        while let Some(last) = results.pop_if(|last| last.as_ref().is_err_and(StoreError::is_declined)) {
            declined = last.err();
        }
        declined.filter(|_| results.is_empty()).map_or(Ok(results), Err)
    };
    Ok(shared.store.as_keeper(attempt).await?.unwrap_or_default())
}

/// Runs jobs on this node, up to the first one that needs another node. With `held`, they wait together
/// for the transactions with these keys that are away.
pub(super) async fn run_here(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
    held: Option<(KeyScope, HoldWait)>,
) -> Vec<JobResult> {
    let store = &shared.store;
    if let [job] = jobs
        && job.job.is_read()
    {
        let result = match store.view_briefly(|transaction| job.run(transaction, shared)).await {
            Err(error) if error.is_long_read() => Box::pin(job.view_at_length(shared)).await,
            result => result,
        };
        match result {
            // The turn may read a partition that snapshots may not.
            Err(error) if error.is_put_off() => {}
            result => return vec![result],
        }
    }
    let (permit, order, mut results) =
        (store.reserve(jobs.len()).await, JobOrder::new(ANSWER_BYTES_MAX), Vec::new());
    let hold = match held {
        Some((scope, wait)) => Some(store.hold_here(scope, wait).await),
        None => None,
    };
    let begun: Vec<_> = jobs.iter().map(|job| order.begin(shared, Arc::clone(job))).collect();
    if let Some(hold) = hold {
        order.release(shared, hold);
    }
    for pending in begun {
        if results.last().is_some_and(|last: &JobResult| last.as_ref().is_err_and(StoreError::is_put_off))
            && order.has_skipped(&pending)
        {
            break;
        }
        results.push(store.commit(pending).await);
    }
    drop(permit);
    results
}
