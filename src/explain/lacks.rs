//! The writes that a stale node lacks.

use super::account::{ITEMS_MAX, ValueAccount, listed};
use super::cast::{KnownCast, write_id};
use super::elements::{element_name, is_element};
use super::facts::{FactsOfKey, RowFacts};
use super::rows::joined;
use crate::model::{Key, Policy, Version};
use crate::protocol::conflict::view::{OF_ELEMENTS, RowShape, shape};
use crate::protocol::conflict::{cell, history, order, siblings};

/// A version that would change a row, and that other nodes have.
#[derive(Clone, Debug)]
pub struct Lack {
    /// The key of the row.
    pub key: Key,
    /// The version.
    pub version: Version,
    /// These nodes.
    pub holders: Vec<String>,
}

/// Adds to an account what its node lacks of the facts of `others`, and returns that; the latest first.
pub fn lacks(
    account: &mut ValueAccount,
    own: &FactsOfKey,
    element: Option<&[u8]>,
    others: &[(&str, &FactsOfKey)],
    cast: &KnownCast,
) -> Vec<Lack> {
    let (mut lacks, none) = (Vec::<Lack>::new(), RowFacts::default());
    for (name, facts) in others {
        let is_asked =
            |key: &Key, row| element.is_none_or(|name| key.element().is_none() || is_element(key, row, name));
        for (key, theirs) in facts.rows.iter().filter(|(key, row)| is_asked(key, row)) {
            let policy = if *key == own.key { own.policy } else { OF_ELEMENTS };
            let row = own.rows.get(key).unwrap_or(&none);
            for version in theirs.held.iter().filter(|version| would_change(policy, row, version, own.millis))
            {
                match lacks.iter_mut().find(|lack| lack.key == *key && lack.version.dot == version.dot) {
                    Some(lack) => lack.holders.push((*name).to_owned()),
                    None => lacks.push(Lack {
                        key: key.clone(),
                        version: version.clone(),
                        holders: vec![(*name).to_owned()],
                    }),
                }
            }
        }
    }
    lacks.sort_by(|one, other| order::compare(&other.version, &one.version));
    for lack in lacks.iter().take(ITEMS_MAX) {
        let verb = if lack.holders.len() == 1 { "has" } else { "have" };
        account
            .say("lacks", format!("{}, which {} {verb}", lack.text(own, cast), listed(lack.holders.clone())));
    }
    account.count_rest("lacks", lacks.len(), "versions");
    lacks
}

impl Lack {
    fn text(&self, own: &FactsOfKey, cast: &KnownCast) -> String {
        let Lack { key, version, .. } = self;
        let name = match cell::of(version) {
            Some(cell) if cell.is_counted && !version.tombstone => {
                format!("the sum {}", cast.name(version, false))
            }
            Some(_) if !version.tombstone => format!("a change of the deadline by {}", cast.author(version)),
            _ => cast.name(version, !version.is_live_at(own.millis)),
        };
        match element_name(key) {
            _ if *key == own.key => name,
            Some(element) if version.value.is_empty() && !version.tombstone => {
                format!("{element} ({})", cast.whence(version))
            }
            Some(element) => format!("{name} for {element}"),
            None => format!("a change of the deadline ({})", cast.whence(version)),
        }
    }
}

/// Whether a version of another node is news to a row. One that the row has beaten, or that changes nothing, is none.
fn would_change(policy: Policy, row: &RowFacts, new: &Version, millis: u64) -> bool {
    let is_absent = row.held.is_empty();
    // A node that has collected a delete still knows it.
    let is_beaten = |old: &Version| is_absent && !old.is_live_at(millis) && !order::beats(new, old);
    if row.held.iter().any(|held| held.dot == new.dot)
        || new.side_note().is_some()
        || row.met.iter().any(is_beaten)
    {
        return false;
    }
    match shape(policy) {
        _ if is_absent => new.is_live_at(millis) && !new.deletes_history(),
        RowShape::Siblings => !row.held.iter().any(|held| siblings::replaces(held).contains(new.dot)),
        RowShape::History(_) => !history::knows(&row.held, new.dot),
        RowShape::Register => {
            let both = [&row.held[..], std::slice::from_ref(new)].concat();
            let has_cells = policy == Policy::Counter || cell::applies(policy, &both);
            let effect = |held: &[Version]| {
                let all = joined(policy, held, millis)?;
                Some(((!has_cells).then(|| write_id(&all)), all.tombstone, all.expires_at, all.value))
            };
            effect(&both) != effect(&row.held)
        }
    }
}
