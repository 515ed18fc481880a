//! VANISH: a value that no client has deleted lasts until its deadline in true time, unless a full cache evicts it.
//!
//! All replicas lose such a value alike, so no comparison of them notices it. The check notes what the writer of each unasked
//! tombstone saw, and asks at every node that loses a value to it whether that node knew more.

use std::time::Duration;

use reknit::internals::model::{Causality, Dot, Key, Lifetime, Request, Version, WallTime};
use reknit::internals::protocol::conflict::view;

use super::collections::{element_end, evicted_until, is_eviction, is_renewed_past, names_deadline};
use super::ledger::KeyLedger;
use super::loss_notes::{CLOCK_ERROR_MAX, HeldValue};
use super::state::Referee;
use crate::check::Finding;
use crate::check::promises::{NO_ROWS, VANISH};

/// The size from which an expired value does not wait for an absent member.
const BULKY_BYTES_MIN: usize = 512;
const NEVER: u64 = u64::MAX;

/// The reason why a node has written a version.
#[derive(PartialEq)]
enum WriteCause {
    Client,
    Eviction,
    Housekeeping,
}

impl Referee {
    /// A node is about to store a row.
    pub(super) fn judge_loss(&mut self, node: usize, key: &Key, row: &[Version]) {
        let owner = key.owner().unwrap_or_else(|| key.clone());
        let new = self.unknown(key, row).pop();
        let cause = new.map(|new| self.cause_of(node, &owner, key, new));
        if self.losses.is_clock_wrong && cause == Some(WriteCause::Client) {
            self.losses.mistimed.insert(owner.clone());
        }
        if cause == Some(WriteCause::Eviction) {
            self.losses.evicted.insert(owner.clone(), self.losses.true_time);
        }
        if let Some(end) = new.and_then(|new| evicted_until(key, new)) {
            self.note_ended(node, &owner, end);
        }
        let mut fault =
            (cause == Some(WriteCause::Eviction)).then(|| self.needless_eviction(&owner)).flatten();
        if cause != Some(WriteCause::Client)
            && row.iter().all(|version| version.tombstone)
            && let Some(mut held) = self.held_value(node, key)
        {
            // A renewal can arrive between the eviction of a collection and its last marker.
            if let Some(end) = new.and_then(evicted_deadline) {
                let lives = self
                    .ledgers_of(&owner)
                    .flat_map(|(row, it)| it.versions.values().map(move |it| (row, it)));
                let is_known = lives.into_iter().any(|(row, known)| names_deadline(row, &known.version, end));
                held.end = if is_known { end } else { NEVER };
            }
            fault = fault.or(match cause {
                Some(WriteCause::Eviction) => {
                    (held.end == NEVER).then(|| "evicted a value without a deadline".to_owned())
                }
                None if !row.is_empty() => None,
                _ => self.early_drop(node, &owner, key, &held, row.is_empty()),
            });
            match (new, row) {
                // Sweeps and repairs write plain tombstones, which other checks judge.
                (Some(new), _) if cause == Some(WriteCause::Eviction) || is_marker(new) => {
                    drop(self.losses.drops.insert(new.dot, held))
                }
                (None, [only]) => self.losses.lost.push((key.clone(), held, only.dot)),
                _ => {}
            }
        }
        self.findings.extend(fault.map(|text| (node, Finding::of_key(VANISH, key, text))));
    }

    /// A turn has ended. Its node must have kept each value that the writer of a tombstone did not know in full.
    pub(super) fn judge_lost_values(&mut self, node: usize) {
        for (key, held, tombstone) in std::mem::take(&mut self.losses.lost) {
            let (ledger, Some(seen)) = (&self.keys[&key], self.losses.drops.get(&tombstone)) else {
                continue;
            };
            let is_renewed = match key.owner() {
                // The rows of the deadline may have come in the same turn.
                Some(owner) => {
                    let rows = self.life_rows_at(node, &owner);
                    element_end(&rows, held.stamp.millis).min(held.end) > seen.end
                        && (evicted_deadline(ledger.version(tombstone)).is_none()
                            || is_renewed_past(&rows, held.stamp.millis, seen.end))
                }
                None => {
                    let (past, write) = (ledger.past(tombstone), ledger.version(seen.dots[0]).uuid());
                    let is_unseen = |dot: &Dot| {
                        ledger.versions[dot].is_renewal
                            && ledger.version(*dot).uuid() == write
                            && !past.contains(dot)
                    };
                    held.end > seen.end && held.dots.iter().any(is_unseen)
                }
            };
            if ledger.dots(node) == [tombstone]
                && (held.stamp > seen.stamp || held.stamp == seen.stamp && is_renewed)
            {
                let text = format!(
                    "lost a write or a renewal to {tombstone}, whose node dropped the value @{} without having seen it",
                    seen.stamp
                );
                self.findings.push((node, Finding::of_key(VANISH, &key, text)));
            }
        }
    }

    /// A node ends all elements before a time.
    fn note_ended(&mut self, node: usize, owner: &Key, end: u64) {
        let latest = |(key, ledger): (&Key, &KeyLedger)| {
            Some((key.clone(), ledger.dots(node).iter().map(|dot| ledger.version(*dot).stamp).max()?))
        };
        let seen = self.ledgers_of(owner).filter_map(latest).collect();
        self.losses.ended.insert((owner.clone(), end), seen);
    }

    /// A turn has changed these rows. No eviction may hide an element that its node had not seen.
    pub(super) fn judge_evicted_elements(&mut self, node: usize, changed: &[Key]) {
        let mut hidden = Vec::new();
        for ((owner, end), seen) in &self.losses.ended {
            if !changed.iter().any(|key| key.owner().as_ref() == Some(owner)) {
                continue;
            }
            for (key, _) in self.ledgers_of(owner).filter(|(key, _)| key.element().is_some()) {
                let held = self.held_value(node, key);
                if held.is_some_and(|it| it.end == *end && seen.get(key) < Some(&it.stamp)) {
                    let text = "an eviction hides this element, although its node had not seen it";
                    hidden.push((node, Finding::of_key(VANISH, key, text)));
                }
            }
        }
        self.findings.extend(hidden);
    }

    /// NO-ROWS: a large value that a node holds although twice its lifetime, and then `patience`, have passed since its write
    /// and since `calm`.
    pub fn overdue_value(&self, node: usize, calm: WallTime, patience: Duration) -> Option<Finding> {
        self.keys.iter().find_map(|(key, ledger)| {
            ledger.dots(node).iter().find(|dot| ledger.version(**dot).value.len() >= BULKY_BYTES_MIN)?;
            let HeldValue { stamp, end, .. } = self.held_value(node, key)?;
            let evicted = key.owner().and_then(|owner| self.losses.evicted.get(&owner));
            let calm = evicted.map_or(calm, |at| calm.max(*at));
            let due =
                WallTime(end.max(calm.0).saturating_add(end.checked_sub(stamp.millis)?)).after(patience);
            (due < self.losses.true_time).then(|| {
                Finding::of_key(NO_ROWS, key, "a large value keeps its space long after its deadline")
            })
        })
    }

    fn cause_of(&self, node: usize, owner: &Key, key: &Key, new: &Version) -> WriteCause {
        if key.element().is_some() && evicted_deadline(new).is_some() {
            return WriteCause::Eviction;
        }
        let parts = self.processes[&node].open.values().flat_map(|open| &open.parts);
        let is_about_it = |named: &Key| {
            named == key
                || named == owner
                || named.element().is_none() && named.owner().as_ref() == Some(owner)
        };
        let evicts = |request: &Request| match request {
            Request::Delete { .. } => new.tombstone && self.losses.undeleted.contains(owner.as_bytes()),
            Request::Put { .. } => is_eviction(key, new),
            request => new.tombstone && evicts_string(request),
        };
        let mut writes =
            parts.filter(|part| is_about_it(&part.key)).filter_map(|part| part.write.as_ref()).peekable();
        match writes.peek() {
            None => WriteCause::Housekeeping,
            Some(_) => {
                if !self.losses.caches.is_empty() && writes.all(evicts) {
                    WriteCause::Eviction
                } else {
                    WriteCause::Client
                }
            }
        }
    }

    /// The value of a string or an element at a node, whether or not it has expired.
    pub(super) fn held_value(&self, node: usize, key: &Key) -> Option<HeldValue> {
        let (ledger, policy) = (self.keys.get(key)?, self.policies.of(key));
        let dots = ledger.dots(node).to_vec();
        let values =
            view::values(policy, &Vec::from_iter(dots.iter().map(|dot| ledger.version(*dot).clone())), 0);
        let stamp = values.iter().map(|value| value.stamp).max()?;
        let end = match key.owner() {
            Some(owner) => {
                key.element().map(|_| element_end(&self.life_rows_at(node, &owner), stamp.millis))?
            }
            None => values.iter().map(|value| value.expires_at.map_or(NEVER, |end| end.0)).max()?,
        };
        Some(HeldValue { dots, stamp, end })
    }

    /// Judges the end of a value that neither a client nor a cache has asked for. A `local` one leaves other disks alone.
    fn early_drop(
        &self,
        node: usize,
        owner: &Key,
        key: &Key,
        held: &HeldValue,
        is_local: bool,
    ) -> Option<String> {
        let (losses, ledger) = (&self.losses, &self.keys[key]);
        let is_only_copy = ledger.disks.iter().all(|(other, row)| *other == node || row.dots.is_empty());
        let born = held.dots.iter().map(|dot| ledger.versions[dot].born).min()?;
        // Resyncs and moves also remove rows.
        let is_final = !is_local || is_only_copy && !self.was_resynced(key) && self.upset_at <= born;
        // Wrong clocks confirm each other, and a process without a peer has only its own.
        let could_know = losses.ahead.len() < 2
            && !((is_only_copy || losses.is_alone) && losses.started_ahead.contains(&node));
        let left = Duration::from_millis(held.end.saturating_sub(losses.true_time.0));
        let is_early = losses.is_clock_wrong
            && held.end != NEVER
            && left > CLOCK_ERROR_MAX
            && !losses.mistimed.contains(owner);
        (is_early && is_final && could_know && ledger.upset_at == 0)
            .then(|| format!("dropped a value for all nodes that has {} s to live", left.as_secs()))
    }

    /// An eviction needs a cache whose keys exceed its limit, at least with all the versions that they ever had.
    fn needless_eviction(&self, owner: &Key) -> Option<String> {
        let is_full = |(prefix, limit): &(Vec<u8>, u64)| {
            let rows = self.keys.iter().filter(|(key, _)| key.as_bytes().starts_with(prefix));
            let sizes = rows.flat_map(|(key, ledger)| {
                ledger.versions.values().map(|it| key.as_bytes().len() + it.version.value.len())
            });
            owner.as_bytes().starts_with(prefix) && sizes.sum::<usize>() as u64 > *limit
        };
        (!self.losses.caches.iter().any(is_full)).then(|| "evicted a key that is in no full cache".to_owned())
    }
}

/// Whether a request leaves a string no time to live.
pub(super) fn evicts_string(request: &Request) -> bool {
    matches!(request, Request::Expire { lifetime: Lifetime::For(Duration::ZERO), .. })
}

/// The deadline of an evicted element. Its marker is from before that time.
pub(super) fn evicted_deadline(version: &Version) -> Option<u64> {
    let (true, Causality::Cell(cell)) = (version.tombstone, &version.causality) else { return None };
    let cell = super::collections::fields_of(cell);
    cell["ended"].as_u64().filter(|ended| cell["since"].as_u64() < Some(*ended))
}

/// Whether a tombstone names an evicted element or a written value without increments, and ranks with it.
pub(super) fn is_marker(version: &Version) -> bool {
    let (true, Causality::Cell(cell)) = (version.tombstone, &version.causality) else { return false };
    let cell = super::collections::fields_of(cell);
    cell["base"]["tombstone"] == false && cell["is_counted"] == false || evicted_deadline(version).is_some()
}
