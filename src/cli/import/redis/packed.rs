//! The strings into which Redis packs small collections. Each function returns the words, or `None` if the bytes are invalid.

use bytes::{Buf, Bytes};

use crate::store::CollectionElement;

const END: u8 = 0xff;
/// The flags of a stream's entry.
const DELETED: u64 = 1;
const SAME_FIELDS: u64 = 2;

/// The packing of Redis 7 and later, and of all streams.
pub(super) fn listpack(bytes: Bytes) -> Option<Vec<Bytes>> {
    words(bytes, 6, |first, rest| {
        let before = rest.len() + 1;
        let word = match first {
            ..0x80 => digits(first.into()),
            0x80..0xc0 => take(rest, (first & 0x3f).into())?,
            0xc0..0xe0 => digits((i16::from_be_bytes([first, rest.try_get_u8().ok()?]) << 3 >> 3).into()),
            0xe0..0xf0 => after_short_length(first & 0xf, rest)?,
            0xf0 => rest.try_get_u32_le().ok().and_then(|len| take(rest, len))?,
            0xf1..=0xf4 => integer(rest, [2, 3, 4, 8][usize::from(first - 0xf1)])?,
            _ => return None,
        };
        // The size follows, in groups of 7 bits. Redis writes some sizes with a leading zero.
        take(rest, (before - rest.len()).ilog2() / 7 + 1 + u32::from(*rest.first()? == 0)).and(Some(word))
    })
}

/// The packing of Redis 2.6 to 6.
pub(super) fn ziplist(bytes: Bytes) -> Option<Vec<Bytes>> {
    words(bytes, 10, |previous_size, rest| {
        take(rest, if previous_size == 0xfe { 4 } else { 0 })?;
        match rest.try_get_u8().ok()? {
            len @ ..0x40 => take(rest, len.into()),
            high @ 0x40..0x80 => after_short_length(high & 0x3f, rest),
            0x80 => rest.try_get_u32().ok().and_then(|len| take(rest, len)),
            code @ (0xc0 | 0xd0 | 0xe0 | 0xf0) => integer(rest, [2, 4, 8, 3][usize::from((code >> 4) & 3)]),
            code @ 0xf1..0xfe => Some(digits((code - 0xf1).into())),
            0xfe => integer(rest, 1),
            _ => None,
        }
    })
}

/// The packing of hashes before Redis 2.6.
pub(super) fn zipmap(bytes: Bytes) -> Option<Vec<Bytes>> {
    let mut is_value = true;
    words(bytes, 1, |first, rest| {
        is_value = !is_value;
        let len = if first == 0xfe { rest.try_get_u32_le().ok()? } else { first.into() };
        let unused = if is_value { rest.try_get_u8().ok()? } else { 0 };
        take(rest, len).filter(|_| take(rest, unused.into()).is_some())
    })
}

pub(super) fn intset(mut bytes: Bytes) -> Option<Vec<Bytes>> {
    let width = bytes.try_get_u32_le().ok().filter(|width| [2, 4, 8].contains(width))?;
    (0..bytes.try_get_u32_le().ok()?).map(|_| integer(&mut bytes, width as usize)).collect()
}

/// The entries in one listpack of a stream. Their ids are relative to `base`.
pub(super) fn stream_entries(mut base: Bytes, packed: Bytes) -> Option<Vec<CollectionElement>> {
    let (millis, sequence) = base.try_get_u64().ok().zip(base.try_get_u64().ok())?;
    let number =
        |word: Option<Bytes>| Some(str::from_utf8(&word?).ok()?.parse::<i64>().ok()?.cast_unsigned());
    let (mut words, mut entries) = (listpack(packed)?.into_iter(), Vec::new());
    let names: Vec<Bytes> = (0..number(words.nth(2))?).map(|_| words.next()).collect::<Option<_>>()?;
    // A count ends the names and each entry.
    while words.next().map(|_| words.len() > 0)? {
        let flags = number(words.next())?;
        let id = (millis.wrapping_add(number(words.next())?), sequence.wrapping_add(number(words.next())?));
        let fields = match flags & SAME_FIELDS {
            0 => (0..number(words.next())?).map(|_| words.next().zip(words.next())).collect::<Option<_>>()?,
            _ => names.iter().cloned().zip(words.by_ref()).collect(),
        };
        entries.extend((flags & DELETED == 0).then_some(CollectionElement::Entry(id, fields)));
    }
    Some(entries)
}

/// Reads from the head to the end. `word` gets the first byte of a word, and the bytes after it.
fn words(
    mut bytes: Bytes,
    head: u32,
    mut word: impl FnMut(u8, &mut Bytes) -> Option<Bytes>,
) -> Option<Vec<Bytes>> {
    take(&mut bytes, head)?;
    let mut words = Vec::new();
    while *bytes.first()? != END {
        words.push(word(bytes.get_u8(), &mut bytes)?);
    }
    (bytes.len() == 1).then_some(words)
}

fn after_short_length(high: u8, bytes: &mut Bytes) -> Option<Bytes> {
    let len = u16::from_be_bytes([high, bytes.try_get_u8().ok()?]);
    take(bytes, len.into())
}

fn take(bytes: &mut Bytes, len: u32) -> Option<Bytes> {
    (len as usize <= bytes.len()).then(|| bytes.split_to(len as usize))
}

fn integer(bytes: &mut Bytes, width: usize) -> Option<Bytes> {
    let unused = 64 - 8 * width;
    Some(digits(bytes.try_get_uint_le(width).ok()?.cast_signed() << unused >> unused))
}

fn digits(number: i64) -> Bytes {
    number.to_string().into()
}
