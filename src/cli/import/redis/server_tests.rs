#![allow(clippy::disallowed_methods, reason = "the server and the import run side by side")]

use tokio_util::sync::CancellationToken;

use super::*;
use crate::api::testbed::BedSetup;
use crate::redis::tests::ask_session;
use crate::redis::{RedisService, accept_clients};

#[tokio::test]
async fn each_round_trip_brings_about_one_page_of_bytes() {
    let mut setup = BedSetup::new();
    (setup.placement, setup.value_bytes_max) = (Default::default(), 1 << 20);
    let bed = setup.start();
    let service = RedisService::new(bed.state.store.clone(), 1);
    let (mut session, value) = (service.connect(), Bytes::from(vec![b'v'; 1_000_000]));
    for number in 0..10 {
        for words in [format!("SET s{number}"), "RPUSH long".into(), format!("RPUSH short{number}")] {
            let words = words.split(' ').map(|word| Bytes::from(word.to_owned()));
            session.ask(words.chain([value.clone()]).collect()).await;
        }
    }
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("redis://{}/0", listener.local_addr().unwrap());
    tokio::spawn(accept_clients(listener, service, None, 1, CancellationToken::new()));
    let runtime = tokio::runtime::Handle::current();
    let import = move || {
        let (mut values, mut sent) = (0, 0);
        for item in items(&url, &[], Duration::from_secs(30), || 0).unwrap() {
            values += usize::from(matches!(item.unwrap(), RedisItem::Text { .. } | RedisItem::Element(_)));
            let info = runtime.block_on(ask_session(&mut session, "INFO stats"));
            let total = info.split(' ').find_map(|line| line.strip_prefix("total_net_output_bytes:"));
            let before = std::mem::replace(&mut sent, total.unwrap().parse::<usize>().unwrap());
            assert!(sent - before < PAGE_BYTES + value.len(), "{} bytes at once", sent - before);
        }
        values
    };
    assert_eq!(tokio::task::spawn_blocking(import).await.unwrap(), 30);
}
