//! One node with partitions beside one without.

use anyhow::Result;

use super::cluster::PARTITIONS;
use super::{CONNECTIONS, THROUGHPUT_KEYS, each_key};
use crate::load::{self, Load, LoadOperation, Protocol, Until};
use crate::process::{Server, free_port, installed};
use crate::redis;
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Number of commands that a pipeline sends at once.
const PIPELINE: usize = 16;
/// Number of commands of a measurement without pipelining.
const COMMANDS: usize = 100_000;

/// A node and its port for Redis clients.
struct SingleNode {
    server: Server,
    redis_port: u16,
}

/// Measures both nodes in turns.
pub fn table(size: &BenchSize) -> Result<ResultTable> {
    let folder = tempfile::tempdir_in(".")?;
    let start = |name: &str, rules: &[&str]| {
        let redis_port = free_port()?;
        let redis = format!("--redis_port={redis_port}");
        let server = Server::node_with(folder.path(), name, free_port()?, &[rules, &[&redis]].concat())?;
        server.wait_for("/readyz")?;
        load::run(Protocol::Rest, &[server.port], &each_key(LoadOperation::Put, THROUGHPUT_KEYS))?;
        anyhow::Ok(SingleNode { server, redis_port })
    };
    let nodes = [start("plain", &[])?, start("placed", &[&format!("--placement=={PARTITIONS}")])?];
    let mut table = ResultTable::new(
        "One node with and without partitions",
        format!("{PARTITIONS} partitions; medians of {} rounds.", size.rounds),
        &["request", "without, per second", "with, per second", "ratio", "aim"],
    );
    for (name, operation, aim) in [("GET", LoadOperation::Get, 0.9), ("PUT", LoadOperation::Put, 0.85)] {
        let load = Load {
            until: Until::After(size.time),
            connections: CONNECTIONS,
            ..each_key(operation, THROUGHPUT_KEYS)
        };
        let rate = |node: &SingleNode| Ok(load::run(Protocol::Rest, &[node.server.port], &load)?.rate());
        table.row(row(name, medians(size, &nodes, rate)?, aim));
    }
    if let Some(benchmark) = installed("redis-benchmark") {
        for node in &nodes {
            redis::rate(&benchmark, node.redis_port, "SET", 1, COMMANDS)?;
        }
        let rate = |node: &SingleNode| redis::rate(&benchmark, node.redis_port, "GET", PIPELINE, COMMANDS);
        table.row(row("pipelined GET of Redis", medians(size, &nodes, rate)?, 0.8));
    }
    Ok(table)
}

fn medians(
    size: &BenchSize,
    nodes: &[SingleNode; 2],
    rate: impl Fn(&SingleNode) -> Result<f64>,
) -> Result<[f64; 2]> {
    let mut rates = [Vec::new(), Vec::new()];
    for _ in 0..size.rounds {
        for (node, rates) in nodes.iter().zip(&mut rates) {
            rates.push(rate(node)?);
        }
    }
    Ok(rates.map(|mut rates| {
        rates.sort_by(f64::total_cmp);
        rates[rates.len() / 2]
    }))
}

fn row(name: &str, [without, with]: [f64; 2], aim: f64) -> Vec<Cell> {
    let figures = [Cell::Figure(without, 0), Cell::Figure(with, 0), Cell::Figure(with / without, 2)];
    [vec![Cell::text(name)], figures.into(), vec![Cell::text(format!("≥ {aim}"))]].concat()
}
