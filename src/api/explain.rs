//! `GET /kv/{key}?explain`: every stored version of a key, who wrote it, and which rule decided between
//! versions.

use std::sync::Arc;
use std::time::Duration;

use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::media::json;
use super::problem::Problem;
use super::state::{ApiState, unexpected};
use crate::model::{Decision, Key, Reply, Request, Strategy, Version};
use crate::old_names;
use crate::store::{KeyRow, OpenPoll, VersionRole};

/// The rule of a decision that further votes can change.
const OPEN_POLL: &str = "open poll";

#[derive(Serialize, JsonSchema)]
pub(super) struct Explained {
    key: String,
    node: String,
    policy: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    strategy: Option<&'static str>,
    versions: Vec<ExplainedVersion>,
    /// This node's decisions between versions of the key since its start, the latest first.
    decisions: Vec<ExplainedDecision>,
}

#[derive(Serialize, JsonSchema)]
struct ExplainedVersion {
    #[serde(flatten)]
    version: StoredVersion,
    /// `shown`, `expired` or `deleted`. In a history: `kept`, `discarded`, `awaiting`, `orphaned`, or `side` for a side note.
    fate: &'static str,
    /// Number of versions that it replaces, under policy `siblings`.
    #[serde(skip_serializing_if = "Option::is_none")]
    replaces: Option<u64>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Decision")]
struct ExplainedDecision {
    /// `stamp`, `tombstone`, `votes`, `older author`, `dot` or `content`; `open poll` while votes are missing.
    rule: String,
    winner: StoredVersion,
    loser: StoredVersion,
}

#[derive(Serialize, JsonSchema)]
struct StoredVersion {
    uuid: Uuid,
    timestamp: u64,
    counter: u16,
    deleted: bool,
    votes: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    vote_winner: Option<String>,
    author: String,
    author_joined: u64,
    seq: u64,
}

impl StoredVersion {
    fn of(version: &Version) -> StoredVersion {
        StoredVersion {
            uuid: version.uuid(),
            timestamp: version.stamp.millis,
            counter: version.stamp.counter,
            deleted: version.tombstone,
            votes: version.votes,
            vote_winner: version.vote_winner.map(|dot| dot.to_string()),
            author: version.dot.origin.to_string(),
            author_joined: version.author_joined.0,
            seq: version.dot.seq,
        }
    }
}

impl ExplainedDecision {
    fn of(decision: &Decision) -> ExplainedDecision {
        let Decision { winner, loser, rule } = decision;
        ExplainedDecision {
            rule: rule.to_string(),
            winner: StoredVersion::of(winner),
            loser: StoredVersion::of(loser),
        }
    }
}

impl ApiState {
    /// Explains the state of a key.
    pub(super) async fn explain(self: &Arc<Self>, key: &Key) -> Result<Response, Problem> {
        let mut decisions = match self.ask(Request::Explain { key: key.clone() }, Duration::ZERO).await? {
            Reply::Explained(decisions) => decisions,
            other => return Err(unexpected(&other)),
        };
        let mut polls = self.store.open_polls(key.as_bytes().to_vec()).await?.into_iter();
        if let Some(OpenPoll { leader, ballot, .. }) = polls.find(|poll| poll.key == *key) {
            decisions.insert(0, Decision { winner: leader, loser: ballot, rule: OPEN_POLL.into() });
        }
        let (state, row) = (Arc::clone(self), self.store.row(key).await?);
        self.store.heavy(move |_| Ok(state.explained(&row, &decisions))).await?
    }

    fn explained(&self, row: &KeyRow, decisions: &[Decision]) -> Result<Response, Problem> {
        let KeyRow { key, policy, .. } = row;
        let document = Explained {
            key: key.to_string(),
            node: self.app.info.id.as_str().to_owned(),
            policy: policy.name(),
            strategy: policy.strategy().map(Strategy::name),
            versions: explain_versions(row),
            decisions: decisions.iter().map(ExplainedDecision::of).collect(),
        };
        Ok(json(&old_names::http::with_fields(old_names::http::EXPLAIN, &document)))
    }
}

fn explain_versions(row: &KeyRow) -> Vec<ExplainedVersion> {
    let explain = |(version, VersionRole { fate, replaces }): (&Version, VersionRole)| ExplainedVersion {
        version: StoredVersion::of(version),
        fate,
        replaces,
    };
    row.versions().iter().zip(row.roles()).map(explain).collect()
}

#[cfg(test)]
#[path = "explain_tests.rs"]
mod tests;
