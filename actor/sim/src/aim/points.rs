//! Names the turning points of a run, and sums up the states that its cluster reaches.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Maximum number of different points in a run, and in a family.
pub(super) const POINTS_MAX: usize = 200;
/// Maximum number of states that a run notes.
const STATES_MAX: usize = 2000;
/// Maximum number of characters of a state that count.
const STATE_CHARS_MAX: usize = 120;

/// Something that a node does, apart from its node, its time and its numbers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TurningPoint {
    Sends(String),
    Replies,
    Logs(&'static str),
    /// Its `System::state` gets other words.
    Becomes(String),
    /// The number at this position of a state with these words changes.
    Counts {
        words: String,
        position: usize,
        rises: bool,
    },
}

/// A result of `System::state`, such as `leader in term 3`, as `leader in term #` and 3.
#[derive(Clone, Default, PartialEq)]
struct StateShape {
    words: String,
    numbers: Vec<u64>,
}

/// The things that a run has shown.
#[derive(Clone, Default)]
pub(crate) struct Lessons {
    /// How often each point was passed.
    pub points: BTreeMap<TurningPoint, u64>,
    /// The hashes of the states of the cluster.
    pub states: BTreeSet<u64>,
}

/// Follows the nodes of one run.
pub(super) struct Lookout {
    shapes: Vec<StateShape>,
    /// Stands for the state of a system that names none.
    last_outputs: Vec<u64>,
    pub lessons: Lessons,
}

impl Lookout {
    pub fn new(nodes: usize) -> Lookout {
        Lookout {
            shapes: vec![StateShape::default(); nodes],
            last_outputs: vec![0; nodes],
            lessons: Lessons::default(),
        }
    }

    /// The points that a node passes as it gets this state.
    pub fn changes(&mut self, node: usize, state: &str) -> Vec<TurningPoint> {
        let new = StateShape::of(state);
        let old = std::mem::replace(&mut self.shapes[node], new.clone());
        self.note_state();
        if old.words != new.words {
            return vec![TurningPoint::Becomes(new.words)];
        }
        let changed = old.numbers.iter().zip(&new.numbers).enumerate().filter(|(_, (old, new))| old != new);
        let point = |(position, (old, now))| TurningPoint::Counts {
            words: new.words.clone(),
            position,
            rises: now > old,
        };
        changed.map(point).collect()
    }

    pub fn count(&mut self, node: usize, point: &TurningPoint) {
        let points = &mut self.lessons.points;
        if let Some(count) = points.get_mut(point) {
            *count += 1;
        } else if points.len() < POINTS_MAX {
            points.insert(point.clone(), 1);
        }
        if self.shapes[node].words.is_empty() {
            self.last_outputs[node] = xxh3_64(point.to_string().as_bytes());
            self.note_state();
        }
    }

    /// Whether the run has passed a point at most a tenth as often as its commonest one.
    pub fn is_rare(&self, point: &TurningPoint) -> bool {
        let points = &self.lessons.points;
        points.get(point).is_none_or(|count| *count == 1 || points.values().any(|other| *other >= 10 * count))
    }

    /// The nodes whose words the fewest nodes share.
    pub fn odd_nodes(&self) -> Vec<usize> {
        let alike =
            |node: &usize| self.shapes.iter().filter(|it| it.words == self.shapes[*node].words).count();
        let fewest = (0..self.shapes.len()).map(|node| alike(&node)).min();
        (0..self.shapes.len()).filter(|node| Some(alike(node)) == fewest).collect()
    }

    /// Two states are equal if they differ only in the names of nodes, and in numbers that keep their order among the nodes.
    /// Otherwise each further request would count as a discovery.
    fn note_state(&mut self) {
        let of_node = |(shape, last): (&StateShape, &u64)| {
            let ranks = shape.numbers.iter().enumerate().map(|(position, own)| {
                let is_greater = |other: &&StateShape| other.numbers.get(position).is_some_and(|it| it > own);
                self.shapes.iter().filter(is_greater).count().min(2) as u8
            });
            xxh3_64_with_seed(&Vec::from_iter(ranks), xxh3_64_with_seed(shape.words.as_bytes(), *last))
        };
        let state = self.shapes.iter().zip(&self.last_outputs).map(of_node).fold(0, u64::wrapping_add);
        if self.lessons.states.len() < STATES_MAX {
            self.lessons.states.insert(state);
        }
    }
}

impl StateShape {
    fn of(state: &str) -> StateShape {
        let mut shape = StateShape::default();
        let mut is_in_number = false;
        for letter in state.chars().take(STATE_CHARS_MAX) {
            match (letter.to_digit(10), shape.numbers.last_mut()) {
                (Some(digit), Some(number)) if is_in_number => {
                    *number = number.saturating_mul(10).saturating_add(digit.into());
                }
                (Some(digit), _) => {
                    shape.words.push('#');
                    shape.numbers.push(digit.into());
                }
                (None, _) => shape.words.push(letter),
            }
            is_in_number = letter.is_ascii_digit();
        }
        shape
    }
}

impl fmt::Display for TurningPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TurningPoint::Sends(kind) => f.write_str(kind),
            TurningPoint::Replies => f.write_str("reply"),
            TurningPoint::Logs(event) => f.write_str(event),
            TurningPoint::Becomes(words) => write!(f, "\"{words}\""),
            TurningPoint::Counts { words, position, rises } => {
                let (place, _) = words.match_indices('#').nth(*position).unwrap_or_default();
                write!(f, "\"{}{}{}\"", &words[..place], if *rises { '↑' } else { '↓' }, &words[place + 1..])
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Lookout;

    #[test]
    fn a_change_of_state_is_named_without_its_numbers() {
        let mut lookout = Lookout::new(1);
        let mut named = |state| Vec::from_iter(lookout.changes(0, state).iter().map(ToString::to_string));
        assert_eq!(named("round 9, 10 votes"), ["\"round #, # votes\""]);
        assert_eq!(named("round 10, 0 votes"), ["\"round ↑, # votes\"", "\"round #, ↓ votes\""]);
        assert_eq!(named("won 10"), ["\"won #\""]);
    }

    #[test]
    fn states_differ_only_in_their_words_and_in_the_order_of_their_numbers() {
        let mut lookout = Lookout::new(2);
        let mut states_after = |node, state| {
            lookout.changes(node, state);
            lookout.lessons.states.len()
        };
        let counts = [(0, "at 1"), (1, "at 1"), (0, "at 2"), (0, "at 7"), (1, "at 9"), (1, "done 9")];
        assert_eq!(counts.map(|(node, state)| states_after(node, state)), [1, 2, 3, 3, 3, 4]);
    }
}
