//! One client connection: TLS handshake, HTTP/1.1 requests, and an orderly end.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::HttpBody;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_io_timeout::TimeoutStream;
use tokio_rustls::server::TlsStream;
use tokio_util::sync::CancellationToken;

use super::activity::Activity;
use super::body::{DrainOnDrop, PermitBody};
use super::connection_slot::ConnectionSlot;
use super::handler::{ConnectionInfo, LocalAddress, RequestHandler};
use super::limits::COUNTED_RESPONSE_BYTES_MIN;
use super::metrics::ConnectionMetrics;
use super::polling::when_woken;
use super::request_slots::{RetryPacing, Shed};
use crate::driver::tokio_world::tls::{Io, PeerCertificate};
use crate::driver::tokio_world::{FirstBytes, Peers, Tls};

/// Maximum size of a request's head, in bytes.
pub(super) const HEAD_BYTES_MAX: usize = 64 << 10;
/// Maximum size of hyper's read buffer, in bytes; a head has to fit.
const BUFFER_BYTES_MAX: usize = 128 << 10;
/// Size of the socket's send buffer; Linux doubles it. Linux reports a socket as writable only when a third of the
/// buffer is free. With a buffer of several megabytes, a slow reader would therefore look like a client that reads
/// nothing.
const SEND_BUFFER_BYTES: usize = 256 << 10;
/// Maximum time to complete a TLS handshake or a request's head after the connection was asked to close.
pub(super) const CLOSING_TIMEOUT: Duration = Duration::from_secs(1);

/// Limits of client connections.
#[derive(Clone, Debug)]
pub struct ConnectionLimits {
    /// Maximum number of open connections; the kernel queues further ones.
    pub connections_max: usize,
    /// Maximum time for a TLS handshake, or for a request's head including the idle time before it.
    pub head_timeout: Duration,
    /// Maximum time for which a client may read nothing while the server has something to write.
    pub write_timeout: Duration,
    /// Interval between retries of connections whose last request was shed.
    pub retry_interval: Duration,
    /// Maximum delay of such a retry.
    pub retry_delay_max: Duration,
    /// Maximum time for requests in progress to finish after a shutdown.
    pub drain_timeout: Duration,
}

impl Default for ConnectionLimits {
    fn default() -> ConnectionLimits {
        ConnectionLimits {
            connections_max: 1024,
            head_timeout: Duration::from_secs(60),
            write_timeout: Duration::from_secs(30),
            // This allows 1,200 retries per second, which take a tenth of a core.
            retry_interval: Duration::from_micros(833),
            // The same time as in the header `Retry-After` of a shed request.
            retry_delay_max: Duration::from_secs(1),
            drain_timeout: Duration::from_secs(10),
        }
    }
}

/// A client connection that has been accepted.
pub struct ClientConnection<H> {
    /// The client's address.
    pub remote: SocketAddr,
    /// The routes.
    pub router: H,
    /// Limits of time.
    pub limits: ConnectionLimits,
    /// Delays the connection after a shed request.
    pub pacing: Arc<RetryPacing>,
    /// Tells when the connection has to close.
    pub closing: CancellationToken,
    /// Its place among the open connections.
    pub(super) slot: ConnectionSlot,
    /// Counters of all connections.
    pub metrics: ConnectionMetrics,
}

impl<H: RequestHandler> ClientConnection<H> {
    /// Serves the connection until either side closes it.
    pub async fn serve(self, stream: TcpStream, tls: Option<Tls>, peers: Option<Peers>) {
        // Responses are written whole, so Nagle's algorithm would only delay them. Errors are ignored, because
        // neither socket option is essential.
        let _ = stream.set_nodelay(true);
        let _ = SockRef::from(&stream).set_send_buffer_size(SEND_BUFFER_BYTES);
        let local = stream.local_addr().ok().map(LocalAddress);
        let activity = Activity::new();
        let mut first_bytes = None;
        if let Some(peers) = peers {
            tokio::select! {
                biased;
                found = FirstBytes::peek(&stream, self.remote, peers) => first_bytes = Some(found),
                () = self.closing.cancelled() => {}
                () = sleep(self.limits.head_timeout) => {
                    return tracing::debug!(remote = %self.remote, "no request arrived in time");
                }
            }
        }
        let Some(tls) = tls else {
            if let Some(first_bytes) = first_bytes {
                first_bytes.check_plain();
            }
            return self.serve_http(stream, local, None, activity).await;
        };
        let must_close = async { tokio::join!(self.closing.cancelled(), sleep(CLOSING_TIMEOUT)) };
        let accepted = tokio::select! {
            biased;
            accepted = Box::pin(accept_tls(stream, &tls, first_bytes, self.remote)) => accepted,
            () = activity.idle_for(self.limits.head_timeout) => {
                return tracing::debug!(remote = %self.remote, "TLS handshake timed out");
            }
            _ = must_close => {
                self.metrics.aborted.inc();
                return;
            }
        };
        if let Some(stream) = accepted {
            let certificate = PeerCertificate::of(stream.get_ref().1);
            self.serve_http(stream, local, Some(certificate), Activity::new()).await;
        }
    }

    async fn serve_http(
        self,
        stream: impl Io + 'static,
        local: Option<LocalAddress>,
        certificate: Option<PeerCertificate>,
        activity: Arc<Activity>,
    ) {
        let ClientConnection { remote, router, limits, pacing, closing, slot, metrics } = self;
        let last_shed = Mutex::new(None::<Shed>);
        let info = ConnectionInfo {
            local,
            certificate,
            slot: Some(slot),
            closing: closing.clone(),
            ..ConnectionInfo::new(remote)
        };
        let service = service_fn(|request: hyper::Request<Incoming>| {
            let mut request = DrainOnDrop::wrap(request);
            let active = activity.begin();
            let (router, pacing, last_shed, info) = (&router, &pacing, &last_shed, &info);
            async move {
                let shed = last_shed.lock().expect("nothing panics while holding it").take();
                if let Some(shed) = shed {
                    Box::pin(pacing.wait(shed)).await;
                }
                let response = router.handle(&mut request, info).await;
                if let Some(shed) = response.extensions().get::<Shed>() {
                    *last_shed.lock().expect("nothing panics while holding it") = Some(shed.clone());
                }
                // A small response fits into the socket's send buffer, so the connection can close at once.
                let is_small = response
                    .body()
                    .size_hint()
                    .exact()
                    .is_some_and(|bytes| bytes < COUNTED_RESPONSE_BYTES_MIN);
                if is_small {
                    return Ok::<_, Infallible>(response);
                }
                Ok(response.map(|body| PermitBody::wrap(body, active)))
            }
        });
        let mut stream = TimeoutStream::new(stream);
        stream.set_write_timeout(Some(limits.write_timeout));
        let connection = http1::Builder::new()
            .header_read_timeout(None)
            .max_buf_size(BUFFER_BYTES_MAX)
            .max_header_size(HEAD_BYTES_MAX)
            // hyper accepts at most 100 headers. The same limit, set here, would make it allocate memory for each request.
            .serve_connection(TokioIo::new(Box::pin(stream)), service)
            .with_upgrades();
        let mut connection = pin!(connection);
        let must_close = pin!(closing.cancelled());
        let head_is_late = pin!(activity.idle_for(limits.head_timeout));
        let result = tokio::select! {
            biased;
            result = when_woken(connection.as_mut()) => result,
            () = when_woken(head_is_late) => return tracing::debug!(%remote, "no request arrived in time"),
            () = when_woken(must_close) => {
                connection.as_mut().graceful_shutdown();
                loop {
                    match timeout(CLOSING_TIMEOUT, connection.as_mut()).await {
                        Ok(result) => break result,
                        // No request is in progress. The connection only waits for the rest of a request's head.
                        Err(_) if activity.idle_time().is_some() => {
                            metrics.aborted.inc();
                            break Ok(());
                        }
                        Err(_) => {}
                    }
                }
            }
        };
        if let Err(error) = result {
            tracing::debug!(%remote, "connection ended: {error}");
        }
    }
}

/// Performs the TLS handshake. A failure is reported to operators only if the caller is a node.
async fn accept_tls(
    stream: TcpStream,
    tls: &Tls,
    first_bytes: Option<FirstBytes>,
    remote: SocketAddr,
) -> Option<TlsStream<TcpStream>> {
    let first_bytes = match first_bytes {
        Some(first_bytes) if first_bytes.is_plain_peer() => {
            first_bytes.refuse_plain_peer(stream).await;
            return None;
        }
        other => other,
    };
    let accepted = tls.accept(stream).await;
    if let Err(error) = &accepted {
        tracing::debug!(%remote, "TLS handshake failed: {error}");
        if let Some(first_bytes) = first_bytes {
            first_bytes.on_tls_failure(error);
        }
    }
    accepted.ok()
}
