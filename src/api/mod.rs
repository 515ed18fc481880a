//! The HTTP API for clients and operators; `docs/api.md` describes the routes.
//!
//! Handlers parse a request, call the [`crate::store::Store`], and format its answer. Every error is an
//! `application/problem+json` document, and every response has a request id. [`crate::http::server`] bounds
//! connections, time and memory.
#![allow(
    clippy::disallowed_methods,
    reason = "a server needs tasks and timeouts; timestamps still come from the driver's clock"
)]

mod access;
mod answer_journal;
mod answer_table;
mod backup;
mod batch;
mod changes;
mod cluster;
pub(crate) mod collection_json;
mod collections;
mod conflicts;
mod consul;
mod consul_index;
mod consul_json;
mod consul_params;
mod consul_txn;
mod context;
mod events;
mod explain;
mod export_cut;
mod export_ends;
mod export_format;
mod health;
mod history;
mod idempotency;
mod increment;
mod kv;
mod level;
mod links;
mod lines;
mod list;
mod media;
mod member_proof;
mod merkle;
mod metrics;
mod middleware;
pub mod openapi;
mod params;
mod partitions;
mod peer;
#[cfg(test)]
mod placed_tests;
pub(crate) mod problem;
mod read;
mod refusal_metrics;
mod restore;
mod restore_collections;
mod restore_lost;
mod restore_summary;
mod routes;
#[cfg(test)]
mod routes_tests;
pub(crate) mod schemas;
mod scrape;
#[cfg(test)]
mod server_tests;
mod siblings;
mod sizes;
mod starting;
pub(crate) mod state;
mod sync;
mod tags;
#[cfg(test)]
pub(crate) mod testbed;
mod transfer;
mod trouble_log;
mod troubles;
mod ui;
mod unsent;
mod unsupported;
mod usage;
mod verdict;
mod write;
mod written;

use std::future::ready;
use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::Method;
use axum::middleware::{from_fn, from_fn_with_state};
use axum::response::Response;
use axum::routing::get;

use crate::driver::tokio_world::{Peers, peers};
use crate::http::server::{ConnectionInfo, RequestHandler, run_to_completion};
pub use crate::store::{SharedReader, TTL_MAX, Tokens, new_token, random_text};
pub(crate) use export_cut::cut_off_versions;
pub(crate) use export_ends::{BEGINS_EXPORT, ENDS_EXPORT, ExportEnds};
pub(crate) use member_proof::PROOF_PATH;
pub use problem::{Code, Problem};
pub(crate) use restore::RestoreSummary;
use routes::{KEY_ROUTE, OPENAPI_PATH, ROUTES, RouteGroup};
pub(crate) use sizes::{KeysSize, LARGEST_MAX, NamedSize, SizesPage};
pub(crate) use starting::starting_router;
pub use state::{ApiState, App, Info};
pub(crate) use transfer::{exported_key, exported_row, write_line as write_export_line};
pub(crate) use trouble_log::log_troubles;
pub(crate) use troubles::span_text;

/// Maximum number of exports, imports and backups at once; each takes some MiB of memory or a snapshot while
/// its client is connected.
const TRANSFERS_MAX: usize = 8;

/// The routes of a node.
#[derive(Clone)]
pub struct ApiRouter {
    state: Arc<ApiState>,
    routes: Router,
}

/// Most requests read or write one key. They pass the same checks and limits as all others, but not through axum's router,
/// whose layers allocate memory for each request.
impl RequestHandler for ApiRouter {
    async fn handle(&self, request: &mut Request, connection: &ConnectionInfo) -> Response {
        if let Some(client) =
            connection.plain_client().filter(|client| self.state.app.tokens.needs_tls(*client))
        {
            request.extensions_mut().insert(access::PlainClient(client));
        }
        let has_key = request.uri().path().strip_prefix("/kv/").is_some_and(|key| !key.is_empty());
        if !has_key
            || !matches!(*request.method(), Method::GET | Method::PUT)
            || idempotency::applies(request)
        {
            return Box::pin(self.routes.handle(request, connection)).await;
        }
        let state = &self.state;
        let answer = |request, body| kv::read_or_write(state, request, body);
        let limited =
            |request| state.limiter.run(request, &connection.closing, state.app.value_bytes_max, answer);
        middleware::handle(state, &KEY_ROUTE, request, limited).await
    }
}

/// All routes for clients.
pub fn router(app: App) -> ApiRouter {
    let state = ApiState::new(app, None);
    with_middleware(routes(&state), state)
}

/// All routes for clients, and the route on which peers connect.
pub fn router_with_peers(state: Arc<ApiState>, peers: Peers) -> ApiRouter {
    let accept = get(move |request: Request| ready(peer::accept(&peers, request)));
    with_middleware(routes(&state).route(peers::PATH, accept), state)
}

/// The routes, grouped by their limits.
fn routes(state: &Arc<ApiState>) -> Router<Arc<ApiState>> {
    let ApiState { app, limiter, .. } = &**state;
    let of = |group| {
        let routes = ROUTES.iter().filter(|route| route.group == group);
        routes.fold(Router::new(), |router, route| router.route(route.path, (route.handlers)()))
    };
    let once = |group| of(group).route_layer(from_fn_with_state(Arc::clone(state), idempotency::once));
    let batches = limiter.limit_requests(once(RouteGroup::Batches), batch::BODY_BYTES_MAX);
    let transfers = limiter.limit_streams(of(RouteGroup::Transfers), TRANSFERS_MAX);
    limiter
        .limit_requests_and_watchers(once(RouteGroup::Values), app.value_bytes_max, consul::is_blocking)
        .route_layer(from_fn(idempotency::complete))
        .merge(limiter.limit_requests(of(RouteGroup::Members), cluster::BODY_BYTES_MAX))
        .merge(limiter.limit_watchers(of(RouteGroup::Watches)))
        .merge(batches.route_layer(from_fn(run_to_completion)))
        .merge(transfers.route_layer(from_fn(run_to_completion)))
        .merge(of(RouteGroup::Unlimited))
        .route(OPENAPI_PATH, get(openapi::openapi))
        .fallback(no_route)
}

/// Adds the middleware that all routes share.
fn with_middleware(routes: Router<Arc<ApiState>>, state: Arc<ApiState>) -> ApiRouter {
    let layer = from_fn_with_state(Arc::clone(&state), middleware::layer);
    ApiRouter { routes: routes.layer(layer).with_state(Arc::clone(&state)), state }
}

async fn no_route(request: Request) -> Result<Response, Problem> {
    let path = request.uri().path();
    if path == "/v1/kv" {
        return Ok(consul::redirect("/v1/kv/", request.uri().query()));
    }
    // `consul lock` begins with a session.
    let reason = if path.starts_with("/v1/session/") { ": sessions and locks need a leader" } else { "" };
    Err(Problem::new(Code::NoRoute, format!("there is no route {path}{reason}")))
}

#[cfg(test)]
mod tests;
