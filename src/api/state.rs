//! The state that all handlers share: the node's mailbox, its disk, its clock, and counters.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use axum::http::HeaderValue;
use tokio::sync::{Semaphore, watch};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::auth::{Grant, Tokens};
use super::context::ContextKey;
use super::idempotency::BatchAnswers;
use super::media::header_value;
use super::metrics::ApiMetrics;
use super::problem::{Code, Problem};
use super::snapshots::SharedReader;
use super::verdict::UnreachableSeed;
use crate::driver::tokio_world::{ClusterIdentity, Peers, StorageMetrics};
use crate::driver::{Clock, DurableNotifier, MAILBOX_MAX, Mailbox, PendingReply};
use crate::http::server::{ConnectionMetrics, RequestLimiter, RequestLimits};
use crate::model::{
    Address, Key, MemberView, NodeId, Placement, Policies, Policy, Reply, Request, Status, Version, WallTime,
};
use crate::protocol::conflict::view;
use crate::storage::partition::PartitionReader;
use crate::storage::rows::Record;
use crate::storage::{Read, StorageError, rows};

/// Maximum time to wait for the node's reply, in addition to what the request itself allows.
const REPLY_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum number of scans at once; further ones wait. A scan takes a thread and up to 16 MiB.
const SCANS_MAX: usize = 4;

/// Maximum number of operations of all batches that wait for the node. The rest of its mailbox is left to other requests.
const WAITING_OPERATIONS_MAX: usize = MAILBOX_MAX * 3 / 4;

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
    /// Largest value in bytes; at most [`Version::VALUE_BYTES_MAX`].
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
    /// Directory for a backup while it is being sent.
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
    /// Placement rules, which assign keys to nodes.
    pub placement: Placement,
}

/// The state that all handlers share.
pub struct ApiState {
    pub(super) app: App,
    /// Connections to peers, for `/metrics` and `/status`.
    pub(super) peers: Option<Peers>,
    pub(super) metrics: ApiMetrics,
    pub(super) limiter: RequestLimiter,
    pub(super) batches: BatchAnswers,
    pub(super) context_key: ContextKey,
    /// The name of the node as the value of a header.
    pub(super) node_header: HeaderValue,
    /// When the API started.
    pub(super) started: WallTime,
    /// The beginning of generated request ids: the name of the node and the time of its start.
    pub(super) request_id_prefix: String,
    /// Number of requests that came without an id.
    pub(super) unnamed_requests: AtomicU64,
    scans: Arc<Semaphore>,
    /// Operations of batches that may wait for the node.
    pub(super) waiting_operations: Semaphore,
}

impl ApiState {
    /// The state of a process that has just started.
    pub fn new(app: App, peers: Option<Peers>) -> Arc<ApiState> {
        assert!(app.value_bytes_max <= Version::VALUE_BYTES_MAX, "accepted values must fit into storage");
        Arc::new(ApiState {
            metrics: ApiMetrics::new(app.info.version, &app.info.id, &app.connections, &app.storage_metrics),
            limiter: RequestLimiter::new(app.limits.clone()),
            batches: BatchAnswers::default(),
            context_key: ContextKey::new(app.info.cluster.clone()),
            node_header: header_value(app.info.id.as_str()),
            started: app.clock.now().wall,
            request_id_prefix: format!("{}-{:x}-", app.info.id, app.clock.now().wall.0),
            unnamed_requests: AtomicU64::new(0),
            scans: Arc::new(Semaphore::new(SCANS_MAX)),
            waiting_operations: Semaphore::new(WAITING_OPERATIONS_MAX),
            peers,
            app,
        })
    }

    /// Sends a request to the node and waits for its reply, for at most `allowed` plus [`REPLY_TIMEOUT`].
    ///
    /// # Errors
    /// The node refused the request, was too busy, stopped, or did not reply in time.
    pub async fn ask(&self, request: Request, allowed: Duration) -> Result<Reply, Problem> {
        self.finish(self.send(request)?, allowed).await
    }

    /// Sends a request to the node, which handles requests in this order.
    ///
    /// # Errors
    /// The node is too busy, or has stopped.
    pub fn send(&self, request: Request) -> Result<PendingReply, Problem> {
        Ok(self.app.mailbox.send(request)?)
    }

    /// Waits for the reply to a request, for at most `allowed` plus [`REPLY_TIMEOUT`].
    ///
    /// # Errors
    /// The node refused the request, stopped, or did not reply in time.
    pub async fn finish(&self, reply: PendingReply, allowed: Duration) -> Result<Reply, Problem> {
        self.finish_with(reply, allowed, sleep).await
    }

    /// Like [`ApiState::finish`], but `timer` waits for the time limit.
    pub(super) async fn finish_with<F: Future<Output = ()>>(
        &self,
        mut reply: PendingReply,
        allowed: Duration,
        timer: impl FnOnce(Duration) -> F,
    ) -> Result<Reply, Problem> {
        let limit = allowed + REPLY_TIMEOUT;
        // The replies to a pipeline arrive together, so most of them need no timer.
        let reply = match reply.try_take() {
            Some(reply) => reply?,
            None => tokio::select! {
                biased;
                reply = reply.wait() => reply?,
                () = timer(limit) => {
                    let detail = format!("the node did not reply within {} s", limit.as_secs());
                    return Err(Problem::new(Code::NoAnswer, detail));
                }
            },
        };
        match reply {
            Reply::Refused(refusal) => Err(refusal.into()),
            reply => Ok(reply),
        }
    }

    /// The time of the wall clock.
    pub fn now(&self) -> WallTime {
        self.app.clock.now().wall
    }

    /// The conflict policy of a key.
    pub fn policy(&self, key: &Key) -> Policy {
        self.app.info.policies.of(key)
    }

    /// Whether a read at this time shows a value.
    pub fn is_live(&self, key: &Key, record: &Record, now: u64) -> bool {
        !view::values(self.policy(key), record.versions(), now).is_empty()
    }

    /// A channel that changes after each durable turn.
    pub fn listen(&self) -> watch::Receiver<u64> {
        self.app.notifier.listen()
    }

    /// Size of the largest value, in bytes.
    pub fn value_bytes_max(&self) -> usize {
        self.app.value_bytes_max
    }

    /// The rights that a token gives. Without a token, a client has rights only on a node without tokens.
    ///
    /// # Errors
    /// The token is missing or unknown.
    pub fn grant_token(&self, token: Option<&[u8]>) -> Result<Arc<Grant>, Problem> {
        self.app.tokens.grant_token(token)
    }

    /// Reads from a durable snapshot.
    ///
    /// # Errors
    /// The disk failed, or is being reopened.
    pub fn snapshot<T>(&self, read: impl FnOnce(&dyn Read) -> Result<T, StorageError>) -> Result<T, Problem> {
        self.app.reader.snapshot(read)
    }

    /// Number of keys with a value on this node. Expired values count until they are removed.
    ///
    /// # Errors
    /// The disk failed, or is being reopened.
    pub fn key_count(&self) -> Result<u64, Problem> {
        self.snapshot(|store| {
            let mut keys = 0;
            for partition in ApiState::partitions_here(store)? {
                let root = rows::root(&PartitionReader::new(store, partition))?;
                keys += root.map_or(0, |(_, root)| root.keys);
            }
            Ok(keys)
        })
    }

    /// The node's status, with the counters of its peer connections.
    ///
    /// # Errors
    /// See [`ApiState::ask`].
    pub async fn status(&self) -> Result<Box<Status>, Problem> {
        match self.ask(Request::Status, Duration::ZERO).await? {
            Reply::Status(mut status) => {
                status.counters.extend(self.peers.iter().flat_map(Peers::counters));
                Ok(status)
            }
            other => Err(unexpected(&other)),
        }
    }

    /// The member table.
    ///
    /// # Errors
    /// See [`ApiState::ask`].
    pub async fn members(&self) -> Result<Vec<MemberView>, Problem> {
        match self.ask(Request::Members, Duration::ZERO).await? {
            Reply::Members(members) => Ok(members),
            other => Err(unexpected(&other)),
        }
    }

    /// Seed nodes that this node cannot reach, and whose address belongs to no known member.
    pub fn unreachable_seeds(&self, members: &[MemberView]) -> Vec<UnreachableSeed> {
        let unreachable = self.peers.iter().flat_map(Peers::unreachable);
        let is_known = |address: &Address| members.iter().any(|view| view.member.address == *address);
        unreachable
            .filter(|(address, _)| !is_known(address))
            .map(|(address, reason)| UnreachableSeed { address, reason })
            .collect()
    }

    /// Runs a scan on a blocking thread, at most [`SCANS_MAX`] at once.
    ///
    /// # Errors
    /// The scan failed or panicked.
    pub async fn scan<T: Send + 'static>(
        self: &Arc<ApiState>,
        scan: impl FnOnce(&ApiState) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let permit = Arc::clone(&self.scans).acquire_owned().await.expect("it is never closed");
        // The permit stays with the thread, because the client may disconnect earlier. It then stays with the result, so
        // that results cannot pile up.
        let (result, _permit) = self.blocking(move |state| Ok((scan(state)?, permit))).await?;
        Ok(result)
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
        let task = tokio::task::spawn_blocking(move || work(&state));
        let panicked = || Problem::new(Code::Internal, "a thread panicked; the node's log has the details");
        task.await.unwrap_or_else(|_| Err(panicked()))
    }
}

/// The error for a reply of the wrong kind, which is a bug.
pub fn unexpected(reply: &Reply) -> Problem {
    Problem::new(Code::Internal, format!("unexpected reply from the node: {reply:?}"))
}
