//! The state that all clients of a node share.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, Once};
use std::time::Duration;

use bytes::Bytes;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use tokio::sync::{mpsc, watch};

use super::blocked_table::BlockedTable;
use super::channels::Channels;
use super::clients::ClientTable;
use super::reply::ReplyError;
use super::rights::ClientRights;
use super::scan_cursors::ScanCursors;
use super::sentinel_state::{SentinelSettings, SentinelState};
use super::slow_log::SlowLog;
use crate::model::{Instant, Key, NamedRefusal};
use crate::store::{KeyCensus, Store, StoreError};

/// Channels or patterns with their numbers of subscribers; `None` if there are too many.
pub(super) type TopicCounts = Option<Vec<(Bytes, u64)>>;

/// The settings of the Redis protocol.
#[derive(Clone, Default)]
pub(crate) struct RedisSettings {
    pub sentinel: SentinelSettings,
    /// Whether a transaction across nodes may run as one transaction for each node.
    pub splits_transactions: bool,
    #[cfg_attr(not(feature = "lua"), allow(dead_code, reason = "only scripts have these limits"))]
    pub scripts: ScriptLimits,
}

/// The limits of the scripts of one transaction.
#[derive(Clone, Copy)]
#[cfg_attr(not(feature = "lua"), allow(dead_code, reason = "only scripts have these limits"))]
pub(crate) struct ScriptLimits {
    /// Instructions, and comparisons of patterns.
    pub steps_max: u64,
    /// The time for these steps. One instruction can copy a long string.
    pub time_max: Duration,
    /// Reads the processor time of this thread. With it, the time in which other programs run does not count.
    pub processor_time: Option<fn() -> Duration>,
}

impl ScriptLimits {
    /// More than a second also allows more steps.
    pub fn within(time_max: Duration) -> ScriptLimits {
        let steps_max = 50_000 * time_max.as_millis().max(1000) as u64;
        ScriptLimits { steps_max, time_max, processor_time: None }
    }
}

impl Default for ScriptLimits {
    fn default() -> ScriptLimits {
        ScriptLimits::within(Duration::from_secs(1))
    }
}

pub(super) struct RedisShared {
    pub store: Store,
    pub settings: RedisSettings,
    /// Logs the first refusal of keys that no single node holds.
    pub apart_warning: Once,
    /// Names this process in `INFO`.
    pub run_id: String,
    pub started: Instant,
    /// The port and the maximum number of connections, if there is a listener.
    pub listener: Option<(u16, usize)>,
    pub clients: Locked<ClientTable>,
    pub blocked: Locked<BlockedTable>,
    pub slow_log: Locked<SlowLog>,
    pub scans: Locked<ScanCursors>,
    pub channels: Locked<Channels>,
    /// The clients that wait for answers of other nodes, by the id of their question.
    pub questions: Locked<BTreeMap<u64, mpsc::UnboundedSender<TopicCounts>>>,
    /// Whether a task reports changed keys. The lock keeps it from ending while a client subscribes.
    pub has_key_events: tokio::sync::Mutex<bool>,
    pub sentinel: SentinelState,
    pub census: watch::Sender<CensusState>,
    #[cfg(feature = "lua")]
    pub scripts: Locked<super::script_cache::ScriptCache>,
    rng: Locked<ChaCha8Rng>,
}

/// The last count of the keys.
#[derive(Default)]
pub(super) struct CensusState {
    pub is_running: bool,
    /// The result, and the time until which it is used instead of a new count.
    pub last: Option<(KeyCensus, Instant)>,
}

/// A lock that is never held across an `await`.
#[derive(Default)]
pub(super) struct Locked<T>(Mutex<T>);

impl<T> Locked<T> {
    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().expect("nothing panics while holding it")
    }
}

impl RedisShared {
    pub fn new(
        store: Store,
        seed: u64,
        listener: Option<(u16, usize)>,
        settings: RedisSettings,
    ) -> RedisShared {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        RedisShared {
            run_id: (0..5).map(|_| format!("{:08x}", rng.next_u32())).collect(),
            started: store.uptime(),
            listener,
            settings,
            apart_warning: Once::new(),
            clients: Locked::default(),
            blocked: Locked::default(),
            slow_log: Locked::default(),
            scans: Locked(Mutex::new(ScanCursors::new(rng.next_u32()))),
            channels: Locked(Mutex::new(Channels::new(store.byte_budget().clone()))),
            questions: Locked::default(),
            has_key_events: tokio::sync::Mutex::default(),
            sentinel: SentinelState::default(),
            census: watch::Sender::default(),
            #[cfg(feature = "lua")]
            scripts: Locked::default(),
            rng: Locked(Mutex::new(rng)),
            store,
        }
    }

    pub fn draw(&self) -> u64 {
        self.rng.lock().next_u64()
    }

    /// The reply for a failed transaction. It names the setting that may help, and so does the log, because some clients hide
    /// such errors.
    pub fn refusal(&self, error: StoreError) -> ReplyError {
        if !error.is(NamedRefusal::KeysApart) {
            return error.into();
        }
        let text = format!(
            "only a MULTI of single-key commands without WATCH can span nodes, with `redis_split_transactions`; {error}"
        );
        self.apart_warning.call_once(|| tracing::warn!(event = "transaction-across-nodes", "{text}"));
        ReplyError(format!("ERR {text}"))
    }

    /// The key with a name, if the client has a right to it.
    pub fn key(&self, rights: &ClientRights, database: u8, name: &Bytes) -> Result<Key, ReplyError> {
        let key = Key::named(database, name).map_err(StoreError::from)?;
        rights.allow_keys(key.as_bytes())?;
        Ok(key)
    }
}
