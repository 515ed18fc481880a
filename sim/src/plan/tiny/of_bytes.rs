//! Tiny runs that the bytes of a fuzzer choose.
//!
//! A byte from 128 on begins a move, and the smaller bytes after it are its operands. Missing operands are 0. A changed,
//! inserted or removed byte therefore affects at most two moves. The bytes before the first move choose the cluster.
//!
//! Links and disks have constant delays, so only the input decides the fate of a message.

use reknit::internals::model::Strategy;
use reknit::internals::protocol::wire::codec;
use reknit_actor_sim::parts::messages::ANY_KIND;

use super::returns::RETURNS;
use super::{CommandDraw, Draws, EPISODES, Move, NODES, RARE_FAULTS, TinyStory};
use crate::scenario::points::Point;

const FIRST_MOVE_BYTE: u8 = 128;
/// No move begins once the story has this many lines.
const LINES_MAX: usize = 64;
/// No move begins after this many writes. The checks of sums can tell 40 apart, and an episode has several.
const WRITES_MAX: u32 = 30;
/// No move begins after this time, in milliseconds.
const TIME_MAX: u64 = 40_000;
/// The time after a move, in milliseconds: as long as a race, a probe or a garbage collection.
const PAUSES: [u64; 8] = [15, 25, 40, 100, 250, 600, 2000, 3500];

/// `k` appears twice: the second is a collection.
const KEYS: [&str; 6] = ["k", "k", "cell/k", "c/k", "s/k", "h/k"];
/// The rare faults, the episodes and the returns follow these. Codes beyond them are writes, and from 48 on faults of messages.
const MOVES: [Move; 12] = [
    TinyStory::look,
    TinyStory::probe,
    TinyStory::cut,
    TinyStory::mend,
    TinyStory::crash,
    TinyStory::restart,
    TinyStory::collect,
    crash_within_turn,
    write_many,
    write_large,
    back_up,
    renew_late,
];

/// The text of the scenario that these bytes choose.
pub fn tiny_run_of_bytes(bytes: &[u8]) -> String {
    let first_move = bytes.iter().position(|byte| *byte >= FIRST_MOVE_BYTE).unwrap_or(bytes.len());
    let (head, moves) = bytes.split_at(first_move);
    let (mut story, has_sites) = cluster(head);
    let known =
        MOVES.into_iter().chain(RARE_FAULTS).chain(EPISODES.map(|(_, episode)| episode)).chain(RETURNS);
    for chosen in moves.chunk_by(|_, next| *next < FIRST_MOVE_BYTE) {
        if story.text.lines().count() >= LINES_MAX || story.writes >= WRITES_MAX || story.now >= TIME_MAX {
            break;
        }
        let [code, node, pause, first, second, third] = operands(chosen);
        let (node, seed) = (pick(story.nodes, node), (first << 16 | second << 8 | third) as u64);
        story.rng = Draws::of(seed, "move");
        if let Some(commands) = &mut story.commands {
            commands.reseed(seed);
        }
        match code % 64 {
            // The links between sites lose messages only with their connection.
            48.. if has_sites => story.cut(node),
            48.. => aim_at_message(&mut story, node, [first, second, third]),
            number => known.clone().nth(number).unwrap_or(TinyStory::write)(&mut story, node),
        }
        story.now += pick(&PAUSES, pause);
    }
    story.mend("");
    story.text
}

/// A story without steps, and whether its nodes use the link layer.
fn cluster(head: &[u8]) -> (TinyStory, bool) {
    let [nodes, key, variant, network, placement, tuning, seed] = operands(head);
    let (nodes, seed) = (&NODES[..pick(&[3, 2, 3, 4, 5], nodes)], seed as u64);
    let commands = (key % KEYS.len() == 1).then(|| CommandDraw::new(variant as u64, &["k"]));
    let (partitions, replicas) =
        (u64::from(placement % 4 == 3), (2 + placement / 4 % (nodes.len() - 1)) as u64);
    let mut config = vec![
        format!("policies: 'c/=counter s/=siblings h/=history:{}'", pick(&Strategy::ALL, variant).name()),
        format!("tombstone_grace: {}", pick(&["200ms", "1s"], tuning)),
        format!("stream_credit: {}", pick(&[4000, 1, 4000, 1 << 20], tuning / 2)),
        format!("collision: {}", pick(&["majority", "majority", "majority", "oldest"], tuning / 8)),
    ];
    config.extend((partitions > 0).then(|| format!("placement: [=1x{replicas}]")));
    let all = nodes.join(" ");
    let network = match network % 16 {
        15 => format!("sites: {{ links: [{all} <-> {all}] }}"),
        14 => format!("sites: {{ links: [{all} <-> {all} rate=512kbit rtt=300ms] }}"),
        delay => format!("network: {{ delay: {} }}", pick(&["2ms", "2ms", "30ms"], delay)),
    };
    let text = format!(
        "about: Tiny run of a fuzzer.\nseed: {seed}\ncluster: {{ nodes: {all}, config: {{ {} }} }}\n{network}\n\
         clocks: {{ granularity: {} }}\ndisks: {{ persist: 2ms }}\ntimeline:\n",
        config.join(", "),
        pick(&["100ms", "1ms"], tuning / 32),
    );
    let story = TinyStory {
        rng: Draws::of(seed, "move"),
        nodes,
        key: pick(&KEYS, key),
        partitions,
        replicas,
        faults: Vec::new(),
        off: Default::default(),
        left: Default::default(),
        text,
        now: 3000,
        writes: 0,
        commands,
    };
    (story, network.starts_with("sites"))
}

fn operands<const N: usize>(bytes: &[u8]) -> [usize; N] {
    std::array::from_fn(|at| bytes.get(at).copied().unwrap_or(0).into())
}

fn pick<T: Copy>(choices: &[T], operand: usize) -> T {
    choices[operand % choices.len()]
}

/// Drops, delays or duplicates later messages of one kind, or of any kind, from this node to one peer.
fn aim_at_message(story: &mut TinyStory, from: &str, [kind, position, fate]: [usize; 3]) {
    let peers: Vec<&str> = story.nodes.iter().copied().filter(|peer| *peer != from).collect();
    let kind = Some(codec::name_of(kind as u8 % 64)).filter(|name| *name != "unknown").unwrap_or(ANY_KIND);
    let positions = match position {
        0..64 => pick(&["1st", "1st", "2nd", "3rd", "1st..3rd", "every"], position).to_owned(),
        _ => format!("{}th", 4 + position % 16),
    };
    let messages = format!("{positions} {kind} {from} -> {}", pick(&peers, fate));
    let time = pick(&["10ms", "300ms", "2s", "8s"], fate / 16);
    story.say(&match fate / 4 % 4 {
        0 | 1 => format!("drop {messages}"),
        2 => format!("delay {messages} by {time}"),
        _ => format!("duplicate {messages} after {time}"),
    });
}

fn crash_within_turn(story: &mut TinyStory, node: &'static str) {
    let points = Point::all().filter(|point| !point.needs_placement()).map(|point| format!("on {point}"));
    let moments: Vec<String> = ["before-sync", "after-sync", "mid-send", "io-error"]
        .map(str::to_owned)
        .into_iter()
        .chain(points)
        .collect();
    let moment = story.rng.pick(&moments);
    if !story.left.contains(node) && story.off.insert(node) {
        story.say(&format!("crash {node} {moment}"));
    }
}

/// Writes enough keys for a transfer of several steps, and for a sync session that splits its range.
fn write_many(story: &mut TinyStory, node: &'static str) {
    let (verb, last) = (*story.rng.pick(&["put", "put", "delete"]), *story.rng.pick(&[3, 40]));
    story.say(&format!("{verb} {node} many/1..{last}"));
}

/// Writes a value that may need several frames, and waits for peers.
fn write_large(story: &mut TinyStory, node: &'static str) {
    let (size, ack) = (*story.rng.pick(&[100, 5000, 70_000]), *story.rng.pick(&["local", "2", "majority"]));
    story.say(&format!("put {node} large v{} size={size} ack={ack}", story.now));
}

fn back_up(story: &mut TinyStory, node: &'static str) {
    let verb = *story.rng.pick(&["snapshot", "backup"]);
    story.say(&format!("{verb} {node}"));
}

fn renew_late(story: &mut TinyStory, node: &'static str) {
    if story.commands.is_some() {
        story.late_renewals(node);
    }
}
