use super::super::cluster_identity::Comparison;
use super::super::peer_context::PeerContext;
use super::super::testbed;
use super::*;

const NOW: u64 = 100;

fn me(id: &str, port: u16, secret: &str) -> Me {
    let secrets: Vec<_> = secret.split_whitespace().map(|secret| secret.as_bytes().to_vec()).collect();
    Me {
        id: NodeId::new(id).unwrap(),
        address: Address::new(&format!("127.0.0.1:{port}")).unwrap(),
        instance: u128::from(port),
        keys: ClusterKeys::of(&secrets),
        cluster: ClusterIdentity::unstored(ClusterCredentials::new([1; 32], false)),
        challenger: Challenger::new([7; 32]),
        talks_to_other_hosts: !secret.is_empty(),
        needs_secret: false,
        compresses: false,
    }
}

fn in_cluster(me: Me, number: u8, is_provisional: bool) -> Me {
    Me { cluster: ClusterIdentity::unstored(ClusterCredentials::new([number; 32], is_provisional)), ..me }
}

fn local(port: u16) -> Option<SocketAddr> {
    Some(SocketAddr::from(([127, 0, 0, 1], port)))
}

/// The second request of a handshake, and the state of its sender.
fn request(client: &Me, server: &Me, remote: Option<SocketAddr>) -> (Dialing, HeaderMap) {
    let refused = server.check_request(&Method::GET, &upgrade_headers(), remote, NOW).err().unwrap();
    assert_eq!((refused.status().as_u16(), refused.code()), (401, "challenge"));
    client.answer_challenge(challenge(&refused.headers()).unwrap(), client.hello())
}

fn refusal(server: &Me, headers: &HeaderMap, remote: Option<SocketAddr>) -> (u16, &'static str) {
    let refused = server.check_request(&Method::GET, headers, remote, NOW).err().expect("it is refused");
    (refused.status().as_u16(), refused.code())
}

fn refusal_of(client: &Me, server: &Me) -> (u16, &'static str) {
    refusal(server, &request(client, server, local(5)).1, local(5))
}

#[test]
fn two_nodes_with_the_same_secret_authenticate_each_other_and_share_keys() {
    let (client, server) = (me("a", 1, "s"), me("b", 2, "s"));
    let (dialing, headers) = request(&client, &server, local(5));

    let accepted = server.check_request(&Method::GET, &headers, local(5), NOW).ok().unwrap();
    assert_eq!((&accepted.peer, accepted.comparison), (&client.hello(), Comparison::Same));
    let (answer, theirs) = accepted.answer(&server.hello());
    let connected = dialing.finish(&client, &answer).ok().unwrap();
    assert_eq!(connected.peer, server.hello());

    let (mut sealed, mut opened) = ([0; 64], [0; 64]);
    let bytes = connected.keys.unwrap().write_message(0, b"frame", &mut sealed).unwrap();
    let bytes = theirs.unwrap().read_message(0, &sealed[..bytes], &mut opened).unwrap();
    assert_eq!(&opened[..bytes], b"frame");
}

#[test]
fn a_wrong_or_missing_secret_is_refused_with_401() {
    let server = me("b", 2, "s");
    for secret in ["", "t"] {
        assert_eq!(refusal_of(&me("a", 1, secret), &server), (401, "wrong-secret"));
    }
}

#[test]
fn a_recorded_request_is_only_answered_with_a_new_challenge() {
    let server = me("b", 2, "s");
    let (_, recorded) = request(&me("a", 1, "s"), &server, local(5));

    assert_eq!(refusal(&server, &recorded, local(6)), (401, "challenge"));
    let late = NOW + CHALLENGE_SECONDS_MAX + 1;
    let late = server.check_request(&Method::GET, &recorded, local(5), late).err().unwrap();
    assert_eq!(late.code(), "challenge");
    let other = Me { challenger: Challenger::new([8; 32]), ..server };
    assert_eq!(refusal(&other, &recorded, local(5)), (401, "challenge"));
}

#[test]
fn an_answer_to_another_request_is_refused() {
    let (client, server) = (me("a", 1, "s"), me("b", 2, "s"));
    let (_, first) = request(&client, &server, local(5));
    let (second, _) = request(&client, &server, local(5));
    let accepted = server.check_request(&Method::GET, &first, local(5), NOW).ok().unwrap();

    let refused = second.finish(&client, &accepted.answer(&server.hello()).0).err().unwrap();

    assert_eq!(refused.code(), "wrong-secret");
}

#[test]
fn nodes_accept_all_their_secrets_during_a_rotation() {
    let (old, both, next, new) =
        (me("a", 1, "old"), me("b", 2, "old new"), me("c", 3, "new old"), me("d", 4, "new"));
    for (client, server) in
        [(&old, &both), (&both, &old), (&both, &next), (&next, &both), (&next, &new), (&new, &next)]
    {
        let (_, headers) = request(client, server, local(5));
        assert!(server.check_request(&Method::GET, &headers, local(5), NOW).is_ok());
    }
    assert!(both.keys.replace(&[b"new".to_vec()]), "the old secret is no longer accepted");
    assert_eq!(refusal_of(&old, &both), (401, "wrong-secret"));
}

#[test]
fn without_a_secret_only_peers_on_this_host_are_accepted() {
    let (client, server) = (me("a", 1, ""), me("b", 2, ""));
    for remote in [local(5), Some("[::1]:5".parse().unwrap())] {
        let (_, headers) = request(&client, &server, remote);
        assert!(server.check_request(&Method::GET, &headers, remote, NOW).is_ok());
    }
    for remote in [None, Some("192.0.2.1:5".parse().unwrap())] {
        assert_eq!(refusal(&server, &upgrade_headers(), remote), (403, "peers-need-secret"));
    }
    let open = Me { talks_to_other_hosts: true, ..server };
    assert_eq!(refusal(&open, &upgrade_headers(), None), (401, "challenge"));
}

#[test]
fn a_node_refuses_itself_and_nodes_that_claim_its_id() {
    let server = me("b", 2, "s");

    assert_eq!(refusal_of(&server, &server), (409, "self"));
    assert_eq!(refusal_of(&me("b", 3, "s"), &server), (409, "id-taken"));
}

#[test]
fn nodes_of_different_clusters_refuse_each_other_even_with_the_same_secret() {
    let server = me("b", 2, "s");
    assert_eq!(refusal_of(&in_cluster(me("a", 1, "s"), 2, false), &server), (409, "wrong-cluster"));

    let (client, new) = (me("a", 1, "s"), in_cluster(me("c", 3, "s"), 2, true));
    assert_eq!(refusal_of(&client, &new), (503, "not-joined"));
    let (_, headers) = request(&new, &server, local(5));
    let accepted = server.check_request(&Method::GET, &headers, local(5), NOW).ok().unwrap();
    assert_eq!(accepted.comparison, Comparison::PeerJoins);
}

#[test]
fn an_invalid_upgrade_request_is_refused_with_the_reason() {
    let server = me("b", 2, "");
    assert_eq!(refusal(&server, &HeaderMap::new(), local(5)), (426, "upgrade-required"));

    let (_, good) = request(&me("a", 1, ""), &server, local(5));
    let post = server.check_request(&Method::POST, &good, local(5), NOW).err().unwrap();
    assert_eq!(post.status().as_u16(), 426);
    for (name, value, expected) in [
        (UPGRADE, "websocket", (426, "upgrade-required")),
        (UPGRADE, "reknit/2", (426, "protocol-version")),
        (HANDSHAKE, "no base64!", (400, "malformed-handshake")),
        (HANDSHAKE, "AAAA", (401, "wrong-secret")),
        (CHALLENGE, "zz", (401, "challenge")),
    ] {
        let mut headers = good.clone();
        headers.insert(name, HeaderValue::from_static(value));
        assert_eq!(refusal(&server, &headers, local(5)), expected);
    }
}

#[test]
fn a_refused_node_learns_the_reason() {
    let refused = {
        let server = me("b", 2, "");
        server.check_peer(&server.cluster.get(), &me("b", 3, "").hello(), false).unwrap_err()
    };

    let (why, reason) = read_refusal(refused.status(), &refused.headers());

    assert_eq!(why, Some(RefusalReason::IdTaken));
    assert_eq!(reason, "node id b is taken by the node at 127.0.0.1:2");
    assert_eq!(read_refusal(StatusCode::NOT_FOUND, &HeaderMap::new()).0, None);
}

#[test]
fn the_upgrade_token_names_the_wire_version() {
    assert_eq!(UPGRADE_TOKEN, format!("reknit/{PROTOCOL_VERSION}"));
}

#[tokio::test]
async fn a_node_with_tokens_but_no_secret_refuses_peers_on_its_own_host() {
    let refusal_of = |insecure_peers, secret| {
        let address = Address::new("127.0.0.1:2").unwrap();
        let settings = testbed::settings("b", &address, secret, [7; 32]);
        let settings = super::super::PeersSettings { insecure_peers, has_tokens: true, ..settings };
        let (context, _) = PeerContext::new(settings, Default::default());
        context.me.check_whereabouts(local(5).map(|remote| remote.ip())).err().map(|refused| refused.code())
    };

    assert_eq!(refusal_of(false, ""), Some("peers-need-secret"));
    assert_eq!(refusal_of(true, ""), None);
    assert_eq!(refusal_of(false, "s"), None);
}
