//! The data types of the store: keys, versions, members, requests, time. They are plain values: this module contains
//! no protocol logic, storage or network access.

mod amount;
pub mod bounds;
pub mod causality;
pub(crate) mod cell;
mod cluster_level;
mod cluster_rules;
pub mod collection;
pub mod counter;
pub mod dot;
pub mod dots;
#[cfg(any(feature = "server", feature = "simulation"))]
pub(crate) mod duration;
mod feature;
pub(crate) mod file_kind;
mod increment;
pub mod keeper;
mod intake;
pub mod key;
pub(crate) mod key_scope;
pub(crate) mod key_space;
mod lifetime;
pub mod key_mark;
pub mod log_position;
mod meanings;
pub mod member;
pub mod member_placement;
pub mod notice;
pub mod offer;
pub mod placement;
pub mod placement_text;
mod majority_prefixes;
pub mod policy;
pub mod procedure;
pub(crate) mod ranking;
mod refused_connection;
#[cfg(feature = "server")]
pub(crate) mod release;
pub mod request;
mod request_form;
mod revocations;
pub mod row;
pub(crate) mod sent_duration;
mod status;
pub mod range_digest;
pub mod steps;
pub mod time;
pub mod timing;
mod trouble;
#[doc(hidden)]
pub mod turn_budget;
pub mod version;
pub(crate) mod time_base;
mod write_clock;

pub use amount::Amount;
pub use bounds::Bounds;
pub use causality::{Causality, Edit, EditKind, Parent, SideNote, Succession, TransactionId, VersionVector};
pub use cell::Cell;
pub use cluster_level::{ClusterLevel, Vacant};
pub use cluster_rules::{ClusterRules, NextRules, RuleWait};
pub use counter::{Counter, Deadline, Part, PartId, RetiredSum};
pub use dot::{Dot, Origin};
pub use dots::{DotSet, Retired};
pub(crate) use feature::Feature;
pub(crate) use intake::Intake;
pub use key::{Key, KeyError};
pub use log_position::LogPosition;
pub use majority_prefixes::MajorityPrefixes;
pub(crate) use meanings::{HeadDeletion, NamedRefusal};
pub use member::{Address, Member, MemberState, Mode, NodeId, ProtocolRange, QuorumState};
pub use member_placement::{Labels, MemberPlacement, ReplicaState};
pub use placement::{Candidate, PartitionId, Placement, PlacementError, PlacementRule};
pub use policy::{Policies, Policy, Strategy};
pub use range_digest::{Fingerprint, RangeDigest};
pub(crate) use refused_connection::RefusingEnd;
pub use refused_connection::{RefusalReason, RefusedConnection};
pub use request::{
    Ack, Condition, CursorId, Decision, Imported, KeyRecord, Lifetime, PartitionChanges, PartitionView,
    RecordQuery, Refusal, Reply, Request, RequestId, Token, UnservedPartition,
};
pub(crate) use request_form::{KeyAccess, RequestTarget};
pub use revocations::Revocations;
pub use row::Row;
pub(crate) use status::PeerDistance;
pub use status::{KeeperStatus, LimitUse, LinkStatus, MemberView, PeerStatus, Status, SyncReport};
pub use time::{Instant, Now, Stamp, WallTime};
pub use time_base::TimeBase;
pub use timing::Timing;
pub(crate) use trouble::RowDamage;
pub use trouble::{CertificateRole, Trouble, TroubleKind};
pub use version::{Entry, Version, VersionId};
pub(crate) use write_clock::WriteClock;
