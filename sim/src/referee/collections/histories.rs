//! LINEAR: while nodes are connected, the clients of one node see one Redis in the keys that only they use.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use reknit::internals::model::{Key, NodeId};
use reknit_actor_sim::{Call, Effect, Model, linearizable};

use super::redis::{ModelRedis, keys_of, without_place};
use crate::check::Finding;
use crate::check::answers::CallAnswer;
use crate::check::promises::LINEAR;
use crate::referee::shares::JudgedShares;
use crate::scenario::calls::{CallKind, without_scripts};
use crate::scenario::{Scenario, Step};

/// The words of commands whose replies depend on the time or on chance.
const UNSTEADY: [&str; 5] = ["SPOP", "EXPIRE", "PEXPIRE", "PX", "XADD"];
/// The errors of commands that have not run.
const REFUSALS: [&str; 4] = ["LOADING", "READONLY", "MISCONF", "TRYAGAIN"];

/// `docs/queues.md` lets pushes and reads pass a command that has been at another node for this long.
const HELD_MAX: Duration = Duration::from_secs(2);

type Commands = Vec<Vec<String>>;

/// One history for each group of keys that transactions connect.
#[derive(Debug, Default)]
pub(crate) struct NodeHistories(Vec<GroupHistory>);

#[derive(Debug, Default)]
struct GroupHistory {
    keys: BTreeSet<String>,
    /// The nodes of its clients. `None` stands for a step that the model does not know.
    users: BTreeSet<Option<String>>,
    calls: BTreeMap<u64, Call<Commands, String>>,
    /// Set by the first fault. Later replies prove nothing.
    is_ended: bool,
}

impl NodeHistories {
    pub fn of(scenario: &Scenario) -> NodeHistories {
        let (mut groups, mut written) = (Vec::<GroupHistory>::new(), BTreeSet::new());
        for timed in &scenario.timeline {
            match &timed.step {
                Step::Put { key, .. } | Step::Delete { key, .. } | Step::Change { key, .. } => {
                    written.insert(key.as_slice());
                }
                Step::Call { node, call } => match &call.kind {
                    CallKind::Redis(commands) => {
                        let Some(mut new) = GroupHistory::of(node, &without_scripts(commands)) else {
                            return NodeHistories::default();
                        };
                        for old in
                            Vec::from_iter(groups.extract_if(.., |old| !old.keys.is_disjoint(&new.keys)))
                        {
                            new.keys.extend(old.keys);
                            new.users.extend(old.users);
                        }
                        groups.push(new);
                    }
                    CallKind::Read(_) | CallKind::List { .. } | CallKind::Watch { .. } => {}
                    _ => return NodeHistories::default(),
                },
                _ => {}
            }
        }
        let is_plain = |name: &String| {
            let policy = Key::new(name.clone().into_bytes()).map(|key| scenario.last_policies().of(&key));
            !written.contains(name.as_bytes()) && policy.is_ok_and(|policy| !policy.keeps_concurrent())
        };
        groups.retain(|it| it.users.len() == 1 && !it.users.contains(&None) && it.keys.iter().all(is_plain));
        NodeHistories(groups)
    }

    pub fn call_began(&mut self, id: u64, asked: Duration, node: &NodeId, commands: &[Vec<String>]) {
        let request = without_scripts(commands);
        let Some(key) = request.iter().flat_map(|words| keys_of(words)).next() else { return };
        let is_own =
            |it: &&mut GroupHistory| it.keys.contains(key) && it.users.contains(&Some(node.to_string()));
        if let Some(group) = self.0.iter_mut().find(is_own).filter(|group| !group.is_ended) {
            group.calls.insert(id, Call { node: node.clone(), request, asked, answer: None });
        }
    }

    /// The beginning of the history that has this call.
    pub fn began(&self, id: u64) -> Option<Duration> {
        Some(self.0.iter().find(|group| group.calls.contains_key(&id))?.calls.values().next()?.asked)
    }

    /// `was_connected` tells whether all nodes have been so since that beginning.
    pub fn call_ended(&mut self, id: u64, at: Duration, answer: &CallAnswer, was_connected: bool) {
        for group in &mut self.0 {
            let may_have_passed = group.may_have_passed(id, at);
            let Some(call) = group.calls.get_mut(&id) else { continue };
            group.is_ended |= !was_connected || may_have_passed;
            if let (CallAnswer::Done(reply), false) = (answer, group.is_ended) {
                call.answer = Some((at, without_place(reply).to_owned()));
            }
        }
    }

    pub fn judge(&self, shares: &mut JudgedShares) -> Vec<Finding> {
        let judge = |group: &GroupHistory| {
            let calls = Vec::from_iter(group.calls.values().cloned());
            let violation = linearizable::<ModelRedis>(&calls).err();
            let is_decided = violation.as_ref().is_none_or(|it| it.code != "undecided");
            calls.iter().for_each(|call| shares.add("atomic_calls", is_decided && call.answer.is_some()));
            Some(Finding::new(LINEAR, violation.filter(|_| is_decided)?.text))
        };
        self.0.iter().filter_map(judge).collect()
    }
}

impl GroupHistory {
    /// Whether a call that ends now is a push or a read, and has met another one that was open for [`HELD_MAX`].
    fn may_have_passed(&self, id: u64, now: Duration) -> bool {
        let Some(call) = self.calls.get(&id) else { return false };
        let is_push = |words: &Vec<String>| matches!(&*words[0], "LPUSH" | "RPUSH" | "ZADD" | "SADD");
        let was_overdue = |other: &Call<Commands, String>| {
            let ended = other.answer.as_ref().map_or(now, |(at, _)| *at);
            ended >= call.asked.max(other.asked + HELD_MAX)
        };
        (ModelRedis::is_read(&call.request) || call.request.iter().any(is_push))
            && self.calls.iter().any(|(number, other)| *number != id && was_overdue(other))
    }

    /// The group of one step. `None` if it may change keys that it does not name.
    fn of(node: &str, commands: &Commands) -> Option<GroupHistory> {
        let is_wide =
            |name: &str| ["FLUSH", "EVAL"].iter().any(|start| name.to_uppercase().starts_with(start));
        let is_known = ModelRedis::default().answer(commands).is_some()
            && !commands.iter().flatten().any(|word| UNSTEADY.contains(&word.as_str()));
        let keys = commands.iter().flat_map(|words| if is_known { keys_of(words) } else { &words[1..] });
        let users = [is_known.then(|| node.to_owned())].into();
        let group = GroupHistory { keys: keys.cloned().collect(), users, ..GroupHistory::default() };
        (!commands.iter().any(|words| is_wide(&words[0]))).then_some(group)
    }
}

impl ModelRedis {
    fn answer(&mut self, commands: &Commands) -> Option<String> {
        for key in commands.iter().flat_map(|words| keys_of(words)) {
            self.keys.entry(key.clone()).or_default();
        }
        let reply = self.run(commands)?.to_string();
        self.popped.clear();
        Some(reply.trim_matches('"').to_owned())
    }
}

impl Model for ModelRedis {
    type Request = Commands;
    type Reply = String;

    fn apply(&mut self, request: &Commands) -> String {
        self.answer(request).unwrap_or_default()
    }

    fn is_read(request: &Commands) -> bool {
        request
            .iter()
            .all(|words| matches!(&*words[0], "GET" | "HGET" | "LLEN" | "LRANGE" | "MULTI" | "EXEC"))
    }

    fn effect(reply: &String) -> Effect {
        match CallAnswer::Done(reply.clone()).reply() {
            Some(_) => Effect::Done,
            None if REFUSALS.iter().any(|kind| reply.starts_with(&format!("(error) {kind}"))) => {
                Effect::Refused
            }
            None => Effect::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::parse::parse;

    #[test]
    fn two_clients_of_one_connected_node_cannot_both_replace_the_same_value() {
        for (other, second, was_connected, found) in [
            ("a", "x", true, None),
            ("a", "(nil)", true, Some("LINEAR")),
            ("a", "(nil)", false, None),
            ("b", "(nil)", true, None),
        ] {
            let steps = format!("1s redis a GETSET k x, 1s redis {other} GETSET k y");
            let scenario = parse("test", &format!("cluster: {{ nodes: a b }}\ntimeline: [{steps}]")).unwrap();
            let mut histories = NodeHistories::of(&scenario);
            for (id, node, value, reply) in [(1, "a", "x", "(nil)"), (2, other, "y", second)] {
                let commands = [["GETSET", "k", value].map(str::to_owned).to_vec()];
                histories.call_began(id, Duration::ZERO, &NodeId::new(node).unwrap(), &commands);
                histories.call_ended(
                    id,
                    Duration::from_secs(1),
                    &CallAnswer::Done(reply.into()),
                    was_connected,
                );
            }
            assert_eq!(histories.judge(&mut JudgedShares::default()).first().map(|it| it.code), found);
        }
    }

    #[test]
    fn a_push_can_pass_a_pop_only_after_two_seconds() {
        let steps = "1s redis a RPUSH k x, 2s redis a RPOP k, 3s redis a RPUSH k y";
        let scenario = parse("test", &format!("cluster: {{ nodes: a b }}\ntimeline: [{steps}]")).unwrap();
        for (pushed, found) in [(3999, Some("LINEAR")), (4000, None)] {
            let mut histories = NodeHistories::of(&scenario);
            for (id, asked, command) in [(1, 1, "RPUSH k x"), (2, 2, "RPOP k"), (3, 3, "RPUSH k y")] {
                let commands = [command.split(' ').map(str::to_owned).collect()];
                histories.call_began(id, Duration::from_secs(asked), &NodeId::new("a").unwrap(), &commands);
            }
            for (id, millis, reply) in [(1, 1500, "1"), (3, pushed, "2"), (2, 9000, "x")] {
                histories.call_ended(
                    id,
                    Duration::from_millis(millis),
                    &CallAnswer::Done(reply.into()),
                    true,
                );
            }
            assert_eq!(histories.judge(&mut JudgedShares::default()).first().map(|it| it.code), found);
        }
    }
}
