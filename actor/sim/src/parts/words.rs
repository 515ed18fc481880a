//! Splits a line of a scenario into tokens with their positions.

use super::suggest::instead;

/// An error in one line, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SyntaxError {
    /// Characters from the start of the line, from 0.
    pub at: usize,
    /// The input and what was expected instead.
    pub message: String,
}

/// A token: a run of non-blank characters, or a text in double quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Word {
    /// Its text, without the quotes.
    pub text: String,
    /// Position of its first character in the line, from 0.
    pub at: usize,
    /// Whether it was quoted. A quoted token is a value, never a keyword.
    pub quoted: bool,
}

impl Word {
    /// Whether it is this keyword.
    pub fn is(&self, word: &str) -> bool {
        !self.quoted && self.text == word
    }

    /// An error at this token.
    pub fn error(&self, message: impl Into<String>) -> SyntaxError {
        SyntaxError { at: self.at, message: message.into() }
    }

    /// An error that lists the known words of this `kind` and suggests the closest one.
    pub fn unknown<'k>(&self, kind: &str, known: impl IntoIterator<Item = &'k str>) -> SyntaxError {
        self.error(format!("unknown {kind} '{}', {}", self.text, instead(&self.text, known)))
    }
}

/// Splits a line into tokens.
///
/// # Errors
/// A quote is not closed, or its content is not a JSON string.
pub fn words(line: &str) -> Result<Vec<Word>, SyntaxError> {
    let chars: Vec<char> = line.chars().collect();
    let mut words = Vec::new();
    let mut at = 0;
    while at < chars.len() {
        if chars[at].is_whitespace() {
            at += 1;
            continue;
        }
        let quoted = chars[at] == '"';
        let end = if quoted { end_of_quote(&chars, at)? } else { end_of_word(&chars, at) };
        let raw: String = chars[at..end].iter().collect();
        let text = match quoted {
            true => serde_json::from_str(&raw)
                .map_err(|_| SyntaxError { at, message: format!("{raw} is not a valid JSON string") })?,
            false => raw,
        };
        words.push(Word { text, at, quoted });
        at = end;
    }
    Ok(words)
}

fn end_of_word(chars: &[char], start: usize) -> usize {
    let length = chars[start..].iter().position(|c| c.is_whitespace());
    length.map_or(chars.len(), |length| start + length)
}

fn end_of_quote(chars: &[char], start: usize) -> Result<usize, SyntaxError> {
    let mut at = start + 1;
    while at < chars.len() && chars[at] != '"' {
        at += if chars[at] == '\\' { 2 } else { 1 };
    }
    match chars.get(at + 1) {
        _ if at >= chars.len() => {
            Err(SyntaxError { at: start, message: "this quote is not closed".to_owned() })
        }
        Some(after) if !after.is_whitespace() => Err(SyntaxError {
            at: at + 1,
            message: format!("expected a blank after the closing quote, found '{after}'"),
        }),
        _ => Ok(at + 1),
    }
}
