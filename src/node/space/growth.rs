//! Tells the writes that free space from those that take some. The rules hold for all types of data.

use std::ops::Add;

use crate::collections::OwnerSummary;
use crate::model::collection::{CollectionKind, STREAM_MARK};
use crate::model::{Condition, Entry, Intake, Key, Lifetime, Refusal};
use crate::node::Node;
use crate::protocol::Message;
use crate::protocol::replica::Change;
use crate::storage::rows::{self, Record};
use crate::storage::{DiskRoom, Storage, StorageError};

/// The bytes of a row beside its key and its value, roughly.
const ROW_BYTES: usize = 64;

/// The bytes that some changes add and free.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::node) struct Growth {
    added: usize,
    freed: usize,
}

impl Add for Growth {
    type Output = Growth;

    fn add(self, other: Growth) -> Growth {
        Growth { added: self.added + other.added, freed: self.freed + other.freed }
    }
}

impl<S: Storage> Node<S> {
    /// The growth by a client's change of a record.
    pub(in crate::node) fn growth(
        &self,
        key: &Key,
        current: &Record,
        condition: &Condition,
        change: &Change,
    ) -> Result<Growth, StorageError> {
        let values = current.versions().iter().filter(|version| !version.tombstone);
        let mut held: usize = values.map(|version| ROW_BYTES + version.value.len()).sum();
        let row = ROW_BYTES + if held == 0 { key.as_bytes().len() } else { 0 };
        if self.intake() != Intake::Everything && (key.row_part().is_none() || key.is_head()) {
            held += ROW_BYTES * self.elements_of(key)?;
        }
        let policy = self.cx.replica.policy(key);
        let replaces = !policy.is_history()
            && (!policy.has_causality_tokens() || matches!(condition, Condition::Matches(_)));
        let (added, freed) = match change {
            Change::Tombstone => (0, held),
            Change::Value { .. } if is_bookkeeping(key) && self.elements_of(key)? > 0 => (0, 0),
            Change::Value { value, .. } => (row + value.len(), if replaces { held } else { 0 }),
            Change::Patch { value, .. } => (row + value.len(), 0),
            // A deadline takes a little space before it frees more. Many of them must not use up the reserve.
            Change::Expire(Lifetime::For(time)) if time.is_zero() || self.space.room < DiskRoom::Scarce => {
                (0, 0)
            }
            Change::Expire(_) | Change::Add { .. } | Change::AddDecimal { .. } => (row, 0),
        };
        Ok(Growth { added, freed })
    }

    /// Refuses the changes of one request unless the disk has room for their growth.
    pub(in crate::node) fn refuses_growth(&self, Growth { added, freed }: Growth) -> Option<Refusal> {
        let is_admitted = added < freed || self.intake() == Intake::Everything;
        let fits = added == 0 || is_admitted && added <= self.cx.store.input_bytes_max();
        (!fits).then_some(Refusal::DiskFull)
    }

    /// The part of a peer's message for which the disk has room.
    pub(in crate::node) fn fitting_part(
        &mut self,
        mut message: Message,
    ) -> Result<Option<Message>, StorageError> {
        let (may_lack_entries, entries) = match &mut message {
            _ if self.space.room < DiskRoom::Scarce => return Ok(Some(message)),
            Message::Push(push) => (true, &mut push.entries),
            Message::Step(step) => (true, &mut step.entries),
            Message::ReadReply(reply) | Message::NoCopyReply(reply) => (false, &mut reply.entries),
            Message::Repair(repair) | Message::ReservedWrite(repair, _) => (false, &mut repair.entries),
            Message::SyncOpen(_) | Message::Sync(_) => return Ok(None),
            _ => return Ok(Some(message)),
        };
        let count = entries.len();
        for entry in std::mem::take(entries) {
            if self.fits_in_place(&entry)? {
                entries.push(entry);
            }
        }
        if entries.len() == count {
            return Ok(Some(message));
        }
        self.cx.out.count("messages_refused_disk_full", 1);
        self.cx.replica.note_lack_of_room();
        self.replication.begin_skimming(self.cx.now);
        Ok(may_lack_entries.then_some(message))
    }

    /// Whether this replica has left out versions of its peers, and still has no room for them.
    pub(crate) fn has_left_out(&self) -> bool {
        self.replication.pulls().is_skimming()
    }

    /// Whether an entry is known, or replaces a row that is no smaller. The tombstone of an absent row is a new row.
    fn fits_in_place(&self, Entry { key, version }: &Entry) -> Result<bool, StorageError> {
        if self.cx.replica.seen().contains(version.dot) || is_bookkeeping(key) && self.elements_of(key)? > 0 {
            return Ok(true);
        }
        let read = if version.value.is_empty() { rows::head } else { rows::recent };
        // The collector of a full disk drops the edits below the delete of a history at once.
        let is_delete = version.tombstone || version.deletes_history();
        let is_added = self.cx.replica.policy(key).keeps_concurrent() && !is_delete;
        let record = read(&self.cx.store, key)?;
        Ok(!record.is_sound()
            || record
                .versions()
                .iter()
                .any(|held| held.dot == version.dot || !is_added && held.value.len() >= version.value.len()))
    }

    /// The number of stored elements under a key, or under the owner of a row.
    fn elements_of(&self, key: &Key) -> Result<usize, StorageError> {
        let summary = OwnerSummary::load(&self.cx.store, key.owner().as_ref().unwrap_or(key))?;
        Ok(summary.map_or(0, |summary| summary.size() as usize))
    }
}

/// Whether a collection needs this row in order to shrink: for its deadline, or for the last id of a trimmed stream.
pub(in crate::node) fn is_bookkeeping(key: &Key) -> bool {
    key.row_part().is_some() && key.element().is_none_or(|it| it == (CollectionKind::Stream, STREAM_MARK))
}
