//! The arguments of an embedding program: mutations, and the options of reads and listings.

use std::time::Duration;

use bytes::Bytes;

use super::error::{Cause, StoreError};
use super::list::{LIMIT_MAX, ListQuery};
use super::requests::BYTES_TYPE;
use super::value::Tag;
use crate::model::steps::{AtomicStep, StepAction, StepCondition};
use crate::model::{Key, KeyError};

/// A change of one key, or a condition on it. [`Store::apply`](crate::Store::apply) carries it out, and reports invalid
/// arguments.
///
/// ```
/// use std::time::Duration;
/// use reknit::Mutation;
///
/// let login = Mutation::put("sessions/4711", "anna").ttl(Duration::from_secs(3600)).if_absent();
/// ```
#[derive(Clone, Debug)]
#[must_use = "a mutation does nothing until `Store::apply` gets it"]
pub struct Mutation {
    step: Result<AtomicStep, StoreError>,
    pub(super) on_majority: bool,
}

impl Mutation {
    /// Writes a value. It replaces all values that the node has of this key.
    pub fn put(key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> Mutation {
        Mutation::new(
            key,
            StepAction::Put { value: value.into(), content_type: BYTES_TYPE.to_owned(), ttl: None },
        )
    }

    /// Deletes a key, even if it has no value.
    pub fn delete(key: impl AsRef<[u8]>) -> Mutation {
        Mutation::new(key, StepAction::Delete)
    }

    /// Adds to the integer in a key, as [`Store::increment`](crate::Store::increment) does.
    pub fn increment(key: impl AsRef<[u8]>, by: i64) -> Mutation {
        Mutation::new(key, StepAction::Add(by))
    }

    /// Changes nothing. With a condition, it guards the other mutations of its call.
    pub fn check(key: impl AsRef<[u8]>) -> Mutation {
        Mutation::new(key, StepAction::Check)
    }

    /// Requires that the key has no value. It replaces an earlier condition.
    pub fn if_absent(self) -> Mutation {
        self.with_condition(StepCondition::Absent)
    }

    /// Requires that the key has this tag. It replaces an earlier condition.
    pub fn if_tag(self, tag: Tag) -> Mutation {
        self.with_condition(StepCondition::Matches(tag.0))
    }

    /// Lets the value of a put expire after this time, at most 3653 days.
    pub fn ttl(self, time: Duration) -> Mutation {
        self.with_put("a time to live", |_, ttl| *ttl = Some(time))
    }

    /// Sets the media type of a put. The default is `application/octet-stream`.
    pub fn content_type(self, media_type: impl Into<String>) -> Mutation {
        let media_type: String = media_type.into();
        // HTTP clients get it as a header.
        if !media_type.contains('/') || media_type.contains(|c: char| !c.is_ascii() || c.is_ascii_control()) {
            return Mutation { step: Err(invalid(format!("{media_type:?} is not a media type"))), ..self };
        }
        self.with_put("a media type", |content_type, _| *content_type = media_type)
    }

    /// Waits up to five seconds until a majority of the key's nodes has stored a put or a delete. It must be the only
    /// mutation of its call. A condition then has one winner during failures, too, and a side without a majority stores nothing.
    pub fn on_majority(self) -> Mutation {
        Mutation { on_majority: true, ..self }
    }

    fn new(key: impl AsRef<[u8]>, action: StepAction) -> Mutation {
        let step = parse_key(key).map(|key| AtomicStep { key, condition: StepCondition::None, action });
        Mutation { step, on_majority: false }
    }

    fn with_condition(self, condition: StepCondition) -> Mutation {
        Mutation { step: self.step.map(|step| AtomicStep { condition, ..step }), ..self }
    }

    fn with_put(self, what: &str, set: impl FnOnce(&mut String, &mut Option<Duration>)) -> Mutation {
        let step = self.step.and_then(|mut step| {
            let StepAction::Put { content_type, ttl, .. } = &mut step.action else {
                return Err(invalid(format!("only a put can have {what}")));
            };
            set(content_type, ttl);
            Ok(step)
        });
        Mutation { step, ..self }
    }

    pub(super) fn into_step(self) -> Result<AtomicStep, StoreError> {
        self.step
    }
}

/// Options of [`Store::get_all`](crate::Store::get_all). By default, it reads from one node.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct ReadOptions {
    pub(super) on_majority: bool,
}

impl ReadOptions {
    /// Reads from a majority of the key's nodes, and repairs outdated copies. It returns every write that
    /// [`Mutation::on_majority`] has confirmed, or a later one.
    pub fn on_majority(self) -> ReadOptions {
        ReadOptions { on_majority: true }
    }
}

/// The keys that [`Store::list`](crate::Store::list) returns.
#[derive(Clone, Debug)]
#[must_use]
pub struct ListOptions(pub(super) ListQuery);

impl ListOptions {
    /// All keys that start with `prefix`, in ascending order of their bytes, up to 1000 on a page.
    pub fn prefix(prefix: impl AsRef<[u8]>) -> ListOptions {
        ListOptions(ListQuery {
            prefix: key_part(&prefix).to_vec(),
            limit: LIMIT_MAX,
            ..ListQuery::default()
        })
    }

    /// Leaves out the keys before this one.
    pub fn start(self, key: impl AsRef<[u8]>) -> ListOptions {
        ListOptions(ListQuery { start: Some(key_part(&key).to_vec()), ..self.0 })
    }

    /// Leaves out this key and all after it.
    pub fn end(self, key: impl AsRef<[u8]>) -> ListOptions {
        ListOptions(ListQuery { end: Some(key_part(&key).to_vec()), ..self.0 })
    }

    /// Groups the keys that contain this delimiter after the prefix, like the files of a folder.
    pub fn delimiter(self, delimiter: impl AsRef<[u8]>) -> ListOptions {
        ListOptions(ListQuery { delimiter: delimiter.as_ref().to_vec(), ..self.0 })
    }

    /// Sets the maximum number of keys and groups on a page. It is kept between 1 and 1000.
    pub fn limit(self, count: usize) -> ListOptions {
        ListOptions(ListQuery { limit: count.clamp(1, LIMIT_MAX), ..self.0 })
    }

    /// Lists in descending order.
    pub fn reverse(self) -> ListOptions {
        ListOptions(ListQuery { reverse: true, ..self.0 })
    }

    /// Returns empty values, so that more keys fit on a page.
    pub fn keys_only(self) -> ListOptions {
        ListOptions(ListQuery { keys_only: true, ..self.0 })
    }
}

pub(super) fn parse_key(key: impl AsRef<[u8]>) -> Result<Key, StoreError> {
    Key::new(Bytes::copy_from_slice(key.as_ref())).map_err(|error: KeyError| error.into())
}

/// A key or its beginning, without the optional leading slash.
pub(super) fn key_part(bytes: &impl AsRef<[u8]>) -> &[u8] {
    bytes.as_ref().strip_prefix(b"/").unwrap_or(bytes.as_ref())
}

pub(super) fn invalid(text: String) -> StoreError {
    StoreError::new(Cause::Argument, text)
}
