//! Tells how hard a sweep has looked: its faults, and the kinds of messages that none of them has met.

use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write};
use std::time::Duration;

use crate::action::{FAULT, is_request};
use crate::density::Density;
use crate::parts::links::BENIGN_DELAY;
use crate::parts::messages::ANY_KIND;
use crate::scenario::Scenario;
use crate::system::{Fault, System};

/// Maximum number of kinds of messages. Further ones count as `message`.
const KINDS_MAX: usize = 64;
/// Maximum number of turning points that a sweep counts, and that its report names.
const POINTS_KEPT_MAX: usize = 1000;
const POINTS_SHOWN_MAX: usize = 8;
/// The steps that only end a fault.
const ENDS: [&str; 10] = [
    "wait",
    "restart ",
    "resume ",
    "heal",
    "thaw ",
    "set loss 0%",
    "set duplicate 0%",
    "set late 0%",
    "set delay 1ms..5ms",
    "join ",
];
const FATES: [&str; 3] = ["dropped", "delayed", "repeated"];

/// For each kind of message, whether one has met each of the [`FATES`].
#[derive(Clone, Default)]
pub(crate) struct MessageFates(BTreeMap<String, [bool; 3]>);

/// The sum of some random runs.
#[derive(Default)]
pub(crate) struct Effort {
    runs: BTreeMap<Density, u64>,
    /// By verb.
    faults: BTreeMap<String, u64>,
    messages: MessageFates,
    /// The turning points of aimed runs, each with whether a fault was aimed at it.
    points: BTreeMap<String, bool>,
}

impl MessageFates {
    /// Notes a message with the delays of its copies.
    pub fn note(&mut self, kind: &str, delays: [Option<Duration>; 2]) {
        let is_late = delays[0].is_some_and(|delay| delay > *BENIGN_DELAY.end());
        self.add(kind, [delays[0].is_none(), is_late, delays[1].is_some()]);
    }

    fn add(&mut self, kind: &str, fates: [bool; 3]) {
        let known = match self.0.contains_key(kind) {
            true => self.0.get_mut(kind).expect("it is there"),
            false if self.0.len() < KINDS_MAX => self.0.entry(kind.to_owned()).or_default(),
            false => self.0.entry(ANY_KIND.to_owned()).or_default(),
        };
        known.iter_mut().zip(fates).for_each(|(known, has_met)| *known |= has_met);
    }
}

impl Effort {
    pub fn of<S: System>(
        scenario: &Scenario,
        messages: MessageFates,
        points: BTreeMap<String, bool>,
    ) -> Effort {
        let mut faults = BTreeMap::new();
        for step in scenario.timeline.iter().filter(|step| !is_request(&step.line, S::VERBS)) {
            let line = step.line.strip_prefix(FAULT).unwrap_or(&step.line).trim_start();
            let is_reset = line.ends_with(" 0s") || line.ends_with(" +0s");
            if !is_reset && !ENDS.iter().any(|end| line.starts_with(end)) {
                let words = line.split(' ').take(if line.starts_with("set ") { 2 } else { 1 });
                *faults.entry(Vec::from_iter(words).join(" ")).or_default() += 1;
            }
        }
        Effort { runs: BTreeMap::from([(scenario.density, 1)]), faults, messages, points }
    }

    pub fn add(&mut self, other: &Effort) {
        other.runs.iter().for_each(|(density, count)| *self.runs.entry(*density).or_default() += count);
        other.faults.iter().for_each(|(verb, count)| *self.faults.entry(verb.clone()).or_default() += count);
        other.messages.0.iter().for_each(|(kind, fates)| self.messages.add(kind, *fates));
        for (point, is_struck) in &other.points {
            *self.points.entry(point.clone()).or_default() |= is_struck;
        }
        // The first in the alphabet stay, in whichever order the runs end.
        while self.points.len() > POINTS_KEPT_MAX {
            self.points.pop_last();
        }
    }

    /// The lines of a report.
    pub fn lines<S: System>(&self) -> Vec<String> {
        let runs = self.runs.iter().map(|(density, count)| format!("{} {count}", density.word()));
        let faults = self.faults.iter().map(|(verb, count)| format!("{verb} {count}"));
        let unused = Fault::USUAL.iter().chain(&Fault::OPTIONAL).filter(|fault| !S::FAULTS.contains(fault));
        let mut lines = vec![
            format!("density {}", listed(runs)),
            format!("faults  {}", listed(faults)),
            format!("        not in System::FAULTS: {}", listed(unused.map(|fault| format!("{fault:?}")))),
            format!("sent    {}", listed(self.messages.0.keys().cloned())),
        ];
        for (place, fate) in FATES.iter().enumerate() {
            let spared = self.messages.0.iter().filter(|(_, fates)| !fates[place]);
            lines.push(format!("        never {fate}: {}", listed(spared.map(|(kind, _)| kind.clone()))));
        }
        if !self.points.is_empty() {
            let spared = Vec::from_iter(
                self.points.iter().filter(|(_, is_struck)| !**is_struck).map(|(point, _)| point.clone()),
            );
            let more = (spared.len() > POINTS_SHOWN_MAX).then(|| "…".to_owned());
            lines.push(format!(
                "aimed   at {} of {} turning points",
                self.points.len() - spared.len(),
                self.points.len()
            ));
            lines.push(format!(
                "        never at: {}",
                listed(spared.into_iter().take(POINTS_SHOWN_MAX).chain(more))
            ));
        }
        lines
    }
}

fn listed(items: impl Iterator<Item = String>) -> String {
    items.reduce(|list, next| format!("{list}, {next}")).unwrap_or_else(|| "none".to_owned())
}

/// The text of a message up to the end of its kind. That is much cheaper than all of it.
pub(crate) fn beginning(message: &impl Debug) -> String {
    struct FirstWord(String);

    impl Write for FirstWord {
        fn write_str(&mut self, text: &str) -> fmt::Result {
            let end = text.find(|c: char| !c.is_alphanumeric() && c != '_');
            self.0 += &text[..end.unwrap_or(text.len())];
            end.map_or(Ok(()), |_| Err(fmt::Error))
        }
    }

    let mut word = FirstWord(String::new());
    // The error only says that the word has ended.
    let _ = write!(word, "{message:?}");
    word.0
}
