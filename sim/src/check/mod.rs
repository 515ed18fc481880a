//! The invariants of disks and messages, and the checks of calls. [`promises`] lists them with their codes. The answers about
//! a key as a whole are left to [`reknit_judge`].
//!
//! Most checks judge [`facts`], which only the [`crate::oracle`] gathers; the others read a disk or a message
//! directly. A check never raises a false alarm: if the facts do not prove a violation, it reports nothing.
//!
//! Each check has a unit test with a history that it must reject, and a similar one that it must accept.
//! These properties have no check:
//! - Sessions of clients across nodes: no token promises anything. At a single node, reads never go back,
//!   which the judge covers.
//! - Bounds of queues and tables: unit tests of the node cover them.
//! - The internal state of a sync session: `CONV`, `MERK`, `L-REPL` and `QUIET` check its result.
//! - Linearizability: Reknit does not promise it.

pub mod promises;
pub mod violation;
pub mod dump;

pub(crate) mod placed;
pub mod rank;
pub mod no_invention;
pub mod version_text;
pub(crate) mod version_names;
pub mod facts;

pub mod dot;
pub mod version_order;
pub mod clock;

pub mod convergence;
pub mod replication;
pub(crate) mod cells;
pub(crate) mod concurrent;

pub(crate) mod census;
pub(crate) mod answers;
pub(crate) mod refusals;
pub(crate) mod health;

pub mod index;
pub mod range_digests;
pub mod disk;
pub(crate) mod links;
pub mod membership;
pub mod wire;
pub mod bounded;

pub use dump::Dump;
pub use violation::{Finding, Phase, Site, Violation};
