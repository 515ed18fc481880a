//! The certificates that an operator has revoked. A revocation names a node and a time, so it also covers certificates that no
//! member has seen yet, and lets a later one for the same name in.

use std::collections::BTreeMap;
use std::sync::Arc;

use itertools::Itertools;
use serde::{Deserialize, Deserializer, Serialize};

use super::member::NodeId;
use super::time::WallTime;

/// For each revoked node, the time up to which its certificates were issued. Cheap to clone.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[serde(into = "Vec<(NodeId, WallTime)>")]
pub struct Revocations(Arc<BTreeMap<NodeId, WallTime>>);

impl Revocations {
    /// Maximum number of nodes that operators can revoke.
    pub(crate) const NODES_MAX: usize = 1024;
    /// Separated members can each reach that number. Beyond this one, the earliest revocations are dropped.
    const MERGED_MAX: usize = 4 * Revocations::NODES_MAX;

    /// Whether a certificate of `node` that was issued at this time is revoked.
    pub(crate) fn covers(&self, node: &NodeId, issued: WallTime) -> bool {
        self.until(node).is_some_and(|until| issued <= until)
    }

    pub(crate) fn until(&self, node: &NodeId) -> Option<WallTime> {
        self.0.get(node).copied()
    }

    pub(crate) fn iter(&self) -> impl ExactSizeIterator<Item = (&NodeId, WallTime)> {
        self.0.iter().map(|(node, until)| (node, *until))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The revocations of both. The result does not depend on the order of merges.
    pub(crate) fn merged(&self, other: &Revocations) -> Revocations {
        self.iter().chain(other.iter()).map(|(node, until)| (node.clone(), until)).collect()
    }

    /// 0 without revocations.
    pub(crate) fn digest(&self) -> u64 {
        let of_node = |(node, until): (&NodeId, WallTime)| {
            xxhash_rust::xxh3::xxh3_64_with_seed(node.as_str().as_bytes(), until.0)
        };
        self.iter().map(of_node).fold(0, u64::wrapping_add)
    }
}

impl FromIterator<(NodeId, WallTime)> for Revocations {
    fn from_iter<T: IntoIterator<Item = (NodeId, WallTime)>>(revoked: T) -> Revocations {
        let latest_first = revoked.into_iter().map(|(node, until)| (until, node)).sorted().rev();
        let mut kept = BTreeMap::new();
        for (until, node) in latest_first {
            if kept.len() < Revocations::MERGED_MAX {
                kept.entry(node).or_insert(until);
            }
        }
        Revocations(Arc::new(kept))
    }
}

/// Each message has one encoding, so the nodes must be in order.
impl<'de> Deserialize<'de> for Revocations {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Revocations, D::Error> {
        let sent = Vec::<(NodeId, WallTime)>::deserialize(deserializer)?;
        if sent.len() > Revocations::MERGED_MAX || !sent.is_sorted_by(|one, next| one.0 < next.0) {
            return Err(serde::de::Error::custom("too many revocations, or not in order"));
        }
        Ok(sent.into())
    }
}

impl From<Vec<(NodeId, WallTime)>> for Revocations {
    fn from(revoked: Vec<(NodeId, WallTime)>) -> Revocations {
        revoked.into_iter().collect()
    }
}

impl From<Revocations> for Vec<(NodeId, WallTime)> {
    fn from(revocations: Revocations) -> Vec<(NodeId, WallTime)> {
        revocations.iter().map(|(node, until)| (node.clone(), until)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: usize) -> NodeId {
        NodeId::new(&format!("n{number}")).unwrap()
    }

    #[test]
    fn the_latest_revocation_of_a_node_covers_all_its_earlier_certificates() {
        let [early, late] = [10, 20].map(|until| Revocations::from(vec![(node(1), WallTime(until))]));
        let both = early.merged(&late);
        assert_eq!(both, late.merged(&early));
        assert_eq!([0, 20, 21].map(|issued| both.covers(&node(1), WallTime(issued))), [true, true, false]);
        assert!(!both.covers(&node(2), WallTime(0)));
        assert_ne!(early.digest(), late.digest());
    }

    #[test]
    fn only_revocations_in_order_are_read() {
        for (sent, is_read) in [
            (r#"[["a", 2], ["b", 1]]"#, true),
            (r#"[["b", 1], ["a", 2]]"#, false),
            (r#"[["a", 1], ["a", 2]]"#, false),
        ] {
            assert_eq!(serde_json::from_str::<Revocations>(sent).is_ok(), is_read, "{sent}");
        }
    }

    #[test]
    fn merges_beyond_the_limit_keep_the_latest() {
        let numbers = 0..=Revocations::MERGED_MAX;
        let all: Revocations = numbers.map(|number| (node(number), WallTime(number as u64))).collect();
        assert_eq!(all.iter().len(), Revocations::MERGED_MAX);
        assert_eq!([0, 1].map(|number| all.until(&node(number))), [None, Some(WallTime(1))]);
    }
}
