//! Works on JSON as text. Parsing it would change large numbers and the order of fields.

/// Follows JSON byte by byte.
#[derive(Default)]
pub(super) struct JsonNesting {
    /// Number of open objects and arrays.
    pub(super) depth: usize,
    pub(super) in_string: bool,
    pub(super) is_escaped: bool,
}

impl JsonNesting {
    pub(super) fn take(&mut self, byte: u8) {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' if self.in_string => self.is_escaped = true,
            b'"' => self.in_string = !self.in_string,
            _ if self.in_string => {}
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            _ => {}
        }
    }
}

/// The JSON without white space between its tokens.
pub(super) fn compact(json: &str) -> String {
    let mut nesting = JsonNesting::default();
    let kept = json.bytes().filter(|byte| {
        nesting.take(*byte);
        nesting.in_string || !byte.is_ascii_whitespace()
    });
    String::from_utf8(kept.collect()).expect("only ASCII was removed")
}
