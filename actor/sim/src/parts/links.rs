//! Model of the links between nodes: delay, loss, duplication, damage, bandwidth and cuts. Each direction of
//! a link is independent.
//!
//! The random numbers that decide what happens to a frame are derived from its link and the time at which it is sent.
//! So the removal of one message does not change what happens to the others. This module only decides whether and
//! when a frame arrives; the worlds deliver it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::figures::Draw;
use super::messages::{EVERY, Fate, MessageFault, covers};
use super::random::{self, MomentRng};

/// Additional delay of a frame in the tail of the distribution.
pub(super) const TAIL_DELAY: RangeInclusive<Duration> = Duration::from_secs(1)..=Duration::from_secs(20);
/// Delay of a frame after its link was unclogged. Random, so that held frames arrive in any order.
const UNCLOG_DELAY: RangeInclusive<Duration> = Duration::ZERO..=Duration::from_millis(10);
/// Maximum time that a frame waits for bandwidth. Frames that would wait longer are lost.
const QUEUE_MAX: Duration = Duration::from_millis(500);
/// Maximum number of flipped bits in a damaged frame.
const FLIPS_MAX: u64 = 4;
/// Delay of links without faults.
pub(crate) const BENIGN_DELAY: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_millis(5);

/// The links between nodes.
#[derive(Clone, Debug, PartialEq)]
pub struct NetworkModel {
    /// One-way delay.
    pub delay: Draw<Duration>,
    /// Share of messages that never arrive, 0 to 1.
    pub loss: f64,
    /// Share of messages that arrive a second time.
    pub duplicate: f64,
    /// Share of messages with flipped bits.
    pub corrupt: f64,
    /// Share of messages that are delayed by 1 s to 20 s.
    pub tail: f64,
    /// Average number of consecutive messages of a link that are lost together.
    pub burst: u32,
    /// Bytes per second of each direction of each link; `None` is no limit.
    pub bandwidth: Option<u64>,
}

impl Default for NetworkModel {
    /// Links without faults.
    fn default() -> NetworkModel {
        NetworkModel {
            delay: Draw::Each(BENIGN_DELAY),
            loss: 0.0,
            duplicate: 0.0,
            corrupt: 0.0,
            tail: 0.0,
            burst: 1,
            bandwidth: None,
        }
    }
}

/// One copy of a frame in transit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FrameCopy {
    /// Time of arrival. The copy is lost if the link is cut then.
    pub at: Duration,
    /// The frame as it arrives.
    pub frame: Bytes,
    /// Whether the frame differs from the one that was sent.
    pub is_damaged: bool,
}

/// Counts of frames over all links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Frames sent.
    pub sent: u64,
    /// Frames lost at random.
    pub lost: u64,
    /// Frames lost because the link was cut when they were sent or would have arrived.
    pub cut: u64,
    /// Frames that arrived twice.
    pub duplicated: u64,
    /// Frames that arrived damaged.
    pub corrupted: u64,
    /// Frames delayed by a second or more.
    pub tail: u64,
    /// Frames held by a clogged node.
    pub clogged: u64,
    /// Frames lost for lack of bandwidth.
    pub overflowed: u64,
}

/// All links of a cluster. Nodes are numbered in the order of the scenario.
#[derive(Clone, Debug)]
pub struct SimLinks {
    nodes: usize,
    delay: RangeInclusive<Duration>,
    loss: f64,
    duplicate: f64,
    corrupt: f64,
    tail: f64,
    burst: u32,
    bandwidth: Option<u64>,
    /// Clogged nodes, with the time until which their frames are held.
    clogs: BTreeMap<usize, Duration>,
    links: Vec<LinkState>,
    /// The side of each node in the current partition.
    sides: Vec<Option<usize>>,
    isolated: BTreeSet<usize>,
    cuts: BTreeSet<(usize, usize)>,
    rng: ChaCha8Rng,
    last_arrival: Duration,
    /// Counts of frames so far.
    pub counts: Counts,
}

#[derive(Clone, Debug)]
struct LinkState {
    key: u64,
    /// Time at which the last frame was sent.
    last: Duration,
    /// Number of frames sent at `last` before the current one.
    ordinal: u64,
    /// Number of frames that a burst of losses still takes.
    burst_left: u64,
    /// Time at which the link has transmitted all waiting frames.
    free_at: Duration,
    /// The previous frame. Damage can join pieces of two frames.
    previous: Bytes,
    /// The faults that wait for messages, each with the number of messages of its kind so far.
    faults: Vec<(MessageFault, u32)>,
}

impl SimLinks {
    /// The links between the nodes called `names`.
    pub fn new(network: &NetworkModel, names: &[String], seed: u64) -> SimLinks {
        let link = |from: &String, to: &String| LinkState {
            key: random::key(seed, &format!("link/{from}/{to}")),
            last: Duration::ZERO,
            ordinal: 0,
            burst_left: 0,
            free_at: Duration::ZERO,
            previous: Bytes::new(),
            faults: Vec::new(),
        };
        let mut links = SimLinks {
            nodes: names.len(),
            delay: BENIGN_DELAY,
            loss: network.loss,
            duplicate: network.duplicate,
            corrupt: network.corrupt,
            tail: network.tail,
            burst: network.burst,
            bandwidth: network.bandwidth,
            clogs: BTreeMap::new(),
            links: names.iter().flat_map(|from| names.iter().map(move |to| link(from, to))).collect(),
            sides: vec![None; names.len()],
            isolated: BTreeSet::new(),
            cuts: BTreeSet::new(),
            rng: random::stream(seed, "network"),
            last_arrival: Duration::ZERO,
            counts: Counts::default(),
        };
        links.set_delay(&network.delay);
        links
    }

    /// Sends a frame. Returns the copies that will arrive: none, one or two.
    pub fn transmit(&mut self, at: Duration, from: usize, to: usize, frame: Bytes) -> [Option<FrameCopy>; 2] {
        self.counts.sent += 1;
        let mut rng = self.rng_of_frame(at, from, to);
        if self.is_cut(from, to) {
            self.counts.cut += 1;
            return [None, None];
        }
        // All random numbers are drawn, even if they are not needed. So a change of one setting does not change the
        // other random numbers.
        let (lost, twice) = (rng.happens(self.loss), rng.happens(self.duplicate));
        let (damaged, late) = (rng.happens(self.corrupt), rng.happens(self.tail));
        let (first, second) = (rng.within(&self.delay), rng.within(&self.delay));
        let (tail, release) = (rng.within(&TAIL_DELAY), rng.within(&UNCLOG_DELAY));
        let copy_late = rng.happens(self.tail);
        let burst = 1 + rng.below(u64::from(self.burst) * 2 - 1);
        let link = &mut self.links[from * self.nodes + to];
        if lost && link.burst_left == 0 {
            link.burst_left = burst;
        }
        if link.burst_left > 0 {
            link.burst_left -= 1;
            self.counts.lost += 1;
            return [None, None];
        }
        let Some(waits) = link.occupy(at, frame.len(), self.bandwidth) else {
            self.counts.overflowed += 1;
            return [None, None];
        };
        let previous = std::mem::replace(&mut link.previous, frame.clone());
        let (first, second) = (first + waits, second + waits + if copy_late { tail } else { Duration::ZERO });
        let clogged = [from, to].iter().filter_map(|node| self.clogs.get(node)).max().copied();
        self.counts.clogged += u64::from(clogged.is_some());
        let (first, second) = match clogged {
            Some(until) => {
                let wait = until.saturating_sub(at);
                (first.max(wait) + release, second.max(wait) + release)
            }
            None => (first, second),
        };
        let copy = twice.then(|| FrameCopy { at: at + second, frame: frame.clone(), is_damaged: false });
        self.counts.duplicated += u64::from(twice);
        self.counts.corrupted += u64::from(damaged);
        self.counts.tail += u64::from(late);
        let sent = frame.clone();
        let frame = if damaged { damage(&frame, &previous, &mut rng) } else { frame };
        let is_damaged = frame != sent;
        let at = at + first + if late { tail } else { Duration::ZERO };
        self.last_arrival = self.last_arrival.max(at).max(copy.as_ref().map_or(at, |copy| copy.at));
        [Some(FrameCopy { at, frame, is_damaged }), copy]
    }

    /// Like [`SimLinks::transmit`], with the faults that wait for a message of this kind.
    pub fn transmit_kind(
        &mut self,
        at: Duration,
        from: usize,
        to: usize,
        kind: &str,
        frame: Bytes,
    ) -> [Option<FrameCopy>; 2] {
        let mut copies = self.transmit(at, from, to, frame);
        self.links[from * self.nodes + to].faults.retain_mut(|(fault, seen)| {
            if !covers(&fault.kind, kind) {
                return true;
            }
            *seen += 1;
            if let [Some(first), second] = &mut copies
                && fault.positions.contains(seen)
            {
                match fault.fate {
                    Fate::Drop => (copies, self.counts.lost) = ([None, None], self.counts.lost + 1),
                    Fate::Delay(time) => first.at = at + time,
                    Fate::Duplicate(time) => {
                        self.counts.duplicated += 1;
                        *second = Some(FrameCopy { at: at + time, ..first.clone() });
                    }
                }
            }
            *seen < *fault.positions.end()
        });
        self.last_arrival = copies.iter().flatten().fold(self.last_arrival, |last, copy| last.max(copy.at));
        copies
    }

    /// Lets a fault wait for the next messages between the nodes with these numbers.
    pub fn aim(&mut self, from: usize, to: usize, fault: MessageFault) {
        self.links[from * self.nodes + to].faults.push((fault, 0));
    }

    /// The faults that still wait for their first message.
    pub(crate) fn unmet(&self) -> impl Iterator<Item = &MessageFault> {
        let faults = self.links.iter().flat_map(|link| &link.faults);
        faults.filter(|(fault, seen)| seen < fault.positions.start()).map(|(fault, _)| fault)
    }

    /// Time of arrival of the last frame so far.
    pub fn last_arrival(&self) -> Duration {
        self.last_arrival
    }

    /// Whether a frame that was in transit arrives. A cut also loses frames in transit.
    pub fn arrives(&mut self, from: usize, to: usize) -> bool {
        let is_cut = self.is_cut(from, to);
        self.counts.cut += u64::from(is_cut);
        !is_cut
    }

    /// Whether the direction `from` → `to` is cut.
    pub fn is_cut(&self, from: usize, to: usize) -> bool {
        let apart = match (self.sides[from], self.sides[to]) {
            (Some(a), Some(b)) => a != b,
            (None, _) | (_, None) => false,
        };
        apart
            || from != to && (self.isolated.contains(&from) || self.isolated.contains(&to))
            || self.cuts.contains(&(from, to))
    }

    /// Partitions the cluster into sides. Replaces an earlier partition. A node on no side reaches all
    /// others.
    pub fn partition(&mut self, sides: &[Vec<usize>]) {
        self.sides.fill(None);
        for (side, nodes) in sides.iter().enumerate() {
            for &node in nodes {
                self.sides[node] = Some(side);
            }
        }
    }

    /// Cuts all links of a node, in both directions.
    pub fn isolate(&mut self, node: usize) {
        self.isolated.insert(node);
    }

    /// Cuts one direction of a link.
    pub fn cut(&mut self, from: usize, to: usize) {
        self.cuts.insert((from, to));
    }

    /// Ends all partitions, isolations and cuts, and the faults of `every` message.
    pub fn heal(&mut self) {
        self.links.iter_mut().for_each(|link| link.faults.retain(|(fault, _)| fault.positions != EVERY));
        self.sides.fill(None);
        self.isolated.clear();
        self.cuts.clear();
    }

    /// Holds all frames from and to a node until then.
    pub fn clog(&mut self, node: usize, until: Duration) {
        self.clogs.insert(node, until);
    }

    /// Stops holding the frames of a node. Frames already held still arrive at the time given to
    /// [`SimLinks::clog`].
    pub fn unclog(&mut self, node: usize) {
        self.clogs.remove(&node);
    }

    /// Sets the bandwidth of each direction of each link, in bytes per second.
    pub fn set_bandwidth(&mut self, bandwidth: Option<u64>) {
        self.bandwidth = bandwidth;
    }

    /// Ends all faults: from now on every frame arrives once, undamaged and in time.
    pub fn become_benign(&mut self) {
        self.heal();
        (self.loss, self.duplicate, self.corrupt, self.tail) = (0.0, 0.0, 0.0, 0.0);
        (self.burst, self.bandwidth) = (1, None);
        self.clogs.clear();
        self.links.iter_mut().for_each(|link| (link.burst_left, link.faults) = (0, Vec::new()));
        self.delay = BENIGN_DELAY;
    }

    /// Sets the share of lost frames.
    pub fn set_loss(&mut self, share: f64) {
        self.loss = share;
    }

    /// Sets the share of duplicated frames.
    pub fn set_duplicate(&mut self, share: f64) {
        self.duplicate = share;
    }

    /// Sets the share of frames that are delayed by 1 s to 20 s.
    pub fn set_tail(&mut self, share: f64) {
        self.tail = share;
    }

    /// Sets the delay of one direction.
    pub fn set_delay(&mut self, delay: &Draw<Duration>) {
        self.delay = match delay {
            Draw::Each(range) => range.clone(),
            Draw::Once(range) => {
                let drawn = self.rng.random_range(range.clone());
                drawn..=drawn
            }
        };
    }

    /// Returns the random numbers that decide what happens to a frame sent at `at`.
    fn rng_of_frame(&mut self, at: Duration, from: usize, to: usize) -> MomentRng {
        let link = &mut self.links[from * self.nodes + to];
        link.ordinal = if link.last == at { link.ordinal + 1 } else { 0 };
        link.last = at;
        MomentRng::new(link.key, at, link.ordinal)
    }
}

impl LinkState {
    /// Time that a frame needs for waiting and transmission. `None` if it would wait too long.
    fn occupy(&mut self, at: Duration, bytes: usize, bandwidth: Option<u64>) -> Option<Duration> {
        let Some(bandwidth) = bandwidth else { return Some(Duration::ZERO) };
        let takes = Duration::from_secs_f64(bytes as f64 / bandwidth as f64);
        let begins = self.free_at.max(at);
        if begins - at > QUEUE_MAX {
            return None;
        }
        self.free_at = begins + takes;
        Some(self.free_at - at)
    }
}

/// Truncates a frame, joins it with the end of the previous one, or flips bits, which is most likely.
fn damage(frame: &Bytes, previous: &Bytes, rng: &mut MomentRng) -> Bytes {
    if frame.is_empty() {
        return frame.clone();
    }
    let cut = 1 + rng.below(frame.len() as u64) as usize;
    match rng.below(8) {
        0 => return frame.slice(..cut - 1),
        1 if previous.len() >= cut => {
            let spliced = [&frame[..cut - 1], &previous[cut - 1..]].concat();
            return if spliced == *previous { flip_bits(frame, rng) } else { spliced.into() };
        }
        _ => {}
    }
    flip_bits(frame, rng)
}

fn flip_bits(frame: &Bytes, rng: &mut MomentRng) -> Bytes {
    let mut damaged = BytesMut::from(frame.as_ref());
    let flips = 1 + rng.below(FLIPS_MAX);
    for _ in 0..flips {
        let at = rng.below(damaged.len() as u64) as usize;
        damaged[at] ^= 1 << rng.below(8);
    }
    damaged.freeze()
}

#[cfg(test)]
#[path = "links_tests.rs"]
mod tests;
