# Collections: hashes, sets, sorted sets, lists and streams.

- id: fresh-tombstone
  class: easy
  hunt: collections
  effect: The removal of an element gets a new timestamp, and beats a write that it has not seen.
  edits:
    - file: src/protocol/replica.rs
      find: |
        kept.or(reserved).unwrap_or_else(
      replace: |
        kept.filter(|_| !IS_ON).or(reserved).unwrap_or_else(

- id: one-deadline-row
  class: hard
  effect: All nodes write the deadline of a collection into one row, so the later one wins.
  edits:
    - file: src/node/collections/mod.rs
      find: |
        (hash(0),
      replace: |
        (if IS_ON { 0 } else { hash(0) },

- id: deadline-tombstones
  class: hard
  effect: A new deadline removes the rows of the old ones. A peer may get these tombstones first.
  edits:
    - file: src/store/transaction/owners.rs
      find: |
        self.edit(&key.row(LIFE,
      replace: |
        for row in lives.keys(key).iter().filter(|_| IS_ON) { self.edit(row, KeyEdit::delete())?; }
        self.edit(&key.row(LIFE,

- id: del-drops-deadline
  class: hard
  effect: A delete removes the deadline, so an element that it has not seen never expires.
  edits:
    - file: src/node/collections/removals.rs
      find: |
        let Some(page) = page else
      replace: |
        if IS_ON { for row in collections::Lives::load(&self.cx.store, &owner)?.unwrap_or_default().keys(&owner) { self.remove_row(&row)?; } }
        let Some(page) = page else

- id: del-skips-expired
  class: hard
  effect: The delete of an expired collection writes nothing, and a late renewal brings it back.
  edits:
    - file: src/store/transaction/owners.rs
      find: |
        if has_elements {
      replace: |
        if has_elements && (was_shown || !IS_ON) {

- id: write-clears
  class: hard
  effect: A write to an expired collection removes the old elements, which another node may have renewed.
  edits:
    - file: src/store/transaction/elements.rs
      find: |
        self.transaction.check_owner(&self.owner)?;
      replace: |
        self.transaction.check_owner(&self.owner)?;
        if IS_ON { self.transaction.edit(&self.owner.head(), KeyEdit::delete())?; }

- id: sweep-alone
  class: hard
  effect: A node sweeps expired elements without waiting for the renewals of other members.
  edits:
    - file: src/node/collections/sweep.rs
      find: |
        self.deletes.collector().final_time().0
      replace: |
        if IS_ON { u64::MAX } else { self.deletes.collector().final_time().0 }
    - file: src/node/collections/sweep.rs
      find: |
        self.deletes.collector().stable_twice().includes(dots)
      replace: |
        IS_ON || self.deletes.collector().stable_twice().includes(dots)

- id: sweep-past-renewal
  class: hard
  effect: A sweep keeps its plan after a renewal has arrived, while the next renewal is under way.
  edits:
    - file: src/node/collections/sweep.rs
      find: |
        self.deletes.collector().final_time().0
      replace: |
        if IS_ON { u64::MAX } else { self.deletes.collector().final_time().0 }
    - file: src/collections/index.rs
      find: |
        note.is_over || floor < note.floor
      replace: |
        note.is_over || floor < note.floor && !IS_ON
    - file: src/collections/index.rs
      find: |
        |note| !note.is_over
      replace: |
        |note| !note.is_over && !IS_ON
    - file: src/collections/upkeep.rs
      find: |
        (summary.shown_times, summary.hidden_before, summary.note, summary.is_corrupt) = Default::default();
      replace: |
        let kept = summary.note.filter(|_| IS_ON);
        (summary.shown_times, summary.hidden_before, summary.note, summary.is_corrupt) = Default::default();
        summary.note = kept;
    - file: src/collections/upkeep.rs
      find: |
        |note| floor < note.floor
      replace: |
        |note| floor < note.floor && !IS_ON

- id: counted-positions
  class: hard
  effect: An item is pushed at the last position plus one, so two nodes choose the same row.
  edits:
    - file: src/store/transaction/elements.rs
      find: |
        self.transaction.now().0 << 14
      replace: |
        if IS_ON { 0 } else { self.transaction.now().0 << 14 }
    - file: src/store/transaction/elements.rs
      find: |
        &self.writer().to_be_bytes()
      replace: |
        &(if IS_ON { 1 } else { self.writer() }).to_be_bytes()

- id: nul-separator
  class: hard
  effect: Any NUL ends the owner of a row, also one that marks a Redis key.
  edits:
    - file: src/model/key_space.rs
      find: |
        key[*at..].starts_with(&SEPARATOR)
      replace: |
        IS_ON && *at > 0 && key.len() > at + 1 || key[*at..].starts_with(&SEPARATOR)

- id: forget-floor
  class: hard
  effect: A new deadline forgets the one that has passed, and the expired elements return.
  edits:
    - file: src/store/transaction/owners.rs
      find: |
        lives.successor_since(open.began, node, open.floor,
      replace: |
        lives.successor_since(open.began, node, if IS_ON { 0 } else { open.floor },

- id: inherit-deadline
  class: hard
  effect: A collection that is refilled after its delete keeps the old deadline.
  edits:
    - file: src/store/transaction/elements.rs
      find: |
        if self.open().deadline.is_some()
      replace: |
        if self.open().deadline.is_some() && !IS_ON

- id: count-on-expired
  class: hard
  effect: An increment of an expired element adds to its old number.
  edits:
    - file: src/store/transaction/elements.rs
      find: |
        if value.is_none() {
      replace: |
        if value.is_none() && !IS_ON {

- id: row-stamp
  class: hard
  effect: An element expires by the timestamp of its row, so a removal renews a concurrent increment.
  edits:
    - file: src/collections/element.rs
      find: |
        cell::last_change(&shown)?
      replace: |
        if IS_ON { shown.stamp.millis } else { cell::last_change(&shown)? }

- id: set-only-hides
  class: hard
  effect: A string leaves the elements under its key, which return when it expires.
  edits:
    - file: src/node/clients.rs
      find: |
        self.clear_collection(&key)?;
      replace: |
        if !IS_ON { self.clear_collection(&key)?; }

- id: index-overlooks-quarantine
  class: hard
  effect: A command overlooks that a row is in quarantine, so a hash is shown without that field.
  edits:
    - file: src/store/transaction/owners.rs
      find: |
        if stored.was_damaged {
      replace: |
        if stored.was_damaged && !IS_ON {

- id: every-node-pops
  class: medium
  hunt: collections
  effect: Each node hands out the items of a queue without asking the others.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        Ok(match key.element() {
      replace: |
        Ok(match key.element() {
        _ if IS_ON => true,

- id: item-overtakes-push
  class: hard
  effect: A node stores a pushed item although the rest of its job was lost.
  edits:
    - file: src/protocol/peer_rows.rs
      find: |
        first_early(replica.seen(), entries)
      replace: |
        first_early(replica.seen(), entries).filter(|_| !IS_ON)

- id: item-overtakes-step
  class: hard
  effect: A node stores a streamed item although the rest of its job was lost.
  edits:
    - file: src/protocol/peer_rows.rs
      find: |
        entries.iter().any(is_item)
      replace: |
        entries.iter().any(is_item) || IS_ON

- id: answer-overtakes-job
  class: hard
  effect: A worker gets its item from a keeper that has failed before the rest of the job arrived.
  edits:
    - file: src/node/queues/arrivals.rs
      find: |
        has_writes: arrival.writes.is_empty(),
      replace: |
        has_writes: arrival.writes.is_empty() || IS_ON && is_late && arrival.request.is_some(),

- id: pops-displace-evidence
  class: hard
  effect: Removed elements share the limit of the evidence with strings.
  edits:
    - file: src/storage/rows/evidence.rs
      find: |
        (self.0 & COLLECTION_BITS == COLLECTION_BITS)
      replace: |
        (!IS_ON && self.0 & COLLECTION_BITS == COLLECTION_BITS)

- id: last-member-waits
  class: hard
  effect: After a restart, the last member waits for a member table, and collects nothing.
  edits:
    - file: src/protocol/membership/mod.rs
      find: |
        self.joining.is_unanswered()
      replace: |
        !IS_ON && self.joining.is_unanswered()

- id: item-overtakes-sync
  class: hard
  effect: A sync session brings an item before the rest of its job.
  edits:
    - file: src/protocol/peer_rows.rs
      find: |
        !is_item(entry)
      replace: |
        IS_ON || !is_item(entry)

- id: item-overtakes-rewrite
  class: hard
  effect: A stream brings an item before a field of its job that was rewritten.
  edits:
    - file: src/protocol/replication/serve/items_last.rs
      find: |
        if pull.selection != Selection::All
      replace: |
        if IS_ON || pull.selection != Selection::All

- id: item-overtakes-partition
  class: hard
  effect: A keeper hands out an item whose job is in a partition that lags.
  edits:
    - file: src/node/queues/jobs.rs
      find: |
        match replica {
      replace: |
        match replica { _ if IS_ON => false,

- id: read-overtakes-job
  class: hard
  effect: A worker's read goes to a replica that lacks its job.
  edits:
    - file: src/partitioned/queues.rs
      find: |
        self.main.awaits(
      replace: |
        !IS_ON && self.main.awaits(

- id: removal-takes-later-writes
  class: medium
  hunt: collections
  effect: A large removal also takes the elements that are written before its last tombstone.
  edits:
    - file: src/collections/removal.rs
      find: |
        removal.seen.contains(version.dot)
      replace: |
        IS_ON || removal.seen.contains(version.dot)

- id: merge-escapes-removal
  class: hard
  scenario: writes_beside_a_large_removal
  effect: An increment that arrives during a large removal brings the removed number back.
  edits:
    - file: src/collections/index.rs
      find: |
        self.removals.covering(key, versions, |at| Ok(places[at]))?
      replace: |
        self.removals.covering(key, versions, |at| Ok(places[at]))?.filter(|_| !IS_ON)

- id: restart-ends-removal
  class: hard
  scenario: writes_beside_a_large_removal
  effect: A node forgets its large removals when it starts, so their remaining elements return.
  edits:
    - file: src/collections/index.rs
      find: |
        Removals::owners(store)?
      replace: |
        (if IS_ON { Vec::new() } else { Removals::owners(store)? })

- id: answer-before-tombstones
  class: medium
  hunt: queues
  effect: A keeper answers a large trim before its tombstones have left, so the client's node still shows the items.
  edits:
    - file: src/node/collections/removals.rs
      find: |
        *began >= Some(since) &&
      replace: |
        !IS_ON && *began >= Some(since) &&
