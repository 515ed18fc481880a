use super::*;

/// Writes one sample after each of these numbers of milliseconds.
fn is_fast_after(intervals: &[u64]) -> bool {
    let (mut rate, mut now) = (WriteRate::new(4000), Duration::ZERO);
    rate.add(now, 0);
    for interval in intervals {
        now += Duration::from_millis(*interval);
        rate.add(now, 1000);
    }
    rate.is_fast()
}

#[test]
fn steady_writes_are_fast_above_the_given_rate() {
    assert!(is_fast_after(&[249; 4]));
    assert!(!is_fast_after(&[251; 4]));
}

#[test]
fn a_burst_after_an_idle_period_is_fast_from_its_third_sample() {
    assert!(is_fast_after(&[9000, 9000, 1, 1, 1]));
}

#[test]
fn a_short_peak_is_not_fast() {
    assert!(!is_fast_after(&[300, 300, 300, 1, 1]));
}

#[test]
fn fast_writes_end_with_the_second_slow_sample() {
    assert!(is_fast_after(&[1, 1, 1, 1, 9000]));
    assert!(!is_fast_after(&[1, 1, 1, 1, 300, 300]));
}
