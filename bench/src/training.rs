//! The load under which `deploy/build` records a profile for the compiler.
//!
//! The compiler optimizes code that never runs here for size. So the load should include everything that has to be fast.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::load::{self, Load, LoadOperation, Protocol, Until};
use crate::process::{self, HttpConnection, Server, free_port};
use crate::size::BenchSize;
use crate::{bulk, partitions, redis, rejoin};

const KEYS: u64 = 150_000;
/// Duration of each load with random keys.
const TIME: Duration = Duration::from_secs(2);
/// Number of requests of each less frequent kind.
const OTHER_REQUESTS: u64 = 2_000;

/// Uses one node, a cluster, a rejoin and partitions, for about two minutes.
pub fn run() -> Result<()> {
    let (folder, redis_port) = (tempfile::tempdir_in(".")?, free_port()?);
    let options = ["--redis_port", &redis_port.to_string()];
    let node = Server::node_with(folder.path(), "one", free_port()?, &options)?;
    bulk::load(node.port, 0..2 * KEYS)?;
    write_and_read(Protocol::Rest, node.port)?;
    write_and_read(Protocol::Redis, redis_port)?;
    redis::exchange_all(redis_port, TIME)?;
    other_requests(node.port)?;
    drop(node);

    let nodes = process::cluster(folder.path(), 3)?;
    write_and_read(Protocol::Rest, nodes[0].port)?;
    other_requests(nodes[0].port)?;
    drop(nodes);

    rejoin::table(&[KEYS as usize / 3])?;
    partitions::run(&BenchSize::quick(), &["moves", "throughput", "forwarding", "single"]).map(drop)
}

fn write_and_read(protocol: Protocol, port: u16) -> Result<()> {
    let fill =
        Load { operation: LoadOperation::Put, connections: 100, keys: KEYS, until: Until::AllKeys, seed: 0 };
    load::run(protocol, &[port], &fill)?;
    for operation in [LoadOperation::Put, LoadOperation::Get] {
        for connections in [2, 50] {
            load::run(
                protocol,
                &[port],
                &Load { operation, connections, until: Until::After(TIME), ..fill },
            )?;
        }
    }
    Ok(())
}

fn other_requests(port: u16) -> Result<()> {
    let mut connection = HttpConnection::open(port)?;
    for key in (0..OTHER_REQUESTS).map(load::key) {
        for (method, path, body) in [
            ("PUT", format!("/kv/{key}?ack=majority&ttl=1h"), "value"),
            ("GET", format!("/kv/{key}?read=majority"), ""),
            ("GET", format!("/v1/kv/{key}"), ""),
            ("GET", format!("/kv?prefix={}", &key[..8]), ""),
            ("DELETE", format!("/kv/{key}"), ""),
        ] {
            let (status, _) = connection.request(method, &path, body.as_bytes())?;
            ensure!(status < 300, "{method} {path} was answered with {status}");
        }
    }
    Ok(())
}
