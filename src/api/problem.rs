//! Errors as `application/problem+json` (RFC 9457).
//!
//! [`Code`] lists every error; its name, which programs match on, never changes. A handler returns a
//! [`Problem`]. [`render`] writes the body once the request id is known, so that errors of axum itself (an
//! unknown method, for example) have the same form.

use std::fmt;

use axum::body::Body;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::Serialize;

use super::written::WrittenVersion;
use crate::driver::NoAnswer;
use crate::http::server::Rejection;
use crate::model::{KeyError, Mode, Refusal};
use crate::store::{Cause, StoreError};

/// Every error of the API.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Code {
    /// The key has no value.
    NotFound,
    /// The path does not exist.
    NoRoute,
    /// The path does not support the method.
    MethodNotAllowed,
    /// The key is malformed.
    BadKey,
    /// The key is too long.
    KeyTooLong,
    /// The body is too large.
    ValueTooLarge,
    /// A body with a JSON type is not valid JSON.
    InvalidJson,
    /// A query parameter is unknown, repeated or invalid.
    BadParameter,
    /// A header is missing, repeated or invalid.
    BadHeader,
    /// The body is incomplete or malformed.
    BadBody,
    /// The request has a `Content-Encoding`, which the node would not store.
    ContentEncoding,
    /// The body did not arrive in time.
    BodyTimeout,
    /// The cursor is malformed, or belongs to another listing.
    BadCursor,
    /// The condition in `If-Match` or `If-None-Match` is false.
    ConditionFailed,
    /// The token is missing or unknown.
    Unauthorized,
    /// The caller does not have the required rights.
    Forbidden,
    /// An operator made this node read-only.
    ReadOnly,
    /// The cluster refuses this node as a member.
    NotMember,
    /// No reachable node serves the partition of the key.
    Unserved,
    /// The node's disk is full.
    DiskFull,
    /// The node is stopping.
    Draining,
    /// The node is new and still does its initial sync.
    Syncing,
    /// The cluster has its maximum number of origins.
    TooManyOrigins,
    /// `ack` or `read` asks for more nodes than the cluster has.
    AckAboveMembers,
    /// The write is stored on this node, but too few others confirmed it in time.
    AckTimeout,
    /// Too few nodes answered a read in time.
    ReadTimeout,
    /// Too many writes wait for confirmations.
    TooManyPending,
    /// The node is overloaded.
    Busy,
    /// The node stopped before it answered.
    Stopped,
    /// The node did not answer in time.
    NoAnswer,
    /// The stored record fails its checksum.
    CorruptRecord,
    /// The disk failed.
    StorageFailed,
    /// The idempotency key belongs to a different request.
    IdempotencyKeyReused,
    /// The state of the cluster does not allow a change of its members.
    MemberRefused,
    /// The node to join cannot be reached.
    PeerUnreachable,
    /// axum refused the request.
    BadRequest,
    /// The history has a fork that a client has to resolve.
    HistoryHeads,
    /// The history is at its maximum length.
    HistoryFull,
    /// The key's conflict policy does not support the request.
    PolicyRefused,
    /// The key has several concurrent values.
    Siblings,
    /// The key has the maximum number of concurrent values.
    TooManySiblings,
    /// The causality token is malformed, or belongs to another key.
    BadContext,
    /// A bug.
    Internal,
    /// The key holds another type than the request needs.
    WrongType,
    /// An earlier request with the same idempotency key may have been executed, and its answer is not known.
    AnswerLost,
}

impl Code {
    /// The code's stable name, in kebab case.
    pub fn name(self) -> &'static str {
        match self {
            Code::NotFound => "not-found",
            Code::NoRoute => "no-route",
            Code::MethodNotAllowed => "method-not-allowed",
            Code::BadKey => "bad-key",
            Code::KeyTooLong => "key-too-long",
            Code::ValueTooLarge => "value-too-large",
            Code::InvalidJson => "invalid-json",
            Code::BadParameter => "bad-parameter",
            Code::BadHeader => "bad-header",
            Code::BadBody => "bad-body",
            Code::ContentEncoding => "content-encoding",
            Code::BodyTimeout => "body-timeout",
            Code::BadCursor => "bad-cursor",
            Code::ConditionFailed => "condition-failed",
            Code::Unauthorized => "unauthorized",
            Code::Forbidden => "forbidden",
            Code::ReadOnly => "read-only",
            Code::NotMember => "not-member",
            Code::Unserved => "unserved",
            Code::DiskFull => "disk-full",
            Code::Draining => "draining",
            Code::Syncing => "syncing",
            Code::TooManyOrigins => "too-many-origins",
            Code::AckAboveMembers => "ack-above-members",
            Code::AckTimeout => "ack-timeout",
            Code::ReadTimeout => "read-timeout",
            Code::TooManyPending => "too-many-pending",
            Code::Busy => "busy",
            Code::Stopped => "stopped",
            Code::NoAnswer => "no-answer",
            Code::CorruptRecord => "corrupt-record",
            Code::StorageFailed => "storage-failed",
            Code::IdempotencyKeyReused => "idempotency-key-reused",
            Code::MemberRefused => "member-refused",
            Code::PeerUnreachable => "peer-unreachable",
            Code::BadRequest => "bad-request",
            Code::HistoryHeads => "history-heads",
            Code::HistoryFull => "history-full",
            Code::PolicyRefused => "policy-refused",
            Code::Siblings => "siblings",
            Code::TooManySiblings => "too-many-siblings",
            Code::BadContext => "bad-context",
            Code::Internal => "internal",
            Code::WrongType => "wrong-type",
            Code::AnswerLost => "answer-lost",
        }
    }

    /// A short description for people.
    pub fn title(self) -> &'static str {
        match self {
            Code::NotFound => "The key has no value",
            Code::NoRoute => "The path does not exist",
            Code::MethodNotAllowed => "The path does not support this method",
            Code::BadKey => "The key is malformed",
            Code::KeyTooLong => "The key is too long",
            Code::ValueTooLarge => "The body is too large",
            Code::InvalidJson => "The body is not valid JSON",
            Code::BadParameter => "A query parameter is invalid",
            Code::BadHeader => "A header is invalid",
            Code::BadBody => "The body is incomplete or malformed",
            Code::ContentEncoding => "Content-Encoding is not supported",
            Code::BodyTimeout => "The body did not arrive in time",
            Code::BadCursor => "The cursor is invalid",
            Code::ConditionFailed => "The condition is false",
            Code::Unauthorized => "A valid token is required",
            Code::Forbidden => "The caller does not have the required rights",
            Code::ReadOnly => "This node is read-only",
            Code::NotMember => "The cluster refuses this node as a member",
            Code::Unserved => "No reachable node serves the key",
            Code::DiskFull => "The node's disk is full",
            Code::Draining => "This node is stopping",
            Code::Syncing => "This node is still doing its initial sync",
            Code::TooManyOrigins => "Too many node runs have written",
            Code::AckAboveMembers => "The cluster has fewer nodes than requested",
            Code::AckTimeout => "Stored on this node, but not confirmed by enough others in time",
            Code::ReadTimeout => "Too few nodes answered in time",
            Code::TooManyPending => "Too many writes wait for confirmations",
            Code::Busy => "The node is overloaded",
            Code::Stopped => "The node stopped before it answered; the outcome is unknown",
            Code::NoAnswer => "The node did not answer in time; the outcome is unknown",
            Code::CorruptRecord => "The stored record fails its checksum",
            Code::StorageFailed => "The disk failed",
            Code::IdempotencyKeyReused => "The idempotency key belongs to a different request",
            Code::MemberRefused => "The state of the cluster does not allow this change",
            Code::PeerUnreachable => "The other node cannot be reached",
            Code::BadRequest => "The request is invalid",
            Code::HistoryHeads => "The key's history has a fork",
            Code::HistoryFull => "The key's history has reached its maximum length",
            Code::PolicyRefused => "The key's conflict policy does not support this",
            Code::Siblings => "The key has several concurrent values",
            Code::TooManySiblings => "The key has the maximum number of concurrent values",
            Code::BadContext => "The causality token is invalid",
            Code::Internal => "Internal error",
            Code::WrongType => "The key holds another type",
            Code::AnswerLost => "The first request with this idempotency key may have been executed",
        }
    }

    /// The HTTP status.
    pub fn status(self) -> StatusCode {
        match self {
            Code::NotFound | Code::NoRoute => StatusCode::NOT_FOUND,
            Code::MethodNotAllowed => StatusCode::METHOD_NOT_ALLOWED,
            Code::BadKey
            | Code::InvalidJson
            | Code::BadParameter
            | Code::BadHeader
            | Code::BadBody
            | Code::BadCursor
            | Code::AckAboveMembers
            | Code::BadRequest
            | Code::PolicyRefused
            | Code::BadContext => StatusCode::BAD_REQUEST,
            Code::KeyTooLong => StatusCode::URI_TOO_LONG,
            Code::ValueTooLarge => StatusCode::PAYLOAD_TOO_LARGE,
            Code::ContentEncoding => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            Code::BodyTimeout => StatusCode::REQUEST_TIMEOUT,
            Code::ConditionFailed => StatusCode::PRECONDITION_FAILED,
            Code::Unauthorized => StatusCode::UNAUTHORIZED,
            Code::Forbidden => StatusCode::FORBIDDEN,
            Code::ReadOnly
            | Code::NotMember
            | Code::Unserved
            | Code::DiskFull
            | Code::Draining
            | Code::Syncing
            | Code::TooManyOrigins
            | Code::TooManyPending
            | Code::Busy
            | Code::Stopped => StatusCode::SERVICE_UNAVAILABLE,
            Code::AckTimeout | Code::ReadTimeout | Code::NoAnswer | Code::PeerUnreachable => {
                StatusCode::GATEWAY_TIMEOUT
            }
            Code::CorruptRecord | Code::StorageFailed | Code::Internal | Code::AnswerLost => {
                StatusCode::INTERNAL_SERVER_ERROR
            }
            Code::IdempotencyKeyReused => StatusCode::UNPROCESSABLE_ENTITY,
            Code::MemberRefused
            | Code::HistoryHeads
            | Code::HistoryFull
            | Code::Siblings
            | Code::WrongType
            | Code::TooManySiblings => StatusCode::CONFLICT,
        }
    }

    /// Whether the same request may succeed later.
    pub fn is_retryable(self) -> bool {
        matches!(
            self.status(),
            StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT | StatusCode::REQUEST_TIMEOUT
        ) && self != Code::TooManyOrigins
            || self == Code::StorageFailed
    }

    /// Seconds to wait before a retry, for codes that specify it.
    pub fn retry_after(self) -> Option<u32> {
        match self {
            Code::Busy | Code::TooManyPending | Code::Stopped | Code::Syncing | Code::Unserved => Some(1),
            Code::ReadOnly | Code::Draining | Code::NotMember | Code::DiskFull => Some(5),
            _ => None,
        }
    }

    /// The code for an error response of axum, which only has a status.
    fn of_status(status: StatusCode) -> Code {
        match status {
            StatusCode::NOT_FOUND => Code::NoRoute,
            StatusCode::METHOD_NOT_ALLOWED => Code::MethodNotAllowed,
            StatusCode::PAYLOAD_TOO_LARGE => Code::ValueTooLarge,
            status if status.is_client_error() => Code::BadRequest,
            _ => Code::Internal,
        }
    }
}

/// An error of one request.
#[derive(Clone, Debug)]
pub struct Problem {
    code: Code,
    detail: String,
    limit: Option<u64>,
    written: Option<Box<WrittenVersion>>,
    heads: Vec<WrittenVersion>,
    foreign: Option<Box<ForeignCode>>,
}

/// Status, code and headers of the peer protocol.
#[derive(Clone, Debug)]
struct ForeignCode {
    status: StatusCode,
    code: &'static str,
    headers: HeaderMap,
}

impl Problem {
    /// An error with its details for people.
    pub fn new(code: Code, detail: impl Into<String>) -> Problem {
        Problem { code, detail: detail.into(), limit: None, written: None, heads: Vec::new(), foreign: None }
    }

    /// Adds the limit that was exceeded.
    pub fn with_limit(mut self, limit: u64) -> Problem {
        self.limit = Some(limit);
        self
    }

    /// Names the operation of an atomic batch that is invalid.
    pub(super) fn of_operation(self, index: usize) -> Problem {
        Problem { detail: format!("operation {index}: {}; nothing was changed", self.detail), ..self }
    }

    /// An error of the peer protocol, which has its own codes.
    pub fn foreign(status: StatusCode, code: &'static str, detail: String, headers: HeaderMap) -> Problem {
        let foreign = Some(Box::new(ForeignCode { status, code, headers }));
        Problem { foreign, ..Problem::new(Code::of_status(status), detail) }
    }

    /// The details for people.
    pub fn detail(&self) -> &str {
        &self.detail
    }

    /// The version that was stored in spite of the error.
    pub fn written(&self) -> Option<&WrittenVersion> {
        self.written.as_deref()
    }

    /// The kind of error.
    pub fn code(&self) -> Code {
        self.code
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code.name(), self.detail)
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let mut response = Response::new(Body::empty());
        *response.status_mut() =
            self.foreign.as_ref().map_or_else(|| self.code.status(), |foreign| foreign.status);
        if let Some(seconds) = self.code.retry_after() {
            response.headers_mut().insert(RETRY_AFTER, seconds.into());
        }
        if self.code == Code::Unauthorized {
            response.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if let Some(foreign) = &self.foreign {
            response.headers_mut().extend(foreign.headers.clone());
        }
        response.extensions_mut().insert(self);
        response
    }
}

/// The body of an error response.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Problem")]
pub struct ProblemDocument<'a> {
    r#type: String,
    title: &'a str,
    status: u16,
    code: &'a str,
    detail: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    limit: Option<u64>,
    retryable: bool,
    request_id: &'a str,
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    written: Option<&'a WrittenVersion>,
    /// The versions that an `If-Match` has to list to resolve the fork.
    #[serde(skip_serializing_if = "<[WrittenVersion]>::is_empty")]
    heads: &'a [WrittenVersion],
}

/// Response extension that marks an error response whose body is already complete.
#[derive(Clone, Copy, Debug)]
pub struct CompleteBody;

/// Translates a rejection by the server into a [`Problem`].
pub fn describe_rejection(response: &mut Response) {
    if let Some(rejection) = response.extensions_mut().remove::<Rejection>() {
        response.extensions_mut().insert(Problem::from(rejection));
    }
}

/// Writes the body of an error response. Other responses stay unchanged.
pub fn render(mut response: Response, request_id: &str, is_head: bool) -> Response {
    let status = response.status();
    let is_complete = response.extensions().get::<CompleteBody>().is_some();
    if is_complete || !status.is_client_error() && !status.is_server_error() {
        return response;
    }
    let problem = response
        .extensions_mut()
        .remove::<Problem>()
        .unwrap_or_else(|| Problem::new(Code::of_status(status), status.to_string()));
    let bytes = body(&problem, status, request_id);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
    headers.insert(CONTENT_LENGTH, bytes.len().into());
    *response.body_mut() = if is_head { Body::empty() } else { Body::from(bytes) };
    response
}

fn body(problem: &Problem, status: StatusCode, request_id: &str) -> Vec<u8> {
    let code = problem.foreign.as_ref().map_or(problem.code.name(), |foreign| foreign.code);
    let document = ProblemDocument {
        r#type: format!("urn:reknit:problem:{code}"),
        title: problem.code.title(),
        status: status.as_u16(),
        code,
        detail: &problem.detail,
        limit: problem.limit,
        retryable: problem.code.is_retryable() || status == StatusCode::SERVICE_UNAVAILABLE,
        request_id,
        written: problem.written.as_deref(),
        heads: &problem.heads,
    };
    serde_json::to_vec(&document).expect("our structs serialize")
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Problem {
        let code = match rejection {
            Rejection::Overloaded { .. }
            | Rejection::TooManyStreams { .. }
            | Rejection::RequestMemoryFull { .. }
            | Rejection::ResponseMemoryFull { .. } => Code::Busy,
            Rejection::BodyTooLarge { .. } => Code::ValueTooLarge,
            Rejection::BodyTimeout { .. } | Rejection::BodyTooSlow => Code::BodyTimeout,
            Rejection::BodyIncomplete(_) => Code::BadBody,
        };
        let limit = rejection.limit().map(|limit| limit as u64);
        Problem { limit, ..Problem::new(code, rejection.to_string()) }
    }
}

impl From<StoreError> for Problem {
    fn from(error: StoreError) -> Problem {
        let problem = |code| Problem::new(code, error.to_string());
        match error.cause() {
            _ if error.is_wrong_type() => {
                let detail =
                    format!("{error}; plain values are under /kv/, and elements under /collections/");
                Problem::new(Code::WrongType, detail)
            }
            Cause::Refused(refusal) => refused(refusal, problem),
            Cause::Key(KeyError::TooLong { .. }) => {
                problem(Code::KeyTooLong).with_limit(crate::model::Key::BYTES_MAX as u64)
            }
            Cause::Key(_) => problem(Code::BadKey),
            Cause::TooLarge(limit) => problem(Code::ValueTooLarge).with_limit(*limit as u64),
            Cause::Argument => problem(Code::BadParameter),
            Cause::Cursor => problem(Code::BadCursor),
            Cause::Siblings => problem(Code::Siblings),
            Cause::Busy(limit) => problem(Code::Busy).with_limit(*limit as u64),
            Cause::Stopped => problem(Code::Stopped),
            Cause::Timeout => problem(Code::NoAnswer),
            Cause::Storage => problem(Code::StorageFailed),
            Cause::Unauthorized => problem(Code::Unauthorized),
            Cause::Forbidden => problem(Code::Forbidden),
            Cause::Internal => problem(Code::Internal),
        }
    }
}

fn refused(refusal: &Refusal, problem: impl Fn(Code) -> Problem) -> Problem {
    match refusal {
        Refusal::NotMember(_) => problem(Code::NotMember),
        Refusal::DiskFull => problem(Code::DiskFull),
        Refusal::Mode(Mode::ReadOnly) => problem(Code::ReadOnly),
        Refusal::Mode(Mode::Draining) => problem(Code::Draining),
        Refusal::Mode(Mode::Syncing) => problem(Code::Syncing),
        Refusal::Mode(Mode::Normal) => problem(Code::Internal),
        Refusal::TooManyOrigins { limit } => problem(Code::TooManyOrigins).with_limit(*limit as u64),
        Refusal::Condition { .. } => problem(Code::ConditionFailed),
        Refusal::AckAboveMembers { members, .. } => {
            problem(Code::AckAboveMembers).with_limit(u64::from(*members))
        }
        Refusal::AckTimeout { id, acked, asked } => {
            let written = WrittenVersion::of(*id).timed_out(*acked, *asked);
            Problem { written: Some(Box::new(written)), ..problem(Code::AckTimeout) }
        }
        Refusal::ReadTimeout { .. } => problem(Code::ReadTimeout),
        Refusal::Corrupt => problem(Code::CorruptRecord),
        Refusal::TooManyPending { limit } => problem(Code::TooManyPending).with_limit(*limit as u64),
        Refusal::Heads { heads } => Problem {
            heads: heads.iter().copied().map(WrittenVersion::of).collect(),
            ..problem(Code::HistoryHeads)
        },
        Refusal::HistoryFull { limit, .. } => problem(Code::HistoryFull).with_limit(*limit as u64),
        Refusal::TooManySiblings { limit } => problem(Code::TooManySiblings).with_limit(*limit as u64),
        Refusal::Policy(_) | Refusal::NotInteger | Refusal::NotDecimal | Refusal::Overflow => {
            problem(Code::PolicyRefused)
        }
        Refusal::Member(_) => problem(Code::MemberRefused),
        Refusal::NotServing(_) | Refusal::Unserved { .. } => problem(Code::Unserved),
        Refusal::Silent(_) => problem(Code::NoAnswer),
        Refusal::TooLargeToForward(_) => problem(Code::ValueTooLarge),
    }
}

impl From<KeyError> for Problem {
    fn from(error: KeyError) -> Problem {
        StoreError::from(error).into()
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Problem {
        StoreError::from(refusal).into()
    }
}

impl From<NoAnswer> for Problem {
    fn from(error: NoAnswer) -> Problem {
        StoreError::from(error).into()
    }
}

/// The value of a header as text. `None` if the request does not have it.
///
/// # Errors
/// The header is repeated, or contains other characters than visible ASCII.
pub fn single_header<'a>(headers: &'a HeaderMap, name: &HeaderName) -> Result<Option<&'a str>, Problem> {
    let mut values = headers.get_all(name).iter();
    let Some(value) = values.next() else { return Ok(None) };
    let bad = |what: &str| Problem::new(Code::BadHeader, format!("the header {name} {what}"));
    if values.next().is_some() {
        return Err(bad("is repeated"));
    }
    value.to_str().map(Some).map_err(|_| bad("contains characters other than visible ASCII"))
}
