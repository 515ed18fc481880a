//! The deterministic simulator: runs a cluster with random or scripted faults and checks the promises of the
//! store.
//!
//! In reading order: a [`scenario`] describes the cluster, its clients and faults; [`plan`] draws a random
//! run from a seed; [`random`], [`clocks`], [`links`] and [`disks`] model the machines; a [`world`] runs the
//! scenario and reports its observations to the [`oracle`]; [`check`] defines the promises; [`shrink`]
//! reduces a failure to a small scenario.

#[cfg(not(madsim))]
compile_error!(
    "built without --cfg madsim: a RUSTFLAGS variable replaced .cargo/config.toml. \
     Unset it, or append: RUSTFLAGS=\"... --cfg madsim\""
);

pub mod aged_disks;
pub mod args;
mod calls;
pub mod check;
pub mod diff;
pub mod disks;
pub mod crash_points;
mod file_damage;
mod page_damage;
pub mod oracle;
mod referee;
pub mod links;
pub mod members;
pub mod mutants;
pub mod outcome;
pub mod panics;
pub mod partitions;
pub mod plan;
pub mod random;
pub mod report;
pub mod run;
pub mod scenario;
pub mod searches;
pub mod shrink;
pub mod sweep;
pub mod trace;
pub mod world;

use reknit_actor_sim::parts::event_loop;
pub use reknit_actor_sim::parts::{clocks, suggest};

#[cfg(test)]
mod hazards_tests;
#[cfg(test)]
mod manual;
