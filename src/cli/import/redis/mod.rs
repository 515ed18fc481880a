//! Imports the keys of a running Redis or of its dump, with their deadlines and databases. Counts those that do not fit.

mod dump;
mod dump_collection;
mod dump_fields;
mod item;
mod link;
mod packed;
mod server;
mod server_collection;
mod url;

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::Serialize;

use super::check::{ImportCheck, ImportCounts};
use super::record::{FilePlace, ImportAction, ImportError, ImportExpiry, ImportRecord};
use super::send::{self, ImportResume};
use crate::api::TTL_MAX;
use crate::api::collection_json::{RequestedChange, parse_kind};
use crate::cli::failure::CliFailure;
use crate::cli::input::InputFile;
use crate::client::HttpClient;
use crate::model::collection::OWNER_BYTES_MAX;
use crate::model::key_space::DATABASES;
use crate::model::{Key, Version};
use crate::store::{BYTES_TYPE, CollectionChange, ExistingKey};
pub(super) use dump::{HEAD_BYTES, is_dump};
use item::{RedisItem, RedisItems};
pub(super) use url::{is_url, without_password};

/// The place from which keys come.
pub(super) enum RedisOrigin<'a> {
    /// A URL, and the client whose `--ca` may have signed the server's certificate.
    Server(&'a str, &'a HttpClient),
    /// A file that has been read to its end.
    Dump(&'a InputFile),
}

/// The keys of a Redis as records. It ends at the first error.
pub(super) struct RedisRecords<'a> {
    items: RedisItems<'a>,
    read: usize,
    now: u64,
    strings_only: bool,
    /// The current collection, with its deadline and the elements that are in no record yet.
    open: Option<(Key, Option<u64>, CollectionChange)>,
    /// The number of keys that cannot be imported, by their type or by the limit that they exceed.
    left_out: BTreeMap<String, u64>,
    /// The reasons why the source has further keys.
    pub gaps: Vec<String>,
    pub error: Option<ImportError>,
}

#[derive(Serialize)]
struct RedisCounts<'a> {
    #[serde(flatten)]
    counts: &'a ImportCounts,
    #[serde(flatten)]
    left_out: BTreeMap<String, u64>,
}

impl<'a> RedisOrigin<'a> {
    /// Reads the keys from the start. `now` is in milliseconds since 1970.
    pub fn records(&self, now: fn() -> u64, strings_only: bool) -> Result<RedisRecords<'a>, ImportError> {
        let items = match *self {
            RedisOrigin::Server(url, client) => {
                server::items(url, &client.authorities(), client.timeout, now)?
            }
            RedisOrigin::Dump(source) => dump::items(source)?,
        };
        Ok(RedisRecords {
            items,
            read: 0,
            now: now(),
            strings_only,
            open: None,
            left_out: BTreeMap::new(),
            gaps: Vec::new(),
            error: None,
        })
    }
}

impl RedisRecords<'_> {
    /// Reads all keys, and writes nothing.
    pub fn check(&mut self, skip: usize) -> Result<ImportCheck, ImportError> {
        let (mut check, now) = (ImportCheck::default(), self.now);
        self.numbered(skip).try_for_each(|(_, record)| check.add(Ok(record), now))?;
        self.error.take().map_or(Ok(check), Err)
    }

    /// Writes the keys up to the first error. `now` gives the time by the clock of the deadlines.
    pub fn send(
        &mut self,
        client: &HttpClient,
        skip: usize,
        now: impl Fn() -> u64,
        resume: ImportResume,
    ) -> Result<ImportCounts, CliFailure> {
        send::values(client, self.numbered(skip).map(Ok), now, resume)
    }

    /// The number of keys and parts that were left out, other than the collections that `--strings-only` excludes.
    pub fn misfits(&self) -> u64 {
        let is_excluded = |reason: &str| self.strings_only && parse_kind(reason).is_ok();
        self.left_out.iter().filter(|(reason, _)| !is_excluded(reason)).map(|(_, count)| count).sum()
    }

    /// The counts as JSON.
    pub fn summary(&self, counts: &ImportCounts) -> Vec<u8> {
        let left_out =
            self.left_out.iter().map(|(reason, count)| (format!("left_out_{reason}"), *count)).collect();
        serde_json::to_vec(&RedisCounts { counts, left_out }).expect("our structs serialize")
    }

    /// The records after `skip` keys, each with the number of keys before it.
    fn numbered(&mut self, skip: usize) -> impl Iterator<Item = (usize, ImportRecord)> {
        let numbered = self.scan(0, |keys, record| {
            *keys += usize::from(!record.action.is_continuation());
            Some((*keys - 1, record))
        });
        numbered.skip_while(move |(number, _)| *number < skip)
    }

    /// The action that an item completes. The error is a reason to leave the item out.
    fn action(&mut self, item: RedisItem) -> Result<Option<(Key, ImportAction)>, String> {
        let part = match (item, &mut self.open) {
            (RedisItem::LeftOut(reason), _) => return Err(reason),
            (RedisItem::Gap(reason), _) => {
                self.gaps.push(reason);
                None
            }
            (RedisItem::Text { database, name, value, deadline }, _) => {
                let key = self.key(database, &name, deadline)?;
                if value.len() > Version::VALUE_BYTES_MAX {
                    return Err(item::LARGE_VALUE.into());
                }
                let expiry = deadline.map(ImportExpiry::At);
                return Ok(Some((key, ImportAction::Put { value, content_type: BYTES_TYPE.into(), expiry })));
            }
            (RedisItem::Collection { kind, .. }, _) if self.strings_only => return Err(kind.name().into()),
            (RedisItem::Collection { database, name, kind, deadline }, _) => {
                let key = Some(self.key(database, &name, deadline)?)
                    .filter(|key| key.as_bytes().len() <= OWNER_BYTES_MAX);
                let change =
                    CollectionChange { existing: ExistingKey::Replace, ..CollectionChange::of(kind) };
                self.open = Some((key.ok_or(item::LONG_KEY)?, deadline, change));
                None
            }
            // The whole collection is left out.
            (_, None) => None,
            (RedisItem::PartLeftOut(reason), _) => return Err(reason.into()),
            (RedisItem::Element(element), _) if element.size() > Version::VALUE_BYTES_MAX => {
                return Err(item::LARGE_ELEMENT.into());
            }
            (RedisItem::Element(element), Some((key, deadline, rest))) => {
                rest.put.push(element);
                rest.split_part().map(|part| (key.clone(), *deadline, part))
            }
            (RedisItem::End(last_id), Some((.., rest))) => {
                rest.last_id = last_id;
                self.open.take().filter(|(.., rest)| !rest.put.is_empty() || last_id.is_some())
            }
        };
        Ok(part.map(|(key, deadline, part)| {
            let (kind, is_first) = (part.kind, part.existing == ExistingKey::Replace);
            let (change, expiry) = (RequestedChange::text(part), deadline.map(ImportExpiry::At));
            (key, ImportAction::Elements { kind, change, is_first, expiry })
        }))
    }

    fn key(&self, database: u32, name: &Bytes, deadline: Option<u64>) -> Result<Key, &'static str> {
        let database =
            u8::try_from(database).ok().filter(|number| *number < DATABASES).ok_or("database_above_15")?;
        let key = Key::named(database, name).map_err(|_| item::LONG_KEY)?;
        let is_far = |deadline: u64| u128::from(deadline.saturating_sub(self.now)) > TTL_MAX.as_millis();
        if deadline.is_some_and(is_far) { Err("ttl_above_ten_years") } else { Ok(key) }
    }
}

impl Iterator for RedisRecords<'_> {
    type Item = ImportRecord;

    fn next(&mut self) -> Option<ImportRecord> {
        while self.error.is_none() {
            let item = self.items.next()?.map_err(|error| self.error = Some(error)).ok()?;
            let is_key =
                matches!(item, RedisItem::Text { .. } | RedisItem::LeftOut(_) | RedisItem::Collection { .. });
            self.read += usize::from(is_key);
            let place = FilePlace { line: 0, entry: Some(self.read) };
            match self.action(item) {
                Ok(Some((key, action))) => return Some(ImportRecord { place, key, action }),
                Ok(None) => {}
                Err(reason) => *self.left_out.entry(reason).or_default() += 1,
            }
        }
        None
    }
}
