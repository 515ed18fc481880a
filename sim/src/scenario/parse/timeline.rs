//! The `timeline` and `check` sections: one step or check per line, and blocks of steps that repeat.

use std::time::Duration;

use reknit_actor_sim::parts::verbs::{ROUND, repeat_head};
use serde_saphyr::Spanned;

use super::super::figures::{duration, show_duration};
use super::super::lexer::{LineReader, SyntaxError, words};
use super::super::mistakes::check_step;
use super::super::power::PowerStates;
use super::super::sites::shapes_network;
use super::super::tree::Tree;
use super::super::verbs::{read_check, read_step};
use super::super::{Expectation, Scenario, Step, Timed};
use super::{ParseResult, STEPS_MAX, SourceText, VALUE_BYTES_MAX};

/// The steps read so far, and the state of the nodes after them.
struct TimelineState {
    nodes: Vec<String>,
    has_sites: bool,
    power: PowerStates,
    steps: Vec<Timed>,
    /// The keys that `import-sparse` adds. Each counts as a step.
    imported: u64,
    value_bytes: usize,
}

/// One repetition of a `repeat` block.
#[derive(Clone, Copy)]
struct Repetition {
    number: u32,
    delay: Duration,
}

impl SourceText<'_> {
    pub(super) fn timeline(&self, value: &Spanned<Tree>, scenario: &Scenario) -> ParseResult<Vec<Timed>> {
        let mut progress = TimelineState {
            nodes: scenario.all_nodes().cloned().collect(),
            has_sites: scenario.sites.are_used(),
            power: PowerStates::of(scenario),
            steps: scenario.timeline.clone(),
            imported: 0,
            value_bytes: 0,
        };
        for Timed { step, .. } in &scenario.timeline {
            progress.power.play(step).map_err(|message| self.error(value.referenced, 0, message))?;
        }
        for item in self.list(value)? {
            match &item.value {
                Tree::Map(entries) if entries.iter().any(|(head, _)| head.value.starts_with("repeat ")) => {
                    let [(head, steps)] = &entries[..] else {
                        return self.wrong(item, "one 'repeat' with a list of steps");
                    };
                    self.repeat(head, steps, &mut progress)?;
                }
                _ => self.step(item, None, &mut progress)?,
            }
        }
        Ok(progress.steps)
    }

    /// Reads `repeat COUNT every TIME: [steps]`. The times in the block are those of the first repetition.
    fn repeat(
        &self,
        head: &Spanned<String>,
        steps: &Spanned<Tree>,
        progress: &mut TimelineState,
    ) -> ParseResult<()> {
        let (count, every) = repeat_head(&head.value).map_err(|error| self.at(head.referenced, error))?;
        let steps = self.list(steps)?;
        for number in 0..count {
            let repetition = Repetition { number, delay: every * number };
            for item in steps {
                self.step(item, Some(repetition), progress)?;
            }
        }
        Ok(())
    }

    fn step(
        &self,
        item: &Spanned<Tree>,
        repetition: Option<Repetition>,
        progress: &mut TimelineState,
    ) -> ParseResult<()> {
        let located = |error| self.at(item.referenced, error);
        let mut words = words(self.line(item)?).map_err(located)?;
        if let Some(Repetition { number, .. }) = repetition {
            words.iter_mut().for_each(|word| word.text = word.text.replace(ROUND, &number.to_string()));
        }
        let mut line = LineReader::new(&words, &progress.nodes);
        let time =
            |text: &str| duration(text).map_err(|message| format!("a step begins with its time: {message}"));
        let at = line.figure("a time such as 5s", time).map_err(located)?;
        let at = at + repetition.map_or(Duration::ZERO, |repetition| repetition.delay);
        if let Some(last) = progress.steps.last().filter(|last| last.at > at) {
            let (last, at) = (show_duration(last.at), show_duration(at));
            let message = format!("steps must be in time order, but {at} comes after {last}");
            return Err(self.error(item.referenced, 0, message));
        }
        let verb = line.peek().map_or(0, |word| word.at);
        for step in read_step(at, &mut line).map_err(located)? {
            if progress.has_sites && shapes_network(&step) {
                let message = "sites have their own links, so this step does not apply; use 'cut', 'isolate' or 'partition'";
                return Err(located(SyntaxError { at: verb, message: message.to_owned() }));
            }
            progress.power.play(&step).map_err(|message| located(SyntaxError { at: verb, message }))?;
            check_step(&step).map_err(|message| located(SyntaxError { at: verb, message }))?;
            match &step {
                Step::Put { value, .. } => progress.value_bytes += value.len(),
                Step::ImportSparse { count, .. } => progress.imported += count,
                _ => {}
            }
            progress.steps.push(Timed { at, step });
        }
        if progress.value_bytes > VALUE_BYTES_MAX {
            return Err(self.error(
                item.referenced,
                0,
                format!("the values have more than {VALUE_BYTES_MAX} bytes together"),
            ));
        }
        if progress.steps.len() + progress.imported as usize > STEPS_MAX {
            return Err(self.error(item.referenced, 0, format!("found more than {STEPS_MAX} steps")));
        }
        Ok(())
    }

    pub(super) fn check(&self, value: &Spanned<Tree>, scenario: &Scenario) -> ParseResult<Vec<Expectation>> {
        let nodes: Vec<String> = scenario.all_nodes().cloned().collect();
        let mut checks = Vec::new();
        for item in self.list(value)? {
            let located = |error| self.at(item.referenced, error);
            let words = words(self.line(item)?).map_err(located)?;
            checks.push(read_check(&mut LineReader::new(&words, &nodes)).map_err(located)?);
        }
        Ok(checks)
    }

    fn line<'t>(&self, item: &'t Spanned<Tree>) -> ParseResult<&'t str> {
        match &item.value {
            Tree::Text(text) => Ok(text),
            // YAML reads `- 1s put a k x: y` as a mapping.
            Tree::Map(_) => self.wrong(item, "a line of text; a line that contains ': ' needs quotes"),
            Tree::Nothing | Tree::List(_) => self.wrong(item, "a line of text"),
        }
    }
}
