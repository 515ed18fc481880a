//! MERGE, QUEUE and COST for a call. Any node may run it, so the referee notes each moment at which one reads or writes.

use std::collections::{BTreeMap, BTreeSet};

use reknit::internals::model::collection::CollectionKind::Set;
use reknit::internals::model::{Dot, Key, PartitionId, WallTime};
use reknit::internals::storage::partition::{PartitionReader, stored_partitions};
use reknit::internals::storage::{Read, StorageError, rows};

use super::content::{KeyContent, ModelElement};
use super::pops::PopLedger;
use super::redis::{ANY_ID, ModelRedis, NUMBER, keys_of, without_place};
use crate::check::promises::{COST, MERGE, QUEUE};
use crate::check::refusals::only_adds;
use crate::check::{Finding, census};
use crate::referee::state::Referee;
use crate::scenario::calls::{NUMBER_SCRIPT, uses_item, without_scripts};

/// A pop may read this many rows, whatever the length and the age of its queue.
const POP_ROWS_MAX: usize = 80;

#[derive(Debug, Default)]
pub(crate) struct CollectionCalls {
    /// Whether the run has collections.
    pub are_used: bool,
    /// Whether the run has had any fault so far.
    pub were_apart: bool,
    open: BTreeMap<u64, WatchedCall>,
    pub pops: PopLedger,
}

/// A disk at the end of an input, or when a store reads it.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiskView {
    /// The hybrid time.
    pub millis: u64,
    /// The partitions of which it has all keys.
    pub complete: BTreeSet<PartitionId>,
    /// Whether a repair has left rows that wait for a peer.
    pub is_outdated: bool,
    /// Whether it is a copy that knows no member of a quorum. It is then cut off, even without a fault.
    pub seeks_cluster: bool,
    pub rows_read: usize,
    /// Whether the input was no procedure.
    pub is_for_request: bool,
}

#[derive(Debug)]
struct WatchedCall {
    commands: Vec<Vec<String>>,
    keys: BTreeMap<String, Key>,
    moments: Vec<CallMoment>,
    /// The times of nodes without the keys. Such a node fetches strings, and counts deadlines by its own clock.
    times_elsewhere: BTreeSet<u64>,
}

/// A moment at which a node may have run a call.
#[derive(Clone, Debug)]
struct CallMoment {
    node: usize,
    moment: u64,
    before: ModelRedis,
    /// `None` while the node is at work.
    after: Option<BTreeMap<String, KeyContent>>,
    rows_read: usize,
    /// Whether the node may count a corrupt row, or may have given it up.
    is_in_doubt: bool,
    /// Whether its writes may wait for the repair of a row.
    may_wait: bool,
    /// Whether the node handled a plain request, such as a delete.
    is_request: bool,
}

impl DiskView {
    pub fn read(disk: &dyn Read, wall: WallTime) -> Result<DiskView, StorageError> {
        let millis = rows::identity(disk)?.map_or(0, |it| it.high_water.millis).max(wall.0);
        let mut view = DiskView { millis, ..DiskView::default() };
        for partition in stored_partitions(disk)?.into_iter().chain([PartitionId::UNPLACED]) {
            let replica = PartitionReader::new(disk, partition);
            if rows::may_lack_keys(&replica)? {
                view.is_outdated |= rows::rebuilt::is_outdated(&replica)?;
            } else {
                view.complete.insert(partition);
            }
        }
        view.seeks_cluster = census::seeks_cluster(disk)?;
        Ok(view)
    }
}

impl Referee {
    /// A client sends commands.
    pub fn call_began(&mut self, id: u64, commands: &[Vec<String>]) {
        // Of a worker's commands, only the pop counts.
        let commands = without_scripts(&commands[..commands.len() - usize::from(uses_item(commands))]);
        let commands = match &commands.concat()[..] {
            [_, script, _, key] if script == NUMBER_SCRIPT => vec![vec![NUMBER.to_owned(), key.clone()]],
            _ => commands,
        };
        let names = commands.iter().flat_map(|words| keys_of(words));
        let keys = names.map(|name| Some((name.clone(), Key::new(name.clone().into_bytes()).ok()?)));
        // One Redis is no model of siblings and histories.
        let keys = keys.map(|named| named.filter(|(_, key)| !self.policies.of(key).keeps_concurrent()));
        if let Some(keys) = keys.collect::<Option<BTreeMap<_, _>>>().filter(|keys| !keys.is_empty()) {
            let call = WatchedCall { commands, keys, moments: Vec::new(), times_elsewhere: BTreeSet::new() };
            self.calls.open.insert(id, call);
        }
    }

    /// A node begins to read or write at this hybrid time. `disk` is the state at the end of its input.
    pub fn work_began(&mut self, node: usize, now: u64, disk: &DiskView) {
        self.work_ended(node);
        if !self.processes.contains_key(&node) {
            return;
        }
        let mut open = std::mem::take(&mut self.calls.open);
        for WatchedCall { commands, keys, moments, times_elsewhere } in open.values_mut() {
            let before = ModelRedis { keys: self.contents(node, keys, now), now, ..ModelRedis::default() };
            let is_known = |(name, key): (&String, &Key)| {
                disk.complete.contains(&self.processes[&node].rules.partition_of(key.as_bytes()))
                    || before.keys[name].string.is_some()
                    || (self.calls.were_apart || disk.seeks_cluster)
                        && takes_part(commands, name, &before.keys[name])
                    || before.keys[name].type_name() == "none" && self.has_replaced(node, key)
            };
            if !keys.iter().any(is_known) {
                times_elsewhere.insert(now);
                continue;
            }
            let is_in_doubt = !keys.iter().all(is_known)
                || keys.values().any(|key| self.has_lost_row(node, key))
                || self.may_use_expired(node, commands, keys, &before);
            let mut rows =
                keys.values().flat_map(|key| self.upset_ledgers_of(key)).filter_map(|it| it.disks.get(&node));
            // A copy asks its peers for a row before it writes it.
            let is_copied = |key: &Key| {
                !disk.complete.contains(&self.processes[&node].rules.partition_of(key.as_bytes()))
            };
            // So does a node that has missed writes before its start.
            let is_behind =
                self.processes[&node].backlog.iter().any(|(_, key, dot)| self.keys[key].misses(node, *dot));
            let may_wait = disk.is_outdated
                || is_behind
                || keys.values().any(is_copied)
                || rows.any(|row| !row.corrupt.is_empty());
            moments.push(CallMoment {
                node,
                may_wait,
                is_request: disk.is_for_request,
                moment: self.moment,
                before,
                after: None,
                rows_read: disk.rows_read,
                is_in_doubt,
            });
        }
        self.calls.open = open;
    }

    /// A node has stored all that its last work writes.
    pub fn work_ended(&mut self, node: usize) {
        self.judge_cleared(node);
        let mut open = std::mem::take(&mut self.calls.open);
        for WatchedCall { commands, keys, moments, .. } in open.values_mut() {
            if let Some(last) = moments.last_mut().filter(|last| last.after.is_none()) {
                let is_same = last.moment == self.moment;
                last.after = Some(if is_same {
                    last.before.keys.clone()
                } else {
                    self.contents(node, keys, last.before.now)
                });
                if commands.iter().any(|words| words[0] == "SPOP") {
                    last.before.drawn = last.missing_member().unwrap_or(0);
                }
            }
        }
        self.calls.open = open;
    }

    /// A client gets its last reply, unless that is an error.
    pub fn call_ended(&mut self, id: u64, reply: Option<&str>) -> Option<Finding> {
        let mut call = self.calls.open.remove(&id)?;
        let reply = reply.map(without_place);
        self.account_for_changes(&call, reply);
        let reply = reply?;
        // Equal calls can fit the same moments. Each takes one at which no other has popped, if there is one.
        // The `DEL` of another client can look like this pop, too. So it also prefers an item that nobody has got.
        let repeats_item = |at: &CallMoment| {
            let has_changed = at.after.as_ref() != Some(&at.before.keys);
            has_changed && {
                let mut redis = at.before.clone();
                redis.run(&call.commands);
                redis.popped.iter().any(|item| self.calls.pops.has_delivered(&item.dots))
            }
        };
        if call.moments.len() > 1 {
            let is_taken =
                |at: &CallMoment| (self.calls.pops.has_delivered_at((at.node, at.moment)), repeats_item(at));
            call.moments.sort_by_cached_key(is_taken);
        }
        let strings = call.moments.iter().filter(|at| at.before.keys.values().all(|it| it.string.is_some()));
        let fetched = strings.flat_map(|at| {
            let at_time = |now: &u64| CallMoment {
                before: ModelRedis { now: *now, ..at.before.clone() },
                ..at.clone()
            };
            call.times_elsewhere.iter().map(at_time)
        });
        let keys = call.keys.keys().map(|name| (name.clone(), KeyContent::default())).collect();
        let mut is_judged = ModelRedis { keys, ..ModelRedis::default() }.run(&call.commands).is_some();
        let mut faults = Vec::new();
        let key = call.keys.values().next()?;
        for moment in call.moments.iter().cloned().chain(fetched) {
            let mut redis = moment.before.clone();
            let right = redis.run(&call.commands).map(|right| right.to_string());
            is_judged &= right.is_some() && !moment.is_in_doubt;
            let Some(right) = right else { continue };
            let has_reply = is_same_reply(right.trim_matches('"'), reply) || is_own_id(&call.commands, reply);
            // The checks of single rows judge the effect of a lone `SET`, which may wait at its node.
            let fault = match moment.wrong_outcome(&redis).filter(|_| call.commands[0][0] != "SET") {
                _ if !has_reply => format!("the right reply is {right}"),
                Some(fault) => fault,
                None => {
                    self.shares.add("collections", true);
                    return self.judge_pops(key, &moment, &redis);
                }
            };
            let has_written = moment.after.as_ref() != Some(&moment.before.keys);
            is_judged &= !(has_reply && moment.may_wait && !has_written);
            let held: Vec<_> = moment.before.keys.values().map(ToString::to_string).collect();
            faults.push((
                (has_reply, has_written),
                format!("on {} at {}, {fault}", held.join(" and "), redis.now),
            ));
        }
        self.shares.add("collections", is_judged);
        let fault = faults
            .into_iter()
            .max_by_key(|(rank, _)| *rank)
            .map_or("no node with all rows has run it".into(), |(_, text)| text);
        is_judged.then(|| {
            Finding::of_key(
                MERGE,
                key,
                format!("`{}` got {reply}, but {fault}", call.commands.concat().join(" ")),
            )
        })
    }

    /// Notes the changes that a call may have made. An item must not go without a reply.
    fn account_for_changes(&mut self, call: &WatchedCall, reply: Option<&str>) {
        let pops = &mut self.calls.pops;
        for at in call.moments.iter().filter(|at| at.after.as_ref() != Some(&at.before.keys)) {
            let mut redis = at.before.clone();
            let right = redis.run(&call.commands).map(|right| right.to_string()).filter(|_| !at.is_in_doubt);
            let is_explained = match (right, reply) {
                (None, _) => true,
                _ if at.wrong_outcome(&redis).is_some() => continue,
                (Some(right), Some(reply)) => is_same_reply(right.trim_matches('"'), reply),
                (Some(_), None) => {
                    redis.popped.is_empty()
                        || at.is_request
                        || pops.excuses(at.node)
                        || pops.excuses(pops.client)
                }
            };
            if is_explained {
                pops.explained.insert((at.node, at.moment));
            } else if let (None, Some(key)) = (reply, call.keys.values().next()) {
                let (words, item) = (call.commands.concat().join(" "), &redis.popped[0].value);
                let text = format!("`{words}` has removed {}, but no client got it", item.escape_ascii());
                pops.suspects.insert((at.node, at.moment), (key.clone(), text));
            }
        }
    }

    /// An item that was popped for nobody. An open call may still get it.
    pub fn undelivered(&self) -> Option<Finding> {
        self.calls.pops.undelivered().filter(|_| self.calls.open.is_empty())
    }

    fn judge_pops(&mut self, key: &Key, at: &CallMoment, redis: &ModelRedis) -> Option<Finding> {
        redis.popped.iter().filter(|item| !item.dots.is_empty()).find_map(|item| {
            let pops = &mut self.calls.pops;
            self.shares.add("pops", !pops.keepers().chain([at.node]).any(|node| pops.excuses(node)));
            if let Some((node, moment)) = pops.deliver(item.dots.clone(), (at.node, at.moment)) {
                let is_excused = pops.excuses(node) || pops.excuses(at.node);
                let is_same_pop = (node, moment) == (at.node, at.moment);
                let must_know = (node == at.node && !is_same_pop || !is_excused)
                    && self.is_steady_since(key, moment.min(at.moment));
                let text = format!("two clients have popped {}", item.value.escape_ascii());
                return (must_know || !self.calls.were_apart).then(|| Finding::of_key(QUEUE, key, text));
            }
            let is_plain = || self.ledgers_of(key).all(|(row, _)| row.element().is_some());
            let text = format!("a pop has read {} rows; the limit is {POP_ROWS_MAX}", at.rows_read);
            (at.rows_read > POP_ROWS_MAX && !self.calls.were_apart && is_plain())
                .then(|| Finding::of_key(COST, key, text))
        })
    }

    /// Whether a node holds its own put or delete of a key. The elements that it still lacks are concurrent with that.
    /// Any version will do if the key never had elements.
    fn has_replaced(&self, node: usize, owner: &Key) -> bool {
        let mut dots = self.keys.get(owner).into_iter().flat_map(|ledger| ledger.dots(node));
        let is_plain = self.ledgers_of(owner).all(|(row, ledger)| row == owner || ledger.versions.is_empty());
        dots.any(|dot| is_plain || self.removals.writers.get(dot) == Some(&node))
    }

    /// Whether commands may rest on values that have expired only by the clock of their node. The judge and VANISH decide about these.
    fn may_use_expired(
        &mut self,
        node: usize,
        commands: &[Vec<String>],
        keys: &BTreeMap<String, Key>,
        before: &ModelRedis,
    ) -> bool {
        let earliest = self.losses.earliest_write_time(WallTime(before.now)).0;
        let reads_element = commands.iter().any(|words| {
            ["HINCRBY", "HINCRBYFLOAT", "HSETNX", "ZINCRBY", "ZADD", "SMOVE"].contains(&words[0].as_str())
        });
        earliest < before.now
            && self.contents(node, keys, earliest).iter().any(|(name, earlier)| {
                let content = &before.keys[name];
                earlier.string != content.string || reads_element && earlier.expired != content.expired
            })
    }

    /// Whether a row of this owner is corrupt at a node, and no peer may have it.
    fn has_lost_row(&self, node: usize, owner: &Key) -> bool {
        self.upset_ledgers_of(owner).any(|ledger| {
            let is_lost = |dot: &Dot| !ledger.misses(node, *dot);
            // A backup or a clone can bring a corrupt record along.
            let may_be_copied = ledger.upset_at > 0 && self.replaced_at.get(&node) > Some(&ledger.upset_at);
            ledger.dots(node).is_empty()
                && (may_be_copied
                    || ledger.disks.get(&node).is_some_and(|row| row.corrupt.iter().any(is_lost)))
        })
    }

    /// Whether a call may fail for good, because one of its rows is lost.
    pub fn meets_lost_row(&self, id: u64) -> bool {
        let mut keys = self.calls.open.get(&id).into_iter().flat_map(|call| call.keys.values());
        keys.any(|key| self.processes.keys().any(|node| self.has_lost_row(*node, key)))
    }

    fn contents(
        &mut self,
        node: usize,
        keys: &BTreeMap<String, Key>,
        now: u64,
    ) -> BTreeMap<String, KeyContent> {
        keys.iter().map(|(name, key)| (name.clone(), self.content_at(node, key, now))).collect()
    }
}

impl CallMoment {
    /// The place of the first member that the node has removed from a set.
    fn missing_member(&self) -> Option<usize> {
        let mut sets = self.before.keys.values().zip(self.after.as_ref()?.values());
        sets.find_map(|(before, after)| {
            let is_missing = |it: &ModelElement| after.find(Set, &it.name).is_none_or(|(_, kept)| kept != it);
            let (before, kept) = (before.of(Set), after.of(Set));
            let compared = before.unshared(kept).map(|(place, it, _)| (place, it));
            let beyond = (kept.len()..before.len()).filter_map(|place| Some((place, before.get(place)?)));
            compared.chain(beyond).find(|(_, it)| is_missing(it)).map(|(place, _)| place)
        })
    }

    /// Compares the collections that the node has left with those of the model.
    fn wrong_outcome(&self, redis: &ModelRedis) -> Option<String> {
        self.before.keys.iter().find_map(|(name, before)| {
            let (left, right) = (&self.after.as_ref()?[name], &redis.keys[name]);
            (!left.has_outcome_of(right, before)).then(|| format!("it left {left} instead of {right}"))
        })
    }
}

/// Whether a node that is cut off may run commands on its part of a key: they add, or name something that it has.
fn takes_part(commands: &[Vec<String>], name: &String, content: &KeyContent) -> bool {
    const NAMING: [&str; 10] =
        ["HGET", "HINCRBY", "HDEL", "SREM", "ZINCRBY", "ZREM", "EXISTS", "DEL", "EXPIRE", "PEXPIRE"];
    let mut exists = content.type_name() != "none";
    // The commands after such a write see its value alone.
    let replaces = |words: &Vec<String>| {
        words[0] == "SET" && matches!(words.get(3).map(String::as_str), Some("EX" | "PX")) && words.len() == 5
    };
    let own = commands.iter().filter(|words| keys_of(words).contains(name));
    own.take_while(|words| !replaces(words)).all(|words| {
        exists |= only_adds(words);
        only_adds(words) || exists && NAMING.contains(&words[0].as_str())
    })
}

/// Whether this is the id of a job with the number of a process in it. The judge checks that it is unique.
fn is_own_id(commands: &[Vec<String>], told: &str) -> bool {
    matches!(&commands.concat()[..], [name, key] if name == NUMBER && key.ends_with(":id"))
        && told.len() == 14
}

fn is_same_reply(right: &str, told: &str) -> bool {
    let Some((start, rest)) = right.split_once(ANY_ID) else { return right == told };
    let is_of_id = |c: char| c.is_ascii_digit() || c == '-';
    told.strip_prefix(start).is_some_and(|told| {
        told.starts_with(is_of_id) && is_same_reply(rest, told.trim_start_matches(is_of_id))
    })
}
