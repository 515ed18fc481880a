//! An element as a row: its name, its value, and its ranks in the orders of its collection.

use std::borrow::Cow;

use bytes::Bytes;

use crate::model::collection::{CollectionKind, NAME_BYTES_MAX};
use crate::model::{Key, Policy, Version};
use crate::protocol::conflict::{cell, view};

/// The length of a run in a position from which inserts count. Shorter ones occur by chance.
const RUN_MIN: usize = 2;
/// Maximum number of digits that such a count adds.
const COUNTER_BYTES_MAX: usize = 7;

/// A field, a member, an item or an entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Element {
    /// The field, the member, the position or the id.
    pub name: Bytes,
    /// Empty in a set, and the score as text in a sorted set.
    pub value: Bytes,
    /// Its rank in the order in which it was found.
    pub rank: u64,
}

/// An order of elements: by rank, then by name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ElementOrder {
    /// The rank is a hash of the name below 2^53, so it serves as a cursor at any node, and for random picks.
    Scan,
    /// The rank is that of the score, or 0 in lists and streams.
    Sorted,
}

impl Element {
    /// The element in a row, and the time of its latest write or increment that counts. `None` if it was removed.
    pub fn of_row(key: &Key, versions: &[Version]) -> Option<(Element, u64)> {
        let ((_, name), shown) = (key.element()?, view::shown(Policy::default(), versions, 0)?);
        let time = cell::last_change(&shown)?;
        Some((Element::decode(name, shown.value.clone()), time))
    }

    /// Whether a marker stands in the place of an element. A delete must find it, because a renewal may bring the value back.
    pub fn is_dropped(versions: &[Version]) -> bool {
        cell::dropped_at(versions).is_some() && Element::may_be_dropped(versions)
            || cell::is_evicted_element(versions)
    }

    /// Whether a removal has to replace these versions.
    pub fn needs_tombstone(versions: &[Version]) -> bool {
        versions.iter().any(|version| !version.tombstone) || Element::is_dropped(versions)
    }

    /// Whether a marker can stand for these versions after their deadline. Increments would make its meaning depend on the time.
    pub fn may_be_dropped(versions: &[Version]) -> bool {
        versions.iter().filter_map(cell::of).all(|cell| !cell.is_counted)
    }

    /// Reverses [`stored_name`] and [`stored_value`].
    pub fn decode(name: &[u8], value: Bytes) -> Element {
        let length =
            value.first_chunk().filter(|_| name.len() > NAME_BYTES_MAX).copied().map(u32::from_be_bytes);
        match length.map(|length| 4 + length as usize).filter(|end| *end <= value.len()) {
            Some(end) => Element { name: value.slice(4..end), value: value.slice(end..), rank: 0 },
            None => Element { name: Bytes::copy_from_slice(name), value, rank: 0 },
        }
    }

    pub fn score(&self) -> f64 {
        score_of(&self.value)
    }

    /// The rank of its score, if it has one.
    pub fn score_rank(&self, kind: CollectionKind) -> Option<u64> {
        (kind == CollectionKind::SortedSet).then(|| score_rank(self.score()))
    }
}

/// The name in the key of a row.
pub(crate) fn stored_name(name: &[u8]) -> Cow<'_, [u8]> {
    match name.len() {
        ..=NAME_BYTES_MAX => name.into(),
        _ => [&name[..NAME_BYTES_MAX], blake3::hash(name).as_bytes()].concat().into(),
    }
}

/// The value of a row. It begins with a name that does not fit into the key.
pub(crate) fn stored_value(name: &[u8], value: Bytes) -> Bytes {
    match name.len() {
        ..=NAME_BYTES_MAX => value,
        length => [&(length as u32).to_be_bytes(), name, &value].concat().into(),
    }
}

/// Only an import can bring a score that is no number. It counts as 0.
pub(crate) fn score_of(text: &[u8]) -> f64 {
    str::from_utf8(text)
        .ok()
        .and_then(|text| text.parse().ok())
        .filter(|score: &f64| !score.is_nan())
        .unwrap_or(0.0)
}

/// A number with the same order as the scores. Both zeros have the same.
pub(crate) fn score_rank(score: f64) -> u64 {
    let bits = (score + 0.0).to_bits();
    if bits >> 63 == 1 { !bits } else { bits | 1 << 63 }
}

/// Short bytes that lie between two positions of a list, whatever follows them. No position ends with a zero.
///
/// Halving the gap takes a further byte for every eight inserts at one place. Such inserts show as a run of equal bytes. From then on,
/// a position only counts on from the last one, with more digits for each byte of the run.
pub(crate) fn position_between(low: &[u8], high: &[u8]) -> Vec<u8> {
    let middle = midpoint(low, high);
    let run_of = |byte: u8| middle.iter().rev().skip(1).take_while(|it| **it == byte).count();
    let counted = |from: &[u8], run: usize, step: i8| {
        let mut digits = from.to_vec();
        digits.resize(middle.len() + run.min(COUNTER_BYTES_MAX), 0);
        for digit in digits.iter_mut().rev() {
            let carries;
            (*digit, carries) = digit.overflowing_add_signed(step);
            if !carries {
                break;
            }
        }
        digits
    };
    let (rising, falling) = (run_of(u8::MAX), run_of(0));
    let position = if rising >= RUN_MIN {
        Some(counted(low, rising, 1)).filter(|it| low < &it[..] && *it < middle)
    } else if falling >= RUN_MIN {
        Some(counted(high, falling, -1)).filter(|it| middle < *it && &it[..] < high && !high.starts_with(it))
    } else {
        None
    };
    position.unwrap_or(middle)
}

fn midpoint(low: &[u8], high: &[u8]) -> Vec<u8> {
    let (mut middle, mut high) = (Vec::new(), high);
    loop {
        let least = low.get(middle.len()).copied().map_or(0, u16::from);
        let most = high.get(middle.len()).copied().map_or(256, u16::from);
        middle.push(least.midpoint(most) as u8);
        match most.saturating_sub(least) {
            0 => {}
            1 => high = &[],
            _ => return middle,
        }
    }
}
