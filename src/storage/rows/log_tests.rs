use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::storage::Storage;
use crate::storage::memory::Memory;

/// A disk for tests that add and remove versions, and restart the process.
#[derive(Default)]
struct Disk {
    store: Memory,
    log: ChangeLog,
    boots: u64,
}

impl Disk {
    fn start(store: Memory, boots: u64) -> Disk {
        let (mut log, mut batch) = (ChangeLog::load(&store).unwrap(), Batch::default());
        log.begin_boot(boots, &mut batch);
        let mut disk = Disk { store, log, boots };
        disk.end_turn(batch);
        disk
    }

    fn end_turn(&mut self, mut batch: Batch) {
        self.log.save(&mut batch);
        self.store.apply(batch).unwrap();
        self.store.persist().unwrap();
    }

    fn add(&mut self, dot: Dot) {
        let mut batch = Batch::default();
        self.log.append(&mut batch, dot, &Key::from_path("k").unwrap());
        self.end_turn(batch);
    }
}

fn dot(seq: u64) -> Dot {
    Dot { origin: crate::model::Origin(1), seq }
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    /// Versions are added and removed, and now and then the process restarts.
    #[test]
    fn a_reader_that_stops_anywhere_finds_everything_that_came_later(
        turns in vec((0_u8..8, any::<usize>()), 1..40), stops_at in any::<usize>(),
    ) {
        let mut disk = Disk::start(Memory::default(), 1);
        let (mut held, mut since, mut position) = (Vec::new(), Vec::new(), disk.log.position(0));
        for (at, (what, which)) in turns.iter().enumerate() {
            if at == stops_at % turns.len() {
                position = disk.log.position(disk.log.end());
                since.clear();
            }
            match what {
                0 => disk = Disk::start(Memory::new(disk.store.power_loss()), disk.boots + 1),
                1 | 2 if !held.is_empty() => {
                    let gone: Dot = held.remove(which % held.len());
                    since.retain(|dot| *dot != gone);
                    let mut batch = Batch::default();
                    disk.log.remove(&disk.store, &mut batch, gone).unwrap();
                    disk.end_turn(batch);
                }
                _ => {
                    disk.add(dot(at as u64 + 1));
                    held.push(dot(at as u64 + 1));
                    since.push(dot(at as u64 + 1));
                }
            }
        }

        let read = |after| log_entries(&disk.store, after, usize::MAX).unwrap();
        prop_assert!(disk.log.is_valid(position));
        prop_assert_eq!(read(position.at).iter().map(|entry| entry.dot).collect::<Vec<_>>(), since);
        prop_assert_eq!(read(0).iter().map(|entry| entry.dot).collect::<Vec<_>>(), held.clone());
        let by_dot = dots(&disk.store, dot(0), dot(u64::MAX), usize::MAX).unwrap();
        prop_assert_eq!(by_dot.into_iter().map(|(dot, _)| dot).collect::<Vec<_>>(), held);
    }
}

#[test]
fn a_position_is_void_if_the_log_was_longer_than_it_is_now() {
    let mut disk = Disk::start(Memory::default(), 1);
    disk.add(dot(1));
    let old = disk.store.tables().clone();
    let before = disk.log.position(1);
    disk.add(dot(2));
    let (behind, after) = (disk.log.position(1), disk.log.position(2));

    let mut restored = Disk::start(Memory::new(old), 2);
    restored.add(dot(3));
    restored.add(dot(4));

    assert!(restored.log.is_valid(before));
    assert!(!restored.log.is_valid(after), "its place was given out again");
    assert!(!restored.log.is_valid(behind), "what it had not read may have stood there before");
}

#[test]
fn the_last_starts_are_remembered() {
    let mut disk = Disk::start(Memory::default(), 1);
    let first = disk.log.position(0);
    for boot in 2..=BOOTS_MAX as u64 {
        disk = Disk::start(disk.store, boot);
    }
    assert!(disk.log.is_valid(first));

    let disk = Disk::start(disk.store, 0);

    assert!(!disk.log.is_valid(first));
    assert_eq!(ChangeLog::load(&disk.store).unwrap(), disk.log);
}
