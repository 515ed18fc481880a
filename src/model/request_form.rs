//! Describes each request once. Routing and the gate both read this description.

use std::time::Duration;

use super::key::Key;
use super::request::{Ack, Condition, Request};
use super::steps::{AtomicStep, StepAction, StepCondition};
use super::version::Entry;

/// The properties of a request that decide where and when it runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestForm<'a> {
    pub target: RequestTarget<'a>,
    /// The nodes that have to take part.
    pub ack: Ack,
    /// The time that the request allows for them.
    pub timeout: Duration,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum RequestTarget<'a> {
    Key(&'a Key, KeyAccess<'a>),
    Steps(&'a [AtomicStep]),
    Entries(&'a [Entry]),
    /// It reads many keys, with one part for each partition or node. If a part fails, all are sent again.
    Partitions,
    /// A cursor that one node keeps.
    Cursor,
    /// The node that receives it. Such a request is never forwarded.
    Node,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum KeyAccess<'a> {
    /// It asks about the key, but not for its row.
    Inspects,
    Reads,
    /// It writes this value without a condition.
    Sets(&'a [u8]),
    /// It deletes without a condition.
    Deletes,
    /// It has a condition, or computes a new value from the old one.
    Builds,
}

impl<'a> RequestForm<'a> {
    fn of(target: RequestTarget<'a>) -> RequestForm<'a> {
        RequestForm { target, ack: Ack::Local, timeout: Duration::ZERO }
    }

    fn waiting(self, ack: Ack, timeout: Duration) -> RequestForm<'a> {
        RequestForm { ack, timeout, ..self }
    }
}

impl Request {
    pub(crate) fn form(&self) -> RequestForm<'_> {
        use KeyAccess::{Builds, Deletes, Inspects, Reads, Sets};
        let on = |key, access| RequestForm::of(RequestTarget::Key(key, access));
        let unless_conditional = |condition: &Condition, access| match condition {
            Condition::None | Condition::Saw(_) => access,
            _ => Builds,
        };
        let partitions = RequestForm::of(RequestTarget::Partitions);
        match self {
            Request::Put { key, value, condition, ack, timeout, .. } => {
                on(key, unless_conditional(condition, Sets(value))).waiting(*ack, *timeout)
            }
            Request::Delete { key, condition, ack, timeout } => {
                on(key, unless_conditional(condition, Deletes)).waiting(*ack, *timeout)
            }
            Request::Patch { key, ack, timeout, .. } => on(key, Builds).waiting(*ack, *timeout),
            Request::Add { key, .. } | Request::AddDecimal { key, .. } | Request::Expire { key, .. } => {
                on(key, Builds)
            }
            Request::Get { key } => on(key, Reads),
            Request::Read { key, asked, timeout } => on(key, Reads).waiting(*asked, *timeout),
            Request::GetAfter { key, .. } | Request::HistoryPiece { key, .. } | Request::Explain { key } => {
                on(key, Inspects)
            }
            Request::Atomic { steps } => RequestForm::of(RequestTarget::Steps(steps)),
            Request::Import { entries } => RequestForm::of(RequestTarget::Entries(entries)),
            Request::List { .. }
            | Request::Changes { .. }
            | Request::Count { .. }
            | Request::ListLive { .. }
            | Request::CountLive { .. }
            | Request::CountCopies { .. } => partitions,
            Request::Cursor { .. } => RequestForm::of(RequestTarget::Cursor),
            Request::KeepCursor { .. }
            | Request::Members
            | Request::Status
            | Request::Join { .. }
            | Request::SeedFound { .. }
            | Request::Leave { .. }
            | Request::Stay
            | Request::Revoke { .. }
            | Request::Remove { .. }
            | Request::Drain
            | Request::SetMode { .. }
            | Request::Rekey { .. }
            | Request::SetCertified { .. }
            | Request::SetRepairs { .. }
            | Request::Retime { .. }
            | Request::Sync { .. }
            | Request::Partitions { .. }
            | Request::PlacementProblems
            | Request::Procedure(_)
            | Request::Broadcast(_)
            | Request::Listen
            | Request::Copies { .. }
            | Request::AwaitCopies { .. }
            | Request::AwaitLastWrite { .. }
            | Request::RecentWrites { .. }
            | Request::AwaitChanges { .. }
            | Request::Offer(_)
            | Request::Keeper(_) => RequestForm::of(RequestTarget::Node),
        }
    }

    /// The key of a request about one key.
    pub(crate) fn key(&self) -> Option<&Key> {
        match self.form().target {
            RequestTarget::Key(key, _) => Some(key),
            _ => None,
        }
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = &Key> {
        let (key, steps, entries): (_, &[AtomicStep], &[Entry]) = match self.form().target {
            RequestTarget::Key(key, _) => (Some(key), &[], &[]),
            RequestTarget::Steps(steps) => (None, steps, &[]),
            RequestTarget::Entries(entries) => (None, &[], entries),
            RequestTarget::Partitions | RequestTarget::Cursor | RequestTarget::Node => (None, &[], &[]),
        };
        key.into_iter()
            .chain(steps.iter().map(|step| &step.key))
            .chain(entries.iter().map(|entry| &entry.key))
    }

    /// Whether it writes values. Any other request that nodes forward can safely run twice.
    pub(crate) fn is_write(&self) -> bool {
        match self.form().target {
            RequestTarget::Key(_, access) => !matches!(access, KeyAccess::Inspects | KeyAccess::Reads),
            RequestTarget::Steps(steps) => steps.iter().any(AtomicStep::is_write),
            RequestTarget::Entries(_) => true,
            RequestTarget::Partitions | RequestTarget::Cursor | RequestTarget::Node => false,
        }
    }

    /// Whether it writes only if its keys are in a certain state, or returns the state that it changes.
    pub(crate) fn is_conditional(&self) -> bool {
        match self {
            Request::Put { condition, .. }
            | Request::Patch { condition, .. }
            | Request::Delete { condition, .. } => !matches!(condition, Condition::None | Condition::Saw(_)),
            Request::Atomic { steps } => {
                let reads = |step: &AtomicStep| {
                    step.condition != StepCondition::None || step.action == StepAction::Read
                };
                self.is_write() && steps.iter().any(reads)
            }
            _ => false,
        }
    }

    /// The bytes of its values and arguments.
    pub(crate) fn size(&self) -> usize {
        match self {
            Request::Put { value, .. } | Request::Patch { value, .. } => value.len(),
            Request::Atomic { steps } => steps.iter().map(AtomicStep::size).sum(),
            Request::Procedure(procedure) => procedure.size(),
            Request::Broadcast(notices) => notices.iter().map(super::notice::Notice::size).sum(),
            Request::Import { entries } => entries.iter().map(|entry| entry.version.value.len()).sum(),
            _ => 0,
        }
    }

    /// Whether it reads [many keys](RequestTarget::Partitions).
    pub(crate) fn reads_partitions(&self) -> bool {
        matches!(self.form().target, RequestTarget::Partitions)
    }
}
