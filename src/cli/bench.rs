//! `reknit bench`: measures throughput and latency as a client sees them.
//!
//! All keys have a prefix of their own, and are deleted afterwards. Each connection sends its next request as soon as
//! it has the last response. With `--rate`, it sends requests at fixed intervals. Responses with status 503 are
//! counted separately and are not part of the throughput.

#![allow(clippy::disallowed_methods, reason = "durations of real requests are what it measures")]

use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use serde_json::{Value as Json, json};

use super::failure::CliFailure;
use super::many::{self, BatchWriter, Operation};
use super::options::{OutputFormat, duration};
use super::show::{print_json, status_table};
use crate::client::{ClientError, HttpClient, RequestOptions};
use crate::model::Key;
use crate::server::rng;

/// Maximum number of connections.
const CONNECTIONS_MAX: u16 = 4096;
/// Maximum number of latencies that one connection records.
const SAMPLES_MAX: usize = 1 << 20;
/// Stack size of a client thread.
const STACK_BYTES: usize = 256 << 10;

/// Options of `reknit bench`.
#[derive(Args, Clone)]
pub struct Bench {
    /// Type of the requests
    #[arg(long, default_value = "put")]
    op: BenchOp,
    /// Number of connections
    #[arg(short, long, default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=i64::from(CONNECTIONS_MAX)))]
    connections: u16,
    /// Requests per second of all connections together [default: as many as possible]
    #[arg(short, long, value_parser = clap::value_parser!(u32).range(1..))]
    rate: Option<u32>,
    /// Duration of the benchmark
    #[arg(short, long, default_value = "10s", value_parser = duration, value_name = "TIME")]
    duration: Duration,
    /// Size of a value in bytes
    #[arg(short, long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(0..=1 << 20))]
    size: u32,
    /// Number of keys
    #[arg(short, long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    keys: u32,
}

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
enum BenchOp {
    Put,
    Get,
    /// Nine reads per write
    Mixed,
}

/// The measurements of one connection.
#[derive(Default)]
struct ConnectionStats {
    done: u64,
    refused: u64,
    failed: u64,
    done_micros: Vec<u32>,
    refused_micros: Vec<u32>,
    last_failure: Option<String>,
}

impl Bench {
    /// Runs the benchmark and prints the results.
    pub fn run(&self, client: &HttpClient, output: OutputFormat) -> Result<(), CliFailure> {
        let prefix = format!("bench/{}/", uuid::Uuid::from_slice(&rng()[..16]).expect("a uuid has 16 bytes"));
        let measured = self.measure(client, output, &prefix);
        many::delete(client, many::keys_with(client, prefix.as_bytes())?, &RequestOptions::default())?;
        measured
    }

    fn measure(&self, client: &HttpClient, output: OutputFormat, prefix: &str) -> Result<(), CliFailure> {
        if self.op != BenchOp::Put {
            self.fill(client, prefix)?;
        }
        let began = Instant::now();
        let until = began + self.duration;
        let seen: Vec<ConnectionStats> = std::thread::scope(|scope| {
            let ask = |number| {
                let thread = std::thread::Builder::new().stack_size(STACK_BYTES);
                thread.spawn_scoped(scope, move || self.ask(client, prefix, number, until))
            };
            let threads: Result<Vec<_>, _> = (0..self.connections).map(ask).collect();
            let threads = threads.map_err(|error| CliFailure::Io("a thread".into(), error))?;
            Ok::<_, CliFailure>(
                threads.into_iter().map(|thread| thread.join().expect("it does not panic")).collect(),
            )
        })?;
        let figures = self.figures(&seen, began.elapsed());
        match output {
            OutputFormat::Json | OutputFormat::Raw => print_json(&figures)?,
            OutputFormat::Table => status_table(&figures)?,
        }
        match seen.into_iter().find_map(|seen| seen.last_failure) {
            Some(why) if figures["done"] == 0 => Err(ClientError::Unreachable(why).into()),
            _ => Ok(()),
        }
    }

    /// Writes all keys, so that reads find them.
    fn fill(&self, client: &HttpClient, prefix: &str) -> Result<(), CliFailure> {
        let value = "x".repeat(self.size as usize);
        let mut batch = BatchWriter::new(client);
        for number in 0..self.keys {
            batch.push(&Operation {
                op: "put",
                key: format!("{prefix}{number:08}"),
                text: Some(value.clone()),
                ..Operation::default()
            })?;
        }
        batch.send()
    }

    /// Sends requests until `until`. Each connection starts at a different key.
    fn ask(&self, client: &HttpClient, prefix: &str, number: u16, until: Instant) -> ConnectionStats {
        let endpoints = client.endpoints();
        let mine = client
            .at(&endpoints[usize::from(number) % endpoints.len()])
            .expect("the endpoint was valid before");
        let value = vec![b'x'; self.size as usize];
        let mut seen = ConnectionStats::default();
        let mut turn = u64::from(number).wrapping_mul(0x9e37_79b9);
        let pause =
            self.rate.map(|rate| Duration::from_secs_f64(f64::from(self.connections) / f64::from(rate)));
        // Spreads the first requests of all connections evenly over one interval.
        let share = f64::from(number) / f64::from(self.connections);
        let mut next = Instant::now() + pause.unwrap_or_default().mul_f64(share);
        loop {
            if let Some(pause) = pause {
                std::thread::sleep(next.saturating_duration_since(Instant::now()));
                // After a slow response, missed requests are not sent later, because that would raise the rate.
                next = (next + pause).max(Instant::now());
            }
            if Instant::now() >= until {
                break;
            }
            turn = turn.wrapping_add(1);
            let key = format!("{prefix}{:08}", turn % u64::from(self.keys));
            let key = Key::from_path(&key).expect("a plain key");
            let is_put = match self.op {
                BenchOp::Put => true,
                BenchOp::Get => false,
                BenchOp::Mixed => turn.is_multiple_of(10),
            };
            let began = Instant::now();
            let result = if is_put {
                mine.put(&key, &value, "text/plain", &RequestOptions::default()).map(drop)
            } else {
                mine.get(&key).map(drop)
            };
            seen.note(result, began.elapsed());
        }
        seen
    }

    fn figures(&self, seen: &[ConnectionStats], took: Duration) -> Json {
        let sum = |count: fn(&ConnectionStats) -> u64| seen.iter().map(count).sum::<u64>();
        let done = sum(|seen| seen.done);
        let last = seen.iter().find_map(|seen| seen.last_failure.clone());
        json!({
            "connections": self.connections,
            "seconds": (took.as_secs_f64() * 10.0).round() / 10.0,
            "done": done,
            "done_per_second": (done as f64 / took.as_secs_f64()).round(),
            "refused_503": sum(|seen| seen.refused),
            "failed": sum(|seen| seen.failed),
            "done_micros": percentiles(seen, |seen| &seen.done_micros),
            "refused_micros": percentiles(seen, |seen| &seen.refused_micros),
            "failure": last,
        })
    }
}

impl ConnectionStats {
    fn note(&mut self, result: Result<(), ClientError>, took: Duration) {
        let micros = u32::try_from(took.as_micros()).unwrap_or(u32::MAX);
        let samples = match result {
            Ok(()) => {
                self.done += 1;
                &mut self.done_micros
            }
            Err(ClientError::Refused(problem)) if problem.status == 503 => {
                self.refused += 1;
                &mut self.refused_micros
            }
            Err(error) => {
                self.failed += 1;
                self.last_failure = Some(error.to_string());
                return;
            }
        };
        if samples.len() < SAMPLES_MAX {
            samples.push(micros);
        }
    }
}

fn percentiles(seen: &[ConnectionStats], samples: fn(&ConnectionStats) -> &Vec<u32>) -> Json {
    let mut all: Vec<u32> = seen.iter().flat_map(samples).copied().collect();
    all.sort_unstable();
    let at = |share: usize| all.get((all.len() * share / 1000).min(all.len().saturating_sub(1)));
    json!({ "p50": at(500), "p90": at(900), "p99": at(990), "p999": at(999), "max": all.last() })
}
