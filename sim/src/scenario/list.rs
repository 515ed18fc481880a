//! `sim list [WORD …]`: finds scenarios by their names and texts.

use std::collections::BTreeMap;

use reknit::internals::text::{printable, read_file};

use super::parse::{SOURCE_BYTES_MAX, folders, scenarios_in};
use super::tree::{self, Tree};

/// Maximum number of characters of a description.
const ABOUT_CHARS_MAX: usize = 100;

/// One line for each scenario that has all these words, in any case, and whether there is one. Matches in the name come first,
/// then those in the description.
pub fn list(words: &[String]) -> (String, bool) {
    let plain =
        |text: &str| text.to_lowercase().replace('_', " ").split_whitespace().collect::<Vec<_>>().join(" ");
    let lacks = |text: &str| {
        let text = plain(text);
        words.iter().any(|word| !text.contains(&plain(word)))
    };
    let mut files = BTreeMap::new();
    for folder in folders() {
        for prefix in ["", "long/"] {
            for name in scenarios_in(&folder.join(prefix)) {
                files.entry(format!("{prefix}{name}")).or_insert(folder.join(format!("{prefix}{name}.yaml")));
            }
        }
    }
    let mut found = Vec::new();
    for (name, path) in &files {
        let source = read_file(path, SOURCE_BYTES_MAX as u64).unwrap_or_default();
        if !lacks(&format!("{name} {source}")) {
            let about = about(&source).unwrap_or_default();
            let line =
                format!("{name:40} {}", console::truncate_str(&printable(&about), ABOUT_CHARS_MAX, "…"));
            found.push((lacks(name), lacks(&about), printable(line.trim_end()) + "\n"));
        }
    }
    found.sort();
    let lines: String = found.iter().map(|(.., line)| line.as_str()).collect();
    (
        format!(
            "{lines}{} of {} scenarios; play one with: just sim scenario=NAME\n",
            found.len(),
            files.len()
        ),
        !found.is_empty(),
    )
}

fn about(source: &str) -> Option<String> {
    let Tree::Map(fields) = tree::read(source).ok()?.value else { return None };
    let Tree::Text(about) = &fields.iter().find(|(key, _)| key.value == "about")?.1.value else {
        return None;
    };
    Some(about.split_whitespace().collect::<Vec<_>>().join(" "))
}

#[cfg(test)]
mod tests {
    use super::super::parse::is_scenario;
    use super::list;

    #[test]
    fn scenarios_are_found_by_name_first_and_then_by_text() {
        let (text, _) = list(&["Rejoin".into(), "stale".into()]);
        assert!(text.starts_with("rejoin_stale "), "{text}");
        assert!(list(&["partition a b | c".into()]).1);
        assert!(!list(&["no such words".into()]).1);
    }

    #[test]
    fn the_introduction_names_ten_scenarios_that_exist() {
        let links = include_str!("../../../scenarios/README.md")
            .split("](")
            .filter_map(|link| link.split_once(".yaml)"));
        assert_eq!(links.filter(|(name, _)| is_scenario(name)).count(), 10);
    }
}
