//! A service registry without a central server. Each instance of a service embeds a node and registers itself there.
//! It can look up other services even while the rest of the cluster cannot be reached.
//!
//! `cargo run --example service_registry` starts two nodes on free ports of this host.

use std::collections::BTreeSet;
use std::error::Error;
use std::net::TcpListener;
use std::path::Path;
use std::time::Duration;

use reknit::{Config, Mutation, Server, Store, StoreError};

/// A registration ends after this time, unless its instance renews it.
const LEASE: Duration = Duration::from_secs(30);

/// Lets two instances register, and one of them leave.
#[tokio::main]
pub async fn main() -> Result<(), Box<dyn Error>> {
    let folder = std::env::temp_dir().join(format!("service-registry-{}", std::process::id()));
    let (first, seed) = start_node("first", &folder, "").await?;
    register(first.store(), "web", "10.0.0.1:80").await?;

    let (second, _) = start_node("second", &folder, &seed).await?;
    register(second.store(), "web", "10.0.0.2:80").await?;

    // A load balancer on the second node keeps a list of all instances.
    let mut watch = second.store().watch("services/web/");
    let mut instances = BTreeSet::new();
    for round in 0..2 {
        let changes = watch.next().await?;
        if changes.is_reset {
            instances.clear();
        }
        for (key, values) in changes.keys {
            let address = String::from_utf8_lossy(key.as_bytes()).replace("services/web/", "");
            match values.is_empty() {
                true => instances.remove(&address),
                false => instances.insert(address),
            };
        }
        println!("web: {}", Vec::from_iter(instances.iter().cloned()).join(", "));
        if round == 0 {
            // The first instance stops. After a crash, its value would end at its `expires_at` instead.
            first.store().delete("services/web/10.0.0.1:80").await?;
        }
    }

    first.shut_down().await?;
    second.shut_down().await?;
    Ok(std::fs::remove_dir_all(folder)?)
}

/// Starts a node that joins the cluster of `seed`, if there is one. Also returns its address.
async fn start_node(name: &str, folder: &Path, seed: &str) -> Result<(Server, String), Box<dyn Error>> {
    let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
    let config = Config::from_settings([
        ("node_id", name),
        ("port", &address.port().to_string()),
        ("data_dir", &folder.join(name).to_string_lossy()),
        ("seed_nodes", seed),
    ])?;
    let server = Server::start(config).await?;
    tokio::time::timeout(Duration::from_secs(60), server.caught_up()).await??;
    Ok((server, address.to_string()))
}

/// Registers an instance. It has to call this again well within each [`LEASE`].
async fn register(store: &Store, service: &str, address: &str) -> Result<(), StoreError> {
    store.apply([Mutation::put(format!("services/{service}/{address}"), "up").ttl(LEASE)]).await.map(drop)
}
