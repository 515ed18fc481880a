//! Two worlds that run the same scenario: [`fast`] steps nodes directly, [`full`] runs the real driver on
//! madsim.
//!
//! The [`Harness`] is common to both. It knows the scenario, draws the faults and judges what it observes; a
//! world only knows how to run nodes. The world asks for the next [`Order`], carries it out, and reports
//! everything that a node does. So both worlds have the same faults and the same checks.
//!
//! A third world, [`real`], plays a scenario on processes. It cannot look into them, so it has a conductor of its own.

pub mod order;
pub mod result;
pub mod requests;
pub mod settings;
pub mod harness;
mod node;
mod cables;
pub mod fast;
pub mod full;
pub mod real;

use std::time::Duration;

pub use harness::Harness;
pub use order::Order;
pub(crate) use result::STEPS_REFUSED;
pub use result::{NodeSummary, RunResult};

/// The state in which a world ends.
#[derive(Debug)]
pub struct FinishedWorld {
    /// The harness; [`Harness::finish`] returns the result of the run.
    pub harness: Harness,
    /// Virtual time at the end.
    pub at: Duration,
    /// The final state of each node, in the order of the scenario.
    pub nodes: Vec<NodeSummary>,
}

#[cfg(test)]
mod expectation_tests;
