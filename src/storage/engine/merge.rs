//! Merges [runs](super::run): many of a similar size into one, and all into their table once they weigh half as much as it.
//!
//! A step moves one range of keys from the inputs to the target, in one transaction. So a merge needs no space for a second copy,
//! and continues after a crash.

use std::ops::Bound;

use itertools::Itertools;
use redb::ReadableTable;

use super::block::BLOCK_BYTES_MAX;
use super::block_reader;
use super::block_writer::write_changes;
use super::database::{OpenDatabase, definition};
use super::errors::broken;
use super::run::{self, BASE, SortedRun};
use super::sorted_changes::SortedChanges;
use super::view::DurableView;
use crate::storage::{Batch, RowChange, StorageError, Table};

/// Minimum number of runs that are merged into one.
const INPUTS_MIN: usize = 8;
/// The result is at least this many times as large as the oldest of them.
const GROWTH_MIN: u64 = 6;
/// Runs enter their table when they weigh as much as it, divided by this number.
const BASE_SHARE: u64 = 2;

/// The next merge to work on.
pub struct RunMerge {
    /// Indexes of runs, oldest first.
    inputs: Vec<usize>,
    /// `None` for a new run.
    target: Option<u64>,
}

impl RunMerge {
    /// Finds the smallest merge that is due or has begun. If `is_tight`, no run may stay.
    pub fn next(view: &DurableView, is_tight: bool) -> Result<Option<RunMerge>, StorageError> {
        let mut due = Vec::new();
        for table in Table::ALL {
            let all: Vec<(usize, &SortedRun)> = view.runs_of(table).collect();
            let Some((_, latest)) = all.first() else { continue };
            let merge = |runs: &[(usize, &SortedRun)], target| RunMerge {
                inputs: runs.iter().rev().map(|(at, _)| *at).collect(),
                target,
            };
            let mut groups = all.chunk_by(|(_, one), (_, other)| one.target == other.target).peekable();
            let free = groups.next_if(|_| latest.target.is_none()).unwrap_or_default();
            let weight: u64 = free.iter().map(|(_, run)| run.weight.max(run.bytes)).sum();
            let is_heavy = weight * BASE_SHARE >= view.block_count(table)? * BLOCK_BYTES_MAX as u64;
            let is_similar = |runs: &&[(usize, &SortedRun)]| {
                runs[runs.len() - 1].1.bytes * GROWTH_MIN <= runs.iter().map(|(_, run)| run.bytes).sum()
            };
            if groups.peek().is_none() && (is_tight || is_heavy) {
                due.push(merge(free, Some(BASE)));
                continue;
            }
            due.extend(groups.next().map(|begun| merge(begun, begun[0].1.target)));
            let similar = (INPUTS_MIN..=free.len()).rev().map(|count| &free[..count]).find(is_similar);
            due.extend(similar.map(|runs| merge(runs, None)));
        }
        Ok(due
            .into_iter()
            .min_by_key(|merge| merge.inputs.iter().map(|at| view.runs[*at].bytes).sum::<u64>()))
    }

    /// Writes about `bytes_max` bytes. `view` must be the last committed state.
    pub fn step(
        &self,
        database: &OpenDatabase,
        view: &DurableView,
        bytes_max: usize,
    ) -> Result<(), StorageError> {
        let (table, is_base) = (view.runs[self.inputs[0]].table, self.target == Some(BASE));
        let bytes = if is_base { bytes_max / (BASE_SHARE as usize + 2) } else { bytes_max };
        let (mut last, mut is_end) = self.cut(view, bytes / BLOCK_BYTES_MAX + 1)?;
        let mut batch = Batch::default();
        for at in &self.inputs {
            let range = (Bound::Included(&*view.runs[*at].from), Bound::Included(&*last));
            for row in block_reader::range(view.run_table(*at)?, run::ROWS, range, false)? {
                let (key, value) = row?;
                match is_base {
                    true => {
                        batch.push(RowChange { table, key: &key, value: run::untagged(value).as_deref() })
                    }
                    false => batch.put(run::ROWS, key, value),
                }
            }
        }
        let mut rows = SortedChanges::new(vec![&batch]);
        database.change(|write, runs| {
            let (mut new, mut growth) = (SortedRun::new(table, runs), 0);
            let target = self.target.unwrap_or(new.id);
            new.weight = self.inputs.iter().map(|at| runs[*at].weight).sum();
            if is_base {
                growth = write_changes(
                    &mut write.open_table(definition(table)).map_err(broken)?,
                    &mut rows,
                    bytes_max,
                )?
                .growth;
                if let Some(taken) = rows.peek().and(rows.last_taken()).filter(|taken| *taken.key < *last) {
                    (last, is_end) = (taken.key.to_vec(), false);
                }
            } else {
                runs.iter_mut()
                    .find(|run| run.id == target)
                    .unwrap_or(&mut new)
                    .append(write, rows, &last)?;
            }
            for at in &self.inputs {
                runs[*at].target = Some(target);
                runs[*at].drop_rows(write, (!is_end).then_some(&last))?;
            }
            if self.target.is_none() {
                runs.insert(self.inputs[0], new);
            }
            runs.retain(|run| !(is_end && run.table == table && run.target == Some(target)));
            Ok(growth)
        })
    }

    /// The key at which the first blocks of the inputs end, and whether these are all.
    fn cut(&self, view: &DurableView, blocks: usize) -> Result<(Vec<u8>, bool), StorageError> {
        let mut inputs = Vec::new();
        for at in &self.inputs {
            let stored = view.run_table(*at)?.iter().map_err(broken)?;
            inputs.push(stored.map_ok(|(key, _)| key.value().to_vec()));
        }
        let mut keys = inputs.into_iter().kmerge_by(|one, other| one.as_ref().ok() < other.as_ref().ok());
        let last = keys.by_ref().take(blocks).try_fold(Vec::new(), |_, key| key).map_err(broken)?;
        let is_end = keys.all(|key| key.is_ok_and(|key| key == last));
        Ok((last, is_end))
    }
}

#[cfg(test)]
#[path = "merge_tests.rs"]
mod tests;
