//! The encoding of causal metadata. In a record, it stands between the header of a version and its media type.
//!
//! ```text
//! replaces:    1 | runs u32 | (origin u64, first u64, last u64) for each run
//! succeeds:    9 | stamp | as replaces
//! counter:     3 | reset | deadline | retired sum | parts u32 | (origin u64, began, seq u64, sum i64) for each
//! cell:        4 | see `cell`
//! after:       5 | writes u32 | (partition u64, dot) for each
//! side note:   6 | member u64 | had dot | lacked dot
//! together:    8 | as a side note
//! majority:    7 | stamp | as a transaction
//! transaction: 2 | kind u8 | offset u64 | parents u32 | (id u128, dot) for each | [origins u32 | (dot) for each]
//! ```
//!
//! The origins are the version vector of a full write or delete; a flag in the kind says whether there is
//! one.

use std::collections::BTreeMap;

use super::cursor::Cursor;
use super::stamp::{decode_stamp, encode_stamp};
use super::{cell, count, encode_dot};
use crate::model::{
    Causality, Counter, Deadline, Dot, DotSet, Edit, EditKind, Origin, Parent, Part, PartId, PartitionId,
    RetiredSum, SideNote, Succession, TransactionId, VersionVector, WallTime,
};

const REPLACES: u8 = 1;
const TRANSACTION: u8 = 2;
const COUNTER: u8 = 3;
const CELL: u8 = 4;
const AFTER: u8 = 5;
const SIDE: u8 = 6;
const MAJORITY: u8 = 7;
const TOGETHER: u8 = 8;
const SUCCEEDS: u8 = 9;

const FULL: u8 = 0;
const PATCH: u8 = 1;
const DELETE: u8 = 2;
const FLAG_VECTOR: u8 = 0x80;

/// Appends the bytes of `causality` to `out`; nothing for [`Causality::None`].
pub fn encode_causality(out: &mut Vec<u8>, causality: &Causality) {
    match causality {
        Causality::None => {}
        Causality::Replaces(dots) => {
            out.push(REPLACES);
            encode_dots(out, dots);
        }
        Causality::Succeeds(succession) => {
            out.push(SUCCEEDS);
            encode_stamp(out, succession.plain_until);
            encode_dots(out, &succession.dots);
        }
        Causality::Transaction(edit) => {
            out.push(TRANSACTION);
            encode_edit(out, edit);
        }
        Causality::Counter(counter) => {
            out.push(COUNTER);
            encode_counter(out, counter);
        }
        Causality::Cell(state) => {
            out.push(CELL);
            cell::encode(out, state);
        }
        Causality::After(writes) => {
            out.push(AFTER);
            out.extend_from_slice(&count(writes.len()));
            for (partition, dot) in writes {
                out.extend_from_slice(&partition.0.to_be_bytes());
                out.extend_from_slice(&encode_dot(*dot));
            }
        }
        Causality::Side(note) => encode_note(out, SIDE, note),
        Causality::Together(note) => encode_note(out, TOGETHER, note),
        Causality::Majority(marked) => {
            out.push(MAJORITY);
            encode_stamp(out, marked.latest);
            encode_edit(out, &marked.edit);
        }
    }
}

/// Like [`encode_causality`], but leaves out the mark of a majority edit.
pub(crate) fn encode_unmarked(out: &mut Vec<u8>, causality: &Causality) {
    match causality.edit() {
        Some(edit) => {
            out.push(TRANSACTION);
            encode_edit(out, edit);
        }
        None => encode_causality(out, causality),
    }
}

fn encode_note(out: &mut Vec<u8>, kind: u8, note: &SideNote) {
    out.push(kind);
    out.extend_from_slice(&note.member.to_be_bytes());
    out.extend_from_slice(&encode_dot(note.had));
    out.extend_from_slice(&encode_dot(note.lacked));
}

fn decode_note(at: &mut Cursor<'_>) -> Option<Box<SideNote>> {
    Some(Box::new(SideNote { member: at.u64()?, had: at.dot()?, lacked: at.dot()? }))
}

/// Decodes the output of [`encode_causality`]. `bytes` must contain nothing else.
pub fn decode_causality(bytes: &[u8]) -> Option<Causality> {
    let mut at = Cursor { bytes, at: 0 };
    let causality = if bytes.is_empty() { Causality::None } else { read_causality(&mut at)? };
    at.is_done().then_some(causality)
}

/// Whether this release knows the kind of metadata that begins with this byte.
pub(super) fn is_known(kind: u8) -> bool {
    [REPLACES, TRANSACTION, COUNTER, CELL, AFTER, SIDE, MAJORITY, TOGETHER, SUCCEEDS].contains(&kind)
}

/// Reads metadata that is not [`Causality::None`].
pub(super) fn read_causality(at: &mut Cursor<'_>) -> Option<Causality> {
    match at.u8()? {
        REPLACES => decode_dots(at).map(Causality::Replaces),
        SUCCEEDS => {
            let plain_until = decode_stamp(at)?;
            Some(Causality::Succeeds(Box::new(Succession { dots: decode_dots(at)?, plain_until })))
        }
        TRANSACTION => decode_edit(at).map(|edit| Causality::Transaction(Box::new(edit))),
        COUNTER => decode_counter(at).map(|counter| Causality::Counter(Box::new(counter))),
        CELL => cell::decode(at).map(|state| Causality::Cell(Box::new(state))),
        AFTER => {
            let writes = (0..at.u32()?).map(|_| Some((PartitionId(at.u64()?), at.dot()?)));
            writes.collect::<Option<_>>().map(Causality::After)
        }
        SIDE => decode_note(at).map(Causality::Side),
        TOGETHER => decode_note(at).map(Causality::Together),
        MAJORITY => {
            let latest = decode_stamp(at)?;
            Some(Causality::of_edit(decode_edit(at)?, Some(latest)))
        }
        _ => None,
    }
}

fn encode_counter(out: &mut Vec<u8>, counter: &Counter) {
    let Counter { reset, deadline, retired, parts } = counter;
    encode_stamp(out, *reset);
    encode_stamp(out, deadline.set);
    out.push(u8::from(deadline.at.is_some()));
    out.extend_from_slice(&deadline.at.unwrap_or_default().0.to_be_bytes());
    out.extend_from_slice(&retired.below.to_be_bytes());
    encode_stamp(out, retired.began);
    out.extend_from_slice(&retired.sum.to_be_bytes());
    out.extend_from_slice(&count(parts.len()));
    for (id, part) in parts {
        out.extend_from_slice(&id.origin.0.to_be_bytes());
        encode_stamp(out, id.began);
        out.extend_from_slice(&part.seq.to_be_bytes());
        out.extend_from_slice(&part.sum.to_be_bytes());
    }
}

fn decode_counter(at: &mut Cursor<'_>) -> Option<Counter> {
    let (reset, set) = (decode_stamp(at)?, decode_stamp(at)?);
    let deadline = match (at.u8()?, at.u64()?) {
        (0, 0) => None,
        (1, millis) => Some(WallTime(millis)),
        _ => return None,
    };
    let retired = RetiredSum { below: at.u32()?, began: decode_stamp(at)?, sum: at.u64()?.cast_signed() };
    let (mut parts, count) = (BTreeMap::new(), at.u32()?);
    for _ in 0..count {
        let id = PartId { origin: Origin(at.u64()?), began: decode_stamp(at)? };
        // Accept only the bytes that `encode_counter` writes, so that equal states have equal bytes.
        if parts.last_key_value().is_some_and(|(last, _)| *last >= id) {
            return None;
        }
        parts.insert(id, Part { seq: at.u64()?, sum: at.u64()?.cast_signed() });
    }
    Some(Counter { reset, deadline: Deadline { set, at: deadline }, retired, parts })
}

fn encode_dots(out: &mut Vec<u8>, dots: &DotSet) {
    out.extend_from_slice(&count(dots.run_count()));
    for (origin, first, last) in dots.iter() {
        for number in [origin.0, first, last] {
            out.extend_from_slice(&number.to_be_bytes());
        }
    }
}

fn encode_edit(out: &mut Vec<u8>, edit: &Edit) {
    let (kind, offset) = match edit.kind {
        EditKind::Full => (FULL, 0),
        EditKind::Patch { offset } => (PATCH, offset),
        EditKind::Delete => (DELETE, 0),
    };
    out.push(if edit.vector.is_some() { kind | FLAG_VECTOR } else { kind });
    out.extend_from_slice(&offset.to_be_bytes());
    out.extend_from_slice(&count(edit.parents.len()));
    for parent in &edit.parents {
        out.extend_from_slice(&parent.id.0.to_be_bytes());
        out.extend_from_slice(&encode_dot(parent.dot));
    }
    if let Some(vector) = &edit.vector {
        out.extend_from_slice(&count(vector.len()));
        vector.dots().for_each(|dot| out.extend_from_slice(&encode_dot(dot)));
    }
}

fn decode_dots(at: &mut Cursor<'_>) -> Option<DotSet> {
    let mut dots = DotSet::default();
    let mut runs = Vec::new();
    for _ in 0..at.u32()? {
        let (origin, first, last) = (Origin(at.u64()?), at.u64()?, at.u64()?);
        if first == 0 || last < first || last > Dot::SEQ_MAX {
            return None;
        }
        dots.insert_run(origin, first, last);
        runs.push((origin, first, last));
    }
    // Accept only the bytes that `encode_dots` writes, so that equal sets have equal bytes.
    dots.iter().eq(runs).then_some(dots)
}

fn decode_edit(at: &mut Cursor<'_>) -> Option<Edit> {
    let (number, offset) = (at.u8()?, at.u64()?);
    let kind = match number & !FLAG_VECTOR {
        FULL if offset == 0 => EditKind::Full,
        PATCH => EditKind::Patch { offset },
        DELETE if offset == 0 => EditKind::Delete,
        _ => return None,
    };
    let mut parents = Vec::new();
    for _ in 0..at.u32()? {
        parents.push(Parent { id: TransactionId(at.u128()?), dot: at.dot()? });
    }
    let vector = if number & FLAG_VECTOR == 0 { None } else { Some(decode_vector(at)?) };
    Some(Edit { kind, parents, vector })
}

fn decode_vector(at: &mut Cursor<'_>) -> Option<VersionVector> {
    let mut dots = Vec::new();
    for _ in 0..at.u32()? {
        dots.push(at.dot()?);
    }
    VersionVector::try_from(dots).ok()
}
