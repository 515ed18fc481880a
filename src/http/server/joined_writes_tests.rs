use bytes::Buf;
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};

use super::*;

#[tokio::test]
async fn all_bytes_arrive_in_order_although_writes_are_partial() {
    for length in [100, JOINED_BYTES_MAX, JOINED_BYTES_MAX + 1, 3 * JOINED_BYTES_MAX] {
        let sent: Vec<u8> = (0..=250).cycle().take(length).collect();
        let (near, mut far) = duplex(7);
        let (mut parts, mut received) = (Buf::chain(&sent[..30], &sent[30..]), Vec::new());

        let write = async move { JoinedWrites(near).write_all_buf(&mut parts).await };
        tokio::try_join!(write, far.read_to_end(&mut received)).unwrap();

        assert_eq!(received, sent);
    }
}
