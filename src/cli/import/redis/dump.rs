//! Reads the keys of a dump of Redis, a file such as `dump.rdb`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Read};
use std::rc::Rc;

use rdb::{Filter, RdbDecoder, RdbError, RdbValue, Type};

use super::item::{RedisItem, RedisItems};
use crate::cli::import::record::ImportError;
use crate::cli::input::InputFile;
use crate::cli::progress::ProgressLine;

/// The size of `REDIS` and the four digits of the version.
pub(in crate::cli::import) const HEAD_BYTES: u64 = 9;
const CHECKSUM_BYTES: usize = 8;
/// Earlier versions have no checksum.
const FIRST_WITH_CHECKSUM: &[u8] = b"REDIS0005";

pub(in crate::cli::import) fn is_dump(head: &[u8]) -> bool {
    head.strip_prefix(b"REDIS")
        .is_some_and(|version| version.len() == 4 && version.iter().all(u8::is_ascii_digit))
}

/// Lets the decoder skip all keys but strings, and counts them by their type.
#[derive(Clone, Default)]
struct OnlyStrings(Rc<RefCell<BTreeMap<&'static str, usize>>>);

impl Filter for OnlyStrings {
    fn matches_type(&self, encoding: u8) -> bool {
        let name = match Type::from_encoding(encoding) {
            // The decoder reports a type that it does not know.
            Ok(Type::String) | Err(_) => return true,
            Ok(Type::Hash) => "hash",
            Ok(Type::List) => "list",
            Ok(Type::Set) => "set",
            Ok(Type::SortedSet) => "zset",
            Ok(Type::Stream) => "stream",
            Ok(Type::Module) => "module",
        };
        *self.0.borrow_mut().entry(name).or_default() += 1;
        false
    }
}

pub(super) fn items(source: &InputFile) -> Result<RedisItems<'_>, ImportError> {
    source.rewind()?;
    verify(source)?;
    source.rewind()?;
    let (skipped, mut database) = (OnlyStrings::default(), 0);
    let decoder =
        RdbDecoder::new(BufReader::new(ProgressLine::new(source)), skipped.clone()).map_err(invalid)?;
    let strings = decoder.filter_map(move |read| match read {
        Ok(RdbValue::SelectDb(number)) => {
            database = number;
            None
        }
        Ok(RdbValue::String { key, value, expiry }) => {
            Some(Ok(RedisItem::Text { database, name: key.into(), value, deadline: expiry }))
        }
        Ok(_) => None,
        Err(error) => Some(Err(invalid(error))),
    });
    let others = std::iter::once_with(move || skipped.0.take()).flatten();
    let others =
        others.flat_map(|(name, count)| (0..count).map(move |_| Ok(RedisItem::LeftOut(name.into()))));
    Ok(Box::new(strings.chain(others)))
}

/// Checks the checksum at the end, which the decoder does not. Redis writes zeros there with `rdbchecksum no`.
fn verify(mut file: impl Read) -> Result<(), ImportError> {
    static CRC: crc::Crc<u64> = crc::Crc::<u64>::new(&crc::CRC_64_REDIS);
    let (mut digest, mut held) = (CRC.digest(), Vec::new());
    file.by_ref().take(HEAD_BYTES).read_to_end(&mut held)?;
    if held.as_slice() < FIRST_WITH_CHECKSUM {
        return Ok(());
    }
    while file.by_ref().take(1 << 20).read_to_end(&mut held)? > 0 {
        digest.update(&held[..held.len() - CHECKSUM_BYTES]);
        held.drain(..held.len() - CHECKSUM_BYTES);
    }
    if held == digest.finalize().to_le_bytes() || held == [0; CHECKSUM_BYTES] {
        return Ok(());
    }
    Err(ImportError::File(
        "the dump fails its checksum: it is damaged or incomplete, or commands follow it".into(),
    ))
}

fn invalid(error: RdbError) -> ImportError {
    match error {
        RdbError::Io(error) if error.kind() != io::ErrorKind::UnexpectedEof => error.into(),
        RdbError::Io(_) => ImportError::File("the dump is incomplete".into()),
        error => ImportError::File(format!(
            "cannot read this dump ({error}); import from the running server instead"
        )),
    }
}
