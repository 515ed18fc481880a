use super::sides::{self, Meeting};
use super::view::state_under;
use super::*;
use crate::model::{NodeId, Origin, Stamp, WallTime};
use crate::protocol::conflict::change::Change;

/// A patch on top of `held`, by the node that joined as number `author`.
fn patch(held: &[Version], author: u64, offset: u64, text: &'static str) -> Version {
    let change = Change::Patch { offset, value: text.into(), content_type: String::new() };
    let (kind, seq, none) = (change.kind(), held.len() as u64 + 1, DotSet::default());
    let dot = Dot { origin: Origin(author), seq };
    let version = change.into_version(WallTime(0), Stamp::at(WallTime(seq)), dot, WallTime(author));
    link(held, Known { seen: &none, collected: &none }, kind, version)
}

fn note(member: &str, seq: u64, had: &Version, lacked: &Version) -> Version {
    let note = Meeting { had: had.dot, lacked: lacked.dot }.note(&NodeId::new(member).unwrap(), &[]).unwrap();
    sides::version(note, Dot { origin: Origin(99), seq }, WallTime(0))
}

/// A common value, the patch of the older author, and that of the younger one.
fn fork() -> [Version; 3] {
    let base = [patch(&[], 1, 0, "....")];
    [base[0].clone(), patch(&base, 1, 0, "oo"), patch(&base, 2, 1, "yy")]
}

fn shown(versions: &[Version], strategy: Strategy) -> Version {
    let (dag, view) = read(&merge(&[], versions), strategy);
    view.version(&dag).unwrap()
}

#[test]
fn the_larger_side_is_the_network_and_age_breaks_a_tie() {
    let [base, old, young] = fork();
    let mut row = vec![base, old.clone(), young.clone()];
    let without_notes = shown(&row, Strategy::PreferNetwork);
    row.extend([note("a", 1, &old, &young), note("b", 2, &young, &old), note("b", 3, &young, &old)]);
    let tied = shown(&row, Strategy::PreferNetwork);
    row.push(note("c", 4, &young, &old));
    let decided = shown(&row, Strategy::PreferNetwork);

    assert_eq!([&without_notes.value, &tied.value, &decided.value], ["oo..", "oo..", ".yy."]);
    assert_eq!(without_notes.uuid(), tied.uuid());
    assert_ne!(tied.uuid(), decided.uuid());
}

#[test]
fn a_late_note_that_changes_a_closed_fork_changes_its_tag() {
    let [base, old, young] = fork();
    let mut row = merge(&[], &[base, old.clone(), young.clone()]);
    row.push(patch(&row, 3, 3, "!"));
    let before = shown(&row, Strategy::PreferNetwork);
    row.push(note("b", 1, &young, &old));
    let after = shown(&row, Strategy::PreferNetwork);

    assert_eq!([&before.value, &after.value], ["oo.!", ".yy!"]);
    assert_ne!(before.uuid(), after.uuid());
}

#[test]
fn only_a_node_that_had_one_branch_takes_a_side() {
    let [base, old, young] = fork();
    let all = merge(&[], &[base.clone(), old.clone(), young.clone()]);
    let meetings = |held: &[Version]| sides::meetings(&merge(&[], held), &all);

    assert_eq!(meetings(&[base.clone(), young.clone()]), [Meeting { had: young.dot, lacked: old.dot }]);
    assert_eq!(meetings(&[base]), []);
    assert_eq!(meetings(&all), []);
}

#[test]
fn a_past_value_is_the_one_that_reads_returned_then() {
    let mut row = merge(&[], &fork());
    let closing = patch(&row, 3, 3, "!");
    row = merge(&row, std::slice::from_ref(&closing));
    let later = merge(&row, &[patch(&row, 3, 0, "????")]);
    let graph = dag(&later, &DotSet::default());

    for strategy in Strategy::ALL {
        let past = state_under(&graph, strategy, graph.place(closing.dot).unwrap()).unwrap();
        assert_eq!(past.bytes, shown(&row, strategy).value, "{strategy:?}");
    }
}
