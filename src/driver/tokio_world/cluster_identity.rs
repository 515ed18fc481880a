//! The identity of the cluster that this node belongs to: a random id and a random key.
//!
//! The first node of a cluster draws both. Every node that joins receives them from the peer that it connects
//! to. Nodes with different ids refuse each other, so two clusters never merge because an address was reused.
//!
//! A node that has seed nodes cannot know whether it is the first. It starts with a *provisional* identity of
//! its own, and gives it up when it reaches another cluster.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock, RwLock};

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::storage::format1::ConvertedState;

/// The file name of the identity in the data directory.
const FILE: &str = "reknit.cluster";

/// Maximum number of remembered ids of clusters that have joined this one.
const FORMER_MAX: usize = 16;

/// The identity of a cluster.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClusterCredentials {
    /// The random id.
    pub id: Uuid,
    /// A random key that all members share. Clients never see it.
    pub key: [u8; 32],
    /// Whether the node would still give up this identity for that of another cluster.
    pub is_provisional: bool,
    /// Ids of clusters that have joined this one, at most [`FORMER_MAX`]. A node that still has one of these ids
    /// joins this cluster when it connects.
    pub former: Vec<Uuid>,
}

/// The result of comparing the identities of two connected nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Comparison {
    /// Both nodes belong to the same cluster.
    Same,
    /// This node takes over the identity of the peer.
    Join,
    /// The peer takes over the identity of this node.
    PeerJoins,
    /// This node must first join the cluster of its seed nodes.
    NotJoined,
    /// The nodes belong to different clusters.
    Different,
}

impl std::fmt::Debug for ClusterCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ClusterCredentials({}, is_provisional: {})", self.id, self.is_provisional)
    }
}

impl ClusterCredentials {
    /// Draws a new identity from random bytes.
    pub fn new(random: [u8; 32], is_provisional: bool) -> ClusterCredentials {
        let id: [u8; 32] = blake3::derive_key("reknit 2026-12 cluster id", &random);
        let id = id.first_chunk().expect("32 bytes are more than 16");
        let key = blake3::derive_key("reknit 2026-12 cluster key", &random);
        ClusterCredentials {
            id: uuid::Builder::from_random_bytes(*id).into_uuid(),
            key,
            is_provisional,
            former: Vec::new(),
        }
    }

    /// Compares the identities of two nodes. Both sides of a connection come to matching results.
    ///
    /// A node with a provisional identity joins an established cluster only through a connection that it has opened.
    /// Otherwise, a cluster that still connects to the previous owner of this node's address could take over the
    /// node.
    pub fn compare(&self, peer: &ClusterCredentials, dialed_by_me: bool) -> Comparison {
        if self.id == peer.id {
            return Comparison::Same;
        }
        let is_lower = self.id < peer.id;
        match (peer.former.contains(&self.id), self.former.contains(&peer.id)) {
            (false, false) => {}
            (true, true) if is_lower => return Comparison::PeerJoins,
            (true, _) => return Comparison::Join,
            (false, true) => return Comparison::PeerJoins,
        }
        match (self.is_provisional, peer.is_provisional) {
            (false, false) => Comparison::Different,
            (true, true) if !is_lower => Comparison::Join,
            (true, true) | (false, true) => Comparison::PeerJoins,
            (true, false) if dialed_by_me => Comparison::Join,
            (true, false) => Comparison::NotJoined,
        }
    }

    /// The identity of this node after it has joined the cluster of a peer. The other nodes of its old cluster can
    /// follow, because `former` contains the old id.
    pub fn joined(&self, peer: &ClusterCredentials) -> ClusterCredentials {
        let mut former = peer.former.clone();
        for id in self.former.iter().chain([&self.id]) {
            if *id != peer.id && !former.contains(id) {
                former.push(*id);
            }
        }
        former.drain(..former.len().saturating_sub(FORMER_MAX));
        ClusterCredentials { former, ..peer.clone() }
    }
}

/// The identity in use, and its file. Cheap to clone. A change applies to all clones.
#[derive(Clone, Debug)]
pub struct ClusterIdentity {
    current: Arc<RwLock<ClusterCredentials>>,
    directory: Option<PathBuf>,
    converted: Arc<OnceLock<ConvertedCluster>>,
}

/// The past of a cluster whose data was converted from format 1. It had no identity, and signed with its secret.
pub(crate) struct ConvertedCluster {
    /// The secrets that it may have had. The empty one stands for none.
    pub(crate) secrets: Vec<Vec<u8>>,
    pub(crate) state: ConvertedState,
}

impl std::fmt::Debug for ConvertedCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("ConvertedCluster").field(&self.state).finish()
    }
}

impl ClusterIdentity {
    /// An identity that is not stored.
    pub fn unstored(cluster: ClusterCredentials) -> ClusterIdentity {
        ClusterIdentity {
            current: Arc::new(RwLock::new(cluster)),
            directory: None,
            converted: Arc::default(),
        }
    }

    /// Whether a data directory has an identity.
    pub(crate) fn is_stored_in(directory: &Path) -> bool {
        directory.join(FILE).exists()
    }

    /// Records that the node's data was converted from format 1. Only the first call counts.
    pub(crate) fn set_converted(&self, state: ConvertedState, secrets: &[Vec<u8>]) {
        let secrets = secrets.iter().cloned().chain([Vec::new()]).collect();
        self.converted.get_or_init(|| ConvertedCluster { secrets, state });
    }

    /// The past of the cluster, if the node's data was converted from format 1.
    pub(crate) fn converted(&self) -> Option<&ConvertedCluster> {
        self.converted.get()
    }

    /// Reads the identity from a data directory. Stores `new` if there is none.
    ///
    /// # Errors
    /// The file cannot be read or written, or is invalid.
    pub fn open(directory: &Path, new: ClusterCredentials) -> io::Result<ClusterIdentity> {
        let path = directory.join(FILE);
        let named = |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
        let stored = match std::fs::read(&path) {
            Ok(text) => Some(serde_json::from_slice(&text).map_err(|error| named(error.into()))?),
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            Err(error) => return Err(named(error)),
        };
        let is_new = stored.is_none();
        let cluster: ClusterCredentials = stored.unwrap_or(new);
        let current = Arc::new(RwLock::new(cluster.clone()));
        let identity =
            ClusterIdentity { current, directory: Some(directory.to_owned()), converted: Arc::default() };
        if is_new {
            identity.replace(cluster).map_err(named)?;
        }
        Ok(identity)
    }

    /// The current identity.
    pub fn get(&self) -> ClusterCredentials {
        self.current.read().expect("nobody panics while holding it").clone()
    }

    /// Replaces the identity durably.
    ///
    /// # Errors
    /// The file cannot be written. The old identity stays in use.
    pub fn replace(&self, cluster: ClusterCredentials) -> io::Result<()> {
        let mut current = self.current.write().expect("nobody panics while holding it");
        if let Some(directory) = &self.directory {
            std::fs::create_dir_all(directory)?;
            let mut file = tempfile::NamedTempFile::new_in(directory)?;
            file.write_all(&serde_json::to_vec(&cluster)?)?;
            file.as_file().sync_all()?;
            file.persist(directory.join(FILE)).map_err(|error| error.error)?;
            File::open(directory)?.sync_all()?;
        }
        *current = cluster;
        Ok(())
    }
}

#[cfg(test)]
#[path = "cluster_identity_tests.rs"]
mod tests;
