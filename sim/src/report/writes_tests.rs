use reknit::internals::model::Key;

use super::*;

#[test]
fn a_step_is_one_line_that_names_refused_writes() {
    let (mut writes, mut lines) = (StepWrites::default(), Vec::new());
    let keys: Vec<Key> = ["k/1", "k/2", "k/3", "w/1"].map(|key| Key::from_path(key).unwrap()).to_vec();
    let answer = |id, status| TraceEvent::Answer { id, status, stamp: None, dot: None };
    let mut send = |millis, event: &TraceEvent<'_>| {
        lines.extend(writes.on_event(Duration::from_millis(millis), Some(0), event));
    };
    for (key, id) in keys.iter().zip(1..) {
        send(1000, &TraceEvent::Ask { id, verb: "put", key: Some(key) });
    }
    for (id, status) in [(1, 200), (2, 503), (3, 503), (4, 503)] {
        send(1005, &answer(id, status));
    }
    send(1006, &TraceEvent::Ask { id: 5, verb: "delete", key: Some(&keys[0]) });
    send(1007, &answer(5, 204));

    assert_eq!(
        lines,
        [(0, "put k/1 … k/3: 1 done, 2 refused (503)".to_owned()), (0, "delete k/1".to_owned())]
    );
}
