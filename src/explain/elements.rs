//! The account of a key, which may hold a collection, or of one of its elements.

use super::account::{ITEMS_MAX, ValueAccount};
use super::cast::{KnownCast, value_text};
use super::facts::{FactsOfKey, RowFacts};
use super::rows::{ABSENT, of_row, say_deadline};
use crate::collections::{Element, Lives, stored_name};
use crate::model::collection::{CollectionKind, STREAM_MARK};
use crate::model::{Key, WallTime};
use crate::protocol::conflict::order;
use crate::protocol::conflict::view::OF_ELEMENTS;

/// Why a read of a key has its result. With `element`, it is a read of the field or member of that name, or of the item with that value.
pub fn explain(facts: &FactsOfKey, element: Option<&[u8]>, cast: &KnownCast) -> ValueAccount {
    let none = RowFacts::default();
    let own = of_row(facts.policy, facts.rows.get(&facts.key).unwrap_or(&none), facts.millis, cast);
    let collection = StoredCollection::of(facts);
    match element {
        Some(name) => collection.explain_element(name, &own, cast),
        None if own.shown == ABSENT && collection.elements().next().is_some() => collection.explain_all(cast),
        None => own,
    }
}

/// Whether a row is that of the element with this name, or of an item with this value.
pub(super) fn is_element(key: &Key, row: &RowFacts, name: &[u8]) -> bool {
    match key.element() {
        Some((CollectionKind::List, _)) => {
            row.held.iter().chain(&row.met).any(|it| !it.tombstone && it.value == name)
        }
        Some((_, stored)) => *stored == *stored_name(name),
        None => false,
    }
}

pub(super) fn row_of_element<'a>(facts: &'a FactsOfKey, name: &[u8]) -> Option<&'a RowFacts> {
    StoredCollection::of(facts).find(name).map(|(.., row)| row)
}

/// Such as `the field city`.
pub(super) fn element_name(key: &Key) -> Option<String> {
    let (kind, name) = key.element()?;
    Some(match kind {
        CollectionKind::Hash => format!("the field {}", value_text(name)),
        CollectionKind::Set | CollectionKind::SortedSet => format!("the member {}", value_text(name)),
        CollectionKind::List => "an item".to_owned(),
        CollectionKind::Stream => "an entry".to_owned(),
    })
}

struct StoredCollection<'a> {
    facts: &'a FactsOfKey,
    /// Elements from before this time have expired.
    floor: u64,
    deadline: Option<WallTime>,
}

impl<'a> StoredCollection<'a> {
    fn of(facts: &'a FactsOfKey) -> StoredCollection<'a> {
        let mut lives = Lives::default();
        facts.rows.iter().for_each(|(key, row)| lives.add(key, &row.held));
        let (floor, deadline) = lives.bounds(facts.millis);
        StoredCollection { facts, floor, deadline }
    }

    fn elements(&self) -> impl Iterator<Item = (CollectionKind, &'a Key, &'a RowFacts)> {
        let rows = self
            .facts
            .rows
            .iter()
            .filter(|(key, _)| key.element() != Some((CollectionKind::Stream, STREAM_MARK)));
        rows.filter_map(|(key, row)| Some((key.element()?.0, key, row)))
    }

    fn is_live(&self, key: &Key, row: &RowFacts) -> bool {
        Element::of_row(key, &row.held).is_some_and(|(_, time)| time >= self.floor)
    }

    fn find(&self, name: &[u8]) -> Option<(CollectionKind, &'a Key, &'a RowFacts)> {
        let found = self.elements().filter(|(_, key, row)| is_element(key, row, name));
        found.min_by_key(|(kind, key, row)| (!self.is_live(key, row), *kind))
    }

    /// The type that hides the others.
    fn kind(&self) -> Option<CollectionKind> {
        self.elements().filter(|(_, key, row)| self.is_live(key, row)).map(|(kind, ..)| kind).min()
    }

    fn explain_all(&self, cast: &KnownCast) -> ValueAccount {
        let kind = self.kind();
        let is_shown =
            |(of, key, row): &(CollectionKind, &Key, &RowFacts)| Some(*of) == kind && self.is_live(key, row);
        let count = self.elements().filter(is_shown).count();
        let shown = kind.map_or(ABSENT.to_owned(), |kind| format!("a {} of {count}", kind.name()));
        let mut account = ValueAccount { shown, ..ValueAccount::default() };
        let mut changes =
            Vec::from_iter(self.elements().filter_map(|it| Some((order::greatest(&it.2.held)?, it))));
        changes.sort_by(|one, other| order::compare(other.0, one.0));
        for (version, element @ (kind, key, row)) in changes.iter().take(ITEMS_MAX) {
            let name = element_name(key).unwrap_or_default();
            let has_value =
                is_shown(element) && !matches!(kind, CollectionKind::Set | CollectionKind::Stream);
            let value =
                Element::of_row(key, &row.held).filter(|_| has_value).map(|(it, _)| value_text(&it.value));
            let label = if version.tombstone { "removed" } else { "written" };
            account.say(
                label,
                format!(
                    "{name}{}, by {}",
                    value.map(|it| format!(" = {it}")).unwrap_or_default(),
                    cast.whence_of_element(version)
                ),
            );
            account.sources.push(version.dot);
        }
        account.count_rest("written", changes.len(), "elements; each has its own answer");
        let is_hidden =
            |(of, key, row): &(CollectionKind, &Key, &RowFacts)| Some(*of) != kind && self.is_live(key, row);
        if let (Some((hidden, ..)), Some(kind)) = (self.elements().find(is_hidden), kind) {
            account.rule(
                "type",
                "hides",
                format!("a {} under the same key, because a {} goes first", hidden.name(), kind.name()),
            );
        }
        if self
            .elements()
            .any(|(_, key, row)| Element::of_row(key, &row.held).is_some() && !self.is_live(key, row))
        {
            let text = format!("the elements from before {} have expired", (cast.time)(self.floor));
            account.rule("deadline", "deadline", text);
        }
        self.deadline
            .into_iter()
            .for_each(|deadline| say_deadline(&mut account, deadline, self.facts.millis, cast));
        account
    }

    /// `own` is the account of a string under the same key.
    fn explain_element(&self, name: &[u8], own: &ValueAccount, cast: &KnownCast) -> ValueAccount {
        let Some((kind, key, row)) = self.find(name) else {
            return of_row(OF_ELEMENTS, &RowFacts::default(), 0, cast);
        };
        // The deadline of an element is that of its collection.
        let mut account = of_row(OF_ELEMENTS, &with_names(kind, key, row), 0, cast);
        if let Some(removal) = order::greatest(&row.held).filter(|version| version.tombstone) {
            let mut removed = ValueAccount { lines: Vec::new(), decisions: Vec::new(), ..account };
            removed.say("removed", format!("by {}", cast.whence_of_element(removal)));
            let time = (cast.time)(removal.stamp.millis);
            removed.say(
                "beats",
                format!("the writes up to the timestamp {time}, which it has seen; a later one wins"),
            );
            return removed;
        }
        if account.shown == ABSENT {
            return account;
        }
        let first = self.kind().filter(|first| *first != kind).map(CollectionKind::name);
        if !self.is_live(key, row) {
            account.shown = ABSENT.to_owned();
            say_deadline(&mut account, WallTime(self.floor), self.facts.millis, cast);
        } else if let Some(first) = (own.shown != ABSENT).then_some("string").or(first) {
            account.shown = ABSENT.to_owned();
            account.rule(
                "type",
                "hidden",
                format!("by a {first} under the same key, which goes before a {}", kind.name()),
            );
        } else {
            self.deadline
                .into_iter()
                .for_each(|deadline| say_deadline(&mut account, deadline, self.facts.millis, cast));
        }
        account
    }
}

/// The member of a set has no value, so it stands for itself.
fn with_names(kind: CollectionKind, key: &Key, row: &RowFacts) -> RowFacts {
    let mut row = row.clone();
    if let Some((_, name)) = key.element().filter(|_| kind == CollectionKind::Set) {
        for version in row.held.iter_mut().chain(&mut row.met).filter(|version| !version.tombstone) {
            version.value = Element::decode(name, version.value.clone()).name;
        }
    }
    row
}
