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
use crate::model::key;
use crate::store::{KeyRow, KeySpan, Visit, group_of};

/// Maximum number of prefixes on a page.
const PREFIXES_MAX: usize = 1000;
/// Number of largest keys on a page.
pub(crate) const LARGEST_MAX: usize = 10;
/// Longest delimiter, in bytes.
const DELIMITER_BYTES_MAX: usize = 16;

/// The sizes of the keys on one page. A size counts the key and its live values, without metadata and copies.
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
    let add = move |page: &mut SizesPage, row: KeyRow| {
        if row.exists() {
            let group = group_of(row.key.as_bytes(), &prefix, &delimiter);
            page.add(&row, group.map(|group| key::encode(&group)));
        }
        Visit::until(page.prefixes.len() >= PREFIXES_MAX)
    };
    let scanned = state.store.scan_page(span, false, SizesPage::default(), add).await?;
    Ok(json(&SizesPage { next: scanned.next.map(|(_, key)| key.to_string()), ..scanned.found }))
}

impl SizesPage {
    fn add(&mut self, row: &KeyRow, group: Option<String>) {
        let values: usize = row.values().unwrap_or_default().iter().map(|version| version.value.len()).sum();
        let size = KeysSize { keys: 1, bytes: (row.key.as_bytes().len() + values) as u64 };
        match group {
            Some(name) => NamedSize { name, size }.add_to(&mut self.prefixes),
            None => self.others += size,
        }
        if self.largest.get(LARGEST_MAX - 1).is_none_or(|smallest| smallest.size.bytes < size.bytes) {
            self.largest.push(NamedSize { name: row.key.to_string(), size });
            NamedSize::keep_largest(&mut self.largest, LARGEST_MAX);
        }
    }
}
