//! Judges each read of a history, and counts the limits that it needed.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling, Subject, quoted};
use crate::cluster::Cluster;
use crate::history::{Action, Change, Found, History, Policy};
use crate::keys::{KeyFacts, Keys, Kind, Read, Register, Seen, Write};
use crate::names::{Limit, LimitSet, Rule};
use crate::network::NEVER;
use crate::redis::number;
use crate::values::Slot;
use crate::violation::Violation;
use crate::{copies, space};

/// The number of writes that the rules may look at for one read. A final read may look at this many for each write of its key.
const STEPS_MAX: usize = 4_000;
const FINAL_STEPS_PER_WRITE: usize = 400;
/// The number of reads that are kept as proof for one write.
const SIGHTINGS_MAX: usize = 12;
/// The number of writes among which the sources of an answer are searched.
const SIGHTING_STEPS_MAX: usize = 1_000;
/// A cache counts at most this many bytes for a row, beside its key and its value.
const ROW_BYTES_MAX: u64 = 256;

/// The result of [`judge`].
#[derive(Clone, Debug, Default)]
pub struct Verdict {
    /// The first violation of each key.
    pub violations: Vec<Violation>,
    /// The number of reads that each limit has excused.
    pub limits: BTreeMap<Limit, u64>,
    /// The reads of each policy and type, and the majority reads.
    pub shares: BTreeMap<&'static str, Share>,
}

/// Numbers of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Share {
    /// Those that needed no limit other than [`Limit::StaleRead`].
    pub judged: u64,
    /// Those that another limit has excused, that follow an unknown command, or that have too many explanations to try.
    pub excused: u64,
}

/// The result for one read.
enum Decision {
    Right(LimitSet),
    Wrong(Breach),
    Open,
}

/// Judges all answers of a history.
pub fn judge(history: &History) -> Verdict {
    let cluster = Cluster::of(history);
    let keys = Keys::of(history, &cluster);
    let caches: Vec<(&Bytes, Duration)> = history
        .settings
        .caches
        .iter()
        .map(|(prefix, limit)| (prefix, full_since(&keys, prefix, *limit)))
        .collect();
    let mut verdict = Verdict::default();
    for (key, facts) in &keys.facts {
        let full_since =
            caches.iter().filter(|(prefix, _)| key.starts_with(prefix)).map(|(_, since)| *since).min();
        let subject = Subject::new(&cluster, key, facts, full_since.unwrap_or(NEVER));
        let unknown_since = keys.unknown_since.into_iter().chain(facts.unknown_since).min();
        let until = unknown_since.unwrap_or(NEVER);
        verdict.judge_key(&subject, until);
        let of_winners = [Subject::judge_winners, Subject::judge_successors, Subject::judge_numbers];
        verdict.violations.extend(of_winners.iter().filter_map(|judge| judge(&subject, until)));
    }
    verdict.violations.extend(history.operations.iter().filter_map(|it| copies::judge(&cluster, it)));
    verdict.violations.extend(crate::one_time::judge(history, &cluster));
    verdict.judge_space(history, &cluster, &keys);
    verdict.violations.sort_by_key(|violation| violation.at);
    verdict
}

impl Verdict {
    fn judge_key(&mut self, subject: &Subject<'_>, unknown_since: Duration) {
        let facts = subject.facts;
        let final_steps =
            STEPS_MAX + FINAL_STEPS_PER_WRITE * registers(facts).map(Register::len).sum::<usize>();
        let mut first_finals: BTreeMap<Option<Kind>, &Read> = BTreeMap::new();
        let mut absences: BTreeMap<usize, &Read> = BTreeMap::new();
        let mut is_broken = false;
        for read in &facts.reads {
            let is_final = read.at.began >= subject.cluster.settled;
            let first_final = whole_content(&read.seen)
                .filter(|_| is_final)
                .map(|kind| *first_finals.entry(kind).or_insert(read));
            let absence = absences.get(&read.at.node).copied();
            let rules = |case: &Case<'_>| {
                judge_answer(case)?;
                absence.map_or(Ok(()), |absence| case.judge_revival(absence))?;
                first_final.map_or(Ok(()), |other| case.judge_agreement(other))
            };
            let steps = if is_final { final_steps } else { STEPS_MAX };
            let decision = if unknown_since <= read.at.ended {
                Decision::Open
            } else {
                decide(subject, read, steps, rules)
            };
            self.count(subject, read, &decision);
            if let Decision::Wrong(breach) = decision
                && !std::mem::replace(&mut is_broken, true)
            {
                let kind = if is_final {
                    "final read"
                } else if read.is_majority {
                    "majority read"
                } else {
                    "read"
                };
                let text = format!("a {kind} found {} {}", read.seen, breach.text);
                let key = Some(subject.key.clone());
                self.violations.push(Violation {
                    rule: breach.rule,
                    at: read.at.ended,
                    node: read.at.node,
                    key,
                    text,
                });
            }
            if read.seen == Seen::String(Found::Values(Vec::new())) {
                absences.insert(read.at.node, read);
            }
            if unknown_since > read.at.ended {
                note_sightings(subject, read);
            }
        }
    }

    fn count(&mut self, subject: &Subject<'_>, read: &Read, decision: &Decision) {
        let is_judged = match decision {
            Decision::Right(limits) => {
                for limit in limits.iter() {
                    *self.limits.entry(limit).or_default() += 1;
                }
                limits.without(Limit::StaleRead) == LimitSet::default()
            }
            Decision::Wrong(_) => true,
            Decision::Open => false,
        };
        for name in
            [share_name(subject, read)].into_iter().chain(read.is_majority.then_some("majority_reads"))
        {
            let share = self.shares.entry(name).or_default();
            share.judged += u64::from(is_judged);
            share.excused += u64::from(!is_judged);
        }
    }

    /// Judges the last refusal of each node.
    fn judge_space(&mut self, history: &History, cluster: &Cluster<'_>, keys: &Keys) {
        for node in 0..cluster.nodes.len() {
            let refusals = history.operations.iter().filter_map(|operation| match operation.action {
                Action::DiskFull { bytes, capacity } if operation.node == node => {
                    Some((operation, bytes, capacity))
                }
                _ => None,
            });
            if let Some((refused, bytes, capacity)) = refusals.max_by_key(|(operation, ..)| operation.began)
                && space::must_have_room(cluster, keys, refused, bytes, capacity)
            {
                let text =
                    "refused a write as disk-full, although all keys were deleted long before".to_owned();
                self.violations.push(Violation {
                    rule: Rule::SpaceReturns,
                    at: refused.ended,
                    node,
                    key: None,
                    text,
                });
            }
        }
    }
}

/// Applies the rules with all limits, and then finds the limits without which the answer would be wrong.
fn decide(subject: &Subject<'_>, read: &Read, steps: usize, rules: impl Fn(&Case<'_>) -> Ruling) -> Decision {
    let attempt = |allowed: LimitSet| {
        let case = Case::new(subject, read, allowed, steps);
        let ruling = rules(&case);
        (case.steps.get() > 0).then_some((ruling, case.applied.get()))
    };
    let is_right = |allowed: LimitSet| matches!(attempt(allowed), Some((Ok(()), _)));
    match attempt(LimitSet::ALL) {
        None => Decision::Open,
        Some((Err(breach), _)) => Decision::Wrong(breach),
        Some((Ok(()), applied)) if applied == LimitSet::default() || is_right(LimitSet::default()) => {
            Decision::Right(LimitSet::default())
        }
        Some((Ok(()), applied)) => {
            // The rarer limits come later in the list, and are dropped first.
            let drop_if_needless = |needed: LimitSet, limit| {
                Some(needed.without(limit)).filter(|rest| is_right(*rest)).unwrap_or(needed)
            };
            Decision::Right(applied.iter().rev().fold(applied, drop_if_needless))
        }
    }
}

fn judge_answer(case: &Case<'_>) -> Ruling {
    let string = Slot { register: &case.subject.facts.string, kind: None };
    match (&case.read.seen, case.subject.policy) {
        (Seen::String(found), Policy::History(strategy)) => case.judge_view(strategy, found),
        (Seen::String(Found::Values(values)), Policy::Siblings) => case.judge_siblings(values),
        (Seen::String(Found::Values(values)), _) if values.len() <= 1 => {
            case.judge_value(string, values.first())
        }
        (Seen::String(_), _) => {
            Err(Breach { rule: Rule::LastWriter, text: "although its policy has no such answer".to_owned() })
        }
        (Seen::Element(kind, name, value), _) => case.judge_element(*kind, name, value.as_ref()),
        (Seen::Elements(kind, elements), _) => case.judge_elements(*kind, elements),
        (Seen::Count(kind, count), _) => case.judge_count(*kind, *count),
        (Seen::WrongType(kind), _) => case.judge_wrong_type(*kind),
    }
}

/// Notes the writes that a read has certainly returned: those whose value no other write can have produced.
fn note_sightings(subject: &Subject<'_>, read: &Read) {
    let case = Case::new(subject, read, LimitSet::ALL, SIGHTING_STEPS_MAX);
    let string = &subject.facts.string;
    let shown: Vec<(Option<&Register>, &Bytes)> = match &read.seen {
        Seen::String(Found::Values(values)) if !read.is_majority => {
            values.iter().map(|value| (Some(string), value)).collect()
        }
        Seen::Element(kind, name, Some(value)) => vec![(case.register(*kind, name), value)],
        Seen::Elements(kind, elements) => {
            elements.iter().map(|(name, value)| (case.register(*kind, name), value)).collect()
        }
        // A count shows each element if no other one was ever written.
        Seen::Count(kind, count @ ..=SIGHTINGS_MAX) if *kind != Kind::List => {
            let elements = subject.facts.elements.get(kind).filter(|elements| elements.len() == *count);
            let registers = elements.into_iter().flat_map(BTreeMap::values).filter(|it| it.puts.len() == 1);
            registers.filter_map(|register| Some((Some(register), register.puts[0].value()?))).collect()
        }
        _ => Vec::new(),
    };
    for (register, value) in shown {
        let Some(register) = register.filter(|it| it.adds.is_empty() && it.patches.is_empty()) else {
            continue;
        };
        let mut sources = case.earlier(&register.puts).filter(|put| put.value() == Some(value));
        if let (Some(put), None) = (sources.next(), sources.next())
            && case.steps.get() > 0
        {
            note_sighting(put, read);
        }
    }
    if let Seen::String(Found::Values(values)) = &read.seen
        && let [sum] = &values[..]
        && !read.is_majority
        && !subject.facts.renewals.is_empty()
    {
        for add in number(sum).map(|sum| case.parts_of(sum)).unwrap_or_default() {
            note_sighting(add, read);
        }
    }
}

fn note_sighting(write: &Write, read: &Read) {
    let mut sightings = write.sightings.borrow_mut();
    // The last one may be that of a pop, which removes what it has read.
    sightings.truncate(SIGHTINGS_MAX - 1);
    sightings.push(read.at);
}

/// The type whose whole content an answer shows; `Some(None)` for the string.
fn whole_content(seen: &Seen) -> Option<Option<Kind>> {
    match seen {
        Seen::String(_) => Some(None),
        Seen::Elements(kind, _) | Seen::Count(kind @ Kind::Stream, _) => Some(Some(*kind)),
        Seen::Element(..) | Seen::Count(..) | Seen::WrongType(_) => None,
    }
}

fn registers(facts: &KeyFacts) -> impl Iterator<Item = &Register> {
    facts.elements.values().flat_map(BTreeMap::values).chain([&facts.string])
}

/// The time from which all writes below a prefix together may exceed the limit of its cache.
fn full_since(keys: &Keys, prefix: &Bytes, limit: u64) -> Duration {
    let mut sizes = Vec::new();
    for (key, facts) in keys.facts.range(prefix.clone()..).take_while(|(key, _)| key.starts_with(prefix)) {
        sizes.extend(keys.unknown_since.into_iter().chain(facts.unknown_since).map(|since| (since, limit)));
        let elements = facts.elements.values().flatten().map(|(name, register)| (name.len(), register));
        for (name_bytes, register) in elements.chain([(0, &facts.string)]) {
            for write in register.lists().into_iter().flatten() {
                let value_bytes = match &write.change {
                    Change::Put(value, _) => value.len(),
                    Change::Patch(offset, bytes) => offset + bytes.len(),
                    Change::Delete | Change::Add(..) | Change::Expire(_) => 0,
                };
                sizes.push((write.at.began, (key.len() + name_bytes + value_bytes) as u64 + ROW_BYTES_MAX));
            }
        }
        // The judge does not keep the fields of a stream.
        let entries = facts.elements.get(&Kind::Stream).into_iter().flat_map(BTreeMap::values);
        sizes.extend(entries.flat_map(|entry| &entry.puts).map(|add| (add.at.began, limit)));
    }
    sizes.sort_unstable();
    let mut sum = 0;
    let full = sizes.into_iter().find(|(_, bytes)| {
        sum += bytes;
        sum >= limit
    });
    full.map_or(NEVER, |(since, _)| since)
}

fn share_name(subject: &Subject<'_>, read: &Read) -> &'static str {
    let kind = match &read.seen {
        Seen::Element(kind, ..) | Seen::Elements(kind, _) | Seen::Count(kind, _) => Some(*kind),
        Seen::WrongType(kind) => *kind,
        Seen::String(_) => None,
    };
    match (kind, subject.policy) {
        (Some(Kind::Hash), _) => "hashes",
        (Some(Kind::Set), _) => "sets",
        (Some(Kind::SortedSet), _) => "sorted_sets",
        (Some(Kind::List), _) => "lists",
        (Some(Kind::Stream), _) => "streams",
        (None, Policy::Lww) => "lww",
        (None, Policy::Counter) => "counter",
        (None, Policy::Siblings) => "siblings",
        (None, Policy::History(_)) => "history",
    }
}

impl fmt::Display for Seen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Seen::String(Found::Values(values)) if values.is_empty() => f.write_str("no value"),
            Seen::String(Found::Values(values)) => {
                f.write_str(&values.iter().map(|value| quoted(value)).collect::<Vec<_>>().join(" and "))
            }
            Seen::String(Found::Fork) => f.write_str("a fork"),
            Seen::Element(_, _, Some(value)) if !value.is_empty() => {
                write!(f, "{} in a collection", quoted(value))
            }
            Seen::Element(..) => f.write_str("a collection"),
            Seen::Elements(_, elements) => write!(f, "{} elements", elements.len()),
            Seen::Count(_, count) => write!(f, "{count} elements"),
            Seen::WrongType(_) => f.write_str("another type"),
        }
    }
}
