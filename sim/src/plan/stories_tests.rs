use std::collections::BTreeSet;

use super::pairs::{PAIRS, pair_run};
use super::variations::{Sources, variation};
use crate::scenario::parse::parse;
use crate::scenario::write::to_yaml;
use crate::scenario::{LastPhase, Scenario, Step};

fn story(text: &str) -> Scenario {
    parse("story.yaml", text).unwrap()
}

fn short_story() -> Scenario {
    story(
        "nodes: a b c\ncheck: [get everywhere k is red]\n\
         timeline: [2s put a k red expect 200, 3s partition a | b c, 4s get b k is red, 5s read c k is red, 6s heal]",
    )
}

#[test]
fn the_plan_of_a_variation_or_a_pair_is_a_scenario_that_equals_it() {
    let sources = Sources::load(&[]).unwrap();
    let variations = (0..300).map(|seed| sources.variation(seed));
    for run in variations.chain((0..PAIRS).step_by(31).map(pair_run)) {
        let text = to_yaml(&run);
        assert_eq!(parse("plan.yaml", &text).unwrap_or_else(|error| panic!("{error}\n{text}")), run);
    }
}

#[test]
fn a_variation_differs_from_its_source_and_expects_nothing() {
    let source = short_story();
    let mut texts = BTreeSet::new();
    for seed in 0..100 {
        let run = variation("story", &source, seed);
        let text =
            to_yaml(&Scenario { about: String::new(), seed: None, last_phase: LastPhase::Hold, ..run });
        assert!(!text.contains("expect") && !text.contains(" is "), "{text}");
        texts.insert(text);
    }
    assert!(texts.len() > 85, "{} different stories", texts.len());
}

#[test]
fn a_new_scenario_changes_only_the_seeds_that_it_takes() {
    let mut sources = Sources::default();
    (0..9).for_each(|number| sources.add(&format!("old{number}"), short_story()));
    let before = Vec::from_iter((0..300).map(|seed| sources.variation(seed)));

    sources.add("filed", short_story());

    let after = (0..300).map(|seed| sources.variation(seed));
    let changed = Vec::from_iter(after.zip(before).filter(|(new, old)| new != old).map(|(new, _)| new.name));
    assert!((15..50).contains(&changed.len()), "{}", changed.len());
    assert!(changed.iter().all(|name| name == "random-variation-of-filed"));
}

#[test]
fn no_variation_takes_the_last_owner_from_a_rule_or_leaves_a_node_read_only() {
    let source = story(
        "cluster: { nodes: a b, labels: { b: site=x }, config: { placement: s/=1@site=x } }\n\
         timeline: [2s put a s/k v, 3s mode a read-only, 4s mode a normal]",
    );
    for seed in 0..500 {
        let run = variation("story", &source, seed);
        let lines = Vec::from_iter(run.timeline.iter().map(|timed| timed.step.to_string()));
        let last = |wanted: &[&str]| lines.iter().rfind(|line| wanted.contains(&line.as_str())).cloned();
        let membership = last(&["leave b", "remove b", "restart b", "join b"]);
        assert!(!matches!(membership.as_deref(), Some("leave b" | "remove b")), "{lines:?}");
        assert_ne!(last(&["mode a read-only", "mode a normal"]).as_deref(), Some("mode a read-only"));
    }
}

#[test]
fn the_pairs_have_each_order_of_two_faults() {
    let is_fault = |step: &&Step| matches!(step, Step::Isolate(_) | Step::Skew(..));
    let faults = |seed| {
        let run = pair_run(seed);
        let steps = run.timeline.iter().map(|timed| &timed.step).filter(is_fault);
        Vec::from_iter(steps.map(ToString::to_string)).join(", ")
    };
    let all = BTreeSet::from_iter((0..PAIRS).map(faults));
    for pair in ["isolate a, skew b +20s", "skew b +20s, isolate a", "isolate b, isolate b"] {
        assert!(all.contains(pair), "{pair}");
    }
}
