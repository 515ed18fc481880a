//! How often a pipeline of writes and reads waits for the disk.

use std::future::poll_fn;
use std::pin::pin;

use itertools::Itertools;

use super::tests::{ask_session, service};
use crate::api::testbed::{Bed, BedSetup};

async fn plain_node() -> Bed {
    let mut setup = BedSetup::new();
    (setup.placement, setup.value_bytes_max) = (Default::default(), 1 << 20);
    let bed = setup.start();
    // The node reaches its cluster level in its first turn.
    assert_eq!(ask_session(&mut service(&bed).connect(), "HSET h f 0").await, ":1");
    bed
}

/// The replies, and the number of waits for them. The node has its turns only during these.
async fn ask_counting(bed: &Bed, lines: &str) -> (String, usize) {
    let (mut session, mut polls) = (service(bed).connect(), 0);
    let mut replies = pin!(tokio::task::unconstrained(ask_session(&mut session, lines)));
    let counted = poll_fn(|context| {
        polls += 1;
        replies.as_mut().poll(context)
    });
    (counted.await, polls - 1)
}

#[tokio::test(start_paused = true)]
async fn reads_between_writes_share_their_syncs_and_see_exactly_the_earlier_ones() {
    let bed = plain_node().await;
    let cases = [
        ("SET k # | GET k", "+OK $3 #"),
        ("HSET h f # | HGET h f | HLEN h | TTL h", ":0 $3 # :1 :-1"),
        ("SET k # | DEL k | EXISTS k | SET k # | STRLEN k", "+OK :1 :0 +OK :3"),
    ];
    for (lines, replies) in cases {
        let repeat =
            |text: &str, between| (100..200).map(|n| text.replace('#', &n.to_string())).join(between);

        let (got, waits) = ask_counting(&bed, &repeat(lines, " | ")).await;

        assert_eq!(got, repeat(replies, " "));
        assert!(waits <= 10, "{lines}: {waits} waits");
    }
}

#[tokio::test(start_paused = true)]
async fn large_reads_between_writes_never_exceed_the_limit_of_a_pipeline() {
    let bed = plain_node().await;
    let budget = bed.state.store.byte_budget();
    budget.set_bytes_max(32 << 20);
    let count = (budget.pipeline_bytes_max() >> 20) + 8;
    let mut session = service(&bed).connect();
    assert_eq!(ask_session(&mut session, "SETRANGE large 1048575 x").await, ":1048576");
    let pair = [vec!["SET".into(), "k".into(), "1".into()], vec!["GET".into(), "large".into()]];

    let replies = session.ask_all(pair.into_iter().cycle().take(2 * count).collect()).await;

    assert_eq!(replies.iter().filter(|reply| reply.size() >= 1 << 20).count(), count);
}
