//! The nodes and the timeline of a scenario, and its text.

use std::collections::{BTreeMap, BTreeSet};

use crate::explain::account::listed;
use crate::explain::cast::{CLOCK_ERROR_MIN, KnownCast, UNKNOWN_AUTHOR};
use crate::model::{Key, Origin, Policies, Policy, Version, WallTime};

/// Stands for the key in the text of a step.
pub(super) const KEY: &str = "\u{0}";
/// The resolution of all clocks, in milliseconds. Writes within one tick collide.
pub(super) const TICK: u64 = 100;
/// The time in which connected nodes have exchanged everything, and after which two writes are no race.
pub(super) const SETTLE: u64 = 5000;
/// The time in which all nodes have started and joined the quorum.
const BEGINNING: u64 = 10_000;
/// A clock that is further ahead changes nothing more: the others refuse its time already.
const LEAD_MAX: u64 = 600_000;
/// A longer value is replaced.
const VALUE_BYTES_MAX: usize = 200;
/// The names that a scenario refuses.
const RESERVED: [&str; 8] =
    ["everywhere", "anywhere", "skew", "granularity", "drift", "synchronized", "compared", "workload"];

/// The choices of the one who asks for a scenario.
#[derive(Clone, Debug, Default)]
pub struct ReplayOptions {
    /// The element of a collection that the scenario is about.
    pub element: Option<Vec<u8>>,
    /// Whether other values take the place of the true ones.
    pub hides_values: bool,
    /// The facts that the caller could not find out, each as a sentence.
    pub unknown: Vec<String>,
}

/// A scenario in the making. Nodes are numbered in the order in which they became known.
pub(super) struct ReplayStory<'a> {
    cast: &'a KnownCast,
    nodes: Vec<StoryNode>,
    /// Milliseconds since the start.
    pub now: u64,
    steps: Vec<(u64, StoryStep)>,
    hides_values: bool,
    /// The number of values that were made up.
    stand_ins: usize,
    admissions: Vec<String>,
}

struct StoryNode {
    name: String,
    joined: WallTime,
    /// The lead of its clock over the slowest one, in milliseconds.
    lead: u64,
}

enum StoryStep {
    Line(String),
    /// Each other node is alone.
    Sides(Vec<BTreeSet<usize>>),
}

impl<'a> ReplayStory<'a> {
    pub fn new(cast: &'a KnownCast, options: &ReplayOptions) -> ReplayStory<'a> {
        let (nodes, steps, admissions) = (Vec::new(), Vec::new(), options.unknown.clone());
        let mut story = ReplayStory {
            cast,
            nodes,
            now: BEGINNING,
            steps,
            hides_values: options.hides_values,
            stand_ins: 0,
            admissions,
        };
        let errors = cast.clock_errors.iter().filter(|(_, error)| error.unsigned_abs() >= CLOCK_ERROR_MIN);
        let errors = BTreeMap::from_iter(errors);
        // No clock is set back, because a node would notice that.
        let slowest = errors.values().map(|error| **error).fold(0, i64::min);
        for name in &cast.names {
            let joined = cast
                .joined
                .iter()
                .find(|(_, names)| names.contains(name))
                .map_or(WallTime(u64::MAX), |it| *it.0);
            let lead = errors.get(name).map_or(0, |error| **error).abs_diff(slowest);
            story.nodes.push(StoryNode {
                name: name.clone(),
                joined,
                lead: (lead.min(LEAD_MAX) + TICK / 2) / TICK * TICK,
            });
        }
        if !errors.is_empty() {
            story.admit("The clocks differ as they do now; the writes may have met other errors.");
        }
        story
    }

    /// Notes something that the story does not know, or changes.
    pub fn admit(&mut self, sentence: &str) {
        if !self.admissions.iter().any(|known| known == sentence) {
            self.admissions.push(sentence.to_owned());
        }
    }

    pub fn count(&self) -> usize {
        self.nodes.len()
    }

    pub fn lead(&self, node: usize) -> u64 {
        self.nodes[node].lead
    }

    pub fn name(&self, node: usize) -> String {
        let name = &self.nodes[node].name;
        let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "_-".contains(c));
        let is_valid = is_plain && name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.len() <= 24;
        if is_valid && !RESERVED.contains(&name.as_str()) {
            name.clone()
        } else {
            format!("member-{}", node + 1)
        }
    }

    fn called(&self, name: &str) -> Option<usize> {
        self.nodes.iter().position(|node| node.name == name)
    }

    /// The node that writes a version. A former member gets a node of its age.
    pub fn author(&mut self, version: &Version) -> usize {
        let name = self.cast.author(version);
        let known =
            name.split(" or ").next().filter(|_| name != UNKNOWN_AUTHOR).and_then(|name| self.called(name));
        let of_age = || self.nodes.iter().position(|node| node.joined == version.author_joined);
        known.or_else(of_age).unwrap_or_else(|| {
            self.admit(
                "An author is no member any more, or has lost its disk since. A further node plays it.",
            );
            self.add_node(version.author_joined)
        })
    }

    pub fn of_origin(&self, origin: Origin) -> Option<usize> {
        self.called(self.cast.origins.get(&origin)?)
    }

    pub fn of_note(&self, member: u64) -> Option<usize> {
        self.called(self.cast.member(member)?)
    }

    pub fn add_node(&mut self, joined: WallTime) -> usize {
        self.nodes.push(StoryNode { name: format!("former-{}", self.nodes.len() + 1), joined, lead: 0 });
        self.nodes.len() - 1
    }

    /// Whether the story may have these bytes.
    pub fn can_show(&self, value: &[u8]) -> bool {
        let is_text = std::str::from_utf8(value).is_ok_and(|text| {
            !text.chars().any(|c| c.is_control() || c > '\u{2000}' && !c.is_alphanumeric())
        });
        !self.hides_values && is_text && (1..=VALUE_BYTES_MAX).contains(&value.len())
    }

    /// A value, or one that stands for it.
    pub fn value(&mut self, value: &[u8], is_number: bool) -> String {
        if self.can_show(value) {
            String::from_utf8_lossy(value).into_owned()
        } else {
            self.stand_in(is_number)
        }
    }

    pub fn stand_in(&mut self, is_number: bool) -> String {
        self.admit(match self.hides_values {
            true => "The values are left out, and others stand for them.",
            false => {
                "Made-up values stand for those that no member has any more, and for long and binary ones."
            }
        });
        self.stand_ins += 1;
        if is_number { (self.stand_ins * 100).to_string() } else { format!("value{}", self.stand_ins) }
    }

    pub fn step_at(&mut self, at: u64, line: String) {
        self.steps.push((at, StoryStep::Line(line)));
    }

    pub fn step(&mut self, line: String) {
        self.step_at(self.now, line);
    }

    /// Lets only the nodes of each side reach each other, and waits until they are in step.
    pub fn split(&mut self, sides: Vec<BTreeSet<usize>>) {
        self.steps.push((self.now, StoryStep::Sides(sides)));
        self.now += SETTLE;
    }

    /// Connects these nodes, and then all. A node that has had no version before the sides met then takes no side.
    pub fn meet(&mut self, nodes: BTreeSet<usize>) {
        self.now += SETTLE;
        if nodes.len() < self.count() {
            self.split(vec![nodes]);
        }
        self.split(vec![(0..self.count()).collect()]);
    }

    fn sides_line(&self, sides: &[BTreeSet<usize>]) -> String {
        let alone = (0..self.count()).filter(|node| !sides.iter().any(|side| side.contains(node)));
        let sides = Vec::from_iter(sides.iter().cloned().chain(alone.map(|node| [node].into())));
        let names =
            |side: &BTreeSet<usize>| Vec::from_iter(side.iter().map(|node| self.name(*node))).join(" ");
        if sides.len() == 1 {
            "heal".to_owned()
        } else {
            format!("partition {}", Vec::from_iter(sides.iter().map(names)).join(" | "))
        }
    }

    /// `ending` is the result that a read must have at the end.
    pub fn into_text(mut self, key: &Key, policy: Policy, ending: &str, rules: &[&str]) -> String {
        let (path, rules) = (key.to_string(), listed(rules.iter().map(|rule| (*rule).to_owned())));
        // A range of keys has two dots.
        let word = path.replace("..", ".%2E");
        let mut by_age = Vec::from_iter(0..self.count());
        by_age.sort_by_key(|node| self.nodes[*node].joined);
        let mut lines = vec!["# The outages are made up: nodes keep no record of them. So are the times, apart from their order.".to_owned()];
        lines.extend(self.admissions.iter().map(|sentence| format!("# {sentence}")));
        let reason = if rules == listed([]) {
            "It has met no rival.".to_owned()
        } else {
            format!("The rules that decide: {rules}.")
        };
        lines.push(format!(
            "about: {}\n\ncluster:",
            yaml(&format!("The key {path}, as its members knew it. {reason}"))
        ));
        lines.push(format!(
            "  nodes: {}",
            Vec::from_iter(by_age.iter().map(|node| self.name(*node))).join(" ")
        ));
        if policy != Policies::default().of(key) {
            let strategy = policy.strategy().map(|it| format!(":{}", it.name())).unwrap_or_default();
            lines.push(format!("  config: {{ policies: \"={}{strategy}\" }}", policy.name()));
        }
        // The timestamps show that the leads counted, so the nodes of the story must not correct them.
        let uncorrected =
            if by_age.iter().any(|node| self.lead(*node) > 0) { ", compared: false" } else { "" };
        lines.push(format!("clocks: {{ granularity: {TICK}ms{uncorrected} }}\n\ntimeline:"));
        for node in by_age.into_iter().filter(|node| self.lead(*node) > 0) {
            lines.push(format!(
                "  - {} skew {} +{}",
                time(BEGINNING / 2),
                self.name(node),
                time(self.lead(node))
            ));
        }
        self.step("wait".to_owned());
        self.steps.sort_by_key(|(at, _)| *at);
        let mut links = "heal".to_owned();
        for (at, step) in &self.steps {
            let line = match step {
                StoryStep::Line(line) => line.replace(KEY, &word),
                StoryStep::Sides(sides) if links == self.sides_line(sides) => continue,
                StoryStep::Sides(sides) => {
                    links = self.sides_line(sides);
                    links.clone()
                }
            };
            lines.push(format!("  - {}", yaml(&format!("{} {line}", time(*at)))));
        }
        lines.push(format!("\ncheck:\n  - {}\n", yaml(&format!("get everywhere {word} is {ending}"))));
        lines.join("\n")
    }
}

fn time(millis: u64) -> String {
    format!("{}s", millis as f64 / 1000.0)
}

/// A value as a word of a step. Its quotes follow the rules of JSON.
pub(super) fn quoted(value: &str) -> String {
    let escaped = value.replace('\\', "\\\\").replace('"', "\\\"").replace('\0', "\\u0000");
    format!("\"{escaped}\"")
}

/// A line as a text of YAML.
fn yaml(line: &str) -> String {
    let is_plain = !line.contains(": ") && !line.contains(" #") && !line.ends_with(':');
    if is_plain { line.to_owned() } else { format!("'{}'", line.replace('\'', "''")) }
}
