//! Answers about a whole collection. Each element is judged like a string (docs/conflicts.md, Collections).

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::case::{Breach, Case, Ruling, quoted};
use crate::keys::{Kind, Register, Write};
use crate::names::Rule;
use crate::values::{Slot, unwritten};

impl<'a> Case<'a> {
    fn registers(&self, kind: Kind) -> impl Iterator<Item = (&'a Bytes, &'a Register)> {
        self.subject.facts.elements.get(&kind).into_iter().flatten().take_while(|_| self.steps.get() > 0)
    }

    pub fn register(&self, kind: Kind, name: &Bytes) -> Option<&'a Register> {
        self.subject.facts.elements.get(&kind)?.get(name)
    }

    pub fn judge_element(&self, kind: Kind, name: &Bytes, found: Option<&Bytes>) -> Ruling {
        self.steps.set(self.steps.get().saturating_sub(1));
        let ruling = match self.register(kind, name) {
            Some(register) => self.judge_value(Slot { register, kind: Some(kind) }, found),
            None => found.map_or(Ok(()), |_| Err(unwritten())),
        };
        let verb = if found.is_some() { "with" } else { "without" };
        ruling.map_err(|breach| Breach {
            text: format!("{verb} the element {}, {}", quoted(name), breach.text),
            ..breach
        })
    }

    pub fn judge_elements(&self, kind: Kind, found: &[(Bytes, Bytes)]) -> Ruling {
        let mut counts: BTreeMap<&Bytes, usize> = BTreeMap::new();
        for (name, value) in found {
            self.judge_element(kind, name, Some(value))?;
            let count = counts.entry(name).or_default();
            *count += 1;
            if *count > self.register(kind, name).map_or(0, |register| copies_max(kind, register)) {
                return Err(Breach {
                    rule: Rule::Elements,
                    text: format!("with {} too often", quoted(name)),
                });
            }
        }
        for (name, _) in self.registers(kind).filter(|(name, _)| !counts.contains_key(name)) {
            self.judge_element(kind, name, None)?;
        }
        if kind == Kind::List { self.judge_order(found) } else { Ok(()) }
    }

    /// Pushed items are ordered by time.
    fn judge_order(&self, items: &[(Bytes, Bytes)]) -> Ruling {
        let only_append = |(name, _): &(Bytes, Bytes)| match &self.register(Kind::List, name)?.puts[..] {
            [push] if push.is_append => Some(push),
            _ => None,
        };
        let pushes: Vec<&Write> = items.iter().filter_map(only_append).collect();
        let is_swapped = |pair: &&[&Write]| {
            let is_same_call = pair[0].at.operation == pair[1].at.operation;
            let is_earlier = pair[1].stamps.1 < pair[0].stamps.0 && !self.may_see(pair[0], pair[1].at);
            is_earlier || is_same_call && self.saw(pair[1], pair[0].at)
        };
        match pushes.windows(2).find(is_swapped) {
            Some(pair) => {
                let text = format!(
                    "with the item of {} before that of {}",
                    self.describe(pair[0]),
                    self.describe(pair[1])
                );
                Err(Breach { rule: Rule::PushOrder, text })
            }
            None => Ok(()),
        }
    }

    pub fn judge_count(&self, kind: Kind, found: usize) -> Ruling {
        let mut least = 0;
        let mut most = 0;
        for (name, register) in self.registers(kind) {
            least += usize::from(self.judge_element(kind, name, None).is_err());
            let mut values = self.possible(&register.puts).filter_map(Write::value);
            let may_exist = self.possible(&register.adds).next().is_some()
                || values.any(|value| self.judge_element(kind, name, Some(value)).is_ok());
            most += if may_exist { copies_max(kind, register) } else { 0 };
        }
        if (least..=most).contains(&found) {
            return Ok(());
        }
        Err(Breach { rule: Rule::Elements, text: format!("although it must have {least} to {most}") })
    }

    /// A command gets `WRONGTYPE` only if the key can have another type.
    pub fn judge_wrong_type(&self, asked: Option<Kind>) -> Ruling {
        let facts = self.subject.facts;
        let others = facts.elements.iter().filter(|(kind, _)| Some(**kind) != asked);
        let mut registers =
            others.flat_map(|(_, elements)| elements.values()).chain(asked.map(|_| &facts.string));
        if registers.any(|register| {
            self.possible(&register.puts).chain(self.possible(&register.adds)).next().is_some()
        }) {
            return Ok(());
        }
        Err(Breach {
            rule: Rule::Types,
            text: "although no write of another type can have reached it".to_owned(),
        })
    }
}

/// Only a list can have the same element several times.
fn copies_max(kind: Kind, register: &Register) -> usize {
    if kind == Kind::List { register.puts.len() } else { 1 }
}
