//! Old paths of modules, types, functions and constants.
//!
//! Each module here is named after the module that re-exports its content: `model_version` after `model::version`.
#![allow(missing_docs, reason = "the current names have the documentation")]

#[cfg(feature = "server")]
pub mod api {
    pub use crate::http::server::{
        ConnectionLimits as Patience, ConnectionMetrics as Connections, RequestLimits as Limits, listen,
    };
    pub use crate::old_names::server::{serve, serve_with};
}

#[cfg(feature = "server")]
pub mod api_openapi {
    pub use crate::api::schemas::{MemberRecord, ProtocolVersions, StampSchema as StampShape};
}

#[cfg(feature = "server")]
pub mod client {
    pub use crate::client::{
        FetchedValue as Value, HttpClient as Client, ProblemResponse as Problem, RequestOptions as Options,
        WriteAnswer as Written,
    };
}

#[cfg(any(feature = "server", feature = "simulation"))]
pub mod config {
    pub use crate::config::{ConfigKey as Key, ValueSource as Origin};
}

pub mod driver {
    pub use crate::driver::{
        DurableNotifier as Pulse, EventPage as NoticedSince, LoopEnd as Ended, ReportedEvent as Noticed,
        RequestEnvelope as Letter, TurnObserver as Observer,
    };
}

#[cfg(feature = "server")]
pub mod driver_tokio_world {
    pub use crate::driver::tokio_world::RefusedPeer as Refused;
}

#[cfg(feature = "server")]
pub mod driver_tokio_world_tls {
    pub use crate::driver::tokio_world::tls::PeerCertificate as Certified;
}

pub mod model {
    pub use crate::model::{Fingerprint as Summary, RangeDigest as Sums};
    pub mod sums {
        pub use crate::model::range_digest::{Fingerprint as Summary, RangeDigest as Sums};
    }
}

pub mod node {
    pub mod quirks {
        pub use crate::node::buggify::{Buggify as Quirks, RareBehavior as Quirk};
    }
}

pub mod protocol {
    pub mod chunks {
        pub use crate::protocol::anti_entropy::chunks::{Chunks, Count, Scrubbed, count, judge};
    }
    pub mod collect {
        pub use crate::protocol::gc::collector::{
            CUTS_MAX, Collector, HELD_PATIENCE, LOOK_MAX, LOOK_MIN, STEP_ROWS_MAX,
        };
    }
    pub mod confirm {
        pub use crate::protocol::replication::acks::{
            Acks as Confirmations, PENDING_BYTES_MAX, PENDING_MAX, PUSH_AGAIN,
        };
    }
    pub mod decisions {
        pub use crate::protocol::conflict::decisions::{Decisions, KEYS_MAX, OF_KEY_MAX};
    }
    pub mod flight {
        pub use crate::protocol::anti_entropy::sync_message::{
            Piece, SYNC_MESSAGE_BYTES_MAX as FLIGHT_BYTES_MAX, Statement as Part, SyncMessage as Flight,
            Writer, read,
        };
    }
    pub mod history {
        pub use self::transaction::{PARENTS_MAX, VECTOR_MAX};
        pub use crate::model::causality::{EditKind as Kind, Parent, TransactionId, VersionVector as Vector};
        pub use crate::protocol::conflict::history::{
            BYTES_MAX, Dag, Fate, Hidden, State, TRANSACTIONS_MAX, Transaction, View, ends,
            exceeded_limit as full, heads, is_well_formed, knows, merge, past, read, state_at, truncatable,
        };
        pub mod dag {
            pub use crate::protocol::conflict::history::dag::{Dag, Hidden};
        }
        pub mod transaction {
            pub use crate::model::causality::{
                EditKind as Kind, Parent, TransactionId, VersionVector as Vector,
            };
            pub use crate::protocol::conflict::history::transaction::Transaction;
            pub const PARENTS_MAX: usize = crate::model::Edit::PARENTS_MAX;
            pub const VECTOR_MAX: usize = crate::model::VersionVector::ORIGINS_MAX;
        }
        pub mod view {
            pub use crate::protocol::conflict::history::view::{Fate, State, View, state_at};
        }
    }
    pub mod meeting {
        pub use crate::protocol::gc::handshake::{Handshakes as Meetings, STALE_PATIENCE};
    }
    pub mod message {
        pub use crate::protocol::wire::message::{Message, Scope};
    }
    pub mod order {
        pub use crate::protocol::conflict::order::{beats, collide, compare, greatest, rule};
    }
    pub mod outline {
        pub use crate::protocol::gc::dot_digest::{
            DotAssembly as Assembly, DotDigest as Outline, DotRanges as Part, DotSetKind as Which,
            PART_RUNS_MAX, RANGES, WHOLE_RUNS_MAX, part_of, range_digests,
        };
    }
    pub mod pull {
        pub use crate::protocol::backoff::backoff;
        pub use crate::protocol::replication::pull::{
            Filling, GAP_PATIENCE, PULLS_MAX, Progress, Pulls, SLOW_AFTER,
        };
        pub use crate::protocol::replication::stream_state::StreamState;
    }
    pub mod push {
        pub use crate::protocol::replication::push::{
            BATCH_BYTES_MAX, Pushes, WINDOW_BYTES_MAX, WINDOW_ENTRIES_MAX, WINDOW_PATIENCE, batches, size,
        };
    }
    pub mod reads {
        pub use crate::protocol::replication::read_repair::{READ_PATIENCE, READS_MAX, Reads};
    }
    pub mod rebase {
        pub use crate::protocol::gc::resync::{
            FAILURES_MAX, GC_WATERMARKS_MAX as HORIZONS_MAX, QUESTION_BYTES_MAX, QUESTION_VERSIONS_MAX,
            REFERENCE_PATIENCE, Resync as Rebase, judge,
        };
        pub use crate::protocol::wire::message::{HeldVersion as Held, ResyncVerdict as Fate};
    }
    pub mod resolve {
        pub use crate::protocol::conflict::view::{conflict, heads, live, shown};
    }
    pub mod serve {
        pub use crate::protocol::replication::serve::STEP_BYTES_MAX;
    }
    pub mod sessions {
        pub use crate::protocol::anti_entropy::scheduler::{
            Ended, MANUAL_SYNCS_MAX as WISHES_MAX, POSTPONED_MAX as PUT_OFF_MAX, POSTPONEMENT as PUT_OFF,
            RATE_BYTES, SESSION_BYTES_MAX, SESSION_MESSAGES_MAX as SESSION_FLIGHTS_MAX, SESSION_TIME_MAX,
            SESSIONS_MAX, Sessions,
        };
    }
    pub mod siblings {
        pub use crate::protocol::conflict::key_state::Known;
        pub use crate::protocol::conflict::siblings::{
            RUNS_MAX, SIBLINGS_MAX, Saw, count_after, is_well_formed, merge, origins, replaced_by, replaces,
            token_context as context,
        };
    }
    pub mod span {
        pub use crate::protocol::anti_entropy::key_range::KeyRange as Span;
    }
    pub mod summary {
        pub use crate::protocol::anti_entropy::fingerprint::FingerprintKey as SummaryKey;
    }
    pub mod talk {
        pub use crate::protocol::anti_entropy::reconciler::{
            Budget as Leave, PIECES, RANGE_BUDGET_MIN as ROOM_MIN, ROWS_MAX, ROWS_READ_MAX,
            Reconciler as Talk, SyncContent as Answer, TASKS_MAX,
        };
    }
    pub mod vote {
        pub use crate::protocol::conflict::vote::{
            ARRIVALS_MAX, ARRIVALS_OF_KEY_MAX, Collision, CollisionRule, POLL_BYTES_MAX, POLLS_MAX,
            VoteResult as Verdict, Votes,
        };
    }
}

pub mod protocol_changes {
    pub use crate::protocol::changes::{ChangeStep as Step, StepBounds as Bounds};
}

pub mod protocol_membership {
    pub use crate::protocol::membership::{
        BOOT_COUNT_MAX as LIFE_MAX, CONTACTED_MAX as GREETED_MAX, EXCHANGE_PEERS_MAX as GOSSIP_PEERS_MAX,
        GOSSIP_FANOUT as NEWS_PEERS, GOSSIP_RUMOURS_MAX as NEWS_RUMOURS_MAX, REMOVED_MAX as GRAVES_MAX,
        SUSPECTS_PINGED_MAX as HAILED_MAX,
    };
}

pub mod protocol_wire {
    pub use crate::protocol::wire::codec::{
        Assembler, FRAME_BYTES_MAX, MESSAGE_BYTES_MAX, PROTOCOL, PROTOCOL_VERSION, UNFINISHED_MAX, WireError,
        compressed, encode, is_data, is_frame, kind, name, name_of,
    };
    #[cfg(feature = "simulation")]
    pub use crate::protocol::wire::codec::{frame_around, frame_around_compressed};
}

pub mod storage {
    pub use crate::storage::RawRow as Row;
}

pub mod storage_backup {
    pub use crate::storage::backup::BackupSize as Counted;
}

pub mod storage_rows {
    pub use crate::storage::rows::{
        gc_candidates as tombs, gc_watermark as horizon, gc_watermarks as horizons, orphans as aside,
        put_gc_watermark as put_horizon, put_orphan as put_aside,
    };
}
