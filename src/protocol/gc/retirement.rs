//! Retirement: the dot sets of a node forget the ranges of old origins.
//!
//! Each process that writes adds an origin to `seen` and `collected`. The older half of them is *retired* when there
//! are too many. One generation number and one digest then replace their ranges. Three conditions make this safe:
//! - Every member, including unreachable ones, has seen the same dots of these origins.
//! - No member writes under them any more. A member with an old origin draws a new one for its next write.
//! - This node holds no tombstone and no value with a deadline under them. `collected` then contains all retired dots, so
//!   a stale member does not ask about them again.
//!
//! The other members compute the same digest from their own sets, and then retire the same origins. A node that
//! computes another digest missed something: it has to resync, as after a garbage collection.
//!
//! A node that receives other dots of these origins before it has retired them must resync, too. It checks
//! for this at least every 15 minutes. The disk keeps the ranges of the last 1,024 retired origins, to decide
//! about the versions of a stale member.
//!
//! After a forced split, one side may have retired the origin of a delete that the other has collected, and
//! so takes it as seen. The node that adopts this retirement notices that it has evidence which its peer
//! lacks. It adds a new dot to its `collected`, which makes the others resync from it.

use std::time::Duration;

use crate::model::{Instant, Now, Origin, Retired};
use crate::protocol::context::Context;
use crate::protocol::gc::handshake::Handshakes;
use crate::protocol::gc::polling::Polling;
use crate::protocol::replica::Replica;
use crate::storage::rows;
use crate::storage::{Storage, StorageError};

/// Retires the origins of one node.
#[derive(Debug)]
pub struct Retirement {
    interval: Duration,
    next_look: Instant,
    /// The questions to the members that do not agree yet.
    polling: Polling,
}

impl Retirement {
    /// Looks for origins to retire once per `interval`.
    pub fn new(interval: Duration, now: Now) -> Retirement {
        Retirement { interval, next_look: now.mono + interval, polling: Polling::default() }
    }

    /// The time of the next look.
    pub fn next_wakeup(&self) -> Option<Instant> {
        Some(self.next_look)
    }

    /// Whether a look would find nothing to retire or to check.
    pub(crate) fn is_idle(&self, replica: &Replica, handshakes: &Handshakes) -> bool {
        replica.seen().origin_count() <= replica.bounds().origins
            && !handshakes.has_peer_retired_more(replica)
    }

    /// Retires origins that a peer has retired, and old ones of this node if there are too many.
    ///
    /// # Errors
    /// Fails if the disk is broken.
    pub fn look(
        &mut self,
        cx: &mut Context<impl Storage>,
        handshakes: &mut Handshakes,
    ) -> Result<(), StorageError> {
        let mut retired = handshakes.retired_by_peer(&cx.replica);
        if self.next_look <= cx.now.mono {
            self.next_look = cx.now.mono + self.interval;
            cx.replica.retire_repaired();
            if handshakes.has_all_before_retirement(cx) {
                cx.replica.note_settled();
            }
            if retired.is_none() {
                handshakes.check_retired(cx);
                retired = propose(cx, handshakes, &mut self.polling)?;
            }
        }
        let Some(retired) = retired else { return Ok(()) };
        if first_collectable(cx)?.is_none_or(|generation| generation >= retired.below) {
            cx.replica.pin_quarantine(&mut cx.store, retired)?;
            cx.replica.retire(retired);
            cx.replica.prune_retired(&mut cx.store)?;
            cx.out.count("origins_retirements", 1);
            handshakes.renew(cx);
        }
        Ok(())
    }
}

/// The older half of this node's origins, if there are too many and all members agree about them.
fn propose(
    cx: &mut Context<impl Storage>,
    handshakes: &mut Handshakes,
    polling: &mut Polling,
) -> Result<Option<Retired>, StorageError> {
    let (count, kept) = (cx.replica.seen().origin_count(), cx.replica.bounds().origins);
    if count <= kept || cx.replica.has_unconfirmed() || !handshakes.knows_holders(cx) {
        return Ok(None);
    }
    let first_kept = cx.replica.seen().origins().nth(count - kept / 2).map_or(0, Origin::generation);
    cx.replica.begin_generation(first_kept);
    let open = cx.membership.open_origins().first().map(|oldest| oldest.generation());
    let collectable = first_collectable(cx)?;
    let limit = [Some(first_kept), open, collectable].into_iter().flatten().min().unwrap_or(0);
    let seen = cx.replica.seen();
    let last = seen.origins().take_while(|origin| origin.generation() < limit).last();
    // A member that has seen the last retired origin uses a later generation for its next one.
    let Some(retired) = last.and_then(|last| seen.retired_below(last.generation() + 1)) else {
        return Ok(None);
    };
    let waits_for = handshakes.disagree(cx, retired);
    let mut asked = cx.membership.reachable();
    asked.retain(|peer| waits_for.contains(peer));
    if polling.is_due(!asked.is_empty(), cx.now.mono, cx.replica.log().end()) {
        for peer in &asked {
            handshakes.refresh(cx, peer);
        }
    }
    Ok(waits_for.is_empty().then_some(retired))
}

/// The generation of the oldest version on this node that can be garbage-collected one day.
fn first_collectable(cx: &Context<impl Storage>) -> Result<Option<u32>, StorageError> {
    Ok(rows::gc_candidates(&cx.store, None, 1)?.first().map(|(dot, _)| dot.origin.generation()))
}

#[cfg(test)]
#[path = "retirement_tests.rs"]
mod tests;
