//! The one store under every protocol. It reads, writes, scans and watches keys, with and without placement rules.
//! HTTP, Redis and Consul parse requests, call a [`Store`], and format its answers.
//!
//! Writes go through the node's mailbox, and reads come from durable snapshots where that gives a true answer. Time,
//! tasks and threads come from the driver, so a simulated cluster runs this code, too.

mod agreement;
mod as_keeper;
mod byte_budget;
mod calls;
mod cache_sizes;
mod cache_watch;
mod census;
mod client_pool;
mod cluster;
mod collection_call;
mod collection_change;
mod collection_element;
mod collection_methods;
mod collection_rows;
mod conditions;
mod copies;
mod count;
mod cursor;
mod dead_elsewhere;
mod dead_keys;
mod dead_sums;
mod dead_versions;
mod disk;
mod error;
mod eviction;
mod feed;
mod first_contact;
mod follower;
#[cfg(feature = "server")]
mod fresh;
mod held_marks;
mod history;
mod holders;
mod holds;
mod key_edit;
mod key_groups;
mod lagging;
mod list;
mod long_read;
mod notices;
mod old_edits;
mod options;
mod orphans;
mod placed_reads;
#[cfg(feature = "server")]
mod plain_tokens;
mod polls;
mod prefix_delete;
mod random_key;
mod read;
mod read_meter;
mod remote_call;
mod reply_room;
mod requests;
mod row;
mod scan;
mod settings_look;
mod shared_reader;
mod span;
mod state;
mod steps;
#[cfg(feature = "server")]
mod tokens;
mod transact;
mod transaction;
mod transfer;
mod turn_taking;
mod unchanged;
#[cfg(feature = "server")]
mod unsent;
mod value;
mod waiter;
mod waiter_table;
mod watch;
mod wide_rows;
mod write;

pub(crate) use agreement::SharedSettings;
pub(crate) use byte_budget::{ByteBudget, HeldBytes, UNCOUNTED_BYTES_MAX};
pub use calls::Page;
pub(crate) use census::KeyCensus;
pub use cluster::{ClusterMember, NodeEvent, NodeEvents};
pub(crate) use collection_call::{CollectionAnswer, CollectionCall, PAGE_ELEMENTS_MAX};
pub(crate) use collection_change::{ChangeOutcome, CollectionChange, ExistingKey};
pub use collection_element::{CollectionElement, ElementPage, KeyDescription};
pub(crate) use collection_element::{pack_words, unpack_words};
pub(crate) use collection_rows::CollectionRows;
#[cfg(feature = "server")]
pub(crate) use conditions::PendingWrite;
pub(crate) use copies::AwaitedWrites;
pub(crate) use cursor::{FeedCursor, invalid as invalid_cursor};
pub(crate) use dead_sums::DeadVersions;
pub use disk::SharedReader;
pub(crate) use error::{Cause, Detour};
pub use error::{StoreError, StoreErrorKind};
pub(crate) use feed::{Feed, FeedStep, KEYS_MAX as FEED_KEYS_MAX, SMALL_STEP, StepBounds};
pub(crate) use follower::FeedFollower;
pub(crate) use held_marks::HeldMark;
pub(crate) use history::{HistoryNeed, HistoryStep, KeyHistory};
pub(crate) use holders::HolderSearch;
pub(crate) use holds::{HoldWait, KeyHold};
pub(crate) use key_edit::{LiveValue, NumberIncrement};
pub(crate) use list::{LIMIT_MAX as LIST_LIMIT_MAX, ListPage, ListQuery};
pub(crate) use old_edits::HistoryOutline;
pub use options::{ListOptions, Mutation, ReadOptions};
pub(crate) use orphans::OrphanPosition;
#[cfg(feature = "server")]
pub(crate) use plain_tokens::PLAIN_REFUSAL;
pub(crate) use polls::OpenPoll;
pub(crate) use read::{LiveValues, QuorumRead, READ_PATIENCE};
pub(crate) use remote_call::{Holder, RemoteError};
pub(crate) use reply_room::ReplyRoom;
pub(crate) use requests::{ATTEMPTS_MAX, BYTES_TYPE, contended, delete, put, written};
pub(crate) use row::{KeyRow, LatestState};
pub(crate) use scan::{ScanFronts, ScannedPage, Visit};
pub use span::prefix_range;
pub(crate) use span::{KeySpan, group_of};
pub use state::{Store, StoreParts};
#[cfg(feature = "server")]
pub use tokens::{Grant, TokenScope, Tokens, new_token, random_text};
#[cfg(all(test, feature = "server"))]
pub(crate) use tokens::{TokensError, hash as token_hash};
pub(crate) use transact::{PendingTransaction, TransactionOrder};
pub(crate) use transaction::{Collection, ElementNeed, ElementRange, KeyTransaction, RemoteCaller};
pub(crate) use transfer::{
    BackupHead, BackupRequest, BackupSize, ExportPiece, ExportRest, Unpacked, decode_causality,
    encode_causality, unpack_format_1,
};
#[cfg(feature = "server")]
pub(crate) use unsent::{UnsentPosition, UnsentWrite};
pub use value::{KeyValue, Tag};
pub(crate) use waiter_table::KeySelection;
pub use watch::{Changes, Watch};
pub use write::TTL_MAX;
pub(crate) use write::{ACK_TIMEOUT, remaining};

pub(crate) use crate::collections::{Element, ElementOrder, KeyHead, score_rank};
// The protocols show these to operators.
pub(crate) use crate::protocol::anti_entropy::scheduler::SESSION_TIME_MAX;
pub(crate) use crate::protocol::conflict::inspect::{Conflict, VersionRole};
pub(crate) use crate::protocol::conflict::misfit::misfit_of_import;
pub(crate) use crate::protocol::conflict::validation::is_well_formed;
pub(crate) use crate::protocol::wire::codec::PROTOCOL_VERSION;
