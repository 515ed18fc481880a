//! The documents, the judge and these tests know the same names.

use std::collections::BTreeSet;

use crate::{IMPLIED, Limit, Rule, UNOBSERVED};

const PAGES: [&str; 2] =
    [include_str!("../../../../docs/promises.md"), include_str!("../../../../docs/conflicts.md")];

#[test]
fn the_pages_name_exactly_the_rules_and_limits_of_the_judge() {
    let quoted = PAGES.iter().flat_map(|page| page.split('`'));
    let documented: BTreeSet<&str> =
        quoted.filter(|word| word.starts_with("rule:") || word.starts_with("limit:")).collect();
    let judged = Rule::ALL.iter().map(|rule| rule.name()).chain(Limit::ALL.iter().map(|limit| limit.name()));
    let known: BTreeSet<&str> =
        judged.chain(IMPLIED.iter().copied()).chain(UNOBSERVED.iter().map(|(name, _)| *name)).collect();
    let differing = Vec::from_iter(documented.symmetric_difference(&known));
    assert!(differing.is_empty(), "only the pages or only src/names.rs has {differing:?}");
}

#[test]
fn each_limit_and_each_guarantee_on_the_pages_has_a_name() {
    for block in
        PAGES.iter().flat_map(|page| page.split("\n\n")).filter(|block| block.contains("| you see |"))
    {
        for row in block.lines().skip(2) {
            assert!(row.starts_with("| `limit:"), "this limit has no name: {row}");
        }
    }
    let guarantees =
        PAGES[0].split("\n#").find(|section| section.starts_with("# Guarantees")).expect("the section");
    for paragraph in guarantees.split("\n\n").filter(|paragraph| paragraph.starts_with("**")) {
        assert!(paragraph.contains("`rule:"), "this guarantee has no name: {paragraph}");
    }
}

#[test]
fn each_rule_is_broken_and_each_limit_is_needed_in_a_test() {
    let tests = [include_str!("rules.rs"), include_str!("limits.rs")].concat();
    let breaks = Rule::ALL.iter().map(|rule| format!(".breaks(Rule::{rule:?})"));
    for call in breaks.chain(Limit::ALL.iter().map(|limit| format!(".needs(Limit::{limit:?})"))) {
        assert!(tests.contains(&call), "no test has {call}");
    }
}
