use super::*;

/// Plays a bulk load beside a flush. A full turn has eight parts. Each takes 1 ms and writes 64 KiB to a file of 64 MiB. As
/// in the driver, turns are smaller after long pauses. Returns how full the file is after the flush, and the last pause.
fn load_during_flush(flush_millis: usize) -> (usize, Duration) {
    let (mut millis, mut parts, mut paused) = (0, 0, Duration::ZERO);
    while millis < flush_millis {
        let turn = 8 >> (paused.as_millis() / 5);
        parts += turn;
        paused = pause(parts * 100 / 1024, millis * 100 / flush_millis);
        millis += turn + paused.as_millis() as usize;
    }
    (parts * 100 / 1024, paused)
}

#[test]
fn pauses_let_a_slow_flush_end_before_the_log_is_full() {
    for flush_millis in [2500, 5000, 15_000] {
        assert!((170..200).contains(&load_during_flush(flush_millis).0), "flush of {flush_millis} ms");
    }
}

#[test]
fn a_flush_that_keeps_up_causes_no_pause() {
    assert_eq!(load_during_flush(1500).1, Duration::ZERO);
}
