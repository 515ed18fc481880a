//! Applies the change of a client to the joined state of its key.

use super::join::join;
use super::state::{self, BaseValue, CellState, NEVER, fold};
use crate::model::cell::{RunningSum, Share, ShareId, ShareStart};
use crate::model::{Amount, Cell, Dot, Lifetime, Policy, Refusal, Stamp, Version, WallTime};
use crate::protocol::conflict::change::Change;
use crate::protocol::conflict::key_state::KeyState;
use crate::protocol::conflict::{counter, view};

/// A node refuses increments and changes of the deadline of a key with this many shares. There is one for each process
/// that has made any, until its origin is retired.
const SHARES_WRITTEN_MAX: usize = 2048;
/// With more shares, a cell folds those of retired origins even if a renewal may still be under way.
const SHARES_UNFOLDED_MAX: usize = 1024;

/// The process that writes, and the name of its new version.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CellWriter {
    pub stamp: Stamp,
    pub dot: Dot,
    pub author_joined: WallTime,
    /// The last sequence number before this process lost data. It continues no share that began by then, because an older
    /// state of that share may have come back.
    pub lost: u64,
    /// The last sequence number of this process that is known to have reached a peer.
    pub delivered: u64,
    /// This node has every version whose writer lacked an operation of a generation below this one.
    pub settled: u32,
}

/// Whether this change of a key writes a cell.
pub(crate) fn is_written(policy: Policy, versions: &[Version], change: &Change) -> bool {
    let is_counted = || versions.iter().any(|version| super::of(version).is_some_and(|cell| cell.is_counted));
    match policy {
        Policy::Lww => change.needs_old_value() || is_counted(),
        Policy::Counter => true,
        Policy::Siblings | Policy::History(_) => false,
    }
}

/// The reason why a key cannot take an increment or a change of its deadline, if there is one.
pub(crate) fn refuse(policy: Policy, key: KeyState<'_>, change: &Change) -> Option<Refusal> {
    let retired = key.known.seen.retired().below;
    let is_full = |cell: &Cell| {
        let folded = cell.shares.partition_point(|share| share.id.origin.generation() < retired);
        cell.shares.len() - folded >= SHARES_WRITTEN_MAX
    };
    if key.versions.iter().filter_map(super::of).any(is_full) {
        let text = "too many processes have changed this key; remove the members that are down";
        return Some(Refusal::Policy(text.into()));
    }
    let shown = view::shown(policy, key.versions, key.millis);
    change.sum(shown.as_ref().map(|version| &version.value[..]))?.err()
}

/// The version that applies a change to a key. It includes all of the key's versions.
pub(crate) fn write(policy: Policy, key: KeyState<'_>, writer: CellWriter, change: Change) -> Version {
    let now = WallTime(key.millis);
    if change.drops(key.versions) {
        return super::marker(policy, key.versions, now, writer.dot, writer.author_joined);
    }
    let mut state = join(policy, key.versions, now);
    if !state.is_live() {
        (state.cell.since, state.deadline) = (now, None);
    }
    // A fold forgets expired increments. A renewal that this node has missed must then bring all of them itself.
    let waits = state.cell.ended > WallTime(0) && state.cell.shares.len() <= SHARES_UNFOLDED_MAX;
    let retired = key.known.seen.retired().below;
    fold(&mut state.cell, if waits { retired.min(writer.settled) } else { retired });
    let name = |change: Change| change.into_version(now, writer.stamp, writer.dot, writer.author_joined);
    let (delta, lifetime) = match change {
        Change::Add { delta, lifetime } => (Some(Amount::from(delta)), lifetime),
        Change::AddDecimal { delta, lifetime } => (Some(delta), lifetime),
        Change::Expire(lifetime) => (None, lifetime),
        Change::Value { .. } | Change::Tombstone | Change::Patch { .. } => {
            return replace(policy, state, name(change), now);
        }
    };
    state.cell.is_counted |= delta.is_some();
    let share = own_share(&mut state.cell, writer, now);
    if let Some(delta) = delta {
        if share.added.seq <= writer.delivered {
            share.delivered = share.added;
        }
        (share.added, share.at) = (RunningSum { seq: writer.dot.seq, sum: share.added.sum + delta }, now);
    }
    if lifetime != Lifetime::Keep || delta.is_none() {
        share.touched = writer.dot.seq;
    }
    match lifetime {
        Lifetime::Keep => {}
        Lifetime::Forever => state.deadline = Some(NEVER),
        Lifetime::For(time) => state.deadline = Some(now.after(time)),
    }
    let version = state.into_version(&name(Change::Tombstone));
    // A change of the deadline is no new value, so the timestamp and the tag stay.
    match delta.is_none().then(|| super::joined(policy, key.versions, key.millis)).flatten() {
        Some(old) => Version { stamp: old.stamp, vote_winner: old.vote_winner.or(Some(old.dot)), ..version },
        None => version,
    }
}

/// Writes or deletes the whole value. `plain` is the version that would do this for a key without increments.
fn replace(policy: Policy, CellState { mut cell, .. }: CellState, plain: Version, now: WallTime) -> Version {
    for share in &mut cell.shares {
        (share.removed, share.expired) = (share.added, RunningSum::default());
    }
    let cell = Cell { base: Some(state::rank(&plain)), is_counted: true, since: now, folded: None, ..cell };
    let value = (!plain.tombstone).then(|| {
        match counter::number(&plain.value).filter(|_| policy == Policy::Counter) {
            Some(number) => {
                BaseValue { bytes: number.to_string().into(), content_type: counter::MEDIA_TYPE.to_owned() }
            }
            None => BaseValue { bytes: plain.value.clone(), content_type: plain.content_type.clone() },
        }
    });
    CellState { cell, value, deadline: Some(plain.expires_at.unwrap_or(NEVER)) }.into_version(&plain)
}

/// The share that the writer continues, or a new one.
fn own_share(cell: &mut Cell, writer: CellWriter, now: WallTime) -> &mut Share {
    let Dot { origin, seq } = writer.dot;
    let is_own = |id: &ShareId| id.origin == origin && id.start > ShareStart::Seq(writer.lost);
    // An import can bring a share with sequence numbers that this process has not reached.
    let is_open = |share: &&Share| !share.is_closed && share.added.seq.max(share.touched) < seq;
    let id = cell.shares.iter().filter(is_open).map(|share| share.id).rfind(is_own);
    cell.share_mut(id.unwrap_or(ShareId { origin, start: ShareStart::Seq(seq) }), now)
}
