//! Checkups: two members read each other's wall clocks, and tell the damage of their rows, their repairs and their `majority_prefixes`.
//!
//! From these readings, each node [decides its time](time_vote). It asks a peer only for one of these reasons:
//! - They have just met, and one of them is a server.
//! - The peer's time is ahead. Of two times that differ, the earlier one always notices this.
//! - Its own clock has made a step, its time has moved, or its damage has changed. The peer then asks back.
//! - Some time differs, and the peer's is needed to tell which one is wrong.
//! - The last answer is old. This finds clocks that drift apart slowly.
//!
//! There is no timer, because probes wake a node often enough.

mod clocks;
mod one_time;
mod own_time;
mod reasons;
mod time_vote;

use std::collections::BTreeMap;
use std::time::Duration;

use self::clocks::{ClockLead, wrong_clocks};
use self::own_time::OwnTime;
use self::reasons::{CheckupFacts, is_to_be_asked};
use crate::model::time_base::TIME_SLACK_MILLIS;
use crate::model::{
    ClusterLevel, Instant, Member, MemberState, NodeId, Now, ProtocolRange, RowDamage, Stamp, Trouble,
    TroubleKind,
};
use crate::protocol::context::Context;
use crate::protocol::questions::Asking;
use crate::protocol::wire::message::{CheckupNote, CheckupQuestion, ClockFacts, MemberFacts, Message};

/// Clocks agree if they differ by at most `max_clock_drift`, or by this time.
const TOLERANCE_MIN: Duration = Duration::from_secs(15);
/// A smaller lead in a handshake is no reason for a checkup, and a smaller correction is no trouble.
const CLOCK_NOISE: Duration = Duration::from_secs(5);
/// Minimum time between two looks for due questions.
const LOOK_INTERVAL: Duration = Duration::from_secs(1);
/// Time after which an open question is repeated.
const REPEAT_PAUSE: Duration = Duration::from_secs(3);
/// Time after which a member with a finding is asked again. A clock may be corrected without a step.
const FINDING_AGE_MAX: Duration = Duration::from_secs(60);
/// A far member with a finding is asked again after this many pings.
const FAR_PINGS: u32 = 8;
/// Time after which all neighbours are asked again.
const ROUND_INTERVAL: Duration = Duration::from_secs(3600);
/// Time for which a member that was refused for its level counts as running.
const REFUSAL_AGE_MAX: Duration = Duration::from_secs(600);

/// The checkups of one node with all members.
#[derive(Debug)]
pub(crate) struct Checkups {
    /// Names this process, as in its handshakes.
    run: u64,
    /// The number of changes of `damage` and `repairs`, and of steps of the clock.
    edition: u64,
    damage: RowDamage,
    /// See [`MemberFacts::repairs`].
    repairs: u8,
    /// The digest of `majority_prefixes`.
    prefixes: u64,
    /// The machine's clocks at their last step.
    steady: Now,
    time: OwnTime,
    /// Whether all members keep one time.
    keeps_time: bool,
    /// The turn in which the time was last moved far, until the node has reacted.
    moved_at: Option<Instant>,
    peers: BTreeMap<NodeId, PeerCheckup>,
    /// The members whose last member table named no common level, with its time.
    other_levels: BTreeMap<NodeId, (ProtocolRange, Instant)>,
    next_look: Instant,
    next_round: Instant,
}

#[derive(Debug, Default)]
struct PeerCheckup {
    /// The process of the peer. The other fields are about this one.
    run: Option<u64>,
    edition: u64,
    damage: RowDamage,
    /// The lead of its wall clock over that of this node.
    lead: Option<ClockLead>,
    facts: Option<ClockFacts>,
    prefixes: Option<u64>,
    repairs: u8,
    answered: Instant,
    /// The open question. Only an answer to a message from this time on closes it.
    open: Option<(Instant, Asking)>,
}

impl PeerCheckup {
    /// Asks for an answer that is not older than `now`.
    fn ask_anew(&mut self, now: Instant) {
        self.open = Some((now, Asking::default()));
    }

    fn ask(&mut self, now: Instant) {
        self.open.get_or_insert((now, Asking::default()));
    }

    /// The lead of its time over that of a node with this correction.
    fn time_lead(&self, own_correction: i64) -> Option<ClockLead> {
        Some(self.lead?.plus(self.facts.map_or(0, |it| it.correction)).plus(-own_correction))
    }

    /// A peer that does not know yet that all members keep one time answers without facts. It gets a moment to learn that.
    fn lacks_facts(&self, now: Instant) -> bool {
        self.lead.is_none() || self.facts.is_none() && now.since(self.answered) >= LOOK_INTERVAL
    }

    /// Forgets the answers of another process. The message that names `run` may be late, so this asks again.
    fn follow_run(&mut self, run: u64, now: Instant) {
        if self.run.replace(run).is_some_and(|known| known != run) {
            *self = PeerCheckup { run: Some(run), ..PeerCheckup::default() };
            self.ask_anew(now);
        }
    }
}

impl Checkups {
    pub fn new(run: u64, prefixes: u64, now: Now) -> Checkups {
        Checkups {
            run,
            edition: 0,
            damage: RowDamage::default(),
            repairs: 0,
            prefixes,
            steady: now,
            time: OwnTime::default(),
            keeps_time: false,
            moved_at: None,
            peers: BTreeMap::new(),
            other_levels: BTreeMap::new(),
            next_look: now.mono,
            next_round: now.mono + ROUND_INTERVAL,
        }
    }

    /// A handshake has arrived from the process `run` of a member.
    pub fn on_handshake<S>(&mut self, cx: &Context<S>, from: &NodeId, run: u64, clock: Stamp) {
        self.repeat_first_question(cx.now.mono, from);
        let is_ahead = clock.millis > cx.now.wall.after(CLOCK_NOISE).0;
        let is_damaged = self.damage.is_any() || self.repairs > 0;
        if !is_ahead && !is_damaged && !self.peers.contains_key(from) {
            return;
        }
        let peer = self.peers.entry(from.clone()).or_default();
        peer.follow_run(run, cx.now.mono);
        let is_unmeasured = is_ahead && peer.lead.is_none();
        // The peer may have forgotten this node, and its damage.
        if is_unmeasured || is_damaged {
            peer.ask(cx.now.mono);
        }
    }

    /// A member has sent its own record. The member table refuses one without a common level, so it is noted here.
    pub fn on_own_record<S>(&mut self, cx: &Context<S>, record: &Member) {
        if record.protocol.meets(cx.membership.me().protocol) {
            self.other_levels.remove(&record.id);
        } else if cx.membership.takes_data_from(&record.id) {
            self.other_levels.insert(record.id.clone(), (record.protocol, cx.now.mono));
        }
    }

    /// Keeps the news in a note, and answers its question.
    pub fn on_note<S>(
        &mut self,
        cx: &mut Context<S>,
        from: &NodeId,
        note: &CheckupNote,
        facts: Option<(ClockFacts, MemberFacts)>,
    ) {
        let (facts, member) = facts.unzip();
        if !is_member(cx, from) {
            return;
        }
        self.follow_own_clock(cx);
        let (now, tolerance) = (self.clock(cx), tolerance(cx));
        let own_correction = self.time.correction();
        let peer = self.peers.entry(from.clone()).or_default();
        let awaited = peer.open.map(|(since, _)| since);
        peer.follow_run(note.run, now.mono);
        if note.edition > peer.edition {
            // The clock of the peer may have made a step.
            peer.ask_anew(now.mono);
        }
        let is_latest = note.edition >= peer.edition;
        if is_latest {
            (peer.edition, peer.damage, peer.facts) = (note.edition, note.damage, facts);
            peer.prefixes = member.map(|it| it.prefixes);
            peer.repairs = member.map_or(0, |it| it.repairs);
        }
        let least = ClockLead::measured(note.wall, now.wall, Duration::ZERO).least;
        if facts.is_some()
            && peer.lead.is_some_and(|lead| least > lead.most + TIME_SLACK_MILLIS.cast_signed())
        {
            // This machine was suspended, which stops both of its clocks.
            peer.ask(now.mono);
        }
        let asked = note.answers.filter(|it| it.run == self.run).map(|it| Instant(it.asked));
        let is_awaited = |asked: &Instant| awaited.is_some_and(|since| (since..=now.mono).contains(asked));
        if let Some(asked) = asked.filter(is_awaited).filter(|_| is_latest) {
            let lead = ClockLead::measured(note.wall, now.wall, now.mono.since(asked));
            let of_time = lead.plus(facts.map_or(0, |it| it.correction)).plus(-own_correction);
            peer.lead = (!of_time.is_vague(tolerance)).then_some(lead);
            peer.answered = now.mono;
            peer.open = peer.lead.is_none().then(|| (now.mono, Asking::sent(now.mono, REPEAT_PAUSE)));
        }
        if note.asks.is_some() && peer.lead.is_none() {
            peer.ask(now.mono);
        }
        self.decide_time(cx);
        if note.asks.is_some() {
            let open = self.peers.get_mut(from).and_then(|peer| peer.open.as_mut());
            let asks = open.is_some_and(|(_, it)| is_attempt_due(it, cx, from));
            self.send(cx, from, asks, note.asks);
        }
    }

    /// Tells all members if the number of repairs of this node has changed.
    pub fn set_repairs<S>(&mut self, cx: &Context<S>, count: u8) {
        if self.repairs != count {
            self.repairs = count;
            self.announce(cx);
        }
    }

    /// Whether [`Checkups::look`] is due.
    pub fn is_due(&self, now: Instant) -> bool {
        self.next_look <= now
    }

    /// Sends the questions that are due. `damage` is that of all replicas of this node.
    pub fn look<S>(&mut self, cx: &mut Context<S>, damage: RowDamage) {
        self.next_look = cx.now.mono + LOOK_INTERVAL;
        self.peers.retain(|id, _| is_member(cx, id));
        self.other_levels.retain(|_, (_, at)| cx.now.mono.since(*at) < REFUSAL_AGE_MAX);
        self.follow_own_clock(cx);
        if std::mem::replace(&mut self.damage, damage) != damage {
            self.announce(cx);
        }
        let is_round = self.next_round <= cx.now.mono;
        let has_others = || cx.membership.others().any(|it| it.policies != cx.membership.me().policies);
        let may_ask_anyone = || is_round || self.keeps_time || !self.peers.is_empty() || has_others();
        if !may_ask_anyone() {
            return;
        }
        if is_round {
            self.next_round = cx.now.mono + ROUND_INTERVAL;
        }
        let (now, tolerance) = (cx.now.mono, tolerance(cx));
        self.decide_time(cx);
        let correction = self.time.correction();
        let differs =
            |peer: &PeerCheckup| peer.time_lead(correction).is_some_and(|lead| lead.is_beyond(tolerance));
        let alive = cx.membership.healthy();
        let leads = Vec::from_iter(
            alive.iter().filter_map(|id| Some((id, self.peers.get(id)?.time_lead(correction)?))),
        );
        let needs_witnesses = !wrong_clocks(&cx.membership.me().id, &leads, tolerance).is_empty();
        for id in &alive {
            let known = self.peers.get(id);
            let age_max = cx.out.links.ping_interval(id).map_or(FINDING_AGE_MAX, |it| it * FAR_PINGS);
            let facts = CheckupFacts {
                is_round,
                is_neighbour: cx.out.links.via(id).is_none(),
                has_other_policies: !cx.membership.takes_data_from(id),
                is_known: known.is_some(),
                has_finding: known
                    .is_some_and(|peer| differs(peer) || peer.damage.is_any() || peer.repairs > 0),
                is_answer_old: known.is_some_and(|peer| now.since(peer.answered) >= age_max),
                needs_witnesses,
                is_vote_missing: self.reads_for_time(cx, id)
                    && known.is_none_or(|peer| peer.lacks_facts(now)),
                is_clock_known: known.is_some_and(|peer| peer.lead.is_some()),
            };
            if is_to_be_asked(facts) {
                self.peers.entry(id.clone()).or_default().ask(now);
            }
            let Some(peer) = self.peers.get_mut(id) else { continue };
            // A new node of the last release begins at level 1, and follows once it has met this one.
            let knows_checkups =
                cx.membership.member(id).is_some_and(|it| it.protocol.min >= ClusterLevel::OLDEST.number());
            if knows_checkups && peer.open.as_mut().is_some_and(|(_, it)| is_attempt_due(it, cx, id)) {
                self.send(cx, id, true, None);
            }
        }
    }

    /// The findings about the other members, and about the clock and the disk of this node.
    pub fn troubles<S>(&self, cx: &Context<S>) -> Vec<Trouble> {
        let me = cx.membership.me();
        let (mut troubles, mut leads) = (Vec::new(), Vec::new());
        for member in cx.membership.others().filter(|member| member.state <= MemberState::Down) {
            let mut name = |kind| troubles.push(Trouble { member: member.id.clone(), kind });
            if member.state != MemberState::Alive {
                if let Some((levels, _)) = self.other_levels.get(&member.id) {
                    name(TroubleKind::OtherLevel(*levels));
                }
                continue;
            }
            let is_ahead =
                member.protocol.min > me.protocol.min && !cx.membership.may_follow_to(member.protocol.min);
            if is_ahead || !member.protocol.meets(me.protocol) {
                name(TroubleKind::OtherLevel(member.protocol));
            } else if member.policies != me.policies {
                name(TroubleKind::OtherSettings);
            }
            if let Some(peer) = self.peers.get(&member.id) {
                if peer.prefixes.is_some_and(|theirs| theirs != self.prefixes) {
                    name(TroubleKind::OtherMajorityPrefixes);
                }
                troubles.extend(peer.damage.troubles(&member.id));
                troubles.extend(repaired_disk(&member.id, peer.repairs));
                leads.extend(peer.time_lead(self.time.correction()).map(|lead| (&member.id, lead)));
                troubles.extend(peer.facts.and_then(|facts| corrected_clock(&member.id, facts.correction)));
            }
        }
        troubles.extend(repaired_disk(&me.id, self.repairs));
        troubles.extend(corrected_clock(&me.id, self.time.correction()));
        if !self.has_stepped(self.clock(cx)) {
            troubles.extend(wrong_clocks(&me.id, &leads, tolerance(cx)));
        }
        troubles
    }

    /// The machine's clocks in this turn.
    fn clock<S>(&self, cx: &Context<S>) -> Now {
        self.time.clock.unwrap_or(cx.now)
    }

    fn has_stepped(&self, now: Now) -> bool {
        let expected = self.steady.wall.after(now.mono.since(self.steady.mono));
        now.wall.0.abs_diff(expected.0) > TIME_SLACK_MILLIS
    }

    /// Drops all readings after a step. They cannot be adjusted, because a machine that has slept sees a step, too.
    fn follow_own_clock<S>(&mut self, cx: &Context<S>) {
        if self.has_stepped(self.clock(cx)) {
            self.steady = self.clock(cx);
            self.time.on_step(cx.now.mono);
            self.peers.values_mut().for_each(|peer| peer.lead = None);
            self.announce(cx);
        }
    }

    /// Asks all members. Their answers confirm that they have the news.
    fn announce<S>(&mut self, cx: &Context<S>) {
        self.edition += 1;
        for id in cx.membership.counted() {
            self.peers.entry(id).or_default().ask_anew(cx.now.mono);
        }
    }

    fn send<S>(&self, cx: &mut Context<S>, to: &NodeId, asks: bool, answers: Option<CheckupQuestion>) {
        let note = CheckupNote {
            run: self.run,
            edition: self.edition,
            wall: self.clock(cx).wall,
            damage: self.damage,
            asks: asks.then_some(CheckupQuestion { run: self.run, asked: cx.now.mono.0 }),
            answers,
        };
        let member = MemberFacts { prefixes: self.prefixes, repairs: self.repairs };
        let message = match self.keeps_time {
            true => Message::TimedCheckup(Box::new(note), self.own_facts(cx), member),
            false => Message::Checkup(Box::new(note)),
        };
        cx.out.send(to, message);
    }
}

/// A member with other policies exchanges no data, but its damage and its clock still need attention.
fn is_member<S>(cx: &Context<S>, id: &NodeId) -> bool {
    cx.membership.member(id).is_some_and(|member| member.state != MemberState::Forgotten)
}

fn repaired_disk(member: &NodeId, repairs: u8) -> Option<Trouble> {
    (repairs > 0).then(|| Trouble { member: member.clone(), kind: TroubleKind::RepairedDisk(repairs) })
}

fn corrected_clock(member: &NodeId, correction: i64) -> Option<Trouble> {
    let kind = TroubleKind::CorrectedClock(correction.saturating_neg());
    (Duration::from_millis(correction.unsigned_abs()) > CLOCK_NOISE)
        .then(|| Trouble { member: member.clone(), kind })
}

fn tolerance<S>(cx: &Context<S>) -> Duration {
    cx.replica.clock().drift_max().max(TOLERANCE_MIN)
}

fn is_attempt_due<S>(asking: &mut Asking, cx: &Context<S>, peer: &NodeId) -> bool {
    asking.attempt(cx.now.mono, &cx.out.links, peer, REPEAT_PAUSE + cx.out.links.patience(peer))
}
