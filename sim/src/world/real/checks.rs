//! The requests of a scenario's clients, its expectations, and the end of a run on real processes.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use reknit::internals::model::{ClusterLevel, Key, Policy, Request, key};
use reknit_judge::{Context, Event};

use super::calls::RealCaller;
use super::client::{HttpAnswer, PATIENCE};
use super::conductor::{Ending, RealConductor};
use super::machine::Power;
use super::testimony::actions_of;
use crate::check::answers::{CallAnswer, plain};
use crate::check::promises::{CONV, EXPECT, PROMISE};
use crate::scenario::calls::{CallKind, StoreCall};
use crate::scenario::process::POLICIES;
use crate::scenario::write::show_member_state;
use crate::scenario::{CheckedNodes, Expectation, Step, Timed};
use crate::trace::{TraceDetail, TraceEvent};
use crate::world::harness::witness::answers;
use crate::world::requests::{self, describe_found};

/// Real nodes keep no exact time. The story waits this long for an expectation to come true.
const LATENESS_MAX: Duration = Duration::from_secs(10);
/// The time that the replicas get to agree, unless the scenario gives them more, and the pause between two comparisons.
const AGREEMENT_TIME: Duration = Duration::from_secs(90);
const COMPARISON_PAUSE: Duration = Duration::from_millis(500);
/// They must stay in agreement for this many comparisons. A vote follows its collision after a while.
const COMPARISONS: u32 = 4;
/// Each node is asked for this many keys in the end.
const FINAL_KEYS_MAX: usize = 256;

impl RealConductor {
    /// Begins a request, and returns its id. With `is_awaited`, the story waits a while for the answer.
    pub fn ask(&mut self, node: usize, verb: &str, key: Option<&Key>, is_awaited: bool) -> u64 {
        self.requests += 1;
        self.open.insert(self.requests, is_awaited && self.machines[node].power != Power::Paused);
        self.record(Some(node), &TraceEvent::Ask { id: self.requests, verb, key });
        self.requests
    }

    pub fn in_background(&mut self, id: u64, work: impl FnOnce() -> Ending + Send + 'static) {
        debug_assert!(self.open.contains_key(&id), "the request has begun");
        let endings = self.endings.0.clone();
        std::thread::spawn(move || drop(endings.send(work())));
    }

    pub fn answered(&mut self, id: u64, node: usize, answer: Option<(u16, String)>) {
        self.open.remove(&id);
        let Some((status, text)) = answer else {
            return self.record(Some(node), &TraceEvent::NoAnswer { id });
        };
        self.record(Some(node), &TraceEvent::Answer { id, status, stamp: None, dot: None });
        self.detail(Some(node), &TraceDetail::ReplyText { id, text: &text });
    }

    pub fn send_step(&mut self, step: &Step) {
        self.detail(None, &TraceDetail::InStep(true));
        match step {
            Step::Call { node, call } => self.send_call(self.number(node), call.clone()),
            Step::Expect(expectation) => self.expect(expectation),
            Step::Put { node, key, .. }
            | Step::Delete { node, key, .. }
            | Step::Change { node, key, .. }
            | Step::Get { node, key, .. } => match Key::new(key.clone()) {
                Ok(key) => self.send_request(self.number(node), key, step),
                Err(_) if expected_status(step) == Some(400) => {}
                Err(error) => self.report(EXPECT, None, None, error.to_string()),
            },
            _ => unreachable!("it is the step of a client"),
        }
        self.detail(None, &TraceDetail::InStep(false));
    }

    fn send_request(&mut self, node: usize, key: Key, step: &Step) {
        let (verb, request, saw) = match step {
            Step::Put { value, options, .. } if self.policies.of(&key) == Policy::Counter => {
                ("put", requests::put_counter(key.clone(), value, options), false)
            }
            Step::Put { value, options, .. } => {
                ("put", requests::put(key.clone(), value, options, None), options.saw)
            }
            Step::Delete { options, .. } => {
                ("delete", requests::delete(key.clone(), options, None), options.saw)
            }
            Step::Change { delta, lifetime, .. } => {
                ("put", requests::change(key.clone(), *delta, *lifetime), false)
            }
            Step::Get { asked, .. } => ("get", requests::get(key.clone(), *asked), false),
            _ => unreachable!("it is a request about one key"),
        };
        let seen = self.seen.get(&key).filter(|_| saw).cloned();
        let context = match (&seen, self.testimony.reads.get(&key)) {
            (Some(("X-Reknit-Context", _)), Some(read)) => Context::Read(*read),
            (Some(_), _) => Context::Held,
            (None, _) => answers::context_of(&request, &self.testimony.reads),
        };
        self.line_up(node);
        let (id, began) = (self.ask(node, verb, Some(&key), true), self.testimony.read_clocks(&self.clock));
        requests::show_written(&mut self.trace, self.clock.now(), node, id, &request);
        let (client, timed) =
            (self.machines[node].client.clone(), Timed { at: self.clock.now(), step: step.clone() });
        let is_on = self.machines[node].has_process();
        self.in_background(id, move || {
            let answer = is_on.then(|| client.ask(&request, seen.as_ref())).flatten();
            Box::new(move |conductor: &mut RealConductor| {
                let has_value = verb == "get" || matches!(request, Request::Add { .. });
                let text = answer.as_ref().map_or("no reply".to_owned(), |it| it.text(has_value));
                if is_on {
                    conductor.witness(node, began, request, context, answer.as_ref());
                }
                conductor.answered(id, node, answer.as_ref().map(|it| (it.status, text.clone())));
                let status = answer.map(|it| if it.status == 204 { 200 } else { it.status });
                match expected_status(&timed.step) {
                    Some(expected) if status != Some(if expected == 204 { 200 } else { expected }) => {
                        conductor.report(
                            EXPECT,
                            Some(node),
                            Some(key),
                            format!("expected status {expected}, but got {text}"),
                        );
                    }
                    None if !matches!(status, Some(200 | 404 | 409)) => {
                        conductor.refused_steps.push(format!("{timed}: {text}"))
                    }
                    _ => {}
                }
            })
        });
    }

    fn witness(
        &mut self,
        node: usize,
        began: Duration,
        request: Request,
        context: Context,
        answer: Option<&HttpAnswer>,
    ) {
        if let (Request::Get { key } | Request::Read { key, .. }, Some(answer)) = (&request, answer) {
            self.seen.remove(key);
            self.seen.extend(answer.seen().map(|seen| (key.clone(), seen)));
            self.testimony.reads.insert(key.clone(), self.testimony.history.operations.len());
        }
        let ended = self.testimony.read_clocks(&self.clock);
        self.testimony.add(node, [began, ended], actions_of(request, context, answer));
    }

    fn caller(&self, node: usize) -> RealCaller {
        RealCaller { client: self.machines[node].client.clone(), memory: self.memory.clone() }
    }

    /// A call that only reads, and whose answer is expected, may be late like any expectation.
    fn send_call(&mut self, node: usize, call: StoreCall) {
        let key = call.kind.key().and_then(|key| Key::new(key.to_vec()).ok());
        if call.expected.is_some() && self.machines[node].runs() && is_read(&call.kind) {
            self.wait_for(LATENESS_MAX, |conductor| {
                unmet(&call, &conductor.caller(node).call(&call.kind).0).is_none()
            });
        }
        let (id, began) =
            (self.ask(node, call.kind.verb(), key.as_ref(), true), self.testimony.read_clocks(&self.clock));
        call.kind
            .operands()
            .iter()
            .for_each(|text| self.detail(Some(node), &TraceDetail::Operands { id, text }));
        if call.kind == CallKind::Import {
            self.testimony.note(Event::Imported(node));
        }
        let (caller, is_on) = (self.caller(node), self.machines[node].has_process());
        self.in_background(id, move || {
            let (answer, replies) =
                if is_on { caller.call(&call.kind) } else { (CallAnswer::Silence, Vec::new()) };
            Box::new(move |conductor: &mut RealConductor| {
                let ended = conductor.testimony.read_clocks(&conductor.clock);
                if is_on {
                    conductor.testimony.add(
                        node,
                        [began, ended],
                        answers::of_call(&call.kind, &answer, replies),
                    );
                }
                let status = if matches!(answer, CallAnswer::Error { .. }) { 503 } else { 200 };
                conductor.answered(
                    id,
                    node,
                    (!matches!(answer, CallAnswer::Silence)).then(|| (status, answer.word(&call.kind))),
                );
                unmet(&call, &answer)
                    .into_iter()
                    .for_each(|text| conductor.report(EXPECT, Some(node), key.clone(), text));
            })
        });
        // The calls of one moment reach a simulated node in their order.
        self.wait_for(COMPARISON_PAUSE, |conductor| conductor.open.get(&id) != Some(&true));
    }

    fn nodes_at(&self, place: &CheckedNodes) -> Vec<usize> {
        if let CheckedNodes::Node(name) = place { vec![self.number(name)] } else { self.members() }
    }

    fn expect(&mut self, expectation: &Expectation) {
        match expectation {
            Expectation::Agree { .. } => {}
            Expectation::Get { place, key, is } => {
                let Ok(key) = Key::new(key.clone()) else {
                    return self.report(EXPECT, None, None, "the key is not valid".to_owned());
                };
                for node in self.nodes_at(place) {
                    self.wait_for(LATENESS_MAX, |it| {
                        it.machines[node].client.get(&format!("/kv/{key}")).is_some_and(|it| it.has_found(is))
                    });
                    let answer = self.read(node, &key);
                    if !answer.as_ref().is_some_and(|answer| answer.has_found(is)) {
                        let text = answer.map_or("no reply".to_owned(), |answer| answer.text(true));
                        self.report(
                            EXPECT,
                            Some(node),
                            Some(key.clone()),
                            format!("expected {}, but got {text}", describe_found(is)),
                        );
                    }
                }
            }
            Expectation::Redis { place, command, is } => {
                self.nodes_at(place)
                    .into_iter()
                    .for_each(|node| self.send_call(node, StoreCall::expecting(command, is)));
            }
            Expectation::Count { place, prefix, is } => {
                let listing = CallKind::List { prefix: prefix.clone(), limit: None, is_reverse: false };
                for node in self.nodes_at(place) {
                    let what = format!("the number of keys with the prefix `{}`", key::encode(prefix));
                    self.expect_word(Some(node), &what, &is.to_string(), |it| {
                        it.caller(node).call(&listing).0.word(&listing)
                    });
                }
            }
            Expectation::Member { place, member, is } => {
                for node in self.nodes_at(place) {
                    self.expect_word(Some(node), member, show_member_state(*is), |conductor| {
                        let table = conductor.machines[node]
                            .client
                            .get("/members/")
                            .map(|it| it.json())
                            .unwrap_or_default();
                        let row = table.as_array().into_iter().flatten().find(|row| row["id"] == **member);
                        row.and_then(|row| row["state"].as_str()).unwrap_or("absent").to_owned()
                    });
                }
            }
            Expectation::Event { place, name, is } => {
                let places = place
                    .as_ref()
                    .map_or(vec![None], |place| self.nodes_at(place).into_iter().map(Some).collect());
                let expected = is.map_or("1 or more".to_owned(), |count| count.to_string());
                for node in places {
                    self.expect_word(
                        node,
                        &format!("the number of events `{name}`"),
                        &expected,
                        |conductor| {
                            let own = conductor.events.iter().filter(|((event, at), _)| {
                                event == name && node.is_none_or(|node| node == *at)
                            });
                            let count: u64 = own.map(|(_, count)| count).sum();
                            if is.is_none() && count > 0 { expected.clone() } else { count.to_string() }
                        },
                    );
                }
            }
        }
    }

    fn expect_word(
        &mut self,
        node: Option<usize>,
        what: &str,
        expected: &str,
        find: impl Fn(&RealConductor) -> String,
    ) {
        if !self.wait_for(LATENESS_MAX, |conductor| find(conductor) == expected) && self.goes_on() {
            self.report(
                EXPECT,
                node,
                None,
                format!("expected that {what} is {expected}, but it is {}", find(self)),
            );
        }
    }

    /// Reads a key at once.
    fn read(&mut self, node: usize, key: &Key) -> Option<HttpAnswer> {
        let (id, began) = (self.ask(node, "get", Some(key), true), self.testimony.read_clocks(&self.clock));
        let request = Request::Get { key: key.clone() };
        let answer = self.machines[node].client.ask(&request, None);
        self.witness(node, began, request, Context::Held, answer.as_ref());
        self.answered(id, node, answer.as_ref().map(|it| (it.status, it.text(true))));
        answer
    }

    /// Ends all faults, waits until the replicas agree, and judges the run. Returns the time that they have needed.
    pub fn finish(&mut self) -> Result<Option<Duration>> {
        self.advance_to(self.clock.now() + Duration::from_millis(1))?;
        self.end_faults()?;
        let agreed_after = self.await_agreement()?;
        self.wait_for(PATIENCE, |conductor| conductor.open.is_empty());
        if !self.goes_on() {
            return Ok(agreed_after);
        }
        self.record(None, &TraceEvent::Phase { name: "check" });
        self.scenario.check.clone().into_iter().for_each(|check| self.send_step(&Step::Expect(check)));
        self.wait_for(PATIENCE, |conductor| conductor.open.is_empty());
        self.testimony.note(Event::Settled(self.members()));
        for key in Vec::from_iter(self.testimony.written.iter().take(FINAL_KEYS_MAX).cloned()) {
            self.members().into_iter().for_each(|node| drop(self.read(node, &key)));
        }
        self.testimony.read_clocks(&self.clock);
        for violation in reknit_judge::judge(&self.testimony.history).violations {
            let text = format!("{}: {} (in the time of the machine)", violation.rule.name(), violation.text);
            self.report(
                PROMISE,
                Some(violation.node),
                violation.key.and_then(|key| Key::try_from(key).ok()),
                text,
            );
        }
        Ok(agreed_after)
    }

    fn end_faults(&mut self) -> Result<()> {
        self.record(None, &TraceEvent::Phase { name: "heal" });
        self.machines.iter_mut().for_each(|machine| machine.is_clogged = false);
        self.change_links(&Step::Heal);
        for node in 0..self.machines.len() {
            let name = self.machines[node].name.clone();
            self.clock.change(node, &super::clock::ClockChange::Thaw)?;
            if self.machines[node].power == Power::Paused {
                self.execute(&Step::Resume(name.clone()))?;
            }
            self.scenario
                .last_setting(POLICIES)
                .cloned()
                .iter()
                .for_each(|last| self.set(node, POLICIES, last));
            let machine = &mut self.machines[node];
            machine
                .settings
                .entry("max_cluster_level".to_owned())
                .and_modify(|it| *it = ClusterLevel::LATEST.number().to_string());
            let differs = |key: &&str| machine.settings.get(*key) != machine.started_with.get(*key);
            let is_outdated =
                machine.runs() && [POLICIES, "placement", "max_cluster_level"].iter().any(differs);
            // A removed node that still runs refutes its removal.
            machine.is_removed &= !machine.runs();
            let is_off = matches!(machine.power, Power::Off | Power::Stopping);
            if is_outdated || is_off && !machine.is_removed && !self.scenario.sites.away.contains(&name) {
                self.start(node)?;
            }
        }
        self.record(None, &TraceEvent::Phase { name: "quiet" });
        Ok(())
    }

    fn await_agreement(&mut self) -> Result<Option<Duration>> {
        let allowed =
            self.scenario.check.iter().filter_map(|check| {
                if let Expectation::Agree { within } = check { Some(*within) } else { None }
            });
        let (began, limit) = (self.clock.now(), allowed.fold(AGREEMENT_TIME, Duration::max));
        let (mut agreed, mut differing) = (Vec::new(), None);
        while agreed.len() < COMPARISONS as usize && self.advance_to(self.clock.now() + COMPARISON_PAUSE)? {
            differing = self.difference();
            match differing {
                Some(_) if self.clock.now() > began + limit => break,
                Some(_) => agreed.clear(),
                None => agreed.push(self.clock.now() - began),
            }
        }
        match (agreed.first(), differing) {
            (Some(after), _) => {
                self.record(None, &TraceEvent::Agree { after_millis: after.as_millis() as u64 })
            }
            (None, Some((node, key))) if self.goes_on() => {
                let what = if key.is_some() {
                    "its versions still differ from those of a peer"
                } else {
                    "it is still not ready"
                };
                self.report(CONV, Some(node), key, format!("{what} after {} s", limit.as_secs()));
            }
            _ => {}
        }
        Ok(agreed.first().copied())
    }

    /// A member that is not ready, or one with a key whose replicas differ.
    fn difference(&mut self) -> Option<(usize, Option<Key>)> {
        let members = self.members();
        for node in members.iter().copied() {
            let machine = &self.machines[node];
            let is_ready = machine.power != Power::Leaving
                && machine.client.get("/health").is_some_and(|it| it.json()["status"] == "ok");
            if !is_ready || !self.look(node) {
                return Some((node, None));
            }
        }
        let dumps =
            Vec::from_iter(members.iter().filter_map(|node| Some((*node, &self.data[*node].as_ref()?.1))));
        let whole = Vec::from_iter(dumps.iter().map(|(_, dump)| (dump.with_partitions(), dump.partitions())));
        BTreeSet::from_iter(whole.iter().flat_map(|(rows, _)| rows.keys())).into_iter().find_map(|key| {
            let holds = |at: &usize| {
                whole[*at].1.as_ref().is_none_or(|(rules, held)| {
                    rules.number_of_key(key.as_bytes()).is_none()
                        || held.contains(&rules.partition_of(key.as_bytes()))
                })
            };
            let mut holders = (0..whole.len()).filter(holds);
            let first = holders.next()?;
            holders
                .find(|other| whole[*other].0.get(key) != whole[first].0.get(key))
                .map(|other| (dumps[other].0, Some(key.clone())))
        })
    }
}

fn expected_status(step: &Step) -> Option<u16> {
    if let Step::Put { options, .. } | Step::Delete { options, .. } = step { options.expect } else { None }
}

fn is_read(call: &CallKind) -> bool {
    match call {
        CallKind::Read(_)
        | CallKind::List { .. }
        | CallKind::Export(_)
        | CallKind::Watch { limit: None, .. } => true,
        CallKind::Redis(commands) => {
            commands.iter().all(|words| crate::scenario::expectations::is_read(&words[0]))
        }
        _ => false,
    }
}

/// Says in which way an answer is not the expected one.
fn unmet(call: &StoreCall, answer: &CallAnswer) -> Option<String> {
    let word = answer.word(&call.kind);
    let expected =
        call.expected.as_ref().filter(|expected| **expected != word && **expected != plain(&word))?;
    let reason =
        if let CallAnswer::Error { text, .. } = answer { format!(": {text}") } else { String::new() };
    Some(format!("expected {expected:?} from {}, but got {word:?}{reason}", call.kind.verb()))
}
