//! The keys that a transaction uses, or may use.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::key::Key;

/// A scope with more prefixes becomes that of all keys.
const PREFIXES_MAX: usize = 64;

/// Single keys, and all keys with some prefixes. This is a wire format.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct KeyScope {
    pub(crate) keys: BTreeSet<Key>,
    pub(crate) prefixes: BTreeSet<Vec<u8>>,
}

impl KeyScope {
    pub(crate) fn of(keys: impl IntoIterator<Item = Key>) -> KeyScope {
        KeyScope {
            keys: keys.into_iter().map(|key| key.owner().unwrap_or(key)).collect(),
            ..KeyScope::default()
        }
    }

    pub(crate) fn all() -> KeyScope {
        KeyScope { prefixes: [Vec::new()].into(), ..KeyScope::default() }
    }

    pub(crate) fn contains(&self, key: &Key) -> bool {
        self.keys.contains(key) || self.has_prefix_of(key.as_bytes())
    }

    pub(crate) fn includes(&self, other: &KeyScope) -> bool {
        other.keys.iter().all(|key| self.contains(key))
            && other.prefixes.iter().all(|it| self.has_prefix_of(it))
    }

    pub(crate) fn overlaps(&self, other: &KeyScope) -> bool {
        let reaches = |one: &KeyScope, other: &KeyScope| {
            let mut starts =
                other.keys.iter().map(Key::as_bytes).chain(other.prefixes.iter().map(Vec::as_slice));
            !one.prefixes.is_empty() && starts.any(|start| one.has_prefix_of(start))
        };
        !self.keys.is_disjoint(&other.keys) || reaches(self, other) || reaches(other, self)
    }

    pub(crate) fn add(&mut self, other: &KeyScope) {
        self.keys.extend(other.keys.iter().cloned());
        self.prefixes.extend(other.prefixes.iter().cloned());
    }

    /// Adds keys that a script has computed. Its next run may compute others, so each stands for the longest prefix that it
    /// shares with a known key: `bull:mail:17` beside `bull:mail:wait` gives `bull:mail:`.
    pub(crate) fn widen(&mut self, other: &KeyScope) {
        self.prefixes.extend(other.prefixes.iter().cloned());
        for key in &other.keys {
            if self.contains(key) {
                continue;
            }
            let nearest = self.keys.range(..key).next_back().into_iter().chain(self.keys.range(key..).next());
            let shared =
                |known: &Key| known.as_bytes().iter().zip(key.as_bytes()).take_while(|(a, b)| a == b).count();
            match nearest.map(shared).max().unwrap_or(0) {
                _ if self.prefixes.len() >= PREFIXES_MAX => *self = KeyScope::all(),
                0 => _ = self.keys.insert(key.clone()),
                length => _ = self.prefixes.insert(key.as_bytes()[..length].to_vec()),
            }
        }
    }

    fn has_prefix_of(&self, bytes: &[u8]) -> bool {
        self.prefixes.iter().any(|prefix| bytes.starts_with(prefix))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scope(names: &'static str) -> KeyScope {
        KeyScope::of(names.split(' ').map(|name| Key::new(name).unwrap()))
    }

    #[test]
    fn computed_keys_widen_a_scope_to_their_neighbours_and_no_further() {
        let mut held = scope("bull:mail:wait");
        held.widen(&scope("bull:mail:17 total"));
        assert!(held.includes(&scope("bull:mail:18:lock total")));
        assert!(scope("bull:mail:id").overlaps(&held) && held.overlaps(&KeyScope::all()));
        assert!(!held.overlaps(&scope("bull:sms:17 totals")) && !held.includes(&KeyScope::all()));
    }
}
