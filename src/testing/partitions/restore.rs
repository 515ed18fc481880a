//! A second cluster on the same network, restored from the backup of a node.

use super::{PartitionedCluster, TestDisk, address, id};
use crate::model::Member;
use crate::storage::rows::{self, MemberRow};
use crate::storage::{Batch, Storage, backup};

impl<D: TestDisk> PartitionedCluster<D> {
    /// Restores a backup of `source` on new nodes, and starts them. Their seed nodes name only each other.
    ///
    /// With `have_met`, the member table of each new node already contains the other new nodes. An earlier release leaves a
    /// restored disk in this state, while its partitions still remember the original cluster.
    ///
    /// # Panics
    /// `source` knows no other member.
    pub fn restore_apart(&mut self, source: char, names: &[char], have_met: bool) {
        let mut bytes = Vec::new();
        let model = self.read_disk(source, |disk| {
            backup::write(disk, &mut bytes).expect("the disk does not break");
            rows::members(disk).expect("the disk does not break").swap_remove(0)
        });
        for name in names {
            let mut disk = (self.new_disk)(*name).start();
            backup::restore(&mut bytes.as_slice(), &mut disk).expect("the backup is intact");
            let mut batch = Batch::default();
            for other in names.iter().filter(|other| have_met && *other != name) {
                let member = Member { id: id(*other), address: address(*other), ..model.member.clone() };
                rows::put_member(&mut batch, &MemberRow { member, ..model.clone() });
            }
            disk.apply(batch).and_then(|()| disk.persist()).expect("the disk does not break");
            self.off.insert(*name, D::cut_power(disk));
            self.own.insert(*name, self.own[&source].clone());
            self.apart.insert(*name);
        }
        names.iter().for_each(|name| self.start(*name));
    }

    /// Stops all nodes of the second cluster for good.
    pub fn stop_apart(&mut self) {
        for name in self.apart.clone() {
            self.crash(name);
            self.stopped.insert(name);
        }
    }

    /// Sender and receiver of a message that was sent from one cluster to the other, if there is one.
    pub fn crossed(&self) -> Option<(char, char)> {
        self.crossed
    }
}
