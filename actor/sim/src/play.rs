//! Plays a scenario under guard. A panic, a hang and a run that does not repeat become violations.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::io::Write;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use crate::aim::SharedAdversary;
use crate::cluster::Violation;
use crate::logs::Logs;
use crate::parts::diff::first_difference;
use crate::parts::figures::show_duration;
use crate::parts::panics::catch_panic;
use crate::pulse::attach_pulse;
use crate::scenario::Scenario;
use crate::system::System;
use crate::trace::{SharedTrace, Trace};
use crate::world::World;

pub(crate) const HANG: &str = "hang";
pub(crate) const NOT_DETERMINISTIC: &str = "not-deterministic";

/// The stack of a run, as large as that of a main thread.
const STACK_BYTES: usize = 8 << 20;
/// The guard looks at a run this many times within `System::REAL_TIME_MAX`.
const LOOKS: u32 = 10;

pub(crate) struct Outcome {
    pub violation: Option<Violation>,
    pub trace: Trace,
    pub counts: BTreeMap<&'static str, u64>,
}

impl Outcome {
    pub fn code(&self) -> Option<&'static str> {
        self.violation.as_ref().map(|violation| violation.code)
    }

    pub fn equals(&self, other: &Outcome) -> bool {
        (self.trace.hash, self.code()) == (other.trace.hash, other.code())
    }
}

#[derive(Clone, Default)]
pub(crate) struct PlayOptions {
    /// Whether the trace lists the events.
    pub is_listed: bool,
    /// It has taken over the timeline.
    pub adversary: Option<SharedAdversary>,
    /// The run passes if it reaches this time.
    pub until: Option<Duration>,
}

pub(crate) fn play<S: System>(scenario: &Scenario, is_listed: bool) -> Outcome {
    play_with::<S>(scenario, PlayOptions { is_listed, ..PlayOptions::default() })
}

/// Plays a scenario once, on a thread of its own. The thread of a run that hangs lives until the process ends.
pub(crate) fn play_with<S: System>(scenario: &Scenario, options: PlayOptions) -> Outcome {
    let trace = SharedTrace::default();
    trace.get().is_listed = options.is_listed;
    trace.get().activity.name = "System::default";
    let ((sender, results), shared, own) = (mpsc::channel(), trace.clone(), scenario.clone());
    let run = move || {
        attach_pulse(&shared);
        let _logs = tracing::subscriber::set_default(Logs(shared.clone()));
        let result = catch_panic(|| {
            let mut world = World::<S>::new(&own, shared, options.adversary);
            (world.play(&own, options.until.unwrap_or(Duration::MAX)).err(), world.counts())
        });
        // The guard may have stopped waiting.
        let _ = sender.send(result);
    };
    // A stack overflow ends the process, and names the thread.
    let thread = std::thread::Builder::new().name(format!("seed {}", scenario.seed));
    thread.stack_size(STACK_BYTES).spawn(run).expect("a thread can be started");

    let blame = |code, deed: &str| {
        let activity = trace.get().activity;
        let node = activity.node.map_or(String::new(), |node| format!(" of node {}", scenario.nodes[node]));
        (Some(Violation::new(code, format!("{}{node} {deed}", activity.name))), BTreeMap::new())
    };
    let (mut last, mut looks) = (0, 0);
    let (violation, counts) = loop {
        match results.recv_timeout(S::REAL_TIME_MAX / LOOKS) {
            Ok(Ok(result)) => break result,
            Ok(Err(panic)) => break blame("panic", &panic),
            Err(RecvTimeoutError::Disconnected) => break blame("panic", "ended its thread"),
            Err(RecvTimeoutError::Timeout) => {
                let number = trace.get().activity.number;
                looks = if std::mem::replace(&mut last, number) == number { looks + 1 } else { 0 };
                if looks == 1
                    && let (Some(slow), _) = blame(HANG, "is slow to return")
                {
                    // The turn may use up the memory before there is a report.
                    let _ = writeln!(std::io::stderr(), "seed {}: {}", scenario.seed, slow.text);
                }
                if looks == LOOKS {
                    let time = show_duration(S::REAL_TIME_MAX);
                    break blame(
                        HANG,
                        &format!("has not returned after {time} of real time (REAL_TIME_MAX)"),
                    );
                }
            }
        }
    };
    let trace = &mut *trace.get();
    // A late thread still looks up its entries, so they are copied.
    let trace = if looks == LOOKS { trace.clone() } else { std::mem::take(trace) };
    Outcome { violation, trace, counts }
}

/// Plays a scenario twice with a list of events, and compares the runs with each other and with an `earlier` one.
pub(crate) fn play_twice<S: System>(scenario: &Scenario, earlier: Option<&Outcome>) -> Outcome {
    let mut first = play::<S>(scenario, true);
    if first.code() == Some(HANG) {
        return first;
    }
    let second = play::<S>(scenario, true);
    if second.code() == Some(HANG) {
        return second;
    }
    if first.equals(&second) && earlier.is_none_or(|earlier| earlier.equals(&first)) {
        return first;
    }
    let [ours, theirs] =
        [&first, &second].map(|run| run.trace.lines(&scenario.nodes).map(Ok::<_, Infallible>));
    let Ok((difference, are_equal)) = first_difference(ours, theirs);
    let difference = match are_equal {
        true => {
            "The recorded events are equal. The difference is in a later event, in a check, or it is rare."
        }
        false => difference.trim_end(),
    };
    let causes = "Look for real time, random numbers that do not come from Start::seed, the order of a HashMap, and statics.";
    let text = format!("two runs of the same scenario differ. {causes}\n{difference}");
    first.violation = Some(Violation::new(NOT_DETERMINISTIC, text));
    first
}
