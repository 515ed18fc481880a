//! ABSENT, LIST, MIRROR and ATOM: the answers that clients get from a store.
//!
//! A key that changes during a call has many right answers. The others have one, which the [`Census`]es before and after
//! the call determine. Values with a deadline are judged only by that deadline, because the clocks of nodes differ.
//!
//! At the end of a run, every node must list all keys, and every mirror must become equal to the store. A key
//! that is incremented or gets a new deadline has all other checks only under `cell/` or, for increments, the
//! policy `counter`. Elsewhere it must only converge.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::StoreErrorKind;
use reknit::internals::model::{Causality, Key, Policies, Stamp, Version};
use reknit::internals::protocol::conflict::view;

use super::Finding;
use super::census::{CallScope, Census};
use super::promises::{ABSENT, ALIVE, ATOM, LIST, MIRROR, REPLY};
use super::version_text::ValueText;
use crate::scenario::calls::CallKind;

/// The answer that a client received.
#[derive(Clone, Debug)]
pub(crate) enum CallAnswer {
    Keys(Shown),
    Exported(BTreeSet<Key>),
    /// The result of a write.
    Done(String),
    /// `word` is the kind as scenarios write it.
    Error {
        kind: StoreErrorKind,
        word: &'static str,
        text: String,
    },
    /// The node stopped, or the call never ended.
    Silence,
}

/// The keys of a read, a listing or a mirror.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shown {
    pub keys: BTreeMap<Key, ShownState>,
    /// The keys that arrived in this call, in their order.
    pub delivered: Vec<(Key, ShownState)>,
    /// Whether the store said that nothing is missing.
    pub is_complete: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ShownState {
    Values(Vec<ShownValue>),
    Unreadable,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ShownValue {
    pub bytes: Bytes,
    /// In milliseconds after 1970.
    pub expires_at: Option<u64>,
}

/// The condition of an atomic step.
#[derive(Debug)]
pub(crate) struct GuardedKey {
    pub key: Key,
    /// The tag that the key must have; `None` if it must be absent.
    pub tag: Option<String>,
    /// Whether no step of the run deletes the key or lets it expire.
    pub is_permanent: bool,
    /// Whether the key has ever had an element. Its own row then does not tell whether it exists.
    pub has_had_elements: bool,
}

/// A call that has ended.
#[derive(Debug)]
pub(crate) struct JudgedCall<'a> {
    pub kind: &'a CallKind,
    pub scope: &'a CallScope,
    pub guards: &'a [GuardedKey],
    pub policies: &'a Policies,
    /// The disks before and after the call. `None` if a disk or a member was lost or added in between.
    pub censuses: Option<(&'a Census, &'a Census)>,
    /// The rows that the node must have once it has copied its data.
    pub owed: &'a BTreeMap<Key, Vec<Version>>,
    /// Those keys of a mirror of which a new version has become durable during the call.
    pub written: &'a BTreeSet<Key>,
    /// The slowest wall clock at the beginning, in milliseconds. `None` if a clock was set during the call.
    pub slowest_clock: Option<u64>,
    /// Whether all faults had long ended.
    pub is_final: bool,
}

impl Shown {
    pub fn of(delivered: Vec<(Key, ShownState)>, is_complete: bool) -> Shown {
        Shown { keys: delivered.iter().cloned().collect(), delivered, is_complete }
    }

    /// An incomplete answer may lack keys, but those that it delivers must be right.
    fn vouches_for(&self, key: &Key) -> bool {
        self.is_complete || self.keys.contains_key(key) && self.delivered.iter().any(|(one, _)| one == key)
    }
}

impl CallAnswer {
    /// The reply to Redis commands, unless it has an error that only a fault can cause.
    pub fn reply(&self) -> Option<&str> {
        let CallAnswer::Done(text) = self else { return None };
        text.split("(error) ").skip(1).all(|error| error.starts_with("WRONGTYPE")).then_some(text)
    }

    /// The answer as a scenario writes it after `is`.
    pub fn word(&self, kind: &CallKind) -> String {
        match (self, kind) {
            (CallAnswer::Keys(shown), CallKind::Read(_)) => match shown.keys.values().next() {
                Some(ShownState::Values(values)) if values.len() == 1 => {
                    String::from_utf8_lossy(&values[0].bytes).into_owned()
                }
                Some(_) => "conflict".to_owned(),
                None => "absent".to_owned(),
            },
            (CallAnswer::Keys(shown), _) if shown.is_complete => shown.keys.len().to_string(),
            (CallAnswer::Keys(_), _) => "behind".to_owned(),
            (CallAnswer::Exported(keys), _) => keys.len().to_string(),
            (CallAnswer::Done(text), _) => text.clone(),
            (CallAnswer::Error { word, .. }, _) => (*word).to_owned(),
            (CallAnswer::Silence, _) => "unconfirmed".to_owned(),
        }
    }
}

/// The short form of a Redis reply: the items of a list with blanks between them, or the first word of an error.
pub(crate) fn plain(reply: &str) -> String {
    match reply.strip_prefix("(error) ") {
        Some(error) => error.split(' ').take(1).collect(),
        None if reply.starts_with('[') => reply.replace(['[', ']', '"', ','], ""),
        None => reply.to_owned(),
    }
}

impl ShownState {
    /// The state without the values that have a deadline.
    fn permanent(&self) -> ShownState {
        let ShownState::Values(values) = self else { return ShownState::Unreadable };
        let mut values: Vec<_> = values.iter().filter(|value| value.expires_at.is_none()).cloned().collect();
        values.sort();
        ShownState::Values(values)
    }

    fn expires(&self) -> bool {
        matches!(self, ShownState::Values(values) if values.iter().any(|value| value.expires_at.is_some()))
    }

    fn is_nothing(&self) -> bool {
        matches!(self, ShownState::Values(values) if values.is_empty())
    }

    fn text(&self) -> String {
        match self {
            ShownState::Unreadable => "an unreadable record".to_owned(),
            ShownState::Values(values) if values.is_empty() => "no value".to_owned(),
            ShownState::Values(values) => {
                let values: Vec<String> =
                    values.iter().map(|one| ValueText(&one.bytes).to_string()).collect();
                values.join(" and ")
            }
        }
    }
}

impl JudgedCall<'_> {
    /// The first promise that an answer violates.
    pub fn judge(&self, answer: &CallAnswer) -> Option<Finding> {
        let (verb, is_write) =
            (self.kind.verb(), matches!(self.kind, CallKind::Apply(_) | CallKind::Increment(..)));
        match (answer, self.kind) {
            (CallAnswer::Keys(shown), _) if shown.is_complete || !self.is_final => self
                .judge_delivery(shown)
                .or_else(|| self.judge_deadlines(shown))
                .or_else(|| self.judge_keys(shown))
                .or_else(|| self.judge_corrupt(shown))
                .or_else(|| self.judge_outdated(shown)),
            (CallAnswer::Keys(_), _) => Some(Finding::new(MIRROR, "the mirror never became current")),
            (CallAnswer::Exported(keys), _) => self.judge_coverage(|key| keys.contains(key)),
            // A key that was deleted has changed.
            (CallAnswer::Done(_), CallKind::Purge(_)) => self.judge_coverage(|_| false),
            (CallAnswer::Done(_), _) => self.judge_accepted(),
            (CallAnswer::Error { kind: StoreErrorKind::ConditionFailed, .. }, _) => self.judge_refused(),
            (CallAnswer::Error { kind: StoreErrorKind::Internal, text, .. }, _) => {
                Some(Finding::new(REPLY, format!("{verb} failed: {text}")))
            }
            (CallAnswer::Error { kind: StoreErrorKind::Invalid, text, .. }, _)
                if !is_write && matches!(self.scope, CallScope::Prefix(_)) =>
            {
                Some(Finding::new(LIST, format!("a valid {verb} was refused as invalid: {text}")))
            }
            (CallAnswer::Error { text, .. }, _) => {
                self.is_final.then(|| Finding::new(ALIVE, format!("{verb} kept failing: {text}")))
            }
            (CallAnswer::Silence, _) => {
                self.is_final.then(|| Finding::new(ALIVE, format!("{verb} never ended")))
            }
        }
    }

    /// Whether most keys of an answer had one right state.
    pub fn knows_most_of(&self, shown: &Shown) -> bool {
        let is_judged = |key: &&Key| shown.vouches_for(key) && self.steady_row(key).is_some();
        let steady = shown.keys.keys().filter(is_judged).count();
        self.censuses.is_some() && (shown.is_complete || steady > 0) && steady * 2 >= shown.keys.len()
    }

    /// Checks that only keys arrive that were asked for, and that a listing is in order.
    fn judge_delivery(&self, shown: &Shown) -> Option<Finding> {
        if let Some((key, _)) = shown.delivered.iter().find(|(key, _)| !self.scope.contains(key)) {
            let text = format!("{} returned a key that its client had not asked for", self.kind.verb());
            return Some(Finding::of_key(REPLY, key, text));
        }
        let CallKind::List { is_reverse, .. } = self.kind else { return None };
        let is_wrong = |pair: &&[(Key, ShownState)]| match is_reverse {
            true => pair[0].0 <= pair[1].0,
            false => pair[0].0 >= pair[1].0,
        };
        let pair = shown.delivered.windows(2).find(is_wrong)?;
        Some(Finding::of_key(LIST, &pair[1].0, format!("listed this key after {}", pair[0].0)))
    }

    /// Checks that the changes have no expired value. The judge sees only reads and listings.
    fn judge_deadlines(&self, shown: &Shown) -> Option<Finding> {
        let now = self.slowest_clock.filter(|_| matches!(self.kind, CallKind::Watch { .. }))?;
        shown.delivered.iter().find_map(|(key, state)| {
            let ShownState::Values(values) = state else { return None };
            let value = values.iter().find(|value| value.expires_at.is_some_and(|at| at <= now))?;
            let (verb, value, late) = (self.kind.verb(), ValueText(&value.bytes), now - value.expires_at?);
            Some(Finding::of_key(
                MIRROR,
                key,
                format!("{verb} returned {value} {late} ms after it had expired"),
            ))
        })
    }

    fn judge_keys(&self, shown: &Shown) -> Option<Finding> {
        let (_, after) = self.censuses?;
        let is_mirror = matches!(self.kind, CallKind::Watch { .. });
        after.keys().into_iter().chain(shown.keys.keys()).filter(|key| shown.vouches_for(key)).find_map(
            |key| {
                // A key without a row may have come and gone during the call. The next watch judges a mirror that has heard
                // of the first only.
                let is_known = |row: &&[Version]| !row.is_empty() || is_mirror && !self.written.contains(key);
                let row = self.steady_row(key).filter(is_known)?;
                if self.outlasts_deadline(key, row) {
                    return None;
                }
                let right = self.state_of(key, row, 0);
                // Increments after a deadline can outlast it, and expiry is no change for a mirror.
                let depends_on_time = right != self.state_of(key, row, Stamp::MILLIS_MAX)
                    || is_mirror
                        && row.iter().any(is_cell)
                        && shown.keys.get(key).is_some_and(ShownState::expires);
                let told = shown.keys.get(key).map_or(ShownState::Values(Vec::new()), ShownState::permanent);
                let (code, what) = match self.kind {
                    _ if told == right || depends_on_time => return None,
                    _ if told == ShownState::Unreadable && after.damaged_collections.contains(key) => {
                        return None;
                    }
                    CallKind::Watch { .. } => (MIRROR, "a current mirror has"),
                    CallKind::Read(_) if told.is_nothing() => (ABSENT, "a read found"),
                    CallKind::Read(_) => (REPLY, "a read found"),
                    _ => (LIST, "a complete listing has"),
                };
                let text = format!("{what} {}, but the key had {} all the time", told.text(), right.text());
                Some(Finding::of_key(code, key, text))
            },
        )
    }

    /// Checks that a listing does not make a corrupt key look deleted.
    fn judge_corrupt(&self, shown: &Shown) -> Option<Finding> {
        let (before, after) =
            self.censuses.filter(|_| shown.is_complete && matches!(self.kind, CallKind::List { .. }))?;
        let is_missing =
            |key: &&Key| before.is_corrupt(key) && after.is_corrupt(key) && !shown.keys.contains_key(key);
        let key = after.keys().into_iter().find(is_missing)?;
        Some(Finding::of_key(
            LIST,
            key,
            "a complete listing lacks the key, whose record was corrupt all the time",
        ))
    }

    /// Checks that neither a listing nor the changes bring an older value in place of a corrupt record.
    fn judge_outdated(&self, shown: &Shown) -> Option<Finding> {
        let code = match self.kind {
            CallKind::List { .. } => LIST,
            CallKind::Watch { .. } => MIRROR,
            _ => return None,
        };
        let (before, after) =
            self.censuses.filter(|(before, after)| !before.asks_others() && !after.asks_others())?;
        let is_wrong = |(key, state): &&(Key, ShownState)| {
            before.outdated.contains(key) && after.outdated.contains(key) && *state != ShownState::Unreadable
        };
        let (key, state) = shown.delivered.iter().find(is_wrong)?;
        let text = format!(
            "{} returned {}, but the record was corrupt all the time",
            self.kind.verb(),
            state.text()
        );
        Some(Finding::of_key(code, key, text))
    }

    /// Checks that an export or a prefix delete has reached every key.
    fn judge_coverage(&self, is_covered: impl Fn(&Key) -> bool) -> Option<Finding> {
        self.censuses?.1.keys().into_iter().filter(|key| !is_covered(key)).find_map(|key| {
            let row = self.steady_row(key)?;
            // The deadline of a concurrent version can end an increment that has none.
            let lasts = !self.state_of(key, row, Stamp::MILLIS_MAX).is_nothing();
            let right = Some(self.state_of(key, row, 0)).filter(|right| lasts && !right.is_nothing())?;
            let text =
                format!("{} missed the key, which had {} all the time", self.kind.verb(), right.text());
            Some(Finding::of_key(LIST, key, text))
        })
    }

    fn judge_accepted(&self) -> Option<Finding> {
        let (before, _) = self.censuses?;
        self.guards.iter().find_map(|guard| {
            let key = &guard.key;
            // The call itself may have changed the row. A permanent key has a value from its first one on.
            let first = before.row(key, self.owed(key)).filter(|_| guard.tag.is_none() && guard.is_permanent);
            let row = self.steady_row(key).or(first)?;
            let code = if guard.tag.is_none() { ABSENT } else { ATOM };
            let found = self.state_of(key, row, 0).text();
            let text = format!("apply went ahead although its condition was false: the key had {found}");
            (self.holds(guard, row) == Some(false)).then(|| Finding::of_key(code, key, text))
        })
    }

    fn judge_refused(&self) -> Option<Finding> {
        let holds = |guard: &GuardedKey| self.holds(guard, self.steady_row(&guard.key)?);
        let is_wrong = self.censuses.is_some() && self.guards.iter().all(|guard| holds(guard) == Some(true));
        is_wrong.then(|| Finding::new(ATOM, "apply was refused although all its conditions held"))
    }

    /// Whether a condition holds for a row. `None` if that depends on a clock or on an open conflict, or if the key may
    /// have come and gone.
    fn holds(&self, guard: &GuardedKey, row: &[Version]) -> Option<bool> {
        let policy = self.policies.of(&guard.key);
        let is_clear = row.iter().all(|version| version.expires_at.is_none()) && !policy.is_history();
        let tag = view::tag(policy, row, 0).map(|tag| tag.to_string());
        let may_be_collection = guard.has_had_elements && tag.is_none();
        (is_clear && !may_be_collection && (guard.is_permanent || !row.is_empty())).then(|| tag == guard.tag)
    }

    /// The versions that a key had before and after the call, and therefore all the time.
    fn steady_row(&self, key: &Key) -> Option<&[Version]> {
        let (before, after) = self.censuses?;
        before.row(key, self.owed(key)).filter(|row| after.row(key, self.owed(key)) == Some(row))
    }

    /// Whether a deadline ends only a part of concurrent increments. Their sum then depends on the node's clock.
    fn outlasts_deadline(&self, key: &Key, row: &[Version]) -> bool {
        let at = |millis| view::values(self.policies.of(key), row, millis);
        let has_cell = row
            .iter()
            .any(|version| matches!(version.causality, reknit::internals::model::Causality::Cell(_)));
        has_cell && row.len() > 1 && at(0) != at(u64::MAX - 1)
    }

    fn owed(&self, key: &Key) -> Option<&[Version]> {
        self.owed.get(key).map(Vec::as_slice)
    }

    fn state_of(&self, key: &Key, row: &[Version], millis: u64) -> ShownState {
        let policy = self.policies.of(key);
        if view::conflict(policy, row).is_some() {
            return ShownState::Unreadable;
        }
        let shown = |version: Version| ShownValue {
            expires_at: version.expires_at.map(|at| at.0),
            bytes: version.value,
        };
        ShownState::Values(view::values(policy, row, millis).into_iter().map(shown).collect()).permanent()
    }
}

fn is_cell(version: &Version) -> bool {
    matches!(version.causality, Causality::Cell(_))
}

/// The keys that one call of `apply` wrote, and that no other step of the run changes.
#[derive(Debug)]
pub(crate) struct AtomicGroup {
    pub keys: Vec<Key>,
    /// Whether the client was told that they were written. `None` if it was told nothing.
    pub is_written: Option<bool>,
}

impl AtomicGroup {
    /// Judges a listing of all these keys at a node that must have every write of the call.
    pub fn judge(&self, listing: &Shown) -> Option<Finding> {
        let (there, missing): (Vec<_>, Vec<_>) =
            self.keys.iter().partition(|key| listing.keys.contains_key(key));
        let (key, text) = match (self.is_written, there.first(), missing.first()) {
            (Some(false), Some(key), _) => (key, "the key exists although its apply was refused".to_owned()),
            (Some(true), _, Some(key)) => (key, "the key is missing although its apply succeeded".to_owned()),
            (None, Some(other), Some(key)) => {
                (key, format!("the key is missing, but {other} of its apply exists"))
            }
            _ => return None,
        };
        Some(Finding::of_key(ATOM, key, text))
    }
}

#[cfg(test)]
#[path = "answers_tests.rs"]
mod tests;
