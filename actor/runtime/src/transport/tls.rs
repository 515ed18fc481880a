//! TLS with one authority for all nodes. Both ends show their certificates, and the caller also checks the host name.

use std::io;
use std::path::Path;
use std::sync::Arc;

use rustls::client::verify_server_name;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::server::{Acceptor, ParsedCertificate, WebPkiClientVerifier};
use rustls::{ClientConfig, NamedGroup, RootCertStore, ServerConfig};
use tokio::net::TcpStream;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, client, server};

use super::expired_callers::ExpiredCallers;
use crate::NodeId;

/// Maximum size of a PEM file, in bytes.
pub const FILE_BYTES_MAX: u64 = 4 << 20;

/// The cryptography of all TLS connections. A client sends its key share for X25519, which nearly all servers take.
#[expect(
    deprecated,
    reason = "ring has no post-quantum algorithms, but snow and rcgen use it too, and AWS-LC is a large C build"
)]
pub fn crypto_provider() -> Arc<CryptoProvider> {
    let mut provider = rustls::crypto::ring::default_provider();
    provider.kx_groups.sort_by_key(|group| group.name() != NamedGroup::X25519);
    Arc::new(provider)
}

/// One reading of the certificate files.
pub struct TlsKeys {
    /// The own certificate, and those up to the authority.
    pub chain: Vec<CertificateDer<'static>>,
    /// The key of the own certificate.
    pub key: PrivateKeyDer<'static>,
    /// The authority.
    pub roots: Arc<RootCertStore>,
    /// The certificates of the authority.
    pub authorities: Vec<CertificateDer<'static>>,
    /// Checks the certificates of callers.
    pub verifier: Arc<dyn ClientCertVerifier>,
    expired: Arc<ExpiredCallers>,
    /// Lacks the group P-384: see [`TlsKeys::server_for`].
    server: Arc<ServerConfig>,
    server_with_p384: Arc<ServerConfig>,
    client: TlsConnector,
}

/// An invalid certificate file: its path and the reason.
#[derive(Debug, thiserror::Error)]
#[error("{0}: {1}")]
pub struct TlsError(String, String);

/// A certificate with the name `ID.node.reknit` belongs to the node with this id. Ordinary certificates never have
/// such a name.
pub const NODE_DOMAIN: &str = "node.reknit";

/// The certificate that the other side has shown, if any. The authority has signed it.
#[derive(Clone, Debug)]
pub struct PeerCertificate(Option<CertificateDer<'static>>);

impl TlsKeys {
    /// Reads the files of the chain, the key and the authority with `read`. They are in PEM format.
    ///
    /// # Errors
    /// Fails with the path of the invalid file and the reason.
    pub fn read(
        files: [&Path; 3],
        read: impl Fn(&Path) -> Result<String, String>,
    ) -> Result<TlsKeys, TlsError> {
        let [certificate, key, authority] = files;
        let pem = |path| read(path).map_err(|error| failed(path, error));
        let certificates = |path| {
            let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem(path)?.as_bytes()).collect();
            let all = all.map_err(|error| failed(path, error))?;
            if all.is_empty() { Err(failed(path, "there is no certificate in it")) } else { Ok(all) }
        };
        let chain = certificates(certificate)?;
        let key = PrivateKeyDer::from_pem_slice(pem(key)?.as_bytes()).map_err(|error| failed(key, error))?;
        let mut roots = RootCertStore::empty();
        let authorities = certificates(authority)?;
        for root in &authorities {
            roots.add(root.clone()).map_err(|error| failed(authority, error))?;
        }
        let (roots, provider) = (Arc::new(roots), crypto_provider());

        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider));
        let verifier = verifier.allow_unauthenticated().build().map_err(|error| failed(authority, error))?;
        let expired = Arc::new(ExpiredCallers::new(verifier.clone()));
        let server_with = |provider: Arc<CryptoProvider>| {
            let mut server = ServerConfig::builder_with_provider(provider)
                .with_safe_default_protocol_versions()?
                .with_client_cert_verifier(expired.clone())
                .with_single_cert(chain.clone(), key.clone_key())?;
            server.alpn_protocols = vec![b"http/1.1".to_vec()];
            Ok::<_, rustls::Error>(Arc::new(server))
        };
        let mut without_p384 = CryptoProvider::clone(&provider);
        without_p384.kx_groups.retain(|group| group.name() != NamedGroup::secp384r1);
        let server = server_with(Arc::new(without_p384)).map_err(|error| failed(certificate, error))?;
        let server_with_p384 =
            server_with(Arc::clone(&provider)).map_err(|error| failed(certificate, error))?;

        let client = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .and_then(|builder| {
                builder
                    .with_root_certificates(roots.clone())
                    .with_client_auth_cert(chain.clone(), key.clone_key())
            });
        let client = client.map_err(|error| failed(certificate, error))?;
        let client = TlsConnector::from(Arc::new(client));
        Ok(TlsKeys { chain, key, roots, authorities, verifier, expired, server, server_with_p384, client })
    }

    /// The time at which the certificate of a node expired, if a call of that node was refused for it.
    pub fn expired_caller(&self, id: &NodeId) -> Option<UnixTime> {
        let name = format!("{id}.{NODE_DOMAIN}");
        self.expired.find(|shown| has_name(shown, &name))
    }

    /// Accepts a connection, also of a caller without a certificate.
    ///
    /// # Errors
    /// The caller does not use TLS, or shows a certificate that the authority has not signed.
    pub async fn accept(&self, stream: TcpStream) -> io::Result<server::TlsStream<TcpStream>> {
        let start = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let server = self.server_for(start.client_hello().named_groups().unwrap_or_default());
        start.into_stream(Arc::clone(server)).await
    }

    /// The configuration that chooses the first known one of a client's groups, for which a client sends its key share. rustls would
    /// choose P-384 wherever it stands in the list, and ask for another share. That costs a round trip (RFC 8446, section 2.1).
    fn server_for(&self, offered: &[NamedGroup]) -> &Arc<ServerConfig> {
        let known = &self.server_with_p384.crypto_provider().kx_groups;
        match offered.iter().find(|name| known.iter().any(|group| group.name() == **name)) {
            Some(NamedGroup::secp384r1) => &self.server_with_p384,
            _ => &self.server,
        }
    }

    /// Connects to the node at this `host:port`.
    ///
    /// # Errors
    /// Its certificate is for another host or from another authority.
    pub async fn connect(&self, to: &str, stream: TcpStream) -> io::Result<client::TlsStream<TcpStream>> {
        self.connect_offering(to, Vec::new(), stream).await
    }

    /// [`TlsKeys::connect`] with an offer of application protocols (ALPN).
    ///
    /// # Errors
    /// See [`TlsKeys::connect`].
    pub async fn connect_offering(
        &self,
        to: &str,
        protocols: Vec<Vec<u8>>,
        stream: TcpStream,
    ) -> io::Result<client::TlsStream<TcpStream>> {
        let name = ServerName::try_from(host(to).to_owned());
        let name = name.map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error))?;
        self.client.with_alpn(protocols).connect(name, stream).await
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

    /// The certificate itself.
    pub fn der(&self) -> Option<&CertificateDer<'static>> {
        self.0.as_ref()
    }

    /// Whether the certificate belongs to the node with this id.
    pub fn names(&self, id: &NodeId) -> bool {
        self.0.as_ref().is_some_and(|shown| has_name(shown, &format!("{id}.{NODE_DOMAIN}")))
    }
}

/// Whether a certificate is valid for a host name or an IP address.
pub fn has_name(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let (certificate, name) = (ParsedCertificate::try_from(certificate), ServerName::try_from(name));
    certificate.ok().zip(name.ok()).is_some_and(|(shown, name)| verify_server_name(&shown, &name).is_ok())
}

/// The host of `host:port`, without the brackets of an IPv6 address.
pub fn host(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']'])
}

/// The error for a file.
pub fn failed(path: &Path, why: impl std::fmt::Display) -> TlsError {
    TlsError(path.display().to_string(), why.to_string())
}
