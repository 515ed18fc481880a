//! The marks of passes in key order, from format 12 on. They are rows of [`Table::Positions`], and are dropped with these.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::damaged;
use crate::model::NodeId;
use crate::model::key_mark::PassMark;
use crate::storage::{Batch, Read, StorageError, Table};

/// The id of the peer follows this in the name of a row. No id begins with it.
const PREFIX: &[u8] = &[0];
/// The rows of positions begin here.
pub(super) const END: &[u8] = &[1];

/// Stores the mark in the keys of a peer, or removes it.
pub(crate) fn put(batch: &mut Batch, peer: &NodeId, mark: Option<&PassMark>) {
    let name = [PREFIX, peer.as_str().as_bytes()].concat();
    match mark {
        Some(mark) => batch.put(Table::Positions, name, postcard::to_vec(mark).expect("plain data")),
        None => batch.remove(Table::Positions, name),
    }
}

pub(crate) fn load(store: &impl Read) -> Result<BTreeMap<NodeId, PassMark>, StorageError> {
    let range = (Bound::Included(PREFIX), Bound::Excluded(END));
    let decode = |(name, value): &(Vec<u8>, Vec<u8>)| {
        let peer = NodeId::new(std::str::from_utf8(&name[PREFIX.len()..]).ok()?).ok()?;
        Some((peer, postcard::from_bytes(value).ok()?))
    };
    let rows = store.scan(Table::Positions, range, usize::MAX, false)?;
    rows.iter().map(|row| decode(row).ok_or_else(|| damaged("mark", "not of a pass"))).collect()
}
