//! The world's reports: everything that nodes do and everything that happens to them.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{Address, DotSet, Instant, Key, PartitionId, key};
use reknit::internals::node::{Event, Output};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::codec::{self, WireError};
use reknit::internals::protocol::wire::message::{Data, Handshake};

use super::nodes::{NodePower, NodeStart, SimNode};
use super::{Harness, NewCollection, Transmission, partitions};
use crate::aged_disks;
use crate::check::dump::AccountedFor;
use crate::check::promises::{CRASH, MEM_ACC, NOINV, WIRE};
use crate::check::{Dump, Finding, Site, bounded, membership, wire};
use crate::links::FrameCopy;
use crate::oracle::groups::CollectedDots;
use crate::random::{self, nanos};
use crate::scenario::Boundary;
use crate::trace::{TraceEvent, level_word};
use crate::world::order::Order;

/// The check WIRE encodes and decodes one in this many messages.
const WIRE_CHECK_EVERY: u64 = 32;
/// Requests for pull streams are expected for this many probe intervals after a handshake.
const HANDSHAKE_PROBES: u32 = 5;

impl Harness {
    /// A node starts. Returns everything that it needs to start. Its monotonic clock is zero at `at`.
    pub fn node_started(&mut self, at: Duration, node: usize) -> NodeStart {
        self.close_connections(node);
        self.set_time_base(at, node, reknit::internals::model::TimeBase::default());
        self.note_start_of_process(at, node);
        self.follow_release(node);
        self.note_start_for_calls(node);
        let past_starts = self.scenario.disks.past_starts;
        let has_past = self.nodes[node].starts == 0 && past_starts > 0 && node < self.scenario.nodes.len();
        self.follow_placement(node, has_past);
        if has_past {
            self.oracle.collected_before_run(aged_disks::COLLECTED_UNTIL);
        }
        let sim_node = &mut self.nodes[node];
        sim_node.read_config();
        sim_node.starts += 1;
        sim_node.started_at = at;
        sim_node.wall_at_start = sim_node.clock.now(at, at).wall;
        sim_node.power = NodePower::On;
        (sim_node.is_paused, sim_node.is_crash_armed) = (false, false);
        // The checks of the cluster do not concern the nodes of a copy.
        sim_node.is_removed = sim_node.copy.is_some();
        let restored = sim_node.copy.as_mut().and_then(|copy| copy.rows.take());
        self.nodes[node].is_new |= self.witness.has_empty_disk(node);
        self.witness_start(at, node);
        self.identities.start(self.seed, node, &self.nodes[node]);
        let SimNode { starts: start, name, settings, .. } = &self.nodes[node];
        let start = *start;
        if start > 1 {
            self.oracle.restarted(name);
            self.membership.claims.restarted(node, name);
        }
        self.membership.calm_since = self.membership.calm_since.map(|_| at);
        self.membership.views.reset();
        self.trace.record(at, Some(node), &TraceEvent::Start { start });
        let rng = random::bytes(self.seed, &format!("node/{name}/start/{start}"));
        let mut settings = settings.clone();
        if self.is_last_and_knows_nobody(node) {
            // It would wait for a seed node for good, so the operator takes these out of its file.
            settings.seeds.clear();
        } else if self.awaits_departed_seed(node) {
            settings.seeds.retain(|seed| !self.node_at(seed).is_some_and(|seed| self.has_departed(seed)));
        }
        settings.compares_clocks = self.scenario.clocks.are_compared;
        // Buggify injects faults, so it ends with the other faults.
        settings.buggify.until = Instant(self.scenario.end().saturating_sub(at));
        let past = has_past.then(|| aged_disks::rows(self.seed, past_starts, &self.nodes[node].name, node));
        NodeStart { settings, rng, past: past.or(restored), disk_size: self.disk_size(node) }
    }

    /// Whether all other nodes have left, the disk of this one does not tell so, and it or its partitions would wait for them.
    fn is_last_and_knows_nobody(&self, node: usize) -> bool {
        let mut others = (0..self.nodes.len()).filter(|other| *other != node);
        self.needs_its_seeds(node) && others.all(|other| self.is_lost_to(node, other))
    }

    /// Whether a seed node has left before it has met this node, and only new nodes remain.
    fn awaits_departed_seed(&self, node: usize) -> bool {
        let is_unfounded = |other: usize| {
            self.has_departed(other)
                || self.nodes[other].is_new
                || self.nodes[other].power == NodePower::NeverStarted
        };
        let mut seeds = self.nodes[node].settings.seeds.iter().filter_map(|seed| self.node_at(seed));
        self.needs_its_seeds(node)
            && (0..self.nodes.len()).all(is_unfounded)
            && seeds.any(|seed| seed != node && self.is_lost_to(node, seed))
    }

    fn needs_its_seeds(&self, node: usize) -> bool {
        let settings = &self.nodes[node].settings;
        self.oracle.has_rules() || !settings.seeds.contains(&settings.address)
    }

    fn is_lost_to(&self, node: usize, other: usize) -> bool {
        self.has_departed(other) && !self.levels.known.contains(&(node, other))
    }

    fn has_departed(&self, node: usize) -> bool {
        self.nodes[node].power == NodePower::Left || self.nodes[node].leaves_at_once
    }

    /// Duration of the turn of a node that begins now.
    pub fn turn_duration(&self, node: usize, at: Duration, writes: bool) -> Duration {
        self.nodes[node].disk.turn_duration(at, writes)
    }

    /// A turn of a node has begun and ends at `until`. The faults of the run are not over before this turn ends,
    /// because one of them may slow it down.
    pub fn turn_lasts(&mut self, node: usize, until: Duration) {
        self.nodes[node].busy_until = until;
    }

    /// A node sends a frame. Returns the frame's receiver and arrival times, or `None` if no node has the address.
    pub fn send_frame(
        &mut self,
        at: Duration,
        from: usize,
        to: &Address,
        frame: Bytes,
    ) -> Option<Transmission> {
        let to = self.node_at(to)?;
        self.traffic.frame_bytes += frame.len() as u64;
        self.traffic.frames += 1;
        self.traffic.data_frames += u64::from(codec::is_data(&frame));
        let (bytes, kind, sum) = (frame.len(), message_kind(&frame), frame_checksum(&frame));
        let sent = self.details.as_ref().map(|_| frame.clone());
        let mut arrivals = match self.scenario.sites.are_used() {
            true => [self.carry(at, from, to, frame), None],
            false => self.links.transmit_kind(at, from, to, kind, frame),
        };
        if let ([Some(first), Some(second)], "forwarded-request") = (&mut arrivals, kind) {
            // A connection ends with its process, so both copies reach the same one.
            second.at = first.at;
        }
        let when = |arrival: &Option<FrameCopy>| arrival.as_ref().map(|arrival| nanos(arrival.at));
        let arrives = (when(&arrivals[0]), when(&arrivals[1]));
        self.trace.record(at, Some(from), &TraceEvent::Send { to, kind, bytes, sum, arrives });
        let transmission = Transmission { to, arrivals };
        if let Some(sent) = sent {
            self.show_frame(at, from, sent, &transmission);
        }
        Some(transmission)
    }

    /// A node rejected a frame because it cannot be decoded.
    pub fn frame_rejected(&mut self, at: Duration, from: usize, to: usize) {
        self.trace.record(at, Some(to), &TraceEvent::Reject { from });
    }

    /// A node accepted a frame although it was damaged on its way.
    pub fn damaged_frame_accepted(&mut self, at: Duration, from: usize, to: usize) {
        let text = format!("accepted a damaged frame of {}", self.nodes[from].name);
        self.report(at, Site::Message, Some(to), Finding::new(WIRE, text));
    }

    /// A node built a message that the codec refuses. Retries cannot help: the message can never be sent.
    pub fn message_refused(&mut self, at: Duration, node: usize, error: &WireError) {
        let text = format!("built a message that the codec refuses: {error}");
        self.report(at, Site::Message, Some(node), Finding::new(WIRE, text));
    }

    /// A node emits an output. Replies are reported to [`Harness::answered`] as well.
    pub fn output_emitted(&mut self, at: Duration, node: usize, output: &Output) {
        if self.nodes[node].isolate_on.is_some_and(|point| point.is_met_by(output)) {
            let point = self.nodes[node].isolate_on.take().expect("it was just there");
            self.links.isolate(node);
            let action = format!("isolate {} on {point}", self.nodes[node].name);
            self.trace.record(at, None, &TraceEvent::Links { action: &action });
            self.show_cut_links(at);
        }
        if let Output::Send { to, .. } = output {
            self.judge_boundary(at, node, to);
        }
        match output {
            _ if self.nodes[node].copy.is_some() => {}
            Output::Send { to, message } => self.message_sent(at, node, to, message),
            Output::Event(event) => {
                self.partitions.may_have_unsent |=
                    matches!(event.name, "vote-result" | "member-left" | "member-forgotten");
                match partitions::of_replica(event) {
                    Some((partition, event)) => self.replica_logged(at, node, partition, &event),
                    None => self.event_logged(at, node, event),
                }
            }
            Output::Reply { .. } | Output::Stop => {}
        }
    }

    fn message_sent(&mut self, at: Duration, node: usize, to: &Address, message: &Message) {
        self.traffic.messages += 1;
        // Checking a sample is enough, because an error in the codec affects many messages.
        if self.traffic.messages % WIRE_CHECK_EVERY == 1
            && let Some(text) = wire::judge(message)
        {
            self.report(at, Site::Message, Some(node), Finding::new(WIRE, text));
        }
        let (replica, message) = match message {
            Message::Bundle(messages) => {
                return messages.iter().for_each(|message| self.message_sent(at, node, to, message));
            }
            Message::Partition(inner) => (inner.partition, &*inner.message),
            _ => (PartitionId::UNPLACED, message),
        };
        if let Some(finding) = bounded::judge_message(message, &self.nodes[node].settings.bounds) {
            self.report(at, Site::Message, Some(node), finding);
        }
        if let Some(peer) = self.node_at(to) {
            self.count_pull(at, node, peer, replica, message);
            self.follow_forwarding(at, node, peer, message);
        }
        if let Message::Handshake(handshake) | Message::LeveledHandshake(handshake, _) = message {
            self.traffic.note_retired(at, node, replica, handshake.collected.told().retired());
        }
        self.oracle.sent(at, &self.nodes[node].name, replica, message);
        if replica != PartitionId::UNPLACED {
            return self.replica_sent(at, node, replica, message);
        }
        if let Message::Handshake(Handshake { collected, .. })
        | Message::LeveledHandshake(Handshake { collected, .. }, _) = message
        {
            let dots = self.collections.add(collected.told());
            let collected_at = self.collections.unshown.remove(&node).unwrap_or(at);
            if !dots.is_empty() {
                self.collections.new = Some(NewCollection { node, dots });
                self.collections.new_at = collected_at;
            }
        }
        let name = &self.nodes[node].name;
        if let Some(finding) = self.membership.claims.judge(node, name, message) {
            self.report(at, Site::Message, Some(node), finding);
        }
    }

    /// Counts requests for pull streams. One right after a handshake is expected and not counted. A handshake may
    /// finish late: if its first message is lost, the sender only notices when it next has something to send.
    fn count_pull(
        &mut self,
        at: Duration,
        node: usize,
        peer: usize,
        replica: PartitionId,
        message: &Message,
    ) {
        let pair = (node.min(peer), node.max(peer), replica);
        let message = if let Message::Data(Data { data, .. }) | Message::TestifiedData(Data { data, .. }, _) =
            message
        {
            data
        } else {
            message
        };
        match message {
            Message::Handshake(_) | Message::LeveledHandshake(_, _) => {
                self.traffic.handshakes.insert(pair, at);
            }
            Message::Pull(_) | Message::KeyPull(..) => {
                self.note_pull(at, node, replica);
                let allowance = self.slowest_timing().probe_interval * HANDSHAKE_PROBES;
                let handshake = self.traffic.handshakes.get(&pair);
                let is_expected = handshake.is_some_and(|handshake| at < *handshake + allowance);
                self.traffic.pulls += u64::from(!is_expected);
            }
            _ => {}
        }
    }

    fn event_logged(&mut self, at: Duration, node: usize, event: &Event) {
        if matches!(event.name, "bootstrap-started" | "bootstrap-finished") {
            self.nodes[node].is_bootstrapping = event.name == "bootstrap-started";
        }
        let has_cluster = matches!(event.name, "bootstrap-finished" | "quorum-founded" | "quorum-joined");
        if has_cluster && std::mem::take(&mut self.nodes[node].is_new) {
            self.witness(at, node, reknit_judge::Event::HasAllData(node));
        }
        if event.name == "garbage-collected" {
            self.collections.unshown.entry(node).or_insert(at);
        }
        if event.name == "forgotten-returned"
            && let Some(member) = self.member_in(event)
        {
            self.readmit(member);
        }
        self.follow_member(at, node, event);
        self.note_outage_in(at, node, event);
        self.judge_names(at, node, event);
        self.judge_suspicion(at, node, event);
        self.follow_move(at, node, event);
        self.follow_rules(node, event);
        self.follow_level(at, node, event, self.member_in(event));
        self.record_event(at, node, PartitionId::UNPLACED, event);
        let calm_after = membership::calm_after(&self.nodes[node].settings.timing);
        if self.scenario.sites.are_used() {
            let down = self.member_in(event).filter(|_| event.name == "member-down");
            if let Some(member) = down
                .filter(|member| self.are_in_touch(at, [node, *member]) && !self.awaits_call(node, *member))
            {
                let text = format!("declared {} down, which it can reach", self.nodes[member].name);
                self.report(at, Site::Log, Some(node), Finding::new(MEM_ACC, text));
            }
        } else if self.membership.calm_since.is_some_and(|since| at >= since + calm_after) {
            self.judge_member_event(at, node, event);
        }
    }

    /// Passes the event of a replica to the trace and the oracle.
    pub(super) fn record_event(&mut self, at: Duration, node: usize, replica: PartitionId, event: &Event) {
        if ["garbage-collected", "history-truncated", "versions-joined"].contains(&event.name) {
            self.collections.last = at;
        }
        if event.name == "versions-joined" {
            let keys = event.text.split(' ').find_map(|word| word.parse().ok());
            self.await_joined_versions(at, keys.unwrap_or(1));
        }
        self.collections.has_resynced |= event.name == "resync";
        if event.name == "delete-repeated" && !self.may_repeat_delete(event) {
            let text = format!("without a corrupt record or a resync of increments, it says: {}", event.text);
            self.report(at, Site::Log, Some(node), Finding::new(NOINV, text));
        }
        self.note_for_calls(node, replica, event.name);
        self.witness_log(at, node, event);
        self.event_counts.add(event.name, node);
        self.health.note_event(at, event.name);
        self.show_event(node, event);
        let text = match replica {
            PartitionId::UNPLACED => Cow::Borrowed(&event.text),
            _ => Cow::Owned(format!("partition {replica}: {}", event.text)),
        };
        let line = TraceEvent::Log { level: level_word(event.level), name: event.name, text: &text };
        self.trace.record(at, Some(node), &line);
        self.oracle.logged(at, &self.nodes[node].name, replica, event);
    }

    /// Whether the key of the event `delete-repeated` may have outlived the collection of its delete.
    fn may_repeat_delete(&mut self, event: &Event) -> bool {
        let word = event.text.split_once("; ").and_then(|(cause, _)| cause.rsplit(' ').next());
        let key = word.and_then(|word| Key::try_from(Bytes::from(key::decode(word).ok()?)).ok());
        key.is_some_and(|key| self.oracle.may_outlive_delete(&key, self.collections.has_resynced))
    }

    /// The member that an event is about. The text of such an event begins with the member's name.
    pub(super) fn member_in(&self, event: &Event) -> Option<usize> {
        event.text.split(' ').next().and_then(|name| self.node_called(name))
    }

    /// Notes which members a node has removed from its table, and when they enter it.
    fn follow_member(&mut self, at: Duration, node: usize, event: &Event) {
        if event.name.starts_with("member-")
            && let Some(member) = self.member_in(event)
        {
            self.collections.met.entry((node, member)).or_insert(at);
        }
        let back = match event.name {
            "member-left" | "member-forgotten" => None,
            // A crash can swallow the event of a removal. The return then tells of it.
            "forgotten-returned" => {
                self.collections.gone.extend(self.member_in(event).map(|member| ((node, member), Some(at))));
                return;
            }
            // The old name of a clone's disk is back if its original runs.
            "member-joined" | "member-rejoined" | "member-back" => Some(at),
            _ => return,
        };
        let Some(member) = self.member_in(event) else { return };
        let pair = (node, member);
        if back.is_none() || self.collections.gone.get(&pair).is_none_or(Option::is_none) {
            self.collections.gone.insert(pair, back);
        }
    }

    /// Checks a membership event that a node logs while there are no faults.
    fn judge_member_event(&mut self, at: Duration, node: usize, event: &Event) {
        let member = self.member_in(event);
        if let Some(member) = member.filter(|_| event.name == "member-down") {
            let calm = self.membership.calm_since.and_then(|since| at.checked_sub(since));
            let timing = &self.nodes[node].settings.timing;
            let name = &self.nodes[member].name;
            if let Some(finding) = membership::judge_death(name, self.is_on(member), calm, timing) {
                self.report(at, Site::Log, Some(node), finding);
            }
        }
        // If one write to the disk can outlast a probe, each may lead to a true suspicion.
        let is_slow =
            |member: usize| self.nodes[member].disk.persist_max() >= self.fastest_timing().probe_interval;
        if matches!(event.name, "member-suspect" | "member-refuted") && member.is_some_and(is_slow) {
            return;
        }
        if let Some(finding) = self.membership.views.changed(node, event.name, &event.text) {
            self.report(at, Site::Log, Some(node), finding);
        }
    }

    /// Takes the last garbage collection of dots that no node had collected before. Returns `None` if it was taken
    /// already. The world then passes the state of all disks to [`Harness::judge_collection`].
    pub fn take_new_collection(&mut self) -> Option<NewCollection> {
        self.collections.new.take()
    }

    /// The part of a GC cut that all members must have seen. A node that has joined the others unknown to the collector may
    /// have brought them writes of old origins. They cannot agree about retired origins then, and resync.
    pub(super) fn judged_part(&self, collector: usize, collected_at: Duration, cut: &DotSet) -> DotSet {
        let met = &self.collections.met;
        let is_unknown = |node: usize| met.get(&(collector, node)).is_none_or(|at| *at >= collected_at);
        let is_member =
            |node: usize| !self.nodes[node].is_removed && self.nodes[node].power != NodePower::Left;
        if !met.keys().any(|&(_, node)| node != collector && is_unknown(node) && is_member(node)) {
            return cut.clone();
        }
        let mut unretired = DotSet::default();
        cut.iter().for_each(|(origin, first, last)| unretired.insert_run(origin, first, last));
        unretired
    }

    /// Judges whether all members had seen the deletes that a node has collected.
    ///
    /// `known` are the members in the collecting node's table after the turn, `seen` the dots on each disk. Members that
    /// joined later, joined or came back in the same turn, or whose disks were replaced are excluded. They may lack the
    /// deletes, and their handshakes detect that.
    pub fn judge_collection(
        &mut self,
        at: Duration,
        collection: &NewCollection,
        known: &BTreeSet<String>,
        seen: impl Iterator<Item = AccountedFor>,
    ) {
        let collector = &self.nodes[collection.node].name;
        let dots = self.judged_part(collection.node, self.collections.new_at, &collection.dots);
        let collected = CollectedDots { node: collector, replica: PartitionId::UNPLACED, dots: &dots };
        for (number, (member, seen)) in
            self.nodes.iter().zip(seen).enumerate().take(self.scenario.nodes.len())
        {
            let entered = self.collections.gone.get(&(collection.node, number)).copied().flatten();
            let collected_at = self.collections.new_at;
            // A member that is down enters the table without an event.
            let is_later = entered.map_or(collected_at < at, |entered| entered >= collected_at);
            let is_member =
                matches!(member.power, NodePower::On | NodePower::Off) && !member.is_removed && !is_later;
            if is_member && !member.was_disk_replaced && known.contains(&member.name) {
                self.oracle.judge_collection(at, &collected, &member.name, &seen);
            }
        }
    }

    /// The power of a node failed. `remaining` is the content of its disk.
    pub fn crashed(&mut self, at: Duration, node: usize, boundary: Boundary, remaining: &Dump) {
        // The last turn is judged by what this process could reach, not the next one.
        self.report_rulings(at);
        if self.outages.stopped.contains(&node) {
            self.trace.record_detail(at, Some(node), &crate::trace::TraceDetail::HasStopped);
        }
        self.note_end_of_process(node);
        self.witness(at, node, reknit_judge::Event::Stopped(node));
        let sim_node = &mut self.nodes[node];
        sim_node.power = NodePower::Off;
        (sim_node.is_paused, sim_node.is_crash_armed) = (false, false);
        sim_node.busy_until = Duration::ZERO;
        self.membership.views.reset();
        self.trace.record(at, Some(node), &TraceEvent::Crash { boundary: boundary_name(boundary) });
        self.lose_requests(at, node);
        if self.nodes[node].copy.is_none() {
            self.referee.lock().found(node, remaining);
            self.report_removals(at);
        }
        self.show_records(at, node, remaining);
        self.partitions.has_dropped = self.oracle.dumped(at, &self.nodes[node].name, remaining);
    }

    /// A node has opened its disk after a failed sync. The disk may now have writes that it lacked at the crash.
    pub(crate) fn recovered(&mut self, at: Duration, node: usize, disk: &Dump) {
        if self.has_collections {
            self.referee.lock().found(node, disk);
            self.report_removals(at);
        }
        self.partitions.has_dropped |= self.oracle.dumped(at, &self.nodes[node].name, disk);
    }

    /// A node left its cluster, and its process ended.
    pub fn left(&mut self, at: Duration, node: usize) {
        self.note_end_of_process(node);
        let is_confirmed =
            self.nodes[node].leaves_at_once && !self.event_counts.has("left-unconfirmed", node);
        let has_handed_over = self.nodes[node].is_leaving || is_confirmed;
        self.witness(at, node, reknit_judge::Event::Left { node, has_handed_over });
        self.nodes[node].power = NodePower::Left;
        self.disturb_calls();
        self.referee.lock().upset();
        self.trace.record(at, Some(node), &TraceEvent::Left);
        self.lose_requests(at, node);
        for other in 0..self.nodes.len() {
            let waits = self.nodes[other].is_new && !self.nodes[other].settings.seeds.is_empty();
            if waits
                && self.is_on(other)
                && (self.is_last_and_knows_nobody(other) || self.awaits_departed_seed(other))
            {
                self.orders.extend([Order::Crash(other, Boundary::BetweenTurns), Order::Start(other)]);
            }
        }
    }

    /// The disk of a node now holds `records`. `others` contains the records of all other disks, each with the number
    /// of its node.
    pub fn disk_replaced(&mut self, at: Duration, node: usize, records: &Dump, others: Vec<(usize, Dump)>) {
        self.referee.lock().disk_replaced(node, records);
        if self.oracle.has_rules() {
            self.traffic.lost_replicas_until = at + self.slowest_timing().suspect_timeout;
        }
        self.disk_changed(at, node, records, others);
    }

    fn disk_changed(&mut self, at: Duration, node: usize, records: &Dump, others: Vec<(usize, Dump)>) {
        self.nodes[node].was_disk_replaced = true;
        self.nodes[node].is_bootstrapping = records.is_filling;
        self.disturb_calls();
        self.levels.raised.remove(&node);
        self.show_records(at, node, records);
        self.membership.claims.forget(node);
        self.partitions.disk_replaced(node);
        let others: Vec<(&str, Dump)> =
            others.into_iter().map(|(other, dump)| (self.nodes[other].name.as_str(), dump)).collect();
        self.oracle.disk_replaced(at, &self.nodes[node].name, records, &others);
    }

    /// The new disk of a node has the members `known`. The others have yet to enter its table.
    pub(crate) fn members_replaced(&mut self, node: usize, known: &BTreeSet<String>) {
        self.levels.known.retain(|(of, member)| *of != node || known.contains(&self.nodes[*member].name));
        self.collections.gone.retain(|(of, member), entered| {
            *of != node || entered.is_none() || known.contains(&self.nodes[*member].name)
        });
    }

    /// The record of `key` on a node's disk was corrupted. `records` contains the intact records of this disk,
    /// `others` the records of all other disks.
    pub fn record_corrupted(
        &mut self,
        at: Duration,
        node: usize,
        key: &Key,
        records: &Dump,
        others: Vec<(usize, Dump)>,
    ) {
        self.witness_corruption(at, node, key);
        self.oracle.record_corrupted(&self.nodes[node].name, key);
        self.disk_changed(at, node, records, others);
    }

    /// A node panicked, or stopped because of an error that no fault explains. The run ends.
    pub fn node_failed(&mut self, at: Duration, node: usize, text: String) {
        self.report(at, Site::Log, Some(node), Finding::new(CRASH, text));
        self.has_node_failed = true;
    }
}

/// The kind of message that a frame belongs to, read from its header.
fn message_kind(frame: &[u8]) -> &'static str {
    const KIND_AT: usize = 8;
    if reknit::internals::protocol::link::LinkFrame::of(frame).is_some() {
        return "packet";
    }
    frame.get(KIND_AT).map_or("unknown", |kind| codec::name_of(*kind))
}

/// The checksum in the header of a frame.
fn frame_checksum(frame: &[u8]) -> u64 {
    let sum = frame.get(9..17).and_then(|sum| sum.try_into().ok());
    sum.map_or(0, u64::from_le_bytes)
}

fn boundary_name(boundary: Boundary) -> &'static str {
    match boundary {
        Boundary::BetweenTurns => "between-turns",
        Boundary::BeforePersist => "before-persist",
        Boundary::AfterPersist => "after-persist",
        Boundary::MidSend => "mid-send",
        Boundary::On(point) => point.name(),
        Boundary::IoError => "io-error",
        Boundary::DiskFull => "disk-full",
        Boundary::Damage => "damage",
    }
}
