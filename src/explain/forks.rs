//! The account of a history: the edits in its view, its forks, and its strategy.

use super::account::{ITEMS_MAX, ValueAccount, listed};
use super::cast::{KnownCast, UNKNOWN_AUTHOR, value_text};
use super::facts::RowFacts;
use crate::model::{EditKind, Strategy, Version};
use crate::protocol::conflict::history::{self, BranchOrder, Dag, Fate, View};

/// A history as a read sees it.
pub(super) struct ViewedHistory<'a> {
    pub dag: Dag,
    pub view: View,
    held: &'a [Version],
}

impl<'a> ViewedHistory<'a> {
    pub fn of(held: &'a [Version], strategy: Strategy) -> ViewedHistory<'a> {
        let (dag, view) = history::read(held, strategy);
        ViewedHistory { dag, view, held }
    }

    pub fn version(&self, at: usize) -> &'a Version {
        let dot = self.dag.transaction(at).dot;
        self.held.iter().find(|version| version.dot == dot).expect("the graph is made of these versions")
    }

    /// The edits that make up the value: the last full write or delete of the view, and the patches after it.
    pub fn effective(&self) -> Vec<usize> {
        let mut kept =
            Vec::from_iter(self.view.order.iter().copied().filter(|at| !self.view.skipped.contains(at)));
        let is_whole = |at: &usize| !matches!(self.dag.transaction(*at).kind, EditKind::Patch { .. });
        kept.split_off(kept.iter().rposition(is_whole).unwrap_or(0))
    }

    /// Whether a later edit that all others are based on has ended the part of this one.
    pub fn is_past(&self, at: usize) -> bool {
        self.dag.checkpoints().next().is_some_and(|last| last != at && self.dag.is_above(last, at))
    }

    fn name(&self, at: usize, cast: &KnownCast) -> String {
        cast.name(self.version(at), false)
    }
}

pub(super) fn explain_history(
    account: &mut ValueAccount,
    strategy: Strategy,
    row: &RowFacts,
    cast: &KnownCast,
) {
    let history = ViewedHistory::of(&row.held, strategy);
    let ViewedHistory { dag, view, .. } = &history;
    let sources = if view.conflict { view.heads.clone() } else { history.effective() };
    match &view.state {
        _ if view.conflict => account.shown = "in conflict".to_owned(),
        Some(state) => account.shown = value_text(&state.bytes),
        None => {}
    }
    account.sources = sources.iter().map(|at| dag.transaction(*at).dot).collect();
    for version in sources.iter().take(ITEMS_MAX).map(|at| history.version(*at)) {
        match version.tombstone || version.deletes_history() {
            true => account.say("deleted", format!("by {}", cast.whence(version))),
            false => account
                .say("written", format!("{}, by {}", cast.content(version, false), cast.whence(version))),
        }
    }
    account.count_rest("written", sources.len(), "edits");
    let forks = Vec::from_iter(dag.forks().filter(|branches| !history.is_past(branches[0])));
    if strategy != Strategy::Fail {
        forks.iter().take(ITEMS_MAX).for_each(|branches| explain_fork(account, &history, branches, cast));
        account.count_rest("fork", forks.len(), "forks");
    }
    if !forks.is_empty() {
        explain_strategy(account, &history, strategy, cast);
    } else if let Some(&parent) = sources.first().and_then(|first| dag.parents(*first).first()) {
        account.say("replaces", format!("{}, on which it is based", history.name(parent, cast)));
    }
    let hidden = (0..dag.transactions().len()).filter(|at| dag.hidden(*at).is_some());
    for at in hidden.take(ITEMS_MAX) {
        let fate = if view.fate(dag, at) == Fate::Awaiting { "has not arrived" } else { "is gone" };
        account.say("ignores", format!("{}: an edit on which it is based {fate}", history.name(at, cast)));
    }
}

/// Says why the first branch is the network's, and not the next one.
fn explain_fork(
    account: &mut ValueAccount,
    history: &ViewedHistory<'_>,
    branches: &[usize],
    cast: &KnownCast,
) {
    let (first, next) = (branches[0], branches[1]);
    let [ours, theirs] = [first, next].map(|at| cast.author(history.version(at)));
    let members = |hashes: &[u64]| {
        let mut names = Vec::from_iter(
            hashes.iter().map(|it| cast.member(*it).map_or(UNKNOWN_AUTHOR.to_owned(), String::clone)),
        );
        names.sort();
        listed(names)
    };
    let (rule, facts) = match history::branch_order(&history.dag, first, next) {
        BranchOrder::MajorityEdit => {
            ("majority", "it has the latest edit that was based on a majority".to_owned())
        }
        BranchOrder::Members(more, fewer) => {
            let counts = format!("{} to {}", more.len(), fewer.len());
            (
                "side",
                format!(
                    "more members had it first, {counts} ({} against {})",
                    members(&more),
                    members(&fewer)
                ),
            )
        }
        BranchOrder::OlderSide(elder) => {
            let elder = cast.author(history.version(elder));
            (
                "age",
                format!("neither side is larger, and {elder} of its side joined the cluster before {theirs}"),
            )
        }
        BranchOrder::OlderAuthor => {
            ("age", format!("neither side is larger, and {ours} joined the cluster before {theirs}"))
        }
    };
    let others = listed(branches[1..].iter().map(|at| history.name(*at, cast)));
    let text =
        format!("the network's branch is {}, not {others}, by {rule}: {facts}", history.name(first, cast));
    account.decisions.push(text.clone());
    account.rule(rule, "fork", text);
}

fn explain_strategy(
    account: &mut ValueAccount,
    history: &ViewedHistory<'_>,
    strategy: Strategy,
    cast: &KnownCast,
) {
    let ViewedHistory { dag, view, .. } = history;
    let effect = match strategy {
        Strategy::PreferNetwork => "shows the network's branch",
        Strategy::PreferLocal => "shows the local branch",
        Strategy::LocalOverNetwork => "applies the local branch on top of the network's",
        Strategy::NetworkOverLocal => "applies the network's branch on top of the local one",
        Strategy::Fail if view.conflict => "shows no branch until a write names all of them",
        Strategy::Fail => "shows what has closed the fork",
    };
    let is_discarded =
        |at: &usize| !view.conflict && view.fate(dag, *at) == Fate::Discarded && !history.is_past(*at);
    let discarded =
        Vec::from_iter(dag.shown().iter().copied().filter(is_discarded).map(|at| history.name(at, cast)));
    let loss =
        if discarded.is_empty() { String::new() } else { format!(", and discards {}", listed(discarded)) };
    let text = format!("{} {effect}{loss}", strategy.name());
    account.decisions.push(format!("the strategy {text}"));
    account.rule("strategy", "strategy", text);
}
