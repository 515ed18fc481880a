//! Middleware of all routes: request ids, framing checks, authorization, and counters.

use std::future::ready;
use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::{Body, HttpBody};
use axum::extract::{MatchedPath, Request, State};
use axum::http::header::{CONNECTION, HOST, HeaderValue, TRANSFER_ENCODING};
use axum::http::request::Parts;
use axum::http::uri::Authority;
use axum::http::{HeaderMap, HeaderName, Method, Version};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use futures_util::{FutureExt, StreamExt, stream};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::access as auth;
use super::problem::{self, Code, Problem};
use super::routes::Route;
use super::state::ApiState;
use crate::model::key;
use crate::store::Grant;

/// Identifies a request in responses and logs. A client may set it.
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
/// Longest request id that is accepted from a client, in bytes.
const REQUEST_ID_BYTES_MAX: usize = 128;

/// [`handle`] as the outermost layer of a router.
pub async fn layer(State(state): State<Arc<ApiState>>, mut request: Request, next: Next) -> Response {
    let route = Route::find(request.extensions().get().map_or("", MatchedPath::as_str));
    handle(&state, route, &mut request, |request| next.run(std::mem::take(request))).await
}

/// Checks a request, calls `handler` with it, and completes the response. The request is borrowed, because each
/// future that owned it would keep a copy.
pub async fn handle<'a, F: Future<Output = Response>>(
    state: &ApiState,
    route: &Route,
    request: &'a mut Request,
    handler: impl FnOnce(&'a mut Request) -> F,
) -> Response {
    let began = Instant::now();
    let id = request_id(state, request.headers());
    let method = request.method().clone();

    let framing = check_transfer_encoding(request.headers());
    let is_framed = framing.is_ok();
    let authorized = framing.and_then(|()| authorize(state, request, route));
    let mut response = match authorized.and_then(|()| super::unsupported::check(route, request)) {
        Ok(()) => {
            if state.store.expects_contact() && route.needs_keys() {
                Box::pin(state.store.first_contact()).await;
            }
            let revoked = request.extensions().get::<Arc<Grant>>().map(|grant| grant.revoked.clone());
            let response = pin!(handler(request));
            let run = AssertUnwindSafe(run_until_revoked(response, revoked, method.is_safe()));
            run.catch_unwind().await.unwrap_or_else(|_| panicked().into_response())
        }
        Err(problem) => problem.into_response(),
    };
    problem::describe_rejection(&mut response);
    if response.status().is_server_error() {
        log_failure(state, &id, route, &response);
    }

    let mut response = problem::render(response, &id, method == Method::HEAD);
    let value = HeaderValue::try_from(id).expect("accepted and generated ids are plain ASCII");
    response.headers_mut().insert(REQUEST_ID, value);
    if !is_framed {
        // The end of the body is uncertain, so the following bytes must not be parsed as a request.
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    state.metrics.answered(route.path, &method, response.status(), began.elapsed());
    response
}

/// Checks the request's token, host and origin. If the request has a token, adds its [`Grant`] to the request.
fn authorize(state: &ApiState, request: &mut Request, route: &Route) -> Result<(), Problem> {
    let (mut parts, body) = std::mem::take(request).into_parts();
    let is_public = route.access == auth::RouteAccess::Public;
    let has_tokens = !state.app.tokens.is_empty();
    let grant = match has_tokens.then(|| auth::refuse_plain(&state.store, &parts, grant(state, &parts))) {
        Some(Err(_)) if is_public => None,
        grant => grant.transpose()?,
    };
    grant.iter().try_for_each(|grant| grant.check_access(&parts, route.access))?;
    let host = host(&parts)?;
    if !is_public && !has_tokens {
        check_host_name(host.as_ref(), &state.app.info.host_names)?;
    }
    auth::check_origin(&parts, route.access)?;
    check_key_before_body(&parts)?;
    if let Some(grant) = grant {
        parts.extensions.insert(grant);
    }
    *request = Request::from_parts(parts, body);
    Ok(())
}

/// The rights of a request. Clients of Consul may send their token as a parameter.
fn grant(state: &ApiState, parts: &Parts) -> Result<Arc<Grant>, Problem> {
    let query = parts.uri.query().filter(|_| parts.uri.path().starts_with("/v1/")).unwrap_or_default();
    let token =
        query.split('&').find_map(|pair| pair.strip_prefix("token=")).filter(|token| !token.is_empty());
    match token {
        Some(token) => state.app.tokens.grant_token(Some(&key::decode(token).unwrap_or_default())),
        None => state.app.tokens.grant(&parts.headers),
    }
}

/// Refuses an invalid key while its client still waits for `100 Continue`, so that it need not send the value.
fn check_key_before_body(parts: &Parts) -> Result<(), Problem> {
    if parts.method == Method::PUT
        && parts.headers.contains_key(axum::http::header::EXPECT)
        && let Some(key) = parts.uri.path().trim_start_matches("/v1").strip_prefix("/kv/")
    {
        crate::model::Key::from_path(key)?;
    }
    Ok(())
}

/// Refuses transfer encodings if a proxy and this node could disagree about where the body ends (request smuggling).
/// hyper itself refuses contradictory lengths.
fn check_transfer_encoding(headers: &HeaderMap) -> Result<(), Problem> {
    let mut encodings = headers.get_all(TRANSFER_ENCODING).iter();
    match (encodings.next(), encodings.next()) {
        (None, _) => Ok(()),
        (Some(encoding), None) if encoding.as_bytes().eq_ignore_ascii_case(b"chunked") => Ok(()),
        _ => Err(Problem::new(Code::BadHeader, "the only supported Transfer-Encoding is a single `chunked`")),
    }
}

/// The host of a request. There must be exactly one, because a proxy may route by it. The header may be missing in HTTP/1.0.
fn host(parts: &Parts) -> Result<Option<Authority>, Problem> {
    let invalid = || Problem::new(Code::BadHeader, "exactly one valid Host header is required");
    let mut hosts = parts.headers.get_all(HOST).iter();
    match (hosts.next(), hosts.next()) {
        (Some(host), None) if host.is_empty() => Ok(None),
        (Some(host), None) => Authority::try_from(host.as_bytes()).map(Some).map_err(|_| invalid()),
        (None, None) if parts.version != Version::HTTP_11 => Ok(None),
        _ => Err(invalid()),
    }
}

/// Refuses requests under a foreign host name on a node without tokens (DNS rebinding).
///
/// The owner of a web page can point its host name to this node. The browser then treats the node as part of the
/// page's own site, so scripts of the page can read and write all keys. This needs a public name: IP addresses need
/// no DNS lookup, and names without a dot are local.
fn check_host_name(host: Option<&Authority>, own: &[String]) -> Result<(), Problem> {
    let Some(host) = host else { return Ok(()) };
    let name = host.host().trim_end_matches('.');
    let is_ip = || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
    if !name.contains('.') || is_ip() || own.iter().any(|own| own.eq_ignore_ascii_case(name)) {
        return Ok(());
    }
    let detail = format!(
        "this node does not know the host name {name}: add it to host_names, use an IP address, or set tokens_file"
    );
    Err(Problem::new(Code::Forbidden, detail))
}

/// Runs a request. If its token is revoked meanwhile, a read without a response yet fails, and a response that is
/// being streamed is aborted.
async fn run_until_revoked(
    response: impl Future<Output = Response>,
    revoked: Option<CancellationToken>,
    is_safe: bool,
) -> Response {
    let Some(revoked) = revoked else { return response.await };
    let response = tokio::select! {
        biased;
        response = response => response,
        () = revoked.cancelled(), if is_safe => return token_revoked().into_response(),
    };
    if response.body().size_hint().exact().is_some() {
        return response;
    }
    response.map(|body| {
        let parts = body.into_data_stream().take_until(revoked.clone().cancelled_owned());
        // Ends the body with an error. After a normal end, a client could take an incomplete export for a complete
        // one.
        let cut =
            move |()| ready(revoked.is_cancelled().then(|| Err(axum::Error::new("the token was revoked"))));
        Body::from_stream(parts.chain(stream::once(ready(())).filter_map(cut)))
    })
}

fn panicked() -> Problem {
    Problem::new(Code::Internal, "the handler panicked; the node's log has the details")
}

fn token_revoked() -> Problem {
    Problem::new(Code::Unauthorized, "the token was revoked")
}

/// The client's request id if it is plain ASCII, otherwise a generated one.
fn request_id(state: &ApiState, headers: &HeaderMap) -> String {
    let is_plain = |id: &&str| {
        (1..=REQUEST_ID_BYTES_MAX).contains(&id.len())
            && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:/+=".contains(&byte))
    };
    let given = headers.get(REQUEST_ID).and_then(|id| id.to_str().ok()).filter(is_plain);
    given.map(str::to_owned).unwrap_or_else(|| {
        let number = state.unnamed_requests.fetch_add(1, Ordering::Relaxed);
        [state.request_id_prefix.as_str(), itoa::Buffer::new().format(number)].concat()
    })
}

/// Logs bugs and disk failures as errors. Overload and timeouts are counted in the metrics and only logged
/// for debugging.
fn log_failure(state: &ApiState, id: &str, route: &Route, response: &Response) {
    let node = &state.app.info.id;
    let Some(problem) = response.extensions().get::<Problem>() else { return };
    match problem.code() {
        Code::Internal | Code::CorruptRecord | Code::StorageFailed => {
            tracing::error!(%node, request = id, route = route.path, event = "request-failed", "{problem}");
        }
        _ => tracing::debug!(%node, request = id, route = route.path, "{problem}"),
    }
}

#[cfg(test)]
#[path = "middleware_tests.rs"]
mod tests;
