//! Reads commands from a connection: arrays of strings, or lines as people type them.

use bytes::{Bytes, BytesMut};
use resp_rs::ParseError;
use resp_rs::resp2::{Frame, Parser};

use super::reply::ReplyError;

/// Maximum size of a request, in bytes. A value has up to 1 MiB.
pub const REQUEST_BYTES_MAX: usize = 4 << 20;
/// Maximum size of a request before the client has authenticated, and of a request that needs no permit.
pub const SMALL_BYTES_MAX: usize = 64 << 10;

/// Splits the bytes of a connection into commands.
#[derive(Default)]
pub struct RequestReader {
    parser: Parser,
    /// An incomplete line. It is empty while the client sends arrays.
    line: BytesMut,
}

impl RequestReader {
    /// Adds received bytes.
    pub fn feed(&mut self, mut bytes: Bytes) {
        let is_line = !self.line.is_empty();
        if is_line || self.parser.buffered_bytes() == 0 && bytes.first().is_some_and(|byte| *byte != b'*') {
            self.line.extend_from_slice(&bytes);
            bytes.clear();
        }
        if !bytes.is_empty() {
            self.parser.feed(bytes);
        }
    }

    /// Number of bytes that wait for the rest of a command.
    pub fn buffered_bytes(&self) -> usize {
        self.parser.buffered_bytes() + self.line.len()
    }

    /// The next complete command: its name and arguments. An empty command is ignored by the caller.
    ///
    /// # Errors
    /// The bytes are no command. The connection cannot continue.
    pub fn next(&mut self) -> Result<Option<Vec<Bytes>>, ReplyError> {
        if self.line.first() == Some(&b'*') {
            self.parser.feed(std::mem::take(&mut self.line).freeze());
        }
        if !self.line.is_empty() {
            return self.next_line();
        }
        match self.parser.next_frame() {
            Ok(None) => Ok(None),
            Ok(Some(Frame::Array(items))) => {
                let items = items.unwrap_or_default().into_iter().map(|item| item.into_bulk_string().ok());
                items.collect::<Option<Vec<Bytes>>>().map(Some).ok_or_else(not_a_command)
            }
            Ok(Some(_)) => Err(not_a_command()),
            Err(ParseError::InvalidTag(tag)) => {
                Err(ReplyError(format!("ERR Protocol error: expected '$', got '{}'", tag.escape_ascii())))
            }
            Err(ParseError::BadLength) => {
                Err("ERR Protocol error: invalid bulk length or invalid multibulk length".into())
            }
            Err(_) => Err(not_a_command()),
        }
    }

    fn next_line(&mut self) -> Result<Option<Vec<Bytes>>, ReplyError> {
        let Some(end) = self.line.iter().position(|byte| *byte == b'\n') else { return Ok(None) };
        let line = self.line.split_to(end + 1);
        let words = std::str::from_utf8(line.trim_ascii_end()).ok().and_then(shlex::split);
        let words = words.ok_or(ReplyError("ERR Protocol error: unbalanced quotes in request".into()))?;
        // Any web page can send an HTTP request to this port. Its body must not run as commands.
        let is_http = |word: &String| word.eq_ignore_ascii_case("POST") || word.eq_ignore_ascii_case("Host:");
        if words.first().is_some_and(is_http) {
            return Err("ERR Protocol error: this is the port for Redis clients, not for HTTP".into());
        }
        Ok(Some(words.into_iter().map(Bytes::from).collect()))
    }
}

fn not_a_command() -> ReplyError {
    "ERR Protocol error: expected an array of bulk strings".into()
}
