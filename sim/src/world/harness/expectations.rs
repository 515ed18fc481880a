//! Evaluates the expectations of a scenario.

use std::collections::BTreeMap;
use std::time::Duration;

use reknit::internals::model::Request;

use super::Harness;
use super::clients::ClientRequest;
use super::progress::{ExpectedCount, Inspection};
use crate::check::promises::EXPECT;
use crate::check::{Finding, Site};
use crate::scenario::calls::StoreCall;
use crate::scenario::{CheckedNodes, Expectation};
use crate::world::order::Order;
use crate::world::requests::ExpectedReply;

/// How often each node has logged each event.
#[derive(Debug, Default)]
pub(super) struct EventCounts {
    counts: BTreeMap<(&'static str, usize), u64>,
    is_closed: bool,
}

impl EventCounts {
    pub fn add(&mut self, name: &'static str, node: usize) {
        if !self.is_closed {
            *self.counts.entry((name, node)).or_default() += 1;
        }
    }

    /// Whether a node has logged this event.
    pub fn has(&self, name: &'static str, node: usize) -> bool {
        self.counts.contains_key(&(name, node))
    }

    /// Ignores all later events. The crashes that the harness causes itself are no part of the scenario.
    pub fn close(&mut self) {
        self.is_closed = true;
    }
}

impl Harness {
    /// Evaluates an expectation of the scenario: sends a read, orders an inspection of the disks, or counts events.
    pub(super) fn expect(&mut self, at: Duration, expectation: &Expectation) {
        match expectation {
            // `begin_convergence` handles this expectation.
            Expectation::Agree { .. } => {}
            Expectation::Get { place, key, is } => {
                for node in self.nodes_at(place) {
                    let expected = ExpectedReply::Finds(is.clone());
                    self.send_key_request(at, node, key, expected, |key| Request::Get { key });
                }
            }
            Expectation::Count { place, prefix, is } => {
                if let CheckedNodes::Node(name) = place
                    && !self.is_on(self.number(name))
                {
                    let text = format!("expected {is} keys, but {name} is off");
                    self.report(at, Site::Dump, None, Finding::new(EXPECT, text));
                    return;
                }
                let expected = ExpectedCount { place: place.clone(), prefix: prefix.clone(), count: *is };
                self.inspections.push_back(Inspection::Count(expected));
                self.orders.push_back(Order::Inspect);
            }
            Expectation::Member { place, member, is } => {
                for node in self.nodes_at(place) {
                    let expected = ExpectedReply::Lists(member.clone(), *is);
                    let request = ClientRequest::operator("members", Request::Members);
                    self.send_request(at, node, ClientRequest { expected, ..request });
                }
            }
            Expectation::Event { place: None, name, is } => self.judge_events(at, None, name, *is),
            Expectation::Event { place: Some(place), name, is } => {
                for node in self.nodes_at(place) {
                    self.judge_events(at, Some(node), name, *is);
                }
            }
            Expectation::Redis { place, command, is } => {
                for node in self.nodes_at(place) {
                    self.begin_call(at, node, &StoreCall::expecting(command, is), false);
                }
            }
        }
    }

    /// Counts the events of a node, or else of all nodes. Without `expected`, there must be at least one.
    fn judge_events(&mut self, at: Duration, node: Option<usize>, name: &'static str, expected: Option<u64>) {
        let nodes = (name, node.unwrap_or(0))..=(name, node.unwrap_or(usize::MAX));
        let found: u64 = self.event_counts.counts.range(nodes).map(|(_, count)| count).sum();
        if expected.map_or(found == 0, |expected| found != expected) {
            let expected = expected.map_or("1 or more".to_owned(), |count| count.to_string());
            let text = format!("expected {expected} events `{name}`, but found {found}");
            self.report(at, Site::Log, node, Finding::new(EXPECT, text));
        }
    }
}
