//! Looks for an easier failure when the removal of steps has stalled.
//!
//! In a long run, any removal changes the timing of all that follows, and the failure is gone. But its cause is mostly in
//! the last seconds. These are played alone, with many seeds. Such runs are short, and one that fails has few steps.

use std::collections::BTreeMap;
use std::time::Duration;

use super::explain::{Explainer, Lines};

/// A story with at most this many steps needs no easier failure.
pub const SHORT_STORY: usize = 20;
/// Maximum number of times that a long story is replaced by its end.
const ROUNDS_MAX: usize = 3;
/// The numbers of last steps that are tried.
const LENGTHS: [usize; 8] = [6, 10, 15, 22, 32, 48, 80, 128];
/// The times that a cluster gets before the first step, to form and to elect.
const LEADS: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(2), Duration::from_millis(300)];

/// Goes on with a story that is still long. Each round has `runs_max` runs for excerpts, and as many for `reduce`.
pub fn shorten_further<E: Explainer>(search: &mut E, runs_max: usize, reduce: fn(&mut E)) {
    for _ in 0..ROUNDS_MAX {
        let before = E::length(search.best());
        if before <= SHORT_STORY {
            return;
        }
        adopt_excerpt(search, runs_max);
        search.attempts().renew(runs_max);
        reduce(search);
        if E::length(search.best()) == before {
            return;
        }
    }
}

/// Plays the ends of the best scenario in up to `runs_max` runs, and adopts the shortest that fails.
fn adopt_excerpt<E: Explainer>(search: &mut E, runs_max: usize) {
    let lines = search.lines();
    search.attempts().renew(runs_max);
    let lengths = LENGTHS.into_iter().filter(|length| 3 * length <= 2 * lines.steps.len());
    let forms = lengths.flat_map(|length| LEADS.map(|lead| (length, lines.excerpt(length, lead))));
    let mut excerpts =
        Vec::from_iter(forms.filter_map(|(length, form)| Some((length, search.with_possible_lines(&form)?))));
    for seed in 1.. {
        if excerpts.is_empty() || search.is_over() {
            break;
        }
        let failing = excerpts.iter().find(|(_, excerpt)| {
            search.attempts().count_probe();
            search.fails_with(excerpt, seed)
        });
        if let Some((length, excerpt)) = failing.cloned() {
            search.adopt(excerpt, seed);
            excerpts.retain(|(other, _)| *other < length);
        }
    }
}

impl Lines {
    /// The last `length` steps, the first of them at the time `lead`. The earlier steps that still hold come before them.
    fn excerpt(&self, length: usize, lead: Duration) -> Lines {
        let (earlier, last) = self.steps.split_at(self.steps.len() - length);
        let mut standing = BTreeMap::new();
        for (place, (_, line)) in earlier.iter().enumerate() {
            let words = Vec::from_iter(line.split(' '));
            match words[..] {
                ["set" | "skew" | "slow" | "slow-disk" | "join", subject, ..] => {
                    _ = standing.insert([words[0], subject], place)
                }
                ["partition", ..] => _ = standing.insert(["links", ""], place),
                ["isolate" | "cut", subject, ..] => _ = standing.insert(["links", subject], place),
                ["heal"] => standing.retain(|[verb, _], _| *verb != "links"),
                _ => {}
            }
        }
        let mut standing = Vec::from_iter(standing.into_values());
        standing.sort_unstable();
        let begin = last[0].0;
        let moved = |(at, line): &(Duration, String)| ((*at + lead).saturating_sub(begin), line.clone());
        let steps = standing.into_iter().map(|place| &earlier[place]).chain(last).map(moved).collect();
        Lines { nodes: self.nodes.clone(), steps }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parts::explain::Sent;
    use crate::parts::search::{Attempts, Shrinker};

    /// With the seed 0, only the whole story fails. With the seed 9, any story with its last twelve steps does.
    struct Chaos {
        best: Lines,
        seed: u64,
        attempts: Attempts,
    }

    impl Shrinker for Chaos {
        type Scenario = Lines;

        fn length(lines: &Lines) -> usize {
            lines.steps.len()
        }

        fn without(lines: &Lines, is_dropped: impl Fn(usize) -> bool) -> Lines {
            let kept = lines.steps.iter().enumerate().filter(|(place, _)| !is_dropped(*place));
            Lines { nodes: Vec::new(), steps: kept.map(|(_, step)| step.clone()).collect() }
        }

        fn best(&self) -> &Lines {
            &self.best
        }

        fn is_over(&self) -> bool {
            self.attempts.is_over()
        }

        fn accepts(&mut self, candidate: Lines) -> bool {
            let has_failed = self.fails_with(&candidate, self.seed);
            if has_failed {
                self.best = candidate;
            }
            has_failed
        }
    }

    impl Explainer for Chaos {
        fn attempts(&mut self) -> &mut Attempts {
            &mut self.attempts
        }

        fn seed(&self) -> u64 {
            self.seed
        }

        fn lines(&self) -> Lines {
            self.best.clone()
        }

        fn with_lines(&self, lines: &Lines) -> Option<Lines> {
            Some(lines.clone())
        }

        fn sent(&mut self) -> Vec<Sent> {
            Vec::new()
        }

        fn fails_with(&mut self, candidate: &Lines, seed: u64) -> bool {
            let has = |number: u64| candidate.steps.iter().any(|(_, line)| *line == number.to_string());
            seed == 0 && candidate.steps.len() == 700 || seed == 9 && (688..700).all(has)
        }

        fn adopt(&mut self, candidate: Lines, seed: u64) {
            (self.best, self.seed) = (candidate, seed);
        }
    }

    #[test]
    fn a_story_that_loses_no_step_is_replaced_by_its_end_with_another_seed() {
        let steps = (0..700).map(|number| (Duration::from_millis(10 * number), number.to_string())).collect();
        let mut search =
            Chaos { best: Lines { nodes: Vec::new(), steps }, seed: 0, attempts: Attempts::of(0) };
        search.drop_steps();
        assert_eq!(search.best.steps.len(), 700);

        shorten_further(&mut search, 500, Chaos::drop_steps);

        assert_eq!((search.best.steps.len(), search.seed), (12, 9));
    }

    #[test]
    fn an_excerpt_begins_with_the_settings_and_cuts_that_still_hold() {
        let lines =
            ["set loss 5%", "isolate a", "set loss 9%", "heal", "crash b", "cut a -> b", "put a", "get b"];
        let steps = (1..).zip(lines).map(|(at, line)| (Duration::from_secs(at), line.to_owned())).collect();

        let excerpt = Lines { nodes: Vec::new(), steps }.excerpt(2, Duration::from_secs(2));

        let shown = Vec::from_iter(excerpt.steps.iter().map(|(at, line)| format!("{at:?} {line}")));
        assert_eq!(shown, ["0ns set loss 9%", "1s cut a -> b", "2s put a", "3s get b"]);
    }
}
