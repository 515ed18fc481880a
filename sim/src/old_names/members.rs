//! Old names of methods, and of variants without fields.
#![allow(non_upper_case_globals, reason = "a constant stands in for a variant")]

use std::time::Duration;

use reknit::model::{Key, Request, Version, VersionId, WallTime};
use reknit::node::{Event, Output};

use crate::args::Seeds;
use crate::check::clock::ClockBounds;
use crate::check::facts::{Facts, NodeNo};
use crate::check::histories::HistoryChecker;
use crate::check::membership::{MembershipViews, TrueState};
use crate::check::rank::VersionRank;
use crate::check::siblings::SiblingChecker;
use crate::disks::{SimDisk, SyncCrash};
use crate::members::world::MembershipWorld;
use crate::oracle::{OpId, Oracle};
use crate::plan::kinds::FaultKind;
use crate::report::recording::{Delivery, Recording, SentMessage};
use crate::run::RunOutcome;
use crate::trace::{Trace, TraceDetail, TraceObserver};
use crate::world::harness::NodeStart;
use crate::world::requests::ExpectedReply;
use crate::world::{Harness, Order};

#[doc(hidden)]
impl ClockBounds {
    pub fn are_sane(&self) -> bool {
        self.are_within_drift()
    }
}

#[doc(hidden)]
impl ExpectedReply {
    pub const Anything: ExpectedReply = ExpectedReply::Any;
}

#[doc(hidden)]
impl Facts {
    pub fn bind_to_pull(&mut self, node: NodeNo) {
        self.claim_pulled(node)
    }

    pub fn begin_rebase(&mut self, node: NodeNo) {
        self.begin_resync(node)
    }

    pub fn forget_owed(&mut self) {
        self.forget_cluster_floors()
    }
}

#[doc(hidden)]
impl FaultKind {
    pub const Rot: FaultKind = FaultKind::CorruptRecord;
}

#[doc(hidden)]
impl Harness {
    pub fn stop_at_first(&mut self) {
        self.stop_at_violation()
    }

    pub fn core(&self) -> Vec<usize> {
        self.judged_nodes()
    }

    pub fn state(&self, node: usize) -> &'static str {
        self.state_name(node)
    }

    pub fn turn_takes(&self, node: usize, at: Duration, writes: bool) -> Duration {
        self.turn_duration(node, at, writes)
    }

    pub fn rejected(&mut self, at: Duration, from: usize, to: usize) {
        self.frame_rejected(at, from, to)
    }

    pub fn said(&mut self, at: Duration, node: usize, output: &Output) {
        self.output_emitted(at, node, output)
    }

    pub fn took_damaged(&mut self, at: Duration, from: usize, to: usize) {
        self.damaged_frame_accepted(at, from, to)
    }

    pub fn birth(&mut self, at: Duration, node: usize) -> NodeStart {
        self.node_started(at, node)
    }

    pub fn broke(&mut self, at: Duration, node: usize, text: String) {
        self.node_failed(at, node, text)
    }
}

#[doc(hidden)]
impl HistoryChecker {
    pub fn has(&self, key: &Key) -> bool {
        self.applies_to(key)
    }

    pub fn asked(&mut self, request: &Request) {
        self.submitted(request)
    }

    pub fn is_behind(&mut self) {
        self.resync_began()
    }
}

#[doc(hidden)]
impl MembershipViews {
    pub fn forget(&mut self) {
        self.reset()
    }
}

#[doc(hidden)]
impl MembershipWorld {
    pub fn told(&self, name: &str) -> usize {
        self.logged(name)
    }
}

#[doc(hidden)]
impl Oracle {
    pub fn clocked(&mut self, op: OpId, wall: WallTime) {
        self.set_wall(op, wall)
    }

    pub fn event(&mut self, at: Duration, node: &str, event: &Event) {
        self.logged(at, node, event)
    }

    pub fn quiet_from(&mut self, at: Duration) {
        self.quiet_began(at)
    }
}

#[doc(hidden)]
impl Order {
    pub const Look: Order = Order::Inspect;
}

#[doc(hidden)]
impl Recording {
    pub fn key_place(&self, key: &Key) -> Option<usize> {
        self.key_index(key)
    }

    pub fn fate(&self, message: &SentMessage) -> Delivery {
        self.delivery(message)
    }
}

#[doc(hidden)]
impl RunOutcome {
    pub fn again(&self) -> String {
        self.replay_command()
    }
}

#[doc(hidden)]
impl Seeds {
    pub const Unsaid: Seeds = Seeds::Default;
}

#[doc(hidden)]
impl SiblingChecker {
    pub fn has(&self, key: &Key) -> bool {
        self.applies_to(key)
    }

    pub fn asked(&mut self, request: &Request) {
        self.submitted(request)
    }

    pub fn met(&mut self, key: &Key, version: &Version) {
        self.add_version(key, version)
    }
}

#[doc(hidden)]
impl SimDisk {
    pub fn die_at_sync(&self, count: u64, when: SyncCrash) {
        self.crash_at_sync(count, when)
    }
}

#[doc(hidden)]
impl Trace {
    pub fn with_watch(self, observer: Box<dyn TraceObserver>) -> Trace {
        self.with_observer(observer)
    }

    pub fn is_looked_at_closely(&self) -> bool {
        self.wants_details()
    }

    pub fn tell(&mut self, at: Duration, node: Option<usize>, detail: &TraceDetail<'_>) {
        self.record_detail(at, node, detail)
    }
}

#[doc(hidden)]
impl TrueState {
    pub const Lives: TrueState = TrueState::Running;
    pub const LivesSlowly: TrueState = TrueState::RunningSlowly;
    pub const Unjudged: TrueState = TrueState::Removed;
}

#[doc(hidden)]
impl VersionRank {
    pub fn of_written(id: &VersionId, tombstone: bool) -> VersionRank {
        Self::of_acked(id, tombstone)
    }
}
