//! Divides requests among turns, so that no client makes the others wait for all of its work.
//!
//! Requests run in the order of their arrival until the turn is long. If a transaction has made it long, the rest of its
//! pipeline is *put back*. Such pipelines take turns with each other, and later requests overtake them. No other request is
//! overtaken: a plain write must precede the calls that were sent after it, while a transaction checks that when it runs.

use std::collections::VecDeque;

use reknit_actor::parts::MAILBOX_MAX;

use super::state_machine::{Input, StateMachine};
use crate::model::{Now, Request};
use crate::storage::StorageError;

/// The requests that have reached a node, and have not run yet.
#[derive(Debug, Default)]
pub struct RequestQueue {
    arrived: VecDeque<Input>,
    /// The pipelines that were put back, the next one first. None is empty.
    put_back: VecDeque<VecDeque<Input>>,
}

impl RequestQueue {
    /// Handles the inputs of a turn, apart from the requests that have to wait. The caller then flushes the node.
    ///
    /// Timers and messages, the pipelines that were put back, and other requests each get the whole budget. So none starves another.
    ///
    /// # Errors
    /// The storage failed.
    pub fn run_turn(
        &mut self,
        node: &mut impl StateMachine,
        now: Now,
        inputs: Vec<Input>,
    ) -> Result<(), StorageError> {
        for input in inputs {
            match input {
                Input::Request { .. } => self.add(input),
                Input::Message { .. } | Input::Tick => node.handle(now, input)?,
            }
        }
        self.run_put_back(node, now)?;
        self.run_arrived(node, now)?;
        // An input may have set a timer to the current time. It fires in the same turn.
        if node.next_wakeup().is_some_and(|at| at <= now.mono) {
            node.handle(now, Input::Tick)?;
        }
        Ok(())
    }

    /// Whether no request waits for the next turn.
    pub fn is_empty(&self) -> bool {
        self.arrived.is_empty() && self.put_back.is_empty()
    }

    /// Whether the next turn should bring further requests. If not, they stay in the mailbox, which refuses those beyond its limit.
    pub fn has_room(&self) -> bool {
        self.arrived.is_empty() && self.put_back.iter().map(VecDeque::len).sum::<usize>() < MAILBOX_MAX
    }

    fn add(&mut self, request: Input) {
        let pipeline = pipeline_of(&request);
        let earlier = self.put_back.iter_mut().find(|rest| pipeline_of(&rest[0]) == pipeline);
        earlier.unwrap_or(&mut self.arrived).push_back(request);
    }

    fn run_put_back(&mut self, node: &mut impl StateMachine, now: Now) -> Result<(), StorageError> {
        renew_budget(node);
        while let Some(mut rest) = self.put_back.pop_front() {
            node.handle(now, rest.pop_front().expect("no pipeline is empty"))?;
            if !rest.is_empty() {
                self.put_back.push_back(rest);
            }
            if node.is_turn_long() {
                break;
            }
        }
        Ok(())
    }

    fn run_arrived(&mut self, node: &mut impl StateMachine, now: Now) -> Result<(), StorageError> {
        renew_budget(node);
        while let Some(request) = self.arrived.pop_front() {
            let pipeline = pipeline_of(&request);
            node.handle(now, request)?;
            if node.is_turn_long() {
                pipeline.into_iter().for_each(|pipeline| self.put_back(pipeline));
                break;
            }
        }
        Ok(())
    }

    fn put_back(&mut self, pipeline: usize) {
        let rest: VecDeque<Input>;
        (rest, self.arrived) =
            self.arrived.drain(..).partition(|request| pipeline_of(request) == Some(pipeline));
        if !rest.is_empty() {
            self.put_back.push_back(rest);
        }
    }
}

fn pipeline_of(request: &Input) -> Option<usize> {
    match request {
        Input::Request { request: Request::Procedure(procedure), .. } => procedure.pipeline(),
        _ => None,
    }
}

fn renew_budget(node: &impl StateMachine) {
    if let Some(budget) = node.budget() {
        budget.renew();
    }
}
