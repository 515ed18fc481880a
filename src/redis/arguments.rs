//! The arguments of a command.

use bytes::Bytes;

use super::reply::{ReplyError, quoted};
use crate::model::WallTime;
use crate::store::TTL_MAX;

pub(super) const SYNTAX_ERROR: &str = "ERR syntax error";

/// The arguments of a command that are not read yet.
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
    let is_plain = matches!(bytes, [b'0'] | [b'1'..=b'9', ..] | [b'-', b'1'..=b'9', ..]);
    let text = std::str::from_utf8(bytes).ok().filter(|_| is_plain);
    text.and_then(|text| text.parse().ok())
        .ok_or_else(|| "ERR value is not an integer or out of range".into())
}
