//! Why the server rejects a request before its handler sees it.

use axum::http::StatusCode;
use axum::http::header::RETRY_AFTER;
use axum::response::{IntoResponse, Response};

/// Why a request was rejected. A response carries it as an extension; the API writes the body.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Rejection {
    /// All request slots are taken.
    #[error("the node already handles {requests_max} requests; nothing was changed")]
    Overloaded {
        /// The number of request slots.
        requests_max: usize,
    },
    /// All slots of long-running requests are taken.
    #[error("the node already serves {streams_max} requests of this kind")]
    TooManyStreams {
        /// The number of slots.
        streams_max: usize,
    },
    /// The memory for request bodies is used up.
    #[error("requests and replies of other clients fill {bytes_max} bytes of memory; nothing was changed")]
    RequestMemoryFull {
        /// The memory for request bodies.
        bytes_max: usize,
    },
    /// The memory for responses is used up.
    #[error("requests and unread responses of other clients fill {bytes_max} bytes of memory")]
    ResponseMemoryFull {
        /// The memory for responses.
        bytes_max: usize,
    },
    /// The body is larger than its route allows.
    #[error("the body has more than {bytes_max} bytes")]
    BodyTooLarge {
        /// The largest body of the route.
        bytes_max: usize,
    },
    /// The body did not arrive in time.
    #[error("the body did not arrive within {seconds} s")]
    BodyTimeout {
        /// The time that was allowed.
        seconds: u64,
    },
    /// The body arrived slowly while other clients were waiting for a connection.
    #[error("the body arrived too slowly while other clients were waiting for a connection")]
    BodyTooSlow,
    /// The connection broke off within the body.
    #[error("the body is incomplete: {0}")]
    BodyIncomplete(String),
}

impl Rejection {
    /// The status of the response.
    pub fn status(&self) -> StatusCode {
        match self {
            Rejection::Overloaded { .. }
            | Rejection::TooManyStreams { .. }
            | Rejection::RequestMemoryFull { .. }
            | Rejection::ResponseMemoryFull { .. } => StatusCode::SERVICE_UNAVAILABLE,
            Rejection::BodyTooLarge { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            Rejection::BodyTimeout { .. } | Rejection::BodyTooSlow => StatusCode::REQUEST_TIMEOUT,
            Rejection::BodyIncomplete(_) => StatusCode::BAD_REQUEST,
        }
    }

    /// The limit that was exceeded, if there is one.
    pub fn limit(&self) -> Option<usize> {
        match self {
            Rejection::Overloaded { requests_max: limit }
            | Rejection::TooManyStreams { streams_max: limit }
            | Rejection::RequestMemoryFull { bytes_max: limit }
            | Rejection::ResponseMemoryFull { bytes_max: limit }
            | Rejection::BodyTooLarge { bytes_max: limit } => Some(*limit),
            Rejection::BodyTimeout { .. } | Rejection::BodyTooSlow | Rejection::BodyIncomplete(_) => None,
        }
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        let mut response = self.status().into_response();
        if response.status() == StatusCode::SERVICE_UNAVAILABLE {
            response.headers_mut().insert(RETRY_AFTER, 1.into());
        }
        response.extensions_mut().insert(self);
        response
    }
}
