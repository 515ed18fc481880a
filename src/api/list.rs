//! `GET /kv`: lists keys in order, page by page. A page is bounded in results, bytes, rows read, and time.
//!
//! The answer is one JSON document, or one line per key if the client accepts NDJSON.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::collection_json::DescribedKey;
use super::lines::{NDJSON, accepts, json_line};
use super::media::{self, json};
use super::params::{self, Params};
use super::partitions::MissingPartition;
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::{Key, Version, key, row};
use crate::store::{ListPage, ListQuery, ScannedPage, StoreError};

/// Default number of items and prefixes on a page.
const LIMIT: usize = 100;
/// Maximum number of items and prefixes on a page.
pub const LIMIT_MAX: usize = crate::store::LIST_LIMIT_MAX;
/// Longest delimiter, in bytes.
const DELIMITER_BYTES_MAX: usize = 16;

/// `GET /kv`
pub async fn list(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let known = ["prefix", "delimiter", "start", "end", "limit", "reverse", "keys_only", "cursor", "partial"];
    let params = Params::parse(request.uri().query(), &known)?;
    let query = read_query(&params)?;
    let in_lines = accepts(request.headers(), NDJSON);
    let (store, asked) = (state.store.clone(), query.clone());
    let format = move |ScannedPage { found, next, unserved }: ScannedPage<ListPage>| {
        let next = next.map(|(last, _)| URL_SAFE_NO_PAD.encode(query.cursor(&last)));
        let missing = |partition| MissingPartition::of(partition, &state.app.info.placement);
        let unserved = unserved.into_iter().map(missing).collect();
        let collections = found.collections.iter().map(|(key, head)| DescribedKey::of(key, *head)).collect();
        if in_lines {
            return lines(in_order(found, &query, ListingLine::Next { next, collections, unserved }));
        }
        let items = found.items.into_iter();
        let items =
            items.map(|(key, values)| ListedItem::of(&key, values, &query, media::raw_json)).collect();
        let prefixes = found.groups.iter().map(|prefix| key::encode(prefix)).collect();
        json(&Listing { items, prefixes, next, collections, unserved })
    };
    Ok(store.list_page_as(asked, format).await?)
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

fn read_query(params: &Params) -> Result<ListQuery, Problem> {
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
        let bad = |_| Problem::new(Code::BadCursor, "the cursor was not issued by `next` of a listing");
        query.after = Some(query.position(&URL_SAFE_NO_PAD.decode(cursor).map_err(bad)?)?);
    }
    Ok(query)
}

/// The page as lines in key order. The line with the cursor comes last. If it is missing, the answer was cut off.
fn in_order(page: ListPage, query: &ListQuery, next: ListingLine) -> Vec<ListingLine> {
    let prefixes =
        page.groups.into_iter().map(|prefix| (ListingLine::Prefix { prefix: key::encode(&prefix) }, prefix));
    let items = page.items.into_iter().map(|(key, values)| {
        (ListingLine::Item(ListedItem::of(&key, values, query, json_line)), key.as_bytes().to_vec())
    });
    let mut lines: Vec<_> = items.chain(prefixes).collect();
    lines.sort_by(|(_, one), (_, other)| one.cmp(other));
    if query.reverse {
        lines.reverse();
    }
    lines.into_iter().map(|(line, _)| line).chain([next]).collect()
}

#[derive(JsonSchema, Serialize)]
pub struct Listing {
    items: Vec<ListedItem>,
    prefixes: Vec<String>,
    next: Option<String>,
    /// The keys of this page that hold a collection.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    collections: Vec<DescribedKey>,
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
        /// The keys of this page that hold a collection.
        #[serde(skip_serializing_if = "Vec::is_empty")]
        collections: Vec<DescribedKey>,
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

impl ListedItem {
    /// The JSON form. `json` converts a value that is valid JSON. Any other value is encoded as base64.
    fn of(
        key: &Key,
        values: Result<Vec<Version>, StoreError>,
        &ListQuery { keys_only, .. }: &ListQuery,
        json: fn(&Version) -> Option<Box<RawValue>>,
    ) -> ListedItem {
        let version = match values {
            Ok(mut versions) if versions.len() == 1 => versions.remove(0),
            Ok(versions) => {
                let timestamp = versions.iter().map(|version| version.stamp.millis).max();
                return ListedItem::Siblings {
                    key: key.to_string(),
                    uuid: row::tag(&versions).expect("a key with siblings has values"),
                    timestamp: timestamp.expect("a key with siblings has values"),
                    siblings: versions.len(),
                };
            }
            Err(error) => {
                return ListedItem::Unreadable {
                    key: key.to_string(),
                    error: Problem::from(error).code().name(),
                };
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
