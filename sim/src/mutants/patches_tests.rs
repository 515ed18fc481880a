use std::collections::BTreeSet;
use std::path::Path;

use super::*;
use crate::mutants::{ALL, source};

fn edit(after: Option<&str>, find: &str, replace: &str) -> Replacement {
    Replacement {
        file: "src/lib.rs".to_owned(),
        after: after.map(str::to_owned),
        find: find.to_owned(),
        replace: replace.to_owned(),
    }
}

#[test]
fn every_patch_applies_to_the_present_source_alone_and_with_all_others() {
    let root = source::workspace();
    let failures: Vec<String> =
        ALL.iter().filter_map(|mutant| apply(root, std::slice::from_ref(mutant)).err()).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    if let Err(failure) = apply(root, &ALL) {
        panic!("each patch applies alone, but not after those that stand before it:\n{failure}");
    }
}

#[test]
fn every_mutant_has_a_unique_id_and_asks_for_its_switch() {
    let ids: BTreeSet<&str> = ALL.iter().map(|mutant| mutant.id.as_str()).collect();
    assert_eq!(ids.len(), ALL.len());
    for mutant in ALL.iter() {
        let is_switched = mutant.edits.iter().any(|edit| edit.replace.contains(PLACEHOLDER));
        assert!(is_switched, "{} has no edit with {PLACEHOLDER}", mutant.id);
    }
}

#[test]
fn an_edit_replaces_the_only_match_and_inserts_the_switch() {
    let patched = edit(None, "a > b", "a > b || IS_ON").apply("if a > b {}", "some-bug");
    assert_eq!(patched.as_deref(), Ok(r#"if a > b || crate::mutants::is_on("some-bug") {}"#));
}

#[test]
fn an_edit_with_an_ambiguous_or_missing_text_is_refused() {
    let source = "fn one() { x; }\nfn two() { x; }";
    assert!(edit(None, "x;", "y;").apply(source, "some-bug").unwrap_err().contains("2 times"));
    assert!(edit(None, "z;", "y;").apply(source, "some-bug").unwrap_err().contains("not found"));
    let second = edit(Some("fn two"), "x;", "y;").apply(source, "some-bug");
    assert_eq!(second.as_deref(), Ok("fn one() { x; }\nfn two() { y; }"));
}

#[test]
fn an_edit_does_not_slide_into_a_later_function() {
    let slid = edit(Some("fn one"), "x;", "y;").apply("fn one() { z; }\nfn two() { x; }", "some-bug");
    assert!(slid.unwrap_err().contains("later function"));
}

#[test]
fn a_failure_names_the_mutant_and_the_file() {
    let mut mutant = ALL[0].clone();
    mutant.edits = vec![edit(None, "no such text", "IS_ON")];
    let failure = apply(Path::new(source::workspace()), &[mutant]).unwrap_err();
    assert!(failure.contains(&ALL[0].id) && failure.contains("src/lib.rs"), "{failure}");
}

#[test]
fn every_file_of_mutants_is_read() {
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/mutants")).unwrap();
    for name in files.map(|file| file.unwrap().file_name().into_string().unwrap()) {
        let is_read = crate::mutants::FILES.iter().any(|(file, _)| *file == name);
        assert_eq!(is_read, name != "switch.rs", "{name}");
    }
}
