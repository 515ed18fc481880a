//! Reads the keys of a dump of Redis, a file such as `dump.rdb`.
//!
//! It holds one key and one value at most. The crate `rdb` reads values of any size whole, skips streams, and lacks
//! the types of current servers.

use std::collections::VecDeque;
use std::io::{BufReader, Read};

use super::dump_collection::DumpCollection;
use super::dump_fields::DumpFields;
use super::item::{LARGE_VALUE, LONG_KEY, RedisItem, RedisItems};
use crate::cli::import::record::ImportError;
use crate::cli::input::InputFile;
use crate::cli::progress::ProgressLine;
use crate::model::{Key, Version};

/// The size of `REDIS` or `VALKEY` with the digits of the version.
pub(in crate::cli::import) const HEAD_BYTES: u64 = 9;
const CHECKSUM_BYTES: usize = 8;
/// `redis-cli --rdb -` appends this many hexadecimal digits, with which the server ends a transfer.
const END_MARK_BYTES: usize = 40;
/// Earlier versions have no checksum.
const FIRST_WITH_CHECKSUM: &[u8] = b"REDIS0005";

pub(in crate::cli::import) fn is_dump(head: &[u8]) -> bool {
    let version = head.strip_prefix(b"REDIS").or_else(|| head.strip_prefix(b"VALKEY"));
    head.len() as u64 == HEAD_BYTES && version.is_some_and(|digits| digits.iter().all(u8::is_ascii_digit))
}

pub(super) fn items(source: &InputFile) -> Result<RedisItems<'_>, ImportError> {
    source.rewind()?;
    verify(source)?;
    source.rewind()?;
    let mut fields = DumpFields(BufReader::new(Box::new(ProgressLine::new(source))));
    let is_valkey = fields.array::<{ HEAD_BYTES as usize }>()?.starts_with(b"VALKEY");
    let mut dump = DumpKeys { fields, is_valkey, database: 0, open: None, found: VecDeque::new() };
    Ok(Box::new(std::iter::from_fn(move || dump.next().transpose()).fuse()))
}

struct DumpKeys<'a> {
    fields: DumpFields<'a>,
    is_valkey: bool,
    database: u32,
    open: Option<DumpCollection>,
    /// The items of the last unit of a collection.
    found: VecDeque<RedisItem>,
}

impl DumpKeys<'_> {
    fn next(&mut self) -> Result<Option<RedisItem>, ImportError> {
        while let (true, Some(open)) = (self.found.is_empty(), &mut self.open) {
            self.found = open.next(&mut self.fields)?.into();
            self.open.take_if(|_| matches!(self.found.back(), Some(RedisItem::End(_))));
        }
        self.found.pop_front().map_or_else(|| self.next_key(), |item| Ok(Some(item)))
    }

    fn next_key(&mut self) -> Result<Option<RedisItem>, ImportError> {
        let (fields, mut deadline) = (&mut self.fields, None);
        loop {
            match fields.array()? {
                [0] => break,
                [252] => deadline = Some(u64::from_le_bytes(fields.array()?)),
                [253] => deadline = Some(1000 * u64::from(u32::from_le_bytes(fields.array()?))),
                [254] => self.database = fields.number()?.try_into().unwrap_or(u32::MAX),
                [255] => return Ok(None),
                [code] => {
                    self.open = DumpCollection::of(code, self.is_valkey);
                    if let Some(DumpCollection { kind, .. }) = self.open {
                        return Ok(Some(match fields.string(Key::BYTES_MAX)?.map(Into::into) {
                            Some(name) => {
                                RedisItem::Collection { database: self.database, name, kind, deadline }
                            }
                            None => RedisItem::LeftOut(LONG_KEY.into()),
                        }));
                    }
                    let (kind, layout) = layout(code, self.is_valkey).ok_or_else(|| unknown(code))?;
                    fields.skip(layout.as_bytes())?;
                    if !kind.is_empty() {
                        return Ok(Some(RedisItem::LeftOut(kind.into())));
                    }
                }
            }
        }
        Ok(Some(match (fields.string(Key::BYTES_MAX)?, fields.string(Version::VALUE_BYTES_MAX)?) {
            (Some(name), Some(value)) => {
                RedisItem::Text { database: self.database, name: name.into(), value, deadline }
            }
            (None, _) => RedisItem::LeftOut(LONG_KEY.into()),
            (_, None) => RedisItem::LeftOut(LARGE_VALUE.into()),
        }))
    }
}

/// An entry that is skipped: the type of its key, if it has one, and its fields in the notation of [`DumpFields::skip`].
fn layout(code: u8, is_valkey: bool) -> Option<(&'static str, &'static str)> {
    Some(match (code, is_valkey) {
        (7, _) => ("module", "snm"),
        (28, false) => ("array", "sa"),
        // Data of modules, cluster slots, functions, statistics of a key, and facts about the server.
        (243, false) => ("", "(4m)"),
        (247, _) => ("", "nm"),
        (243, true) => ("", "s(nn)"),
        (244, _) => ("", "nnn"),
        (245, _) => ("", "s"),
        (248, _) => ("", "n"),
        (249, _) => ("", "1"),
        (250, _) => ("", "ss"),
        (251, _) => ("", "nn"),
        _ => return None,
    })
}

fn unknown(code: u8) -> ImportError {
    ImportError::File(format!("the dump has the unknown type {code}; import from the running server instead"))
}

/// Checks the checksum at the end. Redis writes zeros there with `rdbchecksum no`.
fn verify(mut file: impl Read) -> Result<(), ImportError> {
    static CRC: crc::Crc<u64> = crc::Crc::<u64>::new(&crc::CRC_64_REDIS);
    let (mut digest, mut held) = (CRC.digest(), Vec::new());
    file.by_ref().take(HEAD_BYTES).read_to_end(&mut held)?;
    if held.as_slice() < FIRST_WITH_CHECKSUM {
        return Ok(());
    }
    while file.by_ref().take(1 << 20).read_to_end(&mut held)? > 0 {
        let checked = held.len().saturating_sub(CHECKSUM_BYTES + END_MARK_BYTES);
        digest.update(held.drain(..checked).as_slice());
    }
    if held.len() == CHECKSUM_BYTES + END_MARK_BYTES
        && held[CHECKSUM_BYTES..].iter().all(u8::is_ascii_hexdigit)
    {
        held.truncate(CHECKSUM_BYTES);
    }
    let (rest, checksum) = held.split_at(held.len() - CHECKSUM_BYTES);
    digest.update(rest);
    if checksum == digest.finalize().to_le_bytes() || checksum == [0; CHECKSUM_BYTES] {
        return Ok(());
    }
    Err(ImportError::File(
        "the dump fails its checksum: it is damaged or incomplete, or commands follow it".into(),
    ))
}

#[cfg(test)]
#[path = "dump_tests.rs"]
mod tests;
