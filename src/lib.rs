//! Reknit is a key-value store without a leader. Every node takes reads and writes, even while it is cut off from the
//! others, and all nodes agree again once they can talk. This crate runs such a node inside your program.
//!
//! ```
//! use reknit::{Config, ListOptions, Mutation, Server};
//!
//! # #[tokio::main]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! # let folder = tempfile::tempdir()?;
//! # let data_dir = folder.path().to_str().unwrap();
//! # let port = &std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?.port().to_string();
//! // Further nodes join with the setting `seed_nodes`.
//! let config = Config::from_settings([("node_id", "a"), ("port", port), ("data_dir", data_dir)])?;
//! let server = Server::start(config).await?;
//! server.caught_up().await?;
//!
//! let store = server.store();
//! let tag = store.put("users/anna", "Berlin").await?;
//! assert_eq!(store.get("users/anna").await?.unwrap().value, "Berlin");
//!
//! // Renames the key, unless it has changed on this node.
//! store.apply([Mutation::delete("users/anna").if_tag(tag), Mutation::put("users/anne", "Berlin")]).await?;
//! assert_eq!(store.list(ListOptions::prefix("users/")).await?.values.len(), 1);
//!
//! server.shut_down().await?;
//! # Ok(())
//! # }
//! ```
//!
//! | to do this | start with |
//! |---|---|
//! | run a node | [`Server`], [`Config`] |
//! | read, write and list keys | [`Store`] |
//! | use maps and sets that merge | [`Store::map_put`], [`Store::set_add`], [`Store::elements`] |
//! | follow changes | [`Store::watch`] |
//! | test a program under partitions and crashes | [`TestCluster`] |
//! | use a node in another process | [`client`] |
//!
//! The store is eventually consistent. A condition holds on one node, not in the cluster, so it cannot serve as a lock.
//! The *policy* of a key decides about concurrent writes: by default the last writer wins, and `siblings`, `counter` and
//! `history` keep all. The folder `docs/` of the repository describes these, and all settings.
//!
//! A node that is still copying data refuses listings and watches, so wait for `caught_up` first. After an
//! error of the kind `Unconfirmed`, repeat a put or a delete; an increment may count twice. After `Conflict`,
//! read with `get_all`, and write one value with their tag.
#![cfg_attr(
    not(all(feature = "server", feature = "simulation")),
    allow(dead_code, unused_imports, reason = "some items have users only in the server or the simulator")
)]

// The modules are listed in reading order. Each uses only the modules before it; `tests/layers.rs` checks this.
// Before `driver`, time, randomness and disk are arguments. Only the storage engine and `text` open files.
mod model;
mod storage;
mod protocol;
mod collections;
mod explain;
mod node;
mod partitioned;
#[cfg(any(test, feature = "simulation"))]
mod testing;
mod text;
mod driver;
mod store;
#[cfg(feature = "server")]
mod http;
#[cfg(feature = "server")]
mod api;
mod redis;
#[cfg(any(feature = "server", feature = "simulation"))]
mod config;
#[cfg(any(feature = "server", feature = "simulation"))]
mod assembly;
#[cfg(feature = "server")]
mod server;
#[cfg(feature = "server")]
mod test_cluster;
#[cfg(feature = "server")]
pub mod client;
#[cfg(feature = "server")]
mod cli;
#[cfg(feature = "simulation")]
#[doc(hidden)]
pub mod internals;

// For the programs of this repository.
#[cfg(feature = "server")]
#[doc(hidden)]
pub use cli::{main, name_commit, serve::main as serve};

#[cfg(feature = "server")]
pub use config::{Config, ConfigError};
pub use model::collection::CollectionKind;
pub use model::{Key, MemberState};
#[cfg(feature = "server")]
pub use server::{Server, ServerError};
pub use store::{
    Changes, ClusterMember, CollectionElement, ElementPage, KeyDescription, KeyValue, ListOptions, Mutation,
    NodeEvent, NodeEvents, Page, ReadOptions, Store, StoreError, StoreErrorKind, Tag, Watch,
};
#[cfg(feature = "server")]
pub use test_cluster::TestCluster;
