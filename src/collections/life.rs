//! The deadline of a collection. Each node that changes it writes one *life row*.
//!
//! The rows that no other has replaced count, and those that overlap form one life. The last of their *boundaries* in the past is
//! the *floor*: elements from before it have expired. The next one is the deadline.
//!
//! Below cluster level 10, an eviction wrote a row whose floor lies after its end. That row has two boundaries and spans no time, so
//! it loses to any other.

use std::collections::BTreeMap;

use bytes::Bytes;
use itertools::Itertools;
use serde::{Deserialize, Serialize};

use super::entries::{below, borrowed};
use crate::model::collection::LIFE;
use crate::model::{Key, Stamp, Version, WallTime};
use crate::protocol::conflict::order;
use crate::storage::{Read, StorageError, rows};

/// The value of a life row, in the encoding of postcard.
#[derive(Serialize, Deserialize)]
struct LifeValue {
    /// The last deadline that the writer saw pass.
    floor: u64,
    until: Option<u64>,
    /// The timestamps of the rows of other nodes that the writer knew, directly or through others.
    replaces: BTreeMap<u64, Stamp>,
    /// The last time at which a client filled the collection anew after an eviction, as far as the writer knew. Unless it is 0, it
    /// follows the other fields.
    #[serde(skip)]
    began: u64,
}

impl LifeValue {
    fn decode(bytes: &[u8]) -> Option<LifeValue> {
        let (life, rest) = postcard::take_from_bytes(bytes).ok()?;
        Some(LifeValue { began: postcard::from_bytes(rest).unwrap_or(0), ..life })
    }

    fn encode(&self) -> Bytes {
        let bytes = match self.began {
            0 => postcard::to_vec(self),
            began => postcard::to_vec(&(self, began)),
        };
        bytes.expect("these are numbers").into()
    }
}

/// The life rows of one collection, by the number of their node. A removed one has no value.
#[derive(Default)]
pub(crate) struct Lives(BTreeMap<u64, (Stamp, Option<LifeValue>)>);

impl Lives {
    /// The stored rows, or the key of one that is corrupt.
    pub fn load(store: &dyn Read, owner: &Key) -> Result<Result<Lives, Key>, StorageError> {
        let mut lives = Lives::default();
        for (key, record) in
            rows::records(store, borrowed(&below(owner.row(LIFE, &[]).as_bytes())), usize::MAX, false)?
        {
            if !record.is_sound() {
                return Ok(Err(key));
            }
            lives.add(&key, record.versions());
        }
        Ok(Ok(lives))
    }

    /// Ignores rows of other kinds.
    pub fn add(&mut self, key: &Key, versions: &[Version]) {
        if let (Some([LIFE, node @ ..]), Some(version)) = (key.row_part(), order::greatest(versions))
            && let Ok(node) = node.try_into()
        {
            self.0.insert(u64::from_be_bytes(node), (version.stamp, LifeValue::decode(&version.value)));
        }
    }

    /// The floor and the deadline.
    pub fn bounds(&self, now: u64) -> (u64, Option<WallTime>) {
        bounds(&self.boundaries(), now)
    }

    /// The value of a row of `node` that replaces all of these.
    #[cfg(test)]
    pub fn successor(&self, node: u64, floor: u64, until: Option<WallTime>) -> Bytes {
        self.successor_since(0, node, floor, until)
    }

    /// Like [`Lives::successor`], for a collection that `began` anew at some time. The row renews no element that was evicted before.
    pub fn successor_since(&self, began: u64, node: u64, floor: u64, until: Option<WallTime>) -> Bytes {
        let known = self.0.iter().map(|(node, (stamp, _))| (node, stamp));
        let known =
            known.chain(self.values().flat_map(|life| &life.replaces)).filter(|(other, _)| **other != node);
        // The last timestamp of each node stays.
        let replaces = known.map(|(node, stamp)| (*node, *stamp)).sorted().collect();
        let began = self.values().map(|life| life.began).fold(began, u64::max);
        LifeValue { floor, until: until.map(|until| until.0), replaces, began }.encode()
    }

    /// Whether a client that saw an element of this time has let it live beyond `end`.
    pub fn renews(&self, written: u64, end: WallTime) -> bool {
        let outlasts = |life: &LifeValue| life.until.is_none_or(|until| until > end.0);
        self.current().any(|life| life.floor.max(life.began) <= written && outlasts(life))
    }

    /// Whether an eviction has set this boundary.
    pub fn is_evicted_at(&self, end: u64) -> bool {
        self.values().any(|life| life.until == Some(end) && end < life.floor)
    }

    /// The key of a row that has set this deadline.
    pub fn setter_of(&self, owner: &Key, end: u64) -> Option<Key> {
        let sets = |life: &LifeValue| life.until == Some(end);
        let (node, _) = self.0.iter().find(|(_, (_, life))| life.as_ref().is_some_and(sets))?;
        Some(owner.row(LIFE, &node.to_be_bytes()))
    }

    /// The keys of all rows.
    pub fn keys(&self, owner: &Key) -> Vec<Key> {
        self.0.keys().map(|node| owner.row(LIFE, &node.to_be_bytes())).collect()
    }

    pub(super) fn boundaries(&self) -> Vec<u64> {
        let current = Vec::from_iter(self.current());
        let is_inside = |end: u64| {
            current.iter().any(|life| life.floor < end && life.until.is_none_or(|until| end < until))
        };
        let ends = current.iter().flat_map(|life| [Some(life.floor), life.until]).flatten();
        ends.filter(|end| *end > 0 && !is_inside(*end)).sorted().dedup().collect()
    }

    /// The time at which all deadlines have passed, also replaced ones. `None` without rows.
    pub(super) fn over_at(&self) -> Option<u64> {
        self.values().map(|life| life.until.unwrap_or(life.floor)).max()
    }

    pub(super) fn lowest_floor(&self) -> Option<u64> {
        self.values().map(|life| life.floor).min()
    }

    /// The rows that no other has replaced.
    fn current(&self) -> impl Iterator<Item = &LifeValue> {
        let is_current = move |node, stamp| self.values().all(|other| other.replaces.get(node) < Some(stamp));
        let current = self.0.iter().filter(move |(node, (stamp, _))| is_current(*node, stamp));
        current.filter_map(|(_, (_, life))| life.as_ref())
    }

    fn values(&self) -> impl Iterator<Item = &LifeValue> {
        self.0.values().filter_map(|(_, life)| life.as_ref())
    }
}

pub(super) fn bounds(boundaries: &[u64], now: u64) -> (u64, Option<WallTime>) {
    let (past, future) = boundaries.split_at(boundaries.partition_point(|end| *end <= now));
    (past.last().copied().unwrap_or(0), future.first().copied().map(WallTime))
}
