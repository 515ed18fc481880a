//! Handshakes tell a node that its wall clock is far ahead of all others. Its writes then go by [their time](crate::model::WriteClock).

use super::*;
use crate::model::{Now, Stamp};

/// Interval at which a node that seems to be ahead asks for the clocks of its peers.
const CLOCK_CHECK_INTERVAL: Duration = Duration::from_secs(60);

impl Handshakes {
    /// A handshake with this clock has arrived.
    pub(super) fn follow_clocks(&self, cx: &mut Context<impl Storage>, told: Stamp) {
        if cx.replica.clock().is_far(told, cx.now) {
            // Its sender will go by the answer, so that has to be exact.
            cx.replica.observe_wall_clock(cx.now);
        }
        let peers = self.by_peer.values().filter_map(|handshake| handshake.theirs.as_ref());
        let at_same_level = peers.filter(|theirs| theirs.works_with(self.policies, cx.out.level));
        let latest = at_same_level.map(|theirs| theirs.wall.after(cx.now.mono.since(theirs.arrived))).max();
        cx.replica.set_peer_clock(latest.map(|wall| Now { wall, ..cx.now }));
    }

    /// Asks the peers for their clocks while this one seems to be ahead. They may have made the same step, or their handshakes were late.
    pub(crate) fn check_clock(&mut self, cx: &mut Context<impl Storage>) {
        if self.next_clock_check <= cx.now.mono && cx.replica.clock().earlier_time_of_peers(cx.now).is_some()
        {
            self.next_clock_check = cx.now.mono + CLOCK_CHECK_INTERVAL;
            for peer in cx.membership.reachable() {
                self.refresh(cx, &peer);
            }
        }
    }
}
