use reknit::internals::model::{Causality, Origin, Stamp, WallTime};

use super::*;

fn key() -> Key {
    Key::from_path("s/k").unwrap()
}

fn dot(origin: u64, seq: u64) -> Dot {
    Dot { origin: Origin(origin), seq }
}

fn dots(dots: &[Dot]) -> DotSet {
    dots.iter().copied().collect()
}

fn version(dot: Dot, replaced: &[Dot]) -> Version {
    Version {
        stamp: Stamp { millis: 1_000, counter: 0 },
        dot,
        author_joined: WallTime(0),
        causality: Causality::Replaces(dots(replaced)),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: Bytes::from_static(b"v"),
    }
}

/// Checks the keys under `s/`; clients have written the value `v`.
fn checker() -> SiblingChecker {
    let mut checker = SiblingChecker::default();
    checker.set_policies(Policies::new([(b"s/".to_vec(), Policy::Siblings)]).unwrap());
    checker.keys.entry(key()).or_default().submitted.insert(Bytes::from_static(b"v"));
    checker
}

fn dump(versions: &[Version]) -> Dump {
    Dump::from_iter([(key(), versions.to_vec())])
}

fn texts(findings: impl IntoIterator<Item = Finding>) -> Vec<String> {
    findings.into_iter().map(|Finding { code, text, .. }| format!("{code} {text}")).collect()
}

const A: &str = "000000000000000a:1";
const B: &str = "000000000000000b:1";

#[test]
fn a_sibling_may_only_be_removed_by_a_write_that_replaces_it() {
    let (a, b) = (version(dot(10, 1), &[]), version(dot(11, 1), &[]));
    let mut checker = checker();
    assert!(checker.judge_dump("x", &dump(std::slice::from_ref(&a))).is_empty());

    let lost = checker.judge_dump("x", &dump(&[b]));
    assert_eq!(texts(lost), [format!("SIB lost sibling {A}, which no write replaced")]);

    let successor = version(dot(12, 1), &[dot(10, 1), dot(11, 1)]);
    assert!(checker.judge_dump("x", &dump(std::slice::from_ref(&successor))).is_empty());
    let back = checker.judge_dump("x", &dump(&[a, successor]));
    assert_eq!(texts(back), [format!("SIB has {A} again, which a write at this node had replaced")]);
}

#[test]
fn a_write_replaces_exactly_what_its_client_had_seen() {
    let mut checker = checker();
    checker.observed("x", &key(), &version(dot(10, 1), &[]));
    checker.observed("x", &key(), &version(dot(11, 1), &[]));
    let more = Version { value: "other".into(), ..version(dot(12, 1), &[dot(10, 1), dot(11, 1)]) };
    checker.keys.entry(key()).or_default().submitted.insert(more.value.clone());
    let less = version(dot(13, 1), &[]);

    checker.acked("x", &key(), more.dot, Some(dots(&[dot(10, 1)])));
    let findings = checker.observed("x", &key(), &more);
    let text = format!("SIB 000000000000000c:1 replaced {B}, which its client had not seen");
    assert_eq!(texts(findings), [text]);

    let mut checker = self::checker();
    checker.observed("x", &key(), &version(dot(10, 1), &[]));
    checker.observed("x", &key(), &less);
    let findings = checker.acked("x", &key(), less.dot, Some(dots(&[dot(10, 1)])));
    assert_eq!(
        texts(findings),
        [format!("SIB 000000000000000d:1 did not replace {A}, which its client had seen")]
    );
}

#[test]
fn all_nodes_must_end_with_exactly_the_siblings_that_no_write_replaced() {
    let (a, b) = (version(dot(10, 1), &[]), version(dot(11, 1), &[]));
    let mut checker = checker();
    checker.observed("x", &key(), &a);
    checker.observed("y", &key(), &b);
    let both = dump(&[a.clone(), b.clone()]);

    let all = |x: &Dump, y: &Dump| BTreeMap::from([("x".to_owned(), x.clone()), ("y".to_owned(), y.clone())]);
    assert!(checker.judge_cluster(&all(&both, &both)).is_empty());
    let findings = checker.judge_cluster(&all(&both, &dump(std::slice::from_ref(&b))));
    assert_eq!(texts(findings), [format!("SIB y lacks sibling {A}")]);

    let successor = version(dot(12, 1), &[dot(10, 1)]);
    checker.observed("x", &key(), &successor);
    let findings =
        checker.judge_cluster(&all(&dump(&[b.clone(), successor.clone()]), &dump(&[a, b, successor])));
    assert_eq!(texts(findings), [format!("SIB y still has {A}, which another write replaced")]);
}

#[test]
fn a_version_that_no_client_wrote_violates_noinv() {
    let mut checker = checker();
    let other = Version { value: Bytes::from_static(b"w"), ..version(dot(10, 1), &[]) };
    assert_eq!(texts(checker.observed("x", &key(), &other)), [format!("NOINV no client wrote {A}")]);
    let deleted = Version { tombstone: true, ..version(dot(11, 1), &[]) };
    assert_eq!(texts(checker.observed("x", &key(), &deleted)), [format!("NOINV no client wrote {B}")]);
}

#[test]
fn a_marker_replaces_only_large_values_that_have_expired() {
    let is_accepted = |has_bulky, now, replaced: &[Dot]| {
        let mut checker = SiblingChecker { fastest_clock: Some(WallTime(now)), ..checker() };
        checker.keys.get_mut(&key()).unwrap().has_bulky = has_bulky;
        checker
            .add_version(&key(), &Version { expires_at: Some(WallTime(2_000)), ..version(dot(10, 1), &[]) });
        checker.add_version(&key(), &version(dot(11, 1), &[]));
        checker.observed("a", &key(), &Version { tombstone: true, ..version(dot(10, 2), replaced) }).is_none()
    };
    assert!(is_accepted(true, 2_000, &[dot(10, 1)]));
    assert!(!is_accepted(true, 1_999, &[dot(10, 1)]));
    assert!(!is_accepted(false, 2_000, &[dot(10, 1)]));
    assert!(!is_accepted(true, 2_000, &[dot(10, 1), dot(11, 1)]));
}

#[test]
fn an_unobserved_value_excuses_a_marker_only_after_its_deadline_and_for_what_it_replaced() {
    let is_accepted = |now, seen: &[Dot]| {
        let mut checker = SiblingChecker { fastest_clock: Some(WallTime(now)), ..checker() };
        let facts = checker.keys.get_mut(&key()).unwrap();
        facts.has_bulky = true;
        facts.unobserved.push(("large".into(), Some(Duration::from_secs(1)), Some(dots(seen))));
        checker.add_version(&key(), &Version { stamp: Stamp::default(), ..version(dot(11, 1), &[]) });
        let marker = Version { tombstone: true, ..version(dot(10, 2), &[dot(10, 1), dot(11, 1)]) };
        checker.observed("a", &key(), &marker).is_none()
    };
    assert!(is_accepted(2_000, &[dot(11, 1)]));
    assert!(!is_accepted(1_999, &[dot(11, 1)]));
    assert!(!is_accepted(2_000, &[]));
}
