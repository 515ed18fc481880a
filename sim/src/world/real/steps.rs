//! The faults of a timeline and the steps of its operator, on real processes.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result};
use reknit::internals::model::{ClusterLevel, Placement};
use reknit::internals::node::settings::CollisionRule;
use reknit_actor_sim::parts::faults::LinkStep;
use reknit_judge::{Event, NewDisk};
use serde_json::{Value as Json, json};

use super::client::PATIENCE;
use super::clock::ClockChange;
use super::conductor::RealConductor;
use super::machine::Power;
use super::relays::LinePace;
use crate::scenario::calls::CallKind;
use crate::scenario::figures::show_policies;
use crate::scenario::{Expectation, PlacementStep, ProcessStep, SharedStep, Step};
use crate::trace::{TraceDetail, TraceEvent};
use crate::world::harness::witness::placed_prefixes;
use crate::world::settings;

fn millis(time: Duration) -> String {
    format!("{}ms", time.as_millis())
}

impl RealConductor {
    /// Gives each node the settings that it has in the other worlds, and lays the lines.
    pub fn configure_all(&mut self) {
        let scenario = self.scenario.clone();
        let is_redis = |step: &Step| match step {
            Step::Call { call, .. } => matches!(call.kind, CallKind::Redis(_)),
            _ => matches!(step, Step::Expect(Expectation::Redis { .. })),
        };
        let has_redis = scenario.timeline.iter().any(|it| is_redis(&it.step))
            || scenario.check.iter().any(|it| matches!(it, Expectation::Redis { .. }));
        for (node, simulated) in settings::settings(&scenario).into_iter().enumerate() {
            let (machine, timing) = (&mut self.machines[node], &simulated.timing);
            let times = [
                ("probe_interval", timing.probe_interval),
                ("suspect_timeout", timing.suspect_timeout),
                ("gossip_interval_min", timing.gossip_interval_min),
                ("gossip_interval_max", timing.gossip_interval_max),
                ("sync_interval", timing.sync_interval),
                ("catchup_interval", timing.catchup_interval),
                ("tombstone_grace", timing.tombstone_grace),
                ("max_clock_drift", simulated.clock_drift_max),
            ];
            let times = times.into_iter().chain(timing.forget_after.map(|time| ("forget_after", time)));
            times.for_each(|(key, time)| machine.set(key, millis(time)));
            self.trace.record_detail(Duration::ZERO, None, &TraceDetail::DriftMax(simulated.clock_drift_max));
            machine.set("node_id", machine.name.clone());
            machine.set("port", machine.client.port);
            machine.set(
                "redis_port",
                if has_redis { machine.client.redis_port.to_string() } else { String::new() },
            );
            machine.set("advertise_address", self.relays.addresses[node]);
            machine.set("bootstrap_max_age_hours", simulated.bootstrap_window.as_secs() / 3600);
            machine.set(
                "collision",
                if simulated.collision == CollisionRule::Oldest { "oldest" } else { "majority" },
            );
            machine.set("policies", show_policies(&scenario.config.policies).replace(' ', ","));
            machine.set("metered", scenario.sites.metered.contains(&machine.name));
            machine.set("rules_wait", false);
            self.set(
                node,
                "seed_nodes",
                &Vec::from_iter(simulated.seeds.iter().map(ToString::to_string)).join(","),
            );
            scenario.config.named.iter().for_each(|(key, value)| self.set(node, key, value));
        }
        let pace = LinePace {
            delay: scenario.network.delay.greatest() / 2,
            bytes_per_second: scenario.network.bandwidth,
            loss: scenario.network.loss,
            corrupt: scenario.network.corrupt,
            late: scenario.network.tail,
        };
        let nodes = 0..self.machines.len();
        let mut lines = std::collections::BTreeMap::from_iter(
            nodes.clone().flat_map(|from| nodes.clone().map(move |to| ((from, to), pace))),
        );
        lines.retain(|_, _| !scenario.sites.are_used());
        for link in &scenario.sites.links {
            let [from, to] = [0, 1].map(|end| self.number(&link.ends[end]));
            let pace =
                LinePace { delay: link.round_trip / 2, bytes_per_second: Some(link.kbit * 125), ..pace };
            lines
                .extend([((from, to), pace)].into_iter().chain(link.is_mutual.then_some(((to, from), pace))));
        }
        self.relays.change(|wiring| wiring.lines = lines);
        self.show_cuts();
    }

    /// Changes a setting for the next start. Seed nodes are reached through their relays, and nothing else is ever dialled.
    pub fn set(&mut self, node: usize, key: &str, value: &str) {
        let relay = |seed: &str| {
            let host = seed.split(':').next()?;
            Some(
                self.relays.addresses[self.machines.iter().position(|machine| machine.name == host)?]
                    .to_string(),
            )
        };
        let value = match key {
            "seed_nodes" => Vec::from_iter(value.split([',', ' ']).filter_map(relay)).join(","),
            "redis_port" => self.machines[node].client.redis_port.to_string(),
            _ => value.to_owned(),
        };
        self.machines[node].set(key, value);
    }

    pub fn start(&mut self, node: usize) -> Result<()> {
        if self.machines[node].power == Power::Stopping {
            self.wait_for(PATIENCE, |conductor| !conductor.machines[node].has_process());
        }
        self.kill(node);
        let machine = &mut self.machines[node];
        let is_founder = !machine.data().exists() && machine.settings["seed_nodes"].is_empty();
        if machine.starts > 0 {
            self.relays.change(|wiring| wiring.starting.insert(node));
        }
        machine.start(node, &self.launcher)?;
        let start = machine.starts;
        let rules = machine
            .settings
            .get("placement")
            .and_then(|it| crate::scenario::placement::rules(&it.replace(',', " ")).ok());
        self.record(Some(node), &TraceEvent::Start { start });
        self.show_clock(node);
        self.testimony.read_clocks(&self.clock);
        self.testimony.note(Event::Started(node));
        if is_founder {
            self.testimony.note(Event::Founded(node));
        }
        placed_prefixes(&rules.unwrap_or_default(), self.machines.len())
            .into_iter()
            .for_each(|event| self.testimony.note(event));
        let is_up = |conductor: &mut RealConductor| {
            conductor.machines[node].client.get("/health").is_some_and(|it| it.json()["mode"].is_string())
        };
        anyhow::ensure!(
            self.wait_for(PATIENCE, is_up) || !self.goes_on(),
            "{} does not start",
            self.machines[node].name
        );
        Ok(())
    }

    /// Like [`RealConductor::start`], unless the node is off or paused.
    pub fn restart_if_on(&mut self, node: usize) -> Result<()> {
        if self.machines[node].power == Power::On { self.start(node) } else { Ok(()) }
    }

    fn kill(&mut self, node: usize) {
        if self.machines[node].has_process() {
            if self.trace.wants_details() {
                self.look(node);
            }
            self.machines[node].kill();
            self.machines[node].power = Power::Off;
            self.testimony.note(Event::Stopped(node));
            self.record(Some(node), &TraceEvent::Crash { boundary: "between-turns" });
        }
    }

    pub fn execute(&mut self, step: &Step) -> Result<()> {
        match step {
            _ if step.is_of_client() => self.send_step(step),
            Step::Crash { node, .. } => self.kill(self.number(node)),
            Step::Restart(node) | Step::Join(node) => self.start(self.number(node))?,
            Step::Pause(node) => self.turn(self.number(node), "STOP", Power::Paused, &TraceEvent::Pause)?,
            Step::Resume(node) => self.turn(self.number(node), "CONT", Power::On, &TraceEvent::Resume)?,
            Step::Wipe(node) | Step::Restore(node) | Step::Backup(node) | Step::Clone { to: node, .. } => {
                self.change_disk(self.number(node), step)?
            }
            Step::Process(node, step) => self.operate(self.number(node), step)?,
            Step::Configure(node, setting) => self.operate(
                self.number(node),
                &ProcessStep::Set(setting.name.to_owned(), millis(setting.value)),
            )?,
            Step::Leave(node) => {
                let node = self.number(node);
                self.machines[node].power = Power::Leaving;
                let force = !self.machines[node].settings.contains_key("placement");
                self.order(node, "leave", json!({ "force": force }), None);
            }
            Step::Remove(name) => {
                let removed = self.number(name);
                if let Some(node) = self.members().into_iter().find(|node| *node != removed) {
                    self.order(node, "remove", json!({ "id": name }), Some(removed));
                }
            }
            Step::Mode { node, is_read_only } => {
                let node = self.number(node);
                self.machines[node].set("read_only", is_read_only);
                self.order(
                    node,
                    "mode",
                    json!({ "mode": if *is_read_only { "read-only" } else { "normal" } }),
                    None,
                );
            }
            Step::Upgrade(node) | Step::Downgrade(node) => {
                let node = self.number(node);
                let (action, level) = match step {
                    Step::Downgrade(_) => ("downgrade", ClusterLevel::OLDEST),
                    _ => ("upgrade", ClusterLevel::LATEST),
                };
                self.record(Some(node), &TraceEvent::Disk { action });
                self.machines[node].set("max_cluster_level", level.number());
                self.restart_if_on(node)?;
            }
            Step::Skew(node, by) => self.change_clock(node, &ClockChange::Skew(*by), "skew", *by)?,
            Step::Jump(node, by) => self.change_clock(node, &ClockChange::Jump(*by), "jump", *by)?,
            Step::Freeze(node) => self.change_clock(node, &ClockChange::Freeze, "freeze", 0)?,
            Step::Thaw(node) => self.change_clock(node, &ClockChange::Thaw, "thaw", 0)?,
            Step::Placement(change) => self.place(step, change),
            _ => self.change_links(step),
        }
        Ok(())
    }

    fn turn(&mut self, node: usize, signal: &str, power: Power, event: &TraceEvent<'_>) -> Result<()> {
        self.machines[node].signal(signal)?;
        self.machines[node].power = power;
        self.record(Some(node), event);
        Ok(())
    }

    fn operate(&mut self, node: usize, step: &ProcessStep) -> Result<()> {
        let event = TraceEvent::Disk { action: step.verb() };
        match step {
            ProcessStep::Stop => return self.turn(node, "TERM", Power::Stopping, &event),
            ProcessStep::Reload => {
                self.machines[node].write_file().and_then(|()| self.machines[node].signal("HUP"))?
            }
            ProcessStep::Snapshot => {
                self.machines[node].copy_data(&self.machines[node].folder.join("snapshot"))?;
                self.testimony.note(Event::BackedUp(node));
            }
            ProcessStep::Set(key, value) => self.set(node, key, value),
        }
        self.record(Some(node), &event);
        Ok(())
    }

    fn change_disk(&mut self, node: usize, step: &Step) -> Result<()> {
        if !matches!(step, Step::Backup(_)) {
            self.kill(node);
        }
        let replaced = |disk| Some(Event::DiskReplaced(node, disk));
        let (action, event) = match step {
            Step::Backup(name) => {
                let backup = self.machines[node].client.get("/backup").filter(|it| it.status == 200);
                self.machines[node]
                    .keep_backup(&backup.with_context(|| format!("{name} gives no backup"))?.body)?;
                ("backup", Some(Event::BackedUp(node)))
            }
            Step::Restore(_) => {
                ("restore", if self.machines[node].restore()? { replaced(NewDisk::Backup) } else { None })
            }
            Step::Clone { from, .. } => {
                let from = self.number(from);
                self.machines[node].wipe()?;
                self.machines[from].copy_data(&self.machines[node].data())?;
                ("clone", replaced(NewDisk::CloneOf(from)))
            }
            _ => ("wipe", self.machines[node].wipe().map(|()| replaced(NewDisk::Empty))?),
        };
        event.into_iter().for_each(|event| self.testimony.note(event));
        self.record(Some(node), &TraceEvent::Disk { action });
        Ok(())
    }

    /// The operator sends a request about members. `removed` is a node that it removes.
    fn order(&mut self, node: usize, verb: &'static str, body: Json, removed: Option<usize>) {
        let (id, client) = (self.ask(node, verb, None, true), self.machines[node].client.clone());
        self.in_background(id, move || {
            let answer = client.post(&format!("/members/{verb}"), &body);
            Box::new(move |conductor: &mut RealConductor| {
                conductor.answered(id, node, answer.as_ref().map(|it| (it.status, it.text(false))));
                match (answer.map(|it| it.status), removed) {
                    (Some(200), Some(removed)) => {
                        conductor.machines[removed].is_removed = true;
                        conductor.testimony.note(Event::Removed(removed));
                    }
                    (Some(409), None) if conductor.machines[node].power == Power::Leaving => {
                        conductor.machines[node].power = Power::On
                    }
                    _ => {}
                }
            })
        });
    }

    fn change_clock(&mut self, name: &str, change: &ClockChange, action: &str, millis: i64) -> Result<()> {
        let node = self.number(name);
        self.testimony.read_clocks(&self.clock);
        self.clock.change(node, change)?;
        self.testimony.read_clocks(&self.clock);
        self.record(Some(node), &TraceEvent::Clock { action, millis });
        self.show_clock(node);
        Ok(())
    }

    fn place(&mut self, step: &Step, change: &PlacementStep) {
        match change {
            PlacementStep::Rules(rules) => {
                self.machines.iter_mut().for_each(|machine| machine.set("placement", placement_flag(rules)))
            }
            PlacementStep::Labels(node, labels) => {
                let pairs = Vec::from_iter(labels.iter().map(|(name, value)| format!("{name}={value}")));
                self.set(self.number(node), "labels", &pairs.join(","));
            }
            PlacementStep::Capacity(node, capacity) => {
                self.set(self.number(node), "capacity", &capacity.to_string())
            }
        }
        self.record(None, &TraceEvent::Links { action: &step.to_string() });
    }

    /// A clog is an isolation, because a cut holds back the bytes of TCP, too.
    pub fn change_links(&mut self, step: &Step) {
        let numbers = |side: &Vec<String>| side.iter().map(|name| self.number(name)).collect();
        let pace_all = |change: &dyn Fn(&mut LinePace)| {
            self.relays.change(|wiring| wiring.lines.values_mut().for_each(change))
        };
        match step {
            Step::Partition(sides) => {
                LinkStep::Partition(sides.iter().map(numbers).collect()).apply(&mut self.links);
            }
            Step::Isolate(node) => drop(LinkStep::Isolate(self.number(node)).apply(&mut self.links)),
            Step::Cut { from, to } => {
                LinkStep::Cut(self.number(from), self.number(to)).apply(&mut self.links);
            }
            Step::Heal => drop(LinkStep::Heal.apply(&mut self.links)),
            Step::Clog(node) | Step::Unclog(node) => {
                let node = self.number(node);
                self.machines[node].is_clogged = matches!(step, Step::Clog(_));
            }
            Step::SetDelay(delay) => pace_all(&|pace| pace.delay = delay.greatest() / 2),
            Step::SetLoss(share) => pace_all(&|pace| pace.loss = *share),
            Step::Shared(SharedStep::Late(share)) => pace_all(&|pace| pace.late = *share),
            Step::SetDuplicate(_) => {}
            Step::SetBandwidth(rate) => pace_all(&|pace| pace.bytes_per_second = *rate),
            _ => return,
        }
        self.record(None, &TraceEvent::Links { action: &step.to_string() });
        self.show_cuts();
    }

    fn show_cuts(&mut self) {
        let nodes = 0..self.machines.len();
        let pairs = nodes
            .clone()
            .flat_map(|from| nodes.clone().map(move |to| (from, to)))
            .filter(|(from, to)| from != to);
        let is_cut = |(from, to): &(usize, usize)| {
            self.links.is_cut(*from, *to) || self.machines[*from].is_clogged || self.machines[*to].is_clogged
        };
        let cuts = BTreeSet::from_iter(pairs.clone().filter(is_cut));
        let apart = self.relays.change(|wiring| {
            wiring.cuts.clone_from(&cuts);
            let has_line = |(from, to): (usize, usize)| {
                wiring.lines.contains_key(&(from, to)) || wiring.lines.contains_key(&(to, from))
            };
            pairs.filter(|pair| cuts.contains(pair) || !has_line(*pair)).collect()
        });
        self.testimony.note(Event::Cuts(apart));
        self.detail(None, &TraceDetail::CutLinks(cuts));
    }

    /// The running nodes that belong to the cluster.
    pub fn members(&self) -> Vec<usize> {
        (0..self.machines.len())
            .filter(|node| self.machines[*node].runs() && !self.machines[*node].is_removed)
            .collect()
    }
}

fn placement_flag(rules: &Placement) -> String {
    PlacementStep::Rules(rules.clone()).to_string().trim_start_matches("place").trim().replace(' ', ",")
}
