//! Checks a history against a sequential model, by just-in-time linearization (G. Lowe: Testing for linearizability, 2017).
//!
//! The checker goes through the replies in time order, and keeps the states that explain the history so far. It first
//! looks at few states per reply, and at more if none of them is left. It reports a violation only after it has looked at
//! all. Its limit is a number of steps, not a time, so its verdict is the same on every machine.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt::Debug;
use std::time::Duration;

use crate::attempts::by_operation;
use crate::cluster::{Call, Violation};
use crate::parts::figures::show_duration;
use crate::pulse::beat;

/// The code of a history that the checker cannot decide.
pub(crate) const UNDECIDED: &str = "undecided";
/// The number of steps per reply in each attempt, apart from those of the call that ends.
const WIDTHS: [usize; 5] = [0, 32, 512, 8192, usize::MAX];
/// Maximum number of steps in one attempt, beyond [`STEPS_PER_CALL`] for each call.
const STEPS_MAX: usize = 300_000;
const STEPS_PER_CALL: usize = 100;
/// Maximum number of possible replies that a violation lists.
const REPLIES_SHOWN_MAX: usize = 8;

/// The behaviour of a system that carries out one request after the other. `Default` is its first state.
pub trait Model: Clone + Default + Ord {
    /// A client's request.
    type Request: Debug;
    /// The reply to a request.
    type Reply: Debug + PartialEq;

    /// Carries out a request.
    fn apply(&mut self, request: &Self::Request) -> Self::Reply;

    /// Whether a request changes nothing, in any state. Saying so makes the check much faster.
    fn is_read(_request: &Self::Request) -> bool {
        false
    }

    /// Tells whether a request with this reply was carried out.
    fn effect(_reply: &Self::Reply) -> Effect {
        Effect::Done
    }

    /// The object of a request, such as its key. Each object has a model of its own, which makes the check much faster.
    fn object(_request: &Self::Request) -> String {
        String::new()
    }
}

/// The meaning of a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The request was carried out, and the model must give the same reply.
    Done,
    /// The request was not carried out and never will be.
    Refused,
    /// The request may be carried out at any later time, or never. A request without a reply counts as this.
    Unknown,
}

/// Checks that each operation appears to take effect once, at one moment between its call and its reply.
///
/// In the whole history of a run, the attempts that [`FollowUp::retry`](crate::FollowUp::retry) joins are one operation, up
/// to the first one that was carried out. You may translate its requests and replies. In a part of it, and in a history from
/// elsewhere, each call is an operation.
///
/// # Errors
/// `not-linearizable` names the first reply that no order explains. `undecided` means that so many requests overlap
/// that the search has reached its limit of steps. The simulator counts such a run, and goes on.
pub fn linearizable<M: Model>(history: &[Call<M::Request, M::Reply>]) -> Result<(), Violation> {
    let mut objects: BTreeMap<String, Vec<_>> = BTreeMap::new();
    for attempts in by_operation(history) {
        for operation in
            attempts.split_inclusive(|call| effect::<M>(call) == Effect::Done).filter_map(joined::<M>)
        {
            objects.entry(M::object(&operation.last.request)).or_default().push(operation);
        }
    }
    let mut verdict = Ok(());
    for operations in objects.values() {
        match check_object::<M>(operations) {
            Ok(()) => {}
            // Another object may still prove a violation.
            Err(violation) if violation.code == UNDECIDED => verdict = verdict.and(Err(violation)),
            Err(violation) => return Err(violation),
        }
    }
    verdict
}

/// The attempts at one operation that may have had an effect.
struct JoinedAttempts<'a, M: Model> {
    /// The time of the first one.
    asked: Duration,
    /// Only this one can have a result.
    last: &'a Call<M::Request, M::Reply>,
}

fn effect<M: Model>(call: &Call<M::Request, M::Reply>) -> Effect {
    call.reply().map_or(Effect::Unknown, M::effect)
}

/// `None` if the operation can neither have changed nor shown anything.
fn joined<'a, M: Model>(attempts: &[&'a Call<M::Request, M::Reply>]) -> Option<JoinedAttempts<'a, M>> {
    let counts = |call: &&&Call<_, _>| effect::<M>(call) != Effect::Refused;
    let first = attempts.iter().find(counts)?;
    let last = attempts.iter().rfind(counts)?;
    let matters = effect::<M>(last) == Effect::Done || !M::is_read(&last.request);
    matters.then_some(JoinedAttempts { asked: first.asked, last })
}

fn check_object<M: Model>(calls: &[JoinedAttempts<'_, M>]) -> Result<(), Violation> {
    let mut verdict = Ok(());
    for width in WIDTHS {
        let steps_left = STEPS_MAX + STEPS_PER_CALL * calls.len();
        let mut search = Search::<M> { calls, open: Vec::new(), width, steps_left, has_skipped: false };
        verdict = search.check();
        if verdict.is_ok() || !search.has_skipped || search.steps_left == 0 {
            break;
        }
    }
    verdict
}

/// A state of the model, with the open calls that have taken effect in it.
#[derive(Clone, Default)]
struct Explanation<M> {
    model: M,
    /// Calls whose reply is still to come.
    done: BTreeSet<usize>,
    /// Calls with an unknown effect.
    guessed: BTreeSet<usize>,
}

/// A set of explanations. It leaves out those that differ from a known one only by more guesses.
#[derive(Default)]
struct Explanations<M>(BTreeMap<(M, BTreeSet<usize>), Vec<BTreeSet<usize>>>);

impl<M: Model> Explanations<M> {
    fn insert(&mut self, new: &Explanation<M>) -> bool {
        let guesses = self.0.entry((new.model.clone(), new.done.clone())).or_default();
        let is_new = !guesses.iter().any(|known| known.is_subset(&new.guessed));
        guesses.extend(is_new.then(|| new.guessed.clone()));
        is_new
    }
}

struct Search<'a, M: Model> {
    calls: &'a [JoinedAttempts<'a, M>],
    /// The calls that have begun and not ended.
    open: Vec<usize>,
    width: usize,
    steps_left: usize,
    /// Whether the width has kept the search from trying an order.
    has_skipped: bool,
}

impl<M: Model> Search<'_, M> {
    fn check(&mut self) -> Result<(), Violation> {
        let mut moments = Vec::new();
        for (index, call) in self.calls.iter().enumerate() {
            moments.push((call.asked, false, index));
            moments
                .extend(self.reply(index).and(call.last.answer.as_ref()).map(|(at, _)| (*at, true, index)));
        }
        // At equal times, calls come before replies, so the two overlap.
        moments.sort();
        let mut explanations = vec![Explanation::default()];
        for (_, is_reply, index) in moments {
            if is_reply {
                explanations = self.explain(explanations, index)?;
                self.open.retain(|open| *open != index);
            } else {
                self.open.push(index);
            }
        }
        Ok(())
    }

    /// The reply of a call that certainly took effect.
    fn reply(&self, index: usize) -> Option<&M::Reply> {
        self.calls[index].last.reply().filter(|reply| M::effect(reply) == Effect::Done)
    }

    /// Lets open calls take effect in all orders, until the call `ending` has. Returns the explanations that remain.
    fn explain(
        &mut self,
        mut before: Vec<Explanation<M>>,
        ending: usize,
    ) -> Result<Vec<Explanation<M>>, Violation> {
        before.sort_by_key(|explanation| explanation.guessed.len());
        let (mut seen, mut after, mut possible) = (Explanations::default(), Vec::new(), BTreeSet::new());
        let before = before.into_iter().map(|known| self.with_reads(known));
        let mut queue: VecDeque<_> = before.filter(|known| seen.insert(known)).collect();
        let changes = self
            .open
            .iter()
            .copied()
            .filter(|open| *open != ending && !M::is_read(&self.calls[*open].last.request));
        let (changes, mut steps): (Vec<usize>, usize) = (changes.collect(), 0);
        while let Some(mut known) = queue.pop_front() {
            if known.done.remove(&ending) {
                after.push(known);
                continue;
            }
            // The limit of steps ends this search. Without optimization, that takes many seconds.
            beat();
            let is_wide = steps < self.width;
            self.has_skipped |= !is_wide && !changes.is_empty();
            let others = changes
                .iter()
                .filter(|open| is_wide && !known.done.contains(open) && !known.guessed.contains(open));
            for &index in [ending].iter().chain(others) {
                steps += 1;
                match self.applied(&known, index) {
                    Ok(next) if seen.insert(&next) => queue.push_back(next),
                    Err(reply) if index == ending && possible.len() < REPLIES_SHOWN_MAX => {
                        possible.insert(format!("{reply:?}"));
                    }
                    Ok(_) | Err(_) => {}
                }
            }
            if steps >= self.steps_left {
                self.steps_left = 0;
                let advice =
                    "send fewer requests for one Model::object, and name the reads in Model::is_read";
                return Err(self.violation(
                    UNDECIDED,
                    ending,
                    &format!("too many requests overlap; {advice}"),
                ));
            }
        }
        self.steps_left -= steps;
        if after.is_empty() {
            let more = (possible.len() == REPLIES_SHOWN_MAX).then(|| "perhaps others".to_owned());
            let possible = Vec::from_iter(possible.into_iter().chain(more)).join(" or ");
            return Err(self.violation("not-linearizable", ending, &format!("the model replies {possible}")));
        }
        Ok(after)
    }

    /// Lets a call take effect. Returns the reply of the model if the call has got another one.
    fn applied(&self, known: &Explanation<M>, index: usize) -> Result<Explanation<M>, M::Reply> {
        let mut next = known.clone();
        let reply = next.model.apply(&self.calls[index].last.request);
        match self.reply(index) {
            None => next.guessed.insert(index),
            Some(given) if *given == reply => next.done.insert(index),
            Some(_) => return Err(reply),
        };
        Ok(self.with_reads(next))
    }

    /// Lets all open reads take effect that agree with the state. This never rules out an order.
    fn with_reads(&self, mut known: Explanation<M>) -> Explanation<M> {
        for &index in &self.open {
            let request = &self.calls[index].last.request;
            if M::is_read(request) && self.reply(index) == Some(&known.model.apply(request)) {
                known.done.insert(index);
            }
        }
        known
    }

    fn violation(&self, code: &'static str, index: usize, but: &str) -> Violation {
        let JoinedAttempts { asked, last: Call { node, request, .. } } = &self.calls[index];
        let (asked, reply) = (show_duration(*asked), self.reply(index).expect("only such calls end"));
        Violation::new(code, format!("{request:?} to {node} at {asked} got {reply:?}, but {but}"))
    }
}

#[cfg(test)]
#[path = "linearizability_tests.rs"]
mod tests;
