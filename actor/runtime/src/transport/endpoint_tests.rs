//! Dials over real sockets on this host, with look-ups whose results the tests choose.

use std::future::{pending, ready};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

use super::*;
use crate::transport::{LaneLimit, Pace, frames};

#[derive(Default)]
struct AnyFrames;

impl Dialect for AnyFrames {
    const LANES: &[LaneLimit] = &[LaneLimit { frames: 1, bytes: 1 }];

    fn is_valid(_: &Bytes) -> bool {
        true
    }
}

/// A node whose peers introduce themselves with one letter.
struct Dialler(Transport<AnyFrames>);

impl Endpoint for Dialler {
    type Dialect = AnyFrames;
    type Stream = TcpStream;

    fn transport(&self) -> &Transport<AnyFrames> {
        &self.0
    }

    async fn introduce(
        self: &Arc<Self>,
        to: &Address,
        mut stream: TcpStream,
    ) -> Result<Connection<TcpStream>, DialError> {
        let id = NodeId::new(&char::from(stream.read_u8().await?).to_string())?;
        let peer = Peer { id, address: to.clone(), instance: 0 };
        Ok(Connection { frames: frames(stream, None, 1), peer, prepare: Box::new(|_| {}) })
    }

    fn refused(&self, _: &Address, _: &'static str, _: &str) {}
}

fn name() -> Address {
    Address::new("peer.test:1").unwrap()
}

/// A node that has last met the peer `b` at this socket.
fn dialler(last: SocketAddr) -> Arc<Dialler> {
    let own = Address::new("127.0.0.1:1").unwrap();
    let (transport, _) = Transport::new(NodeId::new("a").unwrap(), own, Pace::default());
    transport
        .last_addresses
        .remember(&name(), LastAddress { peer: NodeId::new("b").unwrap(), sockets: vec![last] });
    Arc::new(Dialler(transport))
}

async fn peer(letter: u8) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let socket = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            stream.write_u8(letter).await.unwrap();
        }
    });
    socket
}

async fn closed_port() -> SocketAddr {
    TcpListener::bind("127.0.0.1:0").await.unwrap().local_addr().unwrap()
}

fn failing() -> Lookup {
    Lookup::start(ready(Err("no name server".into())))
}

fn slowly(socket: SocketAddr) -> Lookup {
    Lookup::start(async move {
        sleep(LOOKUP_PATIENCE * 2).await;
        Ok(vec![socket])
    })
}

#[tokio::test]
async fn a_peer_is_reached_at_its_last_address_while_look_ups_fail_or_hang() {
    let node = dialler(peer(b'b').await);

    for lookup in [failing(), Lookup::start(pending())] {
        assert_eq!(connect(&node, &name(), lookup).await.unwrap().peer.id.as_str(), "b");
    }
}

#[tokio::test]
async fn a_peer_that_has_moved_is_found_by_a_slow_look_up() {
    for old in [closed_port().await, peer(b'x').await] {
        let node = dialler(old);
        let new = peer(b'b').await;

        assert_eq!(connect(&node, &name(), slowly(new)).await.unwrap().peer.id.as_str(), "b");
        assert_eq!(node.0.last_addresses.get(&name()).unwrap().sockets, [new]);
    }
}

#[tokio::test]
async fn the_look_up_is_the_cause_if_the_last_address_is_dead_or_has_another_node() {
    for old in [closed_port().await, peer(b'x').await] {
        let result = connect(&dialler(old), &name(), failing()).await;

        assert!(matches!(result, Err(DialError::Unresolved(reason)) if reason.contains("no name server")));
    }
}
