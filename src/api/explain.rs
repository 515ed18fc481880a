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
use crate::explain::{AccountLine, FactsOfKey, KnownCast, RowFacts, ValueAccount, explain};
use crate::model::{Decision, Key, MemberView, PartitionId, Reply, Request, Strategy, Version};
use crate::store::{HistoryOutline, KeyRow, OpenPoll, VersionRole};
use crate::text;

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
    /// The partition of the key, if a placement rule covers it.
    #[serde(skip_serializing_if = "Option::is_none")]
    partition: Option<String>,
    /// The result of a read, in the words of `reknit explain`.
    shown: String,
    /// The reasons for that result.
    why: Vec<ExplainedReason>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Reason")]
struct ExplainedReason {
    /// One word, such as `written` or `beats`.
    label: &'static str,
    text: String,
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
    /// The member that has written it, also before its last start; otherwise `an unknown node`.
    author_name: String,
    author_joined: u64,
    seq: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    expires_at: Option<u64>,
}

impl StoredVersion {
    fn of(version: &Version, cast: &KnownCast) -> StoredVersion {
        StoredVersion {
            uuid: version.uuid(),
            timestamp: version.stamp.millis,
            counter: version.stamp.counter,
            deleted: version.tombstone,
            votes: version.votes,
            vote_winner: version.vote_winner.map(|dot| dot.to_string()),
            author: version.dot.origin.to_string(),
            author_joined: version.author_joined.0,
            author_name: cast.author(version),
            seq: version.dot.seq,
            expires_at: version.expires_at.map(|at| at.0),
        }
    }
}

impl ExplainedDecision {
    fn of(decision: &Decision, cast: &KnownCast) -> ExplainedDecision {
        let Decision { winner, loser, rule } = decision;
        ExplainedDecision {
            rule: rule.to_string(),
            winner: StoredVersion::of(winner, cast),
            loser: StoredVersion::of(loser, cast),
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
        let outline = self.store.outline_to_explain(key).await?;
        let mut cast = KnownCast::new(|millis| text::time(millis).unwrap_or_default());
        for MemberView { member, .. } in self.members().await? {
            cast.add_member(member.id.as_str(), member.joined, member.origin);
        }
        cast.learn_origins(outline.row.versions());
        let state = Arc::clone(self);
        self.store.heavy(move |_| Ok(state.explained(&outline, &decisions, &cast))).await?
    }

    fn explained(
        &self,
        outline: &HistoryOutline,
        decisions: &[Decision],
        cast: &KnownCast,
    ) -> Result<Response, Problem> {
        let HistoryOutline { row, unread } = outline;
        let KeyRow { key, policy, .. } = row;
        // The old edits of a history make no difference to its value.
        let held = row.versions().iter().filter(|version| !unread.contains(version.dot)).cloned().collect();
        let rows = [(key.clone(), RowFacts::of_node(held, decisions))].into();
        let mut account =
            explain(&FactsOfKey { key: key.clone(), policy: *policy, millis: row.millis, rows }, None, cast);
        if row.is_corrupt() {
            account = ValueAccount { shown: "unknown".to_owned(), ..ValueAccount::default() };
            account.say("corrupt", "its record fails its checksum".to_owned());
        }
        let reason = |AccountLine { label, text }| ExplainedReason { label, text };
        let document = Explained {
            key: key.to_string(),
            node: self.app.info.id.as_str().to_owned(),
            policy: policy.name(),
            strategy: policy.strategy().map(Strategy::name),
            versions: explain_versions(outline, cast),
            decisions: decisions.iter().map(|decision| ExplainedDecision::of(decision, cast)).collect(),
            partition: Some(self.store.partition_of(key))
                .filter(|it| *it != PartitionId::UNPLACED)
                .map(|it| it.to_string()),
            shown: account.shown,
            why: account.lines.into_iter().map(reason).collect(),
        };
        Ok(json(&document))
    }
}

fn explain_versions(
    HistoryOutline { row, unread }: &HistoryOutline,
    cast: &KnownCast,
) -> Vec<ExplainedVersion> {
    let explain = |(version, VersionRole { fate, replaces }): (&Version, VersionRole)| ExplainedVersion {
        version: StoredVersion::of(version, cast),
        fate,
        replaces,
    };
    row.versions().iter().zip(row.roles(unread)).map(explain).collect()
}

#[cfg(test)]
#[path = "explain_tests.rs"]
mod tests;
