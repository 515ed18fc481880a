use super::*;

#[test]
fn the_table_shows_how_a_mutant_was_found_and_which_one_survived() {
    let small = Small { operations: 2, faults: 1, nodes: 3, seconds: 4.2 };
    let kill = Kill {
        scenario: None,
        seed: 7,
        signature: "ORD/reply".to_owned(),
        violation: "a text".to_owned(),
        seconds: 0.25,
        small: Some(small),
    };

    let text =
        markdown(&[Hunted { mutant: &ALL[0], kill: Some(kill) }, Hunted { mutant: &ALL[1], kill: None }]);

    let (found, lost) = (&ALL[0], &ALL[1]);
    assert!(
        text.contains(&format!("| `{}` | E | seed 7 | ORD/reply | 0.2 s | 2, 1, 3 in 4 s |", found.id)),
        "{text}"
    );
    assert!(
        text.contains(&format!("| `{}` | E | **not found** | | | | {} |", lost.id, lost.effect)),
        "{text}"
    );
    assert!(text.contains("1 of 2 mutants were found."), "{text}");
}

#[test]
fn the_run_of_a_kill_is_played_again_in_the_same_kind_of_cluster() {
    let words = |hunt, scenario: Option<&str>| {
        let mutant = ALL.iter().find(|mutant| mutant.hunt == hunt).unwrap();
        let (scenario, text) = (scenario.map(str::to_owned), String::new());
        let kill =
            Kill { scenario, seed: 7, signature: text.clone(), violation: text, seconds: 0.0, small: None };
        replay_words(mutant, &kill).map(|words| words.join(" "))
    };

    assert_eq!(words(HuntingGround::Runs, None).unwrap(), "seed=7 world=fast");
    assert_eq!(
        words(HuntingGround::Partitions, None).unwrap(),
        "seed=7 world=fast scenario=random-placement"
    );
    assert_eq!(words(HuntingGround::Partitions, Some("x")).unwrap(), "seed=7 world=fast scenario=x");
    assert_eq!(words(HuntingGround::Storage, None), None);
}

#[test]
fn the_next_hunt_finds_its_first_scenario_in_the_table() {
    let hard: Vec<&Mutant> = ALL.iter().filter(|mutant| mutant.class == Class::Hard).take(3).collect();
    let row = |mutant, scenario: Option<&str>| {
        let (scenario, text) = (scenario.map(str::to_owned), String::new());
        let kill =
            Kill { scenario, seed: 7, signature: text.clone(), violation: text, seconds: 0.0, small: None };
        Hunted { mutant, kill: Some(kill) }
    };

    let table = markdown(&[row(hard[0], None), row(hard[1], Some("smoke"))]);

    let first = hard.iter().map(|mutant| crate::mutants::hunt::last_scenario(&table, &mutant.id));
    assert_eq!(Vec::from_iter(first), [None, Some("smoke"), None]);
}

#[test]
fn a_hunt_of_some_mutants_renews_only_their_rows() {
    let table = |rows: &[(usize, Option<u64>)]| {
        let (signature, violation) = (String::new(), String::new());
        let kill = Kill { scenario: None, seed: 0, signature, violation, seconds: 0.0, small: None };
        let hunted = |&(at, seed): &(usize, Option<u64>)| Hunted {
            mutant: &ALL[at],
            kill: seed.map(|seed| Kill { seed, ..kill.clone() }),
        };
        markdown(&Vec::from_iter(rows.iter().map(hunted)))
    };
    let verdict = "The node without a mutant passes.\n";
    let old = table(&[(0, Some(1)), (2, None), (3, None)]) + "| `removed` | E |\n" + verdict;

    let text = merged(&old, &table(&[(1, Some(5)), (2, Some(6))]));

    assert_eq!(text, table(&[(0, Some(1)), (1, Some(5)), (2, Some(6)), (3, None)]) + verdict);
}
