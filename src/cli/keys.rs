//! The readable form of keys. Text is written unchanged, even with spaces, umlauts and percent signs.
//!
//! A key that is not text, or that contains control characters, is written as in a shell: `$'\xFF'`.

use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;

use clap::builder::{OsStringValueParser, TypedValueParser};

use crate::model::{Key, key};

/// A key prefix as bytes.
#[derive(Clone)]
pub struct KeyPrefix(pub Vec<u8>);

/// Parses a key.
pub fn parse_key() -> impl TypedValueParser<Value = Key> {
    OsStringValueParser::new()
        .try_map(|text: OsString| Key::new(from_text(text.into_vec())?).map_err(|error| error.to_string()))
}

/// Parses a key prefix.
pub fn parse_prefix() -> impl TypedValueParser<Value = KeyPrefix> {
    OsStringValueParser::new().try_map(|text: OsString| from_text(text.into_vec()).map(KeyPrefix))
}

/// The text of a key or prefix. [`from_text`] reverses this.
pub fn to_text(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.starts_with("$'") && !text.contains(char::is_control) => text.to_owned(),
        _ => {
            let escaped: String = bytes.iter().map(|&byte| escaped(byte)).collect();
            format!("$'{escaped}'")
        }
    }
}

/// The text of a percent-encoded key or prefix from the API.
pub fn api_to_text(encoded: &str) -> String {
    key::decode(encoded).map_or_else(|_| encoded.to_owned(), |bytes| to_text(&bytes))
}

fn escaped(byte: u8) -> String {
    match byte {
        b'\\' | b'\'' => format!("\\{}", char::from(byte)),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\x{byte:02X}"),
    }
}

/// The bytes of a key or prefix in its readable form.
pub fn from_text(text: Vec<u8>) -> Result<Vec<u8>, String> {
    let Some(quoted) = text.strip_prefix(b"$'").and_then(|rest| rest.strip_suffix(b"'")) else {
        return Ok(text);
    };
    let invalid = || "use \\xFF, \\\\ or \\' after a backslash".to_owned();
    let (mut bytes, mut rest) = (Vec::new(), quoted);
    while let Some((&first, after)) = rest.split_first() {
        rest = after;
        if first != b'\\' {
            bytes.push(first);
            continue;
        }
        match *rest {
            [byte @ (b'\\' | b'\''), ..] => {
                bytes.push(byte);
                rest = &rest[1..];
            }
            [b'x', high, low, ..] => {
                let digits = [high, low];
                let digits = std::str::from_utf8(&digits).map_err(|_| invalid())?;
                bytes.push(u8::from_str_radix(digits, 16).map_err(|_| invalid())?);
                rest = &rest[3..];
            }
            _ => return Err(invalid()),
        }
    }
    Ok(bytes)
}

#[cfg(test)]
#[path = "keys_tests.rs"]
mod tests;
