use super::*;
use crate::run::{RunOptions, WorldKind, run};
use crate::scenario::parse::parse;
use crate::world::{Harness, fast, full};

const SCENARIO: &str = "
cluster: { nodes: a b c }
network: { delay: 1ms..5ms }
timeline:
  - 1s  put a color red
  - 2s  cut a -> b
  - 2s  isolate c
  - 3s  put a color blue
  - 4s  heal
  - 6s  delete b color
  - 8s  skew b +5s
  - 9s  crash c
  - 10s put a shape round
  - 12s restart c
";

fn recorded(world: WorldKind) -> (Recording, u64) {
    let scenario = parse("scenario.yaml", SCENARIO).unwrap();
    let recorder = Recorder::new(scenario.all_nodes().cloned().collect());
    let trace = crate::trace::Trace::hashed().with_observer(Box::new(recorder.clone()));
    let harness = Harness::new(&scenario, 7, None, trace);
    let played = match world {
        WorldKind::Fast => fast::run(harness),
        WorldKind::Full | WorldKind::Real => full::run(harness),
    };
    let ending = played.harness.finish(played.at).unwrap();
    assert!(ending.violations.is_empty(), "{:?}", ending.violations);
    let recording = recorder.recording().clone();
    (recording, ending.trace_hash)
}

fn values(recording: &Recording, node: usize, key: &str) -> Vec<String> {
    let key = recording.key_index(&Key::new(key.as_bytes().to_vec()).unwrap()).unwrap();
    let held = recording.held.iter().filter(|held| held.node == node && held.key == key);
    let shown = held.map(|held| {
        let shown = held.versions.iter().map(|version| &recording.versions[*version]);
        let shown =
            shown.map(|version| if version.is_tombstone { "deleted" } else { version.value.as_str() });
        shown.collect::<Vec<_>>().join(" ")
    });
    shown.collect()
}

#[test]
fn recording_a_run_does_not_change_it() {
    let scenario = parse("scenario.yaml", SCENARIO).unwrap();
    for world in [WorldKind::Fast, WorldKind::Full] {
        let alone = run(&scenario, 7, world, RunOptions::default()).unwrap();

        assert_eq!(recorded(world).1, alone.trace_hash, "{world}");
    }
}

#[test]
fn a_recording_has_the_data_of_every_node_in_both_worlds() {
    for world in [WorldKind::Fast, WorldKind::Full] {
        let (recording, _) = recorded(world);

        for node in 0..3 {
            // At the end the tombstone has been collected.
            assert_eq!(values(&recording, node, "color"), ["red", "blue", "deleted", ""], "{world} {node}");
        }
        assert_eq!(
            recording.differing_keys.last().map(|(_, count)| *count),
            Some(0),
            "all nodes agree at the end"
        );
        assert!(recording.differing_keys.iter().any(|(_, count)| *count > 0), "and differ in between");
        assert!(recording.offsets.iter().any(|(_, node, millis)| *node == 1 && *millis >= 4_990));
    }
}

#[test]
fn a_recording_has_the_keys_and_the_delivery_of_messages() {
    let (recording, _) = recorded(WorldKind::Fast);
    let color = recording.key_index(&Key::new(&b"color"[..]).unwrap()).unwrap();
    let about_color = recording.messages.iter().filter(|message| message.keys.contains(&color));
    let fates: Vec<(usize, usize, Delivery)> =
        about_color.map(|message| (message.from, message.to, recording.delivery(message))).collect();

    assert!(fates.contains(&(0, 1, Delivery::Arrived)), "{fates:?}");
    assert!(fates.contains(&(0, 1, Delivery::Cut)), "{fates:?}");
    let to_c = recording.messages.iter().filter(|message| message.to == 2);
    assert!(to_c.map(|message| recording.delivery(message)).any(|fate| fate == Delivery::ReceiverDown));
}

#[test]
fn a_recording_has_client_requests_and_their_responses() {
    let (recording, _) = recorded(WorldKind::Fast);
    let asks: Vec<(&str, &str, Option<u16>)> = recording
        .requests
        .iter()
        // The harness itself sends a read to every node near the end of the run.
        .filter(|ask| ask.verb != "get")
        .map(|ask| (ask.verb.as_str(), ask.value.as_str(), ask.answered.map(|(_, status)| status)))
        .collect();

    assert_eq!(
        asks,
        [
            ("put", "red", Some(200)),
            ("put", "blue", Some(200)),
            ("delete", "", Some(200)),
            ("put", "round", Some(200))
        ]
    );
}

#[test]
fn excerpts_of_values_are_short_and_have_no_line_breaks() {
    assert_eq!(excerpt(b"two\nlines"), "two·lines");
    assert_eq!(excerpt(&[b'x'; 200]), format!("{}… (200 bytes)", "x".repeat(48)));
}

#[test]
fn the_shiviz_log_has_vector_clocks_that_grow_with_every_event() {
    let (recording, _) = recorded(WorldKind::Fast);

    let log = crate::report::shiviz::log(&recording);

    let lines: Vec<&str> = log.lines().collect();
    assert!(lines.len() > 100 && lines.len().is_multiple_of(2));
    assert!(lines[0].starts_with("a {\"a\":1}"), "{}", lines[0]);
    assert!(log.contains("sends push to b") && log.contains("receives push from"), "{}", &log[..2_000]);
    let of_a = lines.iter().step_by(2).filter(|line| line.starts_with("a {"));
    for (before, line) in of_a.enumerate() {
        let clock: serde_json::Value = serde_json::from_str(&line[2..]).unwrap();
        assert_eq!(clock["a"].as_u64().unwrap(), before as u64 + 1);
    }
}

#[test]
fn the_perfetto_file_is_json_and_every_arrow_has_two_ends() {
    let (recording, _) = recorded(WorldKind::Fast);

    let events: serde_json::Value =
        serde_json::from_str(&crate::report::perfetto::json_of(&recording)).unwrap();

    let events = events["traceEvents"].as_array().unwrap();
    let count = |phase: &str| events.iter().filter(|event| event["ph"] == phase).count();
    assert!(count("s") > 50 && count("s") == count("f"));
    assert!(events.iter().any(|event| event["name"] == "put color"), "clients have a track");
}

#[test]
fn the_history_has_one_line_per_request() {
    let (recording, _) = recorded(WorldKind::Fast);

    let text = crate::report::history::text(&recording);

    assert_eq!(text.lines().count(), 1 + recording.requests.len());
    assert!(text.contains("put color \"red\"\t200"), "{text}");
}
