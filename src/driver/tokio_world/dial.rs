//! Introduces this node to a peer that it has dialled: TLS, the HTTP upgrade, and the mutual authentication.

use std::error::Error;
use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{HOST, HeaderMap};
use hyper::upgrade::Upgraded;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use reknit_actor::parts::transport::{Connection, DialError, Endpoint, Peer, PeerCounter, Transport, frames};
use tokio::net::TcpStream;
use tokio_util::task::AbortOnDropHandle;

use super::authentication::{self, FrameKeys, Hello, RefusedPeer};
use super::dialect::{StoreDialect, is_always_compressed};
use super::peer_context::{PeerContext, refusal_text};
use super::refusals::RefusedDial;
use super::revoked::{RevocableStream, ShownCertificate};
use super::tls::{Io, PeerCertificate};
use super::tls_refusal::{certified_node, offered_protocols, refusal_of, tls_error};
use crate::model::{Address, NodeId, RefusalReason, RefusedConnection, RefusingEnd};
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

    fn check_host(&self, to: &Address, host: IpAddr) -> Result<(), DialError> {
        let dial = Dial { shared: self, to, named: None };
        self.me.check_whereabouts(Some(host)).map_err(|refused| dial.refuse(&refused))
    }

    async fn introduce(
        self: &Arc<Self>,
        to: &Address,
        stream: TcpStream,
    ) -> Result<UpgradedConnection, DialError> {
        let Some(tls) = &self.tls else { return ask_in(self, to, PeerCertificate::none(), stream).await };
        let stream = tls.connect(to.as_str(), offered_protocols(&self.me.id), stream).await;
        self.expiries().on_dialled(to, stream.as_ref().err());
        let stream = stream.map_err(|error| {
            Dial { shared: self, to, named: tls_error(&error).and_then(certified_node) }.failure(&error)
        })?;
        let certificate = PeerCertificate::of(stream.get_ref().1);
        ask_in(self, to, certificate, stream).await
    }

    fn refused(&self, to: &Address, code: &'static str, text: &str) {
        let reason = RefusalReason::of_code(code).expect("the code stems from a reason");
        if self.refusals().is_dial_due(to, reason, self.uptime()) {
            self.report_refusal(to.as_str(), reason, text);
        }
    }
}

/// Performs the handshake on a new connection.
async fn ask_in(
    shared: &Arc<PeerContext>,
    to: &Address,
    certificate: PeerCertificate,
    io: impl Io + 'static,
) -> Result<UpgradedConnection, DialError> {
    let mut dial = Dial { shared, to, named: None };
    let (mut sender, driving) = hyper::client::conn::http1::Builder::new()
        .max_buf_size(ANSWER_BYTES_MAX)
        .handshake::<_, Empty<Bytes>>(TokioIo::new(io))
        .await?;
    let driving = AbortOnDropHandle::new(tokio::spawn(driving.with_upgrades()));

    // In TLS 1.3, a node learns only from this answer that its own certificate is refused.
    let answer = match dial.ask(&mut sender, authentication::upgrade_headers()).await {
        Ok(answer) => answer,
        // The connection has failed before it took the request, and its task has the cause.
        Err(error) if error.is_canceled() || error.is_closed() => {
            return Err(dial.failure(&driving.await?.err().unwrap_or(error)));
        }
        Err(error) => return Err(dial.failure(&error)),
    };
    let Some(challenge) = authentication::challenge(answer.headers()).cloned() else {
        return Err(dial.refused_by(&answer));
    };
    dial.named = authentication::named_node(answer.headers());
    // The connection is free for the next request once the body has been read.
    let body = Limited::new(answer.into_body(), ANSWER_BYTES_MAX).collect().await;
    body.map_err(|error| DialError::Unreachable(error.to_string()))?;
    if let Some(named) = dial.named.as_ref().filter(|named| **named != shared.me.id)
        && let Err(refused) = shared.check_certificate(&certificate, named)
    {
        // TLS has accepted the certificate, so only this request tells the other node.
        let _ = dial.ask(&mut sender, refused.headers()).await;
        return Err(dial.refuse(&refused));
    }
    let (hello, expects) = shared.hello_to(to, dial.named.as_ref());
    let (dialing, headers) = shared.me.answer_expecting(&challenge, hello, expects);
    let answer = dial.ask(&mut sender, headers).await?;
    if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(dial.refused_by(&answer));
    }
    let connected = dialing.finish(&shared.me, answer.headers()).map_err(|refused| dial.refuse(&refused))?;
    let certificate = shared
        .check_certificate(&certificate, &connected.peer.id)
        .map_err(|refused| dial.refuse(&refused))?;
    shared.compared(connected.comparison, &connected.peer, Some(to));
    shared.on_introduced(&connected.peer.id, connected.release);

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

/// One attempt to connect.
struct Dial<'a> {
    shared: &'a PeerContext,
    to: &'a Address,
    /// The name that the other node has given.
    named: Option<NodeId>,
}

impl Dial<'_> {
    async fn ask(
        &self,
        sender: &mut SendRequest<Empty<Bytes>>,
        mut headers: HeaderMap,
    ) -> hyper::Result<Response<Incoming>> {
        headers.insert(HOST, self.to.as_str().parse().expect("an address is printable ASCII"));
        authentication::name_caller(&mut headers, &self.shared.me.id);
        let mut request = Request::new(Empty::new());
        *request.uri_mut() = hyper::Uri::from_static(authentication::PATH);
        *request.headers_mut() = headers;
        sender.ready().await?;
        sender.send_request(request).await
    }

    /// The error for a failure of TLS or HTTP, which may be a refusal.
    fn failure(&self, error: &(dyn Error + 'static)) -> DialError {
        if let Some(error) = tls_error(error)
            && let Some(refusal) = refusal_of(error, true)
        {
            let is_own = self.named.as_ref() == Some(&self.shared.me.id);
            let refusal = if is_own { RefusalReason::Own.by(refusal.by) } else { refusal };
            return self.note(refusal, &error.to_string());
        }
        if error.downcast_ref().is_some_and(hyper::Error::is_parse) {
            return self.note(RefusalReason::UnexpectedAnswer.by(RefusingEnd::ThisNode), &error.to_string());
        }
        DialError::Unreachable(error.to_string())
    }

    /// The error for an answer that does not continue the handshake.
    fn refused_by(&self, answer: &Response<Incoming>) -> DialError {
        let (reason, detail) = authentication::read_refusal(answer.status(), answer.headers());
        let unexpected = RefusalReason::UnexpectedAnswer.by(RefusingEnd::ThisNode);
        self.note(reason.map_or(unexpected, |reason| reason.by(RefusingEnd::Peer)), &detail)
    }

    /// The error for a refusal by this node.
    fn refuse(&self, refused: &RefusedPeer) -> DialError {
        self.note(refused.why.by(RefusingEnd::ThisNode), &refused.reason)
    }

    fn note(&self, refusal: RefusedConnection, detail: &str) -> DialError {
        self.shared.refusals().on_dial(self.to, RefusedDial { refusal, named: self.named.clone() });
        let text = refusal_text(refusal, self.named.as_ref(), detail);
        match refusal.reason {
            RefusalReason::Own => DialError::Own,
            reason if reason.is_notable() => DialError::Refused(reason.code(), text),
            reason => DialError::Postponed(reason.code(), text),
        }
    }
}
