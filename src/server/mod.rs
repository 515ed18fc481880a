//! Runs a node inside a program: it gives the assembled node a disk, peers and ports, and closes them in order. Signals,
//! the log and the process's limits belong to the program.
#![allow(clippy::disallowed_methods, reason = "a server starts its own tasks")]

mod data_check;
mod error;
mod node_loop;
mod ports;
mod process;
mod progress;
mod repair;
mod slow_start;

use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;

use tokio::task::JoinHandle;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::assembly::NodeServices;
use crate::config::Config;
use crate::node::rules::RULES_DUE;
use crate::store::{ClusterMember, NodeEvents, Store, StoreError};
pub(crate) use data_check::{NamedBackup, check_backup, check_data};
pub use error::ServerError;
pub(crate) use node_loop::rng;
pub(crate) use ports::OpenPorts;
use process::{NodeCredentials, NodeProcess};
pub(crate) use progress::LoopProgress;

/// A running node. It serves peers, HTTP and Redis clients like `reknit serve`, and gives its program a [`Store`].
///
/// It needs a tokio runtime with I/O and timers, and starts threads for its disk. It logs through `tracing`, handles no
/// signals, and changes no setting of the process. Dropping it stops the node in the background;
/// [`Server::shut_down`] waits for that.
pub struct Server {
    store: Store,
    pub(crate) services: NodeServices,
    pub(crate) progress: LoopProgress,
    address: SocketAddr,
    redis_address: Option<SocketAddr>,
    credentials: NodeCredentials,
    /// Whether the node has seed nodes other than itself.
    has_seeds: bool,
    has_next_rules: bool,
    /// Cancelled once the node has begun to stop.
    stopping: CancellationToken,
    stop: DropGuard,
    task: JoinHandle<Result<(), ServerError>>,
}

impl Server {
    /// Opens `data_dir`, listens on the ports, and begins to join the seed nodes. A new `data_dir` is private to the
    /// process's user. An empty node waits up to 10 s for its seed nodes, so that it knows whether it lacks data.
    ///
    /// New `policies` and `placement` rules apply at once, as with `rules_wait: false`, because only its program can start this node again.
    ///
    /// # Errors
    /// A port or the directory is in use, or a file cannot be read.
    pub async fn start(mut config: Config) -> Result<Server, ServerError> {
        config.rules_wait = false;
        let ports = Arc::new(OpenPorts::bind(&config)?);
        let server = Server::open(config, ports).await?;
        server.store.first_contact().await;
        Ok(server)
    }

    /// Like [`Server::start`], but does not wait for the seed nodes. The ports come first: if the node is running already, a second
    /// start fails before it touches the data.
    pub(crate) async fn open(config: Config, ports: Arc<OpenPorts>) -> Result<Server, ServerError> {
        let start = move || {
            let (process, config) = NodeProcess::start(&config, &ports)?;
            let (stop, stopping) = (CancellationToken::new(), CancellationToken::new());
            Ok(Server {
                store: process.store.clone(),
                services: process.services.clone(),
                progress: process.progress.clone(),
                address: config.listen(),
                redis_address: config.redis_listen(),
                credentials: process.credentials.clone(),
                has_seeds: config.has_seeds(),
                has_next_rules: process.has_next_rules,
                stopping: stopping.clone(),
                stop: stop.clone().drop_guard(),
                task: tokio::spawn(process.run(stop, stopping)),
            })
        };
        // Opening a disk can take seconds.
        tokio::task::spawn_blocking(start)
            .await
            .map_err(|error| ServerError::start("start the node", error))?
    }

    /// The address on which the node listens for HTTP clients and peers. In place of port 0, it has the chosen one.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The address on which the node listens for Redis clients, if it has a `redis_port`.
    pub fn redis_address(&self) -> Option<SocketAddr> {
        self.redis_address
    }

    /// The keys and values. A clone can go to other tasks; its calls fail once the node has stopped.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// The members of the cluster, including this node, ordered by id.
    ///
    /// # Errors
    /// The node is overloaded, or has stopped.
    pub async fn members(&self) -> Result<Vec<ClusterMember>, StoreError> {
        self.store.members().await
    }

    /// The events since the start of the node, and all later ones.
    pub fn events(&self) -> NodeEvents {
        self.store.events()
    }

    /// Waits until this node has the data of the members that answer, and can reach all keys. A node with seed nodes or
    /// other members waits for at least one of them, however long that takes.
    ///
    /// # Errors
    /// The node has stopped.
    pub async fn caught_up(&self) -> Result<(), StoreError> {
        self.store.caught_up(self.has_seeds).await
    }

    /// Waits until the node stops by itself, because an operator made it leave its cluster or its disk failed.
    /// [`Server::shut_down`] then returns the failure, if there is one.
    pub async fn stopping(&self) {
        self.stopping.cancelled().await;
    }

    /// Refuses new writes, finishes the requests in progress, and closes the ports and the disk. The node stays a member
    /// of its cluster, and can be started again.
    ///
    /// # Errors
    /// The node has failed before. All confirmed writes are durable nevertheless.
    pub async fn shut_down(self) -> Result<(), ServerError> {
        drop(self.stop);
        self.task.await.map_err(|error| ServerError::start("finish the shutdown", error))?
    }

    /// Waits until the node asks to be started again, because all members have the rules of its configuration.
    pub(crate) async fn rules_due(&self) {
        let mut events = self.events();
        while self.has_next_rules
            && let Some(event) = events.next().await
        {
            if event.name == RULES_DUE {
                return;
            }
        }
        std::future::pending().await
    }

    /// Reloads tokens, secrets and certificates from their files. After an error, the old ones stay in use.
    pub(crate) fn reload(&self, config: &Config) {
        self.credentials.reload(config);
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").field("is_stopping", &self.stopping.is_cancelled()).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
