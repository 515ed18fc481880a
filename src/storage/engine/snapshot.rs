//! The state that the node, the readers and the flush share, and consistent snapshots of it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use arc_swap::{ArcSwap, Guard};

use super::changes::ChangeList;
use super::database::{DurableView, OpenDatabase};
use super::layer::{Layer, Rows, overlay};
use crate::storage::memory::is_empty;
use crate::storage::{Range, RawRow, Read, StorageError, Table};

/// The rows of redb and the recent turns above them.
#[derive(Debug)]
pub struct Store {
    // It is dropped first: the view must end before the database is closed.
    contents: ArcSwap<Contents>,
    /// The last turn that readers may see.
    last_turn: AtomicU64,
    database: OpenDatabase,
}

#[derive(Clone, Debug)]
struct Contents {
    /// The last committed state of redb.
    durable: Arc<DurableView>,
    /// The layers with the turns after that state, oldest first. Only the last layer still receives turns.
    layers: Vec<Arc<Layer>>,
    /// The layer before these. redb holds its rows, too, but finds them more slowly. It stays until the next flush.
    flushed: Option<Arc<Layer>>,
}

impl Store {
    /// A store without recent turns.
    ///
    /// # Errors
    /// Fails if a table is missing.
    pub fn new(database: OpenDatabase) -> Result<Store, StorageError> {
        let durable = DurableView::new(&database)?;
        durable.open_all()?;
        let contents = Contents { durable: Arc::new(durable), layers: Vec::new(), flushed: None };
        Ok(Store { contents: ArcSwap::from_pointee(contents), last_turn: AtomicU64::new(0), database })
    }

    /// The number of the last turn that redb holds. `None` if the store has no write-ahead log yet.
    pub fn flushed(&self) -> Result<Option<u64>, StorageError> {
        self.database.flushed()
    }

    /// Replaces the recent turns. `last_turn` is the last one of them.
    pub fn set_layers(&self, layers: Vec<Arc<Layer>>, last_turn: u64) {
        let durable = self.contents.load().durable.clone();
        self.last_turn.store(last_turn, Ordering::Release);
        self.contents.store(Arc::new(Contents { durable, layers, flushed: None }));
    }

    /// Shows a durable turn to readers.
    pub fn add_turn(&self, turn: u64, changes: ChangeList) {
        let contents = self.contents.load();
        contents.layers.last().expect("a store with a log has a layer").add(turn, changes);
        self.last_turn.store(turn, Ordering::Release);
    }

    /// Begins a new layer. Returns the previous layer, which receives no more turns. No flush may run.
    pub fn freeze(&self) -> Arc<Layer> {
        let mut contents = Contents::clone(&self.contents.load());
        let frozen = contents.layers.last().expect("a store with a log has a layer").clone();
        contents.layers.push(Arc::default());
        self.contents.store(Arc::new(contents));
        frozen
    }

    /// Writes the oldest layer to redb. `last_turn` is its last turn. Before each transaction, `budget` returns
    /// the number of bytes that it may write. If that is zero, the flush stops and returns `false`.
    ///
    /// A transaction replaces pages, and the next ones reuse them. Several small transactions therefore need less space than a large
    /// one. Until the last of them, the layer still overrides what redb holds, also after a crash.
    pub fn flush(&self, last_turn: u64, budget: impl Fn() -> usize) -> Result<bool, StorageError> {
        let layers = self.contents.load().layers.clone();
        let is_complete = self.write(&layers[0], budget, Some(last_turn))?;
        if is_complete {
            self.show_committed(layers[1..].to_vec(), Some(layers[0].clone()))?;
        }
        Ok(is_complete)
    }

    /// Writes changes directly to redb. The store must not have a log. `flushed` is the number of the last turn
    /// before the log begins.
    pub fn commit(&self, changes: ChangeList, flushed: Option<u64>) -> Result<(), StorageError> {
        let layer = Layer::default();
        layer.add(0, changes);
        self.write(&layer, || usize::MAX, flushed)?;
        self.show_committed(Vec::new(), None)
    }

    fn write(
        &self,
        layer: &Layer,
        budget: impl Fn() -> usize,
        flushed: Option<u64>,
    ) -> Result<bool, StorageError> {
        let mut changes = Table::ALL.map(|table| layer.last_changes(table).peekable());
        while let bytes_max @ 1.. = budget() {
            if self.database.commit(&mut changes, bytes_max, flushed)? {
                return Ok(true);
            }
            // The view before keeps the replaced pages in use.
            self.show_committed(self.contents.load().layers.clone(), None)?;
        }
        Ok(false)
    }

    fn show_committed(
        &self,
        layers: Vec<Arc<Layer>>,
        flushed: Option<Arc<Layer>>,
    ) -> Result<(), StorageError> {
        let durable = Arc::new(DurableView::new(&self.database)?);
        self.contents.store(Arc::new(Contents { durable, layers, flushed }));
        Ok(())
    }
}

/// The state of a store after a certain turn.
#[derive(Debug)]
pub struct Snapshot {
    contents: Guard<Arc<Contents>>,
    turn: u64,
}

impl Snapshot {
    /// The state after the last durable turn.
    pub fn new(store: &Store) -> Snapshot {
        // Load the contents before the turn. They then contain every turn up to `turn`. If a new layer has begun in
        // between, they end with the complete previous layer, which is a consistent state, too.
        let contents = store.contents.load();
        let turn = store.last_turn.load(Ordering::Acquire);
        Snapshot { contents, turn }
    }

    /// The rows in `range`, in key order or in reverse order. `range` must not be inverted.
    pub fn range<'a>(
        &'a self,
        table: Table,
        range: Range<'a>,
        reverse: bool,
    ) -> Result<Rows<'a>, StorageError> {
        let mut rows = self.contents.durable.range(table, range, reverse)?;
        for layer in &self.contents.layers {
            rows = overlay(layer.range(table, range, self.turn, reverse), rows, reverse);
        }
        Ok(rows)
    }
}

impl Read for Snapshot {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let Contents { durable, layers, flushed } = &**self.contents;
        let changed = layers.iter().rev().chain(flushed).find_map(|layer| layer.get(table, key, self.turn));
        changed.map_or_else(|| durable.get(table, key), |change| Ok(change.value.map(Vec::from)))
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        if is_empty(range) {
            return Ok(Vec::new());
        }
        self.range(table, range, reverse)?.take(limit).collect()
    }
}
