//! Throughput of writes that need an absent key, each on a key of its own. The servers take turns in every round.

use std::path::Path;

use anyhow::Result;

use crate::load::{self, Load, LoadOperation, Protocol, Until};
use crate::process::{self, Server, free_port, installed};
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;
use crate::speed;

const CONNECTIONS: [usize; 2] = [1, 64];

/// The ports to which the clients connect.
struct Subject {
    name: &'static str,
    protocol: Protocol,
    ports: Vec<u16>,
}

/// Starts three nodes, and returns them with their Redis ports. The first one has the lowest id, so it is the keeper.
fn cluster(folder: &Path, options: &[&str]) -> Result<(Vec<Server>, Vec<u16>)> {
    let (mut nodes, mut redis) = (Vec::new(), Vec::new());
    let ports = [free_port()?, free_port()?, free_port()?];
    let seed = format!("127.0.0.1:{}", ports[0]);
    for (name, port) in ["a", "b", "c"].into_iter().zip(ports) {
        let redis_port = free_port()?;
        let own = ["--seed_nodes", &seed, "--redis_port", &redis_port.to_string()];
        nodes.push(Server::node_with(folder, name, port, &[&own, options].concat())?);
        redis.push(redis_port);
    }
    for port in ports {
        let write = || process::HttpConnection::open(port)?.request("PUT", "/kv/ready?ack=3", b"1");
        process::wait("all nodes confirm a write", || Ok(write()?.0 == 200))?;
    }
    // The nodes join the quorum one after the other.
    std::thread::sleep(std::time::Duration::from_secs(5));
    Ok((nodes, redis))
}

pub fn run(size: &BenchSize) -> Result<ResultTable> {
    let folder = tempfile::tempdir_in(".")?;
    let fresh = || speed::fresh(folder.path());
    let (plain, redis) = cluster(&fresh()?, &[])?;
    let (guarded, guarded_redis) = cluster(&fresh()?, &["--majority_prefixes", "bench/"])?;
    let subject = |name, protocol, ports: &[u16]| Subject { name, protocol, ports: ports.to_vec() };
    let http = Vec::from_iter(plain.iter().map(|node| node.port));
    let mut subjects = vec![
        subject("SET NX at the keeper", Protocol::Redis, &redis[..1]),
        subject("SET NX at another node", Protocol::Redis, &redis[1..2]),
        subject("SET NX under majority_prefixes, at the keeper", Protocol::Redis, &guarded_redis[..1]),
        subject("If-None-Match with ack=majority, at the keeper", Protocol::RestMajority, &http[..1]),
        subject("If-None-Match with ack=majority, at all nodes", Protocol::RestMajority, &http),
    ];
    let mut running = vec![plain, guarded];
    if let Some(program) = installed("redis-server") {
        let server = speed::redis(&program, &fresh()?)?;
        subjects.push(subject("redis, appendfsync always", Protocol::Redis, &[server.port]));
        running.push(vec![server]);
    }
    if let Some(program) = installed("etcd") {
        let servers = speed::etcd(&program, &fresh()?, 3)?;
        let ports = Vec::from_iter(servers.iter().map(|server| server.port));
        subjects.push(subject("etcd, 3 nodes, transactions at all nodes", Protocol::Etcd, &ports));
        running.push(servers);
    }
    table(size, &subjects)
}

fn table(size: &BenchSize, subjects: &[Subject]) -> Result<ResultTable> {
    let mut rates = vec![CONNECTIONS.map(|_| Vec::new()); subjects.len()];
    // Each load has a seed of its own, and so its own keys.
    let mut seed = 0;
    for round in 0..size.rounds {
        eprintln!("conditions, round {} of {}", round + 1, size.rounds);
        for (subject, rates) in subjects.iter().zip(&mut rates) {
            for (connections, rates) in CONNECTIONS.into_iter().zip(rates) {
                seed += 1 << 8;
                let (operation, until) = (LoadOperation::Create, Until::After(size.time));
                let load = Load { operation, connections, keys: u64::MAX, until, seed };
                rates.push(load::run(subject.protocol, &subject.ports, &load)?.rate());
            }
        }
    }
    let about =
        "Writes per second that create a key if it is absent; medians of the rounds. Reknit has three nodes.";
    let mut table = ResultTable::new("Conditions", about, &["server", "1 connection", "64 connections"]);
    for (subject, rates) in subjects.iter().zip(rates) {
        let medians = rates.map(|mut rates| {
            rates.sort_by(f64::total_cmp);
            Cell::Figure(rates[rates.len() / 2], 0)
        });
        table.row([Cell::text(subject.name)].into_iter().chain(medians).collect());
    }
    Ok(table)
}
