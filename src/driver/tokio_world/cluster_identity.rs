//! The files with the identity of the cluster. [`crate::protocol::identity`] has its rules.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock, RwLock};

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::protocol::identity::{Belonging, Founding};
pub use crate::protocol::identity::{ClusterCredentials, Comparison};
use crate::storage::format1::ConvertedState;

/// The file name of the identity in the data directory.
const FILE: &str = "reknit.cluster";
/// The state of a founder. Earlier releases refuse further fields in [`FILE`].
const FOUNDING_FILE: &str = "reknit.founding";
/// The seed node from which the identity stems. The file is gone within a minute after that node has become a member.
const SOURCE_FILE: &str = "reknit.source";

/// The identity in use, and its file. Cheap to clone. A change applies to all clones.
#[derive(Clone, Debug)]
pub struct ClusterIdentity {
    current: Arc<RwLock<Belonging>>,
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
            current: Arc::new(RwLock::new(Belonging::stored(cluster, None))),
            directory: None,
            converted: Arc::default(),
        }
    }

    /// Whether a data directory has an identity.
    pub(crate) fn is_stored_in(directory: &Path) -> bool {
        directory.join(FILE).exists()
    }

    /// Fails if a file of the identity in a data directory cannot be read.
    pub(crate) fn check_files(directory: &Path) -> io::Result<()> {
        read::<ClusterCredentials>(&directory.join(FILE))?;
        read::<Option<Founding>>(&directory.join(FOUNDING_FILE)).map(drop)
    }

    /// Gives another data directory the same identity, if there is one.
    pub(crate) fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
        let Some(cluster) = read::<ClusterCredentials>(&from.join(FILE))? else { return Ok(()) };
        let founding = read::<Option<Founding>>(&from.join(FOUNDING_FILE)).unwrap_or_default().flatten();
        store(to, &Belonging::stored(cluster, founding))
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
        ClusterIdentity::open_with(directory, |stored| stored.unwrap_or(Belonging::stored(new, None)))
    }

    /// Like [`ClusterIdentity::open`]. `start` gets the stored state, if there is one.
    pub(crate) fn open_with(
        directory: &Path,
        start: impl FnOnce(Option<Belonging>) -> Belonging,
    ) -> io::Result<ClusterIdentity> {
        let stored = match read(&directory.join(FILE))? {
            Some(cluster) => {
                let mut stored = Belonging::stored(cluster, read(&directory.join(FOUNDING_FILE))?.flatten());
                // Without it, the node only refuses more.
                stored.source = read(&directory.join(SOURCE_FILE)).unwrap_or_default();
                Some(stored)
            }
            None => None,
        };
        let is_new = stored.is_none();
        let current = start(stored);
        // A later start writes nothing, because it must succeed on a full disk.
        if is_new {
            store(directory, &current)?;
        }
        Ok(ClusterIdentity {
            current: Arc::new(RwLock::new(current)),
            directory: Some(directory.to_owned()),
            converted: Arc::default(),
        })
    }

    /// The current identity.
    pub fn get(&self) -> ClusterCredentials {
        self.current.read().expect("nobody panics while holding it").cluster.clone()
    }

    pub(super) fn belonging(&self) -> Belonging {
        self.current.read().expect("nobody panics while holding it").clone()
    }

    /// Replaces the identity durably.
    ///
    /// # Errors
    /// The file cannot be written. The old identity stays in use.
    pub fn replace(&self, cluster: ClusterCredentials) -> io::Result<()> {
        self.update(|belonging| belonging.cluster = cluster).map(drop)
    }

    /// Makes a change durable, and then uses it. Returns whether the key has changed.
    pub(super) fn update(&self, change: impl FnOnce(&mut Belonging)) -> io::Result<bool> {
        let mut current = self.current.write().expect("nobody panics while holding it");
        let mut next = current.clone();
        change(&mut next);
        if let Some(directory) = &self.directory
            && next.source != current.source
        {
            store_source(directory, &next)?;
        }
        if let Some(directory) = &self.directory
            && (next.cluster != current.cluster || next.founding != current.founding)
        {
            store(directory, &next)?;
        }
        Ok(std::mem::replace(&mut *current, next).cluster.key != current.cluster.key)
    }
}

fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    match std::fs::read(path) {
        Ok(text) => serde_json::from_slice(&text).map_err(|error| named(path, &error.into())).map(Some),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(named(path, &error)),
    }
}

/// A crash between the two files leaves a founder that is ready to join once more, never one that has lost its way to the cluster.
fn store(directory: &Path, belonging: &Belonging) -> io::Result<()> {
    let identity = || write(directory, FILE, &belonging.cluster);
    let founding = || write(directory, FOUNDING_FILE, &belonging.founding);
    if ClusterIdentity::is_stored_in(directory) {
        identity().and_then(|()| founding())
    } else {
        founding().and_then(|()| identity())
    }
}

fn store_source(directory: &Path, belonging: &Belonging) -> io::Result<()> {
    let path = directory.join(SOURCE_FILE);
    match &belonging.source {
        Some(source) => write(directory, SOURCE_FILE, source),
        None if path.exists() => std::fs::remove_file(&path).map_err(|error| named(&path, &error)),
        None => Ok(()),
    }
}

fn write(directory: &Path, name: &str, content: &impl Serialize) -> io::Result<()> {
    let path = directory.join(name);
    let attempt = || {
        std::fs::create_dir_all(directory)?;
        let mut file = tempfile::NamedTempFile::new_in(directory)?;
        file.write_all(&serde_json::to_vec(content)?)?;
        file.as_file().sync_all()?;
        file.persist(&path).map_err(|error| error.error)?;
        File::open(directory)?.sync_all()
    };
    attempt().map_err(|error| named(&path, &error))
}

fn named(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

#[cfg(test)]
#[path = "cluster_identity_tests.rs"]
mod tests;
