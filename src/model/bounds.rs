//! Maximum sizes of the state and of the messages of a node.

/// Maximum sizes of the state and of the messages of a node. Random runs of the simulator use small maximums, so that
/// even a short run reaches every limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Bounds {
    /// Ranges of sequence numbers that streams may add to `seen` per origin. A version that would exceed this is
    /// stored, but not marked as seen until its stream has ended. Pushes may add some more.
    pub ranges_per_origin: usize,
    /// Checkpoints of the change log.
    pub checkpoints: usize,
    /// Minimum number of changes between two checkpoints.
    pub checkpoint_interval: u64,
    /// Log entries that one step of a stream reads. One step of a removal writes a 32nd as many tombstones.
    pub step_entries: usize,
    /// Origins in `seen`. If there are more, the older half is retired.
    pub origins: usize,
    /// Retired origins whose sequence numbers stay on disk.
    pub retired_origins: usize,
    /// Bytes of all entries in one message. A larger entry is sent in a message of its own.
    pub message_bytes: usize,
    /// Other members in the member table.
    pub members: usize,
    /// Whether garbage collection keeps any evidence. Without it, a disk looks like one from below cluster level 3.
    pub keeps_evidence: bool,
}

impl Bounds {
    /// The number of elements whose tombstones a removal writes at a time.
    pub(crate) fn removed_elements(&self) -> usize {
        (self.step_entries / 32).max(1)
    }
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds {
            ranges_per_origin: 32,
            checkpoints: 32,
            checkpoint_interval: 4096,
            step_entries: 8192,
            origins: 128,
            retired_origins: 1024,
            message_bytes: 1 << 20,
            members: 1024,
            keeps_evidence: true,
        }
    }
}
