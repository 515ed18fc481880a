//! Decides whether a client may take the cursor of another reader of the log, instead of reading the log itself.

use super::{ChangeCursor, KnownChanges};

impl ChangeCursor {
    /// Whether both positions come from one process, which has not invalidated its positions in between.
    pub(crate) fn has_same_log(&self, other: &ChangeCursor) -> bool {
        self.position.boot == other.position.boot
    }

    /// Whether `later` is the cursor that this client would get at that place, if none of its keys has changed in between.
    /// It is not if either reader has met damage, or knows of writes that the other one has yet to receive.
    pub(crate) fn may_adopt(&self, later: &ChangeCursor) -> bool {
        let (Some(own), Some(other)) = (self.known_at_end(), later.known_at_end()) else { return false };
        self.has_same_log(later)
            && self.position.at <= later.position.at
            && other.told.includes(&own.told)
            && other.late == own.late
    }

    /// The state of a client that has reached the end of the log, and has received every version that it knows of.
    fn known_at_end(&self) -> Option<&KnownChanges> {
        self.known.as_ref().filter(|known| self.position.at == self.position.end && known.told == known.maybe)
    }
}
