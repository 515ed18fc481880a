//! Lets the messages that the replicas of a node send to one peer in a turn travel in one frame.

use std::collections::BTreeMap;

use crate::model::{Address, PartitionId};
use crate::node::Output;
use crate::protocol::Message;
use crate::protocol::wire::codec::{self, BUNDLED_MAX, FRAME_BYTES_MAX};

/// Maximum size of the messages in a bundle. It leaves room for the headers.
const BUNDLE_BYTES_MAX: usize = FRAME_BYTES_MAX - 64;

/// The last bundle for a peer.
struct OpenBundle {
    /// Its place among the outputs.
    place: usize,
    messages: usize,
    bytes: usize,
}

/// Joins the messages of partitions by peer. The messages of each partition keep their order, and so do those to each peer.
pub(super) fn bundled(outputs: Vec<Output>) -> Vec<Output> {
    let is_of_partition =
        |output: &&Output| matches!(output, Output::Send { message: Message::Partition(_), .. });
    if outputs.iter().filter(is_of_partition).nth(1).is_none() {
        return outputs;
    }
    let mut joined = Vec::with_capacity(outputs.len());
    let mut open: BTreeMap<Address, OpenBundle> = BTreeMap::new();
    let mut last_places: BTreeMap<PartitionId, usize> = BTreeMap::new();
    for output in outputs {
        let Output::Send { to, message: Message::Partition(inner) } = output else {
            joined.push(output);
            continue;
        };
        let last_place = last_places.entry(inner.partition).or_default();
        let message = Message::Partition(inner);
        let bytes = codec::size(&message).unwrap_or(BUNDLE_BYTES_MAX);
        let takes_it = |bundle: &&mut OpenBundle| {
            bundle.place >= *last_place
                && bundle.messages < BUNDLED_MAX
                && bundle.bytes + bytes <= BUNDLE_BYTES_MAX
        };
        if let Some(bundle) = open.get_mut(&to).filter(takes_it)
            && let Output::Send { message: earlier, .. } = &mut joined[bundle.place]
        {
            (bundle.messages, bundle.bytes) = (bundle.messages + 1, bundle.bytes + bytes);
            *last_place = bundle.place;
            append(earlier, message);
        } else {
            *last_place = joined.len();
            open.insert(to.clone(), OpenBundle { place: joined.len(), messages: 1, bytes });
            joined.push(Output::Send { to, message });
        }
    }
    joined
}

fn append(earlier: &mut Message, message: Message) {
    let mut messages = match std::mem::replace(earlier, Message::Bundle(Vec::new())) {
        Message::Bundle(messages) => messages,
        single => vec![single],
    };
    messages.push(message);
    *earlier = Message::Bundle(messages);
}

#[cfg(test)]
#[path = "bundles_tests.rs"]
mod tests;
