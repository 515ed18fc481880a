//! Counts the instructions of hot paths with valgrind and compares them with committed counts.
//!
//! Each count is the difference between a run with N iterations and a run with 2N, which removes start-up and
//! shutdown. The load of the machine does not change the counts. The compiler, its options and the vector instructions of the
//! processor do change them. So `.ci/counts` builds this program, and the comparison is refused on processors without `FEATURE`.
//!
//! `just bench counts` compares with the reference. 5 % more is a regression, and `.ci/run` fails.
//! `just bench counts write` accepts the new counts; the commit message then says why.

#![allow(clippy::disallowed_methods, reason = "a sync session of the benchmarks reads the clock")]

mod paths;
#[allow(dead_code, reason = "the benchmarks use the rest")]
#[path = "../../src/stores.rs"]
mod stores;
#[allow(dead_code, reason = "the benchmarks use the rest")]
#[path = "../../src/sync_session.rs"]
mod sync_session;

use std::collections::BTreeMap;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};

use paths::{HotPath, PATHS};

/// The committed counts.
const REFERENCE: &str = "bench/counts/reference.json";
/// Increase over the reference that counts as a regression, in percent. Repeated runs differ by less than 1 %.
const TOLERANCE: f64 = 5.0;
/// Processor feature that changes the counts.
const FEATURE: &str = "avx2";

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => compare(&count_all()?),
        ["write"] => {
            let counts = count_all()?;
            std::fs::write(REFERENCE, serde_json::to_string_pretty(&counts)? + "\n")?;
            compare(&counts)
        }
        ["path", name, times] => paths::run(name, times.parse()?),
        _ => bail!("counts [write] | counts path NAME ITERATIONS"),
    }
}

fn count_all() -> Result<BTreeMap<&'static str, u64>> {
    let has_feature = std::fs::read_to_string("/proc/cpuinfo")?.contains(FEATURE);
    ensure!(has_feature, "this processor has no {FEATURE}, so its counts would differ from the reference");
    PATHS.iter().map(|path| Ok((path.name, count(path)?))).collect()
}

/// Prints a table, and fails if a count has risen too much.
fn compare(counts: &BTreeMap<&str, u64>) -> Result<()> {
    let reference: BTreeMap<String, u64> = serde_json::from_slice(&std::fs::read(REFERENCE)?)?;
    let mut worse = Vec::new();
    println!("{:<8} {:>12} {:>12} {:>8}  one iteration", "path", "instructions", "reference", "change");
    for HotPath { name, about, .. } in &PATHS {
        let count = counts[name];
        let known = *reference.get(*name).with_context(|| format!("{REFERENCE} lacks the path {name}"))?;
        let change = (count as f64 / known as f64 - 1.0) * 100.0;
        println!("{name:<8} {count:>12} {known:>12} {change:>+6.1} %  {about}");
        if change > TOLERANCE {
            worse.push(*name);
        }
    }
    ensure!(
        worse.is_empty(),
        "{} rose by more than {TOLERANCE} %. Reduce the count, or explain it in the commit message and run `just bench counts write`",
        worse.join(" and ")
    );
    Ok(())
}

/// Instructions of one iteration.
fn count(path: &HotPath) -> Result<u64> {
    let once = instructions(path.name, path.iterations)?;
    let twice = instructions(path.name, 2 * path.iterations)?;
    Ok(twice.saturating_sub(once) / path.iterations as u64)
}

/// Instructions of a process that runs a path `times` times.
fn instructions(path: &str, times: usize) -> Result<u64> {
    let mut command = Command::new("valgrind");
    command.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]);
    command.arg(std::env::current_exe()?).args(["path", path, &times.to_string()]);
    let output = command
        .stdin(Stdio::null())
        .output()
        .context("cannot run valgrind; `.ci/tools counts` installs it")?;
    let output_text = String::from_utf8_lossy(&output.stderr);
    if !output.status.success() {
        bail!("{command:?}: {output_text}");
    }
    // The line looks like "==123== I refs: 1,234,567". The number of spaces depends on the version of valgrind.
    let line =
        output_text.lines().find(|line| line.contains("refs:")).context("valgrind prints the count")?;
    let digits: String =
        line.rsplit(':').next().unwrap_or_default().chars().filter(char::is_ascii_digit).collect();
    Ok(digits.parse()?)
}
