//! A member comes back with wrong credentials. Both ends name the cause, and the remedy that they print works.

use std::path::PathBuf;
use std::process::{Child, Stdio};

use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose, Issuer, KeyPair, date_time_ymd};
use reknit::client::HttpClient;
use serde_json::Value as Json;
use tempfile::TempDir;

use crate::server::{PATIENCE, command, eventually, free_port};

/// A running node, and a client for it.
struct Node {
    child: Child,
    client: HttpClient,
}

impl Drop for Node {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Node {
    fn read(&self, path: &str) -> String {
        String::from_utf8(self.client.read(path, &[]).unwrap_or_default()).unwrap()
    }

    fn verdict(&self) -> String {
        let status: Json = serde_json::from_str(&self.read("/status")).unwrap_or_default();
        status["verdict"].to_string()
    }

    /// Waits until verdict, events and metrics name the cause and the other node.
    fn names(&self, other: &str, cause: &str, words: &str) {
        let series = format!("reknit_peer_refused{{cause=\"{cause}\",member=\"{other}\"}} 1");
        eventually(&series, || self.read("/metrics").contains(&series));
        let verdict = self.verdict();
        assert!(verdict.contains(words) && verdict.contains(other), "{verdict}");
        assert!(!verdict.contains("remove") && !verdict.contains("down"), "{verdict}");
        assert!(self.read("/events").contains(&format!("({cause})")), "{}", self.read("/events"));
    }
}

#[derive(Clone, Copy)]
enum Credentials {
    None,
    Secret(&'static str),
    /// The name of the files below the folder, without `.pem`. The authority is the one beside them.
    Certificate(&'static str),
}

/// A hub, and a shop that only dials out.
struct Sites {
    folder: TempDir,
    hub_port: u16,
}

impl Sites {
    fn new() -> Sites {
        let sites = Sites { folder: tempfile::tempdir().unwrap(), hub_port: free_port() };
        for out in ["certs", "other"] {
            sites.run(&["cert", "create", "hub", "shop", "printer", "--out", out]);
        }
        let both = sites.text("certs/ca.pem") + &sites.text("other/ca.pem");
        std::fs::write(sites.path("both.pem"), both).unwrap();
        sites
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn text(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    fn run(&self, arguments: &[&str]) {
        let output = command(self.folder.path(), arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
    }

    fn start(&self, name: &str, credentials: Credentials) -> Node {
        let port = if name == "hub" { self.hub_port } else { free_port() };
        let mut words =
            format!("serve --node-id {name} --port {port} --probe-interval 100ms --gossip-interval 200ms");
        if name == "shop" {
            words += &format!(" --advertise-address shop.invalid:1 --seed-nodes 127.0.0.1:{}", self.hub_port);
        }
        let mut url = format!("http://localhost:{port}");
        match credentials {
            Credentials::None => {}
            Credentials::Secret(secret) => {
                words += &format!(" --cluster-secret {secret}-0123456789abcdefghijklmnopqrstuv")
            }
            Credentials::Certificate(files) => {
                let (folder, _) = files.split_once('/').unwrap();
                words += &format!(
                    " --tls-certificate {files}.pem --tls-key {files}-key.pem --tls-authority {folder}/ca.pem"
                );
                url = url.replace("http", "https");
            }
        }
        let mut command = command(self.folder.path(), &Vec::from_iter(words.split(' ')));
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        Node {
            child,
            client: HttpClient::with(&[url], PATIENCE, None, Some(&self.text("both.pem"))).unwrap(),
        }
    }

    /// Starts both, and waits until each is healthy with the other.
    fn meet(&self, [hub, shop]: [Credentials; 2]) -> [Node; 2] {
        let nodes = [self.start("hub", hub), self.start("shop", shop)];
        for node in &nodes {
            eventually("both are members", || node.verdict().contains("healthy: 2 of 2"));
        }
        nodes
    }

    /// The two meet, then come back with the `wrong` credentials, and at last with the right ones.
    fn play(&self, right: [Credentials; 2], wrong: [Credentials; 2], cause: &str, words: &str) {
        drop(self.meet(right));
        let hub = self.start("hub", wrong[0]);
        let shop = self.start("shop", wrong[1]);
        hub.names("shop", cause, words);
        shop.names("hub", cause, words);
        drop([hub, shop]);
        self.meet(right);
    }

    /// Writes `certs/odd.pem` and its key, signed by a further authority that both nodes trust.
    fn issue_odd(&self, names: &[&str], change: impl FnOnce(&mut CertificateParams)) {
        let mut authority = CertificateParams::default();
        authority.distinguished_name.push(DnType::CommonName, "further authority");
        authority.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let authority_key = KeyPair::generate().unwrap();
        let root = authority.self_signed(&authority_key).unwrap().pem();
        for file in ["certs/ca.pem", "both.pem"] {
            std::fs::write(self.path(file), self.text(file) + &root).unwrap();
        }
        let mut params =
            CertificateParams::new(Vec::from_iter(names.iter().map(|&name| name.into()))).unwrap();
        change(&mut params);
        let key = KeyPair::generate().unwrap();
        let certificate = params.signed_by(&key, &Issuer::new(authority, authority_key)).unwrap();
        std::fs::write(self.path("certs/odd.pem"), certificate.pem()).unwrap();
        std::fs::write(self.path("certs/odd-key.pem"), key.serialize_pem()).unwrap();
    }
}

const HUB: Credentials = Credentials::Certificate("certs/hub");
const SHOP: Credentials = Credentials::Certificate("certs/shop");
const ODD: Credentials = Credentials::Certificate("certs/odd");
const PRINTER: Credentials = Credentials::Certificate("certs/printer");

#[test]
fn another_secret_is_named_at_both_ends() {
    let [new, old] = ["new", "old"].map(Credentials::Secret);
    Sites::new().play([new, new], [new, old], "wrong-secret", "cluster secrets differ");
}

#[test]
fn another_authority_is_named_at_both_ends() {
    let wrong = [HUB, Credentials::Certificate("other/shop")];
    Sites::new().play([HUB, SHOP], wrong, "unknown-authority", "has not signed the certificate");
}

#[test]
fn a_certificate_of_another_node_is_named_at_both_ends() {
    for wrong in [[HUB, PRINTER], [PRINTER, SHOP]] {
        Sites::new().play([HUB, SHOP], wrong, "peers-need-certificate", "lacks the name");
    }
}

#[test]
fn tls_against_plain_text_is_named_at_both_ends() {
    for wrong in [[HUB, Credentials::None], [Credentials::None, SHOP]] {
        Sites::new().play([HUB, SHOP], wrong, "peers-need-tls", "uses TLS");
    }
}

#[test]
fn a_certificate_without_the_dialled_host_is_named_at_both_ends() {
    let sites = Sites::new();
    sites.issue_odd(&["hub.node.reknit", "localhost"], |_| {});
    sites.play([HUB, SHOP], [ODD, SHOP], "certificate-host", "lacks the host");
}

#[test]
fn a_certificate_that_is_unfit_for_a_caller_is_named_at_both_ends() {
    let sites = Sites::new();
    let only_server = vec![ExtendedKeyUsagePurpose::ServerAuth];
    sites.issue_odd(&["shop.node.reknit", "localhost"], |params| params.extended_key_usages = only_server);
    sites.play([HUB, SHOP], [HUB, ODD], "certificate-invalid", "is unfit for a node");
}

#[test]
fn a_hub_names_the_shop_whose_certificate_is_not_valid_yet() {
    let sites = Sites::new();
    sites.issue_odd(&["shop.node.reknit"], |params| params.not_before = date_time_ymd(4000, 1, 1));
    let [hub, shop] = sites.meet([HUB, SHOP]);
    drop(shop);

    // No client accepts that certificate either, so only the hub can be asked.
    let _shop = sites.start("shop", ODD);

    hub.names("shop", "certificate-dates", "is not valid yet");
}

#[test]
fn a_shop_that_has_founded_its_own_cluster_is_named_until_it_joins() {
    let sites = Sites::new();
    let [hub, shop] = sites.meet([Credentials::None; 2]);
    drop(shop);
    std::fs::create_dir(sites.path("elsewhere")).unwrap();
    let port = free_port().to_string();
    let own = ["serve", "--node-id", "shop", "--port", &port, "--advertise-address", "shop.invalid:1"];
    let start = |more: &[&str]| {
        let mut command = command(&sites.path("elsewhere"), &[&own, more].concat());
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        Node { child, client: HttpClient::new(&[format!("127.0.0.1:{port}")], PATIENCE).unwrap() }
    };
    let alone = start(&["--seed-nodes", ""]);
    let joins = ["--node", &format!("127.0.0.1:{port}"), "members", "join"];
    let stranger = Sites::new();
    let other_hub = stranger.start("hub", Credentials::None);
    eventually("both run", || [&alone, &other_hub].iter().all(|node| node.verdict().contains("healthy")));
    sites.run(&[&joins[..], &[&format!("127.0.0.1:{}", stranger.hub_port)]].concat());
    drop((alone, other_hub));

    let address = format!("127.0.0.1:{}", sites.hub_port);
    let shop = start(&["--seed-nodes", &address]);
    hub.names("shop", "wrong-cluster", "reknit members join");
    eventually("the shop names its seed node", || shop.verdict().contains("belong to different clusters"));

    sites.run(&[&joins[..], &[&address]].concat());
    eventually("the refusal has ended", || !hub.verdict().contains("refuses"));
}

#[test]
fn a_stranger_leaves_the_verdict_healthy_and_gets_one_event() {
    let sites = Sites::new();
    let hub = sites.start("hub", Credentials::Secret("new"));
    let shop = sites.start("shop", Credentials::Secret("old"));

    let count = "event=\"peer_refused_wrong_secret\"} ";
    eventually("a second refusal", || {
        let metrics = hub.read("/metrics");
        metrics
            .lines()
            .filter_map(|line| line.split_once(count))
            .any(|(_, count)| count.parse::<u32>().unwrap() > 1)
    });

    assert!(hub.verdict().contains("healthy: a single node"), "{}", hub.verdict());
    assert_eq!(hub.read("/events").matches("(wrong-secret)").count(), 1);
    assert!(shop.verdict().contains("cluster secrets differ"), "{}", shop.verdict());
    assert!(
        shop.read("/metrics")
            .contains(&format!("\"wrong-secret\",member=\"127.0.0.1:{}\"}} 1", sites.hub_port))
    );
}
