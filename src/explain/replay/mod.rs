//! Writes a scenario in which a key ends with the same value by the same rule.
//!
//! Nodes keep no record of their outages. So the story is not what happened: it is a short one that leads to the same versions,
//! with the same authors, the same order of timestamps, the same votes and the same sides. It says so in its comments.

mod histories;
mod story;
mod values;

use super::cast::KnownCast;
use super::elements::{explain, row_of_element};
use super::facts::{FactsOfKey, RowFacts};
use crate::model::{Key, Policy};
use crate::protocol::conflict::view::{OF_ELEMENTS, RowShape, shape};
use crate::protocol::conflict::{cell, history, order, siblings};
pub use story::ReplayOptions;
use story::ReplayStory;

/// The facts of several members as those of one node that has heard from all of them. `None` without any.
pub fn merged(all: &[&FactsOfKey]) -> Option<FactsOfKey> {
    let mut merged = FactsOfKey { rows: Default::default(), ..(*all.first()?).clone() };
    for (key, theirs) in all.iter().flat_map(|facts| &facts.rows) {
        let policy = if *key == merged.key { merged.policy } else { OF_ELEMENTS };
        let row = merged.rows.entry(key.clone()).or_default();
        let both = [&row.held[..], &theirs.held].concat();
        row.held = match shape(policy) {
            RowShape::Siblings => siblings::merge(&row.held, &theirs.held),
            RowShape::History(_) => history::merge(&row.held, &theirs.held),
            _ if policy == Policy::Counter || cell::applies(policy, &both) => {
                cell::merge(policy, &row.held, &theirs.held)
            }
            _ => order::greatest(&both).into_iter().cloned().collect(),
        };
        // Held versions come first, because only they are sure to have their values.
        row.met.splice(0..0, both.into_iter().filter(|version| !row.held.contains(version)));
        row.met.extend(theirs.met.iter().cloned());
        row.polls.extend(theirs.polls.iter().cloned());
    }
    Some(merged)
}

/// The text of a scenario for the [`merged`] facts of a key, with the members of `cast`.
///
/// # Errors
/// The facts have no version, or they are those of a whole collection, or of an element that its collection hides.
pub fn scenario(facts: &FactsOfKey, cast: &KnownCast, options: &ReplayOptions) -> Result<String, String> {
    let account = explain(facts, options.element.as_deref(), cast);
    if options.element.is_some() && account.rules.iter().any(|rule| ["type", "deadline"].contains(rule)) {
        return Err(
            "the element has expired, or another type hides it; a story of one element cannot show that"
                .to_owned(),
        );
    }
    let mut story = ReplayStory::new(cast, options);
    let (policy, row) = subject(facts, options.element.as_deref(), &mut story)?;
    let ending = match shape(policy) {
        RowShape::Register => values::tell_last_write(&mut story, policy, row, facts.millis),
        RowShape::Siblings => values::tell_siblings(&mut story, row, facts.millis),
        RowShape::History(strategy) => histories::tell(&mut story, strategy, row),
    };
    Ok(story.into_text(&facts.key, policy, &ending, &account.rules))
}

fn subject<'a>(
    facts: &'a FactsOfKey,
    element: Option<&[u8]>,
    story: &mut ReplayStory<'_>,
) -> Result<(Policy, &'a RowFacts), String> {
    let has_versions = |row: &&RowFacts| history::transactions(&row.held).next().is_some();
    let is_element = |key: &Key| key.element().is_some();
    if let Some(name) = element {
        story.admit("The element is played as a key of its own, without the deadline of its collection.");
        let row = row_of_element(facts, name).filter(has_versions);
        return row
            .map(|row| (OF_ELEMENTS, row))
            .ok_or_else(|| "no member has a version of this element".to_owned());
    }
    match facts.rows.get(&facts.key).filter(has_versions) {
        Some(row) => Ok((facts.policy, row)),
        None if facts.rows.keys().any(is_element) => {
            Err("the key holds a collection; name one of its elements".to_owned())
        }
        None => Err("no member has a version of this key".to_owned()),
    }
}
