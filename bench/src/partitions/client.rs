//! A client that reads and writes while partitions move, and counts the requests that fail.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};

use crate::load::{self, VALUE_BYTES};
use crate::process::HttpConnection;
use crate::report::Cell;

/// Pause after each write and read. It keeps the client's share of the traffic small.
const PAUSE: Duration = Duration::from_millis(5);

/// Overwrites existing keys with `ack=majority`, and reads others. It never repeats a request.
pub struct CheckingClient {
    port: u16,
    keys: u64,
    round: u64,
    /// The value of each path whose last write was acknowledged.
    written: BTreeMap<String, String>,
}

/// The requests during one change of the members.
#[derive(Debug, Default)]
pub struct ClientCounts {
    requests: u64,
    pub failed: u64,
    slowest: Duration,
}

impl CheckingClient {
    /// A client of the node at `port`, whose cluster has this number of keys.
    pub fn new(port: u16, keys: u64) -> CheckingClient {
        CheckingClient { port, keys, round: 0, written: BTreeMap::new() }
    }

    /// Sends requests until `work` ends.
    pub fn during<T: Send>(&mut self, work: impl FnOnce() -> Result<T> + Send) -> Result<(T, ClientCounts)> {
        let (mut connection, mut counts) = (HttpConnection::open(self.port)?, ClientCounts::default());
        thread::scope(|scope| {
            let work = scope.spawn(work);
            while !work.is_finished() {
                self.write_and_read(&mut connection, &mut counts)?;
                thread::sleep(PAUSE);
            }
            Ok((work.join().map_err(|_| anyhow!("the measurement panicked"))??, counts))
        })
    }

    fn write_and_read(&mut self, connection: &mut HttpConnection, counts: &mut ClientCounts) -> Result<()> {
        self.round += 1;
        let [write, read] =
            [0, self.keys / 2].map(|offset| format!("/kv/{}", load::key((self.round + offset) % self.keys)));
        let value = format!("{:0VALUE_BYTES$}", self.round);
        self.written.remove(&write);
        if counts.count(|| connection.request("PUT", &format!("{write}?ack=majority"), value.as_bytes()))? {
            self.written.insert(write, value);
        }
        counts.count(|| connection.request("GET", &read, &[])).map(drop)
    }

    /// Fails unless the cluster has all acknowledged writes.
    pub fn check_writes(&self) -> Result<()> {
        let mut connection = HttpConnection::open(self.port)?;
        for (path, value) in &self.written {
            let (status, body) = connection.request("GET", &format!("{path}?read=majority"), &[])?;
            ensure!(
                body == value.as_bytes(),
                "{path} lacks a write: {status} {}",
                String::from_utf8_lossy(&body)
            );
        }
        Ok(())
    }
}

impl ClientCounts {
    /// Sends a request. Returns whether it succeeded, and prints the response if not.
    fn count(&mut self, request: impl FnOnce() -> Result<(u16, Vec<u8>)>) -> Result<bool> {
        let asked = Instant::now();
        let (status, body) = request()?;
        self.requests += 1;
        self.slowest = self.slowest.max(asked.elapsed());
        if status != 200 {
            self.failed += 1;
            eprintln!("after {:.1?}: {}", asked.elapsed(), String::from_utf8_lossy(&body).trim());
        }
        Ok(status == 200)
    }

    /// All requests, the failed ones, and the longest response time in milliseconds.
    pub fn cells(&self) -> Vec<Cell> {
        let figures = [self.requests, self.failed, self.slowest.as_millis() as u64];
        figures.map(|figure| Cell::Figure(figure as f64, 0)).into()
    }
}
