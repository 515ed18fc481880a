//! This release beside an earlier one, under the loads of the part `speed`. The speed of a shared machine changes within
//! seconds, so each round measures both programs right after each other, and gives one ratio.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};

use crate::load::{self, Load, LoadOperation, Protocol, Until};
use crate::process::{Server, beside, free_port, installed};
use crate::redis;
use crate::report::{Cell, ResultTable};
use crate::speed::{READ_KEYS, WRITE_KEYS};

/// Number of rounds. Half of them begin with each program.
const ROUNDS: u64 = 20;
/// Duration of a load over HTTP.
const TIME: Duration = Duration::from_millis(400);
/// Number of Redis commands in a load without pipelining.
const COMMANDS: usize = 25_000;

/// A node, and its port for Redis clients.
struct Contender {
    server: Server,
    redis: u16,
    /// A cluster of the same program.
    replicas: [Server; 3],
}

/// Measures and returns the table. `earlier` is the path of the other program `reknit`.
pub fn run(earlier: &Path) -> Result<ResultTable> {
    let folder = tempfile::tempdir_in(".")?;
    let earlier = earlier.canonicalize().with_context(|| format!("cannot find {}", earlier.display()))?;
    let nodes =
        [start(&beside("reknit")?, folder.path(), "own")?, start(&earlier, folder.path(), "earlier")?];
    let about = format!("Throughput of this program ÷ that of the other one; quartiles of {ROUNDS} rounds.");
    let mut table = ResultTable::new("Beside another release", about, &["load", "lower", "median", "upper"]);
    let mut add_row = |name: String, rate: &dyn Fn(&Contender, u64) -> Result<f64>| {
        eprintln!("{name}");
        let ratio = |round: u64| {
            let (first, mut rates) = (round as usize % 2, [0.0; 2]);
            for at in [first, 1 - first] {
                rates[at] = rate(&nodes[at], round)?;
            }
            Ok(rates[0] / rates[1])
        };
        let mut ratios = (0..ROUNDS).map(ratio).collect::<Result<Vec<f64>>>()?;
        ratios.sort_by(f64::total_cmp);
        let quartile = |number: usize| {
            let at = ratios.len() * number / 4;
            Cell::Figure(f64::midpoint(ratios[at - 1], ratios[at]), 2)
        };
        table.row(vec![Cell::text(name), quartile(1), quartile(2), quartile(3)]);
        anyhow::Ok(())
    };
    for (operation, keys) in [(LoadOperation::Get, READ_KEYS), (LoadOperation::Put, WRITE_KEYS)] {
        for connections in [1, 64] {
            let name = format!("HTTP {}, {connections} at once", format!("{operation:?}").to_uppercase());
            add_row(name, &|node, round| {
                let load = Load { operation, connections, keys, until: Until::After(TIME), seed: round << 8 };
                Ok(load::run(Protocol::Rest, &[node.server.port], &load)?.rate())
            })?;
        }
    }
    add_row("HTTP PUT, 64 at once, 3 nodes".into(), &|node, round| {
        let (operation, until) = (LoadOperation::Put, Until::After(TIME));
        let load = Load { operation, connections: 64, keys: WRITE_KEYS, until, seed: round << 8 };
        Ok(load::run(Protocol::Rest, &node.replicas.each_ref().map(|replica| replica.port), &load)?.rate())
    })?;
    let Some(benchmark) = installed("redis-benchmark") else {
        eprintln!("redis-benchmark is not installed; skipping");
        return Ok(table);
    };
    for (command, pipeline) in [("SET", 1), ("SET", 16), ("GET", 1), ("GET", 16)] {
        add_row(format!("Redis {command}, {pipeline} at a time"), &|node, _| {
            redis::rate(&benchmark, node.redis, command, pipeline, COMMANDS)
        })?;
    }
    Ok(table)
}

fn start(program: &Path, folder: &Path, name: &str) -> Result<Contender> {
    let redis = free_port()?;
    let server =
        Server::of_program(program, folder, name, free_port()?, &["--redis_port", &redis.to_string()])?;
    let (operation, until) = (LoadOperation::Put, Until::AllKeys);
    load::run(
        Protocol::Rest,
        &[server.port],
        &Load { operation, connections: 64, keys: READ_KEYS, until, seed: 0 },
    )?;
    let first = Server::of_program(program, folder, &format!("{name}-a"), free_port()?, &[])?;
    let seeds = ["--seed-nodes", &format!("127.0.0.1:{}", first.port)];
    let join = |id| Server::of_program(program, folder, &format!("{name}-{id}"), free_port()?, &seeds);
    Ok(Contender { server, redis, replicas: [first, join('b')?, join('c')?] })
}
