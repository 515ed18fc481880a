//! The numbers that increments add up.

use std::fmt;
use std::iter::Sum;
use std::ops::{Add, Sub};

use serde::{Deserialize, Serialize};

/// Number of decimal places. Redis prints as many.
const PLACES: u32 = 17;
/// The units of the number 1.
const ONE: i128 = 10_i128.pow(PLACES);
/// Maximum length of the text of a number, in bytes.
const TEXT_BYTES_MAX: usize = 5 << 10;

/// A decimal number with 17 places.
///
/// Sums are exact, so all nodes get the same one in any order. They wrap around at about 1.7e21: the difference of
/// two running sums is right even if these have overflowed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub struct Amount(pub(crate) i128);

impl Amount {
    /// Reads a number such as `-3`, `.25` or `5.0e3`, and rounds it to 17 places. `None` for other text, and beyond about
    /// 1.7e21.
    pub fn parse(text: &[u8]) -> Option<Amount> {
        // Each put asks this, and most values fail at their first byte.
        if !text.iter().all(|byte| matches!(byte, b'0'..=b'9' | b'-' | b'+' | b'.' | b'e' | b'E')) {
            return None;
        }
        let text = std::str::from_utf8(Some(text).filter(|text| text.len() <= TEXT_BYTES_MAX)?).ok()?;
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (mantissa, exponent) = match unsigned.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, i64::from(exponent.parse::<i16>().ok()?)),
            None => (unsigned, 0),
        };
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        if whole.is_empty() && fraction.is_empty() {
            return None;
        }
        // The number of digits from the next one to the last place.
        let mut left = i64::try_from(whole.len()).ok()? + exponent + i64::from(PLACES);
        let mut units = 0_u128;
        for digit in whole.chars().chain(fraction.chars()) {
            let digit = u128::from(digit.to_digit(10)?);
            match left {
                1.. => units = units.checked_mul(10)?.checked_add(digit)?,
                0 => units = units.checked_add(u128::from(digit >= 5))?,
                _ => {}
            }
            left -= 1;
        }
        if units > 0 && left > 0 {
            units = units.checked_mul(10_u128.checked_pow(u32::try_from(left).ok()?)?)?;
        }
        let signed = if text.starts_with('-') {
            0_i128.checked_sub_unsigned(units)
        } else {
            i128::try_from(units).ok()
        };
        signed.map(Amount)
    }
}

impl From<i64> for Amount {
    fn from(number: i64) -> Amount {
        Amount(i128::from(number) * ONE)
    }
}

impl Add for Amount {
    type Output = Amount;

    fn add(self, other: Amount) -> Amount {
        Amount(self.0.wrapping_add(other.0))
    }
}

impl Sub for Amount {
    type Output = Amount;

    fn sub(self, other: Amount) -> Amount {
        Amount(self.0.wrapping_sub(other.0))
    }
}

impl Sum for Amount {
    fn sum<I: Iterator<Item = Amount>>(amounts: I) -> Amount {
        amounts.fold(Amount::default(), Add::add)
    }
}

/// Without an exponent and without zeros at the end.
impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, units) = (if self.0 < 0 { "-" } else { "" }, self.0.unsigned_abs());
        let (whole, fraction) = (units / ONE.unsigned_abs(), units % ONE.unsigned_abs());
        if fraction == 0 {
            return write!(f, "{sign}{whole}");
        }
        let places = format!("{fraction:0width$}", width = PLACES as usize);
        write!(f, "{sign}{whole}.{}", places.trim_end_matches('0'))
    }
}

#[cfg(test)]
#[path = "amount_tests.rs"]
mod tests;
