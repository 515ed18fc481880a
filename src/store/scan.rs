//! Reads rows in key order: from this node's disk, or from all nodes that hold partitions. Listings, exports, and the
//! commands of Redis and Consul differ only in what they do with each row.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use super::disk;
use super::error::StoreError;
use super::row::KeyRow;
use super::span::{KeySpan, Position};
use super::state::{ScanPermit, Store};
use crate::model::{
    Instant, Key, KeyRecord, PartitionId, Policies, RecordQuery, Reply, Request, UnservedPartition, Version,
};
use crate::storage::rows::merged_walk::{self, MergedWalk, PartitionFront};
use crate::storage::{Read, StorageError, rows};

/// A page ends after this many rows, including deleted and expired ones.
pub(super) const PAGE_ROWS_MAX: usize = 10_000;
/// A page ends after reading this many bytes.
const PAGE_BYTES_MAX: usize = 64 << 20;
/// A page ends after this time, because the storage engine cannot reuse disk pages while a snapshot is open.
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);
/// Rows between two looks at the clock.
const ROWS_PER_LOOK: usize = 16;
/// Rows read at a time after a group: only the first row of each group is needed.
const BATCH_IN_GROUPS: usize = 2;
/// Rows that other nodes are asked for after a batch that has ended within a group.
const ASKED_IN_GROUPS: usize = 16;
/// Maximum number of rows that other nodes are asked for at a time. They bound their replies in bytes.
const ASKED_MAX: usize = 1024;

/// How a scan goes on after a row.
#[derive(Default)]
pub(crate) struct Visit {
    /// Whether the page ends with this row.
    pub is_full: bool,
    /// The other keys with this prefix are left out.
    pub group: Option<Vec<u8>>,
}

impl Visit {
    /// Goes on with the next row, unless the page is full.
    pub fn until(is_full: bool) -> Result<Visit, StoreError> {
        Ok(Visit { is_full, group: None })
    }
}

/// Adds a row to the result of a scan. It runs on a blocking thread.
pub(crate) trait RowVisitor<T>:
    Fn(&mut T, KeyRow) -> Result<Visit, StoreError> + Send + 'static
{
}

impl<T, F: Fn(&mut T, KeyRow) -> Result<Visit, StoreError> + Send + 'static> RowVisitor<T> for F {}

/// A bounded part of a scan.
pub(crate) struct ScannedPage<T> {
    pub found: T,
    /// The end of the page and the key that follows; `None` if the scan is complete.
    pub next: Option<(Position, Key)>,
    /// Partitions whose keys are missing, because no reachable node serves them.
    pub unserved: Vec<UnservedPartition>,
}

/// The places at which a step of a scan has left each partition. The default knows none.
#[derive(Default)]
pub(crate) struct ScanFronts {
    partitions: Vec<PartitionId>,
    /// The end of the span. No front tells about the keys after it.
    end: Option<Bound<Vec<u8>>>,
    fronts: Vec<PartitionFront>,
}

/// A scan in progress.
pub(super) struct Walk<T, F> {
    span: KeySpan,
    pub found: T,
    visit: F,
    last: Option<Position>,
    following: Option<Key>,
    rows: usize,
    bytes: usize,
    is_full: bool,
    /// Whether the last row was of no use, because its group is left out.
    is_in_group: bool,
    unserved: BTreeMap<PartitionId, UnservedPartition>,
    /// `None` if each page has to look into all partitions.
    fronts: Option<ScanFronts>,
}

impl Store {
    /// Shows `visit` the rows of one page. They come from one snapshot if this node serves all their partitions. If
    /// `is_partial`, partitions that no reachable node serves are left out.
    pub(crate) async fn scan_page<T: Send + 'static>(
        &self,
        span: KeySpan,
        is_partial: bool,
        found: T,
        visit: impl RowVisitor<T>,
    ) -> Result<ScannedPage<T>, StoreError> {
        let permit = self.scan_permit().await;
        Ok(self.walk(Walk::new(span, found, visit), is_partial, &permit).await?.into_page())
    }

    /// Like [`Store::scan_page`] for an ascending span, and reads only the partitions whose keys are next. `fronts` comes from the step
    /// that ended at the start of the span. The page may lack keys that were added after the first step.
    pub(crate) async fn scan_step<T: Send + 'static>(
        &self,
        span: KeySpan,
        fronts: ScanFronts,
        found: T,
        visit: impl RowVisitor<T>,
    ) -> Result<(ScannedPage<T>, Option<ScanFronts>), StoreError> {
        let permit = self.scan_permit().await;
        let walk = Walk { fronts: self.is_partitioned().then_some(fronts), ..Walk::new(span, found, visit) };
        let mut walk = self.walk(walk, false, &permit).await?;
        let fronts = walk.fronts.take();
        Ok((walk.into_page(), fronts))
    }

    /// Like [`Store::scan_page`], and lets `format` turn the page into an answer on a blocking thread. The scan keeps its
    /// permit until then, so that pages cannot pile up.
    pub(super) async fn scan_page_as<T: Send + 'static, A: Send + 'static>(
        &self,
        span: KeySpan,
        is_partial: bool,
        found: T,
        visit: impl RowVisitor<T>,
        format: impl FnOnce(ScannedPage<T>) -> A + Send + 'static,
    ) -> Result<A, StoreError> {
        let permit = self.scan_permit().await;
        let page = self.walk(Walk::new(span, found, visit), is_partial, &permit).await?.into_page();
        Ok(self.blocking(move |_| Ok((format(page), permit))).await?.0)
    }

    /// Shows `visit` all rows, page by page. It has to bound the result, and fails beyond that.
    pub(crate) async fn scan_all<T: Send + 'static>(
        &self,
        span: KeySpan,
        found: T,
        visit: impl RowVisitor<T>,
    ) -> Result<T, StoreError> {
        let permit = self.scan_permit().await;
        let mut walk = Walk::new(span, found, visit);
        loop {
            walk = self.walk(walk, false, &permit).await?;
            if walk.following.is_none() {
                return Ok(walk.found);
            }
            walk = Walk::new(walk.rest(), walk.found, walk.visit);
        }
    }

    async fn walk<T: Send + 'static, F: RowVisitor<T>>(
        &self,
        mut walk: Walk<T, F>,
        is_partial: bool,
        permit: &ScanPermit,
    ) -> Result<Walk<T, F>, StoreError> {
        if !is_partial {
            self.check_settings()?;
        }
        let ends = self.0.clock.now().mono + PAGE_TIME_MAX;
        let partitions = self.partitions_below(&crate::partitioned::common_prefix(&walk.rest().query(0)));
        if !self.is_partitioned() || self.snapshot(|disk| self.has_all_rows(disk, &partitions))? {
            let permit = permit.clone();
            let read = move |store: &Store| {
                let _permit = permit;
                let is_read = store.read_snapshot(&mut walk, &partitions, ends)?;
                Ok((walk, is_read))
            };
            match self.blocking(read).await? {
                (read, true) => return Ok(read),
                (unread, false) => walk = unread,
            }
        }
        self.walk_nodes(walk, is_partial, ends).await
    }

    /// Whether a snapshot has all rows of these partitions.
    fn has_all_rows(&self, disk: &dyn Read, partitions: &[PartitionId]) -> Result<bool, StorageError> {
        let lacks_unplaced = partitions.contains(&PartitionId::UNPLACED) && rows::may_lack_keys(disk)?;
        Ok(!lacks_unplaced && self.are_readable(disk, partitions)?)
    }

    /// Reads a page from this node's disk. Returns false, and reads nothing, if other nodes have to be asked.
    fn read_snapshot<T, F: RowVisitor<T>>(
        &self,
        walk: &mut Walk<T, F>,
        partitions: &[PartitionId],
        ends: Instant,
    ) -> Result<bool, StoreError> {
        self.snapshot_of_keys(|disk, is_filling| {
            if self.is_partitioned() {
                if !self.has_all_rows(disk, partitions)? {
                    return Ok(Ok(false));
                }
            } else if is_filling {
                return Ok(Err(StoreError::filling()));
            }
            let millis = disk::read_millis(disk, self.now())?;
            let mut has_time = || self.0.clock.now().mono < ends;
            Ok(walk.read(disk, partitions, &self.0.policies, millis, &mut has_time).map(|()| true))
        })?
    }

    /// Reads a page in batches from the nodes that serve its partitions.
    async fn walk_nodes<T: Send + 'static, F: RowVisitor<T>>(
        &self,
        mut walk: Walk<T, F>,
        is_partial: bool,
        ends: Instant,
    ) -> Result<Walk<T, F>, StoreError> {
        while !walk.is_over() {
            let query = walk.next_query();
            let need = walk.span.need(self.millis()?);
            let request = match need.live_at.filter(|_| !is_partial) {
                Some(millis) => {
                    Request::ListLive { partitions: Vec::new(), query, millis, has_values: need.has_values }
                }
                None => Request::List { partitions: Vec::new(), query, is_partial },
            };
            let (mut records, mut is_complete, unserved) = self.ask_for_records(request).await?;
            if let Some(millis) =
                need.folds_at.filter(|_| is_partial && records.iter().any(|it| it.key.row_part().is_some()))
            {
                // Only the nodes with the index can show collections, and this request takes no unserved partitions.
                let query = walk.next_query();
                let mut partitions = self.partitions_below(&crate::partitioned::common_prefix(&query));
                partitions.retain(|id| unserved.iter().all(|other| other.id != *id));
                let request = Request::ListLive { partitions, query, millis, has_values: need.has_values };
                (records, is_complete, _) = self.ask_for_records(request).await?;
            }
            walk.unserved.extend(unserved.into_iter().map(|partition| (partition.id, partition)));
            let (millis, is_last) =
                (self.millis()?.max(need.live_at.unwrap_or(0)), is_complete || records.is_empty());
            let take = move |store: &Store| {
                let row = |record| KeyRow::of(record, &store.0.policies, millis);
                records.into_iter().try_for_each(|record| walk.take(row(record))).map(|()| walk)
            };
            walk = self.blocking(take).await?;
            if is_last {
                break;
            }
            walk.is_full |= self.0.clock.now().mono >= ends;
        }
        Ok(walk)
    }

    async fn ask_for_records(
        &self,
        request: Request,
    ) -> Result<(Vec<KeyRecord>, bool, Vec<UnservedPartition>), StoreError> {
        match self.ask(request, Duration::ZERO).await? {
            Reply::Records { records, is_complete, unserved } => Ok((records, is_complete, unserved)),
            other => Err(StoreError::unexpected(&other)),
        }
    }
}

impl<T, F: RowVisitor<T>> Walk<T, F> {
    pub fn new(span: KeySpan, found: T, visit: F) -> Walk<T, F> {
        let (last, following, unserved) = (None, None, BTreeMap::new());
        Walk {
            span,
            found,
            visit,
            last,
            following,
            rows: 0,
            bytes: 0,
            is_full: false,
            is_in_group: false,
            unserved,
            fronts: None,
        }
    }

    /// Reads the rows of these partitions from a disk until the page is full, a limit is reached, or no row is left. Only the keys
    /// without a partition may be in quarantine.
    pub fn read(
        &mut self,
        disk: &dyn Read,
        partitions: &[PartitionId],
        policies: &Policies,
        millis: u64,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<(), StoreError> {
        if self.is_over() {
            return Ok(());
        }
        let replicas = merged_walk::replicas(disk, partitions);
        let rest = self.rest();
        let query = rest.merged_query(millis, self.span.expected_rows());
        let may_be_damaged = |at: usize| partitions[at] == PartitionId::UNPLACED;
        let end = self.fronts.as_ref().map(|_| query.range.1.map(Vec::from));
        let mut rows = match self.fronts.take() {
            Some(known) if known.partitions == partitions && known.end == end => {
                MergedWalk::resume(&replicas, query, may_be_damaged, known.fronts)
            }
            _ => MergedWalk::new(&replicas, query, may_be_damaged)?,
        };
        while self.following.is_none() {
            let Some((key, mut record, replica)) = rows.next_record()? else { break };
            if self.last.as_ref().is_some_and(|last| last.covers(key.as_bytes())) {
                let rest = self.rest();
                if rest.is_empty() {
                    break;
                }
                rows.narrow_current(rest.merged_query(millis, BATCH_IN_GROUPS))?;
                continue;
            }
            if record.versions().is_empty() {
                record = crate::collections::fill_head(replica, &key, record, millis)?;
            }
            let mut row = KeyRow::new(key, record, policies, millis);
            if self.span.has_old_edits() && !self.is_full {
                row.add_old_edits(replica)?;
            }
            self.take(row)?;
            self.is_full |= self.rows.is_multiple_of(ROWS_PER_LOOK) && !has_time();
        }
        if end.is_some() {
            self.fronts =
                Some(ScanFronts { partitions: partitions.to_vec(), end, fronts: rows.into_fronts() });
        }
        Ok(())
    }

    /// The next batch from other nodes. It grows with the rows that the page has had, because these were not enough.
    fn next_query(&self) -> RecordQuery {
        let rows = match self.span.expected_rows().saturating_sub(self.rows) {
            _ if self.is_full => 1,
            _ if self.is_in_group => ASKED_IN_GROUPS,
            0 => self.rows,
            missing => missing.max(self.rows),
        };
        self.rest().query(rows.min(ASKED_MAX) as u32)
    }

    /// Visits a row. The page ends only before a further row, which saves the client of the last page a request.
    fn take(&mut self, mut row: KeyRow) -> Result<(), StoreError> {
        self.is_in_group = self.last.as_ref().is_some_and(|last| last.covers(row.key.as_bytes()));
        if self.is_in_group {
            return Ok(());
        }
        if self.is_full {
            self.following.get_or_insert(row.key);
            return Ok(());
        }
        self.rows += 1;
        self.bytes += row.versions().iter().map(Version::size).sum::<usize>();
        match (self.span.need(0).folds_at.and_then(|_| row.key.owner()), &mut self.last) {
            (Some(owner), last) => {
                *last = Some(Position::Group(owner.head().as_bytes().to_vec()));
                row.key = owner;
            }
            (None, Some(Position::Key(last))) => row.key.as_bytes().clone_into(last),
            (None, last) => *last = Some(Position::Key(row.key.as_bytes().to_vec())),
        }
        let Visit { is_full, group } = (self.visit)(&mut self.found, row)?;
        if let Some(group) = group {
            self.last = Some(Position::Group(group));
        }
        self.is_full = is_full || self.rows >= PAGE_ROWS_MAX || self.bytes >= PAGE_BYTES_MAX;
        Ok(())
    }

    fn rest(&self) -> KeySpan {
        self.span.clone().after(self.last.as_ref())
    }

    fn is_over(&self) -> bool {
        self.following.is_some() || self.rest().is_empty()
    }

    pub fn into_page(self) -> ScannedPage<T> {
        let unserved = self.unserved.into_values().collect();
        ScannedPage { found: self.found, next: self.last.zip(self.following), unserved }
    }
}
