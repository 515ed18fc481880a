//! The limits and the isolation of scripts. `tests/it/redis.rs` compares their results with Redis.

use std::cell::Cell;
use std::time::Duration;

use super::tests::{ask_session as say, service};
use super::{RedisService, RedisSession, RedisSettings, ScriptLimits};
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
        "rawset(getmetatable(math), 'x', 1)",
        "local _, state = pairs(redis) state.call = 1",
        "table.sort({math, math}, function(a) rawset(a, 1, 1) end)",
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

/// Keys with equal hashes stand in a table in an order that does not depend on their bytes.
#[tokio::test]
async fn each_byte_of_a_long_string_changes_its_hash() {
    let script = "
        local function order(length, place, first)
          local set, numbers = {}, {}
          for n = 1, 12 do set[('x'):rep(place - 1) .. string.char(first + n) .. ('x'):rep(length - place)] = n end
          for _, n in pairs(set) do numbers[#numbers + 1] = n end
          return table.concat(numbers, ' ')
        end
        local length, place = ARGV[1], ARGV[2]
        return order(length, place, 0) ~= order(length, place, 100)";
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    for length in [32, 33, 100] {
        for place in 1..=length {
            let words = ["EVAL", script, "0", &length.to_string(), &place.to_string()]
                .map(|word| word.to_owned().into());
            assert_eq!(client.ask(words.into()).await[0].to_string(), "1", "byte {place} of {length}");
        }
    }
}

#[tokio::test]
async fn a_check_of_rights_needs_a_whole_command() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    for (words, error) in [("", "at least one"), ("'nope'", "Invalid command"), ("'publish'", "Wrong number")]
    {
        let reply = eval(&mut client, &format!("redis.acl_check_cmd({words})")).await;
        assert!(reply.contains(error), "{reply}");
    }
}

fn with_clock(bed: &Bed, time_max: Duration, processor_time: fn() -> Duration) -> RedisSession {
    let scripts = ScriptLimits { time_max, processor_time: Some(processor_time), ..Default::default() };
    RedisService::with(bed.state.store.clone(), 1, RedisSettings { scripts, ..Default::default() }).connect()
}

#[tokio::test]
async fn time_without_a_processor_does_not_count() {
    let bed = Bed::new();
    let mut client = with_clock(&bed, Duration::ZERO, || Duration::ZERO);
    assert_eq!(eval(&mut client, "for i = 1, 1e5 do end return 1").await, "1");
}

#[tokio::test]
async fn a_script_that_changes_further_keys_gets_more_time() {
    thread_local!(static LOOKS_LEFT: Cell<i64> = const { Cell::new(0) });
    // This clock jumps to twice the limit. Each script reaches that look after its writes.
    let clock = || Duration::from_nanos(if LOOKS_LEFT.replace(LOOKS_LEFT.get() - 1) < 0 { 2 } else { 0 });
    let bed = Bed::new();
    let mut client = with_clock(&bed, Duration::from_nanos(1), clock);
    let script = |key, rounds| {
        format!("for i = 1, 4096 do redis.call('SET', {key}, 1) end for i = 1, {rounds} do end return 1")
    };
    LOOKS_LEFT.set(i64::MAX);
    assert_eq!(eval(&mut client, &script("1", 1000)).await, "1");
    let looks = i64::MAX - LOOKS_LEFT.get();
    for (key, reply) in [("1", "exceeded its limit"), ("i", "1")] {
        LOOKS_LEFT.set(looks);
        let found = eval(&mut client, &script(key, 100_000)).await;
        assert!(found.contains(reply) && found.contains("limit") == (key == "1"), "{key}: {found}");
    }
}

#[tokio::test]
async fn the_compiler_and_each_long_function_look_at_the_clock() {
    thread_local!(static LOOKS: Cell<u64> = const { Cell::new(0) });
    // This clock moves after 1,000 looks. The instructions of these scripts cause fewer than 50.
    let clock = || Duration::from_secs(LOOKS.replace(LOOKS.get() + 1) / 1000);
    let bed = Bed::new();
    let mut client = with_clock(&bed, Duration::ZERO, clock);
    assert_eq!(eval(&mut client, "return 1").await, "1");
    let scripts = [
        format!("--{}", "x".repeat(300_000)),
        "redis.call('SET', 107, 1) redis.call('MGET', ('k'):rep(2000):byte(1, -1))".into(),
        r#"cjson.decode('[' .. ('"a",'):rep(2000) .. '1]')"#.into(),
        r"cmsgpack.unpack('\220\8\0' .. ('\161a'):rep(2048))".into(),
        "string.find(('a'):rep(1500), 'a*b')".into(),
    ];
    for script in scripts {
        assert!(eval(&mut client, &script).await.contains("limit of 0 seconds"), "{script:.80}");
    }
    let arguments = format!("EVAL return 0{}", " a".repeat(2000));
    assert!(say(&mut client, &arguments).await.contains("limit of 0 seconds"));
}

#[tokio::test]
async fn an_error_names_its_line_and_settings_end_with_their_script() {
    let bed = Bed::new();
    let mut client = service(&bed).connect();
    for last in ["redis.call('INCR')", "error('x')", "pairs(nil)"] {
        let reply =
            eval(&mut client, &format!("cjson.encode_max_depth(1)\nredis.pcall('GET')\n{last}")).await;
        assert!(reply.ends_with(", on @user_script:3."), "{reply}");
    }
    assert_eq!(eval(&mut client, "return #cjson.encode({{1}})").await, "5");
}

#[tokio::test]
async fn a_script_can_be_shown_and_its_wait_returns_at_once() {
    let bed = Bed::new();
    let (mut client, source) = (service(&bed).connect(), "return redis.call('WAIT', 5, 0)");
    assert_eq!(eval(&mut client, source).await, eval(&mut client, "return 0").await);
    let id = String::from_utf8(super::script_cache::script_id(source.as_bytes()).to_vec()).unwrap();
    assert_eq!(say(&mut client, &format!("SCRIPT SHOW {id}")).await, format!("${} {source}", source.len()));
}
