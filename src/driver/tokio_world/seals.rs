//! Seals on relayed packets: each node signs with the key of its certificate.
//!
//! ```text
//! scheme u16 | signature | in an introduction: the chain of certificates
//! ```
//!
//! The signature and each certificate follow their length as u16.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes};
use reknit_actor::parts::transport::tls::has_name;
use rustls::SignatureScheme;
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::ClientCertVerifier;
use rustls::sign::Signer;

use super::revoked::{SharedRevocations, ShownCertificate};
use crate::model::NodeId;

/// Keeps a seal from being valid as any other signature of the same key.
const CONTEXT: &[u8] = b"reknit 2027-01 relayed packet\0";
/// Maximum number of remembered certificates. A full table is cleared, and peers introduce themselves again.
const KNOWN_MAX: usize = 2048;

/// The keys of one reading of the certificate files, and the peers that were checked with them.
#[derive(Debug)]
pub(super) struct Seals {
    pub signer: Box<dyn Signer>,
    pub chain: Vec<CertificateDer<'static>>,
    pub authority: Arc<dyn ClientCertVerifier>,
    pub algorithms: WebPkiSupportedAlgorithms,
    pub known: BTreeMap<NodeId, (CertificateDer<'static>, ShownCertificate)>,
}

impl Seals {
    pub fn seal(&self, content: &[u8], is_introduction: bool) -> Bytes {
        // The receiver refuses an empty signature.
        let signature = self.signer.sign(&[CONTEXT, content].concat()).unwrap_or_default();
        let mut seal = u16::from(self.signer.scheme()).to_be_bytes().to_vec();
        let chain = self.chain.iter().filter(|_| is_introduction).map(|certificate| &certificate[..]);
        for field in std::iter::once(&signature[..]).chain(chain) {
            seal.put_u16(field.len() as u16);
            seal.put_slice(field);
        }
        seal.into()
    }

    /// `None` unless the seal was made with a certificate for `name` that is not revoked.
    pub fn check(
        &mut self,
        from: &NodeId,
        name: &str,
        content: &[u8],
        mut seal: &[u8],
        revocations: &SharedRevocations,
    ) -> Option<()> {
        let scheme = SignatureScheme::from(seal.try_get_u16().ok()?);
        let mut fields = std::iter::from_fn(|| {
            let length = usize::from(seal.try_get_u16().ok()?);
            seal.split_off(..length)
        });
        let signature = fields.next()?;
        let chain: Vec<_> = fields.map(CertificateDer::from).collect();
        if let Some((own, others)) = chain.split_first() {
            self.authority
                .verify_client_cert(own, others, UnixTime::now())
                .ok()
                .filter(|_| has_name(own, name))?;
            // A revoked certificate must not displace that of its node's replacement.
            let shown = Some(revocations.watch(from, own)).filter(|shown| !shown.is_revoked())?;
            if self.known.len() >= KNOWN_MAX {
                self.known.clear();
            }
            self.known.insert(from.clone(), (own.clone().into_owned(), shown));
        }
        let (certificate, _) = self.known.get(from).filter(|(_, shown)| !shown.is_revoked())?;
        let certificate = webpki::EndEntityCert::try_from(certificate).ok()?;
        let (_, algorithms) = self.algorithms.mapping.iter().find(|(known, _)| *known == scheme)?;
        let signed = [CONTEXT, content].concat();
        algorithms
            .iter()
            .find_map(|algorithm| certificate.verify_signature(*algorithm, &signed, signature).ok())
    }
}
