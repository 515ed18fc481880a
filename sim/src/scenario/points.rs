//! Points: the messages and replies of a node that can trigger a fault.
//!
//! A fault that is triggered by a point can reach states that a fault at a random time rarely reaches, such as a
//! power loss between two parts of a transfer.

use std::fmt;

use reknit::internals::node::Output;
use reknit::internals::protocol::Message;

/// Names of all points, and what a node does there.
///
/// Random runs draw a point by its position, so new points go to the end. The last ones need placement rules.
pub const POINTS: &[(&str, &str)] = &[
    ("reply", "answers a client"),
    ("push", "pushes its own writes to a peer"),
    ("durable", "confirms that a peer's writes are durable"),
    ("pull", "asks a peer for the next step of a transfer"),
    ("step", "sends one part of a transfer"),
    ("step-end", "ends a step of a transfer"),
    ("vote-request", "asks members which of two colliding values they stored first"),
    ("vote-reply", "answers such a question"),
    ("member-table", "sends its member table"),
    ("gossip", "gossips membership changes"),
    ("probe-request", "asks a member to probe a suspect"),
    ("handshake", "opens a handshake"),
    ("sync-open", "opens a sync session"),
    ("sync-message", "sends a sync message"),
    ("repair", "repairs a stale copy that a read found"),
    ("forwarded-request", "forwards a request to a node that holds its key"),
    ("forwarded-reply", "answers such a request"),
    ("partition-gaining", "begins to copy a partition"),
    ("partition-gained", "has all data of a partition"),
    ("partition-losing", "begins to hand off a partition"),
    ("partition-lost", "has dropped a partition"),
];

/// The position of the first point that needs placement rules.
const FIRST_PLACED: usize = 15;

/// A point, by its position in [`POINTS`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point(usize);

impl Point {
    /// All points, in the order of [`POINTS`].
    pub fn all() -> impl Iterator<Item = Point> {
        (0..POINTS.len()).map(Point)
    }

    /// Whether only nodes with placement rules reach this point.
    pub(crate) fn needs_placement(self) -> bool {
        self.0 >= FIRST_PLACED
    }

    /// The point of this name.
    pub fn named(name: &str) -> Option<Point> {
        POINTS.iter().position(|(known, _)| *known == name).map(Point)
    }

    /// The name, as scenarios write it.
    pub fn name(self) -> &'static str {
        POINTS[self.0].0
    }

    /// Whether a node reaches this point with this output.
    pub fn is_met_by(self, output: &Output) -> bool {
        let name = match output {
            Output::Reply { .. } => Some("reply"),
            Output::Send { message: Message::Bundle(messages), .. } => {
                return messages.iter().any(|message| name_of(message) == Some(self.name()));
            }
            Output::Send { message, .. } => name_of(message),
            Output::Event(event) => self.needs_placement().then_some(event.name),
            Output::Stop => None,
        };
        name == Some(self.name())
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// The name of the point that a node reaches when it sends this message, if there is one.
fn name_of(message: &Message) -> Option<&'static str> {
    match message {
        Message::Data(message) | Message::TestifiedData(message, _) => name_of(&message.data),
        Message::Partition(message) => name_of(&message.message),
        Message::ForwardedRequest(_) => Some("forwarded-request"),
        Message::ForwardedReply(_) => Some("forwarded-reply"),
        Message::Push(_) => Some("push"),
        Message::Durable(_) => Some("durable"),
        Message::Pull(_) | Message::KeyPull(..) => Some("pull"),
        Message::Step(_) => Some("step"),
        Message::StepEnd(_) | Message::KeyStepEnd(..) => Some("step-end"),
        Message::VoteRequest(_) => Some("vote-request"),
        Message::VoteReply(_) | Message::ValueVote(..) => Some("vote-reply"),
        Message::MemberTable(_) => Some("member-table"),
        Message::Gossip(_) => Some("gossip"),
        Message::ProbeRequest(_) => Some("probe-request"),
        Message::Handshake(_) | Message::LeveledHandshake(_, _) => Some("handshake"),
        Message::SyncOpen(_) => Some("sync-open"),
        Message::Sync(_) => Some("sync-message"),
        Message::Repair(_) => Some("repair"),
        _ => None,
    }
}
