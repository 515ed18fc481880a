//! The identity of a disk, and whether its bootstrap is complete.

use super::cursor::Cursor;
use super::damaged;
use super::member::{put_quorum_state, quorum_state};
use crate::model::{NodeId, QuorumState, Stamp, WallTime};
use crate::storage::format::Format;
use crate::storage::{Batch, Read, StorageError, Table};

/// The owner of a disk and the state of its clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The node that uses the disk.
    pub id: NodeId,
    /// The number of starts of the node.
    pub boot_count: u64,
    /// The time at which the node first joined a cluster.
    pub joined: WallTime,
    /// The durable maximum of the hybrid logical clock.
    pub high_water: Stamp,
    /// Whether the copies on this disk count for majorities.
    pub quorum: QuorumState,
}

impl Identity {
    /// The identity of a node at its first start.
    pub fn first(id: NodeId, joined: WallTime) -> Identity {
        Identity { id, boot_count: 1, joined, high_water: Stamp::default(), quorum: QuorumState::Outside }
    }
}

const IDENTITY: &str = "identity";

/// Whether a row stores the identity of the disk.
pub(in crate::storage) fn is_identity(table: Table, key: &[u8]) -> bool {
    table == Table::Meta && key == IDENTITY.as_bytes()
}

/// Adds the identity to `batch`, in format 2.
pub fn put_identity(batch: &mut Batch, identity: &Identity) {
    put_identity_in(batch, identity, Format::SECOND);
}

/// Adds the identity to `batch`. Its first byte is the format of the store. Release d5583f5 reads no other number of a
/// format, so this byte makes it refuse later ones.
pub(crate) fn put_identity_in(batch: &mut Batch, identity: &Identity, format: Format) {
    // Each write saves this row. The fields before the id take less than 64 bytes.
    let mut value = Vec::with_capacity(64 + identity.id.as_str().len());
    value.push(u8::try_from(format.number()).expect("there are few formats"));
    value.extend_from_slice(&identity.boot_count.to_be_bytes());
    value.extend_from_slice(&identity.joined.0.to_be_bytes());
    value.extend_from_slice(&identity.high_water.millis.to_be_bytes());
    value.extend_from_slice(&identity.high_water.counter.to_be_bytes());
    put_quorum_state(&mut value, identity.quorum);
    value.extend_from_slice(identity.id.as_str().as_bytes());
    batch.put(Table::Meta, IDENTITY, value);
}

/// Returns the identity, or `None` on a new disk.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn identity(store: &(impl Read + ?Sized)) -> Result<Option<Identity>, StorageError> {
    let Some(value) = store.get(Table::Meta, IDENTITY.as_bytes())? else { return Ok(None) };
    let identity = decode_identity(&value).ok_or_else(|| damaged("identity", "not an identity row"))?;
    Ok(Some(identity))
}

pub(super) fn decode_identity(value: &[u8]) -> Option<Identity> {
    let mut at = Cursor { bytes: value, at: 0 };
    Format::new(at.u8()?.into()).ok()?;
    let boot_count = at.u64()?;
    let joined = WallTime(at.u64()?);
    let high_water = Stamp { millis: at.u64()?, counter: at.u16()? };
    let quorum = quorum_state(&mut at)?;
    let id = NodeId::new(std::str::from_utf8(&value[at.at..]).ok()?).ok()?;
    Some(Identity { id, boot_count, joined, high_water, quorum })
}

const OLD_NAMES: &str = "old-names";

/// Stores the earlier node ids of this disk that may still count as members.
pub fn put_old_names(batch: &mut Batch, names: &[NodeId]) {
    let names: Vec<&str> = names.iter().map(NodeId::as_str).collect();
    if names.is_empty() {
        batch.remove(Table::Meta, OLD_NAMES);
    } else {
        batch.put(Table::Meta, OLD_NAMES, names.join("\n").into_bytes());
    }
}

/// Returns the earlier node ids of this disk that may still count as members, oldest first.
///
/// # Errors
/// Fails if the disk is broken or the row is invalid.
pub fn old_names(store: &(impl Read + ?Sized)) -> Result<Vec<NodeId>, StorageError> {
    let Some(row) = store.get(Table::Meta, OLD_NAMES.as_bytes())? else { return Ok(Vec::new()) };
    let names = std::str::from_utf8(&row).ok().map(|names| names.split('\n').map(NodeId::new).collect());
    names.and_then(Result::ok).ok_or_else(|| damaged("old names", "not a list of node ids"))
}

const FILLING: &str = "filling";
const REFILLING: &str = "refilling";

/// Stores whether the bootstrap of this node is still incomplete. Until it is complete, a missing key may exist on
/// other nodes.
pub fn put_filling(batch: &mut Batch, is_filling: bool) {
    if is_filling {
        batch.put(Table::Meta, FILLING, Vec::new());
    } else {
        batch.remove(Table::Meta, FILLING);
    }
}

/// Whether the bootstrap of this node has begun and is not complete.
///
/// # Errors
/// Fails if the disk is broken.
pub fn is_filling(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, FILLING.as_bytes())?.is_some())
}

/// Stores whether a resync has removed values whose successors may not have arrived yet.
pub(crate) fn put_refilling(batch: &mut Batch, is_refilling: bool) {
    if is_refilling {
        batch.put(Table::Meta, REFILLING, Vec::new());
    } else {
        batch.remove(Table::Meta, REFILLING);
    }
}

/// Reads what [`put_refilling`] stored.
pub(crate) fn is_refilling(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, REFILLING.as_bytes())?.is_some())
}

/// Whether a key that is missing here may have had a value all the time: during the bootstrap, and shortly after a resync.
///
/// # Errors
/// Fails if the disk is broken.
pub fn may_lack_keys(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(is_filling(store)? || is_refilling(store)?)
}
