//! The interface between the server and the code that answers requests.

use std::net::{IpAddr, SocketAddr};

use axum::Router;
use axum::extract::{ConnectInfo, Request};
use axum::response::Response;
use tokio_util::sync::CancellationToken;
use tower::ServiceExt;

use super::connection_slot::ConnectionSlot;
use crate::driver::tokio_world::tls::PeerCertificate;

/// Answers requests. Each connection has its own clone.
pub trait RequestHandler: Clone + Send + Sync + 'static {
    /// Answers one request of a connection. It may take the request, or parts of it.
    fn handle(
        &self,
        request: &mut Request,
        connection: &ConnectionInfo,
    ) -> impl Future<Output = Response> + Send;
}

/// The facts about a connection that its requests need.
#[derive(Debug)]
pub struct ConnectionInfo {
    pub(super) remote: SocketAddr,
    pub(super) local: Option<LocalAddress>,
    pub(super) certificate: Option<PeerCertificate>,
    pub(super) slot: Option<ConnectionSlot>,
    /// Cancelled once the connection has to close.
    pub closing: CancellationToken,
}

impl ConnectionInfo {
    /// A connection without TLS from this address.
    pub fn new(remote: SocketAddr) -> ConnectionInfo {
        ConnectionInfo {
            remote,
            local: None,
            certificate: None,
            slot: None,
            closing: CancellationToken::new(),
        }
    }

    /// The address of the client, unless the connection has TLS.
    pub(crate) fn plain_client(&self) -> Option<IpAddr> {
        self.certificate.is_none().then(|| self.remote.ip())
    }
}

/// Request extension: the address at which the server has accepted the connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LocalAddress(pub SocketAddr);

/// Request extension: cancelled once the connection of the request has to close.
#[derive(Clone, Debug)]
pub(super) struct ConnectionClosing(pub CancellationToken);

/// Routes find the facts about the connection in the extensions of their request.
impl RequestHandler for Router {
    async fn handle(&self, request: &mut Request, connection: &ConnectionInfo) -> Response {
        let extensions = request.extensions_mut();
        extensions.insert(ConnectInfo(connection.remote));
        extensions.insert(ConnectionClosing(connection.closing.clone()));
        if let Some(local) = connection.local {
            extensions.insert(local);
        }
        if let Some(slot) = &connection.slot {
            extensions.insert(slot.clone());
        }
        if let Some(certificate) = &connection.certificate {
            extensions.insert(certificate.clone());
        }
        let Ok(response) = self.clone().oneshot(std::mem::take(request)).await;
        response
    }
}
