//! The functions that ran the HTTP server before its options became one struct.

use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use crate::driver::tokio_world::Tls;
use crate::http::server::{self, ConnectionLimits, ConnectionMetrics, RequestHandler, ServeOptions};

/// [`server::serve`] with the default limits.
pub async fn serve(
    listener: TcpListener,
    router: impl RequestHandler,
    shutdown: CancellationToken,
    tls: Option<Tls>,
    metrics: ConnectionMetrics,
) {
    serve_with(listener, router, shutdown, tls, metrics, ConnectionLimits::default()).await;
}

/// [`server::serve`].
pub async fn serve_with(
    listener: TcpListener,
    router: impl RequestHandler,
    shutdown: CancellationToken,
    tls: Option<Tls>,
    metrics: ConnectionMetrics,
    limits: ConnectionLimits,
) {
    server::serve(listener, router, ServeOptions { limits, tls, metrics, shutdown }).await;
}
