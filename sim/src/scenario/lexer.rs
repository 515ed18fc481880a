//! Lexer of the scenario language: splits a line into tokens and reads names, keys and figures from them.
//!
//! It handles only tokens, quotes and positions. The meaning of a line is in [`verbs`](super::verbs).

use std::ops::RangeInclusive;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_encode};
use reknit::internals::model::Key;
use reknit::internals::model::key::decode;
use reknit_actor_sim::Operands;

pub use reknit_actor_sim::parts::words::{SyntaxError, Word, words};

/// Quotes a text where necessary, so that [`words`] reads it back as a value and not as a keyword.
pub fn show_word(text: &str) -> String {
    const KEYWORDS: [&str; 4] = ["found", "absent", "siblings", "expect"];
    let plain = |c: char| c.is_ascii_alphanumeric() || "_-./@+".contains(c);
    if !text.is_empty() && text.chars().all(plain) && !KEYWORDS.contains(&text) {
        return text.to_owned();
    }
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            ' '..='~' => quoted.push(c),
            // YAML does not change the escape sequence, because it is plain ASCII.
            _ => c.encode_utf16(&mut [0; 2]).iter().for_each(|unit| quoted += &format!("\\u{unit:04x}")),
        }
    }
    quoted + "\""
}

/// Reads the tokens of one line from left to right; knows the names of the nodes.
pub struct LineReader<'a> {
    pub(super) operands: Operands<'a>,
}

/// One key, or a numbered range of keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Keys {
    /// `k/7`
    One(Vec<u8>),
    /// `k/1..100`: the prefix and the numbers.
    Range(String, RangeInclusive<u64>),
}

impl<'a> LineReader<'a> {
    /// Maximum number of keys in one range.
    pub const RANGE_MAX: u64 = 10_000;

    /// Starts at the first token.
    pub fn new(words: &'a [Word], nodes: &'a [String]) -> LineReader<'a> {
        let end = |word: &Word| word.at + word.text.chars().count() + 2 * usize::from(word.quoted);
        LineReader { operands: Operands::new(words, nodes, words.last().map_or(0, end)) }
    }

    /// The next token, without taking it.
    pub fn peek(&self) -> Option<&'a Word> {
        self.operands.peek()
    }

    /// Takes the next token.
    ///
    /// # Errors
    /// The line ends where `what` was expected.
    pub fn take(&mut self, what: &str) -> Result<&'a Word, SyntaxError> {
        self.operands.word(what)
    }

    /// An error that the line ends where `what` was expected.
    pub fn ends(&self, what: &str) -> SyntaxError {
        self.operands.ends(what)
    }

    /// Takes the keyword `expected`.
    ///
    /// # Errors
    /// The next token is another one, or the line ends.
    pub fn take_word(&mut self, expected: &str) -> Result<(), SyntaxError> {
        self.operands.keyword(expected)
    }

    /// Checks that the line ends here.
    ///
    /// # Errors
    /// There is another token.
    pub fn end(&self) -> Result<(), SyntaxError> {
        self.operands.finish()
    }

    /// Takes the name of a node.
    ///
    /// # Errors
    /// The scenario has no such node.
    pub fn node(&mut self) -> Result<String, SyntaxError> {
        self.operands.name()
    }

    /// Whether the scenario has a node of this name.
    pub fn names(&self, name: &str) -> bool {
        self.operands.nodes().iter().any(|node| node == name)
    }

    /// All places that a check can name: the nodes and `everywhere`.
    pub fn places(&self) -> impl Iterator<Item = &'a str> {
        self.operands.nodes().iter().map(String::as_str).chain(["everywhere"])
    }

    /// Takes one key.
    ///
    /// # Errors
    /// The next token is not a valid key, or a range.
    pub fn key(&mut self) -> Result<Vec<u8>, SyntaxError> {
        let word = self.take("a key")?;
        match keys(word)? {
            Keys::One(key) => Ok(key),
            Keys::Range(..) => {
                Err(word.error(format!("'{}' is a range; only put and delete take one", word.text)))
            }
        }
    }

    /// Takes one key, or that of a collection's row.
    pub(crate) fn row_key(&mut self) -> Result<Vec<u8>, SyntaxError> {
        let key =
            self.peek().and_then(|word| Key::try_from(bytes::Bytes::from(decode(&word.text).ok()?)).ok());
        if key.is_some_and(|key| key.owner().is_some()) { self.prefix() } else { self.key() }
    }

    /// Takes a key or a range of keys.
    ///
    /// # Errors
    /// The next token is neither.
    pub fn keys(&mut self) -> Result<Keys, SyntaxError> {
        keys(self.take("a key")?)
    }

    /// Takes a prefix of keys. It may be empty (`""`) and need not be a valid key.
    ///
    /// # Errors
    /// The next token contains an invalid escape.
    pub fn prefix(&mut self) -> Result<Vec<u8>, SyntaxError> {
        let word = self.take("a prefix")?;
        if word.quoted {
            return Ok(word.text.clone().into_bytes());
        }
        decode(&word.text)
            .map_err(|error| word.error(format!("'{}' is not a valid prefix: {error}", word.text)))
    }

    /// Takes one figure, such as a time or a share, and parses it with `read`.
    ///
    /// # Errors
    /// The error of `read`, or the line ends.
    pub fn figure<T>(
        &mut self,
        what: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SyntaxError> {
        self.operands.figure(what, read)
    }

    /// Takes a number.
    ///
    /// # Errors
    /// The next token is not a number, or out of range.
    pub fn number<T: std::str::FromStr>(&mut self, what: &str) -> Result<T, SyntaxError> {
        self.operands.take(what)
    }

    /// Takes all remaining tokens as one text, separated by single blanks.
    pub fn rest(&mut self) -> String {
        self.operands.rest().iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" ")
    }
}

fn keys(word: &Word) -> Result<Keys, SyntaxError> {
    if word.quoted {
        return checked(word, word.text.clone().into_bytes()).map(Keys::One);
    }
    if let Some((prefix, numbers)) = range_of(&word.text) {
        let (first, last) = (*numbers.start(), *numbers.end());
        if first > last {
            return Err(word.error(format!("the range '{}' ends before it begins", word.text)));
        }
        if format!("{prefix}{first}..{last}") != word.text {
            return Err(word.error(format!("the numbers of the range '{}' have leading zeros", word.text)));
        }
        if last - first >= LineReader::RANGE_MAX {
            return Err(word.error(format!(
                "'{}' names more than {} keys",
                word.text,
                LineReader::RANGE_MAX
            )));
        }
        return Ok(Keys::Range(prefix.to_owned(), numbers));
    }
    let bytes = decode(&word.text).map_err(|error| invalid_key(word, &error))?;
    checked(word, bytes).map(Keys::One)
}

/// Splits `k/1..100` into `k/` and the numbers.
pub fn range_of(text: &str) -> Option<(&str, RangeInclusive<u64>)> {
    let (left, last) = text.rsplit_once("..")?;
    let prefix = left.trim_end_matches(|c: char| c.is_ascii_digit());
    let number = |digits: &str| match digits.bytes().all(|byte| byte.is_ascii_digit()) {
        true => digits.parse().ok(),
        false => None,
    };
    Some((prefix, number(&left[prefix.len()..])?..=number(last)?))
}

/// Returns the key with this number in the range `word`. `prefix` is the percent-encoded start of the key.
///
/// # Errors
/// The result is not a valid key.
pub fn numbered(word: &Word, prefix: &str, number: u64) -> Result<Vec<u8>, SyntaxError> {
    let bytes = decode(&format!("{prefix}{number}")).map_err(|error| invalid_key(word, &error))?;
    checked(word, bytes)
}

fn checked(word: &Word, bytes: Vec<u8>) -> Result<Vec<u8>, SyntaxError> {
    let key = Key::new(bytes).map_err(|error| invalid_key(word, &error))?;
    Ok(key.as_bytes().to_vec())
}

fn invalid_key(word: &Word, error: &reknit::internals::model::KeyError) -> SyntaxError {
    word.error(format!("'{}' is not a valid key: {error}", word.text))
}

/// Percent-encodes a key, so that it does not parse as a range.
pub fn show_key(key: &[u8]) -> String {
    const PLAIN: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'_').remove(b'.').remove(b'~');
    if key.is_empty() {
        return "\"\"".to_owned();
    }
    let text = percent_encode(key, PLAIN).to_string();
    if range_of(&text).is_some() { text.replace('.', "%2E") } else { text }
}

#[cfg(test)]
#[path = "lexer_tests.rs"]
mod tests;
