use reknit::internals::model::{Stamp, VersionId};

use super::*;
use crate::scenario::WriteOptions;
use crate::world::requests;

#[test]
fn versions_are_named_after_their_requests() {
    let (key, options) = (Key::from_path("color").unwrap(), WriteOptions::default());
    let put = |value| requests::put(key.clone(), value, &options, None);
    let mut names = VersionNames::default();
    names.invoked(Duration::from_secs(4), 1, "a", &put("red"));
    names.invoked(Duration::from_millis(6250), 2, "c", &requests::delete(key.clone(), &options, None));
    names.invoked(Duration::from_secs(7), 3, "b", &put("two words"));
    for (seq, millis) in [(1, 4_000), (2, 250)] {
        let (stamp, dot) =
            (Stamp { millis: START_MILLIS + millis, counter: 0 }, Dot { origin: Origin(10), seq });
        names.answered(
            seq,
            &Reply::Written { id: VersionId { stamp, dot, uuid: Default::default() }, acked: 1 },
        );
    }
    let rewritten = |text| names.rewrite(Some(&key), text);

    assert_eq!(
        rewritten(r#"holds "red" @1.0 000000000000000a:1 after it had tombstone @2.0 000000000000000a:2"#),
        "holds a's put of red at 4 s after it had c's delete at 6.25 s (stamped 6 s earlier)"
    );
    assert_eq!(
        rewritten("lost sibling 000000000000000a:1, which"),
        "lost sibling a's put of red at 4 s, which"
    );
    assert_eq!(
        rewritten(r#"has "two words" @3.0 000000000000000b:1"#),
        r#"has b's put of "two words" at 7 s"#
    );
    let invented = r#"é: "blue" @3.0 000000000000000b:2: no client wrote it"#;
    assert_eq!(rewritten(invented), invented);
}
