//! Downtime: counts how long members are down, and forgets those that exceed `forget_after`, if that is set.
//!
//! A node counts this time only while it sees a majority, because it could itself be cut off. The time is part of the
//! member's record. Nodes keep the greatest value that they receive, and the member resets it when it returns. The
//! count is therefore not lost when the nodes that counted it stop. A node that was cut off from the majority has
//! counted nothing in that time.
//!
//! Nodes that live briefly and die without leaving could outnumber the others, and then nobody would see a majority
//! again. Therefore, a member that ran only briefly and has been down for `forget_after` no longer counts for the
//! majority, provided that a member is alive that joined `forget_after` earlier. Without this condition, a node that is cut
//! off from a young cluster would take all others for such nodes.
//!
//! All times are measured by the monotonic clock while this node runs. Neither a jump of the wall clock nor this
//! node's own downtime can therefore remove a member.

use super::*;

/// Number of steps in which downtime is counted up to `forget_after`. Each step writes the member's row.
const STEPS: u32 = 256;
/// Maximum duration of a step. A restart loses the downtime counted since the last step.
const STEP_MAX: Duration = Duration::from_secs(600);

/// Measures the downtime of all members that are down.
#[derive(Debug)]
pub(super) struct Downtime {
    /// The downtime of all members has been counted until here.
    counted_until: Instant,
    /// The next time to store the counts and to forget members.
    pub(super) next_step: Instant,
}

impl Downtime {
    pub(super) fn new(timing: &Timing, now: Now) -> Downtime {
        Downtime { counted_until: now.mono, next_step: now.mono + step(timing) }
    }

    /// Leaves out a time in which this node was stopped.
    pub(super) fn skip(&mut self, stopped: Duration) {
        self.counted_until = self.counted_until + stopped;
    }

    /// Leaves out all time until now, because no member was down.
    pub(super) fn skip_to(&mut self, now: Instant) {
        (self.counted_until, self.next_step) = (now, self.next_step.max(now));
    }
}

fn step(timing: &Timing) -> Duration {
    timing.forget_after.map_or(STEP_MAX, |time| (time / STEPS).clamp(Duration::from_millis(1), STEP_MAX))
}

impl Membership {
    /// Whether this node sees more than half of the members alive.
    pub fn sees_majority(&self, now: Now) -> bool {
        self.alive_count() * 2 > self.count() - self.short_lived(now)
    }

    /// Number of dead members that do not count for the majority.
    fn short_lived(&self, now: Now) -> usize {
        let Some(forget_after) = self.timing.forget_after else { return 0 };
        let age = |member: &Member| Duration::from_millis(now.wall.0.saturating_sub(member.joined.0));
        let alive = self.peers.values().map(|peer| &peer.member).filter(|it| it.state == MemberState::Alive);
        let oldest = alive.chain([&self.me]).map(age).max().unwrap_or_default();
        let is_short_lived = |peer: &&Peer| {
            peer.member.state == MemberState::Down
                && oldest >= age(&peer.member) + forget_after
                && peer.away >= forget_after
                && age(&peer.member).saturating_sub(peer.away) < forget_after
        };
        self.peers.values().filter(is_short_lived).count()
    }

    /// Counts the downtime of all members up to now.
    pub(super) fn count_downtime(&mut self, now: Now) {
        let passed = now.mono.since(self.downtime.counted_until).as_millis();
        let millis = u64::try_from(passed).unwrap_or(u64::MAX);
        if millis == 0 {
            return;
        }
        let passed = Duration::from_millis(millis);
        self.downtime.counted_until = self.downtime.counted_until + passed;
        let has_majority = self.sees_majority(now);
        for peer in self.peers.values_mut().filter(|peer| peer.member.state == MemberState::Down) {
            peer.away += passed;
            if has_majority {
                peer.member.down_ms = peer.member.down_ms.saturating_add(millis);
            }
        }
    }

    /// Stores the downtime of members, and forgets those that exceed `forget_after`. Only a node that sees a majority
    /// forgets members.
    pub(super) fn forget_down_members(&mut self, now: Now, out: &mut Outbox) {
        if self.downtime.next_step > now.mono {
            return;
        }
        self.downtime.next_step = now.mono + step(&self.timing);
        self.count_downtime(now);
        let down = self.in_states(&[MemberState::Down]);
        let has_majority = self.sees_majority(now);
        for id in down {
            let member = &self.peers[&id].member;
            let is_over =
                self.timing.forget_after.is_some_and(|time| Duration::from_millis(member.down_ms) >= time);
            // Only an operator gives up the last copy of a partition.
            let is_over = is_over && self.loss_without(member).is_none();
            if has_majority && is_over {
                self.merge(now, Member { state: MemberState::Forgotten, ..member.clone() }, out);
            }
            self.unsaved.insert(id);
        }
    }
}
