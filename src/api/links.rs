//! The link to a peer, as documents and metrics show it.

use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;
use schemars::JsonSchema;
use serde::Serialize;

use crate::model::{LinkStatus, PeerStatus};

/// The path from the answering node to a member, and the transfer on it.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Link")]
pub(super) struct LinkDocument {
    /// The first relay. A direct link has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    via: Option<String>,
    /// The round trip without queues.
    #[serde(skip_serializing_if = "Option::is_none")]
    round_trip_ms: Option<u64>,
    /// The rate during the last backlog of three seconds or more, before compression.
    #[serde(skip_serializing_if = "Option::is_none")]
    bytes_per_second: Option<u64>,
    /// The bytes that are queued in both directions. A long stream queues one step at a time.
    backlog_bytes: u64,
    /// The time that these bytes need.
    #[serde(skip_serializing_if = "Option::is_none")]
    seconds_left: Option<u64>,
    /// The time for which they have not moved.
    stalled_seconds: u64,
}

impl LinkDocument {
    pub fn of(link: &LinkStatus) -> LinkDocument {
        LinkDocument {
            via: link.via.as_ref().map(ToString::to_string),
            round_trip_ms: link.round_trip.map(|time| time.as_millis() as u64),
            bytes_per_second: link.rate,
            backlog_bytes: link.backlog,
            seconds_left: link.rate.and_then(|rate| link.backlog.checked_div(rate)),
            stalled_seconds: link.stalled.as_secs(),
        }
    }
}

pub(super) fn register_links(registry: &mut Registry, peers: &[PeerStatus]) {
    let mut register = |name, help, unit: f64, value: fn(&LinkDocument) -> Option<u64>| {
        let family: Family<Vec<(&str, String)>, Gauge<f64, std::sync::atomic::AtomicU64>> = Family::default();
        for (id, link) in
            peers.iter().filter_map(|peer| Some((&peer.id, LinkDocument::of(peer.link.as_ref()?))))
        {
            if let Some(value) = value(&link) {
                let labels = vec![("peer", id.to_string()), ("via", link.via.unwrap_or_default())];
                family.get_or_create(&labels).set(value as f64 / unit);
            }
        }
        registry.register(name, help, family);
    };
    register("link_round_trip_seconds", "Round trip to a peer, without queues", 1000.0, |link| {
        link.round_trip_ms
    });
    register("link_bytes_per_second", "Rate of the last backlog with a peer", 1.0, |link| {
        link.bytes_per_second
    });
    register("link_backlog_bytes", "Bytes that are queued to and from a peer", 1.0, |link| {
        Some(link.backlog_bytes)
    });
    register("link_left_seconds", "Time that the queued bytes need", 1.0, |link| link.seconds_left);
    register("link_stalled_seconds", "Time for which the queued bytes have not moved", 1.0, |link| {
        Some(link.stalled_seconds)
    });
}
