use super::*;

#[tokio::test(start_paused = true)]
async fn the_idle_time_counts_from_the_end_of_the_last_request() {
    let (activity, began, seconds) = (Activity::new(), Instant::now(), Duration::from_secs);
    let requests = async {
        for duration in [0, 200, 3] {
            sleep(seconds(59)).await;
            let _active = activity.begin();
            sleep(seconds(duration)).await;
        }
    };

    tokio::join!(requests, async {
        activity.idle_for(seconds(60)).await;
        assert_eq!(began.elapsed(), seconds(3 * 59 + 203 + 60));
    });
}
