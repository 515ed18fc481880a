use super::*;
use crate::protocol::wire::codec::{Assembler, WireError};
use crate::protocol::wire::message::{PartitionMessage, Push, Refuse};

fn of_partition(partition: u64, message: Message) -> Message {
    Message::Partition(PartitionMessage { partition: PartitionId(partition), message: Box::new(message) })
}

fn with_size(partition: u64, bytes: usize) -> Message {
    of_partition(partition, Message::Refuse(Refuse { reason: "x".repeat(bytes) }))
}

fn send(to: &str, message: Message) -> Output {
    Output::Send { to: Address::new(to).unwrap(), message }
}

fn through_codec(message: &Message) -> Result<Option<Message>, WireError> {
    let mut assembler = Assembler::default();
    codec::encode(message, 1).unwrap().into_iter().try_fold(None, |_, frame| assembler.push(frame))
}

#[test]
fn each_peer_gets_its_messages_in_order_and_in_few_frames() {
    let size = |number| {
        if number == 200 {
            100_000
        } else if number > 200 {
            9000
        } else {
            10
        }
    };
    let messages: Vec<Message> = (0..220).map(|number| with_size(number, size(number))).collect();
    let outputs = messages.iter().flat_map(|message| ["a:1", "b:1"].map(|to| send(to, message.clone())));
    let outputs = bundled(outputs.collect());

    for peer in ["a:1", "b:1"] {
        let mut received = Vec::new();
        for output in &outputs {
            let Output::Send { to, message } = output else { panic!("{output:?}") };
            match through_codec(message).unwrap().unwrap() {
                _ if to.as_str() != peer => {}
                Message::Bundle(parts) => {
                    assert_eq!(codec::encode(message, 1).unwrap().len(), 1);
                    received.push(parts);
                }
                single => received.push(vec![single]),
            }
        }
        assert_eq!(received.iter().map(Vec::len).collect::<Vec<_>>(), [64, 64, 64, 8, 1, 7, 7, 5]);
        assert!(received.concat() == messages);
    }
}

#[test]
fn no_message_overtakes_an_earlier_one_of_its_partition() {
    let outputs =
        vec![send("a:1", with_size(1, 1)), send("b:1", with_size(1, 2)), send("a:1", with_size(1, 3))];
    assert_eq!(bundled(outputs.clone()), outputs);
}

#[test]
fn a_bundle_waits_in_the_queue_for_data_if_it_has_any() {
    let frame = |last| codec::encode(&Message::Bundle(vec![with_size(1, 1), last]), 1).unwrap().remove(0);
    let control = frame(with_size(2, 1));
    assert!(codec::is_of_partition(&control) && !codec::is_data(&control));
    assert!(codec::is_data(&frame(of_partition(2, Message::Push(Push { entries: Vec::new() })))));
}

#[test]
fn a_bundle_contains_only_a_bounded_number_of_plain_messages_of_partitions() {
    let pair = |last| Message::Bundle(vec![with_size(1, 1), last]);
    let valid = pair(with_size(2, 1));
    for invalid in [
        Message::Bundle(Vec::new()),
        Message::Bundle(vec![with_size(1, 1); BUNDLED_MAX + 1]),
        pair(Message::PartitionChanged),
        pair(valid.clone()),
        pair(of_partition(2, valid.clone())),
        pair(of_partition(2, with_size(2, 1))),
        of_partition(2, valid),
    ] {
        assert!(matches!(through_codec(&invalid), Err(WireError::Payload(_))), "{invalid:?}");
    }
}
