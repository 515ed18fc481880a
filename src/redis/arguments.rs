//! The arguments of a command.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::reply::ReplyError;
use crate::model::{Key, Lifetime, WallTime};
use crate::store::{Grant, TTL_MAX};

/// The arguments of a command that are not read yet.
pub struct CommandArguments {
    /// The name of the command in lower case, for messages.
    command: &'static str,
    /// The rights of the client. They may be limited to some keys.
    grant: Arc<Grant>,
    rest: std::vec::IntoIter<Bytes>,
}

impl CommandArguments {
    /// The arguments after the name.
    pub fn new(
        command: &'static str,
        grant: Arc<Grant>,
        rest: std::vec::IntoIter<Bytes>,
    ) -> CommandArguments {
        CommandArguments { command, grant, rest }
    }

    /// Number of arguments that are left.
    pub fn len(&self) -> usize {
        self.rest.len()
    }

    /// The next argument.
    ///
    /// # Errors
    /// There is none.
    pub fn bytes(&mut self) -> Result<Bytes, ReplyError> {
        self.rest.next().ok_or_else(|| "ERR syntax error".into())
    }

    /// The next argument as a key.
    ///
    /// # Errors
    /// There is none, it is no valid key, or the client has no right to it.
    pub fn key(&mut self) -> Result<Key, ReplyError> {
        let key = Key::new(self.bytes()?).map_err(|error| ReplyError(format!("ERR {error}")))?;
        self.grant.allow_keys(key.as_bytes())?;
        Ok(key)
    }

    /// Checks for the right to read all keys that begin with `prefix`.
    ///
    /// # Errors
    /// The client does not have it.
    pub fn check_prefix(&self, prefix: &[u8]) -> Result<(), ReplyError> {
        Ok(self.grant.allow_keys(prefix)?)
    }

    /// All arguments that are left, as keys.
    ///
    /// # Errors
    /// The same as those of [`CommandArguments::key`].
    pub fn keys(&mut self) -> Result<Vec<Key>, ReplyError> {
        (0..self.len()).map(|_| self.key()).collect()
    }

    /// The next argument in upper case, if there is one: the name of an option.
    pub fn option(&mut self) -> Option<String> {
        self.rest.next().map(|bytes| String::from_utf8_lossy(&bytes).to_ascii_uppercase())
    }

    /// The next argument as a number.
    ///
    /// # Errors
    /// There is none, or it is no number.
    pub fn number(&mut self) -> Result<i64, ReplyError> {
        number(&self.bytes()?)
    }

    /// The next argument as the time of the option `EX`, `PX`, `EXAT` or `PXAT`.
    ///
    /// # Errors
    /// The number is missing, or is no positive time within ten years.
    pub fn lifetime(&mut self, option: &str, now: WallTime) -> Result<Lifetime, ReplyError> {
        let number = self.number()?;
        if number <= 0 {
            return Err(self.invalid_time());
        }
        self.until(option, number, now)
    }

    /// Like [`CommandArguments::lifetime`], but a time in the past is allowed.
    ///
    /// # Errors
    /// The time is more than ten years from now.
    pub fn until(&self, option: &str, number: i64, now: WallTime) -> Result<Lifetime, ReplyError> {
        let unit = if option.starts_with('P') { 1 } else { 1000 };
        let millis = number.checked_mul(unit).ok_or_else(|| self.invalid_time())?;
        let now = if option.ends_with("AT") { i64::try_from(now.0).unwrap_or(i64::MAX) } else { 0 };
        let left = Duration::from_millis(u64::try_from(millis.saturating_sub(now)).unwrap_or(0));
        if left > TTL_MAX { Err(self.invalid_time()) } else { Ok(Lifetime::For(left)) }
    }

    fn invalid_time(&self) -> ReplyError {
        ReplyError(format!("ERR invalid expire time in '{}' command", self.command))
    }

    /// Checks that no argument is left.
    ///
    /// # Errors
    /// There is one.
    pub fn end(&self) -> Result<(), ReplyError> {
        if self.len() == 0 { Ok(()) } else { Err("ERR syntax error".into()) }
    }
}

/// A number as Redis writes it.
///
/// # Errors
/// The bytes are no 64-bit number.
pub fn number(bytes: &[u8]) -> Result<i64, ReplyError> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| !text.starts_with('+'));
    text.and_then(|text| text.parse().ok())
        .ok_or_else(|| "ERR value is not an integer or out of range".into())
}
