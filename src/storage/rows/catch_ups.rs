//! The rows of [`Table::Meta`] about a replica's catch-ups. Earlier releases ignore them.
//!
//! ```text
//! behind               empty; the replica is catching up now
//! catch-up- | slot u8  number u64 | the dots that a peer had and this replica lacked
//! ```

use std::ops::Bound;

use super::{decode_set, encode_set};
use crate::model::DotSet;
use crate::storage::{Batch, Read, StorageError, Table};

const PREFIX: &[u8] = b"catch-up-";
const END: &[u8] = b"catch-up.";
const BEHIND: &[u8] = b"behind";

pub(crate) fn put(batch: &mut Batch, slot: u8, number: u64, news: &DotSet) {
    batch.put(
        Table::Meta,
        [PREFIX, &[slot]].concat(),
        [&number.to_be_bytes()[..], &encode_set(news)].concat(),
    );
}

/// All readable catch-ups with their numbers.
pub(crate) fn load(store: &impl Read) -> Result<Vec<(u64, DotSet)>, StorageError> {
    let decode = |(_, value): (Vec<u8>, Vec<u8>)| {
        let (number, news) = value.split_first_chunk()?;
        Some((u64::from_be_bytes(*number), decode_set(news)?))
    };
    let rows = store.scan(Table::Meta, (Bound::Included(PREFIX), Bound::Excluded(END)), usize::MAX, false)?;
    Ok(rows.into_iter().filter_map(decode).collect())
}

pub(crate) fn put_behind(batch: &mut Batch, is_behind: bool) {
    match is_behind {
        true => batch.put(Table::Meta, BEHIND, Vec::new()),
        false => batch.remove(Table::Meta, BEHIND),
    }
}

/// Whether a near peer may have keys that are missing here.
pub(crate) fn is_behind(store: &(impl Read + ?Sized)) -> Result<bool, StorageError> {
    Ok(store.get(Table::Meta, BEHIND)?.is_some())
}
