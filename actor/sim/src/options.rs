//! The arguments of the simulator.

use std::ops::Range;
use std::path::PathBuf;

use crate::parts::suggest::instead;

/// Maximum number of seeds in one sweep.
const SEEDS_MAX: u64 = 1_000_000;
const NAMES: [&str; 8] =
    ["seeds=", "seed=", "scenario=", "out=", "keep-going", "no-shrink", "help", "schema"];

pub(crate) const USAGE: &str = "\
Arguments:
  seeds=0..100    Plays these random runs, up to the first one that fails. This is the default.
  seed=7          Plays one run, and writes its files even if it passes.
  scenario=FILE   Plays a YAML scenario with its own seed, or with those of seed= or seeds=.
  keep-going      Plays all seeds, and groups the failures.
  no-shrink       Leaves a failing run as it is.
  out=FOLDER      The place for scenario.yaml, trace.txt and report.html. The default is target/sim.
  help            Prints this text.
  schema          Prints the JSON schema of scenarios.
";

#[derive(Default)]
pub(crate) struct Options {
    pub seeds: Option<Range<u64>>,
    pub scenario: Option<PathBuf>,
    pub out: Option<PathBuf>,
    pub keeps_going: bool,
    pub skips_shrinking: bool,
    pub wants_help: bool,
    pub wants_schema: bool,
    /// Not in tests, which share a terminal.
    pub shows_progress: bool,
}

impl Options {
    pub fn read(arguments: &[String]) -> Result<Options, String> {
        let mut options = Options::default();
        for argument in arguments {
            let (name, value) = argument.split_at(argument.find('=').map_or(argument.len(), |at| at + 1));
            match name {
                "seeds=" | "seed=" => {
                    let expected = || {
                        format!(
                            "'{argument}' is invalid; expected seed=7, or seeds=0..100 with 1 to {SEEDS_MAX} seeds"
                        )
                    };
                    options.seeds = Some(seeds(name, value).ok_or_else(expected)?);
                }
                "scenario=" => options.scenario = Some(value.into()),
                "out=" => options.out = Some(value.into()),
                "keep-going" => options.keeps_going = true,
                "no-shrink" => options.skips_shrinking = true,
                "help" | "--help" | "-h" => options.wants_help = true,
                "schema" => options.wants_schema = true,
                _ => return Err(format!("unknown argument '{argument}', {}", instead(name, NAMES))),
            }
        }
        Ok(options)
    }
}

fn seeds(name: &str, value: &str) -> Option<Range<u64>> {
    if name == "seed=" {
        let seed: u64 = value.parse().ok()?;
        return Some(seed..seed.checked_add(1)?);
    }
    let (first, end) = value.split_once("..")?;
    let seeds: Range<u64> = first.parse().ok()?..end.parse().ok()?;
    (1..=SEEDS_MAX).contains(&seeds.end.checked_sub(seeds.start)?).then_some(seeds)
}

/// One argument as a line of arguments has it: in double quotes if necessary.
pub(crate) fn quoted(argument: &str) -> String {
    if is_plain(argument) { argument.to_owned() } else { serde_json::Value::from(argument).to_string() }
}

/// Whether a text needs no quotes, in a line of arguments or in a shell.
pub(crate) fn is_plain(text: &str) -> bool {
    text.chars().all(|c| c.is_alphanumeric() || "=/._-:+".contains(c))
}
