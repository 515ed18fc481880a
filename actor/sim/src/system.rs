//! The trait by which a user describes a system to the simulator.

use std::ops::RangeInclusive;
use std::time::Duration;

use reknit_actor::{Actor, NodeId, Output, RemoteError};

use crate::cluster::{Call, Cluster, Violation};
use crate::follow_up::FollowUp;
use crate::parts::draws::Draws;
use crate::verb::Verb;

pub(crate) type Request<S> = <<S as System>::Actor as Actor>::Request;
pub(crate) type Reply<S> = <<S as System>::Actor as Actor>::Reply;

/// An actor with its operations and checks. Each run has a value of its own, in which `draw`, clients and checks can keep notes.
///
/// A run plays the steps of its scenario. One second after the last step, all faults end and all crashed nodes start
/// again. After [`System::SETTLE_TIME`], the simulator calls [`System::judge`].
pub trait System: Default + 'static {
    /// The actor of all nodes. [`roles!`](reknit_actor::roles) declares one that has several kinds.
    type Actor: Actor;

    /// The operations of clients.
    const VERBS: &[Verb<<Self::Actor as Actor>::Request>] = &[];
    /// The number of nodes in a random run, from 1 to 26. Their names are `a`, `b` and so on.
    const NODES: RangeInclusive<usize> = 3..=5;
    /// Other names for the first nodes of a random run, such as `primary`. Shrinking keeps these nodes.
    const NAMES: &[&str] = &[];
    /// The number of further nodes, which join during a random run. [`Actor::peers_changed`] tells the others.
    const LATER: usize = 0;
    /// The time after which a client gives up a request. A later reply is not in the history. By default, clients wait forever.
    const TIMEOUT: Option<Duration> = None;
    /// The faults of random runs. Each run has some of them.
    const FAULTS: &[Fault] = Fault::USUAL;
    /// The time of a random run in which there are faults and requests.
    const RUN_TIME: Duration = Duration::from_secs(30);
    /// The typical number of requests per second in a random run. A storm has up to five times as many.
    const REQUESTS_PER_SECOND: u32 = 3;
    /// The time without faults at the end of each run.
    const SETTLE_TIME: Duration = Duration::from_secs(30);
    /// Maximum number of messages that one node sends in the last second of a run.
    const IDLE_MESSAGES_MAX: u64 = 100;
    /// Maximum real time of one turn or check. A longer one is reported as a hang.
    const REAL_TIME_MAX: Duration = Duration::from_secs(10);
    /// Situations that a sweep must reach, or else its checks prove nothing about them. Each is the name of an actor's
    /// event, or a name given to [`Cluster::sometimes`]. A sweep of at least 50 seeds fails if one never happens.
    const SOMETIMES: &[&str] = &[];

    /// The settings of a node.
    fn config(node: &NodeId) -> <Self::Actor as Actor>::Config;

    /// Draws the next operation of a random run: a verb and its operands without the node, such as `add 5`.
    fn draw(&mut self, _draws: &mut Draws) -> Option<String> {
        None
    }

    /// Like [`System::draw`], but also chooses the node among the current members. By default, each is equally likely.
    fn draw_request(&mut self, members: &[NodeId], draws: &mut Draws) -> Option<(NodeId, String)> {
        let operation = self.draw(draws)?;
        Some((draws.pick(members).clone(), operation))
    }

    /// Lets a client react to a reply, or to the lack of one after [`System::TIMEOUT`]. `attempt` counts from 1.
    fn react(
        &mut self,
        _call: &Call<Request<Self>, Reply<Self>>,
        _attempt: u32,
        _cluster: &Cluster<Self::Actor>,
        _draws: &mut Draws,
    ) -> Option<FollowUp<Request<Self>>> {
        None
    }

    /// Lets a client react at once to an error that a real `Remote` gets, too. Without a reaction, it waits for [`System::TIMEOUT`].
    ///
    /// A node that is down or busy gives [`RemoteError::NotCarriedOut`], and the call is not in the history. One that ends before its
    /// reply, or is paused for 5 s, gives [`RemoteError::OutcomeUnknown`].
    fn react_to_error(
        &mut self,
        _call: &Call<Request<Self>, Reply<Self>>,
        _error: &RemoteError,
        _attempt: u32,
        _cluster: &Cluster<Self::Actor>,
        _draws: &mut Draws,
    ) -> Option<FollowUp<Request<Self>>> {
        None
    }

    /// Starts clients when the faults end, to show that the system serves again. Each is a [`FollowUp::next`] with its wait.
    ///
    /// They react like all others, and may begin further operations in the first half of [`System::SETTLE_TIME`]. The check
    /// `not-served` fails if the last attempt of one of their operations gets no reply. [`Cluster::history_after_faults`] has
    /// the replies.
    fn after_faults(
        &mut self,
        _cluster: &Cluster<Self::Actor>,
        _draws: &mut Draws,
    ) -> Vec<FollowUp<Request<Self>>> {
        Vec::new()
    }

    /// Checks an output as it leaves a node.
    ///
    /// # Errors
    /// The output breaks a promise.
    fn observe(&mut self, _node: &NodeId, _output: &Output<Self::Actor>) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks the cluster after each turn of a node.
    ///
    /// # Errors
    /// A promise is broken that must hold at all times.
    fn check(&mut self, _cluster: &Cluster<Self::Actor>) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks the cluster at the end of the run.
    ///
    /// # Errors
    /// A promise is broken that must hold once the faults have ended.
    fn judge(&mut self, _cluster: &Cluster<Self::Actor>) -> Result<(), Violation> {
        Ok(())
    }

    /// A few words on the state of an actor, for the picture. Equal states get the same colour.
    fn state(_actor: &Self::Actor) -> String {
        String::new()
    }
}

/// A kind of fault in random runs. A written scenario may contain any fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// Links are cut: between two groups, around one node, or in one direction.
    Partition,
    /// Messages are lost.
    Loss,
    /// Messages arrive twice.
    Duplicate,
    /// Messages take up to 20 seconds, and overtake each other.
    Delay,
    /// A node loses power: between turns, around any sync, while it sends, or during [`Actor::open`].
    Crash,
    /// A process is suspended and keeps its memory.
    Pause,
    /// Wall clocks jump and freeze, and all clocks run up to 5 % fast or slow.
    Clock,
    /// A sync returns an error. Its writes may or may not be durable.
    DiskError,
    /// Syncs take up to two seconds.
    SlowDisk,
    /// A node restarts with an empty disk. Few protocols survive this.
    Wipe,
    /// Partitions that flap, hold in one direction, or leave a ring or a bridge of one node.
    ComplexPartition,
    /// All nodes lose power and start again, one after the other.
    RollingRestart,
    /// A node loses power several times, each within a second of its start.
    CrashLoop,
    /// The nodes of [`System::LATER`] leave the cluster again, and some return with their disks.
    Leave,
}

impl Fault {
    /// The default of [`System::FAULTS`]: all faults from [`Fault::Partition`] to [`Fault::SlowDisk`].
    pub const USUAL: &[Fault] = &[
        Fault::Partition,
        Fault::Loss,
        Fault::Duplicate,
        Fault::Delay,
        Fault::Crash,
        Fault::Pause,
        Fault::Clock,
        Fault::DiskError,
        Fault::SlowDisk,
    ];

    /// Those that are not usual.
    pub(crate) const OPTIONAL: [Fault; 5] =
        [Fault::Wipe, Fault::ComplexPartition, Fault::RollingRestart, Fault::CrashLoop, Fault::Leave];
}
