//! Decodes a stream of frames that arrives in pieces of any size. The cuts must not matter. The frames of several
//! large messages arrive interleaved: each message must be assembled exactly once.

use arbitrary::{Result, Unstructured};
use bytes::{Bytes, BytesMut};
use reknit::internals::driver::tokio_world::frame_codec;
use reknit::internals::model::{Dot, Entry, Key, Origin, Stamp, Version, WallTime};
use reknit::internals::protocol::Message;
use reknit::internals::protocol::wire::codec::{self, Assembler};
use reknit::internals::protocol::wire::message::Repair;
use tokio_util::codec::Decoder;

/// Maximum number of messages per input.
const MESSAGES_MAX: usize = 4;

pub fn run(bytes: &[u8]) {
    // The input may end early.
    let _ = cuts(Unstructured::new(bytes));
    let _ = parts(&mut Unstructured::new(bytes));
}

fn cuts(mut input: Unstructured<'_>) -> Result<()> {
    let steps: Vec<u8> = input.arbitrary()?;
    let stream = input.take_rest();
    let whole = decode(stream, &[usize::MAX]);
    let steps: Vec<usize> = steps.iter().map(|step| usize::from(*step) + 1).chain([usize::MAX]).collect();
    assert_eq!(decode(stream, &steps), whole, "the cuts of a stream changed what came out");
    Ok(())
}

/// Decodes a stream that arrives in pieces of these sizes. Returns the frames and whether there was an error.
fn decode(mut stream: &[u8], steps: &[usize]) -> (Vec<Bytes>, bool) {
    let (mut codec, mut buffer, mut frames) = (frame_codec(), BytesMut::new(), Vec::new());
    for step in steps {
        let (piece, rest) = stream.split_at((*step).min(stream.len()));
        buffer.extend_from_slice(piece);
        stream = rest;
        loop {
            match codec.decode(&mut buffer) {
                Ok(Some(frame)) => frames.push(frame.freeze()),
                Ok(None) => break,
                Err(_) => return (frames, true),
            }
        }
    }
    (frames, false)
}

fn parts(input: &mut Unstructured<'_>) -> Result<()> {
    let mut queues = Vec::new();
    for number in 0..input.int_in_range(1..=MESSAGES_MAX)? {
        let message = large(number as u64, input.int_in_range(1..=300_000)?);
        let mut frames = codec::encode(&message, number as u64).expect("below the limit");
        for frame in &mut frames {
            // Compressed and plain frames may be mixed.
            if input.arbitrary()? {
                *frame = codec::compressed(frame);
            }
        }
        queues.push((message, frames.into_iter().collect::<std::collections::VecDeque<_>>()));
    }
    let mut assembler = Assembler::default();
    let mut came = Vec::new();
    while queues.iter().any(|(_, frames)| !frames.is_empty()) {
        let at = input.int_in_range(0..=queues.len() - 1)?;
        let Some(frame) = queues[at].1.pop_front() else {
            queues.rotate_left(1);
            continue;
        };
        if let Some(message) = assembler.push(frame).expect("an honest frame") {
            came.push(message);
        }
    }
    for (message, _) in &queues {
        assert_eq!(came.iter().filter(|one| *one == message).count(), 1, "a message came not once");
    }
    Ok(())
}

fn large(number: u64, bytes: usize) -> Message {
    let version = Version {
        stamp: Stamp { millis: 1, counter: 0 },
        dot: Dot { origin: Origin(1), seq: number + 1 },
        author_joined: WallTime(1),
        causality: Default::default(),
        votes: 0,
        vote_winner: None,
        tombstone: false,
        expires_at: None,
        content_type: "text/plain".into(),
        value: vec![number as u8; bytes].into(),
    };
    Message::Repair(Repair {
        entries: vec![Entry { key: Key::from_path("k").expect("a letter is a key"), version }],
    })
}
