use reknit::internals::model::{Condition, Lifetime};

use super::*;

fn add(checker: &mut CounterChecker, op: u64, node: &str, delta: i64, reply: Option<&Reply>) {
    let key = Key::new("c/1").expect("a key");
    let (lifetime, condition) = (Lifetime::Keep, Condition::None);
    checker.submitted(op, node, &Request::Add { key, delta, lifetime, condition });
    reply.map(|reply| checker.answered(op, reply));
}

#[test]
fn a_lost_increment_is_reported_unless_its_disk_was_lost() {
    let mut checker = CounterChecker::default();
    checker.set_policies(Policies::new([(b"c/".to_vec(), Policy::Counter)]).expect("one rule"));
    add(&mut checker, 1, "a", 5, Some(&Reply::Value(None)));
    add(&mut checker, 2, "a", 2, None);
    let empty = || BTreeMap::from([("a".to_owned(), Dump::new())]);

    let findings = checker.judge_cluster(&empty());
    assert_eq!(findings.iter().map(|finding| finding.code).collect::<Vec<_>>(), ["COUNT"]);

    checker.disk_replaced(&Dump::new(), &[]);
    assert_eq!(checker.judge_cluster(&empty()).len(), 0);
}
