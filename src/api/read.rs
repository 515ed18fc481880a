//! The parameters of a read, and the response with a value.

use std::time::Duration;

use axum::body::Body;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::response::Response;
use uuid::Uuid;
use uuid::fmt::Hyphenated;

use super::media::header_value;
use super::params::{self, Params};
use super::problem::Problem;
use super::state::ApiState;
use crate::model::{Ack, Version};
use crate::store::{QuorumRead, READ_PATIENCE};

/// Maximum time to wait for other nodes.
const READ_TIMEOUT_MAX: Duration = Duration::from_secs(60);

/// When a version was written, in milliseconds since 1970.
pub const TIMESTAMP: HeaderName = HeaderName::from_static("x-reknit-timestamp");
/// The node that answers.
pub const NODE: HeaderName = HeaderName::from_static("x-reknit-node");

/// Reads `?read=` and `?timeout=`. `None` for a local read.
///
/// # Errors
/// One of them is invalid.
pub fn quorum(params: &Params) -> Result<Option<QuorumRead>, Problem> {
    let timeout = params.duration("timeout", READ_TIMEOUT_MAX)?.unwrap_or(READ_PATIENCE);
    let nodes = params::node_count(params, "read")?;
    Ok((nodes != Ack::Local).then_some(QuorumRead { nodes, timeout }))
}

impl ApiState {
    /// A response with the value byte for byte, or 304 without it if the client `has_it` already. `tag` is the
    /// uuid of the version. The response reuses the memory of `headers`.
    pub(super) fn value_response(
        &self,
        tag: Uuid,
        version: Version,
        has_it: bool,
        mut headers: HeaderMap,
    ) -> Response {
        headers.clear();
        headers.insert(ETAG, etag(tag));
        headers.insert(TIMESTAMP, number_header(version.stamp.millis));
        headers.insert(NODE, self.node_header.clone());
        headers.insert(CACHE_CONTROL, const { HeaderValue::from_static("no-cache") });
        // Clients can store any bytes, so a browser must neither guess the type of a value nor run scripts in it.
        headers.insert(X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
        headers.insert(CONTENT_SECURITY_POLICY, const { HeaderValue::from_static("sandbox") });
        let (status, body) = if has_it {
            (StatusCode::NOT_MODIFIED, Body::empty())
        } else {
            headers.insert(CONTENT_TYPE, header_value(version.content_type));
            headers.insert(CONTENT_LENGTH, number_header(version.value.len()));
            (StatusCode::OK, Body::from(version.value))
        };
        let mut response = Response::new(body);
        *response.status_mut() = status;
        *response.headers_mut() = headers;
        response
    }
}

/// A version's uuid as an entity tag.
pub fn etag(uuid: Uuid) -> HeaderValue {
    let mut quoted = [b'"'; Hyphenated::LENGTH + 2];
    uuid.hyphenated().encode_lower(&mut quoted[1..]);
    HeaderValue::from_bytes(&quoted).expect("a uuid is plain ASCII")
}

/// A number as a header. It allocates once, while `HeaderValue::from` allocates twice.
fn number_header(number: impl itoa::Integer) -> HeaderValue {
    header_value(itoa::Buffer::new().format(number))
}
