//! Reknit and Redis under the same load. `redis-benchmark` sends single commands; it cannot send a transaction.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use crate::process::{Server, free_port};
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Number of commands sent at once, and the goals for `SET` and `GET`.
const PIPELINES: [(usize, [f64; 2]); 2] = [(1, [0.7, 0.6]), (16, [0.5, 0.5])];
/// Commands per measurement and pipelined command. A measurement should last some seconds, and include several flushes.
const COMMANDS: usize = 200_000;
const CONNECTIONS: usize = 64;

/// Commands that a client sends at once. `#` stands for a number that varies.
struct RedisExchange {
    name: &'static str,
    commands: &'static [&'static [&'static str]],
    /// The number of lines in all replies.
    lines: usize,
    goal: f64,
}

/// Counts a request, and gives a new window its lifetime.
const LIMITER: &str = "local count = redis.call('INCR', KEYS[1]) \
    if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end return {count, redis.call('PTTL', KEYS[1])}";

static EXCHANGES: [RedisExchange; 3] = [
    RedisExchange { name: "INCR of one key", commands: &[&["INCR", "hot"]], lines: 1, goal: 0.6 },
    RedisExchange {
        name: "MULTI of SET, INCR, EXPIRE",
        commands: &[
            &["MULTI"],
            &["SET", "last:#", "value"],
            &["INCR", "count:#"],
            &["EXPIRE", "count:#", "60"],
            &["EXEC"],
        ],
        lines: 8,
        goal: 0.5,
    },
    RedisExchange {
        name: "a rate limiter's script on one key",
        commands: &[&["EVAL", LIMITER, "1", "window", "60000"]],
        lines: 3,
        goal: 0.4,
    },
];

/// Measures both servers in turns. `benchmark` is the path of `redis-benchmark`, `redis` the port of a Redis server.
pub fn table(size: &BenchSize, folder: &Path, benchmark: &Path, redis: u16) -> Result<ResultTable> {
    let port = free_port()?;
    let node = Server::node_with(folder, "redis", free_port()?, &["--redis_port", &port.to_string()])?;
    let about = format!("64 connections; medians of {} rounds.", size.rounds);
    let columns = ["command", "at a time", "Reknit per second", "Redis per second", "ratio", "goal"];
    let mut table = ResultTable::new("Redis protocol", about, &columns);
    let mut add_row = |name: &str, pipeline: usize, goal: f64, rate: &dyn Fn(u16) -> Result<f64>| {
        let mut rates = [Vec::new(), Vec::new()];
        for _ in 0..size.rounds {
            for (port, rates) in [port, redis].into_iter().zip(&mut rates) {
                rates.push(rate(port)?);
            }
        }
        let [own, other] = rates.map(|mut rates| {
            rates.sort_by(f64::total_cmp);
            rates[rates.len() / 2]
        });
        table.row(vec![
            Cell::text(name),
            Cell::Figure(pipeline as f64, 0),
            Cell::Figure(own, 0),
            Cell::Figure(other, 0),
            Cell::Figure(own / other, 2),
            Cell::text(format!("≥ {goal}")),
        ]);
        anyhow::Ok(())
    };
    for (pipeline, goals) in PIPELINES {
        for (command, goal) in ["SET", "GET"].into_iter().zip(goals) {
            add_row(command, pipeline, goal, &|port| rate(benchmark, port, command, pipeline, COMMANDS))?;
        }
    }
    for exchange in &EXCHANGES {
        add_row(exchange.name, 1, exchange.goal, &|port| exchange.rate(port, size.time))?;
    }
    drop(node);
    Ok(table)
}

/// Sends each kind of exchange for this time, and discards the rates.
pub fn exchange_all(port: u16, time: Duration) -> Result<()> {
    EXCHANGES.iter().try_for_each(|exchange| exchange.rate(port, time).map(drop))
}

/// Commands per second. `count` is their number without pipelining.
pub fn rate(benchmark: &Path, port: u16, command: &str, pipeline: usize, count: usize) -> Result<f64> {
    let (port, pipeline, count) =
        (port.to_string(), pipeline.to_string(), (count * pipeline.min(4)).to_string());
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

impl RedisExchange {
    /// Exchanges per second.
    fn rate(&'static self, port: u16, time: Duration) -> Result<f64> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let began = Instant::now();
        let counts = runtime.block_on(async {
            let clients = (0..CONNECTIONS).map(|client| self.repeat(port, client, began + time));
            clients.collect::<JoinSet<_>>().join_all().await
        });
        Ok(counts.into_iter().sum::<Result<usize>>()? as f64 / began.elapsed().as_secs_f64())
    }

    /// Returns the number of exchanges of one client.
    async fn repeat(&self, port: u16, client: usize, until: Instant) -> Result<usize> {
        let requests: Vec<String> =
            (0..1000).map(|number| self.request(number * CONNECTIONS + client)).collect();
        let mut stream = BufReader::new(TcpStream::connect(("127.0.0.1", port)).await?);
        let (mut count, mut line) = (0, String::new());
        while Instant::now() < until {
            stream.write_all(requests[count % requests.len()].as_bytes()).await?;
            for _ in 0..self.lines {
                line.clear();
                ensure!(
                    stream.read_line(&mut line).await? > 0 && !line.starts_with('-'),
                    "{}: {line}",
                    self.name
                );
            }
            count += 1;
        }
        Ok(count)
    }

    fn request(&self, number: usize) -> String {
        let word = |word: &&str| {
            let word = word.replace('#', &number.to_string());
            format!("${}\r\n{word}\r\n", word.len())
        };
        let command =
            |words: &&[&str]| format!("*{}\r\n{}", words.len(), words.iter().map(word).collect::<String>());
        self.commands.iter().map(command).collect()
    }
}
