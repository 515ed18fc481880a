//! `SENTINEL` and `ROLE`.

use std::time::Duration;

use bytes::Bytes;

use crate::model::NodeId;
use crate::model::offer::RedisOffer;
use crate::redis::arguments::CommandArguments;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count, map, text};
use crate::redis::sentinel_state::{SentinelView, host_and_port};
use crate::redis::shared::RedisShared;

/// Maximum time for which a client waits while the nodes choose.
const CHOICE_WAIT_MAX: Duration = Duration::from_secs(1);

/// Runs `SENTINEL`. It lists no replicas, so that reads go to the node that has the latest writes.
pub(in crate::redis) async fn sentinel(
    shared: &RedisShared,
    arguments: &mut CommandArguments<'_>,
) -> ReplyResult {
    let (subcommand, name) = (arguments.option().unwrap_or_default(), &shared.settings.sentinel.name);
    let is_other = |given: &Bytes| given != name;
    Ok(match (subcommand.as_str(), arguments.rest()) {
        ("GET-MASTER-ADDR-BY-NAME", [given]) if is_other(given) => RedisReply::NullArray,
        ("MASTER" | "SENTINELS" | "REPLICAS" | "SLAVES", [given]) if is_other(given) => {
            return Err(ReplyError(format!(
                "ERR No such master with that name; `redis_sentinel_name` is {name}"
            )));
        }
        ("GET-MASTER-ADDR-BY-NAME", [_]) => match view(shared).await?.named {
            Some((_, offer)) => RedisReply::Array(host_and_port(&offer.address).map(text).into()),
            None => RedisReply::NullArray,
        },
        ("MASTERS", []) => RedisReply::Array(master(name, &view(shared).await?).into_iter().collect()),
        ("MASTER", [_]) => {
            master(name, &view(shared).await?).ok_or("TRYAGAIN no reachable node is ready for writes")?
        }
        ("SENTINELS", [_]) => {
            let describe = |node: &(NodeId, RedisOffer)| map(fields(node.0.as_str(), node, "sentinel"));
            RedisReply::Array(shared.sentinel.view.borrow().others.iter().map(describe).collect())
        }
        ("REPLICAS" | "SLAVES", [_]) => RedisReply::Array(Vec::new()),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    })
}

/// Runs `ROLE`. As in `INFO`, each node that has caught up is a master.
pub(in crate::redis) async fn role(shared: &RedisShared) -> ReplyResult {
    Ok(RedisReply::Array(match shared.store.is_ready().await? {
        true => vec![text("master"), count(0), RedisReply::Array(Vec::new())],
        false => vec![text("slave"), text(""), count(0), text("sync"), count(-1)],
    }))
}

/// The choice. The named node is told first that it gets Sentinel clients, because it must disconnect them when it gives way.
async fn view(shared: &RedisShared) -> Result<SentinelView, ReplyError> {
    shared.sentinel.asked.notify_one();
    let mut views = shared.sentinel.view.subscribe();
    let is_final = |view: &SentinelView| view.was_asked && view.named.is_some();
    tokio::select! {
        biased;
        _ = async { views.wait_for(is_final).await.is_ok() } => {}
        () = shared.store.sleep(CHOICE_WAIT_MAX) => {}
    }
    let view = views.borrow().clone();
    if view.lacks_level {
        return Err("ERR SENTINEL needs cluster level 5; see `reknit status`".into());
    }
    Ok(view)
}

fn master(name: &str, view: &SentinelView) -> Option<RedisReply> {
    let node = view.named.as_ref()?;
    let more = [
        ("role-reported", text("master")),
        ("config-epoch", text(node.1.term.unwrap_or(0).to_string())),
        ("num-slaves", text("0")),
        ("num-other-sentinels", text(view.others.len().to_string())),
        ("quorum", text("1")),
    ];
    Some(map(fields(name, node, "master").into_iter().chain(more)))
}

fn fields(name: &str, node: &(NodeId, RedisOffer), flags: &str) -> [(&'static str, RedisReply); 5] {
    let [host, port] = host_and_port(&node.1.address);
    let fields = [("name", name), ("ip", host), ("port", port), ("runid", node.0.as_str()), ("flags", flags)];
    fields.map(|(field, value)| (field, text(value)))
}
