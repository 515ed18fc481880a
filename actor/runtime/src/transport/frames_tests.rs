use tokio::io::DuplexStream;

use super::*;

const BYTES_MAX: usize = 128 << 10;

/// The keys of both sides after a handshake.
fn keys() -> (FrameKeys, FrameKeys) {
    let builder = || snow::Builder::new("Noise_NN_25519_AESGCM_SHA256".parse().unwrap());
    let (mut client, mut server) =
        (builder().build_initiator().unwrap(), builder().build_responder().unwrap());
    let (mut message, mut payload) = ([0; 256], [0; 256]);
    let bytes = client.write_message(&[], &mut message).unwrap();
    server.read_message(&message[..bytes], &mut payload).unwrap();
    let bytes = server.write_message(&[], &mut message).unwrap();
    client.read_message(&message[..bytes], &mut payload).unwrap();
    let finish = |side: snow::HandshakeState| Some(Arc::new(side.into_stateless_transport_mode().unwrap()));
    (finish(client), finish(server))
}

fn batch() -> Vec<Bytes> {
    let sizes = [0, 1, 5, BYTES_MAX, 0, 100_000, 9];
    sizes.iter().map(|&size| (0..size).map(|byte| byte as u8).collect()).collect()
}

async fn read_all(mut reader: FrameReader<ReadHalf<DuplexStream>>) -> io::Result<Vec<Bytes>> {
    let mut frames = Vec::new();
    while let Some(frame) = reader.next().await? {
        frames.push(frame);
    }
    Ok(frames)
}

#[tokio::test]
async fn frames_arrive_unchanged_with_and_without_encryption() {
    for (mine, theirs) in [keys(), (None, None)] {
        let (near, far) = tokio::io::duplex(1000);
        let (_, mut writer) = frames(near, mine, BYTES_MAX);
        let (reader, _) = frames(far, theirs, BYTES_MAX);
        let writing = async {
            for _ in 0..3 {
                writer.write(&batch()).await.unwrap();
            }
            writer.close().await.unwrap();
        };

        let (received, ()) = tokio::join!(read_all(reader), writing);

        assert_eq!(received.unwrap(), [batch(), batch(), batch()].concat());
    }
}

#[tokio::test]
async fn a_record_that_was_changed_repeated_or_left_out_ends_the_connection() {
    let (mine, theirs) = keys();
    let (near, mut wire) = tokio::io::duplex(1 << 20);
    let (_, mut writer) = frames(near, mine, BYTES_MAX);
    let mut records = Vec::new();
    for text in ["pay alice 10", "pay bob 20"] {
        writer.write(&[Bytes::from(text)]).await.unwrap();
        let mut record = vec![0; 1000];
        let bytes = wire.read(&mut record).await.unwrap();
        record.truncate(bytes);
        records.push(record);
    }
    let mut changed = records[0].clone();
    changed[10] ^= 1;

    for forged in [changed, records[1].clone(), [records[0].clone(), records[0].clone()].concat()] {
        let (mut near, far) = tokio::io::duplex(1 << 20);
        near.write_all(&forged).await.unwrap();
        drop(near);
        let error = read_all(frames(far, theirs.clone(), BYTES_MAX).0).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::InvalidData);
    }
}
