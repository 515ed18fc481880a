//! The connections to other nodes. Each pair of nodes shares one connection. It uses the same port as clients.
//!
//! Sending a frame opens a connection if there is none. This module never resends a frame. The node itself repeats
//! important messages. A backoff limits the number of attempts.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use hyper::upgrade::OnUpgrade;
use hyper::{Request, Response, StatusCode};
use reknit_actor::parts::transport::{ConnectionPermit, DialFailure, Pace, PeerCounter, carry};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::address_file::keep_addresses;
use super::authentication::{FrameKeys, Hello, RefusedPeer, named_node, refuses_certificate};
use super::dial::connection;
use super::network::TcpNetwork;
use super::peer_context::{PeerContext, RefusedCaller};
use super::revoked::ShownCertificate;
use super::tls::PeerCertificate;
use crate::model::release::Release;
use crate::model::{
    Address, CertificateRole, Member, MemberState, NodeId, RefusalReason, RefusedConnection, RefusingEnd,
    TroubleKind, WallTime,
};
use crate::protocol::identity::{Belonging, SETTLE_TIME};

pub use super::authentication::PATH;
pub use super::peer_context::PeersSettings;

/// Maximum time from the 101 response to the end of the HTTP upgrade.
const UPGRADE_TIMEOUT: Duration = Duration::from_secs(5);

/// The connections to other nodes. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Peers {
    shared: Arc<PeerContext>,
}

impl Peers {
    /// Starts without connections. Must be called on the I/O runtime, which runs them.
    pub fn start(settings: PeersSettings) -> (Peers, TcpNetwork) {
        Peers::start_at(settings, Pace::default())
    }

    fn start_at(settings: PeersSettings, pace: Pace) -> (Peers, TcpNetwork) {
        let (shared, inbound) = PeerContext::new(settings, pace);
        let shared = Arc::new(shared);
        shared.transport.runtime.spawn(settle_identity(Arc::downgrade(&shared)));
        (Peers { shared: shared.clone() }, TcpNetwork::new(shared, inbound))
    }

    /// Answers `GET /peer`. Returns the 101 response to send, after which this module takes over the
    /// connection.
    ///
    /// `remote` is the address of the peer.
    ///
    /// # Errors
    /// Returns a refusal. The response must carry its status and headers.
    pub fn accept<B>(
        &self,
        request: &mut Request<B>,
        remote: Option<SocketAddr>,
    ) -> Result<Response<()>, RefusedPeer> {
        let notice = refuses_certificate(request.headers());
        let refused = if let Some(why) = notice {
            RefusedPeer::new(why, "the caller refuses the certificate of this node")
        } else {
            match self.try_accept(request, remote) {
                Ok(response) => return Ok(response),
                Err(refused) => refused,
            }
        };
        let by = if notice.is_some() { RefusingEnd::Peer } else { RefusingEnd::ThisNode };
        let claimed = named_node(request.headers());
        let shown = request.extensions().get::<PeerCertificate>();
        let is_certified = |id| self.shared.tls.is_none() || shown.is_some_and(|shown| shown.names(id));
        // Ids are compared only after the proof of the secret.
        let is_twin = refused.why == RefusalReason::IdTaken && claimed.as_ref().is_some_and(is_certified);
        self.refuse_call(&RefusedCaller { remote, claimed, is_twin }, refused.why.by(by), &refused.reason);
        Err(refused)
    }

    pub(super) fn refuse_call(&self, caller: &RefusedCaller, refusal: RefusedConnection, detail: &str) {
        self.shared.refuse_call(caller, refusal, detail);
    }

    fn try_accept<B>(
        &self,
        request: &mut Request<B>,
        remote: Option<SocketAddr>,
    ) -> Result<Response<()>, RefusedPeer> {
        let shared = &self.shared;
        let accepted =
            shared.me.check_request(request.method(), request.headers(), remote, shared.seconds())?;
        let peer = accepted.peer.clone();
        let certificate = request.extensions().get::<PeerCertificate>().cloned();
        let certificate =
            shared.check_certificate(&certificate.unwrap_or(PeerCertificate::none()), &peer.id)?;
        shared.check_twin(&peer)?;
        // Earlier releases know a node by its address.
        let is_taken =
            peer.address == shared.me.address || shared.registry().is_taken(&peer.address, &peer.id);
        if is_taken && !accepted.release.links {
            let reason =
                format!("another node already has the address {}; set advertise_address", peer.address);
            return Err(RefusedPeer::new(RefusalReason::AddressTaken, reason));
        }
        let Some(room) = ConnectionPermit::reserve(shared, Some(&peer.id)) else {
            return Err(RefusedPeer::new(RefusalReason::Busy, "too many connections; try again later"));
        };
        shared.compared(accepted.comparison, &peer, None);
        shared.on_introduced(&peer.id, accepted.release.clone());
        let (headers, keys) = accepted.answer(&shared.me.hello());
        let mut response = Response::new(());
        *response.status_mut() = StatusCode::SWITCHING_PROTOCOLS;
        *response.headers_mut() = headers;
        let upgrade = hyper::upgrade::on(request);
        shared.transport.runtime.spawn(take_over(shared.clone(), upgrade, certificate, keys, peer, room));
        Ok(response)
    }

    /// Joins the cluster of the node at `address` with the next connection to or from it, and leaves the current cluster. The
    /// other members follow.
    pub fn join(&self, address: Address) {
        self.shared.change_identity(|it| it.wish = Some(address));
        self.shared.registry().end_backoffs(Instant::now());
    }

    /// Gives the handshake the member table, so that it recognizes a seed node that has lost its disk.
    pub(crate) fn find_members_with(&self, lookup: impl Fn() -> Option<Vec<Member>> + Send + Sync + 'static) {
        assert!(self.shared.members.set(Box::new(lookup)).is_ok(), "a node has one member table");
    }

    /// Keeps the last addresses of the peers across restarts. It must be called before the first frame is sent.
    pub(crate) fn keep_addresses_in(&self, data_dir: &Path, stop: CancellationToken) {
        keep_addresses(self.shared.clone(), data_dir, stop);
    }

    /// Waits until this node has joined a cluster with another key, and returns that key.
    pub async fn new_key(&self) -> [u8; 32] {
        self.shared.new_key.notified().await;
        self.shared.me.cluster.get().key
    }

    /// Replaces the accepted cluster secrets. If one of them is no longer valid, all connections are opened again.
    pub fn replace_secrets(&self, secrets: &[Vec<u8>]) {
        if self.shared.me.keys.replace(secrets) {
            self.reconnect();
        }
    }

    /// Ends all connections. The next frames open new ones.
    pub fn reconnect(&self) {
        self.shared.registry().disconnect_all();
    }

    /// All counters since the start, and the number of open connections.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        let mut all = self.shared.transport.counters.all();
        let registry = self.shared.registry();
        all.push(("peer_connections_open", registry.open() as u64));
        all.push(("peers_connected", registry.connected().len() as u64));
        all
    }

    /// The connected peers, ordered by id.
    pub fn connected(&self) -> Vec<NodeId> {
        self.shared.registry().connected()
    }

    /// The release of a peer at its last connection with this process.
    pub(crate) fn release(&self, peer: &NodeId) -> Option<Release> {
        self.shared.release(peer)
    }

    /// The times at which the certificates of a member expire, as far as this node knows them.
    pub(crate) fn expiries(&self, member: &Member) -> Vec<(CertificateRole, WallTime)> {
        let Some(tls) = &self.shared.tls else { return Vec::new() };
        if member.id == self.shared.me.id {
            return tls.expiries();
        }
        let accepted = self.shared.expiries().accepted.get(&member.id).copied();
        let end = match member.state {
            // A member that answers through a relay may have renewed its certificate since.
            MemberState::Alive => accepted.filter(|_| self.shared.registry().is_connected(&member.id)),
            MemberState::Suspect | MemberState::Down => {
                let dialled = self.shared.expiries().refused.get(&member.address).copied();
                dialled.or(accepted.max(tls.expired_caller(&member.id)))
            }
            MemberState::Left | MemberState::Forgotten => None,
        };
        Vec::from_iter(end.map(|end| (CertificateRole::Node, end)))
    }

    /// Whether peers show certificates.
    pub(crate) fn have_certificates(&self) -> bool {
        self.shared.tls.is_some()
    }

    /// The time at which the certificate was issued that a peer has last shown to this process.
    pub(crate) fn certificate_issued(&self, peer: &NodeId) -> Option<WallTime> {
        self.shared.expiries().issued.get(peer).copied()
    }

    /// The refusal or the failing look-up that keeps a member from its connection with this node.
    pub(crate) fn trouble(&self, member: &Member) -> Option<TroubleKind> {
        if member.state > MemberState::Down {
            return None;
        }
        let is_connected = self.shared.registry().is_connected(&member.id);
        let failure = self.last_failure(&member.address).filter(|_| !is_connected);
        let is_dial_refused = failure == Some(DialFailure::Refused);
        let refusal = self.shared.refusals().of_member(member, is_dial_refused, self.shared.uptime());
        // The name of a member that answers through a relay may exist only at its site.
        let is_unresolved = failure == Some(DialFailure::Unresolved) && member.state != MemberState::Alive;
        refusal.map(TroubleKind::Refused).or(is_unresolved.then_some(TroubleKind::UnresolvedName))
    }

    /// The refusal with which the dials to an address end.
    pub(crate) fn refusal_at(&self, address: &Address) -> Option<RefusedConnection> {
        let is_refused = self.last_failure(address) == Some(DialFailure::Refused);
        self.shared.refusals().at_address(address).filter(|_| is_refused)
    }

    fn last_failure(&self, address: &Address) -> Option<DialFailure> {
        self.shared.registry().last_failure(address, Instant::now())
    }

    /// Addresses that this node tries to reach without success, each with the reason.
    pub fn unreachable(&self) -> Vec<(Address, String)> {
        self.shared.registry().unreachable(Instant::now())
    }

    /// The node that an address leads to: a connected peer, or this node itself.
    pub(crate) fn node_at(&self, address: &Address) -> Option<NodeId> {
        let is_own = self.shared.registry().is_own(address);
        if is_own { Some(self.shared.me.id.clone()) } else { self.peer_at(address) }
    }

    /// The peer that an address leads to, if it is connected.
    pub fn peer_at(&self, address: &Address) -> Option<NodeId> {
        self.shared.registry().peer_at(address).cloned()
    }

    /// Refuses new connections and closes the existing ones after their queues are sent. Waits at most
    /// `patience`.
    pub async fn stop(&self, patience: Duration) {
        self.shared.transport.stop(patience).await;
    }
}

/// Transfers frames after the server has sent its 101 response.
async fn take_over(
    shared: Arc<PeerContext>,
    upgrade: OnUpgrade,
    certificate: Option<ShownCertificate>,
    keys: FrameKeys,
    peer: Hello,
    room: ConnectionPermit<PeerContext>,
) {
    match timeout(UPGRADE_TIMEOUT, upgrade).await {
        Ok(Ok(upgraded)) => carry(room, connection(shared, upgraded, certificate, keys, peer)).await,
        Ok(Err(_)) => shared.transport.counters.one(PeerCounter::Malformed),
        Err(_) => shared.transport.counters.one(PeerCounter::TimedOut),
    }
}

/// Makes the provisional identity of a new cluster permanent after [`SETTLE_TIME`], once another node is connected.
async fn settle_identity(shared: Weak<PeerContext>) {
    loop {
        tokio::time::sleep(SETTLE_TIME).await;
        let Some(shared) = shared.upgrade() else { return };
        shared.follow_members();
        if !shared.registry().connected().is_empty() {
            shared.change_identity(Belonging::settle);
        }
    }
}

#[cfg(test)]
#[path = "peers_tests.rs"]
mod tests;
