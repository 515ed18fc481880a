//! The history of a key under policy `history`: its transactions, and earlier values.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use uuid::Uuid;

use super::error::StoreError;
use super::old_edits::HistoryOutline;
use super::state::Store;
use crate::model::{
    Causality, Dot, DotSet, EditKind, Key, Parent, Refusal, Strategy, TransactionId, Version, WallTime,
};
use crate::protocol::conflict::history::{self, Dag, Transaction, View};
use crate::storage::partition::PartitionReader;
use crate::storage::{Table, rows};

/// The history of a key at one moment.
pub(crate) struct KeyHistory {
    pub strategy: Strategy,
    dag: Dag,
    view: View,
    uuids: BTreeMap<Dot, Uuid>,
    /// The id and the size of old edits whose values `dag` lacks.
    old_edits: BTreeMap<Dot, (TransactionId, usize)>,
    /// The transaction of [`HistoryNeed::ValueAt`], if it is shown.
    wanted: Option<usize>,
}

/// The part of a history that an answer needs.
#[derive(Clone, Copy)]
pub(crate) enum HistoryNeed {
    /// The heads, and this many of the latest [steps](KeyHistory::steps).
    Steps(usize),
    /// The [value](KeyHistory::earlier_value) right after this transaction.
    ValueAt(TransactionId),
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
        let seen = Arc::new(seen);
        let found = match self.history_of(self.outline(key).await?, strategy, &seen, need).await? {
            Some(found) => found,
            None => {
                let whole = self.history_of(self.whole_row(key).await?, strategy, &seen, need).await?;
                whole.expect("a whole row has no unread edits")
            }
        };
        self.heavy(move |_| Ok((found.count() > 0).then(|| answer(&found)))).await
    }

    /// Reads only the old values that `need` depends on. `None` if one of them is truncated or corrupt by now.
    async fn history_of(
        &self,
        outline: HistoryOutline,
        strategy: Strategy,
        seen: &Arc<DotSet>,
        need: HistoryNeed,
    ) -> Result<Option<KeyHistory>, StoreError> {
        let build = |outline: HistoryOutline| {
            let seen = Arc::clone(seen);
            self.heavy(move |_| Ok((KeyHistory::new(&outline, strategy, &seen), outline)))
        };
        let (mut found, mut outline) = build(outline).await?;
        let key = outline.row.key.clone();
        let id = match need {
            HistoryNeed::ValueAt(id) => id,
            HistoryNeed::Steps(steps) => {
                let named = found.named_by_steps(steps).filter(|dot| outline.unread.contains(*dot)).collect();
                let digest = |version: Version| (Transaction::read(&version).id, version.value.len());
                let old_edits = self.read_old_edits(&key, named, digest).await?;
                return Ok(old_edits.map(|old_edits| KeyHistory { old_edits, ..found }));
            }
        };
        let (mut wanted, candidates) = found.search(id, &outline.unread);
        for dots in candidates {
            if wanted.is_some() {
                break;
            }
            let has_id = move |version: Version| Transaction::read(&version).has_id(id);
            let Some(checked) = self.read_old_edits(&key, dots, has_id).await? else { return Ok(None) };
            wanted =
                checked.into_iter().find(|(_, has_id)| *has_id).and_then(|(dot, _)| found.dag.place(dot));
        }
        if let Some(at) = wanted {
            let sources = history::view::sources_under(&found.dag, strategy, at).into_iter();
            let dots = sources
                .map(|at| found.dag.transaction(at).dot)
                .filter(|dot| outline.unread.contains(*dot))
                .collect();
            let Some(values) = self.read_old_edits(&key, dots, |version| version).await? else {
                return Ok(None);
            };
            outline.fill(values);
            (found, _) = build(outline).await?;
        }
        Ok(Some(KeyHistory { wanted, ..found }))
    }
}

impl KeyHistory {
    fn new(outline: &HistoryOutline, strategy: Strategy, seen: &DotSet) -> KeyHistory {
        let versions = outline.row.versions();
        let dag = history::dag_of_outline(versions, &outline.unread, seen);
        let uuids = versions.iter().map(|version| (version.dot, version.uuid())).collect();
        KeyHistory {
            strategy,
            view: View::of(&dag, strategy),
            dag,
            uuids,
            old_edits: BTreeMap::new(),
            wanted: None,
        }
    }

    /// The transactions whose ids appear in the heads and in this many of the latest steps.
    fn named_by_steps(&self, steps: usize) -> impl Iterator<Item = Dot> {
        self.latest_first().take(steps).chain(self.view.heads.iter().copied()).flat_map(|at| {
            let transaction = self.dag.transaction(at);
            transaction.parents.iter().map(|parent| parent.dot).chain([transaction.dot])
        })
    }

    /// The shown transaction with an id, unless it is unread. Also returns the unread ones that may have it: first those that a child names
    /// by this id, and then the others, whose children may be of format 1.
    fn search(&self, id: TransactionId, unread: &DotSet) -> (Option<usize>, [BTreeSet<Dot>; 2]) {
        let shown = || self.dag.shown().iter().map(|at| (*at, self.dag.transaction(*at)));
        let found = shown().find(|(_, it)| !unread.contains(it.dot) && it.has_id(id)).map(|(at, _)| at);
        let parents = self.dag.transactions().iter().flat_map(|transaction| &transaction.parents);
        let named: BTreeSet<Dot> =
            parents.filter(|parent| parent.id == id).map(|parent| parent.dot).collect();
        let old = shown().map(|(_, transaction)| transaction.dot).filter(|dot| unread.contains(*dot));
        let (likely, others) = old.partition(|dot| named.contains(dot));
        (found, [likely, others])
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

    /// The value right after the transaction of [`HistoryNeed::ValueAt`], as a version with its dot.
    pub fn earlier_value(&self) -> Option<Version> {
        let at = self.wanted?;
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
#[path = "history_tests.rs"]
mod tests;
