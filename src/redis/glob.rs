//! Patterns of keys, channels and settings: `*`, `?`, `[a-z]`, `[^a]` and `\` before a literal character.

use super::reply::ReplyError;

/// Maximum size of a pattern and of a channel, in bytes. A match takes at most the product of both lengths.
pub(super) const PATTERN_BYTES_MAX: usize = 2048;

/// A pattern in which each part takes one step to compare.
#[derive(Clone, Debug)]
pub(super) struct Glob(Vec<GlobPart>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum GlobPart {
    Byte(u8),
    AnyByte,
    /// One bit for each byte.
    Class(Box<[u64; 4]>),
    Star,
}

impl Glob {
    /// Fails if the pattern is too long.
    pub fn new(mut pattern: &[u8]) -> Result<Glob, ReplyError> {
        check_length("pattern", pattern)?;
        let mut parts = Vec::new();
        loop {
            let part;
            (part, pattern) = match pattern {
                [] => return Ok(Glob(parts)),
                [b'*', rest @ ..] => (GlobPart::Star, rest),
                [b'?', rest @ ..] => (GlobPart::AnyByte, rest),
                [b'[', b'^', rest @ ..] => class(rest, true),
                [b'[', rest @ ..] => class(rest, false),
                [b'\\', byte, rest @ ..] | [byte, rest @ ..] => (GlobPart::Byte(*byte), rest),
            };
            parts.push(part);
        }
    }

    /// Only the last `*` is tried again with a longer match.
    pub fn matches(&self, text: &[u8]) -> bool {
        let (mut at, mut read) = (0, 0);
        let mut star: Option<(usize, usize)> = None;
        while let Some(&byte) = text.get(read) {
            let fits = match self.0.get(at) {
                Some(GlobPart::Star) => {
                    at += 1;
                    star = Some((at, read));
                    continue;
                }
                Some(GlobPart::Byte(expected)) => *expected == byte,
                Some(GlobPart::AnyByte) => true,
                Some(GlobPart::Class(bits)) => bits[usize::from(byte / 64)] >> (byte % 64) & 1 == 1,
                None => false,
            };
            (at, read) = match &mut star {
                _ if fits => (at + 1, read + 1),
                Some((after, from)) => {
                    *from += 1;
                    (*after, *from)
                }
                None => return false,
            };
        }
        self.0[at..].iter().all(|part| *part == GlobPart::Star)
    }

    /// The bytes with which every match begins.
    pub fn prefix(&self) -> Vec<u8> {
        self.0
            .iter()
            .map_while(|part| if let GlobPart::Byte(byte) = part { Some(*byte) } else { None })
            .collect()
    }
}

/// Refuses a pattern or a channel that is too long.
pub(super) fn check_length(what: &str, name: &[u8]) -> Result<(), ReplyError> {
    if name.len() <= PATTERN_BYTES_MAX {
        return Ok(());
    }
    Err(ReplyError(format!("ERR the {what} has {} bytes; the limit is {PATTERN_BYTES_MAX}", name.len())))
}

/// Reads a class up to its `]`, or to the end of the pattern. Returns the rest, too.
fn class(mut pattern: &[u8], is_negated: bool) -> (GlobPart, &[u8]) {
    let mut bits = [0_u64; 4];
    let rest = loop {
        let (first, last);
        (first, last, pattern) = match pattern {
            [b'\\', byte, rest @ ..] => (*byte, *byte, rest),
            [] => break pattern,
            [b']', rest @ ..] => break rest,
            [first, b'-', last, rest @ ..] => (*first.min(last), *first.max(last), rest),
            [byte, rest @ ..] => (*byte, *byte, rest),
        };
        (first..=last).for_each(|byte| bits[usize::from(byte / 64)] |= 1 << (byte % 64));
    };
    (GlobPart::Class(Box::new(bits.map(|word| if is_negated { !word } else { word }))), rest)
}
