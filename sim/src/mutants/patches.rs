//! Applies the patches of `sim/mutants/` to the source.
//!
//! An edit names a file, a short text in it, and the replacement. Diffs would break more often: they depend on
//! neighbouring lines, and several mutants change the same line.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;

use super::Mutant;

/// Placeholder in an edit. It is replaced by an expression that is true while the mutant is switched on.
const PLACEHOLDER: &str = "IS_ON";

/// One replacement in one file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replacement {
    /// The path of the file in the workspace.
    pub file: String,
    /// The search for `find` starts at this text, for example at the name of a function, and ends at the next function.
    /// Default: the whole file.
    pub after: Option<String>,
    /// The text to replace. Without `after` it must occur exactly once.
    pub find: String,
    /// The new text.
    pub replace: String,
}

/// Applies the edits of these mutants one after the other. Returns the changed files by path.
///
/// # Errors
/// The first edit that does not apply, with instructions for the person who changed the source.
pub fn apply(root: &Path, mutants: &[Mutant]) -> Result<BTreeMap<String, String>, String> {
    let mut changed: BTreeMap<String, String> = BTreeMap::new();
    for mutant in mutants {
        for edit in &mutant.edits {
            let source = match changed.remove(&edit.file) {
                Some(source) => Ok(source),
                None => std::fs::read_to_string(root.join(&edit.file)).map_err(|error| error.to_string()),
            };
            let patched = source.and_then(|source| edit.apply(&source, &mutant.id));
            let patched = patched.map_err(|reason| explain(mutant, edit, &reason))?;
            changed.insert(edit.file.clone(), patched);
        }
    }
    Ok(changed)
}

impl Replacement {
    fn apply(&self, source: &str, id: &str) -> Result<String, String> {
        let (find, replace) = (self.find.trim(), self.replace.trim());
        let start = match self.after.as_deref().map(str::trim) {
            Some(after) => source.find(after).ok_or(format!("`after` was not found: {after}"))?,
            None => 0,
        };
        let (before, rest) = source.split_at(start);
        match rest.matches(find).count() {
            0 => return Err("`find` was not found".to_owned()),
            1 => {}
            count if self.after.is_none() => return Err(format!("`find` occurs {count} times; add `after`")),
            _ => {}
        }
        // A text that has left its function must not be found in a later one, where the bug would be another.
        if let Some(after) = &self.after
            && rest
                .find(find)
                .and_then(|at| rest.get(after.trim().len()..at))
                .is_some_and(|gap| gap.contains("fn "))
        {
            return Err("`find` occurs only in a later function than `after`".to_owned());
        }
        let is_on = format!("crate::mutants::is_on({id:?})");
        Ok(format!("{before}{}", rest.replacen(find, &replace.replace(PLACEHOLDER, &is_on), 1)))
    }
}

fn explain(mutant: &Mutant, edit: &Replacement, reason: &str) -> String {
    format!(
        "the patch of mutant '{}' does not apply to {}: {reason}\n\n{}\n\
         The bug: {}\n\
         Search for the id in sim/mutants/ and adapt `file`, `find` and `replace` to the new source. If the code can \
         no longer have this bug, delete the mutant there and in sim/MUTANTS.md.",
        mutant.id,
        edit.file,
        edit.find.lines().map(|line| format!("    {line}\n")).collect::<String>(),
        mutant.effect,
    )
}

#[cfg(test)]
#[path = "patches_tests.rs"]
mod tests;
