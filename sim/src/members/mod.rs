//! Simulations of the membership protocol alone, with hundreds of nodes over simulated days.
//!
//! The member tables are those of real nodes. Their messages are encoded and travel over simulated links, and their
//! rows are stored on a memory disk. The other parts of a node are not simulated. [`world`] runs the tables,
//! [`figures`] measures cost, speed and errors, and [`scenarios`] tests situations that broke other membership
//! protocols.

pub mod figures;
pub mod scenarios;
pub mod world;
