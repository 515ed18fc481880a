//! Raises the [cluster level](ClusterLevel), as CockroachDB does with its cluster version.
//!
//! A node raises its own level once every member supports a higher one. Its record then carries the new level, and each
//! node that merges this record follows. Nodes whose ranges of levels do not meet refuse each other.
//!
//! A node that has lost its disk and has no seed nodes takes itself for a new cluster, and rises at once. Nobody follows it to a
//! level that would lock a member out. While it has no data, it comes back down.

use super::merge::rank;
use super::*;
use crate::model::ClusterLevel;

/// Time for which a seed node that is no known member delays a higher level. It may belong to a cluster of an earlier
/// release, but it may also be another name of a member, or never start.
const SEED_PATIENCE: Duration = Duration::from_secs(15);
/// Interval at which such a seed node is contacted meanwhile.
const SEED_RETRY: Duration = Duration::from_secs(2);

impl Membership {
    /// The level to which this node has to rise now, if there is one.
    pub(crate) fn next_level(&mut self, now: Now) -> Option<ClusterLevel> {
        let own = self.me.protocol;
        if own.min == own.max || self.me.state == MemberState::Left {
            return None;
        }
        let members = || self.peers.values().filter(|peer| peer.member.state <= MemberState::Down);
        let levels = members().map(|peer| peer.member.protocol.min);
        if let Some(reached) = levels.filter(|level| self.may_follow_to(*level)).max() {
            return ClusterLevel::new(reached);
        }
        if self.awaits_former_members() || self.search.is_on {
            return None;
        }
        let is_possible = |level: &ClusterLevel| (own.min + 1..=own.max).contains(&level.number());
        let is_supported = |level: &ClusterLevel| !members().any(|peer| level.waits_for(&peer.member));
        let supported = ClusterLevel::all().filter(is_possible).filter(is_supported).last();
        if self.joining.is_alone() && members().next().is_none() {
            return supported;
        }
        // A node whose copies do not count yet may know only other new nodes.
        let knows_all = self.knows_members() && matches!(self.me.quorum, QuorumState::Counted(_));
        let Some(level) = supported.filter(|_| knows_all) else {
            self.supported_since = None;
            return None;
        };
        let since = *self.supported_since.get_or_insert(now.mono);
        // The record of a member that has not been heard since may be that of a process which has ended.
        let is_confirmed = members().all(|peer| peer.heard.is_some_and(|heard| heard > since));
        let awaits_seed = now.mono.since(since) < SEED_PATIENCE && !self.unknown_seeds().is_empty();
        if awaits_seed {
            self.joining.try_by(now.mono + SEED_RETRY);
        }
        (is_confirmed && !awaits_seed).then_some(level)
    }

    /// Whether this node rises to a level at which it finds a member.
    pub(crate) fn may_follow_to(&self, level: u16) -> bool {
        let own = self.me.protocol;
        own.min < level && level <= own.max && !is_premature(level, self.others())
    }

    /// The level at which all members can work, if this node has risen above it without them. `sender` is a node that takes this
    /// one for a member, and may be missing in its table.
    pub(crate) fn level_of_laggards(&self, sender: Option<&Member>) -> Option<ClusterLevel> {
        let is_other = |member: &&Member| sender.is_none_or(|sender| sender.id != member.id);
        let others = || self.others().filter(is_other).chain(sender);
        let members = others().filter(|member| member.state <= MemberState::Down);
        let level = members.map(|it| it.protocol.max).filter(|max| *max < self.me.protocol.min).min()?;
        ClusterLevel::new(level).filter(|_| is_premature(self.me.protocol.min, others()))
    }

    /// Announces a new level of this node. The caller must store it in the same turn.
    pub(crate) fn announce_level(&mut self, now: Now, level: ClusterLevel) {
        self.supported_since = None;
        self.update_me(now, |me| me.protocol.min = level.number());
    }

    /// The reason why the level of a sender does not fit this cluster, if it does not. `records` are those in its message.
    pub(super) fn level_conflict(&self, sender: &Member, records: &[Member]) -> Option<String> {
        let conflict = |low: &Member, high: &Member| {
            format!(
                "{} is at cluster level {}, but {} works at level {} at most; upgrade it, or remove its `max_cluster_level`",
                high.id, high.protocol.min, low.id, low.protocol.max
            )
        };
        if sender.protocol.max < self.me.protocol.min {
            return Some(conflict(sender, &self.me));
        }
        if sender.protocol.min > self.me.protocol.max {
            return Some(conflict(&self.me, sender));
        }
        let is_member = self.member(&sender.id).is_some_and(|known| known.state <= MemberState::Down);
        if is_member || sender.protocol.min <= self.me.protocol.min {
            return None;
        }
        // This node would follow the newcomer to its level, and lock out the members that cannot.
        let is_outdated = |member: &Member| {
            records.iter().any(|record| record.id == member.id && rank(record) > rank(member))
        };
        let lags = |member: &&Member| {
            member.state <= MemberState::Down
                && member.protocol.max < sender.protocol.min
                && !is_outdated(member)
        };
        self.others().find(lags).map(|member| conflict(member, sender))
    }
}

/// Whether a level would lock out one of the `others`, and is not that of the cluster: fewer than half of the members have it.
/// Otherwise the laggard has joined or returned during the rise, and has to be upgraded.
fn is_premature<'a>(level: u16, others: impl Iterator<Item = &'a Member>) -> bool {
    let ranges = others.filter(|member| member.state <= MemberState::Down).map(|member| member.protocol);
    let ranges = Vec::from_iter(ranges);
    let risen = ranges.iter().filter(|range| range.min >= level).count();
    ranges.iter().any(|range| range.max < level) && risen * 2 <= ranges.len()
}
