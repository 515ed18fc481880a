//! The view of a history under each strategy, written a second time from docs/conflicts.md.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::model::{Causality, Dot, Edit, EditKind, Strategy, Version};

/// The edits of a row that a read can show. An edit is named by its dot.
pub(super) struct EditGraph<'a> {
    row: &'a [&'a Version],
    edits: BTreeMap<Dot, (&'a Version, &'a Edit)>,
    /// All ancestors of each edit.
    before: BTreeMap<Dot, BTreeSet<Dot>>,
}

impl<'a> EditGraph<'a> {
    /// `None` if the row has a value of another policy, or a patch that lacks an ancestor.
    pub fn of(row: &'a [&'a Version]) -> Option<EditGraph<'a>> {
        let mut edits = Vec::new();
        for version in row.iter().filter(|version| version.side_note().is_none()) {
            let Causality::Transaction(edit) = &version.causality else { return None };
            edits.push((*version, &**edit));
        }
        // An edit is later than all that it is based on.
        edits.sort_by_key(|(version, _)| version.stamp);
        let mut graph = EditGraph { row, edits: BTreeMap::new(), before: BTreeMap::new() };
        for (version, edit) in &edits {
            let is_anew = edit.parents.is_empty() && edit.vector.is_some();
            let is_base = |(old, old_edit): &&(&Version, &Edit)| {
                edit.parents.iter().any(|parent| parent.dot == old.dot)
                    || edit.vector.as_ref().is_some_and(|vector| vector.covers(old.dot))
                    || is_anew && old_edit.kind == EditKind::Delete && old.stamp < version.stamp
            };
            let bases: Vec<Dot> = edits.iter().filter(is_base).map(|(old, _)| old.dot).collect();
            if edit.vector.is_none() && bases.len() < edit.parents.len() {
                return None;
            }
            let mut before: BTreeSet<Dot> = bases.iter().copied().collect();
            for base in &bases {
                before.extend(graph.before.get(base)?);
            }
            graph.edits.insert(version.dot, (version, edit));
            graph.before.insert(version.dot, before);
            if edit.vector.is_none() && graph.parents(version.dot).len() < bases.len() {
                return None;
            }
        }
        Some(graph)
    }

    /// The values that a read returns. `None` if it returns a conflict.
    pub fn values(&self, strategy: Strategy) -> Option<Vec<Bytes>> {
        let is_conflict = strategy == Strategy::Fail && self.heads().len() > 1;
        (!is_conflict).then(|| self.apply(&self.effective(strategy, None)).into_iter().collect())
    }

    /// The value of an edit and its ancestors alone.
    pub fn value_at(&self, strategy: Strategy, last: Dot) -> Option<Bytes> {
        self.apply(&self.effective(strategy, Some(last)))
    }

    /// The edits that make up the value, in their order: the last full write or delete, and the patches after it.
    ///
    /// After a delete, a patch counts only if it knew that delete, or a full write since.
    pub fn effective(&self, strategy: Strategy, last: Option<Dot>) -> Vec<Dot> {
        let (mut effective, mut since_delete) = (Vec::new(), Vec::new());
        for dot in self.order(strategy, last) {
            match self.edits[&dot].1.kind {
                EditKind::Delete => (effective, since_delete) = (vec![dot], vec![dot]),
                EditKind::Full => {
                    effective = vec![dot];
                    since_delete.extend((!since_delete.is_empty()).then_some(dot));
                }
                EditKind::Patch { .. } => {
                    if since_delete.is_empty() || since_delete.iter().any(|old| self.includes(dot, *old)) {
                        effective.push(dot);
                    }
                }
            }
        }
        effective
    }

    /// The edits that a strategy applies, up to `last`.
    fn order(&self, strategy: Strategy, last: Option<Dot>) -> Vec<Dot> {
        let (mut children, mut order) = (self.children(), Vec::new());
        if let Some(last) = last {
            children.values_mut().for_each(|next| next.retain(|child| self.includes(last, *child)));
        }
        match strategy {
            Strategy::PreferNetwork | Strategy::PreferLocal => {
                while let Some(next) = children.get(&order.last().copied()).filter(|next| !next.is_empty()) {
                    order.push(next[if strategy == Strategy::PreferLocal { next.len() - 1 } else { 0 }]);
                }
            }
            _ => self.visit(&children, None, strategy == Strategy::NetworkOverLocal, &mut order),
        }
        order
    }

    /// The edits on which no other is based.
    pub fn heads(&self) -> Vec<Dot> {
        self.edits
            .keys()
            .copied()
            .filter(|dot| self.before.values().all(|before| !before.contains(dot)))
            .collect()
    }

    /// Whether an edit is `other`, or is based on it.
    pub fn includes(&self, dot: Dot, other: Dot) -> bool {
        dot == other || self.before[&dot].contains(&other)
    }

    pub fn dots(&self) -> impl Iterator<Item = Dot> {
        self.edits.keys().copied()
    }

    /// The edits on which an edit is based directly.
    pub fn parents(&self, dot: Dot) -> Vec<Dot> {
        let before = &self.before[&dot];
        let mut parents = before.clone();
        for old in before {
            // The ancestors of an edit that is gone from the set went with it.
            if parents.contains(old) {
                parents.retain(|it| !self.before[old].contains(it));
            }
        }
        parents.into_iter().collect()
    }

    /// The children of each edit, and the roots under `None`: the larger side first, then the older author.
    fn children(&self) -> BTreeMap<Option<Dot>, Vec<Dot>> {
        let mut sides: BTreeMap<Dot, BTreeSet<u64>> = BTreeMap::new();
        for note in self.row.iter().filter_map(|version| version.side_note()) {
            let Some(mut first) = Some(note.had).filter(|had| self.edits.contains_key(had)) else { continue };
            while let [parent] = self.parents(first)[..]
                && self.edits.contains_key(&note.lacked)
                && !self.includes(note.lacked, parent)
            {
                first = parent;
            }
            sides.entry(first).or_default().insert(note.member);
        }
        let mut ranked: Vec<Dot> = self.dots().collect();
        ranked.sort_by_key(|dot| {
            (Reverse(sides.get(dot).map_or(0, BTreeSet::len)), self.edits[dot].0.author_joined)
        });
        let mut children: BTreeMap<Option<Dot>, Vec<Dot>> = BTreeMap::new();
        for dot in ranked {
            let parents = self.parents(dot);
            for parent in parents.iter().copied().map(Some).chain(parents.is_empty().then_some(None)) {
                children.entry(parent).or_default().push(dot);
            }
        }
        children
    }

    /// Adds each branch after `at` as a whole. An edit that joins branches follows the last of them.
    fn visit(
        &self,
        children: &BTreeMap<Option<Dot>, Vec<Dot>>,
        at: Option<Dot>,
        is_reversed: bool,
        order: &mut Vec<Dot>,
    ) {
        let mut next = children.get(&at).cloned().unwrap_or_default();
        next.retain(|child| self.before[child].iter().all(|old| order.contains(old)));
        if is_reversed {
            next.reverse();
        }
        for child in next {
            order.push(child);
            self.visit(children, Some(child), is_reversed, order);
        }
    }

    fn apply(&self, effective: &[Dot]) -> Option<Bytes> {
        let mut value: Option<Vec<u8>> = None;
        for dot in effective {
            let (version, edit) = self.edits[dot];
            match edit.kind {
                EditKind::Delete => value = None,
                EditKind::Full => value = Some(version.value.to_vec()),
                EditKind::Patch { offset } => {
                    let (value, start) = (value.get_or_insert_default(), offset as usize);
                    value.resize(value.len().max(start + version.value.len()), 0);
                    value[start..start + version.value.len()].copy_from_slice(&version.value);
                }
            }
        }
        value.map(Bytes::from)
    }
}
