//! Runs the jobs that a node cannot run at once: at the keeper of their queues, or at a node that holds their collections.
//!
//! A client has one call on its way at a time, which keeps its order. That call carries as much of its pipeline as it can.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::call::CallEffects;
use super::job::{ClientJob, JobOutcome, JobResult, RedisJob};
use super::job_order::{REPLIES_BYTES_MAX, too_many_replies};
use super::keeper::{self, SentJob};
use super::reply::RedisReply;
use super::shared::RedisShared;
use crate::store::{Holder, HolderSearch, RemoteError, StoreError, StoreErrorKind};

/// A call with this many bytes takes no further job.
const BATCH_BYTES_MAX: usize = 256 << 10;

/// Runs jobs in order. The first one has failed here with `error`, and has changed nothing.
pub(super) async fn run_all(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
    error: StoreError,
) -> Vec<JobResult> {
    let (mut results, mut bytes) = (Vec::new(), 0);
    let mut tried = error.needs_keeper().is_some().then_some(error);
    while results.len() < jobs.len() && bytes <= REPLIES_BYTES_MAX {
        let rest = &jobs[results.len()..];
        let mut more = match tried.take() {
            None => keeper::run_here(shared, &rest[..1]).await,
            Some(error) => vec![Err(error)],
        };
        if let [Err(error)] = &more[..]
            && error.needs_keeper().is_some()
        {
            let batch = &rest[..batch_length(shared, rest)];
            more = forward(shared, batch, error).await.unwrap_or_else(|error| {
                // Any job of the call may have run.
                let count = if error.kind() == StoreErrorKind::Invalid { 1 } else { batch.len() };
                (0..count).map(|_| Err(error.clone())).collect()
            });
        }
        bytes += more.iter().flatten().map(|outcome| outcome.reply.size()).sum::<usize>();
        results.extend(more);
    }
    results.resize_with(jobs.len(), || Err(too_many_replies(REPLIES_BYTES_MAX)));
    results
}

/// Like [`run_all`], for one job.
pub(super) async fn run(shared: &Arc<RedisShared>, job: Arc<ClientJob>, error: StoreError) -> JobResult {
    Box::pin(run_all(shared, &[job], error)).await.remove(0)
}

/// The number of jobs that travel with the first one, including it.
fn batch_length(shared: &RedisShared, jobs: &[Arc<ClientJob>]) -> usize {
    let (first, mut bytes) = (&jobs[0], jobs[0].job.size());
    let keys = shared.store.is_partitioned().then(|| first.keys(shared));
    let fits = |next: &&Arc<ClientJob>| {
        let commands = next.job.commands();
        let sources = commands.iter().map(|command| keeper::known_script(shared, command));
        let mut scripts = commands.iter().zip(sources).filter(|(command, _)| command.is_script());
        // This node has to learn a new script, too.
        let are_known = scripts.all(|(_, source)| source.inspect(|source| bytes += source.len()).is_some());
        bytes += next.job.size();
        are_known
            && bytes <= BATCH_BYTES_MAX
            && next.job.watched().is_none()
            && (first.job.may_write() || !next.job.may_write())
            && keys.as_ref().is_none_or(|keys| *keys == next.keys(shared))
    };
    1 + jobs[1..].iter().take_while(fits).count()
}

/// Returns the results of the first jobs, at least one. The others have not run.
async fn forward(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
    error: &StoreError,
) -> Result<Vec<JobResult>, StoreError> {
    let (first, mut batch, mut keys) = (&jobs[0], jobs.to_vec(), jobs[0].keys(shared));
    keys.extend(error.needs_keeper().cloned());
    let mut search = HolderSearch::new(&shared.store, keys, first.job.may_write());
    loop {
        let holder = search.next().await?;
        match shared.store.move_marks(first.job.watched().unwrap_or(&BTreeMap::new()), &holder).await {
            Ok(Some(watched)) if watched.is_empty() => {}
            Ok(Some(watched)) => {
                batch[0] = first.with(RedisJob::Exec { commands: first.job.commands().to_vec(), watched })
            }
            Ok(None) => {
                let (reply, effects) = (RedisReply::NullArray, CallEffects::default());
                return Ok(vec![Ok(JobOutcome { reply, effects, database: first.database })]);
            }
            Err(error) => {
                if error.kind() != StoreErrorKind::Unconfirmed {
                    search.go_on(error)?;
                }
                continue;
            }
        }
        match run_at(shared, &holder, &batch).await {
            Ok(results) if results.is_empty() => search.restart(),
            Ok(results) => return Ok(results),
            Err(error) => search.go_on(error)?,
        }
    }
}

async fn run_at(
    shared: &Arc<RedisShared>,
    holder: &Holder,
    jobs: &[Arc<ClientJob>],
) -> Result<Vec<JobResult>, StoreError> {
    let Some(node) = holder else { return keeper::run_as_keeper(shared, jobs).await };
    let sent: Vec<SentJob> = jobs.iter().map(|job| SentJob::of(shared, job)).collect();
    let results: Vec<Result<JobOutcome, RemoteError>> = shared.store.call_jobs(node, sent).await?;
    Ok(results.into_iter().map(|result| result.map_err(RemoteError::into_error)).collect())
}
