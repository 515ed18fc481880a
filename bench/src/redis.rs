//! Reknit and Redis under the same load of `redis-benchmark`.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use crate::process::{Server, free_port};
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Number of commands sent at once, and the goals for `SET` and `GET`.
const PIPELINES: [(usize, [f64; 2]); 2] = [(1, [0.7, 0.6]), (16, [0.5, 0.5])];
/// Commands per measurement and pipelined command. A measurement should last some seconds, and include several flushes.
const COMMANDS: usize = 200_000;

/// Measures both servers in turns. `benchmark` is the path of `redis-benchmark`, `redis` the port of a Redis server.
pub fn table(size: &BenchSize, folder: &Path, benchmark: &Path, redis: u16) -> Result<ResultTable> {
    let port = free_port()?;
    let node = Server::node_with(folder, "redis", free_port()?, &["--redis_port", &port.to_string()])?;
    let about = format!("redis-benchmark with 64 connections; medians of {} rounds.", size.rounds);
    let columns = ["command", "at a time", "Reknit per second", "Redis per second", "ratio", "goal"];
    let mut table = ResultTable::new("Redis protocol", about, &columns);
    for (pipeline, goals) in PIPELINES {
        for (command, goal) in ["SET", "GET"].into_iter().zip(goals) {
            let mut rates = [Vec::new(), Vec::new()];
            for _ in 0..size.rounds {
                for (port, rates) in [port, redis].into_iter().zip(&mut rates) {
                    rates.push(rate(benchmark, port, command, pipeline)?);
                }
            }
            let [own, other] = rates.map(|mut rates| {
                rates.sort_by(f64::total_cmp);
                rates[rates.len() / 2]
            });
            table.row(vec![
                Cell::text(command),
                Cell::Figure(pipeline as f64, 0),
                Cell::Figure(own, 0),
                Cell::Figure(other, 0),
                Cell::Figure(own / other, 2),
                Cell::text(format!("≥ {goal}")),
            ]);
        }
    }
    drop(node);
    Ok(table)
}

/// Commands per second.
fn rate(benchmark: &Path, port: u16, command: &str, pipeline: usize) -> Result<f64> {
    let (port, pipeline, count) =
        (port.to_string(), pipeline.to_string(), (COMMANDS * pipeline.min(4)).to_string());
    let options = ["-c", "64", "-d", "200", "-r", "100000", "--csv"];
    let run = Command::new(benchmark)
        .args(options)
        .args(["-p", &port, "-t", command, "-P", &pipeline, "-n", &count])
        .output()?;
    let text = String::from_utf8(run.stdout)?;
    // The last line is, for example, `"SET","45454.55","1.2"`.
    let rate = text.lines().last().and_then(|line| line.split(',').nth(1)).context("a line of results")?;
    Ok(rate.trim_matches('"').parse()?)
}
