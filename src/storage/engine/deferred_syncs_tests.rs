use super::*;
use crate::storage::engine::shared_file::SharedFile;

#[test]
fn a_deferred_sync_happens_before_the_next_change_and_before_the_end() {
    let disk = SharedFile::default();
    let file = DeferredSyncs::new(disk.clone());

    let counts = file.defer_during(|| {
        let steps: [&dyn Fn() -> io::Result<()>; 5] = [
            &|| file.sync_data(),
            &|| file.write(HEADER_BYTES, b"x"),
            &|| file.sync_data(),
            &|| file.set_len(2),
            &|| file.sync_data(),
        ];
        Ok(steps.map(|step| step().map(|()| disk.syncs()).unwrap()))
    });

    assert_eq!((counts.unwrap(), disk.syncs()), ([0, 1, 1, 2, 2], 3));
    file.sync_data().unwrap();
    assert_eq!(disk.syncs(), 4, "later syncs are not deferred");
}

#[test]
fn a_header_between_two_syncs_is_written_later_and_only_if_the_first_one_succeeds() {
    for fails in [false, true] {
        let disk = SharedFile::default();
        let file = DeferredSyncs::new(disk.clone());

        let result = file.defer_during(|| {
            file.sync_data().and(file.write(0, b"header")).and(file.sync_data()).unwrap();
            assert_eq!((disk.syncs(), disk.len()), (0, 0));
            disk.fail(fails);
            Ok(())
        });

        assert_eq!(
            (result.is_err(), disk.syncs(), disk.len()),
            if fails { (true, 1, 0) } else { (false, 2, 6) }
        );
    }
}

#[test]
fn a_sync_that_the_runner_has_run_is_not_repeated() {
    let disk = SharedFile::default();
    let file = DeferredSyncs::new(disk.clone());
    file.set_runner(Box::new(|sync| sync.run()));

    let during = file.defer_during(|| file.sync_data().map(|()| disk.syncs()).map_err(broken));

    assert_eq!((during.unwrap(), disk.syncs()), (1, 1));
}

#[test]
fn nothing_is_written_after_a_deferred_sync_has_failed() {
    let disk = SharedFile::default();
    let file = DeferredSyncs::new(disk.clone());
    disk.fail(true);
    assert!(file.defer_during(|| file.sync_data().map_err(broken)).is_err());
    disk.fail(false);

    // redb does not know of the failure, and would mark the file as closed cleanly.
    assert!(file.write(0, b"x").is_err() && file.sync_data().is_err());
    assert_eq!(disk.len(), 0);
}
