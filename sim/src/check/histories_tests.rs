use reknit::internals::model::{Origin, Parent, Stamp, WallTime};
use reknit::internals::protocol::conflict::history::transaction::causality;

use super::*;

/// Checks the keys under `log/`.
fn checker() -> HistoryChecker {
    let mut checker = HistoryChecker::default();
    checker
        .set_policies(Policies::new([(b"log/".to_vec(), Policy::History(Strategy::PreferNetwork))]).unwrap());
    checker
}

fn key() -> Key {
    Key::from_path("log/k").unwrap()
}

/// Write number `seq` of `origin`, with these parents.
fn write(origin: u64, seq: u64, kind: EditKind, parents: &[&Version], bytes: &str) -> Version {
    let parents: Vec<Parent> = parents.iter().map(|parent| Transaction::read(parent).as_parent()).collect();
    Version {
        stamp: Stamp { millis: 100 * seq, counter: 0 },
        dot: Dot { origin: Origin(origin), seq },
        author_joined: WallTime(origin),
        causality: causality(kind, &parents, &VersionVector::default()),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: Bytes::copy_from_slice(bytes.as_bytes()),
    }
}

/// Records that clients submitted these versions.
fn submit(checker: &mut HistoryChecker, versions: &[Version]) {
    for version in versions {
        let submitted = SubmittedTransaction::of(&Transaction::read(version));
        checker.keys.entry(key()).or_default().submitted.insert(submitted);
    }
}

fn codes(findings: impl IntoIterator<Item = Finding>) -> Vec<&'static str> {
    findings.into_iter().map(|finding| finding.code).collect()
}

fn dump(versions: &[Version]) -> Dump {
    Dump::from_iter([(key(), versions.to_vec())])
}

#[test]
fn a_node_must_not_lose_a_transaction_unless_its_disk_was_replaced() {
    let mut checker = checker();
    let first = write(1, 1, EditKind::Full, &[], "red");
    let second = write(1, 2, EditKind::Full, &[&first], "blue");
    let both = [first.clone(), second.clone()];
    submit(&mut checker, &both);

    assert!(checker.judge_dump("a", &dump(&both)).is_empty());
    assert_eq!(codes(checker.judge_dump("a", &dump(&both[..1]))), ["HIST"]);
    checker.forget("a");
    assert!(checker.judge_dump("a", &dump(&both[..1])).is_empty());
}

#[test]
fn a_transaction_may_be_truncated_only_if_parents_lead_to_it() {
    let late = write(1, 1, EditKind::Full, &[], "red");
    for (parents, expected) in [(&[&late][..], &[][..]), (&[], &["HIST"])] {
        let patch = write(2, 2, EditKind::Patch { offset: 0 }, parents, "b");
        let mut vector = VersionVector::default();
        vector.insert(patch.dot);
        let causality = causality(EditKind::Full, &[Transaction::read(&patch).as_parent()], &vector);
        let all = [late.clone(), patch, Version { causality, ..write(3, 3, EditKind::Full, &[], "blue") }];
        let mut checker = checker();
        submit(&mut checker, &all);
        assert!(checker.judge_dump("a", &dump(&all)).is_empty());

        let mut truncated = dump(&all[2..]);
        truncated.seen = all.iter().map(|version| version.dot).collect();
        truncated.collected = truncated.seen.clone();
        assert_eq!(codes(checker.judge_dump("a", &truncated)), expected);
    }
}

#[test]
fn all_nodes_must_end_with_every_acknowledged_transaction() {
    let mut checker = checker();
    let first = write(1, 1, EditKind::Full, &[], "red");
    submit(&mut checker, std::slice::from_ref(&first));
    checker.acked("a", &key(), first.dot);

    let (with, without) = (dump(&[first]), Dump::new());
    let running = BTreeMap::from([("a".to_owned(), with.clone()), ("b".to_owned(), without)]);
    assert_eq!(codes(checker.judge_cluster(&running)), ["HIST"]);
    let running = BTreeMap::from([("a".to_owned(), with.clone()), ("b".to_owned(), with)]);
    assert!(checker.judge_cluster(&running).is_empty());
}

#[test]
fn a_reused_dot_and_a_transaction_that_no_client_wrote_are_found() {
    let mut checker = checker();
    let written = write(1, 1, EditKind::Full, &[], "red");
    submit(&mut checker, std::slice::from_ref(&written));

    assert_eq!(checker.observed("a", &key(), &written), None);
    let other = write(1, 1, EditKind::Full, &[], "blue");
    assert_eq!(codes(checker.observed("a", &key(), &other)), ["DOT"]);
    let invented = write(1, 2, EditKind::Patch { offset: 1 }, &[&written], "red");
    assert_eq!(codes(checker.observed("a", &key(), &invented)), ["NOINV"]);
}

#[test]
fn two_heads_of_one_origin_and_a_missing_parent_are_found() {
    let mut checker = checker();
    let first = write(1, 1, EditKind::Full, &[], "red");
    let beside = write(1, 2, EditKind::Full, &[], "blue");
    let orphan = write(2, 1, EditKind::Full, &[&write(3, 9, EditKind::Full, &[], "x")], "green");
    submit(&mut checker, &[first.clone(), beside.clone(), orphan.clone()]);

    for versions in [vec![first.clone(), beside], vec![first, orphan]] {
        let mut records = versions;
        records.sort_by_key(|version| version.dot);
        let running = BTreeMap::from([("a".to_owned(), dump(&records))]);
        assert_eq!(codes(checker.judge_cluster(&running)), ["HIST"]);
    }
}

#[test]
fn a_patch_that_takes_effect_on_a_later_generation_is_found() {
    let old = write(1, 1, EditKind::Full, &[], "old");
    let delete = write(1, 2, EditKind::Delete, &[&old], "");
    let new = write(1, 3, EditKind::Full, &[&delete], "new");
    let late = write(2, 1, EditKind::Patch { offset: 1 }, &[&old], "L");
    let own = write(3, 1, EditKind::Patch { offset: 1 }, &[&new], "O");
    let versions = [old, delete, new, late, own];
    let (dag, mut view) = history::read(&versions, Strategy::LocalOverNetwork);

    assert_eq!(mixed_generations(&dag, &view), None);
    assert_eq!(view.skipped.len(), 1);
    view.skipped.clear();
    assert!(
        mixed_generations(&dag, &view).expect("the late patch is in effect").contains("later generation")
    );
}
