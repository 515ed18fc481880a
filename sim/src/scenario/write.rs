//! Formats scenarios as YAML, and steps as lines of the timeline.
//!
//! Every formatted scenario parses back to an equal one.

use std::fmt;

use reknit::internals::model::{Ack, Lifetime, MemberState, Version};
use reknit_actor_sim::parts::tree::quoted;

use super::calls::StoreCall;
use super::expectations::MEMBER_STATES;
use super::faults::boundary_word;
use super::figures::{show_bandwidth, show_draw, show_duration, show_offset, show_policies, show_share};
pub use super::lexer::show_key;
use super::lexer::show_word;
use super::operands::FILLING;
use super::{
    Boundary, CheckedNodes, ClockModel, CopySource, Expectation, Found, LastPhase, NodeConfig, OnCrash,
    Scenario, Setting, Step, Timed, Workload, WriteOptions,
};

/// Formats a scenario as YAML.
pub fn to_yaml(scenario: &Scenario) -> String {
    let mut yaml = String::new();
    yaml += &format!("about: {}\n", show_about(&scenario.about));
    yaml += &format!("name: {}\n", quoted(&scenario.name));
    if let Some(seed) = scenario.seed {
        yaml += &format!("seed: {seed}\n");
    }
    if scenario.last_phase == LastPhase::Hold {
        yaml += "last_phase: hold\n";
    }
    yaml += &format!("\ncluster:\n  nodes: [{}]\n", show_names(&scenario.nodes));
    if !scenario.later.is_empty() {
        yaml += &format!("  later: [{}]\n", show_names(&scenario.later));
    }
    yaml += &config(&scenario.config);
    yaml += &surroundings(scenario);
    yaml += &sites(&scenario.sites);
    if let Some(load) = &scenario.workload {
        yaml += &workload(load);
    }
    yaml += &list("timeline", scenario.timeline.iter().map(Timed::to_string));
    yaml += &list("check", scenario.check.iter().map(Expectation::to_string));
    yaml
}

fn config(config: &NodeConfig) -> String {
    let keys = [
        ("probe_interval", config.probe_interval),
        ("suspect_timeout", config.suspect_timeout),
        ("forget_after", config.forget_after),
        ("gossip_interval_min", config.gossip_interval_min),
        ("gossip_interval_max", config.gossip_interval_max),
        ("sync_interval", config.sync_interval),
        ("catchup_interval", config.catchup_interval),
        ("max_clock_drift", config.max_clock_drift),
        ("tombstone_grace", config.tombstone_grace),
        ("bootstrap_window", config.bootstrap_window),
    ];
    let set =
        keys.into_iter().filter_map(|(key, value)| Some(format!("    {key}: {}\n", show_duration(value?))));
    let mut set: String = set.collect();
    if !config.policies.is_empty() {
        set += &format!("    policies: {}\n", show_line(&show_policies(&config.policies)));
    }
    if let Some(rule) = config.collision {
        set += &format!("    collision: {}\n", rule.word());
    }
    set.extend(config.disk_size.map(|size| format!("    disk_size: {size}\n")));
    set.extend(config.has_old_deletes.then(|| "    old_deletes: true\n".to_owned()));
    set.extend(config.turn_rows.map(|rows| format!("    turn_rows: {rows}\n")));
    set.extend(config.small_disk.as_ref().map(|node| format!("    small_disk: {node}\n")));
    if let Some(credit) = config.stream_credit {
        set += &format!("    stream_credit: {credit}\n");
    }
    if !config.buggify.is_empty() {
        let names: Vec<&str> = config.buggify.iter().map(|rare| rare.name()).collect();
        set += &format!("    buggify: {}\n", names.join(" "));
    }
    set.extend(config.named.iter().map(|(name, value)| format!("    {name}: {}\n", quoted(value))));
    if set.is_empty() { set } else { format!("  config:\n{set}") }
}

fn surroundings(scenario: &Scenario) -> String {
    let network = &scenario.network;
    let mut yaml = format!(
        "\nnetwork: {{ delay: {}, loss: {}, duplicate: {}, corrupt: {}, late: {}, burst: {}, bandwidth: {} }}\n",
        show_draw(&network.delay, |delay| show_duration(*delay)),
        show_share(network.loss),
        show_share(network.duplicate),
        show_share(network.corrupt),
        show_share(network.tail),
        network.burst,
        show_bandwidth(network.bandwidth),
    );
    yaml += &format!("clocks:\n{}", clock("  ", &scenario.clocks.all, "\n"));
    if !scenario.clocks.synchronized.is_empty() {
        yaml += &format!("  synchronized: [{}]\n", show_names(&scenario.clocks.synchronized));
    }
    yaml.extend((!scenario.clocks.are_compared).then_some("  compared: false\n"));
    for (node, model) in &scenario.clocks.nodes {
        yaml += &format!("  {}: {{ {} }}\n", show_line(node), clock("", model, ", ").trim_end_matches(", "));
    }
    let persist = show_draw(&scenario.disks.persist, |time| show_duration(*time));
    let on_crash = match scenario.disks.on_crash {
        OnCrash::LoseUnpersisted => "lose unpersisted",
        OnCrash::TearUnpersisted => "tear unpersisted",
    };
    let spikes = show_share(scenario.disks.spikes);
    let past_starts = scenario.disks.past_starts;
    yaml + &format!(
        "disks: {{ persist: {persist}, on_crash: {on_crash}, spikes: {spikes}, past_starts: {past_starts} }}\n"
    )
}

fn sites(sites: &super::sites::Sites) -> String {
    if !sites.are_used() {
        return String::new();
    }
    let links: String = sites.links.iter().map(|link| format!("    - {link}\n")).collect();
    let [metered, private, away] =
        [&sites.metered, &sites.private, &sites.away].map(|names| show_names(names));
    format!("sites:\n  links:\n{links}  metered: [{metered}]\n  private: [{private}]\n  away: [{away}]\n")
}

fn clock(before: &str, model: &ClockModel, after: &str) -> String {
    let skew = show_draw(&model.skew, |skew| show_offset(*skew));
    let granularity = show_duration(model.granularity);
    let drift = model.drift_ppm;
    format!(
        "{before}skew: {skew}{after}{before}granularity: {granularity}{after}{before}drift: {drift}ppm{after}"
    )
}

fn workload(load: &Workload) -> String {
    let Workload { clients, keys, rate, mix } = load;
    format!(
        "\nworkload: {{ clients: {clients}, keys: {keys}, rate: {rate}/s, mix: put {} get {} delete {} }}\n",
        mix.put, mix.get, mix.delete
    )
}

fn list(name: &str, lines: impl Iterator<Item = String>) -> String {
    let lines: String = lines.map(|line| format!("  - {}\n", show_line(&line))).collect();
    if lines.is_empty() { lines } else { format!("\n{name}:\n{lines}") }
}

fn show_names(nodes: &[String]) -> String {
    nodes.iter().map(|node| show_line(node)).collect::<Vec<_>>().join(", ")
}

/// Quotes a line if YAML would read it as a directive, as null, as a mapping or as a comment.
fn show_line(line: &str) -> String {
    let is_reserved = line.starts_with('%') || line.eq_ignore_ascii_case("null");
    if is_reserved || line.contains(": ") || line.contains(" #") || line.ends_with(':') {
        return format!("'{}'", line.replace('\'', "''"));
    }
    line.to_owned()
}

fn show_about(about: &str) -> String {
    const WIDTH: usize = 108;
    let words: Vec<&str> = about.split(' ').collect();
    // Texts that YAML folding would change are quoted.
    if about.is_empty() || !about.chars().all(|c| (' '..='~').contains(&c)) || words.contains(&"") {
        return quoted(about);
    }
    let mut lines = vec![String::new()];
    for word in words {
        let line = lines.last_mut().expect("there is a first line");
        if !line.is_empty() && line.len() + 1 + word.len() > WIDTH {
            lines.push(word.to_owned());
        } else {
            let gap = if line.is_empty() { "" } else { " " };
            *line += &format!("{gap}{word}");
        }
    }
    format!(">\n  {}", lines.join("\n  "))
}

/// The value of a put, with `size=` in place of a long filling.
fn show_value(value: &str) -> String {
    const FILLING_SHOWN_MAX: usize = 16;
    let start = value.trim_end_matches(FILLING);
    if value.len() - start.len() <= FILLING_SHOWN_MAX || value.len() > Version::VALUE_BYTES_MAX {
        return show_word(value);
    }
    format!("{} size={}", show_word(start), value.len())
}

/// The word for the state of a member; `None` stands for one that is not listed.
pub(crate) fn show_member_state(state: Option<MemberState>) -> &'static str {
    MEMBER_STATES.iter().find(|(_, known)| *known == state).map_or("absent", |(word, _)| word)
}

impl fmt::Display for Timed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", show_duration(self.at), self.step)
    }
}

impl fmt::Display for WriteOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.ack {
            Ack::Local => {}
            Ack::Nodes(nodes) => write!(f, " ack={nodes}")?,
            Ack::Majority => write!(f, " ack=majority")?,
        }
        if let Some(offset) = self.offset {
            write!(f, " offset={offset}")?;
        }
        if self.saw {
            f.write_str(" saw=last")?;
        }
        if let Some(ttl) = self.ttl {
            write!(f, " ttl={}", show_duration(ttl))?;
        }
        self.expect.map_or(Ok(()), |status| write!(f, " expect {status}"))
    }
}

fn copy_line(from: &CopySource, to: &[String], are_acquainted: bool) -> String {
    let to = to.join(" ");
    match from {
        CopySource::Recorded(format) => format!("open-recorded {format} {to}"),
        CopySource::Node(from) => {
            format!("copy {from} {to}{}", if are_acquainted { " acquainted" } else { "" })
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Put { node, key, value, options } => {
                write!(f, "put {node} {} {}{options}", show_key(key), show_value(value))
            }
            Step::Delete { node, key, options } => write!(f, "delete {node} {}{options}", show_key(key)),
            Step::Change { node, key, delta, lifetime } => {
                let key = show_key(key);
                match (delta, lifetime) {
                    (Some(delta), Lifetime::For(ttl)) => {
                        write!(f, "add {node} {key} {delta} ttl={}", show_duration(*ttl))
                    }
                    (Some(delta), _) => write!(f, "add {node} {key} {delta}"),
                    (None, Lifetime::For(ttl)) => write!(f, "expire {node} {key} {}", show_duration(*ttl)),
                    (None, _) => write!(f, "expire {node} {key} never"),
                }
            }
            Step::Get { node, key, asked } => match asked {
                Ack::Local => write!(f, "get {node} {}", show_key(key)),
                Ack::Nodes(nodes) => write!(f, "get {node} {} read={nodes}", show_key(key)),
                Ack::Majority => write!(f, "get {node} {} read=majority", show_key(key)),
            },
            Step::Call { node, call } => write!(f, "{} {node}{call}", call.kind.verb()),
            Step::Expect(expectation) => write!(f, "expect {expectation}"),
            Step::Crash { node, boundary: Boundary::BetweenTurns } => write!(f, "crash {node}"),
            Step::Crash { node, boundary: Boundary::On(point) } => write!(f, "crash {node} on {point}"),
            Step::Crash { node, boundary: Boundary::Damage } => write!(f, "damage {node}"),
            Step::Crash { node, boundary } => write!(f, "crash {node} {}", boundary_word(*boundary)),
            Step::Shared(step) => step.fmt(f),
            Step::Restart(node) => write!(f, "restart {node}"),
            Step::Pause(node) => write!(f, "pause {node}"),
            Step::Resume(node) => write!(f, "resume {node}"),
            Step::Wipe(node) => write!(f, "wipe {node}"),
            Step::Mode { node, is_read_only } => {
                write!(f, "mode {node} {}", if *is_read_only { "read-only" } else { "normal" })
            }
            Step::Upgrade(node) => write!(f, "upgrade {node}"),
            Step::Downgrade(node) => write!(f, "downgrade {node}"),
            Step::Placement(step) => step.fmt(f),
            Step::ImportSparse { node, prefix, count } => {
                write!(f, "import-sparse {node} {} {count}", show_key(prefix))
            }
            Step::Copy { from, to, are_acquainted } => f.write_str(&copy_line(from, to, *are_acquainted)),
            Step::Backup(node) => write!(f, "backup {node}"),
            Step::Restore(node) => write!(f, "restore {node}"),
            Step::Clone { from, to } => write!(f, "clone {from} {to}"),
            Step::Join(node) => write!(f, "join {node}"),
            Step::Leave(node) => write!(f, "leave {node}"),
            Step::Remove(node) => write!(f, "remove {node}"),
            Step::Partition(sides) => {
                let sides: Vec<String> = sides.iter().map(|side| side.join(" ")).collect();
                write!(f, "partition {}", sides.join(" | "))
            }
            Step::Isolate(node) => write!(f, "isolate {node}"),
            Step::Cut { from, to } => write!(f, "cut {from} -> {to}"),
            Step::Heal => write!(f, "heal"),
            Step::Skew(node, offset) => write!(f, "skew {node} {}", show_offset(*offset)),
            Step::Jump(node, offset) => write!(f, "jump {node} {}", show_offset(*offset)),
            Step::Freeze(node) => write!(f, "freeze {node}"),
            Step::Thaw(node) => write!(f, "thaw {node}"),
            Step::SetLoss(loss) => write!(f, "set loss {}", show_share(*loss)),
            Step::SetDuplicate(duplicate) => write!(f, "set duplicate {}", show_share(*duplicate)),
            Step::SetDelay(delay) => {
                write!(f, "set delay {}", show_draw(delay, |delay| show_duration(*delay)))
            }
            Step::SetBandwidth(bandwidth) => write!(f, "set bandwidth {}", show_bandwidth(*bandwidth)),
            Step::Clog(node) => write!(f, "clog {node}"),
            Step::Unclog(node) => write!(f, "unclog {node}"),
            Step::Slow(node, factor) => write!(f, "slow {node} x{factor}"),
            Step::Corrupt(node, None) => write!(f, "corrupt {node}"),
            Step::Corrupt(node, Some(key)) => write!(f, "corrupt {node} {}", show_key(key)),
            Step::IsolateOn(node, point) => write!(f, "isolate {node} on {point}"),
            Step::Configure(node, Setting { name, value }) => {
                write!(f, "configure {node} {name} {}", show_duration(*value))
            }
            Step::Process(node, step) => f.write_str(&step.line(node)),
            Step::StopWorkload => write!(f, "stop workload"),
        }
    }
}

impl fmt::Display for CheckedNodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            CheckedNodes::Node(node) => node,
            CheckedNodes::Everywhere => "everywhere",
        })
    }
}

impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Found::Value(value) if value == "conflict" => f.write_str("\"conflict\""),
            Found::Conflict => f.write_str("conflict"),
            Found::Value(value) => f.write_str(&show_word(value)),
            Found::Found => f.write_str("found"),
            Found::Absent => f.write_str("absent"),
            Found::Siblings(many) => write!(f, "siblings {many}"),
        }
    }
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expectation::Agree { within } => write!(f, "replicas agree within {}", show_duration(*within)),
            Expectation::Get { place, key, is } => write!(f, "get {place} {} is {is}", show_key(key)),
            Expectation::Count { place, prefix, is } => {
                write!(f, "count {place} {} is {is}", show_key(prefix))
            }
            Expectation::Member { place, member, is } => {
                write!(f, "member {place} {member} is {}", show_member_state(*is))
            }
            Expectation::Event { place, name, is } => {
                let place = place.as_ref().map_or("anywhere".to_owned(), ToString::to_string);
                match is {
                    None => write!(f, "event {place} {name} is found"),
                    Some(0) => write!(f, "event {place} {name} is absent"),
                    Some(count) => write!(f, "event {place} {name} is {count}"),
                }
            }
            Expectation::Redis { place, command, is } => {
                write!(f, "redis {place}{}", StoreCall::expecting(command, is))
            }
        }
    }
}

#[cfg(test)]
#[path = "write_tests.rs"]
mod tests;
