//! The result of an increment, from the value that a key shows.

use super::amount::Amount;
use super::request::Refusal;

impl Amount {
    /// The number that a key shows after an increment by an integer. `old` is its value, if it has one.
    ///
    /// # Errors
    /// The value is not the shortest text of an integer, or the sum needs more than 64 bits.
    pub fn add_integer(old: Option<&[u8]>, delta: i64) -> Result<Amount, Refusal> {
        let old = old.map_or(Some(0), integer).ok_or(Refusal::NotInteger)?;
        old.checked_add(delta).map(Amount::from).ok_or(Refusal::Overflow)
    }

    /// The number that a key shows after an increment by a decimal number. `old` is its value, if it has one.
    ///
    /// # Errors
    /// The value is no number, or the sum is outside the range of 64-bit integers.
    pub fn add_decimal(old: Option<&[u8]>, delta: Amount) -> Result<Amount, Refusal> {
        let old = old.map_or(Some(Amount::default()), Amount::parse).ok_or(Refusal::NotDecimal)?;
        let range = Amount::from(i64::MIN)..=Amount::from(i64::MAX);
        old.0.checked_add(delta.0).map(Amount).filter(|sum| range.contains(sum)).ok_or(Refusal::Overflow)
    }
}

/// Reads an integer without a plus sign, leading zeros or spaces.
fn integer(text: &[u8]) -> Option<i64> {
    let is_shortest = matches!(text, [b'0'] | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..]);
    std::str::from_utf8(is_shortest.then_some(text)?).ok()?.parse().ok()
}

#[cfg(test)]
#[path = "increment_tests.rs"]
mod tests;
