//! Aims faults at the turning points of a protocol, of which it knows nothing beforehand.
//!
//! ```text
//! family ── draws or varies ──▶ tactic ──▶ adversary ── steps ──▶ run ──▶ scenario
//!    ▲                                         ▲                   │
//!    └────────── points and states ────────────┴───────────────────┘
//! ```
//!
//! The adversary only adds ordinary steps to the future of its run. So the finished scenario replays without it.

mod points;
mod tactic;
mod adversary;
mod family;

pub(crate) use adversary::{Adversary, SharedAdversary};
pub(crate) use family::Families;
pub(crate) use points::TurningPoint;
pub(crate) use tactic::Tactic;
