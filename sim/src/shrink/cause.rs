//! The reason why a run fails. A smaller scenario must fail for the same one.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reknit::model::Key;

use super::pieces;
use crate::check::promises::{CRASH, EXPECT, LOG};
use crate::check::{Site, Violation};
use crate::scenario::{Scenario, Step, Timed};
use crate::trace::{TraceEvent, TraceObserver};

/// The facts about a failure that shrinking must keep.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct FailureCause {
    signature: String,
    /// The place of a panic, the name of a logged error, or the wrong answer to an expectation.
    detail: String,
    /// For an expectation, the outcome of each request about its key.
    statuses: Vec<Option<u16>>,
}

/// Notes the key and the status of each request of a run.
#[derive(Clone, Default)]
pub(super) struct RequestLog(Arc<Mutex<BTreeMap<u64, LoggedRequest>>>);

/// The key of a request, and the status of its reply.
type LoggedRequest = (Key, Option<u16>);

impl FailureCause {
    pub fn of(violation: &Violation, requests: &RequestLog) -> FailureCause {
        let (mut detail, mut statuses) = ("", Vec::new());
        if [CRASH, LOG].contains(&violation.code) {
            detail = violation.text.split(": ").next().unwrap_or_default();
        } else if violation.code == EXPECT && !matches!(violation.site, Site::Phase(_)) {
            detail = &violation.text;
            let requests = requests.0.lock().expect("no panic with the lock held");
            let own = requests.values().filter(|(key, _)| Some(key) == violation.key.as_ref());
            statuses = own.map(|(_, status)| *status).collect();
        }
        FailureCause { signature: violation.signature(), detail: detail.to_owned(), statuses }
    }
}

/// Whether a candidate changes requests, their times, nodes or checks on which a failed expectation of `scenario`
/// depends. Such a change can make the expectation fail for another reason.
pub(super) fn changes_expectation(violation: &Violation, scenario: &Scenario, candidate: &Scenario) -> bool {
    let asked = violation.key.as_ref().map(Key::as_bytes);
    let matters = |timed: &&Timed| match (pieces::key_of(&timed.step), asked) {
        (Some(key), Some(asked)) => key == asked,
        (Some(_), None) => true,
        (None, _) => matches!(timed.step, Step::Call { .. }),
    };
    violation.code == EXPECT
        && !(scenario.timeline.iter().filter(matters).eq(candidate.timeline.iter().filter(matters))
            && candidate.nodes == scenario.nodes
            && candidate.check == scenario.check)
}

impl TraceObserver for RequestLog {
    fn on_event(&mut self, _at: Duration, _node: Option<usize>, event: &TraceEvent<'_>) {
        let requests = || self.0.lock().expect("no panic with the lock held");
        match *event {
            TraceEvent::Ask { id, key: Some(key), .. } => drop(requests().insert(id, (key.clone(), None))),
            TraceEvent::Answer { id, status, .. } => {
                requests().entry(id).and_modify(|request| request.1 = Some(status));
            }
            _ => {}
        }
    }
}
