//! `/members`: lists the members of the cluster, and lets operators change them.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{ConnectInfo, Request as HttpRequest, State};
use axum::http::StatusCode;
use axum::http::header::ORIGIN;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use super::links::LinkDocument;
use super::media::{json, whole_body};
use super::params::Params;
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::driver::tokio_world::Peers;
use crate::model::release::Release;
use crate::model::{
    Address, MemberPlacement, MemberState, MemberView, Mode, NodeId, ProtocolRange, Refusal, Request,
};
use crate::store::StoreError;

/// Largest body of an operator's request, in bytes.
pub const BODY_BYTES_MAX: usize = 4096;
/// Maximum time for which a request to join may wait for its outcome.
const JOIN_WAIT_MAX: Duration = Duration::from_secs(60);
/// Interval at which a waiting request checks whether the node has joined.
const JOIN_POLL: Duration = Duration::from_millis(50);
/// Events of the node that end an attempt to join.
const JOIN_REFUSALS: [&str; 3] = ["refused", "name-conflict", "protocol-conflict"];
/// Maximum time in which a leaving node has to confirm that other members have its data.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(10);

/// One member of the cluster.
#[derive(JsonSchema, Serialize)]
#[schemars(rename = "Member")]
pub struct MemberDocument {
    #[schemars(with = "String")]
    id: NodeId,
    #[schemars(with = "String")]
    address: Address,
    last_seen: u64,
    joined_timestamp: u64,
    #[schemars(with = "String")]
    state: MemberState,
    #[schemars(with = "String")]
    mode: Mode,
    /// While it leaves the cluster: the number of partitions that it has yet to hand off.
    #[serde(skip_serializing_if = "Option::is_none")]
    partitions_to_hand_off: Option<usize>,
    /// `counted` if its copies count for majorities, otherwise `joining` or `outside`.
    quorum: String,
    boot_count: u64,
    incarnation: u32,
    /// The origin of its writes since its last start, once it has written.
    #[serde(skip_serializing_if = "Option::is_none")]
    origin: Option<String>,
    /// Digest of its conflict policies. Nodes with different policies do not replicate.
    policies: String,
    #[schemars(with = "super::schemas::ProtocolVersions")]
    protocol: ProtocolRange,
    /// The number of its release, once it has been connected with this process.
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    /// The commit of that release, or `unknown`.
    #[serde(skip_serializing_if = "Option::is_none")]
    commit: Option<String>,
    /// Missing while there is no path to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<LinkDocument>,
}

/// `GET /members/`
pub async fn members(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    Params::parse(request.uri().query(), &[])?;
    let peers = state.status().await?.peers;
    let document = |view: MemberView| {
        let link = peers.iter().find(|peer| peer.id == view.member.id).and_then(|peer| peer.link.as_ref());
        MemberDocument { link: link.map(LinkDocument::of), ..MemberDocument::of(view, &state) }
    };
    let members: Vec<MemberDocument> = state.members().await?.into_iter().map(document).collect();
    Ok(json(&members))
}

impl MemberDocument {
    fn of(view: MemberView, state: &ApiState) -> MemberDocument {
        let MemberView { member, last_seen } = view;
        let own = (member.id == state.app.info.id).then(Release::own);
        let release = own.or_else(|| state.peers.as_ref()?.release(&member.id));
        let (version, commit) = release.map(|release| (release.version, release.commit)).unzip();
        let placement = member.partitions().filter(|_| member.state <= MemberState::Down);
        MemberDocument {
            partitions_to_hand_off: placement.and_then(MemberPlacement::left_to_hand_off),
            id: member.id,
            address: member.address,
            last_seen: last_seen.0,
            joined_timestamp: member.joined.0,
            state: member.state,
            mode: member.mode,
            quorum: member.quorum.to_string(),
            boot_count: member.boot_count,
            incarnation: member.incarnation,
            origin: member.origin.map(|origin| origin.to_string()),
            policies: format!("{:016x}", member.policies),
            protocol: member.protocol,
            version,
            commit,
            link: None,
        }
    }
}

#[derive(JsonSchema, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JoinRequest {
    #[schemars(with = "String")]
    address: Address,
}

#[derive(JsonSchema, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RemoveRequest {
    #[schemars(with = "String")]
    id: NodeId,
    /// Remove the member even if it seems to be alive, or has the last copy of some keys.
    #[serde(default)]
    force: bool,
}

#[derive(JsonSchema, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RevokeRequest {
    #[schemars(with = "String")]
    id: NodeId,
    /// Revoke the certificates even if no member with this name is known.
    #[serde(default)]
    force: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StayRequest {}

#[derive(JsonSchema, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LeaveRequest {
    /// Leave even if data or copies of it would be lost.
    #[serde(default)]
    force: bool,
}

/// The result of an operator's request.
#[derive(JsonSchema, Serialize)]
pub struct OperatorDone {
    status: &'static str,
}

/// `POST /members/join`: joins a cluster through the member at an address. With `?wait=`, it answers with the
/// outcome.
pub async fn join(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let uri = request.uri().clone();
    let JoinRequest { address } = operator_request(&state, request, &["wait"]).await?;
    let wait = Params::parse(uri.query(), &["wait"])?.duration("wait", JOIN_WAIT_MAX)?;
    let since = state.app.notifier.events_after(u64::MAX, 0).next;
    if let Some(peers) = &state.peers {
        peers.join(address.clone());
    }
    state.ask(Request::Join { address: address.clone() }, Duration::ZERO).await?;
    match wait {
        None => Ok((StatusCode::ACCEPTED, json(&OperatorDone { status: "joining" })).into_response()),
        Some(wait) => {
            let joined = timeout(wait, join_outcome(&state, &address, since)).await;
            joined.unwrap_or_else(|_| Err(not_joined(&state, &address)))?;
            Ok(json(&OperatorDone { status: "joined" }))
        }
    }
}

/// Waits until the member at `address` is known to be alive, or until a node refuses this one.
async fn join_outcome(state: &ApiState, address: &Address, since: u64) -> Result<(), Problem> {
    loop {
        let peer = state.peers.as_ref().and_then(|peers| peers.peer_at(address));
        let is_alive = |view: &MemberView| {
            let is_there = view.member.address == *address || Some(&view.member.id) == peer.as_ref();
            is_there && view.member.state == MemberState::Alive
        };
        if state.members().await?.iter().any(is_alive) {
            return Ok(());
        }
        let events = state.app.notifier.events_after(since, usize::MAX).events;
        let refused = events.into_iter().find(|(_, reported)| JOIN_REFUSALS.contains(&reported.event.name));
        if let Some((_, reported)) = refused {
            return Err(Problem::new(Code::MemberRefused, reported.event.text));
        }
        sleep(JOIN_POLL).await;
    }
}

/// The reason why the node at `address` has not become a member in time.
fn not_joined(state: &ApiState, address: &Address) -> Problem {
    let unreachable = state.peers.iter().flat_map(Peers::unreachable).find(|(failed, _)| failed == address);
    let reason = match unreachable {
        Some((_, reason)) => format!("cannot reach {address}: {reason}"),
        None => format!("{address} did not answer in time"),
    };
    Problem::new(Code::PeerUnreachable, format!("{reason}; this node keeps trying"))
}

/// `POST /members/leave`: answers once this node has sent the notice of its departure.
pub async fn leave(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let LeaveRequest { force } = operator_request(&state, request, &[]).await?;
    state.ask(Request::Leave { force }, LEAVE_TIMEOUT).await?;
    Ok(json(&OperatorDone { status: "left" }))
}

/// `POST /members/stay`: cancels the departure of this node.
pub async fn stay(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let StayRequest {} = operator_request(&state, request, &[]).await?;
    state.ask(Request::Stay, Duration::ZERO).await?;
    Ok(json(&OperatorDone { status: "staying" }))
}

/// `POST /members/revoke`: locks out all certificates that a node has had so far.
pub async fn revoke(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let RevokeRequest { id, force } = operator_request(&state, request, &[]).await?;
    let Some(peers) = state.peers.as_ref().filter(|peers| peers.have_certificates()) else {
        let text = format!(
            "the nodes have no certificates, so {id} cannot be locked out alone; if they share a secret, replace it: add a new one \
             from `reknit secret` as the second line of `cluster_secret_file` at all other nodes, then make it the first line, \
             then remove the old one, with a reload of all nodes after each step; then run `reknit members remove {id} --force`"
        );
        return Err(StoreError::from(Refusal::Member(text)).into());
    };
    let now = state.store.now();
    // The node may have told another date than its certificate has, or none.
    let until = peers.certificate_issued(&id).map_or(now, |issued| issued.max(now));
    state.ask(Request::Revoke { id, until, force }, Duration::ZERO).await?;
    // The times of a certificate are whole seconds. One that is issued after the answer must be valid.
    sleep(Duration::from_millis(1000 - now.0 % 1000)).await;
    Ok(json(&OperatorDone { status: "revoked" }))
}

/// `POST /members/remove`: removes a member that is down and will not return.
pub async fn remove(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let RemoveRequest { id, force } = operator_request(&state, request, &[]).await?;
    state.ask(Request::Remove { id, force }, Duration::ZERO).await?;
    Ok(json(&OperatorDone { status: "removed" }))
}

#[derive(JsonSchema, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ModeRequest {
    /// `normal` or `read-only`.
    #[schemars(with = "String")]
    mode: Mode,
}

/// `POST /members/mode`: makes this node read-only, or normal again, until its next start.
pub async fn mode(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let ModeRequest { mode } = operator_request(&state, request, &[]).await?;
    if !matches!(mode, Mode::Normal | Mode::ReadOnly) {
        return Err(Problem::new(Code::BadBody, "mode must be normal or read-only"));
    }
    state.ask(Request::SetMode { mode }, Duration::ZERO).await?;
    let status = if mode == Mode::Normal { "normal" } else { "read-only" };
    Ok(json(&OperatorDone { status }))
}

/// Checks the caller's rights and parses the body. An empty body counts as `{}`.
async fn operator_request<T: DeserializeOwned>(
    state: &ApiState,
    request: HttpRequest,
    parameters: &[&'static str],
) -> Result<T, Problem> {
    let (parts, body) = request.into_parts();
    state.check_operator(&parts)?;
    Params::parse(parts.uri.query(), parameters)?;
    let bytes = whole_body(body).await?;
    let bytes = if bytes.is_empty() { b"{}".as_slice() } else { &bytes };
    serde_json::from_slice(bytes).map_err(|error| {
        let code = if error.is_data() { Code::BadBody } else { Code::InvalidJson };
        Problem::new(code, error.to_string())
    })
}

impl ApiState {
    /// Allows changes of the members to tokens with the scope `admin`. A node without tokens only allows them to
    /// callers on its own host.
    fn check_operator(&self, parts: &Parts) -> Result<(), Problem> {
        let forbidden = |detail: &str| Err(Problem::new(Code::Forbidden, detail));
        if !self.app.tokens.is_empty() {
            // The middleware has checked the scope `admin`.
            return Ok(());
        }
        // Otherwise, any web page in a browser on this host could remove members.
        if parts.headers.contains_key(ORIGIN) {
            return forbidden("browsers cannot change the members; use `reknit` or curl");
        }
        let caller = parts.extensions.get::<ConnectInfo<SocketAddr>>();
        if caller.is_some_and(|ConnectInfo(caller)| caller.ip().to_canonical().is_loopback()) {
            return Ok(());
        }
        forbidden(
            "call this from the node's own host, or set tokens_file and use a token with the scope `admin`",
        )
    }
}

#[cfg(test)]
#[path = "cluster_tests.rs"]
mod tests;
