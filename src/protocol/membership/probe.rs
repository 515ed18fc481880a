//! Failure detector (SWIM, Das et al., 2002; Lifeguard, Dadgar et al., 2018).
//!
//! A node probes all members in random order, including those that are down. Every second probe goes to its
//! successor on a ring of hashed node ids. Each member is the successor of some live node, so a failure is
//! noticed within two intervals.
//!
//! A probe lasts two intervals and consists of four pings. From the second ping on, a few other members are
//! asked to ping the target as well. Any message from the target ends the probe. If the helpers stay silent
//! too, the fault may be local, and the node extends its own timeouts.

use super::*;
use crate::protocol::wire::message::{Ping, ProbeReport, ProbeRequest};

/// Number of pings before a member becomes suspect.
pub const PROBE_STEPS: u32 = 4;
/// Number of members that are asked to ping the target, with each ping from the second one on.
pub const RELAYS: usize = 3;
/// Maximum number of probes at a time.
pub const PROBES_MAX: usize = 8;
/// Maximum number of pings on behalf of other nodes at a time.
pub const RELAYED_MAX: usize = 64;
/// Maximum health penalty. Timeouts are multiplied by one plus the penalty.
pub const HEALTH_MAX: u32 = 3;

#[derive(Debug)]
pub(super) struct Probing {
    /// The members still to be probed in this round, in reverse order.
    round: Vec<NodeId>,
    /// Whether the next probe goes to the successor on the ring.
    is_successor_next: bool,
    probes: Vec<Probe>,
    pub(super) next_probe: Instant,
    relayed: Vec<Relayed>,
    /// The node's health penalty, up to [`HEALTH_MAX`]. Lifeguard calls it the local health multiplier.
    penalty: u32,
}

/// A probe that waits for a reply.
#[derive(Debug)]
struct Probe {
    target: NodeId,
    nonce: u64,
    step: u32,
    next_step: Instant,
    /// Time between two pings.
    pause: Duration,
    asked: BTreeSet<NodeId>,
    /// Whether a helper replied at all.
    has_helper_reply: bool,
}

/// A ping on behalf of another node.
#[derive(Debug)]
struct Relayed {
    asker: NodeId,
    nonce: u64,
    target: NodeId,
    until: Instant,
}

impl Probing {
    pub(super) fn new(next_probe: Instant) -> Probing {
        Probing {
            round: Vec::new(),
            is_successor_next: false,
            probes: Vec::new(),
            next_probe,
            relayed: Vec::new(),
            penalty: 0,
        }
    }

    pub(super) fn next_wakeup(&self, is_resting: bool) -> Option<Instant> {
        let steps = self.probes.iter().map(|probe| probe.next_step);
        let relayed = self.relayed.iter().map(|relayed| relayed.until);
        steps.chain(relayed).chain((!is_resting).then_some(self.next_probe)).min()
    }

    /// Extends a timeout by the health penalty.
    pub(super) fn extended(&self, time: Duration) -> Duration {
        time * (1 + self.penalty)
    }

    pub(super) fn add_penalty(&mut self) {
        self.penalty = (self.penalty + 1).min(HEALTH_MAX);
    }

    /// Drops all probes after a stall, because replies cannot have been read.
    pub(super) fn drop_probes(&mut self) {
        self.probes.clear();
        self.relayed.clear();
        self.add_penalty();
    }
}

impl Membership {
    pub(super) fn run_probes(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        self.report_silent_targets(now, out);
        self.step_probes(now, own_seen, rng, out);
        if self.probing.next_probe <= now.mono && !self.is_resting() {
            self.adopt_down(now, out);
            self.probing.next_probe = now.mono + self.probing.extended(self.timing.probe_interval);
            self.follow_links(now, own_seen, rng, out);
            self.start_probe(now, own_seen, rng, out);
            if self.hosted.is_none() {
                self.ping_lost_seeds(own_seen, out);
            }
        }
    }

    fn start_probe(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        let Some(target) = self.next_target(rng) else { return };
        let state = self.peers[&target].member.state;
        let is_asked = self.probing.probes.iter().any(|probe| probe.target == target);
        if is_asked || state == MemberState::Suspect {
            // Another probe is running. Suspects are pinged separately.
            return;
        }
        if !self.takes_ping(now, &target, out) {
            return;
        }
        let nonce = rng.next_u64();
        self.ping(&target, nonce, own_seen, out);
        if state == MemberState::Down
            || self.host_reaches(&target).is_some()
            || self.probing.probes.len() >= PROBES_MAX
        {
            // One ping is enough for a member that is already down or that the node watches, because a missing reply changes nothing.
            return;
        }
        let pause = self.probing.extended(self.timing.probe_interval) / 2 + out.links.patience(&target);
        let next_step = now.mono + pause;
        let asked = BTreeSet::new();
        self.probing.probes.push(Probe {
            target,
            nonce,
            step: 1,
            next_step,
            pause,
            asked,
            has_helper_reply: false,
        });
    }

    fn step_probes(&mut self, now: Now, own_seen: u64, rng: &mut impl Rng, out: &mut Outbox) {
        let (due, waiting): (Vec<Probe>, Vec<Probe>) =
            self.probing.probes.drain(..).partition(|probe| probe.next_step <= now.mono);
        self.probing.probes = waiting;
        for mut probe in due {
            if self.peers.get(&probe.target).is_none_or(|peer| peer.member.state != MemberState::Alive) {
                continue;
            }
            if probe.step >= PROBE_STEPS {
                if !probe.asked.is_empty() && !probe.has_helper_reply {
                    self.probing.add_penalty();
                }
                self.accuse(now, &probe.target, out);
                continue;
            }
            probe.step += 1;
            probe.next_step = now.mono + probe.pause;
            self.ping(&probe.target, probe.nonce, own_seen, out);
            self.ask_relays(&mut probe, rng, out);
            self.probing.probes.push(probe);
        }
    }

    fn ask_relays(&self, probe: &mut Probe, rng: &mut impl Rng, out: &mut Outbox) {
        let mut helpers = self.in_states(&[MemberState::Alive]);
        helpers.retain(|id| *id != probe.target && !out.links.is_far(id));
        let fresh: Vec<NodeId> = helpers.iter().filter(|id| !probe.asked.contains(id)).cloned().collect();
        // In a small cluster, too few members have not been asked yet, so some are asked again.
        let from = if fresh.len() >= RELAYS { fresh } else { helpers };
        for helper in some_of(from, RELAYS, rng) {
            out.send(
                &helper,
                Message::ProbeRequest(ProbeRequest { nonce: probe.nonce, target: probe.target.clone() }),
            );
            probe.asked.insert(helper);
        }
    }

    pub(crate) fn ping(&mut self, target: &NodeId, nonce: u64, own_seen: u64, out: &mut Outbox) {
        let rumours = self.rumours_for(target, RUMOURS_MAX);
        out.send(target, Message::Ping(Ping { nonce, seen: own_seen, table: self.digest(), rumours }));
    }

    /// Pings a member on behalf of another node.
    pub fn on_probe_request(
        &mut self,
        now: Now,
        from: &NodeId,
        ProbeRequest { nonce, target }: ProbeRequest,
        own_seen: u64,
        out: &mut Outbox,
    ) {
        self.on_heard(now, from, out);
        let is_known = self.peers.get(&target).is_some_and(|peer| peer.member.state <= MemberState::Down);
        if !is_known || target == *from || self.probing.relayed.len() >= RELAYED_MAX {
            out.send(from, Message::ProbeReport(ProbeReport { nonce, target, answered: false }));
            return;
        }
        self.ping(&target, nonce, own_seen, out);
        let until = now.mono + self.timing.probe_interval / 2;
        self.probing.relayed.push(Relayed { asker: from.clone(), nonce, target, until });
    }

    /// Handles the result of a ping that another node sent for this one.
    pub fn on_probe_report(&mut self, now: Now, from: &NodeId, report: &ProbeReport, out: &mut Outbox) {
        self.on_heard(now, from, out);
        let is_it = |probe: &Probe| probe.nonce == report.nonce && probe.target == report.target;
        if report.answered {
            self.probing.probes.retain(|probe| !is_it(probe));
        } else if let Some(probe) = self.probing.probes.iter_mut().find(|probe| is_it(probe)) {
            probe.has_helper_reply = true;
        }
    }

    /// Ends the probes of a member that sent a message, and reports its reply to the nodes that asked for a ping.
    pub(super) fn answered(&mut self, from: &NodeId, out: &mut Outbox) {
        let before = self.probing.probes.len();
        self.probing.probes.retain(|probe| probe.target != *from);
        if self.probing.probes.len() < before {
            self.probing.penalty = self.probing.penalty.saturating_sub(1);
        }
        let (answered, waiting): (Vec<Relayed>, Vec<Relayed>) =
            self.probing.relayed.drain(..).partition(|relayed| relayed.target == *from);
        self.probing.relayed = waiting;
        for Relayed { asker, nonce, target, .. } in answered {
            out.send(&asker, Message::ProbeReport(ProbeReport { nonce, target, answered: true }));
        }
        let is_down = self.peers.get(from).is_some_and(|peer| peer.member.state == MemberState::Down);
        if is_down {
            // The member does not know that it counts as down. The next probe tells it.
            self.probing.round.retain(|id| id != from);
            self.probing.round.push(from.clone());
        }
    }

    fn report_silent_targets(&mut self, now: Now, out: &mut Outbox) {
        let (over, waiting): (Vec<Relayed>, Vec<Relayed>) =
            self.probing.relayed.drain(..).partition(|relayed| relayed.until <= now.mono);
        self.probing.relayed = waiting;
        for Relayed { asker, nonce, target, .. } in over {
            out.send(&asker, Message::ProbeReport(ProbeReport { nonce, target, answered: false }));
        }
    }

    fn next_target(&mut self, rng: &mut impl Rng) -> Option<NodeId> {
        if let Some(hosted) = &mut self.hosted {
            return hosted.round.pop().filter(|id| self.peers.contains_key(id));
        }
        self.probing.is_successor_next = !self.probing.is_successor_next;
        let successor = self.probing.is_successor_next.then(|| self.successor()).flatten();
        successor.or_else(|| self.next_in_round(rng))
    }

    /// The next live member on the ring of hashed ids.
    fn successor(&self) -> Option<NodeId> {
        let place = |id: &NodeId| xxhash_rust::xxh3::xxh3_64(id.as_str().as_bytes());
        let me = place(&self.me.id);
        let alive = self.peers.values().filter(|peer| peer.member.state == MemberState::Alive);
        let next = alive.min_by_key(|peer| (place(&peer.member.id).wrapping_sub(me), &peer.member.id));
        next.map(|peer| peer.member.id.clone())
    }

    /// Selects the next member of the round. Each round has a new random order, so a member waits for two
    /// rounds at most.
    fn next_in_round(&mut self, rng: &mut impl Rng) -> Option<NodeId> {
        loop {
            if let Some(id) = self.probing.round.pop() {
                if self.is_probed(&id) {
                    return Some(id);
                }
                continue;
            }
            self.probing.round =
                self.in_states(&[MemberState::Alive, MemberState::Suspect, MemberState::Down]);
            if self.probing.round.is_empty() {
                return None;
            }
            self.probing.round.shuffle(rng);
        }
    }

    fn is_probed(&self, id: &NodeId) -> bool {
        self.peers.get(id).is_some_and(|peer| peer.member.state <= MemberState::Down)
    }
}
