//! A cluster with placement rules: one node holds all data, and the other one forwards all requests. The tests of the API run
//! against both, too.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use tokio::sync::mpsc::{Receiver, UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::{NotifyingObserver, WallTestClock};
use crate::driver::tokio_world::TokioTasks;
use crate::driver::{self, Network, RequestEnvelope};
use crate::model::{Address, Instant, Labels, MemberPlacement, Mode, NodeId, Now, Placement, Policies};
use crate::node::{Input, Output, Settings, StateMachine};
use crate::partitioned::{PartitionedNode, PlacementSettings};
use crate::storage::engine::Engine;
use crate::store::{SharedReader, Store, StoreParts};
use crate::testing::partitions::rule;

/// This environment variable selects the node under test: `here` for the one that holds the data, `elsewhere` for the other
/// one. Without it, there are no placement rules.
pub const DATA_IS: &str = "REKNIT_TEST_DATA_IS";
/// The simulated time in which both nodes meet and the partitions get their replicas.
pub const START_TIME: Duration = Duration::from_secs(20);
/// The simulated time that each message takes.
const LATENCY: Duration = Duration::from_micros(100);

/// Whether the node under test holds the data. `None` without placement rules.
pub fn holds_data() -> Option<bool> {
    let place = std::env::var(DATA_IS).ok()?;
    assert!(["here", "elsewhere"].contains(&place.as_str()), "{DATA_IS}={place}");
    Some(place == "here")
}

/// The name of the second member of a cluster.
pub fn peer() -> &'static str {
    if holds_data().is_some() { "other" } else { "node2" }
}

/// The rules for all tests: none, or one by which a node without labels holds nothing.
pub fn placement() -> Placement {
    let rules = holds_data().map(|_| rule("", 4, 0, Some("data=yes")));
    Placement::new(rules).unwrap()
}

/// The record of a member with these rules that holds nothing.
pub fn without_replicas(placement: &Placement) -> MemberPlacement {
    MemberPlacement { partitions: placement.digest(), capacity: 1, ..MemberPlacement::default() }
}

/// The node under test, and another one.
pub struct NodePair {
    asked: PartitionedNode<Engine>,
    other: PartitionedNode<Engine>,
    rules: (Policies, Placement),
}

impl NodePair {
    /// Starts both nodes, and steps them until the node under test can reach all partitions. `engines` are the disk of the
    /// node under test, and that of the other one.
    pub fn start(
        engines: [Engine; 2],
        mut settings: Settings,
        placement: &Placement,
        holds_data: bool,
    ) -> NodePair {
        // A test begins after the time in which a scrub removes corrupt records.
        settings.timing.scrub_interval = None;
        // Tests let time pass by steps of the wall clock.
        settings.compares_clocks = false;
        let other = Settings {
            id: NodeId::new("other").unwrap(),
            address: Address::new("127.0.0.1:8").unwrap(),
            seeds: vec![settings.address.clone()],
            mode: Mode::Normal,
            ..settings.clone()
        };
        let asked = Settings { seeds: vec![other.address.clone()], ..settings };
        let open = |engine, settings, holds_data, rng| {
            let labels =
                if holds_data { [("data".to_owned(), "yes".to_owned())].into() } else { Labels::default() };
            let own = PlacementSettings { placement: placement.clone(), labels, capacity: 1 };
            PartitionedNode::open(engine, settings, own, [rng; 32], at(Duration::ZERO)).unwrap()
        };
        let [own_disk, other_disk] = engines;
        let mut pair = NodePair {
            rules: (asked.policies.clone(), placement.clone()),
            asked: open(own_disk, asked, holds_data, 7),
            other: open(other_disk, other, !holds_data, 8),
        };
        pair.run();
        pair
    }

    fn run(&mut self) {
        let mut time = Duration::ZERO;
        let mut inputs = VecDeque::from([(true, Input::Tick), (false, Input::Tick)]);
        while time < START_TIME {
            let Some((to_asked, input)) = inputs.pop_front() else {
                let wakeups = [self.asked.next_wakeup(), self.other.next_wakeup()];
                time = wakeups.into_iter().flatten().min().map_or(START_TIME, |next| time.max(next.0));
                inputs.extend([(true, Input::Tick), (false, Input::Tick)]);
                continue;
            };
            time += LATENCY;
            let node = if to_asked { &mut self.asked } else { &mut self.other };
            node.handle(at(time), input).unwrap();
            for output in node.flush(at(time)).unwrap().outputs {
                if let Output::Send { message, .. } = output {
                    inputs.push_back((!to_asked, Input::Message { from: node.id().clone(), message }));
                }
            }
        }
    }

    /// Runs both nodes from now on. Returns the store of the other one, and its task for the calls of the API.
    pub fn spawn(
        self,
        clock: &Arc<WallTestClock>,
        value_bytes_max: usize,
        mut envelopes: Receiver<RequestEnvelope>,
        mut observer: NotifyingObserver,
    ) -> (Store, tokio::task::AbortHandle) {
        let NodePair { mut asked, mut other, rules } = self;
        let ((to_asked, from_other), (to_other, from_asked)) = (unbounded_channel(), unbounded_channel());
        let mut link = Link { id: asked.id().clone(), sender: to_other, receiver: from_other };
        let ticking = Arc::clone(clock);
        tokio::spawn(async move {
            let clock = ticking.as_ref();
            driver::run(&mut asked, clock, &mut link, &mut envelopes, &mut observer).await.unwrap();
        });
        let mut link = Link { id: other.id().clone(), sender: to_asked, receiver: from_asked };
        let ticking = Arc::clone(clock);
        let (mailbox, mut envelopes) = driver::mailbox();
        let mut parts = StoreParts::new(
            mailbox,
            SharedReader::new(other.store().reader()),
            clock.clone(),
            Arc::new(TokioTasks),
        );
        (parts.policies, parts.placement) = rules;
        parts.value_bytes_max = value_bytes_max;
        let store = parts.into_store();
        let serving = store.clone();
        let task = tokio::spawn(async move { serving.serve_calls(|(), _| async { Ok(()) }).await });
        tokio::spawn(async move {
            driver::run(&mut other, ticking.as_ref(), &mut link, &mut envelopes, &mut ()).await.unwrap();
        });
        (store, task.abort_handle())
    }
}

fn at(time: Duration) -> Now {
    Now { mono: Instant(time), wall: super::START.after(time) }
}

/// A connection to the other node.
struct Link {
    id: NodeId,
    sender: UnboundedSender<(NodeId, Bytes)>,
    receiver: UnboundedReceiver<(NodeId, Bytes)>,
}

#[async_trait]
impl Network for Link {
    fn send(&mut self, _to: &Address, frame: Bytes) {
        // The other node may have stopped.
        let _ = self.sender.send((self.id.clone(), frame));
    }

    async fn recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.receiver.recv().await
    }

    fn try_recv(&mut self) -> Option<(NodeId, Bytes)> {
        self.receiver.try_recv().ok()
    }
}
