//! The table of all routes. The router, the checks of tokens, the labels of metrics, `/version` and `/openapi.json` read it.

use std::sync::Arc;

use axum::http::request::Parts;
use axum::routing::{MethodRouter, get, post, put};

use super::access::RouteAccess::{
    self, Admin, AdminOfPrefix, AllKeys, EachOperation, Key, NoKeys, Prefix, Public,
};
use super::metrics::KEY_PATH;
use super::openapi::operation::ApiOperation;
use super::openapi::operations as described;
use super::problem::Problem;
use super::state::ApiState;
use super::{
    backup, batch, changes, cluster, collections, conflicts, consul, consul_txn, events, health, kv, list,
    merkle, partitions, restore, scrape, sizes, sync, transfer, ui,
};
use crate::driver::tokio_world::peers;
use crate::store::Grant;
use RouteGroup::{Apart, Batches, Members, Transfers, Unlimited, Values, Watches};

pub(super) static ROUTES: &[Route] = &[
    route("/kv", Prefix, Values, described::LIST, || get(list::list)),
    route("/kv/", Prefix, Values, &[], || get(list::list).put(kv::put).post(kv::add).delete(kv::delete)),
    KEY_ROUTE,
    route(collections::PATH, Key, Batches, &[], || get(collections::get).post(collections::change)),
    route("/collections/{*key}", Key, Batches, described::COLLECTION, || {
        get(collections::get).post(collections::change)
    }),
    route("/", Public, Unlimited, &[], || get(ui::root)),
    route("/ui", Public, Unlimited, described::UI, || get(ui::page)),
    route("/batch", EachOperation, Batches, described::BATCH, || post(batch::batch)),
    route("/changes", Prefix, Watches, described::CHANGES, || get(changes::changes)),
    route("/conflicts", Prefix, Values, described::CONFLICTS, || get(conflicts::conflicts)),
    route("/unsent", AllKeys, Values, described::UNSENT, || get(super::unsent::unsent)),
    route("/export", AdminOfPrefix, Transfers, described::EXPORT, || get(transfer::export)),
    route("/import", Admin, Transfers, described::IMPORT, || post(transfer::import)),
    route("/backup", Admin, Transfers, described::BACKUP, || get(backup::backup)),
    route("/restore", Admin, Transfers, described::RESTORE, || post(restore::restore)),
    route("/sizes", Prefix, Values, described::SIZES, || get(sizes::sizes)),
    route("/members", NoKeys, Members, &[], || get(cluster::members)),
    route("/members/", NoKeys, Members, described::MEMBERS, || get(cluster::members)),
    route("/members/join", Admin, Members, described::JOIN, || post(cluster::join)),
    route("/members/leave", Admin, Members, described::LEAVE, || post(cluster::leave)),
    route("/members/stay", Admin, Members, described::STAY, || post(cluster::stay)),
    route("/members/revoke", Admin, Members, described::REVOKE, || post(cluster::revoke)),
    route("/members/remove", Admin, Members, described::REMOVE, || post(cluster::remove)),
    route("/members/mode", Admin, Members, described::MODE, || post(cluster::mode)),
    route("/events", AllKeys, Watches, described::EVENTS, || get(events::events)),
    route("/merkle_tree/root", AllKeys, Values, described::ROOT, || get(merkle::root)),
    route("/partitions", AllKeys, Values, described::PARTITIONS, || get(partitions::partitions)),
    route("/health", Public, Unlimited, described::HEALTH, || get(health::health)),
    route("/livez", Public, Unlimited, described::LIVEZ, || get(health::livez)),
    route("/readyz", Public, Unlimited, described::READYZ, || get(health::readyz)),
    route("/version", Public, Unlimited, described::VERSION, || get(|state| health::version(state, paths()))),
    route("/status", AllKeys, Unlimited, described::STATUS, || get(health::status)),
    route("/sync", Admin, Values, described::SYNC, || post(sync::sync)),
    route("/metrics", NoKeys, Unlimited, described::METRICS, || get(scrape::metrics)),
    route(OPENAPI_PATH, Public, Apart, described::OPENAPI, MethodRouter::new),
    route(peers::PATH, Public, Apart, &[], MethodRouter::new),
    route(super::member_proof::PROOF_PATH, Public, Unlimited, &[], || get(super::member_proof::proof)),
    route("/v1/kv/", Key, Values, &[], || get(consul::kv).put(consul::kv).delete(consul::kv)),
    route("/v1/kv/{*key}", Key, Values, &[], || get(consul::kv).put(consul::kv).delete(consul::kv)),
    route("/v1/txn", EachOperation, Values, &[], || put(consul_txn::txn)),
    route("/v1/status/leader", Public, Unlimited, &[], || get(consul::leader)),
    route("/v1/agent/self", NoKeys, Unlimited, &[], || get(consul::agent)),
];

pub(super) const OPENAPI_PATH: &str = "/openapi.json";
/// The route of most requests.
pub(super) const KEY_ROUTE: Route = route(KEY_PATH, Key, Values, described::KEY, || {
    get(kv::get).put(kv::put).post(kv::add).delete(kv::delete)
});
/// Stands for all unknown paths, so that clients cannot create labels.
const NO_ROUTE: Route = route("none", AllKeys, Apart, &[], MethodRouter::new);

/// One path with all its methods.
pub(super) struct Route {
    pub path: &'static str,
    pub access: RouteAccess,
    pub group: RouteGroup,
    /// Empty for aliases, and for the routes of Consul and of peers.
    pub operations: &'static [ApiOperation],
    pub handlers: fn() -> MethodRouter<Arc<ApiState>>,
}

/// Routes that share their limits.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RouteGroup {
    Values,
    Batches,
    Members,
    Watches,
    Transfers,
    /// Probes and metrics have to answer on an overloaded node, too.
    Unlimited,
    /// The handler is not in the table: that for peers needs a network, and that of `/openapi.json` reads the table.
    Apart,
}

const fn route(
    path: &'static str,
    access: RouteAccess,
    group: RouteGroup,
    operations: &'static [ApiOperation],
    handlers: fn() -> MethodRouter<Arc<ApiState>>,
) -> Route {
    Route { path, access, group, operations, handlers }
}

fn paths() -> Vec<&'static str> {
    ROUTES.iter().map(|route| route.path).collect()
}

impl Route {
    /// The route with a path such as `/kv/{*key}`.
    pub fn find(path: &str) -> &'static Route {
        ROUTES.iter().find(|route| route.path == path).unwrap_or(&NO_ROUTE)
    }

    /// Whether the route reads or writes keys.
    pub fn needs_keys(&self) -> bool {
        matches!(self.access, Key | Prefix | EachOperation) || self.group == Transfers
    }
}

impl Grant {
    /// Checks scope and prefix for a request. The operations of a batch or a transaction are checked one by one later.
    ///
    /// # Errors
    /// The token does not allow the request.
    pub fn check_request(&self, parts: &Parts, route: &str) -> Result<(), Problem> {
        self.check_access(parts, Route::find(route).access)
    }
}
