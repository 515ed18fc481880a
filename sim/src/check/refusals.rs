//! REFUSAL: once the cluster has had time to adapt to its faults, each refusal needs a reason that the documents give.
//!
//! The harness states the reasons that are true. The words of the node only choose among them.

use std::time::Duration;

use reknit::StoreErrorKind;
use reknit::internals::model::{Ack, Condition, Reply, Request};

use super::Finding;
use super::answers::CallAnswer;
use super::promises::REFUSAL;
use crate::scenario::calls::{CallKind, without_script};

/// The time for which a fault excuses any refusal: the 30 s of docs/operations.md, and time to notice the fault.
pub(crate) const ADAPT_TIME_MAX: Duration = Duration::from_secs(45);

/// The needs of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Needs {
    /// It may add data.
    room: bool,
    /// Its effect or its answer depends on the stored data.
    data: bool,
    /// It waits for other nodes, as a quorum or as the keeper of a queue.
    peers: bool,
}

/// The true state of the nodes that may have had a part in a request.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Reasons {
    pub is_read_only: bool,
    pub is_full: bool,
    /// A node is copying or resyncing.
    pub lacks_data: bool,
    /// The asked node reaches no other one.
    pub is_alone: bool,
    /// A member is away, or links or machines are slow or lose messages.
    pub is_disturbed: bool,
    /// Only other nodes may hold the key.
    pub is_placed: bool,
    pub has_corruption: bool,
    /// The asked node runs with other placement rules than a member.
    pub has_other_rules: bool,
    /// A node that the request may reach keeps former rules.
    pub has_waiting_rules: bool,
}

impl Needs {
    const ADDITION: Needs = Needs { room: true, data: false, peers: false };
    const LOOKUP: Needs = Needs { room: false, data: true, peers: false };
    const CHANGE: Needs = Needs { room: true, data: true, peers: false };

    /// `None` for the request of an operator.
    pub fn of_request(request: &Request) -> Option<Needs> {
        let write = |room, condition: &Condition, ack: &Ack| Needs {
            room,
            data: !matches!(condition, Condition::None | Condition::Saw(_)),
            peers: *ack != Ack::Local,
        };
        Some(match request {
            Request::Put { condition, ack, .. } => write(true, condition, ack),
            Request::Delete { condition, ack, .. } => write(false, condition, ack),
            Request::Patch { ack, .. } => Needs { peers: *ack != Ack::Local, ..Needs::CHANGE },
            Request::Add { .. } | Request::AddDecimal { .. } | Request::Expire { .. } => Needs::CHANGE,
            Request::Get { .. } => Needs::LOOKUP,
            Request::Read { .. } => Needs { peers: true, ..Needs::LOOKUP },
            _ => return None,
        })
    }

    pub fn of_call(call: &CallKind) -> Needs {
        match call {
            CallKind::Redis(commands) => {
                let needs = commands.iter().filter_map(|words| Needs::of_command(&without_script(words)));
                needs.reduce(Needs::and).unwrap_or(Needs::LOOKUP)
            }
            CallKind::Apply(_) | CallKind::Increment(..) | CallKind::Import => Needs::CHANGE,
            _ => Needs::LOOKUP,
        }
    }

    fn of_command(words: &[String]) -> Option<Needs> {
        let needs = match words[0].as_str() {
            "MULTI" | "EXEC" => return None,
            _ if only_adds(words) => Needs::ADDITION,
            "DEL" | "UNLINK" | "FLUSHALL" | "HDEL" | "SREM" | "ZREM" | "XTRIM" | "LTRIM" | "LPOP"
            | "RPOP" | "SPOP" | "ZPOPMIN" | "ZPOPMAX" | "GET" | "EXISTS" | "HGET" | "HGETALL" | "HLEN"
            | "SMEMBERS" | "SCARD" | "ZRANGE" | "ZCARD" | "LRANGE" | "LLEN" | "XLEN" => Needs::LOOKUP,
            _ => Needs::CHANGE,
        };
        let uses_queue = ["L", "RP", "B", "Z", "X", "SPOP", "EVAL"].iter().any(|it| words[0].starts_with(it));
        Some(Needs { peers: uses_queue, ..needs })
    }

    fn and(self, other: Needs) -> Needs {
        Needs {
            room: self.room || other.room,
            data: self.data || other.data,
            peers: self.peers || other.peers,
        }
    }
}

/// Whether a Redis command has the same effect on any content of its key.
pub(crate) fn only_adds(words: &[String]) -> bool {
    match (words[0].as_str(), words.get(2)) {
        ("HSET" | "SADD" | "LPUSH" | "RPUSH", _) => true,
        ("SET", _) => words.len() == 3,
        ("ZADD", Some(score)) => score.parse::<f64>().is_ok(),
        ("XADD", Some(id)) => id == "*",
        _ => false,
    }
}

/// The text of a reply that denies service. A wrong argument or a false condition is an answer.
pub(crate) fn in_reply(reply: &Reply) -> Option<String> {
    let Reply::Refused(refusal) = reply else { return None };
    let error = reknit::StoreError::from(refusal.clone());
    denies_service(error.kind()).then(|| error.to_string())
}

/// Like [`in_reply`], for the answer to a call.
pub(crate) fn in_answer(answer: &CallAnswer) -> Option<&str> {
    const SIGNS: [&str; 8] =
        ["IOERR", "LOADING", "MISCONF", "READONLY", "TRYAGAIN", "serves partition", "in time", "checksum"];
    match answer {
        CallAnswer::Error { kind, text, .. } => denies_service(*kind).then_some(text),
        CallAnswer::Done(reply) => {
            reply.split("(error) ").skip(1).find(|error| SIGNS.iter().any(|sign| error.contains(sign)))
        }
        _ => None,
    }
}

fn denies_service(kind: StoreErrorKind) -> bool {
    !matches!(kind, StoreErrorKind::Invalid | StoreErrorKind::ConditionFailed | StoreErrorKind::Conflict)
}

/// Judges a refusal with this text.
pub(crate) fn judge(needs: Needs, text: &str, reasons: Reasons) -> Option<Finding> {
    let Reasons {
        is_read_only,
        is_full,
        lacks_data,
        is_alone,
        is_disturbed,
        is_placed,
        has_corruption,
        has_other_rules,
        has_waiting_rules,
    } = reasons;
    // A node that is alone is the keeper of its queues, but no quorum.
    let asks_peers = is_placed || needs.peers && (!is_alone || text.contains(" nodes "));
    let is_right = if text.contains("is read-only") {
        is_read_only
    } else if text.contains("is full") {
        is_full && (needs.room || asks_peers)
    } else if text.contains("until its new policy applies") {
        has_waiting_rules && needs.room
    } else if text.replace('`', "").contains("placement rules") && has_other_rules {
        true
    } else if text.contains("checksum") {
        has_corruption
    } else {
        lacks_data && (needs.data || !is_alone) || asks_peers && (is_disturbed || is_full)
    };
    let text = format!("refused a request without a reason, long after the last fault: {text}");
    (!is_right).then(|| Finding::new(REFUSAL, text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_needs_a_reason_that_is_true_and_concerns_its_request() {
        let sound = Reasons::default();
        let full = Reasons { is_full: true, ..sound };
        let lone_copy = Reasons { lacks_data: true, is_alone: true, is_disturbed: true, ..sound };
        for (command, text, reasons, is_right) in [
            ("SADD k m", "the disk is full", full, true),
            ("SADD k m", "the disk is full", sound, false),
            ("SREM k m", "the disk is full", full, false),
            ("SADD k m", "this node is read-only", full, false),
            ("HGETALL k", "LOADING", lone_copy, true),
            ("HSET k f v", "LOADING", lone_copy, false),
            ("RPUSH k v", "LOADING", lone_copy, false),
            ("RPUSH k v", "LOADING", Reasons { is_alone: false, ..lone_copy }, true),
            ("HGET k f", "TRYAGAIN", Reasons { is_disturbed: true, ..sound }, false),
        ] {
            let call = CallKind::Redis(vec![command.split(' ').map(str::to_owned).collect()]);
            let code = judge(Needs::of_call(&call), text, reasons).map(|finding| finding.code);
            assert_eq!(code, (!is_right).then_some("REFUSAL"), "{command}: {text}");
        }
    }
}
