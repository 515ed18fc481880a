//! Tokens that reach a node from another host without TLS. Everybody on their way can read them (RFC 6750, 5.3).

use std::net::IpAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::model::Instant;

/// The answer to such a client.
pub(crate) const PLAIN_REFUSAL: &str = "this node takes no token from another host without TLS: give it certificates, or set \
    `insecure_tokens: true` if a proxy or the network encrypts the connection";
/// Time for which a refused token is a problem, and the least time between two warnings.
const MEMORY: Duration = Duration::from_secs(60);

/// Whether a node takes such tokens, and the last valid one that it has refused.
#[derive(Debug, Default)]
pub(crate) struct PlainTokens {
    is_allowed: AtomicBool,
    last: Mutex<Option<RefusedToken>>,
}

#[derive(Debug)]
struct RefusedToken {
    problem: String,
    at: Instant,
    warned: Instant,
}

impl PlainTokens {
    /// Follows the setting `insecure_tokens`.
    pub fn allow(&self, is_allowed: bool) {
        self.is_allowed.store(is_allowed, Ordering::Relaxed);
    }

    /// Whether a client at this address is refused without TLS.
    pub fn refuses(&self, client: IpAddr) -> bool {
        !client.to_canonical().is_loopback() && !self.is_allowed.load(Ordering::Relaxed)
    }

    /// Reports the refusal of a valid token. Unknown ones are left out, so that strangers cannot change the verdict.
    pub fn report(&self, name: &str, client: IpAddr, now: Instant) {
        let problem = format!(
            "the token {name} came from {client} without TLS, and was refused; give the node certificates and replace the \
             token, or set `insecure_tokens: true` if a proxy or the network encrypts the connection"
        );
        let mut last = self.last.lock().expect("nothing panics while holding it");
        let warned = last.as_ref().map(|last| last.warned).filter(|warned| now.since(*warned) < MEMORY);
        if warned.is_none() {
            tracing::warn!(event = "plain-token-refused", "{problem}");
        }
        *last = Some(RefusedToken { problem, at: now, warned: warned.unwrap_or(now) });
    }

    /// Describes a recent refusal.
    pub fn problem(&self, now: Instant) -> Option<String> {
        let last = self.last.lock().expect("nothing panics while holding it");
        last.as_ref().filter(|last| now.since(last.at) < MEMORY).map(|last| last.problem.clone())
    }
}
