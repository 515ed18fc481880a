//! The names of the tables.

/// The tables of a node's disk. The numbers are part of the disk format.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Table {
    /// Key → record.
    Records,
    /// Dot → place in the change log, for each stored version.
    Dots,
    /// Origin → ranges of sequence numbers that this node has seen.
    Seen,
    /// Node id → member.
    Members,
    /// Name → value, for single values such as the identity of the node.
    Meta,
    /// Dot → key, for each version that may be garbage-collected one day: tombstones, versions with a
    /// deadline, and possible checkpoints of histories.
    GcCandidates,
    /// Origin → ranges of sequence numbers in all GC cuts of this node.
    Collected,
    /// Group of keys → GC watermark, and hash of a key → GC evidence.
    GcWatermarks,
    /// Dot → orphaned version.
    Orphans,
    /// First key of a chunk → range digest. The first chunk begins at the empty key.
    Chunks,
    /// Key → the bytes of a corrupt record.
    Quarantine,
    /// Key and dot → version, for keys with several versions. The rows that begin with `/` are the index of collections.
    Versions,
    /// Key and hash → a value, stored once for all versions of the key that have it.
    Bodies,
    /// Place in the change log → dot and key of a stored version, in the order in which versions were written to this
    /// disk.
    Log,
    /// Place in the change log → a set of seen dots that contains every version up to that place.
    Checkpoints,
    /// Node id → how far this node has read the log of that peer, and its keys.
    Positions,
    /// Partition, table and key → the rows of all partitions. The tables above contain the keys that every member holds.
    Partitions,
}

impl Table {
    /// Every table.
    pub const ALL: [Table; 17] = [
        Table::Records,
        Table::Dots,
        Table::Seen,
        Table::Members,
        Table::Meta,
        Table::GcCandidates,
        Table::Collected,
        Table::GcWatermarks,
        Table::Orphans,
        Table::Chunks,
        Table::Quarantine,
        Table::Versions,
        Table::Bodies,
        Table::Log,
        Table::Checkpoints,
        Table::Positions,
        Table::Partitions,
    ];
}
