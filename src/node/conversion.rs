//! Data from below the oldest cluster level is converted when it opens.
//!
//! A start only writes the new format. All readers know the earlier rows, and flushes and the scrub replace them over time.

use itertools::Itertools;

use super::{Level, Settings};
use crate::model::{ClusterLevel, Member, MemberState};
use crate::protocol::outbox::Outbox;
use crate::storage::format::{self, Format};
use crate::storage::{Read, StorageError, rows};

/// The format with which a node starts. An empty disk begins at the oldest level, which the last release can join, too.
pub(super) fn format_for_start(
    store: &impl Read,
    settings: &Settings,
    out: &mut Outbox,
) -> Result<Format, StorageError> {
    let stored = format::of(store)?;
    if settings.is_partition || stored >= Format::CONVERTED {
        return Ok(stored);
    }
    check_conversion(store, settings)?;
    // Format 2 has no row that names it.
    if format::is_named(store)? || rows::identity(store)?.is_some() {
        let level = ClusterLevel::OLDEST;
        let format = Format::CONVERTED;
        let text = format!(
            "this node is at level {level}, and has converted its data from format {stored} to {format}"
        );
        out.event(Level::Info, "level-raised", text);
    }
    Ok(Format::CONVERTED)
}

/// Refuses to convert the data of a member whose cluster cannot follow. The node would be cut off for good.
///
/// # Errors
/// The disk failed, or other members were last known to support only earlier levels.
pub(crate) fn check_conversion(store: &impl Read, settings: &Settings) -> Result<(), StorageError> {
    let stored = format::of(store)?;
    if stored >= Format::CONVERTED || settings.converts_old_cluster {
        return Ok(());
    }
    let me = rows::identity(store)?.map(|identity| identity.id);
    let oldest = ClusterLevel::OLDEST;
    let lags = |member: &Member| {
        Some(&member.id) != me.as_ref()
            && member.state <= MemberState::Down
            && member.protocol.max < oldest.number()
    };
    let members = rows::members(store)?.into_iter().map(|row| row.member);
    let laggards = members.filter(lags).map(|member| member.id).join(", ");
    if laggards.is_empty() {
        return Ok(());
    }
    Err(StorageError::Format(format!(
        "the data has format {stored}, and is unchanged: this release works from cluster level {oldest} on, which these \
         members do not support: {laggards}. To go on, {}",
        ClusterLevel::WAY_FORWARD
    )))
}

#[cfg(test)]
#[path = "conversion_tests.rs"]
mod tests;
