//! The verbs of scenarios, and the reader of their operands.

use std::str::FromStr;

use crate::parts::words::{SyntaxError, Word};

/// An operation that scenarios can name. `R` is the request that it stands for.
#[derive(Debug)]
pub struct Verb<R> {
    /// The name and the operands, such as `add NODE AMOUNT`. The first operand is the node that gets the request.
    pub syntax: &'static str,
    /// One sentence for the help and the JSON schema.
    pub meaning: &'static str,
    /// Reads the operands after the node.
    pub read: fn(&mut Operands<'_>) -> Result<R, SyntaxError>,
}

impl<R> Verb<R> {
    pub(crate) fn name(&self) -> &'static str {
        self.syntax.split(' ').next().unwrap_or_default()
    }
}

/// The rest of a line of a scenario. Blanks separate operands, and double quotes enclose one that contains blanks.
#[derive(Debug)]
pub struct Operands<'a> {
    pub(crate) words: &'a [Word],
    pub(crate) nodes: &'a [String],
    /// The length of the line in characters.
    pub(crate) end: usize,
}

impl<'a> Operands<'a> {
    /// Takes the next operand. `what` describes it in errors, such as `an amount`.
    ///
    /// # Errors
    /// The line ends, or the operand is no `T`.
    pub fn take<T: FromStr>(&mut self, what: &str) -> Result<T, SyntaxError> {
        self.figure(what, |text| text.parse().map_err(|_| format!("found '{text}', expected {what}")))
    }

    /// Whether all operands are taken.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    pub(crate) fn word(&mut self, what: &str) -> Result<&'a Word, SyntaxError> {
        let ends =
            || SyntaxError { at: self.end, message: format!("the line ends where {what} was expected") };
        self.words.split_off_first().ok_or_else(ends)
    }

    pub(crate) fn figure<T>(
        &mut self,
        what: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SyntaxError> {
        let word = self.word(what)?;
        read(&word.text).map_err(|message| word.error(message))
    }

    /// Takes one of these keywords, and returns its value.
    pub(crate) fn choice<T: Copy>(&mut self, kind: &str, choices: &[(&str, T)]) -> Result<T, SyntaxError> {
        let word = self.word(&format!("a {kind}"))?;
        let found = choices.iter().find(|(name, _)| word.is(name));
        found
            .map(|(_, value)| *value)
            .ok_or_else(|| word.unknown(kind, choices.iter().map(|(name, _)| *name)))
    }

    /// Takes the name of a node, and returns its number.
    pub(crate) fn node(&mut self) -> Result<usize, SyntaxError> {
        let nodes: Vec<(&str, usize)> = self.nodes.iter().map(String::as_str).zip(0..).collect();
        self.choice("node", &nodes)
    }
}
