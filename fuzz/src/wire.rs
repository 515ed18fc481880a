//! Passes any bytes to every decoder of external data: frames, payloads, sync messages, records, backups. No decoder
//! may panic, and decoded data must encode to the same bytes.

use bytes::Bytes;
use reknit::internals::model::Key;
use reknit::internals::protocol::anti_entropy::sync_message::{self, Writer};
use reknit::internals::protocol::wire::codec::{
    Assembler, compressed, encode, frame_around, frame_around_compressed,
};
use reknit::internals::storage::backup;
use reknit::internals::storage::rows::{self, Record};

pub fn run(bytes: &[u8]) {
    frame(bytes.to_vec().into());
    if let Some((kind, payload)) = bytes.split_first() {
        // Add a correct checksum. Otherwise nearly every input would be rejected early.
        frame(frame_around(*kind, payload));
        // Decode the same payload as compressed data. This must not panic. The result is not encoded again, because
        // compression has several valid encodings.
        let _ = Assembler::default().push(frame_around_compressed(*kind, payload));
    }
    if let Some(parts) = sync_message::read(bytes) {
        let mut writer = Writer::default();
        parts.iter().for_each(|part| writer.add(part));
        let again = sync_message::read(&writer.into_bytes());
        assert_eq!(again.as_ref(), Some(&parts), "statements read differently once written");
    }
    let key = Key::from_path("k").expect("a letter is a key");
    if let Record::Row(row) = rows::decode_record(&key, bytes.to_vec().into()) {
        assert_eq!(rows::encode_record(&key, &row.versions[0]), bytes, "a record that is written otherwise");
    }
    // Either result is valid.
    let _ = backup::check(&mut &bytes[..]);
}

fn frame(frame: Bytes) {
    let Ok(Some(message)) = Assembler::default().push(frame.clone()) else { return };
    let frames = encode(&message, 0).expect("what came in one frame goes out again");
    if frames.concat() == frame {
        let again = Assembler::default().push(compressed(&frame)).expect("a frame of ours");
        assert_eq!(again.as_ref(), Some(&message), "a message that is read otherwise once compressed");
    } else {
        // Only compressed frames may encode to different bytes, because compression has several valid encodings.
        assert_ne!(frame[7] & 2, 0, "a message that is written otherwise");
    }
}
