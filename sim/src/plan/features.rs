//! The features that a plan has, whichever kind of run drew it. A sweep names the pairs that none of its plans had.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::model::Policy;

use crate::referee::collections::kind_of;
use crate::referee::loss_notes::CLOCK_ERROR_MAX;
use crate::scenario::calls::CallKind;
use crate::scenario::{ProcessStep, Scenario, Step};

/// A bad state *lasts* if it goes on for this long.
pub(super) const LASTING: Duration = Duration::from_secs(45);

type Feature = (&'static str, fn(&Scenario) -> bool);

const FEATURES: [Feature; 23] = [
    ("link layer", |run| run.sites.are_used()),
    ("hubs", |run| run.sites.links.iter().any(|link| !link.is_mutual)),
    ("backlog", has_backlog),
    ("placement", |run| run.placements().next().is_some()),
    ("collections", |run| has_command(run, |name| kind_of(name).is_some())),
    ("deadlines", |run| {
        has_command(run, |name| name.ends_with("EXPIRE"))
            || has(run, |step| matches!(step, Step::Put { options, .. } if options.ttl.is_some()))
    }),
    ("siblings", |run| has_policy(run, |policy| policy == Policy::Siblings)),
    ("counters", |run| has_policy(run, |policy| policy == Policy::Counter)),
    ("histories", |run| has_policy(run, Policy::is_history)),
    ("eviction", |run| run.sets("cache_limits")),
    ("Sentinel", |run| run.sets("redis_port")),
    ("small disk", |run| run.config.disk_size.is_some()),
    ("wrong clock", |run| lasts(run, ends_wrong_clock)),
    ("absent member", |run| lasts(run, ends_absence)),
    ("crash", |run| has(run, |step| matches!(step, Step::Crash { .. }))),
    ("orderly stop", |run| has(run, |step| matches!(step, Step::Process(_, ProcessStep::Stop)))),
    ("reload", |run| has(run, |step| matches!(step, Step::Process(_, ProcessStep::Reload)))),
    ("replaced disk", |run| {
        has(run, |step| matches!(step, Step::Wipe(_) | Step::Restore(_) | Step::Clone { .. }))
    }),
    ("corruption", |run| has(run, Step::may_corrupt)),
    ("join", |run| has(run, |step| matches!(step, Step::Join(_)))),
    ("departure", |run| has(run, |step| matches!(step, Step::Remove(_) | Step::Leave(_)))),
    ("read-only", |run| has(run, |step| matches!(step, Step::Mode { .. }))),
    ("upgrade", |run| has(run, |step| matches!(step, Step::Downgrade(_)))),
];

/// The pairs of features that plans have had together. A feature also forms a pair with itself.
#[derive(Clone, Debug, Default)]
pub(crate) struct DrawnPairs(BTreeSet<(usize, usize)>);

impl DrawnPairs {
    pub fn add(&mut self, run: &Scenario) {
        let drawn = Vec::from_iter((0..FEATURES.len()).filter(|at| FEATURES[*at].1(run)));
        self.0.extend(drawn.iter().flat_map(|one| drawn.iter().map(|other| (*one, *other))));
    }

    /// One line for the features that no plan had, and one for each other feature that has never met a later one.
    pub fn missing(&self) -> Vec<String> {
        let (drawn, never): (Vec<usize>, _) =
            (0..FEATURES.len()).partition(|at| self.0.contains(&(*at, *at)));
        let line = |title: String, features: Vec<usize>| {
            let names = Vec::from_iter(features.iter().map(|at| FEATURES[*at].0));
            (!names.is_empty()).then(|| format!("{title}: {}", names.join(", ")))
        };
        let unmet = drawn.iter().filter_map(|one| {
            let others =
                drawn.iter().copied().filter(|other| other > one && !self.0.contains(&(*one, *other)));
            line(format!("never drawn with {}", FEATURES[*one].0), others.collect())
        });
        line("never drawn".to_owned(), never).into_iter().chain(unmet).collect()
    }
}

fn has(run: &Scenario, is_it: impl Fn(&Step) -> bool) -> bool {
    run.timeline.iter().any(|timed| is_it(&timed.step))
}

fn has_policy(run: &Scenario, is_it: impl Fn(Policy) -> bool) -> bool {
    run.config.policies.rules().any(|(_, policy)| is_it(policy))
}

fn has_command(run: &Scenario, is_it: impl Fn(&str) -> bool) -> bool {
    has(run, |step| match step {
        Step::Call { call, .. } => {
            matches!(&call.kind, CallKind::Redis(commands) if commands.iter().any(|words| is_it(&words[0])))
        }
        _ => false,
    })
}

/// Whether the values of a run occupy one of its links for a minute.
fn has_backlog(run: &Scenario) -> bool {
    let size = |step: &Step| if let Step::Put { value, .. } = step { value.len() as u64 } else { 0 };
    let bytes = run.timeline.iter().map(|timed| size(&timed.step)).sum();
    run.sites.links.iter().any(|link| link.time_of(bytes) >= Duration::from_secs(60))
}

/// `ends` tells whether its second step ends the state that the first begins. It gives `None` if that begins none.
fn lasts(run: &Scenario, ends: fn(&Step, &Step) -> Option<bool>) -> bool {
    let mut beginnings =
        run.timeline.iter().enumerate().filter(|(_, timed)| ends(&timed.step, &timed.step).is_some());
    beginnings.any(|(place, begin)| {
        let end = run.timeline[place + 1..].iter().find(|later| ends(&begin.step, &later.step) == Some(true));
        end.map_or(run.end(), |end| end.at) >= begin.at + LASTING
    })
}

fn ends_wrong_clock(begin: &Step, later: &Step) -> Option<bool> {
    let (Step::Skew(node, millis) | Step::Jump(node, millis)) = begin else { return None };
    let is_wrong = Duration::from_millis(millis.unsigned_abs()) > CLOCK_ERROR_MAX;
    // A jump back corrects an earlier one.
    (is_wrong && !matches!(begin, Step::Jump(_, ..0)))
        .then(|| matches!(later, Step::Skew(other, _) | Step::Jump(other, _) if other == node))
}

fn ends_absence(begin: &Step, later: &Step) -> Option<bool> {
    match begin {
        Step::Isolate(_) => Some(*later == Step::Heal),
        Step::Crash { node, .. } | Step::Process(node, ProcessStep::Stop) => {
            Some(matches!(later, Step::Restart(other) | Step::Remove(other) if other == node))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::parse::parse;

    #[test]
    fn a_sweep_names_the_features_and_pairs_that_no_plan_had() {
        let mut pairs = DrawnPairs::default();
        for steps in [
            "1s skew a +2h, 2s redis a HSET k f v, 60s skew a +0s",
            "1s crash a, 2s redis b SADD k m, 3s restart a",
        ] {
            pairs.add(&parse("test", &format!("cluster: {{ nodes: a b }}\ntimeline: [{steps}]")).unwrap());
        }

        let [never, unmet] = &pairs.missing()[..] else { panic!("{:?}", pairs.missing()) };
        assert!(
            never.starts_with("never drawn: link layer, hubs, backlog, placement, deadlines,"),
            "{never}"
        );
        assert!(never.contains("absent member"), "{never}");
        assert_eq!(unmet, "never drawn with wrong clock: crash");
    }
}
