//! Decodes a stream of any length to UTF-8. It never replaces a character, and never guesses a legacy encoding.

use std::io::{self, BufRead, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8, UTF_16BE, UTF_16LE};

use crate::model::file_kind::FileKind;

/// Bytes decoded at a time.
const PART_BYTES: usize = 64 << 10;

/// Reads text as UTF-8 without a byte order mark. Fails with [`io::ErrorKind::InvalidData`] at the first bytes that
/// are not text, after it has returned the text before them.
pub(crate) struct TextReader<R> {
    from: R,
    /// The encoding of a file without a byte order mark, if the user has named one.
    given: Option<&'static Encoding>,
    /// `None` until the first bytes have shown the encoding.
    decoder: Option<Decoder>,
    text: Vec<u8>,
    consumed: usize,
    /// Number of the line in which `text` ends.
    line: usize,
    /// The part that follows `text`.
    rest: TextRest,
}

enum TextRest {
    More,
    Nothing,
    Invalid(String),
}

/// The text, if the bytes are UTF-8 already.
pub(super) fn as_utf8(bytes: &[u8]) -> Option<&str> {
    std::str::from_utf8(bytes).ok().filter(|_| encoding_of(bytes, None) == Ok(UTF_8) && !bytes.contains(&0))
}

fn encoding_of(head: &[u8], given: Option<&'static Encoding>) -> Result<&'static Encoding, String> {
    if let Some(FileKind { name, remedy, .. }) = FileKind::of(head) {
        return Err(format!("the file is {name}; {remedy}"));
    }
    // UTF-16 without a mark shows in the zero bytes of its first characters.
    let unmarked = match head {
        [1..=127, 0, 1..=127, 0, ..] => UTF_16LE,
        [0, 1..=127, 0, 1..=127, ..] => UTF_16BE,
        _ => UTF_8,
    };
    Ok(Encoding::for_bom(head).map(|(marked, _)| marked).or(given).unwrap_or(unmarked))
}

impl<R: Read> TextReader<R> {
    /// Reads nothing yet. A byte order mark takes precedence over the `given` encoding.
    pub(crate) fn new(from: R, given: Option<&'static Encoding>) -> TextReader<R> {
        TextReader {
            from,
            given,
            decoder: None,
            text: Vec::new(),
            consumed: 0,
            line: 1,
            rest: TextRest::More,
        }
    }

    fn decode_part(&mut self) -> io::Result<()> {
        let mut bytes = Vec::new();
        if self.decoder.is_none() {
            self.from.by_ref().take(FileKind::HEAD_BYTES).read_to_end(&mut bytes)?;
            let encoding = encoding_of(&bytes, self.given).map_err(|reason| invalid(&reason))?;
            self.decoder = Some(encoding.new_decoder_with_bom_removal());
        } else {
            bytes.resize(PART_BYTES, 0);
            let count = self.from.read(&mut bytes)?;
            bytes.truncate(count);
        }
        let decoder = self.decoder.as_mut().expect("it was just set");
        let room = decoder.max_utf8_buffer_length_without_replacement(bytes.len()).expect("a part is small");
        self.text.resize(room, 0);
        let (result, _, written) =
            decoder.decode_to_utf8_without_replacement(&bytes, &mut self.text, bytes.is_empty());
        let zero = self.text[..written].iter().position(|byte| *byte == 0);
        self.text.truncate(zero.unwrap_or(written));
        self.consumed = 0;
        self.line += self.text.iter().filter(|byte| **byte == b'\n').count();
        let (line, name) = (self.line, decoder.encoding().name());
        self.rest = match result {
            _ if zero.is_some() => {
                TextRest::Invalid(format!("line {line} has a zero byte, so it is not text"))
            }
            DecoderResult::Malformed(..) => TextRest::Invalid(format!(
                "line {line} is not {name}, but perhaps Windows-1252 or another encoding; save the file as UTF-8"
            )),
            _ if bytes.is_empty() => TextRest::Nothing,
            _ => TextRest::More,
        };
        Ok(())
    }
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason)
}

impl<R: Read> BufRead for TextReader<R> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.consumed == self.text.len() {
            match &self.rest {
                TextRest::More => self.decode_part()?,
                TextRest::Nothing => break,
                TextRest::Invalid(reason) => return Err(invalid(reason)),
            }
        }
        Ok(&self.text[self.consumed..])
    }

    fn consume(&mut self, count: usize) {
        self.consumed += count;
    }
}

impl<R: Read> Read for TextReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.fill_buf()?.read(buffer)?;
        self.consume(count);
        Ok(count)
    }
}
