//! `POST /sync`: compares this node with a peer and repairs the differences.

use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::Serialize;

use super::media::{self, json};
use super::params::{self, Params};
use super::problem::Problem;
use super::state::{ApiState, unexpected};
use crate::model::{NodeId, Reply, Request, SyncReport};
use crate::store::SESSION_TIME_MAX;

/// The result of a sync session, in `/sync` and `/status`.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "SyncReport")]
pub struct SyncReportDocument {
    /// `equal`, `repaired`, or the reason why the session was aborted.
    ended: &'static str,
    /// Number of rows that the peer lacked or had in another version.
    ahead: u64,
    /// Number of rows that this node lacked or had in another version.
    behind: u64,
    /// Number of versions sent.
    sent: u64,
    /// Number of versions received that replaced a local one.
    received: u64,
    /// Bytes in both directions.
    bytes: u64,
    /// Messages in both directions.
    messages: u32,
}

impl From<SyncReport> for SyncReportDocument {
    fn from(report: SyncReport) -> SyncReportDocument {
        let SyncReport { ended, ahead, behind, sent, took, bytes, messages } = report;
        SyncReportDocument { ended, ahead, behind, sent, received: took, bytes, messages }
    }
}

/// `POST /sync?peer=&prefix=&dry_run=`: answers once the session has ended. A dry run only counts the
/// differences.
pub async fn sync(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["peer", "prefix", "dry_run"])?;
    let missing = || params::bad("peer= is required: the name of the member to sync with".into());
    let peer = params.text("peer")?.ok_or_else(missing)?;
    let peer = NodeId::new(peer).map_err(|error| params::bad(error.to_string()))?;
    let prefix = Bytes::from(params::key_part(&params, "prefix")?.unwrap_or_default());
    let dry_run = params.switch("dry_run")?;
    media::check_no_body(request.into_body()).await?;
    match state.ask(Request::Sync { peer, prefix, dry_run }, SESSION_TIME_MAX).await? {
        Reply::Synced(report) => Ok(json(&SyncReportDocument::from(report))),
        other => Err(unexpected(&other)),
    }
}

#[cfg(test)]
#[path = "sync_tests.rs"]
mod tests;
