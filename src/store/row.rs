//! The stored versions of a key, and what they mean under its conflict policy.

use std::borrow::Cow;

use bytes::Bytes;

use super::error::StoreError;
use crate::model::{DotSet, Key, KeyRecord, Policies, Policy, Refusal, Row, Version};
use crate::protocol::conflict::inspect::{self, Conflict, VersionRole};
use crate::protocol::conflict::{cell, order, view};
use crate::storage::rows::{self, HistoryTimeline, Record};
use crate::storage::{Read, StorageError};

/// A key with its versions at one moment. Reads, scans and changes all judge expiry here, by the hybrid clock.
#[derive(Clone, Debug)]
pub(crate) struct KeyRow {
    pub key: Key,
    pub policy: Policy,
    pub record: Record,
    /// The hybrid time of the read.
    pub millis: u64,
    /// In a scan [with old edits](super::span::KeySpan::with_old_edits): the rest of a history whose first piece is in `record`.
    pub rest: Option<Box<HistoryTimeline>>,
}

/// The state of a key for a client that follows the changes.
pub(crate) enum LatestState {
    Value(Version),
    /// Concurrent values, or the heads of a history.
    Conflict(Vec<Version>),
    /// The key is deleted or has expired. The version is a tombstone, if the node still has one of the key.
    Gone(Option<Version>),
    Corrupt,
}

impl KeyRow {
    pub(super) fn new(key: Key, record: Record, policies: &Policies, millis: u64) -> KeyRow {
        KeyRow { policy: policies.of(&key), key, record, millis, rest: None }
    }

    /// Adds the old edits of a history, as far as they fit into one piece. `disk` is the source of the row.
    pub(super) fn add_old_edits(&mut self, disk: &dyn Read) -> Result<(), StorageError> {
        if self.versions().len() < 2 || !rows::has_shelf(disk, &self.key)? {
            return Ok(());
        }
        self.record = Record::Corrupt;
        if let Some(mut timeline) = HistoryTimeline::begin(disk, &self.key)?
            && let Some(mut versions) = timeline.next_piece(disk)?
        {
            if timeline.is_complete() {
                versions.sort_by_key(|version| version.dot);
            } else {
                self.rest = Some(Box::new(timeline));
            }
            self.record = Record::Row(Row { versions });
        }
        Ok(())
    }

    /// Whether the time matters for a read of this record.
    pub(super) fn may_expire(record: &Record) -> bool {
        !matches!(record.versions(), [] | [Version { expires_at: None, .. }])
    }

    /// The row in a reply of the node.
    pub fn of(KeyRecord { key, versions }: KeyRecord, policies: &Policies, millis: u64) -> KeyRow {
        let record = match versions {
            None => Record::Corrupt,
            Some(versions) if versions.is_empty() => Record::Absent,
            Some(versions) => Record::Row(Row { versions }),
        };
        KeyRow::new(key, record, policies, millis)
    }

    /// All stored versions, also tombstones and expired ones.
    pub fn versions(&self) -> &[Version] {
        self.record.versions()
    }

    /// The stored versions without the values that have expired. Only siblings expire one by one.
    pub fn unexpired(&self) -> Cow<'_, [Version]> {
        let versions = self.versions();
        let has_expired = |version: &Version| !version.tombstone && !version.is_live_at(self.millis);
        if !versions.iter().any(has_expired) || !self.policy.has_causality_tokens() && self.exists() {
            return versions.into();
        }
        // The deadline in one cell also ends the values of the others.
        let has_cells = cell::applies(self.policy, versions);
        let stays = |version: &&Version| version.tombstone || !has_cells && !has_expired(version);
        versions.iter().filter(stays).cloned().collect()
    }

    pub fn is_corrupt(&self) -> bool {
        !self.record.is_sound()
    }

    /// Fails if the record is corrupt.
    pub fn check(&self) -> Result<(), StoreError> {
        if self.is_corrupt() { Err(StoreError::corrupt(&self.key)) } else { Ok(()) }
    }

    /// The live values: several only under policy `siblings`. Fails for a corrupt record or a forked history.
    pub fn values(&self) -> Result<Vec<Version>, StoreError> {
        self.check_readable()?;
        Ok(view::values(self.policy, self.versions(), self.millis))
    }

    /// Like [`KeyRow::values`], for versions from a cluster that may have had other policies. A forked history gives its
    /// common part.
    pub fn values_to_restore(&self) -> Vec<Version> {
        view::values(view::policy_to_read(self.policy, self.versions()), self.versions(), self.millis)
    }

    /// Like [`KeyRow::values`], but copies nothing in the most frequent case.
    pub fn into_values(self) -> Result<Vec<Version>, StoreError> {
        self.check_readable()?;
        Ok(view::into_values(self.policy, self.record.row().unwrap_or_default().versions, self.millis))
    }

    fn check_readable(&self) -> Result<(), StoreError> {
        self.check()?;
        view::conflict(self.policy, self.versions())
            .map_or(Ok(()), |heads| Err(Refusal::Heads { heads }.into()))
    }

    /// The one value for a client that knows no conflicts: the greatest of several.
    pub fn shown(&self) -> Option<Version> {
        view::shown(self.policy, self.versions(), self.millis).map(Cow::into_owned)
    }

    /// Whether a listing names the key. A key that cannot be read is listed, so that it does not look deleted.
    pub fn exists(&self) -> bool {
        self.check_readable().is_err() || view::shown(self.policy, self.versions(), self.millis).is_some()
    }

    /// Whether the key has a value, an expired one that another node may have renewed, or a branch that has lost to a delete.
    pub fn needs_delete(&self) -> bool {
        let has_branch = self.policy.is_history() && self.conflict().is_some_and(|it| it.versions.len() > 1);
        self.exists()
            || has_branch
            || self.versions().iter().any(|version| {
                version.expires_at.is_some() || version.tombstone && version.vote_winner.is_some()
            })
    }

    /// Whether only the markers of an expired value are left. Nobody has deleted it.
    pub fn is_dropped(&self) -> bool {
        cell::dropped_at(self.versions()).is_some() && !cell::is_evicted(self.versions())
    }

    pub fn latest_state(&self) -> LatestState {
        let versions = self.versions();
        if self.is_corrupt() {
            return LatestState::Corrupt;
        }
        if let Some(heads) = view::conflict(self.policy, versions) {
            let is_head = |version: &&Version| heads.iter().any(|head| head.dot == version.dot);
            return LatestState::Conflict(versions.iter().filter(is_head).cloned().collect());
        }
        let mut values = view::values(self.policy, versions, self.millis);
        match values.len() {
            0 => {
                let last = order::greatest(versions).cloned();
                LatestState::Gone(last.map(|last| Version { tombstone: true, value: Bytes::new(), ..last }))
            }
            1 => LatestState::Value(values.remove(0)),
            _ => LatestState::Conflict(values),
        }
    }

    /// The conflict between the versions, if there is one.
    pub fn conflict(&self) -> Option<Conflict> {
        if self.is_corrupt() {
            return Some(Conflict {
                kind: "corrupt-record",
                is_open: true,
                versions: Vec::new(),
                discarded: None,
            });
        }
        inspect::conflict(self.policy, self.versions(), self.millis)
    }

    /// The role of each version, in the order of [`KeyRow::versions`]. The old edits in `unread` may lack their values.
    pub fn roles(&self, unread: &DotSet) -> Vec<VersionRole> {
        inspect::roles(self.policy, self.versions(), unread, self.millis)
    }
}
