//! Commands for all keys of a database: `KEYS`, `SCAN`, `DBSIZE`, `RANDOMKEY`, `FLUSHDB` and `FLUSHALL`.
//!
//! Alone, they read page by page beside the node, and have no limit. In a transaction, they read inside the node's turn.

use super::arguments::{CommandArguments, SYNTAX_ERROR};
use super::call::CommandCall;
use super::glob::Glob;
use super::keys::type_name;
use super::reply::{RedisReply, ReplyError, ReplyResult, count, ok, text};
use super::rights::ClientRights;
use super::shared::RedisShared;
use crate::model::Key;
use crate::model::collection::CollectionKind;
use crate::model::key_space::{self, OTHER_DATABASES};
use crate::store::{Cause, KeyHead, KeyRow, KeySpan, ReplyRoom, ScanFronts, StoreError, Visit};

/// Maximum number of keys in the reply to `KEYS`.
const KEYS_MAX: usize = 100_000;
/// Default number of keys that one `SCAN` reads.
const SCAN_COUNT: usize = 10;
const INVALID_CURSOR: &str = "ERR invalid cursor; begin again with 0";

/// A command of this file, with its arguments.
#[derive(Clone)]
pub(super) struct DatabaseListing {
    command: &'static str,
    /// `None` for all databases.
    database: Option<u8>,
    pattern: Option<Glob>,
    prefix: Vec<u8>,
    /// The cursor of `SCAN`, and its key.
    cursor: (u64, Option<Key>),
    /// Number of keys after which `SCAN` ends a step.
    step: usize,
    /// The argument of the option `TYPE`.
    wanted_type: Option<String>,
}

#[derive(Default)]
struct ListedKeys {
    keys: Vec<Key>,
    /// The keys of the database, also those that do not match.
    seen: usize,
    /// Set after a step of `SCAN` over partitions.
    fronts: Option<ScanFronts>,
}

/// Runs a command of this file in a transaction.
pub(super) fn list(call: &mut CommandCall<'_, '_>, arguments: &mut CommandArguments<'_>) -> ReplyResult {
    let listing = DatabaseListing::read(call.shared, call.rights, call.database, arguments)?;
    let mut found = ListedKeys::default();
    let visit = |key, kind| listing.visit(&mut found, key, kind);
    let next = call.transaction.list(listing.span(), listing.is_flush(), visit)?;
    if listing.is_flush() {
        found.keys.iter().try_for_each(|key| call.transaction.delete(key).map(drop))?;
    }
    Ok(listing.reply(call.shared, found, next))
}

impl DatabaseListing {
    pub fn read(
        shared: &RedisShared,
        rights: &ClientRights,
        database: u8,
        arguments: &mut CommandArguments<'_>,
    ) -> Result<DatabaseListing, ReplyError> {
        let command = arguments.command;
        let mut listing = DatabaseListing {
            command,
            database: (command != "flushall").then_some(database),
            pattern: None,
            prefix: Vec::new(),
            cursor: (0, None),
            step: usize::MAX,
            wanted_type: None,
        };
        if command == "keys" {
            listing.pattern = Some(Glob::new(arguments.bytes()?)?);
        } else if command == "scan" {
            listing.read_scan(shared, arguments)?;
        } else if !matches!(arguments.option().as_deref(), None | Some("SYNC" | "ASYNC")) {
            return Err(SYNTAX_ERROR.into());
        }
        arguments.end()?;
        let prefix = listing.pattern.as_ref().map(Glob::prefix).unwrap_or_default();
        listing.prefix = key_space::stored_prefix(listing.database.unwrap_or(0), &prefix);
        rights.allow_keys(&listing.prefix)?;
        Ok(listing)
    }

    fn read_scan(
        &mut self,
        shared: &RedisShared,
        arguments: &mut CommandArguments<'_>,
    ) -> Result<(), ReplyError> {
        let cursor = std::str::from_utf8(arguments.bytes()?).ok().and_then(|text| text.parse().ok());
        self.cursor = match cursor.ok_or(INVALID_CURSOR)? {
            0 => (0, None),
            cursor => (cursor, Some(shared.scans.lock().key(cursor).ok_or(INVALID_CURSOR)?)),
        };
        self.step = SCAN_COUNT;
        while let Some(option) = arguments.option() {
            match option.as_str() {
                "MATCH" => self.pattern = Some(Glob::new(arguments.bytes()?)?),
                "COUNT" => match arguments.number()? {
                    ..=0 => return Err(SYNTAX_ERROR.into()),
                    count => self.step = KEYS_MAX.min(count as usize),
                },
                "TYPE" => self.wanted_type = Some(arguments.option().ok_or(SYNTAX_ERROR)?),
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(())
    }

    /// Runs the command outside a transaction.
    pub async fn run(self, shared: &RedisShared, room: &ReplyRoom) -> ReplyResult {
        loop {
            let reply = self.run_once(shared).await?;
            let size = reply.size();
            if room.admits_read(size) {
                return Ok(reply);
            }
            drop(reply);
            room.reserve(&shared.store, size).await?;
        }
    }

    async fn run_once(&self, shared: &RedisShared) -> ReplyResult {
        let (store, listing) = (&shared.store, self.clone());
        let visit = move |found: &mut ListedKeys, row: KeyRow| match row.exists() || listing.skips(&row.key) {
            true => {
                let kind =
                    listing.wanted_type.as_ref().and_then(|_| KeyHead::of(row.versions().first()?).kind);
                listing.visit(found, row.key, kind)
            }
            false => Ok(Visit::default()),
        };
        let (found, next) = match (self.command, self.database) {
            _ if self.is_flush() => {
                let except = (self.database == Some(0)).then_some(OTHER_DATABASES);
                store.delete_all_except(&self.prefix, except).await?;
                return Ok(ok());
            }
            ("dbsize", Some(database)) => return Ok(count(store.database_size(database).await?)),
            ("randomkey", database) => {
                return Ok(store
                    .random_key_of(shared.draw(), database)
                    .await?
                    .map_or(RedisReply::Null, name));
            }
            ("scan", _) => {
                let fronts = shared.scans.lock().take_fronts(self.cursor.0);
                let (page, fronts) =
                    store.scan_step(self.span(), fronts, ListedKeys::default(), visit).await?;
                (ListedKeys { fronts, ..page.found }, page.next.map(|(_, following)| following))
            }
            _ => (store.scan_all(self.span(), ListedKeys::default(), visit).await?, None),
        };
        Ok(self.reply(shared, found, next))
    }

    fn is_flush(&self) -> bool {
        self.command.starts_with("flush")
    }

    fn span(&self) -> KeySpan {
        KeySpan::prefix(&self.prefix)
            .starting_at(self.cursor.1.as_ref().map(Key::as_bytes))
            .live()
            .without_values()
            .limited_to(self.step)
    }

    /// The keys of the other databases lie between those of database 0.
    fn skips(&self, key: &Key) -> bool {
        self.database == Some(0) && key.as_bytes().starts_with(OTHER_DATABASES)
    }

    fn visit(
        &self,
        found: &mut ListedKeys,
        key: Key,
        kind: Option<CollectionKind>,
    ) -> Result<Visit, StoreError> {
        if self.skips(&key) {
            return Ok(Visit { is_full: false, group: Some(OTHER_DATABASES.to_vec()) });
        }
        found.seen += 1;
        let has_type =
            self.wanted_type.as_ref().is_none_or(|name| name.eq_ignore_ascii_case(type_name(kind)));
        if has_type && self.pattern.as_ref().is_none_or(|pattern| pattern.matches(&key.name().1)) {
            found.keys.push(key);
        }
        if self.command == "keys" && found.keys.len() > KEYS_MAX {
            let text = format!("more than {KEYS_MAX} keys match; use SCAN");
            return Err(StoreError::new(Cause::TooLarge(KEYS_MAX), text));
        }
        Visit::until(found.seen >= self.step)
    }

    fn reply(&self, shared: &RedisShared, mut found: ListedKeys, next: Option<Key>) -> RedisReply {
        let names = |keys: Vec<Key>| RedisReply::Array(keys.into_iter().map(name).collect());
        match self.command {
            "keys" => names(found.keys),
            "scan" => {
                let cursor = next.map_or(0, |next| shared.scans.lock().add(next, self.cursor.0));
                if let Some(fronts) = found.fronts.filter(|_| cursor != 0) {
                    shared.scans.lock().keep_fronts(cursor, fronts);
                }
                RedisReply::Array(vec![text(cursor.to_string()), names(found.keys)])
            }
            "dbsize" => count(found.seen),
            "randomkey" if found.seen == 0 => RedisReply::Null,
            "randomkey" => name(found.keys.swap_remove(shared.draw() as usize % found.seen)),
            _ => ok(),
        }
    }
}

fn name(key: Key) -> RedisReply {
    RedisReply::Bulk(if key.is_marked() { key.name().1 } else { key.into() })
}
