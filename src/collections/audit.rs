//! Compares the index with the rows: a range at a time for the scrub, and all of it for the simulator.

use std::ops::Bound;

use itertools::Itertools;

use super::census;
use super::element::Element;
use super::entries::{below, borrowed};
use super::head::{head_by_rows, head_of};
use super::index::{CollectionIndex, indexed_record, score_in};
use super::life::Lives;
use super::section::{INDEX, SectionId};
use super::summary::OwnerSummary;
use crate::model::Key;
use crate::model::collection::LIFE;
use crate::storage::rows::walk::{RecordNeed, RecordWalk};
use crate::storage::{Range, Read, StorageError};

const ALL: Range<'static> = (Bound::Unbounded, Bound::Unbounded);

impl CollectionIndex {
    /// The owners whose rows in a range differ from their entries.
    pub fn wrong_owners(store: &dyn Read, range: Range<'_>) -> Result<Vec<Key>, StorageError> {
        let keys: Vec<Key> = RecordWalk::new(store, range, false, RecordNeed::HEADS, 16)
            .map_ok(|(key, _)| key)
            .try_collect()?;
        let mut wrong = Vec::new();
        for (owner, keys) in &keys.iter().chunk_by(|key| key.owner()) {
            let Some(owner) = owner else { continue };
            let summary = OwnerSummary::load(store, &owner)?.unwrap_or_default();
            let mut is_right = !summary.is_corrupt;
            for key in keys.filter(|_| summary.is_tidy() && !summary.is_removing) {
                is_right &= is_indexed(store, &owner, &summary, key)?;
            }
            wrong.extend((!is_right).then_some(owner));
        }
        Ok(wrong)
    }

    /// Whether an earlier release has left a large section of this owner without a tally. Any edit begins one.
    pub fn lacks_tally(&self, store: &dyn Read, owner: &Key) -> Result<bool, StorageError> {
        let sections = OwnerSummary::load(store, owner)?.unwrap_or_default().sections;
        Ok(sections.iter().any(|section| section.needs_tally(self.width())))
    }

    /// The owners that may have rows in a range.
    pub fn owners_in(store: &dyn Read, from: &[u8], to: Option<&[u8]>) -> Result<Vec<Key>, StorageError> {
        let [_, end] = below(b"/s");
        let from = Bound::Included([b"/s", crate::model::collection::owner_of(from)].concat());
        let range = [from, to.map_or(end, |to| Bound::Excluded([b"/s", to].concat()))];
        let rows = store.scan(INDEX, borrowed(&range), usize::MAX, false)?;
        Ok(rows.iter().filter_map(|(key, _)| super::summary::owner_in(key, 2)).collect())
    }
}

fn is_indexed(
    store: &dyn Read,
    owner: &Key,
    summary: &OwnerSummary,
    key: &Key,
) -> Result<bool, StorageError> {
    if let Some([LIFE, ..]) = key.row_part() {
        return Ok(Lives::load(store, owner)?
            .ok()
            .is_none_or(|lives| lives.boundaries() == summary.boundaries));
    }
    let record = indexed_record(store, key)?;
    let Some((kind, name)) = key.element().filter(|_| record.is_sound()) else { return Ok(true) };
    let entry = |id, rank| {
        summary.section(id).map_or(Ok(None), |section| section.get(store, owner, &id.place(rank, name)))
    };
    let entries =
        (entry(SectionId::Names(kind), 0)?.map(score_in), entry(SectionId::Hidden, kind.tag().into())?);
    Ok(match (Element::of_row(key, record.versions()), entries) {
        (Some((element, time)), (Some(score), None)) => {
            score == element.score_rank(kind)
                && summary.shown_times.is_some_and(|(oldest, newest)| (oldest..=newest).contains(&time))
                && score.map(|rank| entry(SectionId::Scores, rank)).transpose()? != Some(None)
        }
        (Some((_, time)), (None, Some(_))) => time < summary.hidden_before,
        (None, (None, hidden)) => hidden.is_some() == Element::is_dropped(record.versions()),
        _ => false,
    })
}

/// Describes the first difference between the index of a replica and its rows.
///
/// # Errors
/// The disk is broken.
pub fn check_index(store: &dyn Read) -> Result<Option<String>, StorageError> {
    let (mut wrong, mut entries) = (CollectionIndex::wrong_owners(store, ALL)?.pop(), Some(0));
    OwnerSummary::for_each(store, |owner| {
        let summary = OwnerSummary::load(store, &owner)?.unwrap_or_default();
        let mut is_right =
            head_of(store, &owner, &summary, summary.floor)? == head_by_rows(store, &owner, summary.floor)?;
        entries = entries.filter(|_| summary.is_tidy());
        for section in summary.sections.iter().filter(|section| section.count > 0) {
            let places = section.places(store, &owner, ALL, usize::MAX, false)?;
            is_right &= places.len() as u64 == section.count
                && [places.first(), places.last()] == section.ends.each_ref().map(Some);
            for (index, place) in places.iter().enumerate().step_by(places.len() / 16 + 1) {
                is_right &= section.count_in(store, &owner, &(Vec::new()..place.clone()))? == index as u64
                    && section.select(store, &owner, &section.span(), index as u64)?.as_ref() == Some(place);
            }
            entries = entries.map(|entries| entries + places.len());
        }
        wrong = wrong.take().or((!is_right).then_some(owner));
        Ok(())
    })?;
    let stored = store.scan(INDEX, borrowed(&below(b"/e")), usize::MAX, false)?.len();
    Ok(if let Some(owner) = wrong {
        Some(format!("the index of {owner} differs from its rows: {:?}", OwnerSummary::load(store, &owner)?))
    } else if census::load(store)?.unwrap_or_default() != census::recount(store)?.unwrap_or_default() {
        Some("the stored number of collections differs from their summaries".into())
    } else {
        entries
            .filter(|entries| *entries != stored)
            .map(|entries| format!("the index has {stored} entries instead of {entries}"))
    })
}
