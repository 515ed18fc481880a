//! Turns the faults that both simulators have into steps of the store.

use reknit::internals::protocol::wire::codec;
use reknit_actor_sim::parts::faults::{FaultStep, Moment, SharedStep, Trap};
use reknit_actor_sim::parts::messages::ANY_KIND;
use reknit_actor_sim::parts::verbs::MOMENTS;

use super::lexer::{SyntaxError, Word};
use super::points::POINTS;
use super::{Boundary, Point, Step};

/// The step for a fault. Errors without a word of their own point at `verb`.
pub(super) fn step_of(fault: FaultStep, verb: &Word) -> Result<Step, SyntaxError> {
    Ok(match fault {
        FaultStep::Plain(step) => step.into(),
        FaultStep::Shared(SharedStep::Message(fault)) if !kinds().any(|kind| kind == fault.kind) => {
            return Err(Word { text: fault.kind, ..*verb }.unknown("kind of message", kinds()));
        }
        FaultStep::Shared(step) => Step::Shared(step),
        FaultStep::Bandwidth(bandwidth) => Step::SetBandwidth(bandwidth),
        FaultStep::Crash(node, None) => Step::Crash { node, boundary: Boundary::BetweenTurns },
        FaultStep::Crash(node, Some(Trap { moment, position: None, is_at_start: false })) => Step::Crash { node, boundary: boundary(moment) },
        FaultStep::Crash(..) => return Err(verb.error("a crash of the store takes no position and no 'at-start'; 'sim searches' tries each of its syncs")),
        FaultStep::CrashOn(node, word) => Step::Crash { node, boundary: Boundary::On(point(&word)?) },
        FaultStep::IsolateOn(node, word) => Step::IsolateOn(node, point(&word)?),
        FaultStep::Wipe(node) => Step::Wipe(node),
        FaultStep::Join(node) => Step::Join(node),
        FaultStep::Leave(node) => Step::Leave(node),
    })
}

/// The kinds of messages that a step can name.
pub(super) fn kinds<'a>() -> impl Iterator<Item = &'a str> {
    (1..=u8::MAX).map(|kind| codec::name_of(kind) as &str).filter(|name| *name != "unknown").chain([ANY_KIND])
}

fn boundary(moment: Moment) -> Boundary {
    match moment {
        Moment::BeforeSync => Boundary::BeforePersist,
        Moment::AfterSync => Boundary::AfterPersist,
        Moment::MidSend => Boundary::MidSend,
        Moment::IoError => Boundary::IoError,
        Moment::DiskFull => Boundary::DiskFull,
    }
}

/// The word for a boundary within a turn.
pub(super) fn boundary_word(wanted: Boundary) -> &'static str {
    MOMENTS.iter().find(|(_, moment)| boundary(*moment) == wanted).expect("every boundary has a name").0
}

fn point(word: &Word) -> Result<Point, SyntaxError> {
    let unknown = || word.unknown("point", POINTS.iter().map(|(name, _)| *name));
    Point::named(&word.text).filter(|_| !word.quoted).ok_or_else(unknown)
}
