//! Atomic steps. The node checks all of them before it writes the first. They are one input, so they share a storage
//! transaction: readers of this node and a restart see all writes or none. Peers receive them as separate versions.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::Node;
use super::space::growth::Growth;
use crate::collections::RemovalScope;
use crate::model::steps::{AtomicStep, STEPS_BYTES_MAX, StepAction, StepCondition, StepOutcome};
use crate::model::{
    Ack, Amount, Condition, Dot, Key, Lifetime, NamedRefusal, Now, PartitionId, Refusal, Reply,
};
use crate::protocol::changes::weight;
use crate::protocol::conflict::{admission, view};
use crate::protocol::replica::{Change, WriteLinks};
use crate::protocol::replication::items::is_item_row;
use crate::storage::rows::Record;
use crate::storage::{Storage, StorageError};

/// The replicas that hold the keys of some steps.
pub(crate) trait StepReplicas {
    /// The type of their stores.
    type Disk: Storage;

    /// Lets the replica of a key do some work.
    fn with_replica<T>(
        &mut self,
        now: Now,
        key: &Key,
        work: impl FnOnce(&mut Node<Self::Disk>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError>;

    /// The partition of a key, if items name the rest of their job.
    fn named_partition(&self, _key: &Key) -> Option<PartitionId> {
        None
    }

    /// Carries out all steps, or none. They have passed the gate.
    fn run_steps(&mut self, now: Now, steps: Vec<AtomicStep>) -> Result<Reply, StorageError> {
        if !AtomicStep::are_valid(&steps) {
            return Ok(Reply::Refused(Refusal::Policy("the atomic steps exceed their limits".into())));
        }
        let (mut checked, mut bytes) = (Vec::new(), 0);
        for chain in AtomicStep::chains(&steps) {
            let (index, step) = (checked.len() as u32, &chain[0]);
            let found = match self.with_replica(now, &step.key, |node| node.check_chain(now, chain))? {
                Ok(found) => found,
                // Another node may carry out the steps.
                Err(refusal @ (Refusal::Mode(_) | Refusal::DiskFull)) => return Ok(Reply::Refused(refusal)),
                Err(refusal) => return Ok(Reply::StepRefused { index, refusal }),
            };
            bytes +=
                if found.outcome.values.is_empty() { 0 } else { weight(&step.key, &found.outcome.values) };
            if bytes > STEPS_BYTES_MAX {
                let refusal = Refusal::Policy("atomic steps can read at most 1 MiB together".into());
                return Ok(Reply::StepRefused { index, refusal });
            }
            checked.push(found);
            checked.extend(chain[1..].iter().map(|_| CheckedStep::default()));
        }
        // All replicas of a node share one disk.
        let growth = checked.iter().fold(Growth::default(), |sum, step| sum + step.growth);
        if let Some(first) = steps.first()
            && let Some(refusal) =
                self.with_replica(now, &first.key, |node| Ok(node.refuses_growth(growth)))?
        {
            return Ok(Reply::Refused(refusal));
        }
        let (mut outcomes, mut written) = (Vec::with_capacity(steps.len()), BTreeMap::new());
        for (step, CheckedStep { condition, outcome, .. }) in steps.into_iter().zip(checked) {
            let (home, is_item) = (self.named_partition(&step.key), adds_item(&step));
            let Some(change) = change_of(step.action) else {
                outcomes.push(outcome);
                continue;
            };
            let elsewhere = written.iter().take_while(|_| is_item).filter(|(id, _)| Some(**id) != home);
            let after = elsewhere.map(|(id, dot)| (*id, *dot)).collect();
            let outcome = self
                .with_replica(now, &step.key, |node| node.write_step(&step.key, &condition, change, after))?;
            written.extend(home.zip(outcome.written.map(|id| id.dot)));
            outcomes.push(outcome);
        }
        Ok(Reply::Applied(outcomes))
    }
}

impl<S: Storage> StepReplicas for Node<S> {
    type Disk = S;

    fn with_replica<T>(
        &mut self,
        _now: Now,
        _key: &Key,
        work: impl FnOnce(&mut Node<S>) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        work(self)
    }
}

/// A step that may be carried out.
#[derive(Default)]
struct CheckedStep {
    /// The condition for its write.
    condition: Condition,
    /// Its result, if it writes nothing.
    outcome: StepOutcome,
    /// The growth by its whole chain.
    growth: Growth,
}

impl<S: Storage> Node<S> {
    /// Checks steps that continue each other. Returns the result of the first one.
    fn check_chain(
        &mut self,
        now: Now,
        chain: &[AtomicStep],
    ) -> Result<Result<CheckedStep, Refusal>, StorageError> {
        self.set_time(now)?;
        let step = &chain[0];
        self.check_disk()?;
        if let Some(refusal) = self.refuses(self.copies(Ack::Local)).filter(|_| step.is_write()) {
            return Ok(Err(refusal));
        }
        let record = self.recent_record(&step.key)?;
        let policy = self.cx.replica.policy(&step.key);
        let refusal = match change_of(step.action.clone()) {
            Some(change) => match self.refuses_under_majority(&step.key, &change, true) {
                None => self.collection_refuses(&step.key, &record, &step.condition.into(), &change)?,
                refusal => refusal,
            },
            None if step.action == StepAction::Read => {
                self.collection_sight(&step.key, &record)?.refusal(NamedRefusal::WrongType)
            }
            None if step.condition != StepCondition::Absent => None,
            None => self.collection_sight(&step.key, &record)?.refusal(Refusal::Condition { found: None }),
        };
        if let Some(refusal) = refusal {
            return Ok(Err(refusal));
        }
        let state = self.cx.replica.state_for_write(now, record.versions());
        let given = Condition::from(step.condition);
        // No limit of a policy refuses a delete, so this checks the condition alone.
        if let Some(refusal) = admission::refuse(policy, state, &given, &Change::Tombstone) {
            return Ok(Err(refusal));
        }
        // A write that names the tag of concurrent values replaces them.
        let tag = policy.has_causality_tokens().then(|| view::tag(policy, state.versions, state.millis));
        let condition = tag.flatten().map_or(given, |tag| Condition::Matches(vec![tag]));
        let change = change_of(step.action.clone());
        if let Some(Err(refusal)) =
            change.map(|change| self.admit_write(&step.key, &record, &condition, change))
        {
            return Ok(Err(refusal));
        }
        if chain.len() > 1 {
            let old = view::shown(policy, state.versions, state.millis).map(|version| version.value.clone());
            if let Err(refusal) = self.check_increments(old, chain) {
                return Ok(Err(refusal));
            }
        }
        let mut growth = Growth::default();
        for change in chain.iter().filter_map(|step| change_of(step.action.clone())) {
            growth = growth + self.growth(&step.key, &record, &condition, &change)?;
        }
        let is_read = step.action == StepAction::Read;
        let values = if is_read { view::values(policy, state.versions, state.millis) } else { Vec::new() };
        Ok(Ok(CheckedStep { condition, outcome: StepOutcome { written: None, values }, growth }))
    }

    /// Checks each increment of a chain against the value that the steps before it leave.
    fn check_increments(&self, mut value: Option<Bytes>, chain: &[AtomicStep]) -> Result<(), Refusal> {
        for step in chain {
            let sum = match &step.action {
                StepAction::Add(delta) => Amount::add_integer(value.as_deref(), *delta)?,
                StepAction::AddDecimal(delta) => Amount::add_decimal(value.as_deref(), *delta)?,
                action => {
                    value =
                        if let StepAction::Put { value, .. } = action { Some(value.clone()) } else { None };
                    continue;
                }
            };
            value = Some(sum.to_string().into());
            // The policy must allow increments.
            let change = change_of(step.action.clone()).expect("an increment is a change");
            self.admit_write(&step.key, &Record::Absent, &Condition::None, change)?;
        }
        Ok(())
    }

    fn write_step(
        &mut self,
        key: &Key,
        condition: &Condition,
        change: Change,
        after: Vec<(PartitionId, Dot)>,
    ) -> Result<StepOutcome, StorageError> {
        if key.is_head() {
            return self.clear_collection(key).map(|()| StepOutcome::default());
        }
        if let (Some(owner), Change::Value { value, .. }) =
            (key.owner().filter(|_| key.names_ranges()), &change)
        {
            return self.begin_removals(&owner, RemovalScope::decode(value)).map(|()| StepOutcome::default());
        }
        if matches!(change, Change::Tombstone) && key.row_part().is_some() {
            return Ok(StepOutcome { written: self.remove_row(key)?, values: Vec::new() });
        }
        let (current, is_increment) = (self.recent_record(key)?, change.is_increment());
        let entry = self.write(
            key.clone(),
            &current,
            condition,
            change,
            WriteLinks { after, ..WriteLinks::default() },
        )?;
        // The parts of a counter can be large, and clients need only its sum.
        let sum = || crate::model::Version { causality: Default::default(), ..entry.version.clone() };
        let outcome =
            StepOutcome { written: Some(entry.version.id()), values: Vec::from_iter(is_increment.then(sum)) };
        self.replication.push(entry);
        Ok(outcome)
    }
}

/// Whether a step writes the item of a queue.
pub(crate) fn adds_item(step: &AtomicStep) -> bool {
    matches!(step.action, StepAction::Put { .. }) && is_item_row(&step.key)
}

fn change_of(action: StepAction) -> Option<Change> {
    match action {
        StepAction::Check | StepAction::Read => None,
        StepAction::Put { value, content_type, ttl } => Some(Change::Value { value, content_type, ttl }),
        StepAction::Delete => Some(Change::Tombstone),
        StepAction::Add(delta) => Some(Change::Add { delta, lifetime: Lifetime::Keep }),
        StepAction::AddDecimal(delta) => Some(Change::AddDecimal { delta, lifetime: Lifetime::Keep }),
        StepAction::Expire(lifetime) => Some(Change::Expire(lifetime)),
    }
}
