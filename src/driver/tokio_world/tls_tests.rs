use rcgen::ExtendedKeyUsagePurpose::{ClientAuth, ServerAuth};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, date_time_ymd};

use super::*;

fn authority() -> CertifiedIssuer<'static, KeyPair> {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

#[test]
fn a_certificate_that_peers_refuse_is_a_warning_at_the_start_and_an_error_on_reload() {
    let folder = tempfile::tempdir().unwrap();
    let [certificate, key, root] = ["a.pem", "a-key.pem", "ca.pem"].map(|name| folder.path().join(name));
    let (ours, other) = (authority(), authority());
    std::fs::write(&root, format!("\u{FEFF}{}", ours.pem())).unwrap();
    let issue = |issuer: &CertifiedIssuer<'static, KeyPair>, change: fn(&mut CertificateParams)| {
        let mut params = CertificateParams::new(["a.node.reknit".to_owned(), "::1".to_owned()]).unwrap();
        params.extended_key_usages = vec![ServerAuth, ClientAuth];
        change(&mut params);
        let pair = KeyPair::generate().unwrap();
        std::fs::write(&certificate, params.signed_by(&pair, issuer).unwrap().pem()).unwrap();
        std::fs::write(&key, pair.serialize_pem()).unwrap();
    };
    let (id, address) = (NodeId::new("a").unwrap(), Address::new("[::1]:1").unwrap());
    let start = || Tls::read_for([&certificate, &key, &root], &id, &address).unwrap();
    issue(&ours, |_| {});
    let running = start();
    let refused = |cause: &str| {
        assert!(start().warnings()[0].contains(cause), "{:?}", start().warnings());
        assert!(running.reload(&certificate, &key, &root).unwrap_err().to_string().contains(cause));
        assert_eq!(running.warnings(), [""; 0]);
    };

    issue(&ours, |params| params.not_after = date_time_ymd(2001, 1, 1));
    refused("has expired");
    issue(&ours, |params| params.not_before = date_time_ymd(4000, 1, 1));
    refused("not valid yet");
    issue(&other, |_| {});
    refused("not signed by tls_authority");
    issue(&ours, |params| drop(params.subject_alt_names.remove(0)));
    refused("a.node.reknit");
    issue(&ours, |params| params.extended_key_usages = vec![ServerAuth]);
    refused("clientAuth");

    // A single node can renew a certificate that was only ever meant for clients.
    start().reload(&certificate, &key, &root).unwrap();
    issue(&ours, |_| {});
    running.reload(&certificate, &key, &root).unwrap();
}

#[test]
fn only_the_certificate_of_a_node_seals_its_packets() {
    let (folder, ours, other) = (tempfile::tempdir().unwrap(), authority(), authority());
    let [certificate, key, root] = ["a.pem", "a-key.pem", "ca.pem"].map(|name| folder.path().join(name));
    std::fs::write(&root, ours.pem()).unwrap();
    let [mut shop, mut hub, mut stranger, mut receiver] =
        [("shop", &ours), ("hub", &ours), ("shop", &other), ("b", &ours)].map(|(id, issuer)| {
            let (params, pair) = (
                CertificateParams::new([format!("{id}.node.reknit")]).unwrap(),
                KeyPair::generate().unwrap(),
            );
            std::fs::write(&certificate, params.signed_by(&pair, issuer).unwrap().pem()).unwrap();
            std::fs::write(&key, pair.serialize_pem()).unwrap();
            Tls::read(&certificate, &key, &root).unwrap()
        });
    let mut takes = |seal: &[u8]| receiver.check(&NodeId::new("shop").unwrap(), b"text", seal);
    assert!(!takes(&shop.seal(b"text", false)), "it has not introduced itself");
    for is_introduction in [true, false] {
        assert!(takes(&shop.seal(b"text", is_introduction)));
        assert!(!takes(&shop.seal(b"other", is_introduction)));
        assert!(!takes(&hub.seal(b"text", is_introduction)));
        assert!(!takes(&stranger.seal(b"text", is_introduction)));
    }
    assert!(!takes(b"") && !takes(&[255; 9]));
}
