//! Shows the progress of a sweep on a terminal.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;

use indicatif::{ProgressBar, ProgressStyle};

/// Number of seeds in one line.
const SEEDS_PER_LINE: usize = 100;

/// Prints one character per seed: a dot for a passed run, a letter for each group of failures.
pub struct ProgressLines {
    bar: ProgressBar,
    state: Mutex<ProgressState>,
}

#[derive(Default)]
struct ProgressState {
    /// The next seed to be added to the line.
    next: u64,
    line: String,
    /// Characters of finished seeds that wait until all earlier seeds have finished.
    waiting: BTreeMap<u64, char>,
    /// The signatures of the failures; the first one has the letter A.
    signatures: Vec<String>,
}

impl ProgressState {
    fn character(&mut self, failure: Option<String>) -> char {
        let Some(signature) = failure else { return '.' };
        let known = self.signatures.iter().position(|known| *known == signature);
        letter(known.unwrap_or_else(|| {
            self.signatures.push(signature);
            self.signatures.len() - 1
        }))
    }
}

/// The letter of a group of failures. The 26th group and all later ones share the letter Z.
fn letter(group: usize) -> char {
    char::from(b'A' + group.min(25) as u8)
}

impl ProgressLines {
    /// Shows nothing unless `is_shown` is set and the standard error is a terminal.
    pub fn new(seeds: Range<u64>, is_shown: bool) -> ProgressLines {
        let template = "{bar:30} {pos}/{len} seeds, {per_sec}, {eta} to go";
        let style = ProgressStyle::with_template(template).expect("the template is valid");
        let bar = match is_shown {
            true => ProgressBar::new(seeds.end.saturating_sub(seeds.start)).with_style(style),
            false => ProgressBar::hidden(),
        };
        ProgressLines {
            bar,
            state: Mutex::new(ProgressState { next: seeds.start, ..ProgressState::default() }),
        }
    }

    /// Adds a finished run, with the signature of its failure.
    pub fn add(&self, seed: u64, failure: Option<String>) {
        self.bar.inc(1);
        let state = &mut *self.state.lock().expect("no panic with the lock held");
        let character = state.character(failure);
        state.waiting.insert(seed, character);
        while let Some(character) = state.waiting.remove(&state.next) {
            state.line.push(character);
            state.next += 1;
            if state.line.len() == SEEDS_PER_LINE {
                self.print(state);
            }
        }
    }

    fn print(&self, state: &mut ProgressState) {
        let line = std::mem::take(&mut state.line);
        self.bar.println(format!("{:>8} {line}", state.next - line.len() as u64));
    }

    /// Prints the last line and the signature of each letter, and removes the bar.
    pub fn end(&self) {
        let state = &mut *self.state.lock().expect("no panic with the lock held");
        if !state.line.is_empty() {
            self.print(state);
        }
        for (group, signature) in state.signatures.iter().enumerate() {
            self.bar.println(format!("{:>8} {signature}", letter(group)));
        }
        self.bar.finish_and_clear();
    }
}
