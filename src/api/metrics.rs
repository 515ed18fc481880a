//! Counters of the API itself, for Prometheus. Labels have a fixed set of values, so clients cannot create
//! time series.

use std::sync::OnceLock;
use std::time::Duration;

use axum::http::{Method, StatusCode};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::{Registry, Unit};

use crate::driver::tokio_world::StorageMetrics;
use crate::http::server::ConnectionMetrics;
use crate::model::NodeId;

/// The route of most requests, whose series need no lookup.
pub(super) const KEY_PATH: &str = "/kv/{*key}";

/// A method as a label.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::HEAD => "HEAD",
        Method::PUT => "PUT",
        Method::POST => "POST",
        Method::DELETE => "DELETE",
        _ => "other",
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    route: &'static str,
    method: &'static str,
    code: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RouteLabel {
    route: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct BuildLabels {
    version: String,
    node: String,
}

/// Counters of the API.
pub struct ApiMetrics {
    /// All metrics of the API and its connections.
    pub registry: Registry,
    requests: Family<RequestLabels, Counter>,
    durations: Family<RouteLabel, Histogram, fn() -> Histogram>,
    /// The series of successful reads and writes of one key. A lookup in a family takes a lock that all threads share.
    frequent: [OnceLock<(Counter, Histogram)>; 2],
    corrupt_reads: Counter,
}

fn duration_histogram() -> Histogram {
    // From 50 µs to 13 s.
    Histogram::new(exponential_buckets(0.000_05, 4.0, 10))
}

impl ApiMetrics {
    /// All counters start at zero.
    pub fn new(
        version: &str,
        node: &NodeId,
        connections: &ConnectionMetrics,
        storage: &StorageMetrics,
    ) -> ApiMetrics {
        let mut registry = Registry::with_prefix("reknit");
        storage.register(&mut registry);
        let ConnectionMetrics { open, reaped, aborted } = connections.clone();
        registry.register("http_connections", "Open client connections", open);
        let help = "Idle client connections closed because new clients were waiting";
        registry.register("http_connections_reaped", help, reaped);
        let help = "Client connections closed during a TLS handshake or a request's head, because new clients were waiting";
        registry.register("http_connections_aborted", help, aborted);
        let requests = Family::default();
        let durations: Family<RouteLabel, Histogram, fn() -> Histogram> =
            Family::new_with_constructor(duration_histogram);
        let corrupt_reads = Counter::default();
        registry.register("http_requests", "Answered HTTP requests", requests.clone());
        let help = "Time from the head of a request to the head of its response";
        registry.register_with_unit("http_request_duration", help, Unit::Seconds, durations.clone());
        registry.register(
            "corrupt_reads",
            "Reads of records that fail their checksum",
            corrupt_reads.clone(),
        );
        let labels = BuildLabels { version: version.to_owned(), node: node.to_string() };
        // A gauge, because promtool does not parse metrics of type info.
        let builds: Family<BuildLabels, Gauge> = Family::default();
        builds.get_or_create(&labels).set(1);
        registry.register("build_info", "Version and name of the node", builds);
        ApiMetrics { registry, requests, durations, frequent: Default::default(), corrupt_reads }
    }

    /// Counts an answered request.
    pub fn answered(&self, route: &'static str, method: &Method, code: StatusCode, took: Duration) {
        let method = method_label(method);
        let series = || {
            let requests =
                self.requests.get_or_create(&RequestLabels { route, method, code: code.as_u16() }).clone();
            (requests, self.durations.get_or_create(&RouteLabel { route }).clone())
        };
        let (requests, durations) = match (route == KEY_PATH, method, code) {
            (true, "GET", StatusCode::OK) => self.frequent[0].get_or_init(series),
            (true, "PUT", StatusCode::OK) => self.frequent[1].get_or_init(series),
            _ => &series(),
        };
        requests.inc();
        durations.observe(took.as_secs_f64());
    }

    /// Counts reads of records that fail their checksum.
    pub fn corrupt_read_counter(&self) -> Box<dyn Fn() + Send + Sync> {
        let counter = self.corrupt_reads.clone();
        Box::new(move || {
            counter.inc();
        })
    }
}
