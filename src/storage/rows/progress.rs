//! The rows of [`Table::Meta`] with what each peer has confirmed. They may be older than the peer's last word. Earlier releases ignore them.
//!
//! ```text
//! progress/ID   boot count u64 | digest of the members u64 | clock u64 | length u32 | dots | [dots at one moment]
//! ```

use std::collections::BTreeMap;
use std::ops::Bound;

use super::cursor::Cursor;
use super::{decode_set, encode_set};
use crate::model::{DotSet, NodeId};
use crate::storage::{Batch, Read, StorageError, Table};

const PREFIX: &[u8] = b"progress/";
/// The first key behind all rows with [`PREFIX`].
const END: &[u8] = b"progress0";

/// The last known state of a peer. `D` is a [`DotSet`], or a reference to one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct PeerProgress<D = DotSet> {
    pub boot_count: u64,
    pub membership_digest: u64,
    /// The milliseconds of its hybrid clock.
    pub clock: u64,
    /// Dots that it is known to have seen.
    pub covered: D,
    /// All dots that it had seen at one moment.
    pub at_once: Option<D>,
}

impl PeerProgress {
    pub fn borrowed(&self) -> PeerProgress<&DotSet> {
        let PeerProgress { boot_count, membership_digest, clock, .. } = *self;
        PeerProgress {
            boot_count,
            membership_digest,
            clock,
            covered: &self.covered,
            at_once: self.at_once.as_ref(),
        }
    }
}

impl PeerProgress<&DotSet> {
    pub fn cloned(self) -> PeerProgress {
        let PeerProgress { boot_count, membership_digest, clock, covered, at_once } = self;
        PeerProgress {
            boot_count,
            membership_digest,
            clock,
            covered: covered.clone(),
            at_once: at_once.cloned(),
        }
    }
}

fn place(peer: &NodeId) -> Vec<u8> {
    [PREFIX, peer.as_str().as_bytes()].concat()
}

pub(crate) fn put(batch: &mut Batch, peer: &NodeId, progress: &PeerProgress) {
    let numbers = [progress.boot_count, progress.membership_digest, progress.clock];
    let mut row = Vec::from_iter(numbers.into_iter().flat_map(u64::to_be_bytes));
    let covered = encode_set(&progress.covered);
    row.extend_from_slice(&u32::try_from(covered.len()).expect("a set of dots is bounded").to_be_bytes());
    row.extend_from_slice(&covered);
    row.extend(progress.at_once.iter().flat_map(encode_set));
    batch.put(Table::Meta, place(peer), row);
}

pub(crate) fn remove(batch: &mut Batch, peer: &NodeId) {
    batch.remove(Table::Meta, place(peer));
}

/// Leaves out damaged rows. Their peers tell their states again.
pub(crate) fn load(store: &impl Read) -> Result<BTreeMap<NodeId, PeerProgress>, StorageError> {
    let rows = store.scan(Table::Meta, (Bound::Included(PREFIX), Bound::Excluded(END)), usize::MAX, false)?;
    Ok(rows.iter().filter_map(|(key, row)| decode(key, row)).collect())
}

fn decode(key: &[u8], row: &[u8]) -> Option<(NodeId, PeerProgress)> {
    let peer = NodeId::new(std::str::from_utf8(key.strip_prefix(PREFIX)?).ok()?).ok()?;
    let mut at = Cursor { bytes: row, at: 0 };
    let boot_count = at.u64()?;
    let membership_digest = at.u64()?;
    let clock = at.u64()?;
    let length = at.u32()?;
    let covered = decode_set(at.take(length as usize)?)?;
    let at_once = if at.is_done() { None } else { Some(decode_set(&row[at.at..])?) };
    Some((peer, PeerProgress { boot_count, membership_digest, clock, covered, at_once }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{Dot, Origin};
    use crate::storage::Storage;
    use crate::storage::memory::Memory;

    #[test]
    fn the_progress_of_each_peer_is_read_as_it_was_stored_and_a_damaged_row_is_left_out() {
        let dots = |last| (1..=last).map(|seq| Dot { origin: Origin(7), seq }).collect::<DotSet>();
        let [hub, ship, van] = ["hub", "ship", "van"].map(|name| NodeId::new(name).unwrap());
        let whole = PeerProgress {
            boot_count: 2,
            membership_digest: 3,
            clock: 4,
            covered: dots(9),
            at_once: Some(dots(5)),
        };
        let partial = PeerProgress { at_once: None, ..whole.clone() };
        let mut batch = Batch::default();
        put(&mut batch, &hub, &whole);
        put(&mut batch, &ship, &partial);
        batch.put(Table::Meta, place(&van), b"short");
        let mut store = Memory::default();
        store.apply(batch).unwrap();

        assert_eq!(load(&store).unwrap(), BTreeMap::from([(hub, whole), (ship, partial)]));
    }
}
