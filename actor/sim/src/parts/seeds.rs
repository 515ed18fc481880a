//! Plays many seeds on all cores, and tells what none of them reached.

use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Mutex, mpsc};

use super::progress::ProgressLines;

/// A sweep with fewer seeds need not reach every situation.
pub const SEEDS_FOR_COVERAGE: u64 = 50;

/// The line of a report that names the situations with a count of zero, if there are any.
pub fn never_happened<'a>(counts: impl Iterator<Item = (&'a str, u64)>) -> Option<String> {
    let never: Vec<&str> = counts.filter(|(_, count)| *count == 0).map(|(name, _)| name).collect();
    (!never.is_empty()).then(|| format!("never happened, so not tested: {}", never.join(", ")))
}

/// Plays a sweep and shows its progress. `failure` names the failure of a run. The results end with the first seed that
/// returns `Break` with a result, however many threads there are.
///
/// # Errors
/// The first error of `play`.
pub fn sweep<T: Send, E: Send>(
    seeds: Range<u64>,
    shows_progress: bool,
    play: impl Fn(u64) -> Result<ControlFlow<Option<T>, T>, E> + Sync,
    failure: impl Fn(&T) -> Option<String> + Sync,
) -> Result<Vec<T>, E> {
    let progress = ProgressLines::new(seeds.clone(), shows_progress);
    let results = each_seed(seeds, |seed| {
        let result = play(seed);
        if let Ok(ControlFlow::Continue(run) | ControlFlow::Break(Some(run))) = &result {
            progress.add(seed, failure(run));
        }
        match result {
            Ok(ControlFlow::Continue(_)) => ControlFlow::Continue(result),
            _ => ControlFlow::Break(Some(result)),
        }
    });
    progress.end();
    let mut runs = Vec::new();
    for result in results {
        match result? {
            ControlFlow::Continue(run) => runs.push(run),
            ControlFlow::Break(None) => {}
            ControlFlow::Break(Some(last)) => {
                runs.push(last);
                break;
            }
        }
    }
    Ok(runs)
}

/// Calls `run` for each seed, in ascending order of their starts. No further seed starts after a call has returned
/// `Break` or has panicked. Returns the results in the order of the seeds.
pub fn each_seed<T: Send>(
    seeds: Range<u64>,
    run: impl Fn(u64) -> ControlFlow<Option<T>, T> + Sync,
) -> Vec<T> {
    let threads = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let seeds = Mutex::new(seeds);
    let left = || seeds.lock().expect("no panic with the lock held");
    let next = || left().next();
    let (sender, results) = mpsc::channel();
    let run_seeds = || {
        while let Some(seed) = next() {
            let result = catch_unwind(AssertUnwindSafe(|| run(seed))).unwrap_or_else(|panic| {
                *left() = 0..0;
                resume_unwind(panic)
            });
            let result = match result {
                ControlFlow::Continue(result) => Some(result),
                ControlFlow::Break(result) => {
                    *left() = 0..0;
                    result
                }
            };
            // The receiver outlives the threads.
            let _ = sender.send((seed, result));
        }
    };
    std::thread::scope(|scope| (0..threads).for_each(|_| drop(scope.spawn(run_seeds))));
    let mut results: Vec<(u64, Option<T>)> = results.try_iter().collect();
    results.sort_by_key(|(seed, _)| *seed);
    results.into_iter().filter_map(|(_, result)| result).collect()
}
