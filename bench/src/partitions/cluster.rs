//! A cluster of processes whose members change.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::{Value as Json, json};
use tempfile::TempDir;

use crate::process::{HttpConnection, Server, TIMEOUT, free_port};

pub const PARTITIONS: usize = 64;
pub const REPLICAS: usize = 3;
/// Pause between two looks at the nodes. Shorter pauses would slow down the moves.
const POLL: Duration = Duration::from_millis(200);

/// For each node, the number of keys in each partition that it holds.
pub type Holdings = BTreeMap<String, BTreeMap<String, u64>>;

/// Nodes named `n0`, `n1` and so on. The first one is the seed node, and stays.
pub struct PlacedCluster {
    nodes: BTreeMap<String, Server>,
    has_rules: bool,
    folder: TempDir,
}

impl PlacedCluster {
    /// Starts nodes and waits until they serve. Without rules, each node holds everything.
    pub fn start(count: usize, has_rules: bool) -> Result<PlacedCluster> {
        let mut cluster =
            PlacedCluster { nodes: BTreeMap::new(), has_rules, folder: tempfile::tempdir_in(".")? };
        cluster.grow(count)?;
        cluster.settle(0)?;
        cluster.nodes.values().try_for_each(|node| node.wait_for("/readyz"))?;
        Ok(cluster)
    }

    /// The ports in the order of the names.
    pub fn ports(&self) -> Vec<u16> {
        self.nodes.values().map(|node| node.port).collect()
    }

    /// Starts more nodes. No node may have gone before.
    pub fn grow(&mut self, count: usize) -> Result<()> {
        for _ in 0..count {
            let rule = self.has_rules.then(|| format!("--placement=={PARTITIONS}x{REPLICAS}"));
            let seed = self.ports().first().map(|port| format!("--seed_nodes=127.0.0.1:{port}"));
            let options: Vec<&str> = rule.iter().chain(&seed).map(String::as_str).collect();
            let name = format!("n{}", self.nodes.len());
            let node = Server::node_with(self.folder.path(), &name, free_port()?, &options)?;
            self.nodes.insert(name, node);
        }
        Ok(())
    }

    /// Asks a node once to leave, and waits until it has left.
    pub fn leave(&mut self, name: &str) -> Result<()> {
        let node = self.nodes.remove(name).context("the node runs")?;
        let (status, text) = post(&node, "/members/leave", &json!({}))?;
        ensure!(status == 200 || text.contains("still handing off"), "{name} does not leave: {text}");
        self.wait_for_state(name, "left")
    }

    /// Kills a node, and removes it once it counts as down.
    pub fn kill_and_remove(&mut self, name: &str) -> Result<()> {
        self.nodes.remove(name);
        self.wait_for_state(name, "down")?;
        let (status, text) = post(&self.nodes["n0"], "/members/remove", &json!({ "id": name }))?;
        ensure!(status == 200, "cannot remove {name}: {text}");
        Ok(())
    }

    fn wait_for_state(&self, name: &str, state: &str) -> Result<()> {
        retry(|| {
            let members = self.nodes["n0"].get("/members/")?;
            ensure!(
                items(&members).any(|it| it["id"] == name && it["state"] == state),
                "{name} is not {state}"
            );
            Ok(())
        })
    }

    /// Waits until exactly the owners serve each partition, and together hold each of `keys` keys [`REPLICAS`] times.
    pub fn settle(&self, keys: u64) -> Result<Holdings> {
        retry(|| {
            let holdings =
                self.nodes.iter().map(|(name, node)| Ok((name.clone(), self.settled_replicas(node)?)));
            let holdings = holdings.collect::<Result<Holdings>>()?;
            let copies: u64 = holdings.values().flat_map(BTreeMap::values).sum();
            ensure!(copies == keys * REPLICAS as u64, "the nodes hold {copies} copies of {keys} keys");
            Ok(holdings)
        })
    }

    /// The number of keys in each replica of a node. Fails while the node knows of a move.
    fn settled_replicas(&self, node: &Server) -> Result<BTreeMap<String, u64>> {
        let health = node.get("/health")?;
        ensure!(health["member_count"] == self.nodes.len(), "a node has other members: {health}");
        let mut held = BTreeMap::new();
        for partition in items(&node.get("/partitions")?) {
            ensure!(is_settled(partition), "a partition still moves: {partition}");
            held.extend(partition["keys"].as_u64().map(|keys| (partition["id"].to_string(), keys)));
        }
        Ok(held)
    }

    /// Waits until all writes are replicated.
    pub fn wait_until_in_sync(&self) -> Result<()> {
        retry(|| {
            for node in self.nodes.values() {
                let peers = &node.get("/status")?["peers"];
                ensure!(items(peers).all(|peer| peer["in_sync"] == true), "peers are not in sync: {peers}");
            }
            Ok(())
        })
    }

    /// Number of bytes that each node has received from other nodes.
    pub fn received(&self) -> Result<BTreeMap<String, u64>> {
        let bytes =
            |node: &Server| node.get("/status")?["counters"]["peer_bytes_in"].as_u64().context("a counter");
        self.nodes.iter().map(|(name, node)| Ok((name.clone(), bytes(node)?))).collect()
    }
}

fn post(node: &Server, path: &str, body: &Json) -> Result<(u16, String)> {
    let (status, body) =
        HttpConnection::open(node.port)?.request("POST", path, body.to_string().as_bytes())?;
    Ok((status, String::from_utf8(body)?))
}

/// Repeats an attempt until it succeeds. Returns its last error after [`TIMEOUT`].
fn retry<T>(attempt: impl Fn() -> Result<T>) -> Result<T> {
    let began = Instant::now();
    loop {
        match attempt() {
            Err(_) if began.elapsed() < TIMEOUT => thread::sleep(POLL),
            result => return result,
        }
    }
}

pub fn items(list: &Json) -> impl Iterator<Item = &Json> {
    list.as_array().into_iter().flatten()
}

pub fn is_settled(partition: &Json) -> bool {
    let is_owner = |replica: &Json| items(&partition["owners"]).any(|owner| *owner == replica["node"]);
    let replicas = &partition["replicas"];
    items(replicas).count() == REPLICAS && items(replicas).all(|it| is_owner(it) && it["state"] == "serving")
}
