//! `GET /metrics`: the metrics of the API and the node, in OpenMetrics or in Prometheus' older text format.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::{encode_eof, encode_registry};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};
use tokio::time::timeout;

use super::health::{Examination, PROBE_TIMEOUT, surroundings};
use super::lines::accepts;
use super::problem::Problem;
use super::refusal_metrics::refusal_registry;
use super::state::{ApiState, unexpected};
use super::troubles::{TROUBLE_NAMES, trouble_name};
use super::usage::Usage;
use super::verdict::{HealthLevel, judge};
use crate::model::{
    CertificateRole, LimitUse, Member, MemberState, MemberView, NodeId, PartitionView, ReplicaState, Reply,
    Request, Status, Trouble, TroubleKind, WallTime,
};

/// Prometheus' older text format, for clients that do not accept OpenMetrics.
pub const PLAIN: &str = "text/plain; version=0.0.4; charset=utf-8";
/// OpenMetrics, which Prometheus itself asks for.
pub const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// Values that the node reports among its counters, but that are gauges.
const GAUGES: [&str; 2] = ["peer_connections_open", "peers_connected"];

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct LimitLabel {
    limit: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StateLabel {
    state: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct PeerLabel {
    peer: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct EventLabel {
    event: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct MemberLabel {
    member: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct TroubleLabels {
    kind: &'static str,
    member: String,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CertificateLabels {
    certificate: &'static str,
    member: String,
}

/// `GET /metrics`. If the node does not reply, its own metrics are missing and `reknit_node_answers` is 0.
pub async fn metrics(State(state): State<Arc<ApiState>>, headers: HeaderMap) -> Result<Response, Problem> {
    let node = async {
        let partitions = match state.ask(Request::Partitions { without: None }, Duration::ZERO).await? {
            Reply::Partitions(partitions) => partitions,
            other => return Err(unexpected(&other)),
        };
        let found = Examination::of(&state).await?;
        let around = surroundings(&state, &found.members).await?;
        let verdict = judge(&found.status, &found.members, &around, state.store.now());
        Ok::<_, Problem>((found, verdict.level, partitions))
    };
    let node = timeout(PROBE_TIMEOUT, node).await.ok().and_then(Result::ok);
    let usage = state.blocking(|state| Ok(Usage::read(state))).await.unwrap_or_default();
    let refusals = refusal_registry(&state, node.as_ref().map(|(found, ..)| found));
    let mut text = String::new();
    encode_registry(&mut text, &state.metrics.registry)
        .and_then(|()| encode_registry(&mut text, &usage_registry(usage, state.started)))
        .and_then(|()| encode_registry(&mut text, &redis_registry(&state)))
        .and_then(|()| encode_registry(&mut text, &node_registry(node)))
        .and_then(|()| encode_registry(&mut text, &refusals))
        .and_then(|()| encode_eof(&mut text))
        .expect("writing to a string does not fail");
    if accepts(&headers, "application/openmetrics-text") {
        return Ok(([(CONTENT_TYPE, OPEN_METRICS)], text).into_response());
    }
    Ok(([(CONTENT_TYPE, PLAIN)], to_plain_format(&text)).into_response())
}

/// Converts OpenMetrics to the older format. The older format describes counters under their full name, which ends in
/// `_total`, and has no units.
fn to_plain_format(text: &str) -> String {
    let counters: Vec<&str> =
        text.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.strip_suffix(" counter")).collect();
    let mut plain = String::with_capacity(text.len());
    for line in text.lines().filter(|line| !line.starts_with("# UNIT ") && *line != "# EOF") {
        let described = ["# HELP ", "# TYPE "].iter().find_map(|mark| {
            let (name, rest) = line.strip_prefix(mark)?.split_once(' ')?;
            counters.contains(&name).then(|| format!("{mark}{name}_total {rest}"))
        });
        plain.push_str(described.as_deref().unwrap_or(line));
        plain.push('\n');
    }
    plain
}

/// The resources that the process uses.
fn usage_registry(usage: Usage, started: WallTime) -> Registry {
    let mut registry = Registry::with_prefix("reknit");
    let Usage { keys, disk_bytes, memory_bytes } = usage;
    for (name, help, value) in [
        ("keys", "Keys with a value", keys),
        ("disk_bytes", "Size of the data directory", disk_bytes),
        ("memory_bytes", "Resident memory of the process", memory_bytes),
        ("start_time_seconds", "Start of the process, in seconds since 1970", Some(started.0 / 1000)),
    ] {
        if let Some(value) = value {
            register_gauge(&mut registry, name, help, value);
        }
    }
    registry
}

/// The connections of Redis clients.
fn redis_registry(state: &ApiState) -> Registry {
    let (mut registry, pool) = (Registry::with_prefix("reknit_redis"), state.store.redis_pool());
    let [open, limit, refused] =
        [&pool.open, &pool.limit, &pool.refused].map(|count| count.load(Ordering::Relaxed));
    register_gauge(&mut registry, "connections", "Open connections of Redis clients", open);
    register_gauge(&mut registry, "connections_limit", "Limit of these connections", limit);
    let refused = prometheus_client::metrics::counter::ConstCounter::new(refused);
    registry.register("connections_refused", "Connections refused at that limit", refused);
    registry
}

/// The node's metrics at this moment.
fn node_registry(node: Option<(Examination, HealthLevel, Vec<PartitionView>)>) -> Registry {
    let mut registry = Registry::with_prefix("reknit");
    register_gauge(
        &mut registry,
        "node_answers",
        "Whether the node replied to this scrape",
        node.is_some().into(),
    );
    let Some((found, level, partitions)) = node else { return registry };
    register_gauge(
        &mut registry,
        "health_level",
        "The verdict: 0 healthy, 1 degraded, 2 impaired",
        level as u64,
    );
    register_troubles(&mut registry, &found);
    let Examination { status, members, .. } = found;
    let out_of_sync = status.peers.iter().filter(|peer| !peer.in_step).count();
    let quarantined = "Records that fail their checksum, up to the number listed in /status";
    let orphaned = "Keys with orphaned versions, up to the number listed in /status";
    for (name, help, value) in [
        ("origins", "Node runs whose versions this node has seen", status.origins as u64),
        ("cluster_level", "The cluster level that this node has stored", status.me.protocol.min.into()),
        ("dots_seen", "Versions that this node has seen", status.dots_seen),
        ("unsent_writes", "Writes that no other member is known to have", status.unsent_count()),
        ("peers_out_of_sync", "Peers that have seen other versions than this node", out_of_sync as u64),
        (
            "disk_full",
            "Whether the disk is full, so that the node takes only writes that free space, or none",
            status.disk_full.into(),
        ),
        ("quarantined", quarantined, status.quarantined.len() as u64),
        ("orphaned_keys", orphaned, status.orphaned_keys.len() as u64),
    ] {
        register_gauge(&mut registry, name, help, value);
    }
    let limits: Family<LimitLabel, Gauge<f64, std::sync::atomic::AtomicU64>> = Family::default();
    for LimitUse { name: limit, used, max } in &status.limits {
        limits.get_or_create(&LimitLabel { limit }).set(*used as f64 / *max as f64);
    }
    registry.register("limit_used_ratio", "How full a limit is; see docs/limits.md", limits);
    register_peers(&mut registry, &status, &members);
    register_members(&mut registry, &status.me.id, members);
    register_partitions(&mut registry, &partitions);
    register_events(&mut registry, status.counters);
    registry
}

fn register_gauge(registry: &mut Registry, name: &'static str, help: &str, value: u64) {
    let gauge: Gauge = Gauge::default();
    gauge.set(i64::try_from(value).unwrap_or(i64::MAX));
    registry.register(name, help, gauge);
}

/// The series of this node itself are always there, so that a query can tell a sound node from a missing metric.
fn register_troubles(registry: &mut Registry, found: &Examination) {
    let me = found.status.me.id.to_string();
    let problems: Family<TroubleLabels, Gauge> = Family::default();
    for kind in TROUBLE_NAMES {
        problems.get_or_create(&TroubleLabels { kind, member: me.clone() }).set(0);
    }
    let offsets: Family<MemberLabel, Gauge<f64, std::sync::atomic::AtomicU64>> = Family::default();
    offsets.get_or_create(&MemberLabel { member: me }).set(0.0);
    for Trouble { member, kind } in &found.status.troubles {
        let member = member.to_string();
        problems.get_or_create(&TroubleLabels { kind: trouble_name(*kind), member: member.clone() }).set(1);
        if let TroubleKind::WrongClock(lead)
        | TroubleKind::CorrectedClock(lead)
        | TroubleKind::DisputedClock(lead) = kind
        {
            offsets.get_or_create(&MemberLabel { member }).set(*lead as f64 / 1000.0);
        }
    }
    let expiries: Family<CertificateLabels, Gauge> = Family::default();
    for expiry in &found.certificates {
        let certificate = match expiry.role {
            CertificateRole::Node => "node",
            CertificateRole::Authority => "authority",
        };
        let labels = CertificateLabels { certificate, member: expiry.member.to_string() };
        expiries.get_or_create(&labels).set((expiry.end.0 / 1000) as i64);
    }
    registry.register("problems", "Whether the verdict names this problem of this member", problems);
    let help = "Time by which a clock that the verdict names is ahead; negative if it is behind";
    registry.register_with_unit("clock_offset", help, Unit::Seconds, offsets);
    let help = "Time at which a certificate expires, in seconds since 1970";
    registry.register_with_unit("certificate_expiry_time", help, Unit::Seconds, expiries);
}

fn register_peers(registry: &mut Registry, status: &Status, members: &[MemberView]) {
    super::links::register_links(registry, &status.peers);
    let [lag, behind]: [Family<PeerLabel, Gauge>; 2] = Default::default();
    let [age, lag_age]: [Family<PeerLabel, Gauge<f64, std::sync::atomic::AtomicU64>>; 2] = Default::default();
    for peer in &status.peers {
        let label = PeerLabel { peer: peer.id.to_string() };
        lag.get_or_create(&label).set(i64::try_from(peer.lag).unwrap_or(i64::MAX));
        behind.get_or_create(&label).set(i64::try_from(peer.behind).unwrap_or(i64::MAX));
        lag_age.get_or_create(&label).set(peer.lag_age.as_secs_f64());
        // Leaves out peers that are down, because they cannot be in sync. The metric `member_down` shows them, and has
        // its own alert.
        let is_up = |member: &Member| matches!(member.state, MemberState::Alive | MemberState::Suspect);
        if members.iter().any(|view| view.member.id == peer.id && is_up(&view.member)) {
            age.get_or_create(&label).set(peer.divergent_ms as f64 / 1000.0);
        }
    }
    let help = "Versions that this node has seen and the peer has not, as far as known";
    registry.register("convergence_lag_versions", help, lag);
    let help = "Versions that the peer has seen and this node has not, as far as known";
    registry.register("convergence_behind_versions", help, behind);
    let help =
        "Time for which this node has had the oldest version that the peer lacks, also if the peer is down";
    registry.register_with_unit("convergence_lag_age", help, Unit::Seconds, lag_age);
    let help = "Time for which this node or a reachable peer has lacked a version of the other; 0 while they are in sync";
    registry.register_with_unit("divergence_age", help, Unit::Seconds, age);
}

fn register_members(registry: &mut Registry, me: &NodeId, members: Vec<MemberView>) {
    let by_state: Family<StateLabel, Gauge> = Family::default();
    for state in ["alive", "suspect", "down", "left", "forgotten"] {
        by_state.get_or_create(&StateLabel { state }).set(0);
    }
    let down: Family<MemberLabel, Gauge> = Family::default();
    for MemberView { member, .. } in members {
        by_state.get_or_create(&StateLabel { state: state_name(member.state) }).inc();
        if member.id != *me && member.state <= MemberState::Down {
            let label = MemberLabel { member: member.id.to_string() };
            down.get_or_create(&label).set((member.state == MemberState::Down).into());
        }
    }
    registry.register("member_down", "Whether this node sees this other member as down", down);
    registry.register("members", "Members by their state as this node sees it, itself included", by_state);
}

/// Without placement rules, there are no partitions.
fn register_partitions(registry: &mut Registry, partitions: &[PartitionView]) {
    if partitions.is_empty() {
        return;
    }
    let serves = |replica: &(NodeId, ReplicaState)| replica.1 == ReplicaState::Serving;
    let unserved = partitions.iter().filter(|partition| !partition.replicas.iter().any(serves));
    let missing = partitions.iter().filter(|partition| {
        let is_missing = |owner: &NodeId| !partition.replicas.iter().any(|it| it.0 == *owner && serves(it));
        partition.owners.iter().any(is_missing)
    });
    let held = partitions.iter().filter(|partition| partition.keys.is_some());
    for (name, help, count) in [
        ("partitions_held", "Partitions of which this node has a replica", held.count()),
        ("partitions_unserved", "Partitions that no node serves", unserved.count()),
        ("partitions_incomplete", "Partitions that some of their owners do not serve yet", missing.count()),
    ] {
        register_gauge(registry, name, help, count as u64);
    }
}

fn register_events(registry: &mut Registry, counters: Vec<(&'static str, u64)>) {
    let events: Family<EventLabel, Counter> = Family::default();
    for (event, count) in counters {
        if GAUGES.contains(&event) {
            register_gauge(registry, event, "Current number", count);
        } else {
            events.get_or_create(&EventLabel { event }).inc_by(count);
        }
    }
    registry.register("node_events", "Events on this node since its start", events);
}

fn state_name(state: MemberState) -> &'static str {
    match state {
        MemberState::Alive => "alive",
        MemberState::Suspect => "suspect",
        MemberState::Down => "down",
        MemberState::Left => "left",
        MemberState::Forgotten => "forgotten",
    }
}
