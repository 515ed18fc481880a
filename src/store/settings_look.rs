//! The last comparison of this node's settings with those of its cluster. `agreement` makes it.

use crate::model::Instant;

/// The result of a look at the member table.
pub(super) struct SettingsLook {
    pub at: Instant,
    /// The difference, and the time since which there has been one.
    pub found: Option<(SettingsDifference, Instant)>,
}

pub(super) struct SettingsDifference {
    pub text: String,
    /// Whether a member with the data of the cluster was restarted with other placement rules, and nothing else differs.
    pub is_change_of_rules: bool,
}
