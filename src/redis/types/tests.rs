//! Behaviour that a comparison with Redis cannot check: large collections, chance, limits and notifications.

use std::collections::BTreeSet;
use std::time::Duration;

use itertools::Itertools;

use crate::api::testbed::Bed;
use crate::redis::RedisSession;
use crate::redis::tests::{ask_session as say, service};

fn members(reply: &str) -> Vec<String> {
    reply.split(' ').filter(|word| word.starts_with('m')).map(str::to_owned).collect()
}

/// A client with the set `s` and the sorted set `z` of 300 members. Three members have each score.
async fn filled(bed: &Bed) -> RedisSession {
    let mut client = service(bed).connect();
    let (set, sorted) = (
        (0..300).map(|n| format!("m{n:03}")).join(" "),
        (0..300).map(|n| format!("{} m{n:03}", n / 3)).join(" "),
    );
    assert_eq!(say(&mut client, &format!("SADD s {set} | ZADD z {sorted}")).await, ":300 :300");
    client
}

#[tokio::test]
async fn counts_and_ranks_are_the_same_from_both_ends() {
    let bed = Bed::new();
    let mut client = filled(&bed).await;
    for n in [0, 31, 32, 127, 128, 150, 268, 269, 299] {
        let replies =
            say(&mut client, &format!("ZRANK z m{n:03} | ZCOUNT z (0 {} | ZRANGE z {n} {n}", n / 3)).await;
        assert_eq!(replies, format!(":{n} :{} *1 $4 m{n:03}", n / 3 * 3));
    }
    assert_eq!(say(&mut client, "ZINTERCARD 2 z s | ZCOUNT z 60 40").await, ":300 :0");
}

#[tokio::test]
async fn short_and_long_ranges_of_a_sorted_set_have_the_same_order() {
    let bed = Bed::new();
    let mut client = filled(&bed).await;
    let long = format!("m{}", "x".repeat(300));
    for change in ["ZADD z -1 m200", "ZREMRANGEBYRANK z 5 20", &format!("ZADD z 50 {long}")] {
        say(&mut client, change).await;
        for (command, first) in [("ZRANGE", 10), ("ZRANGE", 70), ("ZREVRANGE", 10), ("ZREVRANGE", 70)] {
            let pages = (first..first + 200).step_by(10).map(|at| format!("{command} z {at} {}", at + 9));
            let by_pages = members(&say(&mut client, &Vec::from_iter(pages).join(" | ")).await);
            let at_once = members(&say(&mut client, &format!("{command} z {first} {}", first + 199)).await);
            assert_eq!((at_once.len(), at_once), (200, by_pages), "{command} {first} after {change:.20}");
        }
    }
}

#[tokio::test]
async fn a_scan_returns_each_member_once_while_the_client_removes_them() {
    let bed = Bed::new();
    let (mut client, mut cursor) = (filled(&bed).await, "0".to_owned());
    loop {
        let reply = say(&mut client, &format!("SSCAN s {cursor} COUNT 50")).await;
        let page = members(&reply);
        assert!(page.len() <= 128);
        assert_eq!(say(&mut client, &format!("SREM s {}", page.join(" "))).await, format!(":{}", page.len()));
        cursor = reply.split(' ').nth(2).unwrap().to_owned();
        if cursor == "0" {
            break;
        }
    }
    assert_eq!(say(&mut client, "EXISTS s").await, ":0");
}

#[tokio::test]
async fn random_picks_are_distinct_and_reach_every_member() {
    let bed = Bed::new();
    let (mut client, mut seen) = (filled(&bed).await, BTreeSet::new());
    for _ in 0..300 {
        let picked = members(&say(&mut client, "SRANDMEMBER s 15").await);
        assert_eq!(BTreeSet::from_iter(&picked).len(), 15);
        seen.extend(picked);
    }
    assert_eq!(seen.len(), 300);
    assert!(say(&mut client, "SRANDMEMBER s -9000000000").await.contains("the limit is 1048576 picks"));
    assert_eq!(
        BTreeSet::from_iter(members(&say(&mut client, "SPOP s 10 | SPOP s 200 | SPOP s 200").await)),
        seen
    );
}

#[tokio::test]
async fn whole_replies_are_sorted() {
    let bed = Bed::new();
    let replies =
        say(&mut service(&bed).connect(), "SADD s b 10 a 9 -1 | SMEMBERS s | HSET h b 1 a 2 | HVALS h").await;
    assert_eq!(replies, ":5 *5 $2 -1 $1 9 $2 10 $1 a $1 b :2 *2 $1 2 $1 1");
}

#[tokio::test(start_paused = true)]
async fn collections_report_changes_deletes_and_expiry_once() {
    let bed = Bed::new();
    let service = service(&bed);
    let (mut subscriber, mut client) = (service.connect(), service.connect());
    say(&mut client, "SADD k m | EXPIRE k 2").await;
    say(&mut subscriber, "SUBSCRIBE __keyspace@0__:k").await;
    let story = "PING: expired, HSET k a 1 b 2: hset, HDEL k a: hdel, EXPIRE k 50: expire, PERSIST k: persist, \
        HDEL k b: del, ZADD k 1 m: zadd, SET k v: set, DEL k: del, XADD k * f v: xadd, XTRIM k MAXLEN 0: xdel, \
        EXPIRE k 5: expire, DEL k: del, RPUSH k v: rpush, LPUSH k v: lpush, RPOP k: lrem, EXPIRE k 9: expire, PING: expired";
    for (command, event) in story.split(", ").filter_map(|step| step.split_once(": ")) {
        say(&mut client, command).await;
        let heard =
            tokio::time::timeout(Duration::from_secs(20), subscriber.messages()).await.expect(command);
        assert_eq!(
            heard.iter().join(" "),
            format!(r#"["message", "__keyspace@0__:k", "{event}"]"#),
            "{command}"
        );
    }
    let more = tokio::time::timeout(Duration::from_secs(120), subscriber.messages()).await;
    assert!(more.is_err(), "{more:?}");
}
