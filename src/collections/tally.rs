//! Counts the entries of a large sorted section in a B-tree, so that ranks and indexes take logarithmic time.
//!
//! A *leaf* is a span of entries, and a *page* lists leaves or further pages. Each page has two rows, so that a write changes only the small one:
//!
//! ```text
//! /c | owner 00 01 | section | page | 0  → the first place and the number of each child
//! /c | owner 00 01 | section | page | 1  → the number of entries under each child
//! ```
//!
//! The summary counts the first and the last leaf, so most pushes and pops change no page. A new tally has a single leaf, from which
//! reviews split one after the other. A tally with an unreadable page gives no answer, and the next write replaces it.

use serde::{Deserialize, Serialize};

use super::entries::{Entries, EntryPlace, INDEX, PlaceSpan, after, below, borrowed, overlap};
use crate::storage::{Batch, Read, Storage, StorageError};

/// The rows of one tally.
pub(super) struct TallyRows {
    pub entries: Entries,
    /// The beginning of the keys of its pages.
    pub pages: Vec<u8>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct EntryTally {
    /// A leaf or a page is split once it has more than twice this many entries or children.
    width: u64,
    root: u64,
    /// The number of pages on the way to a leaf.
    height: usize,
    next_page: u64,
    /// No entry lies outside. Reads within it do not pass the removed entries of earlier pops.
    #[serde(with = "super::places::span")]
    span: PlaceSpan,
    /// The first and the last leaf. An only leaf counts as the last.
    edges: [EdgeLeaf; 2],
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
struct EdgeLeaf {
    /// The end of the first leaf, or the start of the last one.
    #[serde(with = "serde_bytes")]
    border: EntryPlace,
    count: u64,
    /// Its count in the pages.
    stored: u64,
}

#[derive(Clone, Copy)]
enum Target<'a> {
    Place(&'a [u8]),
    /// By the counts in the pages. A larger one gives the last leaf.
    Index(u64),
}

/// A leaf, and the pages above it from the root on.
struct Leaf {
    path: Vec<PathPage>,
    start: EntryPlace,
    /// `None` for the last leaf.
    end: Option<EntryPlace>,
    before: u64,
    count: u64,
}

struct PathPage {
    id: u64,
    children: Vec<u8>,
    counts: Vec<u64>,
    /// The child on the way to the leaf.
    at: usize,
}

#[derive(Clone)]
struct Child {
    /// The first child of a page begins with that page instead.
    start: EntryPlace,
    page: u64,
    count: u64,
}

impl TallyRows {
    fn key(&self, page: u64, row: u8) -> Vec<u8> {
        [&self.pages[..], &page.to_be_bytes(), &[row]].concat()
    }

    fn put_counts(&self, batch: &mut Batch, page: u64, counts: &[u64]) {
        batch.put(INDEX, self.key(page, 1), postcard::to_vec(counts).expect("these are numbers"));
    }

    /// Returns the page as the child of another.
    fn put_page(&self, batch: &mut Batch, page: u64, children: &[Child]) -> Child {
        let named = Vec::from_iter(children.iter().map(|child| (&child.start[..], child.page)));
        let counts = Vec::from_iter(children.iter().map(|child| child.count));
        batch.put(INDEX, self.key(page, 0), postcard::to_vec(&named).expect("these are bytes"));
        self.put_counts(batch, page, &counts);
        Child { start: children[0].start.clone(), page, count: counts.iter().sum() }
    }

    fn remove_page(&self, batch: &mut Batch, page: u64) {
        batch.remove(INDEX, self.key(page, 0));
        batch.remove(INDEX, self.key(page, 1));
    }

    /// Removes all pages. A million entries have about 250.
    pub fn clear(&self, store: &mut impl Storage) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        for (key, _) in store.scan(INDEX, borrowed(&below(&self.pages)), usize::MAX, false)? {
            batch.remove(INDEX, key);
        }
        if batch.is_empty() { Ok(()) } else { store.apply(batch) }
    }
}

impl EntryTally {
    /// Begins to count `count` entries in a span.
    pub fn new(
        store: &mut impl Storage,
        rows: &TallyRows,
        span: PlaceSpan,
        count: u64,
        width: u64,
    ) -> Result<EntryTally, StorageError> {
        rows.clear(store)?;
        let mut batch = Batch::default();
        rows.put_page(&mut batch, 0, &[Child { start: Vec::new(), page: 0, count }]);
        store.apply(batch)?;
        let edges = [EdgeLeaf::default(), EdgeLeaf { border: Vec::new(), count, stored: count }];
        Ok(EntryTally { width, root: 0, height: 1, next_page: 1, span, edges })
    }

    /// The number of entries before a place.
    pub fn rank(
        &self,
        store: &dyn Read,
        rows: &TallyRows,
        place: &[u8],
    ) -> Result<Option<u64>, StorageError> {
        if *place <= *self.span.start {
            return Ok(Some(0));
        }
        let Some(leaf) = self.find(store, rows, Target::Place(place))? else { return Ok(None) };
        let (before, span) = (self.before(&leaf), self.span_of(&leaf));
        Ok(Some(before + rows.entries.pass(store, span.start..span.end.min(place.to_vec()), u64::MAX)?.0))
    }

    /// The entry with this many before it.
    pub fn select(
        &self,
        store: &dyn Read,
        rows: &TallyRows,
        index: u64,
    ) -> Result<Option<EntryPlace>, StorageError> {
        let first = &self.edges[0];
        let target = index.checked_sub(first.count).map_or(0, |rest| rest + first.stored);
        let Some(leaf) = self.find(store, rows, Target::Index(target))? else { return Ok(None) };
        let wanted = index.saturating_sub(self.before(&leaf)) + 1;
        let (passed, last) = rows.entries.pass(store, self.span_of(&leaf), wanted)?;
        Ok(last.filter(|_| passed == wanted))
    }

    /// Counts an entry that has been stored or removed. Returns whether the pages were readable.
    pub fn follow(
        &mut self,
        store: &mut impl Storage,
        rows: &TallyRows,
        place: &[u8],
        is_added: bool,
    ) -> Result<bool, StorageError> {
        if is_added && *place < *self.span.start {
            self.span.start = place.to_vec();
        }
        if is_added && *place >= *self.span.end {
            self.span.end = after(place);
        }
        let (change, [first, last]) = (if is_added { 1 } else { -1 }, &mut self.edges);
        let edge =
            if *place < *first.border { Some(first) } else { Some(last).filter(|it| *place >= *it.border) };
        let count = match edge {
            Some(edge) => {
                edge.count = edge.count.saturating_add_signed(change);
                Some(edge.count)
            }
            None => self.add(store, rows, Target::Place(place), change)?,
        };
        match count {
            Some(count) if count == 0 || is_added && count > 2 * self.width => {
                self.reshape(store, rows, place)
            }
            count => Ok(count.is_some()),
        }
    }

    /// Whether the last leaf has yet to be split.
    pub fn is_coarse(&self) -> bool {
        self.edges[1].count > 2 * self.width
    }

    /// Splits one leaf from the last. Returns whether the pages were readable.
    pub fn refine(&mut self, store: &mut impl Storage, rows: &TallyRows) -> Result<bool, StorageError> {
        self.reshape(store, rows, &self.edges[1].border.clone())
    }

    /// Changes the count of a leaf in all pages above it. Returns the new count.
    fn add(
        &self,
        store: &mut impl Storage,
        rows: &TallyRows,
        target: Target<'_>,
        change: i64,
    ) -> Result<Option<u64>, StorageError> {
        let (Some(leaf), mut batch) = (self.find(store, rows, target)?, Batch::default()) else {
            return Ok(None);
        };
        for PathPage { id, mut counts, at, .. } in leaf.path {
            counts[at] = counts[at].saturating_add_signed(change);
            rows.put_counts(&mut batch, id, &counts);
        }
        store.apply(batch)?;
        Ok(Some(leaf.count.saturating_add_signed(change)))
    }

    /// Removes the leaf at a place if it is empty, and splits it otherwise. Returns whether the pages were readable.
    fn reshape(
        &mut self,
        store: &mut impl Storage,
        rows: &TallyRows,
        place: &[u8],
    ) -> Result<bool, StorageError> {
        let ends = [Target::Place(&[]), Target::Index(u64::MAX)];
        for (edge, end) in self.edges.iter().zip(ends).filter(|(edge, _)| edge.count != edge.stored) {
            if self.add(store, rows, end, edge.count as i64 - edge.stored as i64)?.is_none() {
                return Ok(false);
            }
        }
        let Some(leaf) = self.find(store, rows, Target::Place(place))? else { return Ok(false) };
        let (mut parts, span) = (Vec::new(), self.span_of(&leaf));
        let part = |start, count| Child { start, page: 0, count };
        match (leaf.count, leaf.start.is_empty(), &leaf.end) {
            (0, true, None) => parts.push(part(Vec::new(), 0)),
            (0, true, Some(_)) => self.span.start = span.end,
            (0, false, None) => self.span.end = span.start,
            (0, false, Some(_)) => {}
            (count, ..) => match rows.entries.pass(store, span, self.width + 1)? {
                (passed, Some(middle)) if passed > self.width && count > self.width => {
                    parts = vec![part(leaf.start, self.width), part(middle, count - self.width)];
                }
                _ => return Ok(false),
            },
        }
        self.replace(store, rows, leaf.path, parts)?;
        let (Some(first), Some(last)) = (self.find(store, rows, ends[0])?, self.find(store, rows, ends[1])?)
        else {
            return Ok(false);
        };
        let edge = |border, count| EdgeLeaf { border, count, stored: count };
        self.edges = [
            first.end.map_or_else(EdgeLeaf::default, |end| edge(end, first.count)),
            edge(last.start, last.count),
        ];
        Ok(true)
    }

    /// Replaces a leaf by none, one or two. The pages above it go or split likewise.
    fn replace(
        &mut self,
        store: &mut impl Storage,
        rows: &TallyRows,
        path: Vec<PathPage>,
        mut parts: Vec<Child>,
    ) -> Result<(), StorageError> {
        let mut batch = Batch::default();
        for PathPage { id, children, counts, at } in path.into_iter().rev() {
            let children = children_in(&children).into_iter().zip(counts);
            let mut children = Vec::from_iter(children.map(|((start, page), count)| Child {
                start: start.into(),
                page,
                count,
            }));
            if let Some(first) = parts.first_mut() {
                first.start.clone_from(&children[at].start);
            }
            children.splice(at..=at, std::mem::take(&mut parts));
            let is_spare_root = id == self.root && self.height > 1 && children.len() == 1;
            if is_spare_root {
                (self.root, self.height) = (children[0].page, self.height - 1);
            }
            if children.is_empty() || is_spare_root {
                rows.remove_page(&mut batch, id);
            } else if children.len() as u64 > 2 * self.width {
                let (left, right) = children.split_at(children.len() / 2);
                parts = vec![
                    rows.put_page(&mut batch, id, left),
                    rows.put_page(&mut batch, self.new_page(), right),
                ];
            } else {
                rows.put_page(&mut batch, id, &children);
                // The sum of its counts has not changed.
                break;
            }
        }
        if parts.len() > 1 {
            (self.root, self.height) = (self.new_page(), self.height + 1);
            rows.put_page(&mut batch, self.root, &parts);
        }
        store.apply(batch)
    }

    fn new_page(&mut self) -> u64 {
        self.next_page += 1;
        self.next_page - 1
    }

    fn find(
        &self,
        store: &dyn Read,
        rows: &TallyRows,
        target: Target<'_>,
    ) -> Result<Option<Leaf>, StorageError> {
        let mut leaf = Leaf { path: Vec::new(), start: Vec::new(), end: None, before: 0, count: 0 };
        let mut id = self.root;
        for _ in 0..self.height {
            let [children, counts] = [0, 1].map(|row| store.get(INDEX, &rows.key(id, row)));
            let (children, counts) = (children?.unwrap_or_default(), counts?.unwrap_or_default());
            let (named, counts) =
                (children_in(&children), postcard::from_bytes::<Vec<u64>>(&counts).unwrap_or_default());
            if named.is_empty() || named.len() != counts.len() {
                return Ok(None);
            }
            let mut at = 0;
            while named.get(at + 1).is_some_and(|(next, _)| match target {
                Target::Place(place) => *next <= place,
                Target::Index(index) => leaf.before + counts[at] <= index,
            }) {
                (leaf.before, at) = (leaf.before + counts[at], at + 1);
            }
            if at > 0 {
                leaf.start = named[at].0.to_vec();
            }
            leaf.end = named.get(at + 1).map(|(next, _)| next.to_vec()).or(leaf.end);
            leaf.count = counts[at];
            let parent = std::mem::replace(&mut id, named[at].1);
            leaf.path.push(PathPage { id: parent, children, counts, at });
        }
        Ok(Some(leaf))
    }

    /// The number of entries before a leaf, with the changes of the first one that the pages lack.
    fn before(&self, leaf: &Leaf) -> u64 {
        let first = &self.edges[0];
        if leaf.start.is_empty() { 0 } else { (leaf.before + first.count).saturating_sub(first.stored) }
    }

    fn span_of(&self, leaf: &Leaf) -> PlaceSpan {
        overlap(leaf.start.clone()..leaf.end.as_ref().unwrap_or(&self.span.end).clone(), &self.span)
    }
}

fn children_in(row: &[u8]) -> Vec<(&[u8], u64)> {
    postcard::from_bytes(row).unwrap_or_default()
}
