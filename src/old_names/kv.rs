//! The ways in which the program `kv` differs from `reknit`. Above all, it reads and prints keys percent-encoded.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value as Json;

use super::http::VOTES;

/// Set once, before the arguments are parsed.
static IS_RUNNING: AtomicBool = AtomicBool::new(false);

/// Makes this process the program `kv`.
pub(super) fn start() {
    IS_RUNNING.store(true, Ordering::Relaxed);
}

/// Whether this process is the program `kv`.
pub(crate) fn is_running() -> bool {
    IS_RUNNING.load(Ordering::Relaxed)
}

/// The name of this program in its version, errors, completions and manual pages.
pub(crate) fn program() -> &'static str {
    if is_running() { "kv" } else { "reknit" }
}

/// A paragraph that `kv --help` begins with.
pub(crate) fn notice() -> clap::builder::Resettable<clap::builder::StyledStr> {
    let text = "`kv` is the old name of `reknit`. It writes keys as in a URL instead: %25 is a percent sign, %XX any byte.";
    is_running().then(|| text.into()).into()
}

/// Whether `kv import` takes this file, if it is empty, as the export of no keys. Any other empty file is a mistake.
pub(crate) fn may_be_empty_export(file: &Path) -> bool {
    is_running()
        && (file == Path::new("-") || file.extension().is_some_and(|end| end == "ndjson" || end == "jsonl"))
}

/// Repeats the renamed fields of an exported version, for `kv explain`.
pub(crate) fn explained(mut version: Json) -> Json {
    for (current, old) in VOTES.iter().filter(|_| is_running()) {
        if let Some(value) = version.get(current).cloned() {
            version[old] = value;
        }
    }
    version
}
