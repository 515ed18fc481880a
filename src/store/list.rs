//! Listings: keys in order, page by page, with groups for keys that have a delimiter.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64;

use super::error::{Cause, StoreError};
use super::row::KeyRow;
use super::scan::{RowVisitor, ScannedPage, Visit};
use super::span::{KeySpan, Position, group_of};
use super::state::Store;
use crate::collections::KeyHead;
use crate::model::{Key, Version};

/// A page ends once its keys and values have this many bytes.
const PAGE_BYTES_MAX: usize = 4 << 20;
/// Maximum number of keys and groups on a page.
pub(crate) const LIMIT_MAX: usize = 1000;

/// The parameters of a listing.
#[derive(Clone, Debug, Default)]
pub(crate) struct ListQuery {
    pub prefix: Vec<u8>,
    /// Keys that contain this delimiter after the prefix are grouped. Empty: no groups.
    pub delimiter: Vec<u8>,
    /// The smallest key to list.
    pub start: Option<Vec<u8>>,
    /// All listed keys are smaller than this one.
    pub end: Option<Vec<u8>>,
    pub limit: usize,
    pub reverse: bool,
    pub keys_only: bool,
    /// Whether keys that no reachable node holds are left out.
    pub is_partial: bool,
    pub after: Option<Position>,
}

/// The keys and groups of one page.
#[derive(Default)]
pub(crate) struct ListPage {
    /// Each key with its values, or with the reason why they cannot be read: a corrupt record or a forked history.
    pub items: Vec<(Key, Result<Vec<Version>, StoreError>)>,
    pub collections: Vec<(Key, KeyHead)>,
    pub groups: Vec<Vec<u8>>,
    bytes: usize,
}

impl Store {
    /// One page of a listing.
    pub(crate) async fn list_page(&self, query: ListQuery) -> Result<ScannedPage<ListPage>, StoreError> {
        self.scan_page(query.span(), query.is_partial, ListPage::default(), self.lister(query)).await
    }

    /// One page of a listing, as `format` writes it on a blocking thread.
    pub(crate) async fn list_page_as<A: Send + 'static>(
        &self,
        query: ListQuery,
        format: impl FnOnce(ScannedPage<ListPage>) -> A + Send + 'static,
    ) -> Result<A, StoreError> {
        self.scan_page_as(query.span(), query.is_partial, ListPage::default(), self.lister(query), format)
            .await
    }

    fn lister(&self, query: ListQuery) -> impl RowVisitor<ListPage> + use<> {
        let store = self.clone();
        move |page: &mut ListPage, row: KeyRow| {
            if row.is_corrupt() {
                (store.0.on_corrupt_read)();
            }
            Ok(query.add(page, row))
        }
    }
}

impl ListQuery {
    /// The keys that are left after the previous page.
    fn span(&self) -> KeySpan {
        let span =
            KeySpan::prefix(&self.prefix).starting_at(self.start.as_deref()).live().limited_to(self.limit);
        let span = if self.keys_only { span.without_values() } else { span };
        span.ending_before(self.end.as_deref()).reversed(self.reverse).after(self.after.as_ref())
    }

    fn add(&self, page: &mut ListPage, row: KeyRow) -> Visit {
        let key = row.key.clone();
        let mut values = row.into_values();
        if values.as_ref().is_ok_and(Vec::is_empty) {
            return Visit::default();
        }
        let group = group_of(key.as_bytes(), &self.prefix, &self.delimiter);
        page.bytes += key.as_bytes().len();
        if let Some(group) = &group {
            page.groups.push(group.clone());
        } else if let Ok([version]) = values.as_deref()
            && let head @ KeyHead { kind: Some(_), .. } = KeyHead::of(version)
        {
            page.collections.push((key, head));
        } else {
            for version in values.iter_mut().flatten() {
                if self.keys_only {
                    version.value = Bytes::new();
                }
                page.bytes += version.size();
            }
            page.items.push((key, values));
        }
        let count = page.items.len() + page.collections.len() + page.groups.len();
        Visit { is_full: count >= self.limit || page.bytes >= PAGE_BYTES_MAX, group }
    }

    /// Identifies the listing that a cursor belongs to.
    fn fingerprint(&self) -> [u8; 8] {
        let mut text = vec![u8::from(self.reverse)];
        for part in [Some(&self.prefix), Some(&self.delimiter), self.start.as_ref(), self.end.as_ref()] {
            let bytes = part.map_or(&[][..], Vec::as_slice);
            text.push(u8::from(part.is_some()));
            text.extend_from_slice(&(bytes.len() as u64).to_be_bytes());
            text.extend_from_slice(bytes);
        }
        xxh3_64(&text).to_be_bytes()
    }

    /// Encodes a position as an opaque cursor.
    pub fn cursor(&self, position: &Position) -> Vec<u8> {
        let (kind, bytes) = match position {
            Position::Key(key) => (0, key),
            Position::Group(prefix) => (1, prefix),
        };
        [&[kind][..], &self.fingerprint(), bytes].concat()
    }

    /// Reads what [`ListQuery::cursor`] wrote.
    pub fn position(&self, cursor: &[u8]) -> Result<Position, StoreError> {
        let bad = |what: &str| StoreError::new(Cause::Cursor, what);
        let (head, rest) = cursor.split_at_checked(9).ok_or_else(|| bad("the cursor is truncated"))?;
        if head[1..] != self.fingerprint() {
            return Err(bad("the cursor belongs to a listing with other parameters"));
        }
        match head[0] {
            0 => Ok(Position::Key(rest.to_vec())),
            1 => Ok(Position::Group(rest.to_vec())),
            _ => Err(bad("the cursor was not issued by `next` of a listing")),
        }
    }
}

#[cfg(test)]
#[path = "list_tests.rs"]
mod tests;
