//! Writes a layer to redb, one transaction at a time. Changes that lie close together enter the blocks of their table, and
//! scattered ones become a [run](super::run).

use std::ops::Bound;

use redb::{ReadableTable, WriteTransaction};

use super::block::{BLOCK_BYTES_MAX, Block};
use super::block_writer::{WrittenBytes, write_changes};
use super::database::{OpenDatabase, definition, set_flushed};
use super::errors::broken;
use super::lane::LaneKind;
use super::layer::Layer;
use super::pieces;
use super::run::{self, SortedRun};
use super::sorted_changes::SortedChanges;
use super::view::DurableView;
use crate::storage::{Batch, StorageError, Table};

/// Changes become a run if the blocks that they touch are more than this many times as large.
const REWRITTEN_MAX: usize = 3;
/// Number of blocks from which the size of the replaced rows is estimated.
const SAMPLES: usize = 16;

/// The ways in which rows may be stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RowLayout {
    /// Only blocks, which releases before format 7 can read.
    Blocks,
    /// Also pieces, but no runs in a table that has none.
    Compact,
    /// Also runs, for changes that would rewrite more bytes than this.
    Runs(usize),
}

pub struct LayerWriter<'a> {
    /// The last one is next.
    parts: Vec<(SortedChanges<'a>, PartTarget)>,
    count: usize,
}

enum PartTarget {
    Blocks,
    Pieces,
    Run { row_bytes: u64, is_begun: bool },
}

impl<'a> LayerWriter<'a> {
    pub fn new(
        layer: &'a Layer,
        view: &DurableView,
        layout: RowLayout,
    ) -> Result<LayerWriter<'a>, StorageError> {
        let mut parts = Vec::new();
        for (table, kind) in
            itertools::iproduct!(Table::ALL, [LaneKind::Small, LaneKind::Scattered, LaneKind::Large])
        {
            let changes = layer.last_changes(table, kind);
            let target = match kind {
                _ if changes.count() == 0 => continue,
                LaneKind::Large if layout != RowLayout::Blocks => PartTarget::Pieces,
                LaneKind::Scattered
                    if view.runs_of(table).next().is_some()
                        || are_scattered(view, table, &changes, layout)? =>
                {
                    PartTarget::Run { row_bytes: row_bytes(view, table, &changes)?, is_begun: false }
                }
                _ => PartTarget::Blocks,
            };
            parts.insert(0, (changes, target));
        }
        Ok(LayerWriter { count: parts.iter().map(|(changes, _)| changes.count()).sum(), parts })
    }

    pub fn percent_written(&self) -> usize {
        100 - self.parts.iter().map(|(changes, _)| changes.count()).sum::<usize>() * 100 / self.count.max(1)
    }

    /// Writes one durable transaction of about `bytes_max` bytes. Returns whether all changes are written. If so, it also stores
    /// `flushed`, the number of the last turn that the tables contain.
    pub fn commit(
        &mut self,
        database: &OpenDatabase,
        mut bytes_max: usize,
        flushed: Option<u64>,
    ) -> Result<bool, StorageError> {
        database.change(|write, runs| {
            let mut growth = 0;
            while let Some((changes, target)) = self.parts.last_mut().filter(|_| bytes_max > 0) {
                let table = changes.peek().expect("empty parts are dropped").table;
                let written = match target {
                    PartTarget::Blocks => write_changes(
                        &mut write.open_table(definition(table)).map_err(broken)?,
                        changes,
                        bytes_max,
                    )?,
                    PartTarget::Pieces => pieces::write(write, table, changes, bytes_max)?,
                    PartTarget::Run { row_bytes, is_begun } => {
                        if !std::mem::replace(is_begun, true) {
                            runs.push(SortedRun::new(table, runs));
                        }
                        extend(write, runs.last_mut().expect("it is begun"), changes, *row_bytes, bytes_max)?
                    }
                };
                bytes_max = bytes_max.saturating_sub(written.pages);
                growth += written.growth;
                self.parts.pop_if(|(changes, _)| changes.count() == 0);
            }
            if let Some(turn) = flushed.filter(|_| self.parts.is_empty()) {
                set_flushed(write, turn)?;
            }
            Ok(growth)
        })?;
        Ok(self.parts.is_empty())
    }
}

/// Adds changes to a run. That is no growth, because the next runs use the same space.
fn extend(
    write: &WriteTransaction,
    run: &mut SortedRun,
    changes: &mut SortedChanges<'_>,
    row_bytes: u64,
    bytes_max: usize,
) -> Result<WrittenBytes, StorageError> {
    let (mut rows, mut tagged, mut last) = (Batch::default(), Vec::new(), &[][..]);
    while let Some(change) = changes.next_if(|_| rows.as_bytes().len() < bytes_max) {
        tagged.clear();
        tagged.extend_from_slice(change.value.unwrap_or_default());
        tagged.extend(change.value.map(|_| run::TAG));
        rows.put(run::ROWS, change.key, &tagged);
        (run.weight, last) = (run.weight + row_bytes, change.key);
    }
    run.append(write, SortedChanges::new(vec![&rows]), last)?;
    Ok(WrittenBytes { pages: rows.as_bytes().len(), growth: 0 })
}

fn are_scattered(
    view: &DurableView,
    table: Table,
    changes: &SortedChanges<'_>,
    layout: RowLayout,
) -> Result<bool, StorageError> {
    let RowLayout::Runs(bytes_min) = layout else { return Ok(false) };
    let bytes: usize =
        changes.rest().map(|change| change.key.len() + change.value.map_or(0, <[u8]>::len)).sum();
    let blocks_max = bytes_min.max(bytes * REWRITTEN_MAX) / BLOCK_BYTES_MAX;
    if view.block_count(table)? <= blocks_max as u64 {
        return Ok(false);
    }
    let (mut rest, mut end) = (changes.rest(), Vec::new());
    for _ in 0..=blocks_max {
        let Some(change) = rest.find(|change| *change.key > *end) else { return Ok(false) };
        let mut blocks = view.table(table)?.lower_bound(Bound::Included(change.key)).map_err(broken)?;
        let Some((key, _)) = blocks.next().map_err(broken)? else { return Ok(false) };
        end = key.value().to_vec();
    }
    Ok(true)
}

/// The average size of the stored rows around these changes. A small change can make a large row void.
fn row_bytes(view: &DurableView, table: Table, changes: &SortedChanges<'_>) -> Result<u64, StorageError> {
    let (mut sum, mut count) = (0, 0);
    for change in changes.rest().step_by(changes.count() / SAMPLES + 1) {
        let mut blocks = view.table(table)?.lower_bound(Bound::Included(change.key)).map_err(broken)?;
        if let Some((_, block)) = blocks.next().map_err(broken)? {
            sum += block.value().len() / Block::parse(block.value())?.row_count().max(1);
        }
        count += 1;
    }
    Ok((sum / count) as u64)
}
