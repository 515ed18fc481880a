//! The answer to the question why a node shows a value.

use std::fmt;

use super::cast::value_text;
use crate::model::Dot;

/// Of a longer list, an account names this many items, and counts the others.
pub(super) const ITEMS_MAX: usize = 4;

/// What a read returns, and why.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ValueAccount {
    /// The result of a read, such as `blue`, `absent` or `red and blue`.
    pub shown: String,
    /// The reasons.
    pub lines: Vec<AccountLine>,
    /// The rules that have decided: `timestamp`, `delete`, `vote`, `age`, `dot`, `side`, `majority`, `strategy`, `siblings`, `sum`,
    /// `type` or `deadline`.
    pub rules: Vec<&'static str>,
    /// Each decision between versions as a sentence of its own.
    pub decisions: Vec<String>,
    /// The stored versions from which the result comes.
    pub sources: Vec<Dot>,
}

/// One reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccountLine {
    /// One word, such as `written` or `beats`.
    pub label: &'static str,
    /// The rest of the line.
    pub text: String,
}

impl ValueAccount {
    /// Adds a line, unless it is there already.
    pub fn say(&mut self, label: &'static str, text: String) {
        let line = AccountLine { label, text };
        if !self.lines.contains(&line) {
            self.lines.push(line);
        }
    }

    /// The whole answer. `place` names the node or the moment, and `key` is the key as the user writes it.
    pub fn text(&self, place: &str, key: &str, element: Option<&[u8]>) -> String {
        let element = element.map(|name| format!("{} in ", value_text(name))).unwrap_or_default();
        let lines = self.lines.iter().map(|line| format!("\n{line}"));
        format!("At {place}, {element}{key} is {}.{}", self.shown, lines.collect::<String>())
    }

    /// Adds a line that names a rule.
    pub(super) fn rule(&mut self, rule: &'static str, label: &'static str, text: String) {
        if !self.rules.contains(&rule) {
            self.rules.push(rule);
        }
        self.say(label, text);
    }

    /// Counts the items of a list beyond [`ITEMS_MAX`].
    pub(super) fn count_rest(&mut self, label: &'static str, all: usize, things: &str) {
        if all > ITEMS_MAX {
            self.say(label, format!("and {} more {things}", all - ITEMS_MAX));
        }
    }
}

impl fmt::Display for AccountLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "  {:<9}{}", self.label, self.text)
    }
}

/// Such as `a`, `a and b`, or `a, b and c`.
pub(super) fn listed(items: impl IntoIterator<Item = String>) -> String {
    let mut items = Vec::from_iter(items);
    if items.len() > 2 * ITEMS_MAX {
        let rest = items.split_off(2 * ITEMS_MAX - 1).len();
        items.push(format!("{rest} more"));
    }
    match items.split_last() {
        Some((last, [])) => last.clone(),
        Some((last, others)) => format!("{} and {last}", others.join(", ")),
        None => "nobody".to_owned(),
    }
}
