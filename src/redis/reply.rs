//! Replies, and their encoding in RESP2 and RESP3.

use bytes::{Bytes, BytesMut};
use resp_rs::{resp2, resp3};

use crate::model::{Mode, Refusal};
use crate::store::{Cause, StoreError};

/// A reply to a command. Clients of RESP2 get the nearest type that it has.
pub type Reply = resp3::Frame;

/// The version of the protocol that a client speaks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Protocol {
    /// RESP2, with which every connection starts.
    #[default]
    Resp2,
    /// RESP3, after `HELLO 3`.
    Resp3,
}

/// `OK`.
pub fn ok() -> Reply {
    simple("OK")
}

/// A status.
pub fn simple(text: &'static str) -> Reply {
    Reply::SimpleString(Bytes::from_static(text.as_bytes()))
}

/// A text.
pub fn text(text: impl Into<String>) -> Reply {
    Reply::BulkString(Some(Bytes::from(text.into())))
}

/// An error. The first word is its kind.
pub fn error(text: impl Into<String>) -> Reply {
    let text: String = text.into();
    // A line break would end the error, and the client would read the rest as further replies.
    Reply::Error(Bytes::from(text.replace(['\r', '\n'], " ")))
}

/// A number, such as a count of keys.
pub fn count(number: usize) -> Reply {
    Reply::Integer(i64::try_from(number).unwrap_or(i64::MAX))
}

/// A list.
pub fn list(items: Vec<Reply>) -> Reply {
    Reply::Array(Some(items))
}

impl From<StoreError> for ReplyError {
    fn from(error: StoreError) -> ReplyError {
        let kind = match error.cause() {
            Cause::Refused(Refusal::Mode(Mode::ReadOnly)) => "READONLY",
            Cause::Refused(Refusal::Mode(Mode::Syncing)) => "LOADING",
            Cause::Unauthorized => "NOAUTH",
            Cause::Forbidden => "NOPERM",
            Cause::Refused(Refusal::DiskFull) => "MISCONF",
            Cause::Busy(_) | Cause::Refused(Refusal::TooManyPending { .. }) => "TRYAGAIN",
            _ => "ERR",
        };
        ReplyError(format!("{kind} {error}"))
    }
}

/// The text of an error reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplyError(pub String);

impl From<&str> for ReplyError {
    fn from(text: &str) -> ReplyError {
        ReplyError(text.to_owned())
    }
}

/// Appends a reply to `out`.
pub fn encode(reply: Reply, protocol: Protocol, out: &mut BytesMut) {
    let bytes = match (reply, protocol) {
        // The most frequent replies are the same in both protocols, and need no buffer of their own.
        (Reply::SimpleString(text), _) => return append(out, &[b"+", &text, b"\r\n"]),
        (Reply::BulkString(Some(value)), _) => {
            return append(
                out,
                &[b"$", itoa::Buffer::new().format(value.len()).as_bytes(), b"\r\n", &value, b"\r\n"],
            );
        }
        (reply, Protocol::Resp2) => resp2::frame_to_bytes(&to_resp2(reply)),
        (reply, Protocol::Resp3) => resp3::frame_to_bytes(&reply),
    };
    out.extend_from_slice(&bytes);
}

fn append(out: &mut BytesMut, parts: &[&[u8]]) {
    parts.iter().for_each(|part| out.extend_from_slice(part));
}

fn to_resp2(reply: Reply) -> resp2::Frame {
    let all = |items: Vec<Reply>| resp2::Frame::Array(Some(items.into_iter().map(to_resp2).collect()));
    match reply {
        Reply::SimpleString(text) => resp2::Frame::SimpleString(text),
        Reply::Error(text) => resp2::Frame::Error(text),
        Reply::Integer(number) => resp2::Frame::Integer(number),
        Reply::BulkString(bytes) => resp2::Frame::BulkString(bytes),
        Reply::Array(Some(items)) | Reply::Push(items) | Reply::Set(items) => all(items),
        Reply::Map(pairs) => all(pairs.into_iter().flat_map(|(name, value)| [name, value]).collect()),
        // No command returns one of the other types.
        _ => resp2::Frame::BulkString(None),
    }
}
