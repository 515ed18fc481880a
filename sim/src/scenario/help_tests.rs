use expect_test::expect_file;

use super::super::parse::parse;
use super::*;

#[test]
fn the_manual_is_generated_from_the_tables() {
    expect_file!["../../../docs/scenarios.md"].assert_eq(&manual());
    expect_file!["../../../scenarios/REFERENCE.md"].assert_eq(&reference());
}

#[test]
fn every_example_of_a_verb_parses() {
    for verb in VERBS {
        for example in verb.examples {
            let before = match verb.word {
                "restart" | "wipe" | "restore" => "[ 1s backup c, 1s crash c, ",
                "resume" => "[ 1s pause c, ",
                "clone" => "[ 1s crash c, ",
                _ => "[ ",
            };
            let example = example.replace('\'', "''");
            let policies =
                crate::scenario::figures::show_policies(&reknit::internals::testing::golden::policies());
            let cluster = format!("{{ nodes: a b c, later: d, config: {{ policies: '{policies}' }} }}");
            let yaml = format!("cluster: {cluster}\ntimeline: {before}'2s {example}' ]\n");
            parse("example.yaml", &yaml).unwrap_or_else(|error| panic!("{error}"));
        }
    }
}

#[test]
fn every_example_of_a_check_parses() {
    for check in CHECKS {
        let yaml = format!("cluster: {{ nodes: a b c }}\ncheck:\n  - {}\n", check.example);
        parse("example.yaml", &yaml).unwrap_or_else(|error| panic!("{error}"));
    }
}

#[test]
fn every_field_in_the_table_is_known_to_the_parser() {
    for field in FIELDS {
        let entry = format!("{}: {}", field.name, field.example);
        let yaml = match (field.section, field.name) {
            ("", "cluster") | ("cluster", "nodes") => continue,
            ("", _) => format!("cluster: {{ nodes: a b c }}\n{entry}\n"),
            ("cluster", _) => format!("cluster:\n  nodes: a b c\n  {entry}\n"),
            ("config", "small_disk") => {
                format!("cluster:\n  nodes: a b c\n  config:\n    disk_size: 500000\n    {entry}\n")
            }
            ("config", _) => format!("cluster:\n  nodes: a b c\n  config:\n    {entry}\n"),
            ("sites", "metered" | "private" | "away") => {
                format!("cluster: {{ nodes: a b c }}\nsites:\n  links: [b c -> a]\n  {entry}\n")
            }
            (section, _) => format!("cluster: {{ nodes: a b c }}\n{section}:\n  {entry}\n"),
        };
        parse("example.yaml", &yaml).unwrap_or_else(|error| panic!("{error}"));
    }
}

#[test]
fn the_scenarios_about_conflicts_pass() {
    for block in RECIPES.split("```yaml").skip(1) {
        let scenario = parse("recipe.yaml", block.split("```").next().unwrap()).unwrap();
        let outcome = crate::run::run(&scenario, 1, crate::run::WorldKind::Fast, Default::default()).unwrap();

        assert_eq!((outcome.violations, outcome.refused_steps), (Vec::new(), Vec::new()));
    }
}
