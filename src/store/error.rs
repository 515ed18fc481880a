//! The errors of a store.

use std::fmt;

use super::holds::HoldWait;
use crate::driver::{MAILBOX_MAX, NoAnswer};
use crate::model::keeper::KeeperRole;
use crate::model::key_scope::KeyScope;
use crate::model::{Key, KeyError, Mode, NamedRefusal, Refusal, Reply};
use crate::storage::StorageError;

/// The reason why a store did not carry out a call. Its text says what happened, and what to do.
#[derive(Clone, Debug)]
pub struct StoreError(Box<ErrorDetails>);

#[derive(Clone, Debug)]
struct ErrorDetails {
    cause: Cause,
    text: String,
    detour: Option<Detour>,
}

/// The way in which a transaction goes on after a run that has changed nothing.
#[derive(Clone, Debug)]
pub(crate) enum Detour {
    /// At the keeper of this key, or at a node that holds it. The run has used these keys.
    Keeper(Key, KeyScope, KeeperRole),
    /// Here, after the transactions with these keys that are away.
    Held(KeyScope, HoldWait),
    /// At the same node, once the caller holds these keys back, too.
    Unheld(KeyScope),
    /// At the same node, with the sources of its scripts.
    UnknownScript,
    /// At the same node, once no bulk data lies between.
    Backlog,
    /// Here, on a blocking thread.
    LongRead,
    /// Here, once the client has room for a reply of this size.
    Room(usize),
}

/// The kinds of [`StoreError`] that a program treats differently.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
#[non_exhaustive]
pub enum StoreErrorKind {
    /// An argument is invalid or exceeds a limit, or the key's conflict policy does not allow the call. Nothing was
    /// changed.
    Invalid,
    /// A condition is false. Nothing was changed.
    ConditionFailed,
    /// The key has concurrent values, and a write has to replace them first. Nothing was changed.
    Conflict,
    /// The node cannot do this now, for example because it is still copying data. Nothing was changed; try again.
    Unavailable,
    /// The node stopped, or an answer did not arrive in time. A write may have been carried out.
    Unconfirmed,
    /// The disk failed, or a record fails its checksum.
    Storage,
    /// A bug.
    Internal,
}

/// The exact cause of an error. Each protocol maps it to its own codes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Refused(Refusal),
    Key(KeyError),
    /// A value or an answer exceeds this limit.
    TooLarge(usize),
    /// Another argument is invalid.
    Argument,
    Cursor,
    Siblings,
    /// This many calls of the same kind are in progress.
    Busy(usize),
    Stopped,
    Timeout,
    Storage,
    Unauthorized,
    Forbidden,
    Internal,
}

impl StoreError {
    /// The kind of error.
    pub fn kind(&self) -> StoreErrorKind {
        match self.cause() {
            Cause::Refused(refusal) => kind_of(refusal),
            Cause::Key(_)
            | Cause::TooLarge(_)
            | Cause::Argument
            | Cause::Cursor
            | Cause::Unauthorized
            | Cause::Forbidden => StoreErrorKind::Invalid,
            Cause::Siblings => StoreErrorKind::Conflict,
            Cause::Busy(_) => StoreErrorKind::Unavailable,
            Cause::Stopped | Cause::Timeout => StoreErrorKind::Unconfirmed,
            Cause::Storage => StoreErrorKind::Storage,
            Cause::Internal => StoreErrorKind::Internal,
        }
    }

    pub(crate) fn new(cause: Cause, text: impl Into<String>) -> StoreError {
        StoreError(Box::new(ErrorDetails { cause, text: text.into(), detour: None }))
    }

    pub(crate) fn cause(&self) -> &Cause {
        &self.0.cause
    }

    pub(crate) fn is_condition_failed(&self) -> bool {
        self.kind() == StoreErrorKind::ConditionFailed
    }

    pub(crate) fn wrong_type() -> StoreError {
        Refusal::from(NamedRefusal::WrongType).into()
    }

    /// Whether the key holds another type than the call needs. The kind is then `Invalid`.
    pub fn is_wrong_type(&self) -> bool {
        self.is(NamedRefusal::WrongType)
    }

    pub(crate) fn is_corrupt(&self) -> bool {
        matches!(self.cause(), Cause::Refused(Refusal::Corrupt))
    }

    pub(crate) fn is(&self, named: NamedRefusal) -> bool {
        matches!(self.cause(), Cause::Refused(refusal) if refusal.is(named))
    }

    pub(crate) fn lacking(key: &Key) -> StoreError {
        Detour::Keeper(key.clone(), KeyScope::default(), KeeperRole::Queues).into()
    }

    /// The error of a condition that another node has to decide.
    pub(super) fn undecided(key: &Key, role: KeeperRole) -> StoreError {
        Detour::Keeper(key.clone(), KeyScope::default(), role).into()
    }

    pub(crate) fn detour(&self) -> Option<&Detour> {
        self.0.detour.as_ref()
    }

    /// A transaction with a collection has changed nothing, because it must run at a node that holds this key.
    pub(crate) fn needs_keeper(&self) -> Option<&Key> {
        if let Detour::Keeper(key, ..) = self.detour()? { Some(key) } else { None }
    }

    pub(crate) fn is_long_read(&self) -> bool {
        matches!(self.detour(), Some(Detour::LongRead))
    }

    pub(crate) fn needs_room(&self) -> bool {
        matches!(self.detour(), Some(Detour::Room(_)))
    }

    /// The error for a reply of the wrong kind, which is a bug.
    pub(crate) fn unexpected(reply: &Reply) -> StoreError {
        StoreError::new(Cause::Internal, format!("unexpected reply from the node: {reply:?}"))
    }

    pub(super) fn panicked() -> StoreError {
        StoreError::new(Cause::Internal, "a thread panicked; the node's log has the details")
    }

    /// This node may lack some of the keys.
    pub(super) fn filling() -> StoreError {
        Refusal::Mode(Mode::Syncing).into()
    }

    pub(super) fn corrupt(key: &Key) -> StoreError {
        StoreError::new(Cause::Refused(Refusal::Corrupt), format!("the record of {key} fails its checksum"))
    }

    pub(super) fn siblings(key: &Key, count: usize) -> StoreError {
        StoreError::new(Cause::Siblings, format!("{key} has {count} concurrent values"))
    }
}

fn kind_of(refusal: &Refusal) -> StoreErrorKind {
    match refusal {
        Refusal::Condition { .. } => StoreErrorKind::ConditionFailed,
        Refusal::Heads { .. } | Refusal::HistoryFull { .. } | Refusal::TooManySiblings { .. } => {
            StoreErrorKind::Conflict
        }
        Refusal::AckAboveMembers { .. }
        | Refusal::Policy(_)
        | Refusal::Member(_)
        | Refusal::NotInteger
        | Refusal::NotDecimal
        | Refusal::Overflow
        | Refusal::TooLargeToForward(_) => StoreErrorKind::Invalid,
        Refusal::AckTimeout { .. } | Refusal::Silent(_) => StoreErrorKind::Unconfirmed,
        Refusal::Corrupt => StoreErrorKind::Storage,
        Refusal::Mode(_)
        | Refusal::NotMember(_)
        | Refusal::DiskFull
        | Refusal::ReadTimeout { .. }
        | Refusal::TooManyPending { .. }
        | Refusal::TooManyOrigins { .. }
        | Refusal::NotServing(_)
        | Refusal::Unserved { .. } => StoreErrorKind::Unavailable,
    }
}

impl fmt::Display for StoreError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.text)
    }
}

impl std::error::Error for StoreError {}

impl From<Detour> for StoreError {
    fn from(detour: Detour) -> StoreError {
        let text = match &detour {
            Detour::Keeper(key, ..) => {
                format!("this node does not have all of {key} now; retry soon or use another node")
            }
            _ => "the node that holds these keys is busy; nothing was changed".to_owned(),
        };
        let cause = match detour {
            Detour::Room(bytes) => Cause::Busy(bytes),
            _ => Cause::Refused(Refusal::Mode(Mode::Syncing)),
        };
        StoreError(Box::new(ErrorDetails { cause, text, detour: Some(detour) }))
    }
}

#[doc(hidden)]
impl From<Refusal> for StoreError {
    fn from(refusal: Refusal) -> StoreError {
        let text = match &refusal {
            Refusal::NotMember(reason) => reason.clone(),
            Refusal::DiskFull => "the disk of this node is full; write to another node".into(),
            Refusal::Mode(Mode::ReadOnly) => "this node is read-only; write to another node".into(),
            Refusal::Mode(Mode::Draining) => "this node is stopping; write to another node".into(),
            Refusal::Mode(Mode::Syncing) => {
                "this node is still doing its initial sync; retry soon or use another node".into()
            }
            Refusal::Condition { found: None } => "the key has no value, or has a collection".into(),
            Refusal::Condition { found: Some(id) } => {
                format!("the key has version \"{}\"", id.uuid)
            }
            Refusal::AckTimeout { acked, asked, .. } => {
                format!("stored on this node; {acked} of {asked} nodes confirmed the write in time")
            }
            other => other.to_string(),
        };
        StoreError::new(Cause::Refused(refusal), text)
    }
}

#[doc(hidden)]
impl From<NoAnswer> for StoreError {
    fn from(error: NoAnswer) -> StoreError {
        match error {
            NoAnswer::Busy => {
                let text = format!("{MAILBOX_MAX} requests already wait for the node; nothing was changed");
                StoreError::new(Cause::Busy(MAILBOX_MAX), text)
            }
            NoAnswer::Stopped => StoreError::new(Cause::Stopped, error.to_string()),
        }
    }
}

#[doc(hidden)]
impl From<StorageError> for StoreError {
    fn from(error: StorageError) -> StoreError {
        StoreError::new(Cause::Storage, error.to_string())
    }
}

#[doc(hidden)]
impl From<KeyError> for StoreError {
    fn from(error: KeyError) -> StoreError {
        StoreError::new(Cause::Key(error.clone()), error.to_string())
    }
}
