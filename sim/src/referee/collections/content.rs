//! Everything that a node holds under one key: a string, elements of all types, and a deadline.

use std::cmp::Ordering;
use std::fmt;
use std::ops::Range;

use bytes::{Buf, Bytes};
use reknit::internals::model::collection::CollectionKind::{self, Hash, List, Set, SortedSet, Stream};
use reknit::internals::model::{Dot, Key, Version};

use super::rows::value_of;
use super::shared_list::SharedList;

/// Names the element that keeps the last id of a stream.
const STREAM_MARK: &[u8] = &[0xff; 17];
/// A longer name stands before the value, with its length.
const NAME_BYTES_MAX: usize = 256;

/// Of types under one key, the first hides the others.
const KINDS: [CollectionKind; 5] = [Hash, Set, SortedSet, List, Stream];

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct KeyContent {
    /// A value with its deadline.
    pub string: Option<(Bytes, Option<u64>)>,
    /// For each type, in the order of that type.
    pub elements: [SharedList<ModelElement>; KINDS.len()],
    /// The members of the sorted set with their scores, in the order of their names.
    pub scores: SharedList<(Bytes, Bytes)>,
    pub has_stream_mark: bool,
    /// The elements that a late renewal would bring back, sorted.
    pub expired: SharedList<(CollectionKind, Bytes)>,
    pub deadline: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ModelElement {
    pub name: Bytes,
    pub value: Bytes,
    /// The versions of its row; none if a command has just written it.
    pub dots: Vec<Dot>,
}

/// The element that a row stands for.
#[derive(Debug)]
pub(super) struct StoredElement {
    kind: CollectionKind,
    element: ModelElement,
    /// The time of its latest write or increment that counts.
    time: u64,
}

impl ModelElement {
    pub fn new(name: Bytes, value: Bytes) -> ModelElement {
        ModelElement { name, value, dots: Vec::new() }
    }

    pub fn score(&self) -> f64 {
        String::from_utf8_lossy(&self.value).parse().unwrap_or(0.0)
    }

    /// The order of stored elements. The names of items and entries are their positions.
    fn order(&self, other: &ModelElement, kind: CollectionKind) -> Ordering {
        let scores = if kind == SortedSet { self.score().total_cmp(&other.score()) } else { Ordering::Equal };
        scores.then_with(|| self.name.cmp(&other.name))
    }
}

impl StoredElement {
    /// `None` if the row has no value, or is no element.
    pub fn of(key: &Key, row: &[Version]) -> Option<StoredElement> {
        let (kind, name) = key.element()?;
        let (mut value, time) = value_of(row)?;
        let mut name = Bytes::copy_from_slice(name);
        if name.len() > NAME_BYTES_MAX {
            let length = value.get_u32();
            name = value.split_to(length as usize);
        }
        let value = if kind == Stream { Bytes::new() } else { value };
        let dots = row.iter().map(|version| version.dot).collect();
        Some(StoredElement { kind, element: ModelElement { name, value, dots }, time })
    }
}

impl KeyContent {
    /// Adds the element of a row. It has expired if it is older than `floor`.
    pub fn add_stored(&mut self, stored: &StoredElement, floor: u64) {
        let StoredElement { kind, element, time } = stored;
        if element.name == STREAM_MARK {
            self.has_stream_mark = *time >= floor;
        } else if *time < floor {
            self.expired.insert_sorted((*kind, element.name.clone()));
        } else {
            self.insert_in_order(*kind, element.clone());
        }
    }

    /// The reverse of [`KeyContent::add_stored`].
    pub fn take_stored(&mut self, stored: &StoredElement, floor: u64) {
        let StoredElement { kind, element, time } = stored;
        if element.name == STREAM_MARK {
            self.has_stream_mark = false;
        } else if *time < floor {
            self.expired.remove_sorted(&(*kind, element.name.clone()));
        } else {
            let place = self.place_in_order(*kind, element);
            self.remove_places(*kind, place..place + 1);
        }
    }

    /// The reply to `TYPE`.
    pub fn type_name(&self) -> &'static str {
        if self.string.is_some() { "string" } else { self.collection_name() }
    }

    /// The reply to `TYPE` if there were no string.
    fn collection_name(&self) -> &'static str {
        match KINDS.into_iter().find(|kind| !self.of(*kind).is_empty()) {
            Some(kind) => kind.name(),
            None if self.has_stream_mark => "stream",
            None => "none",
        }
    }

    pub fn of(&self, kind: CollectionKind) -> &SharedList<ModelElement> {
        &self.elements[kind as usize]
    }

    /// The items of a list or the entries of a stream that is about to get one. A new collection has no deadline.
    pub fn filled(&mut self, kind: CollectionKind) -> &mut SharedList<ModelElement> {
        self.deadline = self.deadline.filter(|_| self.type_name() != "none");
        &mut self.elements[kind as usize]
    }

    /// The place and the content of a field or a member.
    pub fn find(&self, kind: CollectionKind, name: &[u8]) -> Option<(usize, &ModelElement)> {
        let mut wanted = ModelElement::new(Bytes::copy_from_slice(name), Bytes::new());
        if kind == SortedSet {
            let place = self.scores.partition_point(|(member, _)| member < name);
            wanted.value = self.scores.get(place)?.1.clone();
        }
        let place = self.place_in_order(kind, &wanted);
        Some((place, self.of(kind).get(place).filter(|found| found.name == name)?))
    }

    /// Sets a field or a member. Returns whether it is new.
    pub fn put(&mut self, kind: CollectionKind, name: Bytes, value: Bytes) -> bool {
        self.filled(kind);
        let is_new = !self.remove(kind, &name);
        self.insert_in_order(kind, ModelElement::new(name, value));
        is_new
    }

    /// Removes a field or a member. Returns whether it was shown.
    pub fn remove(&mut self, kind: CollectionKind, name: &Bytes) -> bool {
        self.expired.remove_sorted(&(kind, name.clone()));
        let Some((place, _)) = self.find(kind, name) else { return false };
        self.remove_places(kind, place..place + 1);
        true
    }

    /// Removes the elements at these places. Returns their number.
    pub fn remove_places(&mut self, kind: CollectionKind, places: Range<usize>) -> usize {
        let elements = &mut self.elements[kind as usize];
        if kind == SortedSet {
            for member in places.clone().filter_map(|place| elements.get(place)) {
                self.scores.remove_sorted(&(member.name.clone(), member.value.clone()));
            }
        }
        elements.remove(places)
    }

    /// Whether two results of a command on `before` have the same collections. The command is free to choose the dots,
    /// positions and ids of the elements that it writes.
    pub fn has_outcome_of(&self, other: &KeyContent, before: &KeyContent) -> bool {
        let is_alike = |kind: CollectionKind, own: &ModelElement, others: &ModelElement| {
            let is_written =
                |element| before.of(kind).get(before.place_in_order(kind, element)) != Some(element);
            let has_same_name = kind >= List || own.name == others.name;
            own == others
                || has_same_name && own.value == others.value && is_written(own) && is_written(others)
        };
        let has_same_elements = |kind: CollectionKind| {
            let mut pairs = self.of(kind).unshared(other.of(kind));
            self.of(kind).len() == other.of(kind).len()
                && pairs.all(|(_, own, others)| is_alike(kind, own, others))
        };
        let is_stream = |content: &KeyContent| content.has_stream_mark || !content.of(Stream).is_empty();
        let deadline =
            |content: &KeyContent| content.deadline.filter(|_| content.collection_name() != "none");
        // As in Redis, a stream that has expired may give an id again. The new entry then takes the row of the expired one.
        let has_new_entry = self.of(Stream).len() > before.of(Stream).len();
        let has_same_expired =
            self.expired == other.expired || has_new_entry && self.expired.len() + 1 == other.expired.len();
        KINDS.into_iter().all(has_same_elements)
            && has_same_expired
            && is_stream(self) == is_stream(other)
            && deadline(self) == deadline(other)
    }

    fn insert_in_order(&mut self, kind: CollectionKind, element: ModelElement) {
        if kind == SortedSet {
            self.scores.insert_sorted((element.name.clone(), element.value.clone()));
        }
        let place = self.place_in_order(kind, &element);
        self.elements[kind as usize].insert(place, element);
    }

    fn place_in_order(&self, kind: CollectionKind, element: &ModelElement) -> usize {
        self.of(kind).partition_point(|other| other.order(element, kind).is_lt())
    }
}

/// A `*` marks the elements that a command has written.
impl fmt::Display for KeyContent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{{}", self.type_name())?;
        for kind in KINDS {
            for ModelElement { name, value, dots } in self.of(kind).iter().take(12) {
                let name = if kind < List { &name[..] } else { &[] };
                write!(
                    f,
                    " {}={}{}",
                    name.escape_ascii(),
                    value.escape_ascii(),
                    if dots.is_empty() { "*" } else { "" }
                )?;
            }
        }
        self.deadline.iter().try_for_each(|at| write!(f, ", until {at}"))?;
        write!(f, ", {} expired}}", self.expired.len())
    }
}
