//! The rows of one collection, read a second time from docs/design/collections.md.

use std::collections::BTreeMap;

use bytes::Bytes;
use reknit::internals::model::{Causality, Key, Policy, Stamp, Version};
use reknit::internals::protocol::conflict::view;
use serde_json::Value;

use crate::check::Dump;
use crate::check::cells::LONG;
use crate::check::dump::{is_probe, tag};

pub(super) const LIFE: u8 = b'd';
const NEVER: u64 = u64::MAX;

/// One change of the deadline.
#[derive(Clone, Debug)]
pub(super) struct ModelLife {
    writer: u64,
    stamp: Stamp,
    pub floor: u64,
    until: u64,
    replaces: BTreeMap<u64, Stamp>,
    /// The last time at which a client began the collection anew, as far as the writer knew.
    began: u64,
}

/// The reason why the rows of a disk will still change.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Leftover {
    /// The sweep or the collector has to remove this row.
    Garbage(Key),
    /// A deadline is near.
    Deadline,
}

/// The value of a row, and the time of its latest write or increment that counts.
pub(super) fn value_of(row: &[Version]) -> Option<(Bytes, u64)> {
    let shown = view::shown(Policy::Lww, row, 0)?;
    let Causality::Cell(cell) = &shown.causality else {
        return Some((shown.value.clone(), shown.stamp.millis));
    };
    let cell = fields_of(cell);
    let shares = cell["shares"].as_array().into_iter().flatten();
    let live = shares.filter(|share| share["added"]["seq"].as_u64() > share["removed"]["seq"].as_u64());
    let written = (cell["has_value"] == true).then(|| &cell["base"]["stamp"]["millis"]);
    let times = live.chain([&cell["folded"]]).map(|sum| &sum["at"]).chain(written);
    Some((shown.value.clone(), times.filter_map(Value::as_u64).max().expect("a value has a cause")))
}

/// The fields of a cell are private, but its encoding is fixed.
pub(crate) fn fields_of(cell: &reknit::internals::model::Cell) -> Value {
    serde_json::to_string(cell).and_then(|text| serde_json::from_str(&text)).expect("a cell is data")
}

/// The time at which an element of this time ends, by the rows of its collection.
pub(crate) fn element_end(rows: &BTreeMap<Key, Vec<Version>>, written: u64) -> u64 {
    bounds(&lives(rows), written).1.unwrap_or(NEVER)
}

/// Whether this is the life row of an eviction.
pub(crate) fn is_eviction(key: &Key, version: &Version) -> bool {
    evicted_until(key, version).is_some()
}

/// The time before which the life row of an eviction ends all elements.
pub(crate) fn evicted_until(key: &Key, version: &Version) -> Option<u64> {
    ModelLife::of(key, version).filter(|life| life.until < life.floor).map(|life| life.until)
}

/// Whether this is a life row with this deadline.
pub(crate) fn names_deadline(key: &Key, version: &Version, deadline: u64) -> bool {
    ModelLife::of(key, version).is_some_and(|life| life.until == deadline)
}

/// Whether a client has kept an element of this time beyond `end`. One that has begun a new collection has not.
pub(crate) fn is_renewed_past(rows: &BTreeMap<Key, Vec<Version>>, written: u64, end: u64) -> bool {
    let lives = lives(rows);
    let mut current = lives.iter().filter(|life| !lives.iter().any(|other| other.has_seen(life)));
    current.any(|life| life.floor.max(life.began) <= written && life.until > end)
}

impl ModelLife {
    /// `None` for a tombstone, and for other rows.
    pub fn of(key: &Key, version: &Version) -> Option<ModelLife> {
        let writer = u64::from_be_bytes(*key.as_bytes().last_chunk().filter(|_| tag(key) == Some(LIFE))?);
        let varint = |bytes: &[u8]| bytes.iter().rfold(0, |high, byte| high << 7 | u64::from(byte & 127));
        let numbers: Vec<u64> = version.value.split_inclusive(|byte| *byte < 128).map(varint).collect();
        let (floor, until, replaces) = match &numbers[..] {
            [floor, 0, _, replaces @ ..] => (*floor, NEVER, replaces),
            [floor, 1, until, _, replaces @ ..] => (*floor, *until, replaces),
            _ => return None,
        };
        let (replaces, rest) = replaces.as_chunks::<3>();
        let began = rest.first().copied().unwrap_or(0);
        let replaces = replaces.iter().map(|it| (it[0], Stamp { millis: it[1], counter: it[2] as u16 }));
        Some(ModelLife { writer, stamp: version.stamp, floor, until, replaces: replaces.collect(), began })
    }

    /// The last time that it names.
    pub fn end(&self) -> u64 {
        if self.until == NEVER { self.floor } else { self.until }
    }

    fn has_seen(&self, other: &ModelLife) -> bool {
        self.writer == other.writer && self.stamp > other.stamp
            || self.replaces.get(&other.writer) >= Some(&other.stamp)
    }
}

pub(super) fn lives<'a>(rows: impl IntoIterator<Item = (&'a Key, &'a Vec<Version>)>) -> Vec<ModelLife> {
    rows.into_iter().filter_map(|(key, row)| ModelLife::of(key, row.last()?)).collect()
}

/// The floor and the deadline. The changes that no other has seen count, and those that overlap form one life.
pub(super) fn bounds(lives: &[ModelLife], now: u64) -> (u64, Option<u64>) {
    let current = lives.iter().filter(|life| !lives.iter().any(|other| other.has_seen(life)));
    // An eviction names two boundaries, and no time between them.
    let spans_of = |&ModelLife { floor, until, .. }| {
        if until < floor { vec![[until; 2], [floor; 2]] } else { vec![[floor, until]] }
    };
    let mut spans: Vec<_> = current.flat_map(spans_of).collect();
    spans.sort_unstable();
    let mut ends: Vec<u64> = Vec::new();
    for [floor, until] in spans {
        match ends.last_mut() {
            Some(last) if floor < *last => *last = until.max(*last),
            _ => ends.extend([floor, until]),
        }
    }
    let floor = ends.iter().copied().rfind(|end| *end <= now).unwrap_or(0);
    (floor, ends.into_iter().find(|end| (now + 1..NEVER).contains(end)))
}

/// NO-ROWS: in the end, a disk has only live elements, their deadlines, and deadlines that lie far ahead.
pub(crate) fn leftover(disk: &Dump, now: u64) -> Option<Leftover> {
    let (disk, soon) = (disk.with_partitions(), now + LONG.as_millis() as u64);
    let rows: Vec<_> = disk.iter().filter(|(key, _)| key.owner().is_some()).collect();
    let of_owner = |rows: &[(&Key, &Vec<Version>)]| {
        let lives = lives(rows.iter().copied());
        if lives.iter().any(|life| (now + 1..soon).contains(&life.end())) {
            return Some(Leftover::Deadline);
        }
        let is_over =
            rows.iter().all(|(key, _)| key.element().is_none()) && lives.iter().all(|life| life.end() <= now);
        let floor = bounds(&lives, now).0;
        let is_garbage = |(key, row): &&(&Key, &Vec<Version>)| {
            // The collector keeps a client's timestamp from a wrong clock until that time has come.
            let is_ahead = !is_probe(key) && row.iter().all(|it| it.tombstone && it.stamp.millis >= soon);
            !is_ahead
                && (is_over || value_of(row).is_none_or(|(_, time)| key.element().is_some() && time < floor))
        };
        rows.iter().find(is_garbage).map(|(key, _)| Leftover::Garbage((*key).clone()))
    };
    rows.chunk_by(|one, next| one.0.owner() == next.0.owner()).filter_map(of_owner).max()
}
