//! Media types and JSON bodies.

use axum::body::{Body, to_bytes};
use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::Response;
use bytes::Bytes;
use serde::Serialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;

use super::problem::{Code, Problem, single_header};
use crate::model::Version;

/// The media type of a value that comes without one.
pub const JSON: &str = "application/json";
/// The default media type of `curl -d`. Values are not forms, so a request with this type is treated as one without a
/// media type.
const FORM: &str = "application/x-www-form-urlencoded";

/// A JSON response.
pub fn json(value: &impl Serialize) -> Response {
    let mut bytes = serde_json::to_vec(value).expect("our structs serialize");
    // Frees unused capacity. It would stay allocated until the client has read the response, and memory limits do not
    // count it.
    bytes.shrink_to_fit();
    let mut response = Response::new(Body::from(bytes));
    response.headers_mut().insert(CONTENT_TYPE, const { HeaderValue::from_static(JSON) });
    response
}

/// The body of a PUT or POST, which the server has buffered and bounded already.
///
/// # Errors
/// The route does not buffer its bodies, which is a bug.
pub async fn whole_body(body: Body) -> Result<Bytes, Problem> {
    to_bytes(body, usize::MAX).await.map_err(|error| Problem::new(Code::Internal, error.to_string()))
}

/// Checks the body of a POST that takes none. Some clients cannot post less than `{}`.
///
/// # Errors
/// The body has content, which would be ignored.
pub async fn check_no_body(body: Body) -> Result<(), Problem> {
    match whole_body(body).await?.trim_ascii() {
        b"" | b"{}" => Ok(()),
        _ => Err(Problem::new(Code::BadBody, "this request takes no body; its options are in the query")),
    }
}

/// The media type under which a request's body is stored.
///
/// # Errors
/// The header is not a media type, or is too long.
pub fn of_request(headers: &HeaderMap) -> Result<String, Problem> {
    let Some(given) = single_header(headers, &CONTENT_TYPE)? else { return Ok(JSON.to_owned()) };
    check_type(given)?;
    Ok(if essence(given).eq_ignore_ascii_case(FORM) { JSON.to_owned() } else { given.to_owned() })
}

/// Checks that a text is a media type that can be stored.
///
/// # Errors
/// It is not a media type, or is too long.
pub fn check_type(given: &str) -> Result<(), Problem> {
    if given.len() > Version::CONTENT_TYPE_BYTES_MAX {
        let limit = Version::CONTENT_TYPE_BYTES_MAX;
        let detail = format!("the media type has {} bytes; the limit is {limit}", given.len());
        return Err(Problem::new(Code::BadHeader, detail).with_limit(limit as u64));
    }
    let is_token = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_graphic());
    // Reads return the type as a header, so it must not contain a line break.
    let is_type = is_header(given)
        && essence(given).split_once('/').is_some_and(|(kind, sub)| is_token(kind) && is_token(sub));
    if !is_type {
        return Err(Problem::new(Code::BadHeader, format!("{given:?} is not a media type, such as {JSON}")));
    }
    Ok(())
}

/// Whether a media type means JSON: `application/json` or `…+json`, with any parameters.
pub fn is_json(content_type: &str) -> bool {
    let essence = essence(content_type);
    let ends_with = |suffix: &str| {
        let start = essence.len().checked_sub(suffix.len());
        start.and_then(|start| essence.get(start..)).is_some_and(|end| end.eq_ignore_ascii_case(suffix))
    };
    essence.eq_ignore_ascii_case(JSON) || ends_with("+json")
}

/// Checks that the bytes are valid JSON.
///
/// # Errors
/// They are not; the problem names the position.
pub fn check_json(value: &[u8]) -> Result<(), Problem> {
    let bad = |detail: String| {
        let hint = "for text, send the header `Content-Type: text/plain`";
        Problem::new(Code::InvalidJson, format!("the body is not valid JSON ({detail}); {hint}"))
    };
    let text = std::str::from_utf8(value).map_err(|error| bad(error.to_string()))?;
    serde_json::from_str::<IgnoredAny>(text).map_err(|error| bad(error.to_string()))?;
    Ok(())
}

/// A version's value as JSON, with its original whitespace. `None` if it is not JSON. The media type alone is no
/// proof: a peer of another release may have accepted an invalid value.
pub fn raw_json(version: &Version) -> Option<Box<RawValue>> {
    if !is_json(&version.content_type) {
        return None;
    }
    let text = std::str::from_utf8(&version.value).ok()?;
    serde_json::from_str::<Box<RawValue>>(text).ok()
}

/// The white space before and after a JSON value, which is lost where the value is embedded. `None` if there is none.
pub(super) fn padding(json: &[u8]) -> Option<[String; 2]> {
    let (start, end) = (json.len() - json.trim_ascii_start().len(), json.trim_ascii_end().len());
    let text = |bytes| String::from_utf8_lossy(bytes).into_owned();
    (start > 0 || end < json.len()).then(|| [text(&json[..start]), text(&json[end..])])
}

/// Whether a text can be sent as a header.
pub fn is_header(text: &str) -> bool {
    text.bytes().all(|byte| byte == b'\t' || !byte.is_ascii_control())
}

/// A version's media type as a header. Falls back to `application/octet-stream` for a type that a peer of
/// another release may have accepted.
pub fn header(version: &Version) -> &str {
    if is_header(&version.content_type) && !version.content_type.is_empty() {
        &version.content_type
    } else {
        "application/octet-stream"
    }
}

/// A text as a header. A media type that a peer accepted, but that this node does not permit, becomes
/// `application/octet-stream`.
pub fn header_value(text: impl TryInto<HeaderValue>) -> HeaderValue {
    text.try_into().unwrap_or_else(|_| HeaderValue::from_static("application/octet-stream"))
}

fn essence(content_type: &str) -> &str {
    let end = content_type.bytes().position(|byte| byte == b';');
    content_type[..end.unwrap_or(content_type.len())].trim()
}
