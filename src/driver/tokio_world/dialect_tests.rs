use super::*;
use crate::protocol::Message;
use crate::protocol::wire::message::{Durable, PartitionMessage, Push, Refuse};

type Queue = transport::Queue<StoreDialect>;

fn control() -> Bytes {
    codec::encode(&Message::Durable(Durable { dots: Default::default() }), 1).unwrap().remove(0)
}

fn data() -> Bytes {
    codec::encode(&Message::Push(Push { entries: Vec::new() }), 1).unwrap().remove(0)
}

#[test]
fn control_frames_overtake_data_frames_and_keep_their_own_order() {
    let mut queue = Queue::default();
    let second = codec::encode(&Message::Refuse(Refuse { reason: "second".into() }), 1).unwrap().remove(0);
    for frame in [data(), control(), second.clone()] {
        assert!(queue.push(frame));
    }

    assert_eq!(queue.next_batch(), [control(), second, data()]);
    assert!(queue.is_empty());
}

#[test]
fn a_full_lane_drops_the_newest_and_leaves_room_for_the_other() {
    let mut queue = Queue::default();
    let taken = (0..DATA_FRAMES_MAX + 10).filter(|_| queue.push(data())).count();

    assert_eq!(taken, DATA_FRAMES_MAX);
    assert!(queue.push(control()));
    assert_eq!(queue.clear(), DATA_FRAMES_MAX + 1);
    assert!(queue.is_empty());
}

#[test]
fn queues_and_batches_have_a_maximum_size_in_bytes() {
    let mut queue = Queue::default();
    let large = Bytes::from(vec![0; codec::FRAME_BYTES_MAX]);
    let taken = (0..1000).filter(|_| queue.push(large.clone())).count();

    assert_eq!(taken, CONTROL_BYTES_MAX / codec::FRAME_BYTES_MAX);
    assert_eq!(queue.next_batch().len(), transport::BATCH_BYTES_MAX / codec::FRAME_BYTES_MAX);
}

#[test]
fn the_control_frames_of_partitions_cannot_delay_or_displace_those_of_the_node() {
    let message = Box::new(Message::Durable(Durable { dots: Default::default() }));
    let message = Message::Partition(PartitionMessage { partition: Default::default(), message });
    let of_partition = codec::encode(&message, 1).unwrap().remove(0);
    let mut queue = Queue::default();
    let taken = (0..PARTITION_FRAMES_MAX + 10).filter(|_| queue.push(of_partition.clone())).count();

    assert_eq!(taken, PARTITION_FRAMES_MAX);
    assert!(queue.push(data()) && queue.push(control()));
    assert_eq!(queue.next_batch()[..2], [control(), of_partition]);
}
