//! The habits of an adversary: which blows follow which turning points. A run keeps a few, and repeats them many times.

use std::collections::BTreeMap;
use std::time::Duration;

use super::points::TurningPoint;
use crate::parts::draws::Draws;
use crate::system::Fault;

const MILLI: Duration = Duration::from_millis(1);
/// Maximum number of reflexes of a tactic.
const REFLEXES_MAX: usize = 5;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Tactic {
    /// The first one strikes at random times, so that the protocol keeps passing its turning points.
    pub(super) reflexes: Vec<Reflex>,
    /// The typical length of an outage.
    pub(super) outage: Duration,
    /// The chance that an outage of links adds to the one before, in percent. Otherwise it ends that one.
    pub(super) piles_percent: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Reflex {
    pub trigger: Trigger,
    pub percent: u32,
    /// The mean time for which it rests after it has struck, in eighths of an outage.
    pub rest: u32,
    pub blows: Vec<Blow>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Trigger {
    /// Random times, at any node.
    Time,
    /// Random times, at a node whose state has the rarest words, such as a leader.
    TimeAtOddNode,
    Point(TurningPoint),
    /// Each point that the run has seldom passed.
    RarePoint,
}

impl Trigger {
    pub fn is_timed(&self) -> bool {
        matches!(self, Trigger::Time | Trigger::TimeAtOddNode)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Blow {
    pub kind: BlowKind,
    pub victim: Victim,
    /// The longest time since the point or the blow before. Without any, a cut catches the messages of the point in flight.
    pub wait: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Victim {
    /// The node that has passed the point.
    Own,
    /// The receiver of its message, or else any other node.
    Partner,
    /// Any node but the first, and another one than the partner if possible.
    Bystander,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum BlowKind {
    Isolate,
    /// Isolates the victim when it next sends this kind of message.
    Ambush(String),
    /// Leaves the victim with the partner, or with the own node.
    PairOff,
    /// Cuts the victim off from that one node.
    Estrange,
    Heal,
    /// A restart within a millisecond.
    Bounce,
    Crash,
    Pause,
    /// The next messages of this kind to the victim arrive several outages late.
    Hold(String),
    /// They arrive in time, and again several outages late.
    Repeat(String),
    Lose(String),
    /// The next requests for the victim come now.
    Ask,
    /// The same, and as soon as it replies, those for all other nodes. One of them may not know yet what it has said.
    CrossExamine,
}

/// The facts from which tactics are drawn.
pub(super) struct Arsenal<'a> {
    pub faults: &'a [Fault],
    pub run_time: Duration,
    /// How often earlier runs have passed each point.
    pub points: &'a BTreeMap<TurningPoint, u64>,
    /// The number of those runs.
    pub runs: u64,
}

impl Arsenal<'_> {
    pub fn draw(&self, draws: &mut Draws) -> Tactic {
        let mut reflexes = vec![self.stirring(draws)];
        for _ in 0..draws.number(1, 2) {
            reflexes.push(self.reflex(draws));
        }
        if draws.chance(70) {
            reflexes.push(self.questioning(draws));
        }
        Tactic { reflexes, outage: self.outage(draws), piles_percent: *draws.pick(&[0, 0, 30, 60]) }
    }

    /// A tactic with one change.
    pub fn vary(&self, parent: &Tactic, draws: &mut Draws) -> Tactic {
        let mut tactic = parent.clone();
        let count = tactic.reflexes.len();
        let chosen = draws.number(1, count as u64 - 1) as usize;
        match draws.number(0, 5) {
            0 => tactic.outage = self.outage(draws),
            1 => tactic.reflexes[0] = self.stirring(draws),
            2 => tactic.reflexes[chosen].blows = self.blows(draws),
            3 | 4 if count < REFLEXES_MAX => tactic.reflexes.push(self.reflex(draws)),
            _ => tactic.reflexes[chosen] = self.reflex(draws),
        }
        tactic
    }

    fn outage(&self, draws: &mut Draws) -> Duration {
        draws.log_between(self.run_time / 200, self.run_time / 20).max(MILLI)
    }

    fn stirring(&self, draws: &mut Draws) -> Reflex {
        let kinds = [
            (4, Some(Fault::Partition), BlowKind::Isolate),
            (3, Some(Fault::Partition), BlowKind::PairOff),
            (3, Some(Fault::Partition), BlowKind::Estrange),
            (2, Some(Fault::Partition), BlowKind::Ambush(self.message(draws))),
            (1, Some(Fault::Crash), BlowKind::Bounce),
            (1, Some(Fault::Crash), BlowKind::Crash),
            (1, Some(Fault::Pause), BlowKind::Pause),
        ];
        let mut blows =
            vec![Blow { kind: self.allowed(draws, &kinds), victim: Victim::Own, wait: Duration::ZERO }];
        blows.extend((0..draws.number(0, 2)).map(|_| self.blow(draws)));
        let trigger = if draws.chance(60) { Trigger::TimeAtOddNode } else { Trigger::Time };
        Reflex { trigger, percent: 100, rest: *draws.pick(&[8, 16, 32]), blows }
    }

    fn reflex(&self, draws: &mut Draws) -> Reflex {
        let trigger = if draws.chance(25) { Trigger::RarePoint } else { self.point(draws, |_| true) };
        let rest = *draws.pick(&[0, 1, 4, 16]);
        Reflex { trigger, percent: *draws.pick(&[100, 100, 70, 40]), rest, blows: self.blows(draws) }
    }

    /// A mistake in a change of roles shows only if requests come just then.
    fn questioning(&self, draws: &mut Draws) -> Reflex {
        let trigger =
            self.point(draws, |point| matches!(point, TurningPoint::Becomes(_) | TurningPoint::Logs(_)));
        let blow = Blow { kind: BlowKind::CrossExamine, victim: Victim::Own, wait: Duration::ZERO };
        Reflex { trigger, percent: 100, rest: 0, blows: vec![blow] }
    }

    /// One of the known points that fit. Its chance falls with the root of its count.
    fn point(&self, draws: &mut Draws, fits: fn(&TurningPoint) -> bool) -> Trigger {
        // A point that hardly ever comes would leave the reflex idle.
        let weight = |count: u64| 1 + 10_000 / count.max(self.runs * 5).isqrt();
        let points = self.points.iter().filter(|(point, _)| fits(point));
        let points = Vec::from_iter(points.map(|(point, count)| (weight(*count), point)));
        if points.is_empty() { Trigger::RarePoint } else { Trigger::Point(draws.weighted(&points).clone()) }
    }

    fn blows(&self, draws: &mut Draws) -> Vec<Blow> {
        (0..draws.weighted(&[(3, 1), (2, 2), (1, 3)])).map(|_| self.blow(draws)).collect()
    }

    fn blow(&self, draws: &mut Draws) -> Blow {
        let kinds = [
            (4, Some(Fault::Partition), BlowKind::Isolate),
            (2, Some(Fault::Partition), BlowKind::Ambush(self.message(draws))),
            (3, Some(Fault::Partition), BlowKind::PairOff),
            (1, Some(Fault::Partition), BlowKind::Estrange),
            (1, Some(Fault::Partition), BlowKind::Heal),
            (5, Some(Fault::Crash), BlowKind::Bounce),
            (1, Some(Fault::Crash), BlowKind::Crash),
            (1, Some(Fault::Pause), BlowKind::Pause),
            (3, Some(Fault::Delay), BlowKind::Hold(self.message(draws))),
            (2, Some(Fault::Duplicate), BlowKind::Repeat(self.message(draws))),
            (1, Some(Fault::Loss), BlowKind::Lose(self.message(draws))),
            (3, None, BlowKind::Ask),
            (1, None, BlowKind::CrossExamine),
        ];
        Blow {
            kind: self.allowed(draws, &kinds),
            victim: draws.weighted(&[(4, Victim::Own), (3, Victim::Partner), (1, Victim::Bystander)]),
            wait: MILLI * draws.weighted(&[(6, 0), (2, 10), (1, 40), (1, 200)]),
        }
    }

    /// One of these kinds, each with its weight and the fault that a system must allow for it.
    fn allowed(&self, draws: &mut Draws, kinds: &[(u64, Option<Fault>, BlowKind)]) -> BlowKind {
        let allowed =
            kinds.iter().filter(|(_, fault, _)| fault.is_none_or(|fault| self.faults.contains(&fault)));
        let weighted = Vec::from_iter(allowed.map(|(weight, _, kind)| (*weight, kind)));
        if weighted.is_empty() { BlowKind::Ask } else { draws.weighted(&weighted).clone() }
    }

    /// A kind of message that earlier runs have sent, or the word for all.
    fn message(&self, draws: &mut Draws) -> String {
        let kinds = self.points.keys().filter_map(|point| match point {
            TurningPoint::Sends(kind) => Some(kind.as_str()),
            _ => None,
        });
        let kinds = Vec::from_iter(kinds.chain([crate::parts::messages::ANY_KIND; 2]));
        (*draws.pick(&kinds)).to_owned()
    }
}
