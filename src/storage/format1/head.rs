//! The causal metadata at the head of a value in format 1. Integers are big-endian.
//!
//! ```text
//! sibling:     0xE2 | runs u16 | (origin, first, last) for each | the client's bytes
//! transaction: 0xE1 | kind u8 | offset u64 | parents u8 | (id u128, dot) for each | [origins u16 | dot for each] | the client's bytes
//! ```
//!
//! Nothing marks a value as having a head. Format 1 looks for one if the key has the policy `siblings` or `history`.

use crate::model::{
    Causality, Dot, DotSet, Edit, EditKind, Key, Origin, Parent, Policy, TransactionId, Version,
    VersionVector,
};
use crate::storage::rows::cursor::Cursor;
use crate::storage::rows::encode_dot;

const TRANSACTION: u8 = 0xE1;
const SIBLING: u8 = 0xE2;
/// Maximum number of runs of dots that a sibling replaces.
const RUNS_MAX: u16 = 160;

const FULL: u8 = 0;
const PATCH: u8 = 1;
const DELETE: u8 = 2;
/// A full write with a version vector.
const WHOLE_FULL: u8 = 3;
/// A delete with a version vector.
const WHOLE_DELETE: u8 = 4;

/// A version of format 1 in the current model.
#[derive(Debug)]
pub(crate) struct Unpacked {
    pub(crate) version: Version,
    /// Whether the value had a head that a client's bytes could also begin with.
    pub(crate) is_by_policy_alone: bool,
}

/// Moves the head of a value to the causal metadata of its version.
///
/// `policy` is the key's conflict policy, if it is known. `is_written` tells whether the data has versions of an
/// origin: a head that names such an origin is no coincidence.
///
/// # Errors
/// The version was or may have been written under a policy that the key does not have. The text says what to do.
pub(crate) fn unpack(
    key: &Key,
    version: Version,
    policy: Option<Policy>,
    is_written: impl Fn(Origin) -> bool,
) -> Result<Unpacked, String> {
    let Some((causality, len)) = read(&version) else {
        return Ok(Unpacked { version, is_by_policy_alone: false });
    };
    let (name, fits, names_write) = match &causality {
        Causality::Transaction(edit) => {
            let names_write = edit.parents.iter().any(|parent| is_written(parent.dot.origin));
            ("history", policy.is_some_and(Policy::is_history), names_write)
        }
        Causality::Replaces(dots) => {
            ("siblings", policy.is_some_and(Policy::has_causality_tokens), dots.origins().any(is_written))
        }
        Causality::None
        | Causality::Counter(_)
        | Causality::Cell(_)
        | Causality::After(_)
        | Causality::Side(_)
        | Causality::Majority(_)
        | Causality::Succeeds(_)
        | Causality::Together(_) => {
            unreachable!("format 1 has no such head")
        }
    };
    // No client can write the value of a tombstone, or one of this size.
    let is_certain = names_write || version.tombstone || version.value.len() > Version::VALUE_BYTES_MAX;
    let reads_heads = policy.is_some_and(|policy| policy.is_history() || policy.has_causality_tokens());
    if fits || is_certain && reads_heads {
        let value = version.value.slice(len..);
        return Ok(Unpacked {
            version: Version { causality, value, ..version },
            is_by_policy_alone: !is_certain,
        });
    }
    match policy {
        Some(_) if !is_certain => Ok(Unpacked { version, is_by_policy_alone: false }),
        Some(policy) => Err(format!(
            "{key} was written in format 1 under the policy `{name}`, but has the policy `{}` here; \
             set the `policies` that the data was written with",
            policy.name()
        )),
        None => Err(format!(
            "{key} may have been written in format 1 under the policy `{name}`; \
             convert the data with its `policies`, as `reknit serve` does"
        )),
    }
}

/// The head of a value and its length in bytes, if the value begins like one that a node writes.
fn read(version: &Version) -> Option<(Causality, usize)> {
    let mut at = Cursor { bytes: &version.value, at: 0 };
    let causality = match at.u8()? {
        SIBLING => Causality::Replaces(read_replaced(&mut at).filter(|dots| !dots.contains(version.dot))?),
        TRANSACTION if !version.tombstone => Causality::Transaction(Box::new(read_edit(&mut at)?)),
        _ => return None,
    };
    Some((causality, at.at))
}

fn read_replaced(at: &mut Cursor<'_>) -> Option<DotSet> {
    let count = at.u16().filter(|count| *count <= RUNS_MAX)?;
    let (mut replaced, mut runs) = (DotSet::default(), Vec::new());
    for _ in 0..count {
        let (origin, first, last) = (Origin(at.u64()?), at.u64()?, at.u64()?);
        if first == 0 || last < first || last > Dot::SEQ_MAX {
            return None;
        }
        replaced.insert_run(origin, first, last);
        runs.push((origin, first, last));
    }
    // A node writes the runs of a set: in order, and apart.
    let is_written = replaced.iter().eq(runs);
    is_written.then_some(replaced)
}

fn read_edit(at: &mut Cursor<'_>) -> Option<Edit> {
    let (number, offset) = (at.u8()?, at.u64()?);
    let kind = match number {
        FULL | WHOLE_FULL if offset == 0 => EditKind::Full,
        PATCH => EditKind::Patch { offset },
        DELETE | WHOLE_DELETE if offset == 0 => EditKind::Delete,
        _ => return None,
    };
    let count = at.u8().filter(|count| usize::from(*count) <= Edit::PARENTS_MAX)?;
    let parent = |_| Some(Parent { id: TransactionId(at.u128()?), dot: at.dot()? });
    let parents: Vec<Parent> = (0..count).map(parent).collect::<Option<_>>()?;
    let vector = if number < WHOLE_FULL { None } else { Some(read_vector(at)?) };
    let len = (at.bytes.len() - at.at) as u64;
    let fits = offset.checked_add(len).is_some_and(|end| end <= Version::VALUE_BYTES_MAX as u64);
    let is_written = fits && parents.is_sorted_by(|a, b| a < b) && (kind != EditKind::Delete || len == 0);
    is_written.then_some(Edit { kind, parents, vector })
}

fn read_vector(at: &mut Cursor<'_>) -> Option<VersionVector> {
    let count = at.u16().filter(|count| usize::from(*count) <= VersionVector::ORIGINS_MAX)?;
    let dots: Vec<Dot> = (0..count).map(|_| at.dot()).collect::<Option<_>>()?;
    dots.try_into().ok()
}

/// The id that this version has as a transaction in format 1. Converted transactions name their parents by such ids.
///
/// The conversion cannot replace them. A new id depends on all ancestors, and members hold different ones.
pub(crate) fn transaction_id(version: &Version) -> TransactionId {
    let mut hasher = blake3::Hasher::new_derive_key("reknit 2026-11 id of a transaction");
    hasher.update(&version.stamp.millis.to_be_bytes());
    hasher.update(&version.stamp.counter.to_be_bytes());
    hasher.update(&encode_dot(version.dot));
    hasher.update(&version.author_joined.0.to_be_bytes());
    hasher.update(&[u8::from(version.tombstone), u8::from(version.expires_at.is_some())]);
    hasher.update(&version.expires_at.map_or(0, |deadline| deadline.0).to_be_bytes());
    hasher.update(&(version.content_type.len() as u64).to_be_bytes());
    hasher.update(version.content_type.as_bytes());
    hasher.update(&write(&version.causality));
    hasher.update(&version.value);
    TransactionId(u128::from_be_bytes(*hasher.finalize().as_bytes().first_chunk().expect("32 bytes")))
}

/// The head that [`read`] turns into this metadata.
fn write(causality: &Causality) -> Vec<u8> {
    let mut out = Vec::new();
    match causality {
        Causality::None
        | Causality::Counter(_)
        | Causality::Cell(_)
        | Causality::After(_)
        | Causality::Side(_)
        | Causality::Majority(_)
        | Causality::Succeeds(_)
        | Causality::Together(_) => {}
        Causality::Replaces(dots) => {
            out.push(SIBLING);
            out.extend((dots.run_count() as u16).to_be_bytes());
            let numbers = dots.iter().flat_map(|(origin, first, last)| [origin.0, first, last]);
            out.extend(numbers.flat_map(u64::to_be_bytes));
        }
        Causality::Transaction(edit) => {
            let (number, offset) = match (edit.kind, &edit.vector) {
                (EditKind::Patch { offset }, _) => (PATCH, offset),
                (EditKind::Full, None) => (FULL, 0),
                (EditKind::Full, Some(_)) => (WHOLE_FULL, 0),
                (EditKind::Delete, None) => (DELETE, 0),
                (EditKind::Delete, Some(_)) => (WHOLE_DELETE, 0),
            };
            out.extend([TRANSACTION, number]);
            out.extend(offset.to_be_bytes());
            out.push(edit.parents.len() as u8);
            for parent in &edit.parents {
                out.extend(parent.id.0.to_be_bytes());
                out.extend(encode_dot(parent.dot));
            }
            if let Some(vector) = &edit.vector {
                out.extend((vector.len() as u16).to_be_bytes());
                out.extend(vector.dots().flat_map(encode_dot));
            }
        }
    }
    out
}
