//! Health, readiness and status of this node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::response::Response;
use schemars::JsonSchema;
use serde::Serialize;

use super::level::LevelDocument;
use super::media::json;
use super::problem::{Code, Problem};
use super::state::ApiState;
use super::sync::SyncReportDocument;
use super::troubles::CertificateExpiry;
use super::usage::Usage;
use super::verdict::{HealthLevel, Surroundings, UnreachableSeed, Verdict, judge};
use crate::model::{Member, MemberView, Mode, NodeId, Stamp, Status, Trouble};
use crate::store::PROTOCOL_VERSION;

/// Maximum time that a probe waits for the node. `/livez` succeeds after this time, too, because a node with a slow
/// disk is still alive.
pub const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(JsonSchema, Serialize)]
pub struct Health {
    status: &'static str,
    #[schemars(with = "String")]
    mode: Mode,
    member_count: usize,
    #[schemars(with = "String")]
    node_id: NodeId,
    /// How well the cluster works. `/status` lists what needs attention.
    level: HealthLevel,
    /// The same in one sentence, such as `healthy: 3 of 3 members, in sync`.
    verdict: String,
    /// Number of seed nodes that this node tries to reach without success.
    unreachable_seeds: usize,
}

/// `GET /health`
pub async fn health(State(state): State<Arc<ApiState>>) -> Result<Response, Problem> {
    let Examination { status, members, .. } = Examination::of(&state).await?;
    let around = surroundings(&state, &members).await?;
    let Verdict { level, text, .. } = judge(&status, &members, &around, state.store.now());
    let Status { me, member_count, disk_full, refused, .. } = status;
    // Probes also answer while the node reopens its disk. A member that is down is no reason to call this node syncing.
    let is_behind = state.store.is_behind().unwrap_or(false);
    let status = match me.mode {
        _ if disk_full => "disk-full",
        _ if refused.is_some() || around.differing_settings.is_some() => "not-member",
        Mode::Normal | Mode::ReadOnly if !is_behind => "ok",
        Mode::Draining => "draining",
        Mode::Normal | Mode::ReadOnly | Mode::Syncing => "syncing",
    };
    Ok(json(&Health {
        status,
        mode: me.mode,
        member_count,
        node_id: me.id,
        level,
        verdict: text,
        unreachable_seeds: around.seeds.len(),
    }))
}

/// The status of the node with all troubles, including those that only the process knows.
pub(super) struct Examination {
    pub status: Status,
    pub members: Vec<MemberView>,
    pub certificates: Vec<CertificateExpiry>,
}

impl Examination {
    pub async fn of(state: &ApiState) -> Result<Examination, Problem> {
        let (mut status, members) = (*state.status().await?, state.members().await?);
        let mut certificates = Vec::new();
        for MemberView { member, .. } in &members {
            for (role, end) in state.peers.iter().flat_map(|peers| peers.expiries(member)) {
                certificates.push(CertificateExpiry { member: member.id.clone(), role, end });
            }
            let kind = state.peers.as_ref().and_then(|peers| peers.trouble(member));
            status.troubles.extend(kind.map(|kind| Trouble { member: member.id.clone(), kind }));
        }
        let now = state.store.now();
        status.troubles.extend(certificates.iter().filter_map(|certificate| certificate.trouble(now)));
        Ok(Examination { status, members, certificates })
    }
}

pub(super) async fn surroundings(state: &ApiState, members: &[MemberView]) -> Result<Surroundings, Problem> {
    let refused_token = state.app.tokens.plain.problem(state.store.uptime());
    Ok(Surroundings {
        seeds: state.unreachable_seeds(members),
        // Probes also answer while the node reopens its disk.
        differing_settings: state.store.differing_settings().ok().flatten(),
        placement_problems: state.store.placement_problems().await?,
        refused_clients: refused_token.or_else(|| state.store.redis_pool().problem(state.store.uptime())),
    })
}

#[derive(JsonSchema, Serialize)]
#[schemars(rename = "ProbeOk")]
pub struct ProbeOk {
    status: &'static str,
}

/// The answer to a probe that succeeds.
pub(super) fn probe_ok() -> Response {
    json(&ProbeOk { status: "ok" })
}

/// `GET /livez`: fails only if the node's loop has ended. A restart helps then.
pub async fn livez(State(state): State<Arc<ApiState>>) -> Result<Response, Problem> {
    match tokio::time::timeout(PROBE_TIMEOUT, state.members()).await {
        Ok(Err(problem)) if problem.code() == Code::Stopped => Err(problem),
        Ok(_) | Err(_) => Ok(probe_ok()),
    }
}

/// `GET /readyz`: whether a load balancer should send clients here. Peers that are down do not matter.
pub async fn readyz(State(state): State<Arc<ApiState>>) -> Result<Response, Problem> {
    let status = tokio::time::timeout(PROBE_TIMEOUT, state.status()).await;
    let status = status.map_err(|_| Problem::new(Code::Busy, "the node did not reply within 2 s"))??;
    if status.disk_full {
        return Err(Problem::new(Code::DiskFull, "the disk is full; this node takes no values"));
    }
    if let Some(reason) = status.refused.clone().or_else(|| state.store.wrong_settings().ok().flatten()) {
        return Err(Problem::new(Code::NotMember, reason));
    }
    match status.me.mode {
        Mode::Normal | Mode::ReadOnly if state.store.expects_contact() && status.dots_seen == 0 => {
            Err(Problem::new(Code::Syncing, "this node is new and waits for its seed nodes"))
        }
        Mode::Normal | Mode::ReadOnly if state.store.is_ready().await? => Ok(probe_ok()),
        Mode::Normal | Mode::ReadOnly => {
            Err(Problem::new(Code::Syncing, "this node is catching up with its peers"))
        }
        Mode::Draining => Err(Problem::new(Code::Draining, "this node is stopping")),
        Mode::Syncing => {
            Err(Problem::new(Code::Syncing, "this node is new and still doing its initial sync"))
        }
    }
}

#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Version")]
pub struct ProgramVersion {
    name: &'static str,
    version: &'static str,
    /// The commit that the program was built from, or `unknown`.
    commit: &'static str,
    protocol_version: u16,
    /// The routes of this version, for clients that support several.
    routes: Vec<&'static str>,
}

/// `GET /version`
pub async fn version(State(state): State<Arc<ApiState>>, routes: Vec<&'static str>) -> Response {
    let version = state.app.info.version;
    json(&ProgramVersion {
        name: "reknit",
        version,
        commit: crate::model::release::commit(),
        protocol_version: PROTOCOL_VERSION,
        routes,
    })
}

#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Status")]
pub struct NodeStatus {
    verdict: Verdict,
    /// The version of the program.
    version: &'static str,
    level: LevelDocument,
    /// When the process started, in milliseconds since 1970.
    started: u64,
    /// Number of keys with a value. Expired values count until they are removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    keys: Option<u64>,
    /// Size of the data directory in bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    disk_bytes: Option<u64>,
    /// Resident memory of the process in bytes.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_bytes: Option<u64>,
    /// Seed nodes that this node tries to reach without success.
    unreachable_seeds: Vec<UnreachableSeed>,
    #[schemars(with = "super::schemas::MemberRecord")]
    node: Member,
    /// Whether the disk is full. The node then takes only writes that free space, or none, and recovers by itself.
    disk_full: bool,
    /// The reason why the cluster refuses this node as a member. The node then takes no writes, and keeps trying.
    #[serde(skip_serializing_if = "Option::is_none")]
    refused: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    keeper: Option<KeeperDocument>,
    #[serde(skip_serializing_if = "Option::is_none")]
    waiting_rules: Option<WaitingRulesDocument>,
    member_count: usize,
    alive_count: usize,
    origins: usize,
    dots_seen: u64,
    /// Nodes with equal hashes have seen the same versions.
    seen_hash: String,
    #[schemars(with = "super::schemas::StampSchema")]
    high_water: Stamp,
    /// The first keys whose record is corrupt.
    quarantined: Vec<String>,
    /// The first keys with an orphaned version; `/export?orphaned` returns all of them.
    orphaned: Vec<String>,
    /// Number of writes that no other member is known to have; `/unsent` lists them.
    unsent: u64,
    peers: Vec<PeerDocument>,
    counters: BTreeMap<&'static str, u64>,
}

/// The node that hands out the queues outside placement rules.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Keeper")]
struct KeeperDocument {
    id: String,
    /// Why it comes first.
    reason: String,
}

/// The `policies` and `placement` rules of the configuration, while the node still runs with the former ones.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "WaitingRules")]
struct WaitingRulesDocument {
    /// The prefixes whose rule is new, changed or gone.
    prefixes: Vec<String>,
    /// The members whose configuration lacks the new rules.
    lagging: Vec<String>,
}

/// Replication with one peer.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Peer")]
pub struct PeerDocument {
    #[schemars(with = "String")]
    id: NodeId,
    /// State of the replication stream from this peer.
    stream: &'static str,
    /// Whether both nodes have seen the same versions.
    in_sync: bool,
    /// The `seen_hash` that the peer sent last.
    #[serde(skip_serializing_if = "Option::is_none")]
    seen_hash: Option<String>,
    /// Number of versions that this node has seen and the peer has not, as far as known.
    lag: u64,
    /// Time for which this node has had the oldest of these versions, in milliseconds.
    lag_age_ms: u64,
    /// Number of versions that the peer has seen and this node has not, as far as known.
    behind: u64,
    /// Time for which one of the two nodes has lacked a version of the other, in milliseconds.
    divergent_ms: u64,
    /// Whether a sync session with this peer is running.
    in_session: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    last_session: Option<LastSession>,
}

#[derive(JsonSchema, Serialize)]
pub struct LastSession {
    ago_ms: u64,
    #[serde(flatten)]
    report: SyncReportDocument,
}

/// `GET /status`
pub async fn status(State(state): State<Arc<ApiState>>) -> Result<Response, Problem> {
    let Examination { status, members, .. } = Examination::of(&state).await?;
    let around = surroundings(&state, &members).await?;
    let verdict = judge(&status, &members, &around, state.store.now());
    let Usage { keys, disk_bytes, memory_bytes } = state.blocking(|state| Ok(Usage::read(state))).await?;
    let unsent = status.unsent_count();
    let peers = status.peers.into_iter();
    let peers = peers.map(|peer| PeerDocument {
        id: peer.id,
        stream: peer.stream,
        in_sync: peer.in_step,
        seen_hash: peer.seen_hash.map(|hash| format!("{hash:016x}")),
        lag: peer.lag,
        lag_age_ms: peer.lag_age.as_millis() as u64,
        behind: peer.behind,
        divergent_ms: peer.divergent_ms,
        in_session: peer.in_session,
        last_session: peer.last_session.map(|(ago_ms, report)| LastSession { ago_ms, report: report.into() }),
    });
    let document = NodeStatus {
        verdict,
        version: state.app.info.version,
        level: LevelDocument::of(&status.me, &members),
        started: state.started.0,
        keys,
        disk_bytes,
        memory_bytes,
        unreachable_seeds: around.seeds,
        node: status.me,
        disk_full: status.disk_full,
        refused: status.refused,
        keeper: status.keeper.map(|it| KeeperDocument { id: it.id.to_string(), reason: it.reason }),
        waiting_rules: status.rule_wait.map(|wait| WaitingRulesDocument {
            prefixes: wait.prefixes,
            lagging: wait.laggards.iter().map(ToString::to_string).collect(),
        }),
        member_count: status.member_count,
        alive_count: status.alive_count,
        origins: status.origins,
        dots_seen: status.dots_seen,
        seen_hash: format!("{:016x}", status.seen_hash),
        high_water: status.high_water,
        quarantined: status.quarantined.iter().map(ToString::to_string).collect(),
        orphaned: status.orphaned_keys.iter().map(ToString::to_string).collect(),
        unsent,
        peers: peers.collect(),
        counters: status.counters.into_iter().collect(),
    };
    Ok(json(&document))
}
