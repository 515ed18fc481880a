//! Plays many seeds on all cores, and tells what none of them reached.

use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::{Mutex, mpsc};

/// A sweep with fewer seeds need not reach every situation.
pub const SEEDS_FOR_COVERAGE: u64 = 50;

/// The line of a report that names the situations with a count of zero, if there are any.
pub fn never_happened<'a>(counts: impl Iterator<Item = (&'a str, u64)>) -> Option<String> {
    let never: Vec<&str> = counts.filter(|(_, count)| *count == 0).map(|(name, _)| name).collect();
    (!never.is_empty()).then(|| format!("never happened, so not tested: {}", never.join(", ")))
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
