//! TLS for clients and peers on the same port.
//!
//! A peer must show a certificate that the authority has signed for its node id, and the node that connects also
//! checks the host name. With other certificates of the authority, a peer is refused. Clients need no certificate. A
//! port with TLS accepts no plain text.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, RwLock};

use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::WebPkiClientVerifier;
use rustls::{ClientConfig, RootCertStore, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::{TlsAcceptor, TlsConnector, client, server};

use super::certificate_defects::{CertificateDefect, defects, has_name};
use super::seals::Seals;
use crate::model::{Address, NodeId};
use crate::protocol::link::{Notary, can_be_dialled};
use crate::text;

/// Maximum size of a PEM file, in bytes.
const FILE_BYTES_MAX: u64 = 4 << 20;

/// An invalid certificate file: its path and the reason.
#[derive(Debug, thiserror::Error)]
#[error("{0}: {1}")]
pub struct TlsError(String, String);

/// The certificates in use. Cheap to clone. A reload changes all clones.
#[derive(Clone)]
pub struct Tls(Arc<RwLock<Pair>>);

#[derive(Clone)]
struct Pair {
    server: TlsAcceptor,
    client: TlsConnector,
    seals: Arc<Mutex<Seals>>,
    /// The file of the certificate.
    path: String,
    /// The names that peers expect in the certificate.
    names: Vec<String>,
    defects: Vec<CertificateDefect>,
}

/// A certificate with the name `ID.node.reknit` belongs to the node with this id. Ordinary certificates never have
/// such a name.
pub const NODE_DOMAIN: &str = "node.reknit";

/// A request extension: the certificate that the other side has shown, if any. The authority has signed it.
#[derive(Clone, Debug)]
pub struct PeerCertificate(Option<CertificateDer<'static>>);

/// Any connection, encrypted or not.
pub trait Io: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

impl std::fmt::Debug for Tls {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Tls")
    }
}

impl Tls {
    /// Reads the node's certificate chain, its key and the authority, all in PEM format.
    ///
    /// # Errors
    /// Fails with the path of the invalid file and the reason.
    pub fn read(certificate: &Path, key: &Path, authority: &Path) -> Result<Tls, TlsError> {
        Ok(Tls(Arc::new(RwLock::new(Pair::read([certificate, key, authority], Vec::new())?))))
    }

    /// [`Tls::read`] for the node with this id and address. Its certificate should name both.
    pub(crate) fn read_for(files: [&Path; 3], id: &NodeId, address: &Address) -> Result<Tls, TlsError> {
        let mut names = vec![format!("{id}.{NODE_DOMAIN}")];
        names.extend(can_be_dialled(address).then(|| host(address.as_str()).to_owned()));
        Ok(Tls(Arc::new(RwLock::new(Pair::read(files, names)?))))
    }

    /// Why peers will refuse the certificate. It may still do for the clients of a single node.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let pair = self.0.read().expect("nobody panics while holding it");
        pair.defects
            .iter()
            .map(|defect| format!("{}: {defect}, so peers will refuse it", pair.path))
            .collect()
    }

    /// Reads the files again. Open connections keep the old certificates. After an error, nothing has
    /// changed.
    ///
    /// # Errors
    /// Returns the same errors as [`Tls::read`]. Also fails if the new certificate has expired, or if peers would refuse
    /// it for a reason that the old one does not have.
    pub fn reload(&self, certificate: &Path, key: &Path, authority: &Path) -> Result<(), TlsError> {
        let old = self.0.read().expect("nobody panics while holding it").clone();
        let pair = Pair::read([certificate, key, authority], old.names)?;
        let is_worse = |defect: &&_| **defect == CertificateDefect::Expired || !old.defects.contains(defect);
        if let Some(defect) = pair.defects.iter().find(is_worse) {
            return Err(failed(certificate, defect));
        }
        *self.0.write().expect("nobody panics while holding it") = pair;
        Ok(())
    }

    /// Accepts a TLS connection.
    ///
    /// # Errors
    /// Fails if the client does not use TLS, or if its certificate is not signed by the authority.
    pub async fn accept(&self, stream: TcpStream) -> io::Result<server::TlsStream<TcpStream>> {
        let server = self.0.read().expect("nobody panics while holding it").server.clone();
        server.accept(stream).await
    }

    /// Connects to a peer at this `host:port`.
    ///
    /// # Errors
    /// Fails if the peer's certificate is for another host or from another authority.
    pub async fn connect(&self, to: &str, stream: TcpStream) -> io::Result<client::TlsStream<TcpStream>> {
        let client = self.0.read().expect("nobody panics while holding it").client.clone();
        let name = ServerName::try_from(host(to).to_owned());
        let name = name.map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
        client.connect(name, stream).await
    }
}

impl Notary for Tls {
    fn seal(&mut self, content: &[u8], is_introduction: bool) -> bytes::Bytes {
        let pair = self.0.read().expect("nobody panics while holding it");
        pair.seals.lock().expect("nobody panics while holding it").seal(content, is_introduction)
    }

    fn check(&mut self, from: &NodeId, content: &[u8], seal: &[u8]) -> bool {
        let pair = self.0.read().expect("nobody panics while holding it");
        let mut seals = pair.seals.lock().expect("nobody panics while holding it");
        seals.check(from, &format!("{from}.{NODE_DOMAIN}"), content, seal).is_some()
    }
}

impl PeerCertificate {
    /// The certificate of the other side. The TLS handshake has already checked its signature.
    pub fn of(connection: &rustls::CommonState) -> PeerCertificate {
        PeerCertificate(connection.peer_certificates().and_then(|shown| shown.first()).cloned())
    }

    /// No certificate.
    pub fn none() -> PeerCertificate {
        PeerCertificate(None)
    }

    /// Whether the certificate belongs to the node with this id.
    pub fn names(&self, id: &NodeId) -> bool {
        self.0.as_ref().is_some_and(|shown| has_name(shown, &format!("{id}.{NODE_DOMAIN}")))
    }
}

impl Pair {
    fn read([certificate, key, authority]: [&Path; 3], names: Vec<String>) -> Result<Pair, TlsError> {
        let chain = certificates(certificate)?;
        let key = {
            let read = PrivateKeyDer::from_pem_slice(pem(key)?.as_bytes());
            read.map_err(|error| failed(key, error))?
        };
        let mut roots = RootCertStore::empty();
        for root in certificates(authority)? {
            roots.add(root).map_err(|error| failed(authority, error))?;
        }
        let roots = Arc::new(roots);
        let defects = defects(&chain, &roots, &names);
        let provider = Arc::new(rustls::crypto::ring::default_provider());

        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider));
        let verifier = verifier.allow_unauthenticated().build().map_err(|error| failed(authority, error))?;
        let algorithms = provider.signature_verification_algorithms;
        let signer = provider
            .key_provider
            .load_private_key(key.clone_key())
            .map_err(|error| failed(certificate, error))?;
        let signer = signer
            .choose_scheme(&algorithms.supported_schemes())
            .ok_or_else(|| failed(certificate, "its key cannot sign"))?;
        let seals = Seals {
            signer,
            chain: chain.clone(),
            authority: Arc::clone(&verifier),
            algorithms,
            known: Default::default(),
        };
        let seals = Arc::new(Mutex::new(seals));
        let server = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .and_then(|builder| {
                builder.with_client_cert_verifier(verifier).with_single_cert(chain.clone(), key.clone_key())
            });
        let mut server = server.map_err(|error| failed(certificate, error))?;
        server.alpn_protocols = vec![b"http/1.1".to_vec()];

        let client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_root_certificates(roots).with_client_auth_cert(chain, key));
        let client = client.map_err(|error| failed(certificate, error))?;
        let (server, client) = (TlsAcceptor::from(Arc::new(server)), TlsConnector::from(Arc::new(client)));
        Ok(Pair { server, client, seals, path: certificate.display().to_string(), names, defects })
    }
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem(path)?.as_bytes()).collect();
    let all = all.map_err(|error| failed(path, error))?;
    if all.is_empty() { Err(failed(path, "there is no certificate in it")) } else { Ok(all) }
}

fn pem(path: &Path) -> Result<String, TlsError> {
    text::read_file(path, FILE_BYTES_MAX).map_err(|error| failed(path, error))
}

/// The host of `host:port`, without the brackets of an IPv6 address.
fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

fn failed(path: &Path, why: impl std::fmt::Display) -> TlsError {
    TlsError(path.display().to_string(), why.to_string())
}

#[doc(hidden)]
pub use crate::old_names::paths::driver_tokio_world_tls::*;

#[cfg(test)]
#[path = "tls_tests.rs"]
mod tests;
