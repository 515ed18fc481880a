//! Finds the first difference between the traces of two runs.
//!
//! Compares lines as text, so it also reads the traces of an older simulator.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use reknit_actor_sim::parts::diff::first_difference;

/// Compares two traces. Each is a `trace.jsonl` or the folder of a run. Returns a report, and whether they
/// are equal.
///
/// # Errors
/// A trace cannot be read.
pub fn diff(one: &Path, other: &Path) -> Result<(String, bool)> {
    let paths = [trace_of(one), trace_of(other)];
    let [ours, theirs] = [lines(&paths[0])?, lines(&paths[1])?];
    Ok(first_difference(ours, theirs)?)
}

fn trace_of(path: &Path) -> PathBuf {
    if path.is_dir() { path.join("trace.jsonl") } else { path.to_owned() }
}

fn lines(path: &Path) -> Result<std::io::Lines<BufReader<File>>> {
    let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
    Ok(BufReader::new(file).lines())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compared(one: &str, other: &str) -> (String, bool) {
        let folder = tempfile::tempdir().expect("a folder");
        let paths = ["one", "other"].map(|name| folder.path().join(name));
        std::fs::write(&paths[0], one).expect("written");
        std::fs::write(&paths[1], other).expect("written");
        diff(&paths[0], &paths[1]).expect("both can be read")
    }

    #[test]
    fn equal_traces_have_no_difference() {
        assert_eq!(compared("a\nb\n", "a\nb\n"), ("equal: 2 lines\n".to_owned(), true));
    }

    #[test]
    fn the_first_difference_is_shown_with_the_lines_around_it() {
        let (text, are_equal) = compared("a\nb\nc\n", "a\nx\n");
        assert!(!are_equal);
        assert_eq!(text, "The traces differ from line 2 on.\n  a\n- b\n- c\n+ x\n");
    }

    #[test]
    fn the_end_of_a_shorter_trace_is_a_difference() {
        assert_eq!(
            compared("a\n", "a\nb\n").0,
            "The traces differ from line 2 on.\n  a\n- (ends here)\n+ b\n"
        );
    }
}
