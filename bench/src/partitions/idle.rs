//! Empty nodes that start together: the time until they have settled, and their cost afterwards.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};

use super::cluster::{REPLICAS, is_settled, items};
use crate::process::{Server, TIMEOUT, beside, free_port};
use crate::report::{Cell, ResultTable};
use crate::size::BenchSize;

/// Pause between two looks at a node that has not settled. Each look makes it describe all partitions.
const POLL: Duration = Duration::from_millis(500);
/// Time in which the gossip about the last move ends.
const CALMING: Duration = Duration::from_secs(5);
/// Duration of the measurement of idle nodes.
const IDLE: Duration = Duration::from_secs(10);

/// One row for each size of a cluster.
pub fn table(size: &BenchSize) -> Result<ResultTable> {
    let mut table = ResultTable::new(
        "Idle clusters with partitions",
        format!(
            "Empty nodes start together, with {REPLICAS} replicas of each partition. The costs are means per node."
        ),
        &[
            "nodes",
            "partitions",
            "settled after s (aim ≤ 60)",
            "false downs (aim 0)",
            "messages/s (aim ≤ 20)",
            "% of a core (aim < 1)",
        ],
    );
    for (nodes, partitions) in &size.idle_clusters {
        eprintln!("{nodes} nodes with {partitions} partitions");
        let sizes = [nodes, partitions].map(|count| Cell::Figure(*count as f64, 0));
        table.row([sizes.to_vec(), measure(*nodes, *partitions)?].concat());
    }
    Ok(table)
}

fn measure(count: usize, partitions: usize) -> Result<Vec<Cell>> {
    let (folder, mut ports) = (tempfile::tempdir_in(".")?, BTreeSet::new());
    while ports.len() < count {
        ports.insert(free_port()?);
    }
    let seeds: Vec<String> = ports.iter().take(3).map(|port| format!("127.0.0.1:{port}")).collect();
    let (rule, seeds) =
        (format!("--placement=={partitions}x{REPLICAS}"), format!("--seed_nodes={}", seeds.join(",")));
    let (program, began) = (beside("reknit")?, Instant::now());
    let start = |port: &u16| {
        Server::spawn_node(&program, folder.path(), &format!("n{port}"), *port, &[&rule, &seeds])
    };
    let nodes = ports.iter().map(start).collect::<Result<Vec<_>>>()?;
    for node in &nodes {
        while !has_settled(node, count).unwrap_or(false) {
            ensure!(began.elapsed() < TIMEOUT, "the node at port {} has not settled", node.port);
            thread::sleep(POLL);
        }
    }
    let settled = began.elapsed();

    thread::sleep(CALMING);
    let cpu = || nodes.iter().map(Server::cpu).sum::<Result<Duration>>();
    let (began, frames, used) = (Instant::now(), counter(&nodes, "peer_frames_out")?, cpu()?);
    thread::sleep(IDLE);
    let (used, frames) = (cpu()? - used, counter(&nodes, "peer_frames_out")? - frames);
    Ok(vec![
        Cell::Figure(settled.as_secs_f64(), 1),
        Cell::Figure(counter(&nodes, "member-down")? as f64, 0),
        Cell::Figure(frames as f64 / began.elapsed().as_secs_f64() / count as f64, 1),
        Cell::Figure(100.0 * used.as_secs_f64() / IDLE.as_secs_f64() / count as f64, 2),
    ])
}

fn has_settled(node: &Server, members: usize) -> Result<bool> {
    Ok(node.get("/health")?["member_count"] == members && {
        let partitions = node.get("/partitions")?;
        partitions.is_array() && items(&partitions).all(is_settled)
    })
}

/// The sum of a counter over all nodes.
fn counter(nodes: &[Server], name: &str) -> Result<u64> {
    nodes.iter().map(|node| Ok(node.get("/status")?["counters"][name].as_u64().unwrap_or(0))).sum()
}
