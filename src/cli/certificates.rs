//! `reknit cert`: keeps a certificate authority in a directory, and creates and renews the certificates of nodes with it.
//!
//! Each command checks and signs everything before it writes its first file.

use std::fs::Permissions;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};

use super::arguments::{CertCommand, CertFiles};
use super::authority::{Authority, DAY, PemPair, Validity};
use super::certificate_names::names_in;
use super::failure::CliFailure;
use super::show;
use crate::driver::Clock;
use crate::driver::tokio_world::SystemClock;
use crate::driver::tokio_world::tls::NODE_DOMAIN;
use crate::model::{NodeId, WallTime};
use crate::text;

/// Names in every certificate, for the clients on the host of the node.
const LOCAL: [&str; 3] = ["localhost", "127.0.0.1", "::1"];
/// Maximum size of a file that is read, in bytes.
const FILE_BYTES_MAX: u64 = 1 << 20;
/// The name of the authority's files.
const AUTHORITY: &str = "ca";
/// An authority lasts this many days, or as long as the first certificates if that is longer.
const AUTHORITY_DAYS: u32 = 3650;

/// Runs a subcommand of `reknit cert`.
pub(super) fn run(command: &CertCommand) -> Result<(), CliFailure> {
    let now = SystemClock::start().now().wall;
    match command {
        CertCommand::Create { names, files, days } => {
            CertificateOrder::new(names, files, *days, now)?.create()
        }
        CertCommand::Dev { names, files } => {
            CertificateOrder::new(names, files, AUTHORITY_DAYS, now)?.create()
        }
        CertCommand::Renew { names, authority, files, days } => {
            CertificateOrder::new(names, files, *days, now)?.renew(*authority)
        }
    }
}

/// The checked arguments of a command.
struct CertificateOrder<'a> {
    nodes: Vec<NodeId>,
    /// Each host is for one node, or for all.
    hosts: Vec<(Option<NodeId>, String)>,
    directory: &'a Path,
    days: u32,
    now: WallTime,
}

impl<'a> CertificateOrder<'a> {
    fn new(
        nodes: &[String],
        files: &'a CertFiles,
        days: u32,
        now: WallTime,
    ) -> Result<CertificateOrder<'a>, CliFailure> {
        let nodes: Vec<_> =
            nodes.iter().map(|node| NodeId::new(node).map_err(invalid)).collect::<Result<_, _>>()?;
        if let Some(node) = nodes.iter().find(|node| ServerName::try_from(node_name(node)).is_err()) {
            return Err(invalid(format!(
                "no certificate can name {node}, because {} is no host name",
                node_name(node)
            )));
        }
        let hosts = files.hosts.iter().map(|host| parse_host(host, &nodes)).collect::<Result<_, _>>()?;
        Ok(CertificateOrder { nodes, hosts, directory: &files.out, days, now })
    }

    /// Writes `NODE.pem` and `NODE-key.pem` for each node, and the authority unless it exists. Replaces no file.
    fn create(&self) -> Result<(), CliFailure> {
        let is_new = !self.certificate_path(AUTHORITY).exists();
        let names = is_new.then_some(AUTHORITY).into_iter().chain(self.nodes.iter().map(NodeId::as_str));
        let paths = Vec::from_iter(names.flat_map(|name| [self.certificate_path(name), self.key_path(name)]));
        if let Some(path) = paths.iter().find(|path| path.symlink_metadata().is_ok()).or(first_repeat(&paths))
        {
            let reason =
                "this file would be replaced; `reknit cert renew` replaces the certificate of a node";
            return Err(failed(path, io::Error::new(io::ErrorKind::AlreadyExists, reason)));
        }
        let authority = match is_new {
            true => Authority::create(self.authority_validity()).map_err(invalid)?,
            false => self.read_authority()?,
        };
        let validity = self.node_validity(&authority)?;
        let sign = |node: &NodeId| {
            let own = [node.to_string(), node_name(node)];
            let names = self.with_hosts(node, LOCAL.map(str::to_owned).into_iter().chain(own));
            authority.sign(node, names, validity).map_err(invalid)
        };
        let pairs: Vec<_> = self.nodes.iter().map(sign).collect::<Result<_, _>>()?;
        std::fs::create_dir_all(self.directory).map_err(|error| failed(self.directory, error))?;
        if is_new {
            self.write_pair(AUTHORITY, &authority.files, ExistingFile::Stays)?;
        }
        for (node, pair) in self.nodes.iter().zip(&pairs) {
            self.write_pair(node.as_str(), pair, ExistingFile::Stays)?;
        }
        Ok(())
    }

    /// Replaces the key and the certificate of each node, and perhaps the certificate of the authority.
    fn renew(&self, renews_authority: bool) -> Result<(), CliFailure> {
        let mut authority = self.read_authority()?;
        let authority_path = self.certificate_path(AUTHORITY);
        if renews_authority {
            if CertificateDer::pem_slice_iter(authority.files.certificate.as_bytes()).count() > 1 {
                let path = authority_path.display();
                return Err(invalid(format!(
                    "{path} has several certificates; keep only that of this authority in it"
                )));
            }
            authority = authority.renewed(self.authority_validity()).map_err(invalid)?;
        }
        let validity = self.node_validity(&authority)?;
        let sign = |node: &NodeId| {
            let names = self.with_hosts(node, self.read_names(node)?.into_iter());
            authority.sign(node, names, validity).map_err(invalid)
        };
        let pairs: Vec<_> = self.nodes.iter().map(sign).collect::<Result<_, _>>()?;
        if renews_authority {
            write(&authority_path, &authority.files.certificate, 0o666, ExistingFile::IsReplaced)?;
            let text =
                format!("replaced {}, valid until {}\n", authority_path.display(), date_text(authority.end));
            show::print(text.as_bytes())?;
        }
        for (node, pair) in self.nodes.iter().zip(&pairs) {
            self.write_pair(node.as_str(), pair, ExistingFile::IsReplaced)?;
            let path = self.certificate_path(node.as_str());
            let text =
                format!("replaced {} and its key, valid until {}\n", path.display(), date_text(validity.end));
            show::print(text.as_bytes())?;
        }
        Ok(())
    }

    fn certificate_path(&self, name: &str) -> PathBuf {
        self.directory.join(format!("{name}.pem"))
    }

    fn key_path(&self, name: &str) -> PathBuf {
        self.directory.join(format!("{name}-key.pem"))
    }

    fn authority_validity(&self) -> Validity {
        Validity { now: self.now, end: self.now.after(DAY * self.days.max(AUTHORITY_DAYS)) }
    }

    /// A certificate ends with its authority at the latest, because clients refuse it from then on.
    fn node_validity(&self, authority: &Authority) -> Result<Validity, CliFailure> {
        const REMEDY: &str = "`reknit cert renew --authority` extends the authority";
        let wanted = self.now.after(DAY * self.days);
        if authority.end <= self.now {
            return Err(invalid(format!("the authority expired on {}; {REMEDY}", date_text(authority.end))));
        }
        if authority.end.after(DAY) < wanted {
            show::warn(&format!(
                "the certificates end with their authority on {}; {REMEDY}",
                date_text(authority.end)
            ));
        }
        Ok(Validity { now: self.now, end: wanted.min(authority.end) })
    }

    fn with_hosts(&self, node: &NodeId, names: impl Iterator<Item = String>) -> Vec<String> {
        let own = self.hosts.iter().filter(|(owner, _)| owner.as_ref().is_none_or(|owner| owner == node));
        names.chain(own.map(|(_, host)| host.clone())).sorted().dedup().collect()
    }

    fn read_authority(&self) -> Result<Authority, CliFailure> {
        let certificate_path = self.certificate_path(AUTHORITY);
        let key_path = self.key_path(AUTHORITY);
        let certificate = read(&certificate_path)?;
        if !key_path.exists() {
            let reason = "the authority cannot sign without this key; use another directory with --out";
            return Err(failed(&key_path, io::Error::new(io::ErrorKind::NotFound, reason)));
        }
        Authority::open(&PemPair { certificate, key: read(&key_path)? }).ok_or_else(|| {
            let paths = [key_path.display(), certificate_path.display()];
            invalid(format!(
                "cannot sign with {}: this command has not made {} with that key",
                paths[0], paths[1]
            ))
        })
    }

    /// The names in the present certificate of a node.
    fn read_names(&self, node: &NodeId) -> Result<Vec<String>, CliFailure> {
        let path = self.certificate_path(node.as_str());
        let certificate = CertificateDer::from_pem_slice(read(&path)?.as_bytes()).ok();
        let names = certificate.and_then(|certificate| names_in(&certificate));
        let names = names.filter(|names| names.contains(&node_name(node)));
        names.ok_or_else(|| invalid(format!("{} is no certificate of the node {node}", path.display())))
    }

    fn write_pair(&self, name: &str, pair: &PemPair, existing: ExistingFile) -> Result<(), CliFailure> {
        write(&self.key_path(name), &pair.key, 0o600, existing)?;
        write(&self.certificate_path(name), &pair.certificate, 0o666, existing)
    }
}

/// The name by which peers know the certificate of a node.
fn node_name(node: &NodeId) -> String {
    format!("{node}.{NODE_DOMAIN}")
}

/// Parses `HOST` or `NODE=HOST`.
fn parse_host(text: &str, nodes: &[NodeId]) -> Result<(Option<NodeId>, String), CliFailure> {
    let (owner, host) = text.split_once('=').map_or((None, text), |(owner, host)| (Some(owner), host));
    if ServerName::try_from(host.strip_prefix("*.").unwrap_or(host)).is_err() {
        return Err(invalid(format!("--host {text}: give a host name or an IP address, without a port")));
    }
    let Some(owner) = owner else { return Ok((None, host.to_owned())) };
    match nodes.iter().find(|node| node.as_str() == owner) {
        Some(node) => Ok((Some(node.clone()), host.to_owned())),
        None => Err(invalid(format!("--host {text}: {owner} is none of the named nodes"))),
    }
}

fn first_repeat(paths: &[PathBuf]) -> Option<&PathBuf> {
    paths.iter().enumerate().find(|(at, path)| paths[..*at].contains(path)).map(|(_, path)| path)
}

fn date_text(time: WallTime) -> String {
    let time = jiff::Timestamp::from_millisecond(time.0.cast_signed()).unwrap_or(jiff::Timestamp::MAX);
    time.strftime("%F").to_string()
}

fn read(path: &Path) -> Result<String, CliFailure> {
    text::read_file(path, FILE_BYTES_MAX).map_err(|error| failed(path, error))
}

#[derive(Clone, Copy)]
enum ExistingFile {
    Stays,
    IsReplaced,
}

/// The file appears whole, and with its `mode` less the umask.
fn write(path: &Path, text: &str, mode: u32, existing: ExistingFile) -> Result<(), CliFailure> {
    let attempt = || -> io::Result<()> {
        let directory = path.parent().expect("the path has a file name");
        let mut file =
            tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(directory)?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all()?;
        match existing {
            ExistingFile::Stays => file.persist_noclobber(path)?,
            ExistingFile::IsReplaced => file.persist(path)?,
        };
        Ok(())
    };
    attempt().map_err(|error| failed(path, error))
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
