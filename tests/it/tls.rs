//! TLS between real processes. Clients check nodes, nodes check each other, and nothing is sent in plain
//! text.

use std::path::Path;
use std::process::{Child, Output, Stdio};
use std::time::{Duration, SystemTime};

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd};
use serde_json::Value as Json;

use crate::server::{Http, command, eventually, free_port};

/// A node with TLS. Dropping it kills the process.
struct Node {
    child: Child,
    port: u16,
}

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn node(folder: &Path, name: &str, certs: &str, seed: Option<u16>) -> Node {
    let port = free_port();
    let path = |file: String| folder.join(certs).join(file).display().to_string();
    let (certificate, key, ca) =
        (path(format!("{name}.pem")), path(format!("{name}-key.pem")), path("ca.pem".into()));
    let (port_text, seeds) =
        (port.to_string(), seed.map(|port| format!("127.0.0.1:{port}")).unwrap_or_default());
    let own = ["--port", &port_text, "--node-id", name, "--seed-nodes", &seeds];
    let tls = ["--tls-certificate", &certificate, "--tls-key", &key, "--tls-authority", &ca];
    let fast = ["--probe-interval", "100ms", "--gossip-interval", "200ms"];
    let mut command = command(folder, &[&["serve"], &own[..], &tls[..], &fast[..]].concat());
    let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    Node { child, port }
}

fn kv(folder: &Path, port: u16, ca: Option<&str>, arguments: &[&str]) -> Output {
    let mut command = command(folder, arguments);
    command.env("REKNIT_ENDPOINTS", format!("https://127.0.0.1:{port}"));
    if let Some(ca) = ca {
        command.env("REKNIT_CA", ca);
    }
    command.output().unwrap()
}

fn is_stored(output: &Output) -> bool {
    output.status.success()
}

fn make(folder: &Path, out: &str, nodes: &[&str]) {
    let made = command(folder, &[&["cert", "dev", "--out", out], nodes].concat()).output().unwrap();
    assert!(made.status.success(), "{made:?}");
}

#[test]
fn only_nodes_with_a_certificate_of_the_authority_can_join() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    make(folder, "certs", &["a", "b"]);
    make(folder, "strange", &["x"]);
    let a = node(folder, "a", "certs", None);
    let b = node(folder, "b", "certs", Some(a.port));
    let ca = Some("certs/ca.pem");

    eventually("a write", || is_stored(&kv(folder, a.port, ca, &["put", "k", "1"])));
    eventually("the other node has it", || kv(folder, b.port, ca, &["get", "k"]).stdout == b"1");
    let x = node(folder, "x", "strange", Some(a.port));

    eventually("the stranger is up", || is_stored(&kv(folder, x.port, Some("strange/ca.pem"), &["status"])));
    // During this pause, the node tries to connect many times.
    std::thread::sleep(std::time::Duration::from_millis(500));

    let members = kv(folder, a.port, ca, &["members", "-o", "json"]).stdout;
    let members: Json = serde_json::from_slice(&members).unwrap();
    assert_eq!(members.as_array().unwrap().len(), 2, "{members}");
}

#[test]
fn a_revoked_node_stays_out_also_after_restarts_and_its_replacement_gets_in() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let ca = Some("certs/ca.pem");
    let text =
        |node: &Node, words: &[&str]| String::from_utf8(kv(folder, node.port, ca, words).stdout).unwrap();
    make(folder, "certs", &["a", "b", "lost"]);
    let a = node(folder, "a", "certs", None);
    let b = node(folder, "b", "certs", Some(a.port));
    let lost = node(folder, "lost", "certs", Some(a.port));
    eventually("all have met", || text(&a, &["status"]).contains("3 of 3 members"));

    assert_eq!(text(&a, &["members", "revoke", "lost"]), "revoked\n");
    assert_eq!(kv(folder, a.port, ca, &["members", "revoke", "losst"]).status.code(), Some(4));

    // The command has not been given to b, and a is gone.
    eventually("b knows", || text(&b, &["events"]).contains("certificates-revoked"));
    drop([a, b, lost]);
    let b = node(folder, "b", "certs", None);
    eventually("a write", || is_stored(&kv(folder, b.port, ca, &["put", "price", "42"])));
    let lost = node(folder, "lost", "certs", Some(b.port));
    eventually("the refusal", || text(&lost, &["events"]).contains("certificate-revoked"));
    assert_eq!(text(&lost, &["get", "price"]), "");
    assert!(!text(&b, &["members"]).contains("lost"));

    drop(lost);
    assert!(command(folder, &["cert", "renew", "lost"]).output().unwrap().status.success());
    let replacement = node(folder, "lost", "certs", Some(b.port));
    eventually("the replacement has the data", || text(&replacement, &["get", "price"]) == "42");
}

#[test]
fn a_client_without_tls_or_with_another_authority_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    make(folder, "certs", &["a"]);
    make(folder, "strange", &["x"]);
    let a = node(folder, "a", "certs", None);
    eventually("a write", || is_stored(&kv(folder, a.port, Some("certs/ca.pem"), &["put", "k", "1"])));

    assert_eq!(kv(folder, a.port, Some("strange/ca.pem"), &["get", "k"]).status.code(), Some(5));
    assert_eq!(kv(folder, a.port, None, &["get", "k"]).status.code(), Some(2));
    assert!(Http::new(a.port).request("GET", "/kv/k", "", &[]).is_err(), "plain text is not answered");
}

#[test]
fn sighup_reloads_certificates_unless_they_are_invalid() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    make(folder, "certs", &["a"]);
    make(folder, "next", &["a"]);
    let a = node(folder, "a", "certs", None);
    eventually("a write", || is_stored(&kv(folder, a.port, Some("certs/ca.pem"), &["put", "k", "1"])));
    let hang_up = || {
        let kill = format!("kill -HUP {}", a.child.id());
        assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    };

    std::fs::write(folder.join("certs/a.pem"), "no certificate").unwrap();
    hang_up();
    std::thread::sleep(std::time::Duration::from_millis(200));
    assert!(is_stored(&kv(folder, a.port, Some("certs/ca.pem"), &["get", "k"])), "the old one is in use");

    for file in ["a.pem", "a-key.pem", "ca.pem"] {
        std::fs::copy(folder.join("next").join(file), folder.join("certs").join(file)).unwrap();
    }
    hang_up();
    eventually("the new one", || is_stored(&kv(folder, a.port, Some("next/ca.pem"), &["get", "k"])));
}

#[test]
fn certificates_and_their_authority_are_replaced_while_the_nodes_run() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    for out in ["certs", "next"] {
        make(folder, out, &["a", "b"]);
    }
    let a = node(folder, "a", "certs", None);
    let b = node(folder, "b", "certs", Some(a.port));
    let read = |file: &str| std::fs::read_to_string(folder.join(file)).unwrap();
    let both = read("certs/ca.pem") + &read("next/ca.pem");
    std::fs::write(folder.join("both.pem"), &both).unwrap();
    let reload = || {
        for node in [&a, &b] {
            let kill = format!("kill -HUP {}", node.child.id());
            assert!(std::process::Command::new("sh").args(["-c", &kill]).status().unwrap().success());
        }
    };
    let replicates = |key: &str| {
        eventually("a write", || is_stored(&kv(folder, a.port, Some("both.pem"), &["put", key, "1"])));
        eventually("the other node has it", || {
            kv(folder, b.port, Some("both.pem"), &["get", key]).stdout == b"1"
        });
    };
    replicates("before");

    std::fs::write(folder.join("certs/ca.pem"), &both).unwrap();
    reload();
    replicates("both authorities");
    for name in ["a", "b"] {
        for file in [format!("{name}.pem"), format!("{name}-key.pem")] {
            std::fs::copy(folder.join("next").join(&file), folder.join("certs").join(&file)).unwrap();
        }
    }
    reload();
    replicates("new certificates");
    std::fs::write(folder.join("certs/ca.pem"), read("next/ca.pem")).unwrap();
    reload();
    replicates("new authority");
    assert!(is_stored(&kv(folder, a.port, Some("next/ca.pem"), &["get", "before"])));
}

#[test]
fn a_certificate_of_the_authority_for_another_purpose_does_not_open_the_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    make(folder, "certs", &["a", "printer"]);
    let a = node(folder, "a", "certs", None);
    for file in ["b.pem", "b-key.pem"] {
        std::fs::copy(
            folder.join("certs").join(file.replace('b', "printer")),
            folder.join("certs").join(file),
        )
        .unwrap();
    }
    let ca = Some("certs/ca.pem");
    eventually("a is up", || is_stored(&kv(folder, a.port, ca, &["status"])));

    let b = node(folder, "b", "certs", Some(a.port));

    let authority = std::fs::read_to_string(folder.join("certs/ca.pem")).unwrap();
    let url = format!("https://127.0.0.1:{}", a.port);
    let client =
        reknit::client::HttpClient::with(&[url], crate::server::PATIENCE, None, Some(&authority)).unwrap();
    eventually("operators see the refusal", || {
        let events = client.read("/events", &[("event", "refused".into())]).unwrap();
        String::from_utf8_lossy(&events).contains("peers-need-certificate")
    });
    drop(b);
}

#[test]
#[allow(clippy::disallowed_methods, reason = "the nodes judge certificates by the real time")]
fn certificates_near_their_end_are_named_until_they_are_renewed() {
    const DAY: u64 = 86_400;
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    std::fs::create_dir(folder.join("certs")).unwrap();
    let write = |file: String, text: String| std::fs::write(folder.join("certs").join(file), text).unwrap();
    let in_seconds = |seconds| {
        date_time_ymd(1970, 1, 1) + SystemTime::UNIX_EPOCH.elapsed().unwrap() + Duration::from_secs(seconds)
    };
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "authority");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.not_after = in_seconds(10 * DAY + 600);
    let authority = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    write("ca.pem".into(), authority.pem());
    let issue = |name: &str, seconds| {
        let mut params = CertificateParams::new([format!("{name}.node.reknit"), "127.0.0.1".into()]).unwrap();
        params.not_after = in_seconds(seconds);
        let key = KeyPair::generate().unwrap();
        write(format!("{name}.pem"), params.signed_by(&key, &authority).unwrap().pem());
        write(format!("{name}-key.pem"), key.serialize_pem());
    };
    let says = |node: &Node, text: &str| {
        let status = kv(folder, node.port, Some("certs/ca.pem"), &["status"]);
        String::from_utf8_lossy(&status.stdout).contains(text)
    };
    issue("a", 400 * DAY);
    issue("b", 3 * DAY + 600);
    let a = node(folder, "a", "certs", None);
    let b = node(folder, "b", "certs", Some(a.port));

    eventually("b names its own", || says(&b, "the certificate of this node (b) expires in 3 days"));
    eventually("a names that of b", || says(&a, "the certificate of b expires in 3 days"));
    assert!(says(&a, "the certificate of the authority of this node (a) expires in 10 days"));

    issue("b", 400 * DAY);
    assert!(
        std::process::Command::new("kill")
            .args(["-HUP", &b.child.id().to_string()])
            .status()
            .unwrap()
            .success()
    );
    for node in [&a, &b] {
        eventually("the renewal", || says(node, "2 of 2") && !says(node, "expires in 3 days"));
    }

    // Only its refused calls tell of a node that has never been connected to this process.
    drop((a, b));
    issue("b", 0);
    let a = node(folder, "a", "certs", None);
    let _b = node(folder, "b", "certs", Some(a.port));
    eventually("a names the expiry", || says(&a, "the certificate of b expired"));
    assert!(!says(&a, "members remove"));
}

#[test]
fn a_visit_needs_the_certificate_of_that_member() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    make(folder, "certs", &["a", "b"]);
    let a = node(folder, "a", "certs", None);
    let b = node(folder, "b", "certs", Some(a.port));
    let ca = Some("certs/ca.pem");
    eventually("both have the key", || is_stored(&kv(folder, a.port, ca, &["put", "k", "1", "--ack", "2"])));
    let authority = std::fs::read_to_string(folder.join("certs/ca.pem")).unwrap();
    let endpoints = [format!("https://127.0.0.1:{}", a.port)];
    let client =
        reknit::client::HttpClient::with(&endpoints, crate::server::PATIENCE, None, Some(&authority))
            .unwrap();
    let visit =
        |member| client.at_member(member, &format!("127.0.0.1:{}", b.port)).unwrap().read("/status", &[]);

    assert!(visit("b").is_ok());
    assert!(visit("a").unwrap_err().to_string().contains("certificate"));
    let explained = kv(folder, a.port, ca, &["explain", "k"]);
    assert!(explained.status.success(), "{explained:?}");
}
