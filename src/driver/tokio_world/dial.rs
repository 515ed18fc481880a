//! Opens connections to peers: TCP, the HTTP upgrade, and the mutual authentication.

use std::sync::Arc;
use std::time::Instant;

use bytes::Bytes;
use http_body_util::{BodyExt, Empty, Limited};
use hyper::header::{HOST, HeaderMap};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::authentication::{self, Hello, RefusalReason, RefusedPeer};
use super::connection::{self, Frames};
use super::counters::PeerCounter;
use super::frames::frames;
use super::peer_context::{ConnectionPermit, PeerContext};
use super::registry::DialFailure;
use super::tls::{Io, PeerCertificate};
use crate::model::Address;
use crate::protocol::link::dialling::{CONNECT_MAX, authentication_max};

/// Maximum size of the response head.
const ANSWER_BYTES_MAX: usize = 16 * 1024;

/// The reason why no connection was established.
#[derive(Debug)]
enum DialError {
    /// There was no answer, or it was not HTTP.
    Unreachable(String),
    /// One of the two nodes refused the connection.
    Refused(Option<RefusalReason>, String),
}

impl DialError {
    fn refused(RefusedPeer { why, reason, .. }: RefusedPeer) -> DialError {
        DialError::Refused(Some(why), reason)
    }
}

impl<E: std::error::Error> From<E> for DialError {
    fn from(error: E) -> DialError {
        DialError::Unreachable(error.to_string())
    }
}

/// Connects to an address. Transfers frames if this succeeds.
pub async fn dial(shared: Arc<PeerContext>, to: Address) {
    let Some(room) = ConnectionPermit::enter(&shared) else {
        return fail(&shared, &to, DialError::Unreachable("too many connections".into()));
    };
    match connect(&shared, &to).await {
        Ok((frames, peer)) => {
            shared.registry().dial_succeeded(&to, &peer.address, Instant::now());
            connection::serve(shared, frames, peer, true, room).await;
        }
        Err(error) => fail(&shared, &to, error),
    }
}

fn fail(shared: &PeerContext, to: &Address, error: DialError) {
    let failed = match &error {
        DialError::Refused(Some(RefusalReason::Own), _) => DialFailure::Own,
        DialError::Refused(..) => DialFailure::Refused,
        DialError::Unreachable(_) => DialFailure::Unreachable,
    };
    let jitter = shared.draw_jitter();
    let dropped = shared.registry().dial_failed(to, failed, jitter, Instant::now());
    match error {
        DialError::Refused(Some(RefusalReason::Own), _) => {}
        DialError::Refused(Some(why), reason) if !why.is_notable() => {
            tracing::debug!(node = %shared.me.id, address = %to, event = "peer-refused", code = why.code(), "{reason}");
        }
        DialError::Refused(why, reason) => {
            shared.counters.one(PeerCounter::DialRefused);
            shared.counters.add(PeerCounter::DroppedUnreachable, dropped as u64);
            let code = why.map_or("unexpected-answer", RefusalReason::code);
            shared.registry().remember_failure(to, &reason);
            shared.report_refusal("dial", to, code, &reason);
        }
        DialError::Unreachable(reason) => {
            shared.counters.one(PeerCounter::DialFailed);
            shared.counters.add(PeerCounter::DroppedUnreachable, dropped as u64);
            if shared.registry().remember_failure(to, &reason) {
                tracing::warn!(node = %shared.me.id, address = %to, event = "peer-unreachable",
                    "cannot reach {to}: {reason}; retrying at least every 30 s");
            }
        }
    }
}

async fn connect(shared: &Arc<PeerContext>, to: &Address) -> Result<(Frames, Hello), DialError> {
    let (began, late) = (Instant::now(), |_| DialError::Unreachable("no answer within the timeout".into()));
    let stream = timeout(CONNECT_MAX, open(shared, to)).await.map_err(late)??;
    timeout(authentication_max(began.elapsed()), secure(shared, to, stream)).await.map_err(late)?
}

async fn secure(
    shared: &Arc<PeerContext>,
    to: &Address,
    stream: TcpStream,
) -> Result<(Frames, Hello), DialError> {
    stream.set_nodelay(true)?;
    let Some(tls) = &shared.tls else { return ask_in(shared, to, PeerCertificate::none(), stream).await };
    let stream = tls.connect(to.as_str(), stream).await?;
    let certificate = PeerCertificate::of(stream.get_ref().1);
    ask_in(shared, to, certificate, stream).await
}

/// Performs the handshake on a new connection.
async fn ask_in(
    shared: &Arc<PeerContext>,
    to: &Address,
    certificate: PeerCertificate,
    io: impl Io + 'static,
) -> Result<(Frames, Hello), DialError> {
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
    // The connection is free for the next request once the body has been read.
    let body = Limited::new(answer.into_body(), ANSWER_BYTES_MAX).collect().await;
    body.map_err(|error| DialError::Unreachable(error.to_string()))?;
    sender.ready().await?;
    let (dialing, headers) = shared.me.answer_challenge(&challenge, shared.hello_to(to));
    let answer = sender.send_request(request(headers)).await?;
    if answer.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Err(refusal(answer.status(), answer.headers()));
    }
    let connected = dialing.finish(&shared.me, answer.headers()).map_err(DialError::refused)?;
    shared.check_certificate(&certificate, &connected.peer.id).map_err(DialError::refused)?;
    shared.compared(connected.comparison, &connected.peer);
    shared.registry().note_release(&connected.peer.id, connected.release);
    shared.end_wish(to);

    let upgraded = hyper::upgrade::on(answer).await?;
    // The HTTP exchange is over. The task no longer owns the socket and ends by itself.
    driving.detach();
    Ok((frames(TokioIo::new(upgraded), connected.keys), connected.peer))
}

fn refusal(status: StatusCode, headers: &HeaderMap) -> DialError {
    let (why, reason) = authentication::read_refusal(status, headers);
    DialError::Refused(why, reason)
}

/// Opens a TCP connection to the first address of the host that accepts one.
async fn open(shared: &PeerContext, to: &Address) -> Result<TcpStream, DialError> {
    let mut last = DialError::Unreachable("the host name has no address".into());
    for address in tokio::net::lookup_host(to.as_str()).await? {
        if let Err(refused) = shared.me.check_whereabouts(Some(address.ip())) {
            last = DialError::Refused(Some(RefusalReason::NeedsSecret), refused.reason);
            continue;
        }
        match TcpStream::connect(address).await {
            Ok(stream) => return Ok(stream),
            Err(error) => last = error.into(),
        }
    }
    Err(last)
}
