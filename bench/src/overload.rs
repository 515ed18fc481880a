//! Behaviour at three times the capacity of a node. Goodput must stay high, excess requests must be refused
//! at once, memory must not grow, and no peer may declare the node dead.
//!
//! Nodes and load run on separate processors if possible, so that the load does not slow down the nodes.
//! Normal load and overload alternate, so that a growing store and changes of the machine affect both.
//!
//! The load comes from 1,000 connections to one of three nodes. The benchmark fails if the node completes
//! less than 80 % of its normal writes, grows by more than 128 MiB, or fails a request in another way than
//! with 503.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use bytes::Bytes;
use hdrhistogram::Histogram;
use hyper::StatusCode;

use crate::load::{self, LoadClient, Protocol, VALUE_BYTES};
use crate::process::{self, Server, wait};
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Overload as a multiple of the capacity.
const FACTOR: f64 = 3.0;
/// Number of connections that reach the capacity.
const CLIENTS: usize = 128;
/// Number of connections under overload. A node accepts 512 concurrent requests.
const OVERLOAD_CLIENTS: usize = 1000;
/// Number of rounds of both loads.
const ROUNDS: usize = 4;
/// Minimum goodput under overload, as a share of the capacity.
const GOODPUT_MIN: f64 = 0.8;
/// Maximum growth of the memory of the node.
const GROWTH_MAX: u64 = 128 << 20;
/// Interval between two samples of memory and members.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(200);

/// The results of a load.
struct OverloadResult {
    took: Duration,
    done: Histogram<u64>,
    refused: Histogram<u64>,
    failed: u64,
    why: Option<String>,
}

impl OverloadResult {
    fn new() -> Result<OverloadResult> {
        let empty = load::histogram()?;
        Ok(OverloadResult { took: Duration::ZERO, done: empty.clone(), refused: empty, failed: 0, why: None })
    }

    /// Adds the results of a later round, including its duration.
    fn add(&mut self, more: &OverloadResult) -> Result<()> {
        self.took += more.took;
        self.join(more)
    }

    /// Adds results without their duration, for connections that ran at the same time.
    fn join(&mut self, other: &OverloadResult) -> Result<()> {
        self.done.add(&other.done)?;
        self.refused.add(&other.refused)?;
        self.failed += other.failed;
        self.why = self.why.take().or_else(|| other.why.clone());
        Ok(())
    }

    fn per_second(&self, times: &Histogram<u64>) -> f64 {
        times.len() as f64 / self.took.as_secs_f64()
    }
}

/// Measures and returns the table. Fails if the node misses a goal.
pub fn run(size: &BenchSize) -> Result<ResultTable> {
    eprintln!("overload");
    let folder = tempfile::tempdir_in(".")?;
    let nodes = process::cluster(folder.path(), 3)?;
    let apart = nodes.iter().all(|node| node.pin(0)) && process::pin_self(1);
    let (ports, port) = (nodes.iter().map(|node| node.port).collect::<Vec<_>>(), nodes[0].port);
    let first = put(port, CLIENTS, None, size.time)?;
    let rate = FACTOR * first.per_second(&first.done);
    let before = nodes[0].memory()?;

    let is_over = Arc::new(AtomicBool::new(false));
    let watched = Arc::clone(&is_over);
    let (watched, best, overload) = thread::scope(|scope| -> Result<_> {
        let watching = scope.spawn(|| watch(&nodes, &watched));
        let rounds = rounds(port, rate, size.time * 2);
        is_over.store(true, Ordering::Relaxed);
        let watched = watching.join().map_err(|_| anyhow::anyhow!("the watcher panicked"))?;
        let (best, overload) = rounds?;
        Ok((watched?, best, overload))
    })?;
    let (most, dead) = watched;
    wait("all nodes agree", || {
        let roots = ports.iter().zip(&nodes).map(|(_, node)| node.get("/merkle_tree/root"));
        let roots = roots.collect::<Result<Vec<_>>>()?;
        Ok(roots.iter().all(|root| *root == roots[0]))
    })?;

    let share = overload.per_second(&overload.done) / best.per_second(&best.done);
    let mut table = ResultTable::new(
        "Overload",
        format!(
            "Writes to one of three nodes; {OVERLOAD_CLIENTS} connections that request {FACTOR} times the capacity that {CLIENTS} connections reach, \
             {ROUNDS} rounds each{}.",
            if apart { "; nodes on one processor, load on another" } else { "" }
        ),
        &[
            "load",
            "done/s",
            "done p99 ms",
            "refused/s",
            "refused p50 ms",
            "refused p99 ms",
            "failed",
            "memory MiB",
            "goodput %",
            "false deaths",
        ],
    );
    table.row(line("capacity", &best, before, None, None));
    table.row(line("overload", &overload, most, Some(share), Some(dead)));
    if overload.failed > 0 || dead > 0 || most >= before + GROWTH_MAX || share < GOODPUT_MIN {
        // If a check below fails, the caller does not print the table.
        table.print();
    }
    ensure!(
        overload.failed == 0,
        "{} requests failed: {}",
        overload.failed,
        overload.why.unwrap_or_default()
    );
    ensure!(dead == 0, "a live member was declared dead {dead} times");
    ensure!(most < before + GROWTH_MAX, "memory grew from {before} to {most} bytes");
    ensure!(share >= GOODPUT_MIN, "goodput fell to {share:.2} of the capacity");
    Ok(table)
}

fn line(
    what: &str,
    overload: &OverloadResult,
    memory: u64,
    share: Option<f64>,
    dead: Option<usize>,
) -> Vec<Cell> {
    let at = |times: &Histogram<u64>, quantile| {
        if times.is_empty() {
            return Cell::None("-");
        }
        Cell::Figure(times.value_at_quantile(quantile) as f64 / 1e3, 1)
    };
    vec![
        Cell::text(what),
        Cell::Figure(overload.per_second(&overload.done), 0),
        at(&overload.done, 0.99),
        Cell::Figure(overload.per_second(&overload.refused), 0),
        at(&overload.refused, 0.5),
        at(&overload.refused, 0.99),
        Cell::Figure(overload.failed as f64, 0),
        Cell::Figure(memory as f64 / f64::from(1 << 20), 0),
        share.map_or(Cell::None("-"), |share| Cell::Figure(share * 100.0, 0)),
        dead.map_or(Cell::None("-"), |dead| Cell::Figure(dead as f64, 0)),
    ]
}

/// Runs normal load and overload alternately.
fn rounds(port: u16, first: f64, time: Duration) -> Result<(OverloadResult, OverloadResult)> {
    let (mut best, mut overload) = (OverloadResult::new()?, OverloadResult::new()?);
    let mut rate = first;
    for _ in 0..ROUNDS {
        best.add(&put(port, CLIENTS, None, time)?)?;
        // Uses the maximum so far, so that a slow first round does not reduce the overload.
        rate = rate.max(FACTOR * best.per_second(&best.done));
        overload.add(&put(port, OVERLOAD_CLIENTS, Some(rate), time)?)?;
    }
    Ok((best, overload))
}

/// Returns the maximum memory of the first node and the number of members seen as dead.
fn watch(nodes: &[Server], is_over: &AtomicBool) -> Result<(u64, usize)> {
    let (mut most, mut dead) = (0, 0);
    while !is_over.load(Ordering::Relaxed) {
        most = most.max(nodes[0].memory()?);
        for node in &nodes[1..] {
            let members = node.get("/members/")?;
            let members = members.as_array().map(Vec::as_slice).unwrap_or_default();
            dead += members.iter().filter(|member| member["state"] == "down").count();
        }
        thread::sleep(SAMPLE_INTERVAL);
    }
    Ok((most, dead))
}

/// Writes over many connections, as fast as possible or at a total `rate` per second.
fn put(port: u16, connections: usize, rate: Option<f64>, time: Duration) -> Result<OverloadResult> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut clients = Vec::new();
        for _ in 0..connections {
            clients.push(LoadClient::open(Protocol::Rest, port).await?);
        }
        let began = Instant::now();
        let pause = rate.map(|rate| Duration::from_secs_f64(connections as f64 / rate));
        let tasks: Vec<_> = clients
            .into_iter()
            .enumerate()
            .map(|(at, client)| {
                // The connections start at different times, spread evenly over one pause.
                let first = pause.unwrap_or_default().mul_f64(at as f64 / connections as f64);
                tokio::spawn(one(client, at as u64, began + first, pause, began + time))
            })
            .collect();
        let mut all = OverloadResult::new()?;
        for task in tasks {
            all.join(&task.await??)?;
        }
        all.took = began.elapsed();
        Ok(all)
    })
}

async fn one(
    mut client: LoadClient,
    at: u64,
    mut next: Instant,
    pause: Option<Duration>,
    until: Instant,
) -> Result<OverloadResult> {
    let mut seen = OverloadResult::new()?;
    let value = Bytes::from(vec![b'7'; VALUE_BYTES]);
    for turn in 0.. {
        if let Some(pause) = pause {
            tokio::time::sleep_until(next.into()).await;
            // A late response does not cause a burst of requests afterwards.
            next = (next + pause).max(Instant::now());
        }
        let asked = Instant::now();
        if asked >= until {
            break;
        }
        let status = client.try_put(&load::key((at << 20 | turn) % 100_000), &value).await;
        let took = asked.elapsed().as_micros() as u64;
        match status {
            Ok(StatusCode::OK) => seen.done.saturating_record(took),
            Ok(StatusCode::SERVICE_UNAVAILABLE) => seen.refused.saturating_record(took),
            Ok(status) => {
                seen.failed += 1;
                seen.why = Some(status.to_string());
            }
            Err(error) => {
                seen.failed += 1;
                seen.why = Some(format!("{error:#}"));
                break;
            }
        }
    }
    Ok(seen)
}
