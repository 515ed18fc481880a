//! Keys: paths of bytes such as `home/room/closet/socks`.

use std::borrow::Cow;
use std::fmt;

use bytes::Bytes;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use serde::{Deserialize, Serialize};

use super::key_space;

/// A valid key: 1 to [`Key::BYTES_MAX`] bytes, ordered bytewise. Cheap to clone.
///
/// A key has no leading `/`, and no empty, `.` or `..` segment. A trailing `/` is part of the key. A NUL byte occurs
/// only in the marks with which [`Key::named`] stores all other names.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "Bytes", into = "Bytes")]
pub struct Key(pub(super) Bytes);

/// The reason why some bytes are not a valid key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The key is empty, apart from a leading `/`.
    #[error("the key is empty")]
    Empty,
    /// The key is longer than [`Key::BYTES_MAX`].
    #[error("the key has {bytes} bytes; the limit is {limit}", limit = Key::BYTES_MAX)]
    TooLong {
        /// Its length after percent-decoding.
        bytes: usize,
    },
    /// The key contains a NUL byte that is no mark of [`Key::named`].
    #[error("the key holds a NUL byte")]
    Nul,
    /// The key contains an empty segment, as in `a//b`.
    #[error("the key has an empty segment")]
    EmptySegment,
    /// A segment is `.` or `..`.
    #[error("the key has a `{0}` segment")]
    DotSegment(&'static str),
    /// A `%` is not followed by two hexadecimal digits.
    #[error("the key has a `%` that is not followed by two hexadecimal digits")]
    BadEscape,
}

/// Characters that [`encode`] does not escape, besides letters and digits.
const PLAIN: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.').remove(b'~');

impl Key {
    /// Maximum length of a key in bytes.
    pub const BYTES_MAX: usize = 1024;

    /// Checks raw bytes and removes one leading `/`.
    ///
    /// # Errors
    /// Returns the first rule that the bytes break.
    pub fn new(bytes: impl Into<Bytes>) -> Result<Key, KeyError> {
        let mut bytes = bytes.into();
        if bytes.first() == Some(&b'/') {
            bytes = bytes.slice(1..);
        }
        check(&bytes)?;
        Ok(Key(bytes))
    }

    /// Percent-decodes the path of a URL once and checks the result.
    ///
    /// # Errors
    /// Returns the same errors as [`Key::new`], and [`KeyError::BadEscape`].
    pub fn from_path(path: &str) -> Result<Key, KeyError> {
        let bytes = decode(path)?;
        Key::new(bytes)
    }

    /// The key that Redis clients know by this name in this database. Any bytes are a name.
    ///
    /// # Errors
    /// The name with its marks is too long, or there is no such database.
    pub fn named(database: u8, name: &Bytes) -> Result<Key, KeyError> {
        if database == 0 && check_plain(name).is_ok() {
            return Ok(Key(name.clone()));
        }
        Key::try_from(Bytes::from(key_space::stored(database, name)))
    }

    /// The database and the name. Reverses [`Key::named`].
    pub fn name(&self) -> (u8, Bytes) {
        if !self.is_marked() {
            return (0, self.0.clone());
        }
        let (database, name) = key_space::name(&self.0);
        (database, name.into())
    }

    /// Whether the key has marks.
    pub(crate) fn is_marked(&self) -> bool {
        memchr::memchr(0, &self.0).is_some()
    }

    /// The bytes of the key.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

/// Percent-decodes `text`.
///
/// # Errors
/// Returns [`KeyError::BadEscape`] for an invalid escape, which [`percent_decode_str`] would accept.
pub fn decode(text: &str) -> Result<Vec<u8>, KeyError> {
    let bytes = text.as_bytes();
    if !bytes.contains(&b'%') {
        return Ok(bytes.to_vec());
    }
    for (at, _) in text.match_indices('%') {
        let digits = bytes.get(at + 1..at + 3).unwrap_or_default();
        if digits.len() != 2 || !digits.iter().all(u8::is_ascii_hexdigit) {
            return Err(KeyError::BadEscape);
        }
    }
    Ok(Cow::from(percent_decode_str(text)).into_owned())
}

/// Percent-encodes a key or a part of one, except `/`. [`decode`] reverses this.
pub fn encode(bytes: &[u8]) -> String {
    percent_encode(bytes, PLAIN).to_string()
}

fn check(bytes: &[u8]) -> Result<(), KeyError> {
    match check_plain(bytes) {
        // Most keys with a mark are plain paths in another database.
        Err(KeyError::Nul) if check_plain(key_space::split_database(bytes).1).is_ok() => Ok(()),
        Err(KeyError::Nul) if key_space::is_stored(bytes) => Ok(()),
        checked => checked,
    }
}

fn check_plain(bytes: &[u8]) -> Result<(), KeyError> {
    if bytes.is_empty() {
        return Err(KeyError::Empty);
    }
    if bytes.len() > Key::BYTES_MAX {
        return Err(KeyError::TooLong { bytes: bytes.len() });
    }
    if bytes.len() > 2 && memchr::memchr2(0, b'/', bytes).is_none() {
        return Ok(());
    }
    if memchr::memchr(0, bytes).is_some() {
        return Err(KeyError::Nul);
    }
    let path = bytes.strip_suffix(b"/").unwrap_or(bytes);
    for segment in path.split(|&byte| byte == b'/') {
        match segment {
            b"" => return Err(KeyError::EmptySegment),
            b"." => return Err(KeyError::DotSegment(".")),
            b".." => return Err(KeyError::DotSegment("..")),
            _ => {}
        }
    }
    Ok(())
}

impl TryFrom<Bytes> for Key {
    type Error = KeyError;

    // Keys from peers and disks are in normal form already, so this function removes no leading `/`. Only they can be
    // rows of collections.
    fn try_from(bytes: Bytes) -> Result<Key, KeyError> {
        match key_space::split_row(&bytes) {
            Some((owner, [] | [b'a'..=b'z', ..]))
                if bytes.len() <= Key::BYTES_MAX && owner.len() <= key_space::OWNER_BYTES_MAX =>
            {
                check(owner)?
            }
            _ => check(&bytes)?,
        }
        Ok(Key(bytes))
    }
}

impl AsRef<[u8]> for Key {
    fn as_ref(&self) -> &[u8] {
        &self.0
    }
}

impl From<Key> for Bytes {
    fn from(key: Key) -> Bytes {
        key.0
    }
}

/// The percent-encoded key. [`Key::from_path`] reverses this.
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        percent_encode(&self.0, PLAIN).fmt(f)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
#[path = "key_tests.rs"]
mod tests;
