//! The row of [`Table::Meta`] with the members of a restored backup, until this node has met their cluster. Earlier releases ignore it.

use std::collections::BTreeSet;

use super::identity::decode_identity;
use super::member::decode_member;
use super::own_place::PlaceRow;
use super::{damaged, is_identity};
use crate::model::{MemberState, NodeId};
use crate::storage::{Batch, Read, StorageError, Table};

/// One node id in each line.
const ROW: &[u8] = b"former-members";

/// Gathers the members that a backup names, while its rows are restored.
#[derive(Default)]
pub(in crate::storage) struct BackupMembers {
    author: Option<NodeId>,
    others: BTreeSet<NodeId>,
}

impl BackupMembers {
    /// Returns whether a row is about the identity or the members of the backup's node. A restore leaves those out.
    pub fn take(&mut self, table: Table, key: &[u8], value: &[u8]) -> bool {
        if table == Table::Members {
            let member = decode_member(key, value).map(|row| row.member);
            self.others.extend(member.filter(|it| it.state <= MemberState::Down).map(|it| it.id));
        } else if is_identity(table, key) {
            self.author = decode_identity(value).map(|identity| identity.id);
        } else if table == Table::Meta && key == ROW {
            self.others.extend(decode(value).unwrap_or_default());
        } else {
            return PlaceRow::is_one(table, key);
        }
        true
    }

    /// A node that was alone has no cluster to wait for.
    pub fn put(mut self, batch: &mut Batch) {
        if !self.others.is_empty() {
            self.others.extend(self.author);
            put(batch, &self.others);
        }
    }
}

pub(crate) fn put(batch: &mut Batch, members: &BTreeSet<NodeId>) {
    if members.is_empty() {
        batch.remove(Table::Meta, ROW);
    } else {
        batch.put(
            Table::Meta,
            ROW,
            Vec::from_iter(members.iter().map(NodeId::as_str)).join("\n").into_bytes(),
        );
    }
}

pub(crate) fn load(store: &impl Read) -> Result<BTreeSet<NodeId>, StorageError> {
    let Some(row) = store.get(Table::Meta, ROW)? else { return Ok(BTreeSet::new()) };
    decode(&row).ok_or_else(|| damaged("former members", "not a list of node ids"))
}

fn decode(row: &[u8]) -> Option<BTreeSet<NodeId>> {
    std::str::from_utf8(row).ok()?.split('\n').map(|name| NodeId::new(name).ok()).collect()
}
