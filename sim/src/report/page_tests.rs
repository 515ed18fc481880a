use super::*;
use crate::run::{RunOptions, WorldKind, run};
use crate::scenario::parse::parse;
use crate::trace::TraceObserver;

/// The data of a page, as its script reads them.
fn read(page: &str) -> serde_json::Value {
    let (_, rest) = page.split_once("id=\"data\">").unwrap();
    let (data, _) = rest.split_once("</script>").unwrap();
    serde_json::from_str(data).unwrap()
}

fn made(yaml: &str) -> (RunOutcome, String) {
    let scenario = crate::plan::materialise(&parse("scenario.yaml", yaml).unwrap(), 7);
    let recorder = crate::report::recording::Recorder::new(scenario.all_nodes().cloned().collect());
    let observer: Box<dyn TraceObserver> = Box::new(recorder.clone());
    let outcome =
        run(&scenario, 7, WorldKind::Fast, RunOptions { observer: Some(observer), ..RunOptions::default() })
            .unwrap();
    let page = page(&outcome, "what it is </script> <!-- about %DATA%", &recorder.recording());
    (outcome, page)
}

#[test]
fn a_page_contains_violations_with_their_node_and_key() {
    let (outcome, page) = made(
        "
cluster: { nodes: a b }
timeline: [ '1s put a color red' ]
check: [ 'get b color is blue' ]
",
    );
    let data = read(&page);

    assert_eq!(data["verdict"], "failed");
    assert_eq!(data["violations"][0]["code"], "EXPECT");
    assert_eq!(data["violations"][0]["node"], 1);
    assert_eq!(data["keys"][data["violations"][0]["key"].as_u64().unwrap() as usize], "color");
    assert!(data["violations"][0]["promise"].as_str().unwrap().starts_with("EXPECT means that"));
    assert_eq!(data["violations"][0]["story"][0], serde_json::json!([1_000_000, "a client of a puts red"]));
    assert_eq!(data["again"], outcome.replay_command());
    assert_eq!(data["about"], "what it is </script> <!-- about %DATA%");
    let broken = data["events"].as_array().unwrap().iter().find(|event| event[2] == "broken").unwrap();
    assert!(broken[3].as_str().unwrap().contains("expected `blue`, but got `red`"), "{broken}");
}

#[test]
fn a_page_loads_nothing_from_the_network() {
    let (_, page) = made("cluster: { nodes: a b }\n");

    for outside in ["http:", "https:", "src=", "@import", "url("] {
        assert!(!page.contains(outside), "{outside}");
    }
    assert!(!page.contains("%STYLE%") && !page.contains("%SCRIPT%"));
}

#[test]
fn indexes_in_the_data_are_valid() {
    let (_, page) = made(
        "
cluster: { nodes: a b c }
network: { loss: 10%, duplicate: 10%, corrupt: 5% }
workload: { rate: 20/s }
timeline: [ '1s isolate c', '3s heal', '4s crash b', '6s restart b', '8s stop workload' ]
",
    );
    let data = read(&page);
    let count = |name: &str| data[name].as_array().unwrap().len() as i64;

    for message in data["messages"].as_array().unwrap() {
        assert!(message[3].as_i64().unwrap() < count("kinds"));
        assert!(message[7].as_i64().unwrap() < count("deliveries"));
        assert!(message[8].as_array().unwrap().iter().all(|key| key.as_i64().unwrap() < count("keys")));
    }
    for held in data["held"].as_array().unwrap() {
        assert!(
            held[3].as_array().unwrap().iter().all(|version| version.as_i64().unwrap() < count("versions"))
        );
    }
    assert!(count("messages") > 100 && count("held") > 20 && count("cuts") >= 2);
}

#[test]
fn a_page_links_a_vote_to_its_key() {
    let (_, page) = made(
        "
nodes: a b c
clocks: { granularity: 100ms }
timeline: [3s partition a | b c, 5s put a a%20key red, 5s put c a%20key blue, 8s heal]
check: [get everywhere a%20key is red]
",
    );
    let data = read(&page);

    let is_vote = |text: &serde_json::Value| text.as_str().unwrap().contains("wins 2 to 1");
    let vote = data["events"].as_array().unwrap().iter().find(|event| is_vote(&event[3])).unwrap();
    assert_eq!(vote[4], data["violations"][0]["key"]);
    assert!(data["violations"][0]["story"].as_array().unwrap().iter().any(|line| is_vote(&line[1])));
}
