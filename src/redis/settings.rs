//! `INFO`, `CONFIG` and `TIME`: what clients ask a server about itself.

use super::arguments::CommandArguments;
use super::glob::matches;
use super::reply::{Reply, ReplyError, list, ok, text};
use crate::driver::tokio_world::resident_bytes;
use crate::model::WallTime;
use crate::store::Store;

/// The version of Redis whose commands this server follows. Clients choose their commands by it.
pub const REDIS_VERSION: &str = "7.2.0";
/// The settings that clients read, with fixed values.
const SETTINGS: [(&str, &str); 7] = [
    ("appendfsync", "always"),
    ("appendonly", "yes"),
    ("databases", "1"),
    ("maxmemory", "0"),
    ("maxmemory-policy", "noeviction"),
    ("save", ""),
    ("timeout", "0"),
];

/// Runs `CONFIG GET pattern…`. `CONFIG SET` accepts only the setting for notifications.
///
/// # Errors
/// It is another subcommand.
pub fn config(arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
    let subcommand = arguments.option();
    if subcommand.as_deref() == Some("SET") && arguments.option().as_deref() == Some("NOTIFY-KEYSPACE-EVENTS")
    {
        // Every subscriber gets all events.
        return Ok(ok());
    }
    if subcommand.as_deref() != Some("GET") {
        return Err("ERR only CONFIG GET is supported; the configuration of the node is in its file".into());
    }
    let mut found = Vec::new();
    while arguments.len() > 0 {
        let pattern = arguments.bytes()?.to_ascii_lowercase();
        let new = SETTINGS.iter().filter(|(name, _)| matches(&pattern, name.as_bytes()));
        found.extend(new.map(|(name, value)| (text(*name), text(*value))));
    }
    Ok(Reply::Map(found))
}

/// Runs `TIME`: seconds and microseconds.
pub fn time(now: WallTime) -> Reply {
    list(vec![text((now.0 / 1000).to_string()), text((now.0 % 1000 * 1000).to_string())])
}

/// Runs `INFO`. All sections are always returned.
///
/// # Errors
/// The disk failed.
pub async fn info(store: &Store) -> Result<Reply, ReplyError> {
    let (keys, memory) = store.blocking(|store| Ok((store.key_count().ok(), resident_bytes()))).await?;
    let is_loading = store.is_filling().unwrap_or(true);
    let number = |number: Option<u64>| number.unwrap_or_default();
    let lines = [
        "# Server".to_owned(),
        format!("redis_version:{REDIS_VERSION}"),
        format!("reknit_version:{}", env!("CARGO_PKG_VERSION")),
        "redis_mode:standalone".to_owned(),
        "\r\n# Memory".to_owned(),
        format!("used_memory:{}", number(memory)),
        format!("\r\n# Persistence\r\nloading:{}\r\naof_enabled:1", u8::from(is_loading)),
        "\r\n# Replication\r\nrole:master\r\nconnected_slaves:0".to_owned(),
        "\r\n# Keyspace".to_owned(),
        format!("db0:keys={},expires=0,avg_ttl=0", number(keys)),
        String::new(),
    ];
    Ok(text(lines.join("\r\n")))
}
