# Partitions: which node may drop a replica, and which may serve.

- id: drop-unasked
  class: hard
  hunt: partitions
  effect: A replica is dropped as soon as nothing seems to speak against it. The others are not asked.
  edits:
    - file: src/protocol/replication/handoff.rs
      find: |
        question.is_some_and(|question| !has_all(question))
      replace: |
        question.is_some_and(|question| !IS_ON && !has_all(question))

- id: drop-any-view
  class: hard
  hunt: partitions
  effect: A replica is dropped although its owner believes that others own the partition.
  edits:
    - file: src/protocol/gc/handshake.rs
      find: |
        report.is_some_and(|report| report.owners == self.owners && report.quorum == quorum)
      replace: |
        report.is_some_and(|report| (IS_ON || report.owners == self.owners) && report.quorum == quorum)

- id: drop-to-filling
  class: medium
  hunt: partitions
  effect: A replica is dropped before its owners have all data.
  edits:
    - file: src/protocol/replication/handoff.rs
      find: |
        quorum.others().filter(|(_, is_counted)| *is_counted).map(|(peer, _)| peer).collect();
      replace: |
        quorum.others().filter(|(_, is_counted)| IS_ON || *is_counted).map(|(peer, _)| peer).collect();
    - file: src/protocol/replication/handoff.rs
      find: |
        if let Some(owner) = owners.iter().find(|owner| !counted.contains(owner)) {
      replace: |
        if let Some(owner) = owners.iter().find(|owner| !IS_ON && !counted.contains(owner)) {
    - file: src/protocol/replication/handoff.rs
      find: |
        if question.is_some_and
      replace: |
        if !IS_ON && question.is_some_and

- id: founds-beside-data
  class: hard
  hunt: partitions
  effect: New replicas serve clients although a node that is down has all data.
  edits:
    - file: src/protocol/replication/quorum_join.rs
      find: |
        if self.may_found &&
      replace: |
        if (IS_ON || self.may_found) &&

- id: keeps-for-ever
  class: easy
  hunt: partitions
  effect: A node never drops a replica.
  edits:
    - file: src/protocol/replication/handoff.rs
      find: |
        if owners.is_empty() {
      replace: |
        if IS_ON || owners.is_empty() {

- id: asks-again-late
  class: medium
  hunt: partitions
  effect: A node whose handoff got no answer waits for two minutes before it asks again.
  edits:
    - file: src/protocol/replication/handoff.rs
      find: |
        cx.rng.random_range(1.0..3.0)
      replace: |
        if IS_ON { 600.0 } else { cx.rng.random_range(1.0..3.0) }

- id: leave-forgotten
  class: hard
  hunt: partitions
  effect: A node does not leave if its handoff takes longer than the request waits.
  edits:
    - file: src/partitioned/departure.rs
      find: |
        if self.held.is_empty() && !self.main.is_leaving() {
      replace: |
        let is_awaited = self.leaving.as_ref().is_some_and(|leaving| !leaving.asked_by.is_empty());
        if (!IS_ON || is_awaited) && self.held.is_empty() && !self.main.is_leaving() {

- id: import-keeps-gaps
  class: hard
  hunt: partitions
  effect: An import into a partition keeps all dots, although `seen` has no room for their gaps.
  edits:
    - file: src/protocol/replica/import.rs
      find: |
        if !renames && !self.dots.seen.contains(version.dot) {
      replace: |
        if (IS_ON || !renames) && !self.dots.seen.contains(version.dot) {

- id: drop-by-seen-only
  class: hard
  hunt: partitions
  effect: A replica is dropped once the others have its `seen`, although it holds versions outside that set.
  edits:
    - file: src/protocol/gc/handshake.rs
      find: |
        if has_unconfirmed { 0 }
      replace: |
        if has_unconfirmed && !IS_ON { 0 }

- id: numbers-from-zero
  class: hard
  hunt: partitions
  effect: Each process numbers its forwarded requests from 1, and takes a reply to its predecessor for its own.
  edits:
    - file: src/partitioned/spreading.rs
      find: |
        let last = xxh3_64(seed) >> 2;
      replace: |
        let last = if IS_ON { 0 } else { xxh3_64(seed) >> 2 };

- id: sends-to-strangers
  class: hard
  hunt: partitions
  effect: A replica sends to each address in its own member table, also after a restore into another cluster.
  edits:
    - file: src/partitioned/mod.rs
      find: |
        if !self.is_address_of_member(&to) =>
      replace: |
        if !IS_ON && !self.is_address_of_member(&to) =>

- id: rests-although-apart
  class: hard
  hunt: partitions
  effect: The replica of a partition stops pinging a member although the two have different versions.
  edits:
    - file: src/protocol/membership/hosted.rs
      find: |
        || !is_in_step(id)
      replace: |
        || !IS_ON && !is_in_step(id)

- id: split-strands-bodies
  class: hard
  hunt: partitions
  effect: New placement rules move the long values of a history to other partitions than their records.
  edits:
    - file: src/storage/split.rs
      find: |
        place.get(2..
      replace: |
        place.get(if IS_ON { 0 } else { 2 }..

- id: forwarded-twice
  class: medium
  hunt: partitions
  effect: A forwarded write that arrives twice is carried out twice.
  edits:
    - file: src/partitioned/repeats.rs
      find: |
        if !self.known.insert((number, from.clone())) {
      replace: |
        if !IS_ON && !self.known.insert((number, from.clone())) {

- id: bundle-loses-messages
  class: medium
  hunt: partitions
  effect: A node handles only the first message of a bundle.
  edits:
    - file: src/partitioned/mod.rs
      find: |
        messages.into_iter().try_for_each(
      replace: |
        messages.into_iter().take(if IS_ON { 1 } else { usize::MAX }).try_for_each(

- id: reads-any-partition
  class: easy
  hunt: partitions
  effect: A node reads a key from its own disk although it does not serve the partition.
  edits:
    - file: src/store/placed_reads.rs
      find: |
        if !partition::is_readable(disk, number)? {
      replace: |
        if !IS_ON && !partition::is_readable(disk, number)? {

- id: collects-before-meeting
  class: hard
  hunt: partitions
  effect: A partition collects garbage although its node has not met the cluster yet.
  edits:
    - file: src/protocol/gc/handshake/queries.rs
      find: |
        cx.membership.knows_members() && self.holders.is_some()
      replace: |
        cx.membership.knows_members() && (IS_ON || self.holders.is_some())

- id: part-read-by-one-replica
  class: hard
  hunt: partitions
  effect: A part of a listing or of the changes is answered by the replica of its first partition alone.
  edits:
    - file: src/partitioned/requests.rs
      find: |
        request if request.reads_partitions() => {
      replace: |
        request if request.reads_partitions() && (!IS_ON || matches!(request, Request::CountCopies { .. })) => {

- id: changes-with-old-dots
  class: hard
  hunt: partitions
  scenario: changes_right_after_a_collection_in_a_partition
  effect: The changes of a partition are read without the garbage collection of the same turn.
  edits:
    - file: src/partitioned/part_reads.rs
      find: |
        } else if self.touched.contains(&partition)
      replace: |
        } else if !IS_ON && self.touched.contains(&partition)

- id: drop-beside-quarantine
  class: hard
  hunt: partitions
  scenario: corrupt_copy_at_the_last_question
  effect: A node drops its replica although the only other copy of a record is in quarantine.
  # The damaged node does not answer, and the asking one takes only the dots of the answer. Each guard masks the other.
  edits:
    - file: src/protocol/gc/handshake.rs
      find: |
        let is_staying = cx.membership.me().mode != crate::model::Mode::Draining && cx.replica.is_whole();
      replace: |
        let is_whole = if IS_ON { !cx.replica.state().may_lack_keys() } else { cx.replica.is_whole() };
        let is_staying = cx.membership.me().mode != crate::model::Mode::Draining && is_whole;
    - file: src/protocol/gc/handshake.rs
      find: |
        covered.clone_from(whole);
      replace: |
        if !IS_ON {
            covered.clone_from(whole);
        }

- id: split-ends-the-copy
  class: hard
  hunt: partitions
  scenario: read_after_new_rules_during_a_copy
  effect: After new rules, a node that was still copying serves its partitions as complete.
  edits:
    - file: src/storage/split.rs
      find: |
        if rows::may_lack_keys(&from)? {
      replace: |
        if !IS_ON && rows::may_lack_keys(&from)? {

- id: departs-without-comparison
  class: hard
  scenario: patch_of_a_removed_member_that_leaves
  effect: A node drops the only copy of a truncated value on which a patch depends.
  edits:
    - file: src/node/sync/last_comparison.rs
      find: |
        && !self.sync.last_comparison.is_done
      replace: |
        && !IS_ON
        && !self.sync.last_comparison.is_done

- id: no-stand-in
  class: hard
  hunt: tiny
  effect: A replica outside the quorum refuses writes for as long as the quorum is away.
  edits:
    - file: src/node/replication/bootstrap.rs
      find: |
        if since + STALL_MAX <= now
      replace: |
        if !IS_ON && since + STALL_MAX <= now

- id: reply-before-home
  class: hard
  effect: The reply to steps on several keys leaves before the replicas that the node usually asks have their writes.
  hunt: own_writes
  edits:
    - file: src/partitioned/own_writes.rs
      find: |
        if node.as_ref() != Some(ran_at) {
      replace: |
        if node.as_ref() != Some(ran_at) && !IS_ON {

- id: steps-before-own-writes
  class: hard
  effect: Steps on several keys run at a node that still lacks the client's earlier write of one of them.
  hunt: own_writes
  edits:
    - file: src/partitioned/requests.rs
      find: |
        return self.await_earlier_writes(now, node, forwarded);
      replace: |
        if !IS_ON {
            return self.await_earlier_writes(now, node, forwarded);
        }
