//! Refuses the headers and parameters that would change the meaning of a request, but that its route does not read.
//! The description of an operation says what it reads.

use axum::extract::Request;
use axum::http::header::IF_MATCH;
use axum::http::{HeaderValue, Method};

use super::access::RouteAccess;
use super::openapi::operation::ApiOperation;
use super::params::Params;
use super::problem::{Code, Problem};
use super::routes::{Route, RouteGroup};

/// # Errors
/// The request has such a part.
pub(super) fn check(route: &Route, request: &Request) -> Result<(), Problem> {
    let method = if request.method() == Method::HEAD { &Method::GET } else { request.method() };
    let operation = route.operations.iter().find(|it| it.method.eq_ignore_ascii_case(method.as_str()));
    // Probes and pages show no keys. Unknown paths and methods have errors of their own.
    let is_unknown = route.group == RouteGroup::Apart || operation.is_none() && !route.operations.is_empty();
    if route.access == RouteAccess::Public || is_unknown {
        return Ok(());
    }
    for (name, value) in request.headers() {
        let name = name.as_str();
        if let Some((code, remedy)) = objection(route, request, name, value)
            && !reads_header(route, operation, name)
        {
            return Err(Problem::new(code, format!("this request cannot have the header {name}: {remedy}")));
        }
    }
    if operation.is_some_and(|operation| operation.parameters.is_empty()) {
        Params::parse(request.uri().query(), &[])?;
    }
    Ok(())
}

/// The reason why a header must not be ignored, if there is one.
///
/// A read may ignore `If-None-Match`, `If-Modified-Since` and `Range`: its client then gets the whole answer, and knows that
/// from the status.
fn objection(
    route: &Route,
    request: &Request,
    name: &str,
    value: &HeaderValue,
) -> Option<(Code, &'static str)> {
    let is_write = !request.method().is_safe();
    let remedy = match name {
        "if-match" => "only reads, puts and deletes of a value under /kv/ take a condition",
        "if-none-match" if is_write => "only reads, puts and deletes of a value under /kv/ take a condition",
        // `If-Match` takes its place (RFC 9110, 13.1.4).
        "if-unmodified-since" if !request.headers().contains_key(IF_MATCH) => "use If-Match with an ETag",
        "if-modified-since" if is_write => "use If-None-Match with an ETag",
        "range" | "content-range" if is_write => "use ?offset= for a partial write",
        "idempotency-key" if is_write => "only writes of keys and batches take it",
        "x-reknit-context" => "only PUT and DELETE under /kv/ take it",
        "x-http-method-override" | "x-http-method" | "x-method-override" => "use the method itself",
        "content-encoding" if matches!(*request.method(), Method::PUT | Method::POST) => {
            let is_plain = value.is_empty() || value.as_bytes().eq_ignore_ascii_case(b"identity");
            let remedy = "the node neither decodes a body nor stores that header";
            return (!is_plain).then_some((Code::ContentEncoding, remedy));
        }
        _ if name.starts_with("x-reknit-") && route.needs_keys() => {
            "the options of a request are in its query"
        }
        _ => return None,
    };
    Some((Code::BadHeader, remedy))
}

fn reads_header(route: &Route, operation: Option<&ApiOperation>, name: &str) -> bool {
    match operation {
        Some(operation) => {
            operation.parameters.iter().any(|it| it.place == "header" && it.name.eq_ignore_ascii_case(name))
        }
        // Consul's routes have no description.
        None => name == "idempotency-key" && route.needs_keys(),
    }
}

#[cfg(test)]
#[path = "unsupported_tests.rs"]
mod tests;
