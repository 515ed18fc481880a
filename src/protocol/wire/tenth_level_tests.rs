use super::*;
use crate::model::{DotSet, Origin, Stamp};
use crate::protocol::completeness::Completeness;
use crate::protocol::gc::dot_digest::DotDigest;
use crate::protocol::wire::message::ReadReply;

const POLICIES: u64 = 5;
const NUMBER: u64 = 7;
const AHEAD: Dot = Dot { origin: Origin(0xa2), seq: 3 };

fn handshake(policies: u64) -> Handshake {
    Handshake {
        boot_count: 1,
        run: 2,
        draws: 3,
        handshake_id: 4,
        membership_digest: 0,
        quorum: 0,
        policies,
        clock: Stamp::default(),
        has_unconfirmed: false,
        origin: None,
        seen: DotDigest::Whole(DotSet::default()),
        collected: DotDigest::Whole(DotSet::default()),
        answer: false,
        question: 0,
        owners: 0,
    }
}

fn reply(ahead: &[Dot]) -> ReadReply {
    ReadReply { poll: 1, entries: Vec::new(), ahead: ahead.to_vec() }
}

fn data(handshake: u64, message: Message) -> Data {
    Data { handshake, quorum: 9, data: Box::new(message) }
}

#[test]
fn level_10_has_the_values_of_the_last_release_and_level_11_the_fields() {
    let copying = Testimony { state: Completeness::Copying, is_outside: true, is_damaged: false };
    for (with_fields, released) in [
        (
            Message::LeveledHandshake(handshake(POLICIES), StoredMarks::of_level(10)),
            Message::Handshake(handshake(POLICIES ^ 0x8ff3_4785_799e_5cbd)),
        ),
        (
            Message::LeveledHandshake(handshake(POLICIES), StoredMarks::of_level(1)),
            Message::Handshake(handshake(POLICIES)),
        ),
        (
            Message::TestifiedData(data(NUMBER, Message::NoCopyReply(reply(&[AHEAD]))), copying),
            Message::Data(data(NUMBER | 6 << 60, Message::ReadReply(reply(&[AHEAD, Dot::NEVER])))),
        ),
        (
            Message::TestifiedData(data(NUMBER, Message::ReadReply(reply(&[AHEAD]))), Testimony::default()),
            Message::Data(data(NUMBER, Message::ReadReply(reply(&[AHEAD])))),
        ),
    ] {
        assert_eq!(lowered(with_fields.clone(), ClusterLevel::OLDEST), released);
        assert_eq!(lowered(with_fields.clone(), ClusterLevel::ELEVENTH), with_fields);
        assert_eq!(lifted(released, POLICIES, Some(NUMBER)), with_fields);
        assert_eq!(lifted(with_fields.clone(), POLICIES, Some(NUMBER)), with_fields);
    }
}

#[test]
fn other_policies_and_other_handshakes_stay_different() {
    let other = Message::LeveledHandshake(handshake(POLICIES + 1), StoredMarks::of_level(10));
    assert_eq!(lifted(lowered(other.clone(), ClusterLevel::OLDEST), POLICIES, None), other);

    let earlier =
        Message::TestifiedData(data(NUMBER + 1, Message::ReadReply(reply(&[]))), Testimony::default());
    assert_eq!(lifted(lowered(earlier.clone(), ClusterLevel::OLDEST), POLICIES, Some(NUMBER)), earlier);
}
