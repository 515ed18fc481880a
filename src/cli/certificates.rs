//! `reknit cert dev`: creates a certificate authority and a certificate per node, for tests of TLS. Run again in the
//! same directory, it adds nodes to that authority.

use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::failure::CliFailure;
use crate::driver::tokio_world::certificate_defects::defects;
use crate::driver::tokio_world::tls::NODE_DOMAIN;
use crate::model::NodeId;
use crate::text;

/// Names in every certificate, so that all nodes can run on one machine.
const LOCAL: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
/// Maximum size of a file of the authority, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;

/// A certificate and its private key, as PEM.
struct PemPair {
    certificate: String,
    key: String,
}

/// Writes `NODE.pem` and `NODE-key.pem` for each node into a directory, and `ca.pem` with `ca-key.pem` unless they
/// exist. Writes nothing if one of the new files exists.
pub fn write_dev(directory: &Path, nodes: &[String], hosts: &[String]) -> Result<(), CliFailure> {
    let paths =
        |name: &str| [directory.join(format!("{name}.pem")), directory.join(format!("{name}-key.pem"))];
    let is_new = !paths("ca")[0].exists();
    let authority = if is_new { new_authority().map_err(invalid)? } else { read_authority(&paths("ca"))? };
    let mut pairs = Vec::new();
    for node in nodes {
        NodeId::new(node).map_err(invalid)?;
        let own = [node.clone(), format!("{node}.{NODE_DOMAIN}")];
        let names = LOCAL.iter().map(|&name| name.to_owned()).chain(own).chain(hosts.iter().cloned());
        let pair = signed(node, names.collect(), &authority).ok().filter(|pair| is_trusted(pair, &authority));
        let [certificate, key] = paths("ca").map(|path| path.display().to_string());
        let reason = format!(
            "cannot sign for {node} with {key}: a host is invalid, or this command has not made {certificate}"
        );
        pairs.push((paths(node), pair.ok_or(CliFailure::Argument(reason))?));
    }
    if is_new {
        pairs.insert(0, (paths("ca"), authority));
    }
    let all: Vec<_> = pairs.iter().flat_map(|(paths, _)| paths).collect();
    if let Some(at) = (0..all.len()).find(|at| all[*at].exists() || all[..*at].contains(&all[*at])) {
        return Err(failed(
            all[at],
            io::Error::new(io::ErrorKind::AlreadyExists, "this file would be replaced"),
        ));
    }
    std::fs::create_dir_all(directory).map_err(|error| failed(directory, error))?;
    for ([certificate, key], pair) in pairs {
        write_new(&key, &pair.key, 0o600)?;
        write_new(&certificate, &pair.certificate, 0o666)?;
    }
    Ok(())
}

fn authority_params() -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "reknit development authority");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn new_authority() -> Result<PemPair, rcgen::Error> {
    let key = KeyPair::generate()?;
    Ok(PemPair { certificate: authority_params().self_signed(&key)?.pem(), key: key.serialize_pem() })
}

fn read_authority([certificate, key]: &[PathBuf; 2]) -> Result<PemPair, CliFailure> {
    let read = |path: &Path| text::read_file(path, FILE_BYTES_MAX).map_err(|error| failed(path, error));
    if !key.exists() {
        let reason = "the authority cannot sign without this key; use another directory with --out";
        return Err(failed(key, io::Error::new(io::ErrorKind::NotFound, reason)));
    }
    Ok(PemPair { certificate: read(certificate)?, key: read(key)? })
}

fn signed(node: &str, names: Vec<String>, authority: &PemPair) -> Result<PemPair, rcgen::Error> {
    let mut params = CertificateParams::new(names)?;
    params.distinguished_name.push(DnType::CommonName, node);
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    // A node needs both usages: it is a server for some peers and a client of others.
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let (key, issuer) =
        (KeyPair::generate()?, Issuer::new(authority_params(), KeyPair::from_pem(&authority.key)?));
    Ok(PemPair { certificate: params.signed_by(&key, &issuer)?.pem(), key: key.serialize_pem() })
}

/// Whether a peer with this authority accepts the certificate.
fn is_trusted(node: &PemPair, authority: &PemPair) -> bool {
    let parsed = |pair: &PemPair| -> Vec<_> {
        CertificateDer::pem_slice_iter(pair.certificate.as_bytes()).flatten().collect()
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(parsed(authority));
    !roots.is_empty() && defects(&parsed(node), &Arc::new(roots), &[]).is_empty()
}

fn write_new(path: &Path, text: &str, mode: u32) -> Result<(), CliFailure> {
    let file = OpenOptions::new().write(true).create_new(true).mode(mode).open(path);
    file.and_then(|mut file| file.write_all(text.as_bytes())).map_err(|error| failed(path, error))
}

fn failed(path: &Path, error: io::Error) -> CliFailure {
    CliFailure::Io(path.display().to_string(), error)
}

fn invalid(error: impl std::fmt::Display) -> CliFailure {
    CliFailure::Argument(error.to_string())
}

#[cfg(test)]
#[path = "certificates_tests.rs"]
mod tests;
