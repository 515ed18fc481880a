//! Names the fault that keeps a version away from a node.

use std::time::Duration;

use reknit::internals::explain::{Lack, ValueAccount};
use reknit::internals::model::{Key, Version};

use super::{Inquiry, time};
use crate::report::recording::{Delivery, RecordedEvent};

/// The events after which a node can lack what it had.
const LOSSES: [&str; 6] =
    ["disk: wipe", "disk: restore", "disk: clone", "resynced", "replica-dropped", "record-corrupt"];

impl Inquiry<'_> {
    /// Adds the state of the node, and the reason why it lacks a version.
    pub(super) fn blame(
        &self,
        account: &mut ValueAccount,
        node: usize,
        key: &Key,
        lack: Option<&Lack>,
        at: Duration,
    ) {
        let outage = self.outage(node, at);
        let row = self.recording.log.row_facts(key, node, at);
        let is_later =
            |version: &&Version| !row.held.is_empty() && row.held.iter().all(|it| it.stamp < version.stamp);
        let later = row.met.iter().filter(is_later).max_by_key(|version| version.stamp);
        let is_loss = |event: &RecordedEvent| {
            event.node == Some(node) && LOSSES.iter().any(|it| event.text.contains(it))
        };
        if let Some(loss) = self.last_event(at, is_loss) {
            if let Some(version) = later {
                account
                    .say("had", format!("{}, which is later", self.recording.log.cast.name(version, true)));
            }
            if account.lines.iter().any(|line| line.label == "had") {
                account.say("because", format!("at {}: {}", time(loss.at), loss.text));
            }
        }
        let Some(lack) = lack else {
            return outage
                .into_iter()
                .for_each(|text| account.say("note", format!("{text}; this is what it has stored")));
        };
        let names = &self.recording.names;
        let holders = Vec::from_iter((0..names.len()).filter(|other| lack.holders.contains(&names[*other])));
        let reason =
            outage.or_else(|| self.separation(node, &holders, at)).or_else(|| self.loss(node, key, at));
        // With links between sites, the way may lead through another node.
        let elsewhere = || {
            (0..names.len())
                .filter_map(|other| self.outage(other, at))
                .find(|text| !text.ends_with("not started"))
        };
        let reason = reason.or_else(|| elsewhere().map(|outage| format!("it has not arrived, and {outage}")));
        account.say(
            "because",
            reason.unwrap_or_else(|| {
                "no fault keeps it away: it is on its way, or is yet to be fetched".to_owned()
            }),
        );
        let log = &self.recording.log;
        let Some(row) = log.row(&lack.key, node) else { return };
        let is_it = |number: &usize| log.version(*number).stamp >= lack.version.stamp;
        // A full disk refuses what arrives.
        let stored =
            row.changes.iter().find(|(since, held)| *since > at && held.iter().any(is_it)).map(|it| it.0);
        if let Some(next) =
            row.arrivals.iter().rfind(|it| it.at > at && Some(it.at) <= stored && is_it(&it.version))
        {
            account.say(
                "arrives",
                format!("at {}, by a {} from {}", time(next.at), next.kind, names[next.from]),
            );
        }
    }

    fn last_event(&self, at: Duration, is_it: impl Fn(&RecordedEvent) -> bool) -> Option<&RecordedEvent> {
        self.recording.events.iter().rfind(|event| event.at <= at && is_it(event))
    }

    /// Why a node does not run.
    fn outage(&self, node: usize, at: Duration) -> Option<String> {
        let name = &self.recording.names[node];
        let is_power = |event: &RecordedEvent| {
            event.node == Some(node) && ["start", "resume", "crash", "pause", "left"].contains(&event.what)
        };
        match self.last_event(at, is_power) {
            None => Some(format!("{name} has not started")),
            Some(event) if event.what == "pause" => {
                Some(format!("{name} is paused since {}", time(event.at)))
            }
            Some(event) if event.what == "left" => {
                Some(format!("{name} has left the cluster at {}", time(event.at)))
            }
            Some(event) if event.what == "crash" => Some(format!("{name} is down since {}", time(event.at))),
            Some(_) => None,
        }
    }

    /// Why none of the `holders` can send to a node.
    pub(super) fn separation(&self, node: usize, holders: &[usize], at: Duration) -> Option<String> {
        let cuts = &self.recording.cuts[..self.recording.cuts.partition_point(|(since, _)| *since <= at)];
        let reason = |holder: &usize| {
            let is_cut = |cut: &&(Duration, std::collections::BTreeSet<(usize, usize)>)| {
                cut.1.contains(&(*holder, node)) || cut.1.contains(&(node, *holder))
            };
            let Some((since, _)) = cuts.iter().rev().take_while(is_cut).last() else {
                return self.outage(*holder, at);
            };
            let step =
                self.last_event(*since, |event| event.what == "links").map_or("a cut", |event| &event.text);
            Some(format!(
                "the step `{step}` at {} keeps it from {}",
                time(*since),
                self.recording.names[*holder]
            ))
        };
        holders.iter().map(reason).collect::<Option<Vec<_>>>()?.into_iter().next()
    }

    /// The last message with the key that has missed the node, or else a step that harms messages.
    fn loss(&self, node: usize, key: &Key, at: Duration) -> Option<String> {
        let recording = self.recording;
        let is_about = |index: &usize| {
            recording.keys[*index] == *key || recording.keys[*index].owner().as_ref() == Some(key)
        };
        let mut sent = recording
            .messages
            .iter()
            .filter(|it| it.at <= at && it.to == node && it.keys.iter().any(is_about));
        if let Some(message) = sent.next_back() {
            let what = format!(
                "the {} from {} at {}",
                recording.kinds[message.kind],
                recording.names[message.from],
                time(message.at)
            );
            match recording.delivery(message) {
                Delivery::Arrived if message.arrives[0] > Some(at) => {
                    return Some(format!("{what} is still on its way"));
                }
                Delivery::Arrived => {}
                fate => {
                    return Some(format!(
                        "{what} has missed it ({}), and it has not caught up since",
                        fate.word()
                    ));
                }
            }
        }
        let is_own = |event: &RecordedEvent| {
            event.node == Some(node) && (event.text == "restarts" || event.text.contains("disk-full"))
        };
        let last = self.last_event(at, |event| event.what == "links" || is_own(event))?;
        Some(format!("it has not caught up since `{}` at {}", last.text, time(last.at)))
    }
}
