//! `GET /sizes`: keys and bytes by prefix, and the largest keys, for one page of a scan.

use std::cmp::Reverse;
use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::media::json;
use super::params::{self, Params};
use super::problem::Problem;
use super::state::ApiState;
use crate::model::{Key, key};
use crate::store::{CollectionRows, KeyRow, KeySpan, StoreError, Visit, group_of};

/// Maximum number of prefixes on a page.
const PREFIXES_MAX: usize = 1000;
/// Number of largest keys on a page.
pub(crate) const LARGEST_MAX: usize = 10;
/// Longest delimiter, in bytes.
const DELIMITER_BYTES_MAX: usize = 16;

/// The sizes of the keys on one page. A size counts the key and its live values or elements, without metadata and copies.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Sizes")]
pub(crate) struct SizesPage {
    /// The keys that contain the delimiter after `prefix`, by their beginning, in order. The last one may continue on the
    /// next page.
    pub prefixes: Vec<NamedSize>,
    /// The other keys.
    pub others: KeysSize,
    /// The largest keys of this page, the largest first.
    pub largest: Vec<NamedSize>,
    /// The `start` of the next page; `null` on the last page.
    pub next: Option<String>,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
pub(crate) struct KeysSize {
    pub keys: u64,
    pub bytes: u64,
}

#[derive(Clone, Serialize, Deserialize, JsonSchema)]
pub(crate) struct NamedSize {
    /// The key or the prefix.
    pub name: String,
    #[serde(flatten)]
    pub size: KeysSize,
}

impl std::ops::AddAssign for KeysSize {
    fn add_assign(&mut self, other: KeysSize) {
        self.keys += other.keys;
        self.bytes += other.bytes;
    }
}

impl NamedSize {
    /// Adds this to a list in key order, in which equal names follow each other.
    pub(crate) fn add_to(self, list: &mut Vec<NamedSize>) {
        match list.last_mut().filter(|last| last.name == self.name) {
            Some(last) => last.size += self.size,
            None => list.push(self),
        }
    }

    /// Sorts a list by size, the largest first, and returns what follows the first `count`.
    pub(crate) fn keep_largest(list: &mut Vec<NamedSize>, count: usize) -> Vec<NamedSize> {
        list.sort_by_key(|entry| Reverse(entry.size.bytes));
        list.split_off(count.min(list.len()))
    }
}

/// `GET /sizes?prefix=&delimiter=&start=`
pub async fn sizes(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["prefix", "delimiter", "start"])?;
    let prefix = params::key_part(&params, "prefix")?.unwrap_or_default();
    let delimiter = params.bytes("delimiter").unwrap_or(b"/").to_vec();
    if !(1..=DELIMITER_BYTES_MAX).contains(&delimiter.len()) {
        return Err(params::bad(format!("delimiter must have 1 to {DELIMITER_BYTES_MAX} bytes")));
    }
    let span = KeySpan::prefix(&prefix).starting_at(params::key_part(&params, "start")?.as_deref());
    let scan = SizesScan { page: SizesPage::default(), open: None, following: None, prefix, delimiter };
    let mut scanned = state.store.scan_page(span.clone(), false, scan, SizesScan::add).await?;
    let mut next = scanned.next.map(|(_, key)| key);
    // A page has each collection as a whole.
    while let Some(row) = next.take_if(|next| scanned.found.is_within_collection(next)) {
        let add = |scan: &mut SizesScan, row: KeyRow| {
            let is_within = scan.is_within_collection(&row.key);
            if is_within {
                scan.add(row)?;
            } else {
                scan.following = Some(row.key);
            }
            Visit::until(!is_within)
        };
        scanned = state
            .store
            .scan_page(span.clone().starting_at(Some(row.as_bytes())), false, scanned.found, add)
            .await?;
        next = scanned.found.following.take().or(scanned.next.map(|(_, key)| key));
    }
    let last = scanned.found.open.take();
    scanned.found.add_collection(last);
    Ok(json(&SizesPage { next: next.map(|key| key.to_string()), ..scanned.found.page }))
}

struct SizesScan {
    page: SizesPage,
    open: Option<CollectionRows>,
    /// The key after the last collection of a full page.
    following: Option<Key>,
    prefix: Vec<u8>,
    delimiter: Vec<u8>,
}

impl SizesScan {
    fn add(&mut self, row: KeyRow) -> Result<Visit, StoreError> {
        let ended = CollectionRows::turn_to(&mut self.open, &row);
        self.add_collection(ended);
        if let Some(open) = &mut self.open {
            open.add(&row);
        } else if row.exists() {
            let values: usize =
                row.values().unwrap_or_default().iter().map(|version| version.value.len()).sum();
            self.add_key(&row.key, (row.key.as_bytes().len() + values) as u64);
        }
        Visit::until(self.page.prefixes.len() + usize::from(self.open.is_some()) >= PREFIXES_MAX)
    }

    fn is_within_collection(&self, key: &Key) -> bool {
        self.open.as_ref().zip(key.owner()).is_some_and(|(open, owner)| open.owner == owner)
    }

    fn add_collection(&mut self, rows: Option<CollectionRows>) {
        if let Some(CollectionRows { owner, bytes: Some(bytes), .. }) = rows {
            self.add_key(&owner, bytes);
        }
    }

    fn add_key(&mut self, key: &Key, bytes: u64) {
        let (page, size) = (&mut self.page, KeysSize { keys: 1, bytes });
        match group_of(key.as_bytes(), &self.prefix, &self.delimiter) {
            Some(group) => NamedSize { name: key::encode(&group), size }.add_to(&mut page.prefixes),
            None => page.others += size,
        }
        if page.largest.get(LARGEST_MAX - 1).is_none_or(|smallest| smallest.size.bytes < size.bytes) {
            page.largest.push(NamedSize { name: key.to_string(), size });
            NamedSize::keep_largest(&mut page.largest, LARGEST_MAX);
        }
    }
}
