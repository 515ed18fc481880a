//! The methods of a [`Store`] for collections.

use bytes::Bytes;

use super::collection_call::{CollectionAnswer, CollectionCall, PAGE_ELEMENTS_MAX};
use super::collection_change::{ChangeOutcome, CollectionChange};
use super::collection_element::{CollectionElement, ElementPage, KeyDescription};
use super::error::{Cause, StoreError};
use super::options::parse_key;
use super::state::Store;
use crate::model::Key;
use crate::model::collection::CollectionKind;

/// A key can hold a *collection* instead of a value. Maps are the hashes of Redis clients. Concurrent changes of different
/// elements all stay. A collection begins with its first element and ends with its last one. [`Store::expire`] and
/// [`Store::delete`] apply to the whole of it.
///
/// Each change is atomic on one node, and has at most 10,000 elements with about 1 MiB together.
///
/// # Errors
/// `Invalid` if the key has [another type](StoreError::is_wrong_type), more than 700 bytes, or another policy than `lww`.
/// After `Unconfirmed`, a change may have been made.
impl Store {
    /// The type, the size and the deadline of any key; `None` if it does not exist.
    pub async fn describe(&self, key: impl AsRef<[u8]>) -> Result<Option<KeyDescription>, StoreError> {
        let key = parse_key(key)?;
        let head = self.ask_collection(&key, CollectionCall::Describe).await?.head;
        Ok(head.map(|head| KeyDescription::of(key, head)))
    }

    /// One page of a collection of any type. `cursor` is `None`, or the `next` of the previous page.
    pub async fn elements(
        &self,
        key: impl AsRef<[u8]>,
        cursor: Option<Bytes>,
    ) -> Result<ElementPage, StoreError> {
        let call =
            CollectionCall::Page { cursor: cursor.unwrap_or_default(), limit: PAGE_ELEMENTS_MAX as u32 };
        let CollectionAnswer { elements, next, .. } = self.ask_collection(&parse_key(key)?, call).await?;
        Ok(ElementPage { elements, next })
    }

    /// The value of a map's field.
    pub async fn map_get(
        &self,
        key: impl AsRef<[u8]>,
        field: impl Into<Bytes>,
    ) -> Result<Option<Bytes>, StoreError> {
        let found = self.find_element(parse_key(key)?, CollectionKind::Hash, field.into()).await?;
        Ok(if let Some(CollectionElement::Field(_, value)) = found { Some(value) } else { None })
    }

    /// Writes fields of a map, and returns the number of new ones. Of concurrent writes of one field, the later wins.
    pub async fn map_put(
        &self,
        key: impl AsRef<[u8]>,
        fields: impl IntoIterator<Item = (impl Into<Bytes>, impl Into<Bytes>)>,
    ) -> Result<u64, StoreError> {
        Ok(self.change_collection(&parse_key(key)?, CollectionChange::map_put(fields)).await?.added)
    }

    /// Adds to the integer in a map's field, and returns the sum on the node. The increments of all nodes add up, if the
    /// field's name has at most 256 bytes.
    pub async fn map_increment(
        &self,
        key: impl AsRef<[u8]>,
        field: impl Into<Bytes>,
        by: i64,
    ) -> Result<i64, StoreError> {
        let change = CollectionChange::map_increment(field.into(), by);
        let sum = self.change_collection(&parse_key(key)?, change).await?.sums.pop();
        sum.ok_or_else(|| StoreError::new(Cause::Internal, "an increment has no sum"))
    }

    /// Removes fields of a map, and returns the number of those that existed.
    pub async fn map_remove(
        &self,
        key: impl AsRef<[u8]>,
        fields: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<u64, StoreError> {
        let change = CollectionChange::removal(CollectionKind::Hash, fields);
        Ok(self.change_collection(&parse_key(key)?, change).await?.removed)
    }

    /// Whether a set has this member.
    pub async fn set_contains(
        &self,
        key: impl AsRef<[u8]>,
        member: impl Into<Bytes>,
    ) -> Result<bool, StoreError> {
        Ok(self.find_element(parse_key(key)?, CollectionKind::Set, member.into()).await?.is_some())
    }

    /// Adds members to a set, and returns the number of new ones.
    pub async fn set_add(
        &self,
        key: impl AsRef<[u8]>,
        members: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<u64, StoreError> {
        Ok(self.change_collection(&parse_key(key)?, CollectionChange::set_add(members)).await?.added)
    }

    /// Removes members of a set, and returns the number of those that existed. A member stays if another node has added it
    /// again meanwhile.
    pub async fn set_remove(
        &self,
        key: impl AsRef<[u8]>,
        members: impl IntoIterator<Item = impl Into<Bytes>>,
    ) -> Result<u64, StoreError> {
        let change = CollectionChange::removal(CollectionKind::Set, members);
        Ok(self.change_collection(&parse_key(key)?, change).await?.removed)
    }

    async fn find_element(
        &self,
        key: Key,
        kind: CollectionKind,
        name: Bytes,
    ) -> Result<Option<CollectionElement>, StoreError> {
        let mut answer = self.ask_collection(&key, CollectionCall::Find(name)).await?;
        if answer.head.is_some_and(|head| head.kind != Some(kind)) {
            Err(StoreError::wrong_type())
        } else {
            Ok(answer.elements.pop())
        }
    }

    pub(crate) async fn change_collection(
        &self,
        key: &Key,
        change: CollectionChange,
    ) -> Result<ChangeOutcome, StoreError> {
        change.check()?;
        Ok(self.ask_collection(key, CollectionCall::Change(change)).await?.outcome)
    }

    /// Carries out a call within the quota.
    pub(crate) async fn ask_collection(
        &self,
        key: &Key,
        call: CollectionCall,
    ) -> Result<CollectionAnswer, StoreError> {
        let _permit = self.reserve(1).await;
        Box::pin(self.call_collection(key, call)).await
    }
}
