//! The limits and the isolation of scripts. `tests/it/redis.rs` compares their results with Redis.

use super::RedisSession;
use super::tests::{ask_session as say, service};
use crate::api::Tokens;
use crate::api::testbed::Bed;

async fn eval(client: &mut RedisSession, script: &str) -> String {
    client.ask(vec!["EVAL".into(), script.to_owned().into(), "0".into()]).await[0].to_string()
}

#[tokio::test]
async fn no_script_escapes_its_limits_and_its_writes_are_discarded() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    let scripts = [
        "while true do end",
        "while true do pcall(function() while true do end end) end",
        "xpcall(function() while true do end end, function() while true do end end)",
        "pcall(string.find, ('a'):rep(150), ('a*'):rep(8) .. 'b')",
        "pcall(string.gsub, ('a'):rep(150), ('.-'):rep(8) .. 'b', '')",
        "pcall(function() local s = 'x' while true do s = s .. s end end)",
        "pcall(string.rep, 'x', 2^30)",
        "table.insert({}, -2^30, 1)",
        "local t = {('x'):rep(1e6)} for i = 1, 50 do t = {t, t} end return t",
        "local t = {('x'):rep(1e6)} for i = 1, 12 do t = {t, t} end pcall(cmsgpack.pack, t)",
    ];
    for script in scripts {
        let reply = eval(&mut client, &format!("redis.call('SET', 'k', 1) {script}")).await;
        assert!(reply.starts_with("(error) ERR the script exceeded its limit of"), "{script}: {reply}");
    }
    assert_eq!(eval(&mut client, "return redis.call('EXISTS', 'k')").await, "0");
}

#[tokio::test]
async fn a_script_reaches_neither_the_system_nor_other_scripts() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    let missing = "io os debug package require load loadstring loadfile dofile print getfenv setfenv coroutine newproxy";
    for name in missing.split(' ') {
        assert!(eval(&mut client, &format!("return {name}")).await.contains("nonexistent global"), "{name}");
    }
    let changes = [
        "x = 1",
        "_G.x = 1",
        "redis.call = nil",
        "rawset(_G, 'x', 1)",
        "table.insert(string, 1)",
        "setmetatable(math, {})",
        "getmetatable('').__index = {}",
        "return string.dump(function() end)",
        "return unpack({}, -2^31, 2^31 - 1)",
        "return redis.call('EVAL', 'return 1', 0)",
        "\x1bLua",
    ];
    for script in changes {
        assert!(eval(&mut client, script).await.starts_with("(error) ERR"), "{script}");
    }
    assert_eq!(eval(&mut client, "return {tostring({}), ('a'):upper()}").await, r#"["table: 0x0", "A"]"#);
}

#[tokio::test]
async fn a_command_can_have_thousands_of_arguments() {
    let bed = Bed::new();
    let script = "local t = {} for i = 1, 7900 do t[i] = 'k' end return #redis.call('MGET', unpack(t))";
    assert_eq!(eval(&mut service(&bed).connect(), script).await, "7900");
}

#[tokio::test]
async fn the_commands_of_a_script_need_the_rights_of_its_client() {
    let (token, line) = crate::api::new_token("app", "read,script", "app/", [5; 32]).unwrap();
    let bed = Bed::guarded(Tokens::parse(&line).unwrap());
    let mut client = service(&bed).connect();
    say(&mut client, &format!("AUTH {token}")).await;
    assert_eq!(eval(&mut client, "return redis.call('GET', 'app/a')").await, "(nil)");
    for script in ["return redis.call('GET', 'other')", "return redis.call('SET', 'app/a', 1)"] {
        assert!(eval(&mut client, script).await.starts_with("(error) NOPERM"), "{script}");
    }
}

#[tokio::test]
async fn a_protected_call_can_have_many_results() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    for (script, expected) in [
        ("return select('#', pcall(unpack, {}, 1, 100))", "101"),
        ("return select('#', xpcall(function() return unpack({}, 1, 100) end, error))", "101"),
        ("return 7, unpack({}, 1, 100)", "7"),
        ("return #select(2, pcall(error, 'bare'))", "4"),
        (
            "local t = {} for i = 1, 7900 do t[i] = 'k' end return #select(2, pcall(redis.call, 'MGET', unpack(t)))",
            "7900",
        ),
    ] {
        assert_eq!(eval(&mut client, script).await, expected, "{script}");
    }
}
