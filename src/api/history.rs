//! The history of a key under policy `history`: its heads, its transactions, and earlier values.
//!
//! Each answer comes from one durable snapshot. The list of transactions includes those that do not affect the
//! current value, with the reason. So no acknowledged write disappears silently.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::media::json;
use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::model::{Causality, Dot, DotSet, EditKind, Key, Strategy, TransactionId, Version};
use crate::protocol::conflict::history::{self, Dag, View};
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, Record};
use crate::storage::{StorageError, Table};

/// The parameters of a read that concern the history.
pub const PARAMETERS: [&str; 4] = ["heads", "versions", "limit", "at"];
/// Default number of transactions in a list.
const LIMIT: usize = 100;
/// Maximum number of transactions in a list.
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
            let limit = params::limit(params, LIMIT, LIMIT_MAX)?;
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

/// Checks that the value does not exceed the maximum size after a partial write.
///
/// # Errors
/// The write ends beyond `bytes_max`.
pub fn check_end(offset: u64, len: usize, bytes_max: usize) -> Result<(), Problem> {
    if offset.checked_add(len as u64).is_some_and(|end| end <= bytes_max as u64) {
        return Ok(());
    }
    let detail = format!("{len} bytes at offset {offset} exceed the maximum value size of {bytes_max} bytes");
    Err(Problem::new(Code::ValueTooLarge, detail).with_limit(bytes_max as u64))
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

/// The history of a key, read from one snapshot.
struct KeyHistory {
    strategy: Strategy,
    dag: Dag,
    view: View,
    uuids: BTreeMap<Dot, Uuid>,
}

impl KeyHistory {
    fn of(strategy: Strategy, versions: &[Version], seen: &DotSet) -> KeyHistory {
        let dag = history::dag(versions, seen);
        let view = View::of(&dag, strategy);
        let uuids = versions.iter().map(|version| (version.dot, version.uuid())).collect();
        KeyHistory { strategy, dag, view, uuids }
    }

    fn heads(&self) -> HistoryHeads {
        let heads = self.view.heads.iter().map(|at| self.document(*at)).collect();
        HistoryHeads { strategy: self.strategy.name(), conflict: self.view.conflict, heads }
    }

    fn versions(&self, limit: usize) -> HistoryVersions {
        let count = self.dag.transactions().len();
        let hidden = (0..count).filter(|at| self.dag.hidden(*at).is_some());
        let latest_first = hidden.chain(self.dag.shown().iter().rev().copied());
        HistoryVersions {
            strategy: self.strategy.name(),
            count,
            discarded: self.view.discarded(&self.dag),
            truncated: self.dag.roots().iter().any(|at| !self.dag.transaction(*at).parents.is_empty()),
            versions: latest_first.take(limit).map(|at| self.document(at)).collect(),
        }
    }

    fn document(&self, at: usize) -> TransactionDocument {
        let transaction = self.dag.transaction(at);
        let offset = match transaction.kind {
            EditKind::Patch { offset } => Some(offset),
            EditKind::Full | EditKind::Delete => None,
        };
        TransactionDocument {
            id: hex(transaction.id),
            uuid: self.uuids[&transaction.dot],
            timestamp: transaction.stamp.millis,
            author: transaction.dot.origin.to_string(),
            author_joined: transaction.author_joined.0,
            kind: transaction.kind.word(),
            offset,
            size: transaction.bytes.len(),
            fate: self.view.fate(&self.dag, at).word(),
            parents: transaction.parents.iter().map(|parent| hex(parent.id)).collect(),
        }
    }

    /// The value right after a transaction, as a version with the transaction's dot.
    fn at(&self, id: TransactionId) -> Option<Version> {
        let shown = self.dag.shown().iter().copied();
        let at = shown.into_iter().find(|at| self.dag.transaction(*at).id == id)?;
        let state = history::state_at(&self.dag, at)?;
        let transaction = self.dag.transaction(at);
        Some(Version {
            stamp: transaction.stamp,
            dot: transaction.dot,
            author_joined: transaction.author_joined,
            causality: Causality::None,
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: state.content_type,
            value: state.bytes,
        })
    }
}

impl ApiState {
    /// Answers a question about the history of a key.
    pub(super) async fn answer_history(
        self: &Arc<Self>,
        key: Key,
        question: HistoryQuestion,
    ) -> Result<Response, Problem> {
        let elsewhere = if self.is_placed(&key) { Some(self.record(&key).await?) } else { None };
        self.scan(move |state| state.answer_history_of(&key, question, elsewhere)).await
    }

    /// `elsewhere` is the record if another node may have it.
    fn answer_history_of(
        &self,
        key: &Key,
        question: HistoryQuestion,
        elsewhere: Option<Record>,
    ) -> Result<Response, Problem> {
        let history = self.history(key, elsewhere)?;
        match question {
            HistoryQuestion::Heads => Ok(json(&history.heads())),
            HistoryQuestion::Versions { limit } => Ok(json(&history.versions(limit))),
            HistoryQuestion::At(id) => {
                let missing = format!("{key} has no value at transaction {}", hex(id));
                let version = history.at(id).ok_or_else(|| Problem::new(Code::NotFound, missing))?;
                Ok(self.value_response(version.uuid(), version, false, Default::default()))
            }
        }
    }

    fn history(&self, key: &Key, elsewhere: Option<Record>) -> Result<KeyHistory, Problem> {
        let Some(strategy) = self.app.info.policies.of(key).strategy() else {
            let detail = format!("{key} has no history: it is not under policy history");
            return Err(Problem::new(Code::PolicyRefused, detail));
        };
        let (record, seen) = self.app.reader.snapshot(|store| {
            let record = elsewhere.map_or_else(|| rows::record(store, key), Ok)?;
            let partition = self.app.info.placement.partition_of(key.as_bytes());
            let seen = rows::dot_set(&PartitionReader::new(store, partition), Table::Seen)?;
            Ok::<_, StorageError>((record, seen))
        })?;
        match record {
            Record::Absent => Err(Problem::new(Code::NotFound, format!("{key} has no history on this node"))),
            Record::Row(row) => Ok(KeyHistory::of(strategy, &row.versions, &seen)),
            Record::Corrupt => Err(self.corrupt_record(key)),
        }
    }
}

fn hex(id: TransactionId) -> String {
    format!("{:032x}", id.0)
}

#[cfg(test)]
#[path = "history_tests.rs"]
mod tests;
