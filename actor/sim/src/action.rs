//! The meaning of one step of a scenario: a fault, or a request of a client.

use crate::parts::faults::FaultStep;
use crate::parts::operands::Operands;
use crate::parts::verbs::{FAULT_VERBS, fault_verb};
use crate::parts::words::{SyntaxError, Word, words};
use crate::verb::Verb;

/// Marks a fault whose name a system uses for a verb of its own.
pub(crate) const FAULT: &str = "fault";

pub(crate) enum Action<R> {
    Fault(FaultStep),
    Request {
        /// The position of the node in the scenario.
        node: usize,
        request: R,
        /// The reply as `Debug` prints it.
        expected: Option<String>,
    },
}

impl<R> Action<R> {
    /// Reads a step without its time.
    pub fn read(line: &str, nodes: &[String], verbs: &[Verb<R>]) -> Result<Action<R>, SyntaxError> {
        let words = words(line)?;
        let mut line = Operands::new(&words, nodes, line.chars().count());
        let is_marked = words.get(1).and_then(fault_verb).is_some() && line.skip(FAULT);
        let name = line.word("a verb")?;
        if let Some(verb) = verbs.iter().find(|verb| name.is(verb.name()) && !is_marked) {
            let read = |keyword| Action::request(verb, Operands::new(line.words, nodes, line.end), keyword);
            // The verb itself may have an operand `is`.
            return read("expect").or_else(|error| read("is").ok().filter(Action::expects).ok_or(error));
        }
        let known = verbs.iter().map(Verb::name).chain(FAULT_VERBS.iter().map(|verb| verb.word));
        let fault = (fault_verb(name).ok_or_else(|| name.unknown("verb", known))?.read)(&mut line)?;
        line.finish().map(|()| Action::Fault(fault))
    }

    fn request(verb: &Verb<R>, mut line: Operands<'_>, keyword: &str) -> Result<Action<R>, SyntaxError> {
        let (node, mut expected) = (line.node()?, None);
        if let [operands @ .., word, Word { text, .. }] = line.words
            && word.is(keyword)
        {
            (line.words, line.end, expected) = (operands, word.at, Some(text.clone()));
        } else if let Some(word) = line.words.iter().rev().skip(2).find(|word| word.is(keyword)) {
            return Err(
                word.error("expected one reply after 'expect'; put a reply with blanks in double quotes")
            );
        }
        let request = (verb.read)(&mut line)?;
        line.finish().map(|()| Action::Request { node, request, expected })
    }

    fn expects(&self) -> bool {
        matches!(self, Action::Request { expected: Some(_), .. })
    }
}

/// Whether a step begins with one of these verbs.
pub(crate) fn is_request<R>(line: &str, verbs: &[Verb<R>]) -> bool {
    verbs.iter().any(|verb| line.split_whitespace().next() == Some(verb.name()))
}

/// A fault as a system with these verbs writes it.
pub(crate) fn marked<R>(fault: &str, verbs: &[Verb<R>]) -> String {
    if is_request(fault, verbs) { format!("{FAULT} {fault}") } else { fault.to_owned() }
}
