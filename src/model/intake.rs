//! The writes for which a node has room.

/// The answer of a node's disk to all who ask: clients, peers, hubs, Sentinel and health checks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Intake {
    #[default]
    Everything,
    /// Only writes that free space. The node's own data has reached the reserve of its disk.
    Shrinking,
    /// No writes. Something has taken the reserve.
    Nothing,
}
