//! `GET /peer/proof`: shows a client without TLS that an address belongs to a member, before it sends its token there.
//!
//! 1. The client sends `?challenge=` to the address. The node there answers with a MAC of the challenge, its name, and the
//!    address at which it has accepted the connection. Only members have the key.
//! 2. The client sends `?challenge=&member=&address=&proof=` to a node that it trusts, which answers 204 or 403.
//!
//! A stranger that passes the challenge on to the real member gets a proof for that member's address, and not for its own.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::{Request as HttpRequest, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};

use super::params::{self, Params};
use super::problem::{Code, Problem};
use super::state::ApiState;
use crate::http::server::LocalAddress;

pub(crate) const PROOF_PATH: &str = "/peer/proof";

/// Makes a proof, or checks the one in the request.
pub async fn proof(State(state): State<Arc<ApiState>>, request: HttpRequest) -> Result<Response, Problem> {
    let params = Params::parse(request.uri().query(), &["challenge", "member", "address", "proof"])?;
    let required = |name: &'static str| -> Result<&str, Problem> {
        params.text(name)?.ok_or_else(|| params::bad(format!("the parameter {name} is missing")))
    };
    let challenge = required("challenge")?;
    let key = state.app.info.cluster.get().key;
    if ["member", "address", "proof"].iter().all(|name| params.bytes(name).is_none()) {
        let unknown = || Problem::new(Code::Forbidden, "the address of this connection is unknown");
        let LocalAddress(address) = request.extensions().get().ok_or_else(unknown)?;
        return Ok(mac(&key, challenge, state.app.info.id.as_str(), *address).to_string().into_response());
    }
    let member = required("member")?;
    let address = required("address")?.parse().map_err(|_| params::bad("address must be IP:PORT".into()))?;
    // Hashes are compared in constant time.
    if blake3::Hash::from_hex(required("proof")?).ok() != Some(mac(&key, challenge, member, address)) {
        return Err(Problem::new(Code::Forbidden, format!("this is no proof of {member} at {address}")));
    }
    Ok(StatusCode::NO_CONTENT.into_response())
}

fn mac(cluster_key: &[u8; 32], challenge: &str, member: &str, address: SocketAddr) -> blake3::Hash {
    let key = blake3::derive_key("reknit 2027-01 proof of membership", cluster_key);
    let facts = (challenge, member, address.ip().to_canonical(), address.port());
    blake3::keyed_hash(&key, &serde_json::to_vec(&facts).expect("texts and numbers serialize"))
}
