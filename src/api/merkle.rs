//! `GET /merkle_tree/root`: a digest of all live versions. Nodes that are in sync return the same digest.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;

use super::media::json;
use super::params::Params;
use super::problem::Problem;
use super::state::ApiState;

#[derive(JsonSchema, Serialize)]
pub struct Root {
    /// Digest of every version that is not a tombstone. Expired versions are included until they are
    /// garbage-collected.
    hash: String,
    /// Number of keys with a value that has not expired.
    count: u64,
}

/// `GET /merkle_tree/root`
pub async fn root(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    Params::parse(request.uri().query(), &[])?;
    let (sum, count) = state.store.sum_and_count().await?;
    Ok(json(&Root { hash: format!("{sum:032x}"), count }))
}
