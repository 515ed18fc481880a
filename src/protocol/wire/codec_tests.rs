//! The wire format: messages survive a round trip, invalid bytes are rejected, and golden bytes pin every
//! message.

use std::collections::BTreeMap;

use expect_test::{Expect, expect};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;

use super::*;
use crate::model::{
    Address, Dot, Entry, Key, Member, MemberState, Mode, NodeId, Origin, PartitionId, Reply, Request, Stamp,
    Version, WallTime,
};
use crate::model::{Causality, Counter, DotSet, LogPosition, Part, PartId};
use crate::protocol::anti_entropy::sync_message::SyncMessage;
use crate::protocol::completeness::Testimony;
use crate::protocol::gc::dot_digest::{DotDigest, DotRanges, DotSetKind};
use crate::protocol::wire::message::{
    Data, Dots, DotsRequest, Durable, Evidence, EvidenceRequest, ForwardedReply, ForwardedRequest,
    GcWatermarks, GcWatermarksRequest, Gossip, Handshake, HeldVersion, MemberTable, PartitionMessage, Ping,
    Pong, ProbeReport, ProbeRequest, Pull, Push, ReadReply, ReadRequest, Refuse, Repair, ResyncCheck,
    ResyncVerdict, ResyncVerdicts, Selection, StepEnd, StepPart, SyncEqual, SyncOpen, VoteReply, VoteRequest,
};
use crate::testing::arbitrary;

/// A frame with any content and a valid checksum.
fn forge(version: u16, codec: u8, flags: u8, kind: u8, payload: &[u8]) -> Bytes {
    let mut out = Vec::from(MAGIC);
    out.extend(version.to_le_bytes());
    out.extend([codec, flags, kind]);
    out.extend([0; 8]);
    out.extend(payload);
    let sum = checksum(&out);
    out[HASH_AT..HEADER_BYTES].copy_from_slice(&sum.to_le_bytes());
    out.into()
}

fn payload(message: &Message) -> Vec<u8> {
    encode_payload(message).unwrap()
}

fn open_alone(frame: Bytes) -> Result<Option<Message>, WireError> {
    Assembler::default().push(frame)
}

/// A push that is encoded into several frames.
fn large(seed: u8, bytes: usize) -> Message {
    let mut entry = golden_entry();
    let period: Vec<u8> = (0..=u8::MAX).map(|at| seed.wrapping_add(at)).collect();
    entry.version.value = Bytes::from(period.repeat(bytes.div_ceil(period.len()))).slice(..bytes);
    Message::Push(Push { entries: vec![entry] })
}

proptest! {
    #![proptest_config(crate::testing::cases::of_property(256))]

    #[test]
    fn every_message_survives_a_round_trip(message in arbitrary::message(), number in any::<u64>()) {
        let frames = encode(&message, number).unwrap();

        prop_assert_eq!(frames.len(), 1);
        prop_assert_eq!(is_data(&frames[0]), matches!(
            message,
            Message::Push(_) | Message::Step(_) | Message::Sync(_) | Message::Repair(_) | Message::Renewal(_)
                | Message::Call(_) | Message::ReservedWrite(..)
        ));
        prop_assert_eq!(open_alone(frames[0].clone()), Ok(Some(message)));
    }

    #[test]
    fn messages_are_reassembled_from_parts_in_any_order(
        (messages, frames) in vec((any::<u8>(), 70_000_usize..400_000), 1..=UNFINISHED_MAX).prop_flat_map(|sizes| {
            let messages: Vec<Message> = sizes.iter().map(|(seed, bytes)| large(*seed, *bytes)).collect();
            let frames_of = |(at, message)| encode(message, at as u64).unwrap().into_iter().map(move |frame| (at, frame));
            let frames: Vec<(usize, Bytes)> = messages.iter().enumerate().flat_map(frames_of).collect();
            (Just(messages), Just(frames).prop_shuffle())
        }),
    ) {
        let mut left: BTreeMap<usize, usize> = BTreeMap::new();
        for (at, frame) in &frames {
            prop_assert!(frame.len() <= FRAME_BYTES_MAX && is_data(frame));
            *left.entry(*at).or_default() += 1;
        }
        let mut assembler = Assembler::default();

        for (at, frame) in frames {
            let left = left.get_mut(&at).unwrap();
            *left -= 1;
            let expected = (*left == 0).then(|| messages[at].clone());
            prop_assert!(assembler.push(frame) == Ok(expected));
        }
    }

    #[test]
    fn a_compressed_message_survives_a_round_trip(
        seed in any::<u8>(), bytes in 0_usize..200_000, at in any::<Index>(), bit in 0_u8..8,
    ) {
        let message = large(seed, bytes);
        let frames: Vec<Bytes> = encode(&message, 7).unwrap().iter().map(compressed).collect();
        let mut assembler = Assembler::default();

        for frame in &frames {
            prop_assert_eq!(&compressed(frame), frame, "nothing is compressed twice");
            prop_assert!(is_frame(frame) && is_data(frame));
        }
        let small = frames.iter().filter(|frame| frame.len() < 2000).count();
        prop_assert!(small >= frames.len().saturating_sub(1), "the pattern of a large value repeats");
        let mut damaged = frames[0].to_vec();
        let at = at.index(damaged.len());
        damaged[at] ^= 1 << bit;
        prop_assert!(open_alone(damaged.into()).is_err());
        let whole: Vec<Message> =
            frames.into_iter().filter_map(|frame| assembler.push(frame).unwrap()).collect();
        prop_assert_eq!(whole, [message]);
    }

    #[test]
    fn a_flipped_bit_is_detected(message in arbitrary::message(), at in any::<Index>(), bit in 0_u8..8) {
        let mut frame = encode(&message, 1).unwrap()[0].to_vec();
        let at = at.index(frame.len());
        frame[at] ^= 1 << bit;

        prop_assert!(open_alone(frame.into()).is_err());
    }

    #[test]
    fn a_truncated_or_extended_frame_is_rejected(
        message in arbitrary::message(), at in any::<Index>(), more in vec(any::<u8>(), 1..9),
    ) {
        let frame = encode(&message, 1).unwrap()[0].clone();

        prop_assert!(open_alone(frame.slice(..at.index(frame.len()))).is_err());
        prop_assert!(open_alone([&frame[..], &more[..]].concat().into()).is_err());
    }

    #[test]
    fn a_truncated_or_extended_payload_with_a_valid_checksum_is_rejected(
        message in arbitrary::message(), at in any::<Index>(), more in vec(any::<u8>(), 1..9),
    ) {
        let bytes = payload(&message);
        let forge = |payload: &[u8]| forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, kind(&message), payload);

        prop_assert!(open_alone(forge(&bytes)).is_ok());
        prop_assert!(open_alone(forge(&bytes[..at.index(bytes.len())])).is_err());
        prop_assert!(open_alone(forge(&[bytes, more].concat())).is_err());
    }

    #[test]
    fn arbitrary_bytes_never_panic(
        frames in vec((any::<bool>(), 0_u8..4, 0_u8..12, vec(any::<u8>(), 0..200)), 1..20),
    ) {
        let mut assembler = Assembler::default();
        for (is_forged, flags, kind, bytes) in frames {
            let frame =
                if is_forged { forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, flags, kind, &bytes) } else { bytes.into() };
            // Any result is fine, but the call must return.
            let _ = assembler.push(frame);
            prop_assert!(assembler.unfinished.len() <= UNFINISHED_MAX);
        }
    }

    #[test]
    fn a_changed_payload_with_a_valid_checksum_decodes_to_another_message_or_none(
        message in arbitrary::message(), at in any::<Index>(), byte in any::<u8>(),
    ) {
        let mut bytes = payload(&message);
        let at = at.index(bytes.len());
        bytes[at] = byte;

        let frame = forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, kind(&message), &bytes);

        if let Ok(Some(read)) = open_alone(frame) {
            prop_assert_eq!(payload(&read), bytes, "there is one way to write a message");
        }
    }
}

#[test]
fn a_duration_whose_nanoseconds_make_a_second_is_rejected() {
    use crate::model::keeper::CallPiece;
    use crate::model::{Ack, Condition, Lifetime};
    let (time, key) = (std::time::Duration::new(7, 999_999_999), golden_entry().key);
    let forwarded =
        |request| Message::ForwardedRequest(ForwardedRequest { number: 1, request: Box::new(request) });
    let put = |ttl, timeout| Request::Put {
        key: key.clone(),
        value: Bytes::new(),
        content_type: String::new(),
        ttl,
        condition: Condition::default(),
        ack: Ack::Local,
        timeout,
    };
    let lifetime = Lifetime::For(time);
    for message in [
        Message::Call(Box::new(CallPiece { ticket: Some((1, time)), ..CallPiece::default() })),
        forwarded(put(Some(time), Default::default())),
        forwarded(put(None, time)),
        forwarded(Request::Read { key: key.clone(), asked: Ack::Local, timeout: time }),
        forwarded(Request::Expire { key: key.clone(), lifetime, condition: Condition::default() }),
    ] {
        let open =
            |bytes: &[u8]| open_alone(forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, kind(&message), bytes));
        let mut bytes = payload(&message);
        assert_eq!(open(&bytes), Ok(Some(message.clone())));

        let at = bytes.windows(4).position(|it| it == 999_999_999_u32.to_le_bytes()).unwrap();
        bytes[at..at + 4].copy_from_slice(&1_000_000_000_u32.to_le_bytes());

        assert!(
            matches!(open(&bytes), Err(WireError::Payload(text)) if text.contains("nanoseconds")),
            "{message:?}"
        );
    }
}

#[test]
fn frames_of_another_protocol_are_rejected_with_the_reason() {
    let message = Message::SyncEqual(SyncEqual { session: 1 });
    let bytes = payload(&message);
    let forge = |version, codec, flags, kind| open_alone(forge(version, codec, flags, kind, &bytes));

    assert_eq!(forge(1, 1, 0, 16), Ok(Some(message.clone())));
    assert_eq!(forge(2, 1, 0, 16), Err(WireError::Version(2)));
    assert_eq!(forge(1, 2, 0, 16), Err(WireError::Codec { codec: 2, flags: 0 }));
    assert_eq!(forge(1, 1, 4, 16), Err(WireError::Codec { codec: 1, flags: 4 }));
    assert_eq!(forge(1, 1, 2, 16), Err(WireError::Compressed), "it is not what this flag says");
    assert!(matches!(forge(1, 1, 0, 8), Err(WireError::Payload(_))), "the kind byte must tell the truth");

    let mut other = encode(&message, 1).unwrap()[0].to_vec();
    other[0] = b'H';
    assert_eq!(open_alone(other.into()), Err(WireError::Magic));
    assert_eq!(open_alone(Bytes::new()), Err(WireError::Length { bytes: 0 }));
    let long = forge_of_length(FRAME_BYTES_MAX + 1);
    assert_eq!(open_alone(long), Err(WireError::Length { bytes: FRAME_BYTES_MAX + 1 }));
}

#[test]
fn a_compressed_frame_cannot_expand_beyond_the_frame_size() {
    // One gibibyte of zeros. One frame declares this true size, the other one declares the largest permitted size.
    let bomb = arbitrary::compressed_zeros(1 << 30);
    let forge = |size: u32, packed: &[u8]| {
        let payload = [&size.to_le_bytes(), packed].concat();
        forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, FLAG_ZSTD, 4, &payload)
    };
    let most = (FRAME_BYTES_MAX - HEADER_BYTES) as u32;

    for size in [1 << 30, most + 1, most, 1024] {
        assert_eq!(open_alone(forge(size, &bomb)), Err(WireError::Compressed));
    }
    let just_fits = zstd::bulk::compress(&vec![0; most as usize], 1).unwrap();
    assert!(
        matches!(open_alone(forge(most, &just_fits)), Err(WireError::Payload(_))),
        "zeros are no message"
    );
    assert_eq!(open_alone(forge(most - 1, &just_fits)), Err(WireError::Compressed));
}

fn forge_of_length(bytes: usize) -> Bytes {
    forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, 1, &vec![0; bytes - HEADER_BYTES])
}

#[test]
fn parts_that_contradict_each_other_or_the_limits_are_rejected() {
    let part = |number: u64, part: u16, parts: u16| {
        let mut head = number.to_le_bytes().to_vec();
        head.extend(part.to_le_bytes());
        head.extend(parts.to_le_bytes());
        head.push(0);
        forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, FLAG_PARTS, 4, &head)
    };

    for frame in
        [part(1, 0, 0), part(1, 0, 1), part(1, 2, 2), part(1, 0, u16::MAX), part(1, u16::MAX, u16::MAX)]
    {
        assert_eq!(open_alone(frame), Err(WireError::Parts));
    }

    let mut assembler = Assembler::default();
    assert_eq!(assembler.push(part(1, 0, 2)), Ok(None));
    assert_eq!(assembler.push(part(1, 1, 3)), Err(WireError::Parts));
}

#[test]
fn the_oldest_of_too_many_incomplete_messages_is_dropped() {
    let messages: Vec<Message> = (0..=UNFINISHED_MAX as u8).map(|seed| large(seed, 70_000)).collect();
    let frames: Vec<Vec<Bytes>> =
        messages.iter().enumerate().map(|(at, message)| encode(message, at as u64).unwrap()).collect();
    let mut assembler = Assembler::default();

    for frames in &frames {
        assert_eq!(assembler.push(frames[0].clone()), Ok(None));
    }

    for (message, frames) in messages.iter().zip(&frames).skip(1) {
        assert_eq!(assembler.push(frames[1].clone()), Ok(Some(message.clone())));
    }
    assert_eq!(assembler.push(frames[0][1].clone()), Ok(None), "its first part is gone");
}

#[test]
fn the_largest_value_and_key_fit_a_message_and_larger_messages_are_rejected() {
    let mut entry = golden_entry();
    entry.key = Key::new(vec![b'k'; Key::BYTES_MAX]).unwrap();
    entry.version.content_type = "x".repeat(Version::CONTENT_TYPE_BYTES_MAX);
    entry.version.value = vec![7; Version::VALUE_BYTES_MAX].into();
    let message = Message::Push(Push { entries: vec![entry.clone()] });
    let mut assembler = Assembler::default();

    let frames = encode(&message, 1).unwrap();
    let whole: Vec<Message> = frames.into_iter().filter_map(|frame| assembler.push(frame).unwrap()).collect();

    assert_eq!(whole, [message]);
    assert!(encode(&Message::Push(Push { entries: vec![entry.clone(), entry] }), 1).is_err());
}

#[test]
fn an_impossible_length_is_rejected_without_allocating_memory() {
    let mut refused = 0;
    for kind in 1..=10 {
        let mut bytes = payload(&golden().swap_remove(usize::from(kind) - 1));
        for at in 4..bytes.len().saturating_sub(8) {
            let before: Vec<u8> = bytes[at..at + 8].into();
            bytes[at..at + 8].copy_from_slice(&(u64::MAX / 2).to_le_bytes());
            // These bytes are valid as a plain number, but too large as the length of a list, string or map.
            // An attempt to allocate that much would end the process.
            match open_alone(forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, kind, &bytes)) {
                Ok(Some(message)) => assert_eq!(payload(&message), bytes, "kind {kind}, byte {at}"),
                Err(WireError::Payload(reason)) => refused += usize::from(reason.contains("LimitExceeded")),
                other => panic!("kind {kind}, byte {at}: {other:?}"),
            }
            bytes[at..at + 8].copy_from_slice(&before);
        }
    }
    assert!(refused >= 10, "only {refused} lengths were refused");
}

#[test]
fn a_payload_with_an_invalid_key_name_or_set_is_rejected() {
    let refused = |message: &Message, from: &[u8], to: &[u8]| {
        let bytes = payload(message);
        let at = bytes.windows(from.len()).position(|window| window == from).expect("it is in there");
        let bytes = [&bytes[..at], to, &bytes[at + from.len()..]].concat();
        let read = open_alone(forge(PROTOCOL_VERSION, CODEC_BINCODE_FIXED, 0, kind(message), &bytes));
        assert!(matches!(read, Err(WireError::Payload(_))), "{read:?}");
    };
    let [table, push, durable] = [0, 3, 4].map(|at| golden().swap_remove(at));
    let run = |first: u64, last: u64| [first.to_le_bytes(), last.to_le_bytes()].concat();

    refused(&push, b"home/room", b"home//oom");
    refused(&push, b"home/room", b"/home/roo");
    refused(&push, b"home/room", b"home/\0oom");
    refused(&table, b"127.0.0.1:8081", b"127.0.0.1:0000");
    refused(&table, b"node1", b"node ");
    refused(&durable, &run(1, 3), &run(0, 3));
    refused(&durable, &run(1, 3), &run(3, 1));
    refused(&durable, &run(1, 3), &run(1, 6));
    refused(&durable, &run(5, 5), &run(5, u64::MAX));

    let part = |began| {
        (PartId { origin: Origin(1), began: Stamp { millis: began, counter: 0 } }, Part { seq: 1, sum: 2 })
    };
    let counter = Counter { parts: [part(0x7701), part(0x7702)].into(), ..Counter::default() };
    let mut entry = golden_entry();
    entry.version.causality = Causality::Counter(Box::new(counter));
    let push = Message::Push(Push { entries: vec![entry] });
    refused(&push, &0x7702_u64.to_le_bytes(), &0x7701_u64.to_le_bytes());
    refused(&push, &0x7702_u64.to_le_bytes(), &0x7700_u64.to_le_bytes());
}

fn golden_entry() -> Entry {
    Entry {
        key: Key::from_path("home/room").unwrap(),
        version: Version {
            stamp: Stamp { millis: 0x0102_0304_0506, counter: 0x0708 },
            dot: Dot { origin: Origin(0xa1a2_a3a4_a5a6_a7a8), seq: 9 },
            author_joined: WallTime(0x0b),
            causality: Default::default(),
            votes: 0x0c0d,
            vote_winner: Some(Dot { origin: Origin(0xb1), seq: 2 }),
            tombstone: false,
            expires_at: Some(WallTime(0x0e)),
            content_type: "text/plain".into(),
            value: "red".into(),
        },
    }
}

/// One message of each kind, in the order of the kinds.
#[expect(clippy::too_many_lines, reason = "a table with one row per message")]
fn golden() -> Vec<Message> {
    let member = Member {
        id: NodeId::new("node1").unwrap(),
        address: Address::new("127.0.0.1:8081").unwrap(),
        boot_count: 2,
        incarnation: 3,
        state: MemberState::Suspect,
        joined: WallTime(0x0102),
        mode: Mode::ReadOnly,
        down_ms: 0x0708,
        quorum: Default::default(),
        origin: Some(Origin(0xa1)),
        policies: 0x0304,
        protocol: ProtocolRange { min: 5, max: 6 },
        placement: None,
    };
    let tombstone = Version {
        tombstone: true,
        vote_winner: None,
        expires_at: None,
        content_type: String::new(),
        value: Bytes::new(),
        ..golden_entry().version
    };
    let tombstone = Entry { version: tombstone, ..golden_entry() };
    let position = LogPosition { boot: 1, at: 2, end: 3 };
    let mut dots = DotSet::default();
    dots.insert_run(Origin(0xa1), 1, 3);
    dots.insert_run(Origin(0xa1), 5, 5);
    vec![
        Message::MemberTable(MemberTable { members: vec![member.clone()], answer: true }),
        Message::Ping(Ping { nonce: 1, seen: 2, table: 3, rumours: vec![member] }),
        Message::Pong(Pong { nonce: 1, seen: 2, table: 3, rumours: Vec::new() }),
        Message::Push(Push { entries: vec![golden_entry()] }),
        Message::Durable(Durable { dots: dots.clone() }),
        Message::Pull(Pull {
            request: 4,
            seen: DotDigest::Whole(dots.clone()),
            position: Some(position),
            selection: Selection::Rest { since: 5, until: position },
            credit: 6,
        }),
        Message::Step(StepPart { request: 4, answer: 6, part: 7, entries: vec![tombstone] }),
        Message::StepEnd(StepEnd { request: 4, answer: 6, parts: 8, position, seen: Some(dots) }),
        Message::Refuse(Refuse { reason: "no".into() }),
        Message::VoteRequest(VoteRequest {
            poll: 7,
            key: golden_entry().key,
            pair: [golden_entry().version.dot, Dot { origin: Origin(0xb1), seq: 2 }],
        }),
        Message::VoteReply(VoteReply { poll: 7, first: Some(Dot { origin: Origin(0xb1), seq: 2 }) }),
        Message::Handshake(Handshake {
            boot_count: 1,
            run: 9,
            draws: 2,
            handshake_id: 3,
            membership_digest: 4,
            quorum: 0,
            policies: 5,
            clock: Stamp::default(),
            has_unconfirmed: false,
            origin: None,
            seen: DotDigest::Whole(DotSet::default()),
            collected: DotDigest::Parted { open: DotSet::default(), closed: 6 },
            answer: true,
            question: 2,
            owners: 3,
        }),
        Message::DotsRequest(DotsRequest {
            handshake_id: 3,
            which: DotSetKind::Seen,
            digests: vec![7],
            first: 8,
        }),
        Message::Dots(Dots {
            handshake_id: 3,
            which: DotSetKind::Collected,
            part: DotRanges { first: 8, last: 9, differing: vec![9], dots: DotSet::default() },
        }),
        Message::Data(Data {
            handshake: 10,
            quorum: 0,
            data: Box::new(Message::SyncEqual(SyncEqual { session: 4 })),
        }),
        Message::SyncOpen(SyncOpen { session: 11, fingerprint: 12, scope: None }),
        Message::SyncEqual(SyncEqual { session: 11 }),
        Message::Sync(Box::new(SyncMessage {
            session: 11,
            step: 12,
            byte_budget: 13,
            range_budget: 14,
            more: true,
            parts: Bytes::from_static(b"p"),
            entries: Vec::new(),
        })),
        Message::ReadRequest(ReadRequest { poll: 14, key: golden_entry().key }),
        Message::ReadReply(ReadReply {
            poll: 14,
            entries: Vec::new(),
            ahead: vec![Dot { origin: Origin(0xa2), seq: 3 }],
        }),
        Message::Repair(Repair { entries: Vec::new() }),
        Message::Gossip(Gossip { rumours: Vec::new(), unreached: vec![NodeId::new("b").unwrap()] }),
        Message::ProbeRequest(ProbeRequest { nonce: 1, target: NodeId::new("b").unwrap() }),
        Message::ProbeReport(ProbeReport { nonce: 1, target: NodeId::new("b").unwrap(), answered: true }),
        Message::GcWatermarksRequest(GcWatermarksRequest { handshake_id: 3, nonce: 4, after: Some(5) }),
        Message::GcWatermarks(GcWatermarks {
            nonce: 4,
            chunks: vec![(6, golden_entry().version.stamp)],
            is_last: true,
        }),
        Message::ResyncCheck(ResyncCheck {
            handshake_id: 3,
            nonce: 4,
            held: vec![HeldVersion {
                dot: golden_entry().version.dot,
                key: golden_entry().key,
                stamp: golden_entry().version.stamp,
                tombstone: false,
                replaces: DotSet::default(),
            }],
        }),
        Message::ResyncVerdicts(ResyncVerdicts {
            nonce: 4,
            fates: vec![ResyncVerdict::Keep, ResyncVerdict::Remove, ResyncVerdict::Orphan],
        }),
        Message::Partition(PartitionMessage {
            partition: PartitionId(5),
            message: Box::new(Message::Repair(Repair { entries: Vec::new() })),
        }),
        Message::ForwardedRequest(ForwardedRequest {
            number: 6,
            request: Box::new(Request::Get { key: golden_entry().key }),
        }),
        Message::ForwardedReply(ForwardedReply { number: 6, reply: Box::new(Reply::Done) }),
        Message::EvidenceRequest(EvidenceRequest { handshake_id: 3, nonce: 4, after: Some(5) }),
        Message::Evidence(Evidence {
            nonce: 4,
            keys: vec![(6, golden_entry().version.stamp)],
            is_last: true,
            unrecorded: Stamp { millis: 1, counter: 2 },
            dropped: Stamp { millis: 3, counter: 4 },
        }),
    ]
}

#[test]
fn an_offer_keeps_its_bytes() {
    use crate::model::offer::RedisOffer;
    use crate::protocol::wire::message::OfferNote;

    let offer = RedisOffer {
        address: crate::model::Address::new("h:1").unwrap(),
        zone: Some("z".into()),
        is_ready: true,
        term: Some(4),
        names: Some(crate::model::NodeId::new("a").unwrap()),
        was_asked: false,
    };
    let note = OfferNote { boot_count: 7, number: 2, offer: Some(offer), confirms: Some(5) };
    let n = u64::to_le_bytes;
    let parts: [&[u8]; 13] = [
        &n(7),
        &n(2),
        b"\x01",
        &n(3),
        b"h:1\x01",
        &n(1),
        b"z\x01\x01",
        &n(4),
        b"\x01",
        &n(1),
        b"a\x00",
        b"\x01",
        &n(5),
    ];
    assert_eq!(
        payload(&Message::RankedOffer(Box::new(note), crate::model::ranking::Burden::Metered)),
        [&46_u32.to_le_bytes()[..], &parts.concat(), &4_u32.to_le_bytes()].concat()
    );
}

#[test]
fn notices_keep_their_bytes() {
    use crate::model::notice::{Notice, TopicQuery};
    use crate::protocol::wire::message::{NoticeBatch, NoticeReceipt};

    let notices = vec![
        Notice::Published { channel: "c".into(), message: "m".into() },
        Notice::Lost(None),
        Notice::Question { id: 4, query: TopicQuery::Patterns },
        Notice::Answer { id: 4, counts: Some(vec![("c".into(), 5)]) },
    ];
    let (tag, number) = (|tag: u32| tag.to_le_bytes().to_vec(), |number: u64| number.to_le_bytes().to_vec());
    let text = |byte: u8| [number(1), vec![byte]].concat();
    let batch = [
        [tag(33), number(1), number(2), number(3), number(4)].concat(),
        [tag(0), text(b'c'), text(b'm'), tag(1), vec![0]].concat(),
        [tag(2), number(4), tag(2), tag(3), number(4), vec![1], number(1), text(b'c'), number(5)].concat(),
    ];
    assert_eq!(
        payload(&Message::NoticeBatch(NoticeBatch { run: 1, confirmed: 2, first: 3, notices })),
        batch.concat()
    );
    let receipt = Message::NoticeReceipt(NoticeReceipt { run: 1, next: 7 });
    assert_eq!(payload(&receipt), [tag(34), number(1), number(7)].concat());
}

#[test]
fn the_messages_of_the_fourth_level_keep_their_bytes() {
    use crate::protocol::wire::message::{RetiredRanges, VoteCount};
    let tag = |tag: u32| tag.to_le_bytes().to_vec();
    // Both consist of types whose bytes other tests fix.
    let (part, ranges) =
        (StepPart { request: 1, answer: 2, part: 3, entries: Vec::new() }, DotSet::from_iter([Dot::NEVER]));
    let parts =
        [payload(&Message::Step(part.clone())), payload(&Message::Durable(Durable { dots: ranges.clone() }))];
    assert_eq!(
        payload(&Message::RetiredRanges(RetiredRanges { part, ranges })),
        [&tag(39), &parts[0][4..], &parts[1][4..]].concat()
    );
    let version = crate::protocol::replica::Change::Tombstone.into_version(
        WallTime(1),
        Stamp::default(),
        Dot::NEVER,
        WallTime(2),
    );
    let key = Key::from_path("k").unwrap();
    let entry =
        payload(&Message::Push(Push { entries: vec![Entry { key: key.clone(), version: version.clone() }] }));
    let count = VoteCount { key, winner: version.clone(), loser: version, is_tie: true };
    assert_eq!(
        payload(&Message::VoteCount(Box::new(count))),
        [&tag(40), &entry[12..], &entry[21..], &[1]].concat()
    );
}

#[test]
fn the_messages_about_partitions_keep_their_bytes() {
    let (tag, number) = (|tag: u32| tag.to_le_bytes().to_vec(), |number: u64| number.to_le_bytes().to_vec());
    let message = Box::new(Message::SyncEqual(SyncEqual { session: 4 }));
    let part = Message::Partition(PartitionMessage { partition: PartitionId(7), message });
    let bundle = [tag(35), number(2), payload(&part), payload(&part)];
    assert_eq!(payload(&Message::Bundle(vec![part; 2])), bundle.concat());
    assert_eq!(payload(&Message::SharedDigest(5)), [tag(36), number(5)].concat());
    let digests = Message::PartitionDigests(vec![(PartitionId(7), 8)]);
    assert_eq!(payload(&digests), [tag(37), number(1), number(7), number(8)].concat());
    assert_eq!(payload(&Message::PartitionChanged), tag(38));
}

#[test]
fn nested_data_messages_are_rejected_before_decoding() {
    let read = |message: &Message| open_alone(encode(message, 1).unwrap().remove(0));
    let in_partition = |message| {
        Message::Partition(PartitionMessage { partition: PartitionId(7), message: Box::new(message) })
    };
    let forms: [fn(Message) -> Message; 2] = [
        |message| Message::Data(Data { handshake: 1, quorum: 0, data: Box::new(message) }),
        |message| {
            Message::TestifiedData(
                Data { handshake: 1, quorum: 0, data: Box::new(message) },
                Testimony::default(),
            )
        },
    ];
    for (outer, wrap) in itertools::iproduct!(forms, forms) {
        let inner = wrap(Message::SyncEqual(SyncEqual { session: 4 }));
        for sound in [inner.clone(), in_partition(inner.clone())] {
            assert_eq!(read(&sound), Ok(Some(sound)));
        }
        for nested in [
            outer(inner.clone()),
            in_partition(outer(inner.clone())),
            in_partition(in_partition(inner.clone())),
            outer(in_partition(inner)),
        ] {
            assert!(matches!(read(&nested), Err(WireError::Payload(_))));
        }
    }
}

#[test]
fn the_fields_of_level_11_follow_the_bytes_of_level_10() {
    let testimony = Testimony::try_from(6).unwrap();
    let mut compared = 0;
    for message in golden() {
        let (tag, with_fields, fields): (u32, _, &[u8]) = match message.clone() {
            Message::Handshake(told) => (
                49,
                Message::LeveledHandshake(told, crate::protocol::wire::message::StoredMarks::of_level(11)),
                &[11, 0, 0],
            ),
            Message::Data(data) => (50, Message::TestifiedData(data, testimony), &[6]),
            Message::ReadReply(reply) => (51, Message::NoCopyReply(reply), &[]),
            _ => continue,
        };
        assert_eq!(payload(&with_fields), [&tag.to_le_bytes(), &payload(&message)[4..], fields].concat());
        compared += 1;
    }
    assert_eq!(compared, 3);
}

/// These bytes define the wire format. A change here requires a new protocol version.
#[test]
#[expect(clippy::too_many_lines, reason = "a table with one row per message")]
fn the_encoding_of_every_message_matches_its_golden_bytes() {
    let mut text = String::new();
    for message in golden() {
        let frame = &encode(&message, 1).unwrap()[0];
        text.push_str(name(&message));
        for (at, byte) in frame.iter().enumerate() {
            text.push_str(if at % 32 == 0 { "\n  " } else { "" });
            text.push_str(&format!("{byte:02x}"));
        }
        text.push('\n');
    }

    let expected: Expect = expect![[r#"
        member-table
          524b4e54010001000151abb5f5f5e61f26000000000100000000000000050000
          00000000006e6f6465310e000000000000003132372e302e302e313a38303831
          0200000000000000030000000100000002010000000000000100000008070000
          0000000001a100000000000000000000000403000000000000050006000001
        ping
          524b4e5401000100021f38d9f3dc54ce30010000000100000000000000020000
          00000000000300000000000000010000000000000005000000000000006e6f64
          65310e000000000000003132372e302e302e313a383038310200000000000000
          0300000001000000020100000000000001000000080700000000000001a10000
          00000000000000000004030000000000000500060000
        pong
          524b4e540100010003d92cb8bd771ce744020000000100000000000000020000
          000000000003000000000000000000000000000000
        push
          524b4e540100010004c1dece00d0add38d030000000100000000000000090000
          0000000000686f6d652f726f6f6d06050403020100000807a8a7a6a5a4a3a2a1
          09000000000000000b00000000000000000000000d0c01b10000000000000002
          0000000000000000010e000000000000000a00000000000000746578742f706c
          61696e0300000000000000726564
        durable
          524b4e54010001000552ebbc07413bdb50040000000000000000000000000000
          000100000000000000a100000000000000020000000000000001000000000000
          00030000000000000005000000000000000500000000000000
        pull
          524b4e540100010006bbf5c14533815b01050000000400000000000000000000
          000000000000000000000000000100000000000000a100000000000000020000
          0000000000010000000000000003000000000000000500000000000000050000
          0000000000010100000000000000020000000000000003000000000000000200
          0000050000000000000001000000000000000200000000000000030000000000
          000006000000
        step
          524b4e5401000100073cd658739ca652d6060000000400000000000000060000
          00070001000000000000000900000000000000686f6d652f726f6f6d06050403
          020100000807a8a7a6a5a4a3a2a109000000000000000b000000000000000000
          00000d0c00010000000000000000000000000000000000
        step-end
          524b4e540100010008fdec809549668327070000000400000000000000060000
          0008000100000000000000020000000000000003000000000000000100000000
          00000000000000000100000000000000a1000000000000000200000000000000
          0100000000000000030000000000000005000000000000000500000000000000
        refuse
          524b4e540100010009b8f5cd8e8f73823d0800000002000000000000006e6f
        vote-request
          524b4e54010001000ac17c6fa3ea65992e090000000700000000000000090000
          0000000000686f6d652f726f6f6da8a7a6a5a4a3a2a10900000000000000b100
          0000000000000200000000000000
        vote-reply
          524b4e54010001000ba4d658285d9e217c0a000000070000000000000001b100
          0000000000000200000000000000
        handshake
          524b4e54010001000ca68d50ed7ddd340a0b0000000100000000000000090000
          0000000000020000000300000000000000040000000000000000000000000000
          0005000000000000000000000000000000000000000000000000000000000000
          0000000000000000000000000001000000000000000000000000000000000000
          000000000006000000000000000102000000000000000300000000000000
        dots-request
          524b4e54010001000d146ee4ed293d1d0f0c0000000300000000000000000000
          000100000000000000070000000000000008
        dots
          524b4e54010001000e9488c95e71d731ae0d0000000300000000000000010000
          0008090100000000000000090000000000000000000000000000000000000000
        sync-equal
          524b4e54010001001066a7f5fc760b4e930e0000000a00000000000000000000
          00000000001000000004000000
        sync-open
          524b4e54010001000f3d443495a63e90b20f0000000b0000000c000000000000
          0000
        sync-equal
          524b4e54010001001036e6112bcdab819c100000000b000000
        sync-message
          524b4e540100010011c184356d2d947605110000000b0000000c0000000d0000
          000e00010100000000000000700000000000000000
        read-request
          524b4e5401000100121d23e6c5340930cd120000000e00000000000000090000
          0000000000686f6d652f726f6f6d
        read-reply
          524b4e5401000100131df8db2121951ec6130000000e00000000000000000000
          00000000000100000000000000a2000000000000000300000000000000
        repair
          524b4e5401000100144a62a9558b5a9543140000000000000000000000
        gossip
          524b4e5401000100152f430e35d8234b61150000000000000000000000010000
          0000000000010000000000000062
        probe-request
          524b4e540100010016a212938defda469d160000000100000000000000010000
          000000000062
        probe-report
          524b4e5401000100173b84022bcaffd35d170000000100000000000000010000
          00000000006201
        gc-watermarks-request
          524b4e540100010018ee7c2c2e3a2ce03c180000000300000000000000040000
          0000000000010500
        gc-watermarks
          524b4e540100010019d507c848618acacc190000000400000000000000010000
          000000000006000605040302010000080701
        resync-check
          524b4e54010001001a7a114347850b9ad21a0000000300000000000000040000
          00000000000100000000000000a8a7a6a5a4a3a2a10900000000000000090000
          0000000000686f6d652f726f6f6d060504030201000008070000000000000000
          00000000000000000000000000
        resync-verdicts
          524b4e54010001001b0e4be7305446efb81b0000000400000000000000030000
          0000000000000000000100000002000000
        repair
          524b4e54010001001401d85e0d7257a4a71c0000000500000000000000140000
          000000000000000000
        forwarded-request
          524b4e54010001001caa25a20804b9350c1d0000000600000000000000040000
          000900000000000000686f6d652f726f6f6d
        forwarded-reply
          524b4e54010001001d90aac229dd958fe01e0000000600000000000000050000
          00
        evidence-request
          524b4e54010001001e631058ddba7dacb01f0000000300000000000000040000
          0000000000010500000000000000
        evidence
          524b4e54010001001f55c8ece5175638f1200000000400000000000000010000
          0000000000060000000000000006050403020100000807010100000000000000
          020003000000000000000400
    "#]];
    expected.assert_eq(&text);
}

/// The file has a frame for each variant of each enum in a message, as release d5583f5 encodes it. No tool rewrites it.
#[test]
fn the_frames_of_the_first_cluster_level_keep_their_meaning_and_their_bytes() {
    let lines: Vec<&str> = include_str!("../../../tests/golden/frames-level-1.txt").lines().collect();
    assert_eq!(lines.len(), 2 * 87);

    for pair in lines.chunks(2) {
        let byte = |at| u8::from_str_radix(&pair[1][at..at + 2], 16).unwrap();
        let frame: Bytes = (0..pair[1].len()).step_by(2).map(byte).collect();

        let message = open_alone(frame.clone()).unwrap().unwrap();

        assert_eq!(format!("{message:?}"), pair[0]);
        assert_eq!(encode(&message, 0).unwrap(), [frame], "{}", pair[0]);
    }
}

#[test]
fn the_messages_of_the_seventh_level_keep_their_bytes() {
    use crate::model::keeper::{CallPiece, ClaimNote};
    let piece = CallPiece { number: 1, is_answer: true, received: 2, offset: 3, ..Default::default() };
    let fields = [&[44, 0, 0, 0][..], &1_u64.to_le_bytes(), &[1, 0, 2, 0, 0, 0, 3, 0, 0, 0], &[0; 17]];
    assert_eq!(payload(&Message::Call(Box::new(piece))), fields.concat());
    let claim = Message::Claim(Box::new(ClaimNote { nonce: 1, seen: None }));
    assert_eq!(payload(&claim), [45, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0]);
}

#[test]
fn the_messages_of_the_fifth_level_keep_their_bytes() {
    let durable = payload(&Message::Durable(Durable { dots: DotSet::default() }));
    assert_eq!(
        payload(&Message::DurableRequest(DotSet::default())),
        [&[43, 0, 0, 0], &durable[4..]].concat()
    );
    let entry = Entry {
        key: Key::new("k").unwrap(),
        version: crate::protocol::replica::Change::Tombstone.into_version(
            WallTime(1),
            Stamp::default(),
            Dot::NEVER,
            WallTime(2),
        ),
    };
    let push = payload(&Message::Push(Push { entries: vec![entry.clone()] }));
    let renewal = crate::protocol::wire::message::Renewal { entry, hash: [7; 32] };
    assert_eq!(
        payload(&Message::Renewal(Box::new(renewal))),
        [&[42, 0, 0, 0], &push[12..], &[7; 32]].concat()
    );
}

#[test]
fn only_a_piece_without_content_overtakes_data() {
    for (bytes, expected) in [("", FrameRole::Control), ("x", FrameRole::Data)] {
        let (ticket, writes) = (Some(Default::default()), Some(Vec::new()));
        let piece =
            crate::model::keeper::CallPiece { ticket, writes, bytes: bytes.into(), ..Default::default() };
        assert_eq!(role(&encode(&Message::Call(Box::new(piece)), 0).unwrap()[0]), expected);
    }
}
