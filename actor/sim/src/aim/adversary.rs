//! Follows one run, and turns the reflexes of its tactic into steps.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::points::{Lessons, Lookout, TurningPoint};
use super::tactic::{BlowKind, Tactic, Trigger, Victim};
use crate::parts::draws::Draws;
use crate::parts::messages::{Fate, MessageFault};
use crate::scenario::{STEPS_MAX, Scenario, Step};

const MILLI: Duration = Duration::from_millis(1);
/// Maximum number of steps that an adversary adds to a run.
const ADDED_MAX: usize = 1500;

/// The time of a step, and its number in the order of planning.
type Slot = (Duration, usize);

/// An adversary that outlives a run that hangs or panics.
#[derive(Clone)]
pub(crate) struct SharedAdversary(Arc<Mutex<Adversary>>);

pub(crate) struct Adversary {
    tactic: Tactic,
    draws: Draws,
    nodes: Vec<String>,
    /// Writes a fault as the system does.
    marked: fn(&str) -> String,
    lookout: Lookout,
    /// The time until which each reflex rests.
    rests: Vec<Duration>,
    taken: Vec<Step>,
    future: BTreeMap<Slot, String>,
    planned: usize,
    planned_max: usize,
    /// The time of the last step. Later ones are never taken, but requests can be moved before it.
    end: Duration,
    /// The requests for each node that are still at their drawn times.
    requests: Vec<VecDeque<Slot>>,
    /// The step that ends the current outage of links.
    heal: Option<Slot>,
    /// The node at whose next reply the others are asked, and the time at which it is asked itself.
    examined: Option<(usize, Duration)>,
    /// The points at which a reflex has struck.
    struck: BTreeSet<TurningPoint>,
}

/// The nodes of one strike. They are equal in a cluster of one.
struct Parties {
    own: usize,
    partner: usize,
    bystander: usize,
}

impl SharedAdversary {
    pub fn get(&self) -> MutexGuard<'_, Adversary> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Adversary {
    /// Takes over the timeline of a scenario, and ends it at the time `end`. `asked` returns the node of a step that is a request.
    pub fn shared(
        tactic: &Tactic,
        scenario: &Scenario,
        end: Duration,
        marked: fn(&str) -> String,
        asked: impl Fn(&str) -> Option<usize>,
    ) -> SharedAdversary {
        let nodes = scenario.nodes.len();
        let mut adversary = Adversary {
            tactic: tactic.clone(),
            draws: Draws::of(scenario.seed, "adversary"),
            nodes: scenario.nodes.clone(),
            marked,
            lookout: Lookout::new(nodes),
            rests: vec![Duration::ZERO; tactic.reflexes.len()],
            taken: Vec::new(),
            future: BTreeMap::new(),
            planned: 0,
            planned_max: STEPS_MAX.min(scenario.timeline.len() + ADDED_MAX),
            end,
            requests: vec![VecDeque::new(); nodes],
            heal: None,
            examined: None,
            struck: BTreeSet::new(),
        };
        for step in &scenario.timeline {
            let slot = adversary.plan(step.at, step.line.clone());
            if let Some(node) = asked(&step.line) {
                adversary.requests[node].push_back(slot);
            }
        }
        adversary.plan_fault(end, "wait");
        for reflex in (0..tactic.reflexes.len()).filter(|reflex| tactic.reflexes[*reflex].trigger.is_timed())
        {
            adversary.rests[reflex] = adversary.rest(reflex);
        }
        SharedAdversary(Arc::new(Mutex::new(adversary)))
    }

    /// The time at which it next has a step, or strikes without a point. `None` after the last step.
    pub fn acts_at(&self) -> Option<Duration> {
        let step = self.future.keys().next().map(|(at, _)| *at).filter(|at| *at <= self.end)?;
        let timed =
            self.tactic.reflexes.iter().zip(&self.rests).filter(|(reflex, _)| reflex.trigger.is_timed());
        Some(timed.fold(step, |first, (_, at)| first.min(*at)))
    }

    /// The next step, if it is due.
    pub fn take_step(&mut self, now: Duration) -> Option<Step> {
        for reflex in 0..self.rests.len() {
            if self.tactic.reflexes[reflex].trigger.is_timed() && self.rests[reflex] <= now {
                let nodes = match self.tactic.reflexes[reflex].trigger {
                    Trigger::TimeAtOddNode => self.lookout.odd_nodes(),
                    _ => Vec::from_iter(0..self.nodes.len()),
                };
                let node = *self.draws.pick(&nodes);
                self.strike(reflex, now, node, None);
            }
        }
        let ((at, _), line) = self.future.first_entry().filter(|first| first.key().0 <= now)?.remove_entry();
        self.taken.push(Step { at, line });
        self.taken.last().cloned()
    }

    /// A node has got another state.
    pub fn sees_state(&mut self, now: Duration, node: usize, state: &str) {
        for point in self.lookout.changes(node, state) {
            self.sees(now, node, &point, None);
        }
    }

    pub fn sees(&mut self, now: Duration, node: usize, point: &TurningPoint, receiver: Option<usize>) {
        self.lookout.count(node, point);
        if *point == TurningPoint::Replies
            && self.examined.take_if(|it| it.0 == node && it.1 <= now).is_some()
        {
            for other in (0..self.nodes.len()).filter(|other| *other != node) {
                self.hurry(other, whole(now) + MILLI);
            }
        }
        for index in 0..self.rests.len() {
            let reflex = &self.tactic.reflexes[index];
            let is_triggered = match &reflex.trigger {
                Trigger::Point(own) => own == point,
                Trigger::RarePoint => self.lookout.is_rare(point),
                Trigger::Time | Trigger::TimeAtOddNode => false,
            };
            if is_triggered && self.rests[index] <= now && self.draws.chance(reflex.percent) {
                self.strike(index, now, node, receiver);
                self.struck.insert(point.clone());
            }
        }
    }

    /// All steps: those that were taken, and those that a failure has cut off.
    pub fn timeline(&self) -> Vec<Step> {
        let future = self
            .future
            .range(..=(self.end, usize::MAX))
            .map(|((at, _), line)| Step { at: *at, line: line.clone() });
        self.taken.iter().cloned().chain(future).collect()
    }

    pub fn lessons(&self) -> &Lessons {
        &self.lookout.lessons
    }

    pub fn struck(&self) -> &BTreeSet<TurningPoint> {
        &self.struck
    }

    fn rest(&mut self, reflex: usize) -> Duration {
        MILLI + self.draws.exponential(self.tactic.outage * self.tactic.reflexes[reflex].rest / 8)
    }

    fn strike(&mut self, reflex: usize, now: Duration, own: usize, receiver: Option<usize>) {
        self.rests[reflex] = now + self.rest(reflex);
        let others = self.draws.shuffled(&Vec::from_iter((0..self.nodes.len()).filter(|node| *node != own)));
        let partner = receiver.or(others.first().copied()).unwrap_or(own);
        let bystander = others.into_iter().find(|node| *node != partner).unwrap_or(partner);
        let parties = Parties { own, partner, bystander };
        // No message is faster than a millisecond.
        let mut at = whole(now) + MILLI;
        for blow in self.tactic.reflexes[reflex].blows.clone() {
            at += whole(self.draws.between(Duration::ZERO, blow.wait));
            // A blow has at most a step for each node, and two more.
            if at < self.end && self.planned + self.nodes.len() + 2 <= self.planned_max {
                let [victim, other] = parties.victim_and_other(blow.victim);
                self.deal(blow.kind, at, victim, other);
            }
        }
    }

    fn deal(&mut self, kind: BlowKind, at: Duration, victim: usize, other: usize) {
        let length = whole(self.draws.log_between(self.tactic.outage / 2, self.tactic.outage * 3)) + MILLI;
        let late = length * self.draws.number(1, 6) as u32;
        let (name, other_name) = (self.nodes[victim].clone(), self.nodes[other].clone());
        let rest = self.nodes.iter().filter(|node| ![&name, &other_name].contains(node));
        let rest = Vec::from_iter(rest.map(String::as_str)).join(" ");
        match kind {
            BlowKind::Ask => self.hurry(victim, at),
            BlowKind::CrossExamine => {
                self.hurry(victim, at);
                self.examined = Some((victim, at));
            }
            BlowKind::Bounce => self.interrupt(["crash", "restart"], &name, at, MILLI),
            BlowKind::Crash => self.interrupt(["crash", "restart"], &name, at, length),
            BlowKind::Pause => self.interrupt(["pause", "resume"], &name, at, length),
            _ if victim == other => {}
            BlowKind::Heal => self.move_heal(at),
            BlowKind::Ambush(kind) => self.cut_links(&format!("isolate {name} on {kind}"), at, length),
            BlowKind::PairOff if !rest.is_empty() => {
                self.cut_links(&format!("partition {name} {other_name} | {rest}"), at, length);
            }
            BlowKind::Isolate | BlowKind::PairOff => self.cut_links(&format!("isolate {name}"), at, length),
            BlowKind::Estrange => self.cut_links(&format!("partition {name} | {other_name}"), at, length),
            BlowKind::Hold(kind) => self.mishandle(Fate::Delay(late), kind, [other_name, name], at),
            BlowKind::Repeat(kind) => self.mishandle(Fate::Duplicate(late), kind, [other_name, name], at),
            BlowKind::Lose(kind) => self.mishandle(Fate::Drop, kind, [other_name, name], at),
        }
    }

    fn interrupt(&mut self, [begin, end]: [&str; 2], node: &str, at: Duration, length: Duration) {
        self.plan_fault(at, &format!("{begin} {node}"));
        self.plan_fault(at + length, &format!("{end} {node}"));
    }

    fn cut_links(&mut self, line: &str, at: Duration, length: Duration) {
        if !self.draws.chance(self.tactic.piles_percent) {
            self.move_heal(at);
        } else if let Some(heal) = self.heal.take().filter(|(healed, _)| *healed >= at) {
            self.future.remove(&heal);
        }
        self.plan_fault(at, line);
        self.heal = Some(self.plan_fault(at + length, "heal"));
    }

    /// Ends the current outage of links at this time, unless it ends earlier.
    fn move_heal(&mut self, at: Duration) {
        if let Some(heal) = self.heal.take().filter(|(healed, _)| *healed > at)
            && self.future.remove(&heal).is_some()
        {
            self.plan_fault(at, "heal");
        }
    }

    fn mishandle(&mut self, fate: Fate, kind: String, [from, to]: [String; 2], at: Duration) {
        let positions = 1..=*self.draws.pick(&[1, 3, 10]);
        self.plan_fault(at, &MessageFault { fate, positions, kind, from, to }.to_string());
    }

    /// Moves the next requests for a node to this time. They keep their order, and no request is added, so the notes of
    /// `System::draw` stay true.
    fn hurry(&mut self, node: usize, at: Duration) {
        if at > self.end {
            return;
        }
        let waiting = &mut self.requests[node];
        waiting.drain(..waiting.partition_point(|(due, _)| *due <= at));
        for _ in 0..self.draws.number(1, 3) {
            let Some(slot) = self.requests[node].pop_front() else { return };
            let line = self.future.remove(&slot).expect("a request that is not due is still planned");
            self.future.insert((at, slot.1), line);
        }
    }

    fn plan_fault(&mut self, at: Duration, line: &str) -> Slot {
        self.plan(at.min(self.end), (self.marked)(line))
    }

    fn plan(&mut self, at: Duration, line: String) -> Slot {
        self.planned += 1;
        self.future.insert((at, self.planned), line);
        (at, self.planned)
    }
}

impl Parties {
    fn victim_and_other(&self, victim: Victim) -> [usize; 2] {
        match victim {
            Victim::Own => [self.own, self.partner],
            Victim::Partner => [self.partner, self.own],
            Victim::Bystander => [self.bystander, self.own],
        }
    }
}

/// Rounds down to a millisecond, because people read the steps.
fn whole(time: Duration) -> Duration {
    Duration::from_millis(time.as_millis() as u64)
}
