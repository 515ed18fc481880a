//! Executes the steps of a scenario's timeline. A step either queues orders for the world, or changes links and
//! clocks immediately.

use std::time::Duration;

use reknit::internals::model::{ClusterLevel, Key, Mode, NodeId, Policy, Request};
use reknit::internals::node::settings::Timing;
use reknit_actor_sim::parts::faults::{ClockStep, LinkStep};

use super::Harness;
use super::clients::ClientRequest;
use super::nodes::NodePower;
use super::script::Cue;
use crate::scenario::{Boundary, Draw, Point, ProcessStep, Setting, SharedStep, Step};
use crate::trace::TraceEvent;
use crate::world::order::Order;
use crate::world::requests::{self, ExpectedReply};

/// Minimum interval of a node's timers. A timer with the interval 0 would fire forever at the same virtual time.
const TIMER_MIN: Duration = Duration::from_millis(10);

impl Harness {
    pub(super) fn execute(&mut self, at: Duration, step: &Step) {
        match step {
            Step::Put { node, key, value, options } => {
                let expected = options.expect.map_or(ExpectedReply::Any, ExpectedReply::Status);
                let (node, context) = (self.number(node), self.context(key, options));
                let policies = self.policies.clone();
                let request = |key: Key| match policies.of(&key) {
                    Policy::Counter => requests::put_counter(key, value, options),
                    _ => requests::with_condition(requests::put(key, value, options, None), context),
                };
                self.send_key_request(at, node, key, expected, request);
            }
            Step::Delete { node, key, options } => {
                let expected = options.expect.map_or(ExpectedReply::Any, ExpectedReply::Status);
                let (node, context) = (self.number(node), self.context(key, options));
                let request = |key| requests::with_condition(requests::delete(key, options, None), context);
                self.send_key_request(at, node, key, expected, request);
            }
            Step::Change { node, key, delta, lifetime } => {
                let request = |key| requests::change(key, *delta, *lifetime);
                self.send_key_request(at, self.number(node), key, ExpectedReply::Any, request);
            }
            Step::Get { node, key, asked } => {
                let (node, expected) = (self.number(node), ExpectedReply::Any);
                self.send_key_request(at, node, key, expected, |key| requests::get(key, *asked));
            }
            Step::Call { node, call } => self.begin_call(at, self.number(node), call, false),
            Step::Expect(expectation) => self.expect(at, expectation),
            Step::Crash { node, boundary } => self.order_crash(node, *boundary),
            Step::Restart(node) | Step::Join(node) => self.order_start(node),
            Step::Pause(node) => self.order_pause(at, node),
            Step::Resume(node) => self.order_resume(at, node),
            Step::Wipe(node) => self.order_disk_change(at, node, "wipe", Order::Wipe),
            Step::Restore(node) => self.order_disk_change(at, node, "restore", Order::Restore),
            Step::Clone { from, to } => {
                let from = self.number(from);
                self.order_disk_change(at, to, "clone", |to| Order::Clone { from, to });
            }
            Step::Backup(node) => {
                let node = self.record_disk_action(at, node, "backup");
                self.orders.push_back(Order::Backup(node));
            }
            Step::Process(node, step) => self.operate(at, node, step),
            Step::Leave(node) => self.request_departure(at, self.number(node)),
            Step::Placement(step) => self.place(at, step),
            Step::ImportSparse { node, prefix, count } => {
                self.import_sparse(at, self.number(node), prefix, *count)
            }
            Step::Copy { from, to, are_acquainted } => self.order_copy(at, from, to, *are_acquainted),
            Step::Remove(node) => self.request_removal(at, node),
            Step::Partition(_) | Step::Isolate(_) | Step::Cut { .. } | Step::Heal => self.cut_links(at, step),
            Step::IsolateOn(node, point) => self.isolate_on(self.number(node), *point),
            Step::SetLoss(share) => self.change_links(at, step, &LinkStep::Loss(*share)),
            Step::SetDuplicate(share) => self.change_links(at, step, &LinkStep::Duplicate(*share)),
            Step::SetDelay(delay) => self.change_links(at, step, &LinkStep::Delay(delay.clone())),
            Step::SetBandwidth(bandwidth) => self.set_bandwidth(at, step, *bandwidth),
            Step::Shared(step) => self.execute_shared(at, step),
            Step::Clog(_) | Step::Unclog(_) => self.clog(at, step),
            Step::Slow(node, factor) => {
                let node = self.record_disk_action(at, node, if *factor == 1 { "quick" } else { "slow" });
                self.nodes[node].disk.slowdown = *factor;
            }
            Step::Corrupt(node, key) => {
                let node = self.record_disk_action(at, node, "rot");
                self.orders.push_back(Order::Corrupt(node, key.clone()));
            }
            Step::Configure(node, setting) => {
                let node = self.record_disk_action(at, node, "configure");
                configure(&mut self.nodes[node].settings.timing, *setting);
            }
            Step::Mode { node, is_read_only } => self.set_mode(at, self.number(node), *is_read_only),
            Step::Upgrade(node) => self.change_release(at, self.number(node), ClusterLevel::LATEST),
            Step::Downgrade(node) => self.change_release(at, self.number(node), ClusterLevel::OLDEST),
            Step::Skew(node, millis) => self.change_clock(at, node, ClockStep::Skew(*millis)),
            Step::Jump(node, millis) => self.change_clock(at, node, ClockStep::Jump(*millis)),
            Step::Freeze(node) => self.change_clock(at, node, ClockStep::Freeze),
            Step::Thaw(node) => self.change_clock(at, node, ClockStep::Thaw),
            // Nothing to do here: the plan of the run contains no background requests after this step.
            Step::StopWorkload => {}
        }
    }

    fn operate(&mut self, at: Duration, node: &str, step: &ProcessStep) {
        let node = self.record_disk_action(at, node, step.verb());
        match step {
            ProcessStep::Stop => self.signal(node, true),
            ProcessStep::Reload => {
                self.reload_certificates(node);
                self.signal(node, false);
            }
            ProcessStep::Snapshot => self.orders.push_back(Order::Snapshot(node)),
            ProcessStep::Set(key, value) => self.nodes[node].set(key, value),
        }
    }

    pub(super) fn number(&self, name: &str) -> usize {
        self.node_called(name).expect("the parser checks names")
    }

    /// Asks another node to remove the one called `name`.
    fn request_removal(&mut self, at: Duration, name: &str) {
        let removed = self.number(name);
        let id = NodeId::new(name).expect("the parser checks names");
        // The others may have forgotten it already, so that no event tells of the loss of its writes.
        self.disturb_calls();
        if let Some(node) = self.judged_nodes().into_iter().find(|&node| node != removed) {
            let request = ClientRequest::operator("remove", Request::Remove { id, force: false });
            self.send_request(at, node, ClientRequest { removes: Some(removed), ..request });
        }
    }

    fn set_mode(&mut self, at: Duration, node: usize, is_read_only: bool) {
        let mode = if is_read_only { Mode::ReadOnly } else { Mode::Normal };
        self.nodes[node].settings.mode = mode;
        self.send_request(at, node, ClientRequest::operator("mode", Request::SetMode { mode }));
    }

    fn order_crash(&mut self, name: &str, boundary: Boundary) {
        let number = self.number(name);
        let node = &mut self.nodes[number];
        if node.power != NodePower::On {
            return;
        }
        // A paused node has no turns, so it crashes at once.
        let boundary =
            if node.is_paused && boundary != Boundary::Damage { Boundary::BetweenTurns } else { boundary };
        node.is_crash_armed = boundary != Boundary::BetweenTurns;
        self.orders.push_back(Order::Crash(number, boundary));
    }

    fn order_start(&mut self, name: &str) {
        let number = self.number(name);
        let node = &self.nodes[number];
        match node.power {
            // An ordered crash has not happened yet, because the node has not reached the ordered point in a turn.
            // Now it happens at once.
            NodePower::On if node.is_crash_armed || self.is_stopping(number) => {
                self.orders.push_back(Order::Crash(number, Boundary::BetweenTurns));
                self.orders.push_back(Order::Start(number));
            }
            NodePower::On => {}
            NodePower::NeverStarted | NodePower::Off | NodePower::Left => {
                self.orders.push_back(Order::Start(number));
            }
        }
    }

    fn order_pause(&mut self, at: Duration, name: &str) {
        let number = self.number(name);
        let node = &mut self.nodes[number];
        if node.power == NodePower::On && !node.is_paused {
            node.is_paused = true;
            self.trace.record(at, Some(number), &TraceEvent::Pause);
            self.orders.push_back(Order::Pause(number));
        }
    }

    fn order_resume(&mut self, at: Duration, name: &str) {
        let number = self.number(name);
        if std::mem::take(&mut self.nodes[number].is_paused) {
            self.trace.record(at, Some(number), &TraceEvent::Resume);
            self.orders.push_back(Order::Resume(number));
        }
    }

    /// Orders a change of a node's disk. The node is powered off first.
    fn order_disk_change(
        &mut self,
        at: Duration,
        name: &str,
        action: &str,
        order: impl FnOnce(usize) -> Order,
    ) {
        let node = self.number(name);
        if self.is_on(node) {
            self.orders.push_back(Order::Crash(node, Boundary::BetweenTurns));
        }
        self.record_disk_action(at, name, action);
        self.orders.push_back(order(node));
    }

    /// Records an action on a node's disk and returns the node's number.
    pub(super) fn record_disk_action(&mut self, at: Duration, name: &str, action: &str) -> usize {
        let node = self.number(name);
        self.trace.record(at, Some(node), &TraceEvent::Disk { action });
        node
    }

    fn change_clock(&mut self, at: Duration, name: &str, change: ClockStep) {
        let node = self.number(name);
        self.note_wall(at, node);
        change.apply(&mut self.nodes[node].clock, at);
        let (action, millis) = change.words();
        self.note_wall(at, node);
        self.trace.record(at, Some(node), &TraceEvent::Clock { action, millis: millis.unwrap_or(0) });
    }

    fn cut_links(&mut self, at: Duration, step: &Step) {
        let numbers = |side: &Vec<String>| side.iter().map(|name| self.number(name)).collect();
        let change = match step {
            Step::Partition(sides) => LinkStep::Partition(sides.iter().map(numbers).collect()),
            Step::Isolate(node) => LinkStep::Isolate(self.number(node)),
            Step::Cut { from, to } => LinkStep::Cut(self.number(from), self.number(to)),
            _ => {
                self.nodes.iter_mut().for_each(|node| node.isolate_on = None);
                LinkStep::Heal
            }
        };
        self.change_links(at, step, &change);
    }

    fn change_links(&mut self, at: Duration, step: &Step, change: &LinkStep) {
        let has_new_cuts = change.apply(&mut self.links);
        let action = match change {
            LinkStep::Loss(share) => format!("set loss {:.1}%", share * 100.0),
            LinkStep::Duplicate(share) => format!("set duplicate {:.1}%", share * 100.0),
            LinkStep::Delay(Draw::Each(range) | Draw::Once(range)) => {
                format!("set delay {:?}..{:?}", range.start(), range.end())
            }
            _ => step.to_string(),
        };
        self.trace.record(at, None, &TraceEvent::Links { action: &action });
        if has_new_cuts {
            self.show_cut_links(at);
        }
    }

    fn isolate_on(&mut self, node: usize, point: Point) {
        self.nodes[node].isolate_on = Some(point);
    }

    fn execute_shared(&mut self, at: Duration, step: &SharedStep) {
        match step {
            SharedStep::Message(fault) => {
                self.links.aim(self.number(&fault.from), self.number(&fault.to), fault.clone())
            }
            SharedStep::Late(share) => self.links.set_tail(*share),
            SharedStep::SlowDisk(node, time) => {
                let node = self.record_disk_action(at, node, if time.is_zero() { "quick" } else { "slow" });
                self.nodes[node].disk.extra = *time;
                return;
            }
            SharedStep::Wait => return,
        }
        self.trace.record(at, None, &TraceEvent::Links { action: &step.to_string() });
    }

    fn set_bandwidth(&mut self, at: Duration, step: &Step, bandwidth: Option<u64>) {
        self.links.set_bandwidth(bandwidth);
        self.trace.record(at, None, &TraceEvent::Links { action: &step.to_string() });
    }

    /// Clogs or unclogs a node. Its frames arrive when the timeline unclogs it, or at the end of the
    /// timeline.
    fn clog(&mut self, at: Duration, step: &Step) {
        if let Step::Clog(name) = step {
            let unclogs = |cue: &Cue| matches!(cue, Cue::Step(Step::Unclog(node)) if node == name);
            let remaining = self.script.remaining();
            let end = remaining.iter().find(|timed| unclogs(&timed.cue)).or(remaining.last());
            let until = end.map_or(at, |timed| timed.at);
            self.links.clog(self.number(name), until);
        }
        if let Step::Unclog(name) = step {
            self.links.unclog(self.number(name));
        }
        self.trace.record(at, None, &TraceEvent::Links { action: &step.to_string() });
    }
}

fn configure(timing: &mut Timing, Setting { name, value }: Setting) {
    let timer = match name {
        "probe_interval" => &mut timing.probe_interval,
        "suspect_timeout" => &mut timing.suspect_timeout,
        "gossip_interval_min" => &mut timing.gossip_interval_min,
        "gossip_interval_max" => &mut timing.gossip_interval_max,
        "sync_interval" => &mut timing.sync_interval,
        "catchup_interval" => &mut timing.catchup_interval,
        other => unreachable!("{other} is not in Setting::NAMES"),
    };
    *timer = value.max(TIMER_MIN);
    timing.gossip_interval_max = timing.gossip_interval_max.max(timing.gossip_interval_min);
}
