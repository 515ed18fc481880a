//! The rules for opening connections. TCP follows them, and so do the simulator's links between sites.

use std::time::Duration;

use crate::{Address, NodeId};

/// Maximum time for TCP's own handshake. The look-up of a name comes before, and has its own limit.
pub const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The first wait after a failed attempt.
pub const BACKOFF_MIN: Duration = Duration::from_millis(250);
/// The longest wait after an attempt without an answer. A node that starts with a new disk hears of its cluster that soon.
const SILENCE_BACKOFF_MAX: Duration = Duration::from_secs(1);
/// The wait after a refusal.
pub const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// Two connections between the same nodes count as simultaneous if they start within this time: three of the longest round trips.
pub const DUPLICATE_WINDOW: Duration = Duration::from_secs(15);

/// Maximum time for TLS and the authentication. They take three round trips, and a slow link may repeat some.
/// A proxy answers TCP's handshake itself, as on many satellite links. So three of the longest round trips always fit.
pub fn authentication_max(round_trip: Duration) -> Duration {
    (CONNECT_MAX + round_trip * 8).max(CONNECT_MAX * 3)
}

/// The wait that follows this one.
pub fn next_backoff(backoff: Duration) -> Duration {
    (backoff * 2).clamp(BACKOFF_MIN, SILENCE_BACKOFF_MAX)
}

/// Whether a connection of this age stays when a second one to the same process opens. `by_lower` says of both whether the
/// node with the lower id has dialled. The two ends may see them in different orders, and must keep the same one.
pub fn older_stays(age: Duration, by_lower: [bool; 2]) -> bool {
    age < DUPLICATE_WINDOW && by_lower == [true, false]
}

/// `ID@HOST:PORT`: this node, even if others have the same address.
#[inline]
pub fn with_name(id: &NodeId, address: &Address) -> Address {
    Address::new(&[id.as_str(), address.as_str()].join("@")).unwrap_or_else(|_| address.clone())
}

/// The two parts of `ID@HOST:PORT`.
#[inline]
pub fn named_address(address: &Address) -> Option<(NodeId, Address)> {
    let (id, address) = address.as_str().split_once('@')?;
    Some((NodeId::new(id).ok()?, Address::new(address).ok()?))
}

/// Whether an address may lead anywhere.
#[inline]
pub fn can_be_dialled(address: &Address) -> bool {
    !address.as_str().contains(".invalid:")
}
