//! The methods of a [`Store`] for embedding programs. Like a protocol, they only convert arguments and results.

use std::time::Duration;

use bytes::Bytes;

use super::collection_element::KeyDescription;
use super::error::{Cause, StoreError};
use super::options::{ListOptions, Mutation, ReadOptions, invalid, key_part, parse_key};
use super::read::{QuorumRead, READ_PATIENCE};
use super::requests::written;
use super::state::Store;
use super::value::{KeyValue, Tag};
use super::write::ACK_TIMEOUT;
use crate::model::steps::{AtomicStep, StepAction};
use crate::model::{Ack, Key, Lifetime, Request};

/// One page of [`Store::list`]. It can be short or empty, and still not be the last one.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Page {
    /// The values in the order of their keys. A key with concurrent values occurs once for each.
    pub values: Vec<KeyValue>,
    /// The keys that hold a collection, in order.
    pub collections: Vec<KeyDescription>,
    /// The beginnings of the keys that contain the delimiter, up to and including it.
    pub groups: Vec<Bytes>,
    /// Keys that exist, but cannot be read now. [`Store::get`] says why.
    pub unreadable: Vec<Key>,
    /// The options for the next page; `None` on the last one.
    pub next: Option<ListOptions>,
}

/// A key has 1 to 1024 bytes, no NUL, and no empty, `.` or `..` segment between slashes. One leading slash is ignored.
/// [`Key::named`](crate::Key::named) gives the key for any other name of a Redis client.
/// A value has at most 1 MiB. Each method can fail with any [`StoreErrorKind`](crate::StoreErrorKind).
impl Store {
    /// The value of a key.
    ///
    /// # Errors
    /// `Conflict` if the key has concurrent values. [`Store::get_all`] returns them. `Invalid` if it holds a collection.
    pub async fn get(&self, key: impl AsRef<[u8]>) -> Result<Option<KeyValue>, StoreError> {
        let key = parse_key(key)?;
        Ok(KeyValue::all(&key, self.read_single(&key).await?.into_iter().collect()).pop())
    }

    /// All values of a key: none, one, or several under the policy `siblings`.
    ///
    /// # Errors
    /// `Unavailable` if too few nodes answer.
    pub async fn get_all(
        &self,
        key: impl AsRef<[u8]>,
        options: ReadOptions,
    ) -> Result<Vec<KeyValue>, StoreError> {
        let key = parse_key(key)?;
        let quorum =
            options.on_majority.then_some(QuorumRead { nodes: Ack::Majority, timeout: READ_PATIENCE });
        Ok(KeyValue::all(&key, self.read(&key, quorum).await?.versions))
    }

    /// Writes a value, and returns its tag. [`Store::apply`] takes conditions and a time to live.
    ///
    /// # Errors
    /// After `Unconfirmed`, the value may have been written.
    pub async fn put(&self, key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> Result<Tag, StoreError> {
        self.write_step(Mutation::put(key, value).into_step()?, Ack::Local).await
    }

    /// Deletes a key, even if it has no value.
    ///
    /// # Errors
    /// After `Unconfirmed`, the key may have been deleted.
    pub async fn delete(&self, key: impl AsRef<[u8]>) -> Result<(), StoreError> {
        self.write_step(Mutation::delete(key).into_step()?, Ack::Local).await.map(drop)
    }

    /// Adds to the integer in a key, and returns the sum on this node. The increments of all nodes add up. A key without
    /// a value counts as 0.
    ///
    /// # Errors
    /// `Invalid` if the value is no integer, if the sum needs more than 64 bits, and under the policies `siblings` and
    /// `history`. After `Unconfirmed`, the increment may count.
    pub async fn increment(&self, key: impl AsRef<[u8]>, by: i64) -> Result<i64, StoreError> {
        let version = self.add(parse_key(key)?, by, Lifetime::Keep).await?;
        let number = std::str::from_utf8(&version.value).ok().and_then(|text| text.parse().ok());
        number.ok_or_else(|| StoreError::new(Cause::Internal, "the value of a counter is no number"))
    }

    /// Gives a value or a collection a new time to live, or none. Returns whether the key exists.
    ///
    /// This is no new value: a delete or a later write on any node beats it. Of concurrent changes, the longest life wins.
    ///
    /// # Errors
    /// `Invalid` for a time to live of more than ten years, or under the policy `history`.
    pub async fn expire(&self, key: impl AsRef<[u8]>, ttl: Option<Duration>) -> Result<bool, StoreError> {
        self.change_deadline(&parse_key(key)?, ttl.map_or(Lifetime::Forever, Lifetime::For)).await
    }

    /// Carries out all mutations or none, on one node that holds all their keys. Returns the new tag of each put.
    ///
    /// Conditions apply to that node's state before the first write. It is the same node for all near nodes that are connected, so
    /// a condition has one winner among them. Other nodes receive the writes one by one.
    ///
    /// # Errors
    /// `ConditionFailed` if a condition is false. `Invalid` for more than 1000 mutations or about 1 MiB, for two writes of
    /// one key, and if placement rules put the keys on different nodes.
    pub async fn apply(
        &self,
        mutations: impl IntoIterator<Item = Mutation>,
    ) -> Result<Vec<Option<Tag>>, StoreError> {
        let mutations: Vec<Mutation> = mutations.into_iter().collect();
        let ack =
            if mutations.iter().any(|mutation| mutation.on_majority) { Ack::Majority } else { Ack::Local };
        let mut steps = mutations.into_iter().map(Mutation::into_step).collect::<Result<Vec<_>, _>>()?;
        let are_puts: Vec<bool> =
            steps.iter().map(|step| matches!(step.action, StepAction::Put { .. })).collect();
        let tags = match steps.as_slice() {
            [AtomicStep { action: StepAction::Put { .. } | StepAction::Delete, .. }] => {
                vec![Some(self.write_step(steps.remove(0), ack).await?)]
            }
            _ if ack != Ack::Local => {
                return Err(invalid("only a single put or delete can wait for a majority".into()));
            }
            _ => self
                .atomic(steps)
                .await?
                .iter()
                .map(|outcome| outcome.written.map(|id| Tag(id.uuid)))
                .collect(),
        };
        Ok(tags.into_iter().zip(are_puts).map(|(tag, is_put)| tag.filter(|_| is_put)).collect())
    }

    /// Carries out a put or a delete.
    async fn write_step(
        &self,
        AtomicStep { key, condition, action }: AtomicStep,
        ack: Ack,
    ) -> Result<Tag, StoreError> {
        let (condition, timeout) = (condition.into(), ACK_TIMEOUT);
        let request = match action {
            StepAction::Put { value, content_type, ttl } => {
                Request::Put { key, value, content_type, ttl, condition, ack, timeout }
            }
            _ => Request::Delete { key, condition, ack, timeout },
        };
        Ok(Tag(written(self.write_for_client(request, timeout).await?)?.0.uuid))
    }

    /// One page of keys and values, with at most about 4 MiB.
    ///
    /// # Errors
    /// `Unavailable` if the page could lack keys, because this node is still copying data or no node with them answers.
    pub async fn list(&self, ListOptions(query): ListOptions) -> Result<Page, StoreError> {
        let scanned = self.list_page(query.clone()).await?;
        let next =
            scanned.next.map(|(last, _)| ListOptions(super::list::ListQuery { after: Some(last), ..query }));
        let groups = scanned.found.groups.into_iter().map(Bytes::from).collect();
        let collections =
            scanned.found.collections.into_iter().map(|(key, head)| KeyDescription::of(key, head)).collect();
        let mut page = Page { values: Vec::new(), collections, groups, unreadable: Vec::new(), next };
        for (key, versions) in scanned.found.items {
            match versions {
                Ok(versions) => page.values.extend(KeyValue::all(&key, versions)),
                Err(_) => page.unreadable.push(key),
            }
        }
        Ok(page)
    }

    /// Deletes all keys that start with `prefix`, in steps of 1024, and returns their number. Once begun, it goes on
    /// even if the future is dropped.
    ///
    /// # Errors
    /// After `Unconfirmed`, some keys may have been deleted. Repeating the call deletes the others.
    pub async fn delete_prefix(&self, prefix: impl AsRef<[u8]>) -> Result<u64, StoreError> {
        let prefix = key_part(&prefix).to_vec();
        self.delete_all(&prefix).await
    }
}
