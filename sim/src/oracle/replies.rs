//! Judges the replies of nodes to clients.

use std::time::Duration;

use reknit::internals::model::{PartitionId, Refusal, Reply, Stamp, Version, VersionId};

use super::tally::CountedEvent;
use super::{ClientOp, MultiVersionWrite, OpId, OpState, Oracle, Sighting};
use crate::check::facts::{AckedWrite, Floor, VersionFacts, VersionNo};
use crate::check::no_invention::KeyOperation;
use crate::check::promises::{DUR, HLC, REPLY, TTL};
use crate::check::rank::VersionRank;
use crate::check::{Site, clock, dot, durability, no_resurrection, version_order};

impl Oracle {
    /// A node replies to a client. Ignores replies after [`Oracle::lost`] and those with an unknown id.
    pub fn answered(&mut self, at: Duration, op: OpId, reply: &Reply) {
        if matches!(reply, Reply::Written { .. } | Reply::Value(_) | Reply::Siblings { .. }) {
            let plain = self
                .ops
                .get(&op)
                .filter(|op| !self.unordered.contains(&op.key))
                .map(|op| op.durability_epoch);
            let epoch = plain.or(self.multi_version_writes.get(&op).map(|write| write.durability_epoch));
            self.shares.add("order_of_replies", epoch == Some(self.durability_epoch));
        }
        if self.cells.answered(op.0, reply) {
            self.latest_collectable = self.latest_collectable.max(self.cells.latest().millis);
            return;
        }
        if self.counters.answered(op.0, reply) {
            return;
        }
        self.orphans.answered(op.0, reply);
        if let Some(write) = self.multi_version_writes.remove(&op) {
            if let Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. }) = reply {
                self.judge_multi_version_write(at, write, id);
            }
            return;
        }
        if let Reply::Siblings { live, .. } = reply {
            self.tally.add_many(CountedEvent::ReadOfSiblings, usize::from(live.len() > 1));
        }
        let Some(mut client_op) = self.ops.remove(&op) else { return };
        match client_op.state {
            OpState::Open => {
                client_op.state = OpState::Answered;
                self.judge_reply(at, &client_op, reply);
            }
            OpState::Answered => {
                let sighting = Sighting { at, node: client_op.node, site: Site::Reply };
                self.report(REPLY, sighting, Some(client_op.key), |_| "got a second reply".to_owned());
            }
            OpState::Lost => {}
        }
        self.ops.insert(op, client_op);
    }

    /// The node of an operation has not carried it out, because another one did.
    pub(super) fn withdraw(&mut self, at: Duration, op: OpId) {
        let tally = std::mem::take(&mut self.tally);
        self.answered(at, op, &Reply::Refused(Refusal::NotServing(PartitionId::UNPLACED)));
        self.tally = tally;
    }

    fn judge_multi_version_write(&mut self, at: Duration, write: MultiVersionWrite, id: &VersionId) {
        let MultiVersionWrite { node, key, seen_by_client, durability_epoch } = write;
        self.latest_collectable = self.latest_collectable.max(id.stamp.millis);
        // The record may have been corrupted between the write and its reply.
        let number = self.facts.key_number(&key);
        let may_be_lost =
            durability_epoch != self.durability_epoch && self.facts.ever_corrupt.contains(&number);
        let is_corrupt = may_be_lost || self.is_corrupt(node, &key);
        let name = self.facts.node_name(node);
        if self.histories.applies_to(&key) {
            if !is_corrupt {
                self.histories.acked(name, &key, id.dot);
            }
            self.tally.add(CountedEvent::Transaction);
            return;
        }
        let replaces = seen_by_client.as_ref().is_some_and(|seen| !seen.is_empty());
        self.tally.add(if replaces { CountedEvent::WriteWithToken } else { CountedEvent::SiblingAdded });
        if !is_corrupt {
            let finding = self.siblings.acked(name, &key, id.dot, seen_by_client);
            self.report_findings(Sighting { at, node, site: Site::Reply }, finding);
        }
    }

    fn judge_reply(&mut self, at: Duration, op: &ClientOp, reply: &Reply) {
        let sighting = Sighting { at, node: op.node, site: Site::Reply };
        let is_get = op.operation == KeyOperation::Get;
        match reply {
            Reply::Written { id, acked } if !is_get => self.judge_write(sighting, op, id, *acked),
            Reply::Refused(Refusal::AckTimeout { id, acked, .. }) if !is_get => {
                self.tally.add(CountedEvent::AckTimeout);
                self.judge_write(sighting, op, id, *acked);
            }
            Reply::Value(version) if is_get => self.judge_read(sighting, op, version.as_ref()),
            Reply::Refused(_) => {
                self.tally.add(CountedEvent::Refusal);
                self.facts.key_mut(op.key).submitted.refuse(&op.operation);
            }
            Reply::Written { .. }
            | Reply::Value(_)
            | Reply::Siblings { .. }
            | Reply::Members(_)
            | Reply::PlacementProblems(_)
            | Reply::Status(_)
            | Reply::Imported(_)
            | Reply::Synced(_)
            | Reply::Explained(_)
            | Reply::Records { .. }
            | Reply::Changes(_)
            | Reply::Count(_)
            | Reply::Applied(_)
            | Reply::StepRefused { .. }
            | Reply::Cursor(_)
            | Reply::CursorKept(_)
            | Reply::Notices(_)
            | Reply::Offers(_)
            | Reply::Keeper(_)
            | Reply::Copies { .. }
            | Reply::RecentWrites(_)
            | Reply::Partitions(_)
            | Reply::Done => {
                let text = "got the reply to another kind of request";
                self.report(REPLY, sighting, Some(op.key), |_| text.to_owned());
            }
        }
    }

    fn judge_write(&mut self, sighting: Sighting, op: &ClientOp, id: &VersionId, acked: u16) {
        self.facts.key_mut(op.key).submitted.complete(&op.operation);
        let is_put = op.operation != KeyOperation::Delete;
        self.tally.add(if is_put { CountedEvent::AckedPut } else { CountedEvent::AckedDelete });
        self.judge_lead(sighting, op, id);
        // The referee judges the timestamp with which a row of a collection is removed.
        let keeps_stamp = !is_put && self.facts.key(op.key).key.owner().is_some();
        if !matches!(op.operation, KeyOperation::Put { ttl: None, .. }) {
            self.latest_collectable = self.latest_collectable.max(id.stamp.millis);
        }
        let version = self.observe_acked(sighting, op, id);
        self.facts.key_mut(op.key).acked.push((version, op.node));
        self.facts.clock_of_write.extend(op.wall.map(|wall| (version, wall)));
        if op.durability_epoch == self.durability_epoch && !keeps_stamp {
            let stamp_of = |top| self.facts.rank(top).stamp;
            let of_key = op.floor.top.map(stamp_of).map(|(millis, counter)| Stamp { millis, counter });
            if let Some(text) = clock::judge_order(id.stamp, of_key, op.stamp, self.clock_bounds.as_ref()) {
                self.report(HLC, sighting, Some(op.key), |_| text);
            }
        }
        self.facts.claim(op.node, version);
        if acked > 1 {
            self.judge_acks(sighting, op, version, acked);
        }
    }

    /// Checks that the timestamp of a write is not too far ahead of its node's clock.
    fn judge_lead(&mut self, sighting: Sighting, op: &ClientOp, id: &VersionId) {
        let (Some(wall), Some(bounds)) = (op.wall, &self.clock_bounds) else { return };
        let others = self.facts.key(op.key).versions.iter().map(|&known| self.facts.version(known));
        let latest = others.filter(|known| known.dot != id.dot).map(|known| known.rank.stamp.0);
        let latest = latest.chain([self.latest_collectable]).max();
        let Some(text) = clock::judge_lead(id.stamp, wall, latest, bounds) else { return };
        // The key may have another write without a reply, with a later timestamp. The oracle does not know that
        // timestamp, but the timestamp of this write had to exceed it.
        if !self.ops.values().any(|other| other.key == op.key && other.is_unanswered_write()) {
            self.report(HLC, sighting, Some(op.key), |_| text);
        }
    }

    /// Checks that as many nodes hold a write as its reply says.
    fn judge_acks(&mut self, sighting: Sighting, op: &ClientOp, version: VersionNo, acked: u16) {
        self.tally.add(CountedEvent::AckedByMany);
        if op.durability_epoch != self.durability_epoch || self.facts.ever_corrupt.contains(&op.key) {
            return;
        }
        let holders = durability::holders(&self.facts, op.key, version);
        if holders < usize::from(acked) {
            self.report(DUR, sighting, Some(op.key), |facts| {
                let version = facts.show(version);
                format!("acknowledged {version} on {acked} nodes, but only {holders} claimed to have it")
            });
            return;
        }
        // A node may have confirmed the write only by listing its dot in a pull request. It must keep the write from
        // now on.
        for node in self.facts.node_numbers() {
            if durability::holds(&self.facts, op.key, version, node) {
                self.facts.raise(node, version);
            }
        }
    }

    fn judge_read(&mut self, sighting: Sighting, op: &ClientOp, version: Option<&Version>) {
        self.reach(sighting.at);
        let is_same_epoch = op.durability_epoch == self.durability_epoch;
        let floor = if is_same_epoch { op.floor } else { Floor::default() };
        let Some(version) = version else {
            self.tally.add(CountedEvent::ReadOfNothing);
            let top = floor.top.filter(|&top| !no_resurrection::may_be_hidden(&self.facts, op.key, top));
            let regression =
                top.and_then(|_| version_order::regression(&self.facts, op.key, None, floor, Some(op.node)));
            if let Some(regression) = regression {
                self.report(regression.code, sighting, Some(op.key), |facts| {
                    let missing = facts.show(regression.missing);
                    format!("served no value after it had {missing}, which nothing can have hidden")
                });
            }
            return;
        };
        self.tally.add(CountedEvent::ReadOfValue);
        let key = self.facts.key(op.key).key.clone();
        let found = self.observe(sighting, &key, version);
        if version.tombstone {
            self.report(REPLY, sighting, Some(op.key), |facts| format!("served {}", facts.show(found)));
        }
        if self.clock_bounds.is_some_and(|bounds| bounds.is_expired(version, op.invoked_at)) {
            let deadline = version.expires_at.unwrap_or_default();
            self.report(TTL, sighting, Some(op.key), |facts| {
                format!("served {}, which had expired at {deadline}", facts.show(found))
            });
        }
        let regression = version_order::regression(&self.facts, op.key, Some(found), floor, Some(op.node));
        if let Some(regression) = regression {
            self.report(regression.code, sighting, Some(op.key), |facts| {
                format!("served {} after it had {}", facts.show(found), facts.show(regression.missing))
            });
        }
        self.facts.claim(op.node, found);
    }

    /// Adds the write that a reply names.
    fn observe_acked(&mut self, sighting: Sighting, op: &ClientOp, id: &VersionId) -> VersionNo {
        let acked = Some(AckedWrite { id: *id, operation: op.operation.clone() });
        let (first, clocks) = (self.facts.by_dot(id.dot), self.clock_quality());
        if let Some(first) = first {
            let known = self.facts.version_mut(first);
            if dot::matches_reply(known, op.key, id, &op.operation, clocks) {
                known.acked = acked;
                return first;
            }
        }
        let rank = VersionRank::of_acked(id, op.operation == KeyOperation::Delete);
        let number = self.facts.add(VersionFacts { key: op.key, dot: id.dot, rank, content: None, acked });
        if let Some(first) = first {
            self.report_reused_dot(sighting, first, number);
        }
        number
    }
}
