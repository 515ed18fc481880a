//! The history of a key under policy `history`: its transactions, and earlier values.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::error::StoreError;
use super::state::Store;
use crate::model::{
    Causality, Dot, DotSet, EditKind, Key, Parent, Refusal, Strategy, TransactionId, Version, WallTime,
};
use crate::protocol::conflict::history::{self, Dag, Transaction, View};
use crate::storage::partition::PartitionReader;
use crate::storage::rows::{self, RowOutline};
use crate::storage::{Read, StorageError, Table};

/// The history of a key at one moment.
pub(crate) struct KeyHistory {
    pub strategy: Strategy,
    dag: Dag,
    view: View,
    uuids: BTreeMap<Dot, Uuid>,
    /// The id and the size of old edits whose values `dag` lacks.
    old_edits: BTreeMap<Dot, (TransactionId, usize)>,
}

/// The part of a history that an answer needs.
#[derive(Clone, Copy)]
pub(crate) enum HistoryNeed {
    /// The heads, and this many of the latest [steps](KeyHistory::steps).
    Steps(usize),
    /// Also [earlier values](KeyHistory::at).
    Values,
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
        need: HistoryNeed,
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
        let is_here = self.snapshot(|disk| self.are_readable(disk, &[partition]))?;
        if let HistoryNeed::Steps(steps) = need
            && is_here
            && self.snapshot(|disk| rows::has_shelf(&PartitionReader::new(disk, partition), key))?
        {
            let key = key.clone();
            let seen = seen.clone();
            let read = move |store: &Store| {
                store.snapshot(|disk| {
                    KeyHistory::outlined(&PartitionReader::new(disk, partition), &key, strategy, &seen, steps)
                })
            };
            if let Some(history) = self.heavy(read).await? {
                return self.heavy(move |_| Ok(Some(answer(&history)))).await;
            }
        }
        let row = self.whole_row(key).await?;
        let read = move |_: &Store| {
            let history = KeyHistory::new(row.versions(), history::dag(row.versions(), &seen), strategy);
            Ok((history.count() > 0).then(|| answer(&history)))
        };
        self.heavy(read).await
    }
}

impl KeyHistory {
    fn new(versions: &[Version], dag: Dag, strategy: Strategy) -> KeyHistory {
        let uuids = versions.iter().map(|version| (version.dot, version.uuid())).collect();
        KeyHistory { strategy, view: View::of(&dag, strategy), dag, uuids, old_edits: BTreeMap::new() }
    }

    /// Reads only the old values that the first `steps` need for their ids, one at a time. `None` if the record is absent or corrupt.
    fn outlined(
        disk: &dyn Read,
        key: &Key,
        strategy: Strategy,
        seen: &DotSet,
        steps: usize,
    ) -> Result<Option<KeyHistory>, StorageError> {
        let Some(RowOutline { row, shelved }) = rows::outline(disk, key)? else { return Ok(None) };
        let dag = history::dag_of_outline(&row.versions, &shelved, seen);
        let mut found = KeyHistory::new(&row.versions, dag, strategy);
        let mut named = BTreeSet::new();
        for at in found.latest_first().take(steps).chain(found.view.heads.iter().copied()) {
            let transaction = found.dag.transaction(at);
            named.insert(transaction.dot);
            named.extend(transaction.parents.iter().map(|parent| parent.dot));
        }
        for dot in named.into_iter().filter(|dot| shelved.contains(*dot)) {
            let Some(version) = rows::version_apart(disk, key, dot)? else { return Ok(None) };
            found.old_edits.insert(dot, (Transaction::read(&version).id, version.value.len()));
        }
        Ok(Some(found))
    }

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
        self.latest_first().map(|at| self.step(at))
    }

    fn latest_first(&self) -> impl Iterator<Item = usize> {
        let hidden = (0..self.count()).filter(|at| self.dag.hidden(*at).is_some());
        hidden.chain(self.dag.shown().iter().rev().copied())
    }

    fn step(&self, at: usize) -> HistoryStep {
        let transaction = self.dag.transaction(at);
        let old_edit = self.old_edits.get(&transaction.dot).copied();
        let (id, size) = old_edit.unwrap_or((transaction.id, transaction.bytes.len()));
        let id_of = |parent: &Parent| {
            self.old_edits.get(&parent.dot).map_or_else(|| self.dag.id_of(parent), |(id, _)| *id)
        };
        HistoryStep {
            id,
            uuid: self.uuids[&transaction.dot],
            millis: transaction.stamp.millis,
            dot: transaction.dot,
            author_joined: transaction.author_joined,
            kind: transaction.kind,
            size,
            fate: self.view.fate(&self.dag, at).word(),
            parents: transaction.parents.iter().map(id_of).collect(),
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::counted_reads::count_bytes;
    use crate::testing::histories::{DOCUMENT_BYTES, document_key, with_saves};

    #[test]
    fn a_list_of_the_latest_edits_reads_only_their_values() {
        let cluster = with_saves(0..60);
        let disk = cluster.node('a').store();
        let key = document_key();
        let strategy = Strategy::PreferNetwork;
        let seen = DotSet::default();
        let record = rows::record(disk, &key).unwrap();
        let whole = KeyHistory::new(record.versions(), history::dag(record.versions(), &seen), strategy);

        let (outlined, bytes) =
            count_bytes(disk, |disk| KeyHistory::outlined(disk, &key, strategy, &seen, 10));

        let listed = |history: &KeyHistory| {
            let steps = history.steps().take(10).map(|step| (step.id, step.size, step.fate, step.parents));
            (Vec::from_iter(steps), history.count(), history.discarded(), history.is_truncated())
        };
        assert_eq!(listed(&outlined.unwrap().unwrap()), listed(&whole));
        assert!(bytes < 12 * DOCUMENT_BYTES, "{bytes}");
    }
}
