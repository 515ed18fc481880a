//! Recognizes a node by the first bytes of its connection, so that a refusal before the first request is reported, too.

use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;

use bytes::Bytes;
use http_body_util::Empty;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;

use super::authentication::{PATH, RefusedPeer, named_node};
use super::peer_context::RefusedCaller;
use super::peers::Peers;
use super::tls_refusal::{claimed_in_hello, refusal_of, tls_error};
use crate::model::{RefusalReason, RefusingEnd};

/// Maximum number of bytes that are looked at. The first TLS message of a node is shorter.
const FIRST_BYTES_MAX: usize = 2048;
/// Maximum size of the request of a node that lacks TLS, in bytes.
const REQUEST_BYTES_MAX: usize = 8192;

/// The beginning of an accepted connection.
pub(crate) struct FirstBytes {
    bytes: Vec<u8>,
    remote: SocketAddr,
    peers: Peers,
}

impl FirstBytes {
    /// Waits for the first bytes, and leaves them in the stream.
    pub async fn peek(stream: &TcpStream, remote: SocketAddr, peers: Peers) -> FirstBytes {
        let mut bytes = vec![0; FIRST_BYTES_MAX];
        // The next read meets the end of the connection again.
        let length = stream.peek(&mut bytes).await.unwrap_or(0);
        bytes.truncate(length);
        FirstBytes { bytes, remote, peers }
    }

    /// Reports a node that begins TLS at a port without it.
    pub fn check_plain(self) {
        if let Some(claimed) = claimed_in_hello(&self.bytes) {
            let caller = RefusedCaller { remote: Some(self.remote), claimed: Some(claimed), is_twin: false };
            self.peers.refuse_call(
                &caller,
                RefusalReason::NeedsTls.by(RefusingEnd::Peer),
                "the caller has begun TLS",
            );
        }
    }

    /// Whether a node asks for a connection without TLS.
    pub fn is_plain_peer(&self) -> bool {
        self.bytes.starts_with(format!("GET {PATH} ").as_bytes())
    }

    /// Tells such a node in plain text that this port needs TLS, and reports it.
    pub async fn refuse_plain_peer(self, stream: TcpStream) {
        let refuse = |request: Request<_>| {
            let refused = RefusedPeer::new(RefusalReason::NeedsTls, "this port accepts only TLS");
            let caller = RefusedCaller {
                remote: Some(self.remote),
                claimed: named_node(request.headers()),
                is_twin: false,
            };
            self.peers.refuse_call(&caller, refused.why.by(RefusingEnd::ThisNode), &refused.reason);
            let mut response = Response::new(Empty::<Bytes>::new());
            *response.status_mut() = refused.status();
            *response.headers_mut() = refused.headers();
            std::future::ready(Ok::<_, Infallible>(response))
        };
        let mut server = http1::Builder::new();
        server.keep_alive(false).header_read_timeout(None).max_buf_size(REQUEST_BYTES_MAX);
        // The caller tries again if it has missed the answer.
        let _ = server.serve_connection(TokioIo::new(stream), service_fn(refuse)).await;
    }

    /// Reports a failed TLS handshake, if the caller is a node.
    pub fn on_tls_failure(self, error: &io::Error) {
        let Some(error) = tls_error(error) else { return };
        let claimed = claimed_in_hello(&self.bytes);
        // A node before release 0.1.12 claims no name. Unlike a client, it shows a certificate.
        let is_node = claimed.is_some() || matches!(error, rustls::Error::InvalidCertificate(_));
        if is_node && let Some(refusal) = refusal_of(error, false) {
            let caller = RefusedCaller { remote: Some(self.remote), claimed, is_twin: false };
            self.peers.refuse_call(&caller, refusal, &error.to_string());
        }
    }
}
