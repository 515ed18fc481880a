//! Tells whether a key changes, also if another node holds it. A mark is valid only on the node that made it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::error::StoreError;
use super::remote_call::{Holder, RemoteCall};
use super::state::Store;
use super::transact::TransactionOrder;
use super::transaction::{KeyMark, KeyTransaction};
use crate::model::collection::CollectionKind;
use crate::model::keeper::KeeperRequest;
use crate::model::{Key, Reply, Request};

/// A mark, and the node that made it.
pub(crate) type HeldMark = (Holder, KeyMark);

impl Store {
    /// The mark of a key on this node, or else on one that holds it.
    pub(crate) async fn held_mark(&self, key: &Key) -> Result<HeldMark, StoreError> {
        match self.mark(key).await {
            Err(error) if error.needs_keeper().is_some() => {
                let (holder, mut marks): (_, Vec<KeyMark>) =
                    self.call_holder(key, false, |_| RemoteCall::Mark(vec![key.clone()])).await?;
                Ok((holder, marks.pop().ok_or(error)?))
            }
            mark => Ok((None, mark?)),
        }
    }

    /// The marks as a transaction on another holder needs them. `None` if a key has changed.
    ///
    /// The new marks are made first. Their answer brings the earlier writes of that node, so the old marks reveal these.
    pub(crate) async fn move_marks(
        &self,
        marks: &BTreeMap<Key, HeldMark>,
        to: &Holder,
    ) -> Result<Option<BTreeMap<Key, HeldMark>>, StoreError> {
        let makers: BTreeSet<&Holder> = marks.values().map(|(maker, _)| maker).collect();
        let mut moved = BTreeMap::new();
        for maker in makers {
            let own = marks.iter().filter(|(_, mark)| mark.0 == *maker);
            let mut own: Vec<(Key, KeyMark)> = own.map(|(key, mark)| (key.clone(), mark.1.clone())).collect();
            if maker != to {
                let keys: Vec<Key> = own.iter().map(|(key, _)| key.clone()).collect();
                let new: Vec<KeyMark> = self.call_at(to, RemoteCall::Mark(keys.clone())).await?;
                // A key may have changed if the maker of its mark cannot tell.
                if !self.call_at(maker, RemoteCall::Check(own)).await.unwrap_or(false) {
                    return Ok(None);
                }
                own = keys.into_iter().zip(new).collect();
            }
            moved.extend(own.into_iter().map(|(key, mark)| (key, (None, mark))));
        }
        Ok(Some(moved))
    }

    pub(super) async fn marks_here(&self, keys: Vec<Key>) -> Result<Vec<KeyMark>, StoreError> {
        self.read_in_turn(move |transaction| keys.iter().map(|key| transaction.watch(key)).collect()).await
    }

    pub(super) async fn are_unchanged(&self, marks: Vec<(Key, KeyMark)>) -> Result<bool, StoreError> {
        self.read_in_turn(move |transaction| {
            marks.iter().try_fold(true, |all, (key, mark)| Ok(all && transaction.is_unchanged(key, mark)?))
        })
        .await
    }

    async fn read_in_turn<T: Send + 'static>(
        &self,
        code: impl Fn(&mut KeyTransaction<'_>) -> Result<T, StoreError> + Send + Sync + 'static,
    ) -> Result<T, StoreError> {
        let code = move |transaction: &mut KeyTransaction<'_>| {
            transaction.pass_holds(None);
            code(transaction)
        };
        self.commit(self.begin(&TransactionOrder::default(), 0, code)).await?
    }

    /// Like [`Store::look_here`], on this node or else on one that holds the key.
    pub(crate) async fn look(
        &self,
        key: &Key,
        known: Option<&HeldMark>,
    ) -> Result<(HeldMark, Option<CollectionKind>), StoreError> {
        let known_at = |holder: &Holder| known.filter(|mark| mark.0 == *holder).map(|mark| mark.1.clone());
        let (holder, (mark, kind)) = match self.look_here(key, known_at(&None)).await {
            Err(error) if error.is_declined() => {
                self.call_holder(key, false, |holder| RemoteCall::Look(key.clone(), known_at(holder))).await?
            }
            found => (None, found?),
        };
        Ok(((holder, mark), kind))
    }

    /// The mark of a key and the type of its collection. A known mark is returned only once the key may have changed.
    pub(super) async fn look_here(
        &self,
        key: &Key,
        known: Option<KeyMark>,
    ) -> Result<(KeyMark, Option<CollectionKind>), StoreError> {
        let (permit, key) = (self.reserve(2).await, key.clone());
        // The node takes both requests in order, so no change falls between them.
        let mut changed = self.send(Request::Keeper(KeeperRequest::Await(key.clone())))?;
        let code = move |transaction: &mut KeyTransaction<'_>| {
            Ok((transaction.mark(&key)?, transaction.outline(&key)?.and_then(|head| head.kind)))
        };
        let (mark, kind) = self.read_in_turn(code).await?;
        drop(permit);
        match changed.try_take().transpose()? {
            Some(Reply::Refused(refusal)) => return Err(refusal.into()),
            None if known.as_ref() == Some(&mark) => drop(self.finish(changed, Duration::ZERO).await?),
            _ => {}
        }
        Ok((mark, kind))
    }
}
