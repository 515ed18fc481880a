//! `GET /kv`: lists keys in order, page by page. A page is bounded in results, bytes, rows read, and time.
//!
//! The answer is one JSON document, or one line per key if the client accepts NDJSON.

use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::value::RawValue;
use uuid::Uuid;
use xxhash_rust::xxh3::xxh3_64;

use super::lines::{NDJSON, accepts, json_line};
use super::media::{self, json};
use super::params::{self, Params};
use super::partitions::MissingPartition;
use super::problem::{Code, Problem};
use super::records::{Records, successor};
use super::state::ApiState;
use crate::model::{Key, Policies, UnservedPartition, Version, key, row};
use crate::protocol::conflict::view;
use crate::storage::rows::Record;

/// Default number of items and prefixes on a page.
const LIMIT: usize = 100;
/// Maximum number of items and prefixes on a page.
pub const LIMIT_MAX: usize = 1000;
/// A page ends once its keys and values have this many bytes.
const PAGE_BYTES_MAX: usize = 4 << 20;
/// A page ends after reading this many rows, including deleted and expired ones.
const SCAN_ROWS_MAX: usize = 10_000;
/// A page ends after reading this many bytes.
const SCAN_BYTES_MAX: usize = 64 << 20;
/// The scan for one page of results ends after this time, because the storage engine cannot reuse disk pages while a
/// snapshot is open.
const SCAN_TIME_MAX: Duration = Duration::from_secs(1);
/// Rows read at a time; a row has up to 1 MiB.
const BATCH: usize = 16;
/// Rows read at a time if the listing has a delimiter: only the first row of each group is needed.
const BATCH_IN_GROUPS: usize = 2;
/// Longest delimiter, in bytes.
const DELIMITER_BYTES_MAX: usize = 16;

/// `GET /kv`
pub async fn list(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let known = ["prefix", "delimiter", "start", "end", "limit", "reverse", "keys_only", "cursor", "partial"];
    let params = Params::parse(request.uri().query(), &known)?;
    let query = ListQuery::read(&params)?;
    let in_lines = accepts(request.headers(), NDJSON);
    let response = state.scan(move |state| {
        let began = state.app.clock.now();
        let mut has_time = || state.app.clock.now().mono.since(began.mono) < SCAN_TIME_MAX;
        let mut page = state.with_available_records(query.is_partial, |records, millis| {
            let page = query.page(records, &state.app.info.policies, millis, &mut has_time)?;
            Ok(ListPage { unserved: records.unserved(), ..page })
        })?;
        let unserved = std::mem::take(&mut page.unserved).into_iter();
        let unserved = unserved.map(|partition| MissingPartition::of(partition, &state.app.info.placement));
        let unserved = unserved.collect();
        for item in &page.items {
            if matches!(item, ListedKey::Unreadable(_, Code::CorruptRecord)) {
                state.metrics.corrupt_record();
            }
        }
        Ok(if in_lines { lines(page.lines(&query, unserved)) } else { json(&page.listing(&query, unserved)) })
    });
    response.await
}

fn lines(lines: Vec<ListingLine>) -> Response {
    let mut bytes = Vec::new();
    for line in lines {
        serde_json::to_writer(&mut bytes, &line).expect("our structs serialize");
        bytes.push(b'\n');
    }
    bytes.shrink_to_fit();
    ([(CONTENT_TYPE, NDJSON)], bytes).into_response()
}

/// The parameters of a listing.
#[derive(Clone, Debug, Default)]
pub struct ListQuery {
    prefix: Vec<u8>,
    /// Keys that contain this delimiter after the prefix are grouped. Empty: no groups.
    delimiter: Vec<u8>,
    /// The smallest key to list.
    start: Option<Vec<u8>>,
    /// All listed keys are smaller than this one.
    end: Option<Vec<u8>>,
    limit: usize,
    reverse: bool,
    keys_only: bool,
    /// Whether keys that no reachable node holds are left out.
    is_partial: bool,
    after: Option<Position>,
}

/// The last key or group of a page. The next page continues after it.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Position {
    Key(Vec<u8>),
    /// All keys with this prefix.
    Group(Vec<u8>),
}

/// One key on a page.
enum ListedKey {
    Live(Key, Version),
    /// A key whose value cannot be read, with the reason: a corrupt record or a forked history. It is listed,
    /// so that it does not look deleted.
    Unreadable(Key, Code),
    /// A key with several concurrent values (policy `siblings`).
    Siblings(Key, Vec<Version>),
}

/// A bounded part of a listing.
#[derive(Default)]
struct ListPage {
    items: Vec<ListedKey>,
    prefixes: Vec<Vec<u8>>,
    /// The end of the page; `None` if no key follows.
    next: Option<Position>,
    /// Partitions whose keys are missing.
    unserved: Vec<UnservedPartition>,
}

/// The keys that are still to be listed, from `from` (inclusive) to `to` (exclusive).
#[derive(Clone)]
struct RemainingKeys {
    from: Vec<u8>,
    to: Option<Vec<u8>>,
}

impl ListQuery {
    fn read(params: &Params) -> Result<ListQuery, Problem> {
        let delimiter = params.bytes("delimiter").unwrap_or_default().to_vec();
        if delimiter.len() > DELIMITER_BYTES_MAX {
            let detail = format!("the delimiter has more than {DELIMITER_BYTES_MAX} bytes");
            return Err(params::bad(detail).with_limit(DELIMITER_BYTES_MAX as u64));
        }
        let mut query = ListQuery {
            prefix: params::key_part(params, "prefix")?.unwrap_or_default(),
            delimiter,
            start: params::key_part(params, "start")?,
            end: params::key_part(params, "end")?,
            limit: params::limit(params, LIMIT, LIMIT_MAX)?,
            reverse: params.switch("reverse")?,
            keys_only: params.switch("keys_only")?,
            is_partial: params.switch("partial")?,
            after: None,
        };
        if let Some(cursor) = params.bytes("cursor") {
            query.after = Some(query.position(cursor)?);
        }
        Ok(query)
    }

    /// Reads rows until the page is full, a limit is reached, or no row is left.
    fn page(
        &self,
        records: &dyn Records,
        policies: &Policies,
        millis: u64,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<ListPage, Problem> {
        let Some(remaining) = self.remaining() else { return Ok(ListPage::default()) };
        let mut scan = ListScan {
            query: self,
            policies,
            millis,
            remaining,
            page: ListPage::default(),
            rows: 0,
            bytes_read: 0,
            bytes_listed: 0,
        };
        let batch = if self.delimiter.is_empty() { BATCH } else { BATCH_IN_GROUPS };
        loop {
            let rows = records.records(scan.remaining.range(), batch, self.reverse)?;
            if rows.is_empty() {
                return Ok(scan.page.last());
            }
            for (key, record) in rows {
                match scan.add(key, record) {
                    NextRow::None => return Ok(scan.page.last()),
                    NextRow::Following | NextRow::AfterGroup if scan.is_full() => return scan.stop(records),
                    NextRow::Following => {}
                    // Skips the other rows of this batch, because they may belong to the same group.
                    NextRow::AfterGroup => break,
                }
            }
            if scan.has_read_enough() || !has_time() {
                return scan.stop(records);
            }
        }
    }

    /// The keys that are left after the previous page; `None` if the listing is complete.
    fn remaining(&self) -> Option<RemainingKeys> {
        let from = self.start.as_ref().map_or(&self.prefix, |start| start.max(&self.prefix)).clone();
        let to = match (successor(&self.prefix), &self.end) {
            (Some(after), Some(end)) => Some(after.min(end.clone())),
            (after, end) => after.or_else(|| end.clone()),
        };
        let mut keys = RemainingKeys { from, to };
        let is_left = self.after.as_ref().is_none_or(|position| keys.skip(position, self.reverse));
        is_left.then_some(keys)
    }

    /// The group of a key: its beginning up to the first delimiter after the prefix.
    fn group(&self, key: &[u8]) -> Option<Vec<u8>> {
        if self.delimiter.is_empty() {
            return None;
        }
        let rest = key.strip_prefix(self.prefix.as_slice())?;
        let at = rest.windows(self.delimiter.len()).position(|window| window == self.delimiter)?;
        Some(key[..self.prefix.len() + at + self.delimiter.len()].to_vec())
    }

    fn item(&self, key: Key, values: Result<Vec<Version>, Code>) -> ListedKey {
        match values {
            Err(code) => ListedKey::Unreadable(key, code),
            Ok(mut versions) if versions.len() == 1 => {
                let mut version = versions.remove(0);
                if self.keys_only {
                    version.value = bytes::Bytes::new();
                }
                ListedKey::Live(key, version)
            }
            Ok(siblings) => ListedKey::Siblings(key, siblings),
        }
    }

    /// Identifies the listing that a cursor belongs to.
    fn fingerprint(&self) -> [u8; 8] {
        let mut text = vec![u8::from(self.reverse)];
        let none = Vec::new();
        let parts = [
            (true, &self.prefix),
            (true, &self.delimiter),
            (self.start.is_some(), self.start.as_ref().unwrap_or(&none)),
            (self.end.is_some(), self.end.as_ref().unwrap_or(&none)),
        ];
        for (is_present, part) in parts {
            text.push(u8::from(is_present));
            text.extend_from_slice(&(part.len() as u64).to_be_bytes());
            text.extend_from_slice(part);
        }
        xxh3_64(&text).to_be_bytes()
    }

    /// Encodes a position as an opaque cursor.
    fn cursor(&self, position: &Position) -> String {
        let (kind, bytes) = match position {
            Position::Key(key) => (0, key),
            Position::Group(prefix) => (1, prefix),
        };
        let mut cursor = vec![kind];
        cursor.extend_from_slice(&self.fingerprint());
        cursor.extend_from_slice(bytes);
        URL_SAFE_NO_PAD.encode(cursor)
    }

    fn position(&self, cursor: &[u8]) -> Result<Position, Problem> {
        let bad = |what: &str| Problem::new(Code::BadCursor, what);
        let bytes = URL_SAFE_NO_PAD
            .decode(cursor)
            .map_err(|_| bad("the cursor was not issued by `next` of a listing"))?;
        let (head, rest) = bytes.split_at_checked(9).ok_or_else(|| bad("the cursor is truncated"))?;
        if head[1..] != self.fingerprint() {
            return Err(bad("the cursor belongs to a listing with other parameters"));
        }
        match head[0] {
            0 => Ok(Position::Key(rest.to_vec())),
            1 => Ok(Position::Group(rest.to_vec())),
            _ => Err(bad("the cursor was not issued by `next` of a listing")),
        }
    }
}

/// Collects one page.
struct ListScan<'a> {
    query: &'a ListQuery,
    policies: &'a Policies,
    millis: u64,
    remaining: RemainingKeys,
    page: ListPage,
    rows: usize,
    bytes_read: usize,
    bytes_listed: usize,
}

/// The row with which a scan continues.
enum NextRow {
    /// The next row in key order.
    Following,
    /// The first row after the group of the current row.
    AfterGroup,
    /// No row: the listing is complete.
    None,
}

impl ListScan<'_> {
    fn add(&mut self, key: Key, record: Record) -> NextRow {
        self.rows += 1;
        let values = self.values(&key, &record);
        let group = self.query.group(key.as_bytes()).filter(|_| values.is_some());
        let (position, next) = match group {
            Some(group) => {
                self.bytes_listed += group.len();
                self.page.prefixes.push(group.clone());
                (Position::Group(group), NextRow::AfterGroup)
            }
            None => {
                let position = Position::Key(key.as_bytes().to_vec());
                if let Some(values) = values {
                    let item = self.query.item(key, values);
                    self.bytes_listed += item.bytes();
                    self.page.items.push(item);
                }
                (position, NextRow::Following)
            }
        };
        let is_left = self.remaining.skip(&position, self.query.reverse);
        self.page.next = Some(position);
        if is_left { next } else { NextRow::None }
    }

    /// The live values of a key, or why they cannot be read. `None` for a key that is not listed.
    fn values(&mut self, key: &Key, record: &Record) -> Option<Result<Vec<Version>, Code>> {
        let row = match record {
            Record::Row(row) => row,
            Record::Corrupt => return Some(Err(Code::CorruptRecord)),
            Record::Absent => return None,
        };
        self.bytes_read += row.size();
        let policy = self.policies.of(key);
        if view::conflict(policy, &row.versions).is_some() {
            return Some(Err(Code::HistoryHeads));
        }
        let values = view::values(policy, &row.versions, self.millis);
        (!values.is_empty()).then_some(Ok(values))
    }

    /// Whether the page has reached its size limit.
    fn is_full(&self) -> bool {
        let count = self.page.items.len() + self.page.prefixes.len();
        count >= self.query.limit || self.bytes_listed >= PAGE_BYTES_MAX
    }

    /// Whether the scan has reached its limit for one page.
    fn has_read_enough(&self) -> bool {
        self.rows >= SCAN_ROWS_MAX || self.bytes_read >= SCAN_BYTES_MAX
    }

    /// Ends the page. If no row follows, the page gets no cursor, which saves the client a request.
    fn stop(self, records: &dyn Records) -> Result<ListPage, Problem> {
        let follows = records.has_any(self.remaining.range())?;
        Ok(if follows { self.page } else { self.page.last() })
    }
}

impl ListPage {
    /// Marks the page as the last one.
    fn last(self) -> ListPage {
        ListPage { next: None, ..self }
    }

    fn listing(self, query: &ListQuery, unserved: Vec<MissingPartition>) -> Listing {
        Listing {
            unserved,
            next: self.cursor(query),
            items: self
                .items
                .into_iter()
                .map(|item| item.document(query.keys_only, media::raw_json))
                .collect(),
            prefixes: self.prefixes.iter().map(|prefix| key::encode(prefix)).collect(),
        }
    }

    /// The page as lines in key order. The line with the cursor comes last. If it is missing, the answer was cut off.
    fn lines(self, query: &ListQuery, unserved: Vec<MissingPartition>) -> Vec<ListingLine> {
        let next = ListingLine::Next { next: self.cursor(query), unserved };
        let prefixes = self
            .prefixes
            .into_iter()
            .map(|prefix| (ListingLine::Prefix { prefix: key::encode(&prefix) }, prefix));
        let items = self.items.into_iter().map(|item| {
            let key = item.key().as_bytes().to_vec();
            (ListingLine::Item(item.document(query.keys_only, json_line)), key)
        });
        let mut lines: Vec<_> = items.chain(prefixes).collect();
        lines.sort_by(|(_, one), (_, other)| one.cmp(other));
        if query.reverse {
            lines.reverse();
        }
        lines.into_iter().map(|(line, _)| line).chain([next]).collect()
    }

    fn cursor(&self, query: &ListQuery) -> Option<String> {
        self.next.as_ref().map(|position| query.cursor(position))
    }
}

impl RemainingKeys {
    /// Removes all keys up to `position` in the order of the listing. Returns false if nothing is left to list.
    fn skip(&mut self, position: &Position, reverse: bool) -> bool {
        match (position, reverse) {
            // In key order, `key` followed by a zero byte comes directly after `key`.
            (Position::Key(key), false) => self.from = self.from.clone().max([key, &[0][..]].concat()),
            (Position::Group(prefix), false) => match successor(prefix) {
                Some(after) => self.from = self.from.clone().max(after),
                None => return false,
            },
            (Position::Key(first) | Position::Group(first), true) => {
                let first = first.clone();
                self.to = Some(self.to.take().map_or(first.clone(), |to| to.min(first)));
            }
        }
        self.to.as_ref().is_none_or(|to| self.from < *to)
    }

    fn range(&self) -> crate::storage::Range<'_> {
        let to = self.to.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        (Bound::Included(self.from.as_slice()), to)
    }
}

#[derive(JsonSchema, Serialize)]
pub struct Listing {
    items: Vec<ListedItem>,
    prefixes: Vec<String>,
    next: Option<String>,
    /// Partitions whose keys are missing in this page. Only with `partial`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unserved: Vec<MissingPartition>,
}

/// One line of a listing in NDJSON.
#[derive(JsonSchema, Serialize)]
#[serde(untagged)]
pub enum ListingLine {
    Item(ListedItem),
    Prefix {
        prefix: String,
    },
    Next {
        next: Option<String>,
        /// Partitions whose keys are missing in this page. Only with `partial`.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        unserved: Vec<MissingPartition>,
    },
}

/// One key of a listing.
#[derive(JsonSchema, Serialize)]
#[serde(untagged)]
pub enum ListedItem {
    Unreadable {
        key: String,
        error: &'static str,
    },
    Siblings {
        key: String,
        uuid: Uuid,
        timestamp: u64,
        siblings: usize,
    },
    Live {
        key: String,
        uuid: Uuid,
        timestamp: u64,
        content_type: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        expires_at: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        value: Option<Box<RawValue>>,
        /// The white space before and after `value`, if there is any.
        #[serde(skip_serializing_if = "Option::is_none")]
        padding: Option<[String; 2]>,
        #[serde(skip_serializing_if = "Option::is_none")]
        value_base64: Option<String>,
    },
}

impl ListedKey {
    fn key(&self) -> &Key {
        match self {
            ListedKey::Live(key, _) | ListedKey::Unreadable(key, _) | ListedKey::Siblings(key, _) => key,
        }
    }

    fn bytes(&self) -> usize {
        match self {
            ListedKey::Live(key, version) => key.as_bytes().len() + version.value.len(),
            ListedKey::Unreadable(key, _) | ListedKey::Siblings(key, _) => key.as_bytes().len(),
        }
    }

    /// The JSON form. `json` converts a value that is valid JSON. Any other value is encoded as base64.
    fn document(self, keys_only: bool, json: fn(&Version) -> Option<Box<RawValue>>) -> ListedItem {
        let (key, version) = match self {
            ListedKey::Live(key, version) => (key, version),
            ListedKey::Siblings(key, versions) => {
                let timestamp = versions.iter().map(|version| version.stamp.millis).max();
                return ListedItem::Siblings {
                    key: key.to_string(),
                    uuid: row::tag(&versions).expect("a key with siblings has values"),
                    timestamp: timestamp.expect("a key with siblings has values"),
                    siblings: versions.len(),
                };
            }
            ListedKey::Unreadable(key, code) => {
                return ListedItem::Unreadable { key: key.to_string(), error: code.name() };
            }
        };
        let value = if keys_only { None } else { json(&version) };
        let is_base64 = !keys_only && value.is_none();
        ListedItem::Live {
            key: key.to_string(),
            uuid: version.uuid(),
            timestamp: version.stamp.millis,
            expires_at: version.expires_at.map(|at| at.0),
            value_base64: is_base64.then(|| STANDARD.encode(&version.value)),
            padding: value.as_ref().and_then(|_| media::padding(&version.value)),
            value,
            content_type: version.content_type,
        }
    }
}

#[cfg(test)]
#[path = "list_tests.rs"]
mod tests;
