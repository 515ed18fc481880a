//! A seeded cluster in one process, for the tests of a program that uses a [`Store`].

mod executor;
mod machine;
mod network;

use std::fmt;
use std::time::Duration;

use crate::config::Config;
use crate::driver::Clock;
use crate::model::{Address, NodeId, Reply, Request};
use crate::node::Settings;
use crate::protocol::link::Linking;
use crate::store::{Store, StoreError};
use executor::Executor;
use machine::{MemoryFile, TestMachine};
use network::VirtualLinks;

/// Maximum virtual time that one call waits.
const WAIT_MAX: Duration = Duration::from_secs(600);

/// A cluster for tests. It runs the real nodes and the same [`Store`] as a [`Server`](crate::Server), in the calling
/// thread, with disks in memory and a virtual clock. The same seed and the same calls give the same run.
///
/// Nodes are numbered from 0, and a method panics for a number that does not exist. Time passes only inside a call. The
/// futures of a test must not wait for anything outside the cluster, such as tokio's timers or sockets; use
/// [`TestCluster::sleep`].
///
/// ```
/// use reknit::{Config, TestCluster};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let config = Config::from_settings([("policies", "visits/=counter")])?;
/// let mut cluster = TestCluster::new(7, 3, &config);
///
/// cluster.partition([0]);
/// cluster.run(cluster.store(0).increment("visits/home", 1))?;
/// cluster.run(cluster.store(1).increment("visits/home", 2))?;
/// cluster.crash(0);
/// cluster.restart(0);
/// cluster.heal();
/// cluster.settle();
///
/// assert_eq!(cluster.run(cluster.store(2).get("visits/home"))?.unwrap().value, "3");
/// # Ok(())
/// # }
/// ```
pub struct TestCluster {
    seed: u64,
    executor: Executor,
    links: VirtualLinks,
    settings: Settings,
    config: Config,
    machines: Vec<TestMachine>,
}

impl TestCluster {
    /// Starts a cluster of this many nodes, and lets it [settle](TestCluster::settle). All nodes take their policies,
    /// placement rules, majority prefixes, cache limits and intervals from `config`. They ignore its names, addresses, ports and files.
    pub fn new(seed: u64, nodes: usize, config: &Config) -> TestCluster {
        TestCluster::with_settings(seed, nodes, config.settings(), config)
    }

    pub(crate) fn with_settings(seed: u64, nodes: usize, settings: Settings, config: &Config) -> TestCluster {
        let (executor, links) = (Executor::new(seed), VirtualLinks::default());
        let mut config = config.clone();
        config.redis_port = None;
        let mut cluster = TestCluster { seed, executor, links, settings, config, machines: Vec::new() };
        for _ in 0..nodes {
            cluster.add_node();
        }
        cluster.settle();
        cluster
    }

    /// Starts a further node with an empty disk, and returns its number.
    pub fn add_node(&mut self) -> usize {
        let node = self.machines.len();
        let address = |node: usize| Address::new(&format!("node{node}:8080")).expect("it is an address");
        let id = NodeId::new(&format!("node{node}")).expect("it is a name");
        let seeds = (0..node).map(address).collect();
        let linking = if self.config.metered { Linking::Metered } else { Linking::Piped };
        let settings = Settings { id, address: address(node), seeds, linking, ..self.settings.clone() };
        let (config, disk) = (self.config.clone(), MemoryFile::default());
        self.machines.push(TestMachine { settings, config, disk, store: None, is_running: false });
        self.restart(node);
        node
    }

    /// The store of a node's current process. Its calls fail after a crash; get the new one after a restart.
    pub fn store(&self, node: usize) -> &Store {
        self.machines[node].store.as_ref().expect("every node has been started")
    }

    /// Lets the cluster run until `future` is done.
    ///
    /// # Panics
    /// If that takes more than ten minutes of virtual time. The message contains the seed.
    pub fn run<T>(&self, future: impl Future<Output = T>) -> T {
        let result = self.executor.run(future, WAIT_MAX);
        result.unwrap_or_else(|| panic!("still waiting after ten virtual minutes, with seed {}", self.seed))
    }

    /// Starts a task that runs whenever the cluster does. A crash does not end it.
    pub fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.executor.spawn(None, Box::pin(task));
    }

    /// A future that is done after this much virtual time, counted from this call.
    pub fn sleep(&self, time: Duration) -> impl Future<Output = ()> + Send + use<> {
        let (clock, deadline) = (self.executor.clone(), self.executor.now().mono + time);
        async move { clock.sleep_until(Some(deadline)).await }
    }

    /// Lets the cluster run for this much virtual time.
    pub fn advance(&self, time: Duration) {
        self.executor.run(self.sleep(time), time);
    }

    /// Lets the cluster run until all running nodes know each other, have the same writes, and have moved their
    /// partitions.
    ///
    /// # Panics
    /// Like [`TestCluster::run`], for example during a partition of the network.
    pub fn settle(&self) {
        self.run(async {
            // A write needs a moment before its node counts it as missing elsewhere.
            self.sleep(Duration::from_millis(100)).await;
            while !self.is_settled().await.unwrap_or(false) {
                self.sleep(Duration::from_millis(100)).await;
            }
        });
    }

    async fn is_settled(&self) -> Result<bool, StoreError> {
        let running: Vec<_> = self.machines.iter().filter(|machine| machine.is_running).collect();
        let is_complete = running.len() == self.machines.len();
        for store in running.iter().filter_map(|machine| machine.store.as_ref()) {
            let status = store.status().await?;
            let is_level = |machine: &&TestMachine| {
                let id = &machine.settings.id;
                *id == status.me.id || status.peers.iter().any(|peer| peer.id == *id && peer.in_step)
            };
            let is_moving = match store.ask(Request::Partitions { without: None }, Duration::ZERO).await? {
                Reply::Partitions(views) => views.iter().any(|view| view.waits_for.is_some()),
                other => return Err(StoreError::unexpected(&other)),
            };
            // A move and the cluster level can wait for a node that has crashed.
            let has_level = status.me.protocol.min == status.me.protocol.max;
            let is_placed = !is_complete || !is_moving && status.unserved.is_empty() && has_level;
            if status.alive_count != running.len()
                || !running.iter().all(is_level)
                || !is_placed
                || store.is_filling()?
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Cuts the network between these nodes and all others. It replaces an earlier partition.
    pub fn partition(&self, nodes: impl IntoIterator<Item = usize>) {
        let nodes: std::collections::BTreeSet<usize> = nodes.into_iter().collect();
        assert!(
            nodes.iter().all(|node| *node < self.machines.len()),
            "some of the nodes {nodes:?} do not exist"
        );
        self.links.set_apart(nodes);
    }

    /// Ends the partition of the network.
    pub fn heal(&self) {
        self.partition([]);
    }

    /// Lets the network lose this share of all frames from now on. 0 ends the loss; [`TestCluster::heal`] does not.
    ///
    /// # Panics
    /// If the share is not between 0 and 1.
    pub fn set_loss(&self, share: f64) {
        assert!((0.0..=1.0).contains(&share), "the loss is {share}, but must be between 0 and 1");
        self.links.set_loss(share);
    }

    /// Sets how many milliseconds a node's wall clock is ahead, or behind if negative. It outlasts restarts, and affects no timer.
    pub fn skew(&self, node: usize, millis: i64) {
        assert!(node < self.machines.len(), "node {node} does not exist");
        self.executor.skew(node, millis);
    }

    /// Ends a node's process at once. Its disk keeps what was durable.
    pub fn crash(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        machine.is_running = false;
        machine.store.iter().for_each(Store::close);
        self.executor.end_tasks(|owner| owner == Some(node));
    }

    /// Starts a new process on a node's disk. If the node is running, it crashes first.
    pub fn restart(&mut self, node: usize) {
        self.crash(node);
        let started = self.machines[node].start(node, &self.executor.of_node(node), &self.links);
        started.expect("a disk in memory does not fail");
    }
}

impl Drop for TestCluster {
    fn drop(&mut self) {
        // Tasks and stores refer to the executor that holds them.
        self.machines.iter().filter_map(|machine| machine.store.as_ref()).for_each(Store::close);
        self.executor.end_tasks(|_| true);
    }
}

impl fmt::Debug for TestCluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TestCluster").field("seed", &self.seed).field("nodes", &self.machines.len()).finish()
    }
}

#[cfg(test)]
mod behaviour_tests;
#[cfg(test)]
mod cache_tests;
#[cfg(test)]
mod condition_tests;
#[cfg(test)]
mod fault_tests;
#[cfg(test)]
mod gate_tests;
#[cfg(test)]
mod interface_tests;
#[cfg(test)]
mod placement_tests;
#[cfg(test)]
mod queue_tests;
#[cfg(test)]
mod redis_tests;
#[cfg(test)]
mod removal_tests;
#[cfg(test)]
mod sentinel_tests;
#[cfg(test)]
mod split_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod unchanged_tests;
