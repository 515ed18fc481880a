//! The one assembly of a node, for the server, the test cluster and the simulator. They differ only in disk, clock and network.
//!
//! An [`AssembledNode`] runs in the loop of the driver. Its [`NodeServices`] run beside that loop, as clients of the store.

mod node;
mod services;

pub use node::AssembledNode;
pub use services::NodeServices;
pub(crate) use services::{HostFacts, STEP_TIME_MAX};

#[cfg(test)]
#[cfg(feature = "lua")]
mod growth_tests;
