//! Remembers the passes that leave the order of the log.
//!
//! During a pass, the puller holds *bookmarks*: positions that are valid in no log. If this node forgets one, the stream starts again
//! at the last checkpoint that the puller has seen.

use std::collections::VecDeque;

use super::items_last::ItemPass;
use super::key_order::KeyPass;
use super::*;

/// A pass in key order begins within this many steps. A new link counts as far until it is measured.
const EARLY_STEPS: usize = 4;
/// Number of bookmarks that are remembered for one peer. A pull may be answered more than once.
const BOOKMARKS_MAX: usize = 8;

/// The last bookmarks that one peer was given.
#[derive(Debug, Default)]
pub(crate) struct StreamBookmarks {
    given: VecDeque<(LogPosition, Selection, StreamPass)>,
    /// The steps since the peer last had no position.
    steps: usize,
}

#[derive(Clone, Debug)]
enum StreamPass {
    Keys(KeyPass),
    Items(ItemPass),
}

impl StreamBookmarks {
    /// Continues or begins a pass, or answers in the order of the log.
    pub(super) fn answer(
        &mut self,
        cx: &mut Context<impl Storage>,
        from: &NodeId,
        pull: &Pull,
        known: &DotSet,
    ) -> Result<Answer, StorageError> {
        self.steps = pull.position.map_or(0, |_| self.steps.saturating_add(1));
        // Over a far link, it matters more that a copy continues after a restart.
        let may_begin = self.steps < EARLY_STEPS && !cx.out.links.is_far(from);
        let new = || may_begin.then(|| KeyPass::begin(&cx.replica, pull, known))?.map(StreamPass::Keys);
        let mut pass = match self.pass_at(pull, &cx.replica).or_else(new) {
            Some(pass) => pass,
            None => {
                let mut answer = answer_to(&cx.store, &cx.replica, pull, known)?;
                match ItemPass::begin(&cx.store, &cx.replica, pull, known, &mut answer)? {
                    Some(pass) => return Ok(self.mark(cx, pull, StreamPass::Items(pass), answer)),
                    None => return Ok(answer),
                }
            }
        };
        let step = match &mut pass {
            StreamPass::Keys(pass) => {
                self.steps = EARLY_STEPS;
                cx.out.count("stream_steps_in_key_order", 1);
                pass.step(&cx.store, pull, known, cx.replica.bounds().step_entries)?
            }
            StreamPass::Items(pass) => pass.step(&cx.store, &cx.replica, pull, known)?,
        };
        let position = cx.replica.log().position(pass.covers().at);
        let answer = Answer { entries: step.entries, position, seen: None, corrupt: step.corrupt };
        Ok(if step.is_end { answer } else { self.mark(cx, pull, pass, answer) })
    }

    /// The pass that a pull continues.
    fn pass_at(&self, pull: &Pull, replica: &Replica) -> Option<StreamPass> {
        let (_, selection, pass) = self.given.iter().find(|(given, ..)| Some(*given) == pull.position)?;
        (*selection == pull.selection && replica.log().is_valid(pass.covers())).then(|| pass.clone())
    }

    /// Gives an answer a new bookmark in the place of its position.
    fn mark(
        &mut self,
        cx: &mut Context<impl Storage>,
        pull: &Pull,
        pass: StreamPass,
        answer: Answer,
    ) -> Answer {
        let position = LogPosition { boot: cx.rng.next_u64(), at: 0, end: answer.position.end };
        self.given.truncate(BOOKMARKS_MAX - 1);
        self.given.push_front((position, pull.selection, pass));
        Answer { position, ..answer }
    }
}

impl StreamPass {
    /// The pass stands for the log up to here.
    fn covers(&self) -> LogPosition {
        match self {
            StreamPass::Keys(pass) => pass.covers,
            StreamPass::Items(pass) => pass.covers,
        }
    }
}
