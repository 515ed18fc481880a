//! The versions of one key.

use uuid::Uuid;

use super::dot::Dot;
use super::time::Stamp;
use super::version::Version;

/// The versions of one key. Policy `lww` keeps one; the other policies keep concurrent ones.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Row {
    /// In dot order, each dot once.
    pub versions: Vec<Version>,
}

impl Row {
    /// A row of one version.
    pub fn one(version: Version) -> Row {
        Row { versions: vec![version] }
    }

    /// The version with this dot.
    pub fn version(&self, dot: Dot) -> Option<&Version> {
        self.versions.iter().find(|version| version.dot == dot)
    }

    /// The dots of the versions.
    pub fn dots(&self) -> impl Iterator<Item = Dot> + '_ {
        self.versions.iter().map(|version| version.dot)
    }

    /// The latest timestamp of the versions; the earliest possible one if there are none.
    pub fn stamp(&self) -> Stamp {
        self.versions.iter().map(|version| version.stamp).max().unwrap_or_default()
    }

    /// Total size of the versions, in bytes.
    pub fn size(&self) -> usize {
        self.versions.iter().map(Version::size).sum()
    }
}

/// The entity tag of a read: the UUID of one version, or a UUIDv8 that identifies a set of versions.
pub fn tag<'a>(shown: impl IntoIterator<Item = &'a Version>) -> Option<Uuid> {
    let mut uuids: Vec<Uuid> = shown.into_iter().map(Version::uuid).collect();
    if uuids.len() < 2 {
        return uuids.pop();
    }
    uuids.sort();
    let mut hasher = blake3::Hasher::new_derive_key("reknit 2026-11 tag of a set of siblings");
    for uuid in uuids {
        hasher.update(uuid.as_bytes());
    }
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&hasher.finalize().as_bytes()[..16]);
    Some(uuid::Builder::from_custom_bytes(bytes).into_uuid())
}

impl From<Version> for Row {
    fn from(version: Version) -> Row {
        Row::one(version)
    }
}

/// The latest deadline of the values among these versions. `None` without a value, or if one has no deadline.
pub(crate) fn last_deadline(versions: &[Version]) -> Option<super::time::WallTime> {
    let deadlines = versions.iter().filter(|version| !version.tombstone).map(|value| value.expires_at);
    deadlines.reduce(|one, other| Some(one?.max(other?)))?
}
