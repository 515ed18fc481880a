//! Stores any bytes as a key, in one of 16 databases. A *name* is a key as a Redis client writes it.
//!
//! A name of database 0 that is a plain path is stored as it is. Other names get *marks*, which begin with NUL. A plain
//! key has no NUL, so the two never collide.
//!
//! | name | stored as, in a URL |
//! |---|---|
//! | an empty, `.` or `..` segment | the segment and `%00`: `a//b` is `a/%00/b` |
//! | a NUL byte | `%000` |
//! | database 1 to 15 | `%00db1/` before the name |
//!
//! Marks keep prefixes: tokens, policies and placement rules for `a/` cover `a//b`. They also survive in URLs, where
//! clients and proxies remove empty and dot segments.

/// Number of databases.
pub(crate) const DATABASES: u8 = 16;
/// All keys of the databases from 1 on begin with this.
pub(crate) const OTHER_DATABASES: &[u8] = b"\0db";
/// Stands between the owner of a [collection](super::collection) and the rest of the key of its row.
pub(super) const SEPARATOR: [u8; 2] = [0, 1];
/// Maximum length of an owner, in bytes.
pub(crate) const OWNER_BYTES_MAX: usize = 700;
const MARK: u8 = 0;
/// Follows a mark that stands for a NUL byte.
const NUL: u8 = b'0';

/// The stored form of a name.
pub(crate) fn stored(database: u8, name: &[u8]) -> Vec<u8> {
    let mut stored = stored_prefix(database, name);
    let last = name.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
    // A trailing slash is part of a plain key.
    if name.is_empty() || !last.is_empty() && needs_mark(last) {
        stored.push(MARK);
    }
    stored
}

/// The bytes with which the stored forms of all names with this prefix begin.
pub(crate) fn stored_prefix(database: u8, prefix: &[u8]) -> Vec<u8> {
    let mut stored = Vec::with_capacity(prefix.len() + 8);
    if database > 0 {
        stored.extend([OTHER_DATABASES, itoa::Buffer::new().format(database).as_bytes(), b"/"].concat());
    }
    let mut segment = 0;
    for (at, byte) in prefix.iter().enumerate() {
        if *byte == b'/' {
            stored.extend(needs_mark(&prefix[segment..at]).then_some(MARK));
            segment = at + 1;
        }
        stored.push(*byte);
        stored.extend((*byte == 0).then_some(NUL));
    }
    stored
}

/// The database of a stored key or prefix, and the rest of it.
pub(crate) fn split_database(stored: &[u8]) -> (u8, &[u8]) {
    let split = || {
        let rest = stored.strip_prefix(OTHER_DATABASES)?;
        let slash = rest.iter().position(|byte| *byte == b'/')?;
        let database = std::str::from_utf8(&rest[..slash]).ok()?.parse().ok()?;
        (rest[0] > b'0' && (1..DATABASES).contains(&database)).then(|| (database, &rest[slash + 1..]))
    };
    split().unwrap_or((0, stored))
}

/// The database and the name of a stored key. Reverses [`stored`].
pub(crate) fn name(stored: &[u8]) -> (u8, Vec<u8>) {
    let (database, rest) = split_database(stored);
    let (mut name, mut bytes) = (Vec::with_capacity(rest.len()), rest.iter().copied().peekable());
    while let Some(byte) = bytes.next() {
        if byte != MARK || bytes.next_if_eq(&NUL).is_some() {
            name.push(byte);
        }
    }
    (database, name)
}

/// Whether these bytes are the stored form of a name.
pub(crate) fn is_stored(bytes: &[u8]) -> bool {
    let (database, name) = name(bytes);
    stored(database, &name) == bytes
}

fn needs_mark(segment: &[u8]) -> bool {
    matches!(segment, b"" | b"." | b"..")
}

/// The owner in the key of a collection's row, and its tag with its name.
pub(crate) fn split_row(key: &[u8]) -> Option<(&[u8], &[u8])> {
    let at = memchr::memchr_iter(0, key).find(|at| key[*at..].starts_with(&SEPARATOR))?;
    Some((&key[..at], &key[at + SEPARATOR.len()..]))
}

#[cfg(test)]
#[path = "key_space_tests.rs"]
mod tests;
