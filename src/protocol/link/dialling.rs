//! The rules for opening connections. TCP follows them, and so do the simulator's links between sites.

use std::time::Duration;

/// Maximum time for the name lookup and TCP's own handshake.
pub const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The first wait after a failed attempt.
pub const BACKOFF_MIN: Duration = Duration::from_millis(250);
/// The longest wait after a failed attempt, and the wait after a refusal.
pub const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// Two connections between the same nodes count as simultaneous if they start within this time: three of the longest round trips.
pub const DUPLICATE_WINDOW: Duration = Duration::from_secs(15);

/// Maximum time for TLS and the authentication. They take three round trips, and a slow link may repeat some.
pub fn authentication_max(round_trip: Duration) -> Duration {
    CONNECT_MAX + round_trip * 8
}

/// The wait that follows this one.
pub fn next_backoff(backoff: Duration) -> Duration {
    (backoff * 2).clamp(BACKOFF_MIN, BACKOFF_MAX)
}

/// Whether a connection of this age stays when a second one to the same process opens. `by_lower` says of both whether the
/// node with the lower id has dialled. The two ends may see them in different orders, and must keep the same one.
pub fn older_stays(age: Duration, by_lower: [bool; 2]) -> bool {
    age < DUPLICATE_WINDOW && by_lower == [true, false]
}
