//! Introduces this node to a peer that it has dialled: TLS, the HTTP upgrade, and the mutual authentication.

use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::header::{HOST, HeaderMap};
use hyper::upgrade::Upgraded;
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use reknit_actor::parts::transport::{Connection, DialError, Endpoint, Peer, PeerCounter, Transport, frames};
use tokio::net::TcpStream;
use tokio_util::task::AbortOnDropHandle;

use super::authentication::{self, FrameKeys, Hello, RefusalReason, RefusedPeer};
use super::dialect::{StoreDialect, is_always_compressed};
use super::peer_context::PeerContext;
use super::revoked::{RevocableStream, ShownCertificate};
use super::tls::{Io, PeerCertificate};
use crate::model::Address;
use crate::protocol::link::LinkFrame;
use crate::protocol::wire::codec;

/// Maximum size of the response head.
const ANSWER_BYTES_MAX: usize = 16 * 1024;

type UpgradedConnection = Connection<RevocableStream<TokioIo<Upgraded>>>;

impl Endpoint for PeerContext {
    type Dialect = StoreDialect;
    type Stream = RevocableStream<TokioIo<Upgraded>>;

    fn transport(&self) -> &Transport<StoreDialect> {
        &self.transport
    }

    fn check_host(&self, host: IpAddr) -> Result<(), DialError> {
        self.me.check_whereabouts(Some(host)).map_err(dial_error)
    }

    async fn introduce(
        self: &Arc<Self>,
        to: &Address,
        stream: TcpStream,
    ) -> Result<UpgradedConnection, DialError> {
        let Some(tls) = &self.tls else { return ask_in(self, to, PeerCertificate::none(), stream).await };
        let stream = tls.connect(to.as_str(), stream).await;
        self.expiries().on_dialled(to, stream.as_ref().err());
        let stream = stream?;
        let certificate = PeerCertificate::of(stream.get_ref().1);
        ask_in(self, to, certificate, stream).await
    }

    fn refused(&self, to: &Address, code: &'static str, reason: &str) {
        self.report_refusal("dial", to, code, reason);
    }
}

/// Performs the handshake on a new connection.
async fn ask_in(
    shared: &Arc<PeerContext>,
    to: &Address,
    certificate: PeerCertificate,
    io: impl Io + 'static,
) -> Result<UpgradedConnection, DialError> {
    let (mut sender, driving) = hyper::client::conn::http1::Builder::new()
        .max_buf_size(ANSWER_BYTES_MAX)
        .handshake::<_, Empty<Bytes>>(TokioIo::new(io))
        .await?;
    let driving = AbortOnDropHandle::new(tokio::spawn(driving.with_upgrades()));
    let host: hyper::header::HeaderValue = to.as_str().parse()?;
    let request = |headers: HeaderMap| {
        let mut request = Request::new(Empty::new());
        *request.uri_mut() = hyper::Uri::from_static(authentication::PATH);
        *request.headers_mut() = headers;
        request.headers_mut().insert(HOST, host.clone());
        request
    };

    let answer = sender.send_request(request(authentication::upgrade_headers())).await?;
    let Some(challenge) = authentication::challenge(answer.headers()).cloned() else {
        return Err(refusal(answer.status(), answer.headers()));
    };
    let named = authentication::named_node(answer.headers());
    // The connection is free for the next request once the body has been read.
    let body = Limited::new(answer.into_body(), ANSWER_BYTES_MAX).collect().await;
    body.map_err(|error| DialError::Unreachable(error.to_string()))?;
    sender.ready().await?;
    let (hello, expects) = shared.hello_to(to, named.as_ref());
    let (dialing, headers) = shared.me.answer_expecting(&challenge, hello, expects);
    let answer = sender.send_request(request(headers)).await?;
    if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(refusal(answer.status(), answer.headers()));
    }
    let connected = dialing.finish(&shared.me, answer.headers()).map_err(dial_error)?;
    let certificate = shared.check_certificate(&certificate, &connected.peer.id).map_err(dial_error)?;
    shared.compared(connected.comparison, &connected.peer, Some(to));
    shared.note_release(&connected.peer.id, connected.release);

    let upgraded = hyper::upgrade::on(answer).await?;
    // The HTTP exchange is over. The task no longer owns the socket and ends by itself.
    driving.detach();
    Ok(connection(shared.clone(), upgraded, certificate, connected.keys, connected.peer))
}

/// The connection after an upgrade. It compresses frames on the I/O threads, so that the loop has no extra work.
pub(super) fn connection(
    shared: Arc<PeerContext>,
    stream: Upgraded,
    certificate: Option<ShownCertificate>,
    keys: FrameKeys,
    peer: Hello,
) -> UpgradedConnection {
    let knows_links = shared.release(&peer.id).is_some_and(|release| release.links);
    let prepare = move |frame: &mut Bytes| {
        if !knows_links && LinkFrame::of(frame).is_some() {
            // For an earlier release, such a frame becomes a keepalive.
            frame.clear();
        } else if shared.me.compresses && !frame.is_empty() || is_always_compressed(frame) {
            let smaller = codec::compressed(frame);
            shared.transport.counters.add(PeerCounter::BytesSpared, (frame.len() - smaller.len()) as u64);
            *frame = smaller;
        }
    };
    Connection {
        frames: frames(RevocableStream::new(TokioIo::new(stream), certificate), keys, codec::FRAME_BYTES_MAX),
        peer: Peer { id: peer.id, address: peer.address, instance: peer.instance },
        prepare: Box::new(prepare),
    }
}

fn refusal(status: StatusCode, headers: &HeaderMap) -> DialError {
    match authentication::read_refusal(status, headers) {
        (Some(why), reason) => dial_error(why.refuse(reason)),
        (None, reason) => DialError::Refused("unexpected-answer", reason),
    }
}

fn dial_error(RefusedPeer { why, reason, .. }: RefusedPeer) -> DialError {
    match why {
        RefusalReason::Own => DialError::Own,
        _ if why.is_notable() => DialError::Refused(why.code(), reason),
        _ => DialError::Postponed(why.code(), reason),
    }
}
