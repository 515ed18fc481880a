//! The view of a history under each strategy, written a second time from docs/conflicts.md.

use std::cmp::{Ordering, Reverse};
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use reknit::internals::model::{Causality, Dot, Edit, EditKind, Origin, SideNote, Stamp, Strategy, Version};

use super::edit_set::EditSet;

/// The edits of a row that a read can show. An edit is named by its dot.
pub(super) struct EditGraph<'a> {
    row: &'a [&'a Version],
    /// The earliest first. Sets name an edit by its place here.
    edits: Vec<GraphEdit<'a>>,
    places: BTreeMap<Dot, usize>,
}

struct GraphEdit<'a> {
    version: &'a Version,
    edit: &'a Edit,
    /// All its ancestors.
    before: EditSet,
    parents: Vec<Dot>,
}

impl<'a> EditGraph<'a> {
    /// `None` if the row has a value of another policy, or a patch that lacks an ancestor.
    pub fn of(row: &'a [&'a Version]) -> Option<EditGraph<'a>> {
        let mut versions =
            Vec::from_iter(row.iter().copied().filter(|version| version.side_note().is_none()));
        // An edit is later than all that it is based on.
        versions.sort_by_key(|version| version.stamp);
        let places = versions.iter().enumerate().map(|(place, version)| (version.dot, place)).collect();
        let mut graph = EditGraph { row, edits: Vec::new(), places };
        // For each edit: itself, the earlier ones of its origin, and all their ancestors.
        let mut up_to: Vec<EditSet> = Vec::new();
        let mut last_of: BTreeMap<Origin, usize> = BTreeMap::new();
        for (place, version) in versions.into_iter().enumerate() {
            let edit = version.causality.edit()?;
            let named: Vec<usize> =
                edit.parents.iter().filter_map(|it| graph.places.get(&it.dot).copied()).collect();
            let mut before = EditSet::default();
            for base in named.iter().copied().chain(graph.earlier_deletes(version, edit)) {
                before.add(base, &graph.edits.get(base)?.before);
            }
            for last in edit.vector.iter().flat_map(|vector| vector.dots()) {
                if let Some((_, covered)) = graph.places.range(Dot { seq: 0, ..last }..=last).next_back() {
                    before.union(up_to.get(*covered)?);
                }
            }
            let parents = graph.heads_of(before.clone());
            if edit.vector.is_none() && parents.len() < edit.parents.len() {
                return None;
            }
            let previous = last_of.insert(version.dot.origin, place);
            if previous.is_some_and(|previous| graph.edits[previous].version.dot > version.dot) {
                return None;
            }
            let mut all = previous.map_or_else(EditSet::default, |previous| up_to[previous].clone());
            all.add(place, &before);
            up_to.push(all);
            graph.edits.push(GraphEdit { version, edit, before, parents });
        }
        Some(graph)
    }

    /// A write whose node had removed the history is based on all earlier deletes. A patch may name the last one that its node knew.
    fn earlier_deletes(&self, version: &Version, edit: &Edit) -> Vec<usize> {
        if !edit.parents.is_empty() || edit.vector.is_none() {
            return Vec::new();
        }
        let missed = reknit::internals::protocol::conflict::history::misses_deletes_from(version);
        let is_earlier_delete = |old: &GraphEdit| {
            let Version { stamp, .. } = *old.version;
            let is_known = missed.is_none_or(|missed| stamp < missed);
            old.edit.kind == EditKind::Delete && stamp < version.stamp && is_known
        };
        (0..self.edits.len()).filter(|place| is_earlier_delete(&self.edits[*place])).collect()
    }

    /// The edits of a set on which no other of them is based.
    fn heads_of(&self, mut set: EditSet) -> Vec<Dot> {
        let mut heads = Vec::new();
        while let Some(latest) = set.pop_last() {
            set.subtract(&self.edits[latest].before);
            heads.push(self.edits[latest].version.dot);
        }
        heads.sort();
        heads
    }

    fn get(&self, dot: Dot) -> &GraphEdit<'a> {
        &self.edits[self.places[&dot]]
    }

    /// Whether all heads are deletes.
    pub fn is_deleted(&self) -> bool {
        !self.edits.is_empty()
            && self.heads().into_iter().all(|head| self.get(head).edit.kind == EditKind::Delete)
    }

    /// The values that a read returns. `None` if it returns a conflict.
    pub fn values(&self, strategy: Strategy) -> Option<Vec<Bytes>> {
        let is_conflict = strategy == Strategy::Fail && self.heads().len() > 1 && !self.is_deleted();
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
            match self.get(dot).edit.kind {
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
            _ => order = self.all_branches(&children, strategy == Strategy::NetworkOverLocal),
        }
        order
    }

    /// The edits on which no other is based.
    pub fn heads(&self) -> Vec<Dot> {
        let mut all = EditSet::default();
        (0..self.edits.len()).for_each(|place| all.insert(place));
        self.heads_of(all)
    }

    /// Whether an edit is `other`, or is based on it.
    pub fn includes(&self, dot: Dot, other: Dot) -> bool {
        dot == other || self.places.get(&other).is_some_and(|other| self.get(dot).before.contains(*other))
    }

    pub fn dots(&self) -> impl Iterator<Item = Dot> {
        self.places.keys().copied()
    }

    /// The edits on which an edit is based directly.
    pub fn parents(&self, dot: Dot) -> &[Dot] {
        &self.get(dot).parents
    }

    /// The children of each edit, and the roots under `None`. The network's branch comes first.
    fn children(&self) -> BTreeMap<Option<Dot>, Vec<Dot>> {
        let mut children: BTreeMap<Option<Dot>, Vec<Dot>> = BTreeMap::new();
        for dot in self.dots() {
            let parents = self.parents(dot);
            for parent in parents.iter().copied().map(Some).chain(parents.is_empty().then_some(None)) {
                children.entry(parent).or_default().push(dot);
            }
        }
        for branches in children.values_mut().filter(|branches| branches.len() > 1) {
            branches.sort_by_cached_key(|branch| self.rank_by_sides(*branch));
            branches.sort_by(|one, other| self.by_majority_edits(*one, *other));
        }
        children
    }

    /// The latest majority edit that only one of two branches leads to puts that branch first.
    fn by_majority_edits(&self, one: Dot, other: Dot) -> Ordering {
        let leads_to = |branch: Dot| -> BTreeSet<Stamp> {
            let later = self.edits.iter().filter(|it| self.includes(it.version.dot, branch));
            later.filter_map(|it| self.brought_majority_edit(it)).collect()
        };
        let (ones, others) = (leads_to(one), leads_to(other));
        match ones.symmetric_difference(&others).max() {
            Some(latest) if ones.contains(latest) => Ordering::Less,
            Some(_) => Ordering::Greater,
            None => Ordering::Equal,
        }
    }

    /// The majority edit that an edit is, or that it names in the place of missing ancestors.
    fn brought_majority_edit(&self, edit: &GraphEdit) -> Option<Stamp> {
        let named = edit.version.causality.majority()?;
        let names_it = |old: &GraphEdit| old.version.causality.majority() >= Some(named);
        let is_inherited = edit.parents.iter().any(|parent| names_it(self.get(*parent)))
            || named != edit.version.stamp && edit.before.iter().any(|place| names_it(&self.edits[place]));
        (!is_inherited).then_some(named)
    }

    /// The larger side first, then the side of the older author. Within a side, the same holds for its branches.
    fn rank_by_sides(&self, branch: Dot) -> impl Ord + use<> {
        let side = self.side_of(branch);
        let (mut members, mut within) = (BTreeSet::new(), BTreeSet::new());
        for version in self.row {
            let Causality::Side(note) = &version.causality else { continue };
            let (had, lacked) = self.branches_of(note);
            if had.is_some_and(|had| side.contains(&had)) {
                members.insert(note.member);
            }
            if had == Some(branch) && lacked.is_some_and(|lacked| side.contains(&lacked)) {
                within.insert(note.member);
            }
        }
        let age = |dot: &Dot| (self.get(*dot).version.author_joined, *dot);
        (Reverse(members.len()), side.iter().map(age).min(), Reverse(within.len()), age(&branch))
    }

    /// The branches that notes in both directions join with this one.
    fn side_of(&self, branch: Dot) -> BTreeSet<Dot> {
        let words = self.row.iter().filter_map(|version| match &version.causality {
            Causality::Together(note) => Some(self.branches_of(note)),
            _ => None,
        });
        let words: BTreeSet<(Dot, Dot)> = words.filter_map(|(one, other)| one.zip(other)).collect();
        let mut side = BTreeSet::from([branch]);
        while let Some((_, next)) = words.iter().find(|(one, other)| {
            side.contains(one) && !side.contains(other) && words.contains(&(*other, *one))
        }) {
            side.insert(*next);
        }
        side
    }

    /// The first edits of the two branches that a note names.
    fn branches_of(&self, note: &SideNote) -> (Option<Dot>, Option<Dot>) {
        let first = |named: Dot, rival: Dot| {
            let mut first = Some(named).filter(|named| self.places.contains_key(named))?;
            while let [parent] = *self.parents(first)
                && self.places.contains_key(&rival)
                && !self.includes(rival, parent)
            {
                first = parent;
            }
            Some(first)
        };
        (first(note.had, note.lacked), first(note.lacked, note.had))
    }

    /// Each branch as a whole. An edit that joins branches follows the last of them.
    fn all_branches(&self, children: &BTreeMap<Option<Dot>, Vec<Dot>>, is_reversed: bool) -> Vec<Dot> {
        let (mut order, mut done, mut todo) = (Vec::new(), BTreeSet::new(), vec![None]);
        while let Some(at) = todo.pop() {
            order.extend(at);
            done.extend(at);
            let mut next = children.get(&at).cloned().unwrap_or_default();
            next.retain(|child| self.parents(*child).iter().all(|parent| done.contains(parent)));
            if !is_reversed {
                next.reverse();
            }
            todo.extend(next.into_iter().map(Some));
        }
        order
    }

    fn apply(&self, effective: &[Dot]) -> Option<Bytes> {
        let mut value: Option<Vec<u8>> = None;
        for dot in effective {
            let GraphEdit { version, edit, .. } = self.get(*dot);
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
