//! The number of cases that a slow test plays: a few, or all if `REKNIT_ALL_CASES` is set, as in `.ci/run`.

use std::ops::Range;

use proptest::test_runner::{Config, FileFailurePersistence};

pub(crate) fn few_or_all<T>(few: T, all: T) -> T {
    if std::env::var_os("REKNIT_ALL_CASES").is_some() { all } else { few }
}

/// The settings of a property test with this many cases. Those that have ever failed always run.
pub(crate) fn of_property(all: u32) -> Config {
    let folder = FileFailurePersistence::SourceParallel("tests/proptest-regressions");
    Config { cases: few_or_all(all.div_ceil(8), all), ..Config::with_failure_persistence(folder) }
}

/// The first seed, or this many. `REKNIT_STORE_SEEDS=FIRST..END` chooses others.
pub(crate) fn seeds(all: u64) -> Range<u64> {
    let Ok(text) = std::env::var("REKNIT_STORE_SEEDS") else { return 0..few_or_all(1, all) };
    let range = text.split_once("..").and_then(|(first, end)| Some(first.parse().ok()?..end.parse().ok()?));
    range.expect("REKNIT_STORE_SEEDS has the form FIRST..END")
}
