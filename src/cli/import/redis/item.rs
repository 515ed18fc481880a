//! A key of a Redis, wherever it comes from.

use bytes::Bytes;

use crate::cli::import::record::ImportError;

/// The reason to leave out a string that exceeds the limit of a value.
pub(super) const LARGE_VALUE: &str = "large_value";
pub(super) const LONG_KEY: &str = "long_key";

pub(super) enum RedisItem {
    /// A string. Its deadline is in milliseconds since 1970.
    Text { database: u32, name: Bytes, value: Vec<u8>, deadline: Option<u64> },
    /// A key of another type, with the name of this type or another reason.
    LeftOut(String),
}

pub(super) type RedisItems<'a> = Box<dyn Iterator<Item = Result<RedisItem, ImportError>> + 'a>;
