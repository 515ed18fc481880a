//! A scenario as a value and as YAML. It determines a run completely.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;
use std::time::Duration;

use reknit_actor::NodeId;
use serde_saphyr::Spanned;

use crate::action::{Action, marked};
use crate::density::Density;
use crate::parts::arguments::seed;
use crate::parts::figures::{self, show_duration, show_share};
use crate::parts::panics::catch_panic;
use crate::parts::suggest::instead;
use crate::parts::tree::{self, Tree};
use crate::parts::verbs::{ROUND, repeat_head};
use crate::system::System;

pub(crate) const NODES_MAX: usize = 26;
pub(crate) const STEPS_MAX: usize = 20_000;
const FILE_BYTES_MAX: u64 = 4 << 20;
const DRIFT_MAX: f64 = 0.5;

/// The keys of a file, with their meanings.
pub(crate) const KEYS: [(&str, &str); 12] = [
    ("about", "A description."),
    ("seed", "Decides delays, losses and the seeds of the actors. The default is 0."),
    (
        "node_seed",
        "Decides the seeds and the drifts of the actors and the draws of clients in place of seed, such as who wins an election.",
    ),
    (
        "draws",
        "With `separate`, each start and each client has random numbers of its own. With `shared`, they depend on all earlier ones. The default is `shared` beside node_seed, and `separate` without it.",
    ),
    ("nodes", "The names of 1 to 26 nodes, separated by blanks."),
    ("later", "The names of further nodes, which start with a step `join`."),
    ("cluster", "May enclose nodes and later, as in the scenarios of the store."),
    ("network", "The settings of `set` from the beginning, such as { loss: 1% }."),
    ("drawn", "The seed of a random run. The checks see the notes that System::draw makes in it."),
    ("density", "The density of that random run: calm, rough, storm or aimed. The default is calm."),
    (
        "drift",
        "The clocks of each node run fast or slow by up to this share, such as 1%. { a: +5%, b: -5% } sets it node by node.",
    ),
    (
        "timeline",
        "The steps in time order, each as TIME VERB OPERANDS. `repeat 3 every 1s:` takes a list of them.",
    ),
];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Scenario {
    pub about: String,
    pub seed: u64,
    pub node_seed: Option<u64>,
    /// Files with a `node_seed` from release 0.1.10 show their failures only with these draws.
    pub shares_draws: bool,
    /// All nodes, including those in `later`.
    pub nodes: Vec<String>,
    pub later: Vec<String>,
    pub drawn: Option<u64>,
    pub density: Density,
    /// The bound of the drifts that are drawn.
    pub drift: f64,
    /// The drifts that are given, by node. Positive is fast.
    pub own_drifts: BTreeMap<String, f64>,
    pub timeline: Vec<Step>,
}

/// A line that [`Action::read`] accepts, with its time.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Step {
    pub at: Duration,
    pub line: String,
}

/// The number of a line in the file, and the mistake in it.
type Mistake = (u64, String);

impl Scenario {
    /// Reads a file. An error names the file and the line.
    pub fn load<S: System>(path: &Path) -> Result<Scenario, String> {
        let mut text = String::new();
        let read = std::fs::File::open(path)
            .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_string(&mut text));
        let path = path.display();
        if read.map_err(|error| format!("cannot read {path}: {error}"))? as u64 > FILE_BYTES_MAX {
            return Err(format!("{path} is larger than the limit of {FILE_BYTES_MAX} bytes"));
        }
        let document =
            tree::read(text.trim_start_matches('\u{FEFF}')).map_err(|error| format!("{path}: {error}"))?;
        Scenario::read::<S>(&document).map_err(|(line, mistake)| format!("{path}:{line}: {mistake}"))
    }

    fn read<S: System>(document: &Spanned<Tree>) -> Result<Scenario, Mistake> {
        let Tree::Map(entries) = &document.value else {
            return Err((
                1,
                format!("found {}, expected a mapping with nodes and timeline", document.value.kind()),
            ));
        };
        let (mut scenario, mut steps, mut network) = (Scenario::default(), &[][..], &[][..]);
        let mut drifts = &[][..];
        for (key, value) in entries {
            let line = key.referenced.line();
            match (key.value.as_str(), &value.value) {
                ("timeline", Tree::List(list)) => steps = list,
                ("network", Tree::Map(settings)) => network = settings,
                ("drift", Tree::Map(entries)) => drifts = entries,
                ("cluster", Tree::Map(entries)) => {
                    for (key, value) in entries {
                        scenario
                            .set(&key.value, &value.value)
                            .map_err(|mistake| (key.referenced.line(), mistake))?;
                    }
                }
                ("timeline", Tree::Nothing) => {}
                ("timeline", other) => {
                    return Err((line, format!("found {}, expected a list", other.kind())));
                }
                (key, value) => scenario.set(key, value).map_err(|mistake| (line, mistake))?,
            }
        }
        if scenario.first_nodes().is_empty() {
            return Err((1, "there are no nodes; add a line such as `nodes: a b c`".to_owned()));
        }
        if entries.iter().all(|(key, _)| key.value != "draws") {
            scenario.shares_draws = scenario.node_seed.is_some();
        }
        for (node, value) in drifts {
            scenario
                .set_drift(&node.value, &value.value)
                .map_err(|mistake| (node.referenced.line(), mistake))?;
        }
        for (key, value) in network {
            let step =
                text(&value.value).map(|value| marked(&format!("set {} {value}", key.value), S::VERBS));
            step.and_then(|step| scenario.add::<S>(&format!("0s {step}"), Duration::ZERO))
                .map_err(|mistake| (key.referenced.line(), mistake))?;
        }
        steps.iter().try_for_each(|item| scenario.add_item::<S>(item))?;
        Ok(scenario)
    }

    /// Adds a step, or a block of steps that repeats.
    fn add_item<S: System>(&mut self, item: &Spanned<Tree>) -> Result<(), Mistake> {
        let here = |mistake| (item.referenced.line(), mistake);
        if let Tree::Map(entries) = &item.value
            && let [(head, Spanned { value: Tree::List(steps), .. })] = &entries[..]
        {
            let (count, every) = repeat_head(&head.value).map_err(|error| here(error.message))?;
            for (round, step) in (0..count).flat_map(|round| steps.iter().map(move |step| (round, step))) {
                let line = text(&step.value).map(|text| text.replace(ROUND, &round.to_string()));
                line.and_then(|line| self.add::<S>(&line, every * round))
                    .map_err(|mistake| (step.referenced.line(), mistake))?;
            }
            return Ok(());
        }
        text(&item.value).and_then(|text| self.add::<S>(text, Duration::ZERO)).map_err(here)
    }

    pub fn add_nodes<'a>(&mut self, names: impl IntoIterator<Item = &'a str>) -> Result<(), String> {
        for name in names {
            let name = NodeId::new(name).map_err(|error| error.to_string())?.to_string();
            if self.nodes.contains(&name) || self.nodes.len() == NODES_MAX {
                return Err(format!("cannot add node {name}: expected up to {NODES_MAX} different names"));
            }
            self.nodes.push(name);
        }
        Ok(())
    }

    /// The nodes that start at the beginning.
    pub fn first_nodes(&self) -> Vec<&str> {
        self.nodes.iter().filter(|node| !self.later.contains(node)).map(String::as_str).collect()
    }

    fn set(&mut self, key: &str, value: &Tree) -> Result<(), String> {
        match key {
            "about" => self.about = text(value)?.to_owned(),
            "seed" => self.seed = text(value)?.parse().map_err(|_| "the seed is not a whole number")?,
            "drift" => self.drift = drift(text(value)?)?,
            "node_seed" => self.node_seed = Some(seed(text(value)?)?),
            "draws" => {
                self.shares_draws = match text(value)? {
                    "shared" => true,
                    "separate" => false,
                    word => {
                        return Err(format!(
                            "unknown draws '{word}', {}",
                            instead(word, ["shared", "separate"])
                        ));
                    }
                }
            }
            "drawn" => self.drawn = Some(seed(text(value)?)?),
            "density" => self.density = Density::read(text(value)?)?,
            "nodes" | "later" => {
                let names: Vec<&str> = match value {
                    Tree::List(items) => {
                        items.iter().map(|item| text(&item.value)).collect::<Result<_, _>>()?
                    }
                    _ => text(value)?.split_whitespace().collect(),
                };
                self.later.extend(names.iter().filter(|_| key == "later").map(|name| name.to_string()));
                self.add_nodes(names)?;
            }
            "cluster" | "network" => {
                return Err(format!("found {}, expected a mapping at the top level", value.kind()));
            }
            _ => return Err(format!("unknown key '{key}', {}", instead(key, KEYS.map(|(key, _)| key)))),
        }
        Ok(())
    }

    fn set_drift(&mut self, node: &str, value: &Tree) -> Result<(), String> {
        if !self.nodes.iter().any(|known| known == node) {
            return Err(format!(
                "unknown node '{node}', {}",
                instead(node, self.nodes.iter().map(String::as_str))
            ));
        }
        let value = text(value)?;
        let size = drift(value.strip_prefix(['+', '-']).unwrap_or(value)).map_err(|_| {
            format!("'{value}' is not a drift; expected one from -{0} to +{0}", show_share(DRIFT_MAX))
        })?;
        let signed = if value.starts_with('-') { -size } else { size };
        self.own_drifts.insert(node.to_owned(), signed);
        Ok(())
    }

    /// The lines of the keys `node_seed` and `draws`, unless they have their defaults.
    pub fn seed_lines(&self) -> Vec<String> {
        let draws = if self.shares_draws { "draws: shared" } else { "draws: separate" };
        let draws = (self.shares_draws != self.node_seed.is_some()).then(|| draws.to_owned());
        self.node_seed.map(|seed| format!("node_seed: {seed}")).into_iter().chain(draws).collect()
    }

    /// The line of the key `drift`, if a clock has any.
    pub fn drift_line(&self) -> Option<String> {
        let shown = |(node, drift): (&String, &f64)| {
            format!("{}: {}{}", key(node), if *drift < 0.0 { '-' } else { '+' }, show_share(drift.abs()))
        };
        if self.own_drifts.is_empty() {
            return (self.drift > 0.0).then(|| format!("drift: {}", show_share(self.drift)));
        }
        Some(format!("drift: {{ {} }}", Vec::from_iter(self.own_drifts.iter().map(shown)).join(", ")))
    }

    fn add<S: System>(&mut self, text: &str, delay: Duration) -> Result<(), String> {
        let (time, line) = text.trim().split_once(' ').unwrap_or((text, ""));
        let at = figures::duration(time)? + delay;
        if at < self.end() {
            return Err(format!("{time} is earlier than the step before it"));
        }
        if self.timeline.len() == STEPS_MAX {
            return Err(format!("there are more steps than the limit of {STEPS_MAX}"));
        }
        self.check::<S>(line)?;
        self.timeline.push(Step { at, line: line.trim().to_owned() });
        Ok(())
    }

    /// Checks a step. An error shows the line and marks the place.
    pub fn check<S: System>(&self, line: &str) -> Result<(), String> {
        catch_panic(|| Action::read(line, &self.nodes, S::VERBS))
            .map_err(|panic| format!("the verb of `{line}` {panic}"))?
            .map(drop)
            .map_err(|error| format!("{}\n    {line}\n    {}^", error.message, " ".repeat(error.at)))
    }

    /// The time of the last step.
    pub fn end(&self) -> Duration {
        self.timeline.last().map_or(Duration::ZERO, |step| step.at)
    }

    /// The steps with their times.
    pub fn steps(&self) -> Vec<String> {
        self.timeline.iter().map(|step| format!("{} {}", show_duration(step.at), step.line)).collect()
    }

    pub fn yaml(&self) -> String {
        let mut lines = vec![format!("about: {}", scalar(&self.about)), format!("seed: {}", self.seed)];
        lines.extend(self.seed_lines());
        lines.push(format!("nodes: {}", scalar(&self.first_nodes().join(" "))));
        lines.extend((!self.later.is_empty()).then(|| format!("later: {}", scalar(&self.later.join(" ")))));
        lines.extend(self.drawn.map(|seed| format!("drawn: {seed}\ndensity: {}", self.density.word())));
        lines.extend(self.drift_line());
        lines.push("timeline:".to_owned());
        lines.extend(self.steps().iter().map(|step| format!("  - {}", scalar(step))));
        lines.join("\n") + "\n"
    }
}

fn drift(text: &str) -> Result<f64, String> {
    match figures::share(text)? {
        drift if drift > DRIFT_MAX => {
            Err(format!("the drift is greater than the limit of {}", show_share(DRIFT_MAX)))
        }
        drift => Ok(drift),
    }
}

/// The name of a node as a key of a mapping. Longer names could be words of YAML, such as `null`.
fn key(node: &str) -> String {
    if node.len() == 1 { node.to_owned() } else { tree::quoted(node) }
}

fn text(tree: &Tree) -> Result<&str, String> {
    match tree {
        Tree::Text(text) => Ok(text),
        other => Err(format!("found {}, expected a text", other.kind())),
    }
}

/// A text in YAML, quoted unless it consists of plain words.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.contains(' ')
        && !text.ends_with(' ')
        && text.chars().all(|c| c.is_ascii_alphanumeric() || " _-+./|>%".contains(c));
    if is_plain { text.to_owned() } else { crate::parts::tree::quoted(text) }
}
