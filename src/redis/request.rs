//! Splits the bytes of a connection into commands: arrays of strings, or lines as people type them.
//!
//! Each byte is examined once, and a length past the limit is refused before its bytes arrive.

use bytes::{Buf, Bytes, BytesMut};

use super::arguments::number;
use super::reply::ReplyError;

/// Maximum size of a request, in bytes. A value has up to 1 MiB.
pub(super) const REQUEST_BYTES_MAX: usize = 4 << 20;
/// Maximum size of a line, and of a request before the client has authenticated.
const SMALL_BYTES_MAX: usize = 64 << 10;
/// The size of an empty string in an array.
const WORD_BYTES_MIN: usize = b"$0\r\n\r\n".len();

#[derive(Default)]
pub(super) struct RequestReader {
    /// The received bytes that are not read yet.
    pub input: BytesMut,
    /// Whether the client has authenticated, and may send large requests.
    pub is_known: bool,
    /// The strings of an incomplete array.
    words: Vec<Bytes>,
    /// The number of strings that the array still lacks.
    missing: usize,
    /// The length of the next string, once its header is read.
    length: Option<usize>,
    /// The size of the array so far.
    bytes: usize,
    /// The number of bytes of `input` that are known to contain no line break.
    searched: usize,
}

impl RequestReader {
    /// The number of bytes that wait for the rest of a command.
    pub fn buffered_bytes(&self) -> usize {
        self.bytes + self.input.len()
    }

    /// The number of bytes that the announced string still lacks.
    pub fn lacking_bytes(&self) -> usize {
        self.length.unwrap_or(0).saturating_sub(self.input.len())
    }

    /// The memory that the received bytes take, together with the rest of the announced string.
    pub fn needed_bytes(&self) -> usize {
        self.buffered_bytes() + self.lacking_bytes() + self.words.len() * size_of::<Bytes>()
    }

    /// The next complete command. After an error, the connection cannot continue.
    fn command(&mut self) -> Result<Option<Vec<Bytes>>, ReplyError> {
        while self.missing == 0 {
            let Some(end) = self.line_end()? else { return Ok(None) };
            let words = match self.input[..end].trim_ascii_end() {
                [b'*', count @ ..] => {
                    let count = number(count).map_err(|_| problem("invalid multibulk length"))?;
                    self.missing = usize::try_from(count).unwrap_or(0);
                    self.check_size(0, "multibulk")?;
                    self.words.reserve_exact(self.missing.min(1024));
                    Vec::new()
                }
                line => inline(line)?,
            };
            self.input.advance(end + 1);
            if !words.is_empty() {
                return Ok(Some(words));
            }
        }
        while self.missing > 0 {
            let Some(word) = self.word()? else { return Ok(None) };
            self.words.push(word);
            self.missing -= 1;
        }
        self.bytes = 0;
        Ok(Some(std::mem::take(&mut self.words)))
    }

    fn word(&mut self) -> Result<Option<Bytes>, ReplyError> {
        if self.length.is_none() {
            if let Some(tag) = self.input.first().filter(|tag| **tag != b'$') {
                return Err(problem(&format!("expected '$', got '{}'", tag.escape_ascii())));
            }
            let Some(end) = self.line_end()? else { return Ok(None) };
            let length =
                number(self.input[1..end].trim_ascii_end()).ok().and_then(|it| usize::try_from(it).ok());
            let length = length.ok_or_else(|| problem("invalid bulk length"))?;
            self.check_size(length, "bulk")?;
            self.input.advance(end + 1);
            self.length = Some(length);
        }
        let Some(length) = self.length.take_if(|length| self.input.len() >= *length + 2) else {
            return Ok(None);
        };
        let word = self.input.split_to(length).freeze();
        if self.input[..2] != *b"\r\n" {
            return Err(problem("invalid bulk length: the string does not end there"));
        }
        self.input.advance(2);
        self.bytes += length + WORD_BYTES_MIN;
        Ok(Some(word))
    }

    /// Refuses an array that cannot fit, with a next string of this length.
    fn check_size(&self, length: usize, what: &str) -> Result<(), ReplyError> {
        let limit = if self.is_known { REQUEST_BYTES_MAX } else { SMALL_BYTES_MAX };
        if self.missing.saturating_mul(WORD_BYTES_MIN).saturating_add(length).saturating_add(self.bytes)
            <= limit
        {
            return Ok(());
        }
        let when = if self.is_known { "" } else { " while the client is unauthenticated" };
        Err(problem(&format!("invalid {what} length: a request has at most {limit} bytes{when}")))
    }

    /// The place of the next line break.
    fn line_end(&mut self) -> Result<Option<usize>, ReplyError> {
        let end = memchr::memchr(b'\n', &self.input[self.searched..]).map(|at| self.searched + at);
        self.searched = if end.is_some() { 0 } else { self.input.len() };
        if end.unwrap_or(self.searched) > SMALL_BYTES_MAX {
            return Err(problem("too big inline request: a line has at most 65536 bytes"));
        }
        Ok(end)
    }
}

impl Iterator for RequestReader {
    type Item = Result<Vec<Bytes>, ReplyError>;

    fn next(&mut self) -> Option<Self::Item> {
        self.command().transpose()
    }
}

fn problem(text: &str) -> ReplyError {
    ReplyError(format!("ERR Protocol error: {text}"))
}

fn inline(line: &[u8]) -> Result<Vec<Bytes>, ReplyError> {
    let words = split_words(line).ok_or_else(|| problem("unbalanced quotes in request"))?;
    // Any web page can send an HTTP request to this port. Its body must not run as commands.
    if words
        .first()
        .is_some_and(|word| word.eq_ignore_ascii_case(b"POST") || word.eq_ignore_ascii_case(b"Host:"))
    {
        return Err(problem("this is the port for Redis clients, not for HTTP"));
    }
    Ok(words)
}

/// Splits a line as Redis does: a backslash is special only inside quotes. `None` if the quotes are unbalanced.
pub(super) fn split_words(mut line: &[u8]) -> Option<Vec<Bytes>> {
    let mut words = Vec::new();
    while !line.trim_ascii_start().is_empty() {
        line = line.trim_ascii_start();
        let end = line.iter().position(|byte| byte.is_ascii_whitespace() || b"\"'".contains(byte));
        let mut word = line.split_off(..end.unwrap_or(line.len()))?.to_vec();
        if let [quote @ (b'"' | b'\''), rest @ ..] = line {
            line = unquote(*quote, rest, &mut word)?;
        }
        words.push(word.into());
    }
    Some(words)
}

/// Adds the text up to the closing quote to a word, and returns the rest of the line.
fn unquote<'a>(quote: u8, mut line: &'a [u8], word: &mut Vec<u8>) -> Option<&'a [u8]> {
    let digit = |byte: &u8| char::from(*byte).to_digit(16).map(|digit| digit as u8);
    loop {
        let byte;
        (byte, line) = match (quote, line) {
            (b'"', [b'\\', b'x', high, low, rest @ ..]) if digit(high).and(digit(low)).is_some() => {
                (digit(high)? << 4 | digit(low)?, rest)
            }
            (b'"', [b'\\', byte, rest @ ..]) => (
                b"nrtba".iter().position(|name| name == byte).map_or(*byte, |at| b"\n\r\t\x08\x07"[at]),
                rest,
            ),
            (b'\'', [b'\\', b'\'', rest @ ..]) => (b'\'', rest),
            (_, [byte, rest @ ..]) if *byte == quote => {
                return rest.first().is_none_or(u8::is_ascii_whitespace).then_some(rest);
            }
            (_, [byte, rest @ ..]) => (*byte, rest),
            (_, []) => return None,
        };
        word.push(byte);
    }
}
