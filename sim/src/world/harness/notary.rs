//! The certificates of simulated nodes, without cryptography. As with real ones, a node accepts a relayed packet only after an
//! introduction of its sender, and a reload forgets all introductions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::NodeId;
use reknit::internals::protocol::link::Notary;

/// The certificates of one process. Clones share them.
#[derive(Clone, Debug, Default)]
pub(super) struct SimCertificates(Arc<Mutex<Introductions>>);

#[derive(Debug, Default)]
pub(super) struct Introductions {
    known: BTreeSet<NodeId>,
    /// The sender of the packet that was just refused.
    pub refused: Option<NodeId>,
    /// The time of the first refusal since the last accepted packet, and their number.
    pub refused_since: BTreeMap<NodeId, (Duration, u32)>,
}

impl SimCertificates {
    pub fn lock(&self) -> MutexGuard<'_, Introductions> {
        self.0.lock().expect("no panic with the lock held")
    }
}

impl Notary for SimCertificates {
    fn seal(&mut self, _content: &[u8], is_introduction: bool) -> Bytes {
        Bytes::from_static(if is_introduction { b"i" } else { b"" })
    }

    fn check(&mut self, from: &NodeId, _content: &[u8], seal: &[u8]) -> bool {
        let mut state = self.lock();
        if !seal.is_empty() {
            state.known.insert(from.clone());
            state.refused_since.remove(from);
        }
        state.refused = (!state.known.contains(from)).then(|| from.clone());
        state.refused.is_none()
    }
}
