use std::path::Path;

use super::super::parse::parse;
use super::super::write::to_yaml;
use super::*;

fn error_of(rest: &str) -> String {
    let error = parse("x", &format!("nodes: a b\n{rest}")).expect_err(rest);
    format!("{}:{} {}", error.line, error.column, error.message)
}

#[test]
fn each_expectation_is_written_as_it_was_read() {
    for line in [
        "get a k is conflict",
        r#"get a k is "conflict""#,
        "member everywhere b is absent",
        "member a b is down",
        "event anywhere resync is found",
        "event everywhere resync is absent",
        "event a member-down is 2",
        r#"redis everywhere HGET cart "is" is "two words""#,
    ] {
        let scenario =
            parse("x", &format!("nodes: a b\ntimeline: [1s expect {line}]\ncheck: [{line}]")).unwrap();

        assert_eq!(scenario.check[0].to_string(), line);
        assert_eq!(parse("x", &to_yaml(&scenario)).unwrap(), scenario);
    }
}

#[test]
fn an_error_points_at_the_mistake_and_names_the_remedy() {
    let sites = "\nsites: { links: [b -> a] }";
    for (rest, start) in [
        ("check: [event a resink is absent]", "2:17 unknown event 'resink', did you mean 'resync'?"),
        ("check: [member a b is dead]", "2:23 unknown state 'dead'"),
        ("check: [redis a DEL k is 1]", "2:17 unknown reading command 'DEL'"),
        ("timeline: [1s count a k is 1]", "2:15 'count' is a check; as a step, write 'expect count"),
        ("timeline: [1s read a k is siblings 2]", "2:27 a call answers 'conflict'"),
        ("timeline: [1s get a k read=2 is v]", "2:30 only a read of one node takes 'is'"),
        ("timeline: [1s delete a k size=2]", "2:26 a delete has no size"),
        (&format!("timeline: [1s clog a]{sites}"), "2:15 sites have their own links"),
        (&format!("network: {{ loss: 1% }}{sites}"), "2:1 sites have their own links"),
    ] {
        assert!(error_of(rest).starts_with(start), "{}", error_of(rest));
    }
}

#[test]
fn short_forms_and_other_orders_mean_the_same() {
    let steps = |line: &str| parse("x", &format!("nodes: a\ntimeline: [1s {line}]")).unwrap().timeline;

    assert_eq!(steps("get a k is red"), steps("expect get a k is red"));
    assert_eq!(steps("get everywhere k is absent"), steps("expect get everywhere k is absent"));
    assert_eq!(steps("put a k v ack=2 size=9"), steps("put a k v________ ack=2"));
}

#[test]
fn the_code_of_a_node_has_each_event() {
    let (mut code, mut paths) = (String::new(), vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../src")]);
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
        } else if !path.to_string_lossy().ends_with("tests.rs") {
            code += &std::fs::read_to_string(path).unwrap_or_default();
        }
    }
    for name in EVENTS.split(' ') {
        assert!(code.contains(&format!("\"{name}\"")), "{name}");
    }
}
