//! The search for the versions of corrupt records.
//!
//! A damaged replica asks every member for the key. The search ends when it has seen the lost dots again, or all members have
//! answered. In the second case it records the loss, and recalls the cursors of the change feed. While a member is down, a
//! search for an only copy therefore lasts. The replica then gives up the dots that it cannot prove, so that its streams end again.

use std::collections::BTreeMap;

use crate::model::{Dot, DotSet, Key, NodeId};
use crate::node::{Level, Node};
use crate::protocol::gate;
use crate::protocol::replication::read_repair::{Reads, RowAnswer, RowPurpose};
use crate::storage::rows::{self, Record};
use crate::storage::{Storage, StorageError};

/// Maximum number of keys that are searched at a time. Streams repair the others meanwhile.
const SEARCHES_MAX: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Searches(BTreeMap<Key, KeySearch>);

#[derive(Debug)]
struct KeySearch {
    /// The number of its question.
    poll: u64,
    /// The dots that the peers with a sound row had seen when they answered.
    witnessed: DotSet,
    /// Whether an answer has come since the last attempt to trim `seen`.
    has_news: bool,
    /// The last write of this process before the search.
    last_write: Option<Dot>,
}

impl KeySearch {
    fn answered(&self, reads: &Reads) -> Vec<NodeId> {
        reads
            .get(self.poll)
            .expect("a search closes its own question")
            .peers
            .answers
            .keys()
            .cloned()
            .collect()
    }
}

impl<S: Storage> Node<S> {
    /// Moves a record that fails its checksum to quarantine, and reports it.
    pub(in crate::node) fn quarantine(&mut self, key: &Key) -> Result<(), StorageError> {
        let cx = &mut self.cx;
        if cx.replica.quarantine(&mut cx.store, key)? {
            if let Some(search) = self.sync.searches.0.remove(key) {
                self.sync.reads.close(search.poll);
            }
            if cx.membership.count() > 1 {
                cx.replica.doubt_collected_edits(&mut cx.store, key)?;
            }
            self.replication.on_damage(cx, key)?;
            cx.out.count("records_corrupt", 1);
            let text = format!(
                "the record of {key} fails its checksum; it is in quarantine and will be repaired from a peer"
            );
            cx.out.event(Level::Warn, "record-corrupt", text);
            // The chunk's digest was computed again, so a sync session finds everything else that is missing there.
            self.sync.sessions.hurry();
            // A peer may have collected the lost version. Only a resync then tells this node what has become of it.
            self.handshakes.settle_all(cx);
        }
        Ok(())
    }

    /// The record of a key. If it is corrupt, the versions that could be saved of it.
    pub(super) fn salvaged(&mut self, key: &Key) -> Result<Record, StorageError> {
        let record = rows::record(&self.cx.store, key)?;
        if record.is_sound() {
            return Ok(record);
        }
        self.quarantine(key)?;
        rows::record(&self.cx.store, key)
    }

    /// Like [`Node::salvaged`], but without the old edits of a history.
    pub(super) fn salvaged_recent(&mut self, key: &Key) -> Result<Record, StorageError> {
        let record = self.recent_record(key)?;
        if record.is_sound() { Ok(record) } else { self.salvaged(key) }
    }

    /// The part of a record that the requests of clients need.
    pub(in crate::node) fn recent_record(&self, key: &Key) -> Result<Record, StorageError> {
        gate::recent_record(&self.cx.store, key, self.cx.replica.policy(key))
    }

    /// This node has merged all versions that a peer has of a key, for any question. With a sound row, the peer vouches for its dots.
    pub(super) fn on_search_answer(&mut self, key: &Key, from: &NodeId, is_sound: bool) {
        let Some(search) = self.sync.searches.0.get_mut(key) else { return };
        let question = self.sync.reads.get_mut(search.poll).expect("a search closes its own question");
        search.has_news |= question.peers.on_answer(from, RowAnswer::default());
        if let Some(dots) = self.handshakes.seen_by(from).filter(|_| is_sound) {
            search.witnessed.union(dots);
        }
    }

    /// Whether the row of a damaged key may be older than the lost one: no peer that has answered had seen that, and the key has not
    /// been written here since (regression `corrupt_record_and_a_stale_peer`).
    pub(super) fn may_be_outdated(&self, key: &Key) -> Result<bool, StorageError> {
        let replica = &self.cx.replica;
        let Some(lost) = replica.damaged().get(key) else { return Ok(false) };
        let Some(search) = self.sync.searches.0.get(key) else { return Ok(true) };
        if lost.iter().all(|dot| search.witnessed.contains(*dot) || replica.seen().contains(*dot)) {
            return Ok(false);
        }
        let is_new = |dot: Dot| Some(dot.origin) == replica.origin() && Some(dot) > search.last_write;
        Ok(!self.recent_record(key)?.versions().iter().any(|version| is_new(version.dot)))
    }

    /// Begins and ends the searches.
    pub(in crate::node) fn search_lost(&mut self) -> Result<(), StorageError> {
        let (cx, mut before) = (&mut self.cx, std::mem::take(&mut self.sync.searches.0));
        let damaged = cx.replica.damaged().iter().take(SEARCHES_MAX);
        let damaged: Vec<(Key, DotSet)> =
            damaged.map(|(key, lost)| (key.clone(), lost.iter().copied().collect())).collect();
        for (key, lost) in damaged {
            let answered =
                before.get(&key).map(|search| search.answered(&self.sync.reads)).unwrap_or_default();
            let lost = lost.minus(cx.replica.seen());
            let has_asked_all =
                self.handshakes.sources(cx).is_some_and(|all| all.iter().all(|peer| answered.contains(peer)));
            if self.space.is_enough() && (lost.is_empty() || has_asked_all) {
                // A peer that has seen the dots has replaced or collected their versions.
                let is_lost =
                    !lost.is_empty() && answered.iter().all(|peer| self.handshakes.apart(peer, &lost).0 > 0);
                cx.replica.end_damage(&mut cx.store, &key, is_lost)?;
                if is_lost {
                    // Cursors and peers would wait for the lost dots.
                    cx.replica.recall_cursors(&mut cx.rng);
                    self.handshakes.renew(cx);
                    let text = format!(
                        "no member has all versions of the corrupt record of {key}; restore it from a backup, or write it again"
                    );
                    cx.out.event(Level::Warn, "record-lost", text);
                }
                continue;
            }
            let search = before.remove(&key).unwrap_or_else(|| {
                let poll = self.sync.reads.open(
                    cx,
                    key.clone(),
                    RowPurpose::Search,
                    cx.membership.data_peers(),
                    Vec::new(),
                );
                KeySearch {
                    poll,
                    witnessed: DotSet::default(),
                    has_news: false,
                    last_write: cx.replica.last_write(),
                }
            });
            self.sync.searches.0.insert(key, search);
        }
        for ended in before.into_values() {
            self.sync.reads.close(ended.poll);
        }
        Ok(())
    }

    /// Trims `seen` once the searches wait only for members that are down.
    pub(in crate::node) fn trim_if_stuck(&mut self) -> Result<(), StorageError> {
        let (cx, searches) = (&mut self.cx, &mut self.sync.searches.0);
        if cx.replica.is_seen_true() || searches.len() < cx.replica.damaged().len() || !self.space.is_enough()
        {
            return Ok(());
        }
        let peers = cx.membership.data_peers();
        let is_stuck = |search: &KeySearch| {
            let answered = search.answered(&self.sync.reads);
            peers.iter().all(|peer| answered.contains(peer))
        };
        if peers.is_empty()
            || !searches.values().all(is_stuck)
            || !searches.values().any(|search| search.has_news)
        {
            return Ok(());
        }
        let mut witnessed = cx.replica.seen().clone();
        for search in searches.values_mut() {
            (witnessed, search.has_news) = (witnessed.intersection(&search.witnessed), false);
        }
        if cx.replica.trim_seen(&cx.store, &witnessed)? {
            // Cursors and peers would wait for the removed dots.
            cx.replica.recall_cursors(&mut cx.rng);
            self.handshakes.renew(cx);
        }
        Ok(())
    }
}
