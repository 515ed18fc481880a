//! The part of a member record that concerns placement: the replicas of the member, and what decides about its share.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::time::WallTime;

/// Labels of a node by name, such as `site: berlin`.
pub type Labels = BTreeMap<String, String>;

/// The label with the digest of the rules for which a member waits. A field would need a cluster level, but earlier releases store
/// and pass on any label. No configuration can have this name.
pub(super) const NEXT_RULES: &str = "reknit:next-rules";
/// The label with the former name of a renamed member, from which its partitions still follow.
pub(super) const PLACED_AS: &str = "reknit:placed-as";
/// The label with the time at which a member's certificate was issued, in milliseconds. A revocation covers it whatever the clocks say.
pub(super) const CERTIFIED: &str = "reknit:certified";

/// The part of a member record that concerns placement.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct MemberPlacement {
    /// Digest of the partitions that the member's rules define. The replica states of two members can only be compared
    /// if it is equal. It is 0 without rules; the record then only carries labels.
    pub partitions: u64,
    /// The member's labels.
    pub labels: Labels,
    /// The member's share of the data, relative to the others. 0 if it leaves and hands off all its replicas.
    pub capacity: u8,
    /// The state of its replica of each partition, in the order of the rules, four in each byte.
    pub replicas: Vec<u8>,
}

/// The progress of a replica of one partition.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Default)]
pub enum ReplicaState {
    /// The node has no data of the partition.
    #[default]
    Absent,
    /// The node copies the data from the others.
    Filling,
    /// The node has all data, and answers clients.
    Serving,
}

impl ReplicaState {
    /// The state's name for operators.
    pub fn name(self) -> &'static str {
        match self {
            ReplicaState::Absent => "absent",
            ReplicaState::Filling => "filling",
            ReplicaState::Serving => "serving",
        }
    }
}

impl MemberPlacement {
    /// Names the rules for which the member waits.
    pub(crate) fn set_next_rules(&mut self, digest: Option<u64>) {
        self.labels.extend(digest.map(|digest| (NEXT_RULES.to_owned(), format!("{digest:016x}"))));
    }

    pub(crate) fn set_certified(&mut self, issued: Option<WallTime>) {
        self.labels.extend(issued.map(|issued| (CERTIFIED.to_owned(), issued.0.to_string())));
    }

    /// Names the former id from which the member's partitions follow.
    pub fn set_placed_as(&mut self, name: Option<&str>) {
        self.labels.extend(name.map(|name| (PLACED_AS.to_owned(), name.to_owned())));
    }

    /// The number of partitions of which the member has data.
    fn replica_count(&self) -> usize {
        (0..self.replicas.len() * 4).filter(|number| self.replica(*number) != ReplicaState::Absent).count()
    }

    /// The number of partitions that the member has yet to hand off, if it is leaving.
    pub(crate) fn left_to_hand_off(&self) -> Option<usize> {
        (self.partitions != 0 && self.capacity == 0).then(|| self.replica_count())
    }

    /// The state of the replica with this number.
    pub fn replica(&self, number: usize) -> ReplicaState {
        match self.replicas.get(number / 4).map_or(0, |byte| byte >> (number % 4 * 2) & 3) {
            1 => ReplicaState::Filling,
            2 => ReplicaState::Serving,
            _ => ReplicaState::Absent,
        }
    }

    /// Sets the state of the replica with this number.
    pub fn set_replica(&mut self, number: usize, state: ReplicaState) {
        let (byte, shift) = (number / 4, number % 4 * 2);
        if self.replicas.len() <= byte {
            self.replicas.resize(byte + 1, 0);
        }
        self.replicas[byte] = self.replicas[byte] & !(3 << shift) | (state as u8) << shift;
    }
}
