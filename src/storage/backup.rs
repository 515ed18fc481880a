//! Backups: writes all tables of a disk to one stream, and restores a disk from it. `/backup` and
//! `reknit serve --restore` use them.
//!
//! A backup holds one durable state of every table and ends with a BLAKE3 hash of everything before it. A restore
//! checks the hash before it stores anything. It does not restore the node's identity and member table, so the node
//! starts as a new one.

mod coverage;
mod other_file;
mod records;

use std::io::{self, Read as _, Write};
use std::ops::Bound;

use super::format::{self, Format};
use super::memory::Tables;
use super::rows::policies::StoredPolicies;
use super::{Batch, Range, Read, Storage, StorageError, Table, partition, rows, split};
use crate::model::file_kind::FileKind;
use crate::model::{Key, PartitionId};
pub(crate) use coverage::Coverage;
pub(crate) use records::BackupRecords;

/// A backup begins with these words, the number of its format, and the end of a line.
const TITLE: &str = "reknit backup ";
/// The first line of backups of the formats 1 and 2. Release d5583f5 reads no other, so their rows tell them apart.
const MAGIC: &[u8; 16] = b"reknit backup 1\n";
/// Maximum number of digits in the first line.
const DIGITS_MAX: usize = 5;
/// Marks the end of the rows. It stands where a row would have its table number.
const END: u8 = 0xff;
/// Number of rows read from the disk at a time.
const READ_ROWS: usize = 64;
/// A restore commits after at least this many bytes.
const WRITE_BYTES: usize = 8 << 20;
/// Maximum length of a key or value in a backup. No table has longer ones.
const PART_BYTES_MAX: u32 = 256 << 20;

/// The reason why a backup or a restore failed.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// Reading or writing the backup failed.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The store failed.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The directory already contains a store.
    #[error("the directory already contains data; restore a backup into an empty directory")]
    NotEmpty,
    /// The data is not a complete, intact backup.
    #[error("the backup is damaged: {0}")]
    Damaged(&'static str),
    /// The data does not begin like a backup. The text says what it is.
    #[error("{0}")]
    OtherFile(String),
}

/// The source of a restore, which reads its backup twice: once to check it, and once to store it.
pub(crate) trait Rewind: io::Read {
    /// Goes back to the first byte.
    fn start_again(&mut self) -> io::Result<()>;
}

impl Rewind for std::fs::File {
    fn start_again(&mut self) -> io::Result<()> {
        io::Seek::rewind(self)
    }
}

/// The size of a backup.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct BackupSize {
    /// The number of rows in all tables.
    pub rows: u64,
    /// The number of bytes in the whole backup.
    pub bytes: u64,
}

/// Writes all rows of `store` to `out`.
///
/// # Errors
/// Fails if the store or the stream fails.
pub fn write(store: &dyn Read, out: &mut dyn Write) -> Result<BackupSize, BackupError> {
    let mut encoder = BackupEncoder::begin(out, format::of(store)?)?;
    for table in Table::ALL {
        encoder.rows(out, store, table, (Bound::Unbounded, Bound::Unbounded), |_| true)?;
    }
    Ok(encoder.finish(out)?)
}

/// Writes a backup of those of the `wanted` partitions of which `store` has all keys.
pub(crate) fn write_partitions(
    store: &dyn Read,
    wanted: &[PartitionId],
    out: &mut dyn Write,
) -> Result<BackupSize, BackupError> {
    let (coverage, all) = (Coverage::of(store)?, (Bound::Unbounded, Bound::Unbounded));
    let mut wanted: Vec<PartitionId> =
        wanted.iter().copied().filter(|id| coverage.is_complete(*id)).collect();
    wanted.sort();
    wanted.dedup();
    let mut encoder = BackupEncoder::begin(out, format::of(store)?)?;
    if wanted.contains(&PartitionId::UNPLACED) {
        for table in Table::ALL.into_iter().filter(|table| *table != Table::Partitions) {
            // Another node may add a partition that this one has dropped.
            let is_kept = |key: &[u8]| table != Table::Meta || !key.starts_with(partition::DROPPED);
            encoder.rows(out, store, table, all, is_kept)?;
        }
    } else {
        encoder.rows(out, store, Table::Meta, all, |key| key == format::ROW || key == split::PLACEMENT)?;
    }
    for id in wanted.into_iter().filter(|id| *id != PartitionId::UNPLACED) {
        let (first, last) = (id.0.to_be_bytes(), [&id.0.to_be_bytes()[..], &[u8::MAX]].concat());
        let range = (Bound::Included(&first[..]), Bound::Included(&last[..]));
        encoder.rows(out, store, Table::Partitions, range, |_| true)?;
    }
    Ok(encoder.finish(out)?)
}

/// The state of a backup that is being written. A clone can continue from the place at which it was made.
#[derive(Clone)]
pub(crate) struct BackupEncoder {
    format: Format,
    hasher: blake3::Hasher,
    size: BackupSize,
}

impl BackupEncoder {
    /// Writes the first line.
    pub(crate) fn begin(out: &mut dyn Write, format: Format) -> io::Result<BackupEncoder> {
        let mut encoder =
            BackupEncoder { format, hasher: blake3::Hasher::new(), size: BackupSize::default() };
        match format {
            Format::SECOND => encoder.put(out, MAGIC)?,
            format => encoder.put(out, format!("{TITLE}{format}\n").as_bytes())?,
        }
        Ok(encoder)
    }

    pub(crate) fn format(&self) -> Format {
        self.format
    }

    /// Writes the rows in a range whose keys `is_kept` selects.
    fn rows(
        &mut self,
        out: &mut dyn Write,
        store: &dyn Read,
        table: Table,
        (first, last): Range<'_>,
        is_kept: impl Fn(&[u8]) -> bool,
    ) -> Result<(), BackupError> {
        let mut after: Option<Vec<u8>> = None;
        loop {
            let from = after.as_deref().map_or(first, Bound::Excluded);
            let page = store.scan(table, (from, last), READ_ROWS, false)?;
            let Some((key, _)) = page.last() else { return Ok(()) };
            after = Some(key.clone());
            for (key, value) in page.into_iter().filter(|(key, _)| is_kept(key)) {
                let row = BackupRow { table, key, value: Vec::new() };
                let (id, inner, name) = row.place();
                let replica = partition::PartitionReader::new(store, id);
                if let Some(value) = rows::for_backup(&replica, inner.unwrap_or(table), name, value)? {
                    self.row(out, table, &row.key, &value)?;
                }
            }
        }
    }

    pub(crate) fn row(
        &mut self,
        out: &mut dyn Write,
        table: Table,
        key: &[u8],
        value: &[u8],
    ) -> io::Result<()> {
        self.size.rows += 1;
        self.put(out, &[table as u8])?;
        for part in [key, value] {
            let length = u32::try_from(part.len()).expect("rows are far below 4 GiB");
            self.put(out, &length.to_be_bytes())?;
            self.put(out, part)?;
        }
        Ok(())
    }

    /// Writes the number of rows and the hash.
    pub(crate) fn finish(mut self, out: &mut dyn Write) -> io::Result<BackupSize> {
        self.put(out, &[END])?;
        self.put(out, &self.size.rows.to_be_bytes())?;
        let hash = *self.hasher.finalize().as_bytes();
        self.put(out, &hash)?;
        Ok(self.size)
    }

    fn put(&mut self, out: &mut dyn Write, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.size.bytes += bytes.len() as u64;
        out.write_all(bytes)
    }
}

/// Checks that a backup is complete and intact. Stores nothing.
///
/// # Errors
/// Fails if the backup is damaged, has a later format, or cannot be read.
pub fn check(source: &mut dyn io::Read) -> Result<BackupSize, BackupError> {
    Ok(inspect(source)?.size)
}

/// The size and the kind of an intact backup.
pub(crate) struct BackupContent {
    pub(crate) size: BackupSize,
    pub(crate) is_format_1: bool,
    /// The rows of [`Table::Meta`], also those of the partitions.
    meta: Tables,
    /// The number of records in quarantine, and the key of the first.
    quarantined: Option<(u64, Vec<u8>)>,
}

impl BackupContent {
    /// Says which values the backup lacks, because their records were corrupt at its node.
    pub(crate) fn damage(&self) -> Option<String> {
        let (count, first) = self.quarantined.as_ref()?;
        let first = Key::try_from(bytes::Bytes::from(first.clone())).ok()?;
        let first = first.owner().unwrap_or(first);
        Some(format!(
            "the backup lacks the values of {first} and {} more records, which were corrupt at its node; \
             `reknit conflicts` lists them there, and another member or an earlier backup may have them",
            count - 1
        ))
    }

    /// The partitions of which the backup has all keys.
    pub(crate) fn coverage(&self) -> Result<Coverage, StorageError> {
        if self.is_format_1 { Ok(Coverage::whole()) } else { Coverage::of(&self.meta) }
    }

    /// The policies of the node that has written the backup.
    pub(crate) fn policies(&self) -> Result<StoredPolicies, StorageError> {
        if self.is_format_1 { Ok(StoredPolicies::Unknown) } else { rows::policies::load(&self.meta) }
    }
}

/// Like [`check`], but also tells whether the backup has to be converted, and what it covers.
pub(crate) fn inspect(source: &mut dyn io::Read) -> Result<BackupContent, BackupError> {
    read(source, |_, _, _| Ok(()))
}

/// Fills an empty store from a backup. Call [`check`] first: if the backup is damaged, this function still stores the
/// rows before the damage.
///
/// # Errors
/// Fails if the backup is damaged or the store fails. It also fails after a backup of format 1, which only
/// [`Engine::restore_with`](super::engine::Engine::restore_with) converts.
pub fn restore(source: &mut dyn io::Read, store: &mut impl Storage) -> Result<BackupSize, BackupError> {
    let BackupContent { size, is_format_1, .. } = copy_rows(source, store)?;
    if is_format_1 {
        return Err(StorageError::Format(
            "the backup has format 1; `Engine::restore_with` converts it".into(),
        )
        .into());
    }
    Ok(size)
}

/// Stores the rows of a backup as they are, apart from the identity and the members. Only the names of these stay.
pub(super) fn copy_rows(
    source: &mut dyn io::Read,
    store: &mut impl Storage,
) -> Result<BackupContent, BackupError> {
    let mut batch = Batch::default();
    let mut bytes = 0;
    let mut members = rows::former_members::BackupMembers::default();
    let counted = read(source, |table, key, value| {
        if members.take(table, &key, &value) {
            return Ok(());
        }
        bytes += key.len() + value.len();
        batch.put(table, key, value);
        if bytes >= WRITE_BYTES {
            bytes = 0;
            store.apply(std::mem::take(&mut batch))?;
            store.persist()?;
        }
        Ok(())
    })?;
    // Without the identity, nothing would show that they are outdated.
    if matches!(counted.policies()?, StoredPolicies::Outdated(_)) {
        rows::policies::remove(&mut batch);
    }
    if !counted.is_format_1 {
        members.put(&mut batch);
    }
    store.apply(batch)?;
    store.persist()?;
    Ok(counted)
}

fn read(
    source: &mut dyn io::Read,
    mut take: impl FnMut(Table, Vec<u8>, Vec<u8>) -> Result<(), BackupError>,
) -> Result<BackupContent, BackupError> {
    let mut reader = BackupReader::open(source)?;
    while let Some(BackupRow { table, key, value }) = reader.next_row()? {
        take(table, key, value)?;
    }
    reader.finish()
}

/// A row of a backup.
pub(crate) struct BackupRow {
    pub(crate) table: Table,
    pub(crate) key: Vec<u8>,
    pub(crate) value: Vec<u8>,
}

impl BackupRow {
    /// The partition of the row, with its table and key in that partition.
    pub(crate) fn place(&self) -> (PartitionId, Option<Table>, &[u8]) {
        match self.key.split_first_chunk() {
            Some((id, [tag, key @ ..])) if self.table == Table::Partitions => {
                (PartitionId(u64::from_be_bytes(*id)), table_with(*tag), key)
            }
            _ => (PartitionId::UNPLACED, Some(self.table), &self.key),
        }
    }
}

fn table_with(tag: u8) -> Option<Table> {
    Table::ALL.into_iter().find(|table| *table as u8 == tag)
}

/// Reads a backup row by row. The rows are known to be intact only after [`BackupReader::finish`].
pub(crate) struct BackupReader<R> {
    source: HashedSource<R>,
    /// The number in the first line.
    title: u16,
    signs: FormatSigns,
    rows: u64,
    meta: Tables,
    quarantined: Option<(u64, Vec<u8>)>,
}

impl<R: io::Read> BackupReader<R> {
    /// Reads the first line.
    pub(crate) fn open(source: R) -> Result<BackupReader<R>, BackupError> {
        let mut source = HashedSource { inner: source, hasher: blake3::Hasher::new(), bytes: 0 };
        let title = source.title()?;
        let signs = FormatSigns { is_later: title != 1, ..FormatSigns::default() };
        Ok(BackupReader { source, title, signs, rows: 0, meta: Tables::default(), quarantined: None })
    }

    /// The format that the first line names. Formats 1 and 2 have the same line.
    pub(crate) fn format(&self) -> Format {
        Format::new(self.title).unwrap_or(Format::SECOND)
    }

    /// The next row; `None` after the last one.
    pub(crate) fn next_row(&mut self) -> Result<Option<BackupRow>, BackupError> {
        let [tag] = self.source.array()?;
        if tag == END {
            return Ok(None);
        }
        let table = table_with(tag)
            .ok_or(BackupError::Damaged("it contains a table that this version does not know"))?;
        let row = BackupRow { table, key: self.source.part()?, value: self.source.part()? };
        self.rows += 1;
        self.signs.note(table, &row.key, &row.value);
        match row.place() {
            (_, Some(Table::Meta), _) => {
                drop(self.meta.rows_mut(table).insert(row.key.clone(), row.value.clone()))
            }
            (_, Some(Table::Quarantine), key) => {
                self.quarantined.get_or_insert_with(|| (0, key.to_vec())).0 += 1
            }
            _ => {}
        }
        Ok(Some(row))
    }

    /// Checks the number of rows and the hash, after the last row.
    pub(crate) fn finish(self) -> Result<BackupContent, BackupError> {
        let BackupReader { mut source, mut signs, rows, meta, quarantined, .. } = self;
        if u64::from_be_bytes(source.array()?) != rows {
            return Err(BackupError::Damaged("the number of rows is wrong"));
        }
        let hash = *source.hasher.finalize().as_bytes();
        if source.array::<32>()? != hash {
            return Err(BackupError::Damaged("the checksum is wrong"));
        }
        signs.named.take().transpose()?;
        Ok(BackupContent {
            size: BackupSize { rows, bytes: source.bytes },
            is_format_1: signs.is_format_1(),
            meta,
            quarantined,
        })
    }
}

/// The signs of a format in the first line and the rows of a backup.
#[derive(Default)]
struct FormatSigns {
    /// Whether the backup has something that format 1 has not.
    is_later: bool,
    /// Whether it has an identity or versions. Every later format marks the one and logs the others.
    has_content: bool,
    /// The content of the row with the format.
    named: Option<Result<Format, StorageError>>,
}

impl FormatSigns {
    fn note(&mut self, table: Table, key: &[u8], value: &[u8]) {
        let (named, is_identity) = (format::in_row(table, key, value), rows::is_identity(table, key));
        self.is_later |= named.is_some() || table >= Table::Log || is_identity && value.first() != Some(&1);
        self.has_content |= is_identity || table == Table::Dots;
        self.named = self.named.take().or(named);
    }

    fn is_format_1(&self) -> bool {
        self.has_content && !self.is_later
    }
}

struct HashedSource<R> {
    inner: R,
    hasher: blake3::Hasher,
    bytes: u64,
}

impl<R: io::Read> HashedSource<R> {
    /// Reads the first line, and returns its number.
    fn title(&mut self) -> Result<u16, BackupError> {
        let mut head = Vec::new();
        (&mut self.inner).take(TITLE.len() as u64).read_to_end(&mut head)?;
        if head != TITLE.as_bytes() {
            (&mut self.inner).take(FileKind::HEAD_BYTES).read_to_end(&mut head)?;
            return Err(other_file::refusal(&head));
        }
        self.took(&head);
        let other = || BackupError::Damaged("its first line is wrong");
        let mut digits = String::new();
        loop {
            match self.array()? {
                [b'\n'] => break,
                [digit @ b'0'..=b'9'] if digits.len() < DIGITS_MAX => digits.push(digit.into()),
                _ => return Err(other()),
            }
        }
        match digits.parse() {
            Ok(1) => Ok(1),
            Ok(number @ 2..) => Ok(Format::new(number)?.number()),
            Ok(0) | Err(_) => Err(other()),
        }
    }

    fn array<const N: usize>(&mut self) -> Result<[u8; N], BackupError> {
        let mut bytes = [0; N];
        self.inner.read_exact(&mut bytes).map_err(cut_short)?;
        self.took(&bytes);
        Ok(bytes)
    }

    /// Reads a length and that many bytes. Allocates memory only as bytes arrive, because the length may be wrong.
    fn part(&mut self) -> Result<Vec<u8>, BackupError> {
        let length = u32::from_be_bytes(self.array()?);
        if length > PART_BYTES_MAX {
            return Err(BackupError::Damaged("a row is too long"));
        }
        let mut bytes = Vec::new();
        (&mut self.inner).take(u64::from(length)).read_to_end(&mut bytes)?;
        if bytes.len() != length as usize {
            return Err(BackupError::Damaged("it is incomplete"));
        }
        self.took(&bytes);
        Ok(bytes)
    }

    fn took(&mut self, bytes: &[u8]) {
        self.hasher.update(bytes);
        self.bytes += bytes.len() as u64;
    }
}

fn cut_short(error: io::Error) -> BackupError {
    match error.kind() {
        io::ErrorKind::UnexpectedEof => BackupError::Damaged("it is incomplete"),
        _ => BackupError::Io(error),
    }
}

#[cfg(test)]
#[path = "backup_tests.rs"]
mod tests;
