//! Checks a node's own certificate as its peers will. TLS itself checks a certificate only at the other end.

use std::sync::Arc;

use reknit_actor::parts::transport::tls::{crypto_provider, has_name};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use rustls::{CertificateError, Error, RootCertStore};

/// A reason for peers to refuse a certificate.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum CertificateDefect {
    #[error("the certificate has expired")]
    Expired,
    #[error("the certificate is not valid yet")]
    NotValidYet,
    #[error("the certificate is not signed by tls_authority")]
    OtherAuthority,
    #[error("the certificate lacks the extended key usage {0}")]
    Usage(&'static str),
    #[error("the certificate lacks the name {0}")]
    Name(String),
    #[error("the certificate is invalid ({0})")]
    Other(String),
}

/// All defects of a chain, which starts with the node's own certificate. That one must contain each of `names`.
pub(crate) fn defects(
    chain: &[CertificateDer<'static>],
    roots: &Arc<RootCertStore>,
    names: &[String],
) -> Vec<CertificateDefect> {
    let Some((own, between)) = chain.split_first() else { return Vec::new() };
    let (provider, now) = (crypto_provider(), UnixTime::now());
    let any_name = ServerName::try_from("localhost").expect("it is a host name");
    let as_server = WebPkiServerVerifier::builder_with_provider(Arc::clone(roots), Arc::clone(&provider))
        .build()
        .ok()
        .and_then(|verifier| verifier.verify_server_cert(own, between, &any_name, &[], now).err());
    let as_client = WebPkiClientVerifier::builder_with_provider(Arc::clone(roots), provider)
        .build()
        .ok()
        .and_then(|verifier| verifier.verify_client_cert(own, between, now).err());
    let errors = [(as_server, "serverAuth"), (as_client, "clientAuth")];
    let mut found: Vec<_> = errors.into_iter().filter_map(|(error, usage)| defect(error?, usage)).collect();
    found.dedup();
    let missing = names.iter().filter(|name| !has_name(own, name));
    found.extend(missing.cloned().map(CertificateDefect::Name));
    found
}

/// The defect for an error of a verifier. Names are checked apart, so their errors give `None`.
fn defect(error: Error, usage: &'static str) -> Option<CertificateDefect> {
    use CertificateError as Found;
    let Error::InvalidCertificate(error) = error else {
        return Some(CertificateDefect::Other(error.to_string()));
    };
    Some(match error {
        Found::NotValidForName | Found::NotValidForNameContext { .. } => return None,
        Found::Expired | Found::ExpiredContext { .. } => CertificateDefect::Expired,
        Found::NotValidYet | Found::NotValidYetContext { .. } => CertificateDefect::NotValidYet,
        Found::UnknownIssuer | Found::BadSignature => CertificateDefect::OtherAuthority,
        Found::InvalidPurpose | Found::InvalidPurposeContext { .. } => CertificateDefect::Usage(usage),
        other => CertificateDefect::Other(other.to_string()),
    })
}
