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
fn a_revoked_certificate_seals_nothing_and_does_not_displace_its_replacement() {
    let folder = tempfile::tempdir().unwrap();
    let ours = authority();
    let [certificate, key, root] = ["a.pem", "a-key.pem", "ca.pem"].map(|name| folder.path().join(name));
    std::fs::write(&root, ours.pem()).unwrap();
    let [mut stolen, mut replacement, mut receiver] = [2001, 2003, 2003].map(|year| {
        let mut params = CertificateParams::new(["shop.node.reknit".to_owned()]).unwrap();
        params.not_before = date_time_ymd(year, 1, 1);
        let pair = KeyPair::generate().unwrap();
        std::fs::write(&certificate, params.signed_by(&pair, &ours).unwrap().pem()).unwrap();
        std::fs::write(&key, pair.serialize_pem()).unwrap();
        Tls::read(&certificate, &key, &root).unwrap()
    });
    let shop = NodeId::new("shop").unwrap();
    assert!(receiver.check(&shop, b"text", &stolen.seal(b"text", true)));

    let until = WallTime(date_time_ymd(2002, 1, 1).unix_timestamp() as u64 * 1000);
    receiver.revocations().set(&vec![(shop.clone(), until)].into());
    assert!(!receiver.check(&shop, b"text", &stolen.seal(b"text", false)));

    receiver.reload(&certificate, &key, &root).unwrap();
    assert!(receiver.check(&shop, b"text", &replacement.seal(b"text", true)));
    assert!(!receiver.check(&shop, b"text", &stolen.seal(b"text", true)));
    assert!(receiver.check(&shop, b"text", &replacement.seal(b"text", false)));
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

#[tokio::test]
async fn a_handshake_takes_one_round_trip_whichever_group_the_client_prefers() {
    use rustls::NamedGroup::{X25519, secp256r1, secp384r1};

    let folder = tempfile::tempdir().unwrap();
    let [certificate, key, root] = ["a.pem", "a-key.pem", "ca.pem"].map(|name| folder.path().join(name));
    let ours = authority();
    let pair = KeyPair::generate().unwrap();
    let own = CertificateParams::new(["localhost".to_owned()]).unwrap().signed_by(&pair, &ours).unwrap();
    for (path, text) in [(&certificate, own.pem()), (&key, pair.serialize_pem()), (&root, ours.pem())] {
        std::fs::write(path, text).unwrap();
    }
    let tls = Tls::read(&certificate, &key, &root).unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let dial = async || TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
    let accept = async || {
        let stream = tls.accept(listener.accept().await.unwrap().0).await.unwrap();
        let state = stream.get_ref().1;
        assert_eq!(state.handshake_kind(), Some(rustls::HandshakeKind::Full));
        state.negotiated_key_exchange_group().unwrap().name()
    };

    let (group, _peer) = tokio::join!(accept(), tls.connect("localhost:1", Vec::new(), dial().await));
    assert_eq!(group, X25519);

    for groups in
        [&[X25519, secp256r1, secp384r1][..], &[secp256r1, secp384r1], &[secp384r1, X25519], &[secp384r1]]
    {
        let mut provider = Arc::unwrap_or_clone(crypto_provider());
        let find = |name: &_| *provider.kx_groups.iter().find(|group| group.name() == *name).unwrap();
        provider.kx_groups = groups.iter().map(find).collect();
        let builder = rustls::ClientConfig::builder_with_provider(Arc::new(provider));
        let builder = builder.with_safe_default_protocol_versions().unwrap();
        let config = builder.with_root_certificates(tls.keys().roots.clone()).with_no_client_auth();
        let connector = tokio_rustls::TlsConnector::from(Arc::new(config));

        let (group, _client) =
            tokio::join!(accept(), connector.connect("localhost".try_into().unwrap(), dial().await));
        assert_eq!(group, groups[0]);
    }
}
