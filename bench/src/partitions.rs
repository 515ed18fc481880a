//! Placement rules with real processes: moves under load, throughput, the cost of forwarding, and the cost of an idle cluster.

mod client;
mod cluster;
mod idle;
mod single;

use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};

use crate::load::{self, Load, LoadOperation, Protocol, Until, VALUE_BYTES};
use crate::process::HttpConnection;
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;
use client::CheckingClient;
use cluster::{Holdings, PARTITIONS, PlacedCluster, REPLICAS};

const CONNECTIONS: usize = 48;
/// Number of connections that write or read all keys.
const BULK_CONNECTIONS: usize = 384;
/// Number of keys in the measurements of throughput.
const THROUGHPUT_KEYS: u64 = 10_000;

/// A change of the members.
type MemberChange = fn(&mut PlacedCluster) -> Result<()>;

/// The names of the tables.
pub const TABLES: [&str; 5] = ["moves", "throughput", "forwarding", "single", "idle"];

/// The tables with these names. Fails if a key is lost, or if a client notices that nodes join or leave.
pub fn run(size: &BenchSize, names: &[&str]) -> Result<Vec<ResultTable>> {
    let table = |name: &&str| match *name {
        "moves" => moves(size.placed_keys),
        "throughput" => throughput(size),
        "forwarding" => forwarding(size),
        "single" => single::table(size),
        _ => idle::table(size),
    };
    names.iter().map(table).collect()
}

fn moves(keys: u64) -> Result<ResultTable> {
    eprintln!("three nodes take {keys} keys");
    let mut cluster = PlacedCluster::start(3, true)?;
    let rate = load::run(Protocol::Rest, &cluster.ports(), &each_key(LoadOperation::Put, keys))?.rate();
    let about = format!(
        "Three nodes took {keys} keys at {rate:.0} keys/s, in {PARTITIONS} partitions of {REPLICAS} replicas. A client reads and \
         writes during each change.\nThe least to move is the keys and values of the nodes that join or go. All messages between \
         nodes count as received."
    );
    let columns = [
        "change",
        "s",
        "partitions per node",
        "fullest / mean",
        "replicas moved",
        "least",
        "MB received",
        "least MB",
        "ratio (aim ≤ 1.3)",
        "requests",
        "failed",
        "slowest ms",
    ];
    let mut table = ResultTable::new("Moves of partitions", about, &columns);
    let mut client = CheckingClient::new(cluster.ports()[0], keys);
    let changes: [(&str, MemberChange, bool); 3] = [
        ("3 → 6: three join", |cluster| cluster.grow(3), true),
        ("6 → 5: one leaves", |cluster| cluster.leave("n1"), true),
        // Writes that are on their way to a node fail when it dies.
        ("5 → 4: one is killed and removed", |cluster| cluster.kill_and_remove("n2"), false),
    ];
    let mut failed = 0;
    for (name, change, is_planned) in changes {
        eprintln!("{name}");
        let (cells, noticed) = client.during(|| measure_move(&mut cluster, keys, change))?;
        failed += if is_planned { noticed.failed } else { 0 };
        table.row([vec![Cell::text(name)], cells, noticed.cells()].concat());
    }
    eprintln!("reading all keys");
    client.check_writes()?;
    load::run(Protocol::Rest, &cluster.ports(), &each_key(LoadOperation::Get, keys))?;
    if failed > 0 {
        table.print();
        bail!("no key is lost, but {failed} requests failed while nodes joined or left");
    }
    Ok(table)
}

fn each_key(operation: LoadOperation, keys: u64) -> Load {
    Load { operation, connections: BULK_CONNECTIONS, keys, until: Until::AllKeys, seed: 1 }
}

fn measure_move(cluster: &mut PlacedCluster, keys: u64, change: MemberChange) -> Result<Vec<Cell>> {
    let (before, counted) = (cluster.settle(keys)?, cluster.received()?);
    let began = Instant::now();
    change(cluster)?;
    let after = cluster.settle(keys)?;
    let mut cells = vec![Cell::Figure(began.elapsed().as_secs_f64(), 1)];
    let received =
        cluster.received()?.into_iter().map(|(name, bytes)| bytes - counted.get(&name).unwrap_or(&0));
    let least = [only_in(&before, &after), only_in(&after, &before)].concat();
    let least_bytes = least.iter().sum::<u64>() * (load::key(0).len() + VALUE_BYTES) as u64;
    cells.extend(balance(&after));
    cells.extend([new_replicas(&before, &after), least.len()].map(|count| Cell::Figure(count as f64, 0)));
    let received: u64 = received.sum();
    cells.extend([received, least_bytes].map(|bytes| Cell::Figure(bytes as f64 / 1e6, 1)));
    cells.push(Cell::Figure(received as f64 / least_bytes as f64, 2));
    Ok(cells)
}

/// The numbers of keys in all replicas on the nodes that `other` does not have.
fn only_in(one: &Holdings, other: &Holdings) -> Vec<u64> {
    let nodes = one.iter().filter(|(name, _)| !other.contains_key(*name));
    nodes.flat_map(|(_, held)| held.values().copied()).collect()
}

fn balance(holdings: &Holdings) -> [Cell; 2] {
    let counts: Vec<String> = holdings.values().map(|held| held.len().to_string()).collect();
    let keys = holdings.values().map(|held| held.values().sum::<u64>() as f64);
    let mean = keys.clone().sum::<f64>() / holdings.len() as f64;
    [Cell::text(counts.join(" ")), Cell::Figure(keys.fold(0.0, f64::max) / mean, 2)]
}

fn new_replicas(before: &Holdings, after: &Holdings) -> usize {
    let had = |name: &str, id: &str| before.get(name).is_some_and(|held| held.contains_key(id));
    after.iter().map(|(name, held)| held.keys().filter(|id| !had(name, id)).count()).sum()
}

fn throughput(size: &BenchSize) -> Result<ResultTable> {
    let mut table = ResultTable::new(
        "Six nodes with and without partitions",
        format!(
            "{CONNECTIONS} connections distributed over the nodes, which share the processors and one disk."
        ),
        &["copies of a key", "PUT/s", "PUT p99 µs", "GET/s", "GET p99 µs"],
    );
    for (copies, has_rules) in [(REPLICAS, true), (6, false)] {
        eprintln!("six nodes with {copies} copies");
        let cluster = PlacedCluster::start(6, has_rules)?;
        load::run(Protocol::Rest, &cluster.ports(), &each_key(LoadOperation::Put, THROUGHPUT_KEYS))?;
        let mut cells = vec![Cell::text(copies.to_string())];
        for operation in [LoadOperation::Put, LoadOperation::Get] {
            cluster.wait_until_in_sync()?;
            let until = Until::After(size.time * size.rounds as u32);
            let load = Load { until, connections: CONNECTIONS, ..each_key(operation, THROUGHPUT_KEYS) };
            let result = load::run(Protocol::Rest, &cluster.ports(), &load)?;
            cells.extend(
                [result.rate(), result.times.value_at_quantile(0.99) as f64].map(|it| Cell::Figure(it, 0)),
            );
        }
        table.row(cells);
    }
    Ok(table)
}

fn forwarding(size: &BenchSize) -> Result<ResultTable> {
    let mut table = ResultTable::new(
        "Forwarding",
        "Six nodes, one connection, one key. The asked node holds the key, or forwards the request.",
        &["request", "held: median µs", "p99 µs", "forwarded: median µs", "p99 µs"],
    );
    let cluster = PlacedCluster::start(6, true)?;
    response_times(cluster.ports()[0], "PUT", 1)?;
    let has_key: Vec<bool> =
        cluster.settle(1)?.values().map(|held| held.values().any(|keys| *keys > 0)).collect();
    for method in ["GET", "PUT"] {
        let mut cells = vec![Cell::text(method)];
        for is_held in [true, false] {
            let at =
                has_key.iter().position(|has_key| *has_key == is_held).context("three nodes hold the key")?;
            cells.extend(response_times(cluster.ports()[at], method, size.samples)?);
        }
        table.row(cells);
    }
    Ok(table)
}

/// The median and the 99th percentile of requests for one key, in microseconds.
fn response_times(port: u16, method: &str, samples: usize) -> Result<[Cell; 2]> {
    let (mut connection, mut times) = (HttpConnection::open(port)?, load::histogram()?);
    let body: &[u8] = if method == "PUT" { &[b'v'; VALUE_BYTES] } else { &[] };
    for _ in 0..samples {
        let asked = Instant::now();
        let (status, _) = connection.request(method, "/kv/forwarded", body)?;
        ensure!(status == 200, "{method} was answered with {status}");
        times.saturating_record(asked.elapsed().as_micros() as u64);
    }
    Ok([0.5, 0.99].map(|quantile| Cell::Figure(times.value_at_quantile(quantile) as f64, 0)))
}
