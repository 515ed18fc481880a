//! A node that has begun with an empty disk calls no key absent that its whole cluster had by then.

use std::time::Duration;

use crate::case::Case;
use crate::cluster::NodeLife;
use crate::history::Found;
use crate::keys::{Seen, Write};

impl Case<'_> {
    /// Whether a write of a collection may be only at a peer, because its own node had begun empty and was still copying.
    pub fn may_have_run_at_source(&self, write: &Write) -> bool {
        let life = &self.cluster.nodes[write.at.node];
        let last_start = life.empty_starts.iter().rfind(|(at, _)| *at <= write.at.began);
        let is_copy = last_start.is_some_and(|(start, _)| {
            !life.complete_at.iter().any(|at| (*start..=write.at.began).contains(at))
        });
        is_copy && write.copies() == 1 && !self.subject.facts.elements.is_empty()
    }

    /// Whether the read finds no value at a node that is younger than a write, although any source of its copy has that write.
    pub fn must_inherit(&self, write: &Write) -> bool {
        let lives = &self.cluster.nodes;
        let until = self.read.at.ended;
        let first_start = |life: &NodeLife| later_starts(life, write, until).next().map(|(at, _)| *at);
        let finds_nothing =
            matches!(&self.read.seen, Seen::String(Found::Values(values)) if values.is_empty());
        if !finds_nothing || !write.is_acknowledged() || first_start(&lives[self.read.at.node]).is_none() {
            return false;
        }
        let since = lives.iter().filter_map(first_start).min().expect("the node of the read has one");
        let is_veteran =
            |node: &usize| lives[*node].has_started_by(until) && first_start(&lives[*node]).is_none();
        let veterans = Vec::from_iter((0..lives.len()).filter(is_veteran));
        let is_sound = |node: usize| {
            let life = &lives[node];
            let mut losses = life.losses_of(self.subject.key).filter(|loss| loss.at >= write.at.began);
            // A wiped disk serves nobody until its next start.
            let is_wipe = |at: Duration| {
                let next = life.starts.iter().find(|start| **start >= at);
                life.empty_starts.iter().any(|(start, _)| Some(start) == next)
            };
            let is_empty_by_then = !life.has_started_by(write.at.ended)
                || life
                    .losses_of(self.subject.key)
                    .filter(|loss| loss.at >= write.at.began)
                    .any(|loss| loss.at <= since);
            losses.all(|loss| loss.at > until || loss.key.is_none() && is_wipe(loss.at))
                && life.removals.is_empty()
                && (is_empty_by_then || self.holds(write, node, since))
        };
        // A node among its own seed nodes founds a cluster if it hears of none in time.
        let has_kept_seeking = |life: &NodeLife| {
            later_starts(life, write, until).all(|(began, may_found_at)| {
                let is_in_time = |at: &Duration| (began..may_found_at).contains(&at);
                until < *may_found_at
                    || life.meetings.iter().any(|(at, member)| is_in_time(at) && veterans.contains(member))
            })
        };
        !veterans.is_empty() && (0..lives.len()).all(is_sound) && lives.iter().all(has_kept_seeking)
    }
}

/// The starts of a node with an empty disk between a write and `until`.
fn later_starts<'a>(
    life: &'a NodeLife,
    write: &Write,
    until: Duration,
) -> impl Iterator<Item = &'a (Duration, Duration)> + use<'a> {
    let written = write.at.ended;
    life.empty_starts.iter().filter(move |(at, _)| written < *at && *at <= until)
}
