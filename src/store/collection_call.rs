//! The calls with which all interfaces but Redis use a collection. They are data, so that they can travel to a node that
//! holds the key.

use std::ops::Bound;
use std::time::Duration;

use bytes::{Buf, Bytes};
use serde::{Deserialize, Serialize};

use super::collection_change::{ChangeOutcome, CollectionChange, ExistingKey};
use super::collection_element::CollectionElement;
use super::error::{Cause, StoreError};
use super::state::Store;
use super::transact::TransactionOrder;
use super::transaction::{ElementNeed, ElementRange, KeyTransaction};
use crate::collections::{ElementOrder, KeyHead};
use crate::model::collection::CollectionKind;
use crate::model::{Key, WallTime};

/// Maximum number of elements on a page.
pub(crate) const PAGE_ELEMENTS_MAX: usize = 1000;
/// Maximum size of a page with several elements, in bytes.
const PAGE_BYTES_MAX: usize = 768 << 10;
/// A cursor has at most this many bytes of a name, so that it fits into a URL.
const CURSOR_NAME_BYTES_MAX: usize = 1024;

/// A read or a change of one key. This is a wire format.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) enum CollectionCall {
    /// Reads only the head, also of a plain value.
    Describe,
    /// Reads elements from a cursor on. An empty cursor stands for the beginning.
    Page {
        cursor: Bytes,
        limit: u32,
    },
    /// Reads the field or member with this name.
    Find(Bytes),
    Change(CollectionChange),
    /// Gives the key a new time to live, or none.
    Expire(Option<Duration>),
    /// Evicts the key if it still has this deadline. The outcome counts it as removed.
    Evict(WallTime),
}

/// The answer to a [`CollectionCall`]. This is a wire format.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct CollectionAnswer {
    /// The key after the call; `None` if it does not exist.
    pub head: Option<KeyHead>,
    pub elements: Vec<CollectionElement>,
    pub next: Option<Bytes>,
    pub outcome: ChangeOutcome,
}

impl Store {
    /// Carries out a call on this node: all of it, or nothing.
    pub(crate) async fn call_here(
        &self,
        key: &Key,
        call: CollectionCall,
    ) -> Result<CollectionAnswer, StoreError> {
        if !call.writes() {
            match self.view(|transaction| call.run(transaction, key)).await {
                // The turn may read a partition that snapshots may not.
                Err(error) if error.needs_keeper().is_some() => {}
                result => return result?,
            }
        }
        let bytes = if let CollectionCall::Change(change) = &call { change.size() } else { 0 };
        let key = key.clone();
        let code = move |transaction: &mut KeyTransaction<'_>| {
            call.run(transaction, &key).map_err(|error| transaction.fail(error))
        };
        self.commit(self.begin(&TransactionOrder::default(), bytes, code)).await?
    }
}

impl CollectionCall {
    /// Whether the call may change the key, so that it must not be repeated after an unknown outcome.
    pub fn writes(&self) -> bool {
        matches!(self, Self::Change(_) | Self::Expire(_) | Self::Evict(_))
    }

    fn need(&self) -> ElementNeed {
        match self {
            Self::Change(change) if change.existing == ExistingKey::Keep => ElementNeed::All,
            Self::Change(change) if change.add.is_empty() && change.remove.is_empty() => ElementNeed::None,
            Self::Change(_) | Self::Expire(_) | Self::Find(_) => ElementNeed::Named,
            _ => ElementNeed::All,
        }
    }

    fn run(&self, transaction: &mut KeyTransaction<'_>, key: &Key) -> Result<CollectionAnswer, StoreError> {
        transaction.begin_command(self.writes(), self.need());
        if let Self::Evict(deadline) = self {
            let outcome =
                ChangeOutcome { removed: transaction.evict(key, *deadline)?.into(), ..Default::default() };
            return Ok(CollectionAnswer { outcome, ..Default::default() });
        }
        let mut answer = CollectionAnswer { head: transaction.describe(key)?, ..Default::default() };
        match (self, answer.head) {
            (Self::Change(change), _) => answer.outcome = change.apply(transaction, key)?,
            (Self::Describe | Self::Evict(_), _) | (_, None) => {}
            (Self::Expire(ttl), _) => transaction.expire(key, ttl.map(|ttl| transaction.now().after(ttl)))?,
            (Self::Find(name), Some(head)) => answer.elements.extend(find(transaction, key, head, name)?),
            (Self::Page { cursor, limit }, Some(head)) => {
                let start =
                    ElementCursor::decode(head.kind.ok_or_else(StoreError::wrong_type)?, cursor.clone())?;
                (answer.elements, answer.next) = start.page(transaction, key, *limit as usize)?;
            }
        }
        if self.writes() {
            // The call may have removed the last element.
            transaction.begin_command(false, ElementNeed::None);
            answer.head = transaction.describe(key)?;
        }
        Ok(answer)
    }
}

fn find(
    transaction: &mut KeyTransaction<'_>,
    key: &Key,
    head: KeyHead,
    name: &Bytes,
) -> Result<Option<CollectionElement>, StoreError> {
    let (kind, name) = (head.kind.ok_or_else(StoreError::wrong_type)?, name.clone());
    let mut collection = transaction.collection(key, kind)?;
    Ok(match kind {
        CollectionKind::Hash => collection.get(&name)?.map(|value| CollectionElement::Field(name, value)),
        CollectionKind::Set => collection.get(&name)?.map(|_| CollectionElement::Member(name)),
        CollectionKind::SortedSet => collection.score(&name)?.map(|it| CollectionElement::Scored(name, it)),
        CollectionKind::List | CollectionKind::Stream => return Err(StoreError::wrong_type()),
    })
}

/// The first element of a page.
struct ElementCursor {
    kind: CollectionKind,
    rank: u64,
    /// The beginning of its name.
    name: Bytes,
    /// The number of elements before it that have the same rank and beginning.
    skip: u64,
}

impl ElementCursor {
    fn decode(kind: CollectionKind, mut name: Bytes) -> Result<ElementCursor, StoreError> {
        if name.is_empty() {
            return Ok(ElementCursor { kind, rank: 0, name, skip: 0 });
        }
        match (name.try_get_u8(), name.try_get_u64(), name.try_get_u32()) {
            (Ok(tag), Ok(rank), Ok(skip)) if tag == kind.tag() => {
                Ok(ElementCursor { kind, rank, name, skip: skip.into() })
            }
            _ => Err(StoreError::new(Cause::Cursor, format!("this is no cursor of a {}", kind.name()))),
        }
    }

    fn encode(&self) -> Bytes {
        let (rank, skip) = (self.rank.to_be_bytes(), (self.skip as u32).to_be_bytes());
        [&[self.kind.tag()][..], &rank, &skip, &self.name].concat().into()
    }

    fn page(
        mut self,
        transaction: &mut KeyTransaction<'_>,
        key: &Key,
        limit: usize,
    ) -> Result<(Vec<CollectionElement>, Option<Bytes>), StoreError> {
        let order = if self.kind <= CollectionKind::Set { ElementOrder::Scan } else { ElementOrder::Sorted };
        let (ranks, names) = (self.rank..=u64::MAX, (Bound::Included(self.name.clone()), Bound::Unbounded));
        let range = ElementRange { ranks, names, skip: self.skip, ..ElementRange::all(order) };
        let (mut elements, mut bytes, mut next) = (Vec::new(), 0, None);
        transaction.collection(key, self.kind)?.walk(&range, |element| {
            let name = element.name.slice(..element.name.len().min(CURSOR_NAME_BYTES_MAX));
            if (element.rank, &name) != (self.rank, &self.name) {
                (self.rank, self.name, self.skip) = (element.rank, name, 0);
            }
            let Some(element) = CollectionElement::of(self.kind, element) else { return true };
            bytes += element.size();
            if !elements.is_empty() && (elements.len() >= limit || bytes > PAGE_BYTES_MAX) {
                next = Some(self.encode());
                return false;
            }
            elements.push(element);
            self.skip += 1;
            true
        })?;
        Ok((elements, next))
    }
}
