//! Sorts the operations of a history by the keys and elements that they concern.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;

use crate::cluster::Cluster;
use crate::history::{Action, Change, Found, History, Operation, Outcome, Stamp};
use crate::keys::{KeyFacts, Keys, Moment, Read, Seen, Target, Write};
use crate::network::NEVER;
use crate::redis;

impl Keys {
    pub fn of(history: &History, cluster: &Cluster<'_>) -> Keys {
        let mut keys = Keys::default();
        let operations =
            || history.operations.iter().enumerate().map(|(number, one)| (moment(number, one), &one.action));
        for (at, action) in operations() {
            keys.add_operation(at, action);
        }
        // These concern the keys that the others have named.
        for (at, action) in operations() {
            match action {
                Action::Purge { prefix, is_done } => keys.add_purge(at, prefix, *is_done),
                Action::List { prefix, found } => keys.add_listing(at, prefix, found),
                _ => {}
            }
        }
        for (key, facts) in &mut keys.facts {
            let placed_since = cluster.placed_since(key);
            for writes in facts.writes_mut() {
                writes.sort_by_key(|write| (write.at.began, write.at.operation, write.at.step));
                for write in writes {
                    write.at.is_routed |= cluster.settings.needs_majority(key);
                    bound(write, cluster, placed_since);
                }
            }
            facts.reads.sort_by_key(|read| (read.at.ended, read.at.operation, read.at.step));
        }
        keys
    }

    fn add_operation(&mut self, at: Moment, action: &Action) {
        match action {
            Action::Write { key, change, context, outcome } => {
                let write = Write { context: context.clone(), ..Write::new(at, change.clone(), *outcome) };
                self.add_write(key, Target::Key, write);
            }
            Action::Read { key, is_majority, found } => {
                let read = Read { at, is_majority: *is_majority, seen: Seen::String(found.clone()) };
                self.key(key).reads.push(read);
            }
            Action::Sum(key, sum) => {
                let at = Moment { operation: at.operation.saturating_sub(1), step: 1, ..at };
                let seen = Seen::String(Found::Values(vec![sum.clone()]));
                self.key(key).reads.push(Read { at, is_majority: false, seen });
            }
            Action::Conditional { key, change, creates, outcome } => {
                let write = Write::new(Moment { is_routed: true, ..at }, change.clone(), *outcome);
                self.add_write(key, Target::Key, Write { creates: *creates, ..write });
            }
            Action::Numbered(key, id) => self.key(key).numbers.push((at, id.clone())),
            Action::Redis { commands, replies, is_script } => {
                redis::add(self, Moment { is_routed: *is_script, ..at }, commands, replies);
            }
            Action::Evict(key) => {
                self.key(key).evictions.push(Write::new(at, Change::Delete, Outcome::TimedOut(None)))
            }
            Action::List { .. } | Action::Purge { .. } | Action::DiskFull { .. } => {}
        }
    }

    fn below(&mut self, prefix: &Bytes) -> impl Iterator<Item = (&Bytes, &mut KeyFacts)> {
        self.facts.range_mut(prefix.clone()..).take_while(move |(key, _)| key.starts_with(prefix))
    }

    fn add_purge(&mut self, at: Moment, prefix: &Bytes, is_done: bool) {
        let stored = Outcome::Stored { stamp: None, copies: 1, is_majority: false };
        let outcome = if is_done { stored } else { Outcome::Unknown };
        for (_, facts) in self.below(prefix) {
            facts.string.deletes.push(Write { is_observed: true, ..Write::new(at, Change::Delete, outcome) });
        }
    }

    fn add_listing(&mut self, at: Moment, prefix: &Bytes, found: &[(Bytes, Option<Vec<Bytes>>)]) {
        let listed: BTreeMap<&Bytes, &Option<Vec<Bytes>>> =
            found.iter().map(|(key, values)| (key, values)).collect();
        // A NUL marks a key that Redis clients know by another name.
        for key in listed.keys().filter(|key| !key.contains(&0)) {
            self.key(key);
        }
        // A listing shows a collection without its elements.
        for (key, facts) in self.below(prefix).filter(|(_, facts)| facts.elements.is_empty()) {
            if let Some(values) = listed.get(key).map_or(Some(Vec::new()), |values| (*values).clone()) {
                facts.reads.push(Read { at, is_majority: false, seen: Seen::String(Found::Values(values)) });
            }
        }
    }
}

impl KeyFacts {
    fn writes_mut(&mut self) -> impl Iterator<Item = &mut Vec<Write>> {
        let registers = self.elements.values_mut().flat_map(BTreeMap::values_mut).chain([&mut self.string]);
        let of_registers =
            registers.flat_map(|it| [&mut it.puts, &mut it.patches, &mut it.deletes, &mut it.adds]);
        of_registers.chain(self.trims.values_mut()).chain([&mut self.renewals, &mut self.evictions])
    }
}

fn moment(number: usize, operation: &Operation) -> Moment {
    Moment {
        node: operation.node,
        began: operation.began,
        ended: operation.ended,
        operation: number,
        step: 0,
        is_routed: false,
    }
}

/// Fills in the latest time at which a write can have taken effect, and the timestamps that it can have.
fn bound(write: &mut Write, cluster: &Cluster<'_>, placed_since: Duration) {
    let Moment { node, began, ended, .. } = write.at;
    let may_be_forwarded = write.at.is_routed || placed_since <= ended;
    if write.outcome == Outcome::Unknown {
        write.at.ended =
            if may_be_forwarded { NEVER } else { cluster.nodes[node].next_stop(began).max(ended) };
    }
    let ended = write.at.ended;
    write.stamps = match write.stamp() {
        Some(stamp) => (stamp, stamp),
        None => {
            let clocks = &cluster.clocks;
            let least = if may_be_forwarded {
                clocks.slowest(began, ended)
            } else {
                clocks.range(node, began, ended).0
            };
            (Stamp(least, 0), Stamp(clocks.fastest(ended), u16::MAX))
        }
    };
}
