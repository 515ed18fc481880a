//! An atomic change of one collection.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::collection_element::{CollectionElement, entry_id, pack_words};
use super::error::{Cause, StoreError};
use super::key_edit::NumberIncrement;
use super::options::invalid;
use super::transaction::{Collection, KeyTransaction};
use crate::model::collection::{CollectionKind, STREAM_MARK};
use crate::model::{Key, Lifetime, Refusal, Version};

/// Maximum number of elements in a change.
const CHANGE_ELEMENTS_MAX: usize = 10_000;
/// Maximum size of a change, in bytes. The largest element fits.
const CHANGE_BYTES_MAX: usize = Version::VALUE_BYTES_MAX + 1024;
/// Imports and restores write a collection in parts of this many elements.
const PART_ELEMENTS_MAX: usize = 1000;
/// Maximum number of entries that a node writes with one id.
const SAME_ID_MAX: u64 = 64;

/// Puts, then increments, then removals, then a new deadline. This is a wire format.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(crate) struct CollectionChange {
    pub kind: CollectionKind,
    pub existing: ExistingKey,
    /// Items and entries are appended.
    pub put: Vec<CollectionElement>,
    /// Fields of a map.
    pub add: Vec<(Bytes, i64)>,
    /// Fields or members.
    pub remove: Vec<Bytes>,
    /// Later entries of a stream get greater ids. It also keeps an empty stream alive.
    pub last_id: Option<(u64, u64)>,
    pub lifetime: Lifetime,
}

/// The effect of a change on a key that exists.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) enum ExistingKey {
    Change,
    /// The key is deleted first, whatever its type.
    Replace,
    /// The change fails like a false condition.
    Keep,
}

/// This is a wire format.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ChangeOutcome {
    /// The number of puts whose element was new.
    pub added: u64,
    pub removed: u64,
    pub sums: Vec<i64>,
}

impl CollectionChange {
    /// Changes nothing yet.
    pub fn of(kind: CollectionKind) -> CollectionChange {
        let (existing, lifetime) = (ExistingKey::Change, Lifetime::Keep);
        CollectionChange { kind, existing, put: vec![], add: vec![], remove: vec![], last_id: None, lifetime }
    }

    pub fn map_put(fields: impl IntoIterator<Item = (impl Into<Bytes>, impl Into<Bytes>)>) -> Self {
        let put = fields.into_iter().map(|(name, value)| CollectionElement::Field(name.into(), value.into()));
        CollectionChange { put: put.collect(), ..Self::of(CollectionKind::Hash) }
    }

    pub fn map_increment(field: Bytes, by: i64) -> Self {
        CollectionChange { add: vec![(field, by)], ..Self::of(CollectionKind::Hash) }
    }

    pub fn set_add(members: impl IntoIterator<Item = impl Into<Bytes>>) -> Self {
        let put = members.into_iter().map(|name| CollectionElement::Member(name.into()));
        CollectionChange { put: put.collect(), ..Self::of(CollectionKind::Set) }
    }

    pub fn removal(kind: CollectionKind, names: impl IntoIterator<Item = impl Into<Bytes>>) -> Self {
        CollectionChange { remove: names.into_iter().map(Into::into).collect(), ..Self::of(kind) }
    }

    /// Takes the first puts as a change of their own, if there are too many for one part.
    pub fn split_part(&mut self) -> Option<CollectionChange> {
        let mut bytes = 0;
        let end = self.put.iter().enumerate().position(|(number, element)| {
            bytes += element.size();
            number == PART_ELEMENTS_MAX || number > 0 && bytes > CHANGE_BYTES_MAX
        })?;
        let existing = std::mem::replace(&mut self.existing, ExistingKey::Change);
        let put = self.put.drain(..end).collect();
        Some(CollectionChange { existing, put, lifetime: self.lifetime, ..Self::of(self.kind) })
    }

    /// About its size in a message, in bytes.
    pub fn size(&self) -> usize {
        let names = self.remove.iter().chain(self.add.iter().map(|(name, _)| name));
        names.map(|name| name.len() + 32).chain(self.put.iter().map(CollectionElement::size)).sum()
    }

    pub(super) fn check(&self) -> Result<(), StoreError> {
        let is_many = self.put.len() + self.add.len() + self.remove.len() > CHANGE_ELEMENTS_MAX;
        if is_many || self.size() > CHANGE_BYTES_MAX {
            let text =
                format!("one change can have {CHANGE_ELEMENTS_MAX} elements with about 1 MiB together");
            let limit = if is_many { CHANGE_ELEMENTS_MAX } else { CHANGE_BYTES_MAX };
            return Err(StoreError::new(Cause::TooLarge(limit), text));
        }
        if let Some(other) = self.put.iter().map(CollectionElement::kind).find(|kind| *kind != self.kind) {
            return Err(invalid(format!(
                "an element has the form for a {}, not for a {}",
                other.name(),
                self.kind.name()
            )));
        }
        let unknown = match self.kind {
            kind if !self.add.is_empty() && kind != CollectionKind::Hash => "add",
            kind if !self.remove.is_empty() && kind > CollectionKind::SortedSet => "remove",
            kind if self.last_id.is_some() && kind != CollectionKind::Stream => "last_id",
            _ => return Ok(()),
        };
        Err(invalid(format!("`{unknown}` does not apply to a {}", self.kind.name())))
    }

    pub(super) fn apply(
        &self,
        transaction: &mut KeyTransaction<'_>,
        key: &Key,
    ) -> Result<ChangeOutcome, StoreError> {
        match self.existing {
            ExistingKey::Keep if transaction.exists(key)? => {
                return Err(Refusal::Condition { found: None }.into());
            }
            ExistingKey::Replace => _ = transaction.delete(key)?,
            ExistingKey::Keep | ExistingKey::Change => {}
        }
        let (mut collection, mut outcome) =
            (transaction.collection(key, self.kind)?, ChangeOutcome::default());
        for element in &self.put {
            outcome.added += u64::from(put(&mut collection, element)?);
        }
        for (name, by) in &self.add {
            let sum = collection.add(name, NumberIncrement::Integer(*by))?;
            outcome.sums.push(String::from_utf8_lossy(&sum).parse().map_err(|_| Refusal::NotInteger)?);
        }
        for name in &self.remove {
            outcome.removed += u64::from(collection.remove(name)?);
        }
        if let Some((millis, sequence)) = self.last_id
            && collection.get(STREAM_MARK)?.and_then(|mark| entry_id(&mark)) < self.last_id
        {
            collection.put(STREAM_MARK, [millis, sequence].map(u64::to_be_bytes).concat().into())?;
        }
        match self.lifetime {
            Lifetime::Keep => {}
            Lifetime::Forever => transaction.expire(key, None)?,
            Lifetime::For(ttl) => transaction.expire(key, Some(transaction.now().after(ttl)))?,
        }
        Ok(outcome)
    }
}

/// Returns whether the element is new.
fn put(collection: &mut Collection<'_, '_>, element: &CollectionElement) -> Result<bool, StoreError> {
    match element {
        CollectionElement::Field(name, value) => collection.put(name, value.clone()),
        CollectionElement::Member(name) => collection.put(name, Bytes::new()),
        CollectionElement::Scored(name, score) => collection.put_score(name, *score),
        CollectionElement::Item(value) => collection.push(false, value.clone()).map(|()| true),
        CollectionElement::Entry((millis, sequence), fields) => {
            let name = |writer: u64| Bytes::from([*millis, *sequence, writer].map(u64::to_be_bytes).concat());
            // Nodes that were apart can have given one id to several entries. A restore keeps them all.
            let mut writer = collection.writer();
            while collection.get(&name(writer))?.is_some() {
                writer = writer.wrapping_add(1);
                if writer.wrapping_sub(collection.writer()) == SAME_ID_MAX {
                    return Err(invalid(format!(
                        "{SAME_ID_MAX} entries have the id {millis}-{sequence} already"
                    )));
                }
            }
            collection.put(&name(writer), pack_words(fields.iter().flat_map(|(name, value)| [name, value])))
        }
    }
}
