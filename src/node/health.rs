//! The part *health*: it counts the damage of this node's rows, and runs the [checkups](crate::protocol::checkups).

use std::ops::Bound;

use super::Node;
use super::Settings;
use crate::model::keeper::KeeperRole;
use crate::model::{
    Dot, Feature, Instant, Member, MemberState, NodeId, Now, Reply, RequestId, RowDamage, TimeBase, Trouble,
    TroubleKind,
};
use crate::protocol::checkups::Checkups;
use crate::protocol::wire::message::{CheckupNote, ClockFacts, Handshake, MemberFacts};
use crate::storage::{Read, Storage, StorageError, rows};

#[derive(Debug)]
pub(super) struct HealthPart {
    /// `None` in the replica of a partition.
    checkups: Option<Checkups>,
    /// In the replica of a partition: [`Node::lacks_time`] of its host.
    pub does_host_lack_time: bool,
    /// The damage of the partitions, as their host has last counted it.
    of_partitions: RowDamage,
    /// The time at which the scrub last missed rows, until a sync session has ended.
    rows_missed_at: Option<Instant>,
}

impl HealthPart {
    pub fn new(run: u64, settings: &Settings, now: Now) -> HealthPart {
        let checkups =
            (!settings.is_partition).then(|| Checkups::new(run, settings.majority_prefixes.digest(), now));
        HealthPart {
            checkups,
            does_host_lack_time: false,
            of_partitions: RowDamage::default(),
            rows_missed_at: None,
        }
    }

    pub fn on_missing_rows(&mut self, now: Instant) {
        self.rows_missed_at = Some(now);
    }
}

impl<S: Storage> Node<S> {
    pub(super) fn on_checkup(
        &mut self,
        from: &NodeId,
        note: &CheckupNote,
        facts: Option<(ClockFacts, MemberFacts)>,
    ) {
        self.follow_time_support();
        if let Some(checkups) = &mut self.health.checkups {
            checkups.on_note(&mut self.cx, from, note, facts);
        }
    }

    pub(super) fn on_repairs(&mut self, id: RequestId, count: u8) {
        if let Some(checkups) = &mut self.health.checkups {
            checkups.set_repairs(&self.cx, count);
        }
        self.cx.out.reply(id, Reply::Done);
    }

    /// See [`StateMachine::read_clock`](super::StateMachine::read_clock).
    pub(crate) fn read_clock(&mut self, clock: Now, is_synchronized: bool) -> Now {
        let checkups = self.health.checkups.as_mut().filter(|_| self.settings.compares_clocks);
        checkups.map_or(clock, |checkups| checkups.read_clock(clock, is_synchronized))
    }

    pub(crate) fn time_base(&self) -> TimeBase {
        let checkups = self.health.checkups.as_ref().filter(|_| self.settings.compares_clocks);
        checkups.map(Checkups::time_base).unwrap_or_default()
    }

    /// The node was opened with these clocks, at the time that this base gives for them.
    pub(crate) fn begin_time(&mut self, clock: Now, base: TimeBase) {
        self.health.checkups.iter_mut().for_each(|checkups| checkups.begin_time(clock, base));
    }

    /// Whether a keeper in this role must wait for its time. By a wrong one, it would call a held lock expired, or give one a past deadline.
    pub(crate) fn awaits_time(&self, role: KeeperRole) -> bool {
        let takes_part = |peer: &NodeId| role == KeeperRole::Queues || !self.links().is_far_for_keepers(peer);
        self.health.checkups.as_ref().is_some_and(|checkups| checkups.awaits_time(&self.cx, takes_part))
    }

    /// Whether a write for a majority must not take its timestamp yet, from which its deadline counts. It needs its peers anyway.
    pub(super) fn lacks_time(&self) -> bool {
        let checkups = self.health.checkups.as_ref();
        checkups.map_or(self.health.does_host_lack_time, |checkups| checkups.lacks_time(&self.cx))
    }

    pub(super) fn compare_time_with(&mut self, peer: &NodeId) {
        self.follow_time_support();
        self.health.checkups.iter_mut().for_each(|checkups| checkups.on_met(&self.cx, peer));
    }

    fn follow_time_support(&mut self) {
        let can_all = !self.settings.is_partition && self.do_all_support(Feature::OneTime);
        self.health.checkups.iter_mut().for_each(|checkups| checkups.set_keeps_time(can_all));
    }

    pub(super) fn check_handshake(&mut self, from: &NodeId, handshake: &Handshake) {
        if let Some(checkups) = &mut self.health.checkups {
            checkups.on_handshake(&self.cx, from, handshake.run, handshake.clock);
        }
    }

    /// `records` is a member table, which begins with the record of its sender.
    pub(super) fn check_levels(&mut self, from: &NodeId, records: &[Member]) {
        let own = records.first().filter(|record| record.id == *from);
        if let Some((checkups, own)) = self.health.checkups.as_mut().zip(own) {
            checkups.on_own_record(&self.cx, own);
        }
    }

    pub(crate) fn is_checkup_due(&self, now: Instant) -> bool {
        self.health.checkups.as_ref().is_some_and(|checkups| checkups.is_due(now))
    }

    pub(super) fn run_checkups(&mut self) -> Result<(), StorageError> {
        if self.health.checkups.as_mut().is_some_and(Checkups::take_move) {
            // The peers still have the former time of this node from its handshakes.
            for peer in self.cx.membership.reachable() {
                self.handshakes.refresh(&mut self.cx, &peer);
            }
        }
        if !self.is_checkup_due(self.cx.now.mono) {
            return Ok(());
        }
        self.follow_time_support();
        let damage = self.all_damage()?;
        if let Some(checkups) = &mut self.health.checkups {
            checkups.look(&mut self.cx, damage);
        }
        Ok(())
    }

    /// The lasting bad states of all members, as far as this node knows them.
    pub(super) fn troubles(&mut self) -> Result<Vec<Trouble>, StorageError> {
        let mut troubles: Vec<Trouble> = self.all_damage()?.troubles(&self.settings.id).collect();
        troubles.extend(self.health.checkups.iter().flat_map(|checkups| checkups.troubles(&self.cx)));
        let unmet = |member: &NodeId| Trouble { member: member.clone(), kind: TroubleKind::FormerMember };
        troubles.extend(self.cx.membership.former_members().map(unmet));
        if self.seeks_cluster() {
            troubles.push(Trouble { member: self.settings.id.clone(), kind: TroubleKind::UnmetCluster });
        }
        if self.settings.next_rules.is_some() {
            troubles.push(Trouble { member: self.settings.id.clone(), kind: TroubleKind::WaitingRules });
        } else {
            let waits =
                |it: &&Member| it.state <= MemberState::Down && it.policies == self.settings.data_digest();
            let first = self.cx.membership.others().filter(waits).find(|it| it.next_rules().is_some());
            troubles
                .extend(first.map(|it| Trouble { member: it.id.clone(), kind: TroubleKind::OtherNextRules }));
        }
        Ok(troubles)
    }

    pub(crate) fn set_damage_of_partitions(&mut self, damage: RowDamage) {
        self.health.of_partitions = damage;
    }

    fn all_damage(&mut self) -> Result<RowDamage, StorageError> {
        self.follow_missing_rows();
        Ok(self.damage(&self.cx.store)?.plus(self.health.of_partitions))
    }

    /// Whether a sync session has run to its end since then. It has fetched all rows that its peer has.
    pub(in crate::node) fn has_compared_since(&self, at: Instant) -> bool {
        self.cx.membership.counted().iter().any(|peer| self.has_compared_with(peer, at))
    }

    /// The same for one peer.
    pub(in crate::node) fn has_compared_with(&self, peer: &NodeId, since: Instant) -> bool {
        let (_, last) = self.sync.sessions().status(peer);
        last.is_some_and(|last| last.at > since && matches!(last.report.ended, "equal" | "repaired"))
    }

    pub(crate) fn follow_missing_rows(&mut self) {
        if self.health.rows_missed_at.is_some_and(|at| self.has_compared_since(at)) {
            self.health.rows_missed_at = None;
        }
    }

    /// The damage of this replica, whose rows are in `store`.
    pub(crate) fn damage(&self, store: &dyn Read) -> Result<RowDamage, StorageError> {
        let has_missing_rows = self.health.rows_missed_at.is_some();
        let mut damage = RowDamage { has_missing_rows, ..RowDamage::default() };
        if !self.cx.replica.has_quarantine() {
            return Ok(damage);
        }
        for key in rows::quarantine(store, Bound::Unbounded, RowDamage::COUNT_MAX as usize)? {
            // A search that has failed leaves this dot.
            if rows::quarantined_dots(store, &key)?.contains(&Dot::NEVER) {
                damage.lost += 1;
            } else {
                damage.corrupt += 1;
            }
        }
        Ok(damage)
    }
}
