//! Requests that concern many partitions, and the replies to their parts.

use std::collections::{BTreeMap, BTreeSet};

use super::replies::{
    add_imported, add_synced, common_prefix, count_in, limit_changes, merge_records, share_of,
};
use super::spreading::{Combined, IMPORT_BYTES_MAX, Recipient, SEARCH_MAX, SEARCH_PAUSE};
use super::{PartitionedNode, change_filter};
use crate::model::{
    Entry, Imported, MemberState, NodeId, Now, PartitionId, Refusal, Reply, Request, SyncReport,
    UnservedPartition,
};
use crate::protocol::changes::StepBounds;
use crate::storage::{Storage, StorageError};

/// Maximum number of partitions in a request for changes. Their cursors then fit into a message beside the largest value.
const CHANGES_PARTITIONS_MAX: usize = 48;

impl<S: Storage> PartitionedNode<S> {
    /// Divides a request into parts.
    pub(super) fn combine(
        &mut self,
        now: Now,
        recipient: Recipient,
        request: Request,
    ) -> Result<(), StorageError> {
        let number = self.spreading.number();
        let ends = now.mono + SEARCH_MAX;
        let combined = Combined {
            request,
            recipient,
            waiting: 0,
            replies: Vec::new(),
            next: Some(now.mono),
            ends,
            silent: BTreeSet::new(),
            unserved: Vec::new(),
        };
        self.spreading.combined.insert(number, combined);
        self.spread(now, number)
    }

    /// Sends all parts of a request.
    pub(super) fn spread(&mut self, now: Now, number: u64) -> Result<(), StorageError> {
        let Some(combined) = self.spreading.combined.get_mut(&number) else { return Ok(()) };
        combined.next = None;
        combined.replies.clear();
        let (request, silent) = (combined.request.clone(), combined.silent.clone());
        let parts = match request {
            Request::Import { entries } => self.import_parts(entries),
            Request::Sync { ref peer, .. } => {
                let knows_peer = |partition: &PartitionId| {
                    self.held[partition]
                        .node
                        .membership()
                        .member(peer)
                        .is_some_and(|member| member.state < MemberState::Left)
                };
                let held = self.held.keys().filter(|partition| knows_peer(partition)).copied();
                held.chain([PartitionId::UNPLACED]).map(|partition| (partition, request.clone())).collect()
            }
            request => {
                let (parts, unserved) = self.read_parts(&request, &silent);
                let is_partial = matches!(
                    request,
                    Request::List { is_partial: true, .. } | Request::Changes { is_partial: true, .. }
                );
                if let Some(UnservedPartition { id, reason }) = unserved.first().filter(|_| !is_partial) {
                    let refusal = Refusal::Unserved { partition: *id, reason: reason.clone() };
                    return self.fail(now, number, refusal);
                }
                self.spreading.combined.get_mut(&number).expect("just looked").unserved = unserved;
                parts
            }
        };
        let combined = self.spreading.combined.get_mut(&number).expect("just looked");
        combined.waiting = parts.len();
        if parts.is_empty() {
            return self.finish(now, number);
        }
        for (partition, request) in parts {
            let recipient = Recipient::Combined(number);
            match request {
                Request::Import { .. } => self.deliver(now, partition, request, recipient)?,
                Request::Sync { .. } => self.deliver_here(now, partition, request, recipient)?,
                request if self.serves(partition) => {
                    // The node that serves the first partition of a part serves all of them.
                    let reply = self.read_here(&recipient, &request)?;
                    self.answer(now, recipient, reply)?;
                }
                request => self.deliver(now, partition, request, recipient)?,
            }
        }
        Ok(())
    }

    /// Groups the versions of an import by partition.
    fn import_parts(&self, entries: Vec<Entry>) -> Vec<(PartitionId, Request)> {
        let mut parts: Vec<(PartitionId, Vec<Entry>)> = Vec::new();
        let mut open: BTreeMap<PartitionId, (usize, usize)> = BTreeMap::new();
        for entry in entries {
            let partition = self.own.placement.partition_of(entry.key.as_bytes());
            let size = entry.key.as_bytes().len() + entry.version.value.len();
            let (place, bytes) = open.entry(partition).or_insert((usize::MAX, 0));
            if *place == usize::MAX || *bytes + size > IMPORT_BYTES_MAX {
                (*place, *bytes) = (parts.len(), 0);
                parts.push((partition, Vec::new()));
            }
            *bytes += size;
            parts[*place].1.push(entry);
        }
        parts.into_iter().map(|(partition, entries)| (partition, Request::Import { entries })).collect()
    }

    /// The parts for each node that serves some of the partitions. Also returns the partitions that no node serves.
    fn read_parts(
        &self,
        request: &Request,
        silent: &BTreeSet<NodeId>,
    ) -> (Vec<(PartitionId, Request)>, Vec<UnservedPartition>) {
        let mut by_node: BTreeMap<Option<NodeId>, Vec<PartitionId>> = BTreeMap::new();
        let mut unserved = Vec::new();
        for partition in self.partitions_of(request) {
            let serving = if self.serves(partition) { Vec::new() } else { self.serving_members(partition) };
            let node = serving.iter().find(|node| !silent.contains(node));
            if node.is_some() || self.serves(partition) {
                by_node.entry(node.cloned()).or_default().push(partition);
                continue;
            }
            let reason = match serving.first() {
                Some(node) => format!("{node} does not answer"),
                None => self.why_unserved(partition),
            };
            unserved.push(UnservedPartition { id: partition, reason });
        }
        let all = by_node.values().map(Vec::len).sum();
        let part = |partitions: Vec<PartitionId>| {
            let first = partitions[0];
            let request = match request {
                Request::List { query, .. } => Request::List {
                    query: share_of(query, partitions.len(), all),
                    partitions,
                    is_partial: false,
                },
                Request::Changes { after, keys_max, bytes_max, .. } => {
                    let (after, prefix) = change_filter::split(after);
                    let after = after.iter().filter(|(partition, _)| partitions.contains(partition)).cloned();
                    Request::Changes {
                        after: change_filter::with_prefix(after.collect(), prefix),
                        keys_max: *keys_max,
                        bytes_max: *bytes_max,
                        is_partial: false,
                    }
                }
                Request::CountCopies { writes } => {
                    let writes = writes.iter().filter(|(partition, _)| partitions.contains(partition));
                    Request::CountCopies { writes: writes.copied().collect() }
                }
                &Request::ListLive { ref query, millis, has_values, .. } => {
                    let query = share_of(query, partitions.len(), all);
                    Request::ListLive { partitions, query, millis, has_values }
                }
                Request::CountLive { range, millis, .. } => {
                    Request::CountLive { partitions, range: range.clone(), millis: *millis }
                }
                _ => Request::Count { partitions },
            };
            (first, request)
        };
        let size =
            if matches!(request, Request::Changes { .. }) { CHANGES_PARTITIONS_MAX } else { usize::MAX };
        let groups = by_node.values().flat_map(|partitions| partitions.chunks(size));
        (groups.map(|partitions| part(partitions.to_vec())).collect(), unserved)
    }

    /// The partitions that a read of many keys concerns.
    fn partitions_of(&self, request: &Request) -> Vec<PartitionId> {
        match request {
            Request::Changes { after, .. } => {
                change_filter::split(after).0.iter().map(|(partition, _)| *partition).collect()
            }
            Request::CountCopies { writes } => {
                writes.chunk_by(|one, other| one.0 == other.0).map(|writes| writes[0].0).collect()
            }
            Request::List { partitions, .. }
            | Request::ListLive { partitions, .. }
            | Request::CountLive { partitions, .. }
                if !partitions.is_empty() =>
            {
                partitions.clone()
            }
            Request::List { query, .. } | Request::ListLive { query, .. } => {
                let (mut partitions, has_others) = self.own.placement.below(&common_prefix(query));
                partitions.extend(has_others.then_some(PartitionId::UNPLACED));
                partitions
            }
            _ => self.own.placement.partitions().iter().copied().chain([PartitionId::UNPLACED]).collect(),
        }
    }

    /// Handles the reply to one part.
    pub(super) fn on_part(&mut self, now: Now, number: u64, reply: Reply) -> Result<(), StorageError> {
        let Some(combined) = self.spreading.combined.get_mut(&number) else { return Ok(()) };
        if combined.next.is_some() || combined.waiting == 0 {
            // Another part has failed, so the request is tried again.
            return Ok(());
        }
        if let Reply::Refused(refusal) = reply {
            return self.fail(now, number, refusal);
        }
        combined.waiting -= 1;
        combined.replies.push(reply);
        if combined.waiting == 0 { self.finish(now, number) } else { Ok(()) }
    }

    /// Tries a read again later if a replica has moved. Otherwise the request fails.
    fn fail(&mut self, now: Now, number: u64, refusal: Refusal) -> Result<(), StorageError> {
        let combined = self.spreading.combined.get_mut(&number).expect("the caller has looked");
        let may_succeed =
            matches!(refusal, Refusal::NotServing(_) | Refusal::Unserved { .. } | Refusal::Silent(_));
        if may_succeed && combined.request.reads_partitions() && now.mono < combined.ends {
            combined.next = Some(now.mono + SEARCH_PAUSE);
            if let Refusal::Silent(node) = refusal {
                combined.silent.insert(node);
            }
            // Late replies must not count for the next attempt, so it gets a number of its own.
            let combined = self.spreading.combined.remove(&number).expect("just looked");
            let next = self.spreading.number();
            self.spreading.combined.insert(next, combined);
            return Ok(());
        }
        let combined = self.spreading.combined.remove(&number).expect("just looked");
        self.answer(now, combined.recipient, Reply::Refused(refusal))
    }

    fn finish(&mut self, now: Now, number: u64) -> Result<(), StorageError> {
        let Combined { request, recipient, replies, unserved, .. } =
            self.spreading.combined.remove(&number).expect("the caller has looked");
        let reply = match request {
            Request::List { query, .. } | Request::ListLive { query, .. } => {
                let records = replies.into_iter().filter_map(|reply| match reply {
                    Reply::Records { records, is_complete, .. } => Some((records, is_complete)),
                    _ => None,
                });
                let (records, is_complete) = merge_records(records.collect(), &query);
                Reply::Records { records, is_complete, unserved }
            }
            Request::Changes { after, keys_max, bytes_max, .. } => {
                let bounds = StepBounds { keys_max: keys_max as usize, bytes_max: bytes_max as usize };
                let changes = replies.into_iter().filter_map(|reply| match reply {
                    Reply::Changes(changes) => Some(changes),
                    _ => None,
                });
                let changes = change_filter::without_surplus(changes.flatten().collect());
                Reply::Changes(limit_changes(changes, &after, bounds))
            }
            Request::Count { .. } | Request::CountLive { .. } => {
                Reply::Count(replies.iter().map(count_in).sum())
            }
            Request::CountCopies { .. } => Reply::Count(replies.iter().map(count_in).min().unwrap_or(0)),
            Request::Import { .. } => Reply::Imported(replies.iter().fold(Imported::default(), add_imported)),
            _ => Reply::Synced(replies.into_iter().fold(SyncReport::default(), add_synced)),
        };
        self.answer(now, recipient, reply)
    }
}
