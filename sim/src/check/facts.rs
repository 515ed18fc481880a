//! Everything that the oracle knows about a run: all versions observed, and for each node the versions it
//! provably had.
//!
//! Names of nodes and keys are mapped to numbers once, so that frequent lookups are array accesses.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::{Dot, DotSet, Key, Stamp, Version, VersionId, WallTime};
use reknit::internals::storage::rows::CHUNKS;

use super::no_invention::{KeyOperation, SubmittedWrites};
use super::rank::VersionRank;
use super::version_text::{ValueText, VersionText};

/// Number of a node, by order of first mention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NodeNo(usize);

/// Number of a key, by order of first mention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyNo(usize);

/// Number of a version, by order of first mention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct VersionNo(usize);

/// A write that a node acknowledged to its client.
#[derive(Clone, Debug)]
pub struct AckedWrite {
    /// Timestamp and dot from the reply.
    pub id: VersionId,
    /// The client's request.
    pub operation: KeyOperation,
}

/// Facts about one version.
#[derive(Debug)]
pub struct VersionFacts {
    /// The key of the version.
    pub key: KeyNo,
    /// The dot of the version.
    pub dot: Dot,
    /// The place of the version in the order of its key.
    pub rank: VersionRank,
    /// The content, once a message, a record or a read has shown it.
    pub content: Option<Version>,
    /// The client's write, once the client got a reply that names the version.
    pub acked: Option<AckedWrite>,
}

/// Facts about one key.
#[derive(Debug)]
pub struct KeyFacts {
    /// The key.
    pub key: Key,
    /// Writes that clients submitted.
    pub submitted: SubmittedWrites,
    /// All versions observed.
    pub versions: Vec<VersionNo>,
    /// The floor of each node, by node number. Nodes after the end of the list have no floor.
    floors: Vec<Floor>,
    /// The floor that each node had before its last resync, by node number. A resync may drop versions from
    /// its node, but the cluster as a whole must keep them as long as the node is part of it.
    cluster_floors: Vec<Floor>,
}

/// The greatest version of a key that was durable on a node or in the cluster. From then on, the node or the cluster must hold this
/// version or one that beats it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Floor {
    /// The greatest version.
    pub top: Option<VersionNo>,
}

/// Facts about one node.
#[derive(Debug, Default)]
pub struct NodeFacts {
    /// The GC cuts on its disk when that was last read.
    pub(crate) collected: DotSet,
    /// The latest timestamp among the versions that the node provably held.
    pub stamp: Stamp,
    /// The dots that the node's last pull request listed as seen, with the ranges of retired origins from earlier ones.
    pub pulled_ranges: DotSet,
    /// Keys whose record on the node's disk was corrupted and has not been read intact since. The node may
    /// claim to hold versions that were lost with the record.
    pub corrupt: BTreeSet<KeyNo>,
    /// Whether the node is resyncing. A resync may remove versions from the node, so its floors become floors of the
    /// cluster.
    pub is_resyncing: bool,
}

/// All facts about a run.
#[derive(Debug, Default)]
pub struct Facts {
    /// Keys of which some node's record was corrupted at any time.
    pub ever_corrupt: BTreeSet<KeyNo>,
    /// The latest time that the wall clock of its node showed during each acknowledged write.
    pub(crate) clock_of_write: BTreeMap<VersionNo, WallTime>,
    /// Whether a removed member has ever returned.
    pub(crate) has_removed_returned: bool,
    /// Whether a removed member has returned since all nodes last had to agree.
    pub(crate) is_return_unsettled: bool,
    /// Dots of versions that some node orphaned. No node has to keep them any more.
    pub orphaned: DotSet,
    /// The nodes whose disks were not read since their last resync, which may have orphaned further versions.
    pub unread_orphans: BTreeSet<NodeNo>,
    /// The latest time that any clock may have shown so far, if that is known.
    pub(crate) fastest_clock: Option<WallTime>,
    /// The GC cuts of disks that were replaced. A resync may have copied the evidence of their deletes, and not the cut.
    pub(crate) lost_cuts: DotSet,
    /// The tombstones whose evidence a resync has copied. One that was replaced while it waited for its removal is in no GC cut.
    evidenced: DotSet,
    node_names: Vec<String>,
    nodes: Vec<NodeFacts>,
    key_numbers: BTreeMap<Key, KeyNo>,
    keys: Vec<KeyFacts>,
    /// The first version observed under each dot.
    dots: BTreeMap<Dot, VersionNo>,
    /// Versions whose dot already belonged to another version. Empty unless DOT was violated.
    impostors: Vec<VersionNo>,
    versions: Vec<VersionFacts>,
}

impl Facts {
    /// Number of the node called `name`; adds unknown nodes.
    pub fn node_number(&mut self, name: &str) -> NodeNo {
        if let Some(number) = self.node_names.iter().position(|known| known == name) {
            return NodeNo(number);
        }
        self.node_names.push(name.to_owned());
        self.nodes.push(NodeFacts::default());
        NodeNo(self.nodes.len() - 1)
    }

    /// Number of a key; adds unknown keys.
    pub fn key_number(&mut self, key: &Key) -> KeyNo {
        if let Some(&number) = self.key_numbers.get(key) {
            return number;
        }
        let number = KeyNo(self.keys.len());
        self.key_numbers.insert(key.clone(), number);
        self.keys.push(KeyFacts {
            key: key.clone(),
            submitted: SubmittedWrites::default(),
            versions: Vec::new(),
            floors: Vec::new(),
            cluster_floors: Vec::new(),
        });
        number
    }

    /// Numbers of all known keys.
    pub fn key_numbers(&self) -> impl Iterator<Item = KeyNo> + use<> {
        (0..self.keys.len()).map(KeyNo)
    }

    /// Name of a node.
    pub fn node_name(&self, node: NodeNo) -> &str {
        &self.node_names[node.0]
    }

    /// Facts about a node.
    pub fn node(&self, node: NodeNo) -> &NodeFacts {
        &self.nodes[node.0]
    }

    /// Facts about a node, to be changed.
    pub fn node_mut(&mut self, node: NodeNo) -> &mut NodeFacts {
        &mut self.nodes[node.0]
    }

    /// Facts about a key.
    pub fn key(&self, key: KeyNo) -> &KeyFacts {
        &self.keys[key.0]
    }

    /// Facts about a key, to be changed.
    pub fn key_mut(&mut self, key: KeyNo) -> &mut KeyFacts {
        &mut self.keys[key.0]
    }

    /// Facts about a version.
    pub fn version(&self, version: VersionNo) -> &VersionFacts {
        &self.versions[version.0]
    }

    /// Facts about a version, to be changed.
    pub fn version_mut(&mut self, version: VersionNo) -> &mut VersionFacts {
        &mut self.versions[version.0]
    }

    /// Place of a version in the order of its key.
    pub fn rank(&self, version: VersionNo) -> &VersionRank {
        &self.versions[version.0].rank
    }

    /// The first version observed under `dot`.
    pub fn by_dot(&self, dot: Dot) -> Option<VersionNo> {
        self.dots.get(&dot).copied()
    }

    /// Finds a known version whose dot was already taken by another one.
    pub fn impostor(&self, key: KeyNo, version: &Version) -> Option<VersionNo> {
        let is_it = |known: &VersionFacts| known.key == key && known.content.as_ref() == Some(version);
        self.impostors.iter().copied().find(|&known| is_it(self.version(known)))
    }

    /// Known versions of one origin with the sequence numbers `first..=last`.
    pub fn in_run(&self, first: Dot, last: Dot) -> impl Iterator<Item = VersionNo> + '_ {
        self.dots.range(first..=last).map(|(_, &version)| version)
    }

    /// Adds a version that is new under its dot, or has another content than the known one.
    pub fn add(&mut self, version: VersionFacts) -> VersionNo {
        let number = VersionNo(self.versions.len());
        let first = *self.dots.entry(version.dot).or_insert(number);
        if first != number {
            self.impostors.push(number);
        }
        self.keys[version.key.0].versions.push(number);
        self.versions.push(version);
        number
    }

    /// The floor of `key` at `node`.
    pub fn floor(&self, node: NodeNo, key: KeyNo) -> Floor {
        self.keys[key.0].floors.get(node.0).copied().unwrap_or_default()
    }

    /// Records that `node` claims to have `version` or a later one on its disk.
    ///
    /// Ignored for keys with a corrupted record: the node that lost the record still lists its versions as
    /// seen, and other nodes take over that list.
    pub fn claim(&mut self, node: NodeNo, version: VersionNo) {
        if !self.ever_corrupt.contains(&self.versions[version.0].key) {
            self.raise(node, version);
        }
    }

    /// Raises the minimum that `node` must hold from now on: `version` is or was on its disk.
    pub fn raise(&mut self, node: NodeNo, version: VersionNo) {
        let facts = &self.versions[version.0];
        let stamp = &mut self.nodes[node.0].stamp;
        *stamp = (*stamp).max(Stamp { millis: facts.rank.stamp.0, counter: facts.rank.stamp.1 });
        let key = &mut self.keys[facts.key.0];
        let floors = if self.nodes[node.0].is_resyncing { &mut key.cluster_floors } else { &mut key.floors };
        floor_mut(floors, node).raise(&self.versions, version);
    }

    /// Records that `node` claims to hold every known version that its pull requests listed as seen.
    pub fn claim_pulled(&mut self, node: NodeNo) {
        let pulled = std::mem::take(&mut self.nodes[node.0].pulled_ranges);
        let claimed = self.dots.iter().filter(|(dot, _)| pulled.contains(**dot));
        let claimed: Vec<VersionNo> = claimed.map(|(_, &version)| version).collect();
        claimed.into_iter().for_each(|version| self.claim(node, version));
        self.nodes[node.0].pulled_ranges = pulled;
    }

    /// Turns the floors of `node` into floors of the cluster, because a resync may remove versions from the node.
    pub fn begin_resync(&mut self, node: NodeNo) {
        self.unread_orphans.insert(node);
        self.claim_pulled(node);
        for key in 0..self.keys.len() {
            let Some(floor) = self.keys[key].floors.get_mut(node.0).map(std::mem::take) else { continue };
            if let Some(version) = floor.top {
                floor_mut(&mut self.keys[key].cluster_floors, node).raise(&self.versions, version);
            }
        }
        self.nodes[node.0] = NodeFacts { is_resyncing: true, ..NodeFacts::default() };
    }

    /// Forgets the cluster's floors. Called after a disk was replaced, when all other disks have just been
    /// read.
    pub fn forget_cluster_floors(&mut self) {
        self.keys.iter_mut().for_each(|key| key.cluster_floors.clear());
    }

    /// Returns `found` if it is a value. Otherwise, returns the greatest of `found` and the versions of the key that
    /// the node has garbage-collected. A collected tombstone counts like one that is still there.
    pub fn with_collected(
        &self,
        key: KeyNo,
        found: Option<VersionNo>,
        collected: &DotSet,
    ) -> Option<VersionNo> {
        if found.is_some_and(|found| !self.rank(found).tombstone) {
            return found;
        }
        let is_collected = |version: &VersionNo| {
            // The only replica of a partition sends no messages, so only a reply may have shown the deadline.
            let dot = self.version(*version).dot;
            self.hides(*version)
                && [collected, &self.lost_cuts, &self.evidenced].iter().any(|gone| gone.contains(dot))
        };
        let gone = self.keys[key.0].versions.iter().copied().filter(is_collected);
        let all: Vec<VersionNo> = found.into_iter().chain(gone).collect();
        self.greatest(&all)
    }

    /// A node has sent these hashes of keys and timestamps of deletes. Only those of known tombstones count.
    pub(crate) fn note_evidence(&mut self, deletes: &[(u64, Stamp)]) {
        for key in &self.keys {
            let Ok(found) = deletes.binary_search_by_key(&evidence_hash(&key.key), |(hash, _)| *hash) else {
                continue;
            };
            let Stamp { millis, counter } = deletes[found].1;
            for version in key.versions.iter().map(|version| &self.versions[version.0]) {
                if version.rank.tombstone && version.rank.stamp == (millis, counter) {
                    self.evidenced.insert(version.dot);
                }
            }
        }
    }

    /// Forgets everything about the disk of `node`, which was replaced.
    pub fn forget(&mut self, node: NodeNo) {
        self.nodes[node.0] = NodeFacts::default();
        for key in &mut self.keys {
            if let Some(floor) = key.floors.get_mut(node.0) {
                *floor = Floor::default();
            }
        }
    }

    /// The floor of `key` for these nodes taken together.
    pub fn floor_of_all(&self, nodes: &[NodeNo], key: KeyNo) -> Floor {
        let mut out = Floor::default();
        for &node in nodes {
            let of_cluster = self.keys[key.0].cluster_floors.get(node.0).copied().unwrap_or_default();
            for version in [self.floor(node, key).top, of_cluster.top].into_iter().flatten() {
                out.raise(&self.versions, version);
            }
        }
        out
    }

    /// The version that beats all others, as far as their order is known.
    pub fn greatest(&self, versions: &[VersionNo]) -> Option<VersionNo> {
        let later = |a: VersionNo, b: VersionNo| if self.rank(a).loses_to(self.rank(b)) { b } else { a };
        versions.iter().copied().reduce(later)
    }

    /// Whether `found` certainly loses against `version`. `None` loses against everything.
    pub fn is_below(&self, found: Option<VersionNo>, version: VersionNo) -> bool {
        found.is_none_or(|found| self.rank(found).loses_to(self.rank(version)))
    }

    /// Whether a read of this version may find no value: it is a tombstone, or may have expired.
    pub fn hides(&self, version: VersionNo) -> bool {
        let known = self.version(version);
        let may_have_passed = |deadline| self.fastest_clock.is_none_or(|fastest| deadline <= fastest);
        known.rank.tombstone
            || match &known.content {
                Some(content) => content.expires_at.is_some_and(may_have_passed),
                None => known.acked.as_ref().is_some_and(|acked| acked.operation.can_hide()),
            }
    }

    /// A version for a report.
    pub fn show(&self, version: VersionNo) -> String {
        let known = self.version(version);
        match (&known.content, &known.acked) {
            (Some(content), _) => VersionText(content).to_string(),
            (None, Some(AckedWrite { id, operation: KeyOperation::Put { value, .. } })) => {
                format!("{} @{} {}", ValueText(value), id.stamp, id.dot)
            }
            (None, _) => format!("tombstone @{}.{} {}", known.rank.stamp.0, known.rank.stamp.1, known.dot),
        }
    }

    /// A version for a report, or `nothing`.
    pub fn show_found(&self, found: Option<VersionNo>) -> String {
        found.map_or_else(|| "nothing".to_owned(), |found| self.show(found))
    }
}

/// The floor of one node in a list that may end before it.
fn floor_mut(floors: &mut Vec<Floor>, node: NodeNo) -> &mut Floor {
    if floors.len() <= node.0 {
        floors.resize(node.0 + 1, Floor::default());
    }
    &mut floors[node.0]
}

impl Floor {
    fn raise(&mut self, versions: &[VersionFacts], version: VersionNo) {
        let rank = &versions[version.0].rank;
        if self.top.is_none_or(|top| versions[top.0].rank.loses_to(rank)) {
            self.top = Some(version);
        }
    }
}

/// The hash by which messages with evidence name a key.
pub(crate) fn evidence_hash(key: &Key) -> u64 {
    let hash = |key: &Key| xxhash_rust::xxh3::xxh3_64(key.as_bytes()).rotate_right(CHUNKS.trailing_zeros());
    let Some(owner) = key.owner() else { return hash(key) };
    // The rows of a collection are the last in the group of their owner.
    (hash(&owner) | u64::MAX >> CHUNKS.trailing_zeros()) >> 32 << 32 | u64::from(hash(key) as u32).max(1)
}
