//! Finds JSON that could be plain values as well as a file for `consul kv import`.
//!
//! Consul needs no `flags`, and always decodes `value` from base64. Neither reading may be guessed: one would store the
//! base64, and the other would garble words such as `blue`.

use super::record::{FilePlace, ImportError, from_base64};

/// The looks of the entries so far.
#[derive(Debug, Default)]
pub(super) struct ConsulDoubt {
    /// Whether an entry has Consul's `flags`.
    has_flags: bool,
    /// The first entry without them whose value is base64, or empty.
    first: Option<FilePlace>,
    /// The number of values that are hardly base64 by chance.
    encoded: u64,
    /// The number of entries that Consul would refuse.
    plain: u64,
}

impl ConsulDoubt {
    pub fn add_consul(&mut self) {
        self.has_flags = true;
    }

    /// Counts an entry that is read as plain. `value` is its string, or `None` if it cannot be Consul's.
    pub fn add_plain(&mut self, place: FilePlace, value: Option<&str>) {
        let padded = value.filter(|text| text.len().is_multiple_of(4));
        let Some((text, bytes)) = padded.and_then(|text| Some((text, from_base64("value", text).ok()?)))
        else {
            self.plain += 1;
            return;
        };
        let is_readable =
            |text: &str| !text.is_empty() && text.chars().all(|c| c.is_whitespace() || !c.is_control());
        self.first.get_or_insert(place);
        self.encoded += u64::from(text.ends_with('=') || str::from_utf8(&bytes).is_ok_and(is_readable));
    }

    /// Fails at the end of a file that has both readings. Consul takes only an array.
    pub fn check(&self, is_array: bool) -> Result<(), ImportError> {
        match self.first {
            Some(place) if self.has_flags || is_array && self.encoded > self.plain => Err(place.fatal(
                "the value may be base64, as in a file for Consul; use --format consul to decode the values, or \
                 --format json to store them as they are",
            )),
            _ => Ok(()),
        }
    }
}
