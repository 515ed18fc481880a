use std::time::Duration;

use super::*;
use crate::model::{Ack, Condition, Request};
use crate::store::{ExportPiece, ExportRest, KeySpan, Visit, put};
use crate::{Config, TestCluster};

const SAVES: usize = 30;
const SAVE_BYTES: usize = 60_000;

fn key() -> Key {
    Key::from_path("log/k").unwrap()
}

fn document(number: usize) -> Vec<u8> {
    vec![b'A' + number as u8; SAVE_BYTES]
}

/// Two nodes with a history that exceeds a message. With placement rules, one of them holds it. The third edit is a patch.
fn cluster(rules: &str) -> TestCluster {
    let settings = [("node_id", "any"), ("placement", rules), ("policies", "log/=history")];
    let cluster = TestCluster::new(1, 2, &Config::from_settings(settings).unwrap());
    cluster.settle();
    cluster.advance(Duration::from_secs(60));
    let write = |request| cluster.run(cluster.store(0).write(request, Duration::ZERO)).unwrap();
    for number in 0..SAVES {
        write(put(key(), document(number).into(), "text/plain".into(), None, Condition::None));
        if number == 1 {
            write(Request::Patch {
                key: key(),
                offset: 1,
                value: "!".into(),
                content_type: "text/plain".into(),
                condition: Condition::None,
                ack: Ack::Local,
                timeout: Duration::ZERO,
            });
        }
    }
    cluster.settle();
    cluster
}

fn at_each_node(check: impl Fn(&TestCluster, &Store)) {
    for rules in ["", "log/=1x1"] {
        let cluster = cluster(rules);
        for node in 0..2 {
            check(&cluster, cluster.store(node));
        }
    }
}

#[test]
fn an_outline_gives_the_answers_of_the_whole_history() {
    at_each_node(|cluster, store| {
        let listed = |history: &KeyHistory| {
            Vec::from_iter(history.steps().map(|step| (step.id, step.size, step.fate, step.parents)))
        };
        let whole = cluster.run(store.whole_row(&key())).unwrap();
        let expected = listed(&KeyHistory::new(&whole, Strategy::PreferNetwork, &DotSet::default()));
        let value_at = |id| {
            let value = |history: &KeyHistory| history.earlier_value().map(|version| version.value.to_vec());
            cluster.run(store.with_history(&key(), HistoryNeed::ValueAt(id), value)).unwrap().unwrap()
        };

        let steps = cluster.run(store.with_history(&key(), HistoryNeed::Steps(usize::MAX), listed));

        assert_eq!(expected.len(), SAVES + 1);
        assert_eq!(steps.unwrap().unwrap(), expected);
        let mut patched = document(1);
        patched[1] = b'!';
        assert!(value_at(expected[SAVES].0) == Some(document(0)));
        assert!(value_at(expected[SAVES - 2].0) == Some(patched));
        assert!(value_at(expected[0].0) == Some(document(SAVES - 1)));
        assert!(value_at(TransactionId(7)).is_none());
    });
}

#[test]
fn explanations_and_scans_hold_only_the_recent_values() {
    at_each_node(|cluster, store| {
        let bytes_of =
            |versions: &[Version]| versions.iter().map(|version| version.value.len()).sum::<usize>();
        let add = move |bytes: &mut usize, row: crate::store::KeyRow| {
            *bytes += bytes_of(row.versions());
            Visit::until(false)
        };

        let outline = cluster.run(store.outline_to_explain(&key())).unwrap();
        let scanned = cluster.run(store.scan_all(KeySpan::prefix(b""), 0, add)).unwrap();

        assert_eq!([bytes_of(outline.row.versions()), scanned].map(|bytes| bytes / SAVE_BYTES), [6, 5]);
        let roles = outline.row.roles(&outline.unread);
        assert_eq!(Vec::from_iter(roles.iter().map(|role| role.fate)), ["kept"; SAVES + 1]);
    });
}

#[test]
fn an_export_has_all_edits_in_small_pieces() {
    at_each_node(|cluster, store| {
        let add = |page: &mut Vec<Version>, piece: ExportPiece<'_>| {
            page.extend_from_slice(piece.versions);
            false
        };
        let mut exported = Vec::new();
        let mut rest = Some(ExportRest::prefix(b""));

        while let Some(left) = rest {
            let (page, next) = cluster.run(store.export_page(left, add)).unwrap();
            assert!(page.len() <= 20, "{}", page.len());
            exported.extend(page);
            rest = next;
        }

        assert_eq!(exported.len(), SAVES + 1);
        assert!(exported == cluster.run(store.whole_row(&key())).unwrap().row.versions());
    });
}
