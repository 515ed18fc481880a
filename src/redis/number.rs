//! Numbers as Redis 7.2 writes them into commands and replies.

/// Whole numbers up to this size never have an exponent.
const WHOLE_MAX: f64 = (1_u64 << 62) as f64;

/// The shortest digits that identify the number, with an exponent where Redis has one.
pub(super) fn number_text(number: f64) -> String {
    if number.fract() == 0.0 && number.abs() <= WHOLE_MAX {
        return (number as i64).to_string();
    }
    let scientific = format!("{number:e}");
    let Some((mantissa, exponent)) = scientific.split_once('e') else { return scientific.to_lowercase() };
    let exponent: i32 = exponent.parse().expect("Rust has written it");
    let decimals = mantissa.bytes().filter(u8::is_ascii_digit).count() as i32 - 1 - exponent;
    if (-7..7).contains(&decimals) || exponent.abs() < 4 {
        number.to_string()
    } else {
        format!("{mantissa}e{exponent:+}")
    }
}
