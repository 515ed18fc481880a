//! Writes down for the judge what the clients and the operator of real nodes see. Its times are those of the machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use reknit::internals::model::{Ack, Key, Reply, Request};
use reknit_judge::{Action, Context, Event, Found, History, Operation, Outcome};

use super::client::HttpAnswer;
use super::clock::StoryClock;
use crate::scenario::Scenario;
use crate::world::harness::witness::{answers, pace};
use crate::world::settings;

pub(super) struct RealTestimony {
    pub history: History,
    began: Instant,
    /// By key, the position of the read whose context a write with `saw=last` sends.
    pub reads: BTreeMap<Key, usize>,
    /// The strings that clients have written.
    pub written: BTreeSet<Key>,
}

impl RealTestimony {
    pub fn of(scenario: &Scenario) -> RealTestimony {
        // A busy machine can delay any write for any time.
        let settings = reknit_judge::Settings {
            delivery_time: Duration::MAX,
            hides_corrections: true,
            ..pace::settings_of(scenario, &settings::settings(scenario)[0])
        };
        let history = History {
            settings,
            operations: Vec::new(),
            events: vec![(Duration::ZERO, Event::Disturbed(true))],
        };
        RealTestimony { history, began: Instant::now(), reads: BTreeMap::new(), written: BTreeSet::new() }
    }

    pub fn note(&mut self, event: Event) {
        self.history.events.push((self.began.elapsed(), event));
    }

    /// Reads all clocks, and returns the time of that.
    pub fn read_clocks(&mut self, clock: &StoryClock) -> Duration {
        let at = self.began.elapsed();
        let nodes = 0..self.history.settings.nodes.len();
        self.history.events.extend(nodes.map(|node| (at, Event::Clock(node, clock.wall(node)))));
        at
    }

    pub fn add(&mut self, node: usize, [began, ended]: [Duration; 2], actions: Vec<Action>) {
        for action in actions {
            self.written.extend(
                answers::written_keys(&action).into_iter().filter_map(|key| Key::try_from(key.clone()).ok()),
            );
            self.history.operations.push(Operation { node, began, ended, action });
        }
    }

    /// Notes a line of the log of a node.
    pub fn logged(&mut self, node: usize, name: &str, text: &str) {
        let member =
            self.history.settings.nodes.iter().position(|it| text.split([' ', ':']).next() == Some(it));
        let event = match (name, member) {
            ("member-forgotten", Some(member)) => Event::Removed(member),
            ("member-joined", Some(member)) => Event::Met(node, member),
            ("resync", _) => Event::Resyncs(node),
            ("quorum-founded", _) if !text.starts_with("partition") => Event::Founded(node),
            ("kept-without-evidence", _) => Event::KeptWithoutEvidence(node, None),
            _ => return,
        };
        self.note(event);
    }
}

/// The actions of a request about one key.
pub(super) fn actions_of(request: Request, context: Context, answer: Option<&HttpAnswer>) -> Vec<Action> {
    let is_majority = matches!(
        request,
        Request::Read { asked: Ack::Majority, .. }
            | Request::Put { ack: Ack::Majority, .. }
            | Request::Patch { ack: Ack::Majority, .. }
            | Request::Delete { ack: Ack::Majority, .. }
    );
    if let Request::Get { key } | Request::Read { key, asked: Ack::Majority, .. } = &request {
        let fork = answer.filter(|it| !it.heads().is_empty()).map(|_| Found::Fork);
        let found = answer.and_then(HttpAnswer::values).map(Found::Values).or(fork);
        return Vec::from_iter(found.map(|found| Action::Read {
            key: answers::bytes_of(key),
            is_majority,
            found,
        }));
    }
    let outcome = match answer {
        // HTTP tells only the milliseconds of a timestamp.
        Some(stored @ HttpAnswer { status: ..300, .. }) => {
            let copies = stored.header("x-reknit-acked").and_then(|count| count.parse().ok()).unwrap_or(1);
            Outcome::Stored { stamp: None, copies, is_majority }
        }
        Some(late) if late.code() == "ack-timeout" => Outcome::TimedOut(None),
        Some(HttpAnswer { status: ..=503, .. }) => return Vec::new(),
        _ => Outcome::Unknown,
    };
    let sum = match (&request, answer) {
        (Request::Add { key, .. }, Some(sum @ HttpAnswer { status: 200, .. })) => {
            Some(Action::Sum(answers::bytes_of(key), sum.body.clone()))
        }
        _ => None,
    };
    let with_outcome = |action| match action {
        Action::Write { key, change, context, .. } => Action::Write { key, change, context, outcome },
        other => other,
    };
    answers::of_request(request, context, Some(&Reply::Done))
        .into_iter()
        .map(with_outcome)
        .chain(sum)
        .collect()
}
