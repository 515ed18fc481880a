//! Text from people's files, and text for their terminals.
//!
//! Every reader of such a file gets its text here: configuration, secrets, tokens, certificates, imports, batches and
//! scenarios. The result is the same whichever editor or system has saved the file.

mod decoder;
mod pipes;

use std::borrow::Cow;
use std::io::{self, Read};
use std::path::Path;

pub(crate) use decoder::TextReader;
pub(crate) use pipes::{is_standard_stream, open};
pub use reknit_actor::parts::printable;

/// The byte order mark. Editors on Windows write it at the start of a file.
pub(crate) const MARK: char = '\u{FEFF}';

/// Milliseconds since 1970 as a time in UTC. It always has three decimals, so that columns align and sort by time.
#[cfg(feature = "server")]
pub(crate) fn time(millis: u64) -> Option<String> {
    let time = jiff::Timestamp::from_millisecond(i64::try_from(millis).ok()?).ok()?;
    Some(format!("{time:.3}"))
}

/// Reads a text file of at most `bytes_max` bytes, also from a pipe, or from standard input for `-`. The text has no
/// byte order mark, and its lines end with `\n`. A pipe is read once, and later calls return the same text.
///
/// # Errors
/// The file cannot be read, is too large, or is neither UTF-8 nor UTF-16. The caller adds the path to the message.
pub fn read_file(path: &Path, bytes_max: u64) -> io::Result<String> {
    let bytes = pipes::read(path, bytes_max + 1)?;
    if bytes.len() as u64 > bytes_max {
        let reason = format!("the file is larger than the limit of {bytes_max} bytes");
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, reason));
    }
    // Files that were joined with `cat` have a mark at the start of each part.
    Ok(decode(&bytes)?.replace("\r\n", "\n").replace('\r', "\n").replace("\n\u{FEFF}", "\n"))
}

/// Decodes UTF-8 or UTF-16, and removes the byte order mark. Line ends stay as they are.
///
/// # Errors
/// The bytes are not such text. The message names the line, or the kind of file.
pub fn decode(bytes: &[u8]) -> io::Result<Cow<'_, str>> {
    if let Some(text) = decoder::as_utf8(bytes) {
        return Ok(Cow::Borrowed(text.trim_start_matches(MARK)));
    }
    let mut text = String::new();
    TextReader::new(bytes, None).read_to_string(&mut text)?;
    Ok(Cow::Owned(text))
}

/// A line of UTF-8 without its byte order mark, for readers that get their lines one by one.
pub fn without_mark(line: &[u8]) -> &[u8] {
    line.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(line)
}

/// The lines of a file with one entry per line, each with its number from 1, and without the spaces around it. Leaves
/// out empty lines and comments, which start with `#`, or with `//` or `;` and a space.
pub fn entries(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().map(|line| line.trim_matches(is_blank));
    let is_comment =
        |line: &str| line.starts_with('#') || matches!(line.split_whitespace().next(), Some("//" | ";"));
    (1..).zip(lines).filter(move |(_, line)| !line.is_empty() && !is_comment(line))
}

/// A note for an error in the line with this number, from 1: it names an invisible character in that line or next to it.
/// Web pages and chat programs put such characters into text. Empty if there is none.
pub fn note_invisible(lines: &[&str], number: usize) -> String {
    let name = |character| match character {
        '\u{A0}' | '\u{2007}' | '\u{202F}' => Some("a no-break space"),
        '\u{200B}'..='\u{200D}' | '\u{2060}' | MARK => Some("a zero-width character"),
        '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}' => {
            Some("a mark of text direction")
        }
        '\u{AD}' => Some("a soft hyphen"),
        ' ' | '\t' => None,
        other if other.is_control() => Some("a control character"),
        other => other.is_whitespace().then_some("an unusual space"),
    };
    let in_line = |number: usize| {
        let before_comment = lines.get(number.checked_sub(1)?)?.split('#').next()?;
        before_comment.chars().zip(1..).find_map(|(character, column): (_, usize)| {
            let (name, code) = (name(character)?, u32::from(character));
            Some(format!("\nnote: line {number}, column {column} has {name} (U+{code:04X}), which is invisible; type that part again"))
        })
    };
    [number, number.saturating_sub(1), number.saturating_add(1)]
        .into_iter()
        .find_map(in_line)
        .unwrap_or_default()
}

/// Whether a character shows nothing: white space, a byte order mark, a space without width from a web page, or the
/// Ctrl-Z with which DOS ends a file.
pub(crate) fn is_blank(character: char) -> bool {
    character.is_whitespace() || matches!(character, MARK | '\u{200B}' | '\u{1A}')
}

#[cfg(test)]
mod tests;
