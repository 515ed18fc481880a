//! Blocking commands. A client waits at its own node, and runs its command again once one of its keys has items.
//!
//! So an idle client asks no keeper, and does not notice that one fails.

use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;

use super::blocked_table::{AWAITED_KEYS_MAX, BlockedClient};
use super::job::{ClientJob, JobClient, JobOutcome, JobResult, RedisCommand, RedisJob};
use super::reply::{RedisReply, ReplyError};
use super::rights::NeededRight;
use super::shared::RedisShared;
use super::{forward, serve_jobs};
use crate::model::collection::CollectionKind;
use crate::model::{Instant, Key, NamedRefusal};

/// The first and the longest pause after this node has shown an item that the keeper lacks.
const LAG_PAUSES: (Duration, Duration) = (Duration::from_millis(10), Duration::from_secs(1));
/// Maximum time beyond its timeout for which a client waits for its turn, while those before it wait for the keeper.
const TURN_WAIT_MAX: Duration = Duration::from_secs(30);
const NO_TURN: &str =
    "LOADING the key has items, but earlier clients have waited for its keeper for 30 s; nothing was changed";
/// Pause after a key could not be read.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// A blocking command after its first try on this node.
pub(super) struct BlockedCommand {
    pub job: Arc<ClientJob>,
    pub first: JobResult,
    pub began: Instant,
}

/// Removes a client from the table, also if it has gone.
struct PlaceInLine<'a>(&'a RedisShared, u64);

impl Drop for PlaceInLine<'_> {
    fn drop(&mut self) {
        self.0.blocked.lock().remove(self.1);
    }
}

impl BlockedCommand {
    /// Waits for the reply. `stop` ends the wait without one, but never interrupts a try.
    pub async fn wait(
        self,
        shared: &Arc<RedisShared>,
        id: u64,
        stop: impl Future<Output = ()>,
    ) -> Result<Option<RedisReply>, ReplyError> {
        let BlockedCommand { mut job, first, began } = self;
        let JobOutcome { reply, effects, .. } = finish_try(shared, &job, first).await?;
        let Some(blocked) = effects.blocked else { return Ok(Some(reply)) };
        let (store, spec, wake) = (&shared.store, job.job.commands()[0].spec, Arc::<Notify>::default());
        let words = blocked.retry.unwrap_or_else(|| job.job.commands()[0].words.clone());
        let client = JobClient { is_newcomer: false, ..job.client() };
        job = ClientJob::new(RedisJob::Single(RedisCommand { spec, words }), client);
        let kind = spec.collection();
        let client = BlockedClient { id, keys: blocked.keys, kind, wake: Arc::clone(&wake), unblocked: None };
        let too_many =
            || ReplyError(format!("ERR the clients of a node can wait for at most {AWAITED_KEYS_MAX} keys"));
        let (place, new) = shared.blocked.lock().add(client).ok_or_else(too_many)?;
        let _place = PlaceInLine(shared, place);
        new.into_iter().for_each(|key| store.spawn(follow(Arc::clone(shared), key)));
        let sleep = async |time: Option<Duration>| match time {
            Some(time) => store.sleep(time).await,
            None => pending().await,
        };
        let left = blocked.timeout.map(|time| time.saturating_sub(store.uptime().since(began)));
        let (mut stop, mut timeout, mut pause) = (pin!(stop), pin!(sleep(left)), None);
        let mut overdue_since = None;
        loop {
            tokio::select! {
                biased;
                () = &mut stop => return Ok(None),
                error = store.closed() => return Err(error.into()),
                () = job.rights.revoked() => {}
                () = &mut timeout, if overdue_since.is_none() => {
                    // No reply may call a key empty that has items.
                    if !shared.blocked.lock().stands_behind(place) {
                        return Ok(Some(RedisReply::NullArray));
                    }
                    overdue_since = Some(store.uptime());
                }
                () = wake.notified() => {}
                () = sleep(pause) => {}
            }
            job.rights.allow(NeededRight::Token)?;
            if let Some(is_error) = shared.blocked.lock().unblocked(place) {
                return if is_error {
                    Err("UNBLOCKED client unblocked via CLIENT UNBLOCK".into())
                } else {
                    Ok(Some(RedisReply::NullArray))
                };
            }
            if !shared.blocked.lock().has_turn(place) {
                pause = match overdue_since.map(|since| store.uptime().since(since)) {
                    None => None,
                    Some(_) if !shared.blocked.lock().stands_behind(place) => {
                        return Ok(Some(RedisReply::NullArray));
                    }
                    Some(waited) if waited >= TURN_WAIT_MAX => return Err(NO_TURN.into()),
                    Some(_) => Some(LAG_PAUSES.0),
                };
                continue;
            }
            let outcome = finish_try(shared, &job, try_here(shared, &job).await).await?;
            if outcome.effects.blocked.is_none() {
                return Ok(Some(outcome.reply));
            }
            if overdue_since.is_some() {
                return Ok(Some(RedisReply::NullArray));
            }
            let longer = pause.map_or(LAG_PAUSES.0, |pause| LAG_PAUSES.1.min(pause * 2));
            pause = (kind != Some(CollectionKind::Stream)).then_some(longer);
        }
    }
}

pub(super) async fn try_here(shared: &Arc<RedisShared>, job: &Arc<ClientJob>) -> JobResult {
    serve_jobs::run_here(shared, std::slice::from_ref(job), None).await.remove(0)
}

/// Goes on at the keeper if that is needed. If no node holds all keys of a pop, each key has a try of its own.
async fn finish_try(shared: &Arc<RedisShared>, job: &Arc<ClientJob>, here: JobResult) -> JobResult {
    let mut result = match here {
        Err(error) if error.needs_keeper().is_some() || error.needs_room() => {
            forward::run(shared, Arc::clone(job), error).await
        }
        here => here,
    };
    let RedisCommand { spec, words } = &job.job.commands()[0];
    if let (Err(error), [name, keys @ .., timeout]) = (&result, &words[..])
        && error.is(NamedRefusal::KeysApart)
        && matches!(spec.name, "blpop" | "brpop" | "bzpopmin" | "bzpopmax")
    {
        let error = error.clone();
        for key in keys {
            let words = vec![name.clone(), key.clone(), timeout.clone()];
            result =
                forward::run(shared, job.with(RedisJob::Single(RedisCommand { spec, words })), error.clone())
                    .await;
            let Some(blocked) = result.as_mut().ok().and_then(|it| it.effects.blocked.as_mut()) else {
                break;
            };
            blocked.keys = job.keys(shared);
        }
    }
    result
}

/// Reports the changes of a key to the table, while clients wait for it.
async fn follow(shared: Arc<RedisShared>, key: Key) {
    let mut known = None;
    while !shared.store.is_closed() && shared.blocked.lock().keep(&key) {
        match shared.store.look(&key, known.as_ref().map(|(mark, _)| mark)).await {
            Ok(found) if known.as_ref() == Some(&found) => {}
            Ok(found) => shared.blocked.lock().on_change(&key, known.insert(found).1),
            Err(_) => shared.store.sleep(RETRY_PAUSE).await,
        }
    }
}
