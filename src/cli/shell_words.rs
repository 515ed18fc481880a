//! Divides a line of `reknit shell` into words.
//!
//! Quotes work as in `sh`. Unlike there, JSON, the notation `$'\xFF'`, a value that starts with `#` and the backslashes
//! of a path stay as they were typed.

use super::json_text::JsonNesting;

/// The words of a line; `None` if a quote is not closed.
pub(super) fn split(line: &str) -> Option<Vec<String>> {
    let (mut words, mut rest) = (Vec::<String>::new(), line.trim_start_matches(crate::text::is_blank));
    loop {
        let is_value = words.len() == 2 && matches!(words[0].as_str(), "put" | "set");
        if rest.is_empty() || rest.starts_with('#') && !is_value {
            return Some(words);
        }
        let (word, length) = match verbatim(rest) {
            Some(length) => (rest[..length].to_owned(), length),
            None => unquoted(rest)?,
        };
        words.push(word);
        rest = rest[length..].trim_ascii_start();
    }
}

/// The length of the first word, if it is a JSON object or array, or a key in the notation `$'…'`.
fn verbatim(text: &str) -> Option<usize> {
    let length = if let Some(quoted) = text.strip_prefix("$'") {
        let mut is_escaped = false;
        let is_end = |byte| {
            let is_end = byte == b'\'' && !is_escaped;
            is_escaped = byte == b'\\' && !is_escaped;
            is_end
        };
        quoted.bytes().position(is_end)? + 3
    } else if text.starts_with(['{', '[']) {
        let mut nesting = JsonNesting::default();
        1 + text.bytes().position(|byte| {
            nesting.take(byte);
            nesting.depth == 0
        })?
    } else {
        return None;
    };
    text[length..].chars().next().is_none_or(|next| next.is_ascii_whitespace()).then_some(length)
}

/// The first word without its quotes, and its length with them.
fn unquoted(text: &str) -> Option<(String, usize)> {
    let (mut word, mut quote, mut characters) = (String::new(), None, text.char_indices().peekable());
    while let Some((at, character)) = characters.next() {
        match (quote, character) {
            (None, ' ' | '\t' | '\r' | '\n') => return Some((word, at)),
            (None, '\'' | '"') => quote = Some(character),
            (Some(open), _) if open == character => quote = None,
            (None | Some('"'), '\\') => {
                let is_special = |next: char| match quote {
                    None => next == ' ' || next.is_ascii_punctuation(),
                    Some(_) => matches!(next, '"' | '\\' | '$' | '`'),
                };
                word.push(characters.next_if(|(_, next)| is_special(*next)).map_or('\\', |(_, next)| next));
            }
            _ => word.push(character),
        }
    }
    quote.is_none().then_some((word, text.len()))
}

#[cfg(test)]
#[path = "shell_words_tests.rs"]
mod tests;
