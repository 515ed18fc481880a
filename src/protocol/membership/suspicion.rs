//! Suspicion (Lifeguard): the time that a silent member has before it counts as down.
//!
//! A suspicion that only one node reports lasts twice `suspect_timeout`, because the fault may be local to that node.
//! Each further node that cannot reach the suspect shortens it, down to `suspect_timeout`. Meanwhile all nodes that
//! share the suspicion ping the suspect, so that it can refute it.

use super::*;

/// Number of further nodes that must confirm a suspicion to shorten it to `suspect_timeout`.
pub const CONFIRMATIONS: usize = 3;
/// Maximum number of suspects that are pinged at once.
pub const SUSPECTS_PINGED_MAX: usize = 16;
/// Duration of an unconfirmed suspicion, as a multiple of `suspect_timeout`.
const UNCONFIRMED_FACTOR: f64 = 2.0;

/// The state of a suspicion.
#[derive(Debug)]
pub(super) struct Suspicion {
    pub(super) since: Instant,
    /// Nodes that could not reach the suspect. This node may be one of them.
    accusers: BTreeSet<NodeId>,
    pub(super) down_at: Instant,
}

impl Membership {
    /// Starts the suspicion after a member's record has become suspect.
    pub(super) fn begin_suspicion(&mut self, now: Now, id: &NodeId) {
        let down_at = now.mono + self.suspicion_lasts(0);
        let suspicion = Suspicion { since: now.mono, accusers: BTreeSet::new(), down_at };
        self.peers.get_mut(id).expect("the caller has it").suspicion = Some(suspicion);
        self.next_suspect_ping = Some(self.next_suspect_ping.map_or(now.mono, |at| at.min(now.mono)));
    }

    /// Suspects a member that this node could not reach.
    pub(super) fn accuse(&mut self, now: Now, id: &NodeId, out: &mut Outbox) {
        let Some(peer) = self.peers.get(id) else { return };
        if peer.member.state == MemberState::Alive {
            let record = Member { state: MemberState::Suspect, ..peer.member.clone() };
            self.merge(now, record, out);
        }
        self.confirm(id, self.me.id.clone());
    }

    /// Counts another node as a confirmation for each suspect that it could not reach.
    pub(super) fn on_unreached(&mut self, from: &NodeId, unreached: &[NodeId]) {
        for id in unreached.iter().filter(|id| *id != from) {
            self.confirm(id, from.clone());
        }
    }

    fn confirm(&mut self, id: &NodeId, by: NodeId) {
        let known = self.peers.get(id).and_then(|peer| peer.suspicion.as_ref());
        let Some(known) = known.filter(|known| !known.accusers.contains(&by)) else { return };
        if known.accusers.len() > CONFIRMATIONS {
            return;
        }
        let lasts = self.suspicion_lasts(known.accusers.len());
        let suspicion = self.peers.get_mut(id).and_then(|peer| peer.suspicion.as_mut()).expect("just found");
        suspicion.accusers.insert(by);
        suspicion.down_at = suspicion.down_at.min(suspicion.since + lasts);
    }

    /// Duration of a suspicion with this number of confirmations.
    fn suspicion_lasts(&self, confirmed: usize) -> Duration {
        let shortest = self.timing.suspect_timeout;
        // The suspect, this node, and unreachable members cannot confirm.
        let wanted = CONFIRMATIONS.min(self.reachable().len().saturating_sub(1));
        if confirmed >= wanted {
            return shortest;
        }
        let part = (confirmed as f64 + 1.0).ln() / (wanted as f64 + 1.0).ln();
        shortest.mul_f64(UNCONFIRMED_FACTOR - (UNCONFIRMED_FACTOR - 1.0) * part)
    }

    /// Returns the suspects that this node itself could not reach.
    pub(super) fn unreached(&self) -> Vec<NodeId> {
        let is_mine = |peer: &&Peer| {
            peer.suspicion.as_ref().is_some_and(|suspicion| suspicion.accusers.contains(&self.me.id))
        };
        self.peers
            .values()
            .filter(is_mine)
            .take(GOSSIP_RUMOURS_MAX)
            .map(|peer| peer.member.id.clone())
            .collect()
    }

    pub(super) fn expire_suspicions(&mut self, now: Now, out: &mut Outbox) {
        let is_due = |peer: &Peer| peer.suspicion.as_ref().is_some_and(|it| it.down_at <= now.mono);
        let due: Vec<NodeId> =
            self.peers.iter().filter(|(_, peer)| is_due(peer)).map(|(id, _)| id.clone()).collect();
        for id in due {
            let (patience, is_reached) = (
                self.timing.suspect_timeout,
                self.host_reaches(&id) == Some(true) || self.hosted.is_none() && out.links.reaches(&id),
            );
            let peer = self.peers.get_mut(&id).expect("just listed");
            if is_reached || peer.heard.max(peer.traffic).is_some_and(|at| now.mono.since(at) < patience) {
                // The member sends messages, so it is alive. Its refutation will follow.
                peer.suspicion.as_mut().expect("just looked").down_at = now.mono + patience;
                continue;
            }
            let record = Member { state: MemberState::Down, ..peer.member.clone() };
            self.merge(now, record, out);
        }
    }

    /// Pings all suspects, and confirms the suspicion of those that stay silent.
    pub(super) fn ping_suspects(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        if self.next_suspect_ping.is_none_or(|at| at > now.mono) {
            return;
        }
        let suspects = self.in_states(&[MemberState::Suspect]);
        self.next_suspect_ping = (!suspects.is_empty()).then(|| now.mono + self.timing.probe_interval / 2);
        for id in &suspects {
            let peer = &self.peers[id];
            let Some(suspicion) = &peer.suspicion else { continue };
            let is_silent = peer.heard.is_none_or(|heard| heard < suspicion.since)
                && now.mono.since(suspicion.since) >= self.probing.extended(self.timing.probe_interval);
            if is_silent && !suspicion.accusers.contains(&self.me.id) {
                self.confirm(id, self.me.id.clone());
                let repeats = gossip::repeats(self.peers.len());
                self.peers.get_mut(id).expect("a suspect is a peer").repeats = repeats;
                self.gossip.record_changed(now);
            }
        }
        for id in some_of(suspects, SUSPECTS_PINGED_MAX, rng) {
            if self.takes_ping(now, &id, out) {
                self.ping(&id, rng.next_u64(), own_seen, out);
            }
        }
    }
}
