//! The one door to the inside, for the simulator, the fuzzer, the benchmarks and the tests of this repository.
//!
//! Each item has the path of its private module. Nothing here is promised to users, and any release may change it.
#![allow(missing_docs, reason = "the private modules have the documentation")]

#[cfg(feature = "server")]
pub mod api {
    pub use crate::api::{ApiRouter, ApiState, App, Info, SharedReader, Tokens, router};
}

pub mod assembly {
    pub use crate::assembly::{AssembledNode, NodeServices};
}

#[cfg(feature = "server")]
pub mod cli {
    pub mod import {
        pub use crate::cli::import::{ImportAction, ImportRecord, records};
    }
}

pub mod collections {
    pub use crate::collections::{check_index, removed_rows};
}

pub mod config {
    pub use crate::config::{Config, ConfigError, KEYS};
}

pub mod driver {
    pub use crate::driver::{
        Clock, DurableNotifier, LoopEnd, MAILBOX_MAX, Network, RequestEnvelope, Tasks, TurnObserver, mailbox,
        run,
    };
    #[cfg(feature = "server")]
    pub mod tokio_world {
        pub use crate::driver::tokio_world::{
            ClusterCredentials, ClusterIdentity, StorageMetrics, frame_codec,
        };
        pub mod authentication {
            pub use crate::driver::tokio_world::authentication::{
                Challenger, ClusterKeys, Me, challenge, read_hello, upgrade_headers,
            };
        }
    }
}

pub mod explain {
    pub use crate::explain::{
        FactsOfKey, KnownCast, Lack, RowFacts, TrueWrite, ValueAccount, explain, lacks, value_text, write_id,
    };
    pub mod replay {
        pub use crate::explain::replay::{ReplayOptions, merged, scenario};
    }
}

#[cfg(feature = "server")]
pub mod http {
    pub mod server {
        pub use crate::http::server::{ConnectionInfo, ConnectionMetrics, RequestHandler, RequestLimits};
    }
}

pub mod model {
    pub use crate::model::{
        Ack, Address, Bounds, Candidate, Causality, Cell, ClusterLevel, ClusterRules, Condition, Decision,
        Dot, DotSet, Edit, EditKind, Entry, Instant, Key, KeyError, Labels, Lifetime, Member,
        MemberPlacement, MemberState, MemberView, Mode, NodeId, Now, Origin, Parent, PartitionId, Placement,
        PlacementRule, Policies, Policy, ProtocolRange, QuorumState, Refusal, Reply, Request, RequestId,
        Retired, Revocations, Row, SideNote, Stamp, Status, Strategy, TimeBase, Token, Trouble, TroubleKind,
        Version, VersionId, VersionVector, WallTime,
    };
    pub mod collection {
        pub use crate::model::collection::CollectionKind;
    }
    pub mod key {
        pub use crate::model::key::{decode, encode};
    }
    pub mod placement {
        pub use crate::model::placement::check_labels;
    }
    pub mod placement_text {
        pub use crate::model::placement_text::{capacity, label, rule_with_tags};
    }
    pub mod steps {
        pub use crate::model::steps::{AtomicStep, StepAction};
    }
    pub mod turn_budget {
        pub use crate::model::turn_budget::{TURN_ROWS_MAX, TurnBudget};
    }
}

pub mod node {
    pub use crate::node::{
        Event, Flushed, Input, Level, Node, Output, Pulse, RequestQueue, Settings, StateMachine,
    };
    pub mod buggify {
        pub use crate::node::buggify::RareBehavior;
    }
    pub mod rules {
        pub use crate::node::rules::{RULES_DUE, StartRules, rules_for_start};
    }
    pub mod settings {
        pub use crate::node::settings::{CollisionRule, Timing};
    }
}

pub mod partitioned {
    pub use crate::partitioned::PlacementSettings;
}

pub mod protocol {
    pub use crate::protocol::{DotSet, Message};
    pub mod anti_entropy {
        pub mod chunks {
            pub use crate::protocol::anti_entropy::chunks::judge;
        }
        pub mod fingerprint {
            pub use crate::protocol::anti_entropy::fingerprint::FingerprintKey;
        }
        pub mod key_range {
            pub use crate::protocol::anti_entropy::key_range::KeyRange;
        }
        pub mod reconciler {
            pub use crate::protocol::anti_entropy::reconciler::{
                Budget, RANGE_BUDGET_MIN, Reconciler, SyncContent,
            };
        }
        pub mod sync_message {
            pub use crate::protocol::anti_entropy::sync_message::{SyncMessage, Writer, read};
        }
    }
    pub mod conflict {
        pub mod history {
            pub use crate::protocol::conflict::history::{
                Dag, Transaction, View, dag, is_deleted, misses_deletes_from, past, read,
            };
            pub mod transaction {
                pub use crate::protocol::conflict::history::transaction::causality;
            }
            pub mod view {
                pub use crate::protocol::conflict::history::view::state_under;
            }
        }
        pub mod order {
            pub use crate::protocol::conflict::order::{beats, compare, greatest};
        }
        pub mod siblings {
            pub use crate::protocol::conflict::siblings::replaces;
        }
        pub mod view {
            pub use crate::protocol::conflict::view::{conflict, shown, tag, values};
        }
    }
    pub mod gc {
        pub mod dot_digest {
            pub use crate::protocol::gc::dot_digest::DotDigest;
        }
    }
    pub mod identity {
        pub use crate::protocol::identity::{Belonging, Caller, Comparison, OwnPlace, SETTLE_TIME};
    }
    pub mod link {
        pub use crate::protocol::link::{
            LinkFrame, LinkView, Linking, Notary, Switch, close_frame, named_address,
        };
        pub mod dialling {
            pub use crate::protocol::link::dialling::{
                BACKOFF_MAX, CONNECT_MAX, authentication_max, next_backoff, older_stays, with_name,
            };
        }
    }
    pub mod membership {
        pub use crate::protocol::membership::Membership;
    }
    pub mod outbox {
        pub use crate::protocol::outbox::{Action, Event, Level, Outbox};
    }
    pub mod replica {
        pub use crate::protocol::replica::{Merged, Replica};
    }
    pub mod replication {
        pub mod push {
            pub use crate::protocol::replication::push::size;
        }
    }
    pub mod timing {
        pub use crate::protocol::timing::Timing;
    }
    pub mod wire {
        pub mod codec {
            pub use crate::protocol::wire::codec::{
                Assembler, FRAME_BYTES_MAX, PROTOCOL, WireError, compressed, encode, frame_around,
                frame_around_compressed, is_data, name, name_of,
            };
        }
        pub mod message {
            pub use crate::protocol::wire::message::{
                Data, Durable, Evidence, ForwardedReply, ForwardedRequest, Gossip, Handshake, MemberTable,
                Message, Ping, Pong, ProbeReport, ProbeRequest, Pull, Push, ReadReply, ReadRequest, Refuse,
                Repair, Selection, StepEnd, StepPart, SyncEqual, SyncOpen, VoteRequest,
            };
        }
    }
}

pub mod redis {
    #[cfg(feature = "server")]
    pub use crate::redis::serve;
    pub use crate::redis::{RedisReply, RedisService, RedisSession};
}

pub mod storage {
    pub use crate::storage::{Batch, DiskFill, DiskRoom, Range, RawRow, Read, Storage, StorageError, Table};
    pub mod backup {
        pub use crate::storage::backup::{check, restore, write};
    }
    pub mod engine {
        pub use crate::storage::engine::{Engine, FlushClock, LAYER_AGE_MAX, Place, Reader};
    }
    pub mod gaps {
        pub use crate::storage::gaps::{GapLayer, Harm, RowGap, StoreGaps};
    }
    pub mod memory {
        pub use crate::storage::memory::{Fails, Follower, Memory, Tables};
    }
    pub mod mending {
        pub use crate::storage::mending::mend;
    }
    pub mod partition {
        pub use crate::storage::partition::{PartitionReader, dropped, place, stored_partitions};
    }
    pub mod rows {
        pub use crate::storage::rows::own_place::PlaceRow;
        pub use crate::storage::rows::{
            CHUNKS, ChangeLog, Identity, MemberRow, Record, decode_record, dot_set, dots, encode_dot,
            encode_record, gc_watermarks, identity, is_filling, is_of, log_entries, may_lack_keys, members,
            orphans, place_of_value, places_of_bodies, put_gc_watermark, put_identity, put_member,
            put_retired, put_row, put_runs, quarantine, quarantined_dots, recent, record, records,
            retired_ranges,
        };
        pub mod rebuilt {
            pub use crate::storage::rows::rebuilt::is_outdated;
        }
    }
    pub mod split {
        pub use crate::storage::split::{is_interrupted, stored_rules};
    }
}

pub mod store {
    pub use crate::store::{SharedReader, StoreParts, prefix_range};
}

pub mod testing {
    pub mod golden {
        pub use crate::testing::golden::{policies, read, unpack};
    }
}

pub mod text {
    pub use crate::text::{note_invisible, printable, read_file};
}
