//! Placement: the nodes that hold the keys below a prefix.
//!
//! A rule divides the keys below its prefix into partitions. The owners of a partition are the members that should hold
//! it. Each node computes them from the rules and the member table, so there is no leader and no stored layout.
//!
//! Owners follow from rendezvous hashing. If a node joins or leaves, only its own share moves.
//!
//! These limits would come first at 1,000 nodes and 100 TB. They follow from the design, and were not
//! measured.
//! - Every node probes and forwards to every other one, over at most 256 peer connections.
//! - New members join the quorum one at a time, so a cluster that starts at once would need ten minutes.
//! - With 1,024 partitions of three replicas, some nodes would hold none, and others three times their share.
//! - A partition would have 100 GB, so one move would take 17 minutes at 100 MB/s.
//! - The member table travels in one message of 1.25 MiB. A record takes up to 1 KiB with labels and replica
//!   states, and every change of a replica is gossiped to all nodes.
//! - One page of a listing would cost hundreds of requests, and wait for the slowest node.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;
use xxhash_rust::xxh3::{Xxh3Default, xxh3_64};

use super::key::{self, Key};
use super::member::NodeId;
use super::member_placement::{Labels, PLACED_AS};

/// Maximum number of partitions in all rules together. The state of each of them is part of the member records.
pub const PARTITIONS_MAX: usize = 1024;
/// Maximum capacity of a node, relative to the others.
pub const CAPACITY_MAX: u8 = 64;
/// Maximum number of bytes of all labels of a node, with one byte between name and value, and one after each label.
pub const LABEL_BYTES_MAX: usize = 256;
/// The label that names the zone of a node. Replicas are spread over the zones.
pub(crate) const ZONE: &str = "zone";
/// Marks a rule with tags in its stored number of partitions. Earlier releases refuse such a number.
const TAGS_BIT: u16 = 1 << 15;

/// Identifies a partition. Nodes with different rules have different ids, and exchange no data of these partitions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Default, Serialize, Deserialize)]
pub struct PartitionId(pub u64);

impl PartitionId {
    /// The keys that no rule covers. Every member holds them.
    pub const UNPLACED: PartitionId = PartitionId(0);
}

impl fmt::Display for PartitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

/// Places the keys below a prefix.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlacementRule {
    /// The prefix. Of several rules, the one with the longest prefix applies to a key.
    pub prefix: Vec<u8>,
    /// The number of partitions, a power of two.
    pub partitions: u16,
    /// The number of owners of each partition; `None` for all nodes that qualify.
    pub replicas: Option<u8>,
    /// The label and the value that a node needs to qualify.
    pub on: Option<(String, String)>,
}

impl PlacementRule {
    /// Whether a node with these labels qualifies.
    pub(crate) fn admits(&self, labels: &Labels) -> bool {
        self.on.as_ref().is_none_or(|(name, value)| labels.get(name) == Some(value))
    }

    /// The words that follow "node" in a message, such as " with site=berlin". Empty if all nodes qualify.
    pub(crate) fn label_text(&self) -> String {
        self.on.as_ref().map(|(name, value)| format!(" with {name}={value}")).unwrap_or_default()
    }
}

/// The reason why placement rules or labels are invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlacementError {
    /// Two rules have the same prefix.
    #[error("the prefix `{0}` has two rules")]
    Twice(String),
    /// A prefix is longer than any key.
    #[error("a prefix has {0} bytes; the limit of a key is {limit}", limit = Key::BYTES_MAX)]
    TooLong(usize),
    /// The number of partitions is not a power of two.
    #[error("{0} partitions: use a power of two, such as 64")]
    NoPowerOfTwo(u16),
    /// There are too many partitions.
    #[error("{0} partitions in all rules; the limit is {PARTITIONS_MAX}")]
    TooMany(usize),
    /// A partition would have no owner.
    #[error("`replicas` must be at least 1")]
    NoReplica,
    /// The data on the disk belongs to a rule that is missing.
    #[error("the rule for the prefix `{0}` is missing: rules can be added, but not removed")]
    Missing(String),
    /// The data on the disk belongs to more partitions.
    #[error("the rule for the prefix `{prefix}` must have at least {before} partitions, as before")]
    Fewer {
        /// The prefix.
        prefix: String,
        /// The number of partitions before.
        before: u16,
    },
    /// A name or value is not plain text.
    #[error("label `{0}`: use 1 or more letters, digits, `.`, `_` or `-` for the name and the value")]
    Label(String),
    /// The labels are too long.
    #[error("the labels have {0} bytes; the limit is {LABEL_BYTES_MAX}")]
    Labels(usize),
    /// Stored keys would have to move between partitions.
    #[error(
        "`tags` cannot change for the prefix `{0}`, whose keys are divided already: export them, and import them into a new cluster"
    )]
    Tags(String),
}

/// The placement rules of a cluster, and their partitions.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Placement {
    /// In order of their prefixes.
    rules: Vec<PlacementRule>,
    /// The prefixes of the rules that hash only the `{tag}` of a key. Each has several partitions.
    tagged: BTreeSet<Vec<u8>>,
    /// For each rule, the place of its first partition in `ids`.
    first: Vec<usize>,
    /// The partitions of all rules, in order.
    ids: Vec<PartitionId>,
    /// The place of each partition in `ids`.
    numbers: BTreeMap<PartitionId, usize>,
}

/// A member that can become an owner.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Candidate {
    /// The member.
    pub id: NodeId,
    /// Its labels.
    pub labels: Labels,
    /// Its share of the data, relative to the others.
    pub capacity: u8,
}

/// Checks the labels of a node.
///
/// # Errors
/// They are not plain text, or longer than [`LABEL_BYTES_MAX`].
pub fn check_labels(labels: &Labels) -> Result<(), PlacementError> {
    let is_plain = |text: &str| {
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
    };
    if let Some((name, value)) = labels.iter().find(|(name, value)| !is_plain(name) || !is_plain(value)) {
        return Err(PlacementError::Label(format!("{name}={value}")));
    }
    let bytes = labels.iter().map(|(name, value)| name.len() + value.len() + 2).sum();
    if bytes > LABEL_BYTES_MAX { Err(PlacementError::Labels(bytes)) } else { Ok(()) }
}

impl Placement {
    /// The placement with these rules, in any order.
    ///
    /// # Errors
    /// A rule is invalid, or there are too many partitions.
    pub fn new(rules: impl IntoIterator<Item = PlacementRule>) -> Result<Placement, PlacementError> {
        Placement::with_tags(rules.into_iter().map(|rule| (rule, false)).collect())
    }

    /// Like [`Placement::new`]. Each rule comes with whether it keeps the keys of one `{tag}` together.
    ///
    /// # Errors
    /// Those of [`Placement::new`].
    pub fn with_tags(rules: Vec<(PlacementRule, bool)>) -> Result<Placement, PlacementError> {
        let tagged = rules.iter().filter(|(rule, has_tags)| *has_tags && rule.partitions > 1);
        let tagged: BTreeSet<_> = tagged.map(|(rule, _)| rule.prefix.clone()).collect();
        let mut rules: Vec<PlacementRule> = rules.into_iter().map(|(rule, _)| rule).collect();
        rules.sort_by(|one, other| one.prefix.cmp(&other.prefix));
        if let Some(twice) = rules.windows(2).find(|pair| pair[0].prefix == pair[1].prefix) {
            return Err(PlacementError::Twice(key::encode(&twice[0].prefix)));
        }
        for rule in &rules {
            if rule.prefix.len() > Key::BYTES_MAX {
                return Err(PlacementError::TooLong(rule.prefix.len()));
            }
            if !rule.partitions.is_power_of_two() {
                return Err(PlacementError::NoPowerOfTwo(rule.partitions));
            }
            if rule.replicas == Some(0) {
                return Err(PlacementError::NoReplica);
            }
        }
        let count = rules.iter().map(|rule| usize::from(rule.partitions)).sum();
        if count > PARTITIONS_MAX {
            return Err(PlacementError::TooMany(count));
        }
        let (mut first, mut ids) = (Vec::new(), Vec::new());
        for rule in &rules {
            first.push(ids.len());
            // A partition does not contain the keys of longer prefixes.
            let is_inner = |other: &&PlacementRule| *other != rule && other.prefix.starts_with(&rule.prefix);
            let inner: Vec<&[u8]> =
                rules.iter().filter(is_inner).map(|other| other.prefix.as_slice()).collect();
            ids.extend(
                (0..rule.partitions).map(|number| id(rule, tagged.contains(&rule.prefix), number, &inner)),
            );
        }
        let numbers = ids.iter().copied().zip(0..).collect();
        Ok(Placement { rules, tagged, first, ids, numbers })
    }

    /// These rules, and then all that they refine.
    pub(crate) fn coarser(&self) -> impl Iterator<Item = Placement> {
        let forms = |rule: &PlacementRule| {
            let counts = (0..=rule.partitions.ilog2()).rev().map(|power| 1 << power);
            let has_tags = self.tagged.contains(&rule.prefix);
            let kept =
                counts.map(|partitions| Some((PlacementRule { partitions, ..rule.clone() }, has_tags)));
            Vec::from_iter(kept.chain([None]))
        };
        let choices = itertools::Itertools::multi_cartesian_product(self.rules.iter().map(forms));
        choices.filter_map(|rules| Placement::with_tags(rules.into_iter().flatten().collect()).ok())
    }

    /// Whether every member holds every key.
    pub fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// The rules in the order of their prefixes.
    pub fn rules(&self) -> &[PlacementRule] {
        &self.rules
    }

    /// Whether a rule keeps the keys of one `{tag}` together.
    pub fn has_tags(&self, rule: &PlacementRule) -> bool {
        self.tagged.contains(&rule.prefix)
    }

    /// All partitions in order. The place of a partition is its number.
    pub fn partitions(&self) -> &[PartitionId] {
        &self.ids
    }

    /// The number of a partition; `None` if the rules do not define it.
    pub fn number(&self, partition: PartitionId) -> Option<usize> {
        self.numbers.get(&partition).copied()
    }

    /// The number of the partition to which a key belongs; `None` if every member holds it.
    pub fn number_of_key(&self, key: &[u8]) -> Option<usize> {
        let key = if self.is_empty() { key } else { super::collection::owner_of(key) };
        let place = self.rule_above(key)?;
        let key = if self.has_tags(&self.rules[place]) { tag_of(key).unwrap_or(key) } else { key };
        // The number of partitions is a power of two, so this is the remainder.
        let within = xxh3_64(key) & (u64::from(self.rules[place].partitions) - 1);
        Some(self.first[place] + within as usize)
    }

    /// The partition to which a key belongs.
    pub fn partition_of(&self, key: &[u8]) -> PartitionId {
        self.number_of_key(key).map_or(PartitionId::UNPLACED, |number| self.ids[number])
    }

    /// Whether a partition can contain keys whose hash ends with these bits.
    pub(crate) fn has_hashes(&self, partition: PartitionId, last_bits: u16) -> bool {
        self.number(partition).is_some_and(|number| {
            let place = self.place_of_rule(number);
            self.has_tags(&self.rules[place])
                || usize::from(last_bits & (self.rules[place].partitions - 1)) == number - self.first[place]
        })
    }

    /// The rule that defines the partition with this number.
    pub fn rule_of(&self, number: usize) -> &PlacementRule {
        &self.rules[self.place_of_rule(number)]
    }

    fn place_of_rule(&self, number: usize) -> usize {
        self.first.partition_point(|first| *first <= number) - 1
    }

    /// The partitions that can contain keys with a prefix, and whether some of these keys belong to no rule.
    pub fn below(&self, prefix: &[u8]) -> (Vec<PartitionId>, bool) {
        let covers = |rule: &PlacementRule| prefix.starts_with(&rule.prefix);
        let longest = self.rules.iter().filter(|rule| covers(rule)).map(|rule| rule.prefix.len()).max();
        let applies = |rule: &PlacementRule| {
            rule.prefix.starts_with(prefix) || Some(rule.prefix.len()) == longest && covers(rule)
        };
        let numbers = (0..self.ids.len()).filter(|number| applies(self.rule_of(*number)));
        (numbers.map(|number| self.ids[number]).collect(), longest.is_none())
    }

    /// Digest of all partitions.
    pub fn digest(&self) -> u64 {
        let mut hasher = Xxh3Default::new();
        self.ids.iter().for_each(|id| hasher.update(&id.0.to_be_bytes()));
        hasher.digest()
    }

    /// Checks that each partition is a part of one partition of `old`, or of the keys that `old` does not place.
    ///
    /// # Errors
    /// A rule of `old` is missing, or a rule has fewer partitions than before, or hashes another part of the keys.
    pub fn check_refines(&self, old: &Placement) -> Result<(), PlacementError> {
        for before in &old.rules {
            if !self.rules.iter().any(|rule| rule.prefix == before.prefix) {
                return Err(PlacementError::Missing(key::encode(&before.prefix)));
            }
        }
        for rule in &self.rules {
            let Some(above) = old.rule_above(&rule.prefix).map(|place| &old.rules[place]) else { continue };
            let before = above.partitions;
            if rule.partitions < before {
                return Err(PlacementError::Fewer { prefix: key::encode(&rule.prefix), before });
            }
            if before > 1 && old.has_tags(above) != self.has_tags(rule) {
                return Err(PlacementError::Tags(key::encode(&rule.prefix)));
            }
        }
        Ok(())
    }

    /// The partitions whose keys belonged to `partition` of the rules `old`. [`Placement::check_refines`] must hold.
    pub fn parts_of(&self, old: &Placement, partition: PartitionId) -> Vec<PartitionId> {
        let belonged = |number: usize| {
            let place = self.place_of_rule(number);
            old.rule_above(&self.rules[place].prefix).map_or(PartitionId::UNPLACED, |above| {
                // The numbers of partitions are powers of two, so this is the remainder of a key's hash.
                let within = (number - self.first[place]) & (usize::from(old.rules[above].partitions) - 1);
                old.ids[old.first[above] + within]
            })
        };
        let numbers = (0..self.ids.len()).filter(|number| belonged(*number) == partition);
        numbers.map(|number| self.ids[number]).collect()
    }

    /// The rule with the longest prefix that begins this one.
    fn rule_above(&self, prefix: &[u8]) -> Option<usize> {
        let above = self.rules.iter().enumerate().filter(|(_, rule)| prefix.starts_with(&rule.prefix));
        above.max_by_key(|(_, rule)| rule.prefix.len()).map(|(place, _)| place)
    }

    /// The prefixes with their numbers of partitions, as bytes: for each rule a length, the prefix and the number.
    pub fn encode(&self) -> Vec<u8> {
        let rule = |rule: &PlacementRule| {
            let len = u16::try_from(rule.prefix.len()).expect("prefixes are no longer than keys");
            [&len.to_be_bytes()[..], &rule.prefix, &division(rule, self.has_tags(rule))].concat()
        };
        self.rules.iter().flat_map(rule).collect()
    }

    /// Reads what [`Placement::encode`] wrote; `None` for anything else. The rules have all nodes as owners.
    pub fn decode(mut bytes: &[u8]) -> Option<Placement> {
        let mut rules = Vec::new();
        while !bytes.is_empty() {
            let (len, rest) = bytes.split_first_chunk::<2>()?;
            let (prefix, rest) = rest.split_at_checked(usize::from(u16::from_be_bytes(*len)))?;
            let (partitions, rest) = rest.split_first_chunk::<2>()?;
            let stored = u16::from_be_bytes(*partitions);
            let (partitions, has_tags) = (stored & !TAGS_BIT, stored & TAGS_BIT != 0);
            rules.push((
                PlacementRule { prefix: prefix.to_vec(), partitions, replicas: None, on: None },
                has_tags,
            ));
            bytes = rest;
        }
        Placement::with_tags(rules).ok()
    }

    /// The owners of the partition with this number, best score first. Only integers decide, so all nodes with the same
    /// members compute the same owners.
    pub fn owners(&self, number: usize, candidates: &[Candidate]) -> Vec<NodeId> {
        let rule = self.rule_of(number);
        let qualifies = |candidate: &&Candidate| candidate.capacity > 0 && rule.admits(&candidate.labels);
        let score = |candidate: &Candidate| {
            let name = candidate.labels.get(PLACED_AS).map_or(candidate.id.as_str(), String::as_str);
            let hash = |part| hash_of(&[name.as_bytes(), &self.ids[number].0.to_be_bytes(), &[part]]);
            (0..candidate.capacity).map(hash).max()
        };
        let mut left: Vec<_> =
            candidates.iter().filter(qualifies).map(|candidate| (score(candidate), candidate)).collect();
        left.sort_by(|(one, a), (other, b)| other.cmp(one).then_with(|| a.id.cmp(&b.id)));
        let wanted = rule.replicas.map_or(left.len(), |replicas| left.len().min(replicas.into()));
        let mut owners: Vec<NodeId> = Vec::new();
        // A zone gets its second replica when every zone has one.
        let mut by_zone: BTreeMap<&str, usize> = BTreeMap::new();
        while owners.len() < wanted {
            let zone = |place: usize| left[place].1.labels.get(ZONE).map(String::as_str);
            let used = |place: usize| zone(place).and_then(|zone| by_zone.get(zone)).copied().unwrap_or(0);
            let best = (0..left.len()).min_by_key(|place| (used(*place), *place)).expect("some are left");
            if let Some(zone) = left[best].1.labels.get(ZONE) {
                *by_zone.entry(zone).or_default() += 1;
            }
            owners.push(left.remove(best).1.id.clone());
        }
        owners
    }
}

/// Hashes everything that decides which keys belong to the partition. `inner` are the longer prefixes of other rules.
fn id(rule: &PlacementRule, has_tags: bool, number: u16, inner: &[&[u8]]) -> PartitionId {
    let (partitions, number) = (division(rule, has_tags), number.to_be_bytes());
    let own: [&[u8]; 3] = [&rule.prefix, &partitions, &number];
    PartitionId(hash_of(&[&own, inner].concat()).max(1))
}

/// The way in which a rule divides its keys, as bytes.
fn division(rule: &PlacementRule, has_tags: bool) -> [u8; 2] {
    (rule.partitions | if has_tags { TAGS_BIT } else { 0 }).to_be_bytes()
}

/// As in Redis Cluster: the bytes between the first `{` and the next `}`, if there are any.
fn tag_of(key: &[u8]) -> Option<&[u8]> {
    let rest = &key[memchr::memchr(b'{', key)? + 1..];
    Some(&rest[..memchr::memchr(b'}', rest)?]).filter(|tag| !tag.is_empty())
}

fn hash_of(parts: &[&[u8]]) -> u64 {
    let mut bytes = SmallVec::<u8, 128>::new();
    for part in parts {
        bytes.extend_from_slice_copy(&(part.len() as u64).to_be_bytes());
        bytes.extend_from_slice_copy(part);
    }
    xxh3_64(&bytes)
}

#[cfg(test)]
#[path = "placement_tests.rs"]
mod tests;
