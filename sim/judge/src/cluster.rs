//! The lives of the nodes: their processes, disks and membership.

use std::time::Duration;

use bytes::Bytes;

use crate::clocks::Clocks;
use crate::history::{Event, History, NewDisk, Policy, Settings};
use crate::network::{NEVER, Network};

#[derive(Debug)]
pub(crate) struct Cluster<'a> {
    pub settings: &'a Settings,
    pub clocks: Clocks,
    pub network: Network,
    pub nodes: Vec<NodeLife>,
    /// The time from which reads are final.
    pub settled: Duration,
    placed: Vec<PlacedPrefix>,
    /// The nodes that have founded a cluster.
    founders: Vec<usize>,
}

/// All times are in ascending order.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeLife {
    pub starts: Vec<Duration>,
    pub stops: Vec<Duration>,
    pub losses: Vec<DiskLoss>,
    /// The times at which it was removed, or left without a handover.
    pub removals: Vec<Duration>,
    /// The times at which it left after a handover.
    pub handovers: Vec<Duration>,
    pub imports: Vec<Duration>,
    /// Each with its key, unless that may be any.
    pub kept_without_evidence: Vec<(Duration, Option<Bytes>)>,
    /// Its starts with an empty disk, each with the time from which it may found a cluster of its own.
    pub empty_starts: Vec<(Duration, Duration)>,
    /// The times at which it was known to be no unfinished copy.
    pub complete_at: Vec<Duration>,
    pub is_final_member: bool,
    /// The members that it has met, with the times.
    pub meetings: Vec<(Duration, usize)>,
    /// Whether it has had to resync at its first meeting: it has run beside a cluster that did not know it.
    pub was_stranger: bool,
    last_backup: Option<Duration>,
}

#[derive(Clone, Debug)]
pub(crate) struct DiskLoss {
    pub at: Duration,
    /// The only key that is lost; `None` if the whole disk is.
    pub key: Option<Bytes>,
    /// The time of the backup that the node has now.
    pub backup: Option<Duration>,
}

#[derive(Debug)]
struct PlacedPrefix {
    prefix: Bytes,
    partitions: u16,
    since: Duration,
    is_everywhere: bool,
}

impl<'a> Cluster<'a> {
    pub fn of(history: &'a History) -> Cluster<'a> {
        let mut cluster = Cluster {
            settings: &history.settings,
            clocks: Clocks::of(history),
            network: Network::of(history),
            nodes: vec![NodeLife::default(); history.settings.nodes.len()],
            settled: NEVER,
            placed: Vec::new(),
            founders: Vec::new(),
        };
        for (at, event) in &history.events {
            cluster.follow(*at, event);
        }
        cluster
    }

    fn follow(&mut self, at: Duration, event: &Event) {
        match event {
            Event::Started(node) => self.nodes[*node].starts.push(at),
            Event::Stopped(node) => self.nodes[*node].stops.push(at),
            Event::Left { node, has_handed_over } => {
                let life = &mut self.nodes[*node];
                life.stops.push(at);
                if *has_handed_over { life.handovers.push(at) } else { life.removals.push(at) }
            }
            Event::HasAllData(node) => self.nodes[*node].complete_at.push(at),
            Event::Founded(node) => self.founders.push(*node),
            Event::Met(node, other) => self.nodes[*node].meetings.push((at, *other)),
            Event::Resyncs(node) => {
                let life = &mut self.nodes[*node];
                let is_first = |(met, _): &(Duration, usize)| at < *met + self.settings.recovery_time;
                life.was_stranger |= life.meetings.first().is_none_or(is_first);
            }
            Event::Removed(node) => self.nodes[*node].removals.push(at),
            Event::BackedUp(node) => self.nodes[*node].last_backup = Some(at),
            Event::DiskReplaced(node, disk) => self.replace_disk(at, *node, *disk),
            Event::Corrupted(node, key) => {
                self.nodes[*node].losses.push(DiskLoss { at, key: Some(key.clone()), backup: None });
            }
            Event::Placed { prefix, partitions, is_everywhere } => self.placed.push(PlacedPrefix {
                prefix: prefix.clone(),
                partitions: *partitions,
                since: at,
                is_everywhere: *is_everywhere,
            }),
            Event::Imported(node) => self.nodes[*node].imports.push(at),
            Event::KeptWithoutEvidence(node, key) => {
                self.nodes[*node].kept_without_evidence.push((at, key.clone()))
            }
            Event::BeganEmpty { node, listens_for } => {
                self.nodes[*node].empty_starts.push((at, listens_for.map_or(NEVER, |time| at + time)));
            }
            Event::Settled(members) => {
                self.settled = at;
                for node in members {
                    self.nodes[*node].is_final_member = true;
                }
            }
            Event::Cuts(_) | Event::Disturbed(_) | Event::Clock(..) | Event::ClockErrors { .. } => {}
        }
    }

    fn replace_disk(&mut self, at: Duration, node: usize, disk: NewDisk) {
        let backup = self.nodes[node].last_backup.filter(|_| disk == NewDisk::Backup);
        self.nodes[node].losses.push(DiskLoss { at, key: None, backup });
    }

    pub fn policy_of(&self, key: &[u8]) -> Policy {
        let rules = self.settings.policies.iter().filter(|(prefix, _)| key.starts_with(prefix));
        rules.max_by_key(|(prefix, _)| prefix.len()).map_or(Policy::Lww, |(_, policy)| *policy)
    }

    /// The time from which another node than the client's may serve a key.
    pub fn placed_since(&self, key: &[u8]) -> Duration {
        self.rules_of(key).map(|rule| rule.since).min().unwrap_or(NEVER)
    }

    /// Whether some nodes had a placement rule for a key, while others had not yet restarted with it.
    pub fn did_rules_differ(&self, key: &[u8], at: Duration) -> bool {
        let first_use = |rule: &PlacedPrefix| {
            let is_same =
                |other: &&PlacedPrefix| other.prefix == rule.prefix && other.partitions == rule.partitions;
            self.placed.iter().find(is_same).map_or(rule.since, |first| first.since)
        };
        let Some(since) = self.rules_of(key).map(first_use).filter(|since| *since <= at).max() else {
            return false;
        };
        let lacks_rule = |life: &NodeLife| {
            life.starts.iter().rfind(|start| **start <= at).is_some_and(|last| *last < since)
        };
        self.nodes.iter().any(lacks_rule)
    }

    /// Whether each node always had a replica of a key.
    pub fn is_everywhere(&self, key: &[u8]) -> bool {
        self.rules_of(key).all(|rule| rule.is_everywhere)
    }

    fn rules_of(&self, key: &[u8]) -> impl Iterator<Item = &PlacedPrefix> {
        self.placed.iter().filter(move |rule| key.starts_with(&rule.prefix))
    }

    /// Whether two nodes may still have belonged to clusters that were founded separately.
    pub fn were_separate(&self, one: usize, other: usize, at: Duration) -> bool {
        let has_met = self.nodes[one].meetings.iter().any(|(since, member)| *member == other && *since <= at);
        let has_company = |node: usize| self.nodes[node].meetings.iter().any(|(since, _)| *since <= at);
        // Two nodes that reach only each other count their majority before they log a founding.
        let is_left_out =
            |founder, rest| self.founders.contains(&founder) && !has_company(founder) && has_company(rest);
        one != other
            && !has_met
            && (self.founders.len() > 1 || is_left_out(one, other) || is_left_out(other, one))
    }

    /// Whether all nodes that have ever started were in step with each other during a period. Partitions then do not move either.
    pub fn was_calm(&self, from: Duration, to: Duration) -> bool {
        let started = || (0..self.nodes.len()).filter(|node| self.nodes[*node].has_started_by(to));
        started().all(|one| started().all(|other| self.network.were_steady([one, other], from, to)))
    }

    /// The number of nodes that have ever started until `at`. No member knows more.
    pub fn size_at(&self, at: Duration) -> usize {
        self.nodes.iter().filter(|life| life.has_started_by(at)).count()
    }

    /// Whether `one` has joined the cluster before `other`, in true time and by their clocks.
    pub fn is_older(&self, one: usize, other: usize) -> bool {
        let first_start =
            |node: usize| self.nodes[node].starts.first().map(|at| (*at, self.clocks.range(node, *at, *at)));
        let Some(((early, early_clock), (late, late_clock))) = first_start(one).zip(first_start(other))
        else {
            return false;
        };
        early < late && early_clock.1 < late_clock.0
    }
}

impl NodeLife {
    pub fn has_started_by(&self, at: Duration) -> bool {
        self.starts.first().is_some_and(|start| *start <= at)
    }

    /// The end of the process that runs at `at`.
    pub fn next_stop(&self, at: Duration) -> Duration {
        self.stops.get(self.stops.partition_point(|stop| *stop <= at)).copied().unwrap_or(NEVER)
    }

    /// The losses that concern a key.
    pub fn losses_of(&self, key: &[u8]) -> impl DoubleEndedIterator<Item = &DiskLoss> {
        self.losses.iter().filter(move |loss| loss.key.as_ref().is_none_or(|lost| lost == key))
    }

    /// Whether the others may have collected tombstones without this node until `at`: it was no member, or has an old disk.
    pub fn was_outsider_by(&self, at: Duration) -> bool {
        self.was_cast_out_by(at) || self.handovers.first().is_some_and(|since| *since <= at)
    }

    /// Like [`NodeLife::was_outsider_by`], but a departure in order does not count.
    pub fn was_cast_out_by(&self, at: Duration) -> bool {
        let replacements = self.losses.iter().filter(|loss| loss.key.is_none()).map(|loss| &loss.at);
        self.was_stranger || replacements.chain(self.removals.first()).any(|since| *since <= at)
    }
}
