//! The state that all connections share: identity, counters, certificates and the [`Registry`].

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::panic::AssertUnwindSafe;
use std::sync::{Mutex, MutexGuard, OnceLock};

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha20Rng;
use reknit_actor::parts::transport::{Inbox, Pace, PeerCounter, ROUTES_MAX, Registry, Transport};
use tokio::sync::Notify;

use super::SystemClock;
use super::authentication::{Challenger, ClusterKeys, Hello, Me, RefusedPeer, refusal_counter};
use super::cluster_identity::{ClusterIdentity, Comparison};
use super::dialect::StoreDialect;
use super::expiry::{PeerExpiries, expiry};
use super::refusals::{Refusals, RefusedCall};
use super::revoked::ShownCertificate;
use super::tls::{NODE_DOMAIN, PeerCertificate, Tls};
use crate::driver::{Clock, DurableNotifier};
use crate::model::release::Release;
use crate::model::{Address, Instant, Member, NodeId, RefusalReason, RefusedConnection, WallTime};
use crate::node::{Event, Level};
use crate::protocol::identity::Belonging;
use crate::protocol::identity::twins::KnownProcesses;
use crate::text::printable;

/// Maximum number of characters with which the other node, or TLS, describes a refusal in the log.
const DETAIL_CHARACTERS_MAX: usize = 400;

/// Settings of the connections.
#[derive(Clone, Debug)]
pub struct PeersSettings {
    /// The node id.
    pub id: NodeId,
    /// The address under which peers reach this node.
    pub address: Address,
    /// The accepted cluster secrets. Without any, peers need none. The first one is used to connect.
    pub secrets: Vec<Vec<u8>>,
    /// The cluster to which this node belongs.
    pub cluster: ClusterIdentity,
    /// Shows refused peers to operators.
    pub notifier: DurableNotifier,
    /// Whether peers on other hosts are accepted without a secret.
    pub insecure_peers: bool,
    /// Whether clients need tokens. Peers then need a secret or a certificate, on this host too.
    pub has_tokens: bool,
    /// Whether frames are compressed.
    pub compression: bool,
    /// The certificates for connections between nodes. Without them, connections do not use TLS.
    pub tls: Option<Tls>,
    /// Random bytes from the system. They seed the random numbers of this module.
    pub rng: [u8; 32],
}

/// The node that has opened a refused connection.
pub(super) struct RefusedCaller {
    pub remote: Option<SocketAddr>,
    /// The name that it has given.
    pub claimed: Option<NodeId>,
    /// See [`RefusedCall::is_twin`].
    pub is_twin: bool,
}

/// Reads the records of the other members; `None` if the disk fails.
type MemberLookup = dyn Fn() -> Option<Vec<Member>> + Send + Sync;

/// The shared state of all connection tasks.
pub struct PeerContext {
    /// The identity of this node.
    pub me: Me,
    /// The queues and connections.
    pub transport: Transport<StoreDialect>,
    /// The certificates for connections between nodes.
    pub tls: Option<Tls>,
    /// The release that each peer named last. Beyond [`ROUTES_MAX`], only connected peers stay.
    releases: Mutex<BTreeMap<NodeId, Release>>,
    expiries: Mutex<PeerExpiries>,
    processes: Mutex<KnownProcesses>,
    clock: SystemClock,
    notifier: DurableNotifier,
    /// Notified when the key of the cluster has changed.
    pub new_key: Notify,
    /// It only reads, so `Peers` may be used across `catch_unwind`.
    pub(super) members: AssertUnwindSafe<OnceLock<Box<MemberLookup>>>,
    refusals: Mutex<Refusals>,
}

impl std::fmt::Debug for PeerContext {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PeerContext").field("id", &self.me.id).finish_non_exhaustive()
    }
}

impl PeerContext {
    /// Creates the state of a node without connections. Must be called on the I/O runtime.
    pub fn new(settings: PeersSettings, pace: Pace) -> (PeerContext, Inbox) {
        let mut rng = ChaCha20Rng::from_seed(settings.rng);
        let has_protection = !settings.secrets.is_empty() || settings.tls.is_some();
        let mut challenges = [0; 32];
        rng.fill_bytes(&mut challenges);
        let me = Me {
            id: settings.id,
            address: settings.address,
            instance: draw_u128(&mut rng),
            keys: ClusterKeys::of(&settings.secrets),
            cluster: settings.cluster,
            challenger: Challenger::new(challenges),
            talks_to_other_hosts: settings.insecure_peers || has_protection,
            needs_secret: settings.has_tokens && !has_protection && !settings.insecure_peers,
            compresses: settings.compression,
        };
        let (transport, inbox) = Transport::new(me.id.clone(), me.address.clone(), pace);
        let context = PeerContext {
            me,
            transport,
            tls: settings.tls,
            releases: Mutex::default(),
            expiries: Mutex::default(),
            processes: Mutex::default(),
            clock: SystemClock::start(),
            notifier: settings.notifier,
            new_key: Notify::new(),
            members: AssertUnwindSafe(OnceLock::new()),
            refusals: Mutex::default(),
        };
        (context, inbox)
    }

    /// Locks the shared state. The lock is never held while waiting.
    pub fn registry(&self) -> MutexGuard<'_, Registry<StoreDialect>> {
        self.transport.registry()
    }

    /// The handshake with a peer has succeeded.
    pub(super) fn on_introduced(&self, peer: &NodeId, release: Release) {
        self.refusals().on_connected(peer);
        let mut releases = self.releases.lock().expect("no holder panics");
        if releases.len() >= ROUTES_MAX {
            releases.retain(|id, _| self.registry().is_connected(id));
        }
        releases.insert(peer.clone(), release);
    }

    pub(super) fn release(&self, peer: &NodeId) -> Option<Release> {
        self.releases.lock().expect("no holder panics").get(peer).cloned()
    }

    pub(super) fn expiries(&self) -> MutexGuard<'_, PeerExpiries> {
        self.expiries.lock().expect("no holder panics")
    }

    /// The time since the start of the process, in seconds.
    pub fn seconds(&self) -> u64 {
        self.clock.now().mono.0.as_secs()
    }

    pub(super) fn uptime(&self) -> Instant {
        self.clock.now().mono
    }

    pub(super) fn refusals(&self) -> MutexGuard<'_, Refusals> {
        self.refusals.lock().expect("no holder panics")
    }

    /// Counts a connection that another node has opened in vain, and reports it unless it has done so lately.
    pub(super) fn refuse_call(&self, caller: &RefusedCaller, refusal: RefusedConnection, detail: &str) {
        // This node has dialled itself by a host that its certificate lacks.
        let is_own =
            refusal.reason == RefusalReason::CertificateHost && caller.claimed.as_ref() == Some(&self.me.id);
        let reason = if is_own { RefusalReason::Own } else { refusal.reason };
        self.transport.counters.one(refusal_counter(reason));
        if !reason.is_notable() {
            return;
        }
        let at = self.uptime();
        let mut refusals = self.refusals();
        refusals.follow_members(at, || {
            let others = self.members.get().and_then(|read| read())?;
            Some(others.into_iter().map(|member| member.id).chain([self.me.id.clone()]).collect())
        });
        if refusals.on_call(caller.claimed.as_ref(), RefusedCall { refusal, is_twin: caller.is_twin, at }) {
            let remote = caller.remote.map_or("an unknown address".to_owned(), |remote| remote.to_string());
            self.report_refusal(&remote, reason, &refusal_text(refusal, caller.claimed.as_ref(), detail));
        }
    }

    /// Writes a refused connection to the log and the events. `peer` is the address of its other end.
    pub(super) fn report_refusal(&self, peer: &str, reason: RefusalReason, text: &str) {
        let code = reason.code();
        tracing::warn!(node = %self.me.id, %peer, event = "peer-refused", code, "{text}");
        self.report(
            Level::Warn,
            "refused",
            format!("no connection with the node at {peer} ({code}): {text}"),
        );
    }

    pub(super) fn report_full_queue(&self, to: &Address) {
        if self.transport.counters.first(PeerCounter::DroppedFull) {
            tracing::warn!(node = %self.me.id, address = %to, event = "peer-queue-full",
                "dropped frames because the peer reads too slowly");
        }
    }

    fn report(&self, level: Level, name: &'static str, text: String) {
        self.notifier.report(self.clock.now(), Event { level, name, text });
    }

    /// Checks that a peer has shown a certificate for its node id, if this node uses certificates. Notes its times.
    ///
    /// # Errors
    /// The certificate is missing, belongs to somebody else, or is revoked.
    pub(super) fn check_certificate(
        &self,
        shown: &PeerCertificate,
        peer: &NodeId,
    ) -> Result<Option<ShownCertificate>, RefusedPeer> {
        let Some(tls) = &self.tls else { return Ok(None) };
        let Some(certificate) = shown.der().filter(|_| shown.names(peer)) else {
            let reason = format!("node {peer} has shown no certificate for the name {peer}.{NODE_DOMAIN}");
            return Err(RefusedPeer::new(RefusalReason::NeedsCertificate, reason));
        };
        let watched = tls.revocations().watch(peer, certificate);
        if let Some(until) = watched.revoked_until().filter(|_| watched.is_revoked()) {
            let text = |time: WallTime| crate::text::time(time.0).unwrap_or_default();
            let reason = format!(
                "the certificate of node {peer} is dated {}, and only one from after {} counts",
                text(watched.issued),
                text(until)
            );
            return Err(RefusedPeer::new(RefusalReason::Revoked, reason));
        }
        if let Some(end) = expiry(certificate) {
            self.expiries().on_accepted(peer, watched.issued, end);
        }
        Ok(Some(watched))
    }

    /// Refuses a process while another one with its id and its address runs, and was here first. The member table tells
    /// nodes with different addresses apart.
    pub(super) fn check_twin(&self, peer: &Hello) -> Result<(), RefusedPeer> {
        let connected = self.registry().process_at(&peer.id, &peer.address);
        if self.processes.lock().expect("no holder panics").admits(&peer.id, peer.instance, connected) {
            return Ok(());
        }
        let reason = format!(
            "node id {} is already in use by another running node, perhaps a machine from the same image; give each its own `node_id`",
            peer.id
        );
        Err(RefusedPeer::new(RefusalReason::IdTaken, reason))
    }

    /// Takes over the cluster identity of a peer if this node joins its cluster.
    pub fn compared(&self, comparison: Comparison, peer: &Hello, dialled: Option<&Address>) {
        let addresses = [&peer.address, dialled.unwrap_or(&peer.address)];
        let connect = |it: &mut Belonging| {
            it.connected(comparison, &peer.cluster, &addresses);
            dialled.inspect(|address| it.dialled(comparison, address, &peer.id));
        };
        if self.change_identity(connect) {
            let text = format!("joined cluster {} through node {}", peer.cluster.id, peer.id);
            tracing::info!(node = %self.me.id, event = "cluster-joined", "{text}");
            self.report(Level::Info, "cluster-joined", text);
        }
    }

    /// The self-description for the node at `to`, and the member for which this node takes it. `named` is the name that it has given.
    pub fn hello_to(&self, to: &Address, named: Option<&NodeId>) -> (Hello, Option<Address>) {
        let members = self.follow_members();
        let belonging = self.me.cluster.belonging();
        let known = members.iter().flatten().find(|member| Some(&member.id) == named);
        let is_alone = members.as_ref().is_some_and(Vec::is_empty) && self.registry().connected().is_empty();
        let is_stranger = is_alone || members.is_some() && belonging.is_stranger_to(to);
        let cluster = if is_stranger { belonging.shown_by_stranger_to(to) } else { belonging.shown_to(to) };
        (Hello { cluster, ..self.me.hello() }, belonging.expected_at(to, known))
    }

    /// Reads the member table, and shows it to the identity.
    pub fn follow_members(&self) -> Option<Vec<Member>> {
        let members = self.members.get().and_then(|read| read())?;
        self.change_identity(|it| it.follow_members(|name| members.iter().any(|member| member.id == *name)));
        Some(members)
    }

    /// Changes the identity of the cluster. Returns whether it has a new key; all connections are closed then.
    pub fn change_identity(&self, change: impl FnOnce(&mut Belonging)) -> bool {
        let has_new_key = self.me.cluster.update(change).unwrap_or_else(|error| {
            tracing::error!(node = %self.me.id, event = "cluster-not-stored", "cannot store the cluster's id: {error}");
            false
        });
        if has_new_key {
            self.new_key.notify_one();
            self.registry().disconnect_all();
        }
        has_new_key
    }
}

/// The cause of a refusal and its remedy, with the words of the node or the library that has refused.
pub(super) fn refusal_text(refusal: RefusedConnection, peer: Option<&NodeId>, detail: &str) -> String {
    let text = refusal.text("this node", peer.map_or("that node", NodeId::as_str));
    let detail: String = detail.chars().take(DETAIL_CHARACTERS_MAX).collect();
    format!("{text} ({})", printable(detail).replace('\n', " "))
}

fn draw_u128(rng: &mut ChaCha20Rng) -> u128 {
    u128::from(rng.next_u64()) << 64 | u128::from(rng.next_u64())
}
