//! Authentication of peers: headers, handshake and refusals. This module does no I/O.
//!
//! The handshake follows the [Noise protocol framework](https://noiseprotocol.org), pattern `NNpsk0`: fresh keys
//! per connection, and a pre-shared key that derives from the cluster secret. It takes two HTTP requests on one
//! connection:
//!
//! 1. The server answers the first request with a *challenge*, which is valid for this connection only.
//! 2. The second request contains the first Noise message. Only a node that knows the secret can create it for
//!    this challenge, so a recorded message is useless. The 101 response contains the second Noise message.
//!
//! The messages contain the encrypted [`Hello`] of each side. Afterwards, all frames are encrypted. Without a
//! secret, the pre-shared key is public, and frames are not encrypted.
//!
//! A secret needs 32 random bytes, because a shorter one could be guessed from recorded traffic.

use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, RwLock};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hyper::header::{CONNECTION, HeaderMap, HeaderName, HeaderValue, UPGRADE, WWW_AUTHENTICATE};
use hyper::{Method, StatusCode};
use reknit_actor::parts::transport::{HANDSHAKE_BYTES_MAX, PeerCounter, read_payload, write_payload};
use serde::{Deserialize, Serialize};
use snow::HandshakeState;

use super::cluster_identity::{ClusterCredentials, ClusterIdentity, Comparison};
use crate::model::release::Release;
use crate::model::{Address, NodeId, RefusalReason};
use crate::protocol::identity::Caller;
use crate::protocol::wire::codec::PROTOCOL_VERSION;

pub use reknit_actor::parts::transport::ClusterKey;

/// The keys for the frames of a connection. `None` if frames are not encrypted.
pub type FrameKeys = reknit_actor::parts::transport::FrameKeys;

/// The path of the upgrade request.
pub const PATH: &str = "/peer";
/// The protocol name in the `Upgrade` header. Its number is [`PROTOCOL_VERSION`].
pub const UPGRADE_TOKEN: &str = "reknit/1";
/// Time in seconds for which a challenge is valid.
const CHALLENGE_SECONDS_MAX: u64 = 10;

const CHALLENGE: HeaderName = HeaderName::from_static("reknit-challenge");
const HANDSHAKE: HeaderName = HeaderName::from_static("reknit-handshake");
const NODE: HeaderName = HeaderName::from_static("reknit-node");
const REFUSED: HeaderName = HeaderName::from_static("reknit-refused");
const REASON: HeaderName = HeaderName::from_static("reknit-reason");

/// The data with which a node introduces itself in a handshake.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Hello {
    /// The node id.
    pub id: NodeId,
    /// The address under which peers reach the node.
    pub address: Address,
    /// A random number per process. It shows whether a connection leads back to the same process, and whether a peer
    /// has restarted.
    pub instance: u128,
    /// The cluster to which the node belongs.
    pub cluster: ClusterCredentials,
}

/// A further field beside the [`Hello`] of the dialing node. Earlier releases ignore it.
#[derive(Default, Serialize, Deserialize)]
struct ExpectedMember {
    expects: Option<Address>,
}

/// The keys of the accepted cluster secrets. The first one is used to connect. Cheap to clone.
#[derive(Clone)]
pub struct ClusterKeys(Arc<RwLock<Vec<ClusterKey>>>);

/// A refused connection. The API sends it as the response.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{reason}")]
pub struct RefusedPeer {
    /// The reason.
    pub(super) why: RefusalReason,
    /// The reason as text.
    pub(super) reason: String,
    /// The challenge for the next request on this connection, and the name of this node.
    challenge: Option<(String, NodeId)>,
}

impl RefusedPeer {
    pub(super) fn new(why: RefusalReason, reason: impl Into<String>) -> RefusedPeer {
        RefusedPeer { why, reason: reason.into(), challenge: None }
    }

    /// The HTTP status: 400, 401, 403, 409, 426 or 503.
    pub fn status(&self) -> StatusCode {
        match self.why {
            RefusalReason::NoUpgrade | RefusalReason::Version => StatusCode::UPGRADE_REQUIRED,
            RefusalReason::Malformed | RefusalReason::UnexpectedAnswer | RefusalReason::OtherNode => {
                StatusCode::BAD_REQUEST
            }
            RefusalReason::NeedsSecret
            | RefusalReason::NeedsCertificate
            | RefusalReason::Revoked
            | RefusalReason::NeedsTls
            | RefusalReason::UnknownAuthority
            | RefusalReason::CertificateDates
            | RefusalReason::CertificateHost
            | RefusalReason::CertificateInvalid => StatusCode::FORBIDDEN,
            RefusalReason::Challenged | RefusalReason::WrongSecret => StatusCode::UNAUTHORIZED,
            RefusalReason::Own
            | RefusalReason::IdTaken
            | RefusalReason::AddressTaken
            | RefusalReason::WrongCluster => StatusCode::CONFLICT,
            RefusalReason::NotJoined | RefusalReason::Busy => StatusCode::SERVICE_UNAVAILABLE,
        }
    }

    /// A stable code for programs.
    pub fn code(&self) -> &'static str {
        self.why.code()
    }

    /// Headers that the response must contain. The dialing node reads the code and the reason from them.
    pub fn headers(&self) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(UPGRADE, HeaderValue::from_static(UPGRADE_TOKEN));
        headers.insert(REFUSED, HeaderValue::from_static(self.code()));
        if let Ok(reason) = HeaderValue::from_str(&self.reason) {
            headers.insert(REASON, reason);
        }
        if self.status() == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Reknit"));
        }
        if let Some((challenge, node)) = &self.challenge {
            headers.extend(HeaderValue::from_str(node.as_str()).map(|name| (NODE, name)));
            headers.insert(CHALLENGE, HeaderValue::from_str(challenge).expect("it is hexadecimal"));
        }
        headers
    }
}

/// The counter of the calls that were refused for a reason.
pub(super) fn refusal_counter(reason: RefusalReason) -> PeerCounter {
    match reason {
        RefusalReason::Challenged => PeerCounter::Challenged,
        RefusalReason::NoUpgrade
        | RefusalReason::Malformed
        | RefusalReason::UnexpectedAnswer
        | RefusalReason::OtherNode => PeerCounter::RefusedMalformed,
        RefusalReason::Version => PeerCounter::RefusedVersion,
        RefusalReason::NeedsSecret => PeerCounter::RefusedNeedsSecret,
        RefusalReason::NeedsCertificate | RefusalReason::Revoked => PeerCounter::RefusedCertificate,
        RefusalReason::NeedsTls => PeerCounter::RefusedPlain,
        RefusalReason::UnknownAuthority => PeerCounter::RefusedAuthority,
        RefusalReason::CertificateDates => PeerCounter::RefusedDates,
        RefusalReason::CertificateHost => PeerCounter::RefusedHost,
        RefusalReason::CertificateInvalid => PeerCounter::RefusedUnfit,
        RefusalReason::WrongSecret => PeerCounter::RefusedSecret,
        RefusalReason::WrongCluster => PeerCounter::RefusedCluster,
        RefusalReason::NotJoined => PeerCounter::RefusedNotJoined,
        RefusalReason::Own => PeerCounter::RefusedSelf,
        RefusalReason::IdTaken => PeerCounter::RefusedId,
        RefusalReason::AddressTaken => PeerCounter::RefusedAddress,
        RefusalReason::Busy => PeerCounter::RefusedBusy,
    }
}

/// Reads the reason from a response other than 101.
pub fn read_refusal(status: StatusCode, headers: &HeaderMap) -> (Option<RefusalReason>, String) {
    let why = headers.get(REFUSED).and_then(|code| code.to_str().ok()).and_then(RefusalReason::of_code);
    let reason = headers.get(REASON).and_then(|reason| reason.to_str().ok());
    (why, reason.map_or_else(|| format!("the peer answered {status}"), str::to_owned))
}

/// The identity of this node in all connections.
#[derive(Clone)]
pub struct Me {
    /// The node id.
    pub id: NodeId,
    /// The address under which peers reach this node.
    pub address: Address,
    /// The random number of this process.
    pub instance: u128,
    /// The keys of the accepted cluster secrets.
    pub keys: ClusterKeys,
    /// The cluster to which this node belongs.
    pub cluster: ClusterIdentity,
    /// Creates and checks challenges.
    pub challenger: Challenger,
    /// Whether peers on other hosts are accepted. This requires a secret, certificates or `insecure_peers`.
    pub talks_to_other_hosts: bool,
    /// Whether all peers are refused, because clients need tokens but there is neither a secret nor a certificate for
    /// peers.
    pub needs_secret: bool,
    /// Whether this node compresses its frames.
    pub compresses: bool,
}

/// An accepted upgrade request.
pub struct Accepted {
    /// The peer.
    pub peer: Hello,
    /// The result of comparing the clusters of both nodes.
    pub comparison: Comparison,
    pub(super) release: Release,
    noise: HandshakeState,
    key: ClusterKey,
}

/// The state of the dialing node after it has answered the challenge.
pub struct Dialing {
    noise: HandshakeState,
    key: ClusterKey,
    mine: Hello,
}

/// The result of a successful handshake for the dialing node.
pub struct Connected {
    /// The peer.
    pub peer: Hello,
    /// The result of comparing the clusters of both nodes.
    pub comparison: Comparison,
    pub(super) release: Release,
    /// The keys for the frames.
    pub keys: FrameKeys,
}

impl Me {
    /// Returns the self-description of this node.
    pub fn hello(&self) -> Hello {
        Hello {
            id: self.id.clone(),
            address: self.address.clone(),
            instance: self.instance,
            cluster: self.cluster.get(),
        }
    }

    /// Checks whether a peer at `ip` is accepted. `None` is an unknown address.
    ///
    /// # Errors
    /// Fails if peers at this address are not accepted.
    pub fn check_whereabouts(&self, ip: Option<IpAddr>) -> Result<(), RefusedPeer> {
        if self.needs_secret {
            let reason = "a node with tokens_file accepts peers only with a cluster secret or certificates; set \
                          cluster_secret on every node, or insecure_peers";
            return Err(RefusedPeer::new(RefusalReason::NeedsSecret, reason));
        }
        if self.talks_to_other_hosts || ip.is_some_and(|ip| ip.to_canonical().is_loopback()) {
            return Ok(());
        }
        let reason = "a node without a cluster secret accepts only peers on its own host; set cluster_secret \
                      on every node, or insecure_peers";
        Err(RefusedPeer::new(RefusalReason::NeedsSecret, reason))
    }

    /// Checks the id, the address and the cluster of a peer. `cluster` is the identity that this node has shown.
    ///
    /// # Errors
    /// Fails if the peer is this node itself, claims its id, or belongs to another cluster.
    pub fn check_peer(
        &self,
        cluster: &ClusterCredentials,
        peer: &Hello,
        dialed_by_me: bool,
    ) -> Result<Comparison, RefusedPeer> {
        self.admit(cluster, peer, cluster.compare(&peer.cluster, dialed_by_me))
    }

    fn admit(
        &self,
        cluster: &ClusterCredentials,
        peer: &Hello,
        comparison: Comparison,
    ) -> Result<Comparison, RefusedPeer> {
        if peer.instance == self.instance {
            return Err(RefusedPeer::new(
                RefusalReason::Own,
                format!("the connection leads back to {} itself", self.id),
            ));
        }
        if comparison == Comparison::Different {
            let reason = format!(
                "node {} belongs to cluster {}, and node {} at {} to cluster {}",
                peer.id, peer.cluster.id, self.id, self.address, cluster.id
            );
            return Err(RefusedPeer::new(RefusalReason::WrongCluster, reason));
        }
        if peer.id == self.id {
            let reason = format!("node id {} is taken by the node at {}", self.id, self.address);
            return Err(RefusedPeer::new(RefusalReason::IdTaken, reason));
        }
        if comparison == Comparison::NotJoined {
            let reason = format!("node {} has not reached its seed nodes yet", self.id);
            return Err(RefusedPeer::new(RefusalReason::NotJoined, reason));
        }
        Ok(comparison)
    }

    /// Checks an upgrade request, before the server answers. `now` is in seconds since the start.
    ///
    /// # Errors
    /// Fails if the request must be refused.
    pub fn check_request(
        &self,
        method: &Method,
        headers: &HeaderMap,
        remote: Option<SocketAddr>,
        now: u64,
    ) -> Result<Accepted, RefusedPeer> {
        check_upgrade(method, headers)?;
        self.check_whereabouts(remote.map(|remote| remote.ip()))?;
        let challenge = headers.get(CHALLENGE).and_then(|challenge| challenge.to_str().ok());
        let Some(challenge) = challenge.filter(|challenge| self.challenger.check(challenge, remote, now))
        else {
            let challenge = Some((self.challenger.create(remote, now), self.id.clone()));
            let refused = RefusedPeer::new(
                RefusalReason::Challenged,
                "repeat the request with an answer to the challenge",
            );
            return Err(RefusedPeer { challenge, ..refused });
        };
        let message = read_message(headers)?;
        for key in self.keys.all() {
            let mut noise = key.noise(challenge, false);
            let Some(payload) = read_payload(&mut noise, &message) else { continue };
            let peer = read_hello(&payload)?;
            let ExpectedMember { expects } = serde_json::from_slice(&payload).unwrap_or_default();
            let caller = Caller { cluster: &peer.cluster, address: &peer.address, expects: expects.as_ref() };
            let mine = self.cluster.belonging();
            let comparison =
                self.admit(mine.cluster(), &peer, mine.answer(&caller, Duration::from_secs(now)))?;
            return Ok(Accepted { peer, comparison, release: read_release(&payload), noise, key });
        }
        Err(RefusedPeer::new(RefusalReason::WrongSecret, "the cluster secrets differ"))
    }

    /// Answers a challenge. Returns the headers of the second request.
    pub fn answer_challenge(&self, challenge: &HeaderValue, mine: Hello) -> (Dialing, HeaderMap) {
        self.answer_expecting(challenge, mine, None)
    }

    /// Also names the member for which this node takes the other one.
    pub(super) fn answer_expecting(
        &self,
        challenge: &HeaderValue,
        mine: Hello,
        expects: Option<Address>,
    ) -> (Dialing, HeaderMap) {
        let key = self.keys.first();
        let mut noise = key.noise(challenge.to_str().unwrap_or_default(), true);
        let mut headers = headers(&mut noise, &mine, ExpectedMember { expects });
        headers.insert(CHALLENGE, challenge.clone());
        (Dialing { noise, key, mine }, headers)
    }
}

impl Accepted {
    /// The headers of the 101 response, and the keys for the frames.
    pub fn answer(mut self, mine: &Hello) -> (HeaderMap, FrameKeys) {
        let headers = headers(&mut self.noise, mine, ExpectedMember::default());
        (headers, self.key.frame_keys(self.noise))
    }
}

impl Dialing {
    /// Checks the 101 response of a server.
    ///
    /// # Errors
    /// Fails if this node refuses the connection.
    pub fn finish(mut self, me: &Me, headers: &HeaderMap) -> Result<Connected, RefusedPeer> {
        let message = read_message(headers)?;
        let payload = read_payload(&mut self.noise, &message);
        let payload = payload.ok_or_else(|| {
            RefusedPeer::new(RefusalReason::WrongSecret, "the peer does not know the cluster secret")
        })?;
        let peer = read_hello(&payload)?;
        let comparison = me.check_peer(&self.mine.cluster, &peer, true)?;
        Ok(Connected {
            peer,
            comparison,
            release: read_release(&payload),
            keys: self.key.frame_keys(self.noise),
        })
    }
}

fn check_upgrade(method: &Method, headers: &HeaderMap) -> Result<(), RefusedPeer> {
    let token = headers.get(UPGRADE).and_then(|token| token.to_str().ok()).unwrap_or_default();
    let (name, version) = token.split_once('/').unwrap_or((token, ""));
    if method != Method::GET || !name.eq_ignore_ascii_case("reknit") {
        return Err(RefusedPeer::new(
            RefusalReason::NoUpgrade,
            format!("{PATH} is for peers: GET with Upgrade: {UPGRADE_TOKEN}"),
        ));
    }
    if version.parse() != Ok(PROTOCOL_VERSION) {
        let reason = format!(
            "this node speaks protocol version {PROTOCOL_VERSION}, and the peer asked for another one"
        );
        return Err(RefusedPeer::new(RefusalReason::Version, reason));
    }
    Ok(())
}

/// The headers of an upgrade request without a handshake message. The server answers with a challenge.
pub fn upgrade_headers() -> HeaderMap {
    let mut headers = HeaderMap::new();
    headers.insert(CONNECTION, HeaderValue::from_static("upgrade"));
    headers.insert(UPGRADE, HeaderValue::from_static(UPGRADE_TOKEN));
    headers
}

/// The challenge in a response, if the server sent one.
pub fn challenge(headers: &HeaderMap) -> Option<&HeaderValue> {
    headers.get(CHALLENGE)
}

/// Adds the name of the dialling node to a request, so that the other node can name it in a refusal.
pub(super) fn name_caller(headers: &mut HeaderMap, me: &NodeId) {
    headers.extend(HeaderValue::from_str(me.as_str()).map(|name| (NODE, name)));
}

/// The reason, if a request only tells that the dialling node refuses the certificate of this one after TLS has accepted it.
pub(super) fn refuses_certificate(headers: &HeaderMap) -> Option<RefusalReason> {
    let code = headers.get(REFUSED)?;
    [RefusalReason::NeedsCertificate, RefusalReason::Revoked].into_iter().find(|reason| code == reason.code())
}

/// The name that a server gives with its challenge, or a caller with its request. It is not authenticated.
pub(super) fn named_node(headers: &HeaderMap) -> Option<NodeId> {
    NodeId::new(headers.get(NODE)?.to_str().ok()?).ok()
}

fn headers(noise: &mut HandshakeState, hello: &Hello, member: ExpectedMember) -> HeaderMap {
    /// Release 0.1.0 ignores the fields of the release.
    #[derive(Serialize)]
    struct Introduction<'a> {
        #[serde(flatten)]
        hello: &'a Hello,
        #[serde(flatten)]
        release: Release,
        #[serde(flatten)]
        member: ExpectedMember,
    }
    let payload = serde_json::to_vec(&Introduction { hello, release: Release::own(), member })
        .expect("our structs serialize");
    let text = URL_SAFE_NO_PAD.encode(write_payload(noise, &payload));
    let mut headers = upgrade_headers();
    headers.insert(HANDSHAKE, HeaderValue::from_str(&text).expect("base64url is plain text"));
    headers
}

fn read_message(headers: &HeaderMap) -> Result<Vec<u8>, RefusedPeer> {
    let message = headers.get(HANDSHAKE).and_then(|text| URL_SAFE_NO_PAD.decode(text).ok());
    let message = message.filter(|message| message.len() <= HANDSHAKE_BYTES_MAX);
    message.ok_or_else(|| {
        RefusedPeer::new(RefusalReason::Malformed, format!("the header {HANDSHAKE} is missing or invalid"))
    })
}

/// Reads the self-description in a decrypted handshake message.
///
/// # Errors
/// It is malformed.
pub fn read_hello(payload: &[u8]) -> Result<Hello, RefusedPeer> {
    serde_json::from_slice(payload)
        .map_err(|error| RefusedPeer::new(RefusalReason::Malformed, error.to_string()))
}

fn read_release(payload: &[u8]) -> Release {
    serde_json::from_slice(payload).unwrap_or_else(|_| Release::unnamed())
}

impl ClusterKeys {
    /// Derives the keys of all accepted secrets. The first one is used to connect.
    pub fn of(secrets: &[Vec<u8>]) -> ClusterKeys {
        let keys = ClusterKeys(Arc::default());
        keys.replace(secrets);
        keys
    }

    /// Replaces all keys. Returns whether one of the old keys is no longer accepted.
    pub fn replace(&self, secrets: &[Vec<u8>]) -> bool {
        let new: Vec<ClusterKey> = match secrets {
            [] => vec![ClusterKey::of(b"")],
            secrets => secrets.iter().map(|secret| ClusterKey::of(secret)).collect(),
        };
        let mut keys = self.0.write().expect("nobody panics while holding it");
        let removes = keys.iter().any(|key| !new.contains(key));
        *keys = new;
        removes
    }

    fn all(&self) -> Vec<ClusterKey> {
        self.0.read().expect("nobody panics while holding it").clone()
    }

    fn first(&self) -> ClusterKey {
        self.0.read().expect("nobody panics while holding it")[0].clone()
    }
}

/// Creates and checks challenges. It stores nothing per connection.
#[derive(Clone)]
pub struct Challenger([u8; 32]);

impl Challenger {
    /// Creates a challenger with a random key.
    pub fn new(key: [u8; 32]) -> Challenger {
        Challenger(key)
    }

    /// A challenge for the connection from `remote`.
    fn create(&self, remote: Option<SocketAddr>, now: u64) -> String {
        format!("{now:016x}{}", self.mac(remote, now).to_hex())
    }

    /// The keyed hash of a challenge. Two of these hashes are compared in constant time.
    fn mac(&self, remote: Option<SocketAddr>, created: u64) -> blake3::Hash {
        let connection = remote.map(|remote| remote.to_string()).unwrap_or_default();
        blake3::keyed_hash(&self.0, format!("{created} {connection}").as_bytes())
    }

    fn check(&self, challenge: &str, remote: Option<SocketAddr>, now: u64) -> bool {
        let Some((created, mac)) = challenge.split_at_checked(16) else { return false };
        let (Ok(created), Ok(mac)) = (u64::from_str_radix(created, 16), blake3::Hash::from_hex(mac)) else {
            return false;
        };
        now.checked_sub(created).is_some_and(|age| age <= CHALLENGE_SECONDS_MAX)
            && self.mac(remote, created) == mac
    }
}

#[cfg(test)]
#[path = "authentication_tests.rs"]
mod tests;
