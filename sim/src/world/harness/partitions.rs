//! Observes the replicas of partitions. Each partition is a small cluster, with its own members and garbage collection.

use std::collections::BTreeSet;
use std::time::Duration;

use reknit::internals::model::{DotSet, PartitionId};
use reknit::internals::node::{Event, Level};
use reknit::internals::protocol::Message;

use super::Harness;
use super::monitors::PartitionCollection;
use crate::check::dump::PlacedDisk;
use crate::check::{Dump, Site};
use crate::oracle::forwarding::FromTo;
use crate::oracle::groups::CollectedDots;

/// The partition whose replica has logged an event, and the event as the replica logged it.
pub(super) fn of_replica(event: &Event) -> Option<(PartitionId, Event)> {
    let (partition, text) = split_partition(event.text.strip_prefix("partition ")?)?;
    Some((partition, Event { text: text.to_owned(), ..*event }))
}

fn split_partition(text: &str) -> Option<(PartitionId, &str)> {
    let (id, rest) = text.split_once(": ")?;
    Some((PartitionId(u64::from_str_radix(id, 16).ok()?), rest))
}

impl Harness {
    /// The replica of a partition sends a message.
    pub(super) fn replica_sent(
        &mut self,
        at: Duration,
        node: usize,
        partition: PartitionId,
        message: &Message,
    ) {
        if let Message::Handshake(handshake) | Message::LeveledHandshake(handshake, _) = message {
            self.note_collected(at, node, partition, handshake.collected.told());
        }
        let monitor = self.partitions.each.entry(partition).or_default();
        if let Some(finding) = monitor.claims.judge(node, &self.nodes[node].name, message) {
            self.report(at, Site::Message, Some(node), finding.in_partition(partition));
        }
    }

    /// Notes the dots that no replica of a partition had collected before. After new rules, a replica begins with those
    /// of the partition that it was split from. They were judged there.
    fn note_collected(&mut self, at: Duration, node: usize, partition: PartitionId, collected: &DotSet) {
        let is_first = self.partitions.each.entry(partition).or_default().shown.insert(node);
        let rules = &self.nodes[node].placement.placement;
        let former = self.partitions.each.iter().filter(|(id, _)| rules.number(**id).is_none());
        let parents = former.map(|(_, monitor)| &monitor.collections);
        let is_inherited =
            is_first && parents.chain([&self.collections]).any(|parent| parent.includes(collected));
        let monitor = self.partitions.each.entry(partition).or_default();
        let (dots, at) = (monitor.collections.add(collected), monitor.unshown.remove(&node).unwrap_or(at));
        if !dots.is_empty() && !is_inherited {
            self.partitions.collected.push(PartitionCollection { partition, dots, at });
        }
    }

    /// The replica of a partition logs an event.
    pub(super) fn replica_logged(
        &mut self,
        at: Duration,
        node: usize,
        partition: PartitionId,
        event: &Event,
    ) {
        let forgotten = self.member_in(event).filter(|_| event.name == "member-forgotten");
        let monitor = self.partitions.each.entry(partition).or_default();
        monitor.forgotten.extend(forgotten);
        monitor.founders += usize::from(matches!(event.name, "quorum-founded" | "quorum-founded-alone"));
        if event.name == "garbage-collected" {
            monitor.unshown.entry(node).or_insert(at);
        }
        // Each replica repeats the news of the whole cluster.
        let is_repeated = event.name.starts_with("member-") || event.name == "level-raised";
        if !is_repeated || forgotten.is_some() || event.level == Level::Error {
            self.record_event(at, node, partition, event);
        }
    }

    /// Follows the events with which a node reports its moves.
    pub(super) fn follow_move(&mut self, at: Duration, node: usize, event: &Event) {
        match event.name {
            "leave-resumed" => self.nodes[node].is_leaving = true,
            "leave-cancelled" => self.nodes[node].is_leaving = false,
            _ => {}
        }
        let Some((partition, _)) = split_partition(&event.text) else { return };
        match event.name {
            "partition-gaining" => {
                self.partitions.each.entry(partition).or_default().created.insert(node, at);
                self.oracle.gaining(&self.nodes[node].name, partition);
            }
            "partition-losing" => self.oracle.losing(&self.nodes[node].name, partition),
            "partition-lost" => self.partitions.has_dropped = true,
            _ => {}
        }
    }

    /// Passes forwarded requests and their replies to the oracle.
    pub(super) fn follow_forwarding(&mut self, at: Duration, node: usize, peer: usize, message: &Message) {
        let link = FromTo { from: &self.nodes[node].name, to: &self.nodes[peer].name };
        match message {
            Message::ForwardedRequest(request) => self.oracle.request_forwarded(at, link, request),
            Message::ForwardedReply(reply) => {
                let wall = self.now(node, at).wall;
                self.oracle.reply_forwarded(at, link, reply, wall);
            }
            _ => {}
        }
    }

    /// Whether the world must call [`Harness::judge_turn`]. It asks after the outputs of each turn, and after each crash.
    pub fn wants_disks(&self) -> bool {
        self.partitions.has_dropped
            || self.partitions.may_have_unsent
            || !self.partitions.collected.is_empty()
    }

    /// The partitions of other disks that [`Harness::judge_turn`] reads, if the disk of the node has the rules with which it started.
    pub(crate) fn partitions_of_turn<'a>(
        &self,
        node: usize,
        disk: &'a Dump,
    ) -> Option<(&'a PlacedDisk, BTreeSet<PartitionId>)> {
        let placed = disk.placed.as_deref().filter(|placed| {
            placed.rules.placement.partitions() == self.nodes[node].placement.placement.partitions()
        })?;
        let dropped = placed.replicas.iter().filter(|(_, replica)| replica.is_dropped).map(|(id, _)| *id);
        Some((placed, dropped.chain(self.partitions.collected.iter().map(|one| one.partition)).collect()))
    }

    /// Whether two nodes last started with the same partitions.
    pub(crate) fn has_same_rules(&self, one: usize, other: usize) -> bool {
        self.nodes[one].placement.placement.partitions() == self.nodes[other].placement.placement.partitions()
    }

    /// Judges the unsent versions, drops and garbage collections of the last turn of a node. `disks` are those of all nodes, in their order.
    pub fn judge_turn(&mut self, at: Duration, node: usize, disks: &[Dump]) {
        if std::mem::take(&mut self.partitions.may_have_unsent) {
            self.oracle.observe_collectable(at, &self.nodes[node].name, &disks[node]);
        }
        for PartitionCollection { partition, dots, at: collected_at } in
            std::mem::take(&mut self.partitions.collected)
        {
            let dots = self.judged_part(node, collected_at, &dots);
            let collection = CollectedDots { node: &self.nodes[node].name, replica: partition, dots: &dots };
            let monitor = &self.partitions.each[&partition];
            // A replica serves once it has all data of another one. After a second founding, that may not be the collector's.
            let Some(collector) = disks[node].replica(partition).filter(|_| monitor.founders <= 1) else {
                continue;
            };
            for (number, (member, disk)) in self.nodes.iter().zip(disks).enumerate() {
                let is_member =
                    collector.members.contains(&member.name) && !monitor.forgotten.contains(&number);
                let is_later = monitor.created.get(&number).is_some_and(|created| *created > collected_at);
                let entered = self.collections.gone.get(&(node, number));
                let was_gone = entered.is_some_and(|at| at.is_none_or(|at| at > collected_at));
                let is_due =
                    is_member && !is_later && !was_gone && !member.is_removed && !member.was_disk_replaced;
                if let Some(replica) = disk.replica(partition).filter(|replica| is_due && replica.is_serving)
                {
                    self.oracle.judge_collection(at, &collection, &member.name, &replica.accounted_for());
                }
            }
        }
        if std::mem::take(&mut self.partitions.has_dropped) {
            let mut others: Vec<(&str, &Dump)> =
                self.nodes.iter().map(|node| node.name.as_str()).zip(disks).collect();
            let (name, disk) = others.remove(node);
            self.oracle.judge_drops(at, name, disk, &others);
            let replicas = disk.placed.iter().flat_map(|placed| &placed.replicas);
            for (partition, _) in replicas.filter(|(_, replica)| replica.is_dropped) {
                self.partitions.each.entry(*partition).or_default().claims.forget(node);
            }
        }
    }
}
