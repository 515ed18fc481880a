//! Durations, offsets, shares and ranges of the scenario language. Every formatted value parses back to the same value.

use std::ops::RangeInclusive;
use std::time::Duration;

use jiff::{SignedDuration, Span, SpanRelativeTo};

/// A value that is drawn from a range.
#[derive(Clone, Debug, PartialEq)]
pub enum Draw<T> {
    /// `1ms..20ms`: uniform, drawn for each message or persist. A single value such as `5ms` is a range with one
    /// element.
    Each(RangeInclusive<T>),
    /// `any of 0ms..500ms`: uniform, drawn once per seed. The skew of clocks is drawn once per node.
    Once(RangeInclusive<T>),
}

impl<T: Copy> Draw<T> {
    /// The greatest value of the range.
    pub fn greatest(&self) -> T {
        let (Draw::Each(range) | Draw::Once(range)) = self;
        *range.end()
    }
}

/// Longest duration: two centuries, for clocks that are decades ahead.
pub const LONGEST: Duration = Duration::from_secs(200 * 366 * 24 * 3600);

/// Parses `5s`, `200ms`, `1.5s` or `1m30s`.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn duration(text: &str) -> Result<Duration, String> {
    let begins_with_digit = text.starts_with(|c: char| c.is_ascii_digit());
    let parsed = if begins_with_digit { text.parse::<SignedDuration>().ok() } else { None };
    let duration = parsed.and_then(|signed| Duration::try_from(signed).ok());
    let duration = duration
        .ok_or_else(|| format!("'{text}' is not a duration; expected one such as 200ms, 5s or 1m30s"))?;
    if duration > LONGEST {
        return Err(format!("'{text}' is longer than the maximum of {}", show_duration(LONGEST)));
    }
    Ok(duration)
}

/// Like [`duration`], but also takes what the file of a node does: `7d`, or a number of seconds.
pub fn interval(text: &str) -> Result<Duration, String> {
    let seconds = || Duration::try_from_secs_f64(text.parse().ok()?).ok();
    let days =
        || text.parse::<Span>().ok()?.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok();
    duration(text).or_else(|error| seconds().or_else(days).filter(|time| *time <= LONGEST).ok_or(error))
}

/// Formats a duration in seconds, or in milliseconds if it is shorter than one second.
pub fn show_duration(duration: Duration) -> String {
    let nanos = duration.as_nanos();
    match (nanos, nanos >= 1_000_000_000) {
        (0, _) => "0s".to_owned(),
        (_, true) => decimal(nanos, 1_000_000_000, 9) + "s",
        (_, false) => decimal(nanos, 1_000_000, 6) + "ms",
    }
}

fn decimal(nanos: u128, unit: u128, digits: usize) -> String {
    let text = format!("{}.{:0digits$}", nanos / unit, nanos % unit);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Parses `+5s`, `-1500ms` or `20ms` as signed milliseconds.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn signed_millis(text: &str) -> Result<i64, String> {
    let (sign, rest) = match text.as_bytes().first() {
        Some(b'-') => (-1, &text[1..]),
        Some(b'+') => (1, &text[1..]),
        _ => (1, text),
    };
    let size = duration(rest)
        .map_err(|_| format!("'{text}' is not an offset; expected one such as +5s or -1500ms"))?;
    if !size.as_nanos().is_multiple_of(1_000_000) {
        return Err(format!("'{text}' is not a whole number of milliseconds"));
    }
    Ok(sign * i64::try_from(size.as_millis()).expect("two centuries fit"))
}

/// Formats the offset of a clock, always with its sign.
pub fn show_offset(millis: i64) -> String {
    let sign = if millis < 0 { '-' } else { '+' };
    format!("{sign}{}", show_duration(Duration::from_millis(millis.unsigned_abs())))
}

/// Parses a share: `20%`, `0.5%` or `0.2`.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn share(text: &str) -> Result<f64, String> {
    let complaint = || format!("'{text}' is not a share; expected one from 0% to 100%");
    let (digits, whole) = match text.strip_suffix('%') {
        Some(digits) => (digits, 100.0),
        None => (text, 1.0),
    };
    let plain = digits.starts_with(|c: char| c.is_ascii_digit());
    let share = digits.parse::<f64>().ok().filter(|_| plain).ok_or_else(complaint)? / whole;
    if (0.0..=1.0).contains(&share) { Ok(share) } else { Err(complaint()) }
}

/// Formats a share in percent, or as a fraction if the percentage would not parse back to the same value.
pub fn show_share(value: f64) -> String {
    // Six decimals hide rounding errors: 0.07 times 100 is 7.000000000000001.
    let percent = format!("{:.6}", value * 100.0);
    let percent = format!("{}%", percent.trim_end_matches('0').trim_end_matches('.'));
    if share(&percent) == Ok(value) { percent } else { value.to_string() }
}

/// Parses `5ms` or `1ms..20ms` (drawn each time), or `any of 1ms..20ms` (drawn once).
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn draw<T: PartialOrd + Clone>(
    text: &str,
    one: impl Fn(&str) -> Result<T, String>,
) -> Result<Draw<T>, String> {
    let (once, rest) = match text.strip_prefix("any of ") {
        Some(rest) => (true, rest.trim()),
        None => (false, text),
    };
    let (low, high) = rest.split_once("..").unwrap_or((rest, rest));
    let (low, high) = (one(low)?, one(high)?);
    if low > high {
        return Err(format!("the range '{rest}' ends before it begins"));
    }
    Ok(if once { Draw::Once(low..=high) } else { Draw::Each(low..=high) })
}

/// Formats a value for [`draw`].
pub fn show_draw<T: PartialEq>(draw: &Draw<T>, one: impl Fn(&T) -> String) -> String {
    let range = |range: &RangeInclusive<T>| match range.start() == range.end() {
        true => one(range.start()),
        false => format!("{}..{}", one(range.start()), one(range.end())),
    };
    match draw {
        Draw::Each(each) => range(each),
        Draw::Once(once) => format!("any of {}", range(once)),
    }
}

/// Parses bytes per second, or `unlimited`.
///
/// # Errors
/// The text is not valid; the message says what was expected.
pub fn bandwidth(text: &str) -> Result<Option<u64>, String> {
    if text == "unlimited" {
        return Ok(None);
    }
    let wrong =
        |_| format!("'{text}' is not a bandwidth; expected bytes per second such as 64000, or unlimited");
    text.parse::<std::num::NonZeroU32>().map_err(wrong).map(|bytes| Some(bytes.get().into()))
}

/// Parses `x20`.
pub(super) fn factor(text: &str) -> Result<u32, String> {
    const FACTOR_MAX: u32 = 1_000;
    let factor = text.strip_prefix('x').and_then(|digits| digits.parse().ok());
    let factor = factor.filter(|factor| (1..=FACTOR_MAX).contains(factor));
    factor.ok_or_else(|| format!("'{text}' is not a factor; expected one from x1 to x{FACTOR_MAX}"))
}

/// Parses `1st`, `2nd` and so on.
pub(super) fn ordinal(text: &str) -> Result<u32, String> {
    let digits = ["st", "nd", "rd", "th"].iter().find_map(|suffix| text.strip_suffix(suffix));
    let number = digits.unwrap_or(text).parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| format!("'{text}' is not a position; expected one such as 1st or 2nd"))
}

pub(crate) fn show_ordinal(number: u32) -> String {
    let suffix = match (number % 100, number % 10) {
        (11..=13, _) | (_, 0 | 4..) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
    };
    format!("{number}{suffix}")
}
