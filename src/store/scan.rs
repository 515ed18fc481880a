//! Reads rows in key order: from this node's disk, or from all nodes that hold partitions. Listings, exports, and the
//! commands of Redis and Consul differ only in what they do with each row.

use std::collections::BTreeMap;
use std::time::Duration;

use super::disk;
use super::error::StoreError;
use super::row::KeyRow;
use super::span::{KeySpan, Position};
use super::state::{ScanPermit, Store};
use crate::model::{Key, KeyRecord, PartitionId, Policies, Reply, Request, UnservedPartition, Version};
use crate::storage::Read;
use crate::storage::rows::walk::RecordWalk;

/// A page ends after this many rows, including deleted and expired ones.
pub(super) const PAGE_ROWS_MAX: usize = 10_000;
/// A page ends after reading this many bytes.
const PAGE_BYTES_MAX: usize = 64 << 20;
/// A page ends after this time, because the storage engine cannot reuse disk pages while a snapshot is open.
const PAGE_TIME_MAX: Duration = Duration::from_secs(1);
/// Rows read from the disk at first; a row has up to 1 MiB.
const BATCH: usize = 16;
/// Rows read at a time after a group: only the first row of each group is needed.
const BATCH_IN_GROUPS: usize = 2;
/// Rows that other nodes are asked for at a time. They bound their replies in bytes.
const BATCH_OF_PARTITIONS: u32 = 256;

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
    unserved: BTreeMap<PartitionId, UnservedPartition>,
}

impl Store {
    /// Shows `visit` the rows of one page. Without placement rules, they come from one snapshot. If `is_partial`,
    /// partitions that no reachable node serves are left out.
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
        if !self.is_partitioned() {
            let permit = permit.clone();
            let read = move |store: &Store| {
                let _permit = permit;
                store.snapshot_of_keys(|disk, is_filling| {
                    if is_filling {
                        return Ok(Err(StoreError::filling()));
                    }
                    let millis = disk::read_millis(disk, store.now())?;
                    let mut has_time = || store.0.clock.now().mono < ends;
                    Ok(walk.read(disk, &store.0.policies, millis, &mut has_time).map(|()| walk))
                })?
            };
            return self.blocking(read).await;
        }
        while !walk.is_over() {
            let query = walk.rest().query(BATCH_OF_PARTITIONS);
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
                let query = walk.rest().query(BATCH_OF_PARTITIONS);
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
        Walk { span, found, visit, last, following, rows: 0, bytes: 0, is_full: false, unserved }
    }

    /// Reads rows from a disk until the page is full, a limit is reached, or no row is left.
    pub fn read(
        &mut self,
        disk: &dyn Read,
        policies: &Policies,
        millis: u64,
        has_time: &mut dyn FnMut() -> bool,
    ) -> Result<(), StoreError> {
        while !self.is_over() {
            let batch = match self.last {
                _ if self.is_full => 1,
                Some(Position::Group(_)) => BATCH_IN_GROUPS,
                Some(Position::Key(_)) | None => BATCH,
            };
            let mut rows = RecordWalk::new(
                disk,
                self.rest().range(),
                self.span.is_reverse(),
                self.span.need(millis),
                batch,
            )
            .listed();
            loop {
                let Some((key, mut record)) = rows.next().transpose()? else { return Ok(()) };
                if record.versions().is_empty() {
                    record = crate::collections::fill_head(disk, &key, record, millis)?;
                }
                let is_passed = self.last.as_ref().is_some_and(|last| last.covers(key.as_bytes()));
                self.take(KeyRow::new(key, record, policies, millis))?;
                self.is_full |= self.rows.is_multiple_of(BATCH) && !has_time();
                if is_passed || self.following.is_some() {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Visits a row. The page ends only before a further row, which saves the client of the last page a request.
    fn take(&mut self, mut row: KeyRow) -> Result<(), StoreError> {
        if self.last.as_ref().is_some_and(|last| last.covers(row.key.as_bytes())) {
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
