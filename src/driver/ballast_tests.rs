use super::*;

#[test]
fn the_ballast_is_written_only_if_there_is_space_and_released_once() {
    let folder = tempfile::tempdir().unwrap();
    let ballast = Ballast(folder.path().join(FILE));
    assert!(!ballast.renew(FREE_BYTES_MIN - 1) && !ballast.0.exists());

    std::fs::write(&ballast.0, "the remains of a crash").unwrap();
    assert!(ballast.renew(FREE_BYTES_MIN) && ballast.renew(0));

    let packed = zstd::bulk::compress(&std::fs::read(&ballast.0).unwrap(), 1).unwrap();
    assert!(packed.len() as u64 >= BALLAST_BYTES);
    assert!(ballast.release() && !ballast.release() && !ballast.renew(0));
}
