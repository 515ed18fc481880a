//! The meaning of one step of a scenario: a fault, or a request of a client.

use std::time::Duration;

use crate::parts::faults::{ClockStep, LinkStep};
use crate::parts::figures;
use crate::parts::operands::Operands;
use crate::parts::words::{SyntaxError, words};
use crate::verb::Verb;

/// A step. Nodes are numbered in the order of the scenario.
pub(crate) enum Action<R> {
    Fault(FaultStep),
    Request {
        node: usize,
        request: R,
        /// The reply as `Debug` prints it.
        expected: Option<String>,
    },
}

pub(crate) enum FaultStep {
    Links(LinkStep),
    /// Sets the share of late messages.
    Late(f64),
    Node(usize, NodeStep),
    Clock(usize, ClockStep),
}

pub(crate) enum NodeStep {
    Crash,
    Arm(Trap),
    Restart,
    Pause,
    Resume,
    Wipe,
    SyncTime(Duration),
}

/// A fault that waits for a certain moment of a turn.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trap {
    BeforeSync,
    AfterSync,
    MidSend,
    SyncError,
}

pub(crate) const CRASH_MOMENTS: [(&str, Trap); 3] =
    [("before-sync", Trap::BeforeSync), ("after-sync", Trap::AfterSync), ("mid-send", Trap::MidSend)];

type Read = Result<FaultStep, SyntaxError>;

const fn verb(
    syntax: &'static str,
    meaning: &'static str,
    read: fn(&mut Operands<'_>) -> Read,
) -> Verb<FaultStep> {
    Verb { syntax, meaning, read }
}

/// The verbs that every scenario has. A step that does not fit the state of its node has no effect.
pub(crate) const FAULT_VERBS: &[Verb<FaultStep>] = &[
    verb(
        "partition NODE... | NODE...",
        "Cuts the links between the groups. Replaces the last partition.",
        |line| Ok(FaultStep::Links(LinkStep::Partition(line.sides()?))),
    ),
    verb("isolate NODE", "Cuts all links of the node.", |line| {
        Ok(FaultStep::Links(LinkStep::Isolate(line.node()?)))
    }),
    verb("cut NODE -> NODE", "Cuts one direction of a link.", cut),
    verb("heal", "Ends all partitions, isolations and cuts.", |_| Ok(FaultStep::Links(LinkStep::Heal))),
    verb(
        "set loss|duplicate|late|delay VALUE",
        "Sets the share of lost, duplicated or 1s to 20s late messages (10%), or their delay (1ms..5ms).",
        set,
    ),
    verb(
        "crash NODE [before-sync|after-sync|mid-send]",
        "Cuts the power: now, or at the next such moment.",
        crash,
    ),
    verb(
        "restart NODE",
        "Starts a node that is down. Cancels a crash or disk error that has not happened yet.",
        |line| node(line, NodeStep::Restart),
    ),
    verb("pause NODE", "Suspends the process.", |line| node(line, NodeStep::Pause)),
    verb("resume NODE", "Lets a suspended process go on.", |line| node(line, NodeStep::Resume)),
    verb("fail-disk NODE", "Lets the next sync return an error.", |line| {
        node(line, NodeStep::Arm(Trap::SyncError))
    }),
    verb("slow-disk NODE DURATION", "Adds this time to each sync.", |line| {
        Ok(FaultStep::Node(line.node()?, NodeStep::SyncTime(line.figure("a duration", figures::duration)?)))
    }),
    verb("wipe NODE", "Cuts the power and erases the disk.", |line| node(line, NodeStep::Wipe)),
    verb("skew NODE OFFSET", "Sets the offset of the wall clock, such as +5s.", |line| {
        Ok(FaultStep::Clock(line.node()?, ClockStep::Skew(line.figure("an offset", figures::signed_millis)?)))
    }),
    verb("freeze NODE", "Stops the wall clock.", |line| {
        Ok(FaultStep::Clock(line.node()?, ClockStep::Freeze))
    }),
    verb("thaw NODE", "Lets the wall clock run again.", |line| {
        Ok(FaultStep::Clock(line.node()?, ClockStep::Thaw))
    }),
];

impl<R> Action<R> {
    /// Reads a step without its time.
    pub fn read(line: &str, nodes: &[String], verbs: &[Verb<R>]) -> Result<Action<R>, SyntaxError> {
        let words = words(line)?;
        let mut line = Operands::new(&words, nodes, line.chars().count());
        let name = line.word("a verb")?;
        let action = if let Some(verb) = FAULT_VERBS.iter().find(|verb| name.is(verb.name())) {
            Action::Fault((verb.read)(&mut line)?)
        } else if let Some(verb) = verbs.iter().find(|verb| name.is(verb.name())) {
            let node = line.node()?;
            let mut expected = None;
            if let [operands @ .., keyword, reply] = line.words
                && keyword.is("expect")
            {
                (line.words, line.end, expected) = (operands, keyword.at, Some(reply.text.clone()));
            } else if let Some(keyword) = line.words.iter().rev().skip(2).find(|word| word.is("expect")) {
                return Err(keyword
                    .error("expected one reply after 'expect'; put a reply with blanks in double quotes"));
            }
            Action::Request { node, request: (verb.read)(&mut line)?, expected }
        } else {
            return Err(
                name.unknown("verb", verbs.iter().map(Verb::name).chain(FAULT_VERBS.iter().map(Verb::name)))
            );
        };
        line.finish().map(|()| action)
    }
}

fn node(line: &mut Operands<'_>, step: NodeStep) -> Read {
    Ok(FaultStep::Node(line.node()?, step))
}

fn cut(line: &mut Operands<'_>) -> Read {
    let from = line.node()?;
    line.choice("direction", &[("->", ())])?;
    Ok(FaultStep::Links(LinkStep::Cut(from, line.node()?)))
}

fn set(line: &mut Operands<'_>) -> Read {
    type Reader = fn(&str) -> Result<FaultStep, String>;
    let settings: [(&str, Reader); 4] = [
        ("loss", |text| figures::share(text).map(LinkStep::Loss).map(FaultStep::Links)),
        ("duplicate", |text| figures::share(text).map(LinkStep::Duplicate).map(FaultStep::Links)),
        ("late", |text| figures::share(text).map(FaultStep::Late)),
        ("delay", |text| figures::draw(text, figures::duration).map(LinkStep::Delay).map(FaultStep::Links)),
    ];
    let read = line.choice("setting", &settings)?;
    line.figure("a value", read)
}

fn crash(line: &mut Operands<'_>) -> Read {
    let node = line.node()?;
    let step =
        if line.is_empty() { NodeStep::Crash } else { NodeStep::Arm(line.choice("moment", &CRASH_MOMENTS)?) };
    Ok(FaultStep::Node(node, step))
}
