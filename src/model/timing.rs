//! Intervals and timeouts of a node.

use std::time::Duration;

/// The intervals and timeouts of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timing {
    /// Time between two probes. Each probe goes to one member.
    pub probe_interval: Duration,
    /// Time that a suspect has to answer.
    pub suspect_timeout: Duration,
    /// Minimum time between two exchanges of the whole member table.
    pub gossip_interval_min: Duration,
    /// Maximum time between two exchanges of the whole member table.
    pub gossip_interval_max: Duration,
    /// Time between two sync sessions, each with a random peer.
    pub sync_interval: Duration,
    /// Time between two checks for peers that have more data but send no stream.
    pub catchup_interval: Duration,
    /// First wait after a failed stream or join. It doubles up to `retry_max`.
    pub retry_min: Duration,
    /// Maximum wait after a failed stream or join.
    pub retry_max: Duration,
    /// Silence after which a stream or a join counts as failed.
    pub silence_max: Duration,
    /// Maximum time before a member asks for the votes on a timestamp collision, or asks again.
    pub vote_max: Duration,
    /// Time after which the others forget a member that is down, if they see a majority alive. `None` means never.
    pub forget_after: Option<Duration>,
    /// Time that a tombstone is kept after every member has seen it.
    pub tombstone_grace: Duration,
    /// Pause of a sync session after a message with entries.
    pub throttle_delay: Duration,
    /// Whether a first copy makes this pause after each step, and not only if its source is busy or far.
    pub throttles_every_copy: bool,
    /// Pause before a sync session answers a request for rows.
    pub fetch_delay: Duration,
    /// Time between two chunks that the scrub checks. `None` disables the scrub.
    pub scrub_interval: Option<Duration>,
}

impl Timing {
    /// Silence after which a sync session counts as failed. It includes the pauses that the peer makes.
    pub fn session_silence_max(&self) -> Duration {
        self.silence_max + self.throttle_delay + self.fetch_delay + Duration::from_secs(1)
    }
}

impl Default for Timing {
    fn default() -> Timing {
        Timing {
            probe_interval: Duration::from_millis(500),
            suspect_timeout: Duration::from_millis(2500),
            gossip_interval_min: Duration::from_secs(60),
            gossip_interval_max: Duration::from_secs(120),
            sync_interval: Duration::from_secs(300),
            catchup_interval: Duration::from_secs(120),
            retry_min: Duration::from_millis(250),
            retry_max: Duration::from_secs(30),
            silence_max: Duration::from_secs(2),
            vote_max: Duration::from_secs(5),
            forget_after: None,
            tombstone_grace: Duration::from_secs(3600),
            throttle_delay: Duration::from_millis(100),
            throttles_every_copy: false,
            fetch_delay: Duration::from_millis(50),
            scrub_interval: Some(Duration::from_secs(1)),
        }
    }
}
