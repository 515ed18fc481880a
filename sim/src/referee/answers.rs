//! ANSWER: a reply follows from a row that its node held during the request.

use std::cell::LazyCell;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{
    Ack, Causality, Condition, Dot, Mode, Now, Policy, Refusal, Reply, Request, Version, WallTime,
};

use super::absences::PATIENCE_MIN;
use super::ledger::{KeyLedger, RowMoment};
use super::meaning::number;
use super::state::{Absence, OpenRequest, Referee, RequestName, RequestPart};
use crate::check::Finding;
use crate::check::promises::{ANSWER, WRITABLE};
use crate::check::version_text::ValueText;
use crate::oracle::steps::write_of;

/// A node that has been alone for this long must take writes: the 30 s of docs/operations.md, and time to notice it.
const ALONE_MAX: Duration = Duration::from_secs(40);

/// One part of a reply.
enum PartAnswer<'a> {
    Values(&'a [Version]),
    /// The new version, and the value that the client was told.
    Written(Dot, Option<&'a Version>),
    /// Whether the condition held.
    Condition(bool),
}

/// The fault of an answer, if it has one. `None` if the model does not know the right answer.
type Ruling = Option<Result<(), String>>;

impl Referee {
    /// A request has reached a node.
    pub(super) fn asked(&mut self, node: usize, now: Now, name: RequestName, request: Request) {
        if let Request::Import { entries } = &request {
            for entry in entries {
                let ledger = self.keys.entry(entry.key.clone()).or_default();
                ledger.upset_at = self.moment + 1;
                self.held.row_upset(&entry.key);
                self.processes.entry(node).or_default().imported.insert(entry.version.dot);
            }
        }
        let parts = match &request {
            Request::Get { key } | Request::Read { key, .. } => vec![(key, Condition::None, None)],
            Request::Put { key, condition, .. }
            | Request::Patch { key, condition, .. }
            | Request::Delete { key, condition, .. }
            | Request::Add { key, condition, .. }
            | Request::AddDecimal { key, condition, .. }
            | Request::Expire { key, condition, .. } => vec![(key, condition.clone(), Some(request.clone()))],
            Request::Atomic { steps } => {
                steps.iter().map(|step| (&step.key, step.condition.into(), write_of(step))).collect()
            }
            _ => return,
        };
        let is_copy = self.processes.entry(node).or_default().is_copy == Some(true);
        let parts = parts.into_iter().map(|(key, condition, write)| {
            let clears = match write {
                Some(Request::Delete { .. }) => key.element().is_none(),
                Some(Request::Put { .. }) => key.owner().is_none(),
                _ => false,
            };
            if clears || key.names_ranges() {
                self.removals.cleared.insert((node, key.owner().unwrap_or_else(|| key.clone())));
            }
            let row = self.keys.entry(key.clone()).or_default().moment(node, is_copy);
            let meets_collection = condition == Condition::Absent && self.has_collection(node, key, now.wall);
            RequestPart { key: key.clone(), condition, write, rows: vec![row], meets_collection }
        });
        let parts = parts.collect();
        let open = OpenRequest { parts, request, began: now.mono, wall: now.wall };
        // A forwarded request may arrive twice.
        self.processes.entry(node).or_default().open.entry(name).or_insert(open);
    }

    /// A node replies to a request that it has not forwarded.
    pub(super) fn answered(&mut self, node: usize, name: RequestName, reply: &Reply) {
        let process = self.processes.entry(node).or_default();
        process.forwarded.remove(&name);
        let Some(open) = process.open.remove(&name) else { return };
        self.judge_refusal(node, &open, reply);
        let process = &self.processes[&node];
        // Steps on several partitions cannot wait.
        let may_wait = open.parts.len() == 1 || process.rules.partitions().is_empty();
        let is_hasty = may_wait && process.last_turn.since(open.began) < PATIENCE_MIN;
        let is_read = matches!(open.request, Request::Get { .. } | Request::Read { .. });
        let from = if is_read { open.wall } else { self.losses.earliest_write_time(open.wall) };
        for (position, part) in open.parts.iter().enumerate() {
            let Some(answer) = answer_to(part, position, reply) else { continue };
            let ledger = self.keys.get_mut(&part.key).expect("the request has added it");
            let case =
                AnswerCase { ledger, part, policy: self.policies.of(&part.key), from, until: self.latest };
            let ruling = match answer {
                PartAnswer::Values(told) => best(part.rows.iter().map(|row| case.read(row, told))),
                PartAnswer::Condition(false) if part.meets_collection => Some(Ok(())),
                PartAnswer::Condition(held) => best(part.rows.iter().map(|row| case.condition(row, held))),
                PartAnswer::Written(dot, told) => case.write(dot, told),
            };
            let is_absent = match answer {
                PartAnswer::Values(told) => {
                    told.is_empty() && part.rows.iter().all(|row| row.dots.is_empty())
                }
                PartAnswer::Written(dot, _) => {
                    builds_on_row(part) && ledger.versions.get(&dot).is_some_and(|it| it.base.dots.is_empty())
                }
                PartAnswer::Condition(_) => false,
            };
            if is_absent {
                let is_write = matches!(answer, PartAnswer::Written(..));
                self.absences.push(Absence { node, key: part.key.clone(), is_write, is_hasty });
            }
            let kind = match (&answer, &part.write) {
                (PartAnswer::Values(_), _) => "reads",
                (PartAnswer::Written(dot, _), Some(Request::Add { delta, .. })) => {
                    ledger.versions.entry(*dot).and_modify(|known| known.added = Some(*delta));
                    "sums"
                }
                (PartAnswer::Written(dot, _), Some(Request::Expire { .. })) => {
                    ledger.versions.entry(*dot).and_modify(|known| known.is_renewal = true);
                    "conditions"
                }
                (PartAnswer::Written(..), _) if !is_conditional(part) => "writes",
                _ => "conditions",
            };
            self.shares.add(kind, ruling.is_some());
            if let Some(Err(text)) = ruling {
                self.findings.push((node, Finding::of_key(ANSWER, &part.key, text)));
            }
        }
    }

    /// WRITABLE: a node that is alone takes plain writes of the partitions of which it has data.
    fn judge_refusal(&mut self, node: usize, open: &OpenRequest, reply: &Reply) {
        let Request::Put { key, condition: Condition::None, ack: Ack::Local, .. } = &open.request else {
            return;
        };
        let Reply::Refused(refusal @ (Refusal::Unserved { .. } | Refusal::Mode(Mode::Syncing))) = reply
        else {
            return;
        };
        let process = &self.processes[&node];
        let partition = process.rules.partition_of(key.as_bytes());
        let mut held = self.keys.iter().filter(|(_, ledger)| !ledger.dots(node).is_empty());
        if process.alone_since + ALONE_MAX <= open.began
            && held.any(|(key, _)| process.rules.partition_of(key.as_bytes()) == partition)
        {
            let text = format!("refused a write after {ALONE_MAX:?} without a peer: {refusal}");
            self.findings.push((node, Finding::of_key(WRITABLE, key, text)));
        }
    }
}

/// `None` for an error, which is always allowed.
fn answer_to<'a>(part: &RequestPart, position: usize, reply: &'a Reply) -> Option<PartAnswer<'a>> {
    Some(match reply {
        Reply::Value(Some(new)) if part.write.is_some() => PartAnswer::Written(new.dot, Some(new)),
        Reply::Value(found) => PartAnswer::Values(found.as_slice()),
        Reply::Siblings { live, .. } => PartAnswer::Values(live),
        Reply::Written { id, .. } => PartAnswer::Written(id.dot, None),
        Reply::Refused(Refusal::Condition { .. }) => PartAnswer::Condition(false),
        Reply::StepRefused { index, refusal: Refusal::Condition { .. } } if *index as usize == position => {
            PartAnswer::Condition(false)
        }
        Reply::Applied(outcomes) => {
            let outcome = outcomes.get(position)?;
            outcome
                .written
                .map_or(PartAnswer::Condition(true), |id| PartAnswer::Written(id.dot, outcome.values.first()))
        }
        _ => return None,
    })
}

/// Whether a write would have had another outcome on a string with a value.
fn builds_on_row(part: &RequestPart) -> bool {
    let is_increment = matches!(part.write, Some(Request::Add { .. } | Request::AddDecimal { .. }));
    part.key.owner().is_none() && (is_increment || part.condition == Condition::Absent)
}

fn is_conditional(part: &RequestPart) -> bool {
    !matches!(part.condition, Condition::None | Condition::Saw(_))
        || matches!(part.write, Some(Request::Expire { .. }))
}

/// An answer is right if it fits one of several states.
fn best(rulings: impl Iterator<Item = Ruling>) -> Ruling {
    rulings.max_by_key(|ruling| (matches!(ruling, Some(Ok(()))), ruling.is_none()))?
}

fn require(is_right: bool, fault: impl FnOnce() -> String) -> Ruling {
    Some(if is_right { Ok(()) } else { Err(fault()) })
}

fn show(values: &[Bytes]) -> String {
    format!("[{}]", values.iter().map(|value| ValueText(value).to_string()).collect::<Vec<_>>().join(", "))
}

struct AnswerCase<'a> {
    ledger: &'a KeyLedger,
    part: &'a RequestPart,
    policy: Policy,
    /// The bounds of the node's hybrid clock.
    from: WallTime,
    until: WallTime,
}

impl AnswerCase<'_> {
    /// Judges by the values of a row, at each time that the node's clock can have shown.
    fn by_values(&self, row: &RowMoment, judge: impl Fn(&[Bytes]) -> Ruling) -> Ruling {
        let deadlines = row.dots.iter().filter_map(|dot| self.ledger.version(*dot).expires_at);
        let times = deadlines.filter(|at| (self.from..=self.until).contains(at)).chain([self.from]);
        best(times.map(|at| judge(&self.ledger.values(self.policy, &row.dots, at)?)))
    }

    fn overlooked(&self, row: &RowMoment) -> Option<String> {
        let missing = self.ledger.version(*row.missing.first()?);
        // The node may have asked a peer that has the delete.
        self.ledger.lasts_from(missing.stamp).then(|| {
            format!(
                "took the key for absent, but {} is only corrupt or not copied yet",
                ValueText(&missing.value)
            )
        })
    }

    fn read(&self, row: &RowMoment, told: &[Version]) -> Ruling {
        if let Some(fault) = self.overlooked(row).filter(|_| told.is_empty() && row.dots.is_empty()) {
            return Some(Err(fault));
        }
        let mut told: Vec<Bytes> = told.iter().map(|version| version.value.clone()).collect();
        told.sort();
        self.by_values(row, |right| {
            require(told == right, || format!("a read found {}, not {}", show(&told), show(right)))
        })
    }

    fn condition(&self, row: &RowMoment, held: bool) -> Ruling {
        if !is_conditional(self.part) {
            return require(held, || "a write without a condition was refused for its condition".into());
        }
        if let Some(fault) = self.overlooked(row).filter(|_| row.dots.is_empty()) {
            return Some(Err(fault));
        }
        self.by_values(row, |values| {
            let matches = |tags: &[_]| match row.dots[..] {
                _ if values.is_empty() => Some(false),
                [only] if !self.policy.is_history() => Some(tags.contains(&self.ledger.version(only).uuid())),
                _ => None,
            };
            let holds = match &self.part.condition {
                _ if values.is_empty() && matches!(self.part.write, Some(Request::Expire { .. })) => false,
                Condition::None | Condition::Saw(_) => true,
                Condition::Exists => !values.is_empty(),
                Condition::Absent => values.is_empty(),
                Condition::Matches(tags) => matches(tags)?,
                Condition::Differs(tags) => !matches(tags)?,
            };
            require(held == holds, || {
                format!("took {:?} for {held} on {}", self.part.condition, show(values))
            })
        })
    }

    fn write(&self, dot: Dot, told: Option<&Version>) -> Ruling {
        let Some(known) = self
            .ledger
            .versions
            .get(&dot)
            .filter(|_| self.part.rows.iter().any(|row| row.dots.contains(&dot)))
        else {
            return Some(Err(format!("acknowledged {dot}, which never was in its row")));
        };
        let (new, write) = (&known.version, self.part.write.as_ref()?);
        let is_beaten =
            |lost: &Version| matches!(write, Request::Delete { .. }) && lost.causality == Causality::None;
        let is_blind = matches!(write, Request::Put { .. }) && !is_conditional(self.part);
        // A write does not read the old edits of a history, and succeeds if only these are corrupt. It still descends from them.
        let ancestors = LazyCell::new(|| self.ledger.ancestors(new));
        let is_overlooked = |dot: &&Dot| {
            let lost = self.ledger.version(**dot);
            !is_blind && !is_beaten(lost) && !ancestors.contains(*dot)
        };
        if let Some(missing) = known.base.missing.iter().find(is_overlooked) {
            return Some(Err(format!(
                "changed a corrupt record without {missing}, which another member has"
            )));
        }
        if super::losses::evicts_string(write) {
            // An expired value is evicted, too. VANISH judges the reason.
            return require(!new.is_live_at(self.until.0), || {
                format!("an eviction left {}", ValueText(&new.value))
            });
        }
        if let Err(fault) = self.condition(&known.base, true)? {
            return Some(Err(fault));
        }
        match write {
            Request::Put { value, .. } | Request::Patch { value, .. } => {
                require(!new.tombstone && new.value == value, || format!("stored {}", ValueText(&new.value)))
            }
            Request::Delete { .. } => {
                require(self.ledger.values(self.policy, &[dot], self.from)?.is_empty(), || {
                    format!("a delete left {}", ValueText(&new.value))
                })
            }
            Request::Add { delta, .. } => self.by_values(&known.base, |old| {
                let right = old.first().map_or(Some(0), |old| number(old))?.checked_add(*delta)?;
                let wrong = told.into_iter().chain([new]).find(|sum| number(&sum.value) != Some(right));
                Some(wrong.map_or(Ok(()), |sum| {
                    Err(format!("{} + {delta} gave {}", show(old), ValueText(&sum.value)))
                }))
            }),
            Request::Expire { .. } => self.by_values(&known.base, |old| {
                require(old == [new.value.clone()], || {
                    format!("a new deadline changed {} to {}", show(old), ValueText(&new.value))
                })
            }),
            _ => None,
        }
    }
}
