//! Atomic steps: conditions on several keys and their writes, which one node carries out all or not at all.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::amount::Amount;
use super::key::Key;
use super::lifetime::Lifetime;
use super::sent_duration;
use super::version::{Version, VersionId};

/// Maximum number of steps in one request.
pub const STEPS_MAX: usize = 1000;
/// Maximum size of the keys and values of all steps, and of the values that they read. Both fit into a message.
pub const STEPS_BYTES_MAX: usize = Version::VALUE_BYTES_MAX + (128 << 10);
/// Maximum number of steps of a transaction, and their size. Beyond [`STEPS_BYTES_MAX`], they cannot be forwarded.
pub(crate) const TRANSACTION_STEPS_MAX: usize = 65_536;
pub(crate) const TRANSACTION_BYTES_MAX: usize = 8 << 20;

/// A condition on one key, and what happens to the key if the conditions of all steps hold.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct AtomicStep {
    /// The key.
    pub key: Key,
    /// The condition. It applies to the state before all writes.
    pub condition: StepCondition,
    /// The action.
    pub action: StepAction,
}

/// The condition of a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StepCondition {
    /// No condition.
    None,
    /// The key has no live value.
    Absent,
    /// The key has this tag.
    Matches(uuid::Uuid),
    /// The key does not have this tag.
    Differs(uuid::Uuid),
}

/// The action of a step.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum StepAction {
    /// Nothing: the step is only a condition.
    Check,
    /// Returns the live values before all writes.
    Read,
    /// Writes a value. It replaces all concurrent values that the node has.
    Put {
        /// The bytes to store.
        value: Bytes,
        /// The media type of the bytes.
        content_type: String,
        /// Lifetime of the value.
        #[serde(default, deserialize_with = "sent_duration::optional")]
        ttl: Option<Duration>,
    },
    /// Deletes the key.
    Delete,
    /// Adds an integer, and returns the new value.
    Add(i64),
    /// Adds a decimal number, and returns the new value.
    AddDecimal(Amount),
    /// Changes the deadline of a key that has a value.
    Expire(Lifetime),
}

/// The result of a step.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct StepOutcome {
    /// The version that the step wrote.
    pub written: Option<VersionId>,
    /// The values that the step returns.
    pub values: Vec<Version>,
}

impl AtomicStep {
    /// Whether the step changes its key.
    pub fn is_write(&self) -> bool {
        !matches!(self.action, StepAction::Check | StepAction::Read)
    }

    /// An upper bound for the size of the step in a message.
    pub fn size(&self) -> usize {
        let value = match &self.action {
            StepAction::Put { value, content_type, .. } => value.len() + content_type.len(),
            _ => 0,
        };
        self.key.as_bytes().len() + value + 48
    }

    /// The first key that several steps write. Whether the second write is allowed could depend on the first.
    pub fn written_twice(steps: &[AtomicStep]) -> Option<&Key> {
        let mut written = BTreeSet::new();
        steps.iter().filter(|step| step.is_write()).map(|step| &step.key).find(|key| !written.insert(*key))
    }

    /// Whether this step goes on where the one before it ends: increments follow a write of their key, and a change of the
    /// deadline follows an increment.
    pub(crate) fn continues(&self, before: &AtomicStep) -> bool {
        use StepAction::{Add, AddDecimal, Delete, Expire, Put};
        let may_follow = matches!(
            (&before.action, &self.action),
            (Put { .. } | Delete | Add(_) | AddDecimal(_), Add(_) | AddDecimal(_))
                | (Add(_) | AddDecimal(_), Expire(_))
        );
        may_follow && self.key == before.key && self.condition == StepCondition::None
    }

    /// The steps in groups, of which each continues its first step.
    pub(crate) fn chains(steps: &[AtomicStep]) -> impl Iterator<Item = &[AtomicStep]> {
        steps.chunk_by(|before, step| step.continues(before))
    }

    /// Whether a node can carry out these steps. It checks this itself, because they may come from a peer.
    pub fn are_valid(steps: &[AtomicStep]) -> bool {
        let fits = |step: &AtomicStep| match &step.action {
            StepAction::Put { value, content_type, .. } => {
                value.len() <= Version::VALUE_BYTES_MAX
                    && content_type.len() <= Version::CONTENT_TYPE_BYTES_MAX
            }
            _ => true,
        };
        let mut written = BTreeSet::new();
        (1..=TRANSACTION_STEPS_MAX).contains(&steps.len())
            && steps.iter().all(fits)
            && steps.iter().map(AtomicStep::size).sum::<usize>() <= TRANSACTION_BYTES_MAX
            && AtomicStep::chains(steps).all(|chain| !chain[0].is_write() || written.insert(&chain[0].key))
    }
}
