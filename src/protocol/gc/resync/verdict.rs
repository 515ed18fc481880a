//! The verdict on a version that a stale member holds. This node may have collected the delete that beat it, so the absence of
//! a version proves nothing by itself.

use crate::protocol::wire::message::ResyncVerdict;

/// The result of comparing the version with this node's record of the key.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RecordSays {
    /// A version that all members have seen beats it.
    Beaten,
    /// Its key was deleted after it, and the record would not protect the cluster from it.
    Deleted,
    /// The record has it, or a merge with the record will decide about it.
    Accounted,
    /// It is missing, and no collected delete can have beaten it.
    OutlivesDeletes,
    /// It is missing.
    Nothing,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct StaleVersion {
    pub record_says: RecordSays,
    /// This node has had the version at some time.
    pub is_seen: bool,
    /// Its origin is retired, so nodes take all its dots for seen, and nobody would fetch it.
    pub is_retired: bool,
}

/// `Orphan` hides a version from reads, and saves it for an operator. `Reissue` keeps it under a new dot. Gaps in the evidence of
/// deletes can overrule a verdict: see `on_resync_check` here, and `fate_by` at the member.
impl StaleVersion {
    /// The two questions cost reads, which few versions need: whether this node's log names the version, and whether it is later
    /// than each delete that was collected in its chunk of keys.
    pub fn verdict<E>(
        self,
        is_logged: impl Fn() -> Result<bool, E>,
        is_after_watermark: impl Fn() -> Result<bool, E>,
    ) -> Result<ResyncVerdict, E> {
        Ok(match self.record_says {
            RecordSays::Beaten => ResyncVerdict::Remove,
            RecordSays::Deleted if self.is_seen => ResyncVerdict::Remove,
            // The delete did not know this write, so an operator may want it back.
            RecordSays::Deleted => ResyncVerdict::Orphan,
            RecordSays::Accounted if self.is_seen || !self.is_retired => ResyncVerdict::Keep,
            // A delete would have removed the entry, so this node has only lost the row.
            _ if is_logged()? => ResyncVerdict::Keep,
            // It was here and is gone, so something has replaced it.
            _ if self.is_seen => ResyncVerdict::Remove,
            RecordSays::Nothing if !is_after_watermark()? => ResyncVerdict::Orphan,
            _ if self.is_retired => ResyncVerdict::Reissue,
            _ => ResyncVerdict::Keep,
        })
    }
}

#[cfg(test)]
#[path = "verdict_tests.rs"]
mod tests;
