//! Reads the operands of a step from left to right.

use std::str::FromStr;

use super::words::{SyntaxError, Word};

/// The rest of a line of a scenario. Blanks separate operands, and double quotes enclose one that contains blanks.
#[derive(Debug)]
pub struct Operands<'a> {
    pub(crate) words: &'a [Word],
    nodes: &'a [String],
    /// The position at which the line ends.
    pub(crate) end: usize,
}

impl Operands<'_> {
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
}

/// For the simulators. Like all parts, these may change with any release.
#[doc(hidden)]
impl<'a> Operands<'a> {
    pub fn new(words: &'a [Word], nodes: &'a [String], end: usize) -> Self {
        Operands { words, nodes, end }
    }

    pub fn nodes(&self) -> &'a [String] {
        self.nodes
    }

    pub fn peek(&self) -> Option<&'a Word> {
        self.words.first()
    }

    /// An error that the line ends where `what` was expected.
    pub fn ends(&self, what: &str) -> SyntaxError {
        SyntaxError { at: self.end, message: format!("the line ends where {what} was expected") }
    }

    /// Fails if an operand is left.
    pub fn finish(&self) -> Result<(), SyntaxError> {
        let surplus =
            |word: &Word| word.error(format!("found '{}', expected the end of the line", word.text));
        self.peek().map(surplus).map_or(Ok(()), Err)
    }

    pub fn word(&mut self, what: &str) -> Result<&'a Word, SyntaxError> {
        self.words.split_off_first().ok_or_else(|| self.ends(what))
    }

    /// Takes all operands that are left.
    pub fn rest(&mut self) -> &'a [Word] {
        std::mem::take(&mut self.words)
    }

    pub fn figure<T>(
        &mut self,
        what: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SyntaxError> {
        let word = self.word(what)?;
        read(&word.text).map_err(|message| word.error(message))
    }

    /// Takes one of these keywords, and returns its value.
    pub fn choice<T: Copy>(&mut self, kind: &str, choices: &[(&str, T)]) -> Result<T, SyntaxError> {
        let word = self.word(&format!("a {kind}"))?;
        let found = choices.iter().find(|(name, _)| word.is(name));
        found
            .map(|(_, value)| *value)
            .ok_or_else(|| word.unknown(kind, choices.iter().map(|(name, _)| *name)))
    }

    /// Takes the name of a node, and returns its number.
    pub fn node(&mut self) -> Result<usize, SyntaxError> {
        let word = self.word("a node")?;
        let found = self.nodes.iter().position(|node| *node == word.text);
        found.ok_or_else(|| word.unknown("node", self.nodes.iter().map(String::as_str)))
    }

    /// Takes the name of a node.
    pub fn name(&mut self) -> Result<String, SyntaxError> {
        Ok(self.nodes[self.node()?].clone())
    }

    /// Takes this keyword, which must come next.
    pub fn keyword(&mut self, expected: &str) -> Result<(), SyntaxError> {
        let word = self.word(&format!("'{expected}'"))?;
        if word.is(expected) {
            Ok(())
        } else {
            Err(word.error(format!("found '{}', expected '{expected}'", word.text)))
        }
    }

    /// Takes this keyword if it comes next.
    pub fn skip(&mut self, keyword: &str) -> bool {
        self.peek().is_some_and(|word| word.is(keyword)) && self.words.split_off_first().is_some()
    }

    /// Takes the two or more groups of nodes in `a b | c`.
    pub fn sides(&mut self) -> Result<Vec<Vec<usize>>, SyntaxError> {
        let mut sides = vec![vec![self.node()?]];
        while !self.is_empty() || sides.len() < 2 {
            if self.peek().is_none_or(|word| word.is("|")) {
                self.word("'|' and another side")?;
                sides.push(Vec::new());
            }
            sides.last_mut().expect("there is one").push(self.node()?);
        }
        Ok(sides)
    }
}
