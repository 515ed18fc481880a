//! `Idempotency-Key`: a repeated write is not executed again, and gets the answer of the first one.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_TYPE, IF_MATCH, IF_NONE_MATCH};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::answer_journal::JournalEntry;
use super::answer_table::{KeyedWrite, WriteEnd, WriteStart};
use super::context::CONTEXT;
use super::media::whole_body;
use super::problem::{Code, Problem, single_header};
use super::state::ApiState;
use crate::http::server::run_to_completion;
use crate::store::Grant;

pub(super) const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const REPLAYED: HeaderName = HeaderName::from_static("idempotency-replayed");
/// Longest idempotency key, in bytes.
const KEY_BYTES_MAX: usize = 128;

/// A response as it is remembered. The journal stores this form.
#[derive(Serialize, Deserialize)]
struct FirstAnswer {
    status: u16,
    headers: Vec<(String, Bytes)>,
    body: Bytes,
}

/// Whether a request is a write with an `Idempotency-Key`. A read can be repeated without one.
pub(super) fn applies(request: &Request) -> bool {
    !request.method().is_safe() && request.headers().contains_key(IDEMPOTENCY_KEY)
}

/// Middleware: finishes a write with an `Idempotency-Key` even if its client disconnects, so that a repeat finds its answer.
pub(super) async fn complete(request: Request, next: Next) -> Response {
    if applies(&request) { run_to_completion(request, next).await } else { next.run(request).await }
}

/// Middleware: executes a write at most once for each `Idempotency-Key`. The body of a PUT or POST must be buffered.
pub(super) async fn once(
    State(state): State<Arc<ApiState>>,
    request: Request,
    next: Next,
) -> Result<Response, Problem> {
    if !applies(&request) {
        return Ok(next.run(request).await);
    }
    let (parts, body) = request.into_parts();
    let is_buffered = matches!(parts.method, Method::PUT | Method::POST);
    let body = if is_buffered { whole_body(body).await? } else { Bytes::new() };
    let write = identify(&parts, &body)?;
    let mut running = match state.answers.start(write, state.app.clock.as_ref())? {
        WriteStart::Answered(answer) => return replay(&answer),
        WriteStart::New(running) => running,
    };
    // A write must not be on the disk before its key is, or a crash would let it run twice.
    if let Err(problem) = state.note(write, WriteEnd::Unknown).await {
        running.end = WriteEnd::Refused;
        return Err(problem);
    }
    let (response, end) = conclude(next.run(Request::from_parts(parts, body.into())).await).await?;
    if end != WriteEnd::Unknown {
        // Without this entry, a repeat after a restart gets `answer-lost`. The client must still get its answer now.
        drop(state.note(write, end.clone()).await);
    }
    running.end = end;
    Ok(response)
}

/// Each token has its own keys. The fingerprint includes the client's rights, because after a change of them, the first answer
/// could contain data that the client may no longer read.
fn identify(parts: &Parts, body: &[u8]) -> Result<KeyedWrite, Problem> {
    let key = single_header(&parts.headers, &IDEMPOTENCY_KEY)?.unwrap_or_default();
    if key.is_empty() || key.len() > KEY_BYTES_MAX {
        let detail = format!("Idempotency-Key must have 1 to {KEY_BYTES_MAX} characters");
        return Err(Problem::new(Code::BadHeader, detail).with_limit(KEY_BYTES_MAX as u64));
    }
    let grant = parts.extensions.get::<Arc<Grant>>().cloned().unwrap_or_else(Grant::everything);
    let target = parts.uri.path_and_query().map(|target| target.as_str());
    let headers = [IF_MATCH, IF_NONE_MATCH, CONTEXT, CONTENT_TYPE]
        .map(|name| Vec::from_iter(parts.headers.get_all(name)));
    let head = format!("{grant:?}\n{} {target:?}\n{headers:?}\n", parts.method);
    Ok(KeyedWrite {
        name: digest(format!("{:?}\n", grant.name()).as_bytes(), key.as_bytes()),
        fingerprint: digest(head.as_bytes(), body),
    })
}

fn digest(head: &[u8], rest: &[u8]) -> [u8; 16] {
    let mut digest = [0; 16];
    blake3::Hasher::new().update(head).update(rest).finalize_xof().fill(&mut digest);
    digest
}

/// Passes a response on, and tells how its write has ended.
async fn conclude(response: Response) -> Result<(Response, WriteEnd), Problem> {
    if !response.status().is_success() {
        let code = response.extensions().get::<Problem>().map(Problem::code);
        let is_unknown = may_have_written(response.status(), code);
        return Ok((response, if is_unknown { WriteEnd::Unknown } else { WriteEnd::Refused }));
    }
    let (parts, body) = response.into_parts();
    let body = whole_body(body).await?;
    let header = |(name, value): (&HeaderName, &HeaderValue)| {
        (name.as_str().to_owned(), Bytes::copy_from_slice(value.as_bytes()))
    };
    let headers = parts.headers.iter().map(header).collect();
    let answer = FirstAnswer { status: parts.status.as_u16(), headers, body };
    let encoded = postcard::to_vec(&answer).expect("our structs serialize");
    Ok((Response::from_parts(parts, answer.body.into()), WriteEnd::Answered(encoded.into())))
}

/// Whether a failed request can have changed a key. Any other failure frees its `Idempotency-Key` for a new attempt.
fn may_have_written(status: StatusCode, code: Option<Code>) -> bool {
    match code {
        Some(Code::AckTimeout | Code::NoAnswer | Code::Stopped | Code::StorageFailed | Code::Internal) => {
            true
        }
        Some(_) => false,
        None => status.is_server_error(),
    }
}

fn replay(encoded: &[u8]) -> Result<Response, Problem> {
    let invalid = || Problem::new(Code::Internal, "the remembered answer is invalid");
    let FirstAnswer { status, headers, body } = postcard::from_bytes(encoded).map_err(|_| invalid())?;
    let mut response = Response::builder().status(status).header(REPLAYED, "true");
    for (name, value) in headers {
        response = response.header(name, &value[..]);
    }
    response.body(Body::from(body)).map_err(|_| invalid())
}

impl ApiState {
    /// Adds the state of a write to the journal, if the node has one.
    async fn note(self: &Arc<Self>, write: KeyedWrite, end: WriteEnd) -> Result<(), Problem> {
        let Some(journal) = self.journal.get().cloned() else { return Ok(()) };
        let entry = JournalEntry { write, at: self.app.clock.now().wall, end };
        self.store.blocking(move |_| Ok(journal.append(entry))).await?.map_err(|error| {
            let code = match error.kind() {
                std::io::ErrorKind::StorageFull => Code::DiskFull,
                std::io::ErrorKind::QuotaExceeded => Code::Busy,
                _ => Code::StorageFailed,
            };
            let detail = format!("cannot store the Idempotency-Key ({error}); nothing was changed");
            Problem::new(code, detail)
        })
    }
}

#[cfg(test)]
#[path = "idempotency_tests.rs"]
mod tests;
