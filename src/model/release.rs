//! The release of a program. `docs/compatibility.md` lists all numbers.

use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

/// The commit that the program has named.
static COMMIT: OnceLock<&str> = OnceLock::new();

/// Names the commit of this program. The library does not follow commits itself, or each would compile it again.
pub fn name_commit(commit: &'static str) {
    COMMIT.get_or_init(|| commit);
}

/// The commit of this build, or `unknown`. Inside another program, it is the one at which the library was compiled.
pub(crate) fn commit() -> &'static str {
    COMMIT.get().copied().unwrap_or(reknit_commit::when_compiled!())
}

/// The number and the commit, as `--version` prints them.
pub(crate) fn text() -> String {
    format!("{} ({})", env!("CARGO_PKG_VERSION"), commit())
}

/// The release that a node names when it connects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Release {
    pub version: String,
    pub commit: String,
    /// Whether the node knows the frames of the link layer.
    #[serde(default)]
    pub links: bool,
}

impl Release {
    pub fn own() -> Release {
        Release { version: env!("CARGO_PKG_VERSION").into(), commit: commit().into(), links: true }
    }

    /// The release of a node that names none.
    pub fn unnamed() -> Release {
        Release { version: "0.1.0".into(), commit: "unknown".into(), links: false }
    }
}
