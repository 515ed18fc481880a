//! Benchmarks of Reknit, side by side with other servers and other sync algorithms.
//!
//! All figures of one table come from one run on one machine. Figures from a model are marked as such.
//!
//! The parts are `speed`, `bulk`, `lag`, `rejoin`, `partitions`, `sync`, `simulator`, `overload` and `scale`.
//! The last one measures what 0 to a million keys, and 1 to 7 nodes, cost in start time, memory, disk and
//! speed. `docs/results.md` describes the figures. `plain` and `quick` do not use the optimized build of
//! `deploy/build`.
//!
//! Times depend on the machine and on its other work. Compare ratios within one run first, then processor
//! time per operation. A shortcut in the node stays only if it brings 5 %.

#![allow(clippy::disallowed_methods, reason = "a benchmark needs clocks and threads")]

mod against;
mod bare;
mod bulk;
mod conditions;
mod etcd;
mod lag;
mod load;
mod other_schemes;
mod overload;
mod partitions;
mod process;
mod redis;
mod rejoin;
mod report;
mod scale;
mod simulator;
mod size;
mod speed;
mod stores;
mod sync;
mod sync_session;
mod training;

use std::path::Path;

use anyhow::{Result, bail, ensure};
use report::ResultTable;
use size::BenchSize;

/// Folder of the report.
const FOLDER: &str = "target/bench";

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => run_parts(&BenchSize::full(), &PARTS),
        ["quick"] => run_parts(&BenchSize::quick(), &PARTS),
        ["quick", ref parts @ ..] if are_parts(parts) => run_parts(&BenchSize::quick(), parts),
        ["against", program] => against::run(Path::new(program)).map(|table| table.print()),
        ["partitions", table] if partitions::TABLES.contains(&table) => {
            print_table(&BenchSize::full(), table)
        }
        ["quick", "partitions", table] if partitions::TABLES.contains(&table) => {
            print_table(&BenchSize::quick(), table)
        }
        ["train"] => training::run(),
        ["serve", port, "constant", _] => bare::serve_constant(port.parse()?),
        ["serve", port, "redb", folder] => bare::serve_redb(port.parse()?, Path::new(folder)),
        ref parts if are_parts(parts) => run_parts(&BenchSize::full(), parts),
        _ => bail!(
            "bench [quick] [{}]... | bench [quick] partitions [{}] | bench against PROGRAM | bench train",
            PARTS.join(" | "),
            partitions::TABLES.join(" | ")
        ),
    }
}

/// All parts in their order. `overload` must be the last one, because it pins this process to one processor.
const PARTS: [&str; 10] =
    ["speed", "conditions", "bulk", "lag", "rejoin", "scale", "partitions", "sync", "simulator", "overload"];

fn are_parts(names: &[&str]) -> bool {
    names.iter().all(|name| PARTS.contains(name))
}

/// Prints one table of the part `partitions`.
fn print_table(size: &BenchSize, name: &str) -> Result<()> {
    partitions::run(size, &[name])?.iter().for_each(ResultTable::print);
    Ok(())
}

fn run_parts(size: &BenchSize, parts: &[&str]) -> Result<()> {
    let mut tables: Vec<ResultTable> = Vec::new();
    let mut failed = Vec::new();
    for part in PARTS.into_iter().filter(|part| parts.contains(part)) {
        let began = std::time::Instant::now();
        match measure(size, part) {
            Ok(new) => {
                new.iter().for_each(ResultTable::print);
                tables.extend(new);
            }
            // The report still contains the other parts.
            Err(error) => failed.push(format!("{part}: {error:#}")),
        }
        eprintln!("{part}: {:.0} s", began.elapsed().as_secs_f64());
    }
    report::write(Path::new(FOLDER), &tables)?;
    println!("\nThe same tables are in {FOLDER}/report.json and {FOLDER}/report.html.");
    ensure!(failed.is_empty(), "{}", failed.join("\n"));
    Ok(())
}

fn measure(size: &BenchSize, part: &str) -> Result<Vec<ResultTable>> {
    Ok(match part {
        "speed" => speed::run(size)?,
        "conditions" => vec![conditions::run(size)?],
        "bulk" => vec![bulk::table(size.keys.last().copied().unwrap_or_default())?],
        "lag" => vec![lag::run(size)?],
        "rejoin" => vec![rejoin::table(&size.missed)?],
        "scale" => scale::run(size)?,
        "partitions" => partitions::run(size, &partitions::TABLES)?,
        "sync" => sync::tables(&size.entries)?,
        "simulator" => vec![simulator::run(size)?],
        _ => vec![overload::run(size)?],
    })
}
