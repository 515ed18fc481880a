use expect_test::{Expect, expect};

use super::super::{Boundary, CheckedNodes, Expectation, Found, Step};
use super::*;

const EXAMPLE: &str = include_str!("example.yaml");

fn read(yaml: &str) -> Scenario {
    parse("scenario.yaml", yaml).unwrap_or_else(|error| panic!("{error}"))
}

fn steps(lines: &str) -> Vec<Step> {
    let scenario = read(&format!("cluster: {{ nodes: a b c, later: d }}\ntimeline:\n{lines}\n"));
    scenario.timeline.into_iter().map(|timed| timed.step).collect()
}

fn refused(yaml: &str, expected: Expect) {
    let error = parse("scenarios/x.yaml", yaml).expect_err("an invalid scenario");
    expected.assert_eq(&format!("{error}\n"));
}

fn refused_step(step: &str, expected: Expect) {
    let yaml = format!("cluster: {{ nodes: a b c, later: d }}\ntimeline:\n  - {step}\n");
    refused(&yaml, expected);
}

#[test]
fn a_file_with_every_section_parses() {
    let scenario = read(EXAMPLE);

    assert_eq!(scenario.nodes, ["a", "b", "c"]);
    assert!(
        scenario.about.starts_with("Node c misses fifty writes and a delete while it is down. Once back")
    );
    assert_eq!(scenario.config.sync_interval, Some(Duration::from_secs(2)));
    assert_eq!(scenario.config.gossip_interval_min, Some(Duration::from_millis(200)));
    assert_eq!(scenario.config.gossip_interval_max, Some(Duration::from_millis(200)));
    assert_eq!(scenario.network.delay, Draw::Each(Duration::from_millis(1)..=Duration::from_millis(20)));
    assert_eq!((scenario.network.loss, scenario.network.duplicate), (0.01, 0.005));
    assert_eq!(scenario.clocks.all.skew, Draw::Once(0..=500));
    assert_eq!(
        scenario.workload,
        Some(Workload { clients: 2, keys: 50, rate: 20.0, mix: Mix { put: 6, get: 3, delete: 1 } })
    );
    assert_eq!(scenario.timeline.len(), 100 + 3 + 50 + 5);
    assert_eq!(scenario.end(), Duration::from_secs(60));
    assert_eq!(
        scenario.timeline[102].step,
        Step::Partition(vec![vec!["a".to_owned()], vec!["b".to_owned()]])
    );
    assert_eq!(scenario.check.len(), 5);
    assert_eq!(
        scenario.check[3],
        Expectation::Get {
            place: CheckedNodes::Everywhere,
            key: b"color".to_vec(),
            is: Found::Value("red".to_owned())
        }
    );
}

#[test]
fn a_range_becomes_one_step_per_key_with_unique_values() {
    let puts = steps("  - 8s put a k/101..102 ack=2");

    let put = |number: u32| Step::Put {
        node: "a".to_owned(),
        key: format!("k/{number}").into_bytes(),
        value: format!("k/{number}@8s@a"),
        options: super::super::WriteOptions {
            ack: reknit::internals::model::Ack::Nodes(2),
            ttl: None,
            offset: None,
            saw: false,
            expect: None,
        },
    };
    assert_eq!(puts, [put(101), put(102)]);
}

#[test]
fn a_repeat_block_runs_its_steps_again_and_again() {
    let scenario = read(
        "cluster: { nodes: a b }\ntimeline:\n  - repeat 2 every 1s:\n      - 500ms crash b\n      - 1s put a k/{n} v{n}\n      \
         - 1s restart b\n  - 3s delete a k/1\n",
    );

    let lines: Vec<String> = scenario.timeline.iter().map(ToString::to_string).collect();
    assert_eq!(
        lines,
        [
            "500ms crash b",
            "1s put a k/0 v0",
            "1s restart b",
            "1.5s crash b",
            "2s put a k/1 v1",
            "2s restart b",
            "3s delete a k/1"
        ]
    );
}

#[test]
fn a_repeat_block_needs_a_count_and_an_interval_that_fits_its_steps() {
    refused_step(
        "repeat 0 every 1s: [ 1s heal ]",
        expect![[r#"
        scenarios/x.yaml:3:12: '0' is not a number of repetitions from 1 to 10000
          3 |   - repeat 0 every 1s: [ 1s heal ]
            |            ^
    "#]],
    );
    refused_step(
        "repeat 2 every 1s: [ 1s heal, 3s heal ]",
        expect![[r#"
        scenarios/x.yaml:3:26: steps must be in time order, but 2s comes after 3s
          3 |   - repeat 2 every 1s: [ 1s heal, 3s heal ]
            |                          ^
    "#]],
    );
}

#[test]
fn clocks_of_single_nodes_inherit_fields_that_they_do_not_set() {
    let scenario = read(
        "cluster: { nodes: a b c }\nclocks: { c: { skew: -1500ms }, granularity: 100ms, drift: 50ppm }\n",
    );

    let mut model = scenario.clocks.all.clone();
    assert_eq!((model.granularity, model.drift_ppm), (Duration::from_millis(100), 50));
    model.skew = Draw::Each(-1500..=-1500);
    assert_eq!(scenario.clocks.nodes, [("c".to_owned(), model)]);
}

#[test]
fn nodes_may_be_a_list_and_lines_may_be_quoted() {
    let scenario = read("cluster:\n  nodes: [a, b]\ntimeline:\n  - '1s put a \"x: y\" \"it''s #1: yes\"'\n");

    let Step::Put { key, value, .. } = &scenario.timeline[0].step else { panic!("a put") };
    assert_eq!((key.as_slice(), value.as_str()), (b"x: y".as_slice(), "it's #1: yes"));
}

#[test]
fn a_crash_can_name_a_boundary_within_the_turn() {
    let crashes = steps("  - 1s crash a\n  - 1s crash b before-persist\n  - 1s crash c mid-send");

    let boundary = |step: &Step| match step {
        Step::Crash { boundary, .. } => *boundary,
        other => panic!("{other}"),
    };
    let boundaries: Vec<Boundary> = crashes.iter().map(boundary).collect();
    assert_eq!(boundaries, [Boundary::BetweenTurns, Boundary::BeforePersist, Boundary::MidSend]);
}

#[test]
fn a_partition_need_not_list_a_node_that_is_down() {
    assert_eq!(steps("  - 1s crash c\n  - 2s partition a | b").len(), 2);
    assert_eq!(steps("  - 1s partition a b | c").len(), 1);
}

#[test]
fn unknown_words_are_reported_with_position_and_suggestion() {
    refused_step(
        "5s  krash c",
        expect![[r#"
            scenarios/x.yaml:3:9: unknown verb 'krash', did you mean 'crash'? Expected one of put, delete, add, expire, get, expect, read, list, watch, apply, incr, purge, export, import, redis, backup, snapshot, restore, clone, remove, corrupt, damage, mode, downgrade, upgrade, configure, reload, place, label, capacity, import-sparse, copy, open-recorded, stop, crash, restart, pause, resume, slow, slow-disk, fail-disk, wipe, join, leave, partition, isolate, cut, heal, drop, delay, duplicate, clog, unclog, set, skew, jump, freeze, thaw, wait
              3 |   - 5s  krash c
                |         ^
        "#]],
    );
    refused_step(
        "5s crash e",
        expect![[r#"
            scenarios/x.yaml:3:14: unknown node 'e', expected one of a, b, c, d
              3 |   - 5s crash e
                |              ^
        "#]],
    );
    refused_step(
        "'5s crash e'",
        expect![[r#"
            scenarios/x.yaml:3:15: unknown node 'e', expected one of a, b, c, d
              3 |   - '5s crash e'
                |               ^
        "#]],
    );
    refused_step(
        "5s crash c before-persit",
        expect![[r#"
            scenarios/x.yaml:3:16: unknown boundary 'before-persit', did you mean 'before-persist'? Expected one of before-sync, after-sync, mid-send, io-error, disk-full, before-persist, after-persist
              3 |   - 5s crash c before-persit
                |                ^
        "#]],
    );
    refused_step(
        "5s set los 5%",
        expect![[r#"
            scenarios/x.yaml:3:12: unknown figure 'los', did you mean 'loss'? Expected one of loss, duplicate, late, delay, bandwidth
              3 |   - 5s set los 5%
                |            ^
        "#]],
    );
    refused_step(
        "5s put a k v tll=5s",
        expect![[r#"
            scenarios/x.yaml:3:18: found 'tll=5s'; expected one of ack=2, ttl=10s, offset=4, size=2000, saw=last, expect 503; a value with blanks needs quotes
              3 |   - 5s put a k v tll=5s
                |                  ^
        "#]],
    );
}

#[test]
fn unknown_fields_and_places_are_reported_with_position_and_suggestion() {
    refused(
        "cluster: { nodes: a b c }\nnetwork:\n  los: 5%\n",
        expect![[r#"
            scenarios/x.yaml:3:3: unknown field 'los' of network, did you mean 'loss'? Expected one of delay, loss, duplicate, corrupt, late, burst, bandwidth
              3 |   los: 5%
                |   ^
        "#]],
    );
    refused(
        "cluster: { nodes: a b c, config: { port: 8080 } }\n",
        expect![[r#"
            scenarios/x.yaml:1:36: the setting 'port' concerns a part of the node that the simulator does not run
              1 | cluster: { nodes: a b c, config: { port: 8080 } }
                |                                    ^
        "#]],
    );
    refused(
        "cluster: { nodes: a b c }\ntimelime: []\n",
        expect![[r#"
            scenarios/x.yaml:2:1: unknown field 'timelime', did you mean 'timeline'? Expected one of about, name, seed, cluster, network, clocks, sites, disks, workload, timeline, check, last_phase
              2 | timelime: []
                | ^
        "#]],
    );
    refused(
        "cluster: { nodes: a b c }\ncheck:\n  - get nowhere k is found\n",
        expect![[r#"
        scenarios/x.yaml:3:9: unknown place 'nowhere', expected one of a, b, c, everywhere
          3 |   - get nowhere k is found
            |         ^
    "#]],
    );
}

#[test]
fn missing_and_surplus_words_are_reported() {
    refused_step(
        "5s",
        expect![[r#"
        scenarios/x.yaml:3:7: the line ends where a verb was expected
          3 |   - 5s
            |       ^
    "#]],
    );
    refused_step(
        "5s put a k",
        expect![[r#"
            scenarios/x.yaml:3:15: the line ends where a value (put of a single key needs one) was expected; the syntax is 'put N KEY VALUE [OPTIONS]' or 'put N PREFIX1..9 [OPTIONS]'
              3 |   - 5s put a k
                |               ^
        "#]],
    );
    refused_step(
        "5s put a k ack=2",
        expect![[r#"
        scenarios/x.yaml:3:16: found the option 'ack=2' where a value was expected; quote it if it is the value
          3 |   - 5s put a k ack=2
            |                ^
    "#]],
    );
    refused_step(
        "5s put a k two words",
        expect![[r#"
            scenarios/x.yaml:3:20: found 'words'; expected one of ack=2, ttl=10s, offset=4, size=2000, saw=last, expect 503; a value with blanks needs quotes
              3 |   - 5s put a k two words
                |                    ^
        "#]],
    );
    refused_step(
        "5s put a k/1..5 v",
        expect![[r#"
            scenarios/x.yaml:3:21: found a value after a range; each key of a range gets its own value
              3 |   - 5s put a k/1..5 v
                |                     ^
        "#]],
    );
    refused_step(
        "5s heal c",
        expect![[r#"
        scenarios/x.yaml:3:13: found 'c', expected the end of the line
          3 |   - 5s heal c
            |             ^
    "#]],
    );
    refused_step(
        "5s partition a b c",
        expect![[r#"
            scenarios/x.yaml:3:23: the line ends where '|' and another side was expected; the syntax is 'partition A B | C D [| …]'
              3 |   - 5s partition a b c
                |                       ^
        "#]],
    );
}

#[test]
fn invalid_words_are_reported_with_their_position() {
    refused_step(
        "put a k v",
        expect![[r#"
            scenarios/x.yaml:3:5: a step begins with its time: 'put' is not a duration; expected one such as 200ms, 5s or 1m30s
              3 |   - put a k v
                |     ^
        "#]],
    );
    refused_step(
        "5 put a k v",
        expect![[r#"
            scenarios/x.yaml:3:5: a step begins with its time: '5' is not a duration; expected one such as 200ms, 5s or 1m30s
              3 |   - 5 put a k v
                |     ^
        "#]],
    );
    refused_step(
        "5s delete a k ttl=3s",
        expect![[r#"
        scenarios/x.yaml:3:19: a delete has no ttl
          3 |   - 5s delete a k ttl=3s
            |                   ^
    "#]],
    );
    refused_step(
        "5s put a a//b v",
        expect![[r#"
            scenarios/x.yaml:3:14: 'a//b' is not a valid key: the key has an empty segment
              3 |   - 5s put a a//b v
                |              ^
        "#]],
    );
    refused_step(
        "5s put a k x: y",
        expect![[r#"
            scenarios/x.yaml:3:5: found a mapping, expected a line of text; a line that contains ': ' needs quotes
              3 |   - 5s put a k x: y
                |     ^
        "#]],
    );
}

#[test]
fn impossible_steps_are_refused() {
    refused_step(
        "5s restart c",
        expect![[r#"
        scenarios/x.yaml:3:8: c is running, so it cannot restart
          3 |   - 5s restart c
            |        ^
    "#]],
    );
    refused_step(
        "5s partition a | b",
        expect![[r#"
            scenarios/x.yaml:3:8: c is on no side of the partition, which must list every node that is up
              3 |   - 5s partition a | b
                |        ^
        "#]],
    );
    refused_step(
        "5s partition a b | b c",
        expect![[r#"
            scenarios/x.yaml:3:8: b is on two sides of the partition
              3 |   - 5s partition a b | b c
                |        ^
        "#]],
    );
    refused_step(
        "5s wipe c",
        expect![[r#"
        scenarios/x.yaml:3:8: c is running, so only a powered-off disk can be wiped
          3 |   - 5s wipe c
            |        ^
    "#]],
    );
    refused_step(
        "5s put d k v",
        expect![[r#"
            scenarios/x.yaml:3:8: d is not started yet, so it cannot take requests
              3 |   - 5s put d k v
                |        ^
        "#]],
    );
    refused_step(
        "5s heal\n  - 4s heal",
        expect![[r#"
            scenarios/x.yaml:4:5: steps must be in time order, but 4s comes after 5s
              4 |   - 4s heal
                |     ^
        "#]],
    );
}

#[test]
fn invalid_figures_are_refused() {
    refused(
        "cluster: { nodes: a b }\nnetwork: { loss: 120% }\n",
        expect![[r#"
            scenarios/x.yaml:2:18: '120%' is not a share; expected one from 0% to 100%
              2 | network: { loss: 120% }
                |                  ^
        "#]],
    );
    refused(
        "cluster: { nodes: a b }\nnetwork: { delay: 20ms..1ms }\n",
        expect![[r#"
        scenarios/x.yaml:2:19: the range '20ms..1ms' ends before it begins
          2 | network: { delay: 20ms..1ms }
            |                   ^
    "#]],
    );
    refused(
        "cluster: { nodes: a b }\nclocks: { skew: 0ms..5ms }\n",
        expect![[r#"
            scenarios/x.yaml:2:17: a clock has one skew; write 'any of 0ms..5ms' to draw it from the seed
              2 | clocks: { skew: 0ms..5ms }
                |                 ^
        "#]],
    );
    refused(
        "cluster: { nodes: a b }\nworkload: { mix: put 6 gets 3 }\n",
        expect![[r#"
        scenarios/x.yaml:2:18: unknown operation 'gets', did you mean 'get'? Expected one of put, get, delete
          2 | workload: { mix: put 6 gets 3 }
            |                  ^
    "#]],
    );
    refused(
        "cluster: { nodes: a b, config: { sync_interval: 2x } }\n",
        expect![[r#"
            scenarios/x.yaml:1:49: '2x' is not a duration; expected one such as 200ms, 5s or 1m30s
              1 | cluster: { nodes: a b, config: { sync_interval: 2x } }
                |                                                 ^
        "#]],
    );
    refused(
        "cluster: { nodes: a a }\n",
        expect![[r#"
            scenarios/x.yaml:1:21: node 'a' is listed twice
              1 | cluster: { nodes: a a }
                |                     ^
        "#]],
    );
    refused(
        "cluster: { nodes: a everywhere }\n",
        expect![[r#"
            scenarios/x.yaml:1:21: 'everywhere' is a reserved word and cannot name a node
              1 | cluster: { nodes: a everywhere }
                |                     ^
        "#]],
    );
    refused(
        "cluster: { nodes: a }\nworkload: { rate: 99999999/s }\ntimeline: [ 60s stop workload ]\n",
        expect![[r#"
            scenarios/x.yaml:1:1: this scenario has more than 200000 steps, including its background load
              1 | cluster: { nodes: a }
                | ^
        "#]],
    );
}

#[test]
fn files_without_a_cluster_and_invalid_yaml_are_refused() {
    refused(
        "",
        expect![[r#"
        scenarios/x.yaml:1:1: found nothing, expected a scenario: a mapping with 'cluster' and 'timeline'
          1 | 
            | ^
    "#]],
    );
    refused(
        "- 1s heal\n",
        expect![[r#"
        scenarios/x.yaml:1:1: found a list, expected a scenario: a mapping with 'cluster' and 'timeline'
          1 | - 1s heal
            | ^
    "#]],
    );
    refused(
        "about: x\n",
        expect![[r#"
        scenarios/x.yaml:1:1: the field 'cluster' is missing, as in 'cluster: { nodes: a b c }'
          1 | about: x
            | ^
    "#]],
    );
    refused(
        "cluster: { nodes: a b\n",
        expect![[r#"
            scenarios/x.yaml:1:10: unclosed bracket '{'
              1 | cluster: { nodes: a b
                |          ^
        "#]],
    );
    refused(
        "cluster: { nodes: a }\ncluster: { nodes: b }\n",
        expect![[r#"
            scenarios/x.yaml:2:1: duplicate mapping key: cluster
              2 | cluster: { nodes: b }
                | ^
        "#]],
    );
}

#[test]
fn an_unknown_scenario_name_is_reported_with_a_suggestion() {
    let error = load("rejoin_stael").expect_err("no such scenario").to_string();
    assert!(error.starts_with("rejoin_stael: no such file"), "{error}");
    assert!(error.ends_with("did you mean 'rejoin_stale'?"), "{error}");
}

#[test]
fn every_shipped_scenario_parses_and_has_a_description() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios");
    let mut names = BTreeSet::new();
    for folder in ["", "regressions", "placement", "collections"]
        .iter()
        .flat_map(|name| with_subjects(&folder.join(name)))
    {
        for name in scenarios_in(&folder) {
            let scenario = load(&folder.join(format!("{name}.yaml")).display().to_string());
            let scenario = scenario.unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(scenario.name, name);
            assert!(!scenario.about.is_empty(), "{name} has no description");
            assert!(names.insert(name.clone()), "two scenarios are named {name}");
        }
    }
    assert!(names.len() >= 500, "found only {} scenarios", names.len());
}
