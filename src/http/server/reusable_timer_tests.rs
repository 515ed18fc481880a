use futures_util::FutureExt;

use super::*;

#[tokio::test(start_paused = true)]
async fn a_wait_does_not_depend_on_earlier_ones() {
    let (timer, seconds) = (ReusableTimer::default(), Duration::from_secs);
    for cancelled in [1, 30, 90] {
        let began = Instant::now();
        assert_eq!(timer.sleep(seconds(cancelled)).now_or_never(), None);

        timer.sleep(seconds(30)).await;

        assert_eq!(began.elapsed(), seconds(30));
    }
}
