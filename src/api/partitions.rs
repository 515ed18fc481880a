//! `GET /partitions`: the nodes that own and hold each partition.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request as HttpRequest, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;

use super::media::json;
use super::params::{self, Params};
use super::problem::Problem;
use super::state::{ApiState, unexpected};
use crate::model::{NodeId, PartitionView, Placement, Reply, Request, UnservedPartition, key};

/// A partition, as this node sees it.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Partition")]
pub struct PartitionDocument {
    id: String,
    /// The prefix of its keys.
    prefix: String,
    /// The nodes that should hold it.
    #[schemars(with = "Vec<String>")]
    owners: Vec<NodeId>,
    /// The nodes that hold it.
    replicas: Vec<ReplicaDocument>,
    /// Number of keys, if this node holds the partition.
    #[serde(skip_serializing_if = "Option::is_none")]
    keys: Option<u64>,
    /// The reason why the partition is not served yet, or why its move has not ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    waits_for: Option<String>,
}

/// A replica of a partition.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "PartitionReplica")]
pub struct ReplicaDocument {
    #[schemars(with = "String")]
    node: NodeId,
    /// `filling` or `serving`.
    state: &'static str,
}

impl PartitionDocument {
    fn of(view: PartitionView) -> PartitionDocument {
        let replicas = view.replicas.into_iter();
        PartitionDocument {
            id: view.id.to_string(),
            prefix: key::encode(&view.prefix),
            owners: view.owners,
            replicas: replicas.map(|(node, state)| ReplicaDocument { node, state: state.name() }).collect(),
            keys: view.keys,
            waits_for: view.waits_for,
        }
    }
}

/// A partition that no reachable node serves.
#[derive(JsonSchema, Serialize)]
pub struct MissingPartition {
    partition: String,
    /// The prefix of its keys.
    prefix: String,
    reason: String,
}

impl MissingPartition {
    /// The document of a partition under these rules.
    pub fn of(
        UnservedPartition { id, reason }: UnservedPartition,
        placement: &Placement,
    ) -> MissingPartition {
        let prefix = placement.number(id).map(|number| key::encode(&placement.rule_of(number).prefix));
        MissingPartition { partition: id.to_string(), prefix: prefix.unwrap_or_default(), reason }
    }
}

/// `GET /partitions`
pub async fn partitions(
    State(state): State<Arc<ApiState>>,
    request: HttpRequest,
) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["without"])?;
    let without = params
        .text("without")?
        .map(NodeId::new)
        .transpose()
        .map_err(|error| params::bad(error.to_string()))?;
    if let Some(name) = &without
        && state.members().await?.iter().all(|view| view.member.id != *name)
    {
        return Err(params::bad(format!("without={name} is no member; GET /members/ lists them")));
    }
    match state.ask(Request::Partitions { without }, Duration::ZERO).await? {
        Reply::Partitions(views) => {
            Ok(json(&views.into_iter().map(PartitionDocument::of).collect::<Vec<_>>()))
        }
        other => Err(unexpected(&other)),
    }
}
