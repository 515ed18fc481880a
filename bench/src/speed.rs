//! Throughput of durable writes and reads over the network, for several servers. Every round measures each server
//! under each load. The tables show the medians of the rounds.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::bare;
use crate::load::{self, Load, LoadOperation, LoadResult, Protocol, Until};
use crate::process::{self, Server, beside, free_port, installed};
use crate::redis;
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Number of keys for reads; they are written first.
pub const READ_KEYS: u64 = 10_000;
/// Number of keys for writes.
pub const WRITE_KEYS: u64 = 100_000;
const CONNECTIONS: [usize; 3] = [1, 16, 64];

/// A server or cluster to measure.
struct Subject {
    name: &'static str,
    protocol: Protocol,
    servers: Vec<Server>,
    operations: &'static [LoadOperation],
}

/// Results of one load on one subject, for each round.
struct Measured {
    name: &'static str,
    operation: LoadOperation,
    connections: usize,
    rounds: Vec<RoundFigures>,
}

#[derive(Clone, Copy)]
struct RoundFigures {
    rate: f64,
    p50: f64,
    p99: f64,
    p999: f64,
    /// CPU time of all its processes per operation, in microseconds.
    cpu: f64,
}

/// Measures and returns tables with ratios, with figures, and of the Redis protocol.
pub fn run(size: &BenchSize) -> Result<Vec<ResultTable>> {
    let folder = tempfile::tempdir_in(".")?;
    let subjects = subjects(folder.path())?;
    for subject in &subjects {
        if subject.operations.contains(&LoadOperation::Put) {
            let fill = Load {
                operation: LoadOperation::Put,
                connections: 64,
                keys: READ_KEYS,
                until: Until::AllKeys,
                seed: 0,
            };
            load::run(subject.protocol, &subject.ports(), &fill)?;
        }
    }
    let mut all = Vec::new();
    for round in 0..size.rounds {
        eprintln!("throughput, round {} of {}", round + 1, size.rounds);
        for operation in [LoadOperation::Put, LoadOperation::Get] {
            for connections in CONNECTIONS {
                for subject in subjects.iter().filter(|subject| subject.operations.contains(&operation)) {
                    let measured = subject.measure(operation, connections, size.time, round as u64)?;
                    note(&mut all, subject.name, operation, connections, measured);
                }
                if operation == LoadOperation::Put {
                    let raw = bare::group_commit(&fresh(folder.path())?, connections, WRITE_KEYS, size.time)?;
                    note(&mut all, RAW, operation, connections, RoundFigures::of(&raw, Duration::ZERO));
                }
            }
        }
    }
    let mut tables = vec![ratios(&all), figures(&all, size)];
    let redis = subjects.iter().find(|subject| subject.name == REDIS);
    if let (Some(redis), Some(benchmark)) = (redis, installed("redis-benchmark")) {
        tables.push(redis::table(size, &fresh(folder.path())?, &benchmark, redis.servers[0].port)?);
    }
    Ok(tables)
}

const ONE: &str = "reknit, 1 node";
const THREE: &str = "reknit, 3 nodes";
const MAJORITY: &str = "reknit, 3 nodes, ack=majority";
const CONSTANT: &str = "axum, a constant";
const REDB: &str = "axum + redb, group commit";
const RAW: &str = "redb, group commit, no network";
const ETCD: &str = "etcd, 1 node";
const ETCD_THREE: &str = "etcd, 3 nodes";
const REDIS: &str = "redis, appendfsync always";

fn subjects(folder: &Path) -> Result<Vec<Subject>> {
    const BOTH: &[LoadOperation] = &[LoadOperation::Put, LoadOperation::Get];
    let rest = |name, servers, operations| Subject { name, protocol: Protocol::Rest, servers, operations };
    let one = Server::node(&fresh(folder)?, "one", free_port()?, &[])?;
    let three = process::cluster(&fresh(folder)?, 3)?;
    let majority = process::cluster(&fresh(folder)?, 3)?;
    let constant = bare(&["constant".into(), String::new()], folder)?;
    let redb = bare(&["redb".into(), fresh(folder)?.display().to_string()], folder)?;
    let mut subjects = vec![
        rest(ONE, vec![one], BOTH),
        rest(THREE, three, BOTH),
        Subject { protocol: Protocol::RestMajority, ..rest(MAJORITY, majority, &[LoadOperation::Put]) },
        rest(CONSTANT, vec![constant], &[LoadOperation::Get]),
        rest(REDB, vec![redb], BOTH),
    ];
    match installed("etcd") {
        Some(program) => {
            for (name, count) in [(ETCD, 1), (ETCD_THREE, 3)] {
                let servers = etcd(&program, &fresh(folder)?, count)?;
                subjects.push(Subject { name, protocol: Protocol::Etcd, servers, operations: BOTH });
            }
        }
        None => eprintln!("etcd is not installed; skipping"),
    }
    match installed("redis-server") {
        Some(program) => {
            let servers = vec![redis(&program, &fresh(folder)?)?];
            subjects.push(Subject { name: REDIS, protocol: Protocol::Redis, servers, operations: BOTH });
        }
        None => eprintln!("redis-server is not installed; skipping"),
    }
    Ok(subjects)
}

/// Creates a new folder in this one.
pub fn fresh(folder: &Path) -> Result<std::path::PathBuf> {
    Ok(tempfile::tempdir_in(folder)?.keep())
}

fn bare(arguments: &[String], folder: &Path) -> Result<Server> {
    let port = free_port()?;
    let mut command = Command::new(beside("bench")?);
    command.arg("serve").arg(port.to_string()).args(arguments);
    let server = Server::start(&mut command, &folder.join(format!("{}.log", arguments[0])), port)?;
    server.wait_for("/livez")?;
    Ok(server)
}

pub fn etcd(program: &Path, folder: &Path, count: usize) -> Result<Vec<Server>> {
    let ports = (0..2 * count).map(|_| free_port()).collect::<Result<Vec<u16>>>()?;
    let peer = |at: usize| format!("http://127.0.0.1:{}", ports[count + at]);
    let all: Vec<String> = (0..count).map(|at| format!("n{at}={}", peer(at))).collect();
    let mut servers = Vec::new();
    for (at, port) in ports.iter().enumerate().take(count) {
        let client = format!("http://127.0.0.1:{port}");
        let mut command = Command::new(program);
        command.args([
            "--name",
            &format!("n{at}"),
            "--data-dir",
            &folder.join(format!("n{at}")).display().to_string(),
        ]);
        command.args(["--listen-client-urls", &client, "--advertise-client-urls", &client]);
        command.args(["--listen-peer-urls", &peer(at), "--initial-advertise-peer-urls", &peer(at)]);
        command.args(["--initial-cluster", &all.join(","), "--log-level", "error"]);
        servers.push(Server::start(&mut command, &folder.join(format!("n{at}.log")), *port)?);
    }
    for server in &servers {
        server.wait_for("/health")?;
    }
    Ok(servers)
}

pub fn redis(program: &Path, folder: &Path) -> Result<Server> {
    let port = free_port()?;
    let mut command = Command::new(program);
    command.args(["--port", &port.to_string(), "--dir", &folder.display().to_string(), "--save", ""]);
    command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    let server = Server::start(&mut command, &folder.join("log"), port)?;
    process::wait("redis listens", || Ok(std::net::TcpStream::connect(("127.0.0.1", port)).is_ok()))?;
    Ok(server)
}

impl Subject {
    fn ports(&self) -> Vec<u16> {
        self.servers.iter().map(|server| server.port).collect()
    }

    fn cpu(&self) -> Result<Duration> {
        self.servers.iter().map(Server::cpu).sum()
    }

    fn measure(
        &self,
        operation: LoadOperation,
        connections: usize,
        time: Duration,
        seed: u64,
    ) -> Result<RoundFigures> {
        let keys = if operation == LoadOperation::Put { WRITE_KEYS } else { READ_KEYS };
        let before = self.cpu()?;
        let load = Load { operation, connections, keys, until: Until::After(time), seed: seed << 8 };
        let outcome = load::run(self.protocol, &self.ports(), &load)?;
        Ok(RoundFigures::of(&outcome, self.cpu()?.saturating_sub(before)))
    }
}

impl RoundFigures {
    fn of(outcome: &LoadResult, cpu: Duration) -> RoundFigures {
        RoundFigures {
            rate: outcome.rate(),
            p50: outcome.times.value_at_quantile(0.5) as f64,
            p99: outcome.times.value_at_quantile(0.99) as f64,
            p999: outcome.times.value_at_quantile(0.999) as f64,
            cpu: cpu.as_secs_f64() * 1e6 / outcome.operations.max(1) as f64,
        }
    }
}

impl Measured {
    fn median(&self, figure: impl Fn(&RoundFigures) -> f64) -> f64 {
        let mut figures: Vec<f64> = self.rounds.iter().map(figure).collect();
        figures.sort_by(f64::total_cmp);
        figures[figures.len() / 2]
    }
}

fn note(
    all: &mut Vec<Measured>,
    name: &'static str,
    operation: LoadOperation,
    connections: usize,
    round: RoundFigures,
) {
    let same = |one: &&mut Measured| {
        one.name == name && one.operation == operation && one.connections == connections
    };
    match all.iter_mut().find(same) {
        Some(one) => one.rounds.push(round),
        None => all.push(Measured { name, operation, connections, rounds: vec![round] }),
    }
}

/// Instead of a goal.
const NONE: f64 = 0.0;

/// Throughput of Reknit relative to the other servers, with the goals for each number of connections.
fn ratios(all: &[Measured]) -> ResultTable {
    let mut table = ResultTable::new(
        "Relative throughput",
        "Operations per second of Reknit, divided by those of the other server in the same run.",
        &["operation", "connections", "compared with", "ratio", "goal"],
    );
    let of = |name: &str, operation, connections| {
        let same = |one: &&Measured| {
            one.name == name && one.operation == operation && one.connections == connections
        };
        all.iter().find(same).map(|one| one.median(|round| round.rate))
    };
    let mut line = |ours: &'static str, operation: LoadOperation, theirs: &'static str, goals: [f64; 3]| {
        for (connections, goal) in CONNECTIONS.into_iter().zip(goals) {
            let (Some(own), Some(other)) =
                (of(ours, operation, connections), of(theirs, operation, connections))
            else {
                continue;
            };
            table.row(vec![
                Cell::text(format!("{operation:?} {ours}")),
                Cell::Figure(connections as f64, 0),
                Cell::text(theirs),
                Cell::Figure(own / other, 2),
                if goal == NONE { Cell::None("") } else { Cell::text(format!("≥ {goal}")) },
            ]);
        }
    };
    let put = LoadOperation::Put;
    line(ONE, put, RAW, [NONE, NONE, 1.2]);
    line(ONE, put, REDB, [NONE; 3]);
    line(ONE, put, ETCD, [2.0, NONE, 4.0]);
    line(THREE, put, ETCD_THREE, [NONE, NONE, 3.0]);
    line(MAJORITY, put, ETCD_THREE, [NONE, NONE, 2.5]);
    line(ONE, put, REDIS, [NONE, NONE, 0.6]);
    let get = LoadOperation::Get;
    line(ONE, get, CONSTANT, [NONE, NONE, 0.7]);
    line(ONE, get, REDB, [NONE; 3]);
    line(ONE, get, ETCD, [1.0; 3]);
    line(THREE, get, ETCD_THREE, [NONE; 3]);
    line(ONE, get, REDIS, [NONE; 3]);
    table
}

fn figures(all: &[Measured], size: &BenchSize) -> ResultTable {
    let about = format!(
        "Values of {} bytes, keys of 32 bytes; medians of {} rounds of {:?}. CPU time of the server per operation.",
        load::VALUE_BYTES,
        size.rounds,
        size.time
    );
    let columns =
        ["server", "operation", "connections", "per second", "p50 µs", "p99 µs", "p99.9 µs", "CPU µs"];
    let mut table = ResultTable::new("Throughput and response times", about, &columns);
    let mut sorted: Vec<&Measured> = all.iter().collect();
    sorted.sort_by_key(|one| (one.operation == LoadOperation::Get, one.connections));
    for one in sorted {
        table.row(vec![
            Cell::text(one.name),
            Cell::text(format!("{:?}", one.operation).to_uppercase()),
            Cell::Figure(one.connections as f64, 0),
            Cell::Figure(one.median(|round| round.rate), 0),
            Cell::Figure(one.median(|round| round.p50), 0),
            Cell::Figure(one.median(|round| round.p99), 0),
            Cell::Figure(one.median(|round| round.p999), 0),
            if one.name == RAW { Cell::None("-") } else { Cell::Figure(one.median(|round| round.cpu), 1) },
        ]);
    }
    table
}
