//! MERGE, QUEUE and COST for a call. Any node may run it, so the referee notes each moment at which one reads or writes.

use std::collections::{BTreeMap, BTreeSet};

use reknit::model::{Dot, Key, PartitionId, WallTime};
use reknit::storage::partition::{PartitionReader, stored_partitions};
use reknit::storage::{Read, StorageError, rows};

use super::content::KeyContent;
use super::redis::{ANY_ID, ModelRedis, keys_of};
use crate::check::Finding;
use crate::check::promises::{COST, MERGE, QUEUE};
use crate::referee::state::Referee;
use crate::scenario::calls::{uses_item, without_script};

/// A pop may read this many rows, whatever the length and the age of its queue.
const POP_ROWS_MAX: usize = 80;

#[derive(Debug, Default)]
pub(crate) struct CollectionCalls {
    /// Whether the run has collections.
    pub are_used: bool,
    /// Whether a node may have taken another one for unreachable.
    pub were_apart: bool,
    open: BTreeMap<u64, WatchedCall>,
    /// For the versions of each element that was popped, the node and the moment.
    popped: BTreeMap<Vec<Dot>, (usize, u64)>,
}

/// A disk at the end of an input, or when a store reads it.
#[derive(Debug, Default)]
pub(crate) struct DiskView {
    /// The hybrid time.
    pub millis: u64,
    /// The partitions of which it has all keys.
    pub complete: BTreeSet<PartitionId>,
    pub rows_read: usize,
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
}

impl DiskView {
    pub fn read(disk: &dyn Read, wall: WallTime) -> Result<DiskView, StorageError> {
        let millis = rows::identity(disk)?.map_or(0, |it| it.high_water.millis).max(wall.0);
        let mut view = DiskView { millis, ..DiskView::default() };
        for partition in stored_partitions(disk)?.into_iter().chain([PartitionId::UNPLACED]) {
            if !rows::may_lack_keys(&PartitionReader::new(disk, partition))? {
                view.complete.insert(partition);
            }
        }
        Ok(view)
    }
}

impl Referee {
    /// A client sends commands.
    pub fn call_began(&mut self, id: u64, commands: &[Vec<String>]) {
        if uses_item(commands) {
            // The reply to its pop is not known.
            return;
        }
        let commands = Vec::from_iter(commands.iter().map(|words| without_script(words)));
        let names = commands.iter().flat_map(|words| keys_of(words));
        let keys = names.map(|name| Some((name.clone(), Key::new(name.clone().into_bytes()).ok()?)));
        if let Some(keys) = keys.collect::<Option<BTreeMap<_, _>>>().filter(|keys| !keys.is_empty()) {
            self.calls.open.insert(
                id,
                WatchedCall { commands, keys, moments: Vec::new(), times_elsewhere: BTreeSet::new() },
            );
        }
    }

    /// A node begins to read or write at this hybrid time. `disk` is the state at the end of its input.
    pub fn work_began(&mut self, node: usize, now: u64, disk: &DiskView) {
        self.work_ended(node);
        let Some(process) = self.processes.get(&node) else { return };
        let mut open = std::mem::take(&mut self.calls.open);
        for WatchedCall { keys, moments, times_elsewhere, .. } in open.values_mut() {
            let before = ModelRedis { keys: self.contents(node, keys, now), now, popped: Vec::new() };
            let is_known = |(name, key): (&String, &Key)| {
                disk.complete.contains(&process.rules.partition_of(key.as_bytes()))
                    || before.keys[name].string.is_some()
                    || before.keys[name].type_name() == "none" && self.has_replaced(node, key)
            };
            if !keys.iter().any(is_known) {
                times_elsewhere.insert(now);
                continue;
            }
            let is_in_doubt =
                !keys.iter().all(is_known) || keys.values().any(|key| self.has_lost_row(node, key));
            let mut rows =
                keys.values().flat_map(|key| self.ledgers_of(key)).filter_map(|(_, it)| it.disks.get(&node));
            let may_wait = rows.any(|row| !row.corrupt.is_empty());
            moments.push(CallMoment {
                node,
                may_wait,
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
        for WatchedCall { keys, moments, .. } in open.values_mut() {
            if let Some(last) = moments.last_mut().filter(|last| last.after.is_none()) {
                let is_same = last.moment == self.moment;
                last.after = Some(if is_same {
                    last.before.keys.clone()
                } else {
                    self.contents(node, keys, last.before.now)
                });
            }
        }
        self.calls.open = open;
    }

    /// A client gets its last reply, unless that is an error.
    pub fn call_ended(&mut self, id: u64, reply: Option<&str>) -> Option<Finding> {
        let (mut call, reply) = self.calls.open.remove(&id).zip(reply)?;
        // Equal calls can fit the same moments. Each takes one at which no other has popped, if there is one.
        call.moments.sort_by_key(|at| self.calls.popped.values().any(|used| *used == (at.node, at.moment)));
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
            let has_reply = is_same_reply(right.trim_matches('"'), reply);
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

    fn judge_pops(&mut self, key: &Key, at: &CallMoment, redis: &ModelRedis) -> Option<Finding> {
        redis.popped.iter().filter(|item| !item.dots.is_empty()).find_map(|item| {
            if let Some((node, moment)) = self.calls.popped.insert(item.dots.clone(), (at.node, at.moment)) {
                let is_same_pop = (node, moment) == (at.node, at.moment);
                let has_kept_disk =
                    node == at.node && !is_same_pop && self.is_steady_since(key, moment.min(at.moment));
                let text = format!("two clients have popped {}", item.value.escape_ascii());
                return (has_kept_disk || !self.calls.were_apart).then(|| Finding::of_key(QUEUE, key, text));
            }
            let is_plain =
                !self.calls.were_apart && self.ledgers_of(key).all(|(row, _)| row.element().is_some());
            let text = format!("a pop has read {} rows; the limit is {POP_ROWS_MAX}", at.rows_read);
            (is_plain && at.rows_read > POP_ROWS_MAX).then(|| Finding::of_key(COST, key, text))
        })
    }

    /// Whether a node holds its own put or delete of a key. The elements that it still lacks are concurrent with that.
    /// Any version will do if the key never had elements, as below cluster level 7.
    fn has_replaced(&self, node: usize, owner: &Key) -> bool {
        let mut dots = self.keys.get(owner).into_iter().flat_map(|ledger| ledger.dots(node));
        let is_plain = self.ledgers_of(owner).all(|(row, ledger)| row == owner || ledger.versions.is_empty());
        dots.any(|dot| is_plain || self.removals.writers.get(dot) == Some(&node))
    }

    /// Whether a row of this owner is corrupt at a node, and no peer may have it.
    fn has_lost_row(&self, node: usize, owner: &Key) -> bool {
        self.ledgers_of(owner).any(|(_, ledger)| {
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

    fn contents(&self, node: usize, keys: &BTreeMap<String, Key>, now: u64) -> BTreeMap<String, KeyContent> {
        keys.iter()
            .map(|(name, key)| (name.clone(), KeyContent::new(&self.rows_at(node, key), now)))
            .collect()
    }
}

impl CallMoment {
    /// Compares the collections that the node has left with those of the model.
    fn wrong_outcome(&self, redis: &ModelRedis) -> Option<String> {
        self.before.keys.iter().find_map(|(name, before)| {
            let (left, right) =
                (self.after.as_ref()?[name].outcome(before), redis.keys[name].outcome(before));
            (left != right).then(|| format!("it left {left} instead of {right}"))
        })
    }
}

fn is_same_reply(right: &str, told: &str) -> bool {
    let Some((start, rest)) = right.split_once(ANY_ID) else { return right == told };
    let is_of_id = |c: char| c.is_ascii_digit() || c == '-';
    told.strip_prefix(start).is_some_and(|told| {
        told.starts_with(is_of_id) && is_same_reply(rest, told.trim_start_matches(is_of_id))
    })
}
