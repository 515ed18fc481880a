//! The state that the node, the readers and the flush share, and consistent snapshots of it.
//!
//! A snapshot combines one committed state of redb with the layers above it, up to one turn. Readers hold no
//! lock and copy nothing. They wait only while another thread indexes a turn.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::{ArcSwap, Guard};

use super::block::is_state;
use super::database::OpenDatabase;
use super::directory::FILE;
use super::errors::name_it;
use super::key_filter::KeyFilter;
use super::lane;
use super::layer::{Layer, Rows, overlay};
use super::layer_writer::{LayerWriter, RowLayout};
use super::merge::RunMerge;
use super::row_cache::RowCache;
use super::view::DurableView;
use crate::storage::format::Format;
use crate::storage::memory::is_empty;
use crate::storage::rows::rebuilt;
use crate::storage::{Batch, Range, RawRow, Read, StorageError, Table, format};

/// The rows of redb and the recent turns above them.
#[derive(Debug)]
pub struct DurableState {
    contents: ArcSwap<Contents>,
    /// The last turn that readers may see.
    last_turn: AtomicU64,
    /// The percentage of the oldest layer that its flush has written.
    percent_flushed: AtomicUsize,
}

#[derive(Clone, Debug)]
struct Contents {
    /// The last committed state of redb.
    durable: Arc<DurableView>,
    /// The layers with the turns after that state, oldest first. Only the last layer still receives turns.
    layers: Vec<Arc<Layer>>,
    /// Some tables of the layer before these. redb holds their rows, too, but finds them more slowly.
    flushed: Option<Arc<Layer>>,
    /// `filter` and `cache` describe only the rows that no layer overrides. So they stay valid until a flush is complete.
    filter: KeyFilter,
    cache: Arc<RowCache>,
    /// See [`Read::may_be_outdated`]. No running node marks a replica that way, so the first answer holds.
    is_outdated: OnceLock<bool>,
    /// It is dropped last: the view must end before the database is closed.
    database: Arc<OpenDatabase>,
}

impl Contents {
    /// The last committed state of redb, without recent turns.
    fn committed(database: &Arc<OpenDatabase>) -> Result<Contents, StorageError> {
        let durable = Arc::new(DurableView::new(database)?);
        Ok(Contents {
            durable,
            layers: Vec::new(),
            flushed: None,
            filter: KeyFilter::default(),
            cache: Arc::new(RowCache::new(database.memory.rows())),
            is_outdated: OnceLock::new(),
            database: database.clone(),
        })
    }
}

impl DurableState {
    /// A store without recent turns.
    ///
    /// # Errors
    /// Fails if a table is missing.
    pub fn new(database: OpenDatabase) -> Result<DurableState, StorageError> {
        let contents = Contents::committed(&Arc::new(database))?;
        contents.durable.open_all()?;
        Ok(DurableState {
            contents: ArcSwap::from_pointee(contents),
            last_turn: 0.into(),
            percent_flushed: 0.into(),
        })
    }

    /// The database that holds the rows at present.
    pub fn database(&self) -> Arc<OpenDatabase> {
        self.contents.load().database.clone()
    }

    /// Fails if any read has met a damaged page.
    pub fn check_sound(&self) -> Result<(), StorageError> {
        let checked = self.contents.load().database.check_sound();
        checked.map_err(|error| name_it(FILE, error))
    }

    /// The last committed state of redb.
    pub fn view(&self) -> Arc<DurableView> {
        self.contents.load().durable.clone()
    }

    /// This layout, unless an earlier release must still be able to read the store.
    pub fn allowed(&self, wanted: RowLayout) -> Result<RowLayout, StorageError> {
        match format::of(&Snapshot::new(self)) {
            Ok(format) if format >= Format::SORTED_RUNS => Ok(wanted),
            Ok(_) | Err(StorageError::Format(_)) => Ok(RowLayout::Blocks),
            Err(error) => Err(error),
        }
    }

    /// Continues with another database that has the same rows. The old one is closed after its last snapshot. No flush may
    /// run.
    pub fn set_database(&self, database: OpenDatabase) -> Result<(), StorageError> {
        let durable = Arc::new(DurableView::new(&database)?);
        self.contents.store(Arc::new(Contents { durable, database: Arc::new(database), ..self.contents() }));
        Ok(())
    }

    /// The layer that the next flush writes.
    pub fn oldest_layer(&self) -> Arc<Layer> {
        self.contents.load().layers[0].clone()
    }

    /// The number of the last turn that redb holds. `None` if the store has no write-ahead log yet.
    pub fn flushed(&self) -> Result<Option<u64>, StorageError> {
        self.database().flushed()
    }

    /// Replaces the recent turns. `last_turn` is the last one of them.
    pub fn set_layers(&self, layers: Vec<Arc<Layer>>, last_turn: u64) {
        self.last_turn.store(last_turn, Ordering::Release);
        self.contents.store(Arc::new(Contents { layers, ..self.contents() }));
    }

    /// Shows a durable turn to readers.
    pub fn add_turn(&self, turn: u64, changes: Vec<Batch>) {
        let contents = self.contents.load();
        contents.layers.last().expect("a store with a log has a layer").add(turn, changes);
        self.last_turn.store(turn, Ordering::Release);
    }

    /// Begins a new layer. Returns the previous layer, which receives no more turns. No flush may run.
    pub fn freeze(&self) -> Arc<Layer> {
        let mut contents = self.contents();
        let frozen = contents.layers.last().expect("a store with a log has a layer").clone();
        self.percent_flushed.store(0, Ordering::Relaxed);
        contents.layers.push(Arc::default());
        self.contents.store(Arc::new(contents));
        frozen
    }

    /// Writes the oldest layer to redb. `last_turn` is its last turn. Before each transaction, `budget` returns
    /// the number of bytes that it may write. If that is zero, the flush stops and returns `false`.
    ///
    /// A transaction replaces pages, and the next ones reuse them. Several small transactions therefore need less space than a large
    /// one. Until the last of them, the layer still overrides what redb holds, also after a crash.
    pub fn flush(
        &self,
        last_turn: u64,
        layout: RowLayout,
        budget: impl Fn() -> usize,
    ) -> Result<bool, StorageError> {
        let (layers, database) = (self.contents.load().layers.clone(), self.database());
        let is_complete = self.write(&layers[0], layout, budget, Some(last_turn))?;
        if is_complete {
            self.percent_flushed.store(100, Ordering::Relaxed);
            let committed = Contents::committed(&database)?;
            let written = layers[0].batches(Table::Records).flat_map(Batch::iter).map(|change| change.key);
            let filter = self.contents().filter.after_flush(written, &committed.durable)?;
            let flushed = Some(Arc::new(layers[0].read_tables()));
            self.contents.store(Arc::new(Contents {
                layers: layers[1..].to_vec(),
                flushed,
                filter,
                ..committed
            }));
        }
        Ok(is_complete)
    }

    /// Merges runs until about `bytes` are written, in transactions like those of a flush.
    pub fn merge(
        &self,
        mut bytes: usize,
        is_tight: bool,
        budget: impl Fn() -> usize,
    ) -> Result<(), StorageError> {
        let database = self.database();
        while let Some(merge) = RunMerge::next(&self.view(), is_tight)?.filter(|_| bytes > 0)
            && let bytes_max @ 1.. = budget()
        {
            merge.step(&database, &self.view(), bytes_max)?;
            bytes = bytes.saturating_sub(bytes_max);
            let durable = Arc::new(DurableView::new(&database)?);
            self.contents.store(Arc::new(Contents { durable, ..self.contents() }));
        }
        Ok(())
    }

    /// Lets redb count its free pages. It frees the pages of ended readers only with a commit, so an empty one comes first.
    pub fn count_pages(&self) -> Result<(), StorageError> {
        let database = self.database();
        database.change(|_, _| Ok(0))?;
        database.count_spare_bytes()?;
        let durable = Arc::new(DurableView::new(&database)?);
        self.contents.store(Arc::new(Contents { durable, ..self.contents() }));
        Ok(())
    }

    /// The progress of the running flush.
    pub fn percent_flushed(&self) -> usize {
        self.percent_flushed.load(Ordering::Relaxed)
    }

    /// Writes changes directly to redb. The store must not have a log. `flushed` is the number of the last turn
    /// before the log begins.
    pub fn commit(&self, changes: Vec<Batch>, flushed: Option<u64>) -> Result<(), StorageError> {
        let layer = Layer::default();
        layer.add(0, changes);
        self.write(&layer, RowLayout::Compact, || usize::MAX, flushed)?;
        self.contents.store(Arc::new(Contents::committed(&self.database())?));
        Ok(())
    }

    fn write(
        &self,
        layer: &Layer,
        layout: RowLayout,
        budget: impl Fn() -> usize,
        flushed: Option<u64>,
    ) -> Result<bool, StorageError> {
        let mut writer = LayerWriter::new(layer, &self.view(), self.allowed(layout)?)?;
        let database = self.database();
        while let bytes_max @ 1.. = budget() {
            if writer.commit(&database, bytes_max, flushed)? {
                return Ok(true);
            }
            self.percent_flushed.store(writer.percent_written(), Ordering::Relaxed);
            // The view before keeps the replaced pages in use.
            let durable = Arc::new(DurableView::new(&database)?);
            self.contents.store(Arc::new(Contents { durable, flushed: None, ..self.contents() }));
        }
        Ok(false)
    }

    fn contents(&self) -> Contents {
        Contents::clone(&self.contents.load())
    }
}

/// The state of a store after a certain turn.
#[derive(Debug)]
pub struct Snapshot {
    contents: Guard<Arc<Contents>>,
    turn: u64,
    has_row_cache: bool,
}

impl Snapshot {
    /// The state after the last durable turn.
    pub fn new(store: &DurableState) -> Snapshot {
        // Load the contents before the turn. They then contain every turn up to `turn`. If a new layer has begun in
        // between, they end with the complete previous layer, which is a consistent state, too.
        let contents = store.contents.load();
        let turn = store.last_turn.load(Ordering::Acquire);
        Snapshot { contents, turn, has_row_cache: false }
    }

    /// Keeps the rows that this snapshot reads from redb. The node's loop does not, because it mostly replaces them.
    pub fn with_row_cache(self) -> Snapshot {
        Snapshot { has_row_cache: true, ..self }
    }

    /// All layers, latest first.
    fn latest_layers(&self) -> impl Iterator<Item = &Arc<Layer>> {
        self.contents.layers.iter().rev().chain(&self.contents.flushed)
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
            for lane in lane::of_range(table, range) {
                rows = overlay(layer.range(lane, range, self.turn, reverse), rows, reverse);
            }
        }
        Ok(rows)
    }
}

impl Read for Snapshot {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        if let Some(change) = self.latest_layers().find_map(|layer| layer.get(table, key, self.turn)) {
            return Ok(change.value.map(Vec::from));
        }
        let Contents { durable, filter, cache, .. } = &**self.contents;
        if table == Table::Records && filter.lacks(key) {
            return Ok(None);
        }
        let read = || durable.get(table, key);
        // Each read of an absent key asks for the same few rows of the node's state.
        let is_cached = (self.has_row_cache || is_state(table, key)) && durable.block_count(table)? > 0;
        if is_cached { cache.get_or_read(table, key, read) } else { read() }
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
        self.contents.database.check_reader(self.contents.durable.commits)?;
        self.range(table, range, reverse)?.take(limit).collect()
    }

    fn may_be_outdated(&self) -> bool {
        *self.contents.is_outdated.get_or_init(|| rebuilt::is_any_outdated(self).unwrap_or(true))
    }
}
