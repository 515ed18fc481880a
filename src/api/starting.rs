//! The routes of a node that is still opening its data.

use axum::Router;
use axum::http::Method;
use axum::response::IntoResponse;
use axum::routing::get;

use super::health::probe_ok;
use super::problem::{Code, Problem, render};

/// Answers `/livez`, so that a supervisor does not end a long start. Refuses all other requests.
pub(crate) fn starting_router() -> Router {
    let refuse = |method: Method| async move {
        let problem = Problem::new(Code::Busy, "this node is still opening its data");
        render(problem.into_response(), "starting", method == Method::HEAD)
    };
    Router::new().route("/livez", get(|| async { probe_ok() })).fallback(refuse)
}
