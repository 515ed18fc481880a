//! The changes of one key in a transaction: a new value or a delete, then increments, then a new deadline.
//!
//! An increment never becomes part of a value, because those of other nodes would not add up with it.

use std::time::Duration;

use bytes::Bytes;

use super::requests::{BYTES_TYPE, delete, put};
use crate::model::steps::{AtomicStep, StepAction};
use crate::model::{Amount, Condition, Key, Lifetime, Refusal, Request, Version, WallTime};

/// The value that a key shows.
#[derive(Clone, Debug)]
pub(crate) struct LiveValue {
    pub bytes: Bytes,
    pub content_type: String,
    pub deadline: Option<WallTime>,
}

impl LiveValue {
    /// A value whose writer names no media type.
    pub fn new(bytes: Bytes, deadline: Option<WallTime>) -> LiveValue {
        LiveValue { bytes, content_type: BYTES_TYPE.to_owned(), deadline }
    }

    /// The value of a row of a collection.
    pub(super) fn bare(bytes: Bytes) -> LiveValue {
        LiveValue { bytes, content_type: String::new(), deadline: None }
    }
}

impl From<Version> for LiveValue {
    fn from(version: Version) -> LiveValue {
        LiveValue { bytes: version.value, content_type: version.content_type, deadline: version.expires_at }
    }
}

/// A number to add.
#[derive(Clone, Copy, Debug)]
pub(crate) enum NumberIncrement {
    Integer(i64),
    Decimal(Amount),
}

impl NumberIncrement {
    /// The text that the node will show after this increment.
    pub(super) fn sum(self, old: Option<&LiveValue>) -> Result<Bytes, Refusal> {
        let old = old.map(|old| &old.bytes[..]);
        let sum = match self {
            NumberIncrement::Integer(delta) => Amount::add_integer(old, delta)?,
            NumberIncrement::Decimal(delta) => Amount::add_decimal(old, delta)?,
        };
        Ok(sum.to_string().into())
    }
}

/// The write with which an edit begins.
enum EditBase {
    Stored,
    Deleted,
    /// The bytes before the increments.
    Put(Bytes),
}

pub(super) struct KeyEdit {
    /// The value after all changes.
    pub value: Option<LiveValue>,
    base: EditBase,
    increments: Vec<NumberIncrement>,
    has_new_deadline: bool,
}

impl KeyEdit {
    /// No change of a stored value yet.
    pub fn of(value: Option<LiveValue>) -> KeyEdit {
        KeyEdit { value, base: EditBase::Stored, increments: Vec::new(), has_new_deadline: false }
    }

    pub fn put(value: LiveValue) -> KeyEdit {
        KeyEdit { base: EditBase::Put(value.bytes.clone()), ..KeyEdit::of(Some(value)) }
    }

    pub fn delete() -> KeyEdit {
        KeyEdit { base: EditBase::Deleted, ..KeyEdit::of(None) }
    }

    pub fn add(&mut self, increment: NumberIncrement, sum: Bytes) {
        self.value.get_or_insert_with(|| LiveValue::new(Bytes::new(), None)).bytes = sum;
        if let (Some(NumberIncrement::Integer(last)), NumberIncrement::Integer(next)) =
            (self.increments.last_mut(), increment)
            && let Some(both) = last.checked_add(next)
        {
            *last = both;
        } else {
            self.increments.push(increment);
        }
    }

    pub fn expire(&mut self, deadline: Option<WallTime>) {
        self.value.iter_mut().for_each(|value| value.deadline = deadline);
        self.has_new_deadline = true;
    }

    /// Makes it a single action. Only a new deadline alone stays as it is, because the bytes of the value may be unread.
    pub fn join(&mut self) {
        if !self.is_only_deadline() {
            *self = self.value.take().map_or_else(KeyEdit::delete, KeyEdit::put);
        }
    }

    pub fn deadline(&self) -> Option<WallTime> {
        self.value.as_ref()?.deadline
    }

    /// Whether it begins with a write or a delete of the whole value.
    pub fn replaces(&self) -> bool {
        !matches!(self.base, EditBase::Stored)
    }

    pub fn is_only_deadline(&self) -> bool {
        matches!(self.base, EditBase::Stored) && self.increments.is_empty()
    }

    /// About the size of its steps.
    pub fn size(&self, key: &Key) -> usize {
        let value = if let EditBase::Put(bytes) = &self.base { bytes.len() } else { 0 };
        value + (key.as_bytes().len() + 48) * self.increments.len().max(1)
    }

    /// The actions in order. `ttl` is the time until the deadline.
    pub fn into_actions(self, ttl: Option<Duration>) -> impl Iterator<Item = StepAction> {
        let expire = self.has_new_deadline.then(|| StepAction::Expire(lifetime(ttl)));
        let (first, last) = match self.base {
            EditBase::Stored => (None, expire),
            EditBase::Deleted => (Some(StepAction::Delete), expire),
            EditBase::Put(value) => {
                let content_type = self.value.map(|value| value.content_type).unwrap_or_default();
                (Some(StepAction::Put { value, content_type, ttl }), None)
            }
        };
        let increments = self.increments.into_iter().map(|increment| match increment {
            NumberIncrement::Integer(delta) => StepAction::Add(delta),
            NumberIncrement::Decimal(delta) => StepAction::AddDecimal(delta),
        });
        first.into_iter().chain(increments).chain(last)
    }
}

fn lifetime(ttl: Option<Duration>) -> Lifetime {
    ttl.map_or(Lifetime::Forever, Lifetime::For)
}

/// The request for a single step. It is cheaper than atomic steps.
pub(super) fn single_request(step: AtomicStep) -> Request {
    let (key, condition, keep) = (step.key, Condition::from(step.condition), Lifetime::Keep);
    match step.action {
        StepAction::Put { value, content_type, ttl } => put(key, value, content_type, ttl, condition),
        StepAction::Delete if key.row_part().is_none() => delete(key, condition),
        StepAction::Add(delta) => Request::Add { key, delta, lifetime: keep, condition },
        StepAction::AddDecimal(delta) => Request::AddDecimal { key, delta, lifetime: keep, condition },
        StepAction::Expire(lifetime) => Request::Expire { key, lifetime, condition },
        action @ (StepAction::Check | StepAction::Read | StepAction::Delete) => {
            Request::Atomic { steps: vec![AtomicStep { key, condition: step.condition, action }] }
        }
    }
}
