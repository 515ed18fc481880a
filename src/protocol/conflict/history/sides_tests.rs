use super::sides::{self, ForkWitness};
use super::view::state_under;
use super::*;
use crate::model::{NodeId, Origin, SideNote, Stamp, WallTime};
use crate::protocol::conflict::change::Change;

/// A patch on top of `held`, by the node that joined as number `author`.
fn patch(held: &[Version], author: u64, offset: u64, text: &'static str) -> Version {
    let change = Change::Patch { offset, value: text.into(), content_type: String::new() };
    let (kind, seq, none) = (change.kind(), held.len() as u64 + 1, DotSet::default());
    let dot = Dot { origin: Origin(author), seq };
    let version = change.into_version(WallTime(0), Stamp::at(WallTime(seq)), dot, WallTime(author));
    link(held, Known { seen: &none, collected: &none }, kind, version)
}

fn word(member: &str, had: Dot, lacked: &Version) -> Box<SideNote> {
    Box::new(SideNote { member: sides::name_of(&NodeId::new(member).unwrap()), had, lacked: lacked.dot })
}

fn note(member: &str, seq: u64, had: &Version, lacked: &Version) -> Version {
    sides::version(
        Causality::Side(word(member, had.dot, lacked)),
        Dot { origin: Origin(99), seq },
        WallTime(0),
    )
}

fn together(seq: u64, one: &Version, other: &Version) -> Version {
    sides::version(
        Causality::Together(word("b", one.dot, other)),
        Dot { origin: Origin(98), seq },
        WallTime(0),
    )
}

/// The notes that the member `b` writes at this time, in seconds. It is the author with the number 2, and has received `held` in this order.
fn owed(seconds: u64, held: &[&Version], new: &[&Version]) -> Vec<Causality> {
    let member = sides::name_of(&NodeId::new("b").unwrap());
    let witness = ForkWitness { member, origin: Some(Origin(2)), now: WallTime(seconds * 1000) };
    let row = |versions: &[&Version]| merge(&[], &Vec::from_iter(versions.iter().copied().cloned()));
    let arrival = |dot| held.iter().position(|version| version.dot == dot).map(|place| place as u64);
    sides::owed_notes(witness, &row(held), &merge(&row(held), &row(new)), arrival)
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

    assert_eq!(owed(60, &[&base, &young], &[&old]), [Causality::Side(word("b", young.dot, &old))]);
    assert_eq!(owed(60, &[&base], &[&old, &young]), []);
    assert_eq!(owed(60, &[&base, &old, &young], &[]), []);
}

#[test]
fn a_member_that_copies_a_branch_with_the_news_of_its_rival_never_takes_its_side() {
    let [base, old, young] = fork();
    let news = note("a", 1, &old, &young);
    let abstention = Causality::Side(word("b", Dot::NEVER, &old));

    assert_eq!(owed(60, &[&base], &[&news, &old]), std::slice::from_ref(&abstention));
    let stored = sides::version(abstention, Dot { origin: Origin(2), seq: 9 }, WallTime(0));
    assert_eq!(owed(60, &[&base, &news, &old, &stored], &[&young]), []);
    assert_eq!(owed(60, &[&base, &old, &news], &[&young]), [Causality::Side(word("b", old.dot, &young))]);
}

#[test]
fn a_member_that_met_a_fork_before_there_were_notes_answers_the_first_one() {
    let [base, old, young] = fork();
    let first = note("a", 1, &old, &young);

    assert_eq!(owed(60, &[&base, &young, &old], &[&first]), [Causality::Side(word("b", young.dot, &old))]);
    assert_eq!(owed(60, &[&base, &old, &young, &first], &[&note("c", 2, &old, &young)]), []);
}

#[test]
fn only_a_writer_that_meets_a_rival_at_once_calls_it_a_race() {
    let [base, old, young] = fork();
    let race = Causality::Together(word("b", young.dot, &old));

    assert!(owed(1, &[&base, &young], &[&old]).contains(&race));
    assert!(!owed(60, &[&base, &young], &[&old]).contains(&race));
    assert_eq!(owed(1, &[&base, &old], &[&young]), [Causality::Side(word("b", old.dot, &young))]);
}

#[test]
fn the_branches_of_a_race_count_as_one_side_once_both_writers_say_so() {
    let [base, stale, one] = fork();
    let other = patch(std::slice::from_ref(&base), 3, 2, "zz");
    let mut row = vec![base, stale.clone(), one.clone(), other.clone()];
    row.extend([note("a", 1, &stale, &one), note("b", 2, &one, &other), note("c", 3, &other, &one)]);
    row.push(together(1, &one, &other));
    assert_eq!(shown(&row, Strategy::PreferNetwork).value, "oo..");

    row.push(together(2, &other, &one));
    assert_eq!(shown(&row, Strategy::PreferNetwork).value, ".yy.");
    assert_eq!(shown(&row, Strategy::PreferLocal).value, "oo..");
}

#[test]
fn a_majority_edit_outranks_sides_and_ages_also_after_a_patch_has_closed_its_fork() {
    let [base, old, mut young] = fork();
    mark_majority(&[], true, &mut young);
    let mut row = merge(&[], &[base, old.clone(), young.clone(), note("a", 1, &old, &young)]);
    assert_eq!(shown(&row, Strategy::PreferNetwork).value, ".yy.");

    let mut closing = patch(&row, 1, 3, "!");
    mark_majority(&row, true, &mut closing);
    row.push(closing);
    assert_eq!(shown(&row, Strategy::PreferNetwork).value, ".yy!");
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

#[test]
fn a_stable_note_goes_once_neither_of_its_branches_is_left() {
    let [base, old, young] = fork();
    let said = note("a", 1, &old, &young);
    let truncated = |row: &[&Version], stable: &[&Version]| {
        let row = merge(&[], &Vec::from_iter(row.iter().copied().cloned()));
        let stable = DotSet::from_iter(stable.iter().map(|version| version.dot));
        Vec::from_iter(truncatable(&dag(&row, &DotSet::default()), &stable))
    };

    assert_eq!(truncated(&[&base, &said], &[&base, &said]), [said.dot]);
    assert_eq!(truncated(&[&base, &said], &[&base]), []);
    assert_eq!(truncated(&[&base, &old, &said], &[&base, &said]), []);
    assert_eq!(truncated(&[&base, &young, &said], &[&base, &said]), []);
}
