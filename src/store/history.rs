//! The history of a key under policy `history`: its transactions, and earlier values.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::error::StoreError;
use super::state::Store;
use crate::model::{Causality, Dot, EditKind, Key, Refusal, Strategy, TransactionId, Version, WallTime};
use crate::protocol::conflict::history::{self, Dag, View};
use crate::storage::partition::PartitionReader;
use crate::storage::{Table, rows};

/// The history of a key at one moment.
pub(crate) struct KeyHistory {
    pub strategy: Strategy,
    dag: Dag,
    view: View,
    uuids: BTreeMap<Dot, Uuid>,
}

/// One transaction, with its part in the current value.
pub(crate) struct HistoryStep {
    pub id: TransactionId,
    pub uuid: Uuid,
    pub millis: u64,
    pub dot: Dot,
    pub author_joined: WallTime,
    pub kind: EditKind,
    pub size: usize,
    pub fate: &'static str,
    pub parents: Vec<TransactionId>,
}

impl Store {
    /// Lets `answer` look at the history of a key, on a blocking thread. `None` if the key has none.
    pub(crate) async fn with_history<T: Send + 'static>(
        &self,
        key: &Key,
        answer: impl FnOnce(&KeyHistory) -> T + Send + 'static,
    ) -> Result<Option<T>, StoreError> {
        let Some(strategy) = self.policy(key).strategy() else {
            let text = format!("{key} has no history: it is not under policy history");
            return Err(Refusal::Policy(text.into()).into());
        };
        let partition = self.0.placement.partition_of(key.as_bytes());
        // `seen` is read first: a parent that arrives in between must not look as if it could no longer arrive.
        let seen =
            self.snapshot(|disk| rows::dot_set(&PartitionReader::new(disk, partition), Table::Seen))?;
        let row = self.row(key).await?;
        let read = move |_: &Store| {
            let versions = row.versions();
            let dag = history::dag(versions, &seen);
            let view = View::of(&dag, strategy);
            let uuids = versions.iter().map(|version| (version.dot, version.uuid())).collect();
            Ok((!dag.transactions().is_empty()).then(|| answer(&KeyHistory { strategy, dag, view, uuids })))
        };
        self.heavy(read).await
    }
}

impl KeyHistory {
    /// The transactions without a successor.
    pub fn heads(&self) -> impl Iterator<Item = HistoryStep> {
        self.view.heads.iter().map(|at| self.step(*at))
    }

    /// Whether reads fail until a client resolves a fork.
    pub fn is_in_conflict(&self) -> bool {
        self.view.conflict
    }

    /// Number of stored transactions.
    pub fn count(&self) -> usize {
        self.dag.transactions().len()
    }

    /// Number of transactions that the current value leaves out.
    pub fn discarded(&self) -> usize {
        self.view.discarded(&self.dag)
    }

    /// Whether older transactions have been truncated.
    pub fn is_truncated(&self) -> bool {
        self.dag.roots().iter().any(|at| !self.dag.transaction(*at).parents.is_empty())
    }

    /// All transactions, the latest first.
    pub fn steps(&self) -> impl Iterator<Item = HistoryStep> {
        let hidden = (0..self.count()).filter(|at| self.dag.hidden(*at).is_some());
        hidden.chain(self.dag.shown().iter().rev().copied()).map(|at| self.step(at))
    }

    fn step(&self, at: usize) -> HistoryStep {
        let transaction = self.dag.transaction(at);
        HistoryStep {
            id: transaction.id,
            uuid: self.uuids[&transaction.dot],
            millis: transaction.stamp.millis,
            dot: transaction.dot,
            author_joined: transaction.author_joined,
            kind: transaction.kind,
            size: transaction.bytes.len(),
            fate: self.view.fate(&self.dag, at).word(),
            parents: transaction.parents.iter().map(|parent| self.dag.id_of(parent)).collect(),
        }
    }

    /// The value right after a transaction, as a version with the transaction's dot.
    pub fn at(&self, id: TransactionId) -> Option<Version> {
        let shown = self.dag.shown().iter().copied();
        let at = shown.into_iter().find(|at| self.dag.transaction(*at).has_id(id))?;
        let state = history::view::state_under(&self.dag, self.strategy, at)?;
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
