//! Bounds for the wall clocks and the hybrid clocks of the nodes, in milliseconds since 1970.

use std::time::Duration;

use crate::history::{Event, History};

/// A hybrid clock follows a corrected wall clock within this time.
const CORRECTION_TIME: Duration = Duration::from_secs(3);
/// A hybrid clock passes the wall clock by a millisecond for each 65,536 writes.
const OVERRUN: u64 = 2;

/// A node follows no clock that is this close to its own.
const SLACK: u64 = 1000;

#[derive(Debug)]
pub(crate) struct Clocks {
    /// By node, in the order of time.
    readings: Vec<Vec<Reading>>,
    drift_max: u64,
    hides_corrections: bool,
    /// By node, the times of its starts.
    starts: Vec<Vec<Duration>>,
}

#[derive(Clone, Copy, Debug)]
struct Reading {
    at: Duration,
    shown: u64,
    /// The most that this clock has shown so far.
    peak: u64,
    /// The position of the last reading that was lower than the one before it, or 0.
    set_back: usize,
}

impl Clocks {
    pub fn of(history: &History) -> Clocks {
        let nodes = history.settings.nodes.len();
        let mut readings: Vec<Vec<Reading>> = vec![Vec::new(); nodes];
        let mut starts = vec![Vec::new(); nodes];
        for (at, event) in &history.events {
            match *event {
                Event::Clock(node, shown) => {
                    let own = &mut readings[node];
                    // A node notices a step back only with its next input, and assumes that the old time went on until then.
                    let reached =
                        |last: &Reading| last.shown.saturating_add(CORRECTION_TIME.as_millis() as u64);
                    let unnoticed = own.last().filter(|last| shown < last.shown).map_or(0, reached);
                    let peak = own.last().map_or(shown, |last| last.peak.max(shown)).max(unnoticed);
                    let set_back = match own.last() {
                        Some(last) if last.shown <= shown => last.set_back,
                        _ => own.len(),
                    };
                    own.push(Reading { at: *at, shown, peak, set_back });
                }
                Event::Started(node) => starts[node].push(*at),
                _ => {}
            }
        }
        Clocks {
            readings,
            drift_max: history.settings.clock_drift_max.as_millis() as u64,
            starts,
            hides_corrections: history.settings.hides_corrections,
        }
    }

    /// The least and the most that the wall clock of a node can have shown in a period.
    pub fn range(&self, node: usize, from: Duration, to: Duration) -> (u64, u64) {
        let own = self.own_range(node, from, to);
        let others = (0..self.readings.len())
            .filter(|_| self.hides_corrections)
            .map(|it| self.own_range(it, from, to));
        let may_be_followed = |other: &(u64, u64)| other.0.abs_diff(own.0) > SLACK;
        others.filter(may_be_followed).fold(own, |all, other| (all.0.min(other.0), all.1.max(other.1)))
    }

    fn own_range(&self, node: usize, from: Duration, to: Duration) -> (u64, u64) {
        let readings = &self.readings[node];
        let Some(mut last) = self.position_after(node, to) else { return (0, u64::MAX) };
        let before = readings.partition_point(|reading| reading.at < from);
        let is_exact = readings.get(before).is_some_and(|reading| reading.at == from);
        let first = if is_exact { before } else { before.saturating_sub(1) };
        let mut least = u64::MAX;
        let mut most = 0;
        // Each round takes a stretch in which the clock only rises.
        loop {
            let start = readings[last].set_back.max(first).min(last);
            least = least.min(readings[start].shown);
            most = most.max(readings[last].shown);
            if start <= first {
                return (least, most);
            }
            last = start - 1;
        }
    }

    /// The least that any wall clock can have shown in a period.
    pub fn slowest(&self, from: Duration, to: Duration) -> u64 {
        (0..self.readings.len()).map(|node| self.range(node, from, to).0).min().unwrap_or(0)
    }

    /// Whether a clock that shows `own` is ahead of one that shows `other` by more than twice `max_clock_drift`.
    pub fn is_far_ahead(&self, own: u64, other: u64) -> bool {
        own.saturating_sub(other) > self.drift_max.saturating_mul(2)
    }

    /// The most that any clock can have shown until `at`.
    pub fn fastest(&self, at: Duration) -> u64 {
        let peaks = (0..self.readings.len()).map(|node| self.peak(node, at));
        peaks.max().unwrap_or(u64::MAX).saturating_add(OVERRUN)
    }

    /// The latest time by which a node can hide values in a period. It follows other clocks for up to `max_clock_drift`.
    pub fn hybrid(&self, node: usize, from: Duration, to: Duration) -> u64 {
        let own = self.range(node, from.saturating_sub(CORRECTION_TIME), to).1;
        own.saturating_add(self.drift_max + OVERRUN).min(self.fastest(to))
    }

    /// The latest time by which values can have been removed until `at`. One clock that is far ahead removes none, unless a
    /// process has started with it and so knows no other.
    pub fn confirmed(&self, at: Duration) -> u64 {
        let mut peaks = Vec::new();
        for (node, starts) in self.starts.iter().enumerate() {
            let starts = starts.iter().take_while(|start| **start <= at);
            let Some(at_start) = starts.map(|start| self.range(node, *start, *start).1).max() else {
                continue;
            };
            peaks.extend([self.peak(node, at), at_start]);
        }
        peaks.sort_unstable();
        // The starts of a single node make it its own second clock.
        let second = if peaks.len() > 2 { peaks[peaks.len() - 2] } else { u64::MAX };
        second.saturating_add(self.drift_max + OVERRUN).min(self.fastest(at))
    }

    /// Whether the hybrid clock of a node may have gone back in a period, because it was too far ahead of the wall clock.
    pub fn was_set_back(&self, node: usize, from: Duration, to: Duration) -> bool {
        let least = self.range(node, from, to).0;
        let readings = &self.readings[node];
        let Some(last) = self.position_after(node, to) else { return true };
        let has_gone_back = readings[readings[last].set_back].at >= from.saturating_sub(CORRECTION_TIME);
        has_gone_back && self.hybrid(node, from, to) > least.saturating_add(self.drift_max)
    }

    fn peak(&self, node: usize, at: Duration) -> u64 {
        self.position_after(node, at).map_or(u64::MAX, |position| self.readings[node][position].peak)
    }

    /// The last reading at `at`, or else the next one, or else the last of all.
    fn position_after(&self, node: usize, at: Duration) -> Option<usize> {
        let readings = &self.readings[node];
        let next = readings.partition_point(|reading| reading.at <= at);
        let is_exact = next > 0 && readings[next - 1].at == at;
        if is_exact || next == readings.len() { next.checked_sub(1) } else { Some(next) }
    }
}
