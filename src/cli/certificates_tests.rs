use clap::Parser;

use super::super::arguments::{Arguments, CliCommand};
use super::*;
use crate::driver::tokio_world::Tls;
use crate::driver::tokio_world::expiry::expiry;
use crate::model::Address;

fn cert(directory: &Path, words: &str) -> Result<(), String> {
    let words =
        ["reknit", "cert"].into_iter().chain(words.split(' ')).chain(["--out", directory.to_str().unwrap()]);
    let arguments = Arguments::try_parse_from(words).map_err(|error| error.to_string())?;
    let CliCommand::Cert { command } = arguments.command else { unreachable!() };
    run(&command).map_err(|failure| failure.to_string())
}

#[test]
fn the_authority_is_renewed_without_a_node() {
    let folder = tempfile::tempdir().unwrap();
    cert(folder.path(), "create a").unwrap();
    let before = [certificate(folder.path(), "ca"), certificate(folder.path(), "a")];
    cert(folder.path(), "renew --authority").unwrap();
    assert_ne!(certificate(folder.path(), "ca"), before[0]);
    assert_eq!(certificate(folder.path(), "a"), before[1]);
}

fn write(directory: &Path, nodes: &[&str]) -> Result<(), String> {
    cert(directory, &format!("dev {}", nodes.join(" ")))
}

fn certificate(directory: &Path, name: &str) -> CertificateDer<'static> {
    CertificateDer::from_pem_file(directory.join(format!("{name}.pem"))).unwrap()
}

fn days_left(directory: &Path, name: &str) -> u64 {
    let left = expiry(&certificate(directory, name)).unwrap().0 - SystemClock::start().now().wall.0;
    left.div_ceil(86_400_000)
}

/// Whether peers accept the files of a node at a host.
fn is_fit(directory: &Path, node: &str, host: &str) -> bool {
    let [certificate, key, authority] =
        [format!("{node}.pem"), format!("{node}-key.pem"), "ca.pem".into()].map(|name| directory.join(name));
    let address = Address::new(&format!("{host}:1")).unwrap();
    let tls = Tls::read_for([&certificate, &key, &authority], &NodeId::new(node).unwrap(), &address);
    tls.unwrap().warnings().is_empty()
}

#[test]
fn a_second_run_adds_a_node_to_the_authority_and_replaces_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let [authority, certificate, key] = ["ca.pem", "b.pem", "b-key.pem"].map(|name| folder.path().join(name));
    write(folder.path(), &["a"]).unwrap();
    let before = std::fs::read(&authority).unwrap();

    assert!(write(folder.path(), &["b", "a"]).unwrap_err().contains("a.pem: this file would be replaced"));
    write(folder.path(), &["b"]).unwrap();

    let (id, address) = (NodeId::new("b").unwrap(), Address::new("localhost:1").unwrap());
    assert_eq!(Tls::read_for([&certificate, &key, &authority], &id, &address).unwrap().warnings(), [""; 0]);
    assert_eq!(std::fs::read(&authority).unwrap(), before);
}

#[test]
fn an_authority_without_its_own_key_signs_nothing() {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), &["a"]).unwrap();

    std::fs::copy(folder.path().join("a-key.pem"), folder.path().join("ca-key.pem")).unwrap();
    assert!(write(folder.path(), &["b"]).unwrap_err().contains("has not made"));
    std::fs::remove_file(folder.path().join("ca-key.pem")).unwrap();
    assert!(write(folder.path(), &["b"]).unwrap_err().contains("ca-key.pem"));
    assert!(!folder.path().join("b.pem").exists());
}

#[test]
fn each_node_gets_its_own_hosts_its_days_and_a_private_key() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    cert(folder, "create a b --host a=10.0.0.1 --host b=b.example --host db.example").unwrap();
    cert(folder, "create c --days 30").unwrap();

    let hosts = ["10.0.0.1", "b.example", "db.example"];
    assert_eq!(hosts.map(|host| is_fit(folder, "a", host)), [true, false, true]);
    assert_eq!(hosts.map(|host| is_fit(folder, "b", host)), [false, true, true]);
    assert_eq!(["a", "c", "ca"].map(|name| days_left(folder, name)), [730, 30, 3650]);
    for key in ["a-key.pem", "ca-key.pem"] {
        assert_eq!(folder.join(key).metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[test]
fn a_wrong_argument_writes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let wrong = [
        "create a --host a:8080",
        "create a --host b=x",
        "create a --days 0",
        "create a a",
        "create ca",
        "renew a",
    ];
    for words in wrong {
        assert!(cert(folder.path(), words).is_err(), "{words}");
        assert_eq!(folder.path().read_dir().unwrap().count(), 0, "{words}");
    }
}

#[test]
fn a_renewal_keeps_the_hosts_and_replaces_the_key() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    cert(folder, "create a --days 3 --host 10.0.0.1 --host fd00::1 --host a.example").unwrap();
    let key = || std::fs::read(folder.join("a-key.pem")).unwrap();
    let before = key();

    assert!(cert(folder, "renew a ca").unwrap_err().contains("is no certificate of the node ca"));
    assert_eq!(key(), before);
    cert(folder, "renew a --host new.example").unwrap();

    assert!(
        ["10.0.0.1", "[fd00::1]", "a.example", "new.example"].iter().all(|host| is_fit(folder, "a", host))
    );
    assert_eq!(days_left(folder, "a"), 730);
    assert_ne!(key(), before);
}

#[test]
fn no_certificate_outlasts_its_authority_and_a_renewed_authority_keeps_its_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    cert(folder, "create a").unwrap();
    cert(folder, "create b --days 5000").unwrap();
    assert_eq!(days_left(folder, "b"), 3650);

    cert(folder, "renew b --authority --days 5000").unwrap();

    assert_eq!(["ca", "b"].map(|name| days_left(folder, name)), [5000, 5000]);
    assert!(is_fit(folder, "a", "localhost") && is_fit(folder, "b", "localhost"));
}

#[test]
fn two_authorities_have_different_names() {
    let [first, second] = [(); 2].map(|()| {
        let folder = tempfile::tempdir().unwrap();
        cert(folder.path(), "create a").unwrap();
        let mut roots = rustls::RootCertStore::empty();
        roots.add(certificate(folder.path(), "ca")).unwrap();
        roots.roots.remove(0).subject
    });
    assert_ne!(first, second);
}

#[test]
fn an_authority_of_an_earlier_release_still_signs() {
    let folder = tempfile::tempdir().unwrap();
    let mut params = rcgen::CertificateParams::default();
    params.distinguished_name.push(rcgen::DnType::CommonName, "reknit development authority");
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Constrained(0));
    let key = rcgen::KeyPair::generate().unwrap();
    std::fs::write(folder.path().join("ca.pem"), params.self_signed(&key).unwrap().pem()).unwrap();
    std::fs::write(folder.path().join("ca-key.pem"), key.serialize_pem()).unwrap();

    write(folder.path(), &["a"]).unwrap();

    assert!(is_fit(folder.path(), "a", "localhost"));
}
