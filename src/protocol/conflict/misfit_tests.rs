use super::MisfitKind::*;
use super::*;
use crate::model::{Cell, Dot, DotSet, Edit, Origin, Stamp, Strategy, WallTime};
use crate::protocol::conflict::change::Change;

const POLICIES: [Policy; 4] =
    [Policy::Lww, Policy::Counter, Policy::Siblings, Policy::History(Strategy::Fail)];

fn version(causality: Causality, value: &'static str) -> Version {
    let change = Change::Value { value: value.into(), content_type: String::new(), ttl: None };
    let dot = Dot { origin: Origin(1), seq: 1 };
    Version { causality, ..change.into_version(WallTime(0), Stamp::default(), dot, WallTime(0)) }
}

fn edit(kind: EditKind) -> Version {
    version(Causality::of_edit(Edit { kind, parents: Vec::new(), vector: None }, None), "1")
}

fn sibling() -> Version {
    version(Causality::Replaces(DotSet::default()), "1")
}

fn sum(value: &'static str) -> Version {
    version(Causality::Cell(Box::new(Cell { is_counted: true, ..Cell::default() })), value)
}

fn only(policy: Policy) -> Policies {
    Policies::new([(b"k".to_vec(), policy)]).unwrap()
}

fn kinds(case: PolicyCase<'_>) -> [Option<MisfitKind>; 4] {
    POLICIES.map(|policy| case.misfit(&only(policy)).map(|misfit| misfit.kind))
}

#[test]
fn each_kind_of_version_fits_only_the_policies_that_keep_its_meaning() {
    let plain = |value| version(Causality::None, value);
    let old_sum = version(Causality::Counter(Box::default()), "1");
    let cases = [
        // lww, counter, siblings, history
        (plain("-7"), [None, None, None, None]),
        (plain("text"), [None, Some(NoNumber), None, None]),
        (Version { expires_at: Some(WallTime(9)), ..plain("7") }, [None, None, None, Some(Deadline)]),
        (version(Causality::Cell(Box::default()), "7"), [None, None, None, None]),
        (sum("99999999999999999999"), [None, None, Some(Sum), Some(Sum)]),
        (sum("1.5"), [None, Some(NoNumber), Some(Sum), Some(Sum)]),
        (old_sum, [Some(OldSum), None, Some(OldSum), Some(OldSum)]),
        (sibling(), [Some(Siblings), Some(Siblings), None, Some(Siblings)]),
        (Version { tombstone: true, ..sibling() }, [None, None, None, None]),
        (edit(EditKind::Full), [Some(History), Some(History), Some(History), None]),
        (edit(EditKind::Delete), [Some(History), Some(History), Some(History), None]),
    ];
    let key = &Key::new("k").unwrap();
    for (version, expected) in &cases {
        assert_eq!(
            kinds(PolicyCase { key, version, is_alone: true, former: None }),
            *expected,
            "{version:?}"
        );
    }
}

#[test]
fn a_plain_value_beside_other_versions_needs_the_policy_that_kept_it() {
    let (key, version) = (&Key::new("k").unwrap(), &version(Causality::None, "1"));
    let after = |former| kinds(PolicyCase { key, version, is_alone: false, former });

    assert_eq!(after(Some(Policy::Siblings)), [Some(Siblings), Some(Siblings), None, Some(Siblings)]);
    assert_eq!(after(Some(Policy::Lww)), [None, None, Some(Sum), Some(Sum)]);
    assert_eq!(after(None), [None; 4]);
}

#[test]
fn only_a_living_element_ties_its_collection_to_lww() {
    let (key, living) = (&Key::new("k").unwrap().row(b'h', b"field"), version(Causality::None, "1"));
    let of = |version| kinds(PolicyCase { key, version, is_alone: true, former: None });
    let removed = Version { tombstone: true, ..living.clone() };

    assert_eq!(of(&living), [None, Some(Collection), Some(Collection), Some(Collection)]);
    assert_eq!(of(&removed), [None; 4]);
}

#[test]
fn an_import_is_refused_only_if_reads_would_change() {
    let [lww, _, siblings, history] = POLICIES;
    let cases = [
        (lww, vec![sibling()], None),
        (lww, vec![sibling(), sibling()], Some(Siblings)),
        (lww, vec![edit(EditKind::Full)], None),
        (lww, vec![edit(EditKind::Patch { offset: 1 })], Some(History)),
        (lww, vec![edit(EditKind::Delete)], Some(History)),
        (siblings, vec![sum("1")], None),
        (siblings, vec![sum("1"), sum("2")], Some(Sum)),
        (history, vec![sibling(), sibling()], Some(Siblings)),
        (history, vec![sibling(), edit(EditKind::Full)], None),
    ];
    for (policy, versions, expected) in cases {
        let found = misfit_of_import(&only(policy), &Key::new("k").unwrap(), &versions, true);
        assert_eq!(found.map(|misfit| misfit.kind), expected, "{policy:?}, {versions:?}");
    }
}
