//! Follows requests to the node that carries them out.
//!
//! Each forwarded request is an operation of its own at its receiver, and is judged when the receiver replies. The client must
//! then get one of the replies that were sent for its request. Any other reply counts as that of the client's own node.

use std::time::Duration;

use reknit::internals::model::{Key, Refusal, Reply, Request, WallTime};
use reknit::internals::protocol::wire::message::{ForwardedReply, ForwardedRequest};

use super::attempts::{Asked, Attempt, Forwarding};
use super::groups::Groups;
use super::steps::{removes_rows, reply_of, write_of};
use super::{OpId, Sighting, key_operation};
use crate::check::promises::REPLY;
use crate::check::{Finding, Site};

/// The id of the first forwarded operation. Those of clients are smaller.
const FIRST_OP: u64 = 1 << 62;

/// The sender and the receiver of a message.
#[derive(Clone, Copy)]
pub(crate) struct FromTo<'a> {
    pub from: &'a str,
    pub to: &'a str,
}

impl Groups {
    /// The wall clock of a node shows this time just before or after it is set.
    pub fn note_wall(&mut self, at: Duration, node: &str, wall: WallTime) {
        if self.has_rules() {
            self.forwarding.walls.push((at, node.to_owned(), wall));
        }
    }

    /// A node forwards a request.
    pub fn request_forwarded(&mut self, at: Duration, link: FromTo<'_>, message: &ForwardedRequest) {
        let (number, request) = (&message.number, &as_asked(message));
        let name = (link.from.to_owned(), link.to.to_owned(), *number);
        let last = self.forwarding.by_number.get(&name).and_then(|sent| sent.last()?.first());
        if is_read(request)
            && last.is_some_and(|(_, place)| self.forwarding.attempts[*place].request == *request)
        {
            return;
        }
        let parts: Vec<(usize, Request)> = match request {
            Request::Atomic { steps } => {
                steps.iter().map(write_of).enumerate().filter_map(|(at, write)| Some((at, write?))).collect()
            }
            request => vec![(0, request.clone())],
        };
        let attempt = |(position, request)| Some((position, self.begin_attempt(at, link, request)?));
        let parts: Vec<(usize, usize)> = parts.into_iter().filter_map(attempt).collect();
        if !parts.is_empty() {
            self.forwarding.by_number.entry(name).or_default().push(parts);
        }
    }

    /// Returns the place of the new attempt, if the request is about a key. A write may be on its way once for each client that
    /// sent it.
    fn begin_attempt(&mut self, at: Duration, link: FromTo<'_>, request: Request) -> Option<usize> {
        let key = key_operation(&request).filter(|_| !removes_rows(&request))?.0.clone();
        let (group, place) = (self.group_of(&key), self.forwarding.attempts.len());
        self.groups[group].oracle.invoked(OpId(FIRST_OP + place as u64), link.to, &request);
        let Forwarding { asked, by_key, attempts, .. } = &mut self.forwarding;
        let (ops, places) = by_key.entry((link.from.to_owned(), key.clone())).or_default();
        let is_live = |attempt: &Attempt| {
            attempt.request == request && !attempt.replies.iter().any(|(_, reply)| is_refusal(reply))
        };
        let live = places.iter().filter(|place| is_live(&attempts[**place])).count();
        let is_surplus =
            !is_read(&request) && live >= ops.iter().filter(|op| asked[*op].request == request).count();
        places.push(place);
        attempts.push(Attempt { at, key: key.clone(), request, replies: Vec::new() });
        if is_surplus {
            self.report_reply(at, link.from, &key, "forwarded a write more often than clients had sent it");
        }
        Some(place)
    }

    /// A node replies to a forwarded request. Its wall clock shows `wall`.
    pub fn reply_forwarded(
        &mut self,
        at: Duration,
        link: FromTo<'_>,
        message: &ForwardedReply,
        wall: WallTime,
    ) {
        let Forwarding { attempts, by_number, .. } = &self.forwarding;
        let Some(sent) = by_number.get(&(link.to.to_owned(), link.from.to_owned(), message.number)) else {
            return;
        };
        let open = sent.iter().find(|parts| attempts[parts[0].1].replies.is_empty());
        for (position, place) in open.or(sent.last()).cloned().unwrap_or_default() {
            self.end_attempt(at, link.from, place, reply_of(&message.reply, position), wall);
        }
    }

    fn end_attempt(&mut self, at: Duration, node: &str, place: usize, reply: Reply, wall: WallTime) {
        let Forwarding { attempts, walls, .. } = &mut self.forwarding;
        let attempt = &mut attempts[place];
        let (key, is_first) = (attempt.key.clone(), attempt.replies.is_empty());
        let is_repeated = !is_first && !is_read(&attempt.request) && !is_refusal(&reply);
        attempt.replies.push((at, reply.clone()));
        let earlier = walls.iter().filter(|(set_at, of, _)| *set_at >= attempt.at && of == node);
        let wall = earlier.map(|(.., wall)| *wall).fold(wall, Ord::max);
        let (group, op) = (self.group_of(&key), OpId(FIRST_OP + place as u64));
        if is_repeated {
            self.report_reply(at, node, &key, "carried out a forwarded write that it had answered before");
        } else if is_first && !is_unknown(&reply) {
            self.groups[group].oracle.set_wall(op, wall);
            self.judge_reply(at, group, op, &reply);
        }
    }

    /// A node replies to a client about a key, in a run with placement rules.
    pub(super) fn placed_key_answered(&mut self, at: Duration, group: usize, op: OpId, reply: &Reply) {
        let Forwarding { asked, by_key, attempts, .. } = &self.forwarding;
        let Asked { at: asked_at, node, key, request } = &asked[&op];
        let attempts = by_key[&(node.clone(), key.clone())].1.iter().map(|place| &attempts[*place]);
        let mut replies =
            attempts.filter(|attempt| attempt.request == *request).flat_map(|attempt| &attempt.replies);
        if is_unknown(reply) {
            self.groups[group].oracle.lost(op);
        } else if replies.any(|(sent_at, sent)| sent_at >= asked_at && sent == reply) {
            self.groups[group].oracle.withdraw(at, op);
        } else if is_refusal(reply) || self.groups[group].holders.contains(node) {
            self.judge_reply(at, group, op, reply);
        } else {
            let (node, key) = (node.clone(), key.clone());
            self.report_reply(
                at,
                &node,
                &key,
                "has no replica of this key, and gave a reply that no node sent for this request",
            );
        }
    }

    fn report_reply(&mut self, at: Duration, node: &str, key: &Key, text: &str) {
        let group = self.group_of(key);
        let oracle = &mut self.groups[group].oracle;
        let sighting = Sighting { at, node: oracle.facts.node_number(node), site: Site::Reply };
        oracle.report_findings(sighting, [Finding::of_key(REPLY, key, text)]);
    }
}

/// A forwarded request as its client has sent it.
pub(crate) fn as_asked(message: &ForwardedRequest) -> Request {
    match &*message.request {
        Request::GetAfter { key, .. } => Request::Get { key: key.clone() },
        request => request.clone(),
    }
}

fn is_read(request: &Request) -> bool {
    matches!(request, Request::Get { .. } | Request::Read { .. })
}

/// Whether a reply leaves open if the request was carried out. An atomic step that a later one continues names no version.
fn is_unknown(reply: &Reply) -> bool {
    matches!(reply, Reply::Done | Reply::Refused(Refusal::Silent(_) | Refusal::TooLargeToForward(_)))
}

/// Whether a reply says that the request was not carried out.
fn is_refusal(reply: &Reply) -> bool {
    matches!(reply, Reply::Refused(refusal) if !matches!(refusal, Refusal::AckTimeout { .. }))
        && !is_unknown(reply)
}
