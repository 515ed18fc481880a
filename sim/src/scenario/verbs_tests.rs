use reknit::internals::model::Ack;

use super::super::lexer::words;
use super::super::{Found, WriteOptions};
use super::*;

fn read(line: &str) -> Result<Vec<Step>, String> {
    let nodes = ["a".to_owned(), "b".to_owned()];
    let words = words(line).expect("words");
    read_step(Duration::from_secs(8), &mut LineReader::new(&words, &nodes)).map_err(|error| error.message)
}

#[test]
fn options_can_follow_the_value_in_any_order() {
    let options = |line: &str| match read(line).expect(line).remove(0) {
        Step::Put { options, .. } | Step::Delete { options, .. } => options,
        other => panic!("{other}"),
    };

    let all = options("put a k v ttl=10s expect 503 ack=majority");
    assert_eq!(
        all,
        WriteOptions {
            ack: Ack::Majority,
            ttl: Some(Duration::from_secs(10)),
            offset: None,
            saw: false,
            expect: Some(503)
        }
    );
    assert_eq!(options("put a k/1..2 ack=2").ack, Ack::Nodes(2));
    assert_eq!(options("delete a k expect 412").expect, Some(412));
}

#[test]
fn a_quoted_word_is_always_a_value() {
    let Step::Put { value, .. } = read(r#"put a k "ack=2""#).expect("a put").remove(0) else {
        panic!("a put")
    };
    assert_eq!(value, "ack=2");

    let Step::Expect(Expectation::Get { is, .. }) =
        read(r#"expect get a k is "absent""#).expect("a get").remove(0)
    else {
        panic!("a get")
    };
    assert_eq!(is, Found::Value("absent".to_owned()));
}

#[test]
fn an_incomplete_line_is_refused_with_the_syntax_of_its_verb() {
    assert_eq!(
        read("cut a").expect_err("half a cut"),
        "the line ends where '->' was expected; the syntax is 'cut A -> B'"
    );
    assert!(read("put a k").expect_err("no value").contains("put of a single key needs one"));
}

#[test]
fn the_spellings_of_both_simulators_mean_the_same() {
    for [one, other] in [
        ["crash a after-sync", "crash a after-persist"],
        ["set late 1%", "set tail 1%"],
        ["crash a io-error", "fail-disk a"],
        ["read a k is v", "read a k expect v"],
        ["apply a put k v is done", "apply a put k v expect done"],
        ["put a k v expect 503", "put a k v is 503"],
        ["drop 1st push a -> b", "drop push a -> b"],
    ] {
        assert_eq!(read(other).unwrap()[0].to_string(), one);
        assert_eq!(read(one), read(other));
    }
    assert!(read("drop pusj a -> b").unwrap_err().contains("did you mean 'push'?"));
}

#[test]
fn settings_may_be_written_as_in_the_file_of_a_node() {
    let config = |text: &str| {
        super::super::parse::parse("x", &format!("cluster: {{ nodes: a, config: {{ {text} }} }}"))
            .unwrap()
            .config
    };
    assert_eq!(
        config(
            "sync_interval: 90, forget_after: 2d, policies: [{prefix: /a b/, policy: history, strategy: fail}, c/=siblings]"
        ),
        config("sync_interval: 90s, forget_after: 48h, policies: 'a%20b/=history:fail c/=siblings'")
    );
}

#[test]
fn the_parser_of_a_node_judges_a_setting() {
    assert!(read("configure a memory 1MiB").unwrap_err().contains("96"));
    for line in ["configure a cache_limits c/=1MiB,d/=2MiB", "configure a seed_nodes \"\"", "place =4x2+tags"]
    {
        let steps = read(line).unwrap();
        assert_eq!(read(&steps[0].to_string()).unwrap(), steps);
    }
}
