//! Counts the instructions of hot paths with valgrind and compares them with committed counts.
//!
//! Each count is the difference between a run with N iterations and a run with 2N, which removes start-up and
//! shutdown. The load of the machine does not change the counts. The compiler and the vector instructions of the
//! processor do change them. So the compiler version is pinned, and the comparison is refused on processors without
//! `FEATURE`.
//!
//! `just bench counts` compares with `bench/counts.json`. 5 % more is a regression, and `.ci/nightly` fails.
//! `just bench counts write` accepts the new counts; the commit message then says why.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use serde_json::{Map, Value as Json, json};

use crate::paths::{HotPath, PATHS};
use crate::process::{beside, installed};
use crate::report::{Cell, ResultTable};

/// The committed counts.
const REFERENCE: &str = "bench/counts.json";
/// Increase over the reference that counts as a regression, in percent. Repeated runs differ by less than 1
/// %.
const TOLERANCE: f64 = 5.0;
/// Processor feature that changes the counts.
const FEATURE: &str = "avx2";

/// Counts and compares. With `write`, the counts become the reference.
pub fn run(write: bool) -> Result<()> {
    let valgrind =
        installed("valgrind").context("valgrind is not installed; `.ci/tools nightly` installs it")?;
    if !std::fs::read_to_string("/proc/cpuinfo")?.contains(FEATURE) {
        anyhow::bail!("this processor has no {FEATURE}, so its counts would differ from the reference");
    }
    let mut counts = Vec::new();
    for path in &PATHS {
        counts.push(count(&valgrind, path)?);
    }
    if write {
        let map: Map<String, Json> =
            PATHS.iter().zip(&counts).map(|(path, count)| (path.name.to_owned(), json!(count))).collect();
        std::fs::write(REFERENCE, serde_json::to_string_pretty(&map)? + "\n")?;
    }
    let reference: Map<String, Json> = serde_json::from_slice(&std::fs::read(REFERENCE)?)?;
    let mut table = ResultTable::new(
        "Instructions of the hot paths",
        format!(
            "Per iteration, counted by valgrind. An increase of more than {TOLERANCE} % is a regression."
        ),
        &["path", "instructions", "reference", "change %", "one iteration"],
    );
    let mut worse = Vec::new();
    for (path, count) in PATHS.iter().zip(&counts) {
        let known = reference.get(path.name).and_then(Json::as_u64).context("a reference for each path")?;
        let change = (*count as f64 / known as f64 - 1.0) * 100.0;
        if change > TOLERANCE {
            worse.push(format!("{}: {count} instructions, {change:.1} % above {known}", path.name));
        }
        table.row(vec![
            Cell::text(path.name),
            Cell::Figure(*count as f64, 0),
            Cell::Figure(known as f64, 0),
            Cell::Figure(change, 1),
            Cell::text(path.about),
        ]);
    }
    table.print();
    ensure!(
        worse.is_empty(),
        "{}\nreduce the count, or explain it in the commit message and run `just bench counts write`",
        worse.join("\n")
    );
    Ok(())
}

/// Instructions of one iteration.
fn count(valgrind: &Path, path: &HotPath) -> Result<u64> {
    let once = instructions(valgrind, path.name, path.iterations)?;
    let twice = instructions(valgrind, path.name, 2 * path.iterations)?;
    Ok(twice.saturating_sub(once) / path.iterations as u64)
}

/// Instructions of a process that runs a path `times` times.
fn instructions(valgrind: &Path, path: &str, times: usize) -> Result<u64> {
    eprintln!("{times} iterations of {path}");
    let mut command = Command::new(valgrind);
    command.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=/dev/null"]);
    command.arg(beside("bench")?).args(["path", path, &times.to_string()]);
    let output = command.stdin(Stdio::null()).output()?;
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
