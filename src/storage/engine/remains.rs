//! Reads all that is sound in the files of a store, without redb, and changes nothing.
//!
//! The rows come in the order in which the engine overrides them: blocks, pieces, runs, and the turns of the log.

use std::collections::BTreeMap;

use redb::{BackendError, StorageBackend, Value};

use super::block::Block;
use super::database::{LOGGED, LOGGED_CHECKED, blocks_name};
use super::directory::{FILE, LOG};
use super::errors::broken;
use super::log::{self, LogFile};
use super::pages::{CommitSlot, MAGIC, PAGE_BYTES, PageLink, RedbHeader, RegionSizes, TreePage, TreeShape};
use super::pieces::PieceName;
use super::place::Place;
use super::thin_file::{ThinFile, later_layout};
use super::verified_file::{is_unreadable, read_header};
use super::{flipped_bit, run};
use crate::storage::gaps::{GapLayer, RowGap, StoreGaps};
use crate::storage::{RowChange, StorageError, Table, format};

/// Maximum number of faults that are described.
const FAULTS_MAX: usize = 100;
/// Maximum number of pages in which a flipped bit is looked for.
const MENDED_PAGES_MAX: usize = 256;

/// The damage of a store.
#[derive(Debug, Default)]
pub(crate) struct StoreDamage {
    /// The first faults. Each names its file.
    pub faults: Vec<String>,
    pub fault_count: usize,
    pub gaps: StoreGaps,
    /// Whether a file is missing or was cut. Somebody may still have the whole file.
    pub lacks_files: bool,
    /// Whether the file has other tables than the current formats. Its rows were not read then.
    pub is_of_earlier_format: bool,
    /// No file has a later turn.
    pub(super) last_turn: u64,
    /// The right content of each page with one flipped bit, by its position.
    pub(super) corrected_pages: BTreeMap<u64, Vec<u8>>,
}

impl StoreDamage {
    pub(super) fn note(&mut self, file: &str, fault: &str) {
        self.fault_count += 1;
        if self.faults.len() < FAULTS_MAX {
            self.faults.push(format!("{file}: {fault}"));
        }
    }
}

/// Receives the content of a store.
pub(super) trait RemainsSink {
    fn take(&mut self, change: RowChange<'_>) -> Result<(), StorageError>;

    /// This many further bytes were read.
    fn advance(&mut self, bytes: u64);
}

/// The roots of tables by name. An empty table has none.
type TableRoots = BTreeMap<String, Option<PageLink>>;
/// A key and a value of redb, or `None` for the entries of a damaged page.
type TreeEntry<'a> = Option<(&'a [u8], &'a [u8])>;

/// Gives `sink` the readable rows of the store at `place`.
pub(super) fn read(place: &impl Place, sink: &mut dyn RemainsSink) -> Result<StoreDamage, StorageError> {
    let mut reader = RemainsReader {
        file: open_file(place)?,
        regions: RegionSizes::USUAL,
        damage: StoreDamage::default(),
        tried_pages: 0,
        sink,
    };
    let (flushed, logged) = reader.read_file()?;
    reader.read_log(place, flushed, logged)?;
    Ok(reader.damage)
}

/// The file as redb sees it.
struct RemainingFile {
    bytes: Box<dyn StorageBackend>,
    has_sound_header: bool,
    is_cut: bool,
    /// redb at most doubles its length, so its pages lie below this position.
    searched_bytes: u64,
}

fn open_file(place: &impl Place) -> Result<RemainingFile, StorageError> {
    let open = || {
        let (file, mut start) = (place.file()?, [0; MAGIC.len()]);
        let searched_bytes = 2 * file.len()? + (4 << 20);
        if file.len()? >= PAGE_BYTES && file.read(0, &mut start).is_ok() && start == MAGIC {
            return Ok((
                RemainingFile {
                    bytes: Box::new(file),
                    has_sound_header: true,
                    is_cut: false,
                    searched_bytes,
                },
                None,
            ));
        }
        let later = if file.len()? < PAGE_BYTES { None } else { later_layout(&file).unwrap_or_default() };
        let (file, header) = ThinFile::open_damaged(file)?;
        let (has_sound_header, is_cut) = (header.is_sound, header.is_cut);
        Ok((RemainingFile { bytes: Box::new(file), has_sound_header, is_cut, searched_bytes }, later))
    };
    match open().map_err(|error: std::io::Error| broken(error))? {
        (_, Some(layout)) => {
            Err(format::too_new(&format!("the file has the layout {layout} of a later format")))
        }
        (file, None) => Ok(file),
    }
}

struct RemainsReader<'a> {
    file: RemainingFile,
    regions: RegionSizes,
    damage: StoreDamage,
    tried_pages: usize,
    sink: &'a mut dyn RemainsSink,
}

impl RemainsReader<'_> {
    /// Reads the file of redb. Returns the last turn that it has, and a turn that the log had.
    fn read_file(&mut self) -> Result<(Option<u64>, Option<u64>), StorageError> {
        if !self.file.has_sound_header {
            self.note(FILE, "the header of the file is invalid");
        }
        let (mut tables, has_all_tables) = self.read_roots()?;
        let is_current = |table: &Table| tables.contains_key(blocks_name(*table));
        self.damage.is_of_earlier_format = has_all_tables && !Table::ALL.iter().all(is_current);
        // The format comes first, because it decides how a new store keeps the other rows.
        let others = Table::ALL.into_iter().filter(|table| *table != Table::Meta);
        for table in std::iter::once(Table::Meta).chain(others) {
            match tables.remove(blocks_name(table)) {
                Some(root) => self.read_blocks(root, blocks_name(table), table, None)?,
                None if has_all_tables => {}
                None => self.damage.gaps.rows.push(RowGap::whole(table, GapLayer::Blocks)),
            }
        }
        self.read_pieces(tables.remove("pieces").flatten())?;
        self.read_runs(&mut tables)?;
        let flushed = self.small_table(&mut tables, "flushed")?;
        let notes = self.small_table(&mut tables, "notes")?.unwrap_or_default();
        for (name, root) in tables {
            self.walk(root, &name, &mut |_, _| Ok(()))?;
        }
        let number = |value: &[u8]| value.try_into().ok().map(u64::from_le_bytes);
        // A lost table of runs, or the lost last commit, may have had newer rows of any key.
        self.damage.gaps.lacks_turns |= !has_all_tables || flushed.is_none();
        self.damage.lacks_files |= self.file.is_cut && self.damage.gaps != StoreGaps::default();
        let is_logged = |name: &[u8]| name == LOGGED.as_bytes() || name == LOGGED_CHECKED.as_bytes();
        let logged =
            notes.iter().filter(|(name, _)| is_logged(name)).filter_map(|(_, value)| number(value)).max();
        Ok((flushed.and_then(|rows| number(&rows.first()?.1)), logged))
    }

    /// Finds the tables, and verifies redb's own. Also returns whether these are all tables of the last commit.
    fn read_roots(&mut self) -> Result<(TableRoots, bool), StorageError> {
        let header = match read_header(&*self.file.bytes) {
            Err(error) if !is_unreadable(&error) => return Err(broken(error)),
            header => header.ok().flatten().unwrap_or(RedbHeader([0; _])),
        };
        let [mut last, other] = header.slots();
        let has_usual_regions =
            header.regions().header == 0 && header.regions().data == RegionSizes::USUAL.data;
        if !header.0.starts_with(MAGIC) || !has_usual_regions || !CommitSlot::is_sound(&last.0) {
            self.note(FILE, "the header of the database is invalid");
        }
        let is_sound = CommitSlot::is_sound(&last.0) || flipped_bit::mend(&mut last.0, CommitSlot::is_sound);
        if is_sound {
            let (system, _) = self.read_definitions(last.system_tables(self.regions))?;
            for (name, root) in system {
                self.walk(root, &name, &mut |_, _| Ok(()))?;
            }
            let (tables, is_whole) = self.read_definitions(last.tables(self.regions))?;
            if is_whole || !tables.is_empty() {
                return Ok((tables, is_whole));
            }
        }
        // The commit before shares most pages with the last one.
        let root = other.tables(self.regions).filter(|_| CommitSlot::is_sound(&other.0));
        let (tables, _) = self.read_definitions(root)?;
        Ok((if tables.is_empty() { self.find_earlier_tables() } else { tables }, false))
    }

    /// Searches the free pages for an earlier list of the tables, and takes the one with most sound roots. The list itself
    /// has no checksum here, but those of its roots show any mistake.
    fn find_earlier_tables(&mut self) -> TableRoots {
        let shape = TreeShape { lists_tables: true, ..TreeShape::default() };
        let read = |position, length: u64| {
            let mut bytes = vec![0; length as usize];
            self.file.bytes.read(position, &mut bytes).ok().map(|()| bytes)
        };
        let is_sound = |root: &&PageLink| {
            let bytes =
                (root.bytes <= self.file.searched_bytes).then(|| read(root.position, root.bytes)).flatten();
            bytes.is_some_and(|bytes| {
                TreePage { bytes: &bytes, shape: root.shape }.checksum() == Some(root.checksum)
            })
        };
        let mut best = (0, TableRoots::new());
        for position in (PAGE_BYTES..self.file.searched_bytes).step_by(PAGE_BYTES as usize) {
            self.sink.advance(PAGE_BYTES);
            let bytes = read(position, PAGE_BYTES).unwrap_or_default();
            let page = TreePage { bytes: &bytes, shape };
            if !page.is_leaf()
                || !page.entries().any(|(name, _)| name == blocks_name(Table::Records).as_bytes())
            {
                continue;
            }
            let mut tables = TableRoots::new();
            for (name, definition) in page.entries() {
                let root = self.regions.root_of_table(definition);
                if root.iter().all(|root| is_sound(&root)) {
                    tables.insert(String::from_utf8_lossy(name).into(), root);
                }
            }
            let sound_roots = tables.values().flatten().count();
            if sound_roots > best.0 {
                best = (sound_roots, tables);
            }
        }
        best.1
    }

    fn read_definitions(&mut self, root: Option<PageLink>) -> Result<(TableRoots, bool), StorageError> {
        let (mut tables, regions) = (TableRoots::new(), self.regions);
        let is_whole = self.walk(root, "the list of tables", &mut |_, entry| {
            let table = |(name, definition)| {
                (String::from_utf8_lossy(name).into(), regions.root_of_table(definition))
            };
            tables.extend(entry.map(table));
            Ok(())
        })?;
        Ok((tables, is_whole))
    }

    /// The entries of a table, unless a part of them is lost.
    fn small_table(
        &mut self,
        tables: &mut TableRoots,
        name: &str,
    ) -> Result<Option<Vec<crate::storage::RawRow>>, StorageError> {
        let mut rows = Vec::new();
        let is_whole = self.walk(tables.remove(name).flatten(), name, &mut |_, entry| {
            rows.extend(entry.map(|(key, value)| (key.to_vec(), value.to_vec())));
            Ok(())
        })?;
        Ok(is_whole.then_some(rows))
    }

    /// Reads the blocks of a table, or those of one of its runs, whose rows are void before `run_from`.
    fn read_blocks(
        &mut self,
        root: Option<PageLink>,
        name: &str,
        table: Table,
        run_from: Option<&[u8]>,
    ) -> Result<(), StorageError> {
        let layer = if run_from.is_some() { GapLayer::Run } else { GapLayer::Blocks };
        let (mut last_key, mut gap) = (None::<Vec<u8>>, None::<RowGap>);
        self.walk(root, name, &mut |reader, entry| {
            let rows =
                entry.map(|(key, block)| rows_of_block(run_from.map_or(table, |_| run::ROWS), key, block));
            let Some(Ok(rows)) = rows else {
                if rows.is_some() {
                    // An earlier release has copied damage into a page with a right checksum.
                    reader.note(FILE, &format!("a block of {name} is invalid"));
                }
                gap.get_or_insert_with(|| RowGap { after: last_key.clone(), ..RowGap::whole(table, layer) });
                return Ok(());
            };
            for (key, value) in rows {
                reader
                    .damage
                    .gaps
                    .rows
                    .extend(gap.take().map(|gap| RowGap { before: Some(key.clone()), ..gap }));
                let value = if run_from.is_some() { run::untagged(value) } else { Some(value) };
                if run_from.is_none_or(|from| *from <= *key) {
                    reader.sink.take(RowChange { table, key: &key, value: value.as_deref() })?;
                }
                last_key = Some(key);
            }
            Ok(())
        })?;
        self.damage.gaps.rows.extend(gap);
        Ok(())
    }

    /// A value that lacks a piece fails the hash in its record.
    fn read_pieces(&mut self, root: Option<PageLink>) -> Result<(), StorageError> {
        let mut open: Option<(Table, Vec<u8>, Vec<u8>)> = None;
        let close = |reader: &mut RemainsReader<'_>, open: Option<(Table, Vec<u8>, Vec<u8>)>| match open {
            Some((table, key, value)) => {
                reader.sink.take(RowChange { table, key: &key, value: Some(&value) })
            }
            None => Ok(()),
        };
        let is_whole = self.walk(root, "pieces", &mut |reader, entry| {
            let Some((name, piece)) = entry else { return Ok(()) };
            let (number, key, _) = PieceName::from_bytes(name);
            let Some(&table) = Table::ALL.get(usize::from(number)) else { return Ok(()) };
            close(
                reader,
                open.take_if(|(open_table, open_key, _)| (*open_table, &**open_key) != (table, key)),
            )?;
            open.get_or_insert_with(|| (table, key.to_vec(), Vec::new())).2.extend_from_slice(piece);
            Ok(())
        })?;
        if !is_whole {
            let gaps = [Table::Bodies, Table::Partitions].map(|table| RowGap::whole(table, GapLayer::Pieces));
            self.damage.gaps.rows.extend(gaps);
        }
        close(self, open)
    }

    fn read_runs(&mut self, tables: &mut TableRoots) -> Result<(), StorageError> {
        let rows = self.small_table(tables, "runs")?;
        let list =
            rows.and_then(|rows| run::decode_list(&Vec::from_iter(rows.iter().map(|(_, row)| &**row))));
        self.damage.gaps.lacks_turns |= list.is_none();
        for run in list.unwrap_or_default() {
            let name = run.name();
            self.read_blocks(tables.remove(&name).flatten(), &name, run.table, Some(&run.from))?;
        }
        Ok(())
    }

    fn read_log(
        &mut self,
        place: &impl Place,
        flushed: Option<u64>,
        logged: Option<u64>,
    ) -> Result<(), StorageError> {
        let files: [LogFile; 2] =
            [Box::new(place.log(0).map_err(broken)?), Box::new(place.log(1).map_err(broken)?)];
        let found = log::remains::read(&files, place.log_file_bytes_max(), flushed, logged)?;
        for (file, fault) in &found.faults {
            self.note(&file.map_or_else(|| LOG.join(" or "), |file| LOG[file].to_owned()), fault);
        }
        for change in found.turns.iter().flat_map(|turn| turn.iter()) {
            self.sink.take(change)?;
        }
        self.damage.gaps.lacks_turns |= !found.is_whole;
        self.damage.lacks_files |= found.lacks_files;
        self.damage.last_turn = found.last_turn;
        Ok(())
    }

    /// Shows `visit` the entries of a tree in order. Returns whether none is lost.
    fn walk(
        &mut self,
        root: Option<PageLink>,
        name: &str,
        visit: &mut dyn FnMut(&mut Self, TreeEntry<'_>) -> Result<(), StorageError>,
    ) -> Result<bool, StorageError> {
        let (mut is_whole, mut waiting) = (true, Vec::from_iter(root));
        while let Some(link) = waiting.pop() {
            let Some(bytes) = self.sound_page(link, name)? else {
                is_whole = false;
                visit(self, None)?;
                continue;
            };
            let page = TreePage { bytes: &bytes, shape: link.shape };
            if page.is_leaf() {
                page.entries().try_for_each(|entry| visit(self, Some(entry)))?;
            } else {
                waiting.extend(page.links(self.regions).into_iter().rev());
            }
        }
        Ok(is_whole)
    }

    fn sound_page(&mut self, link: PageLink, name: &str) -> Result<Option<Vec<u8>>, StorageError> {
        self.sink.advance(link.bytes);
        let place = format_args!("page {} ({name})", link.position / PAGE_BYTES);
        let mut bytes = vec![0; link.bytes as usize];
        match self.file.bytes.read(link.position, &mut bytes) {
            Err(BackendError::Io(error))
                if is_unreadable(&error) || error.kind() == std::io::ErrorKind::UnexpectedEof =>
            {
                self.note(FILE, &format!("{place} cannot be read: {error}"));
                return Ok(None);
            }
            result => result.map_err(broken)?,
        }
        let is_sound = |bytes: &[u8]| TreePage { bytes, shape: link.shape }.checksum() == Some(link.checksum);
        if is_sound(&bytes) {
            return Ok(Some(bytes));
        }
        self.tried_pages += 1;
        let is_mended = self.tried_pages <= MENDED_PAGES_MAX && flipped_bit::mend(&mut bytes, is_sound);
        let fault = if is_mended { "has one flipped bit, so nothing is lost" } else { "fails its checksum" };
        self.note(FILE, &format!("{place} {fault}"));
        if is_mended {
            self.damage.corrected_pages.insert(link.position, bytes.clone());
        }
        Ok(is_mended.then_some(bytes))
    }

    fn note(&mut self, file: &str, fault: &str) {
        self.damage.note(file, fault);
    }
}

fn rows_of_block(
    table: Table,
    key: &[u8],
    bytes: &[u8],
) -> Result<Vec<crate::storage::RawRow>, StorageError> {
    let block = Block::parse(bytes)?;
    block.verify(table, key, false)?;
    let row = |index| {
        let (mut key, mut value) = (Vec::new(), Vec::new());
        block.read_key(index, &mut key)?;
        block.read_value(index, &mut value)?;
        Ok((key, value))
    };
    (0..block.row_count()).map(row).collect()
}
