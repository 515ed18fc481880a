//! Decides which commands run at the keeper of their keys. `docs/queues.md` gives the reasons.

use bytes::Bytes;

use super::call::CommandCall;
use super::catalogue::CommandSpec;
use super::types::streams;
use crate::model::collection::CollectionKind::{List, SortedSet, Stream};
use crate::store::ElementNeed;

/// Lets a transaction count only at the keeper, if this command uses a queue.
pub(super) fn note(call: &mut CommandCall<'_, '_>, spec: &CommandSpec, words: &[Bytes]) {
    if uses_queue(spec) {
        for name in spec.key_names(words) {
            // The command itself reports an invalid name.
            call.key(name).into_iter().for_each(|key| call.transaction.require_keeper(key));
        }
    }
}

/// Like [`note`], after a command that has run alone. Reads, pushes, and blocking pops that found nothing stay on this node.
pub(super) fn note_alone(call: &mut CommandCall<'_, '_>, spec: &CommandSpec, words: &[Bytes]) {
    if spec.collection().is_none()
        || !spec.writes()
        || call.effects.blocked.is_some()
        || spec.name == "zincrby"
    {
        return;
    }
    if !appends_here(call, spec, words) {
        note(call, spec, words);
    }
}

/// Whether a command in a transaction neither takes from a queue, nor depends on its content.
pub(super) fn takes_nothing(call: &CommandCall<'_, '_>, spec: &CommandSpec, words: &[Bytes]) -> bool {
    !uses_queue(spec) || appends_here(call, spec, words) && super::needs::of(spec, words) == ElementNeed::None
}

fn uses_queue(spec: &CommandSpec) -> bool {
    matches!(spec.collection(), Some(List | SortedSet | Stream)) || spec.name == "spop"
}

/// An append needs no keeper for its item, only for its order: the ids of a stream must rise, and dots do not order the writes to
/// different partitions, but a call does. A site gives up that order rather than wait for its line.
fn appends_here(call: &CommandCall<'_, '_>, spec: &CommandSpec, words: &[Bytes]) -> bool {
    let is_far = || call.key(&words[1]).is_ok_and(|key| call.transaction.is_far_from_keeper(&key));
    match spec.name {
        "lpush" | "rpush" | "zadd" => !call.shared.store.is_partitioned() || is_far(),
        // Any other id is a condition on the content.
        "xadd" => streams::leaves_id_to_node(words) && is_far(),
        _ => false,
    }
}
