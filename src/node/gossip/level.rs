//! The cluster level of a node: it is stored in the same turn in which the node announces it.

use crate::model::Feature;
use crate::model::MemberState;
use crate::model::{ClusterLevel, Member, NodeId, Now};
use crate::node::{Level, Node};
use crate::protocol::Message;
use crate::storage::format::{self, Format};
use crate::storage::{Batch, Storage, StorageError, rows};

impl<S: Storage> Node<S> {
    /// Whether all members understand a feature that leaves nothing on a disk. Those of a new cluster do before its level has risen.
    pub(in crate::node) fn do_all_support(&self, feature: Feature) -> bool {
        let membership = &self.cx.membership;
        let others = membership.others().filter(|it| it.state <= MemberState::Down);
        let supports = |it: &Member| feature.level().number() <= it.protocol.max;
        self.cx.out.level.has(feature) || others.chain([membership.me()]).all(supports)
    }

    /// The cluster level that this node has stored. It sends and writes nothing that needs a higher one.
    pub fn cluster_level(&self) -> ClusterLevel {
        self.cx.out.level
    }

    /// Brings a partition's replica to the level of the node which holds it.
    pub(in crate::node) fn follow_level(
        &mut self,
        now: Now,
        level: ClusterLevel,
    ) -> Result<(), StorageError> {
        self.cx.now = now;
        self.speak_level(level);
        self.testify();
        self.follow_handshakes()
    }

    /// Raises the level if all members support a higher one, or if one of them has raised it.
    pub(in crate::node) fn raise_level_if_due(&mut self) -> Result<(), StorageError> {
        self.lower_level_if_due(None)?;
        self.cx.membership.next_level(self.cx.now).map_or(Ok(()), |level| self.raise_level(level))
    }

    /// Follows a member whose handshake shows a higher level, so that data need not wait for gossip.
    pub(in crate::node) fn follow_level_of_peer(&mut self, level: u16) -> Result<(), StorageError> {
        let is_next = |level: &ClusterLevel| self.cx.membership.may_follow_to(level.number());
        ClusterLevel::new(level).filter(is_next).map_or(Ok(()), |level| self.raise_level(level))
    }

    /// A replica of a partition has data, so the level of this node must not fall any more.
    pub(crate) fn note_data_of_partitions(&mut self) {
        self.gossip.have_partitions_data = true;
    }

    /// Whether this node and its replicas have no version, and so nothing that needs their level.
    pub(crate) fn is_blank(&self) -> bool {
        !self.has_data() && !self.gossip.have_partitions_data
    }

    /// Comes down to the sender of a message if that takes this node for a member. It would be refused otherwise.
    pub(super) fn lower_level_for(&mut self, from: &NodeId, message: &Message) -> Result<(), StorageError> {
        let records = match message {
            // Only members are pinged.
            Message::Ping(ping) => &ping.rumours,
            Message::MemberTable(table) if table.members.iter().any(|it| it.id == *self.id()) => {
                &table.members
            }
            _ => return Ok(()),
        };
        let sender = records.first().filter(|record| record.id == *from && from != self.id());
        sender.map_or(Ok(()), |sender| self.lower_level_if_due(Some(sender)))
    }

    fn lower_level_if_due(&mut self, sender: Option<&Member>) -> Result<(), StorageError> {
        if self.settings.is_partition || !self.is_blank() {
            return Ok(());
        }
        let Some(level) = self.cx.membership.level_of_laggards(sender) else { return Ok(()) };
        self.store_level(level)?;
        let text =
            format!("this node has no data yet, and returns to level {level}, at which all members can work");
        self.cx.out.event(Level::Info, "level-lowered", text);
        Ok(())
    }

    fn store_level(&mut self, level: ClusterLevel) -> Result<(), StorageError> {
        self.gossip.format = Format::of(level);
        let mut batch = Batch::default();
        format::put(&mut batch, self.gossip.format);
        rows::put_identity_in(&mut batch, &self.gossip.saved, self.gossip.format);
        self.cx.store.apply(batch)?;
        self.cx.membership.announce_level(self.cx.now, level);
        self.speak_level(level);
        Ok(())
    }

    /// Data flows only between nodes of one level, so this ends all handshakes and opens new ones.
    fn speak_level(&mut self, level: ClusterLevel) {
        self.cx.out.level = level;
        self.handshakes.renew(&mut self.cx);
    }

    fn raise_level(&mut self, level: ClusterLevel) -> Result<(), StorageError> {
        debug_assert!(level > self.cluster_level(), "only a blank node lowers its level");
        self.store_level(level)?;
        let text = format!(
            "the cluster is at level {level}, and the data of this node has format {}",
            self.gossip.format
        );
        self.cx.out.event(Level::Info, "level-raised", text);
        Ok(())
    }
}
