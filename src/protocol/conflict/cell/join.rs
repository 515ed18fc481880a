//! Joins the concurrent versions of a key into one state, as of some time.
//!
//! Increments and removals only grow, so the join takes the latest of each share. Expiry is not final in this way: a node
//! sees a deadline pass, while another one has renewed it. A state therefore keeps expired increments apart from removed
//! ones, and the join takes an expiry back if another state has lived through it.

use super::state::{CellState, NEVER, fold};
use crate::model::cell::{FoldedSum, RunningSum, Share, ShareId, ShareStart};
use crate::model::{Amount, Cell, Policy, Version, WallTime};

/// The state of a key with these versions at time `now`. Nothing in it is past its deadline.
pub(super) fn join(policy: Policy, versions: &[Version], now: WallTime) -> CellState {
    match versions {
        [] => CellState::default(),
        [version] if version.is_live_at(now.0) => CellState::of(policy, version),
        _ => {
            let states: Vec<CellState> =
                versions.iter().map(|version| CellState::of(policy, version)).collect();
            Concurrent::new(&states, now).join()
        }
    }
}

/// Concurrent states of one key.
struct Concurrent<'a> {
    /// Each state with its deadline, unless another state has changed that one.
    states: Vec<(&'a CellState, Option<WallTime>)>,
    now: WallTime,
    /// The join of everything that does not depend on the time.
    cell: Cell,
}

/// A state whose deadline holds and lies ahead.
struct Living<'a> {
    state: &'a CellState,
    since: WallTime,
    until: WallTime,
}

impl<'a> Concurrent<'a> {
    fn new(states: &'a [CellState], now: WallTime) -> Concurrent<'a> {
        let mut cell = Cell::default();
        for CellState { cell: other, .. } in states {
            cell.base = cell.base.max(other.base);
            cell.is_counted |= other.is_counted;
            cell.reset = cell.reset.max(other.reset);
            cell.below = cell.below.max(other.below);
        }
        for theirs in states.iter().flat_map(|state| &state.cell.shares) {
            if !cell.has_dropped(theirs.id) {
                let own = cell.share_mut(theirs.id, theirs.began);
                if (own.added, own.at) < (theirs.added, theirs.at) {
                    (own.added, own.at) = (theirs.added, theirs.at);
                }
                own.touched = own.touched.max(theirs.touched);
                own.removed = own.removed.max(theirs.removed);
                own.is_closed |= theirs.is_closed;
                own.delivered = own.delivered.max(theirs.delivered);
            }
        }
        remove_replaced_part(&mut cell);
        remove_tied_parts(&mut cell, states);
        // On a clock that is behind, a deadline would come to cover the concurrent increments that were made after it.
        let is_concurrent = |share: &&Share| {
            let lacks =
                |state: &CellState| state.cell.share(share.id).is_none_or(|it| it.added < share.added);
            share.added > share.removed && states.iter().any(lacks)
        };
        let now = cell.shares.iter().filter(is_concurrent).map(|share| share.at).fold(now, WallTime::max);
        let deadline = |state: &CellState| {
            let is_replaced =
                |other: &CellState| changes_deadline(&other.cell, &state.cell) || outlasts(other, state);
            state.deadline.filter(|_| !states.iter().any(is_replaced))
        };
        Concurrent { states: states.iter().map(|state| (state, deadline(state))).collect(), now, cell }
    }

    fn join(self) -> CellState {
        let with_value = self.states.iter().filter(|(state, _)| state.cell.base == self.cell.base);
        let value = with_value.filter_map(|(state, deadline)| deadline.zip(state.value.as_ref())).max();
        let mut living = self.living(value.map_or(WallTime(0), |(until, _)| until));
        let value = value.filter(|(until, _)| *until > self.now).map(|(_, value)| value.clone());
        let late = self.states.iter().filter_map(|(state, _)| self.after_shortening(state));
        let (late, lapsed): (Vec<_>, Vec<_>) = late.partition(|late| late.until > self.now);
        if living.is_empty() {
            living = late;
        }

        let is_final =
            |end: &WallTime| self.has_passed(*end) && living.iter().all(|living| living.since >= *end);
        let ends = self.states.iter().flat_map(|(state, deadline)| [Some(state.cell.ended), *deadline]);
        let ends = ends.chain(lapsed.iter().map(|lapsed| Some(lapsed.until)));
        let mut cell =
            Cell { ended: ends.flatten().filter(is_final).max().unwrap_or_default(), ..self.cell.clone() };
        // Increments that count in a state which has seen the end came after it, whatever their writer's clock showed.
        let has_seen_end = |state: &CellState| state.cell.ended == cell.ended;
        for share in &mut cell.shares {
            let expired = self.states.iter().filter_map(|(state, deadline)| {
                let theirs = state.cell.share(share.id)?;
                let is_earlier = theirs.at < cell.ended && !(has_seen_end(state) && theirs.is_live());
                if is_earlier || deadline.is_some_and(|deadline| is_final(&deadline)) {
                    return Some(theirs.added);
                }
                let is_renewed = living.iter().any(|living| living.outlives(state.cell.ended, theirs));
                (!is_renewed).then_some(theirs.expired)
            });
            let expired = expired.max();
            share.expired =
                expired.filter(|expired| *expired > share.removed).unwrap_or(RunningSum::default());
        }
        // A clock that is behind sets a deadline that lies before the increments which it ends.
        let is_ended = |folded: &FoldedSum| {
            self.states.iter().any(|(state, deadline)| {
                let has_dropped = state.cell.below == cell.below && state.cell.folded.is_none();
                has_dropped && has_seen_end(state) && cell.ended > WallTime(0)
                    || deadline.is_some_and(|deadline| is_final(&deadline))
                        && self.retired_sum(state) == Some(*folded)
            })
        };
        let folded = self.states.iter().filter_map(|(state, deadline)| {
            let is_later = has_seen_end(state) && !deadline.is_some_and(|deadline| is_final(&deadline));
            let folded = self.folded_of(state).or_else(|| self.renewed_sum(state, &living));
            let folded = folded.filter(|folded| folded.at >= cell.ended && !is_ended(folded) || is_later)?;
            // A sum lacks the increments before an end that is taken back.
            Some((folded.at, state.cell.ended <= cell.ended, folded))
        });
        cell.folded = folded.max().map(|(.., folded)| folded);

        let takes_part = |state: &CellState| {
            let has_value = value.is_some() && state.value.is_some() && state.cell.base == cell.base;
            has_value
                || has_increments_in(&cell, &state.cell)
                || cell.folded.is_some()
                    && state.cell.folded.or_else(|| self.renewed_sum(state, &living)).is_some()
        };
        let starts =
            self.states.iter().filter(|(state, _)| takes_part(state)).map(|(state, _)| state.cell.since);
        cell.since = starts.min().unwrap_or(self.now).max(cell.ended);
        CellState { cell, value, deadline: living.iter().map(|living| living.until).max() }
    }

    /// Whether a deadline is over. On a clock that is behind, it also is if a state has counted on after it: only that
    /// state's end tells these increments from earlier ones.
    fn has_passed(&self, end: WallTime) -> bool {
        let counts_on =
            |cell: &Cell| cell.ended == end && cell.shares.iter().any(|it| it.is_live() && it.at < end);
        end <= self.now || self.states.iter().any(|(state, _)| counts_on(&state.cell))
    }

    /// The states whose deadlines keep the key alive. The value of the greatest write lasts until `value_end`.
    ///
    /// A deadline that was set for an earlier write loses to the greatest one. But if that write has left no value, the
    /// deadline still ends the increments that came with it.
    fn living(&self, value_end: WallTime) -> Vec<Living<'a>> {
        let living = |&(state, deadline): &(&'a CellState, Option<WallTime>)| {
            let until = deadline.filter(|until| *until > self.now)?;
            if state.cell.base == self.cell.base {
                return Some(Living { state, since: state.cell.since, until });
            }
            let has_increments =
                has_increments_in(&self.cell, &state.cell) || self.folded_of(state).is_some();
            let since = state.cell.since.max(value_end);
            (value_end <= self.now && has_increments).then_some(Living { state, since, until })
        };
        self.states.iter().filter_map(living).collect()
    }

    /// The life of increments that were made after a shorter deadline, which their writer had missed. They keep the
    /// deadline that it knew: without any, a rate limiter would never count from zero again.
    fn after_shortening(&self, state: &'a CellState) -> Option<Living<'a>> {
        let until = state.deadline.filter(|until| *until != NEVER)?;
        let later = self.states.iter().filter(|(other, _)| changes_deadline(&other.cell, &state.cell));
        let is_last =
            |one: &CellState| !later.clone().any(|(other, _)| changes_deadline(&other.cell, &one.cell));
        let last = later.clone().filter(|(one, _)| is_last(one));
        let end = last.map(|(other, _)| other.deadline.unwrap_or(other.cell.ended)).max()?;
        let is_kept = |share: &Share| self.cell.share(share.id).is_some_and(|all| share.added > all.removed);
        let has_late =
            state.cell.shares.iter().any(|share| share.at >= end && share.is_live() && is_kept(share));
        has_late.then_some(Living { state, since: state.cell.since.max(end), until })
    }

    /// The folded sum of a state, unless another state has folded more, or has written the whole value since.
    fn folded_of(&self, state: &CellState) -> Option<FoldedSum> {
        let later_base = self.cell.base.filter(|_| state.cell.base != self.cell.base);
        let is_kept = |folded: &FoldedSum| later_base.is_none_or(|base| base.stamp.millis < folded.at.0);
        state.cell.folded.filter(|folded| state.cell.below == self.cell.below && is_kept(folded))
    }

    /// The increments of a state that others have left out of their folded sums, because they had missed its renewal.
    fn renewed_sum(&self, state: &CellState, living: &[Living<'_>]) -> Option<FoldedSum> {
        let since = living.iter().find(|living| std::ptr::eq(living.state, state))?.since;
        let mut folders = self.states.iter().filter(|(other, _)| other.cell.below == self.cell.below);
        if state.cell.base != self.cell.base || folders.any(|(other, _)| other.cell.ended <= since) {
            return None;
        }
        self.retired_sum(state)
    }

    /// The sum that a state would have if it had folded as much as any other.
    fn retired_sum(&self, state: &CellState) -> Option<FoldedSum> {
        let mut cell = state.cell.clone();
        fold(&mut cell, self.cell.below);
        cell.folded
    }
}

impl Living<'_> {
    /// Whether the increments of a share are still alive here, although another state saw them expire at `end`.
    fn outlives(&self, end: WallTime, share: &Share) -> bool {
        self.since < end && self.state.cell.share(share.id).map_or(self.since <= share.began, Share::is_live)
    }
}

/// A counter from before cluster level 3 keeps a written value as the part that began with its reset. A later write replaces
/// that value, even if its node has not seen it.
fn remove_replaced_part(cell: &mut Cell) {
    if cell.base.is_some_and(|base| base.stamp > cell.reset) {
        let written = ShareStart::Part(cell.reset);
        for share in cell.shares.iter_mut().filter(|share| share.id.start == written) {
            share.removed = share.added;
        }
    }
}

/// Of such values with one timestamp, keeps the one that a counter keeps below level 3.
fn remove_tied_parts(cell: &mut Cell, states: &[CellState]) {
    let reset = cell.reset;
    let is_tied =
        |share: &Share| share.id.start == ShareStart::Part(reset) && share.added.sum != Amount::default();
    let written = |state: &CellState| -> Vec<ShareId> {
        let counting = state.cell.shares.iter().filter(|share| is_tied(share) && share.added > share.removed);
        counting.map(|share| share.id).collect()
    };
    let winner = states.iter().filter(|state| state.cell.reset == reset).map(written).max();
    let Some(winner) = winner.filter(|ids| !ids.is_empty()) else { return };
    for share in &mut cell.shares {
        if is_tied(share) && winner.binary_search(&share.id).is_err() {
            share.removed = share.added;
        }
    }
}

/// Whether the writer of `later` knew the deadline of `earlier`, and has changed it since.
fn changes_deadline(later: &Cell, earlier: &Cell) -> bool {
    let knows_base = later.base == earlier.base || later.base > earlier.base && earlier.is_touched();
    knows_base && later.has_touches_of(earlier) && !earlier.has_touches_of(later)
}

/// Whether `longer` has set a deadline for the same life as `early`, whose clock is so far behind that its concurrent deadline lies
/// before that life. It would pass for the end of an earlier one (regression `persist_beside_a_deadline_before_the_counter`).
fn outlasts(longer: &CellState, early: &CellState) -> bool {
    let since = early.cell.since;
    let is_same_life = (longer.cell.since, longer.cell.base) == (since, early.cell.base);
    let is_concurrent = !early.cell.has_touches_of(&longer.cell);
    let ends_before_it_began = early.deadline.is_some_and(|deadline| deadline <= since);
    is_same_life && is_concurrent && ends_before_it_began && longer.deadline > Some(since)
}

/// Whether an increment counts both in `part` and in the join.
fn has_increments_in(joined: &Cell, part: &Cell) -> bool {
    let counts = |share: &Share| joined.share(share.id).is_some_and(|all| share.added.seq > all.void().seq);
    part.shares.iter().any(|share| share.is_live() && counts(share))
}
