//! DOT and NOINV for siblings and histories, whose versions have no order.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::internals::model::{Dot, Key, Request, Version};

use super::promises::{DOT, NOINV};
use super::violation::Finding;

/// The versions of all keys whose policy keeps concurrent ones.
#[derive(Debug, Default)]
pub(crate) struct ConcurrentVersions(BTreeMap<Key, KnownVersions>);

#[derive(Debug, Default)]
struct KnownVersions {
    /// The values and patches that clients have sent.
    submitted: BTreeSet<Bytes>,
    observed: BTreeMap<Dot, Version>,
}

impl ConcurrentVersions {
    /// A client sends a request.
    pub fn submitted(&mut self, request: &Request) {
        if let Request::Put { key, value, .. } | Request::Patch { key, value, .. } = request {
            self.0.entry(key.clone()).or_default().submitted.insert(value.clone());
        }
    }

    /// A message or a disk shows a version.
    pub fn observed(&mut self, key: &Key, version: &Version) -> Option<Finding> {
        let known = self.0.entry(key.clone()).or_default();
        match known.observed.entry(version.dot) {
            Entry::Occupied(first) => (first.get() != version)
                .then(|| Finding::of_key(DOT, key, format!("{} names two versions", version.dot))),
            Entry::Vacant(place) => {
                place.insert(version.clone());
                // Deletes and the notes of sides have no value.
                let is_written = version.value.is_empty() || known.submitted.contains(&version.value);
                (!is_written).then(|| Finding::of_key(NOINV, key, format!("no client wrote {}", version.dot)))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use reknit::internals::model::{Ack, Condition, Origin, Stamp, WallTime};

    use super::*;

    #[test]
    fn a_version_has_a_submitted_value_and_a_dot_of_its_own() {
        let key = Key::from_path("cart").unwrap();
        let version = |seq, value: &'static str| Version {
            stamp: Stamp::default(),
            dot: Dot { origin: Origin(1), seq },
            author_joined: WallTime(0),
            causality: Default::default(),
            votes: 0,
            vote_winner: None,
            tombstone: false,
            expires_at: None,
            content_type: String::new(),
            value: value.into(),
        };
        let mut all = ConcurrentVersions::default();
        for value in ["socks", "shoes"] {
            all.submitted(&Request::Put {
                key: key.clone(),
                value: value.into(),
                content_type: String::new(),
                ttl: None,
                condition: Condition::None,
                ack: Ack::Local,
                timeout: Duration::ZERO,
            });
        }

        let shown = [version(1, "socks"), version(1, "socks"), version(1, "shoes"), version(2, "hat")];

        let codes = shown.map(|version| all.observed(&key, &version).map(|finding| finding.code));
        assert_eq!(codes, [None, None, Some("DOT"), Some("NOINV")]);
    }
}
