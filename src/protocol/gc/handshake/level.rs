//! The cluster level as a part of the handshake.
//!
//! The digest of the policies includes the level. Data therefore flows only to a node that has stored the sender's level,
//! even if the sender has an outdated record of that node.

use super::*;

impl Handshakes {
    /// The same state at this level. Only for a node that has sent no handshake yet.
    pub(crate) fn at_level(mut self, level: ClusterLevel) -> Handshakes {
        (self.policies, self.level) = (self.digest_at(level), level);
        self
    }

    /// The cluster level at which this node exchanges data.
    pub(crate) fn level(&self) -> ClusterLevel {
        self.level
    }

    /// Ends all handshakes, and opens new ones at a higher level.
    pub(crate) fn raise_level(&mut self, cx: &mut Context<impl Storage>, level: ClusterLevel) {
        (self.policies, self.level) = (self.digest_at(level), level);
        self.renew(cx);
    }

    /// The level of a peer that sends this digest. `None` if it has other policies, or no level of this release.
    pub(crate) fn level_in(&self, digest: u64) -> Option<ClusterLevel> {
        ClusterLevel::all().find(|level| self.digest_at(*level) == digest)
    }

    /// Whether a peer that sends this digest has the policies of this node. A new node of the last release begins at level 1.
    pub(super) fn has_policies_in(&self, digest: u64) -> bool {
        let own = self.policies ^ mask(self.level.number());
        (1..=ClusterLevel::LATEST.number()).any(|level| own ^ mask(level) == digest)
    }

    /// The digest that a node at this level sends for the digest of its policies.
    pub(crate) fn digest_of(policies: u64, level: ClusterLevel) -> u64 {
        policies ^ mask(level.number())
    }

    /// The digest that a node with the same policies sends at this level.
    fn digest_at(&self, level: ClusterLevel) -> u64 {
        Handshakes::digest_of(self.policies ^ mask(self.level.number()), level)
    }
}

/// The bits that a level flips in the digest. They are part of the wire format, and none at the first level.
fn mask(level: u16) -> u64 {
    u64::from(level - 1).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}
