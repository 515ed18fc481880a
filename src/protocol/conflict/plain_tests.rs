use itertools::Itertools;

use crate::model::{
    Causality, Dot, DotSet, EditKind, Origin, Policy, Stamp, Strategy, Token, Version, WallTime,
};
use crate::protocol::conflict::key_state::{KeyState, Known};
use crate::protocol::conflict::siblings::{self, Saw};
use crate::protocol::conflict::{history, merge, view};

const HISTORY: Policy = Policy::History(Strategy::PreferNetwork);

/// A write under `lww` by a process of its own. An empty value is a delete.
fn plain(millis: u64, value: &'static str) -> Version {
    Version {
        stamp: Stamp { millis, counter: 0 },
        dot: Dot { origin: Origin(millis), seq: 1 },
        author_joined: WallTime(millis),
        causality: Causality::None,
        votes: 0,
        vote_winner: None,
        tombstone: value.is_empty(),
        expires_at: None,
        content_type: String::new(),
        value: value.into(),
    }
}

fn sibling(held: &[Version], saw: &Saw, new: Version) -> Version {
    let none = DotSet::default();
    let known = Known { seen: &none, collected: &none };
    let key = KeyState { versions: held, known, millis: 0, parts_since: Stamp::default() };
    siblings::with_succession(held, saw, siblings::link(key, saw, new))
}

fn token_of(read: &Version) -> Saw {
    Saw::Token(Token { context: [read.dot].into_iter().collect(), stamp: read.stamp })
}

/// Asserts the values that a read shows after the versions have arrived, in each order.
#[track_caller]
fn assert_shown(policy: Policy, versions: &[Version], expected: &[&str]) {
    for order in versions.iter().permutations(versions.len()) {
        let add = |row: Vec<Version>, new| merge::merge(policy, &row, std::slice::from_ref(new));
        let row = order.into_iter().fold(Vec::new(), add);
        let shown = Vec::from_iter(view::values(policy, &row, 0).into_iter().map(|it| it.value));
        assert_eq!(shown, expected, "{row:?}");
    }
}

#[test]
fn an_overwrite_and_a_delete_hold_under_a_later_policy() {
    for policy in [Policy::Siblings, HISTORY] {
        assert_shown(policy, &[plain(1, "old"), plain(2, "new")], &["new"]);
        assert_shown(policy, &[plain(1, "old"), plain(2, "new"), plain(3, "")], &[]);
    }
}

#[test]
fn a_sibling_replaces_all_that_its_plain_predecessor_had_replaced() {
    let [old, new] = [plain(1, "old"), plain(2, "new")];
    // The node of the write may have the value that its client has read, an older one, or none.
    for held in [vec![new.clone()], vec![old.clone()], Vec::new()] {
        let merged = sibling(&held, &token_of(&new), plain(3, "merged"));
        assert_shown(Policy::Siblings, &[old.clone(), new.clone(), merged.clone()], &["merged"]);

        let last = sibling(std::slice::from_ref(&merged), &Saw::Everything, plain(4, "last"));
        assert_shown(Policy::Siblings, &[old.clone(), merged, last], &["last"]);
    }
}

#[test]
fn a_write_without_a_context_keeps_a_plain_value_but_not_what_a_plain_delete_has_removed() {
    let [old, new, delete] = [plain(1, "old"), plain(2, "new"), plain(2, "")];
    let added = sibling(std::slice::from_ref(&new), &Saw::Nothing, plain(3, "added"));
    let repeated = sibling(&[new.clone(), added.clone()], &Saw::Nothing, plain(4, "added"));
    assert_shown(Policy::Siblings, &[old.clone(), new, added, repeated], &["new", "added"]);

    let added = sibling(std::slice::from_ref(&delete), &Saw::Nothing, plain(3, "added"));
    assert_shown(Policy::Siblings, &[old, delete, added], &["added"]);
}

#[test]
fn a_replaced_plain_value_stays_while_an_edit_is_based_on_it() {
    let [old, new] = [plain(1, "old"), plain(2, "new")];
    let none = DotSet::default();
    let known = Known { seen: &none, collected: &none };
    let patch =
        history::link(std::slice::from_ref(&old), known, EditKind::Patch { offset: 0 }, plain(3, "c"));

    let row = merge::merge(HISTORY, &[old.clone(), patch.clone()], std::slice::from_ref(&new));

    assert_eq!(row, [old, new, patch]);
}
