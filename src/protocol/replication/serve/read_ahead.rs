//! Reads the next step of a pass in key order while the puller stores the last one.
//!
//! To the puller, such a step is like one that was delayed on its way. It is therefore valid only within its handshake.

use super::*;

/// The step that a puller is likely to ask for.
#[derive(Debug)]
pub(super) struct ReadAhead {
    pull: Pull,
    known: DotSet,
    is_copying: bool,
    from: PassMark,
    /// The step with the mark at its end, once it is read.
    read: Option<(StepContent, PassMark)>,
}

impl ReadAhead {
    /// Expects the same pull again, with this mark.
    pub fn new(puller: &Puller<'_>, pull: &Pull, from: PassMark) -> ReadAhead {
        ReadAhead {
            pull: pull.clone(),
            known: puller.known.clone(),
            is_copying: puller.is_copying,
            from,
            read: None,
        }
    }

    pub fn is_due(&self) -> bool {
        self.read.is_none()
    }

    pub fn read(&mut self, cx: &Context<impl Storage>, peer: &NodeId) -> Result<(), StorageError> {
        let puller = Puller { id: peer, known: &self.known, mark: None, is_copying: self.is_copying };
        let versions_max = cx.replica.bounds().step_entries;
        self.read = Some(key_order::step(&cx.store, self.from.clone(), &puller, &self.pull, versions_max)?);
        Ok(())
    }

    /// The step and the next mark, if they answer this pull.
    pub fn answer_to(
        self,
        puller: &Puller<'_>,
        pull: &Pull,
        from: &PassMark,
    ) -> Option<(StepContent, PassMark)> {
        let is_expected = self.from == *from
            && self.is_copying == puller.is_copying
            && self.pull.credit <= pull.credit
            && puller.known.includes(&self.known);
        self.read.filter(|_| is_expected)
    }
}
