//! The change feed behind `/changes`. It returns the changes that a client has not received yet.
//!
//! The feed reads the change log of the node in the same way as a peer does. A client's *cursor* is its position in
//! the log. The feed returns the current state of each changed key. A client therefore receives the states of a key
//! in order, and always receives the last one. States that were replaced before the client asked may be left out.
//!
//! The cursor also contains the dots that the client has received, so that it is valid at other nodes. Another node
//! continues from a checkpoint, once it has seen everything that the previous node had seen. If these dots would make
//! the cursor too long, they are left out. The client can then continue at the same node only. At any other node, it
//! has to start from the beginning. The same applies to a client that was shown a corrupt record, or a history that lacks
//! the ancestor of a patch. After a corrupt record, the position also ends with the process: the next one may run on a restored
//! disk, which has the same log and a sound record.
//!
//! Garbage collection removes tombstones from the log. A client that has not received all collected dots may have missed
//! a delete, and has to start over, too. A resync also removes versions, and so does the end of a quarantine without a repair. After
//! either, a node treats its own cursors like those of another node.
//!
//! A node that has lost a version shows its key as corrupt. The client needs the key again when the version returns, although it
//! has received that dot before. The node also claims the dots that a version in quarantine had replaced. Its cursors therefore name
//! that version, and only a node that has seen it continues them. Peers adopt such claims, so the return of a replaced value
//! [recalls] all cursors, and so does the loss of an only copy.
//!
//! Retired origins say nothing about late transactions, so a cursor lists these separately.

mod adoption;
mod key_pass;
mod late;
mod prefix_log;

use std::collections::BTreeSet;
use std::ops::Bound;

use self::key_pass::FirstPass;
use self::late::Untold;
pub(crate) use self::prefix_log::FollowedKeys;
use crate::model::{Dot, DotSet, Key, LogPosition, Version};
use crate::protocol::conflict::history;
use crate::protocol::replica::recalls;
use crate::protocol::replication::checkpoints;
use crate::storage::rows::{self, ChangeLog, Record};
use crate::storage::{Read, StorageError, Table};

/// Maximum length of a cursor in bytes: it must fit into the head of a request, in base64.
pub const CURSOR_BYTES_MAX: usize = 8 << 10;
/// Number of log entries that are read at a time.
const PAGE: usize = 64;
/// With more records in quarantine, a cursor is valid at the same node only.
const QUARANTINED_MAX: usize = 64;
/// First byte of a cursor.
const FORMAT: u8 = 2;
/// First byte of a cursor with [`KnownChanges::first_seen`]. An ordinary cursor follows that set.
const FORMAT_FIRST_PASS: u8 = 4;
/// First byte of a cursor with [`ChangeCursor::collected`]. An ordinary cursor follows that number.
const FORMAT_COLLECTED: u8 = 5;
/// First byte of a cursor of release 327faaa with [`KnownChanges::late`]. A cursor of another format follows that set.
const FORMAT_LATE: u8 = 7;
/// First byte of a cursor of release 14b3d3a. The dots that the client has received follow, none of them retired.
const FORMAT_DOTS: u8 = 1;

/// Maximum size of one step.
#[derive(Clone, Copy, Debug)]
pub struct StepBounds {
    /// Maximum number of keys.
    pub keys_max: usize,
    /// Maximum size of the keys and their versions, unless the first one alone is larger.
    pub bytes_max: usize,
}

/// How far a client has followed the changes. The default is the beginning.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ChangeCursor {
    /// How far it has read the log of the node that it asked last.
    position: LogPosition,
    /// The dots that the client has received, for other nodes.
    known: Option<KnownChanges>,
    /// Without `known`, the digest of the dots that the node had garbage-collected.
    collected: Option<u64>,
}

/// The state of a client.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct KnownChanges {
    /// The client has received these versions or later ones.
    told: DotSet,
    /// The client may already have received these changes. A node that lacks one of these versions might show the
    /// client an older state of a key.
    maybe: DotSet,
    /// Until the client first reaches the end of the log: the dots that the node had seen at its first step, unless they
    /// equal `maybe`. The client has received no value that one of these replaces.
    first_seen: Option<DotSet>,
    /// The [late transactions](rows::late) that the client has received.
    late: DotSet,
}

impl KnownChanges {
    /// The dots whose garbage collection cannot leave the client with a deleted value. `None` before its first step.
    fn harmless(&self) -> Option<&DotSet> {
        let first_seen = self.first_seen.as_ref().unwrap_or(&self.maybe);
        (!self.maybe.is_empty()).then_some(if self.told.is_empty() { first_seen } else { &self.told })
    }

    /// Whether `told` may claim a value that the client has never received.
    fn is_recalled(&self, seen: &DotSet) -> bool {
        !self.told.is_empty() && recalls::all_in(seen).any(|recall| !self.maybe.contains(recall))
    }

    /// Whether this node has lost one of these versions. It may also hold versions for which `seen` has no room.
    fn has_lost(&self, store: &dyn Read, seen: &DotSet) -> Result<bool, StorageError> {
        let unseen = self.maybe.minus(seen);
        for (origin, seq, _) in unseen.iter() {
            let dot = Dot { origin, seq };
            if rows::dots(store, dot, dot, 1)?.is_empty() {
                return Ok(true);
            }
        }
        Ok(unseen.retired().below > 0)
    }
}

impl Default for ChangeCursor {
    fn default() -> ChangeCursor {
        ChangeCursor {
            position: LogPosition::default(),
            known: Some(KnownChanges::default()),
            collected: None,
        }
    }
}

/// The result of one read of the disk.
#[derive(Clone, PartialEq, Eq, Debug)]
#[allow(
    clippy::large_enum_variant,
    reason = "nearly every look is a step, and a box would change a released type"
)]
pub enum Look {
    /// The next changes.
    Step(ChangeStep),
    /// This node has not seen everything that the client may know. It cannot go on yet.
    Behind,
    /// This node has garbage-collected versions that the client has not received, or a value has returned that the cursor
    /// takes for replaced. The client has to start over.
    Lost,
}

/// Some changes, and the cursor of a client that has received them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ChangeStep {
    /// The changed keys with their current records. Each key occurs once.
    pub changes: Vec<(Key, Record)>,
    /// The cursor after all of them.
    pub cursor: ChangeCursor,
    /// Whether nothing is left.
    pub is_whole: bool,
}

/// The next changes of `keys` after `cursor`, read from one state of the disk. The cursor passes the changes of other keys.
///
/// # Errors
/// Only when the disk is broken.
pub(crate) fn look_at(
    store: &dyn Read,
    cursor: &ChangeCursor,
    bounds: StepBounds,
    keys: FollowedKeys<'_>,
) -> Result<Look, StorageError> {
    match FirstPass::of(store, cursor, bounds, keys)? {
        Some(pass) => pass.look(store, cursor, bounds, keys),
        None => look_in_log(store, cursor, bounds, keys),
    }
}

/// Like [`look_at`], in the order of the log.
fn look_in_log(
    store: &dyn Read,
    cursor: &ChangeCursor,
    bounds: StepBounds,
    keys: FollowedKeys<'_>,
) -> Result<Look, StorageError> {
    let log = ChangeLog::load(store)?;
    let seen = rows::dot_set(store, Table::Seen)?;
    let untold =
        cursor.known.as_ref().map_or(Ok(Untold::default()), |known| Untold::load(store, &known.late))?;
    let Some(mut at) = start(store, cursor, &log, &seen, &untold)? else { return Ok(Look::Behind) };
    // A node may know of collected dots that it has not seen yet. They count once it has.
    let collected = rows::dot_set(store, Table::Collected)?.intersection(&seen);
    if may_have_missed(cursor, &seen, &collected, at < log.end()) {
        return Ok(Look::Lost);
    }
    let mut known = cursor.known.clone();
    if let Some(known) = known.as_mut().filter(|known| known.told.is_empty()) {
        known.first_seen = Some(known.harmless().unwrap_or(&seen).clone());
    }
    let quarantined = quarantined(store, &seen)?;
    known = known.zip(quarantined.as_ref()).map(|(mut known, quarantined)| {
        known.maybe.union(quarantined);
        known
    });
    let has_lost = match &known {
        Some(_) if quarantined.is_some_and(|dots| !dots.is_empty()) => true,
        Some(known) if at < log.end() || known.told != known.maybe => known.has_lost(store, &seen)?,
        _ => false,
    };
    // After the end that the client has reached here, a dot that it knows belongs to a version that has returned.
    let is_all_new = log.is_valid(cursor.position) && cursor.position.at == cursor.position.end;
    // Once the log has grown, its end tells it from every disk that had the record before the damage.
    let was_shown_damage = log.is_fleeting(cursor.position) && cursor.position.end == log.end();
    let after = |step: &ChangeStep, at, known| {
        let mut cursor = after(&log, at, known, &seen, step.is_whole).with_collected(&collected);
        if was_shown_damage || step.changes.iter().any(|(_, record)| !record.is_sound()) {
            cursor.position = log.fleeting_position(at);
        }
        if has_lost {
            cursor.known.iter_mut().for_each(|known| known.told = known.told.intersection(&seen));
        }
        cursor
    };
    let has_quarantine = !rows::quarantine(store, Bound::Unbounded, 1)?.is_empty();
    let mut step = ChangeStep::default();
    let (mut shown, mut bytes) = (BTreeSet::new(), 0);
    let (mut all, mut passed) = (keys.entries(store, at, log.end())?, 0);
    while !step.is_whole {
        if passed >= keys.passed_max {
            step.cursor = after(&step, at, known);
            return Ok(Look::Step(step));
        }
        step.is_whole = all.is_some();
        let page = all.take().map_or_else(|| rows::log_entries(store, at, PAGE), Ok)?;
        step.is_whole |= page.len() < PAGE;
        for entry in page {
            let is_followed = entry.key.as_bytes().starts_with(keys.prefix);
            passed += usize::from(!is_followed);
            let is_told = !is_all_new && known.as_ref().is_some_and(|known| known.told.contains(entry.dot));
            if is_followed && (!is_told || untold.contains(&entry)) && !shown.contains(&entry.key) {
                let mut record = keys.record(store, &entry.key)?;
                if has_quarantine {
                    record = rows::unless_outdated(store, &entry.key, record)?;
                }
                bytes += weight(&entry.key, record.versions());
                if step.changes.len() >= bounds.keys_max || bytes > bounds.bytes_max && !shown.is_empty() {
                    step.is_whole = false;
                    step.cursor = after(&step, at, known);
                    return Ok(Look::Step(step));
                }
                // The client does not receive these versions, so no dot may keep them from it later.
                let has_all = || record.is_sound() && !history::has_orphans(record.versions(), &seen);
                known = known.filter(|_| has_all());
                shown.insert(entry.key.clone());
                step.changes.push((entry.key, record));
            }
            // This node holds the version but has not marked it as seen. No other node may have it yet.
            if let Some(known) = known.as_mut().filter(|_| !seen.contains(entry.dot)) {
                known.maybe.insert(entry.dot);
            }
            at = entry.at;
        }
    }
    if let Some(known) = &mut known {
        known.late = untold.added_to(store, &known.late)?;
    }
    step.cursor = after(&step, log.end(), known);
    Ok(Look::Step(step))
}

/// Whether a client may lack a delete that this node has garbage-collected. `has_news` tells whether the log goes on after its place.
fn may_have_missed(cursor: &ChangeCursor, seen: &DotSet, collected: &DotSet, has_news: bool) -> bool {
    match &cursor.known {
        Some(known) => {
            known.is_recalled(seen) || known.harmless().is_some_and(|harmless| !harmless.includes(collected))
        }
        None => has_news && cursor.collected.is_some_and(|digest| digest != collected.digest()),
    }
}

/// The place in this node's log after which a client continues. `None` if the node is behind the client.
fn start(
    store: &dyn Read,
    cursor: &ChangeCursor,
    log: &ChangeLog,
    seen: &DotSet,
    untold: &Untold,
) -> Result<Option<u64>, StorageError> {
    Ok(match &cursor.known {
        _ if log.is_valid(cursor.position) => Some(cursor.position.at),
        Some(known) if late::hides_told_patch(store, &known.told, seen)? => None,
        Some(known) if seen.includes(&known.maybe) => {
            let places = rows::checkpoints(store)?;
            let start = checkpoints::start(store, places.into_iter().rev(), &known.told, 0)?;
            Some(untold.place_before(store, start)?)
        }
        _ => None,
    })
}

/// The dots of the versions in quarantine that this node has not seen again. `None` if there are too many records.
fn quarantined(store: &dyn Read, seen: &DotSet) -> Result<Option<DotSet>, StorageError> {
    let keys = rows::quarantine(store, Bound::Unbounded, QUARANTINED_MAX + 1)?;
    if keys.len() > QUARANTINED_MAX {
        return Ok(None);
    }
    let mut lost = Vec::new();
    for key in &keys {
        lost.extend(rows::quarantined_dots(store, key)?);
    }
    Ok(Some(lost.into_iter().filter(|dot| !seen.contains(*dot)).collect()))
}

/// The cursor of a client that has read the log up to `at`, on a node that has seen `seen`.
fn after(
    log: &ChangeLog,
    at: u64,
    known: Option<KnownChanges>,
    seen: &DotSet,
    is_whole: bool,
) -> ChangeCursor {
    let known = known.map(|mut known| {
        known.maybe.union(seen);
        if is_whole {
            known.told.clone_from(&known.maybe);
        }
        known.first_seen.take_if(|first_seen| is_whole || *first_seen == known.maybe);
        known
    });
    let cursor = ChangeCursor { position: log.position(at), known, collected: None };
    let is_short = encode(&cursor).len() < CURSOR_BYTES_MAX / 2;
    if is_short { cursor } else { ChangeCursor { known: None, ..cursor } }
}

impl ChangeCursor {
    fn with_collected(self, collected: &DotSet) -> ChangeCursor {
        ChangeCursor { collected: self.known.is_none().then(|| collected.digest()), ..self }
    }
}

/// A cursor for a client that wants to receive only changes from now on.
///
/// # Errors
/// Only when the disk is broken.
pub fn now(store: &dyn Read) -> Result<ChangeCursor, StorageError> {
    let log = ChangeLog::load(store)?;
    let seen = rows::dot_set(store, Table::Seen)?;
    let collected = rows::dot_set(store, Table::Collected)?.intersection(&seen);
    let mut known = KnownChanges::default();
    known.late = Untold::load(store, &known.late)?.added_to(store, &known.late)?;
    Ok(after(&log, log.end(), Some(known), &seen, true).with_collected(&collected))
}

/// A cursor at a random place of the log, for a client that is at its end. It is valid at the same node only.
pub fn at_random_place(end: &ChangeCursor, random: u64) -> ChangeCursor {
    let LogPosition { end: last, .. } = end.position;
    ChangeCursor {
        position: LogPosition { at: random % last.max(1), ..end.position },
        known: None,
        collected: None,
    }
}

/// An upper bound for the size of a key with its versions in a message.
pub(crate) fn weight(key: &Key, versions: &[Version]) -> usize {
    let of_version = |version: &Version| version.size() + version.content_type.len() + 96;
    key.as_bytes().len() + 16 + versions.iter().map(of_version).sum::<usize>()
}

/// A cursor as bytes, at most [`CURSOR_BYTES_MAX`].
pub fn encode(cursor: &ChangeCursor) -> Vec<u8> {
    let mut out = Vec::new();
    if let Some(first_seen) = cursor.known.as_ref().and_then(|known| known.first_seen.as_ref()) {
        out.push(FORMAT_FIRST_PASS);
        out.extend(encode_sized(first_seen));
    } else if let Some(collected) = cursor.collected {
        out.push(FORMAT_COLLECTED);
        out.extend(collected.to_be_bytes());
    }
    out.extend(encode_position(cursor));
    out.extend(cursor.known.as_ref().map(encode_known).unwrap_or_default());
    out
}

/// Encodes only the part of a cursor that is valid at the node that made it.
pub(crate) fn encode_position(cursor: &ChangeCursor) -> Vec<u8> {
    let LogPosition { boot, at, end } = cursor.position;
    [FORMAT].into_iter().chain([boot, at, end].into_iter().flat_map(u64::to_be_bytes)).collect()
}

/// Encodes the length of `told`, then the sets `told` and `maybe`. `maybe` contains all dots of `told`, so these are
/// not written again, except those of `late`. Every release can read that. If `maybe` has more retired origins, `late` is
/// left out, and the client may receive these transactions again.
fn encode_known(known: &KnownChanges) -> Vec<u8> {
    let mut more = known.maybe.minus(&known.told);
    more.union(&known.late.intersection(&known.told));
    [encode_sized(&known.told), rows::encode_set(&more)].concat()
}

/// Encodes a set after its length.
fn encode_sized(set: &DotSet) -> Vec<u8> {
    let set = rows::encode_set(set);
    let len = u32::try_from(set.len()).expect("sets of dots are far below 4 GiB");
    [&len.to_be_bytes()[..], &set].concat()
}

/// Reads what [`encode_sized`] wrote, and returns the bytes after it.
fn decode_sized(bytes: &[u8]) -> Option<(DotSet, &[u8])> {
    let (len, rest) = bytes.split_first_chunk::<4>()?;
    let (set, rest) = rest.split_at_checked(usize::try_from(u32::from_be_bytes(*len)).ok()?)?;
    Some((rows::decode_set(set)?, rest))
}

/// Reads what [`encode`] wrote; `None` for anything else.
pub fn decode(bytes: &[u8]) -> Option<ChangeCursor> {
    match bytes.split_first().filter(|_| bytes.len() <= CURSOR_BYTES_MAX)? {
        (&FORMAT_LATE, rest) => {
            let (late, rest) = decode_sized(rest).filter(|(_, rest)| !rest.starts_with(&[FORMAT_LATE]))?;
            let mut cursor = decode(rest)?;
            cursor.known.as_mut()?.late = late;
            Some(cursor)
        }
        (&FORMAT_FIRST_PASS, rest) => {
            let (set, rest) = decode_sized(rest)?;
            let mut cursor = decode_ordinary(rest)?;
            cursor.known.as_mut()?.first_seen = Some(set);
            Some(cursor)
        }
        (&FORMAT_COLLECTED, rest) => {
            let (digest, rest) = rest.split_first_chunk::<8>()?;
            let cursor = decode_ordinary(rest).filter(|cursor| cursor.known.is_none())?;
            Some(ChangeCursor { collected: Some(u64::from_be_bytes(*digest)), ..cursor })
        }
        (&FORMAT_DOTS, dots) => {
            let told = rows::decode_set(&[&[0], dots].concat())?;
            let known = KnownChanges { maybe: told.clone(), told, ..KnownChanges::default() };
            Some(ChangeCursor { known: Some(known), ..ChangeCursor::default() })
        }
        _ => decode_ordinary(bytes),
    }
}

fn decode_ordinary(bytes: &[u8]) -> Option<ChangeCursor> {
    let rest = bytes.strip_prefix(&[FORMAT])?;
    let (numbers, known) = rest.split_first_chunk::<24>()?;
    let number = |at: usize| u64::from_be_bytes(numbers[at..at + 8].try_into().expect("eight bytes"));
    let position = LogPosition { boot: number(0), at: number(8), end: number(16) };
    if known.is_empty() {
        return Some(ChangeCursor { position, known: None, collected: None });
    }
    let (told, more) = decode_sized(known)?;
    let mut maybe = rows::decode_set(more)?;
    let late = if maybe.retired().below == 0 { maybe.intersection(&told) } else { DotSet::default() };
    maybe.union(&told);
    Some(ChangeCursor {
        position,
        known: Some(KnownChanges { told, maybe, late, first_seen: None }),
        collected: None,
    })
}

#[cfg(test)]
#[path = "changes_tests.rs"]
mod tests;
