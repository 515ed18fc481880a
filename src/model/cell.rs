//! The state of a key that was incremented, or whose deadline was changed.
//!
//! The rules for joining and changing it are in `protocol::conflict::cell`.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::amount::Amount;
use super::dot::{Dot, Origin};
use super::time::{Stamp, WallTime};

/// Everything that the writer of a version knew about its key: the last write of the whole value, and what each process
/// has done on top of it. The version itself has the resulting value and deadline.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Cell {
    /// The greatest write or delete of the whole value.
    pub(crate) base: Option<WriteRank>,
    /// Whether `base` is a value that has not expired.
    pub(crate) has_value: bool,
    /// Whether a client has set a deadline, or has asked for none, since the key last began to exist.
    pub(crate) has_lifetime: bool,
    /// Whether the key was ever incremented. If not, any later write replaces the cell.
    pub(crate) is_counted: bool,
    /// The time from which the key has existed without a break.
    pub(crate) since: WallTime,
    /// The last deadline that has passed. Increments before it do not count.
    pub(crate) ended: WallTime,
    /// The reset of a counter from before cluster level 3. Its parts that began earlier do not count.
    pub(crate) reset: Stamp,
    /// The shares of all generations below this one were replaced by `folded`.
    pub(crate) below: u32,
    /// The increments of these generations that count.
    pub(crate) folded: Option<FoldedSum>,
    /// In the order of their ids.
    pub(crate) shares: Vec<Share>,
}

/// The place of a write in the order of versions. The fields stand in the order in which they decide.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct WriteRank {
    pub stamp: Stamp,
    pub tombstone: bool,
    pub votes: u16,
    pub author_joined: Reverse<WallTime>,
    pub dot: Dot,
}

/// The sum of the shares of retired origins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct FoldedSum {
    /// The time of the last increment in it.
    pub at: WallTime,
    /// The dot of one increment in it.
    pub dot: Dot,
    pub sum: Amount,
}

/// Identifies a share. A process begins a new one if the key has none of it, and after it has lost data.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct ShareId {
    pub origin: Origin,
    pub start: ShareStart,
}

/// The first operation of a share.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) enum ShareStart {
    /// The timestamp that names a part of a counter from before cluster level 3.
    Part(Stamp),
    /// Its sequence number.
    Seq(u64),
}

/// The increments and the changes of the deadline by one process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct Share {
    pub id: ShareId,
    /// The time of the first operation.
    pub began: WallTime,
    /// The time of the last increment.
    pub at: WallTime,
    /// The sequence number of the last change of the deadline; 0 if there was none.
    pub touched: u64,
    /// All increments.
    pub added: RunningSum,
    /// Those that a write or delete has replaced.
    pub removed: RunningSum,
    /// Those that have expired. A concurrent renewal of the deadline brings them back.
    pub expired: RunningSum,
    /// Those that had reached a peer, as far as the process knew. A resync can remove these and keep the others.
    pub delivered: RunningSum,
    /// Whether a resync has removed increments. The share may be older than its process knew it, so that begins another.
    pub is_closed: bool,
}

/// The sum of the increments of a share up to a sequence number. The default is that of none.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub(crate) struct RunningSum {
    pub seq: u64,
    pub sum: Amount,
}

impl Share {
    /// A share without operations.
    pub fn new(id: ShareId, began: WallTime) -> Share {
        let none = RunningSum::default();
        Share {
            id,
            began,
            at: began,
            touched: 0,
            added: none,
            removed: none,
            expired: none,
            delivered: none,
            is_closed: false,
        }
    }

    /// The increments that no longer count.
    pub fn void(&self) -> RunningSum {
        self.removed.max(self.expired)
    }

    /// Whether an increment counts.
    pub fn is_live(&self) -> bool {
        self.added.seq > self.void().seq
    }

    /// The sum of the increments that count.
    pub fn sum(&self) -> Amount {
        self.added.sum - self.void().sum
    }
}

impl Cell {
    /// The share with this id.
    pub(crate) fn share(&self, id: ShareId) -> Option<&Share> {
        self.shares.binary_search_by_key(&id, |share| share.id).ok().map(|at| &self.shares[at])
    }

    /// The share with this id. If there is none, one begins at this time.
    pub(crate) fn share_mut(&mut self, id: ShareId, began: WallTime) -> &mut Share {
        let at = self.shares.binary_search_by_key(&id, |share| share.id).unwrap_or_else(|at| {
            self.shares.insert(at, Share::new(id, began));
            at
        });
        &mut self.shares[at]
    }

    /// Whether the cell accounts for a share without listing it.
    pub(crate) fn has_dropped(&self, id: ShareId) -> bool {
        id.origin.generation() < self.below
            || matches!(id.start, ShareStart::Part(began) if began < self.reset)
    }

    /// The sum of the increments that count; `None` if there is none.
    pub(crate) fn sum(&self) -> Option<Amount> {
        let live = self.shares.iter().filter(|share| share.is_live()).map(Share::sum);
        live.chain(self.folded.map(|folded| folded.sum)).reduce(|a, b| a + b)
    }

    /// Whether a client has changed the deadline, apart from writing the whole value.
    pub(crate) fn is_touched(&self) -> bool {
        self.shares.iter().any(|share| share.touched > 0)
    }

    /// Whether the writer of this cell knew all changes of the deadline in `other`.
    pub(crate) fn has_touches_of(&self, other: &Cell) -> bool {
        self.has_all(other, |share| [share.touched])
    }

    /// Whether `other` adds nothing to this cell. The relation is reflexive and transitive.
    pub(crate) fn includes(&self, other: &Cell) -> bool {
        if !other.is_counted && other.base < self.base {
            return true;
        }
        other.base <= self.base
            && other.is_counted <= self.is_counted
            && other.reset <= self.reset
            && other.below <= self.below
            && self.has_all(other, |share| [share.added.seq, share.removed.seq, share.touched])
    }

    /// Whether no share of `other` is ahead in one of these sequence numbers.
    fn has_all<const N: usize>(&self, other: &Cell, seqs: impl Fn(&Share) -> [u64; N]) -> bool {
        other.shares.iter().enumerate().all(|(at, theirs)| {
            // Mostly, both cells have the same shares.
            let own = self.shares.get(at).filter(|own| own.id == theirs.id).or_else(|| self.share(theirs.id));
            let has =
                seqs(theirs).into_iter().zip(own.map_or([0; N], &seqs)).all(|(theirs, own)| theirs <= own);
            has || self.has_dropped(theirs.id)
        })
    }
}
