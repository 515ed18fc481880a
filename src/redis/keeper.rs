//! The side of the keeper: runs forwarded jobs, and claims their queues for this node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::catalogue::{self, CommandKind};
use super::job::{ClientJob, JobOutcome, JobResult, RedisCommand, RedisJob};
use super::job_order::JobOrder;
use super::reply::{Protocol, count};
use super::rights::{ClientRights, SentRights};
use super::shared::RedisShared;
use crate::model::Key;
use crate::model::keeper::ClaimState;
use crate::store::{Cause, HeldMark, RemoteError, StoreError};

/// Once the replies of a call have this size, its further jobs fail.
const ANSWER_BYTES_MAX: usize = 48 << 20;
/// The pauses between the looks at a claim, in milliseconds. The caller then asks again, unless its client has gone.
const CLAIM_PAUSES: [u64; 8] = [0, 1, 2, 4, 8, 16, 32, 64];

/// A job on its way to another node. This is a wire format.
#[derive(Serialize, Deserialize)]
pub(super) struct SentJob {
    commands: Vec<Vec<Bytes>>,
    /// Set for a transaction.
    watched: Option<BTreeMap<Key, HeldMark>>,
    rights: SentRights,
    database: u8,
    protocol: Protocol,
}

impl SentJob {
    pub fn of(shared: &RedisShared, job: &ClientJob) -> SentJob {
        let words = |command: &RedisCommand| match command
            .spec
            .name
            .strip_prefix("evalsha")
            .and_then(|end| Some((end, known_script(shared, command)?)))
        {
            Some((end, source)) => [&[format!("eval{end}").into(), source], &command.words[2..]].concat(),
            None => command.words.clone(),
        };
        SentJob {
            commands: job.job.commands().iter().map(words).collect(),
            watched: if let RedisJob::Exec { watched, .. } = &job.job { Some(watched.clone()) } else { None },
            rights: job.rights.to_sent(),
            database: job.database,
            protocol: job.protocol,
        }
    }

    fn into_job(self) -> Option<Arc<ClientJob>> {
        let rights = ClientRights::from_sent(self.rights);
        let admit = |words: Vec<Bytes>| {
            Some(RedisCommand { spec: catalogue::admit(&words, Some(&rights)).ok()?, words })
        };
        let mut commands = self.commands.into_iter().map(admit).collect::<Option<Vec<_>>>()?;
        let job = match self.watched {
            Some(watched) => RedisJob::Exec { commands, watched },
            None => RedisJob::Single(commands.pop()?),
        };
        let database = Some(self.database).filter(|it| *it < crate::model::key_space::DATABASES)?;
        Some(Arc::new(ClientJob { job, rights, database, protocol: self.protocol }))
    }
}

/// The source of the script that a command runs, if this node has loaded it.
#[cfg(feature = "lua")]
pub(super) fn known_script(shared: &RedisShared, command: &RedisCommand) -> Option<Bytes> {
    let id = match command.spec.name.strip_prefix("eval")?.starts_with("sha") {
        true => &command.words[1][..],
        false => &super::script_cache::script_id(&command.words[1]),
    };
    Some(shared.scripts.lock().get(id)?.1)
}

#[cfg(not(feature = "lua"))]
pub(super) fn known_script(_: &RedisShared, _: &RedisCommand) -> Option<Bytes> {
    None
}

/// Answers the call of another node.
pub(super) async fn serve(
    shared: Arc<RedisShared>,
    jobs: Vec<SentJob>,
) -> Result<Vec<Result<JobOutcome, RemoteError>>, StoreError> {
    let jobs: Option<Vec<_>> = jobs.into_iter().map(SentJob::into_job).collect();
    let unknown =
        || StoreError::new(Cause::Argument, "the node that holds these keys does not know this command");
    let results = run_as_keeper(&shared, &jobs.ok_or_else(unknown)?).await?;
    Ok(results.into_iter().map(|result| result.map_err(RemoteError::of)).collect())
}

/// Returns the results of the first jobs, or none while this node waits for other replicas. After an error, none has run.
pub(super) async fn run_as_keeper(
    shared: &Arc<RedisShared>,
    jobs: &[Arc<ClientJob>],
) -> Result<Vec<JobResult>, StoreError> {
    let (mut keys, mut state, mut declined) = (Vec::new(), ClaimState::Held, None);
    for pause in CLAIM_PAUSES {
        if state == ClaimState::Held {
            let mut results = run_here(shared, jobs).await;
            while let Some(last) = results.pop_if(|last| last.as_ref().is_err_and(StoreError::is_declined)) {
                declined = last.err();
            }
            if !results.is_empty() {
                return Ok(results);
            }
            let Some(key) = declined.as_ref().and_then(StoreError::needs_keeper) else { break };
            keys.push(key.clone());
        }
        shared.store.sleep(Duration::from_millis(pause)).await;
        state = shared.store.claim(keys.clone()).await?;
        if state == ClaimState::Unfit {
            break;
        }
    }
    // A keeper that fails at the same key again and again lacks rows that another holder may have.
    let is_stuck = keys.is_empty() || keys.len() == CLAIM_PAUSES.len() && keys[0] == keys[keys.len() - 1];
    declined.filter(|_| state == ClaimState::Unfit || is_stuck).map_or(Ok(Vec::new()), Err)
}

/// Runs jobs on this node, up to the first one that needs another node or further steps.
pub(super) async fn run_here(shared: &Arc<RedisShared>, jobs: &[Arc<ClientJob>]) -> Vec<JobResult> {
    let store = &shared.store;
    if let [job] = jobs
        && matches!(&job.job, RedisJob::Single(command) if matches!(command.spec.kind, CommandKind::Reads(_)))
    {
        match store.view(|transaction| job.job.run_timed(transaction, shared, job.client())).await {
            // The turn may read a partition that snapshots may not.
            Err(error) if error.is_put_off() => {}
            result => return vec![result],
        }
    }
    let (permit, order, mut results) =
        (store.reserve(jobs.len()).await, JobOrder::new(ANSWER_BYTES_MAX), Vec::new());
    let begun: Vec<_> = jobs.iter().map(|job| order.begin(shared, Arc::clone(job))).collect();
    for pending in begun {
        if results.last().is_some_and(|last: &JobResult| last.as_ref().is_err_and(StoreError::is_put_off))
            && order.has_skipped(&pending)
        {
            break;
        }
        results.push(store.commit(pending).await);
    }
    drop(permit);
    if let Some((result, job)) = results.iter_mut().zip(jobs).next_back()
        && result.as_ref().is_err_and(StoreError::is_too_many_elements)
        && matches!(&job.job, RedisJob::Single(command) if matches!(command.spec.name, "del" | "unlink"))
    {
        *result = Box::pin(delete_in_steps(shared, job)).await;
    }
    results
}

/// Runs a `DEL` of more elements than one transaction can remove.
async fn delete_in_steps(shared: &Arc<RedisShared>, job: &Arc<ClientJob>) -> JobResult {
    let (store, mut found) = (&shared.store, 0);
    for key in BTreeSet::from_iter(job.keys(shared)) {
        found += u64::from(store.view(|transaction| transaction.exists(&key)).await??);
        store.clear_in_steps(&key).await?;
    }
    let outcome = store.commit(JobOrder::new(ANSWER_BYTES_MAX).begin(shared, Arc::clone(job))).await?;
    Ok(JobOutcome { reply: count(found), ..outcome })
}
