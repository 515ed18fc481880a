//! A command that is answered with an error changes nothing. Each command for keys has a valid request, which is spoiled here.

use super::rights_tests::requests;
use super::tests::{ask_session, service};
use super::{RedisSession, catalogue};
use crate::api::testbed::{Bed, BedSetup};
use crate::model::{Policies, Policy};

/// Requests with several effects, after the command that fills `k`.
const LONGER: [(&str, &str); 10] = [
    ("SET k 1", "SET k 2 GET EX 9"),
    ("SET k 1", "GETEX k EX 9"),
    ("HSET k f 1", "COPY k text REPLACE"),
    ("HSET k f 1", "RENAME k text"),
    ("SADD k m", "SUNIONSTORE text k"),
    ("ZADD k inf m", "ZADD k INCR 1 m"),
    ("ZADD k 1 m", "ZUNIONSTORE text 1 k WEIGHTS 2"),
    ("RPUSH k 1 2", "SORT k GET text STORE text"),
    ("XADD k 1 f v", "XADD k MAXLEN 0 2 f v"),
    ("XADD k 1 f v", "XSETID k 2 ENTRIESADDED 1 MAXDELETEDID 1"),
];

/// The request with a bad word in the place of each argument, and in further arguments.
fn spoiled(request: &str) -> Vec<String> {
    // Too long for a value and for the key of a collection; too long for any key.
    let long = [800, 1100].map(|bytes| "x".repeat(bytes));
    let words = Vec::from_iter(request.split(' '));
    let mut all = Vec::new();
    for bad in ["-inf", "9223372036854775807", "text", "cart/two", &long[0], &long[1]] {
        all.extend((1..words.len()).map(|at| [&words[..at], &[bad], &words[at + 1..]].concat().join(" ")));
        all.extend([format!("{request} {bad}"), format!("{request} {bad} 1"), format!("{request} 1 {bad}")]);
    }
    all
}

/// Writes the keys of the requests anew, and returns all stored versions.
async fn refill(bed: &Bed, session: &mut RedisSession, fill: &str, changed_by: &str) -> bytes::Bytes {
    let replies = ask_session(session, &format!("DEL k new | {fill} | SET text x")).await;
    assert!(replies.split(' ').all(|reply| !reply.starts_with('-')), "{fill}: {replies}");
    if changed_by.contains("cart/two") {
        bed.ask("DELETE /kv/cart/two").await;
        bed.put("cart/two", "1").await;
        bed.put("cart/two", "2").await;
    }
    bed.ask("GET /export").await.body
}

#[tokio::test(start_paused = true)]
async fn a_refused_command_changes_nothing() {
    let mut faults = Vec::new();
    for (fill, request) in requests().map(|(fill, _, request)| (fill, request)).chain(LONGER) {
        if !catalogue::find(request.split(' ').next().unwrap().as_bytes()).unwrap().writes() {
            continue;
        }
        let mut setup = BedSetup::new();
        setup.value_bytes_max = 500;
        setup.settings.policies = Policies::new([(b"cart/".to_vec(), Policy::Siblings)]).unwrap();
        let (bed, fill) = (setup.start(), fill.replace('#', "1"));
        let mut session = service(&bed).connect();
        let (mut before, mut refused) = (refill(&bed, &mut session, &fill, "cart/two").await, 0);
        for request in spoiled(&request.replace('#', "1"))
            .into_iter()
            .rev()
            .step_by(crate::testing::cases::few_or_all(4, 1))
        {
            let reply = ask_session(&mut session, &request).await;
            refused += usize::from(reply.starts_with('-'));
            if bed.ask("GET /export").await.body != before {
                faults.extend(reply.starts_with('-').then(|| format!("{request:.60}: {reply:.80}")));
                before = refill(&bed, &mut session, &fill, &request).await;
            }
        }
        assert!(refused > 0, "{request}");
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

#[tokio::test]
async fn a_large_collection_is_cleared_only_for_a_change_that_nothing_else_refuses() {
    let mut setup = BedSetup::new();
    setup.value_bytes_max = 500;
    let bed = setup.start();
    let mut session = service(&bed).connect();
    bed.state.store.set_add("k", (0..1000).map(|number| format!("{number:03}"))).await.unwrap();
    bed.put("text", "1").await;
    let replace = |value: &str| {
        format!(
            r#"{{"type":"hash","replace":true,"put":[{{"name":"a","value":"{value}"}}],"add":[{{"name":"a","by":1}}]}}"#
        )
    };
    let steps =
        [r#"{"op":"delete","key":"k"}"#, r#"{"op":"put","key":"text","value":2,"if_none_match":"*"}"#];

    for (line, body, status) in [
        ("POST /collections/k", replace(&"1".repeat(501)), 413),
        ("POST /collections/k", replace("1.5"), 400),
        ("POST /batch?atomic=true", steps.join("\n"), 412),
    ] {
        assert_eq!(bed.send(line, &[], body).await.problem().0, status, "{line}");
    }
    let request = format!("MULTI | DEL k | SADD k {} | EXEC | SCARD k", "m".repeat(501));
    let replies = ask_session(&mut session, &request).await;
    assert!(replies.contains(" -") && replies.ends_with(":1000"), "{replies}");

    assert_eq!(bed.send("POST /collections/k", &[], replace("1")).await.status, 200);
    assert_eq!(ask_session(&mut session, "HGETALL k").await, "*2 $1 a $1 2");
}
