//! `SCAN`: lists the keys in order, in steps. The node remembers the next key for each cursor.

use super::RedisServer;
use super::arguments::{CommandArguments, number};
use super::glob::{literal_prefix, matches};
use super::keys::key_reply;
use super::reply::{Reply, ReplyError, list, text};
use crate::model::Key;
use crate::store::{KeyRow, KeySpan, Visit};

/// Default number of keys that one `SCAN` reads.
const SCAN_COUNT: i64 = 10;
/// Maximum number of keys that one `SCAN` reads.
const SCAN_COUNT_MAX: i64 = 10_000;
const INVALID_CURSOR: &str = "ERR invalid cursor; begin again with 0";

/// The arguments of `SCAN`.
struct Scan {
    cursor: u64,
    pattern: Option<Vec<u8>>,
    count: usize,
    /// Whether the option `TYPE` allows strings, the only type.
    has_strings: bool,
}

impl RedisServer {
    /// Runs `SCAN`.
    pub(super) async fn scan(&self, arguments: &mut CommandArguments) -> Result<Reply, ReplyError> {
        let scan = Scan::read(arguments)?;
        let (cursor, prefix) = (scan.cursor, scan.pattern.as_deref().map_or(&b""[..], literal_prefix));
        arguments.check_prefix(prefix)?;
        let start = match cursor {
            0 => None,
            _ => Some(self.scans.lock().await.key(cursor).ok_or(ReplyError::from(INVALID_CURSOR))?),
        };
        let span = KeySpan::prefix(prefix).starting_at(start.as_ref().map(Key::as_bytes));
        let add = move |(keys, rows): &mut (Vec<Key>, usize), row: KeyRow| {
            if scan.wants(&row.key) && row.exists() {
                keys.push(row.key);
            }
            *rows += 1;
            Visit::until(*rows >= scan.count)
        };
        let page = self.store.scan_page(span, false, (Vec::new(), 0), add).await?;
        let next = match page.next {
            Some((_, following)) => self.scans.lock().await.add(following, cursor),
            None => 0,
        };
        let (keys, _) = page.found;
        let keys = keys.iter().map(key_reply).collect();
        Ok(list(vec![text(next.to_string()), list(keys)]))
    }
}

impl Scan {
    fn read(arguments: &mut CommandArguments) -> Result<Scan, ReplyError> {
        let cursor = number(&arguments.bytes()?).ok().and_then(|cursor| u64::try_from(cursor).ok());
        let cursor = cursor.ok_or(ReplyError::from(INVALID_CURSOR))?;
        let mut scan = Scan { cursor, pattern: None, count: SCAN_COUNT as usize, has_strings: true };
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "MATCH" => scan.pattern = Some(arguments.bytes()?.to_vec()),
                "COUNT" => match arguments.number()? {
                    ..=0 => return Err("ERR syntax error".into()),
                    count => scan.count = count.min(SCAN_COUNT_MAX) as usize,
                },
                "TYPE" => scan.has_strings = arguments.option().as_deref() == Some("STRING"),
                _ => return Err("ERR syntax error".into()),
            }
        }
        Ok(scan)
    }

    fn wants(&self, key: &Key) -> bool {
        self.has_strings && self.pattern.as_ref().is_none_or(|pattern| matches(pattern, key.as_bytes()))
    }
}
