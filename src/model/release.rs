//! The release of a program. `docs/compatibility.md` lists all numbers.

use serde::{Deserialize, Serialize};

/// The commit of this build, or `unknown`.
pub(crate) const COMMIT: &str = env!("BUILT_COMMIT");
/// The number and the commit, as `--version` prints them.
pub(crate) const RELEASE_TEXT: &str = concat!(env!("CARGO_PKG_VERSION"), " (", env!("BUILT_COMMIT"), ")");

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
        Release { version: env!("CARGO_PKG_VERSION").into(), commit: COMMIT.into(), links: true }
    }

    /// The release of a node that names none.
    pub fn unnamed() -> Release {
        Release { version: "0.1.0".into(), commit: "unknown".into(), links: false }
    }
}
