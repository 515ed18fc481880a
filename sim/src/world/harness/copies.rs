//! Data that comes from another cluster or goes to one: imports, and a restored copy beside the original. Checks APART.

use std::time::Duration;

use crate::scenario::calls::CallKind;
use reknit::internals::model::{Address, Dot, Entry, Key, Member, Origin, Request, Stamp, Version, WallTime};
use reknit::internals::storage::memory::Memory;
use reknit::internals::storage::rows::{self, MemberRow};
use reknit::internals::storage::{Batch, Read, Table, backup};
use reknit::internals::testing::golden;

use super::Harness;
use super::clients::ClientRequest;
use super::nodes::RestoredCopy;
use crate::check::promises::APART;
use crate::check::{Finding, Site};
use crate::oracle::OpId;
use crate::scenario::{Boundary, CopySource, WriteOptions};
use crate::world::order::{Order, restore_backup};
use crate::world::requests;

impl Harness {
    /// Imports keys with a gap after each dot.
    pub(super) fn import_sparse(&mut self, at: Duration, node: usize, prefix: &[u8], count: u64) {
        // Each prefix has its own origin, so that no dot names two keys.
        let origin = Origin::new(1, xxhash_rust::xxh3::xxh3_64(prefix));
        let entry = |number: u64| {
            let version = Version {
                stamp: Stamp { millis: 1, counter: 0 },
                dot: Dot { origin, seq: 2 * number },
                author_joined: WallTime(1),
                causality: Default::default(),
                votes: 0,
                vote_winner: None,
                tombstone: false,
                expires_at: None,
                content_type: "text/plain".to_owned(),
                value: "imported".into(),
            };
            Some(Entry { key: Key::new([prefix, number.to_string().as_bytes()].concat()).ok()?, version })
        };
        let entries: Vec<Entry> = (1..=count).filter_map(entry).collect();
        self.expect_foreign(at, node, &entries);
        let request = Request::Import { entries };
        self.send_request(at, node, ClientRequest::operator("import", request));
    }

    /// Notes where an export comes from, and lets the checks expect the values of one from another cluster.
    pub(super) fn follow_transfer(&mut self, at: Duration, node: usize, call: &CallKind) {
        let is_copy = self.nodes[node].copy.is_some();
        match call {
            CallKind::Export(_) => self.calls.is_export_foreign = is_copy,
            CallKind::Import if self.calls.is_export_foreign && !is_copy => {
                let mut entries = self.calls.memory.lock().export.clone();
                entries.retain(|entry| !entry.version.tombstone);
                self.expect_foreign(at, node, &entries);
            }
            _ => {}
        }
    }

    /// To the checks, each of these versions is a write whose reply was lost.
    fn expect_foreign(&mut self, at: Duration, node: usize, entries: &[Entry]) {
        for Entry { key, version } in entries {
            self.clients.requests += 1;
            let value = String::from_utf8_lossy(&version.value);
            let put = requests::put(key.clone(), &value, &WriteOptions::default(), None);
            self.oracle.invoked(at, OpId(self.clients.requests), &self.nodes[node].name, &put);
            self.oracle.lost(OpId(self.clients.requests));
        }
        self.clients.requests += 1;
        self.witness_request(at, node, self.clients.requests, &Request::Import { entries: entries.to_vec() });
    }

    /// Starts a second cluster from a backup. Its seed nodes name only each other.
    pub(super) fn order_copy(
        &mut self,
        at: Duration,
        from: &CopySource,
        to: &[String],
        are_acquainted: bool,
    ) {
        let rows = match from {
            CopySource::Node(node) => {
                let source = self.record_disk_action(at, node, "backup");
                self.orders.push_back(Order::Export(source));
                None
            }
            CopySource::Recorded(format) => {
                let (file, mut restored) =
                    (golden::read(&format!("format-{format}/alone/backup")), Memory::default());
                backup::restore(&mut file.as_slice(), &mut restored).expect("recorded backups are intact");
                Some(all_rows(&restored))
            }
        };
        let nodes: Vec<usize> = to.iter().map(|name| self.record_disk_action(at, name, "restore")).collect();
        let seeds: Vec<Address> =
            nodes.iter().map(|node| self.nodes[*node].settings.address.clone()).collect();
        for &number in &nodes {
            let node = &mut self.nodes[number];
            node.settings.seeds.clone_from(&seeds);
            node.copy = Some(RestoredCopy { nodes: nodes.clone(), are_acquainted, rows: rows.clone() });
            self.oracle.ignore(&node.name);
            self.orders.push_back(Order::Start(number));
        }
    }

    /// Receives the disk that [`Order::Export`] requested, and restores its backup for the nodes of the new copy.
    pub fn exported(&mut self, disk: &dyn Read) {
        let mut restored = Memory::default();
        restore_backup(disk, &mut restored);
        let model = rows::members(disk).expect("the disk is intact").into_iter().next();
        for number in 0..self.nodes.len() {
            let Some(copy) = self.nodes[number].copy.as_ref().filter(|_| self.nodes[number].starts == 0)
            else {
                continue;
            };
            let mut batch = all_rows(&restored);
            let others = copy.nodes.iter().filter(|other| copy.are_acquainted && **other != number);
            for (other, model) in others.map(|other| &self.nodes[*other].settings).zip(model.iter().cycle()) {
                let member =
                    Member { id: other.id.clone(), address: other.address.clone(), ..model.member.clone() };
                rows::put_member(&mut batch, &MemberRow { member, ..model.clone() });
            }
            self.nodes[number].copy.iter_mut().for_each(|copy| copy.rows = Some(batch.clone()));
        }
    }

    /// Checks that a message stays within its cluster.
    pub(super) fn judge_boundary(&mut self, at: Duration, node: usize, to: &Address) {
        if self.nodes.iter().all(|node| node.copy.is_none()) {
            return;
        }
        let cluster = |node: usize| self.nodes[node].copy.as_ref().map(|copy| &copy.nodes);
        if let Some(peer) = self.node_at(to).filter(|peer| cluster(*peer) != cluster(node)) {
            let text = format!("sent a message to {}, a node of another cluster", self.nodes[peer].name);
            self.report(at, Site::Message, Some(node), Finding::new(APART, text));
        }
    }

    /// Powers all copies off for good.
    pub(super) fn stop_copies(&mut self) {
        let running =
            (0..self.nodes.len()).filter(|node| self.nodes[*node].copy.is_some() && self.is_on(*node));
        let orders: Vec<Order> = running.map(|node| Order::Crash(node, Boundary::BetweenTurns)).collect();
        self.orders.extend(orders);
    }
}

fn all_rows(disk: &Memory) -> Batch {
    let mut batch = Batch::default();
    for table in Table::ALL {
        disk.tables().rows(table).iter().for_each(|(key, value)| batch.put(table, key, value));
    }
    batch
}
