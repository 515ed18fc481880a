//! The pulse of a node: frames that keep its peers from calling it down while one input takes seconds.
//!
//! A transaction cannot be divided among turns, and the node answers no probe meanwhile. But any message ends a probe, and any
//! segment keeps a link open. These frames say nothing about the node's state, so they may leave before the turn is durable.

use std::time::Duration;

use bytes::Bytes;

use crate::model::{Address, MemberState, Timing};
use crate::protocol::Message;
use crate::protocol::context::Context;
use crate::protocol::link::Switch;
use crate::protocol::wire::codec;
use crate::protocol::wire::message::ProbeReport;

/// Frames that the driver repeats for as long as a long turn makes progress.
#[derive(Clone, Debug)]
pub struct Pulse {
    /// The time between two repeats. A probe lasts four times as long.
    pub interval: Duration,
    /// The frames with their receivers.
    pub frames: Vec<(Address, Bytes)>,
}

impl Pulse {
    pub(super) fn new<S>(cx: &Context<S>, timing: &Timing, switch: Option<&Switch>) -> Pulse {
        let mut frames = switch.map(Switch::empty_segments).unwrap_or_default();
        let links = &cx.out.links;
        for member in
            cx.membership.others().filter(|it| it.state < MemberState::Down && !links.is_far(&it.id))
        {
            // No node probes itself, so this report concerns no probe.
            let report = ProbeReport { nonce: 0, target: member.id.clone(), answered: false };
            let encoded =
                codec::encode(&Message::ProbeReport(report), 0).expect("a report fits into a frame");
            frames.extend(encoded.into_iter().map(|frame| (links.address(member), frame)));
        }
        Pulse { interval: timing.probe_interval / 2, frames }
    }
}
