//! `sim searches [WORD]`: the tests of storage and membership that take too long without optimization.

use std::ops::ControlFlow;

use reknit_actor_sim::parts::seeds::each_seed;

use crate::crash_points::searches as storage;
use crate::members::scenarios;
use crate::panics::catch_panic;

/// A name, a test that panics at a fault, and its number of seeds.
type LongTest = (&'static str, fn(u64), u64);

const STORAGE: [LongTest; 5] = [
    ("page_damage", |seed| eprintln!("{}", crate::page_damage::campaign(seed)), 4),
    ("crash_points_of_turns", storage::no_acknowledged_turn_is_lost_wherever_the_disk_fails, 2),
    ("crash_points_of_sorted_runs", |seed| assert!(crate::crash_points::runs::campaign(seed) > 20), 6),
    (
        "crash_points_of_a_compaction",
        |_| storage::no_acknowledged_turn_is_lost_wherever_a_compaction_fails(),
        1,
    ),
    (
        "crash_points_of_a_conversion",
        |_| storage::a_conversion_is_all_or_nothing_wherever_the_disk_fails(),
        1,
    ),
];
const MEMBERSHIP_SEEDS: u64 = 10;

/// Runs the searches with `word` in their name on all cores. Returns the report, and whether they passed.
///
/// # Errors
/// No search has such a name.
pub fn run(word: &str) -> anyhow::Result<(String, bool)> {
    let membership = scenarios::ALL.iter().map(|&(name, test)| (name, test, MEMBERSHIP_SEEDS));
    let chosen = STORAGE.into_iter().chain(membership).filter(|(name, ..)| name.contains(word));
    let runs: Vec<_> =
        chosen.flat_map(|(name, test, seeds)| (0..seeds).map(move |seed| (name, test, seed))).collect();
    anyhow::ensure!(!runs.is_empty(), "no search has '{word}' in its name");
    let results = each_seed(0..runs.len() as u64, |at| {
        let (name, test, seed) = runs[at as usize];
        if seed == 0 {
            eprintln!("{name}");
        }
        let describe = |panic| format!("{name}, seed {seed}: {panic}\n    just sim searches {name}\n");
        ControlFlow::Continue(catch_panic(|| test(seed)).err().map(describe))
    });
    let failures: Vec<String> = results.into_iter().flatten().collect();
    let (word, failed) = (if failures.is_empty() { "PASSED" } else { "FAILED" }, failures.len());
    Ok((
        format!(
            "{}{word} searches: {} runs passed, {failed} failed\n",
            failures.concat(),
            runs.len() - failed
        ),
        failed == 0,
    ))
}
