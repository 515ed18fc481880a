//! Cells: the facts that a process needs to continue its shares, and the changes that no client asks for.

use rand::Rng;

use super::{Change, Replica};
use crate::model::{Dot, DotSet, Entry, Key, Lifetime, Now, Stamp, Version, WallTime};
use crate::protocol::conflict::cell::stale::{self, CellPart};
use crate::protocol::conflict::cell::{self, CellWriter};
use crate::protocol::conflict::key_state::KeyState;
use crate::protocol::conflict::{siblings, view};
use crate::storage::{Storage, StorageError, rows};

/// The fields of a [`CellWriter`] that last from one write to the next.
#[derive(Debug, Default)]
pub(super) struct OwnWrites {
    lost: u64,
    delivered: u64,
    settled: u32,
}

impl OwnWrites {
    pub(super) fn writer(&self, stamp: Stamp, dot: Dot, author_joined: WallTime) -> CellWriter {
        CellWriter {
            stamp,
            dot,
            author_joined,
            lost: self.lost,
            delivered: self.delivered,
            settled: self.settled,
        }
    }

    pub(super) fn begin_origin(&mut self) {
        (self.lost, self.delivered) = (0, 0);
    }
}

impl Replica {
    /// The dot of the last write of this process.
    pub(crate) fn last_write(&self) -> Option<Dot> {
        self.author.origin.map(|origin| Dot { origin, seq: self.author.issued })
    }

    /// The state on which a client's change builds its cell.
    pub(super) fn state_for_cell<'a>(
        &'a self,
        now: Now,
        key: &Key,
        versions: &'a [Version],
        change: &Change,
    ) -> KeyState<'a> {
        let clock = self.clock.for_writes(now);
        if !clock.is_ahead() || !change.needs_old_value() {
            return self.key_state(now, versions);
        }
        let state = self.state_for_write(now, versions);
        let element = key.element().and_then(|_| view::shown(self.policy(key), versions, 0));
        match element.and_then(|shown| cell::last_change(&shown)).filter(|time| clock.is_of_peers(*time)) {
            // The time of this clock would lift the whole sum over the deadline of its collection.
            Some(time) => KeyState { millis: clock.peers.max(time), ..state },
            None => state,
        }
    }

    /// A new version that keeps a key expired, as it was at time `reached`. It has the timestamp of the old value.
    pub(crate) fn expired_at(
        &mut self,
        reached: WallTime,
        rng: &mut impl Rng,
        key: &Key,
        versions: &[Version],
        author_joined: WallTime,
    ) -> Entry {
        let dot = self.next_dot(rng);
        let state = KeyState { millis: reached.0, ..self.key_state(Now::default(), versions) };
        let version = match self.policy(key) {
            policy if policy.has_causality_tokens() => siblings::marker(
                state,
                Change::Tombstone.into_version(reached, Stamp::default(), dot, author_joined),
            ),
            policy => cell::marker(policy, versions, reached, dot, author_joined),
        };
        Entry { key: key.clone(), version }
    }

    /// Writes a tombstone into a row that never has a value. It has no time: one from a clock that is ahead would stay until then.
    pub(crate) fn write_probe(
        &mut self,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        key: &Key,
        author_joined: WallTime,
    ) -> Result<Entry, StorageError> {
        let record = rows::record(store, key)?;
        let record = self.saved(store, key, &record)?;
        let stamp = record.versions().iter().map(|old| old.stamp).max().unwrap_or_default().next();
        let version = Change::Tombstone.into_version(WallTime(0), stamp, self.next_dot(rng), author_joined);
        self.replace_row(store, Entry { key: key.clone(), version }, record.versions())
    }

    /// A new version that renews the element in these versions, and so beats its markers.
    pub(crate) fn renewed(
        &mut self,
        now: Now,
        rng: &mut impl Rng,
        key: &Key,
        versions: &[Version],
        author_joined: WallTime,
    ) -> Entry {
        let dot = self.next_dot(rng);
        let (writer, state) =
            (self.own_writes.writer(Stamp::at(now.wall), dot, author_joined), self.key_state(now, versions));
        let version = cell::write(self.policy(key), state, writer, Change::Expire(Lifetime::Forever));
        Entry { key: key.clone(), version }
    }

    /// The tombstone that would have removed the `former` versions of an element.
    pub(crate) fn late_tombstone(
        &self,
        now: Now,
        dot: Dot,
        key: &Key,
        former: &[Version],
        author_joined: WallTime,
    ) -> Version {
        let (policy, stamp) =
            (self.policy(key), former.iter().map(|old| old.stamp).max().unwrap_or_default());
        if cell::is_written(policy, former, &Change::Tombstone) {
            let writer = self.own_writes.writer(stamp, dot, author_joined);
            return cell::write(policy, self.key_state(now, former), writer, Change::Tombstone);
        }
        Change::Tombstone.into_version(WallTime(self.clock.read_millis(now)), stamp, dot, author_joined)
    }

    /// Removes a part of a key's value that other nodes have deleted. Returns whether it still counted.
    pub(crate) fn remove_part(
        &mut self,
        now: Now,
        store: &mut impl Storage,
        rng: &mut impl Rng,
        (key, part): &(Key, CellPart),
        author_joined: WallTime,
    ) -> Result<bool, StorageError> {
        let record = rows::record(store, key)?;
        let millis = WallTime(self.clock.for_writes(now).millis_for(record.versions()));
        let Some(rest) = stale::without(self.policy(key), record.versions(), millis, *part) else {
            return Ok(false);
        };
        let version = Version { dot: self.next_dot(rng), author_joined, ..rest };
        self.replace_row(store, Entry { key: key.clone(), version }, record.versions())?;
        Ok(true)
    }

    /// Notes that a version was lost. This process then begins new shares of all cells, and new parts of all counters.
    pub(super) fn note_loss(&mut self) {
        self.author.parts_since = self.clock.high_water();
        self.own_writes.lost = self.author.issued;
    }

    /// Notes that this node has every version whose writer lacked an operation of a retired origin.
    pub(crate) fn note_settled(&mut self) {
        self.own_writes.settled = self.dots.seen.retired().below;
    }

    /// Notes that a peer has these dots.
    pub(crate) fn note_delivered(&mut self, dots: &DotSet) {
        let last = self.author.origin.map_or(0, |origin| dots.last(origin));
        self.own_writes.delivered = self.own_writes.delivered.max(last.min(self.author.issued));
    }
}
