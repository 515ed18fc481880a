//! A deterministic simulator for any [`Actor`](reknit_actor::Actor).
//!
//! It runs a cluster of your actors in simulated time, with faults of links, processes, clocks and disks. A seed
//! determines a whole run. A failing run is shrunk to a short YAML scenario, and drawn as `report.html`.
//!
//! ```
//! use reknit_actor::{Actor, Disk, Fatal, Input, NodeId, Now, Output, Start};
//! use reknit_actor_sim::{Cluster, Draws, System, Verb, Violation};
//!
//! /// Should hand out each number once, but never syncs its disk.
//! struct Tickets(Disk, Vec<Output<Self>>);
//!
//! impl Actor for Tickets {
//!     type Config = ();
//!     type Message = ();
//!     type Request = ();
//!     type Reply = u64;
//!
//!     fn open(start: Start<()>) -> Result<Self, Fatal> {
//!         Ok(Tickets(start.disk, Vec::new()))
//!     }
//!
//!     fn handle(&mut self, _: Now, input: Input<Self>) -> Result<(), Fatal> {
//!         if let Input::Request { id, .. } = input {
//!             let reply = self.0.get("last")?.unwrap_or(0_u64) + 1;
//!             self.0.put("last", &reply)?;
//!             self.1.push(Output::Reply { id, reply });
//!         }
//!         Ok(())
//!     }
//!
//!     fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
//!         Ok(std::mem::take(&mut self.1))
//!     }
//! }
//!
//! #[derive(Default)]
//! struct Office;
//!
//! impl System for Office {
//!     type Actor = Tickets;
//!     const NODES: std::ops::RangeInclusive<usize> = 1..=1;
//!     const VERBS: &[Verb<()>] = &[Verb { syntax: "take NODE", meaning: "Takes a ticket.", read: |_| Ok(()) }];
//!
//!     fn config(_: &NodeId) {}
//!
//!     fn draw(&mut self, _: &mut Draws) -> Option<String> {
//!         Some("take".into())
//!     }
//!
//!     fn judge(&mut self, cluster: &Cluster<Tickets>) -> Result<(), Violation> {
//!         let tickets: Vec<_> = cluster.history().iter().filter_map(|call| call.reply()).collect();
//!         match tickets.is_sorted_by(|earlier, later| earlier < later) {
//!             true => Ok(()),
//!             false => Err(Violation::new("ticket-twice", format!("the tickets are {tickets:?}"))),
//!         }
//!     }
//! }
//!
//! # let folder = tempfile::tempdir().unwrap();
//! # std::env::set_current_dir(folder.path()).unwrap();
//! let report = reknit_actor_sim::run::<Office>("seeds=0..100").unwrap();
//! println!("{}", report.text);
//! assert_eq!(report.failures[0].violation.code, "ticket-twice");
//! assert!(report.failures[0].steps.len() <= 4); // take, crash, restart, take
//! ```
//!
//! | to do this | start with |
//! |---|---|
//! | describe your operations and checks | [`System`] |
//! | simulate inside `cargo test` | [`simulate`] |
//! | simulate as a command, with `help` and `schema` | [`main`] |
//! | check a history against a sequential model | [`linearizable`] |
//!
//! The guide `docs/own-actors.md` in this package leads from an empty crate to a fixed bug. `docs/actor-simulator.md`
//! lists the faults, checks and limits. `examples/leader.rs` has an elected leader, clients that retry, and a [`Model`].

#[doc(hidden)]
pub mod parts;
mod verb;
mod device;
mod cluster;
mod attempts;
mod follow_up;
mod system;
mod action;
mod density;
mod scenario;
mod manual;
mod plan;
mod aim;
mod effort;
mod trace;
mod pulse;
mod linearizability;
mod logs;
mod machine;
mod world;
mod play;
mod aimed_runs;
mod shrink;
mod easier;
mod picture;
mod options;
mod sweep;
mod command;

pub use cluster::{Call, Cluster, Violation};
pub use command::{main, run, simulate};
pub use follow_up::FollowUp;
pub use linearizability::{Effect, Model, linearizable};
pub use parts::draws::Draws;
pub use parts::operands::Operands;
pub use parts::words::SyntaxError;
pub use sweep::{Failure, Report};
pub use system::{Fault, System};
pub use verb::Verb;
