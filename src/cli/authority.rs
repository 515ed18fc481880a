//! The certificate authority of `reknit cert`. It signs, and touches no file.

use std::sync::Arc;
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, SerialNumber, date_time_ymd,
};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::driver::tokio_world::certificate_defects::defects;
use crate::driver::tokio_world::certificate_extensions::key_made_at;
use crate::driver::tokio_world::expiry::expiry;
use crate::model::{NodeId, WallTime};

pub(super) const DAY: Duration = Duration::from_secs(86_400);
/// A certificate is valid from this long before it is made, so that a host whose clock is behind accepts it.
const BACKDATING: Duration = DAY;
/// The name of all authorities of the releases before 0.1.12.
const FORMER_NAME: &str = "reknit development authority";

/// A certificate and its private key, as PEM.
pub(super) struct PemPair {
    pub certificate: String,
    pub key: String,
}

/// A certificate that is made at `now` and lasts until `end`.
#[derive(Clone, Copy)]
pub(super) struct Validity {
    pub now: WallTime,
    pub end: WallTime,
}

/// An authority with its key.
pub(super) struct Authority {
    pub files: PemPair,
    /// The time at which its certificate expires.
    pub end: WallTime,
    name: String,
}

impl Authority {
    pub fn create(validity: Validity) -> Result<Authority, rcgen::Error> {
        let key = KeyPair::generate()?;
        Authority::certify(&key, name_for(&key), validity)
    }

    /// `None` unless `reknit cert` has made this certificate with this key.
    pub fn open(files: &PemPair) -> Option<Authority> {
        let key = KeyPair::from_pem(&files.key).ok()?;
        // While an authority is replaced, its file has several certificates.
        let certificates =
            Vec::from_iter(CertificateDer::pem_slice_iter(files.certificate.as_bytes()).flatten());
        [name_for(&key), FORMER_NAME.to_owned()].into_iter().find_map(|name| {
            let probe = CertificateParams::default()
                .signed_by(&key, &Issuer::new(authority_params(&name), &key))
                .ok()?;
            let own = certificates.iter().filter(|root| signs(root, probe.der()));
            let end = own.filter_map(expiry).max()?;
            Some(Authority {
                files: PemPair { certificate: files.certificate.clone(), key: files.key.clone() },
                end,
                name,
            })
        })
    }

    /// The same name and key with new dates. The certificates that it has signed stay valid.
    pub fn renewed(&self, validity: Validity) -> Result<Authority, rcgen::Error> {
        Authority::certify(&KeyPair::from_pem(&self.files.key)?, self.name.clone(), validity)
    }

    fn certify(key: &KeyPair, name: String, validity: Validity) -> Result<Authority, rcgen::Error> {
        let certificate = dated(authority_params(&name), validity).self_signed(key)?.pem();
        Ok(Authority { files: PemPair { certificate, key: key.serialize_pem() }, end: validity.end, name })
    }

    /// Makes a new key for a node, and a certificate with these host names and addresses.
    pub fn sign(
        &self,
        node: &NodeId,
        names: Vec<String>,
        validity: Validity,
    ) -> Result<PemPair, rcgen::Error> {
        let mut params = dated(CertificateParams::new(names)?, validity);
        params.distinguished_name.push(DnType::CommonName, node.as_str());
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // A node needs both usages: it is a server for some peers and a client of others.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.custom_extensions.push(key_made_at(validity.now));
        params.use_authority_key_identifier_extension = true;
        let key = KeyPair::generate()?;
        let issuer = Issuer::new(authority_params(&self.name), KeyPair::from_pem(&self.files.key)?);
        Ok(PemPair { certificate: params.signed_by(&key, &issuer)?.pem(), key: key.serialize_pem() })
    }
}

/// Each authority has its own name, so that TLS and people can tell two apart. It follows from the key, so nothing else stores it.
fn name_for(key: &KeyPair) -> String {
    format!("reknit authority {}", &blake3::hash(key.public_key_raw()).to_hex()[..16])
}

fn authority_params(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

/// Adds the dates, and a random serial number.
fn dated(mut params: CertificateParams, validity: Validity) -> CertificateParams {
    let date = |time: WallTime| date_time_ymd(1970, 1, 1) + Duration::from_secs(time.0 / 1000);
    params.not_before = date(validity.now) - BACKDATING;
    params.not_after = date(validity.end);
    params.serial_number = Some(SerialNumber::from_slice(&crate::server::rng()[..16]));
    params
}

/// Whether a node that trusts `root` accepts the certificate.
fn signs(root: &CertificateDer<'static>, certificate: &CertificateDer<'static>) -> bool {
    let mut roots = RootCertStore::empty();
    roots.add(root.clone()).is_ok()
        && defects(std::slice::from_ref(certificate), &Arc::new(roots), &[]).is_empty()
}
