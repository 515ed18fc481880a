use super::*;

fn read(line: &str) -> Result<SimCommand, String> {
    parse(line.split_whitespace().map(str::to_owned))
}

fn run(line: &str) -> Run {
    match read(line) {
        Ok(SimCommand::Run(run)) => run,
        other => panic!("{line}: {other:?}"),
    }
}

#[test]
fn a_seed_can_be_written_in_four_ways() {
    for line in ["seed=7", "7", "--seed 7", "--seed=7"] {
        let run = run(line);
        assert_eq!(run.seeds, Seeds::One(7), "{line}");
        assert_eq!(run.world(), WorldKind::Full);
        assert_eq!(run.seeds(None), 7..8);
    }
}

#[test]
fn words_can_be_in_any_order() {
    let expected = Run {
        seeds: Seeds::Many(0..200),
        scenario: Some("rejoin_stale".to_owned()),
        world: Some(WorldKind::Full),
        until: Some(Duration::from_secs(31)),
        mutant: Some("no-persist"),
        json: true,
        quiet: true,
        shrink: None,
    };
    assert_eq!(
        run("seeds=0..200 scenario=rejoin_stale world=full until=31s mutant=no-persist json quiet"),
        expected
    );
    assert_eq!(
        run(
            "--quiet --json --mutant no-persist until=31s --world full --scenario=rejoin_stale --seeds 0..200"
        ),
        expected
    );
}

#[test]
fn sweeps_use_the_fast_world_and_scenarios_can_have_a_seed() {
    assert_eq!(run("seeds=3..5").world(), WorldKind::Fast);
    assert!(run("seeds=3..5").is_sweep());

    let mut scenario = Scenario::quiet("story", vec!["a".to_owned()]);
    assert_eq!(run("scenario=story").seeds(Some(&scenario)), 1..2);
    scenario.seed = Some(9);
    assert_eq!(run("scenario=story").seeds(Some(&scenario)), 9..10);
    assert_eq!(run("scenario=story seed=4").seeds(Some(&scenario)), 4..5);
    assert_eq!(run("").seeds(None), 1..2);
    assert_eq!(run("scenario=story").world(), WorldKind::Full);
}

#[test]
fn help_works_at_any_place() {
    for line in ["help", "--help", "-h", "seed=7 help"] {
        assert_eq!(read(line), Ok(SimCommand::Help), "{line}");
    }
    assert_eq!(read("help scenario"), Ok(SimCommand::HelpScenario));
    assert!(!help().contains("no-persist"), "known bugs are no concern of newcomers");
    assert!(help_scenario().contains("partition A B | C D"));
}

#[test]
fn an_error_says_what_is_expected() {
    for (line, part) in [
        ("sead=7", "did you mean 'seed'?"),
        ("--sead 7", "did you mean 'seed'?"),
        ("seed", "'seed=…' or '--seed …'"),
        ("--seed", "'seed=…' or '--seed …'"),
        ("seed=x", "expected a whole number"),
        ("seed=-1", "expected a whole number"),
        ("seed=0..5", "did you mean 'seeds=0..5'?"),
        ("0..5", "did you mean 'seeds=0..5'?"),
        ("seeds=5..5", "is empty"),
        ("seeds=7", "such as 0..200"),
        ("seeds=0..99999999999", "more than"),
        ("world=fats", "did you mean 'fast'?"),
        ("until=31", "is not a duration"),
        ("mutant=no-persits", "did you mean 'no-persist'?"),
        ("jsn", "did you mean 'json'?"),
        ("json=yes", "takes no value"),
        ("smoke", "did you mean 'scenario=smoke'?"),
        ("scenario=", "needs a name or path"),
        ("seed=7 8", "'seed' is given twice"),
        ("seed=7 seeds=0..5", "together"),
        ("seeds=0..5 seed=7", "together"),
        ("fault", "did you mean 'faults'?"),
        ("diff a", "two runs or traces"),
    ] {
        let error = read(line).expect_err(line);
        assert!(error.contains(part), "{line}: {error}");
    }
}

#[test]
fn a_question_names_a_node_a_key_and_perhaps_an_element_and_a_moment() {
    let Ok(SimCommand::Why(run, question)) = read("scenario=missed_delete why c cart apples at=2.5s seed=4")
    else {
        panic!("no question")
    };
    assert_eq!((run.scenario.as_deref(), run.seeds(None)), (Some("missed_delete"), 4..5));
    assert_eq!((question.node, question.key.to_string()), ("c".into(), "cart".into()));
    assert_eq!((question.element, question.at), (Some(b"apples".into()), Some(Duration::from_millis(2500))));
    for (line, error) in [
        ("seed=1 why c", "'why' needs a node and a key"),
        ("seed=1 at=2s", "'at' belongs to a question"),
        ("seeds=0..9 why c color", "'why' asks about one run"),
    ] {
        assert!(read(line).unwrap_err().starts_with(error), "{line}");
    }
}
