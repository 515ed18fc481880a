//! Makes text of other people safe for a terminal, which would carry out its control characters.

use std::fmt::Write;

/// The bytes as text that a terminal only displays. Tabs and line ends stay. Other control characters, and those that
/// reverse the direction of text, become `\u001b` and so on, so JSON stays valid. Bytes that are not UTF-8 become
/// `\xFF`.
pub fn printable(bytes: impl AsRef<[u8]>) -> String {
    let mut shown = String::with_capacity(bytes.as_ref().len());
    for chunk in bytes.as_ref().utf8_chunks() {
        let mut characters = chunk.valid().chars().peekable();
        while let Some(character) = characters.next() {
            let is_layout =
                matches!(character, '\t' | '\n') || character == '\r' && characters.peek() == Some(&'\n');
            let is_direction = matches!(character, '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}');
            if character.is_control() && !is_layout || is_direction {
                write!(shown, "\\u{:04x}", u32::from(character)).expect("a string takes any text");
            } else {
                shown.push(character);
            }
        }
        for byte in chunk.invalid() {
            write!(shown, "\\x{byte:02X}").expect("a string takes any text");
        }
    }
    shown
}
