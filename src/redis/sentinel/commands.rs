//! `SENTINEL` and `ROLE`.

use std::time::Duration;

use bytes::Bytes;

use crate::model::{Address, NodeId};
use crate::redis::arguments::CommandArguments;
use crate::redis::reply::{RedisReply, ReplyError, ReplyResult, count, map, text};
use crate::redis::sentinel_state::{SentinelView, host_and_port};
use crate::redis::shared::RedisShared;

/// Maximum time for which a client waits while the nodes choose.
const CHOICE_WAIT_MAX: Duration = Duration::from_secs(1);

/// Runs `SENTINEL`. It lists no replicas, so that reads go to the node that has the latest writes.
pub(in crate::redis) async fn sentinel(
    shared: &RedisShared,
    reached_at: Option<&Address>,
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
        ("GET-MASTER-ADDR-BY-NAME", [_]) => match view(shared, reached_at).await?.named {
            Some((_, offer)) => RedisReply::Array(host_and_port(&offer.address).map(text).into()),
            None => RedisReply::NullArray,
        },
        ("MASTERS", []) => {
            RedisReply::Array(master(name, &view(shared, reached_at).await?).into_iter().collect())
        }
        ("MASTER", [_]) => master(name, &view(shared, reached_at).await?)
            .ok_or("TRYAGAIN no reachable node is ready for writes")?,
        ("SENTINELS", [_]) => {
            let view = shared.sentinel.view.borrow();
            let answering = view.others.iter().map(|(id, offer)| (id, Some(&offer.address), "sentinel"));
            let silent = view
                .silent
                .iter()
                .map(|(id, address)| (id, address.as_ref(), "s_down,sentinel,disconnected"));
            let all = answering
                .chain(silent)
                .map(|(id, address, flags)| map(fields(id.as_str(), id, address, flags)));
            RedisReply::Array(all.collect())
        }
        ("REPLICAS" | "SLAVES", [_]) => RedisReply::Array(Vec::new()),
        _ => return Err(arguments.unknown_subcommand(&subcommand)),
    })
}

/// Runs `ROLE`. As in `INFO`, each node that has caught up and has room is a master.
pub(in crate::redis) async fn role(shared: &RedisShared) -> ReplyResult {
    Ok(RedisReply::Array(match shared.store.is_ready().await? && !shared.sentinel.is_too_full() {
        true => vec![text("master"), count(0), RedisReply::Array(Vec::new())],
        false => vec![text("slave"), text(""), count(0), text("sync"), count(-1)],
    }))
}

/// The choice. The named node is told first that it gets Sentinel clients, because it must disconnect them when it gives way.
async fn view(shared: &RedisShared, reached_at: Option<&Address>) -> Result<SentinelView, ReplyError> {
    shared.sentinel.asked.notify_one();
    let mut views = shared.sentinel.view.subscribe();
    let is_final = |view: &SentinelView| view.was_asked && view.named.is_some();
    tokio::select! {
        biased;
        _ = async { views.wait_for(is_final).await.is_ok() } => {}
        () = shared.store.sleep(CHOICE_WAIT_MAX) => {}
    }
    let mut view = views.borrow().clone();
    // Only a node itself names one without an address.
    if let (Some((_, offer)), Some(address)) = (&mut view.named, reached_at)
        && !offer.has_address()
    {
        offer.address = address.clone();
    }
    Ok(view)
}

fn master(name: &str, view: &SentinelView) -> Option<RedisReply> {
    let node = view.named.as_ref()?;
    let more = [
        ("role-reported", text("master")),
        ("config-epoch", text(node.1.term.unwrap_or(0).to_string())),
        ("num-slaves", text("0")),
        ("num-other-sentinels", text((view.others.len() + view.silent.len()).to_string())),
        ("quorum", text("1")),
    ];
    Some(map(fields(name, &node.0, Some(&node.1.address), "master").into_iter().chain(more)))
}

fn fields(
    name: &str,
    id: &NodeId,
    address: Option<&Address>,
    flags: &str,
) -> [(&'static str, RedisReply); 5] {
    let [host, port] = address.map_or(["0.0.0.0", "0"], host_and_port);
    let fields = [("name", name), ("ip", host), ("port", port), ("runid", id.as_str()), ("flags", flags)];
    fields.map(|(field, value)| (field, text(value)))
}
