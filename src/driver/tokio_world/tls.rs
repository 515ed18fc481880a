//! TLS for clients and peers on the same port.
//!
//! A peer must show a certificate that the authority has signed for its node id, and the node that connects also
//! checks the host name. With other certificates of the authority, a peer is refused. Clients need no certificate. A
//! port with TLS serves nothing in plain text.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, RwLock};

use reknit_actor::parts::transport::tls::{FILE_BYTES_MAX, TlsKeys, crypto_provider, failed, host};
use tokio::net::TcpStream;
use tokio_rustls::{client, server};

use super::certificate_defects::{CertificateDefect, defects};
use super::expiry::chain_expiries;
use super::revoked::SharedRevocations;
use super::seals::Seals;
use crate::model::{Address, CertificateRole, NodeId, WallTime};
use crate::protocol::link::{Notary, can_be_dialled};
use crate::text;

pub use reknit_actor::parts::transport::Io;
pub use reknit_actor::parts::transport::tls::{NODE_DOMAIN, PeerCertificate, TlsError};

/// The certificates in use. Cheap to clone. A reload changes all clones.
#[derive(Clone)]
pub struct Tls(Arc<RwLock<Pair>>);

#[derive(Clone)]
struct Pair {
    keys: Arc<TlsKeys>,
    seals: Arc<Mutex<Seals>>,
    /// The file of the certificate.
    path: String,
    /// The names that peers expect in the certificate.
    names: Vec<String>,
    defects: Vec<CertificateDefect>,
    revocations: SharedRevocations,
    expiries: Vec<(CertificateRole, WallTime)>,
}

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

    /// The times at which the certificate in use and its authority expire.
    pub(crate) fn expiries(&self) -> Vec<(CertificateRole, WallTime)> {
        self.0.read().expect("nobody panics while holding it").expiries.clone()
    }

    /// The time at which the certificate of a peer expired, if its call was refused for that since the last reload.
    pub(super) fn expired_caller(&self, peer: &NodeId) -> Option<WallTime> {
        self.keys().expired_caller(peer).map(|end| WallTime(end.as_secs() * 1000))
    }

    /// Reads the files again. Open connections keep the old certificates. After an error, nothing has
    /// changed.
    ///
    /// # Errors
    /// Returns the same errors as [`Tls::read`]. Also fails if the new certificate has expired, or if peers would refuse
    /// it for a reason that the old one does not have.
    pub fn reload(&self, certificate: &Path, key: &Path, authority: &Path) -> Result<(), TlsError> {
        let old = self.0.read().expect("nobody panics while holding it").clone();
        let pair =
            Pair { revocations: old.revocations, ..Pair::read([certificate, key, authority], old.names)? };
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
        self.keys().accept(stream).await
    }

    /// Connects to a peer at this `host:port`, and offers these application protocols.
    ///
    /// # Errors
    /// Fails if the peer's certificate is for another host or from another authority.
    pub async fn connect(
        &self,
        to: &str,
        protocols: Vec<Vec<u8>>,
        stream: TcpStream,
    ) -> io::Result<client::TlsStream<TcpStream>> {
        self.keys().connect_offering(to, protocols, stream).await
    }

    /// The time at which the certificate in use was issued.
    pub(crate) fn issued(&self) -> Option<WallTime> {
        super::expiry::issued(self.keys().chain.first()?)
    }

    pub(super) fn revocations(&self) -> SharedRevocations {
        self.0.read().expect("nobody panics while holding it").revocations.clone()
    }

    fn keys(&self) -> Arc<TlsKeys> {
        self.0.read().expect("nobody panics while holding it").keys.clone()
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
        seals.check(from, &format!("{from}.{NODE_DOMAIN}"), content, seal, &pair.revocations).is_some()
    }
}

impl Pair {
    fn read([certificate, key, authority]: [&Path; 3], names: Vec<String>) -> Result<Pair, TlsError> {
        let read = |path: &Path| text::read_file(path, FILE_BYTES_MAX).map_err(|error| error.to_string());
        let keys = Arc::new(TlsKeys::read([certificate, key, authority], read)?);
        let TlsKeys { chain, key, roots, verifier, .. } = &*keys;
        let defects = defects(chain, roots, &names);
        let expiries = chain_expiries(chain, &keys.authorities);
        let provider = crypto_provider();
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
            authority: Arc::clone(verifier),
            algorithms,
            known: Default::default(),
        };
        let seals = Arc::new(Mutex::new(seals));
        Ok(Pair {
            keys,
            seals,
            path: certificate.display().to_string(),
            names,
            defects,
            expiries,
            revocations: SharedRevocations::default(),
        })
    }
}

#[cfg(test)]
#[path = "tls_tests.rs"]
mod tests;
