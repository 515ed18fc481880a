//! The scripts that a node knows by their SHA-1. It keeps them in memory only: a client loads them again after `NOSCRIPT`.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;

/// Maximum size of all scripts.
const BYTES_MAX: usize = 64 << 20;
/// The size of an entry without its source.
const ENTRY_BYTES: usize = 256;

/// A SHA-1 in lower-case hexadecimal digits.
pub(super) type ScriptId = [u8; 40];

pub(super) fn script_id(source: &[u8]) -> ScriptId {
    let digits = sha1_smol::Sha1::from(source).digest().to_string();
    digits.as_bytes().try_into().expect("a SHA-1 has 40 digits")
}

#[derive(Default)]
pub(super) struct ScriptCache {
    /// Each source, and whether it came with `SCRIPT LOAD`.
    sources: BTreeMap<ScriptId, (Bytes, bool)>,
    /// The scripts of `EVAL` and those of `SCRIPT LOAD`, oldest first. The former are dropped first.
    order: [VecDeque<ScriptId>; 2],
    bytes: usize,
}

impl ScriptCache {
    /// The script whose id a client has written, in any case.
    pub fn get(&self, id: &[u8]) -> Option<(ScriptId, Bytes)> {
        let mut id = ScriptId::try_from(id).ok()?;
        id.make_ascii_lowercase();
        Some((id, self.sources.get(&id)?.0.clone()))
    }

    pub fn count(&self) -> usize {
        self.sources.len()
    }

    pub fn add(&mut self, id: ScriptId, source: &[u8], is_loaded: bool) {
        if let Some((_, was_loaded)) = self.sources.get_mut(&id) {
            *was_loaded |= is_loaded;
            return;
        }
        self.bytes += source.len() + ENTRY_BYTES;
        while self.bytes > BYTES_MAX {
            let queue = usize::from(self.order[0].is_empty());
            let Some(oldest) = self.order[queue].pop_front() else { break };
            if queue == 0 && self.sources[&oldest].1 {
                self.order[1].push_back(oldest);
            } else if let Some((dropped, _)) = self.sources.remove(&oldest) {
                self.bytes -= dropped.len() + ENTRY_BYTES;
            }
        }
        self.sources.insert(id, (Bytes::copy_from_slice(source), is_loaded));
        self.order[0].push_back(id);
    }
}
