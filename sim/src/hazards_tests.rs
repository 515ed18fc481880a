//! `scenarios/HAZARDS.md` defines every hazard once and names the scenarios, tests and mutants that guard against
//! it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::scenario::parse::{all_scenarios, load};

/// One row of the page.
struct Hazard {
    /// Several ids name the same hazard.
    id: String,
    guards: Vec<Guard>,
}

/// A kind (`scenario`, `test` or `mutant`) and a name.
struct Guard {
    kind: String,
    name: String,
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_owned()
}

fn hazards() -> Vec<Hazard> {
    let page = std::fs::read_to_string(root().join("scenarios/HAZARDS.md")).expect("the page exists");
    let rows = page.lines().filter(|line| line.starts_with("| ") && !line.starts_with("| |"));
    let hazard = |row: &str| {
        let cells: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let [id, _, guards] = cells[..] else { panic!("expected three cells: {row}") };
        let of_kind = |text: &str| {
            let (kind, names) =
                text.split_once(' ').unwrap_or_else(|| panic!("expected a kind and a name: {row}"));
            let guard = |name: &str| Guard { kind: kind.to_owned(), name: name.trim_matches('`').to_owned() };
            names.split(", ").map(guard).collect::<Vec<_>>()
        };
        Hazard { id: id.to_owned(), guards: guards.split("; ").flat_map(of_kind).collect() }
    };
    rows.map(hazard).collect()
}

/// The text of all files below `folder` with one of these extensions.
fn texts(folder: &Path, extensions: &[&str]) -> String {
    let mut text = String::new();
    for entry in std::fs::read_dir(folder).expect("the folder exists") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            text += &texts(&path, extensions);
        } else if path.extension().is_some_and(|end| extensions.iter().any(|extension| end == *extension)) {
            text += &std::fs::read_to_string(&path).expect("a text file");
        }
    }
    text
}

/// All hazard ids in a text: a capital letter and up to three digits.
fn ids(text: &str) -> BTreeSet<String> {
    let is_id = |word: &&str| {
        let (letter, digits) = word.split_at_checked(1).unwrap_or_default();
        letter.bytes().all(|byte| byte.is_ascii_uppercase())
            && (1..=3).contains(&digits.len())
            && digits.bytes().all(|byte| byte.is_ascii_digit())
    };
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter(is_id).map(str::to_owned).collect()
}

#[test]
fn every_hazard_has_a_unique_id_and_guards_that_exist() {
    let root = root();
    let code: String = ["src", "tests", "sim/src", "actor/runtime"]
        .iter()
        .map(|folder| texts(&root.join(folder), &["rs"]))
        .collect();
    let mut seen = BTreeSet::new();
    for Hazard { id, guards } in hazards() {
        assert!(ids(&id).into_iter().all(|one| seen.insert(one)), "{id} is defined twice");
        for Guard { kind, name } in guards {
            match kind.as_str() {
                "scenario" => {
                    let path = root.join(format!("scenarios/{name}.yaml"));
                    let scenario =
                        load(path.to_str().expect("a path")).unwrap_or_else(|error| panic!("{error:#}"));
                    assert!(!ids(&scenario.about).is_disjoint(&ids(&id)), "{name} does not mention {id}");
                }
                "test" => assert!(code.contains(&format!("fn {name}(")), "{id}: there is no test {name}"),
                "mutant" => {
                    assert!(crate::mutants::find(&name).is_some(), "{id}: there is no mutant {name}");
                }
                other => panic!("{id}: unknown kind of guard {other}"),
            }
        }
    }
    assert!(seen.len() > 100, "{} hazards", seen.len());
}

#[test]
fn every_hazard_id_in_documents_scenarios_and_comments_is_defined() {
    let root = root();
    let defined: BTreeSet<String> = hazards().into_iter().flat_map(|hazard| ids(&hazard.id)).collect();
    let code: String = ["src", "tests", "sim/src", "actor/runtime"]
        .iter()
        .map(|folder| texts(&root.join(folder), &["rs"]))
        .collect();
    let comments: String = code.lines().filter(|line| line.trim_start().starts_with("//")).collect();
    let folders = ["docs", "scenarios", "sim", "bench", ".ci"];
    let documents = folders.map(|folder| texts(&root.join(folder), &["md"])).concat();
    let scenarios: String =
        all_scenarios().iter().map(|name| load(name).expect("a valid scenario").about + "\n").collect();
    for (place, text) in [("docs", documents), ("scenarios", scenarios), ("comments", comments)] {
        let unknown: Vec<String> = ids(&text).difference(&defined).cloned().collect();
        assert!(unknown.is_empty(), "{place}: {unknown:?} are not defined in scenarios/HAZARDS.md");
    }
}
