//! The handshake between two nodes, with one header replaced. A peer that does not know the secret must be refused,
//! and nothing that a peer sends about itself may cause a panic.

use std::net::SocketAddr;

use axum::http::{HeaderMap, HeaderValue, Method};
use reknit::internals::driver::tokio_world::authentication::{
    Challenger, ClusterKeys, Me, challenge, read_hello, upgrade_headers,
};
use reknit::internals::driver::tokio_world::{ClusterCredentials, ClusterIdentity};
use reknit::internals::model::{Address, NodeId};

pub fn run(bytes: &[u8]) {
    let (client, server) = (me("a", 1), me("b", 2));
    if let Ok(peer) = read_hello(bytes) {
        // Either result is valid.
        let _ = server.check_peer(&server.cluster.get(), &peer, false);
        let _ = client.check_peer(&client.cluster.get(), &peer, true);
    }

    let remote = Some(SocketAddr::from(([127, 0, 0, 1], 5)));
    let check = |headers: &HeaderMap| server.check_request(&Method::GET, headers, remote, 0);
    let first = check(&upgrade_headers()).err().expect("the first request has no handshake message");
    let first = first.headers();
    let challenge = challenge(&first).expect("the server sends a challenge");
    let (_, good) = client.answer_challenge(challenge, client.hello());
    assert!(check(&good).is_ok(), "a node with the secret was refused");

    let Some((place, value)) = bytes.split_first() else { return };
    let Ok(value) = HeaderValue::from_bytes(value) else { return };
    let name = good.keys().nth(usize::from(*place) % good.keys_len()).expect("it is within the length");
    let is_plain = ["connection", "upgrade"].contains(&name.as_str());
    let mut changed = good.clone();
    changed.insert(name, value);
    assert!(is_plain || changed == good || check(&changed).is_err(), "a forged {name} was accepted");
}

fn me(id: &str, port: u16) -> Me {
    Me {
        id: NodeId::new(id).expect("a letter is a node id"),
        address: Address::new(&format!("127.0.0.1:{port}")).expect("an address"),
        instance: u128::from(port),
        keys: ClusterKeys::of(&[b"secret".to_vec()]),
        cluster: ClusterIdentity::unstored(ClusterCredentials::new([1; 32], false)),
        challenger: Challenger::new([2; 32]),
        talks_to_other_hosts: true,
        needs_secret: false,
        compresses: false,
    }
}
