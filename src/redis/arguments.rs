//! The arguments of a command.

use std::time::Duration;

use bytes::Bytes;

use super::reply::{ReplyError, quoted};
use crate::model::WallTime;
use crate::model::collection::CollectionKind;
use crate::store::TTL_MAX;

pub(super) const SYNTAX_ERROR: &str = "ERR syntax error";
pub(super) const NOT_POSITIVE: &str = "ERR value is out of range, must be positive";
pub(super) const NO_KEYS: &str = "ERR numkeys should be greater than 0";

/// The arguments of a command that are not read yet.
#[derive(Clone)]
pub(super) struct CommandArguments<'a> {
    /// The name of the command in lower case.
    pub command: &'static str,
    rest: &'a [Bytes],
}

/// The meaning of a number that sets a deadline.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct TimeUnit {
    pub millis: i64,
    /// Whether it counts from 1970, and not from now.
    pub is_absolute: bool,
}

impl TimeUnit {
    /// The unit of the option `EX`, `PX`, `EXAT` or `PXAT`.
    pub fn of_option(option: &str) -> Option<TimeUnit> {
        matches!(option, "EX" | "PX" | "EXAT" | "PXAT").then(|| TimeUnit {
            millis: if option.starts_with('P') { 1 } else { 1000 },
            is_absolute: option.ends_with("AT"),
        })
    }

    /// The unit of a command such as `setex`, `pexpireat` or `expiretime`.
    pub fn of_command(name: &str) -> TimeUnit {
        TimeUnit {
            millis: if name.starts_with('p') { 1 } else { 1000 },
            is_absolute: name.ends_with("at") || name.ends_with("time"),
        }
    }
}

impl<'a> CommandArguments<'a> {
    /// The arguments of a request, which begins with the name.
    pub fn new(command: &'static str, request: &'a [Bytes]) -> CommandArguments<'a> {
        CommandArguments { command, rest: request.get(1..).unwrap_or_default() }
    }

    pub fn len(&self) -> usize {
        self.rest.len()
    }

    /// The next argument.
    pub fn bytes(&mut self) -> Result<&'a Bytes, ReplyError> {
        self.rest.split_off_first().ok_or_else(|| SYNTAX_ERROR.into())
    }

    /// All arguments that are left.
    pub fn rest(&mut self) -> &'a [Bytes] {
        std::mem::take(&mut self.rest)
    }

    /// The next argument in upper case, if there is one: the name of an option.
    pub fn option(&mut self) -> Option<String> {
        let bytes = self.rest.split_off_first()?;
        Some(String::from_utf8_lossy(&bytes[..bytes.len().min(64)]).to_ascii_uppercase())
    }

    /// The next argument as a number.
    pub fn number(&mut self) -> Result<i64, ReplyError> {
        number(self.bytes()?)
    }

    /// The next argument as a number whose negation fits into 64 bits.
    pub fn negatable(&mut self) -> Result<i64, ReplyError> {
        let error =
            || ReplyError(format!("ERR value is out of range, value must between -{0} and {0}", i64::MAX));
        Some(self.number()?).filter(|number| *number != i64::MIN).ok_or_else(error)
    }

    /// The next argument as a number of at least `least`. Any other word gets this error.
    pub fn at_least(&mut self, least: i64, error: &str) -> Result<u64, ReplyError> {
        let number = number(self.bytes()?).ok().filter(|number| *number >= least);
        number.map(i64::unsigned_abs).ok_or_else(|| error.into())
    }

    /// The next `count` arguments.
    pub fn take(&mut self, count: u64) -> Result<&'a [Bytes], ReplyError> {
        let taken = usize::try_from(count).ok().and_then(|count| self.rest.split_off(..count));
        taken.ok_or_else(|| SYNTAX_ERROR.into())
    }

    /// Takes the next argument if it is this word, in any case.
    pub fn flag(&mut self, name: &str) -> bool {
        self.rest.first().is_some_and(|word| word.eq_ignore_ascii_case(name.as_bytes()))
            && self.bytes().is_ok()
    }

    /// Whether the next argument is the first of the two words that it can be.
    pub fn either(&mut self, first: &str, second: &str) -> Result<bool, ReplyError> {
        let is_first = self.flag(first);
        if is_first || self.flag(second) { Ok(is_first) } else { Err(SYNTAX_ERROR.into()) }
    }

    /// The type of a command for collections. Its first letter tells it, after the `b` of a blocking form.
    pub fn kind(&self) -> CollectionKind {
        match self.command.trim_start_matches('b').as_bytes() {
            [b'h', ..] => CollectionKind::Hash,
            [b's', ..] => CollectionKind::Set,
            [b'z', ..] => CollectionKind::SortedSet,
            [b'x', ..] => CollectionKind::Stream,
            _ => CollectionKind::List,
        }
    }

    /// The deadline that a time means. It may be in the past, but not more than ten years from now.
    pub fn deadline(&self, time: i64, unit: TimeUnit, now: WallTime) -> Result<WallTime, ReplyError> {
        let start = if unit.is_absolute { 0 } else { i64::try_from(now.0).unwrap_or(i64::MAX) };
        let millis = time.checked_mul(unit.millis).and_then(|millis| millis.checked_add(start));
        let deadline = WallTime(u64::try_from(millis.ok_or_else(|| self.invalid_time())?).unwrap_or(0));
        if deadline > now.after(TTL_MAX) {
            return Err(ReplyError(format!("{}: the limit is ten years", self.invalid_time().0)));
        }
        Ok(deadline)
    }

    pub fn invalid_time(&self) -> ReplyError {
        ReplyError(format!("ERR invalid expire time in '{}' command", self.command))
    }

    pub fn wrong_count(&self) -> ReplyError {
        ReplyError(format!("ERR wrong number of arguments for '{}' command", self.command))
    }

    pub fn wrong_count_of(&self, subcommand: &str) -> ReplyError {
        let name = subcommand.to_ascii_lowercase();
        ReplyError(format!("ERR wrong number of arguments for '{}|{name}' command", self.command))
    }

    pub fn unknown_subcommand(&self, subcommand: &str) -> ReplyError {
        let name = quoted(subcommand.as_bytes());
        ReplyError(format!(
            "ERR unknown subcommand {name} of '{}', or a wrong number of arguments",
            self.command
        ))
    }

    /// Checks that no argument is left.
    pub fn end(&self) -> Result<(), ReplyError> {
        if self.rest.is_empty() { Ok(()) } else { Err(SYNTAX_ERROR.into()) }
    }
}

/// A 64-bit number as Redis writes it: without a plus sign or leading zeros.
pub(super) fn number(bytes: &[u8]) -> Result<i64, ReplyError> {
    integer(bytes).ok_or_else(|| "ERR value is not an integer or out of range".into())
}

/// Like [`number`], but allocates no error.
#[inline]
pub(super) fn integer(bytes: &[u8]) -> Option<i64> {
    // Most lengths in a request are this short.
    match *bytes {
        [ones @ b'0'..=b'9'] => return Some((ones - b'0').into()),
        [tens @ b'1'..=b'9', ones @ b'0'..=b'9'] => return Some(((tens - b'0') * 10 + (ones - b'0')).into()),
        _ => {}
    }
    let is_plain = matches!(bytes, [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..]);
    if is_plain { std::str::from_utf8(bytes).ok()?.parse().ok() } else { None }
}

/// A score or a weight. Digits that round to infinity or to 0 are none.
pub(super) fn float(bytes: &[u8]) -> Option<f64> {
    let number: f64 = std::str::from_utf8(bytes).ok()?.parse().ok()?;
    let mut mantissa = bytes.iter().take_while(|byte| !byte.eq_ignore_ascii_case(&b'e'));
    let is_lost = (number == 0.0 || number.is_infinite()) && mantissa.any(|byte| matches!(byte, b'1'..=b'9'));
    (!number.is_nan() && !is_lost).then_some(number)
}

/// A bound of scores. It may have any size and begin with spaces, and the empty text is 0.
pub(super) fn lenient_float(bytes: &[u8]) -> Option<f64> {
    let text = if bytes.is_empty() { "0" } else { std::str::from_utf8(bytes.trim_ascii_start()).ok()? };
    text.parse().ok().filter(|number: &f64| !number.is_nan())
}

/// The limit that a count means, if 0 stands for none.
pub(super) fn all_for_zero(count: u64) -> u64 {
    if count == 0 { u64::MAX } else { count }
}

/// The time for which a blocking command waits. It waits for ever with 0, and above ten years.
pub(super) fn timeout(millis: i64, now: WallTime) -> Result<Option<Duration>, ReplyError> {
    let time = Duration::from_millis(millis.try_into().or(Err("ERR timeout is negative"))?);
    millis.checked_add_unsigned(now.0).ok_or("ERR timeout is out of range")?;
    Ok((millis > 0 && time <= TTL_MAX).then_some(time))
}
