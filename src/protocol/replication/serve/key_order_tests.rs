use super::*;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::storage::Table;
use crate::storage::memory::Tables;
use crate::storage::partition::PartitionReader;
use crate::testing::counted_reads::count_bytes;
use crate::testing::histories::{DOCUMENT_BYTES, document_key, with_saves};

const SAVES: usize = 100;

/// The content of all steps of a pass, and the bytes that they have read.
fn copy(disk: &Tables) -> (StepContent, usize) {
    let known = DotSet::default();
    let seen = DotDigest::Whole(known.clone());
    let pull = Pull { request: 7, seen, position: None, selection: Selection::All, credit: 256 << 10 };
    let mut pass = KeyPass { covers: LogPosition { boot: 1, at: 0, end: 0 }, last: None };
    count_bytes(disk, |disk| {
        let disk = PartitionReader::new(disk, crate::model::PartitionId::UNPLACED);
        let mut all = StepContent::default();
        while !all.is_end {
            let step = pass.step(&disk, &pull, &known, 1000).unwrap();
            all.entries.extend(step.entries);
            all.corrupt.extend(step.corrupt);
            all.is_end = step.is_end;
        }
        all
    })
}

#[test]
fn a_first_copy_reads_the_old_edits_of_a_history_once_and_notices_a_missing_one() {
    let key = document_key();
    let mut disk = with_saves(0..SAVES).node('a').store().tables().clone();
    let whole = rows::record(&disk, &key).unwrap().row().unwrap().versions;

    let (copied, bytes) = copy(&disk);

    assert!(copied.entries.iter().map(|entry| &entry.version).eq(&whole));
    assert!(bytes < SAVES * DOCUMENT_BYTES * 12 / 10, "{bytes}");
    assert_eq!(copied.corrupt, []);

    disk.rows_mut(Table::Versions).remove(&[key.as_bytes(), &rows::encode_dot(whole[20].dot)].concat());
    assert_eq!(copy(&disk).0.corrupt, [key]);
}
