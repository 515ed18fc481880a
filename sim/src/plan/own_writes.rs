//! Random runs without faults, in which clients use a key right after they have written it together with others.

use super::draws::Draws;
use crate::scenario::Scenario;
use crate::scenario::parse::parse;

pub(crate) const NAME: &str = "random-own-writes";

const NODES: [&str; 5] = ["a", "b", "c", "d", "e"];
/// The keys of atomic steps begin with these, for each policy and without a placement rule.
const PREFIXES: [&str; 5] = ["k", "k", "k/siblings/", "k/history/", "unplaced/"];
const ROUNDS: u64 = 24;

pub(super) fn own_writes_run(seed: u64) -> Scenario {
    let mut rng = Draws::of(seed, "own-writes");
    let nodes = &NODES[..rng.weighted(&[(5, 3), (3, 4), (1, 5)])];
    let delay = *rng.pick(&[2, 10, 40]);
    let mut steps = Vec::new();
    if rng.chance(50) {
        // A write that runs at a node with a slower clock wins only if that node has the earlier one.
        steps.extend(nodes.iter().map(|node| format!("1s skew {node} +{}ms", rng.number(0, 200))));
    }
    for round in 0..ROUNDS {
        let (node, begins) = (*rng.pick(nodes), 40_000 + round * 1000);
        if rng.chance(50) {
            steps.push(format!("{begins}ms redis {node} {}", redis_commands(&mut rng, round)));
            continue;
        }
        let mut millis = begins;
        for step in store_steps(&mut rng, node, round) {
            steps.push(format!("{millis}ms {step}"));
            millis += rng.number(1, 4 * delay);
        }
    }
    let text = format!(
        "about: Seed {seed} of {NAME}.\nseed: {seed}\ncluster:\n  nodes: {}\n  config:\n    placement: [k={}]\n    \
         policies: k/siblings/=siblings k/history/=history:prefer-network\n\
         network: {{ delay: 1ms..{delay}ms }}\ntimeline:\n  - {}",
        nodes.join(" "),
        rng.pick(&["8x2", "8x2", "4x3", "2x2"]),
        steps.join("\n  - ")
    );
    parse(&format!("{NAME}.yaml"), &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

/// Commands of one connection on keys of their own, with the reply that one Redis gives to the last.
fn redis_commands(rng: &mut Draws, round: u64) -> String {
    let (key, other) = (format!("k{round}"), format!("{}{round}-other", rng.pick(&["k", "k", "unplaced/"])));
    let before = *rng.pick(&["", "SET {key} 1 and ", "INCR {key} and ", "SET {key} 1 EX 5000 and "]);
    let after = *rng.pick(&[
        "GET {key} is 70",
        "DEL {key} is 1",
        "EXPIRE {key} 5000 is 1",
        "APPEND {key} 0 is 3",
        "INCR {key} is 71",
        "SET {key} last and GET {key} is last",
        "DEL {key} {other} and EXISTS {key} is 0",
        "SETNX {key} again is 0",
    ]);
    format!("{before}MSET {key} 70 {other} 70 and {after}").replace("{key}", &key).replace("{other}", &other)
}

/// Calls of the store that may overlap. The judge knows which of them had ended before a read began.
fn store_steps(rng: &mut Draws, node: &str, round: u64) -> Vec<String> {
    let [key, other] = ["", "-other"].map(|end| format!("{}{round}{end}", rng.pick(&PREFIXES)));
    let mut steps = vec![format!("apply {node} put {key} first{round}")];
    steps.push(match rng.chance(70) {
        true => format!("apply {node} put {key} second{round} and put {other} other{round}"),
        false => format!("apply {node} delete {key} and put {other} other{round}"),
    });
    steps.extend((0..6).map(|_| format!("read {node} {}", rng.pick(&[&key, &key, &other]))));
    steps
}
