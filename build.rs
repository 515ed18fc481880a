//! Tells the program the commit that it is built from.
//!
//! It reads the files in `.git`, because `cargo install --git` also works without the program git. A build without that
//! folder can set the variable `SOURCE_COMMIT`.

use std::path::{Path, PathBuf};

/// The length of a commit's name in all output.
const DIGITS: usize = 7;

fn main() {
    println!("cargo::rerun-if-env-changed=SOURCE_COMMIT");
    // The simulator shows no commit, and should not be built again after each one.
    let checked_out = || std::env::var_os("CARGO_FEATURE_SERVER").and_then(|_| head());
    let commit = std::env::var("SOURCE_COMMIT").ok().filter(|commit| !commit.is_empty()).or_else(checked_out);
    let short = commit.as_deref().and_then(|commit| commit.get(..DIGITS));
    let short = short.filter(|short| short.bytes().all(|digit| digit.is_ascii_hexdigit()));
    println!("cargo::rustc-env=BUILT_COMMIT={}", short.unwrap_or("unknown"));
}

fn head() -> Option<String> {
    // In a worktree or a submodule, `.git` is a file that names the folder.
    let link = read(".git".as_ref());
    let own = PathBuf::from(link.as_deref().and_then(|link| link.strip_prefix("gitdir: ")).unwrap_or(".git"));
    let head = read(&own.join("HEAD"))?;
    let Some(branch) = head.strip_prefix("ref: ") else { return Some(head) };
    let common = own.join(read(&own.join("commondir")).unwrap_or_default());
    read(&common.join(branch)).or_else(|| {
        // The next commit creates the file of the branch.
        watch(&common.join("refs/heads"));
        let packed = read(&common.join("packed-refs"))?;
        packed.lines().find_map(|line| Some(line.strip_suffix(branch)?.strip_suffix(' ')?.to_owned()))
    })
}

fn read(path: &Path) -> Option<String> {
    let text = std::fs::read_to_string(path).ok()?;
    watch(path);
    Some(text.trim().to_owned())
}

/// Cargo would run this script at each build if the path did not exist.
fn watch(path: &Path) {
    if path.exists() {
        println!("cargo::rerun-if-changed={}", path.display());
    }
}
