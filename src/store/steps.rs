//! Atomic steps: their limits, and the way to a node that holds all their keys.

use std::time::Duration;

use itertools::Itertools;

use super::error::{Cause, StoreError};
use super::state::Store;
use crate::model::steps::{AtomicStep, STEPS_BYTES_MAX, STEPS_MAX, StepAction, StepOutcome};
use crate::model::{Reply, Request};
use crate::protocol::gate::{LAG_WAIT_MAX, RowUse};

impl Store {
    /// Carries out all steps on one node, or none. The error of a single step names its number and its key.
    pub(crate) async fn atomic(&self, steps: Vec<AtomicStep>) -> Result<Vec<StepOutcome>, StoreError> {
        if steps.is_empty() {
            return Ok(Vec::new());
        }
        self.check_steps(&steps)?;
        self.confirm_absences(&steps).await?;
        let keys: Vec<_> = steps.iter().map(|step| step.key.clone()).collect();
        match self.write_for_client(Request::Atomic { steps }, Duration::ZERO).await? {
            Reply::Applied(outcomes) if outcomes.len() == keys.len() => Ok(outcomes),
            Reply::StepRefused { index, refusal } if (index as usize) < keys.len() => {
                let error = StoreError::from(refusal);
                let text =
                    format!("operation {index} on {}: {error}; nothing was changed", keys[index as usize]);
                Err(StoreError::new(error.cause().clone(), text))
            }
            other => Err(StoreError::unexpected(&other)),
        }
    }

    /// Steps on several partitions cannot wait at the gate of one. While this node is behind, reads of their keys wait in their place.
    async fn confirm_absences(&self, steps: &[AtomicStep]) -> Result<(), StoreError> {
        let mut partitions = steps.iter().map(|step| self.0.placement.partition_of(step.key.as_bytes()));
        if partitions.all_equal() || !self.is_behind()? {
            return Ok(());
        }
        let began = self.uptime();
        for step in
            steps.iter().filter(|step| RowUse::of_step(step, self.policy(&step.key)) == RowUse::Builds)
        {
            if self.uptime().since(began) < LAG_WAIT_MAX {
                // The steps report the reason for a failure.
                drop(Box::pin(self.read_now(&step.key, None)).await);
            }
        }
        Ok(())
    }

    fn check_steps(&self, steps: &[AtomicStep]) -> Result<(), StoreError> {
        if steps.len() > STEPS_MAX {
            let text = format!("at most {STEPS_MAX} keys can be changed atomically");
            return Err(StoreError::new(Cause::TooLarge(STEPS_MAX), text));
        }
        for step in steps {
            if let StepAction::Put { value, content_type, ttl } = &step.action {
                self.check_value(value, content_type, *ttl)?;
            }
        }
        if steps.iter().map(AtomicStep::size).sum::<usize>() > STEPS_BYTES_MAX {
            let text = "keys and values that are changed atomically can have about 1 MiB together";
            return Err(StoreError::new(Cause::TooLarge(STEPS_BYTES_MAX), text));
        }
        AtomicStep::written_twice(steps).map_or(Ok(()), |key| {
            Err(StoreError::new(Cause::Argument, format!("{key} is written twice; write each key once")))
        })
    }
}
