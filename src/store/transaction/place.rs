//! Decides whether a run of a transaction counts at this node, and now.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{KeyTransaction, TransactionEnd, TransactionSource};
use crate::model::keeper::KeeperRole;
use crate::model::key_scope::KeyScope;
use crate::model::{Key, NodeId};
use crate::protocol::replication::items::is_item_row;
use crate::store::error::{Detour, StoreError};
use crate::store::holds::{AwayKeys, HoldWait};

/// The node for whose client a transaction runs.
pub(crate) struct RemoteCaller {
    pub id: NodeId,
    /// The keys that it holds back meanwhile.
    pub held: KeyScope,
}

impl KeyTransaction<'_> {
    /// Lets this run count only on the node that hands out the items of a key: see [`StoreError::needs_keeper`].
    pub fn require_keeper(&mut self, key: Key) {
        self.queues.insert(key);
    }

    /// Lets this run count only on the node that decides the conditions on all keys that it uses, whether it writes or not. A node
    /// that has not heard of a lock would otherwise release nothing.
    pub fn make_conditional(&mut self) {
        self.condition_role.get_or_insert(KeeperRole::Conditions);
    }

    /// A random number that stands for this process, if another node may give out numbers from this key at the same time.
    pub fn shared_numbering(&self, key: &Key) -> Option<u64> {
        let TransactionSource::Turn(reader) = &self.source else { return None };
        (!reader.numbers_alone(key)).then(|| reader.writer_numbers().1)
    }

    /// Whether an append to a key would have to wait for a far line, if it ran at the keeper.
    pub fn is_far_from_keeper(&self, key: &Key) -> bool {
        matches!(&self.source, TransactionSource::Turn(reader) if reader.is_far_from_keeper(key))
    }

    /// Lets this run count although transactions of this node are away. Two nodes could otherwise wait for each other.
    pub fn pass_holds(&mut self, caller: Option<Arc<RemoteCaller>>) {
        (self.away, self.caller) = (&[], caller);
    }

    pub(super) fn note_use(&mut self, key: &Key) {
        self.note_majority_use(key);
        let may_matter = matches!(self.source, TransactionSource::Turn(_)) || !self.away.is_empty();
        if may_matter && key.row_part().is_none() && self.used.last() != Some(key) {
            self.used.push(key.clone());
        }
    }

    /// Fails unless this node may use all queues now. A node that refuses writes takes nothing, so it may read.
    pub(super) fn check_queues(&self) -> Result<(), StoreError> {
        let (TransactionSource::Turn(reader), Some(_)) = (&self.source, self.queues.first()) else {
            return Ok(());
        };
        let removed = self.edits.iter().filter(|(row, edit)| edit.value.is_none() && row.element().is_some());
        let is_taken = |owner: &Key| self.queues.contains(owner);
        let taken = Vec::from_iter(removed.filter_map(|(row, _)| Some((row.owner().filter(is_taken)?, row))));
        if !taken.is_empty() && self.caller.as_ref().is_some_and(|caller| reader.has_bulk_for(&caller.id)) {
            return Err(Detour::Backlog.into());
        }
        // The node learns the needs of all items at once.
        let early = taken.iter().filter(|(_, row)| !reader.keeps(row)).map(|(owner, _)| owner).min();
        let foreign = self.queues.iter().find(|key| !reader.keeps(key) && !reader.refuses_writes(key));
        foreign.or(early).map_or(Ok(()), |key| Err(StoreError::lacking(key)))
    }

    /// Fails if another node has to decide this run.
    pub(super) fn check_conditions(&self) -> Result<(), StoreError> {
        let (TransactionSource::Turn(reader), Some(role)) = (&self.source, self.condition_role) else {
            return Ok(());
        };
        reader.undecided(&self.used, role).map_or(Ok(()), |key| Err(StoreError::undecided(key, role)))
    }

    /// A run need not wait for an answer if it writes nothing, or if it pushes to each of its keys that is held.
    pub(super) fn hold_wait(&self) -> HoldWait {
        if self.away.is_empty() || self.edits.is_empty() {
            return HoldWait::UntilOverdue;
        }
        let items = self.edits.iter().filter(|(row, edit)| edit.value.is_some() && is_item_row(row));
        let pushed: BTreeSet<Key> =
            items.filter_map(|(row, _)| row.owner()).filter(|key| !self.queues.contains(key)).collect();
        let mut others = self.used_keys();
        others.keys.retain(|key| !pushed.contains(key));
        match self.away.iter().any(|held| held.scope.overlaps(&others)) {
            true => HoldWait::UntilAnswer,
            false => HoldWait::UntilOverdue,
        }
    }

    /// The detour that takes the place of this end, if the used keys call for one.
    pub(super) fn detour(&self, end: &TransactionEnd, wait: HoldWait) -> Option<Detour> {
        let used = || self.used_keys();
        match (end, &self.caller) {
            (TransactionEnd::Missing(_), _) => None,
            (TransactionEnd::Failed(error), _) if error.detour().is_some() => {
                let key = error.needs_keeper()?;
                let is_for_condition = self.condition_role == Some(KeeperRole::Conditions)
                    && self.queues.is_empty()
                    || matches!(error.detour(), Some(Detour::Keeper(.., KeeperRole::Conditions)));
                let role = if is_for_condition { KeeperRole::Conditions } else { KeeperRole::Queues };
                Some(Detour::Keeper(key.clone(), used(), role))
            }
            (_, Some(caller)) => Some(used()).filter(|used| !caller.held.includes(used)).map(Detour::Unheld),
            _ if self.away.is_empty() => None,
            _ => {
                let used = used();
                let counts = |held: &&AwayKeys| wait == HoldWait::UntilAnswer || !held.is_overdue;
                let is_held = self.away.iter().filter(counts).any(|held| held.scope.overlaps(&used));
                is_held.then_some(Detour::Held(used, wait))
            }
        }
    }

    fn used_keys(&self) -> KeyScope {
        if self.listed_rows > 0 { KeyScope::all() } else { KeyScope::of(self.used.iter().cloned()) }
    }
}
