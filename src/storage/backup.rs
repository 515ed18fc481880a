//! Backups: writes all tables of a disk to one stream, and restores a disk from it. `/backup` and
//! `reknit serve --restore` use them.
//!
//! A backup holds one durable state of every table and ends with a BLAKE3 hash of everything before it. A restore
//! checks the hash before it stores anything. It does not restore the node's identity and member table, so the node
//! starts as a new one.

use std::io::{self, Read as _, Write};
use std::ops::Bound;

use super::format::{self, Format};
use super::{Batch, Read, Storage, StorageError, Table, rows};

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
    let mut out = Hashed { inner: out, hasher: blake3::Hasher::new(), bytes: 0 };
    match format::of(store)? {
        Format::SECOND => out.put(MAGIC)?,
        format => out.put(format!("{TITLE}{format}\n").as_bytes())?,
    }
    let mut count: u64 = 0;
    for table in Table::ALL {
        let mut after: Option<Vec<u8>> = None;
        loop {
            let from = after.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
            let rows = store.scan(table, (from, Bound::Unbounded), READ_ROWS, false)?;
            for (key, value) in &rows {
                out.put(&[table as u8])?;
                out.put_part(key)?;
                out.put_part(value)?;
                count += 1;
            }
            match rows.into_iter().last() {
                Some((key, _)) => after = Some(key),
                None => break,
            }
        }
    }
    out.put(&[END])?;
    out.put(&count.to_be_bytes())?;
    let hash = *out.hasher.finalize().as_bytes();
    out.put(&hash)?;
    Ok(BackupSize { rows: count, bytes: out.bytes })
}

struct Hashed<'a> {
    inner: &'a mut dyn Write,
    hasher: blake3::Hasher,
    bytes: u64,
}

impl Hashed<'_> {
    fn put(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.hasher.update(bytes);
        self.bytes += bytes.len() as u64;
        self.inner.write_all(bytes)
    }

    fn put_part(&mut self, bytes: &[u8]) -> io::Result<()> {
        let length = u32::try_from(bytes.len()).expect("rows are far below 4 GiB");
        self.put(&length.to_be_bytes())?;
        self.put(bytes)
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
pub(super) struct BackupContent {
    pub(super) size: BackupSize,
    pub(super) is_format_1: bool,
}

/// Like [`check`], but also tells whether the backup has to be converted.
pub(super) fn inspect(source: &mut dyn io::Read) -> Result<BackupContent, BackupError> {
    read(source, |_, _, _| Ok(()))
}

/// Fills an empty store from a backup. Call [`check`] first: if the backup is damaged, this function still stores the
/// rows before the damage.
///
/// # Errors
/// Fails if the backup is damaged or the store fails. It also fails after a backup of format 1, which only
/// [`Engine::restore_with`](super::engine::Engine::restore_with) converts.
pub fn restore(source: &mut dyn io::Read, store: &mut impl Storage) -> Result<BackupSize, BackupError> {
    let BackupContent { size, is_format_1 } = copy_rows(source, store)?;
    if is_format_1 {
        return Err(StorageError::Format(
            "the backup has format 1; `Engine::restore_with` converts it".into(),
        )
        .into());
    }
    Ok(size)
}

/// Stores the rows of a backup as they are, apart from the identity and the members.
pub(super) fn copy_rows(
    source: &mut dyn io::Read,
    store: &mut impl Storage,
) -> Result<BackupContent, BackupError> {
    let mut batch = Batch::default();
    let mut bytes = 0;
    let counted = read(source, |table, key, value| {
        if table == Table::Members || rows::is_identity(table, &key) {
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
    store.apply(batch)?;
    store.persist()?;
    Ok(counted)
}

type Take<'a> = dyn FnMut(Table, Vec<u8>, Vec<u8>) -> Result<(), BackupError> + 'a;

fn read(
    source: &mut dyn io::Read,
    mut take: impl FnMut(Table, Vec<u8>, Vec<u8>) -> Result<(), BackupError>,
) -> Result<BackupContent, BackupError> {
    let mut source = HashedSource { inner: source, hasher: blake3::Hasher::new(), bytes: 0 };
    let mut signs = FormatSigns { is_later: source.title()? != 1, ..FormatSigns::default() };
    let take: &mut Take<'_> = &mut take;
    let mut count: u64 = 0;
    loop {
        let [tag] = source.array()?;
        if tag == END {
            break;
        }
        let table = Table::ALL.into_iter().find(|table| *table as u8 == tag);
        let table =
            table.ok_or(BackupError::Damaged("it contains a table that this version does not know"))?;
        let key = source.part()?;
        let value = source.part()?;
        count += 1;
        signs.note(table, &key, &value);
        take(table, key, value)?;
    }
    if u64::from_be_bytes(source.array()?) != count {
        return Err(BackupError::Damaged("the number of rows is wrong"));
    }
    let hash = *source.hasher.finalize().as_bytes();
    if source.array::<32>()? != hash {
        return Err(BackupError::Damaged("the checksum is wrong"));
    }
    signs.named.take().transpose()?;
    Ok(BackupContent {
        size: BackupSize { rows: count, bytes: source.bytes },
        is_format_1: signs.is_format_1(),
    })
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

struct HashedSource<'a> {
    inner: &'a mut dyn io::Read,
    hasher: blake3::Hasher,
    bytes: u64,
}

impl HashedSource<'_> {
    /// Reads the first line, and returns its number.
    fn title(&mut self) -> Result<u16, BackupError> {
        let other = || BackupError::Damaged("it does not begin like a Reknit backup");
        if self.array::<{ TITLE.len() }>()? != *TITLE.as_bytes() {
            return Err(other());
        }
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
        (&mut *self.inner).take(u64::from(length)).read_to_end(&mut bytes)?;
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

#[doc(hidden)]
pub use crate::old_names::paths::storage_backup::*;

#[cfg(test)]
#[path = "backup_tests.rs"]
mod tests;
