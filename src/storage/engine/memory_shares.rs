//! Divides the setting `memory`. The rest is for the program, connections, requests and the allocator.

/// The memory of a node in bytes.
#[derive(Clone, Copy, Debug)]
pub struct MemoryShares(pub usize);

impl MemoryShares {
    pub const DEFAULT: MemoryShares = MemoryShares(512 << 20);
    /// About this much does not depend on the setting.
    const FIXED: usize = 64 << 20;

    fn share(self, divisor: usize) -> usize {
        self.0.saturating_sub(MemoryShares::FIXED).max(MemoryShares::FIXED / 2) / divisor
    }

    /// The pages that redb caches. A compaction has a second such cache.
    pub fn pages(self) -> usize {
        self.share(7)
    }

    /// The row cache, and also the filter of all keys.
    pub fn rows(self) -> usize {
        self.share(14).min(32 << 20)
    }

    /// A layer. Up to three are in memory, with their indexes.
    pub fn layer(self) -> usize {
        self.share(14).min(128 << 20)
    }
}
