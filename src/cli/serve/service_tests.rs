#![allow(clippy::disallowed_methods, reason = "the clock of the runtime is paused")]

use std::cell::RefCell;
use std::ops::Range;

use tokio::time::{Instant, sleep_until};

use super::*;

const LIMIT: u64 = 60;

/// The longest time without a report, in seconds, if the loop answers nothing during `stall`.
async fn longest_silence(stall: Range<u64>) -> u64 {
    let start = Instant::now();
    let times = RefCell::new(Vec::new());
    let ask = || async {
        if stall.contains(&start.elapsed().as_secs()) {
            sleep_until(start + Duration::from_secs(stall.end)).await;
        }
        true
    };
    let report = || times.borrow_mut().push(start.elapsed().as_secs());
    let reports = report_while_alive(Duration::from_secs(LIMIT), ask, report);
    assert!(timeout(Duration::from_secs(stall.end + 2 * LIMIT), reports).await.is_err());
    times.into_inner().windows(2).map(|pair| pair[1] - pair[0]).max().unwrap()
}

#[tokio::test(start_paused = true)]
async fn only_a_stall_of_almost_the_whole_limit_uses_up_the_watchdog() {
    for begin in 1..=LIMIT {
        for length in [1, 25, 30, 50] {
            assert!(longest_silence(begin..begin + length).await < LIMIT, "{length} s from second {begin}");
        }
        assert!(longest_silence(begin..begin + 2 * LIMIT).await > LIMIT, "from second {begin}");
    }
}
