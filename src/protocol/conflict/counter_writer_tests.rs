//! Writes counters as releases did below cluster level 3, so that tests have such data.

use super::*;
use crate::protocol::conflict::key_state::KeyState;

/// The state of a key before a write with this timestamp. After its deadline, a counter starts again at zero.
fn before_write(key: KeyState<'_>, stamp: Stamp) -> Counter {
    let mut counter = join(key.versions);
    if let Some(deadline) = counter.deadline.at.filter(|deadline| deadline.0 <= key.millis) {
        counter.reset = counter.reset.max(Stamp { millis: deadline.0, counter: 0 });
        counter.deadline = Deadline { set: stamp, at: None };
        counter.drop_void_parts();
    }
    counter
}

/// Applies a change to the state of a key. `version` has the change itself.
pub fn link(key: KeyState<'_>, version: Version) -> Version {
    let Version { stamp, dot, .. } = version;
    let mut counter = before_write(key, stamp);
    let new = PartId { origin: dot.origin, began: stamp };
    if let Causality::Counter(added) = &version.causality {
        // A part that this process has continued since may have been lost here, and an older state may be back.
        let is_own = |id: &&PartId| id.origin == dot.origin && id.began > key.parts_since;
        let has_room = |id: &&PartId| counter.parts[*id].sum.checked_add(added.sum()).is_some();
        // A written value keeps its part to itself, so that a cell can replace it without the increments.
        let mut increments = counter.parts.keys().filter(|id| id.began != counter.reset);
        let id = increments.rfind(is_own).filter(has_room).copied().unwrap_or(new);
        let part = counter.parts.entry(id).or_insert(Part { seq: 0, sum: 0 });
        *part = Part { seq: dot.seq, sum: part.sum.saturating_add(added.sum()) };
        counter.deadline = counter.deadline.max(added.deadline);
    } else {
        counter.reset = stamp;
        counter.deadline = Deadline { set: stamp, at: version.expires_at };
        if !version.tombstone {
            counter.parts.insert(new, Part { seq: dot.seq, sum: number(&version.value).unwrap_or(0) });
        }
        counter.drop_void_parts();
    }
    counter.retire(key.known.seen.retired().below);
    with_state(counter, version)
}
