//! Everything that a node holds under one key: a string, elements of all types, and a deadline.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use bytes::{Buf, Bytes};
use reknit::model::collection::CollectionKind;
use reknit::model::{Dot, Key, Policy, Version, WallTime};
use reknit::protocol::conflict::view;

use super::rows::{bounds, lives, value_of};
use crate::referee::ledger::KeyLedger;
use crate::referee::state::Referee;

/// Names the element that keeps the last id of a stream.
const STREAM_MARK: &[u8] = &[0xff; 17];
/// A longer name stands before the value, with its length.
const NAME_BYTES_MAX: usize = 256;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct KeyContent {
    /// A value with its deadline.
    pub string: Option<(Bytes, Option<u64>)>,
    /// In the order of their type.
    pub elements: BTreeMap<CollectionKind, Vec<ModelElement>>,
    pub has_stream_mark: bool,
    /// The elements that a late renewal would bring back.
    pub expired: BTreeSet<(CollectionKind, Bytes)>,
    pub deadline: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ModelElement {
    pub name: Bytes,
    pub value: Bytes,
    /// The versions of its row; none if a command has just written it.
    pub dots: Vec<Dot>,
}

impl ModelElement {
    pub fn new(name: Bytes, value: Bytes) -> ModelElement {
        ModelElement { name, value, dots: Vec::new() }
    }
}

impl Referee {
    /// The histories of a key, and of the rows of its collection.
    pub(super) fn ledgers_of<'a>(&'a self, owner: &'a Key) -> impl Iterator<Item = (&'a Key, &'a KeyLedger)> {
        let near =
            self.keys.range(owner..).take_while(|(key, _)| key.as_bytes().starts_with(owner.as_bytes()));
        near.filter(move |(key, _)| *key == owner || key.owner().as_ref() == Some(owner))
    }

    /// Whether a node has elements under a key that have not expired.
    pub(in crate::referee) fn has_collection(&self, node: usize, owner: &Key, now: WallTime) -> bool {
        self.calls.are_used
            && KeyContent { string: None, ..KeyContent::new(&self.rows_at(node, owner), now.0) }.type_name()
                != "none"
    }

    /// These rows at a node, with the versions that it must not overlook, and without those that it has removed.
    pub(in crate::referee) fn rows_at(&self, node: usize, owner: &Key) -> BTreeMap<Key, Vec<Version>> {
        let row = |(key, ledger): (&Key, &KeyLedger)| {
            let disk = ledger.disks.get(&node)?;
            let missed = disk.corrupt.iter().filter(|dot| disk.dots.is_empty() && ledger.misses(node, **dot));
            let row = Vec::from_iter(disk.dots.iter().chain(missed).map(|dot| ledger.version(*dot).clone()));
            (!self.is_hidden(node, key, &row)).then(|| (key.clone(), row))
        };
        self.ledgers_of(owner).filter_map(row).collect()
    }
}

impl KeyContent {
    pub fn new(rows: &BTreeMap<Key, Vec<Version>>, now: u64) -> KeyContent {
        let (floor, deadline) = bounds(&lives(rows), now);
        let mut content = KeyContent { deadline, ..KeyContent::default() };
        for (key, row) in rows {
            if key.owner().is_none() {
                content.string = view::shown(Policy::Lww, row, now)
                    .map(|it| (it.value.clone(), it.expires_at.map(|at| at.0)));
            }
            let (Some((kind, name)), Some((mut value, time))) = (key.element(), value_of(row)) else {
                continue;
            };
            let dots = row.iter().map(|version| version.dot).collect();
            let name = match name.len() {
                ..=NAME_BYTES_MAX => Bytes::copy_from_slice(name),
                _ => {
                    let length = value.get_u32();
                    value.split_to(length as usize)
                }
            };
            if name == STREAM_MARK {
                content.has_stream_mark = time >= floor;
            } else if time < floor {
                content.expired.insert((kind, name));
            } else {
                let value = if kind == CollectionKind::Stream { Bytes::new() } else { value };
                content.elements.entry(kind).or_default().push(ModelElement { name, value, dots });
            }
        }
        for kind in [CollectionKind::Hash, CollectionKind::Set, CollectionKind::SortedSet] {
            content.sort(kind);
        }
        content
    }

    /// The reply to `TYPE`.
    pub fn type_name(&self) -> &'static str {
        let kind = self.elements.iter().find(|(_, all)| !all.is_empty()).map(|(kind, _)| kind.name());
        self.string.as_ref().map(|_| "string").or(kind).unwrap_or(if self.has_stream_mark {
            "stream"
        } else {
            "none"
        })
    }

    pub fn of(&self, kind: CollectionKind) -> &[ModelElement] {
        self.elements.get(&kind).map_or(&[], Vec::as_slice)
    }

    /// The elements of a collection that is about to get one. A new collection has no deadline.
    pub fn filled(&mut self, kind: CollectionKind) -> &mut Vec<ModelElement> {
        self.deadline = self.deadline.filter(|_| self.type_name() != "none");
        self.elements.entry(kind).or_default()
    }

    /// Returns whether the element is new.
    pub fn put(&mut self, kind: CollectionKind, name: Bytes, value: Bytes) -> bool {
        self.filled(kind);
        let is_new = !self.remove(kind, &name);
        self.elements.entry(kind).or_default().push(ModelElement::new(name, value));
        self.sort(kind);
        is_new
    }

    /// Returns whether the element was shown.
    pub fn remove(&mut self, kind: CollectionKind, name: &Bytes) -> bool {
        self.expired.remove(&(kind, name.clone()));
        self.elements.entry(kind).or_default().extract_if(.., |it| it.name == name).count() > 0
    }

    /// The collections, without all that a command on `before` is free to choose: dots, positions and ids.
    pub fn outcome(&self, before: &KeyContent) -> KeyContent {
        let mut outcome = KeyContent { string: None, ..self.clone() };
        outcome.elements.retain(|_, all| !all.is_empty());
        for (kind, all) in &mut outcome.elements {
            for element in all.iter_mut().filter(|it| !before.of(*kind).contains(it)) {
                element.dots.clear();
                if *kind >= CollectionKind::List {
                    element.name.clear();
                }
            }
        }
        outcome.has_stream_mark |= outcome.elements.contains_key(&CollectionKind::Stream);
        outcome.deadline = self.deadline.filter(|_| outcome.type_name() != "none");
        outcome
    }

    fn sort(&mut self, kind: CollectionKind) {
        let score = |it: &ModelElement| match kind {
            CollectionKind::SortedSet => String::from_utf8_lossy(&it.value).parse().unwrap_or(0.0_f64),
            _ => 0.0,
        };
        self.elements
            .entry(kind)
            .or_default()
            .sort_by(|a, b| score(a).total_cmp(&score(b)).then(a.name.cmp(&b.name)));
    }
}

/// A `*` marks the elements that a command has written.
impl fmt::Display for KeyContent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{{}", self.type_name())?;
        for (kind, all) in &self.elements {
            for ModelElement { name, value, dots } in all.iter().take(12) {
                let name = if *kind < CollectionKind::List { &name[..] } else { &[] };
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
