//! Runs the jobs that a node cannot run at once: at the keeper of their queues or conditions, or at a node that holds their collections.
//!
//! A client has one call on its way at a time, which keeps its order. That call carries as much of its pipeline as it can.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::call::CallEffects;
use super::job::{ClientJob, JobOutcome, JobResult, RedisCommand, RedisJob};
use super::job_order::too_many_replies;
use super::reply::RedisReply;
use super::sent_job::{SentJob, known_script};
use super::serve_jobs;
use super::shared::RedisShared;
use crate::model::Key;
use crate::model::keeper::KeeperRole;
use crate::model::key_scope::KeyScope;
use crate::store::{Detour, Holder, HolderSearch, RemoteError, StoreError, StoreErrorKind};

/// A call with this many bytes takes no further job.
const BATCH_BYTES_MAX: usize = 256 << 10;
/// After this many runs that have used further keys, a call holds back all keys.
const WIDENINGS_MAX: usize = 6;

/// Runs jobs in order. The first one has failed here with `error`, and has changed nothing.
pub(super) async fn run_all(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
    error: StoreError,
) -> Vec<JobResult> {
    let (mut results, mut bytes) = (Vec::new(), 0);
    let mut tried = error.detour().cloned();
    let bytes_max = shared.store.byte_budget().pipeline_bytes_max();
    while results.len() < jobs.len() && bytes <= bytes_max {
        let rest = &jobs[results.len()..];
        let mut more = match tried.take() {
            Some(Detour::Room(size)) => {
                Vec::from_iter(rest[0].room.reserve(&shared.store, size).await.err().map(Err))
            }
            Some(Detour::Keeper(key, used, role)) => {
                let batch = &rest[..batch_length(shared, rest)];
                forward(shared, batch, key, &used, role).await.unwrap_or_else(|error| {
                    let count = match error.kind() {
                        StoreErrorKind::Invalid => 1,
                        // The connection ends, so nobody would get the reply to a later pop.
                        StoreErrorKind::Unconfirmed => rest.len(),
                        _ => batch.len(),
                    };
                    (0..count).map(|_| Err(error.clone())).collect()
                })
            }
            detour => {
                let mut more = match detour {
                    Some(Detour::Held(used, wait)) => {
                        serve_jobs::run_here(shared, rest, Some((scope_of(shared, rest, &used), wait))).await
                    }
                    _ => serve_jobs::run_here(shared, &rest[..1], None).await,
                };
                tried = more.last().and_then(|last| last.as_ref().err()?.detour().cloned());
                more.truncate(more.len() - usize::from(tried.is_some()));
                more
            }
        };
        if let Some(Err(error)) = more.pop_if(|last| last.as_ref().is_err_and(StoreError::needs_room)) {
            tried = error.detour().cloned();
        }
        bytes += more.iter().flatten().map(|outcome| outcome.reply.size()).sum::<usize>();
        results.extend(more);
    }
    results.resize_with(jobs.len(), || Err(too_many_replies(bytes_max)));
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
        let sources = commands.iter().map(|command| known_script(shared, command).map(|(_, source)| source));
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
    needed: Key,
    used: &KeyScope,
    role: KeeperRole,
) -> Result<Vec<JobResult>, StoreError> {
    let (first, mut batch) = (&jobs[0], jobs.to_vec());
    let mut keys = match role {
        KeeperRole::Queues => first.keys(shared),
        // A script may declare keys of other nodes, as long as it leaves them alone.
        KeeperRole::Conditions => used.keys.iter().cloned().collect(),
    };
    keys.push(needed);
    let mut scope = scope_of(shared, jobs, used);
    let mut search = HolderSearch::new(&shared.store, keys, first.job.may_write(), role);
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
        match run_at(shared, &holder, &batch, &mut scope).await {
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
    scope: &mut KeyScope,
) -> Result<Vec<JobResult>, StoreError> {
    let Some(node) = holder else { return serve_jobs::run_as_keeper(shared, jobs).await };
    let uses_strings = jobs.iter().any(|it| {
        it.job.watched().is_some() || it.job.commands().iter().any(|it| it.spec.collection().is_none())
    });
    let (mut with_sources, mut widenings) = (false, 0);
    loop {
        let sent: Vec<SentJob> = jobs.iter().map(|job| SentJob::of(shared, job, with_sources)).collect();
        let error = match shared
            .store
            .call_jobs::<Vec<Result<_, RemoteError>>>(node, sent, scope, uses_strings)
            .await
        {
            Ok(results) => {
                return Ok(results.into_iter().map(|it| it.map_err(RemoteError::into_error)).collect());
            }
            Err(error) => error,
        };
        match error.detour() {
            Some(Detour::UnknownScript) if !with_sources => with_sources = true,
            Some(Detour::Unheld(used)) if widenings < WIDENINGS_MAX => scope.widen(used),
            Some(Detour::Unheld(_)) if *scope != KeyScope::all() => *scope = KeyScope::all(),
            _ => return Err(error),
        }
        widenings += 1;
    }
}

/// The keys that jobs name, and those that the first one has used here.
fn scope_of(shared: &RedisShared, jobs: &[Arc<ClientJob>], used: &KeyScope) -> KeyScope {
    let mut scope = KeyScope::of(jobs.iter().flat_map(|job| job.keys(shared)));
    match jobs[0].job.commands().iter().any(RedisCommand::is_script) {
        true => scope.widen(used),
        false => scope.add(used),
    }
    scope
}
