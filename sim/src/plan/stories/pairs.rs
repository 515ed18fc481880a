//! All stories of two moves, on two nodes and one key.
//!
//! Each begins with a write and a snapshot of both disks. After each move, a client of its node reads the key and the changes.

use std::time::Duration;

use super::data::{DataType, PAIRED, Subject};
use super::editor::{Cast, Editor};
use super::faults::{PAIRED_AT_A_NODE, PAIRED_FOR_ALL};
use crate::plan::draws::Draws;
use crate::scenario::Scenario;

pub(crate) const NAME: &str = "random-pairs";

const NODES: [&str; 2] = ["a", "b"];
/// The number of moves for one type of data.
const MOVES: usize = (PAIRED[0].writes.len() + PAIRED_AT_A_NODE.len()) * NODES.len() + PAIRED_FOR_ALL.len();
/// The number of stories of two moves.
pub const PAIRS: u64 = (PAIRED.len() * MOVES * MOVES) as u64;

/// The cluster has formed by then.
const START: Duration = Duration::from_secs(2);
/// The time between two moves, in which a push arrives but no failure is detected.
const PAUSE: Duration = Duration::from_millis(300);
/// The time between a move and the reads after it.
const READ_DELAY: Duration = Duration::from_millis(50);
const TOMBSTONE_GRACE: Duration = Duration::from_millis(200);

/// The story of this seed. Any [`PAIRS`] consecutive seeds have all stories; later ones repeat them with other delays.
pub(crate) fn pair_run(seed: u64) -> Scenario {
    let number = (seed % PAIRS) as usize;
    let data = PAIRED[number % PAIRED.len()];
    let pair = number / PAIRED.len();

    let mut story = Scenario::quiet(NAME, NODES.map(str::to_owned).into());
    story.about = format!("Story {number} of the {PAIRS} with two moves.");
    story.seed = Some(seed);
    story.config.tombstone_grace = Some(TOMBSTONE_GRACE);
    let mut editor = Editor::new(story, Draws::of(seed, "pairs"));
    if let Some(policy) = data.policy {
        editor.story.set_policy(data.key, policy);
    }

    let mut at = editor.insert(START, data.writes[0], &cast(0, data));
    at = editor.insert(at + PAUSE, "snapshot $*", &cast(0, data));
    let moves = moves(data);
    for (steps, node) in [moves[pair / MOVES], moves[pair % MOVES]] {
        let cast = cast(node, data);
        at = editor.insert(at + PAUSE, steps, &cast);
        at = editor.insert(at + READ_DELAY, "watch $n \"\"", &cast);
        at = editor.insert(at + READ_DELAY, data.reads[0], &cast);
    }
    editor.drop_impossible_steps();
    editor.story
}

/// Each move with the number of its node.
fn moves(data: &DataType) -> Vec<(&'static str, usize)> {
    let at_a_node = data.writes.into_iter().chain(PAIRED_AT_A_NODE);
    let at_each_node = at_a_node.flat_map(|steps| (0..NODES.len()).map(move |node| (steps, node)));
    at_each_node.chain(PAIRED_FOR_ALL.map(|steps| (steps, 0))).collect()
}

fn cast(node: usize, data: &'static DataType) -> Cast {
    let subject = Subject { key: data.key.to_owned(), data };
    Cast { node: NODES[node].to_owned(), other: NODES[1 - node].to_owned(), subject }
}
