//! The reason why a run fails. A smaller scenario must fail for the same one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reknit::internals::model::Key;

use crate::check::promises::{CRASH, EXPECT, LOG};
use crate::check::{Site, Violation};
use crate::trace::{TraceEvent, TraceObserver};

/// The facts about a failure that shrinking must keep.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FailureCause {
    signature: String,
    /// The place of a panic, the name of a logged error, or the wrong answer to an expectation.
    detail: String,
    /// The key of an expectation.
    key: Option<Key>,
    /// For each write of that key, its status, and the number of writes with an earlier timestamp. Writes of other keys can
    /// change this order, because they advance the clocks.
    writes: Vec<(Option<u16>, Option<usize>)>,
}

/// Notes the writes of a run.
#[derive(Clone, Default)]
pub(super) struct RequestLog(Arc<Mutex<BTreeMap<u64, LoggedWrite>>>);

struct LoggedWrite {
    key: Key,
    status: Option<u16>,
    stamp: Option<(u64, u16)>,
}

impl FailureCause {
    pub fn of(violation: &Violation, requests: &RequestLog) -> FailureCause {
        let (mut detail, mut key, mut writes) = ("", None, Vec::new());
        if [CRASH, LOG].contains(&violation.code) {
            detail = violation.text.split(": ").next().unwrap_or_default();
        } else if violation.code == EXPECT && !matches!(violation.site, Site::Phase(_)) {
            (detail, key) = (&violation.text, violation.key.clone());
            let requests = requests.0.lock().expect("no panic with the lock held");
            let own = Vec::from_iter(requests.values().filter(|write| Some(&write.key) == key.as_ref()));
            let mut stamps = Vec::from_iter(own.iter().filter_map(|write| write.stamp));
            stamps.sort_unstable();
            let rank = |stamp| stamps.partition_point(|other| *other < stamp);
            writes = own.iter().map(|write| (write.status, write.stamp.map(rank))).collect();
        }
        FailureCause { signature: violation.signature(), detail: detail.to_owned(), key, writes }
    }
}

impl TraceObserver for RequestLog {
    fn on_event(&mut self, _at: Duration, _node: Option<usize>, event: &TraceEvent<'_>) {
        let requests = || self.0.lock().expect("no panic with the lock held");
        match *event {
            TraceEvent::Ask { id, verb, key: Some(key) } if !["get", "read"].contains(&verb) => {
                requests().insert(id, LoggedWrite { key: key.clone(), status: None, stamp: None });
            }
            TraceEvent::Answer { id, status, stamp, .. } => {
                requests().entry(id).and_modify(|write| (write.status, write.stamp) = (Some(status), stamp));
            }
            _ => {}
        }
    }
}
