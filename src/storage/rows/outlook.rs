//! The outlook of a chunk tells how many of its keys have expired, and names its keys with a value if these are few. It may also
//! [sum up](TombstoneSum) its tombstones.
//!
//! It is stored with the chunk's digest, and changes in the same transaction as the rows. It answers for a span of time. Outside
//! that span, or without an outlook, a reader looks at the rows. So a late survey costs time, but never a right answer.

use bytes::Bytes;

use super::cursor::Cursor;
use super::encode_dot;
use super::stamp::{decode_stamp, encode_stamp};
use crate::model::{Dot, Key, Stamp, Version};

/// As a time: never.
pub(crate) const NEVER: u64 = u64::MAX;
/// Maximum number of deadlines that an outlook knows in advance.
const UPCOMING_MAX: usize = 12;
/// The same for a chunk that is not being written. Each write stores the outlook again, so it shortens the list.
const CALM_UPCOMING_MAX: usize = u8::MAX as usize;
/// Maximum number of keys that it names, and their size.
pub(crate) const SURVIVORS_MAX: usize = 24;
const SURVIVOR_BYTES_MAX: usize = 1024;
/// An expired value of this size is worth a marker in its place.
const BULKY_BYTES_MIN: usize = 512;

/// All times are milliseconds of the hybrid clock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Outlook {
    /// `expired` counts the keys that have ended by this time.
    since: u64,
    expired: u64,
    /// The ends of all keys after that and before `horizon`, in ascending order.
    upcoming: Vec<u64>,
    pub horizon: u64,
    /// No bulky value can be dropped for a deadline before this time.
    pub bulky: u64,
    /// Keys in order, with their ends. From `dead_by` on, no other key has a value.
    survivors: Vec<(Key, u64)>,
    dead_by: u64,
    /// Whether a row has changed since the survey.
    has_changed: bool,
    /// `None` if it is not known. From format 12 on.
    pub tombstones: Option<TombstoneSum>,
}

/// The bounds of all tombstones of a chunk, apart from the rows of collections.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct TombstoneSum {
    pub latest: Stamp,
    pub least: Dot,
    pub greatest: Dot,
}

/// The part of one row in a [`TombstoneSum`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RowTombstone {
    None,
    One(TombstoneSum),
    /// The row has several versions, or a tombstone with a deadline.
    Unclear,
}

/// The times of one row.
#[derive(Debug)]
pub(crate) struct RowLife {
    /// The last deadline; `None` if there are only tombstones.
    pub end: Option<u64>,
    /// All deadlines, if there are several versions. Only their policy knows whether the key exists.
    several: Option<Vec<u64>>,
    pub is_bulky: bool,
    tombstone: RowTombstone,
}

impl RowLife {
    /// `is_apart` says that a large value was not read.
    pub fn of(versions: &[Version], is_apart: bool) -> RowLife {
        let ends =
            versions.iter().filter(|it| !it.tombstone).map(|it| it.expires_at.map_or(NEVER, |at| at.0));
        let is_bulky = is_apart || versions.iter().any(|it| it.value.len() >= BULKY_BYTES_MIN);
        let tombstone = match versions {
            [] | [Version { tombstone: false, .. }] => RowTombstone::None,
            [Version { stamp, dot, expires_at: None, .. }] => {
                RowTombstone::One(TombstoneSum { latest: *stamp, least: *dot, greatest: *dot })
            }
            _ => RowTombstone::Unclear,
        };
        RowLife {
            end: ends.clone().max(),
            several: (versions.len() > 1).then(|| ends.collect()),
            is_bulky,
            tombstone,
        }
    }

    /// The time from which no listing names the key.
    pub fn unlisted_at(&self) -> u64 {
        if self.several.is_some() { NEVER } else { self.end.unwrap_or(0) }
    }
}

impl TombstoneSum {
    /// The sum of all rows of a chunk. `None` without a tombstone, or if a row is unclear.
    pub fn of(rows: &[(Key, RowLife)]) -> Option<TombstoneSum> {
        let mut sum = None;
        for (_, life) in rows.iter().filter(|(key, _)| key.row_part().is_none()) {
            match life.tombstone {
                RowTombstone::None => {}
                RowTombstone::One(one) => sum = Some(one.join(sum.unwrap_or(one))),
                RowTombstone::Unclear => return None,
            }
        }
        sum
    }

    /// The sum after the change of a row. Only a survey can take a tombstone out.
    fn after(self, before: &RowLife, after: &RowLife) -> Option<TombstoneSum> {
        match (before.tombstone, after.tombstone) {
            (RowTombstone::None, RowTombstone::None) => Some(self),
            (RowTombstone::None, RowTombstone::One(new)) => Some(self.join(new)),
            _ => None,
        }
    }

    fn join(self, other: TombstoneSum) -> TombstoneSum {
        TombstoneSum {
            latest: self.latest.max(other.latest),
            least: self.least.min(other.least),
            greatest: self.greatest.max(other.greatest),
        }
    }

    fn decode(at: &mut Cursor<'_>) -> Option<TombstoneSum> {
        Some(TombstoneSum { latest: decode_stamp(at)?, least: at.dot()?, greatest: at.dot()? })
    }
}

impl Outlook {
    /// Surveys all rows of a chunk. Beyond the usual number of deadlines, it tries to know all up to the time `foreseen`.
    pub fn of(rows: &[(Key, RowLife)], now: u64, foreseen: u64) -> Outlook {
        let near = rows.iter().filter(|(_, life)| life.end.is_some_and(|end| now < end && end <= foreseen));
        let upcoming_max = near.count().clamp(UPCOMING_MAX, CALM_UPCOMING_MAX);
        let deadlines = rows.iter().flat_map(|(_, life)| life.several.iter().flatten().chain(&life.end));
        let since = deadlines.copied().filter(|end| *end <= now).max().unwrap_or(0);
        let listed = rows.iter().filter(|(_, life)| life.unlisted_at() > now).count();
        let dead_by = if listed * 2 <= rows.len() { 0 } else { NEVER };
        let (upcoming, survivors) = (Vec::new(), Vec::new());
        let mut new = Outlook {
            since,
            expired: 0,
            upcoming,
            horizon: NEVER,
            bulky: NEVER,
            survivors,
            dead_by,
            has_changed: false,
            tombstones: None,
        };
        rows.iter().for_each(|(key, life)| new.add(key, life, now, upcoming_max));
        new
    }

    /// The number of keys that have expired by this time, if it is known.
    pub fn expired_at(&self, now: u64) -> Option<u64> {
        (self.since..self.horizon)
            .contains(&now)
            .then(|| self.expired + self.upcoming.partition_point(|end| *end <= now) as u64)
    }

    /// All keys that may have a value at this time, if they are known.
    pub fn survivors_at(&self, now: u64) -> Option<impl DoubleEndedIterator<Item = &Key>> {
        (self.dead_by <= now)
            .then(|| self.survivors.iter().filter(move |(_, end)| *end > now).map(|(key, _)| key))
    }

    /// Whether no row has changed since the survey.
    pub fn is_calm(&self) -> bool {
        !self.has_changed
    }

    /// Whether a row has changed or expired since the survey.
    pub fn has_news(&self, now: u64) -> bool {
        self.has_changed || self.expired_at(now) != Some(self.expired)
    }

    /// Follows the change of a row.
    pub fn change(&mut self, key: &Key, before: &[Version], after: &[Version], now: u64) {
        let before = RowLife::of(before, false);
        let after = RowLife::of(after, false);
        match before.end {
            Some(end) if end <= self.since => self.expired = self.expired.saturating_sub(1),
            Some(end) => _ = self.upcoming.binary_search(&end).map(|at| self.upcoming.remove(at)),
            None => {}
        }
        self.survivors.retain(|(other, _)| other != key);
        self.add(key, &after, now, UPCOMING_MAX);
        self.tombstones = match self.tombstones {
            Some(sum) if key.row_part().is_none() => sum.after(&before, &after),
            unchanged => unchanged,
        };
        self.has_changed = true;
    }

    fn add(&mut self, key: &Key, life: &RowLife, now: u64, upcoming_max: usize) {
        match life.end {
            Some(end) if end <= self.since => self.expired += 1,
            Some(end) if end < self.horizon => {
                self.upcoming.insert(self.upcoming.partition_point(|at| *at < end), end)
            }
            _ => {}
        }
        let unknown = life
            .several
            .iter()
            .flatten()
            .filter(|end| **end > self.since)
            .chain(self.upcoming.get(upcoming_max));
        self.horizon = unknown.copied().fold(self.horizon, u64::min);
        self.upcoming.truncate(self.upcoming.partition_point(|end| *end < self.horizon));
        self.bulky = self.bulky.min(life.end.filter(|_| life.is_bulky).unwrap_or(NEVER));
        if self.dead_by == NEVER {
            return;
        }
        self.survivors
            .insert(self.survivors.partition_point(|(other, _)| other < key), (own(key), life.unlisted_at()));
        self.dead_by = self
            .survivors
            .extract_if(.., |(_, end)| *end <= now)
            .map(|(_, end)| end)
            .fold(self.dead_by, u64::max);
        let bytes: usize = self.survivors.iter().map(|(key, _)| key.as_bytes().len()).sum();
        if self.survivors.len() > SURVIVORS_MAX || bytes > SURVIVOR_BYTES_MAX {
            (self.survivors, self.dead_by) = (Vec::new(), NEVER);
        }
    }

    /// Whether all its answers are right for these rows.
    pub fn fits(&self, rows: &[(Key, RowLife)]) -> bool {
        let mut ends: Vec<u64> =
            rows.iter().filter_map(|(_, life)| life.end).filter(|end| *end < self.horizon).collect();
        ends.sort_unstable();
        let (expired, upcoming) = ends.split_at(ends.partition_point(|end| *end <= self.since));
        let is_named = |(key, life): &(Key, RowLife)| {
            life.unlisted_at() <= self.dead_by || self.survivors.contains(&(key.clone(), life.unlisted_at()))
        };
        expired.len() as u64 == self.expired
            && upcoming == self.upcoming
            && rows.iter().all(is_named)
            && (self.tombstones.is_none() || self.tombstones == TombstoneSum::of(rows))
    }

    pub(super) fn encode(&self, out: &mut Vec<u8>) {
        out.extend(
            [self.since, self.expired, self.horizon, self.bulky, self.dead_by]
                .map(u64::to_be_bytes)
                .as_flattened(),
        );
        out.extend([u8::from(self.has_changed), self.upcoming.len() as u8, self.survivors.len() as u8]);
        out.extend(self.upcoming.iter().flat_map(|end| end.to_be_bytes()));
        for (key, end) in &self.survivors {
            out.extend((key.as_bytes().len() as u16).to_be_bytes());
            out.extend(key.as_bytes());
            out.extend(end.to_be_bytes());
        }
        if let Some(TombstoneSum { latest, least, greatest }) = self.tombstones {
            encode_stamp(out, latest);
            out.extend([least, greatest].map(encode_dot).as_flattened());
        }
    }

    pub(super) fn decode(at: &mut Cursor<'_>) -> Option<Outlook> {
        let (since, expired, horizon, bulky, dead_by) =
            (at.u64()?, at.u64()?, at.u64()?, at.u64()?, at.u64()?);
        let (has_changed, deadlines, keys) = (at.u8()? == 1, at.u8()?, at.u8()?);
        let upcoming = (0..deadlines).map(|_| at.u64()).collect::<Option<_>>()?;
        let survivor = |_| {
            let length = at.u16()?.into();
            Key::try_from(Bytes::copy_from_slice(at.take(length)?)).ok().zip(at.u64())
        };
        let survivors = (0..keys).map(survivor).collect::<Option<_>>()?;
        let tombstones = if at.is_done() { None } else { Some(TombstoneSum::decode(at)?) };
        Some(Outlook {
            since,
            expired,
            upcoming,
            horizon,
            bulky,
            survivors,
            dead_by,
            has_changed,
            tombstones,
        })
    }
}

/// A key may share the buffer of its whole request, which must not stay in memory.
fn own(key: &Key) -> Key {
    Key::try_from(Bytes::copy_from_slice(key.as_bytes())).unwrap_or_else(|_| key.clone())
}
