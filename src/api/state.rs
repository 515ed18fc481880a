//! The state that all handlers share: the store, the limits of requests, and counters.

use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::http::HeaderValue;
use tokio_util::sync::CancellationToken;

use super::answer_journal::AnswerJournal;
use super::answer_table::AnswerTable;
use super::context::ContextKey;
use super::media::header_value;
use super::metrics::ApiMetrics;
use super::problem::Problem;
use super::verdict::UnreachableSeed;
use crate::driver::tokio_world::{ClusterIdentity, Peers, StorageMetrics, TokioTasks};
use crate::driver::{Clock, DurableNotifier, Mailbox};
use crate::http::server::{ConnectionMetrics, RequestLimiter, RequestLimits};
use crate::model::{
    Address, MajorityPrefixes, MemberView, NodeId, Placement, Policies, Reply, Request, Status, WallTime,
};
use crate::store::{SharedReader, Store, StoreError, StoreParts, Tokens};

/// The parts of a process that the API uses.
pub struct App {
    /// Sends requests to the node.
    pub mailbox: Mailbox,
    /// Reads durable data without a request to the node's loop.
    pub reader: SharedReader,
    /// The process's clock.
    pub clock: Arc<dyn Clock>,
    /// The node's identity and settings.
    pub info: Info,
    /// Largest value in bytes; at most [`crate::model::Version::VALUE_BYTES_MAX`].
    pub value_bytes_max: usize,
    /// Limits of requests in progress.
    pub limits: RequestLimits,
    /// Wakes watches after a turn has become durable.
    pub notifier: DurableNotifier,
    /// Counters of the server's connections, for `/metrics`.
    pub connections: ConnectionMetrics,
    /// Times of the storage engine, for `/metrics`.
    pub storage_metrics: StorageMetrics,
    /// Cancelled when the node stops, which ends watches.
    pub shutdown: CancellationToken,
    /// Bearer tokens of clients.
    pub tokens: Tokens,
    /// The data directory, whose size `/status` shows.
    pub spool_dir: PathBuf,
}

/// The node's identity and settings, as far as the API needs them.
pub struct Info {
    /// The node's name.
    pub id: NodeId,
    /// Host names with a dot that are valid in requests if the node has no tokens.
    pub host_names: Vec<String>,
    /// The version of the program.
    pub version: &'static str,
    /// The cluster to which the node belongs. Its key signs causality tokens.
    pub cluster: ClusterIdentity,
    /// Conflict policies by key prefix.
    pub policies: Policies,
    /// The keys whose writes all need a majority.
    pub majority_prefixes: MajorityPrefixes,
    /// Placement rules, which assign keys to nodes.
    pub placement: Placement,
}

/// The state that all handlers share.
pub struct ApiState {
    /// The parts of the process. Their mailbox leads nowhere: only the store may keep the node's loop alive.
    pub(crate) app: App,
    pub(crate) store: Store,
    /// Connections to peers, for `/metrics` and `/status`.
    pub(super) peers: Option<Peers>,
    pub(super) metrics: ApiMetrics,
    pub(super) limiter: RequestLimiter,
    pub(super) answers: AnswerTable,
    /// Unset on a node without a data directory.
    pub(super) journal: OnceLock<Arc<AnswerJournal>>,
    pub(super) context_key: ContextKey,
    /// The name of the node as the value of a header.
    pub(super) node_header: HeaderValue,
    /// When the API started.
    pub(super) started: WallTime,
    /// The beginning of generated request ids: the name of the node and the time of its start.
    pub(super) request_id_prefix: String,
    /// Number of requests that came without an id.
    pub(super) unnamed_requests: AtomicU64,
}

impl ApiState {
    /// The state of a process that has just started.
    pub fn new(mut app: App, peers: Option<Peers>) -> Arc<ApiState> {
        let metrics = ApiMetrics::new(app.info.version, &app.info.id, &app.connections, &app.storage_metrics);
        let mailbox = std::mem::replace(&mut app.mailbox, crate::driver::mailbox().0);
        let mut parts = StoreParts::new(mailbox, app.reader.clone(), app.clock.clone(), Arc::new(TokioTasks));
        parts.notifier = app.notifier.clone();
        parts.policies = app.info.policies.clone();
        parts.majority_prefixes = app.info.majority_prefixes.clone();
        parts.placement = app.info.placement.clone();
        parts.value_bytes_max = app.value_bytes_max;
        parts.on_corrupt_read = metrics.corrupt_read_counter();
        parts.tokens = app.tokens.clone();
        let store = parts.into_store();
        Arc::new(ApiState {
            metrics,
            limiter: RequestLimiter::within(app.limits.clone(), store.byte_budget()),
            store,
            answers: AnswerTable::default(),
            journal: OnceLock::new(),
            context_key: ContextKey::new(app.info.cluster.clone()),
            node_header: header_value(app.info.id.as_str()),
            started: app.clock.now().wall,
            request_id_prefix: format!("{}-{:x}-", app.info.id, app.clock.now().wall.0),
            unnamed_requests: AtomicU64::new(0),
            peers,
            app,
        })
    }

    /// Lets the writes with an `Idempotency-Key` outlive the process. It must be called before the first request.
    pub(crate) fn keep_answers_in(&self, data_dir: &Path) -> std::io::Result<()> {
        let journal = AnswerJournal::open(data_dir, &self.answers, self.app.clock.now())?;
        self.journal.get_or_init(|| Arc::new(journal));
        Ok(())
    }

    /// Sends a request to the node and waits for its reply, for at most `allowed` plus 30 seconds.
    ///
    /// # Errors
    /// The node refused the request, was too busy, stopped, or did not reply in time.
    pub async fn ask(&self, request: Request, allowed: Duration) -> Result<Reply, Problem> {
        Ok(self.store.ask(request, allowed).await?)
    }

    /// The node's status, with the counters of its peer connections.
    ///
    /// # Errors
    /// See [`ApiState::ask`].
    pub async fn status(&self) -> Result<Box<Status>, Problem> {
        let mut status = self.store.status().await?;
        status.counters.extend(self.peers.iter().flat_map(Peers::counters));
        Ok(status)
    }

    /// The member table.
    ///
    /// # Errors
    /// See [`ApiState::ask`].
    pub async fn members(&self) -> Result<Vec<MemberView>, Problem> {
        Ok(self.store.member_table().await?)
    }

    /// Seed nodes that this node cannot reach, and whose address belongs to no present or removed member.
    pub fn unreachable_seeds(&self, members: &[MemberView]) -> Vec<UnreachableSeed> {
        let unreachable = self.peers.iter().flat_map(Peers::unreachable);
        // The disk cannot be read while the node reopens it.
        let removed = self.store.removed_addresses().unwrap_or_default();
        let is_known = |address: &Address| {
            removed.contains(address) || members.iter().any(|view| view.member.address == *address)
        };
        unreachable
            .filter(|(address, _)| !is_known(address))
            .map(|(address, reason)| UnreachableSeed { address, reason })
            .collect()
    }

    /// Runs `work` on a blocking thread.
    ///
    /// # Errors
    /// The work failed or panicked.
    pub async fn blocking<T: Send + 'static>(
        self: &Arc<ApiState>,
        work: impl FnOnce(&ApiState) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let state = Arc::clone(self);
        self.store.blocking(move |_| Ok(work(&state))).await?
    }
}

impl From<Arc<ApiState>> for Store {
    fn from(state: Arc<ApiState>) -> Store {
        state.store.clone()
    }
}

/// The error for a reply of the wrong kind, which is a bug.
pub fn unexpected(reply: &Reply) -> Problem {
    StoreError::unexpected(reply).into()
}
