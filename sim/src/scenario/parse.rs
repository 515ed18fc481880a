//! Parses scenario files: the YAML structure here, the lines of the timeline and the checks with
//! [`verbs`](super::verbs).
//!
//! Nothing is ignored. An unknown word, node or field is an error that names file, line and column, the input
//! and what was expected.

mod placement;
mod policies;
mod sites;
mod timeline;

use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use reknit::internals::node::settings::CollisionRule;
use reknit::internals::text::printable;
use serde_saphyr::{Location, Spanned};

use super::fields::names_of;
use super::figures::{bandwidth, buggify, bytes, draw, duration, interval, rate, rows, share, signed_millis};
use super::lexer::{SyntaxError, words};
use super::mistakes::{Mistake, check_fields};
use super::process::{NAMED_KEYS, checked_value};
use super::tree::{self, Tree};
use super::{
    ClockModel, Clocks, Disks, Draw, LastPhase, Mix, NetworkModel, NodeConfig, OnCrash, Scenario, Workload,
};
use crate::suggest::{closest, instead};

/// Maximum size of a scenario file.
pub const SOURCE_BYTES_MAX: usize = 16 << 20;
/// Maximum number of steps, including every key of a range, every repetition and the background load.
pub const STEPS_MAX: usize = 200_000;
/// Maximum number of nodes.
pub const NODES_MAX: usize = 256;
/// Maximum size of all values of a timeline.
const VALUE_BYTES_MAX: usize = 1 << 30;
/// Maximum length of a node's name, which is also its host.
const NODE_NAME_BYTES_MAX: usize = 63;

/// Why a scenario cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScenarioError {
    /// The file as the user named it.
    pub file: String,
    /// Line number from 1; 0 if the error concerns the whole file.
    pub line: u64,
    /// Column in characters, from 1.
    pub column: u64,
    /// The input and what was expected instead.
    pub message: String,
    /// The text of that line.
    pub excerpt: String,
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line == 0 {
            return write!(f, "{}: {}", self.file, self.message);
        }
        write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, printable(&self.message))?;
        let gutter = self.line.to_string().len();
        let caret = " ".repeat(self.column.saturating_sub(1) as usize);
        write!(f, "\n  {} | {}\n  {:gutter$} | {caret}^", self.line, printable(&self.excerpt), "")
    }
}

impl std::error::Error for ScenarioError {}

/// Reads a scenario, given its name under `scenarios/` or its path.
///
/// # Errors
/// The file does not exist, or is not a valid scenario.
pub fn load(name: &str) -> Result<Scenario, ScenarioError> {
    let path = find(name)?;
    let file = path.display().to_string();
    let source = reknit::internals::text::read_file(&path, SOURCE_BYTES_MAX as u64)
        .map_err(|error| about_file(&file, format!("cannot be read: {error}")))?;
    parse(&file, &source)
}

const REGRESSIONS: &str = "regressions";

/// Folders in which scenario names are looked up: first in the current directory, then in the source tree.
pub(crate) fn folders() -> Vec<PathBuf> {
    let built = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap_or(Path::new("."));
    let roots = [Path::new("scenarios").to_owned(), built.join("scenarios")];
    roots
        .into_iter()
        .flat_map(|root| [root.join("collections"), root.join("placement"), root.join(REGRESSIONS), root])
        .rev()
        .flat_map(|folder| with_subjects(&folder))
        .collect()
}

/// A folder and, if it is that of the regressions, its folders by subject.
pub fn with_subjects(folder: &Path) -> Vec<PathBuf> {
    let mut folders = vec![folder.to_owned()];
    if folder.ends_with(REGRESSIONS) {
        let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
        folders.extend(entries.map(|entry| entry.path()).filter(|path| path.is_dir()));
    }
    folders.sort();
    folders
}

fn find(name: &str) -> Result<PathBuf, ScenarioError> {
    let path = Path::new(name);
    if name == "-" || path.exists() && !path.is_dir() {
        return Ok(path.to_owned());
    }
    let mut names = Vec::new();
    for folder in folders() {
        let candidate = folder.join(format!("{name}.yaml"));
        if candidate.is_file() {
            return Ok(candidate);
        }
        names.extend(scenarios_in(&folder));
    }
    names.sort();
    names.dedup();
    let near = closest(name, names.iter().map(String::as_str));
    let hint = near.map_or(String::new(), |near| format!("; did you mean '{near}'?"));
    Err(about_file(name, format!("no such file, and no such scenario in scenarios/{hint}")))
}

/// Names of all shipped scenarios.
pub fn all_scenarios() -> BTreeSet<String> {
    folders().iter().flat_map(|folder| scenarios_in(folder)).collect()
}

/// Whether a shipped scenario has this name.
pub fn is_scenario(name: &str) -> bool {
    folders().iter().any(|folder| folder.join(format!("{name}.yaml")).is_file())
}

/// Names of the scenarios in a folder, sorted.
pub fn scenarios_in(folder: &Path) -> Vec<String> {
    let files = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let scenarios = files.filter(|path| path.extension().is_some_and(|extension| extension == "yaml"));
    let mut names: Vec<String> =
        scenarios.filter_map(|path| Some(path.file_stem()?.to_str()?.to_owned())).collect();
    names.sort();
    names
}

fn switch(text: &str) -> Result<bool, String> {
    text.parse().map_err(|_| format!("found '{text}', expected true or false"))
}

fn about_file(file: &str, message: String) -> ScenarioError {
    ScenarioError { file: file.to_owned(), line: 0, column: 0, message, excerpt: String::new() }
}

/// Parses the text of a scenario. `file` is used in errors, and its stem is the default name.
///
/// # Errors
/// The text is not a valid scenario.
pub fn parse(file: &str, source: &str) -> Result<Scenario, ScenarioError> {
    if source.len() > SOURCE_BYTES_MAX {
        return Err(about_file(file, format!("is longer than {SOURCE_BYTES_MAX} bytes")));
    }
    let text = SourceText { file, source };
    let root = tree::read(source).map_err(|error| {
        let line = error.location().unwrap_or(Location::UNKNOWN);
        let content =
            source.lines().nth((line.line() as usize).saturating_sub(1)).unwrap_or_default().trim_start();
        let is_step =
            content.strip_prefix("- ").is_some_and(|step| step.starts_with(|c: char| c.is_ascii_digit()));
        let hint = if is_step && content.contains(": ") {
            "; a line that contains ': ' needs single quotes"
        } else {
            ""
        };
        text.error(line, 0, plain_message(&error.without_snippet().to_string()) + hint)
    })?;
    let stem = Path::new(file).file_stem().and_then(|stem| stem.to_str()).unwrap_or("scenario");
    let mut scenario = Scenario::quiet(stem, Vec::new());
    text.scenario(&root, &mut scenario)?;
    Ok(scenario)
}

/// The file being parsed, for the positions in errors.
struct SourceText<'a> {
    file: &'a str,
    source: &'a str,
}

type ParseResult<T> = Result<T, ScenarioError>;
type MapEntry = (Spanned<String>, Spanned<Tree>);

impl SourceText<'_> {
    fn error(&self, location: Location, at: usize, message: impl Into<String>) -> ScenarioError {
        let note = reknit::internals::text::note_invisible(
            &Vec::from_iter(self.source.lines()),
            location.line() as usize,
        );
        let message = message.into() + &note;
        let excerpt =
            self.source.lines().nth((location.line() as usize).saturating_sub(1)).unwrap_or_default();
        // A quoted line begins after the quote.
        let first = (location.column() as usize).saturating_sub(1);
        let quote = usize::from(excerpt.chars().nth(first).is_some_and(|c| c == '"' || c == '\'') && at > 0);
        let inside = first + quote + at;
        // YAML may have folded or unescaped the line. If the computed column is beyond the end of the source line,
        // the error shows the start of the text.
        let column = if inside <= excerpt.chars().count() { inside } else { first };
        ScenarioError {
            file: self.file.to_owned(),
            line: location.line(),
            column: column as u64 + 1,
            message,
            excerpt: excerpt.to_owned(),
        }
    }

    fn wrong<T>(&self, value: &Spanned<Tree>, expected: &str) -> ParseResult<T> {
        let message = format!("found {}, expected {expected}", value.value.kind());
        Err(self.error(value.referenced, 0, message))
    }

    fn unknown<T>(&self, section: &str, key: &Spanned<String>, more: &[String]) -> ParseResult<T> {
        let fields = names_of(section).map(|name| -> &str { name });
        let known = fields.chain(more.iter().map(String::as_str));
        let place = if section.is_empty() { String::new() } else { format!(" of {section}") };
        let message = format!("unknown field '{}'{place}, {}", key.value, instead(&key.value, known));
        Err(self.error(key.referenced, 0, message))
    }

    fn map<'t>(&self, value: &'t Spanned<Tree>, what: &str) -> ParseResult<&'t [MapEntry]> {
        match &value.value {
            Tree::Map(entries) => Ok(entries),
            Tree::Nothing | Tree::Text(_) | Tree::List(_) => self.wrong(value, what),
        }
    }

    fn text<'t>(&self, value: &'t Spanned<Tree>) -> ParseResult<&'t str> {
        match &value.value {
            Tree::Text(text) => Ok(text.trim()),
            Tree::Nothing | Tree::List(_) | Tree::Map(_) => self.wrong(value, "a text"),
        }
    }

    fn list<'t>(&self, value: &'t Spanned<Tree>) -> ParseResult<&'t [Spanned<Tree>]> {
        match &value.value {
            Tree::Nothing => Ok(&[]),
            Tree::List(items) => Ok(items),
            Tree::Text(_) | Tree::Map(_) => self.wrong(value, "a list of lines that begin with '-'"),
        }
    }

    fn figure<T>(
        &self,
        value: &Spanned<Tree>,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> ParseResult<T> {
        read(self.text(value)?).map_err(|message| self.error(value.referenced, 0, message))
    }

    fn scenario(&self, root: &Spanned<Tree>, scenario: &mut Scenario) -> ParseResult<()> {
        let fields = self.map(root, "a scenario: a mapping with 'cluster' and 'timeline'")?;
        // As in the scenarios of actors, the nodes may stand at the top level.
        let short: Vec<MapEntry> =
            fields.iter().filter(|(key, _)| key.value == "nodes" || key.value == "later").cloned().collect();
        let short =
            (!short.is_empty()).then(|| Spanned::new(Tree::Map(short), root.referenced, root.defined));
        let long = fields.iter().find(|(key, _)| key.value == "cluster").map(|(_, cluster)| cluster);
        let Some(cluster) = long.or(short.as_ref()) else {
            return Err(self.error(
                root.referenced,
                0,
                "the field 'cluster' is missing, as in 'cluster: { nodes: a b c }'",
            ));
        };
        // The cluster is parsed first, because all other fields may refer to its nodes.
        self.cluster(cluster, scenario)?;
        if let Some((_, sites)) = fields.iter().find(|(key, _)| key.value == "sites") {
            scenario.sites = self.sites(sites, scenario)?;
        }
        for (key, value) in fields {
            match key.value.as_str() {
                "cluster" | "sites" => {}
                "nodes" | "later" if long.is_none() => {}
                "about" => scenario.about = self.text(value)?.to_owned(),
                "name" => scenario.name = self.figure(value, name)?,
                "seed" => scenario.seed = Some(self.figure(value, whole_number)?),
                "network" => {
                    self.network(value, &mut scenario.network)?;
                    if scenario.sites.are_used() && scenario.network != NetworkModel::default() {
                        let message = "sites have their own links, so 'network' does not apply; give a link 'rate=' and 'rtt='";
                        return Err(self.error(key.referenced, 0, message));
                    }
                }
                "clocks" => scenario.clocks = self.clocks(value, scenario)?,
                "disks" => self.disks(value, &mut scenario.disks)?,
                "workload" => scenario.workload = self.workload(value)?,
                "timeline" => scenario.timeline = self.timeline(value, scenario)?,
                "check" => scenario.check = self.check(value, scenario)?,
                "last_phase" => scenario.last_phase = self.figure(value, last_phase)?,
                _ => return self.unknown("", key, &[]),
            }
        }
        self.bounded(root, scenario)?;
        check_fields(scenario).map_err(|Mistake { field, message }| {
            self.error(place_of(field, root).unwrap_or(root.referenced), 0, message)
        })
    }

    fn bounded(&self, root: &Spanned<Tree>, scenario: &Scenario) -> ParseResult<()> {
        let load = scenario.workload.as_ref().map_or(0.0, |load| load.rate * scenario.end().as_secs_f64());
        if scenario.timeline.len() as f64 + load > STEPS_MAX as f64 {
            let message =
                format!("this scenario has more than {STEPS_MAX} steps, including its background load");
            return Err(self.error(root.referenced, 0, message));
        }
        Ok(())
    }

    fn cluster(&self, value: &Spanned<Tree>, scenario: &mut Scenario) -> ParseResult<()> {
        let fields = self.map(value, "a mapping such as { nodes: a b c }")?;
        for (key, value) in fields {
            match key.value.as_str() {
                "nodes" => self.nodes(value, &mut scenario.nodes, &scenario.later)?,
                "later" => self.nodes(value, &mut scenario.later, &scenario.nodes)?,
                "config" => self.config(value, &mut scenario.config)?,
                "labels" | "capacity" => {}
                _ => return self.unknown("cluster", key, &[]),
            }
        }
        if let Some(small) = &scenario.config.small_disk
            && scenario.all_nodes().all(|node| node != small)
        {
            return Err(self.error(
                value.referenced,
                0,
                format!("small_disk names '{small}', which is no node"),
            ));
        }
        match (scenario.nodes.len(), scenario.nodes.len() + scenario.later.len()) {
            (0, _) => Err(self.error(
                value.referenced,
                0,
                "the cluster has no nodes; expected for example 'nodes: a b c'",
            )),
            (_, all) if all > NODES_MAX => Err(self.error(
                value.referenced,
                0,
                format!("found {all} nodes, expected at most {NODES_MAX}"),
            )),
            _ => self.placement(fields, scenario),
        }
    }

    fn nodes(&self, value: &Spanned<Tree>, nodes: &mut Vec<String>, others: &[String]) -> ParseResult<()> {
        let found: Vec<(Location, usize, String)> = match &value.value {
            Tree::Text(text) => {
                let words = words(text).map_err(|error| self.at(value.referenced, error))?;
                words.into_iter().map(|word| (value.referenced, word.at, word.text)).collect()
            }
            Tree::List(items) => {
                let names = items.iter().map(|item| Ok((item.referenced, 0, self.text(item)?.to_owned())));
                names.collect::<ParseResult<_>>()?
            }
            Tree::Nothing | Tree::Map(_) => {
                return self.wrong(value, "names of nodes such as 'a b c' or [a, b, c]");
            }
        };
        for (location, at, name) in found {
            let message = match node_name(&name) {
                Err(message) => message,
                Ok(()) if nodes.contains(&name) || others.contains(&name) => {
                    format!("node '{name}' is listed twice")
                }
                Ok(()) => {
                    nodes.push(name);
                    continue;
                }
            };
            return Err(self.error(location, at, message));
        }
        Ok(())
    }

    fn config(&self, value: &Spanned<Tree>, config: &mut NodeConfig) -> ParseResult<()> {
        for (key, value) in self.map(value, "a mapping of the node's configuration keys")? {
            let field = match key.value.as_str() {
                "probe_interval" => &mut config.probe_interval,
                "suspect_timeout" => &mut config.suspect_timeout,
                "forget_after" => &mut config.forget_after,
                "gossip_interval_min" => &mut config.gossip_interval_min,
                "gossip_interval_max" => &mut config.gossip_interval_max,
                "sync_interval" => &mut config.sync_interval,
                "catchup_interval" => &mut config.catchup_interval,
                "max_clock_drift" => &mut config.max_clock_drift,
                "tombstone_grace" => &mut config.tombstone_grace,
                "bootstrap_window" => &mut config.bootstrap_window,
                // These become steps, once all nodes are known.
                "placement" | "labels" | "capacity" => continue,
                "policies" => {
                    config.policies = self.policies(value)?;
                    continue;
                }
                "bootstrap_max_age_hours" => {
                    config.bootstrap_window = Some(self.figure(value, hours)?);
                    continue;
                }
                "collision" => {
                    config.collision = Some(self.figure(value, CollisionRule::from_word)?);
                    continue;
                }
                "disk_size" => {
                    config.disk_size = Some(self.figure(value, bytes)?);
                    continue;
                }
                "turn_rows" => {
                    config.turn_rows = Some(self.figure(value, rows)?);
                    continue;
                }
                "old_deletes" => {
                    config.has_old_deletes = self.figure(value, switch)?;
                    continue;
                }
                "small_disk" => {
                    config.small_disk = Some(self.text(value)?.to_owned());
                    continue;
                }
                "stream_credit" => {
                    config.stream_credit = Some(self.figure(value, bytes)?);
                    continue;
                }
                "buggify" => {
                    config.buggify = self.figure(value, buggify)?;
                    continue;
                }
                "gossip_interval" => {
                    let both = Some(self.figure(value, interval)?);
                    (config.gossip_interval_min, config.gossip_interval_max) = (both, both);
                    continue;
                }
                name if NAMED_KEYS.contains(&name) && name != "advertise_address" => {
                    let text = self.figure(&joined(value, ","), |text| checked_value(name, text))?;
                    config.named.insert(name.to_owned(), text);
                    continue;
                }
                name if reknit::internals::config::KEYS.iter().any(|key| key.name == name) => {
                    let reason = match name {
                        "advertise_address" => "belongs to one node; use the step 'configure'",
                        "metered" => "belongs to one node; use the field 'metered' of 'sites'",
                        _ => "concerns a part of the node that the simulator does not run",
                    };
                    return Err(self.error(key.referenced, 0, format!("the setting '{name}' {reason}")));
                }
                _ => return self.unknown("config", key, &[]),
            };
            *field = Some(self.figure(value, interval)?);
        }
        match (config.gossip_interval_min, config.gossip_interval_max) {
            (Some(min), Some(max)) if min > max => Err(self.error(
                value.referenced,
                0,
                "gossip_interval_min is greater than gossip_interval_max",
            )),
            _ => Ok(()),
        }
    }

    fn network(&self, value: &Spanned<Tree>, network: &mut NetworkModel) -> ParseResult<()> {
        for (key, value) in self.map(value, "a mapping such as { delay: 1ms..20ms, loss: 1% }")? {
            match key.value.as_str() {
                "delay" => network.delay = self.figure(value, |text| draw(text, duration))?,
                "loss" => network.loss = self.figure(value, share)?,
                "duplicate" => network.duplicate = self.figure(value, share)?,
                "corrupt" => network.corrupt = self.figure(value, share)?,
                "late" | "tail" => network.tail = self.figure(value, share)?,
                "burst" => network.burst = self.figure(value, bytes)?,
                "bandwidth" => network.bandwidth = self.figure(value, bandwidth)?,
                _ => return self.unknown("network", key, &[]),
            }
        }
        Ok(())
    }

    fn clocks(&self, value: &Spanned<Tree>, scenario: &Scenario) -> ParseResult<Clocks> {
        let names: Vec<String> = scenario.all_nodes().cloned().collect();
        let entries = self.map(value, "a mapping such as { skew: any of 0ms..500ms }")?;
        let mut clocks = Clocks { nodes: Vec::new(), ..scenario.clocks.clone() };
        for (key, value) in entries.iter().filter(|(key, _)| !names.contains(&key.value)) {
            match key.value.as_str() {
                "synchronized" => {
                    self.nodes(value, &mut clocks.synchronized, &[])?;
                    if let Some(name) = clocks.synchronized.iter().find(|name| !names.contains(name)) {
                        let known = instead(name, names.iter().map(String::as_str));
                        return Err(self.error(
                            value.referenced,
                            0,
                            format!("unknown node '{name}', {known}"),
                        ));
                    }
                }
                "compared" => clocks.are_compared = self.figure(value, switch)?,
                _ => self.clock(key, value, &mut clocks.all, &names)?,
            }
        }
        for (node, figures) in entries.iter().filter(|(key, _)| names.contains(&key.value)) {
            let mut clock = clocks.all.clone();
            for (key, value) in self.map(figures, "a mapping such as { skew: -1500ms }")? {
                self.clock(key, value, &mut clock, &[])?;
            }
            clocks.nodes.push((node.value.clone(), clock));
        }
        Ok(clocks)
    }

    fn clock(
        &self,
        key: &Spanned<String>,
        value: &Spanned<Tree>,
        clock: &mut ClockModel,
        nodes: &[String],
    ) -> ParseResult<()> {
        match key.value.as_str() {
            "skew" => clock.skew = self.figure(value, skew)?,
            "granularity" => clock.granularity = self.figure(value, granularity)?,
            "drift" => clock.drift_ppm = self.figure(value, drift)?,
            _ => return self.unknown("clocks", key, nodes),
        }
        Ok(())
    }

    fn disks(&self, value: &Spanned<Tree>, disks: &mut Disks) -> ParseResult<()> {
        for (key, value) in self.map(value, "a mapping such as { persist: 1ms..5ms }")? {
            match key.value.as_str() {
                "persist" => disks.persist = self.figure(value, |text| draw(text, duration))?,
                "on_crash" => disks.on_crash = self.figure(value, on_crash)?,
                "spikes" => disks.spikes = self.figure(value, share)?,
                "past_starts" => disks.past_starts = self.figure(value, past_starts)?,
                _ => return self.unknown("disks", key, &[]),
            }
        }
        Ok(())
    }

    fn workload(&self, value: &Spanned<Tree>) -> ParseResult<Option<Workload>> {
        if value.value == Tree::Nothing {
            return Ok(None);
        }
        let mut load = Workload { clients: 1, keys: 10, rate: 10.0, mix: Mix { put: 6, get: 3, delete: 1 } };
        for (key, value) in self.map(value, "a mapping such as { clients: 2, keys: 50, rate: 20/s }")? {
            match key.value.as_str() {
                "clients" => load.clients = self.figure(value, positive_number)?,
                "keys" => load.keys = self.figure(value, positive_number)?,
                "rate" => load.rate = self.figure(value, rate)?,
                "mix" => load.mix = self.figure(value, mix)?,
                _ => return self.unknown("workload", key, &[]),
            }
        }
        Ok(Some(load))
    }

    fn at(&self, location: Location, error: SyntaxError) -> ScenarioError {
        self.error(location, error.at, error.message)
    }
}

/// The place of the first field whose name begins with this one, at any depth.
fn place_of(field: &str, tree: &Spanned<Tree>) -> Option<Location> {
    let Tree::Map(entries) = &tree.value else { return None };
    let in_entry = |(key, value): &MapEntry| match key.value.starts_with(field) {
        true => Some(key.referenced),
        false => place_of(field, value),
    };
    entries.iter().find_map(in_entry)
}

/// The message of the YAML parser, without its position and its advice to programmers.
fn plain_message(message: &str) -> String {
    let line = message.lines().next().unwrap_or_default();
    let line = line.split(" at line ").next().unwrap_or_default();
    line.split(", set DuplicateKeyPolicy").next().unwrap_or_default().to_owned()
}

fn whole_number<T: std::str::FromStr>(text: &str) -> Result<T, String> {
    text.parse().map_err(|_| format!("found '{text}', expected a whole number"))
}

fn positive_number(text: &str) -> Result<u32, String> {
    whole_number(text).and_then(|number| match number {
        0 => Err("found 0, expected at least 1".to_owned()),
        _ => Ok(number),
    })
}

fn name(text: &str) -> Result<String, String> {
    let plain = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
    // The name becomes part of a folder name.
    if !text.is_empty() && text.chars().all(plain) && !text.starts_with('.') {
        return Ok(text.to_owned());
    }
    Err(format!("'{text}' is not a valid name; expected letters, digits, '_', '-' and '.'"))
}

fn node_name(text: &str) -> Result<(), String> {
    const RESERVED: [&str; 6] = ["everywhere", "skew", "granularity", "drift", "synchronized", "compared"];
    let plain = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    if RESERVED.contains(&text) {
        return Err(format!("'{text}' is a reserved word and cannot name a node"));
    }
    if text.len() > NODE_NAME_BYTES_MAX {
        return Err(format!("this name has {} bytes, expected at most {NODE_NAME_BYTES_MAX}", text.len()));
    }
    match text.starts_with(|c: char| c.is_ascii_alphabetic()) && text.chars().all(plain) {
        true => Ok(()),
        false => Err(format!(
            "'{text}' is not a valid node name; expected a letter, then letters, digits, '_' and '-'"
        )),
    }
}

fn skew(text: &str) -> Result<Draw<i64>, String> {
    match draw(text, signed_millis)? {
        Draw::Each(range) if range.start() != range.end() => {
            Err(format!("a clock has one skew; write 'any of {text}' to draw it from the seed"))
        }
        skew => Ok(skew),
    }
}

fn granularity(text: &str) -> Result<Duration, String> {
    match duration(text)? {
        Duration::ZERO => Err("found 0s, expected at least 1ns".to_owned()),
        granularity => Ok(granularity),
    }
}

fn drift(text: &str) -> Result<i64, String> {
    const PPM_MAX: i64 = 500_000;
    let ppm = text.strip_suffix("ppm").and_then(|digits| digits.parse::<i64>().ok());
    let ppm = ppm.filter(|ppm| ppm.abs() <= PPM_MAX);
    ppm.ok_or_else(|| format!("'{text}' is not a drift; expected one such as 200ppm, up to {PPM_MAX}ppm"))
}

fn past_starts(text: &str) -> Result<u32, String> {
    const STARTS_MAX: u32 = 1_000_000;
    let starts = text.parse().ok().filter(|starts| *starts <= STARTS_MAX);
    starts.ok_or_else(|| format!("'{text}' is not a number of process starts, up to {STARTS_MAX}"))
}

fn on_crash(text: &str) -> Result<OnCrash, String> {
    match text {
        "lose unpersisted" => Ok(OnCrash::LoseUnpersisted),
        "tear unpersisted" => Ok(OnCrash::TearUnpersisted),
        _ => Err(format!("found '{text}', expected 'lose unpersisted' or 'tear unpersisted'")),
    }
}

fn last_phase(text: &str) -> Result<LastPhase, String> {
    match text {
        "hold" => Ok(LastPhase::Hold),
        "return" => Ok(LastPhase::Return),
        _ => Err(format!("found '{text}', expected 'hold' or 'return'")),
    }
}

fn mix(text: &str) -> Result<Mix, String> {
    let mut mix = Mix { put: 0, get: 0, delete: 0 };
    let words: Vec<&str> = text.split_whitespace().collect();
    for pair in words.chunks(2) {
        let weight = match pair {
            [_, weight] => weight.parse::<u32>().ok().filter(|weight| *weight <= 1_000_000),
            _ => None,
        };
        let slot = match pair[0] {
            "put" => &mut mix.put,
            "get" => &mut mix.get,
            "delete" => &mut mix.delete,
            other => {
                return Err(format!(
                    "unknown operation '{other}', {}",
                    instead(other, ["put", "get", "delete"])
                ));
            }
        };
        *slot = weight.ok_or_else(|| format!("'{}' has no weight, as in 'put 6 get 3 delete 1'", pair[0]))?;
    }
    if mix.put + mix.get + mix.delete == 0 {
        return Err(format!("found '{text}', expected weights such as 'put 6 get 3 delete 1'"));
    }
    Ok(mix)
}

/// Joins a YAML list into one text with spaces. Scenarios can thus use the list syntax of a node's configuration
/// file.
fn in_one_line(value: &Spanned<Tree>) -> Spanned<Tree> {
    joined(value, " ")
}

fn joined(value: &Spanned<Tree>, separator: &str) -> Spanned<Tree> {
    let Tree::List(items) = &value.value else { return value.clone() };
    let text = |item: &Spanned<Tree>| match &item.value {
        Tree::Text(text) => Some(text.clone()),
        Tree::Nothing | Tree::List(_) | Tree::Map(_) => None,
    };
    let texts: Option<Vec<String>> = items.iter().map(text).collect();
    let one = texts.map_or_else(|| value.value.clone(), |texts| Tree::Text(texts.join(separator)));
    Spanned { value: one, ..value.clone() }
}

/// A number of hours, as in the configuration of a node.
fn hours(text: &str) -> Result<Duration, String> {
    let hours: Option<u32> = text.parse().ok();
    let hours = hours.ok_or_else(|| format!("'{text}' is not a number of hours"))?;
    Ok(Duration::from_secs(u64::from(hours) * 3600))
}

#[cfg(test)]
#[path = "parse_tests.rs"]
mod tests;
