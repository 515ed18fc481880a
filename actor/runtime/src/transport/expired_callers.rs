//! Remembers the callers that TLS refuses because their certificates have expired. The error of a handshake names nobody.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use rustls::client::danger::HandshakeSignatureValid;
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

/// Maximum number of remembered certificates. The oldest is dropped first.
const EXPIRED_MAX: usize = 64;

/// A verifier that decides exactly as `inner` does.
#[derive(Debug)]
pub(super) struct ExpiredCallers {
    inner: Arc<dyn ClientCertVerifier>,
    expired: Mutex<VecDeque<(CertificateDer<'static>, UnixTime)>>,
}

impl ExpiredCallers {
    pub fn new(inner: Arc<dyn ClientCertVerifier>) -> ExpiredCallers {
        ExpiredCallers { inner, expired: Mutex::default() }
    }

    /// The expiry of the last refused certificate that `is_sought`.
    pub fn find(&self, is_sought: impl Fn(&CertificateDer<'_>) -> bool) -> Option<UnixTime> {
        let expired = self.expired.lock().expect("no holder panics");
        expired.iter().rev().find(|(shown, _)| is_sought(shown)).map(|(_, end)| *end)
    }
}

impl ClientCertVerifier for ExpiredCallers {
    fn verify_client_cert(
        &self,
        shown: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        let result = self.inner.verify_client_cert(shown, between, now);
        // The dates are checked before the signature, so the error alone does not show who has issued it.
        if let Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) = &result
            && self.inner.verify_client_cert(shown, between, *not_after).is_ok()
        {
            let mut expired = self.expired.lock().expect("no holder panics");
            expired.retain(|(known, _)| known != shown);
            if expired.len() == EXPIRED_MAX {
                expired.pop_front();
            }
            expired.push_back((shown.clone().into_owned(), *not_after));
        }
        result
    }

    fn offer_client_auth(&self) -> bool {
        self.inner.offer_client_auth()
    }

    fn client_auth_mandatory(&self) -> bool {
        self.inner.client_auth_mandatory()
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.inner.root_hint_subjects()
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls12_signature(message, shown, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.inner.verify_tls13_signature(message, shown, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}
