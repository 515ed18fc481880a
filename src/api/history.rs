//! The history of a key under policy `history`: its heads, its transactions, and earlier values.
//!
//! Each answer comes from one durable snapshot. The list of transactions includes those that do not affect the
//! current value, with the reason. So no acknowledged write disappears silently.

use std::sync::Arc;

use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::media::json;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::{EditKind, Key, TransactionId};
use crate::store::{HistoryNeed, HistoryStep, KeyHistory};

/// The parameters of a read that concern the history.
pub const PARAMETERS: [&str; 4] = ["heads", "versions", "limit", "at"];
/// Greatest `limit` of a list of transactions. A list has no pages, so it is complete without one.
pub const LIMIT_MAX: usize = 10_000;

/// A question about a history.
#[derive(Debug)]
pub enum HistoryQuestion {
    /// Which transactions have no successor?
    Heads,
    /// Which transactions are there? The latest come first.
    Versions {
        /// Maximum number of transactions in the answer.
        limit: usize,
    },
    /// What was the value right after this transaction?
    At(TransactionId),
}

impl HistoryQuestion {
    /// The question in the parameters of a read. `None` for a read of the current value.
    ///
    /// # Errors
    /// The parameters contradict each other.
    pub fn read(params: &Params) -> Result<Option<HistoryQuestion>, Problem> {
        let (heads, versions) = (params.switch("heads")?, params.switch("versions")?);
        let at = params.text("at")?;
        if usize::from(heads) + usize::from(versions) + usize::from(at.is_some()) > 1 {
            return Err(params::bad("use only one of heads, versions and at".into()));
        }
        if params.bytes("limit").is_some() && !versions {
            return Err(params::bad("limit requires versions".into()));
        }
        if versions {
            let limit = params::limit(params, usize::MAX, LIMIT_MAX)?;
            return Ok(Some(HistoryQuestion::Versions { limit }));
        }
        if let Some(text) = at {
            let id = Some(text).filter(|text| text.len() == 32);
            let id = id.and_then(|text| u128::from_str_radix(text, 16).ok()).map(TransactionId);
            let bad = || params::bad(format!("at={text} must be a transaction id of 32 hexadecimal digits"));
            return Ok(Some(HistoryQuestion::At(id.ok_or_else(bad)?)));
        }
        Ok(heads.then_some(HistoryQuestion::Heads))
    }
}

/// Reads `?offset=` of a write.
///
/// # Errors
/// The offset is not a number.
pub fn offset(params: &Params) -> Result<Option<u64>, Problem> {
    let Some(text) = params.text("offset")? else { return Ok(None) };
    let is_plain = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let offset = text.parse().ok().filter(|_| is_plain);
    offset.map(Some).ok_or_else(|| params::bad(format!("offset={text} must be a number of bytes")))
}

#[derive(JsonSchema, Serialize)]
pub struct HistoryHeads {
    strategy: &'static str,
    /// Whether reads fail until a client resolves the fork.
    conflict: bool,
    heads: Vec<TransactionDocument>,
}

#[derive(JsonSchema, Serialize)]
pub struct HistoryVersions {
    strategy: &'static str,
    /// Number of stored transactions.
    count: usize,
    /// Number of transactions that the current value leaves out.
    discarded: usize,
    /// Whether older transactions have been truncated.
    truncated: bool,
    versions: Vec<TransactionDocument>,
}

/// One transaction.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Transaction")]
pub struct TransactionDocument {
    id: String,
    uuid: Uuid,
    timestamp: u64,
    /// The origin of the transaction: one process start of the node that wrote it.
    author: String,
    /// When its node first joined the cluster; some strategies prefer the older node.
    author_joined: u64,
    kind: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    offset: Option<u64>,
    size: usize,
    fate: &'static str,
    parents: Vec<String>,
}

impl TransactionDocument {
    fn of(step: HistoryStep) -> TransactionDocument {
        let offset = match step.kind {
            EditKind::Patch { offset } => Some(offset),
            EditKind::Full | EditKind::Delete => None,
        };
        TransactionDocument {
            id: hex(step.id),
            uuid: step.uuid,
            timestamp: step.millis,
            author: step.dot.origin.to_string(),
            author_joined: step.author_joined.0,
            kind: step.kind.word(),
            offset,
            size: step.size,
            fate: step.fate,
            parents: step.parents.into_iter().map(hex).collect(),
        }
    }
}

impl ApiState {
    /// Answers a question about the history of a key.
    pub(super) async fn answer_history(
        self: &Arc<Self>,
        key: Key,
        question: HistoryQuestion,
    ) -> Result<Response, Problem> {
        let (state, asked) = (Arc::clone(self), key.clone());
        let need = match question {
            HistoryQuestion::Heads => HistoryNeed::Steps(0),
            HistoryQuestion::Versions { limit } => HistoryNeed::Steps(limit),
            HistoryQuestion::At(id) => HistoryNeed::ValueAt(id),
        };
        let answer = self
            .store
            .with_history(&key, need, move |history| state.answer_about(&asked, history, &question));
        answer
            .await?
            .ok_or_else(|| Problem::new(Code::NotFound, format!("{key} has no history on this node")))?
    }

    fn answer_about(
        &self,
        key: &Key,
        history: &KeyHistory,
        question: &HistoryQuestion,
    ) -> Result<Response, Problem> {
        let strategy = history.strategy.name();
        Ok(match *question {
            HistoryQuestion::Heads => {
                let heads = history.heads().map(TransactionDocument::of).collect();
                json(&HistoryHeads { strategy, conflict: history.is_in_conflict(), heads })
            }
            HistoryQuestion::Versions { limit } => json(&HistoryVersions {
                strategy,
                count: history.count(),
                discarded: history.discarded(),
                truncated: history.is_truncated(),
                versions: history.steps().take(limit).map(TransactionDocument::of).collect(),
            }),
            HistoryQuestion::At(id) => {
                let missing = format!("{key} has no value at transaction {}", hex(id));
                let version = history.earlier_value().ok_or_else(|| Problem::new(Code::NotFound, missing))?;
                self.value_response(version.uuid(), version, false, Default::default())
            }
        })
    }
}

fn hex(id: TransactionId) -> String {
    format!("{:032x}", id.0)
}

#[cfg(test)]
#[path = "history_tests.rs"]
mod tests;
