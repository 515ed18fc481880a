//! The answer to a read of concurrent values (policy `siblings`): 409 with all of them.

use axum::http::header::{ACCEPT, CACHE_CONTROL, CONTENT_TYPE, ETAG, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::value::RawValue;
use uuid::Uuid;

use super::media;
use super::problem::{Code, CompleteBody};
use crate::http::server::body_of_parts;
use crate::model::Version;

/// The number of values in a 409.
const SIBLINGS: HeaderName = HeaderName::from_static("x-reknit-siblings");
/// Header of each part of a multipart response: the timestamp of its value.
const TIMESTAMP: &str = "X-Reknit-Timestamp";

/// All concurrent values of a key, as `multipart/mixed` or as JSON if the client asks for it. `tag`
/// identifies the set.
pub fn response(
    headers: &HeaderMap,
    live: Vec<Version>,
    tag: Uuid,
    context: Option<&HeaderValue>,
) -> Response {
    let accepts = headers.get_all(ACCEPT).iter().filter_map(|accept| accept.to_str().ok());
    let count = live.len();
    let (content_type, parts) = if prefers_json(accepts) {
        let context = context.and_then(|context| context.to_str().ok());
        (media::JSON.to_owned(), json(live, tag, context))
    } else {
        let boundary = boundary(&live, tag);
        (format!("multipart/mixed; boundary={boundary}"), multipart(live, &boundary))
    };
    let mut response = (StatusCode::CONFLICT, body_of_parts(parts)).into_response();
    let own = |text: &str| HeaderValue::from_str(text).expect("the text is plain ASCII");
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, own(&content_type));
    headers.insert(ETAG, own(&format!("\"{tag}\"")));
    headers.insert(SIBLINGS, HeaderValue::from(count));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    response.extensions_mut().insert(CompleteBody);
    response
}

/// Whether the `Accept` headers name JSON but not `multipart/mixed`.
fn prefers_json<'a>(accepts: impl Iterator<Item = &'a str>) -> bool {
    let types: Vec<&str> = accepts
        .flat_map(|accept| accept.split(','))
        .map(|range| range.split(';').next().unwrap_or_default().trim())
        .collect();
    let names = |media_type: &str| types.iter().any(|range| range.eq_ignore_ascii_case(media_type));
    (names(media::JSON) || names("application/problem+json")) && !names("multipart/mixed")
}

/// A boundary that does not occur in any value.
fn boundary(live: &[Version], tag: Uuid) -> String {
    let occurs = |boundary: &str| {
        live.iter().any(|version| memchr::memmem::find(&version.value, boundary.as_bytes()).is_some())
    };
    let mut names = (0_u32..).map(|attempt| format!("reknit-{}-{attempt}", tag.simple()));
    names.find(|boundary| !occurs(boundary)).expect("values are finite")
}

fn multipart(live: Vec<Version>, boundary: &str) -> Vec<Bytes> {
    let mut parts = Vec::new();
    for version in live {
        let head = format!(
            "--{boundary}\r\nContent-Type: {}\r\nContent-Length: {}\r\nETag: \"{}\"\r\n{TIMESTAMP}: {}\r\n\r\n",
            media::header(&version),
            version.value.len(),
            version.uuid(),
            version.stamp.millis
        );
        parts.extend([head.into(), version.value, Bytes::from_static(b"\r\n")]);
    }
    parts.push(format!("--{boundary}--\r\n").into());
    parts
}

/// A problem document with all concurrent values of a key.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Siblings")]
pub struct SiblingsDocument<'a> {
    r#type: String,
    title: &'a str,
    status: u16,
    code: &'a str,
    detail: String,
    retryable: bool,
    etag: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    context: Option<&'a str>,
    siblings: Vec<SiblingValue<'a>>,
}

/// One of the concurrent values.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Sibling")]
pub struct SiblingValue<'a> {
    uuid: Uuid,
    timestamp: u64,
    content_type: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Box<RawValue>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value_base64: Option<String>,
}

impl SiblingValue<'_> {
    fn of(version: &Version) -> SiblingValue<'_> {
        let value = media::raw_json(version);
        SiblingValue {
            uuid: version.uuid(),
            timestamp: version.stamp.millis,
            content_type: &version.content_type,
            value_base64: value.is_none().then(|| STANDARD.encode(&version.value)),
            value,
        }
    }
}

/// The parts of a [`SiblingsDocument`]. Each value is freed once it is encoded.
fn json(live: Vec<Version>, tag: Uuid, context: Option<&str>) -> Vec<Bytes> {
    const END: &[u8] = b"]}";
    let code = Code::Siblings;
    let document = SiblingsDocument {
        r#type: format!("urn:reknit:problem:{}", code.name()),
        title: code.title(),
        status: code.status().as_u16(),
        code: code.name(),
        detail: format!(
            "the key has {} concurrent values; write a merged value with this context to replace them",
            live.len()
        ),
        retryable: false,
        etag: format!("\"{tag}\""),
        context,
        siblings: Vec::new(),
    };
    let mut head = serde_json::to_vec(&document).expect("our structs serialize");
    head.truncate(head.len() - END.len());
    let mut parts = vec![Bytes::from(head)];
    for (at, version) in live.into_iter().enumerate() {
        let mut part = Vec::with_capacity(version.value.len() / 3 * 4 + 512);
        part.extend((at > 0).then_some(b','));
        serde_json::to_writer(&mut part, &SiblingValue::of(&version)).expect("our structs serialize");
        parts.push(part.into());
    }
    parts.push(Bytes::from_static(END));
    parts
}

#[cfg(test)]
#[path = "siblings_tests.rs"]
mod tests;
