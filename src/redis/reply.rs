//! Replies, and their encoding in RESP2 and RESP3.

use std::fmt;

use bytes::{Bytes, BytesMut};
use serde::{Deserialize, Serialize};

use super::encoding::{bulk, header, line};
use super::packed::{ListShape, PackedList, WORD_BYTES};
use crate::model::{Mode, Refusal};
use crate::store::{Cause, StoreError};

/// Maximum size of one reply, in bytes.
pub(super) const REPLY_BYTES_MAX: usize = 32 << 20;
/// The kind of error for a command whose outcome is unknown, or whose node stops. A connection closes instead of sending it.
const BROKEN: &str = "IOERR";

/// A reply to a command. Clients of RESP2 get the nearest type that it has.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum RedisReply {
    /// A status, such as `OK`.
    Status(Bytes),
    /// An error. The first word is its kind.
    Error(String),
    /// A number.
    Integer(i64),
    /// A value.
    Bulk(Bytes),
    /// No value.
    Null,
    /// No list: the reply of an `EXEC` after a watched key has changed.
    NullArray,
    /// A list.
    Array(Vec<RedisReply>),
    /// A list without an order.
    Set(Vec<RedisReply>),
    /// Names and values in turn.
    Map(Vec<RedisReply>),
    /// A message of a subscription.
    Push(Vec<RedisReply>),
    /// A floating-point number, as text.
    Double(Bytes),
    /// A whole number of any size, as text.
    BigNumber(Bytes),
    /// A text for people, after its format, such as `txt`.
    Verbatim([u8; 3], Bytes),
    /// True or false, from a script that has asked for RESP3.
    Boolean(bool),
    /// A list on its way to a socket. Callers, scripts and other nodes get one of the types above.
    #[doc(hidden)]
    #[serde(skip)]
    Packed(Box<PackedList>),
}

/// The version of the protocol that a client speaks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) enum Protocol {
    /// RESP2, with which every connection starts.
    #[default]
    Resp2,
    /// RESP3, after `HELLO 3`.
    Resp3,
}

/// The text of an error reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ReplyError(pub String);

pub(super) type ReplyResult = Result<RedisReply, ReplyError>;

pub(super) fn ok() -> RedisReply {
    simple("OK")
}

pub(super) fn simple(text: &'static str) -> RedisReply {
    RedisReply::Status(Bytes::from_static(text.as_bytes()))
}

pub(super) fn text(text: impl Into<String>) -> RedisReply {
    RedisReply::Bulk(Bytes::from(text.into()))
}

pub(super) fn count(number: impl TryInto<i64>) -> RedisReply {
    RedisReply::Integer(number.try_into().unwrap_or(i64::MAX))
}

pub(super) fn map(pairs: impl IntoIterator<Item = (&'static str, RedisReply)>) -> RedisReply {
    RedisReply::Map(pairs.into_iter().flat_map(|(name, value)| [text(name), value]).collect())
}

/// The reply to the subcommand `HELP`.
pub(super) fn help(command: &str, subcommands: &[&'static str]) -> RedisReply {
    let title = format!("{command} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:");
    let lines = subcommands.iter().copied().map(simple);
    RedisReply::Array(std::iter::once(RedisReply::Status(title.into())).chain(lines).collect())
}

/// A client's word inside an error.
pub(super) fn quoted(word: &[u8]) -> String {
    format!("'{}'", word[..word.len().min(64)].escape_ascii())
}

impl RedisReply {
    /// Whether a Redis in this state would have lost the connection. Libraries connect again then, but end on an error.
    pub(super) fn ends_connection(&self) -> bool {
        matches!(self, RedisReply::Error(text) if text.starts_with(BROKEN))
    }

    /// About the size of the encoded reply.
    pub(super) fn size(&self) -> usize {
        WORD_BYTES
            + match self {
                RedisReply::Status(bytes)
                | RedisReply::Bulk(bytes)
                | RedisReply::Double(bytes)
                | RedisReply::BigNumber(bytes)
                | RedisReply::Verbatim(_, bytes) => bytes.len(),
                RedisReply::Error(text) => text.len(),
                RedisReply::Packed(list) => list.size(),
                RedisReply::Integer(_)
                | RedisReply::Boolean(_)
                | RedisReply::Null
                | RedisReply::NullArray => 0,
                RedisReply::Array(items)
                | RedisReply::Set(items)
                | RedisReply::Map(items)
                | RedisReply::Push(items) => items.iter().map(RedisReply::size).sum(),
            }
    }

    /// The same reply without packed lists.
    pub(super) fn unpacked(self) -> RedisReply {
        let list = match self {
            RedisReply::Packed(list) => list,
            RedisReply::Array(items) => {
                return RedisReply::Array(items.into_iter().map(Self::unpacked).collect());
            }
            other => return other,
        };
        let (shape, elements) = (list.shape, list.into_elements());
        let scored = |[name, score]: [Bytes; 2]| [RedisReply::Bulk(name), RedisReply::Double(score)];
        match shape {
            ListShape::Names => RedisReply::Array(elements.map(|[name, _]| RedisReply::Bulk(name)).collect()),
            ListShape::Values => {
                RedisReply::Array(elements.map(|[_, value]| RedisReply::Bulk(value)).collect())
            }
            ListShape::Members => RedisReply::Set(elements.map(|[name, _]| RedisReply::Bulk(name)).collect()),
            ListShape::Fields => RedisReply::Map(elements.flatten().map(RedisReply::Bulk).collect()),
            ListShape::Scores => RedisReply::Array(elements.flat_map(scored).collect()),
            ListShape::ScorePairs => {
                RedisReply::Array(elements.map(|pair| RedisReply::Array(scored(pair).into())).collect())
            }
        }
    }

    /// Appends the reply to `out`.
    pub(super) fn encode(&self, protocol: Protocol, out: &mut BytesMut) {
        let is_resp3 = protocol == Protocol::Resp3;
        let (tag, count, items) = match self {
            RedisReply::Status(text) => return line(out, b'+', text),
            RedisReply::Error(text) => return line(out, b'-', text.as_bytes()),
            RedisReply::Integer(number) => return header(out, b':', *number),
            RedisReply::Boolean(is_true) if is_resp3 => {
                return line(out, b'#', if *is_true { b"t" } else { b"f" });
            }
            RedisReply::Boolean(is_true) => return header(out, b':', u8::from(*is_true)),
            RedisReply::Double(text) if is_resp3 => return line(out, b',', text),
            RedisReply::BigNumber(text) if is_resp3 => return line(out, b'(', text),
            RedisReply::Verbatim(format, text) if is_resp3 => {
                header(out, b'=', format.len() + 1 + text.len());
                return out.extend_from_slice(&[&format[..], b":", text, b"\r\n"].concat());
            }
            RedisReply::Bulk(value)
            | RedisReply::Double(value)
            | RedisReply::BigNumber(value)
            | RedisReply::Verbatim(_, value) => return bulk(out, value),
            RedisReply::Packed(list) => return list.encode(is_resp3, out),
            RedisReply::Null | RedisReply::NullArray if is_resp3 => return out.extend_from_slice(b"_\r\n"),
            RedisReply::Null => return header(out, b'$', -1),
            RedisReply::NullArray => return header(out, b'*', -1),
            RedisReply::Set(items) if is_resp3 => (b'~', items.len(), items),
            RedisReply::Map(items) if is_resp3 => (b'%', items.len() / 2, items),
            RedisReply::Push(items) if is_resp3 => (b'>', items.len(), items),
            RedisReply::Array(items)
            | RedisReply::Set(items)
            | RedisReply::Map(items)
            | RedisReply::Push(items) => (b'*', items.len(), items),
        };
        header(out, tag, count);
        items.iter().for_each(|item| item.encode(protocol, out));
    }
}

/// One line in the manner of `redis-cli`: `OK`, `(error) ERR …`, `7`, `"text"`, `(nil)`, `[7, "text"]`.
impl fmt::Display for RedisReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RedisReply::Status(text) => text.escape_ascii().fmt(f),
            RedisReply::Error(text) => write!(f, "(error) {text}"),
            RedisReply::Integer(number) => number.fmt(f),
            RedisReply::Boolean(is_true) => write!(f, "({is_true})"),
            RedisReply::Packed(_) => self.clone().unpacked().fmt(f),
            RedisReply::Bulk(value)
            | RedisReply::Double(value)
            | RedisReply::BigNumber(value)
            | RedisReply::Verbatim(_, value) => write!(f, "\"{}\"", value.escape_ascii()),
            RedisReply::Null | RedisReply::NullArray => f.write_str("(nil)"),
            RedisReply::Array(items)
            | RedisReply::Set(items)
            | RedisReply::Map(items)
            | RedisReply::Push(items) => {
                write!(f, "[{}]", items.iter().map(ToString::to_string).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

impl From<StoreError> for ReplyError {
    fn from(error: StoreError) -> ReplyError {
        let kind = match error.cause() {
            _ if error.is_wrong_type() => "WRONGTYPE",
            Cause::Refused(Refusal::Mode(Mode::ReadOnly)) => "READONLY",
            Cause::Refused(
                Refusal::Mode(Mode::Syncing) | Refusal::NotServing(_) | Refusal::Unserved { .. },
            ) => "LOADING",
            Cause::Refused(
                Refusal::Mode(Mode::Draining) | Refusal::Silent(_) | Refusal::AckTimeout { .. },
            )
            | Cause::Stopped
            | Cause::Timeout => BROKEN,
            Cause::Unauthorized => "NOAUTH",
            Cause::Forbidden => "NOPERM",
            Cause::Refused(Refusal::DiskFull) => "MISCONF",
            Cause::Busy(_) | Cause::Refused(Refusal::TooManyPending { .. } | Refusal::ReadTimeout { .. }) => {
                "TRYAGAIN"
            }
            _ => "ERR",
        };
        ReplyError(format!("{kind} {error}"))
    }
}

impl From<PackedList> for RedisReply {
    fn from(list: PackedList) -> RedisReply {
        RedisReply::Packed(Box::new(list))
    }
}

impl From<&str> for ReplyError {
    fn from(text: &str) -> ReplyError {
        ReplyError(text.to_owned())
    }
}

impl From<ReplyResult> for RedisReply {
    fn from(result: ReplyResult) -> RedisReply {
        result.unwrap_or_else(|ReplyError(text)| RedisReply::Error(text))
    }
}
