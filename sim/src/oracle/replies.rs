//! Judges the replies of nodes to clients.

use std::time::Duration;

use reknit::internals::model::{PartitionId, Refusal, Reply, Stamp, Version, VersionId};

use super::tally::CountedEvent;
use super::{ClientOp, OpId, OpState, Oracle, Sighting};
use crate::check::facts::{AckedWrite, VersionFacts, VersionNo};
use crate::check::no_invention::KeyOperation;
use crate::check::promises::{HLC, REPLY};
use crate::check::rank::VersionRank;
use crate::check::{Site, clock, dot};

impl Oracle {
    /// A node replies to a client. Ignores replies after [`Oracle::lost`] and those with an unknown id.
    pub fn answered(&mut self, at: Duration, op: OpId, reply: &Reply) {
        if let Some(counted) = self.unordered_writes.remove(&op) {
            let stamp = match reply {
                Reply::Written { id, .. } | Reply::Refused(Refusal::AckTimeout { id, .. }) => id.stamp,
                Reply::Value(Some(version)) => version.stamp,
                _ => return,
            };
            self.latest_collectable = self.latest_collectable.max(stamp.millis);
            if let Some(event) = counted {
                self.tally.add(event);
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
        let is_put = op.operation != KeyOperation::Delete;
        self.tally.add(if is_put { CountedEvent::AckedPut } else { CountedEvent::AckedDelete });
        self.judge_lead(sighting, op, id);
        // The referee judges the timestamp with which a row of a collection is removed.
        let keeps_stamp = !is_put && self.facts.key(op.key).key.owner().is_some();
        if !matches!(op.operation, KeyOperation::Put { ttl: None, .. }) {
            self.latest_collectable = self.latest_collectable.max(id.stamp.millis);
        }
        let version = self.observe_acked(sighting, op, id);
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
            self.tally.add(CountedEvent::AckedByMany);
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

    /// Learns of the version that a read has found. The judge decides whether it is the right one.
    fn judge_read(&mut self, sighting: Sighting, op: &ClientOp, version: Option<&Version>) {
        self.reach(sighting.at);
        let Some(version) = version else { return self.tally.add(CountedEvent::ReadOfNothing) };
        self.tally.add(CountedEvent::ReadOfValue);
        let key = self.facts.key(op.key).key.clone();
        let found = self.observe(sighting, &key, version);
        if version.tombstone {
            self.report(REPLY, sighting, Some(op.key), |facts| format!("served {}", facts.show(found)));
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
