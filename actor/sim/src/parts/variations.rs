//! Changes of a timeline that may take the chance out of a failure. The caller tests whether it still fails.

use std::time::Duration;

use super::faults::{DrawnStep, FaultStep, LinkStep, Moment, SharedStep};
use super::figures::show_ordinal;
use super::links::{BENIGN_DELAY, TAIL_DELAY};
use super::messages::{ANY_KIND, EVERY, Fate, MessageFault, covers};
use super::verbs::{MOMENTS, fault_of};

const MILLI: Duration = Duration::from_millis(1);
/// Maximum number of steps that replace the random faults of a run.
const NAMED_MAX: usize = 1000;
/// Maximum number of messages that are delayed, one at a time, to settle a race.
const RACES_MAX: usize = 30;
/// Chance decides the order of two messages that arrive within this time.
const RACE: Duration = Duration::from_millis(12);

/// The steps of a scenario as text, each with its time.
#[derive(Clone, Debug, PartialEq)]
pub struct Lines {
    pub nodes: Vec<String>,
    pub steps: Vec<(Duration, String)>,
}

/// A message of a run.
pub struct Sent {
    pub at: Duration,
    pub from: usize,
    pub to: usize,
    pub kind: String,
    /// Whether its link was cut.
    pub is_cut: bool,
    /// The arrivals of its copies.
    pub arrives: [Option<Duration>; 2],
}

impl Lines {
    fn fault(&self, step: usize) -> Option<FaultStep> {
        fault_of(&self.steps.get(step)?.1, &self.nodes)
    }

    pub(super) fn message_fault(&self, step: usize) -> Option<MessageFault> {
        match self.fault(step)? {
            FaultStep::Shared(SharedStep::Message(fault)) => Some(fault),
            _ => None,
        }
    }

    fn changed(&self, change: impl FnOnce(&mut Vec<(Duration, String)>)) -> Lines {
        let mut lines = self.clone();
        change(&mut lines.steps);
        lines.steps.sort_by_key(|(at, _)| *at);
        lines
    }

    fn replaced(&self, step: usize, line: impl ToString) -> Lines {
        self.changed(|steps| steps[step].1 = line.to_string())
    }

    /// The same run with a step for each message that a random fault has hit, in place of those faults.
    pub(super) fn named(&self, sent: &[Sent], keeps_delay: bool) -> Option<Lines> {
        let (mut usual, end) = (*BENIGN_DELAY.end(), self.steps.last()?.0);
        let (mut calm, mut has_chance) = (Lines { steps: Vec::new(), ..self.clone() }, false);
        for (step, line) in self.steps.iter().enumerate() {
            match self.fault(step) {
                Some(FaultStep::Plain(DrawnStep::Links(LinkStep::Delay(delay)))) if keeps_delay => {
                    usual = usual.max(delay.greatest());
                    calm.steps.push(line.clone());
                }
                Some(
                    FaultStep::Plain(DrawnStep::Links(
                        LinkStep::Loss(_) | LinkStep::Duplicate(_) | LinkStep::Delay(_),
                    ))
                    | FaultStep::Shared(SharedStep::Late(_)),
                ) => has_chance = true,
                _ => calm.steps.push(line.clone()),
            }
        }
        let hit =
            sent.iter().enumerate().filter(|(_, message)| !message.is_cut).flat_map(|(index, message)| {
                let [first, second] = message.arrives.map(|at| Some(at? - message.at));
                let first =
                    first.map_or(Some(Fate::Drop), |time| (time > usual).then_some(Fate::Delay(time)));
                first.into_iter().chain(second.map(Fate::Duplicate)).map(move |fate| (index, fate))
            });
        (has_chance && hit.clone().count() <= NAMED_MAX).then(|| {
            calm.changed(|steps| {
                steps.splice(..0, hit.map(|(index, fate)| calm.aimed_at(&sent[..=index], fate)));
                steps.push((end, SharedStep::Wait.to_string()));
            })
        })
    }

    /// The time of the last step up to `at`.
    fn step_before(&self, at: Duration) -> Duration {
        self.steps.iter().map(|step| step.0).rfind(|step| *step <= at).unwrap_or_default()
    }

    /// The step that gives the last of these messages a fate. It counts from the step before the message, which is often its cause.
    fn aimed_at(&self, sent: &[Sent], fate: Fate) -> (Duration, String) {
        let Sent { at, from, to, kind, .. } = sent.last().expect("there is a message");
        let alike =
            sent.iter().filter(|other| (other.from, other.to) == (*from, *to) && covers(kind, &other.kind));
        let mut since = self.step_before(*at);
        // A message at the very time of a step may come before it or after it.
        while !since.is_zero() && alike.clone().any(|other| other.at == since) {
            since = since.saturating_sub(MILLI);
        }
        let position = alike.filter(|other| other.at >= since).count() as u32;
        let (kind, from, to) = (kind.clone(), self.nodes[*from].clone(), self.nodes[*to].clone());
        (since, MessageFault { fate, positions: position..=position, kind, from, to }.to_string())
    }

    /// Lets a `drop` take the place of the later ones of its kind and link: of all, or else of those at its own time.
    pub(super) fn merged(&self, step: usize) -> Vec<Lines> {
        let Some(fault) = self.message_fault(step).filter(|fault| fault.fate == Fate::Drop) else {
            return Vec::new();
        };
        let with = |positions| MessageFault { positions, ..fault.clone() };
        let later =
            (step + 1..self.steps.len()).filter_map(|other| Some((other, self.message_fault(other)?)));
        let alike: Vec<_> = later.filter(|(_, other)| *other == with(other.positions.clone())).collect();
        let near = &alike[..alike.partition_point(|(other, _)| self.steps[*other].0 == self.steps[step].0)];
        let last =
            near.iter().fold(*fault.positions.end(), |last, (_, other)| last.max(*other.positions.end()));
        let forms = [(&alike[..], EVERY), (near, *fault.positions.start()..=last)];
        let forms = forms.into_iter().filter(|(others, _)| !others.is_empty()).map(|(others, positions)| {
            self.replaced(step, with(positions))
                .changed(|steps| others.iter().rev().for_each(|(other, _)| drop(steps.remove(*other))))
        });
        forms.collect()
    }

    /// Forms of a step that are easier to read, the simplest first.
    pub(super) fn simpler(&self, step: usize) -> Vec<Lines> {
        let mut forms = vec![self.changed(|steps| drop(steps.remove(step)))];
        let Some(fault) = self.message_fault(step) else { return forms };
        forms.extend(self.merged(step).into_iter().rev());
        forms.push(self.replaced(step, MessageFault { positions: 1..=1, ..fault.clone() }));
        let units = [1000 * MILLI, 100 * MILLI, 10 * MILLI, MILLI];
        let rounded = retimed(&fault, |time| {
            let coarser = units.into_iter().take_while(|unit| time.as_nanos() % unit.as_nanos() != 0);
            let near = coarser.flat_map(|unit| {
                [0, 1].map(|up| unit * (time.div_duration_f64(unit) as u32).saturating_add(up))
            });
            near.filter(|time| !time.is_zero()).collect()
        });
        forms.extend(rounded.into_iter().map(|fault| self.replaced(step, fault)));
        let next = self.steps[step].0 + MILLI;
        forms.extend((self.step_before(next) == next).then(|| self.changed(|steps| steps[step].0 = next)));
        forms
    }

    /// Forms of a crash with fewer conditions, the simplest first.
    pub(crate) fn plainer_crashes(&self, step: usize) -> Vec<Lines> {
        let Some(FaultStep::Crash(node, Some(trap))) = self.fault(step) else { return Vec::new() };
        let plain = self.replaced(step, format!("crash {node}"));
        let restarted = trap.is_at_start.then(|| {
            plain.changed(|steps| steps.insert(step + 1, (steps[step].0, format!("restart {node}"))))
        });
        let moment = MOMENTS.iter().find(|(_, moment)| *moment == trap.moment).expect("each has a word").0;
        let mut forms = Vec::from_iter([plain].into_iter().chain(restarted));
        for suffix in ["", " at-start"].iter().take(1 + usize::from(trap.is_at_start)) {
            let earlier = (1..trap.position.unwrap_or(1)).take(8).map(show_ordinal);
            forms
                .extend(earlier.map(|position| {
                    self.replaced(step, format!("crash {node} {moment} {position}{suffix}"))
                }));
        }
        forms
    }

    /// Timelines that leave less to the timing of one seed.
    pub(super) fn steadier(&self, sent: &[Sent]) -> Vec<Lines> {
        let mut forms = Vec::new();
        let lost = Vec::from_iter(lost_races(sent).take(RACES_MAX));
        for (first, (index, _)) in lost.iter().enumerate() {
            // Among three runners, one delay does not settle the order.
            let rivals = lost[first..].iter().filter(|(other, _)| are_rivals(&sent[*index], &sent[*other]));
            let delays = rivals
                .map(|(other, winners)| self.aimed_at(&sent[..=*other], Fate::Delay(50 * MILLI * *winners)));
            forms.push(self.changed(|steps| drop(steps.splice(..0, delays))));
            forms.push(self.changed(|steps| steps.insert(0, self.aimed_at(&sent[..=*index], Fate::Drop))));
        }
        for vary in [Lines::other_messages, Lines::other_moments, Lines::other_times, Lines::other_routes] {
            forms.extend((0..self.steps.len()).flat_map(|step| vary(self, step)));
        }
        let mut races: Vec<usize> =
            (0..sent.len()).filter(|index| sent[*index].arrives[0].is_some()).collect();
        races.sort_by_key(|index| (sent[*index].at - self.step_before(sent[*index].at), usize::MAX - index));
        for index in races.into_iter().take(RACES_MAX) {
            let fates = [Fate::Delay(50 * MILLI), Fate::Delay(MILLI)];
            forms.extend(
                fates.map(|fate| self.changed(|steps| steps.insert(0, self.aimed_at(&sent[..=index], fate)))),
            );
        }
        forms
    }

    fn other_messages(&self, step: usize) -> Vec<Lines> {
        let Some(fault) = self.message_fault(step) else { return Vec::new() };
        let mut faults =
            retimed(&fault, |time| vec![time + 20 * MILLI, time * 2, time + 1000 * MILLI, time / 2, MILLI]);
        let (first, last) = fault.positions.clone().into_inner();
        let (earlier, later) = (first.max(2) - 1, last.saturating_add(1));
        let wider = [
            earlier..=earlier,
            later..=later,
            first..=later,
            earlier..=last,
            1..=later.saturating_mul(2),
            EVERY,
        ];
        faults.push(MessageFault { fate: Fate::Drop, ..fault.clone() });
        faults.extend(wider.map(|positions| MessageFault { positions, ..fault.clone() }));
        faults.into_iter().map(|fault| self.replaced(step, fault)).collect()
    }

    /// Widens a `drop` to the other nodes and kinds, by which a system may make up for the loss.
    fn other_routes(&self, step: usize) -> Vec<Lines> {
        let Some(fault) = self.message_fault(step).filter(|fault| fault.fate == Fate::Drop) else {
            return Vec::new();
        };
        let mut forms = Vec::new();
        for kind in [&fault.kind, ANY_KIND] {
            let every = || MessageFault { positions: EVERY, kind: kind.to_owned(), ..fault.clone() };
            let inward = self.nodes.iter().map(|from| MessageFault { from: from.clone(), ..every() });
            let outward = self.nodes.iter().map(|to| MessageFault { to: to.clone(), ..every() });
            for faults in [Vec::from_iter(inward), Vec::from_iter(outward)] {
                let wider = faults
                    .iter()
                    .filter(|it| it.from != it.to)
                    .map(|it| (self.steps[step].0, it.to_string()));
                forms.push(self.changed(|steps| drop(steps.splice(step..=step, wider))));
            }
        }
        forms
    }

    /// Ties a crash to a certain sync or output. It may then have to wait from before the previous step.
    fn other_moments(&self, step: usize) -> Vec<Lines> {
        let Some(FaultStep::Crash(node, trap)) = self.fault(step) else { return Vec::new() };
        let suffix = if trap.is_some_and(|trap| trap.is_at_start) { " at-start" } else { "" };
        let is_sending = trap.is_some_and(|trap| trap.moment == Moment::MidSend);
        let mut forms = Vec::new();
        for position in trap.and_then(|trap| trap.position).into_iter().chain(1..=4) {
            for moment in ["mid-send", "after-sync", "before-sync"].iter().skip(usize::from(!is_sending)) {
                let position = if position == 1 && !is_sending {
                    String::new()
                } else {
                    format!(" {}", show_ordinal(position))
                };
                let lines = self.replaced(step, format!("crash {node} {moment}{position}{suffix}"));
                let earlier = step.checked_sub(1).map(|before| {
                    lines.changed(|steps| {
                        steps[step].0 = steps[before].0;
                        steps.swap(before, step);
                    })
                });
                forms.extend([lines].into_iter().chain(earlier));
            }
        }
        forms
    }

    /// Moves a step, with all later ones or alone.
    fn other_times(&self, step: usize) -> Vec<Lines> {
        let gap =
            self.steps[step].0 - step.checked_sub(1).map_or(Duration::ZERO, |before| self.steps[before].0);
        let longer = [1000, 100, 10, 5000].map(|millis| gap + millis * MILLI);
        let gaps = longer.into_iter().chain([100, 10, 1].map(|millis| gap.saturating_sub(millis * MILLI)));
        let shifted = gaps.map(|new| {
            self.changed(|steps| steps[step..].iter_mut().for_each(|(at, _)| *at = *at - gap + new))
        });
        let at = self.steps[step].0;
        let alone = [at + 20 * MILLI, at.saturating_sub(20 * MILLI)]
            .map(|new| self.changed(|steps| steps[step].0 = new));
        shifted.chain(alone).collect()
    }
}

/// The last messages that have arrived just after their rivals, each with the number of those. With another seed, they may come first.
fn lost_races(sent: &[Sent]) -> impl Iterator<Item = (usize, u32)> {
    let latest = &sent[sent.len().saturating_sub(NAMED_MAX)..];
    (sent.len() - latest.len()..sent.len()).rev().filter_map(move |index| {
        let has_won =
            |other: &&Sent| are_rivals(other, &sent[index]) && other.arrives[0] < sent[index].arrives[0];
        Some((index, latest.iter().filter(has_won).count() as u32)).filter(|(_, winners)| *winners > 0)
    })
}

/// Whether two messages reach one node at nearly the same time.
fn are_rivals(one: &Sent, other: &Sent) -> bool {
    one.to == other.to
        && one.arrives[0].zip(other.arrives[0]).is_some_and(|(one, other)| one.abs_diff(other) < RACE)
}

/// The fault with other times. None makes a message later than random runs do, since it could then outlast the run.
fn retimed(fault: &MessageFault, times: impl Fn(Duration) -> Vec<Duration>) -> Vec<MessageFault> {
    let (fate, time): (fn(Duration) -> Fate, _) = match fault.fate {
        Fate::Drop => return Vec::new(),
        Fate::Delay(time) => (Fate::Delay, time),
        Fate::Duplicate(time) => (Fate::Duplicate, time),
    };
    let times = times(time).into_iter().filter(|new| *new <= time.max(*TAIL_DELAY.end()));
    times.map(|time| MessageFault { fate: fate(time), ..fault.clone() }).collect()
}
