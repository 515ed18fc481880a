//! The verdicts of a resync that are not carried out yet. They are rows of [`Table::Meta`].

use std::ops::Bound;

use xxhash_rust::xxh3::xxh3_64;

use super::{DOT_BYTES, damaged, decode_dot, encode_dot};
use crate::model::{Dot, NodeId};
use crate::storage::{Batch, RawRow, Read, Storage, StorageError, Table};

/// The names of all these rows begin with this.
pub(crate) const PREFIX: &[u8] = b"resync-";
/// The first name after them.
pub(crate) const END: &[u8] = b"resync.";
/// The row that makes the verdicts binding. It names the peer.
const DECIDED: &[u8] = b"resync-decided";
/// The names of pages of verdicts begin with this. The first dot of the page follows.
const PAGE: &[u8] = b"resync-page-";
/// Number of pages that are read at a time to discard them.
const DISCARDED_PAGES: usize = 64;

/// The change that a verdict makes to a version. The numbers are part of the disk format.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ResyncFate {
    Remove = 0,
    Orphan = 1,
    Reissue = 2,
}

/// Adds a page of verdicts to `batch`, unless it is empty.
pub(crate) fn put_page(batch: &mut Batch, page: &[(Dot, ResyncFate)]) {
    let Some((first, _)) = page.first() else { return };
    let mut value = Vec::new();
    for (dot, fate) in page {
        value.extend_from_slice(&encode_dot(*dot));
        value.push(*fate as u8);
    }
    value.extend_from_slice(&xxh3_64(&value).to_be_bytes());
    batch.put(Table::Meta, [PAGE, &encode_dot(*first)].concat(), value);
}

/// Removes the first page, and returns its verdicts.
pub(crate) fn take_page(store: &mut impl Storage) -> Result<Option<Vec<(Dot, ResyncFate)>>, StorageError> {
    let Some((name, value)) = pages(store, 1)?.pop() else { return Ok(None) };
    let page = decode_page(&value).ok_or_else(|| damaged("verdicts of a resync", "wrong checksum"))?;
    let mut batch = Batch::default();
    batch.remove(Table::Meta, name);
    store.apply(batch)?;
    Ok(Some(page))
}

/// Whether a page is left.
pub(crate) fn has_page(store: &impl Read) -> Result<bool, StorageError> {
    Ok(!pages(store, 1)?.is_empty())
}

/// Removes all pages.
pub(crate) fn discard(store: &mut impl Storage) -> Result<(), StorageError> {
    while has_page(store)? {
        let mut batch = Batch::default();
        pages(store, DISCARDED_PAGES)?.into_iter().for_each(|(name, _)| batch.remove(Table::Meta, name));
        store.apply(batch)?;
    }
    Ok(())
}

/// Stores that the pages are all verdicts of this peer and have to be carried out. `None` stores that this is done.
pub(crate) fn put_decided(batch: &mut Batch, peer: Option<&NodeId>) {
    match peer {
        Some(peer) => batch.put(Table::Meta, DECIDED, peer.as_str().as_bytes()),
        None => batch.remove(Table::Meta, DECIDED),
    }
}

/// The peer whose verdicts have to be carried out, if there is one.
pub(crate) fn decided(store: &impl Read) -> Result<Option<NodeId>, StorageError> {
    let Some(value) = store.get(Table::Meta, DECIDED)? else { return Ok(None) };
    let peer = std::str::from_utf8(&value).ok().and_then(|name| NodeId::new(name).ok());
    peer.map(Some).ok_or_else(|| damaged("verdicts of a resync", "not a node id"))
}

fn pages(store: &impl Read, limit: usize) -> Result<Vec<RawRow>, StorageError> {
    store.scan(Table::Meta, (Bound::Included(PAGE), Bound::Excluded(END)), limit, false)
}

fn decode_page(value: &[u8]) -> Option<Vec<(Dot, ResyncFate)>> {
    let (verdicts, _) =
        value.split_last_chunk().filter(|(rest, sum)| xxh3_64(rest).to_be_bytes() == **sum)?;
    let decode = |verdict: &[u8]| {
        let (fate, dot) = verdict.split_last()?;
        Some((
            decode_dot(dot)?,
            *[ResyncFate::Remove, ResyncFate::Orphan, ResyncFate::Reissue].get(usize::from(*fate))?,
        ))
    };
    verdicts.chunks(DOT_BYTES + 1).map(decode).collect()
}
