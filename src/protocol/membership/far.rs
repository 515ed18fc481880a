//! Members on far links. The link layer knows whether they live, so pings only carry digests and news, and are rare.

use super::*;

/// The least time between two pings to a far member, beyond the patience of its link.
const PAUSE_MIN: Duration = Duration::from_secs(1);

impl Membership {
    /// Pings the far members whose time has come, and suspects those whose path has ended.
    pub(super) fn follow_links(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        if self.hosted.is_some() {
            return;
        }
        let links = out.links.clone();
        let is_far = |id: &NodeId| links.is_far(id) || links.ping_interval(id).is_some();
        for id in self.counted().into_iter().filter(is_far) {
            let peer = self.peers.get_mut(&id).expect("just listed");
            let is_alive = peer.member.state == MemberState::Alive;
            let is_wronged = !is_alive || peer.heard.is_none();
            let pause = match links.ping_interval(&id) {
                _ if links.reaches(&id) && is_wronged => PAUSE_MIN + links.patience(&id),
                Some(interval) => interval,
                // The way back leads through a former neighbour, which a round over all members would find late.
                None if links.was_neighbour(&id) => PAUSE_MIN,
                None => Duration::MAX,
            };
            if peer.pinged.is_none_or(|at| now.mono.since(at) >= pause) {
                peer.pinged = Some(now.mono);
                self.ping(&id, rng.next_u64(), own_seen, out);
            }
            if is_alive && links.is_far(&id) && !links.reaches(&id) {
                self.accuse(now, &id, out);
            }
        }
    }

    /// Whether the round of probes may ping a member now.
    pub(super) fn takes_ping(&mut self, now: Now, id: &NodeId, out: &Outbox) -> bool {
        if self.hosted.is_none() {
            return out.links.ping_interval(id).is_none();
        }
        let Some(peer) = self.peers.get_mut(id).filter(|_| out.links.is_far(id)) else { return true };
        let is_recent =
            |at| now.mono.since(at) < PAUSE_MIN + out.links.patience(id) || out.links.is_under_way(id, at);
        !peer.pinged.is_some_and(is_recent) && peer.pinged.replace(now.mono) != Some(now.mono)
    }

    /// A stream has brought versions. Far neighbours hear of them with the next probe, instead of at their time.
    pub(crate) fn hurry_pings(&mut self, out: &Outbox) {
        self.peers
            .iter_mut()
            .filter(|(id, _)| out.links.is_neighbour(id))
            .for_each(|(_, peer)| peer.pinged = None);
    }

    /// Whether a record doubts a member that answers. A site that was offline returns with such records of all others.
    pub(super) fn is_disproved(&self, record: &Member, out: &Outbox) -> bool {
        let is_doubt = record.state == MemberState::Down
            || record.state == MemberState::Suspect && out.links.is_far(&record.id);
        let is_known =
            |known: &Member| known.state < MemberState::Down && known.boot_count >= record.boot_count;
        is_doubt
            && self.hosted.is_none()
            && out.links.reaches(&record.id)
            && self.member(&record.id).is_some_and(is_known)
    }
}
