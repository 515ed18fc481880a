//! Counters of the connections. `/metrics` shows them under these names, so the names must not change.

use std::sync::atomic::{AtomicU64, Ordering};

macro_rules! counters {
    ($($(#[$doc:meta])* $name:ident = $text:literal,)*) => {
        /// A counter.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum PeerCounter { $($(#[$doc])* $name,)* }

        const NAMES: &[&str] = &[$($text,)*];
    };
}

counters! {
    /// Connections that this node opened.
    Dialed = "peer_connections_dialed",
    /// Connections that peers opened.
    Accepted = "peer_connections_accepted",
    /// Connections that ended.
    Closed = "peer_connections_closed",
    /// Connection attempts without an answer.
    DialFailed = "peer_dials_failed",
    /// Connection attempts that one of the two nodes refused.
    DialRefused = "peer_dials_refused",
    /// Frames handed to the operating system.
    FramesOut = "peer_frames_out",
    /// Frames handed to the loop.
    FramesIn = "peer_frames_in",
    /// Bytes of the sent frames.
    BytesOut = "peer_bytes_out",
    /// Bytes saved by compression. They are not part of the sent bytes.
    BytesSpared = "peer_bytes_out_spared",
    /// Bytes of the received frames.
    BytesIn = "peer_bytes_in",
    /// Frames dropped because the peer's queue was full.
    DroppedFull = "peer_frames_dropped_queue_full",
    /// Frames dropped because the peer could not be reached.
    DroppedUnreachable = "peer_frames_dropped_unreachable",
    /// Invalid frames. Each one ended its connection, or was dropped by the loop.
    Malformed = "peer_frames_malformed",
    /// Connections closed after a timeout.
    TimedOut = "peer_connections_timed_out",
    /// Refused peers: the request is invalid.
    RefusedMalformed = "peer_refused_malformed_handshake",
    /// Challenges sent to peers that begin a handshake.
    Challenged = "peer_challenges",
    /// Refused peers: another protocol version.
    RefusedVersion = "peer_refused_protocol_version",
    /// Refused peers: this node has no secret, and the peer is on another host.
    RefusedNeedsSecret = "peer_refused_peers_need_secret",
    /// Refused peers: no valid certificate.
    RefusedCertificate = "peer_refused_peers_need_certificate",
    /// Refused peers: only one of the two nodes uses TLS.
    RefusedPlain = "peer_refused_peers_need_tls",
    /// Refused peers: one of the two certificates is from another authority.
    RefusedAuthority = "peer_refused_unknown_authority",
    /// Refused peers: one of the two certificates has expired, or is not valid yet.
    RefusedDates = "peer_refused_certificate_dates",
    /// Refused peers: the certificate of this node lacks the dialled host.
    RefusedHost = "peer_refused_certificate_host",
    /// Refused peers: one of the two certificates is unfit in another way.
    RefusedUnfit = "peer_refused_certificate_invalid",
    /// Refused peers: another secret.
    RefusedSecret = "peer_refused_wrong_secret",
    /// Refused peers: another cluster.
    RefusedCluster = "peer_refused_wrong_cluster",
    /// Refused peers: this node has not reached its seed nodes yet.
    RefusedNotJoined = "peer_refused_not_joined",
    /// Refused peers: the connection came from this node itself.
    RefusedSelf = "peer_refused_self",
    /// Refused peers: another node with the id of this node.
    RefusedId = "peer_refused_id_taken",
    /// Refused peers: another node already uses the peer's address.
    RefusedAddress = "peer_refused_address_taken",
    /// Refused peers: too many connections, or this node is stopping.
    RefusedBusy = "peer_refused_busy",
}

/// The counters since the start of the process.
#[derive(Debug)]
pub struct Counters([AtomicU64; NAMES.len()]);

impl Default for Counters {
    fn default() -> Counters {
        Counters(std::array::from_fn(|_| AtomicU64::new(0)))
    }
}

impl Counters {
    /// Adds one.
    pub fn one(&self, what: PeerCounter) {
        self.add(what, 1);
    }

    /// Adds one. Returns whether the counter was zero. Callers log only the first event.
    pub fn first(&self, what: PeerCounter) -> bool {
        self.next(what) == 1
    }

    /// Adds one, and returns the new count.
    pub(crate) fn next(&self, what: PeerCounter) -> u64 {
        self.0[what as usize].fetch_add(1, Ordering::Relaxed) + 1
    }

    /// Adds `more`.
    pub fn add(&self, what: PeerCounter, more: u64) {
        self.0[what as usize].fetch_add(more, Ordering::Relaxed);
    }

    /// Returns all counters by name.
    pub fn all(&self) -> Vec<(&'static str, u64)> {
        NAMES.iter().zip(&self.0).map(|(name, count)| (*name, count.load(Ordering::Relaxed))).collect()
    }
}
