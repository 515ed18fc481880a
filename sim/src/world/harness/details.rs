//! Reports details to trace observers that want them. Nothing here affects the run.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;

use super::{Harness, Transmission};
use crate::check::Dump;
use crate::clocks::START_MILLIS;
use crate::referee::sightings::TurnSighting;
use crate::report::contents;
use crate::trace::TraceDetail;

/// Minimum time before a node's records are shown again, per record. Large stores are therefore shown less often.
const PAUSE_PER_RECORD: Duration = Duration::from_micros(20);
/// Maximum pause after showing a node's records.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// With more nodes, the member table makes each reading of a disk slow.
const MANY_NODES: usize = 32;

impl Harness {
    /// A turn of a node has ended. Returns whether the world must call [`Harness::show_records`] if the records have
    /// changed since the last call.
    pub fn turn_ended(&mut self, at: Duration, node: usize) -> bool {
        self.wake_watches(at, node);
        self.follow_waits(node);
        let Some(details) = &self.details else { return false };
        let wants_records = details.next_dump[node] <= at;
        let wall = self.now(node, at).wall.0 as i64;
        let offset = wall - START_MILLIS as i64 - at.as_millis() as i64;
        self.trace.record_detail(at, Some(node), &TraceDetail::ClockOffset(offset));
        self.show_sightings(at, node);
        wants_records
    }

    fn show_sightings(&mut self, at: Duration, node: usize) {
        let sightings = self.details.as_ref().map(|details| details.sightings[node].take());
        for sighting in sightings.into_iter().flatten() {
            let detail = match &sighting {
                TurnSighting::Arrived { from, kind, entry } => {
                    let Some(from) = self.node_called(from.as_str()) else { continue };
                    TraceDetail::Arrived { from, kind, entry }
                }
                TurnSighting::Stored(key, versions) => TraceDetail::Stored(key, versions),
                TurnSighting::Counted(key, poll) => TraceDetail::Counted(key, poll),
            };
            self.trace.record_detail(at, Some(node), &detail);
        }
    }

    /// Marks the requests that `send` sends as those of the scenario.
    pub(super) fn as_step(&mut self, at: Duration, send: impl FnOnce(&mut Harness)) {
        self.trace.record_detail(at, None, &TraceDetail::InStep(true));
        send(self);
        self.trace.record_detail(at, None, &TraceDetail::InStep(false));
    }

    /// Shows the durable records of a node to the observers.
    pub fn show_records(&mut self, at: Duration, node: usize, records: &Dump) {
        if let Some(details) = &mut self.details {
            if let Some((rules, held)) = records.partitions() {
                self.trace.record_detail(at, Some(node), &TraceDetail::Partitions(rules, &held));
            }
            let records = &*records.with_partitions();
            let pause = if self.nodes.len() > MANY_NODES {
                PAUSE_MAX
            } else {
                PAUSE_PER_RECORD * records.len() as u32
            };
            details.next_dump[node] = at + pause.min(PAUSE_MAX);
            self.trace.record_detail(at, Some(node), &TraceDetail::Records(records));
        }
    }

    /// Shows which links are cut.
    pub(super) fn show_cut_links(&mut self, at: Duration) {
        self.witness_cuts(at);
        if self.details.is_some() {
            let nodes = 0..self.nodes.len();
            let pairs = nodes.clone().flat_map(|from| nodes.clone().map(move |to| (from, to)));
            let cuts: BTreeSet<(usize, usize)> =
                pairs.filter(|(from, to)| from != to && self.links.is_cut(*from, *to)).collect();
            self.trace.record_detail(at, None, &TraceDetail::CutLinks(cuts));
        }
    }

    /// Shows the keys in the message that a frame completes.
    pub(super) fn show_frame(&mut self, at: Duration, from: usize, frame: Bytes, way: &Transmission) {
        let Some(details) = &mut self.details else { return };
        let is_damaged = way.arrivals[0].as_ref().is_some_and(|arrival| arrival.frame != frame);
        let assembler = details.assemblers.entry((from, way.to)).or_default();
        let message = assembler.push(frame).ok().flatten();
        let keys = message.as_ref().map(contents::keys).unwrap_or_default();
        if is_damaged || !keys.is_empty() {
            self.trace.record_detail(at, Some(from), &TraceDetail::FrameContents { keys: &keys, is_damaged });
        }
    }
}
