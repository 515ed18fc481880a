//! The reads and writes of each key and element.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;

use crate::history::{Change, Context, Found, Lifetime, Outcome, Stamp};

/// The place and the time of a read or a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Moment {
    pub node: usize,
    pub began: Duration,
    /// A write without an answer can take effect until its process ends.
    pub ended: Duration,
    /// Its position in the history.
    pub operation: usize,
    /// Its position within that operation.
    pub step: usize,
    /// Whether the keeper of a queue or a condition may have run it.
    pub is_routed: bool,
}

/// The types of collections. Each hides those after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Hash,
    Set,
    SortedSet,
    List,
    Stream,
}

/// The part of a key that a write changes.
#[derive(Clone, Debug)]
pub(crate) enum Target {
    /// Its string, and all its elements.
    Key,
    /// One element. The items of a list go by their values.
    Element(Kind, Bytes),
    /// Any elements of this type.
    Elements(Kind),
}

#[derive(Clone, Debug)]
pub(crate) struct Write {
    pub at: Moment,
    pub change: Change,
    pub context: Context,
    pub outcome: Outcome,
    /// Whether a delete removes only what its node shows. Otherwise it is a version with a timestamp of its own.
    pub is_observed: bool,
    /// Whether such a delete also removes a string that its node takes for expired.
    pub ends_expired: bool,
    /// Whether it had the condition that its key is absent.
    pub creates: bool,
    /// Whether it has pushed an item to the right end of a list.
    pub is_append: bool,
    /// The least and the greatest timestamp that it can have.
    pub stamps: (Stamp, Stamp),
    /// The reads that have returned it, and so prove that their nodes had it.
    pub sightings: RefCell<Vec<Moment>>,
}

/// The writes of a string or an element, each kind in the order of their beginnings.
#[derive(Debug, Default)]
pub(crate) struct Register {
    pub puts: Vec<Write>,
    pub patches: Vec<Write>,
    pub deletes: Vec<Write>,
    pub adds: Vec<Write>,
}

#[derive(Debug, Default)]
pub(crate) struct KeyFacts {
    pub string: Register,
    pub elements: BTreeMap<Kind, BTreeMap<Bytes, Register>>,
    /// Removals of unknown elements.
    pub trims: BTreeMap<Kind, Vec<Write>>,
    /// The writes that set or lift a deadline, other than puts.
    pub renewals: Vec<Write>,
    pub evictions: Vec<Write>,
    /// The ids that it has given to entries of its stream, or to jobs.
    pub numbers: Vec<(Moment, Bytes)>,
    /// The beginning of the first command whose effect the judge does not know.
    pub unknown_since: Option<Duration>,
    pub reads: Vec<Read>,
}

#[derive(Clone, Debug)]
pub(crate) struct Read {
    pub at: Moment,
    pub is_majority: bool,
    pub seen: Seen,
}

/// The content of an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    String(Found),
    Element(Kind, Bytes, Option<Bytes>),
    /// All elements with their values.
    Elements(Kind, Vec<(Bytes, Bytes)>),
    Count(Kind, usize),
    /// The error of a command for this type, or for strings.
    WrongType(Option<Kind>),
}

#[derive(Debug, Default)]
pub(crate) struct Keys {
    pub facts: BTreeMap<Bytes, KeyFacts>,
    /// The beginning of the first unknown command that may have changed any key.
    pub unknown_since: Option<Duration>,
}

impl Write {
    pub fn new(at: Moment, change: Change, outcome: Outcome) -> Write {
        Write {
            at,
            change,
            context: Context::Held,
            outcome,
            is_observed: false,
            ends_expired: false,
            creates: false,
            is_append: false,
            stamps: (Stamp(0, 0), Stamp(u64::MAX, 0)),
            sightings: RefCell::default(),
        }
    }

    /// Whether its node had not taken the last policy of the key yet.
    pub fn is_former(&self) -> bool {
        self.context == Context::FormerPolicy
    }

    pub fn is_acknowledged(&self) -> bool {
        matches!(self.outcome, Outcome::Stored { .. })
    }

    /// Whether the answer to an operation has shown it.
    pub fn was_sighted_in(&self, at: Moment) -> bool {
        self.sightings.borrow().iter().any(|read| read.operation == at.operation)
    }

    /// The number of nodes that are known to have stored it.
    pub fn copies(&self) -> usize {
        if let Outcome::Stored { copies, .. } = self.outcome { copies } else { 0 }
    }

    pub fn stamp(&self) -> Option<Stamp> {
        match self.outcome {
            Outcome::Stored { stamp, .. } | Outcome::TimedOut(stamp) => stamp,
            Outcome::Unknown => None,
        }
    }

    pub fn value(&self) -> Option<&Bytes> {
        if let Change::Put(value, _) = &self.change { Some(value) } else { None }
    }

    pub fn lifetime(&self) -> Lifetime {
        match self.change {
            Change::Put(_, lifetime) | Change::Add(_, lifetime) | Change::Expire(lifetime) => lifetime,
            Change::Patch(..) | Change::Delete => Lifetime::Keep,
        }
    }

    pub fn ttl(&self) -> Option<Duration> {
        if let Lifetime::For(ttl) = self.lifetime() { Some(ttl) } else { None }
    }
}

impl Register {
    pub fn lists(&self) -> [&[Write]; 4] {
        [&self.puts, &self.patches, &self.deletes, &self.adds]
    }

    pub fn len(&self) -> usize {
        self.lists().iter().map(|list| list.len()).sum()
    }
}

impl Keys {
    pub fn key(&mut self, key: &Bytes) -> &mut KeyFacts {
        self.facts.entry(key.clone()).or_default()
    }

    pub fn add_write(&mut self, key: &Bytes, target: Target, write: Write) {
        let facts = self.key(key);
        let sets_deadline = matches!(write.change, Change::Add(..) | Change::Expire(_));
        if sets_deadline && write.lifetime() != Lifetime::Keep {
            facts.renewals.push(write.clone());
        }
        let register = match target {
            Target::Key => &mut facts.string,
            Target::Element(kind, name) => facts.elements.entry(kind).or_default().entry(name).or_default(),
            Target::Elements(kind) => return facts.trims.entry(kind).or_default().push(write),
        };
        match write.change {
            Change::Put(..) => register.puts.push(write),
            Change::Patch(..) => register.patches.push(write),
            Change::Delete => register.deletes.push(write),
            Change::Add(..) => register.adds.push(write),
            Change::Expire(_) => {}
        }
    }
}
