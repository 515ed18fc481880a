//! The story of a history: each edit is written by a node that has exactly its ancestors, and each branch gets its side.

use std::collections::{BTreeMap, BTreeSet};

use super::story::{KEY, ReplayStory, quoted};
use crate::explain::facts::RowFacts;
use crate::explain::forks::ViewedHistory;
use crate::model::{Causality, EditKind, Strategy};

/// The highest offset of a patch whose bytes are made up.
const STAND_IN_OFFSET_MAX: u64 = 4;
/// A patch beyond this would fill the expectation with zeros.
const OFFSET_MAX: u64 = 200;
/// The time between two edits for which no link changes, in milliseconds.
const EDIT_PAUSE: u64 = 500;

/// The edits are numbered as in the graph.
struct HistoryPlot<'a> {
    history: ViewedHistory<'a>,
    /// The edits from the last checkpoint on, each after its parents, with their nodes.
    edits: Vec<(usize, usize)>,
    /// By node, the first edits of the branches for which it has counted.
    sides: BTreeMap<usize, Vec<usize>>,
    /// By node, the edits that it has so far.
    known: BTreeMap<usize, BTreeSet<usize>>,
}

/// Returns the result of a read, as a scenario writes it.
pub(super) fn tell(story: &mut ReplayStory<'_>, strategy: Strategy, row: &RowFacts) -> String {
    let mut plot = HistoryPlot::of(story, strategy, row);
    let edits = plot.edits.clone();
    let is_showable = |at: usize| {
        let edit = plot.history.dag.transaction(at);
        let is_far = matches!(edit.kind, EditKind::Patch { offset } if offset > OFFSET_MAX);
        edit.kind == EditKind::Delete || story.can_show(&edit.bytes) && !is_far
    };
    // One patch can change the bytes of all others.
    let shows_values = edits.iter().all(|(at, _)| is_showable(*at));
    let (mut written, mut last_group) = (BTreeMap::new(), BTreeSet::new());
    for (position, (at, node)) in edits.into_iter().enumerate() {
        let version = plot.history.version(at);
        let is_majority = version.causality.majority() == Some(version.stamp);
        let group = plot.gather(story, position, is_majority);
        if std::mem::replace(&mut last_group, group.clone()) != group {
            story.split(vec![group]);
        }
        let name = story.name(node);
        let mut options = if is_majority { " ack=majority" } else { "" }.to_owned();
        if strategy == Strategy::Fail && plot.history.dag.parents(at).len() > 1 && position > 0 {
            story.step(format!("get {name} {KEY}"));
            story.now += EDIT_PAUSE;
            options += " saw=last";
        }
        let kind = match plot.history.dag.transaction(at).kind {
            EditKind::Patch { offset } if !shows_values => {
                EditKind::Patch { offset: offset.min(STAND_IN_OFFSET_MAX) }
            }
            kind => kind,
        };
        let mut value =
            || if shows_values { story.value(&version.value, false) } else { story.stand_in(false) };
        let text = if kind == EditKind::Delete { String::new() } else { value() };
        story.step(match kind {
            EditKind::Delete => format!("delete {name} {KEY}{options}"),
            EditKind::Full => format!("put {name} {KEY} {}{options}", quoted(&text)),
            EditKind::Patch { offset } => {
                format!("put {name} {KEY} {} offset={offset}{options}", quoted(&text))
            }
        });
        story.now += EDIT_PAUSE;
        written.insert(at, (kind, text));
    }
    story.meet(plot.witnesses());
    ending(&plot.history, &written)
}

impl<'a> HistoryPlot<'a> {
    fn of(story: &mut ReplayStory<'_>, strategy: Strategy, row: &'a RowFacts) -> HistoryPlot<'a> {
        let history = ViewedHistory::of(&row.held, strategy);
        let dag = &history.dag;
        let mut order = Vec::from_iter(dag.shown().iter().copied().filter(|at| !history.is_past(*at)));
        // An edit has a later timestamp than its parents.
        order.sort_by_key(|at| dag.transaction(*at).stamp);
        let edits = order.iter().map(|at| (*at, story.author(history.version(*at)))).collect();
        let mut sides: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for version in &row.held {
            let had =
                version.side_note().and_then(|note| dag.place(note.had)).filter(|at| order.contains(at));
            match (&version.causality, had) {
                (Causality::Side(note), Some(had)) => match story.of_note(note.member) {
                    Some(node) => sides.entry(node).or_default().push(had),
                    None => story.admit("A former member has counted for a side, and is left out."),
                },
                (Causality::Together(_), Some(_)) => {
                    story.admit("Writers may have raced on one side; they get a side each.")
                }
                _ => {}
            }
        }
        HistoryPlot { history, edits, sides, known: BTreeMap::new() }
    }

    /// An edit with its ancestors in the story.
    fn past_of(&self, at: usize) -> BTreeSet<usize> {
        self.edits
            .iter()
            .map(|(other, _)| *other)
            .filter(|other| self.history.dag.is_above(at, *other))
            .collect()
    }

    fn known_at(&self, node: usize) -> BTreeSet<usize> {
        self.known.get(&node).cloned().unwrap_or_default()
    }

    /// Whether a node must have the edit at this position: for its own next edit, for its side, or because all have it.
    fn needs(&self, node: usize, position: usize) -> bool {
        let (dag, at) = (&self.history.dag, self.edits[position].0);
        match self.edits[position..].iter().find(|(_, author)| *author == node) {
            Some((next, _)) => dag.is_above(*next, at),
            None => {
                let is_of_side =
                    self.sides.get(&node).is_some_and(|sides| sides.iter().any(|had| dag.is_above(*had, at)));
                is_of_side
                    || self
                        .edits
                        .iter()
                        .all(|(other, _)| dag.is_above(*other, at) || dag.is_above(at, *other))
            }
        }
    }

    /// Fetches the ancestors of the edit at this position to its node, and returns the nodes that receive the edit.
    fn gather(&mut self, story: &mut ReplayStory<'_>, position: usize, is_majority: bool) -> BTreeSet<usize> {
        let (at, author) = self.edits[position];
        let past = self.past_of(at);
        let fitting = Vec::from_iter((0..story.count()).filter(|node| self.known_at(*node).is_subset(&past)));
        let own = self.known_at(author);
        let mut suppliers =
            BTreeSet::from_iter(fitting.iter().copied().filter(|node| !self.known_at(*node).is_subset(&own)));
        if !suppliers.is_empty() {
            suppliers.insert(author);
            self.share(&suppliers, None);
            story.split(vec![suppliers]);
        }
        let mut group = BTreeSet::from_iter(
            fitting.iter().copied().filter(|node| self.needs(*node, position)).chain([author]),
        );
        let is_free = |node: &usize| self.edits[position..].iter().all(|(_, writer)| writer != node);
        let lacking = if is_majority { (story.count() / 2 + 1).saturating_sub(group.len()) } else { 0 };
        let voters = Vec::from_iter(
            fitting.into_iter().filter(|node| is_free(node) && !group.contains(node)).take(lacking),
        );
        group.extend(voters);
        self.share(&group, Some(at));
        if self.known_at(author) != past {
            story.admit("No links were found that give each edit exactly its parents, so the story may end otherwise.");
        }
        group
    }

    fn share(&mut self, nodes: &BTreeSet<usize>, new: Option<usize>) {
        let all = BTreeSet::from_iter(nodes.iter().flat_map(|node| self.known_at(*node)).chain(new));
        self.known.extend(nodes.iter().map(|node| (*node, all.clone())));
    }

    /// The nodes that have a branch when the branches meet.
    fn witnesses(&self) -> BTreeSet<usize> {
        let common = |at: &usize| {
            self.edits.iter().all(|(other, _)| {
                self.history.dag.is_above(*other, *at) || self.history.dag.is_above(*at, *other)
            })
        };
        let with_branch =
            self.known.iter().filter(|(_, edits)| !edits.iter().all(common)).map(|(node, _)| *node);
        with_branch.chain(self.edits.iter().map(|(_, author)| *author)).collect()
    }
}

/// The value that the view has with the bytes of the story.
fn ending(history: &ViewedHistory<'_>, written: &BTreeMap<usize, (EditKind, String)>) -> String {
    if history.view.conflict {
        return "conflict".to_owned();
    }
    let mut value: Option<Vec<u8>> = None;
    for (kind, text) in history.effective().iter().filter_map(|at| written.get(at)) {
        match *kind {
            EditKind::Delete => value = None,
            EditKind::Full => value = Some(text.clone().into_bytes()),
            EditKind::Patch { offset } => {
                let (bytes, range) =
                    (value.get_or_insert_default(), offset as usize..offset as usize + text.len());
                bytes.resize(bytes.len().max(range.end), 0);
                bytes[range].copy_from_slice(text.as_bytes());
            }
        }
    }
    // A patch can cut a character in two.
    value.map_or("absent".to_owned(), |bytes| {
        String::from_utf8(bytes).map_or("found".to_owned(), |text| quoted(&text))
    })
}
