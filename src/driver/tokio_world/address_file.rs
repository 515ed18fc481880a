//! Keeps the last addresses of peers in a file, so that a restarted node reaches them without a name server.
//!
//! The file is only a cache. A node whose file is missing or damaged waits for its look-ups.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use reknit_actor::parts::create_whole;
use tokio_util::sync::CancellationToken;

use super::peer_context::PeerContext;

const FILE: &str = "reknit.addresses";

/// Reads the file, and writes it after each change until `stop` is cancelled.
pub(super) fn keep_addresses(shared: Arc<PeerContext>, data_dir: &Path, stop: CancellationToken) {
    let path = data_dir.join(FILE);
    let stored = std::fs::read(&path).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok());
    shared.transport.last_addresses.restore(stored.unwrap_or_default());
    tokio::spawn(stop.run_until_cancelled_owned(write_changes(shared, path)));
}

async fn write_changes(shared: Arc<PeerContext>, path: PathBuf) {
    loop {
        let table = shared.transport.last_addresses.changed().await;
        let path = path.clone();
        let write = move || {
            create_whole(&path, |mut file| std::io::Write::write_all(&mut file, &serde_json::to_vec(&table)?))
        };
        if let Ok(Err(error)) = tokio::task::spawn_blocking(write).await {
            tracing::warn!(node = %shared.me.id, event = "addresses-not-stored",
                "cannot write {FILE}: {error}; after a restart, this node needs a name server to find its peers");
        }
    }
}
