//! Bulk load: clients send batches of new keys to one node. Measures speed and disk space while the store grows.

use std::io::Write;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use reknit::internals::storage::engine::LAYER_AGE_MAX;

use crate::load::{VALUE_BYTES, key};
use crate::process::{HttpConnection, Server, free_port};
use crate::report::{Cell, ResultTable};

const CLIENTS: usize = 4;
const BATCH_KEYS: usize = 1000;
/// Time for the last flush. The log files shrink after the last layer and an empty one have reached their maximum age.
const FLUSH_TIME: Duration = Duration::from_secs(4);

/// Loads `keys` keys three times into the same store, and lets the node rest after each time.
pub fn table(keys: u64) -> Result<ResultTable> {
    let about = format!(
        "{CLIENTS} clients, {BATCH_KEYS} keys per batch; random keys of 32 bytes, random values of {VALUE_BYTES} bytes. \
         Percentiles are upper bounds over all turns so far."
    );
    let columns = [
        "from keys",
        "to keys",
        "keys/s",
        "slowest batch ms",
        "flush wait p99.9 ms",
        "append p99.9 ms",
        "memory MiB",
        "files MiB",
        "at rest: files MiB",
        "blocks MiB",
    ];
    let mut table = ResultTable::new("Bulk load", about, &columns);
    let folder = tempfile::tempdir_in(".")?;
    let node = Server::node(folder.path(), "bulk", free_port()?, &[])?;
    let data = folder.path().join("bulk");
    for first in [0, keys, 2 * keys] {
        let began = Instant::now();
        let slowest = load(node.port, first..first + keys)?;
        let rate = keys as f64 / began.elapsed().as_secs_f64();
        let (memory, [loaded, _]) = (node.memory()?, disk(&data)?);
        ensure!(node.get("/merkle_tree/root")?["count"] == first + keys, "some keys were not stored");
        let times = [
            slowest.as_secs_f64(),
            node.quantile("storage_flush_wait_seconds", 0.999)?,
            node.quantile("storage_append_duration_seconds", 0.999)?,
        ];
        eprintln!("{} keys, {rate:.0} per second; resting for a minute", first + keys);
        thread::sleep(2 * LAYER_AGE_MAX + FLUSH_TIME);
        let sizes =
            [memory, loaded].into_iter().chain(disk(&data)?).map(|bytes| bytes as f64 / f64::from(1 << 20));
        let figures = [first as f64, (first + keys) as f64, rate]
            .into_iter()
            .chain(times.map(|seconds| seconds * 1e3))
            .chain(sizes);
        table.row(figures.map(|figure| Cell::Figure(figure, 0)).collect());
    }
    Ok(table)
}

/// Writes the keys with these numbers. Returns the longest response time.
/// It shows whether writes ever stopped for a flush.
pub fn load(port: u16, numbers: Range<u64>) -> Result<Duration> {
    let client = |client: usize| {
        let mut connection = HttpConnection::open(port)?;
        let mut slowest = Duration::ZERO;
        for first in numbers.clone().step_by(BATCH_KEYS).skip(client).step_by(CLIENTS) {
            let (lines, sent) = (batch(first)?, Instant::now());
            let (status, _) = connection.request("POST", "/batch", &lines)?;
            slowest = slowest.max(sent.elapsed());
            ensure!(status == 200, "a batch was answered with {status}");
        }
        Ok(slowest)
    };
    thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS).map(|number| scope.spawn(move || client(number))).collect();
        clients.into_iter().try_fold(Duration::ZERO, |slowest, client| {
            Ok(slowest.max(client.join().expect("a client does not panic")?))
        })
    })
}

fn batch(first: u64) -> Result<Vec<u8>> {
    let mut rng = ChaCha8Rng::seed_from_u64(first);
    let (mut lines, mut value) = (Vec::new(), [0; VALUE_BYTES]);
    for number in (first..).take(BATCH_KEYS) {
        rng.fill_bytes(&mut value);
        writeln!(lines, r#"{{"op":"put","key":"{}","base64":"{}"}}"#, key(number), BASE64.encode(value))?;
    }
    Ok(lines)
}

/// The total length of the files in a folder, and the disk space that they use, in bytes.
fn disk(folder: &Path) -> Result<[u64; 2]> {
    std::fs::read_dir(folder)?.try_fold([0, 0], |[length, used], entry| {
        let file = entry?.metadata()?;
        Ok([length + file.len(), used + file.blocks() * 512])
    })
}
