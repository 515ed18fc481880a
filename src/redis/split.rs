//! Runs a transaction whose keys lie on several nodes as one transaction for each node: `redis_split_transactions`.

use std::sync::Arc;

use super::catalogue::KeyPlaces;
use super::forward;
use super::job::{ClientJob, JobOutcome, JobResult, RedisCommand, RedisJob};
use super::reply::RedisReply;
use super::shared::RedisShared;
use crate::model::NamedRefusal;
use crate::store::StoreError;

/// The commands for single keys that together do what this command does. `None` if there are none.
pub(super) fn by_key(command: &RedisCommand) -> Option<Vec<RedisCommand>> {
    let RedisCommand { spec, words } = command;
    let KeyPlaces::Range { step, .. } = spec.keys else { return None };
    if !matches!(spec.name, "del" | "exists" | "mget" | "mset" | "touch" | "unlink") {
        // `MOVE` has a second key in another database.
        return (spec.key_names(words).count() == 1 && spec.name != "move").then(|| vec![command.clone()]);
    }
    let piece =
        |own: &[_]| (own.len() == step).then(|| RedisCommand { spec, words: [&words[..1], own].concat() });
    words[1..].chunks(step).map(piece).collect()
}

/// The reply to a command, from the replies to two of its pieces. The first error counts.
pub(super) fn join(one: RedisReply, other: RedisReply) -> RedisReply {
    match (one, other) {
        (RedisReply::Integer(one), RedisReply::Integer(other)) => RedisReply::Integer(one + other),
        (RedisReply::Array(mut one), RedisReply::Array(other)) => {
            one.extend(other);
            RedisReply::Array(one)
        }
        (reply @ RedisReply::Error(_), _) | (_, reply) => reply,
    }
}

/// Runs a read that has met a collection of another node. If no node holds all its keys, it reads them one by one.
pub(super) async fn read_elsewhere(
    shared: &Arc<RedisShared>,
    job: Arc<ClientJob>,
    error: StoreError,
) -> JobResult {
    let error = match forward::run(shared, Arc::clone(&job), error).await {
        Err(error) if error.is(NamedRefusal::KeysApart) => error,
        result => return result,
    };
    let Some(pieces) = by_key(&job.job.commands()[0]) else { return Err(error) };
    let jobs: Vec<_> = pieces.into_iter().map(|piece| job.with(RedisJob::Single(piece))).collect();
    let mut reply = RedisReply::Null;
    for result in forward::run_all(shared, &jobs, error).await {
        reply = join(reply, result?.reply);
    }
    Ok(JobOutcome { reply, effects: Default::default(), database: job.database })
}
