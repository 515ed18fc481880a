//! Tells the [check of losses](crate::referee::losses) the true time, the caches, and the keys that no client deletes.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::model::WallTime;

use super::Harness;
use crate::check::Site;
use crate::clocks::START_MILLIS;
use crate::scenario::calls::CallKind;
use crate::scenario::process::node_config;
use crate::scenario::{ProcessStep, Scenario, Step};

/// The commands that remove nothing under their key.
const KEEPING: [&str; 11] = [
    "HSET",
    "SADD",
    "HINCRBY",
    "HINCRBYFLOAT",
    "ZINCRBY",
    "EXPIRE",
    "PEXPIRE",
    "PERSIST",
    "GET",
    "HGETALL",
    "EXISTS",
];
/// The time in which nodes notice an absent member, and take their turns at dropping.
const DROP_TIME_MAX: Duration = Duration::from_secs(25);
/// The time in which a cluster forms.
const FORMING_TIME_MAX: Duration = Duration::from_secs(10);

/// The prefixes and limits that any node has at any time.
pub(super) fn caches(scenario: &Scenario) -> Vec<(Vec<u8>, u64)> {
    let later = scenario.timeline.iter().filter_map(|timed| match &timed.step {
        Step::Process(_, ProcessStep::Set(name, value)) => Some([(name.clone(), value.clone())].into()),
        _ => None,
    });
    let configs = later.chain([scenario.config.named.clone()]).filter_map(|named| node_config(&named).ok());
    configs.flat_map(|config| config.cache_limits().to_vec()).collect()
}

/// The keys that the clients of a scenario write, and never delete or give another type.
pub(super) fn undeleted_keys(scenario: &Scenario) -> BTreeSet<Vec<u8>> {
    let (mut written, mut deleted) = (BTreeSet::new(), BTreeSet::new());
    for timed in &scenario.timeline {
        match &timed.step {
            Step::Put { key, .. } => _ = written.insert(key.clone()),
            Step::Delete { key, .. } => _ = deleted.insert(key.clone()),
            Step::Call { call, .. } => match &call.kind {
                CallKind::Redis(commands) if commands.iter().all(|words| !words[0].starts_with("FLUSH")) => {
                    for words in commands {
                        let named = words[1..].iter().map(|word| word.clone().into_bytes());
                        if KEEPING.contains(&words[0].as_str()) {
                            written.extend(named.take(1))
                        } else {
                            deleted.extend(named)
                        }
                    }
                }
                CallKind::List { .. } | CallKind::Watch { .. } | CallKind::Read { .. } => {}
                _ => return BTreeSet::new(),
            },
            _ => {}
        }
    }
    &written - &deleted
}

impl Harness {
    /// Nodes have turns all the time, so the time of the last one is close enough for the next.
    pub(super) fn show_true_time(&self, at: Duration) {
        self.referee.lock().losses.true_time = WallTime(START_MILLIS).after(at);
    }

    /// An absence ends with this step. If it was the only kind of fault, large expired values must have gone meanwhile.
    pub(super) fn judge_space(&mut self, at: Duration, step: &Step) {
        if !matches!(step, Step::Heal | Step::Restart(_))
            || self.has_sites()
            || self.oracle.has_rules()
            || self.referee.lock().removals.is_any_renewal_at_risk()
        {
            return;
        }
        let faults = Vec::from_iter(
            self.scenario.timeline.iter().filter(|timed| timed.at < at && !timed.step.is_of_client()),
        );
        let is_absence = |step: &Step| matches!(step, Step::Isolate(_) | Step::Crash { .. });
        let is_plain = |step: &Step| is_absence(step) || matches!(step, Step::Heal | Step::Restart(_));
        let Some(last) = faults.last().filter(|last| is_absence(&last.step)) else { return };
        if faults.iter().all(|timed| is_plain(&timed.step) && timed.at >= FORMING_TIME_MAX) {
            let (calm, patience) = (
                WallTime(START_MILLIS).after(last.at),
                self.slowest_timing().tombstone_grace + DROP_TIME_MAX,
            );
            for node in self.judged_nodes() {
                let found = self.referee.lock().overdue_value(node, calm, patience);
                found.into_iter().for_each(|finding| self.report(at, Site::Dump, Some(node), finding));
            }
        }
    }
}
