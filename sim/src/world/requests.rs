//! Requests of simulated clients, and the replies that a scenario expects.

use std::time::Duration;

use bytes::Bytes;
use reknit::internals::model::{
    Ack, Condition, Key, Lifetime, MemberState, MemberView, Refusal, Reply, Request, Token,
};

use crate::check::promises::{ALIVE, EXPECT, SERVED};
use crate::scenario::write::show_member_state;
use crate::scenario::{Found, WriteOptions};
use crate::trace::{Trace, TraceDetail};

/// Time that a client waits for `ack=N` and `read=N`.
const ACK_TIMEOUT: Duration = Duration::from_secs(5);

/// A put of a counter. A value with a sign is an increment.
pub fn put_counter(key: Key, value: &str, options: &WriteOptions) -> Request {
    let delta =
        Some(value).filter(|value| value.starts_with(['+', '-'])).and_then(|value| value.parse().ok());
    match delta {
        Some(delta) => Request::Add { key, delta, lifetime: Lifetime::Keep, condition: Condition::None },
        None => put(key, value, options, None),
    }
}

/// A put, or a patch if the options have an offset. `token` says what the client has seen.
pub fn put(key: Key, value: &str, options: &WriteOptions, token: Option<Token>) -> Request {
    let (value, content_type) = (Bytes::copy_from_slice(value.as_bytes()), "text/plain".to_owned());
    if let Some(offset) = options.offset {
        let (condition, ack, timeout) = (Condition::None, options.ack, ACK_TIMEOUT);
        return Request::Patch { key, offset, value, content_type, condition, ack, timeout };
    }
    Request::Put {
        key,
        value,
        content_type,
        ttl: options.ttl,
        condition: token.map_or(Condition::None, Condition::Saw),
        ack: options.ack,
        timeout: ACK_TIMEOUT,
    }
}

/// An increment if there is a number to add, and otherwise a change of the deadline.
pub(crate) fn change(key: Key, delta: Option<i64>, lifetime: Lifetime) -> Request {
    match delta {
        Some(delta) => Request::Add { key, delta, lifetime, condition: Condition::None },
        None => Request::Expire { key, lifetime, condition: Condition::None },
    }
}

/// A delete. `token` says what the client has seen.
pub fn delete(key: Key, options: &WriteOptions, token: Option<Token>) -> Request {
    Request::Delete {
        key,
        condition: token.map_or(Condition::None, Condition::Saw),
        ack: options.ack,
        timeout: ACK_TIMEOUT,
    }
}

/// The condition with which a write replaces the siblings, or resolves the fork, in the reply to a read.
pub(crate) fn context_of(reply: &Reply) -> Option<Condition> {
    match reply {
        Reply::Siblings { token, .. } => Some(Condition::Saw(token.clone())),
        Reply::Refused(Refusal::Heads { heads }) => {
            Some(Condition::Matches(heads.iter().map(|head| head.uuid).collect()))
        }
        _ => None,
    }
}

/// Gives a write a condition.
pub(crate) fn with_condition(mut request: Request, new: Option<Condition>) -> Request {
    if let (Request::Put { condition, .. } | Request::Delete { condition, .. }, Some(new)) =
        (&mut request, new)
    {
        *condition = new;
    }
    request
}

/// A read of one node, or of as many as `asked` says.
pub fn get(key: Key, asked: Ack) -> Request {
    match asked {
        Ack::Local => Request::Get { key },
        Ack::Nodes(_) | Ack::Majority => Request::Read { key, asked, timeout: ACK_TIMEOUT },
    }
}

/// Tells the observers of a trace the value of a write. One without a whole value is described in words.
pub(crate) fn show_written(trace: &mut Trace, at: Duration, node: usize, id: u64, request: &Request) {
    let text = match request {
        _ if !trace.wants_details() => return,
        Request::Put { value, .. } => {
            return trace.record_detail(at, Some(node), &TraceDetail::WrittenValue { id, value });
        }
        Request::Add { delta, .. } => format!("an increment of {delta}"),
        Request::Patch { offset, value, .. } => {
            format!("a patch at byte {offset} with {}", reknit::internals::explain::value_text(value))
        }
        Request::Expire { .. } => "a change of the deadline".to_owned(),
        _ => return,
    };
    trace.record_detail(at, Some(node), &TraceDetail::Operands { id, text: &text });
}

/// The HTTP status that the API returns for a reply.
pub fn status(reply: &Reply) -> u16 {
    match reply {
        Reply::Written { .. }
        | Reply::Members(_)
        | Reply::PlacementProblems(_)
        | Reply::Status(_)
        | Reply::Imported(_)
        | Reply::Synced(_)
        | Reply::Explained(_)
        | Reply::Records { .. }
        | Reply::Changes(_)
        | Reply::Count(_)
        | Reply::Applied(_)
        | Reply::StepRefused { .. }
        | Reply::Cursor(_)
        | Reply::CursorKept(_)
        | Reply::Notices(_)
        | Reply::Offers(_)
        | Reply::Keeper(_)
        | Reply::Copies { .. }
        | Reply::RecentWrites(_)
        | Reply::Partitions(_)
        | Reply::Done => 200,
        Reply::Value(Some(_)) => 200,
        Reply::Value(None) => 404,
        Reply::Siblings { live, .. } => match live.len() {
            0 => 404,
            1 => 200,
            _ => 409,
        },
        Reply::Refused(refusal) => match refusal {
            Refusal::Mode(_)
            | Refusal::NotMember(_)
            | Refusal::DiskFull
            | Refusal::TooManyPending { .. }
            | Refusal::TooManyOrigins { .. }
            | Refusal::NotServing(_)
            | Refusal::Unserved { .. } => 503,
            Refusal::Condition { .. } => 412,
            Refusal::AckAboveMembers { .. } => 400,
            Refusal::AckTimeout { .. } | Refusal::ReadTimeout { .. } | Refusal::Silent(_) => 504,
            Refusal::TooLargeToForward(_) => 413,
            Refusal::Corrupt => 500,
            Refusal::Policy(_) | Refusal::NotInteger | Refusal::NotDecimal | Refusal::Overflow => 400,
            Refusal::Heads { .. }
            | Refusal::HistoryFull { .. }
            | Refusal::TooManySiblings { .. }
            | Refusal::Member(_) => 409,
        },
    }
}

/// The reply that a scenario expects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpectedReply {
    /// Any reply, or none.
    Any,
    /// A reply with this HTTP status.
    Status(u16),
    /// A read that finds this.
    Finds(Found),
    /// Any successful read, with or without a value. It shows that the node is alive.
    Alive,
    /// Any successful read of a key whose holder is reachable.
    Served,
    /// A member table in which this node has this state, or is not listed.
    Lists(String, Option<MemberState>),
}

impl ExpectedReply {
    /// Describes the error if the reply, or its absence, does not meet the expectation.
    pub fn judge(&self, reply: Option<&Reply>) -> Option<String> {
        let expected = match self {
            ExpectedReply::Any => return None,
            ExpectedReply::Status(status) => format!("status {status}"),
            ExpectedReply::Finds(found) => describe_found(found),
            ExpectedReply::Alive | ExpectedReply::Served => "a successful read".to_owned(),
            ExpectedReply::Lists(member, state) => format!("that {member} is {}", show_member_state(*state)),
        };
        let Some(reply) = reply else { return Some(format!("expected {expected}, but no reply came")) };
        (!self.is_met_by(reply)).then(|| match (self, reply) {
            (ExpectedReply::Lists(member, _), Reply::Members(table)) => {
                format!("expected {expected}, but it is {}", show_member_state(state_in(table, member)))
            }
            _ => format!("expected {expected}, but got {}", describe(reply)),
        })
    }

    /// The promise that is violated if the expectation is not met.
    pub fn code(&self) -> &'static str {
        match self {
            ExpectedReply::Alive => ALIVE,
            ExpectedReply::Served => SERVED,
            ExpectedReply::Any
            | ExpectedReply::Status(_)
            | ExpectedReply::Finds(_)
            | ExpectedReply::Lists(..) => EXPECT,
        }
    }

    fn is_met_by(&self, reply: &Reply) -> bool {
        match (self, reply) {
            (ExpectedReply::Any, _) | (ExpectedReply::Alive, Reply::Value(_) | Reply::Siblings { .. }) => {
                true
            }
            (ExpectedReply::Alive, _) => false,
            (ExpectedReply::Served, reply) => matches!(status(reply), 200 | 404 | 409),
            // The API returns 204 for a successful delete and 200 for everything else that succeeds.
            (ExpectedReply::Status(expected), reply) => {
                let status = status(reply);
                status == *expected || status == 200 && *expected == 204
            }
            (ExpectedReply::Finds(found), Reply::Value(version)) => match found {
                Found::Value(value) => {
                    version.as_ref().is_some_and(|version| version.value == value.as_bytes())
                }
                Found::Found => version.is_some(),
                Found::Absent => version.is_none(),
                Found::Siblings(_) => false,
                Found::Conflict => version.as_ref().is_some_and(|version| version.value == "conflict"),
            },
            (ExpectedReply::Finds(found), Reply::Siblings { live, .. }) => match found {
                Found::Value(value) => matches!(&live[..], [only] if only.value == value.as_bytes()),
                Found::Found => !live.is_empty(),
                Found::Absent => live.is_empty(),
                Found::Siblings(count) => live.len() == *count,
                Found::Conflict => live.len() > 1 || live.iter().any(|only| only.value == "conflict"),
            },
            (ExpectedReply::Finds(Found::Siblings(count)), Reply::Refused(Refusal::Heads { heads })) => {
                heads.len() == *count
            }
            (ExpectedReply::Finds(Found::Conflict), Reply::Refused(Refusal::Heads { .. })) => true,
            (ExpectedReply::Lists(member, state), Reply::Members(table)) => state_in(table, member) == *state,
            (ExpectedReply::Finds(_) | ExpectedReply::Lists(..), _) => false,
        }
    }
}

fn state_in(table: &[MemberView], member: &str) -> Option<MemberState> {
    table.iter().find(|row| row.member.id.as_str() == member).map(|row| row.member.state)
}

pub(crate) fn describe_found(found: &Found) -> String {
    match found {
        Found::Value(value) => format!("`{value}`"),
        Found::Found => "a value".to_owned(),
        Found::Absent => "no value".to_owned(),
        Found::Siblings(count) => format!("{count} siblings"),
        Found::Conflict => "a conflict".to_owned(),
    }
}

/// A reply in a few words.
pub fn describe(reply: &Reply) -> String {
    match reply {
        Reply::Value(Some(version)) => format!("`{}`", String::from_utf8_lossy(&version.value)),
        Reply::Value(None) => "no value".to_owned(),
        Reply::Siblings { live, .. } => {
            let values = live.iter().map(|version| format!("`{}`", String::from_utf8_lossy(&version.value)));
            format!("{} siblings: {}", live.len(), values.collect::<Vec<_>>().join(", "))
        }
        Reply::Refused(refusal) => format!("status {}: {refusal}", status(reply)),
        other => format!("status {}", status(other)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_all_faults_a_node_must_reply_to_reads() {
        let judge =
            |reply: Option<&Reply>| ExpectedReply::Alive.judge(reply).map(|_| ExpectedReply::Alive.code());

        assert_eq!(judge(None), Some("ALIVE"));
        assert_eq!(judge(Some(&Reply::Refused(Refusal::DiskFull))), Some("ALIVE"));
        assert_eq!(judge(Some(&Reply::Value(None))), None);
    }

    #[test]
    fn a_key_with_a_reachable_holder_must_be_served() {
        let judge =
            |reply: Reply| ExpectedReply::Served.judge(Some(&reply)).map(|_| ExpectedReply::Served.code());
        assert_eq!(judge(Reply::Refused(Refusal::NotServing(Default::default()))), Some("SERVED"));
        assert_eq!(judge(Reply::Value(None)), None);
    }
}
