//! Proves that both ends know a secret, with the pattern `NNpsk0` of the [Noise framework](https://noiseprotocol.org).

use std::sync::Arc;

use snow::{HandshakeState, StatelessTransportState};

/// The handshake pattern and its algorithms.
const PATTERN: &str = "Noise_NNpsk0_25519_AESGCM_SHA256";
/// Maximum length of a handshake message in bytes.
pub const HANDSHAKE_BYTES_MAX: usize = 4096;

/// The keys for the frames of a connection. `None` if frames are not encrypted.
pub type FrameKeys = Option<Arc<StatelessTransportState>>;

/// A key derived from a cluster secret. Without a secret, the key is public.
#[derive(Clone, PartialEq, Eq)]
pub struct ClusterKey {
    psk: [u8; 32],
    is_public: bool,
}

impl ClusterKey {
    /// Derives the key from a secret. An empty secret is valid.
    pub fn of(secret: &[u8]) -> ClusterKey {
        ClusterKey {
            psk: blake3::derive_key("reknit 2026-12 peer handshake", secret),
            is_public: secret.is_empty(),
        }
    }

    /// Begins a handshake. A fresh `challenge` of the responder makes a recorded first message useless.
    pub fn noise(&self, challenge: &str, is_initiator: bool) -> HandshakeState {
        let builder = snow::Builder::new(PATTERN.parse().expect("the pattern is valid"));
        let builder = builder.psk(0, &self.psk).and_then(|builder| builder.prologue(challenge.as_bytes()));
        let noise = builder.and_then(|builder| match is_initiator {
            true => builder.build_initiator(),
            false => builder.build_responder(),
        });
        noise.expect("the pattern needs nothing else")
    }

    /// The keys that a complete handshake has created.
    pub fn frame_keys(&self, noise: HandshakeState) -> FrameKeys {
        let keys = noise.into_stateless_transport_mode().expect("both messages were exchanged");
        (!self.is_public).then(|| Arc::new(keys))
    }
}

/// The next handshake message, with a short payload.
pub fn write_payload(noise: &mut HandshakeState, payload: &[u8]) -> Vec<u8> {
    let mut message = vec![0; HANDSHAKE_BYTES_MAX];
    let bytes = noise.write_message(payload, &mut message).expect("ids and addresses are short");
    message.truncate(bytes);
    message
}

/// Decrypts the payload of a handshake message. `None` if the sender has another key.
pub fn read_payload(noise: &mut HandshakeState, message: &[u8]) -> Option<Vec<u8>> {
    let mut payload = vec![0; HANDSHAKE_BYTES_MAX];
    let bytes = noise.read_message(message, &mut payload).ok()?;
    payload.truncate(bytes);
    Some(payload)
}
