//! The command line: words in any order, `seed=7 world=fast` or `--seed 7 --world fast`.
//!
//! An unknown word is an error with a suggestion.

use std::ops::Range;
use std::time::Duration;

use reknit_actor_sim::parts::arguments::{arguments, seed, seeds};

use crate::outcome::WorldKind;
use crate::report::why::WhyQuestion;
use crate::scenario::Scenario;
use crate::scenario::figures::duration;
use crate::suggest::{closest, instead};

/// Maximum number of seeds in one sweep.
pub const SEEDS_MAX: u64 = 10_000_000;

/// A parsed command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SimCommand {
    /// Show [`help`].
    Help,
    /// Show the verbs and checks of scenarios.
    HelpScenario,
    /// Show the JSON Schema of scenarios.
    Schema,
    /// Show the faults and how they are drawn.
    Faults,
    /// Compare the traces of two runs.
    Diff(String, String),
    /// Run one or more seeds.
    Run(Run),
    /// Run the mutation test with these mutants, or with all.
    Mutants(Vec<&'static str>),
    /// Run seeds until one fails with the current mutant. Used by the processes that [`SimCommand::Mutants`] starts.
    Hunt,
    /// Like [`SimCommand::Run`], but a single run prints all its events.
    Verbose(Run),
    /// Play one run, and answer a question about it.
    Why(Run, WhyQuestion),
    /// Like [`SimCommand::Mutants`], but it shrinks no run, and leaves the recorded table as it is.
    MutantsUnshrunk(Vec<&'static str>),
    /// Like [`SimCommand::Hunt`], but it shrinks no run.
    HuntUnshrunk,
}

/// Options of a run or a sweep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Run {
    /// The seeds to run.
    pub seeds: Seeds,
    /// Name or path of a scenario. Without a scenario, a random run is derived from the seed.
    pub scenario: Option<String>,
    /// The world, if the user chose one.
    pub world: Option<WorldKind>,
    /// Virtual time at which the run ends without a verdict.
    pub until: Option<Duration>,
    /// The mutant to switch on.
    pub mutant: Option<&'static str>,
    /// Print JSON.
    pub json: bool,
    /// Print only the verdict.
    pub quiet: bool,
    /// Whether to shrink a failure. By default, a sweep does and a single run does not.
    pub shrink: Option<bool>,
}

/// The seeds to run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Seeds {
    /// The seed in the scenario, or 1.
    #[default]
    Default,
    /// A single run.
    One(u64),
    /// A sweep.
    Many(Range<u64>),
}

impl Run {
    /// The seeds to run. `scenario` is the chosen scenario, if there is one.
    pub fn seeds(&self, scenario: Option<&Scenario>) -> Range<u64> {
        match &self.seeds {
            Seeds::Many(seeds) => seeds.clone(),
            Seeds::One(seed) => *seed..seed + 1,
            Seeds::Default => {
                let seed = scenario.and_then(|scenario| scenario.seed).unwrap_or(1);
                seed..seed + 1
            }
        }
    }

    /// Whether to shrink the first failure. A run on real processes does not repeat exactly enough.
    pub fn shrinks(&self) -> bool {
        self.shrink.unwrap_or(self.is_sweep()) && self.world != Some(WorldKind::Real)
    }

    /// Whether this is a sweep.
    pub fn is_sweep(&self) -> bool {
        matches!(self.seeds, Seeds::Many(_))
    }

    /// The world to use. By default, sweeps use the fast world. A single run shows the full one, unless it fails in the
    /// fast one.
    pub fn world(&self) -> WorldKind {
        self.world.unwrap_or(if self.is_sweep() { WorldKind::Fast } else { WorldKind::Full })
    }
}

/// Words with a value.
const KEYS: [&str; 6] = ["seed", "seeds", "scenario", "world", "until", "mutant"];
/// Words without a value.
const FLAGS: [&str; 9] =
    ["json", "quiet", "verbose", "shrink", "no-shrink", "keep-going", "help", "schema", "faults"];

/// Parses the arguments of the program.
///
/// # Errors
/// A message that names the wrong word and what was expected.
pub fn parse<I: IntoIterator<Item = String>>(words: I) -> Result<SimCommand, String> {
    let mut words = Vec::from_iter(words);
    let Some(question) = take_question(&mut words)? else { return parse_command(words) };
    match parse_command(words)? {
        SimCommand::Run(run) if !run.is_sweep() && run.until.is_none() => Ok(SimCommand::Why(run, question)),
        _ => Err("'why' asks about one run; it takes 'seed', 'scenario', 'world' and 'at'".to_owned()),
    }
}

/// Takes `why NODE KEY [ELEMENT]` and `at=TIME` out of the words.
fn take_question(words: &mut Vec<String>) -> Result<Option<WhyQuestion>, String> {
    let Some(start) = words.iter().position(|word| word == "why") else {
        let has_moment = words.iter().any(|word| word.starts_with("at="));
        return if has_moment {
            Err("'at' belongs to a question, as in 'why c color at=2.5s'".to_owned())
        } else {
            Ok(None)
        };
    };
    let is_option = |word: &String| {
        word.starts_with("--")
            || FLAGS.contains(&word.as_str())
            || word.split_once('=').is_some_and(|it| it.0 == "at" || KEYS.contains(&it.0))
    };
    // A node and a key may have any name.
    let has_element = words.get(start + 3).is_some_and(|word| !is_option(word));
    let end = start + 3 + usize::from(has_element);
    if words
        .get(start + 1..end)
        .is_none_or(|operands| operands.iter().any(|word| word.contains('=') && is_option(word)))
    {
        return Err("'why' needs a node and a key, as in 'why c color at=2.5s'".to_owned());
    }
    let operands = Vec::from_iter(words.drain(start..end).skip(1));
    let key = reknit::internals::model::Key::from_path(&operands[1])
        .map_err(|error| format!("'{}' is no key: {error}", operands[1]))?;
    let moments =
        Vec::from_iter(words.extract_if(.., |word| word.trim_start_matches("--").starts_with("at=")));
    if moments.len() > 1 {
        return Err("'at' is given twice".to_owned());
    }
    let at =
        moments.first().and_then(|word| word.split_once('=')).map(|(_, time)| duration(time)).transpose()?;
    Ok(Some(WhyQuestion {
        node: operands[0].clone(),
        key,
        element: operands.get(2).map(|name| name.clone().into_bytes()),
        at,
    }))
}

fn parse_command(words: Vec<String>) -> Result<SimCommand, String> {
    let mut words = words.into_iter().peekable();
    if words.next_if(|word| word == "mutants").is_some() {
        let (no_shrink, ids): (Vec<_>, Vec<_>) = words.partition(|word| word == "no-shrink");
        let ids = ids.iter().map(|id| mutant(id)).collect::<Result<_, _>>()?;
        return Ok(if no_shrink.is_empty() {
            SimCommand::Mutants(ids)
        } else {
            SimCommand::MutantsUnshrunk(ids)
        });
    }
    if words.next_if(|word| word == "hunt").is_some() {
        let no_shrink = words.any(|word| word == "no-shrink");
        return Ok(if no_shrink { SimCommand::HuntUnshrunk } else { SimCommand::Hunt });
    }
    if words.next_if(|word| word == "diff").is_some() {
        let traces: Vec<String> = words.collect();
        let [one, other] = <[String; 2]>::try_from(traces).map_err(|traces| {
            format!("expected two runs or traces, as in 'sim diff A B', but found {}", traces.len())
        })?;
        return Ok(SimCommand::Diff(one, other));
    }
    let mut run = Run::default();
    let mut given: Vec<String> = Vec::new();
    let mut help = None;
    for (key, value) in arguments(words, &KEYS) {
        if given.contains(&key) {
            return Err(format!("'{key}' is given twice"));
        }
        match (key.as_str(), value) {
            ("help", None) => help = Some(SimCommand::Help),
            ("schema", None) => help = Some(SimCommand::Schema),
            ("faults", None) => help = Some(SimCommand::Faults),
            ("-h", None) => help = Some(SimCommand::Help),
            ("scenario" | "scenarios", None) if help.is_some() => help = Some(SimCommand::HelpScenario),
            ("json", None) => run.json = true,
            ("quiet", None) => run.quiet = true,
            ("verbose" | "keep-going", None) => {}
            ("shrink", None) => run.shrink = Some(true),
            ("no-shrink", None) => run.shrink = Some(false),
            (key, None) => return Err(unknown_word(key)),
            (flag, Some(value)) if FLAGS.contains(&flag) => {
                return Err(format!("'{flag}' takes no value, found '{flag}={value}'"));
            }
            (key, Some(value)) => set(&mut run, key, value)?,
        }
        given.push(key);
    }
    if given.iter().any(|key| key == "shrink") && given.iter().any(|key| key == "no-shrink") {
        return Err("'shrink' and 'no-shrink' cannot be used together".to_owned());
    }
    if given.iter().any(|key| key == "seed") && run.is_sweep() {
        return Err("'seed' and 'seeds' cannot be used together".to_owned());
    }
    let is_verbose = given.iter().any(|key| key == "verbose");
    if is_verbose && (run.quiet || run.json) {
        return Err("'verbose' cannot be used with 'quiet' or 'json'".to_owned());
    }
    Ok(help.unwrap_or(if is_verbose { SimCommand::Verbose(run) } else { SimCommand::Run(run) }))
}

fn set(run: &mut Run, key: &str, value: String) -> Result<(), String> {
    match key {
        // `seed` must not overwrite `seeds`: `parse` reports the conflict after the last word.
        "seed" => {
            let seed = seed(&value)?;
            if !run.is_sweep() {
                run.seeds = Seeds::One(seed);
            }
        }
        "seeds" => run.seeds = Seeds::Many(seeds(&value, SEEDS_MAX)?),
        "scenario" if value.is_empty() => return Err("'scenario=' needs a name or path".to_owned()),
        "scenario" => run.scenario = Some(value),
        "world" => run.world = Some(world(&value)?),
        "until" => run.until = Some(duration(&value)?),
        "mutant" => run.mutant = Some(mutant(&value)?),
        _ => return Err(format!("unknown word '{key}={value}', {}", instead(key, KEYS))),
    }
    Ok(())
}

/// The error message for a word without a value that is not a flag.
fn unknown_word(word: &str) -> String {
    if KEYS.contains(&word) {
        return format!("'{word}' needs a value: '{word}=…' or '--{word} …'");
    }
    if word.contains("..") && word.starts_with(|c: char| c.is_ascii_digit()) {
        return format!("unknown word '{word}', did you mean 'seeds={word}'?");
    }
    // Often the name of a scenario without `scenario=`.
    if crate::scenario::parse::is_scenario(word) {
        return format!("unknown word '{word}', did you mean 'scenario={word}'?");
    }
    let known = KEYS.iter().chain(&FLAGS).copied();
    format!("unknown word '{word}', {}; see 'sim help'", instead(word, known))
}

fn world(text: &str) -> Result<WorldKind, String> {
    match text {
        "fast" => Ok(WorldKind::Fast),
        "full" => Ok(WorldKind::Full),
        "real" => Ok(WorldKind::Real),
        _ => Err(format!("unknown world '{text}', {}", instead(text, ["fast", "full", "real"]))),
    }
}

fn mutant(text: &str) -> Result<&'static str, String> {
    let known = || crate::mutants::ALL.iter().map(|mutant| mutant.id.as_str());
    let found = crate::mutants::find(text).map(|mutant| mutant.id.as_str());
    found.ok_or_else(|| match closest(text, known()) {
        Some(near) => format!("unknown mutant '{text}', did you mean '{near}'?"),
        None => format!("unknown mutant '{text}', {}", instead(text, known())),
    })
}

/// The output of `sim help`.
pub fn help() -> String {
    HELP.to_owned()
}

/// The output of `sim help scenario`.
pub fn help_scenario() -> String {
    use crate::scenario::{help, verbs};
    let checks = verbs::CHECKS.iter().map(|check| format!("  {}\n      {}\n", check.form, check.meaning));
    let checks: String = checks.collect();
    let options = verbs::OPTIONS.iter().map(|(option, meaning)| format!("  {option:<12}{meaning}\n"));
    let options: String = options.collect();
    format!(
        "Steps of a timeline, each after its time, as in '5s crash c':\n\n{}\nOptions of put and delete:\n\n{options}\n\
         Checks:\n\n{checks}\nThe whole language: docs/scenarios.md and scenarios/REFERENCE.md\n",
        help::verbs()
    )
}

const HELP: &str = "\
Simulates a cluster with faults and checks its promises. The same seed gives the same run.

  just sim seed=7                          a random run, with some kinds of faults
  just sim seed=7 scenario=rejoin_stale    a scenario from scenarios/, by name or path
  just sim seed=7 why c k/1 at=2.5s        why node c shows that value of the key then, or else at the end; a further
                                           word names an element of a collection
  just sim scenario=smoke world=real       a scenario on real processes
  just sim seeds=0..1000                   a sweep: every seed from 0 to 999
  just sim seeds=0..50 scenario=smoke      a scenario with many seeds
  just sweep 0..5000                       a sweep of all kinds of runs, half of its time for variations
  just sim pairs                           all stories of two moves
  just neighbours NAME                     a scenario with 50 seeds, and 500 variations of it
  just sim list [WORD …]                   the scenarios that have these words in their name or text
  just sim scenarios [FOLDER or FILE …]    all scenarios, or these, in both worlds; also takes seeds=, world=,
                                           and variations=N..M for these variations of each
  just sim searches [WORD]                 all crash points of the storage, and the tests of large clusters
  just sim seed=7 shrink                   a random run; if it fails, also a small scenario with the same failure

Words, in any order, also as --word value or --word=value:

  seed=N or just N   the seed of all random draws (default: the seed in the scenario, or 1)
  seeds=N..M         every seed from N to M - 1
  scenario=NAME      a scenario of scenarios/ or scenarios/regressions/, or the path of a file, such as a plan.yaml
                     random-placement: random runs with placement rules; random-dense: with several rare faults;
                     random-storm: with gusts of bad links and instant restarts
                     random-tiny: short stories about one key
                     random-costs: large values that expire, and disks that fill
                     random-service: one small disk, or a new node that is cut off while it copies
                     random-collections: hashes, sets, sorted sets, lists and streams
                     random-queues: workers at all nodes, and racing transactions at one
                     random-turns: long pipelines and transactions beside other clients
                     random-unseen: nodes that are stale, evict, or have a clock that is ahead
                     random-fleet: ships that call in turn, around hubs that are lost
                     random-lifecycle: new nodes, lost seed nodes, departures, long absences and new policies
                     random-own-writes: placed keys that are used right after a write of several
                     random-copies: faults at both ends of a first copy or a large backlog
                     random-damage: damaged pages in the place of some crashes
                     random-sites: shops and hubs on links that stay slow
                     random-mixed: all features, drawn independently, with bad states that last
                     random-pairs: the stories of two moves
                     random-variation: a scenario that the seed picks, with a few changes
                     random-variation-of-NAME: the same for one scenario, by name or path
                     random-all: a run of a kind that the seed picks
                     (default: random, which draws from all kinds of faults)
  world=fast|full    fast steps the nodes in one thread with memory for disks; full runs the real driver and
                     storage on madsim (default: fast for seeds=; a single run plays both, and shows one that fails)
  world=real         real processes on this machine, in real time; a drawn run loses the steps that they cannot play
  until=31s          stop at this virtual time and print what each node holds, without a verdict
  json               print JSON
  quiet              print only the verdict
  verbose            print all steps and logged events of a single run, instead of at most 40 lines
  shrink, no-shrink  whether to shrink the first failure, in up to 3,000 runs (default: only for seeds=). The small
                     scenario is written to shrunk.yaml in the folder of the run
  keep-going         play all seeds, also after a failure; sweeps of the store always do
  help               this text; 'help scenario' shows the steps and checks of scenarios
  schema             the JSON Schema of scenarios, for editors
  faults             all faults of random runs, and how often they happen
  diff A B           the first difference between two runs, given by their folders or trace.jsonl

Exit status: 0 if all promises were kept, 1 if one was violated, 2 if the simulator could not run.
A single run writes its files to target/sim/SCENARIO-WORLD-SEED/: report.html for a browser, summary.json, trace.jsonl
and plan.yaml, which is itself a scenario. docs/simulator.md describes them all.

  just mutants [ID …]   mutation test: checks that known bugs are found; with no-shrink, it is faster, and the rows get no sizes
  just mutant ID …      runs the simulator with a known bug in the node; sim/MUTANTS.md lists them
  just measure [runs=KIND] [seconds=60] [seed=0] [ID …]
                        counts the hard mutants that generated runs find without their own scenarios; runs=drawn
                        plays no variations and pairs, and all phases (default: runs=random-all, and 30 mutants)
";

#[cfg(test)]
#[path = "args_tests.rs"]
mod tests;
