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
    let covers = LogPosition::default();
    let mut mark =
        PassMark { selection: pull.selection, covers, reached: KeysReached::Start, has_left_out: false };
    let puller = Puller { id: &NodeId::new("b").unwrap(), known: &known, mark: None, is_copying: true };
    count_bytes(disk, |disk| {
        let disk = PartitionReader::new(disk, crate::model::PartitionId::UNPLACED);
        let mut all = StepContent::default();
        while mark.reached != KeysReached::End {
            let (step, next) = step(&disk, mark, &puller, &pull, 1000).unwrap();
            mark = next;
            all.entries.extend(step.entries);
            all.corrupt.extend(step.corrupt);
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

#[test]
fn a_backlog_gets_a_pass_if_it_fills_two_steps_and_is_a_tenth_of_the_store() {
    for (places, versions, is_worth) in
        [(200, 200, true), (199, 199, false), (300, 3000, true), (300, 3010, false)]
    {
        assert_eq!(
            is_worth_a_pass(UnreadLog { places, versions, step_entries: 100 }),
            is_worth,
            "{places} of {versions}"
        );
    }
}
