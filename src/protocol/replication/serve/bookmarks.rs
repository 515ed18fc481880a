//! Chooses the order of each step, and remembers the passes that send items last.
//!
//! During such a pass, the puller holds *bookmarks*: positions that are valid in no log. If this node forgets one, the stream starts
//! again at the last checkpoint that the puller has seen.

use std::collections::VecDeque;

use super::items_last::ItemPass;
use super::read_ahead::ReadAhead;
use super::*;
use crate::model::key_mark::KeysReached;

/// Number of bookmarks that are remembered for one peer. A pull may be answered more than once.
const BOOKMARKS_MAX: usize = 8;

/// The last bookmarks that one peer was given.
#[derive(Debug, Default)]
pub(crate) struct StreamBookmarks {
    given: VecDeque<(LogPosition, ItemPass)>,
    ahead: Option<ReadAhead>,
}

impl StreamBookmarks {
    /// Whether the next step for the peer should be read in the next turn.
    pub fn may_read_ahead(&self) -> bool {
        self.ahead.as_ref().is_some_and(ReadAhead::is_due)
    }

    pub fn read_ahead(&mut self, cx: &Context<impl Storage>, peer: &NodeId) -> Result<(), StorageError> {
        self.ahead.as_mut().filter(|ahead| ahead.is_due()).map_or(Ok(()), |ahead| ahead.read(cx, peer))
    }

    /// The handshake with the peer has changed.
    pub fn on_parted(&mut self) {
        self.ahead = None;
    }

    /// Continues or begins a pass, or answers in the order of the log.
    pub(super) fn answer(
        &mut self,
        cx: &mut Context<impl Storage>,
        puller: &Puller<'_>,
        pull: &Pull,
    ) -> Result<Answer, StorageError> {
        let ahead = self.ahead.take();
        if let Some(mut pass) = self.pass_at(pull, &cx.replica) {
            let step = pass.step(&cx.store, &cx.replica, pull, puller.known)?;
            let position = cx.replica.log().position(pass.covers.at);
            let answer =
                Answer { entries: step.entries, position, seen: None, mark: None, corrupt: step.corrupt };
            return Ok(if step.is_end { answer } else { self.add_bookmark(cx, pass, answer) });
        }
        let start = cx.replica.log_start(&cx.store, puller.known, pull.position)?;
        if let Some(mark) = key_order::pass_for(cx, puller, pull, start)? {
            let (step, mark) = match ahead.and_then(|ahead| ahead.answer_to(puller, pull, &mark)) {
                Some(read) => read,
                None => key_order::step(&cx.store, mark, puller, pull, cx.replica.bounds().step_entries)?,
            };
            self.ahead =
                (mark.reached != KeysReached::End).then(|| ReadAhead::new(puller, pull, mark.clone()));
            return Ok(self.answer_in_key_order(cx, start, step, mark));
        }
        let mut answer = answer_to(&cx.store, &cx.replica, pull, puller.known)?;
        Ok(match ItemPass::begin(pull, start, &mut answer) {
            Some(pass) => self.add_bookmark(cx, pass, answer),
            None => answer,
        })
    }

    /// The position stays at `start` until the pass ends.
    fn answer_in_key_order(
        &mut self,
        cx: &mut Context<impl Storage>,
        start: u64,
        step: StepContent,
        mark: PassMark,
    ) -> Answer {
        cx.out.count("stream_steps_in_key_order", 1);
        let is_end = mark.reached == KeysReached::End;
        let position = cx.replica.log().position(if is_end { mark.covers.at } else { start });
        let owes_items = is_end && mark.has_left_out && mark.selection == Selection::All;
        let answer =
            Answer { entries: step.entries, position, seen: None, mark: Some(mark), corrupt: step.corrupt };
        if owes_items { self.add_bookmark(cx, ItemPass::new(position, start), answer) } else { answer }
    }

    /// The pass that a pull continues.
    fn pass_at(&self, pull: &Pull, replica: &Replica) -> Option<ItemPass> {
        let (_, pass) = self.given.iter().find(|(given, _)| Some(*given) == pull.position)?;
        (pull.selection == Selection::All && replica.log().is_valid(pass.covers)).then(|| pass.clone())
    }

    /// Gives an answer a new bookmark in the place of its position.
    fn add_bookmark(&mut self, cx: &mut Context<impl Storage>, pass: ItemPass, answer: Answer) -> Answer {
        let position = LogPosition { boot: cx.rng.next_u64(), at: 0, end: answer.position.end };
        self.given.truncate(BOOKMARKS_MAX - 1);
        self.given.push_front((position, pass));
        Answer { position, ..answer }
    }
}
