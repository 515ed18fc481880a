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
    SUBSTR k 0 -1, TOUCH k, TTL k, TYPE k, UNLINK k";
/// The digits of the value that no request changes.
const SECRET: &str = "7364519";
const TOKENS: [(&str, &str); 4] =
    [("admin", ""), ("read,script", ""), ("write,script", ""), ("read,write,script", "app/")];

async fn sign_in(service: &RedisService, token: &str) -> RedisSession {
    let mut session = service.connect();
    assert_eq!(ask_session(&mut session, &format!("AUTH {token}")).await, "+OK");
    session
}

async fn fill(admin: &mut RedisSession) -> String {
    assert_eq!(ask_session(admin, &format!("FLUSHALL | SET k {SECRET}55 EX 5000")).await, "+OK +OK");
    state(admin).await
}

async fn state(admin: &mut RedisSession) -> String {
    ask_session(admin, "GET k | EXPIRETIME k | GET new").await
}

#[test]
fn each_command_for_keys_has_a_request() {
    let has_keys = |spec: &&super::catalogue::CommandSpec| {
        matches!(spec.kind, CommandKind::Listing)
            || matches!(spec.keys, KeyPlaces::Range { .. }) && spec.function().is_some()
    };
    for spec in COMMANDS.iter().filter(has_keys) {
        let mut names = REQUESTS.split(", ").filter_map(|request| request.split(' ').next());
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
    for request in REQUESTS.split(", ") {
        let before = fill(&mut admin).await;
        let answer = ask_session(&mut admin, request).await;
        assert!(!answer.starts_with('-'), "{request}: {answer}");
        let writes = state(&mut admin).await != before || request.ends_with(" k 0");
        let copies = ask_session(&mut admin, "GET new | SELECT 1 | GET k | SELECT 0").await;
        let reads = !writes || answer.contains(SECRET) || copies.contains(SECRET);

        for (token, is_refused) in tokens[1..].iter().zip([writes, reads, true]) {
            let before = fill(&mut admin).await;
            let mut client = sign_in(&service, token).await;
            let check = format!("EVAL \"return redis.acl_check_cmd(unpack(ARGV)) and 1 or 0\" 0 {request}");
            assert_eq!(
                ask_session(&mut client, &check).await,
                if is_refused { ":0" } else { ":1" },
                "{check}"
            );
            assert_eq!(state(&mut admin).await, before, "{check}");
            let script = format!("EVAL \"return redis.call(unpack(ARGV))\" 0 {request}");
            for form in [request.to_owned(), format!("MULTI | {request} | EXEC"), script] {
                let reply = ask_session(&mut client, &form).await;
                assert_eq!(reply.contains("NOPERM"), is_refused, "{form}: {reply}");
            }
            assert!(!is_refused || state(&mut admin).await == before, "{request}");
        }
    }
}
