//! Plays the runs of many seeds on all processors.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use indicatif::ProgressBar;

use super::{PartitionRun, run};
use crate::panics::catch_panic;
use crate::run::WorldKind;
use crate::sweep::{FailureGroup, ProgressLines, add_failure, progress_bar};

/// The result of many runs.
#[derive(Debug, Default)]
pub struct PartitionSweep {
    runs: usize,
    failed: usize,
    acknowledged: usize,
    dropped: usize,
    removed: usize,
    /// Failures, grouped by the violated promise.
    failures: Vec<FailureGroup>,
    /// The steps and events, if there was only one run.
    story: String,
}

/// Plays a scenario, or random runs, with many seeds.
#[allow(clippy::disallowed_methods, reason = "the runs are independent of each other")]
pub fn sweep(
    scenario: Option<&str>,
    seeds: Range<u64>,
    world: WorldKind,
    shows_progress: bool,
) -> PartitionSweep {
    let count = seeds.end - seeds.start;
    let bar = if shows_progress && count > 1 { progress_bar(count) } else { ProgressBar::hidden() };
    let progress = ProgressLines::new(seeds.start, &bar);
    let next = AtomicU64::new(seeds.start);
    let results = Mutex::new((PartitionSweep::default(), BTreeMap::new()));
    let work = || {
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if seed >= seeds.end {
                return;
            }
            let run = catch_panic(|| run(scenario, seed, world));
            let run =
                run.unwrap_or_else(|text| PartitionRun { violations: vec![text], ..Default::default() });
            let violation = run.violations.first().cloned();
            progress.add(seed, violation.as_deref().map(signature));
            let (sweep, violations) = &mut *results.lock().expect("no panic with the lock held");
            sweep.runs += 1;
            sweep.acknowledged += run.acknowledged;
            sweep.dropped += run.dropped;
            sweep.removed += run.removed;
            violations.extend(violation.map(|violation| (seed, violation)));
            if count == 1 {
                sweep.story = run.story;
            }
        }
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(work))));
    progress.end();
    bar.finish_and_clear();
    let (mut sweep, violations) = results.into_inner().expect("no panic with the lock held");
    sweep.failed = violations.len();
    for (seed, violation) in violations {
        let again = || {
            let scenario = scenario.map(|name| format!("scenario={name} ")).unwrap_or_default();
            format!("again: just sim partitions {scenario}seed={seed} world={}", world.word())
        };
        add_failure(&mut sweep.failures, signature(&violation), seed, &violation, again);
    }
    sweep
}

/// The violated promise.
fn signature(violation: &str) -> String {
    violation.split(':').next().unwrap_or_default().to_owned()
}

impl PartitionSweep {
    /// Whether all runs kept the promises.
    pub fn has_passed(&self) -> bool {
        self.failed == 0
    }

    /// The report. `name` is the name of the scenario.
    pub fn text(&self, name: &str) -> String {
        let PartitionSweep { runs, failed, acknowledged, dropped, removed, failures, story } = self;
        let failures: String = failures.iter().map(|failure| failure.text() + "\n").collect();
        format!(
            "{story}{failures}{name}: {runs} runs, {failed} failed; {acknowledged} acknowledged writes, {dropped} dropped replicas, \
             {removed} random removals"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_report_ends_with_a_command_that_repeats_the_first_failure() {
        let mut sweep = PartitionSweep { runs: 9, failed: 2, ..PartitionSweep::default() };
        for seed in [3, 5] {
            let again = || format!("again: just sim partitions seed={seed} world=fast");
            add_failure(&mut sweep.failures, signature("DUR: k1 at a"), seed, "DUR: k1 at a", again);
        }
        let lines = "DUR in 2 seeds: 3, 5\n    DUR: k1 at a\n    again: just sim partitions seed=3 world=fast\nrandom: 9 runs";
        assert!(sweep.text("random").starts_with(lines), "{}", sweep.text("random"));
    }
}
