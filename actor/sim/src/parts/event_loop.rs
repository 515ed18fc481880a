//! The order of events in the worlds that step their machines directly: frames arrive, and machines act.

use std::collections::BTreeMap;
use std::time::Duration;

/// The frames in transit.
pub struct EventLoop<F> {
    /// By arrival, then in the order in which they were sent.
    in_transit: BTreeMap<(Duration, u64), F>,
    sent: u64,
}

/// The next thing to happen.
pub enum NextEvent<F> {
    /// This frame reaches its receiver.
    FrameArrives(F),
    /// The timer of this machine is due.
    MachineActs(usize),
}

impl<F> Default for EventLoop<F> {
    fn default() -> EventLoop<F> {
        EventLoop { in_transit: BTreeMap::new(), sent: 0 }
    }
}

impl<F> EventLoop<F> {
    /// A loop without frames.
    pub fn new() -> EventLoop<F> {
        EventLoop::default()
    }

    /// The number of frames in transit.
    pub(crate) fn in_transit(&self) -> usize {
        self.in_transit.len()
    }

    /// Lets a frame arrive at this time.
    pub fn send(&mut self, arrives_at: Duration, frame: F) {
        self.sent += 1;
        self.in_transit.insert((arrives_at, self.sent), frame);
    }

    /// Takes the earliest event with its time, unless it comes after `until`. `timer` is the machine that acts first, after its
    /// time. At equal times, frames arrive before machines act.
    pub fn next(
        &mut self,
        timer: Option<(Duration, usize)>,
        until: Duration,
    ) -> Option<(Duration, NextEvent<F>)> {
        let timer = timer.filter(|(at, _)| *at <= until);
        let latest = timer.map_or(until, |(at, _)| at);
        match self.in_transit.first_entry() {
            Some(first) if first.key().0 <= latest => {
                let ((at, _), frame) = first.remove_entry();
                Some((at, NextEvent::FrameArrives(frame)))
            }
            _ => timer.map(|(at, machine)| (at, NextEvent::MachineActs(machine))),
        }
    }
}
