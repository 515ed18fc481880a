use std::collections::BTreeSet;
use std::path::Path;

use super::*;
use crate::scenario::parse::scenarios_in;

#[test]
fn the_spelling_stands_for_ordinary_commands() {
    let commands = |words: &str| {
        let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
        commands(&words).into_iter().map(|command| command.join(" ")).collect::<Vec<_>>()
    };

    assert_eq!(commands(""), ["seeds=0..100 world=fast scenario=random-placement"]);
    assert_eq!(commands("seed=3 scenario=capacity_flaps"), ["seed=3 scenario=capacity_flaps world=fast"]);
    assert_eq!(commands("scenario=all world=full seeds=0..2").len(), scenarios::NAMES.len());
}

#[test]
fn the_list_has_all_scenarios_of_the_folder() {
    let files = scenarios_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios/placement"));

    assert_eq!(
        files.iter().map(String::as_str).collect::<BTreeSet<_>>(),
        scenarios::NAMES.iter().copied().collect()
    );
}

#[test]
fn a_run_tells_its_moves() {
    let run = run(Some("last_word_of_a_dead_owner"), 1, WorldKind::Fast);

    assert_eq!((run.violations, run.acknowledged), (vec![], 20));
    assert!(run.dropped > 0 && run.story.contains("partition-lost"), "{}", run.story);
}
