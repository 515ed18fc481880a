//! Plays a timeline on real processes, and writes the same trace as the other worlds.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use reknit::internals::model::{Key, Origin, Policies, WallTime};
use reknit::internals::storage::backup;
use reknit::internals::storage::memory::Memory;
use reknit_judge::Event;
use serde_json::Value as Json;
use tempfile::TempDir;

use super::RealOptions;
use super::calls::CallerMemory;
use super::client::SeenHeader;
use super::clock::{StoryClock, compile_preload};
use super::machine::{Launcher, Machine, Power};
use super::relays::Relays;
use super::testimony::RealTestimony;
use crate::check::promises::ALIVE;
use crate::check::{Dump, Site, Violation};
use crate::clocks::START_MILLIS;
use crate::links::SimLinks;
use crate::scenario::Scenario;
use crate::trace::{Trace, TraceDetail, TraceEvent};
use crate::world::harness::script::{Cue, Script};
use crate::world::{NodeSummary, RunResult};

/// The pause between two looks at logs, answers and processes.
const POLL: Duration = Duration::from_millis(5);
/// The pause between two looks at the data of the nodes.
const LOOK_INTERVAL: Duration = Duration::from_millis(250);
/// The story waits this long for the answers to the requests of one moment, unless these wait for other nodes.
const ANSWER_TIME: Duration = Duration::from_secs(2);

/// The end of a request, which its thread leaves to the conductor.
pub(super) type Ending = Box<dyn FnOnce(&mut RealConductor) + Send>;

pub(super) struct RealConductor {
    pub scenario: Scenario,
    pub policies: Policies,
    // Processes end before their relays and folders.
    pub machines: Vec<Machine>,
    pub relays: Relays,
    /// Only keeps the cuts.
    pub links: SimLinks,
    pub launcher: Launcher,
    pub clock: StoryClock,
    pub trace: Trace,
    pub testimony: RealTestimony,
    pub violations: Vec<Violation>,
    pub refused_steps: Vec<String>,
    pub memory: CallerMemory,
    pub seen: BTreeMap<Key, SeenHeader>,
    /// How often each node has logged each event.
    pub events: BTreeMap<(String, usize), u64>,
    /// By id, the requests without an answer, and whether the story waits for each.
    pub open: BTreeMap<u64, bool>,
    pub requests: u64,
    /// By node, the request on a single key that the next one follows.
    pub in_line: BTreeMap<usize, u64>,
    pub endings: (Sender<Ending>, Receiver<Ending>),
    /// By node, its data at the last look.
    pub data: Vec<Option<(Memory, Dump)>>,
    /// By node, the state of its change log at that look.
    marks: Vec<Option<String>>,
    looked_at: Instant,
    /// By node, the last line of its log that is no event.
    last_words: Vec<String>,
    lines: Receiver<(usize, String)>,
    options: RealOptions,
    pub has_node_failed: bool,
    _folder: TempDir,
}

impl RealConductor {
    pub fn new(
        scenario: &Scenario,
        seed: u64,
        program: PathBuf,
        options: RealOptions,
        mut trace: Trace,
    ) -> Result<RealConductor> {
        let folder = tempfile::Builder::new().prefix("reknit-real-").tempdir()?;
        let names = Vec::from_iter(scenario.all_nodes().cloned());
        let machines = names
            .iter()
            .map(|name| Machine::new(name, folder.path().join(name)))
            .collect::<Result<Vec<_>>>()?;
        let model = |name: &String| {
            scenario.clocks.nodes.iter().find(|it| it.0 == *name).map_or(&scenario.clocks.all, |it| &it.1)
        };
        let (sender, lines) = channel();
        let policies = scenario.last_policies();
        trace.record_detail(Duration::ZERO, None, &TraceDetail::Policies(&policies));
        trace.record_detail(Duration::ZERO, None, &TraceDetail::InStep(false));
        let mut conductor = RealConductor {
            scenario: scenario.clone(),
            policies,
            relays: Relays::open(&Vec::from_iter(machines.iter().map(|machine| machine.client.port)))?,
            links: SimLinks::new(&scenario.network, &names, seed),
            launcher: Launcher {
                program,
                preload: compile_preload(folder.path())?,
                lines: sender,
                logs: options.logs.clone(),
            },
            clock: StoryClock::new(
                machines.iter().map(|machine| (model(&machine.name), machine.folder.join("clock"))),
            )?,
            machines,
            trace,
            testimony: RealTestimony::of(scenario),
            violations: Vec::new(),
            refused_steps: Vec::new(),
            memory: CallerMemory::default(),
            seen: BTreeMap::new(),
            events: BTreeMap::new(),
            open: BTreeMap::new(),
            requests: 0,
            in_line: BTreeMap::new(),
            endings: channel(),
            data: names.iter().map(|_| None).collect(),
            marks: vec![None; names.len()],
            looked_at: Instant::now(),
            last_words: vec![String::new(); names.len()],
            lines,
            options,
            has_node_failed: false,
            _folder: folder,
        };
        conductor.configure_all();
        Ok(conductor)
    }

    pub fn play(mut self) -> Result<(RunResult, Vec<NodeSummary>)> {
        let mut script = Script::new(&self.scenario);
        while let Some(next) = script.pop()
            && self.advance_to(next.at)?
        {
            match next.cue {
                Cue::Start(node) => self.start(node)?,
                Cue::Step(step) => self.execute(&step)?,
            }
        }
        let converged_after = if self.goes_on() { self.finish()? } else { None };
        self.look_at_all();
        let (is_complete, at) = (self.goes_on(), self.clock.now());
        let summary = |(machine, data): (&Machine, &Option<(Memory, Dump)>)| {
            let state = match machine.power {
                Power::NeverStarted => "never started",
                Power::Paused => "paused",
                Power::Off => "down",
                Power::Left => "left",
                Power::On | Power::Stopping | Power::Leaving => "up",
            };
            NodeSummary::read(
                &machine.name,
                state,
                data.as_ref().map_or(&Memory::new(Default::default()), |it| &it.0),
            )
        };
        let nodes = self.machines.iter().zip(&self.data).map(summary).collect::<Result<_, _>>()?;
        let (trace_hash, events) = (self.trace.finish()?, self.trace.events());
        let counts = [(crate::world::STEPS_REFUSED.to_owned(), self.refused_steps.len() as u64)].into();
        let (violations, refused_steps, largest) = (self.violations, self.refused_steps, BTreeMap::new());
        Ok((
            RunResult {
                violations,
                refused_steps,
                is_complete,
                trace_hash,
                events,
                virtual_time: at,
                converged_after,
                counts,
                largest,
            },
            nodes,
        ))
    }

    pub fn goes_on(&self) -> bool {
        let is_stopped = self.options.stop.as_ref().is_some_and(|stop| stop.load(Ordering::Relaxed));
        !is_stopped
            && !self.has_node_failed
            && self.options.until.is_none_or(|until| self.clock.now() < until)
    }

    /// Lets the story go on until this time. Returns whether the run goes on.
    pub fn advance_to(&mut self, at: Duration) -> Result<bool> {
        if at > self.clock.now() {
            self.wait_for(ANSWER_TIME, |conductor| !conductor.open.values().any(|is_awaited| *is_awaited));
            self.open.values_mut().for_each(|is_awaited| *is_awaited = false);
            self.relays.change(|wiring| wiring.starting.clear());
            self.clock.run_until(self.options.until.map_or(at, |until| at.min(until)))?;
            self.wait_for(Duration::MAX, |conductor| conductor.clock.now() >= at);
        }
        Ok(self.goes_on())
    }

    /// Lets the next request reach a node after the one before it, as in the other worlds. Their threads would otherwise race.
    /// Behind a request that waits for other nodes, the order is left to chance.
    pub fn line_up(&mut self, node: usize) {
        if let Some(before) = self.in_line.get(&node).copied() {
            self.wait_for(ANSWER_TIME, |conductor| conductor.open.get(&before) != Some(&true));
            if let Some(is_awaited) = self.open.get_mut(&before) {
                *is_awaited = false;
                return;
            }
        }
        self.in_line.insert(node, self.requests + 1);
    }

    /// Follows the nodes until something is so, for at most `patience` of real time. Returns whether it is.
    pub fn wait_for(
        &mut self,
        patience: Duration,
        mut is_so: impl FnMut(&mut RealConductor) -> bool,
    ) -> bool {
        let began = Instant::now();
        loop {
            self.follow_nodes();
            if is_so(self) {
                return true;
            }
            if began.elapsed() > patience || !self.goes_on() {
                return false;
            }
            if let Ok(ending) = self.endings.1.recv_timeout(POLL) {
                ending(self);
            }
        }
    }

    fn follow_nodes(&mut self) {
        while let Ok(ending) = self.endings.1.try_recv() {
            ending(self);
        }
        self.read_logs();
        for node in 0..self.machines.len() {
            if let Some(has_succeeded) = self.machines[node].take_end() {
                self.ended(node, has_succeeded);
            }
        }
        if self.looked_at.elapsed() > LOOK_INTERVAL && self.trace.wants_details() {
            (0..self.machines.len()).for_each(|node| self.look_if_changed(node));
            self.looked_at = Instant::now();
        }
    }

    fn read_logs(&mut self) {
        while let Ok((node, line)) = self.lines.try_recv() {
            let fields: Json = serde_json::from_str(&line).unwrap_or_default();
            let (Some(name), Some(text)) = (fields["event"].as_str(), fields["message"].as_str()) else {
                self.last_words[node] = line;
                continue;
            };
            let level = fields["level"].as_str().unwrap_or("info").to_lowercase();
            *self.events.entry((name.to_owned(), node)).or_default() += 1;
            self.testimony.logged(node, name, text);
            self.record(Some(node), &TraceEvent::Log { level: &level, name, text });
        }
    }

    /// The process of a node has ended without a kill.
    fn ended(&mut self, node: usize, has_succeeded: bool) {
        match std::mem::replace(&mut self.machines[node].power, Power::Off) {
            Power::Leaving if has_succeeded => {
                self.machines[node].power = Power::Left;
                self.testimony.note(Event::Left {
                    node,
                    has_handed_over: self.machines[node].settings.contains_key("placement"),
                });
                return self.record(Some(node), &TraceEvent::Left);
            }
            Power::Stopping if has_succeeded => self.detail(Some(node), &TraceDetail::HasStopped),
            _ => {
                // Its last lines may still be in the pipe.
                std::thread::sleep(20 * POLL);
                self.read_logs();
                self.report(
                    ALIVE,
                    Some(node),
                    None,
                    format!("its process has ended by itself: {}", self.last_words[node]),
                );
                self.has_node_failed = true;
            }
        }
        self.testimony.note(Event::Stopped(node));
        self.record(Some(node), &TraceEvent::Crash { boundary: "between-turns" });
    }

    fn look_if_changed(&mut self, node: usize) {
        let end_of_log =
            self.machines[node].runs().then(|| self.machines[node].client.get("/merkle_tree/root")).flatten();
        let mark = end_of_log.map(|answer| String::from_utf8_lossy(&answer.body).into_owned());
        if mark.is_some() && std::mem::replace(&mut self.marks[node], mark.clone()) != mark {
            self.look(node);
        }
    }

    pub fn look_at_all(&mut self) {
        for node in 0..self.machines.len() {
            self.look(node);
        }
    }

    /// Reads the data of a running node from a backup. Returns whether that has worked.
    pub fn look(&mut self, node: usize) -> bool {
        let read = || {
            let answer = self.machines[node]
                .client
                .get("/backup")
                .filter(|it| it.status == 200)
                .ok_or_else(|| anyhow!("no backup"))?;
            let mut disk = Memory::new(Default::default());
            backup::restore(&mut &answer.body[..], &mut disk)?;
            let dump = crate::check::dump::dump(&disk)?;
            anyhow::Ok((disk, dump))
        };
        let Some((disk, dump)) = self.machines[node].runs().then(read).and_then(Result::ok) else {
            return false;
        };
        self.show_clock(node);
        self.show_members(node);
        if let Some((rules, held)) = dump.partitions() {
            self.detail(Some(node), &TraceDetail::Partitions(rules, &held));
        }
        self.detail(Some(node), &TraceDetail::Records(&dump.with_partitions()));
        self.data[node] = Some((disk, dump));
        true
    }

    /// Tells whose versions are whose, as far as this node knows its members.
    fn show_members(&mut self, asked: usize) {
        let members =
            self.machines[asked].client.get("/members/").map(|answer| answer.json()).unwrap_or_default();
        for member in members.as_array().into_iter().flatten() {
            let node = self.machines.iter().position(|machine| member["id"] == *machine.name);
            let origin = member["origin"].as_str().and_then(|hex| u64::from_str_radix(hex, 16).ok());
            if let Some((node, joined)) = node.zip(member["joined_timestamp"].as_u64()) {
                self.detail(Some(node), &TraceDetail::Introduced(WallTime(joined), origin.map(Origin)));
            }
        }
    }

    pub fn show_clock(&mut self, node: usize) {
        let lead = self.clock.wall(node) as i64 - (START_MILLIS + self.clock.now().as_millis() as u64) as i64;
        self.detail(Some(node), &TraceDetail::ClockOffset(lead));
    }

    pub fn record(&mut self, node: Option<usize>, event: &TraceEvent<'_>) {
        self.trace.record(self.clock.now(), node, event);
    }

    pub fn detail(&mut self, node: Option<usize>, detail: &TraceDetail<'_>) {
        self.trace.record_detail(self.clock.now(), node, detail);
    }

    pub fn report(&mut self, code: &'static str, node: Option<usize>, key: Option<Key>, text: String) {
        self.record(node, &TraceEvent::Broken { code, text: &text });
        let node = node.map(|node| self.machines[node].name.clone());
        self.violations.push(Violation { code, site: Site::Reply, at: self.clock.now(), node, key, text });
    }

    pub fn number(&self, name: &str) -> usize {
        self.machines.iter().position(|machine| machine.name == name).expect("the parser checks names")
    }
}
