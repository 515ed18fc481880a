//! Messages between the nodes of a cluster: `PUBLISH` and `PUBSUB`.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;

use super::arguments::CommandArguments;
use super::call::CommandCall;
use super::glob::{Glob, check_length};
use super::reply::{REPLY_BYTES_MAX, RedisReply, ReplyError, ReplyResult, count};
use super::rights::ClientRights;
use super::shared::RedisShared;
use crate::model::notice::{NOTICE_BYTES_MAX, Notice, TopicQuery};
use crate::store::Cause;

/// Maximum time for which `PUBSUB` waits for other nodes. It leaves out those that do not answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause after the node could not be asked for notices.
const RETRY_PAUSE: Duration = Duration::from_millis(100);
const NO_ANSWER: &str = "TRYAGAIN a node has not named its subscriptions within 2 s";
const TOO_MANY: &str = "ERR these channels have more than 1 MiB of names; ask for fewer";

/// `PUBLISH`. The reply counts the subscriptions on this node.
pub(super) fn publish(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let (channel, message) = (arguments.bytes()?, arguments.bytes()?);
    check_length("channel", channel)?;
    if channel == super::sentinel_state::SWITCH_CHANNEL {
        // Sentinel clients would connect to any address in the message, and send their tokens there.
        return Err("ERR only the server publishes on this channel".into());
    }
    // The prefix of a token limits channels as it limits keys.
    call.rights.allow_keys(channel)?;
    call.effects.published_bytes += channel.len() + message.len() + 64;
    if call.effects.published_bytes > REPLY_BYTES_MAX {
        return Err("ERR a transaction or script can publish at most 32 MiB".into());
    }
    // A small message must not keep the whole buffer of its connection.
    call.effects.published.push((Bytes::copy_from_slice(channel), Bytes::copy_from_slice(message)));
    Ok(count(call.shared.channels.lock().count(channel)))
}

/// Delivers the notices of other nodes, until the store is closed.
pub(super) async fn run(shared: &RedisShared) {
    let store = &shared.store;
    while !store.is_closed() {
        match store.next_notices().await {
            Ok(notices) => {
                let answers: Vec<_> =
                    notices.into_iter().filter_map(|notice| deliver(shared, notice)).collect();
                if !answers.is_empty() {
                    // The other node stops waiting by itself.
                    let _ = store.broadcast(answers).await;
                }
            }
            Err(error) => {
                if !matches!(error.cause(), Cause::Busy(_)) {
                    // A node that opens its disk again forgets the notices that it has received.
                    shared.channels.lock().lose_all(false);
                }
                store.sleep(RETRY_PAUSE).await;
            }
        }
    }
}

/// Returns the answer to a question.
fn deliver(shared: &RedisShared, notice: Notice) -> Option<Notice> {
    let channels = shared.channels.lock();
    match notice {
        Notice::Published { channel, message } => channels.publish(&channel, &message),
        Notice::Lost(Some(channel)) => channels.lose(&channel),
        Notice::Farewell(_) => {}
        Notice::Lost(None) => channels.lose_all(false),
        Notice::Question { id, query } => {
            return Some(Notice::Answer { id, counts: Some(channels.answer(&query)) });
        }
        Notice::Answer { id, counts } => {
            drop(shared.questions.lock().get(&id).map(|asker| asker.send(counts)))
        }
    }
    None
}

/// `PUBSUB CHANNELS`, `NUMSUB` and `NUMPAT`, for the whole cluster.
pub(super) async fn pubsub(
    shared: &RedisShared,
    rights: &ClientRights,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let subcommand = arguments.option().unwrap_or_default();
    Ok(match (subcommand.as_str(), arguments.rest()) {
        ("CHANNELS", pattern @ ([] | [_])) => {
            let pattern = pattern.first().cloned().unwrap_or(Bytes::from_static(b"*"));
            Glob::new(&pattern)?;
            let names = subscriptions(shared, TopicQuery::Matching(pattern)).await?.into_keys();
            RedisReply::Array(
                names.filter(|name| rights.allow_keys(name).is_ok()).map(RedisReply::Bulk).collect(),
            )
        }
        ("NUMSUB", names) => {
            names.iter().try_for_each(|name| rights.allow_keys(name))?;
            let distinct = BTreeSet::from_iter(names.iter().cloned()).into_iter().collect();
            let counts = subscriptions(shared, TopicQuery::Channels(distinct)).await?;
            let pair = |name: &Bytes| {
                [RedisReply::Bulk(name.clone()), count(counts.get(name).copied().unwrap_or(0))]
            };
            RedisReply::Array(names.iter().flat_map(pair).collect())
        }
        ("NUMPAT", []) => count(subscriptions(shared, TopicQuery::Patterns).await?.len()),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    })
}

/// Removes a question, also if its client stops waiting.
struct RelayQuestion<'a>(&'a RedisShared, u64);

impl Drop for RelayQuestion<'_> {
    fn drop(&mut self) {
        self.0.questions.lock().remove(&self.1);
    }
}

/// The numbers of subscribers on all nodes that are not down.
async fn subscriptions(shared: &RedisShared, query: TopicQuery) -> Result<BTreeMap<Bytes, u64>, ReplyError> {
    let mut sums = BTreeMap::from_iter(shared.channels.lock().answer(&query));
    let (open, (sender, mut answers)) = (RelayQuestion(shared, shared.draw()), mpsc::unbounded_channel());
    let question = Notice::Question { id: open.1, query };
    if question.size() > NOTICE_BYTES_MAX {
        return Err(TOO_MANY.into());
    }
    shared.questions.lock().insert(open.1, sender);
    let members = shared.store.broadcast(vec![question]).await?;
    let mut timeout = pin!(shared.store.sleep(ANSWER_TIMEOUT));
    for _ in 0..members {
        let counts = tokio::select! {
            biased;
            Some(counts) = answers.recv() => counts.ok_or(TOO_MANY)?,
            () = &mut timeout => return Err(NO_ANSWER.into()),
        };
        for (name, count) in counts {
            let sum = sums.entry(name).or_default();
            *sum = count.saturating_add(*sum);
        }
    }
    Ok(sums)
}
