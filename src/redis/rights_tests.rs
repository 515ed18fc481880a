//! Compares the rights of each command with what it is seen to read and write.

use super::catalogue::{COMMANDS, CommandKind, KeyPlaces};
use super::tests::{ask_session, service};
use super::{RedisService, RedisSession};
use crate::api::testbed::Bed;
use crate::api::{Tokens, new_token};

/// Requests that have an effect or an answer if the key `k` has a number and a deadline.
const REQUESTS: &str = "APPEND k 0, COPY k new, DBSIZE, DECR k, DECRBY k 0, DEL k, EXISTS k, EXPIRE k 900, \
    EXPIREAT k 1, EXPIRETIME k, FLUSHALL, FLUSHDB, GET k, GETDEL k, GETEX k PERSIST, GETRANGE k 0 -1, GETSET k 1, \
    INCR k, INCRBY k 0, INCRBYFLOAT k 0, KEYS *, MGET k, MOVE k 1, MSET k 1, MSETNX new 1, PERSIST k, PEXPIRE k 900000, \
    PEXPIREAT k 1, PEXPIRETIME k, PSETEX k 900000 1, PTTL k, RANDOMKEY, RENAME k new, RENAMENX k new, SCAN 0, \
    SET k 1, SET k get, SET k 1 get, SET k 1 XX GET KEEPTTL, SETEX k 900 1, SETNX new 1, SETRANGE k 0 1, STRLEN k, \
    SUBSTR k 0 -1, TOUCH k, TTL k, TYPE k, UNLINK k, OBJECT ENCODING k, MEMORY USAGE k";
/// For each type, the commands that fill and show `k`, and requests as above. `#` is the secret.
const TYPES: [(&str, &str, &str); 6] = [
    ("SET k #55", "GET k", REQUESTS),
    (
        "HSET k f #55",
        "HGETALL k",
        "HDEL k f, HEXISTS k f, HGET k f, HGETALL k, HINCRBY k f 1, HINCRBYFLOAT k f 1, HKEYS k, HLEN k, HMGET k f, \
         HMSET k g 1, HRANDFIELD k, HSCAN k 0, HSET k g 1, HSETNX k g 1, HSTRLEN k f, HVALS k",
    ),
    (
        "SADD k #",
        "SMEMBERS k",
        "SADD k m, SCARD k, SDIFF k, SDIFFSTORE new k, SINTER k, SINTERCARD 1 k, SINTERSTORE new k, SISMEMBER k m, \
         SMEMBERS k, SMISMEMBER k m, SMOVE k new #, SPOP k, SRANDMEMBER k, SREM k #, SSCAN k 0, SUNION k, SUNIONSTORE new k",
    ),
    (
        "ZADD k #55 m",
        "ZRANGE k 0 -1 WITHSCORES",
        "BZMPOP 1 1 k MIN, BZPOPMAX k 1, BZPOPMIN k 1, ZADD k 1 incr, ZADD k XX incr 1 m, ZCARD k, ZCOUNT k 0 1, ZDIFF 1 k, \
         ZDIFFSTORE new 1 k, ZINCRBY k 1 m, ZINTER 1 k, ZINTERCARD 1 k, ZINTERSTORE new 1 k, ZLEXCOUNT k - +, ZMPOP 1 k MIN, \
         ZMSCORE k m, ZPOPMAX k, ZPOPMIN k, ZRANDMEMBER k, ZRANGE k 0 1, ZRANGEBYLEX k - +, ZRANGEBYSCORE k 0 1, \
         ZRANGESTORE new k 0 1, ZRANK k m, ZREM k m, ZREMRANGEBYLEX k - +, ZREMRANGEBYRANK k 0 1, ZREMRANGEBYSCORE k 0 inf, \
         ZREVRANGE k 0 1, ZREVRANGEBYLEX k + -, ZREVRANGEBYSCORE k 1 0, ZREVRANK k m, ZSCAN k 0, ZSCORE k m, ZUNION 1 k, \
         ZUNIONSTORE new 1 k",
    ),
    (
        "RPUSH k #",
        "LRANGE k 0 -1",
        "BLMOVE k new LEFT LEFT 1, BLMPOP 1 1 k LEFT, BLPOP k 1, BRPOP k 1, BRPOPLPUSH k new 1, LINDEX k -1, \
         LINSERT k AFTER # v, LLEN k, LMOVE k new LEFT LEFT, LMPOP 1 k LEFT, LPOP k, LPOS k v, LPUSH k v, LPUSHX k v, \
         LRANGE k 0 1, LREM k 0 #, LSET k 0 v, LTRIM k 1 0, RPOP k, RPOPLPUSH k new, RPUSH k v, RPUSHX k v, \
         SORT k STORE new, SORT_RO k",
    ),
    (
        "XADD k 1 f #",
        "XINFO STREAM k",
        "XADD k * f v, XDEL k 1, XINFO STREAM k, XLEN k, XRANGE k - +, XREAD STREAMS k 0-0, XREVRANGE k + -, XSETID k 2, \
         XTRIM k MAXLEN 0",
    ),
];
/// The digits of the value that no request changes.
const SECRET: &str = "7364519";
const TOKENS: [(&str, &str); 4] =
    [("admin", ""), ("read,script", ""), ("write,script", ""), ("read,write,script", "app/")];

async fn sign_in(service: &RedisService, token: &str) -> RedisSession {
    let mut session = service.connect();
    assert_eq!(ask_session(&mut session, &format!("AUTH {token}")).await, "+OK");
    session
}

async fn fill(admin: &mut RedisSession, write: &str, show: &str) -> String {
    let replies =
        ask_session(admin, &format!("FLUSHALL | {} | EXPIRE k 5000", write.replace('#', SECRET))).await;
    assert!(replies.starts_with("+OK") && replies.ends_with(":1"), "{replies}");
    state(admin, show).await
}

async fn state(admin: &mut RedisSession, show: &str) -> String {
    ask_session(admin, &format!("{show} | EXPIRETIME k | {}", show.replace(" k", " new"))).await
}

pub(super) fn requests() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    TYPES
        .into_iter()
        .flat_map(|(write, show, all)| all.split(", ").map(move |request| (write, show, request)))
}

#[test]
fn each_command_for_keys_has_a_request() {
    let has_keys = |spec: &&super::catalogue::CommandSpec| {
        matches!(spec.kind, CommandKind::Listing)
            || spec.keys != KeyPlaces::None && !spec.name.starts_with("eval") && spec.function().is_some()
    };
    for spec in COMMANDS.iter().filter(has_keys) {
        let mut names = requests().filter_map(|(.., request)| request.split(' ').next());
        assert!(names.any(|name| name.eq_ignore_ascii_case(spec.name)), "{}", spec.name);
    }
}

#[tokio::test]
async fn a_command_needs_the_scopes_for_what_it_reads_and_writes() {
    let token = |(at, (scopes, prefix))| new_token(&format!("t{at}"), scopes, prefix, [at; 32]).unwrap();
    let (tokens, lines): (Vec<_>, Vec<_>) = (0..).zip(TOKENS).map(token).unzip();
    let bed = Bed::guarded(Tokens::parse(&lines.join("\n")).unwrap());
    let service = service(&bed);
    let mut admin = sign_in(&service, &tokens[0]).await;
    for (write, show, request) in requests() {
        let request = &request.replace('#', SECRET);
        let before = fill(&mut admin, write, show).await;
        let answer = ask_session(&mut admin, request).await;
        assert!(!answer.starts_with('-'), "{request}: {answer}");
        let writes = state(&mut admin, show).await != before || request.contains("CRBY");
        let copies = format!("{} | SELECT 1 | {show} | SELECT 0", show.replace(" k", " new"));
        let copies = ask_session(&mut admin, &copies).await;
        let reads = !writes || answer.contains(SECRET) || copies.contains(SECRET);

        for (token, is_refused) in tokens[1..].iter().zip([writes, reads, true]) {
            let before = fill(&mut admin, write, show).await;
            let mut client = sign_in(&service, token).await;
            let check = format!("EVAL \"return redis.acl_check_cmd(unpack(ARGV)) and 1 or 0\" 0 {request}");
            assert_eq!(
                ask_session(&mut client, &check).await,
                if is_refused { ":0" } else { ":1" },
                "{check}"
            );
            assert_eq!(state(&mut admin, show).await, before, "{check}");
            let script = format!("EVAL \"return redis.call(unpack(ARGV))\" 0 {request}");
            for form in [request.to_owned(), format!("MULTI | {request} | EXEC"), script] {
                let reply = ask_session(&mut client, &form).await;
                assert_eq!(reply.contains("NOPERM"), is_refused, "{form}: {reply}");
            }
            assert!(!is_refused || state(&mut admin, show).await == before, "{request}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn no_command_shows_a_token_with_a_prefix_the_names_and_values_of_others() {
    const ARGUMENTS: [&str; 16] = [
        "",
        "*",
        "0",
        "ALL",
        "CHANNELS",
        "GET",
        "GET *",
        "INFO",
        "LIST",
        "MASTERS",
        "0 MATCH app/*",
        "1 MATCH app/*",
        "app/list BY nosort GET *",
        "app/list BY nosort GET app/../*",
        "k",
        "k 0 -1",
    ];
    let [(all, first), (app, second)] = [(1, ""), (2, "app/")]
        .map(|(at, prefix)| new_token(&format!("t{at}"), "admin", prefix, [at; 32]).unwrap());
    let bed = Bed::guarded(Tokens::parse(&format!("{first}\n{second}")).unwrap());
    let service = service(&bed);
    let mut other = sign_in(&service, &all).await;
    let traces = "SET k # | MSET a#1 # a#2 # z# # | CLIENT SETNAME # | SCAN 0 COUNT 1".replace('#', SECRET);
    let replies = ask_session(&mut other, &traces).await;
    let foreign_cursor = replies.split(' ').nth(5).unwrap();
    assert!(foreign_cursor.parse::<u64>().unwrap() > 0, "{replies}");
    ask_session(&mut other, &format!("SUBSCRIBE {SECRET}")).await;

    for spec in COMMANDS {
        for arguments in ARGUMENTS.map(|words| words.replace("1 MATCH", &format!("{foreign_cursor} MATCH"))) {
            let mut client = sign_in(&service, &app).await;
            if spec.name.starts_with("sort") {
                ask_session(&mut client, "DEL app/list | RPUSH app/list k").await;
            }
            let reply = ask_session(&mut client, &format!("{} {arguments}", spec.name)).await;
            assert!(!reply.contains(SECRET), "{} {arguments}: {reply}", spec.name);
        }
    }
    for request in ["SLOWLOG GET", "SLOWLOG RESET", "CLIENT LIST", "CLIENT UNBLOCK 1"] {
        for token in [&all, &app] {
            let reply = ask_session(&mut sign_in(&service, token).await, request).await;
            assert_eq!(reply.starts_with("-NOPERM"), *token == app, "{request}: {reply}");
        }
    }
}
