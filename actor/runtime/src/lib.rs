//! Actors as plain values, and a runtime for them.
//!
//! An [`Actor`] has no threads, sockets or clock of its own. It takes inputs and returns outputs. The same code
//! therefore runs for real, with [`serve`], and under faults in the deterministic simulator `reknit-actor-sim`.
//!
//! ```
//! use reknit_actor::{Actor, Disk, Fatal, Input, Now, Output, Start, serve};
//!
//! /// Hands out each number once, also across crashes.
//! struct Tickets {
//!     disk: Disk,
//!     outputs: Vec<Output<Self>>,
//! }
//!
//! impl Actor for Tickets {
//!     type Config = ();
//!     type Message = ();
//!     type Request = ();
//!     type Reply = u64;
//!
//!     fn open(start: Start<()>) -> Result<Self, Fatal> {
//!         Ok(Tickets { disk: start.disk, outputs: Vec::new() })
//!     }
//!
//!     fn handle(&mut self, _: Now, input: Input<Self>) -> Result<(), Fatal> {
//!         if let Input::Request { id, .. } = input {
//!             let ticket = self.disk.get("last")?.unwrap_or(0_u64) + 1;
//!             self.disk.put("last", &ticket)?;
//!             self.outputs.push(Output::Reply { id, reply: ticket });
//!         }
//!         Ok(())
//!     }
//!
//!     fn flush(&mut self, _: Now) -> Result<Vec<Output<Self>>, Fatal> {
//!         self.disk.sync()?;
//!         Ok(std::mem::take(&mut self.outputs))
//!     }
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Fatal> {
//! # let folder = tempfile::tempdir()?;
//! # let data_dir = folder.path();
//! for expected in [1, 2] {
//!     let node = serve::<Tickets>("a", &[("a", "127.0.0.1:0")], data_dir, ()).await?;
//!     assert_eq!(node.ask(()).await?, expected);
//!     node.stop().await?;
//! }
//! # Ok(())
//! # }
//! ```
//!
//! | to do this | start with |
//! |---|---|
//! | serve with a secret, supervision, changing members or clients in other processes | [`Service`] |
//! | keep several timers | [`Timers`] |
//! | put several kinds of actors into one cluster | [`roles!`] |
//!
//! The guide `docs/own-actors.md` in this package leads from an empty crate to a bug that the simulator finds.
//! `docs/actor-runtime.md` lists the settings and limits. The feature `tls` adds `Service::tls` and `Remote::tls`.

mod time;
mod names;
mod event;
mod disk;
mod actor;
mod backlog;
mod timers;
mod roles;
mod world;
#[doc(hidden)]
pub mod dialling;
mod files;
mod mailbox;
mod gathering;
mod run;
mod terminal;
#[cfg(feature = "serve")]
mod system_clock;
#[cfg(feature = "serve")]
#[doc(hidden)]
pub mod transport;
#[cfg(feature = "serve")]
mod serve;

pub use actor::{Actor, Fatal, Input, MESSAGE_BYTES_MAX, Output, Start};
pub use backlog::{QUEUE_BYTES_MAX, QUEUE_MESSAGES_MAX};
pub use disk::Disk;
pub use event::{Event, Level};
pub use mailbox::{NoAnswer, RemoteError};
pub use names::{Address, NameError, NodeId, RequestId};
#[cfg(feature = "serve")]
pub use serve::{Remote, Running, Service, serve};
pub use time::{Instant, Now, WallTime};
pub use timers::Timers;
pub use world::{Clock, Network};

/// The parts from which the store and the simulator build runtimes of their own. They may change with any release.
#[doc(hidden)]
pub mod parts {
    pub use crate::actor::{decode, encode, take_turn};
    pub use crate::backlog::Backlog;
    pub use crate::dialling;
    pub use crate::disk::{Changes, Device, Rows, apply, open_disk};
    pub use crate::files::{create_whole, lock_directory, sync_directory, sync_parent};
    pub use crate::mailbox::{MAILBOX_MAX, Mailbox, PendingReply, RequestEnvelope, mailbox};
    pub use crate::roles::{input_as, outputs_as};
    pub use crate::run::{
        Emitted, LoopEnd, ReplyBatch, SLEEP_MIN, TURN_BYTES_MAX, TURN_FRAMES_MAX, TURN_REQUESTS_MAX, Turns,
        run,
    };
    #[cfg(feature = "serve")]
    pub use crate::system_clock::SystemClock;
    pub use crate::terminal::printable;
    #[cfg(feature = "serve")]
    pub use crate::transport;
}
