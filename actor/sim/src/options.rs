//! The arguments of the simulator.

use std::ops::Range;
use std::path::PathBuf;

use crate::density::Density;
use crate::parts::arguments::{arguments, seed, seeds};
use crate::parts::suggest::instead;

/// Maximum number of seeds in one sweep.
const SEEDS_MAX: u64 = 1_000_000;
const NAMES: [&str; 11] = [
    "seeds=",
    "seed=",
    "density=",
    "scenario=",
    "out=",
    "keep-going",
    "shrink",
    "no-shrink",
    "quiet",
    "help",
    "schema",
];

pub(crate) const USAGE: &str = "\
Arguments, also as --seed 7:
  seeds=0..100    Plays these random runs, up to the first one that fails. This is the default.
  seed=7          Plays one run, and writes its files even if it passes.
  density=storm   Gives all random runs this density of faults and requests: calm, rough, storm or aimed. By default, each seed draws its own.
  scenario=FILE   Plays a YAML scenario with its own seed, or with those of seed= or seeds=.
  keep-going      Plays all seeds, and groups the failures.
  no-shrink       Leaves a failing run as it is.
  quiet           Shows no progress.
  out=FOLDER      The place for scenario.yaml, trace.txt and report.html. The default is target/sim.
  help            Prints this text.
  schema          Prints the JSON schema of scenarios.
";

#[derive(Default)]
pub(crate) struct Options {
    pub seeds: Option<Range<u64>>,
    pub density: Option<Density>,
    pub scenario: Option<PathBuf>,
    pub out: Option<PathBuf>,
    pub keeps_going: bool,
    pub skips_shrinking: bool,
    pub is_quiet: bool,
    pub wants_help: bool,
    pub wants_schema: bool,
    /// Not in tests, which share a terminal.
    pub shows_progress: bool,
}

impl Options {
    pub fn read(words: &[String]) -> Result<Options, String> {
        let mut options = Options::default();
        for (name, value) in
            arguments(words.iter().cloned(), &["seed", "seeds", "density", "scenario", "out"])
        {
            match (name.as_str(), value) {
                ("seed", Some(value)) => options.seeds = Some(seed(&value).map(|seed| seed..seed + 1)?),
                ("seeds", Some(value)) => {
                    let limit = |error| format!("{error}; a sweep works with 1 to {SEEDS_MAX} seeds");
                    options.seeds = Some(seeds(&value, SEEDS_MAX).map_err(limit)?);
                }
                ("density", Some(value)) => options.density = Some(Density::read(&value)?),
                ("scenario", Some(value)) => options.scenario = Some(value.into()),
                ("out", Some(value)) => options.out = Some(value.into()),
                ("keep-going", None) => options.keeps_going = true,
                ("shrink" | "no-shrink", None) => options.skips_shrinking = name == "no-shrink",
                ("quiet", None) => options.is_quiet = true,
                ("help" | "-h", None) => options.wants_help = true,
                ("schema", None) => options.wants_schema = true,
                (_, value) => {
                    let name = if value.is_some() { name + "=" } else { name };
                    return Err(format!(
                        "unknown argument '{name}{}', {}",
                        value.unwrap_or_default(),
                        instead(&name, NAMES)
                    ));
                }
            }
        }
        if options.density.is_some() && options.scenario.is_some() {
            return Err("density= applies to random runs, but a scenario has its own steps".to_owned());
        }
        Ok(options)
    }
}

/// One argument as a line of arguments has it: in double quotes if necessary.
pub(crate) fn quoted(argument: &str) -> String {
    if is_plain(argument) { argument.to_owned() } else { serde_json::Value::from(argument).to_string() }
}

/// Whether a text needs no quotes, in a line of arguments or in a shell.
pub(crate) fn is_plain(text: &str) -> bool {
    text.chars().all(|c| c.is_alphanumeric() || "=/._-:+".contains(c))
}
