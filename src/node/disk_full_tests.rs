use std::time::Duration;

use super::{Input, Node, Output, Settings};
use crate::model::{
    Ack, Address, Condition, Instant, Key, Mode, NodeId, Now, Refusal, Reply, Request, RequestId, Stamp,
    WallTime,
};
use crate::storage::memory::Memory;
use crate::storage::{Batch, Range, RawRow, Read, Storage, StorageError, Table, rows};

/// A simulated disk. The test decides whether it has space.
#[derive(Default)]
struct SmallDisk {
    disk: Memory,
    is_full: bool,
    /// Whether the next attempt to get space succeeds.
    can_regain: bool,
}

impl Read for SmallDisk {
    fn get(&self, table: Table, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.disk.get(table, key)
    }

    fn scan(
        &self,
        table: Table,
        range: Range<'_>,
        limit: usize,
        reverse: bool,
    ) -> Result<Vec<RawRow>, StorageError> {
        self.disk.scan(table, range, limit, reverse)
    }
}

impl Storage for SmallDisk {
    fn apply(&mut self, batch: Batch) -> Result<(), StorageError> {
        self.disk.apply(batch)
    }

    fn persist(&mut self) -> Result<Duration, StorageError> {
        self.disk.persist()
    }

    fn has_space(&self) -> bool {
        !self.is_full
    }

    fn regain_space(&mut self) -> Result<bool, StorageError> {
        self.is_full &= !self.can_regain;
        Ok(!self.is_full)
    }
}

fn at(millis: u64) -> Now {
    Now { mono: Instant(Duration::from_millis(millis)), wall: WallTime(1_000_000 + millis) }
}

fn node() -> Node<SmallDisk> {
    let settings = Settings::new(NodeId::new("a").unwrap(), Address::new("a:1").unwrap(), Vec::new());
    Node::open(SmallDisk::default(), settings, [7; 32], at(0)).unwrap()
}

fn ask(node: &mut Node<SmallDisk>, now: Now, request: Request) -> Reply {
    node.handle(now, Input::Request { id: RequestId(1), request }).unwrap();
    let outputs = node.flush(now).unwrap().outputs;
    let reply = outputs.into_iter().find_map(|output| match output {
        Output::Reply { reply, .. } => Some(reply),
        _ => None,
    });
    reply.expect("one reply per request")
}

fn put() -> Request {
    Request::Put {
        key: Key::from_path("k").unwrap(),
        value: "1".into(),
        content_type: "application/json".into(),
        ttl: None,
        condition: Condition::None,
        ack: Ack::Local,
        timeout: Duration::ZERO,
    }
}

fn get() -> Request {
    Request::Get { key: Key::from_path("k").unwrap() }
}

fn status(node: &mut Node<SmallDisk>, now: Now) -> (bool, Mode) {
    match ask(node, now, Request::Status) {
        Reply::Status(status) => (status.disk_full, status.me.mode),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_node_with_a_full_disk_serves_reads_and_refuses_writes_until_it_has_space() {
    let mut node = node();
    assert!(matches!(ask(&mut node, at(1), put()), Reply::Written { .. }));
    node.store_mut().is_full = true;

    node.handle(at(2), Input::Tick).unwrap();
    assert_eq!(ask(&mut node, at(2), put()), Reply::Refused(Refusal::DiskFull));
    assert!(matches!(ask(&mut node, at(3), get()), Reply::Value(Some(_))));
    assert_eq!(status(&mut node, at(4000)), (true, Mode::ReadOnly));
    node.handle(at(6000), Input::Tick).unwrap();
    assert_eq!(status(&mut node, at(6001)), (true, Mode::ReadOnly));

    node.store_mut().can_regain = true;
    node.handle(at(12_000), Input::Tick).unwrap();
    assert!(matches!(ask(&mut node, at(12_001), put()), Reply::Written { .. }));
    assert_eq!(status(&mut node, at(12_002)), (false, Mode::Normal));
}

#[test]
fn a_write_is_refused_if_another_partition_has_filled_the_disk() {
    let mut node = node();
    node.store_mut().is_full = true;

    assert_eq!(ask(&mut node, at(1), put()), Reply::Refused(Refusal::DiskFull));
}

#[test]
fn garbage_collection_does_not_use_up_the_reserve_of_a_full_disk() {
    let mut node = node();
    let (key, condition) = (Key::from_path("k").unwrap(), Condition::None);
    ask(&mut node, at(1), put());
    ask(&mut node, at(2), Request::Delete { key, condition, ack: Ack::Local, timeout: Duration::ZERO });
    let grace = node.settings.timing.tombstone_grace.as_millis() as u64;
    let has_tombstone_after = |node: &mut Node<SmallDisk>, periods: std::ops::Range<u64>| {
        for period in periods {
            node.handle(at(period * grace), Input::Tick).unwrap();
            node.flush(at(period * grace)).unwrap();
        }
        node.store().get(Table::Records, b"k").unwrap().is_some()
    };

    node.store_mut().is_full = true;
    assert!(has_tombstone_after(&mut node, 1..10));

    node.store_mut().can_regain = true;
    assert!(!has_tombstone_after(&mut node, 10..20));
}

#[test]
fn a_later_clock_alone_is_saved_only_once_the_disk_has_space() {
    let mut node = node();
    node.start_disk_full(at(0), at(100).mono);
    node.flush(at(0)).unwrap();
    let saved = |node: &Node<SmallDisk>| rows::identity(node.store()).unwrap().unwrap().high_water;
    let later = Stamp { millis: at(50).wall.0, ..Stamp::default() };

    node.observe_clock(at(50), later);
    node.flush(at(50)).unwrap();
    assert!(saved(&node) < later);

    node.handle(at(100), Input::Tick).unwrap();
    node.flush(at(100)).unwrap();
    assert_eq!(saved(&node), later);
}

#[test]
fn the_mode_that_an_operator_has_set_outlasts_a_full_disk() {
    let mut node = node();
    for (mode, millis) in [(Mode::ReadOnly, 100), (Mode::Normal, 200)] {
        ask(&mut node, at(millis), Request::SetMode { mode });
        node.start_disk_full(at(millis), at(millis + 1).mono);

        assert_eq!(status(&mut node, at(millis + 1)), (false, mode));
    }
}

#[test]
fn a_node_that_was_opened_after_the_disk_was_full_waits_before_it_uses_the_disk() {
    let mut node = node();
    node.start_disk_full(at(0), at(100).mono);

    assert_eq!(ask(&mut node, at(99), put()), Reply::Refused(Refusal::DiskFull));
    node.handle(at(100), Input::Tick).unwrap();
    assert!(matches!(ask(&mut node, at(101), put()), Reply::Written { .. }));
}
