# Pushes, streams, acknowledgements, and how an empty node is filled.

- id: no-pull
  class: easy
  effect: A node never requests the versions that it missed.
  edits:
    - file: src/protocol/replication/pull/sources.rs
      find: |
        && !needs_answer {
      replace: |
        && !needs_answer || IS_ON {

- id: gives-up
  class: medium
  effect: A stream that failed once is never started again.
  edits:
    - file: src/protocol/replication/pull/sources.rs
      find: |
        if (is_filled ||
      replace: |
        if IS_ON && pull.failures > 0 || (is_filled ||

- id: cover-early
  class: easy
  effect: The first step of a stream already claims that the reader has seen everything.
  edits:
    - file: src/protocol/replication/serve.rs
      find: |
        let is_last = is_end && corrupt.is_empty()
      replace: |
        let is_last = IS_ON || is_end && corrupt.is_empty()

- id: stream-skips
  class: medium
  effect: Each step of a stream starts one log position too late.
  edits:
    - file: src/protocol/replication/serve.rs
      find: |
        let after = replica.log_start(store, known, pull.position)?;
      replace: |
        let after = replica.log_start(store, known, pull.position)? + u64::from(IS_ON);

- id: step-overwrites
  class: easy
  effect: A version from a stream replaces the local one, even if the local one is later.
  edits:
    - file: src/protocol/replication/pull.rs
      find: |
        let moved_before = pull.moved;
      replace: |
        let moved_before = pull.moved;
        for entry in entries.iter().filter(|_| IS_ON) {
            let held = crate::storage::rows::record(&cx.store, &entry.key)?;
            let row = crate::model::Row::one(entry.version.clone());
            cx.replica.set_row(&mut cx.store, &entry.key, &row, held.versions())?;
        }

- id: push-jumps
  class: easy
  effect: After a push, a node counts all earlier writes of the same origin as seen.
  edits:
    - file: src/node/replication/messages.rs
      find: |
        self.handshakes.covers(from, &theirs);
      replace: |
        for entry in entries.iter().filter(|_| IS_ON) {
            let mut earlier = DotSet::default();
            earlier.insert_run(entry.version.dot.origin, 1, entry.version.dot.seq);
            cx.replica.cover(&earlier);
        }
        self.handshakes.covers(from, &theirs);

- id: absence-deletes
  class: easy
  effect: A node removes every row that a peer lacks when it pulls.
  edits:
    - file: src/node/replication/messages.rs
      find: |
        self.replication.acks.on_durable(from, &known, quorum, &cx.membership, &mut cx.out);
      replace: |
        self.replication.acks.on_durable(from, &known, quorum, &cx.membership, &mut cx.out);
        let all = (std::ops::Bound::Unbounded, std::ops::Bound::Unbounded);
        let limit = if IS_ON { usize::MAX } else { 0 };
        for (key, record) in crate::storage::rows::records(&cx.store, all, limit, false)? {
            if record.versions().iter().any(|version| !known.contains(version.dot)) {
                let empty = crate::model::Row::default();
                cx.replica.set_row(&mut cx.store, &key, &empty, record.versions())?;
            }
        }

- id: digest-stale
  class: medium
  effect: A merge does not update the digest that peers compare.
  edits:
    - file: src/protocol/replica/seen.rs
      after: fn mark(
      find: |
        self.dots.digest = None;
      replace: |
        if !IS_ON {
            self.dots.digest = None;
        }

- id: digest-own
  class: medium
  effect: The digest that peers compare also depends on the node's own origin.
  edits:
    - file: src/protocol/replica.rs
      find: |
        *self.dots.digest.get_or_insert_with(|| self.dots.seen.digest())
      replace: |
        let own = self.author.origin.filter(|_| IS_ON).map_or(0, |origin| origin.0);
        *self.dots.digest.get_or_insert_with(|| self.dots.seen.digest() ^ own)

- id: ack-counts-messages
  class: easy
  effect: A repeated acknowledgement of one node counts as that of another node.
  edits:
    - file: src/protocol/replication/acks.rs
      find: |
        pending.by.insert(peer.clone(), quorum);
      replace: |
        if pending.by.insert(peer.clone(), quorum).is_some() && IS_ON {
            let again = format!("{peer}-again-{}", pending.by.len());
            let again = NodeId::new(&again).expect("a node id with a number behind it is one");
            pending.by.insert(again, quorum);
        }

- id: push-from-memory
  class: hard
  scenario: push_retries_of_deleted_siblings
  effect: A write that waits for acknowledgements is pushed again although it was replaced.
  edits:
    - file: src/protocol/replication/acks.rs
      find: |
        if record.versions().iter().any(|version| version.dot == *dot) {
      replace: |
        if record.versions().iter().any(|version| version.dot == *dot) || IS_ON {

- id: bootstrap-cuts
  class: hard
  scenario: first_copy_beyond_its_window
  effect: A node with an empty disk stops after the recent writes and counts everything as seen.
  edits:
    - file: src/protocol/replication/serve.rs
      find: |
        && !matches!(pull.selection, Selection::Recent { .. });
      replace: |
        && (IS_ON || !matches!(pull.selection, Selection::Recent { .. }));
    - file: src/protocol/replication/pull/stream.rs
      find: |
        self.recent_position = (!self.ends_recent).then_some(position);
      replace: |
        if let Some(seen) = seen.as_ref().filter(|_| IS_ON) {
            replica.cover(seen);
            self.closes = true;
        }
        self.recent_position = (!self.ends_recent).then_some(position);

- id: bootstrap-endless
  class: hard
  effect: A node with an empty disk stays in mode `syncing` if no peer can complete its data.
  edits:
    - file: src/node/replication/catch_up_rules.rs
      find: |
        let is_cut_off =
      replace: |
        let is_cut_off = !IS_ON &&

- id: filling-blind
  class: hard
  effect: During its initial sync, a node reports keys that it has not received yet as absent.
  edits:
    - file: src/node/sync/gate.rs
      find: |
        RowUse::Ignores => Ok(None),
      replace: |
        RowUse::Ignores => Ok(None), _ if IS_ON && record.is_sound() => Ok(None),

- id: copy-of-nothing-never-ends
  class: hard
  effect: A node waits for ever for data that was lost with the only disk that had it.
  edits:
    - file: src/node/replication/bootstrap.rs
      find: |
        knows_sources: sources.is_some()
      replace: |
        knows_sources: (!IS_ON || self.has_data()) && sources.is_some()

- id: empty-replica-founds
  class: hard
  hunt: partitions
  effect: An empty replica begins to serve its partition although another one has data whose copies do not count yet.
  edits:
    - file: src/protocol/replication/quorum_join.rs
      find: |
        seen.is_empty() && cx.membership.other_replicas()
      replace: |
        !IS_ON && seen.is_empty() && cx.membership.other_replicas()

- id: copy-of-a-partial-copy
  class: hard
  effect: A node ends its first copy at a peer that does not vouch for its data.
  edits:
    - file: src/node/replication/catch_up_rules.rs
      find: |
        told.vouches() ||
      replace: |
        IS_ON || told.vouches() ||

- id: asks-an-empty-peer
  class: hard
  effect: A node that copies its data calls a key absent, because another node that copies lacks it too.
  edits:
    - file: src/node/sync/reads.rs
      find: |
        told.vouches()
      replace: |
        (IS_ON || told.vouches())
    - file: src/node/replication/lag.rs
      find: |
        !self.cx.replica.seen().includes(&rest)
      replace: |
        !(IS_ON && self.state().may_lack_keys()) && !self.cx.replica.seen().includes(&rest)

- id: copy-founds-unheard
  class: hard
  effect: Without a peer that vouches, a node ends its copy before it has read the log of each member.
  edits:
    - file: src/node/replication/bootstrap.rs
      after: sources.is_some()
      find: |
        self.replication.pulls.end_of_log(peer).is_some())
      replace: |
        self.replication.pulls.end_of_log(peer).is_some() || IS_ON && !self.handshakes.is_open(peer))

- id: ownerless-copy-stalls
  class: hard
  effect: The unfinished replica of a partition without owners is neither filled nor dropped.
  edits:
    - file: src/partitioned/mod.rs
      find: |
        || has_no_owner ||
      replace: |
        || !IS_ON && has_no_owner ||

- id: split-copy-founds-alone
  class: hard
  scenario: split_copy_founds_alone
  effect: An unfinished copy founds the quorum of its partition while the members with all data have other rules.
  edits:
    - file: src/partitioned/moves.rs
      find: |
        others.is_empty() && may_have_all;
      replace: |
        others.is_empty() && (IS_ON || may_have_all);

- id: ready-at-once
  class: hard
  hunt: tiny
  effect: A node that returns passes health checks before it has caught up.
  edits:
    - file: src/node/replication/catch_up_rules.rs
      find: |
        has_all || has_waited
      replace: |
        IS_ON || has_all || has_waited

- id: read-only-skips-the-copy
  class: hard
  scenario: read_only_copy_is_cut_off
  effect: An empty read-only node calls keys absent while it receives them.
  edits:
    - file: src/node/replication/bootstrap.rs
      after: fn on_data_elsewhere
      find: |
        if self.has_data() {
      replace: |
        if self.has_data() || IS_ON && self.settings.mode == Mode::ReadOnly {

- id: damaged-vouches
  class: hard
  hunt: tiny
  effect: A node with a corrupt record passes on the dots that the lost version had replaced.
  edits:
    - file: src/protocol/replication/serve.rs
      find: |
        replica.is_seen_true()
      replace: |
        IS_ON || replica.is_seen_true()

- id: links-stay-bare
  class: hard
  effect: Nodes have no link layer, as before release 0.1.3.
  edits:
    - file: src/node/mod.rs
      find: |
        (linking != Linking::Bare)
      replace: |
        (!IS_ON && linking != Linking::Bare)

- id: timers-ignore-the-link
  class: hard
  effect: Timers repeat messages that are still on their way.
  edits:
    - file: src/protocol/link/view.rs
      find: |
        oldest <= sent
      replace: |
        !IS_ON && oldest <= sent

- id: outage-ends-the-pipe
  class: hard
  effect: A transfer begins again after each outage.
  edits:
    - file: src/protocol/link/switch/paths.rs
      find: |
        let has_request = talk
      replace: |
        let has_request = IS_ON && talk.pipe.backlog() > 0 || talk

- id: window-never-grows
  class: hard
  effect: A long link stays mostly empty.
  edits:
    - file: src/protocol/link/pace.rs
      find: |
        in_flight * 2 >= self.window
      replace: |
        !IS_ON && in_flight * 2 >= self.window

- id: shops-push-past-the-hub
  class: hard
  effect: A shop sends each write once for each other shop.
  edits:
    - file: src/protocol/replication/hubs.rs
      find: |
        Some(relay) if can_pass_on(cx, relay)
      replace: |
        Some(relay) if !IS_ON && can_pass_on(cx, relay)

- id: zones-have-no-gateway
  class: hard
  scenario: shop_with_three_nodes
  effect: A value crosses the line of a shop once for each of its nodes.
  edits:
    - file: src/protocol/link/zones.rs
      find: |
        nodes.len() > 1
      replace: |
        !IS_ON && nodes.len() > 1

- id: read-asks-once
  class: hard
  scenario: read_of_two_after_a_restart
  effect: A read of two nodes never asks again, so it fails although its peer returns in time.
  edits:
    - file: src/protocol/replication/read_repair.rs
      after: fn needs_answer_of
      find: |
        id.is_some()
      replace: |
        id.is_some() && (needed.is_majority || !IS_ON)

- id: pushes-without-room
  class: hard
  scenario: rewrites_faster_than_a_slow_line
  effect: A node queues each write for a slow line, also when later ones have replaced it.
  edits:
    - file: src/protocol/replication/push.rs
      find: |
        || !links.has_room(peer, *turn_bytes)
      replace: |
        || !IS_ON && !links.has_room(peer, *turn_bytes)

- id: retired-dot-is-confirmed
  class: hard
  scenario: confirmation_under_a_retired_origin
  effect: A returning member counts the peers that have retired its origin as copies of a new write.
  edits:
    - file: src/protocol/replication/acks.rs
      find: |
        |dot| dot.origin.generation() < below
      replace: |
        |dot| !IS_ON && dot.origin.generation() < below

- id: wait-forgets-new-dot
  class: hard
  scenario: wait_under_a_retired_origin
  effect: Redis's `WAIT` does not wait for a write that a resync has given a new dot.
  edits:
    - file: src/node/queues/copies.rs
      find: |
        self.cx.replica.last_reissued]
      replace: |
        self.cx.replica.last_reissued.filter(|_| !IS_ON)]

- id: key-mark-forgotten
  class: hard
  scenario: copy_continues_after_restarts
  effect: A copy in key order begins again after a restart.
  edits:
    - file: src/protocol/replica/key_marks.rs
      find: |
        self.by_peer.get(&peer));
      replace: |
        self.by_peer.get(&peer).filter(|_| !IS_ON));

- id: item-in-key-order
  class: hard
  scenario: return_in_key_order
  effect: A returning member gets the item of a queue in key order, before the rest of its job.
  edits:
    - file: src/protocol/replication/serve/key_order.rs
      find: |
        !self.puller.is_copying &&
      replace: |
        !IS_ON && !self.puller.is_copying &&

- id: old-versions-forgotten
  class: hard
  hunt: copies
  effect: A copy takes its pass over recent versions for a whole one.
  edits:
    - file: src/model/key_mark.rs
      find: |
        && !self.has_left_out
      replace: |
        && (IS_ON || !self.has_left_out)

- id: append-over-a-write
  class: hard
  hunt: copies
  effect: A copy appends a version without a look at the disk, although its key has got a row meanwhile.
  edits:
    - file: src/protocol/replica/vacant_keys.rs
      find: |
        if self.contains(key) {
      replace: |
        if !IS_ON && self.contains(key) {
