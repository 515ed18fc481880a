//! Enforces [`Revocations`] on connections. TLS checks a certificate only in the handshake, so each read and write asks again.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, RwLock};
use std::task::{Context, Poll};

use rustls::pki_types::CertificateDer;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::expiry::issued;
use crate::model::{NodeId, Revocations, WallTime};

/// The revocations of the node's last turn. Cheap to clone; all clones see a change.
#[derive(Clone, Debug, Default)]
pub(super) struct SharedRevocations(Arc<RwLock<Revocations>>);

/// The certificate that a peer has shown, as far as a revocation concerns it.
#[derive(Clone, Debug)]
pub(super) struct ShownCertificate {
    peer: NodeId,
    pub issued: WallTime,
    revocations: SharedRevocations,
}

/// A stream that fails once the certificate of its peer is revoked.
pub struct RevocableStream<T> {
    stream: T,
    /// `None` without TLS.
    certificate: Option<ShownCertificate>,
}

impl SharedRevocations {
    pub fn set(&self, revocations: &Revocations) {
        *self.0.write().expect("no holder panics") = revocations.clone();
    }

    /// A certificate whose time cannot be read counts as the earliest one.
    pub fn watch(&self, peer: &NodeId, certificate: &CertificateDer<'_>) -> ShownCertificate {
        let issued = issued(certificate).unwrap_or(WallTime(0));
        ShownCertificate { peer: peer.clone(), issued, revocations: self.clone() }
    }
}

impl ShownCertificate {
    /// The time up to which the certificates of its peer are revoked.
    pub fn revoked_until(&self) -> Option<WallTime> {
        self.revocations.0.read().expect("no holder panics").until(&self.peer)
    }

    pub fn is_revoked(&self) -> bool {
        self.revocations.0.read().expect("no holder panics").covers(&self.peer, self.issued)
    }
}

impl<T: Unpin> RevocableStream<T> {
    pub(super) fn new(stream: T, certificate: Option<ShownCertificate>) -> RevocableStream<T> {
        RevocableStream { stream, certificate }
    }

    fn usable(&mut self) -> io::Result<Pin<&mut T>> {
        if self.certificate.as_ref().is_some_and(ShownCertificate::is_revoked) {
            return Err(io::Error::new(io::ErrorKind::PermissionDenied, "the peer's certificate is revoked"));
        }
        Ok(Pin::new(&mut self.stream))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for RevocableStream<T> {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.get_mut().usable()?.poll_read(cx, buf)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for RevocableStream<T> {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.get_mut().usable()?.poll_write(cx, buf)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.get_mut().usable()?.poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.get_mut().usable()?.poll_shutdown(cx)
    }
}
