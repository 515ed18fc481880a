//! Imports the strings of a running Redis or of its dump, with their deadlines and databases. Counts all other keys.

mod dump;
mod dump_fields;
mod item;
mod link;
mod server;
mod url;

use std::collections::BTreeMap;

use serde::Serialize;

use super::check::{ImportCheck, ImportCounts};
use super::record::{FilePlace, ImportAction, ImportError, ImportExpiry, ImportRecord};
use super::send;
use crate::api::TTL_MAX;
use crate::cli::failure::CliFailure;
use crate::cli::input::InputFile;
use crate::client::HttpClient;
use crate::model::key_space::DATABASES;
use crate::model::{Key, Version};
use crate::store::BYTES_TYPE;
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
    /// The number of keys that cannot be imported, by their type or by the limit that they exceed.
    left_out: BTreeMap<String, u64>,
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
    pub fn records(&self, now: fn() -> u64) -> Result<RedisRecords<'a>, ImportError> {
        let items = match *self {
            RedisOrigin::Server(url, client) => server::items(url, &client.authorities(), now)?,
            RedisOrigin::Dump(source) => dump::items(source)?,
        };
        Ok(RedisRecords { items, read: 0, now: now(), left_out: BTreeMap::new(), error: None })
    }
}

impl RedisRecords<'_> {
    /// Reads all keys, and writes nothing.
    pub fn check(&mut self, skip: usize) -> Result<ImportCheck, ImportError> {
        let (mut check, now) = (ImportCheck::default(), self.now);
        self.by_ref().skip(skip).try_for_each(|record| check.add(Ok(record), now))?;
        self.error.take().map_or(Ok(check), Err)
    }

    /// Writes the keys up to the first error. `now` gives the time by the clock of the deadlines.
    pub fn send(
        &mut self,
        client: &HttpClient,
        skip: usize,
        now: impl Fn() -> u64,
    ) -> Result<ImportCounts, CliFailure> {
        send::values(client, self.by_ref().enumerate().skip(skip).map(Ok), now)
    }

    /// The counts as JSON.
    pub fn summary(&self, counts: &ImportCounts) -> Vec<u8> {
        let left_out =
            self.left_out.iter().map(|(reason, count)| (format!("left_out_{reason}"), *count)).collect();
        serde_json::to_vec(&RedisCounts { counts, left_out }).expect("our structs serialize")
    }

    fn record(&self, item: RedisItem) -> Result<ImportRecord, String> {
        let (database, name, value, deadline) = match item {
            RedisItem::Text { database, name, value, deadline } => (database, name, value, deadline),
            RedisItem::LeftOut(reason) => return Err(reason),
        };
        let database =
            u8::try_from(database).ok().filter(|number| *number < DATABASES).ok_or("database_above_15")?;
        let key = Key::named(database, &name).map_err(|_| item::LONG_KEY)?;
        if value.len() > Version::VALUE_BYTES_MAX {
            return Err(item::LARGE_VALUE.into());
        }
        if deadline
            .is_some_and(|deadline| u128::from(deadline.saturating_sub(self.now)) > TTL_MAX.as_millis())
        {
            return Err("ttl_above_ten_years".into());
        }
        let action = ImportAction::Put {
            value,
            content_type: BYTES_TYPE.into(),
            expiry: deadline.map(ImportExpiry::At),
        };
        Ok(ImportRecord { place: FilePlace { line: 0, entry: Some(self.read) }, key, action })
    }
}

impl Iterator for RedisRecords<'_> {
    type Item = ImportRecord;

    fn next(&mut self) -> Option<ImportRecord> {
        while self.error.is_none() {
            let item = self.items.next()?.map_err(|error| self.error = Some(error)).ok()?;
            self.read += 1;
            match self.record(item) {
                Ok(record) => return Some(record),
                Err(reason) => *self.left_out.entry(reason).or_default() += 1,
            }
        }
        None
    }
}
