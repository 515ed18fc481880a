//! `GET /unsent`: the writes that no other member is known to have. They would be lost with this node's disk.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;

use super::conflicts::LIMIT_MAX;
use super::media::json;
use super::params::{self, Params};
use super::problem::Problem;
use super::state::ApiState;
use crate::model::collection::owner_of;
use crate::model::{Dot, Origin, PartitionId, key};
use crate::store::{UnsentPosition, UnsentWrite};

/// Default number of writes on a page.
const LIMIT: usize = 100;

#[derive(Serialize, JsonSchema)]
pub(super) struct Unsent {
    /// Number of unsent writes on all pages, also of those that a later write has replaced.
    count: u64,
    items: Vec<UnsentItem>,
    /// The `start` of the next page; `null` on the last page.
    next: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct UnsentItem {
    /// A collection is listed once for each of its changed rows.
    key: String,
    /// In milliseconds since 1970.
    timestamp: u64,
    deleted: bool,
}

/// `GET /unsent`
pub async fn unsent(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["start", "limit"])?;
    let invalid = || params::bad("start= must be the `next` of an earlier page".into());
    let start = params.text("start")?.map(|text| read_position(text).ok_or_else(invalid)).transpose()?;
    let page = state.store.unsent(start, params::limit(&params, LIMIT, LIMIT_MAX)?).await?;
    let item = |write: &UnsentWrite| UnsentItem {
        key: key::encode(owner_of(write.key.as_bytes())),
        timestamp: write.stamp.millis,
        deleted: write.is_delete,
    };
    let items = page.writes.iter().map(item).collect();
    Ok(json(&Unsent { count: page.count, items, next: page.next.map(position_text) }))
}

fn position_text((partition, dot): UnsentPosition) -> String {
    format!("{:x}-{:x}-{:x}", partition.0, dot.origin.0, dot.seq)
}

fn read_position(text: &str) -> Option<UnsentPosition> {
    let numbers: Option<Vec<u64>> = text.split('-').map(|part| u64::from_str_radix(part, 16).ok()).collect();
    let [partition, origin, seq] = numbers?[..] else { return None };
    Some((PartitionId(partition), Dot { origin: Origin(origin), seq }))
}
