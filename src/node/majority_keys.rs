//! Decides which writes reserve their timestamp at a majority, and which ones `majority_prefixes` forbids.

use std::time::Duration;

use super::Node;
use super::ack_wait::AckOptions;
use crate::model::{Ack, Condition, Feature, Key, Mode, Refusal};
use crate::protocol::conflict::admission::can_reserve;
use crate::protocol::membership::Copies;
use crate::protocol::replica::Change;
use crate::protocol::replication::read_repair::READ_PATIENCE;
use crate::storage::Storage;

impl<S: Storage> Node<S> {
    /// The copies and the time for a write that needs a reservation. The only replica of a key orders its writes by itself.
    pub(super) fn reservation_for(
        &self,
        key: &Key,
        condition: &Condition,
        wanted: &AckOptions,
    ) -> Option<(Copies, Duration)> {
        let has_condition = !matches!(condition, Condition::None | Condition::Saw(_));
        let is_asked =
            has_condition && wanted.ack == Ack::Majority || self.settings.majority_prefixes.covers(key);
        if !is_asked || key.row_part().is_some() || !can_reserve(self.cx.replica.policy(key)) {
            return None;
        }
        let majority = self.copies(Ack::Majority);
        let asked = self.copies(wanted.ack);
        let is_possible = usize::from(asked.nodes) <= self.cx.membership.count() || asked.is_majority;
        let timeout = if wanted.timeout.is_zero() { READ_PATIENCE } else { wanted.timeout };
        (majority.nodes > 1 && is_possible && self.cx.out.level.has(Feature::Reservations))
            .then_some((Copies { nodes: majority.nodes.max(asked.nodes), ..majority }, timeout))
    }

    /// Refuses a write under `majority_prefixes` that no reservation can cover. A collection from before the setting can still be removed.
    pub(super) fn refuses_under_majority(
        &self,
        key: &Key,
        change: &Change,
        is_step: bool,
    ) -> Option<Refusal> {
        if !self.settings.majority_prefixes.covers(key) {
            return None;
        }
        let rule = match change {
            Change::Tombstone if key.row_part().is_some() => return None,
            _ if key.row_part().is_some() => "cannot be a collection",
            _ if is_step => "cannot be written in atomic steps, or together with other keys",
            _ if !can_reserve(self.cx.replica.policy(key)) => "needs the default policy",
            _ if self.cx.out.level.has(Feature::Reservations) => return None,
            // The level of a new node, or of a new cluster, is about to rise.
            _ if self.state().may_lack_keys() || self.has_kept_conditions() => {
                return Some(Refusal::Mode(Mode::Syncing));
            }
            _ => "needs cluster level 11; finish the upgrade",
        };
        Some(Refusal::Policy(format!("a key under majority_prefixes {rule}").into()))
    }
}
