//! Reads the keys of a running Redis with `SCAN`. Unlike replication, hosted services allow this, also to users who may only read.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use resp_rs::resp2::Frame;
use rustls::pki_types::CertificateDer;

use super::item::{LARGE_VALUE, RedisItem, RedisItems};
use super::link::{RedisLink, failure, unexpected};
use super::server_collection::{PAGE_BYTES, ServerCollection};
use super::url::RedisUrl;
use crate::api::collection_json::parse_kind;
use crate::cli::import::record::ImportError;
use crate::cli::show::warn;
use crate::model::Version;
use crate::model::collection::CollectionKind;

/// The number of keys in one step of the scan.
const STEP_KEYS: &str = "200";
/// Maximum number of databases that are tried if the server does not name them.
const DATABASES_MAX: u32 = 1024;

/// The keys of the database in the URL, or of all. `now` gives milliseconds since 1970.
pub(super) fn items(
    url: &str,
    trusted: &[CertificateDer<'static>],
    timeout: Duration,
    now: fn() -> u64,
) -> Result<RedisItems<'static>, ImportError> {
    let url = RedisUrl::parse(url).map_err(failure)?;
    url.ignored.iter().for_each(|name| warn(&format!("note: the parameter {name} has no effect here")));
    let mut link = RedisLink::open(&url, trusted, timeout)?;
    let info = link.ask(&[b"INFO"])?.into_bulk_string().unwrap_or_default();
    let info = String::from_utf8_lossy(&info);
    let mut scan = RedisScan {
        link,
        now,
        databases: VecDeque::new(),
        selected: 0,
        cursor: "0".into(),
        found: VecDeque::new(),
        strings: VecDeque::new(),
        open: Vec::new(),
    };
    if info.contains("cluster_enabled:1") {
        scan.found.push_back(RedisItem::Gap(
            "this server has only its own share of a cluster; import each master".into(),
        ));
    }
    scan.databases = match url.database {
        Some(only) => [only].into(),
        None if !info.contains("# Keyspace") => scan.try_databases()?,
        None => {
            info.lines().filter_map(|line| line.strip_prefix("db")?.split_once(':')?.0.parse().ok()).collect()
        }
    };
    Ok(Box::new(std::iter::from_fn(move || scan.next().transpose())))
}

struct RedisScan {
    link: RedisLink,
    now: fn() -> u64,
    /// The databases that are left, the current one first.
    databases: VecDeque<u32>,
    selected: u32,
    cursor: Bytes,
    found: VecDeque<RedisItem>,
    /// The unread strings of the last step, with their sizes.
    strings: VecDeque<(Bytes, usize)>,
    /// The collections of the last step, the current one last.
    open: Vec<ServerCollection>,
}

impl RedisScan {
    /// The databases that this user can select.
    fn try_databases(&mut self) -> Result<VecDeque<u32>, ImportError> {
        for database in 1..DATABASES_MAX {
            let Some(Frame::Error(text)) = self.select(database)? else { continue };
            if !text.ends_with(b"out of range") && !text.starts_with(b"NOAUTH") {
                self.found.push_back(RedisItem::Gap(format!(
                    "the databases from {database} on are left out ({}); name one in the URL",
                    text.escape_ascii()
                )));
            }
            break;
        }
        Ok((0..=self.selected).collect())
    }

    /// Returns the server's refusal, if there is one.
    fn select(&mut self, database: u32) -> Result<Option<Frame>, ImportError> {
        if database != self.selected
            && let refusal @ Frame::Error(_) = self.link.ask(&[b"SELECT", database.to_string().as_bytes()])?
        {
            return Ok(Some(refusal));
        }
        self.selected = database;
        Ok(None)
    }

    fn next(&mut self) -> Result<Option<RedisItem>, ImportError> {
        while self.found.is_empty() {
            match (self.open.last_mut(), self.databases.front()) {
                _ if !self.strings.is_empty() => self.read_strings()?,
                (Some(open), _) if !open.items.is_empty() => self.found.append(&mut open.items),
                (Some(open), _) if open.is_complete() => _ = self.open.pop(),
                (Some(_), _) => ServerCollection::read_next(&mut self.link, &mut self.open)?,
                (None, Some(&database)) => self.read_keys(database)?,
                (None, None) => break,
            }
        }
        Ok(self.found.pop_front())
    }

    fn read_keys(&mut self, database: u32) -> Result<(), ImportError> {
        self.select(database)?.map_or(Ok(()), |refusal| Err(unexpected(&refusal)))?;
        let (names, mut collections) = (self.step()?, Vec::new());
        self.strings = self.keep_strings(names, &mut collections)?;
        if self.cursor == "0" {
            self.databases.pop_front();
        }
        let commands = Vec::from_iter(
            collections
                .iter()
                .flat_map(|(name, _)| [vec![&b"PTTL"[..], name], vec![b"MEMORY", b"USAGE", name]]),
        );
        let (asked, replies) = ((self.now)(), self.link.try_ask(&commands)?);
        for ((name, kind), [reply, usage]) in collections.into_iter().zip(replies.as_chunks().0) {
            let &Frame::Integer(left) = reply else { return Err(unexpected(reply)) };
            // A server may refuse to tell the size.
            let bytes = if let Frame::Integer(bytes) = usage { usize::try_from(*bytes).ok() } else { None };
            let deadline = u64::try_from(left).ok().map(|left| asked.saturating_add(left));
            self.open
                .extend((left != -2).then(|| ServerCollection::new(database, name, kind, deadline, bytes)));
        }
        Ok(())
    }

    fn step(&mut self) -> Result<Vec<Bytes>, ImportError> {
        let reply = self.link.ask(&[b"SCAN", &self.cursor, b"COUNT", STEP_KEYS.as_bytes()])?;
        let Frame::Array(Some(parts)) = &reply else { return Err(unexpected(&reply)) };
        let [Frame::BulkString(Some(cursor)), Frame::Array(Some(names))] = &parts[..] else {
            return Err(unexpected(&reply));
        };
        self.cursor = cursor.clone();
        names.iter().map(|name| name.clone().into_bulk_string().map_err(|_| unexpected(name))).collect()
    }

    /// Runs two commands for each key.
    fn ask_each(&mut self, commands: [&[u8]; 2], names: &[Bytes]) -> Result<Vec<Frame>, ImportError> {
        let all = names.iter().flat_map(|name| commands.map(|command| vec![command, name]));
        self.link.try_ask(&all.collect::<Vec<_>>())
    }

    /// The keys whose values fit. A string may have 512 MiB. A key that is gone by now is left out in silence.
    fn keep_strings(
        &mut self,
        names: Vec<Bytes>,
        collections: &mut Vec<(Bytes, CollectionKind)>,
    ) -> Result<VecDeque<(Bytes, usize)>, ImportError> {
        let (replies, mut strings) = (self.ask_each([b"TYPE", b"STRLEN"], &names)?, VecDeque::new());
        for (name, pair) in names.into_iter().zip(replies.as_chunks().0) {
            if let [Frame::SimpleString(kind), _] = pair
                && let Ok(kind) = parse_kind(&String::from_utf8_lossy(kind))
            {
                collections.push((name, kind));
                continue;
            }
            self.found.push_back(RedisItem::LeftOut(match pair {
                [Frame::SimpleString(kind), _] if kind == "none" => continue,
                [Frame::SimpleString(kind), _] if kind != "string" => kind.escape_ascii().to_string(),
                [_, Frame::Integer(bytes)] if *bytes > Version::VALUE_BYTES_MAX as i64 => LARGE_VALUE.into(),
                [_, Frame::Integer(bytes)] => {
                    strings.push_back((name, usize::try_from(*bytes).unwrap_or(0)));
                    continue;
                }
                [_, other] => reason(other)?,
            }));
        }
        Ok(strings)
    }

    /// Reads the next strings, until they fill a page.
    fn read_strings(&mut self) -> Result<(), ImportError> {
        let (mut names, mut bytes) = (Vec::new(), 0);
        while bytes < PAGE_BYTES
            && let Some((name, size)) = self.strings.pop_front()
        {
            names.push(name);
            bytes += size;
        }
        let (asked, replies) = ((self.now)(), self.ask_each([b"GET", b"PTTL"], &names)?);
        for (name, pair) in names.into_iter().zip(replies.as_chunks().0) {
            self.found.push_back(match pair {
                [Frame::BulkString(None), _] | [_, Frame::Integer(-2)] => continue,
                [Frame::BulkString(Some(value)), Frame::Integer(left)] => {
                    let deadline = u64::try_from(*left).ok().map(|left| asked.saturating_add(left));
                    RedisItem::Text { database: self.selected, name, value: value.to_vec(), deadline }
                }
                [Frame::BulkString(_), other] | [other, _] => RedisItem::LeftOut(reason(other)?),
            });
        }
        Ok(())
    }
}

/// The reason to leave out a key after an error that concerns only this key. Other errors fail the import.
fn reason(reply: &Frame) -> Result<String, ImportError> {
    match reply {
        Frame::Error(text) if text.starts_with(b"WRONGTYPE") => Ok("changed_type".into()),
        Frame::Error(text)
            if text.starts_with(b"NOPERM") && String::from_utf8_lossy(text).contains("to access") =>
        {
            Ok("no_permission".into())
        }
        other => Err(unexpected(other)),
    }
}

#[cfg(test)]
#[path = "server_tests.rs"]
mod tests;
