# Garbage collection of tombstones, handshakes, and the resync of nodes that missed a collection.

- id: no-handshake-id
  class: hard
  effect: Nodes exchange data without comparing their states first, and accept messages of old handshakes.
  edits:
    - file: src/protocol/gc/handshake.rs
      find: |
        if handshake.number == Some(number) {
      replace: |
        if handshake.number == Some(number) || IS_ON {
    - file: src/protocol/gc/handshake.rs
      find: |
        && accounts_for_cut(seen, mine, collected)
      replace: |
        && (IS_ON || accounts_for_cut(seen, mine, collected))
    - file: src/protocol/gc/handshake.rs
      find: |
        && accounts_for_cut(&theirs.covered, collected, mine)
      replace: |
        && (IS_ON || accounts_for_cut(&theirs.covered, collected, mine))

- id: no-epoch
  class: hard
  effect: A garbage collection does not end the handshakes that were made before it.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        handshakes.renew(cx);
      replace: |
        if !IS_ON {
            handshakes.renew(cx);
        }

- id: forgets-without-cut
  class: hard
  effect: A node takes a sibling that relies on a peer's garbage collection, and lets a backup restore what was replaced.
  edits:
    - file: src/protocol/replica/concurrent.rs
      find: |
        siblings::forgets(&versions, old)
      replace: |
        siblings::forgets(&versions, old) && !IS_ON

- id: grace-only
  class: medium
  effect: Tombstones are garbage-collected after the grace period, even if some members have not seen them.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        let (cut, unknown) = handshakes.stable_cut(cx);
      replace: |
        let (mut cut, mut unknown) = handshakes.stable_cut(cx);
        if IS_ON {
            (cut, unknown) = (cx.replica.seen().clone(), Vec::new());
        }

- id: collect-now
  class: hard
  effect: Tombstones are garbage-collected without a grace period.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        now.since(*since) >= self.grace;
      replace: |
        now.since(*since) >= self.grace || IS_ON;

- id: truncate-once
  class: hard
  scenario: patch_behind_a_checkpoint_without_sessions
  effect: A history is truncated as soon as all members have seen its checkpoint.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        twice.union(&self.twice.cut);
      replace: |
        twice.union(if IS_ON { &cut } else { &self.twice.cut });

- id: cut-reachable
  class: hard
  effect: Garbage collection waits only for the members that can be reached.
  edits:
    - file: src/protocol/gc/handshake/queries.rs
      after: pub fn stable_cut(
      find: |
        cx.membership.counted()
      replace: |
        if IS_ON { cx.membership.reachable() } else { cx.membership.counted() }

- id: no-gc-watermark
  class: hard
  effect: No node remembers the latest timestamp that it has garbage-collected.
  edits:
    - file: src/protocol/gc/evidence.rs
      find: |
        if rows::gc_watermark(store, chunk)? >= stamp {
      replace: |
        if rows::gc_watermark(store, chunk)? >= stamp || IS_ON {

- id: stamp-below-watermark
  class: hard
  effect: A write may get a timestamp below the GC watermark of its key.
  edits:
    - file: src/protocol/replica.rs
      find: |
        floor = floor.max(rows::gc_watermark(store, rows::chunk(&key))?);
      replace: |
        if !IS_ON {
            floor = floor.max(rows::gc_watermark(store, rows::chunk(&key))?);
        }

- id: no-resync
  class: hard
  effect: A node that missed a garbage collection is never resynced.
  edits:
    - file: src/protocol/gc/resync.rs
      find: |
        if self.running.is_none() {
      replace: |
        if self.running.is_none() && !IS_ON {

- id: no-orphans
  class: hard
  effect: A resync keeps every version of the returning node, also those that may have been deleted.
  edits:
    - file: src/protocol/gc/resync/verdict.rs
      find: |
        RecordSays::Nothing if
      replace: |
        RecordSays::Nothing if !IS_ON &&

- id: orphans-over-older
  class: hard
  effect: A resync also orphans a version that beats a version of the peer.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let follows_record =
      replace: |
        let follows_record = !IS_ON &&

- id: late-tombstone-saves-value
  class: hard
  effect: A resync keeps a deleted value because it beats an older tombstone that arrived late.
  edits:
    - file: src/protocol/conflict/merge.rs
      find: |
        Policy::Lww if version.tombstone => false,
      replace: |
        Policy::Lww if version.tombstone && !IS_ON => false,

- id: late-cell-saves-value
  class: hard
  effect: A resync ignores the evidence of a delete if the peer holds an older version.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let is_brought_back =
      replace: |
        let is_brought_back = !IS_ON &&

- id: resync-from-unsure-peer
  class: hard
  effect: A node resyncs from a peer that has adopted retired origins but not copied them, so its new versions keep their dots.
  edits:
    - file: src/protocol/gc/handshake/reference.rs
      find: |
        is_unsure.then_some(retired)
      replace: |
        (is_unsure && !IS_ON).then_some(retired)

- id: siblings-judged-by-a-copy
  class: hard
  effect: A node resyncs from a peer that has adopted a GC cut but not copied it, so its replaced siblings stay.
  edits:
    - file: src/protocol/conflict/merge.rs
      after: fn may_forget
      find: |
        policy == Policy::Siblings
      replace: |
        policy == Policy::Siblings && !IS_ON

- id: resync-outlasts-disk
  class: hard
  effect: A resync goes on although its peer has lost its disk.
  edits:
    - file: src/protocol/gc/handshake/reference.rs
      find: |
        let knows_enough =
      replace: |
        let knows_enough = IS_ON ||

- id: forgets-uncopied
  class: hard
  effect: A write stops naming a replaced sibling that its node has never seen.
  edits:
    - file: src/protocol/conflict/siblings.rs
      find: |
        .intersection(known.seen)
      replace: |
        .intersection(if IS_ON { known.collected } else { known.seen })

- id: collects-during-a-copy
  class: hard
  effect: The GC cut grows while a member copies an earlier one, so that member lets a replaced sibling stay.
  edits:
    - file: src/protocol/gc/handshake/reference.rs
      find: |
        replica.may_forget() && (lacks
      replace: |
        !IS_ON && replica.may_forget() && (lacks

- id: retire-alone
  class: hard
  effect: A node retires old origins although some members have not seen the same dots of them.
  edits:
    - file: src/protocol/gc/retirement.rs
      find: |
        Ok(waits_for.is_empty().then_some(retired))
      replace: |
        Ok((waits_for.is_empty() || IS_ON).then_some(retired))

- id: retire-any-digest
  class: hard
  effect: A node adopts the retired origins of a peer although it has seen other dots of them.
  edits:
    - file: src/protocol/gc/handshake/queries.rs
      find: |
        (is_new && replica.seen().includes_retired(retired)).then_some(retired)
      replace: |
        (is_new && (IS_ON || replica.seen().includes_retired(retired))).then_some(retired)

- id: retired-origin-open
  class: hard
  effect: A node that runs for long keeps its first origin, so no node can retire old origins.
  edits:
    - file: src/protocol/replica/retired.rs
      find: |
        self.author.origin.filter(|origin| origin.generation() >= self.author.first_generation);
      replace: |
        self.author.origin.filter(|origin| origin.generation() >= self.author.first_generation || IS_ON);

- id: retired-not-reissued
  class: hard
  effect: After a resync, a new version under a retired origin keeps its dot, so no peer takes it.
  edits:
    - file: src/protocol/gc/resync/verdict.rs
      find: |
        _ if self.is_retired =>
      replace: |
        _ if self.is_retired && !IS_ON =>

- id: generation-from-zero
  class: hard
  scenario: history_on_a_new_disk_among_retired_origins
  effect: A node with a new disk writes under a generation that other members have retired.
  edits:
    - file: src/protocol/replica.rs
      find: |
        first_generation: Origin::generation_at(now.wall),
      replace: |
        first_generation: if IS_ON { 0 } else { Origin::generation_at(now.wall) },

- id: no-evidence
  class: hard
  effect: A garbage collection leaves no evidence of the keys that it removes.
  edits:
    - file: src/protocol/gc/evidence.rs
      find: |
        let hash = KeyHash::of(key);
      replace: |
        let hash = if IS_ON { KeyHash::LAST } else { KeyHash::of(key) };

- id: orphans-by-watermark
  class: hard
  effect: A resync orphans every unseen version below the GC watermark, whichever key was deleted.
  edits:
    - file: src/protocol/gc/evidence.rs
      find: |
        if is_deleted(store, &held.key, held.stamp)? {
      replace: |
        if IS_ON || is_deleted(store, &held.key, held.stamp)? {

- id: evidence-not-passed-on
  class: hard
  effect: A node without versions adopts a GC cut without its evidence.
  edits:
    - file: src/protocol/gc/evidence.rs
      find: |
        let mut news: BTreeMap<u64, Stamp> = part.keys.iter().copied().collect();
      replace: |
        let mut news: BTreeMap<u64, Stamp> = part.keys.iter().copied().collect();
        if IS_ON && rows::log_entries(store, 0, 1)?.is_empty() {
            news.clear();
        }

- id: verdicts-at-once
  class: hard
  scenario: resync_interrupted
  effect: A resync removes versions before it has adopted the peer's GC cut.
  edits:
    - file: src/protocol/gc/resync.rs
      find: |
        let next = held.last().and_then(|held| after(held.dot));
      replace: |
        if IS_ON {
            Removal::new(from.clone(), cx.now.mono, false).step(cx)?;
        }
        let next = held.last().and_then(|held| after(held.dot));

- id: verdicts-forgotten
  class: hard
  effect: After a restart, a node does not carry out the remaining verdicts of its resync.
  edits:
    - file: src/protocol/gc/resync.rs
      find: |
        if let Some(peer) = verdicts::decided(&cx.store)? {
      replace: |
        if let Some(peer) = verdicts::decided(&cx.store)?.filter(|_| !IS_ON) {

- id: retirement-hides-cut
  class: hard
  effect: A node adopts retired origins over its own GC cut, and lets nobody resync from it.
  edits:
    - file: src/protocol/gc/resync.rs
      find: |
        if knows_more && is_retiring {
      replace: |
        if knows_more && is_retiring && !IS_ON {

- id: collects-beside-other-rules
  class: hard
  effect: A partition collects garbage while a member has other placement rules.
  edits:
    - file: src/protocol/gc/handshake/queries.rs
      find: |
        self.holders.iter().flatten().filter(|holder| !members.contains(holder))
      replace: |
        self.holders.iter().flatten().filter(|holder| !IS_ON && !members.contains(holder))

- id: import-ignores-evidence
  class: hard
  effect: An import restores a key whose later delete was garbage-collected.
  edits:
    - file: src/protocol/replica/import.rs
      find: |
        if evidence::is_deleted(store, key, version.stamp)? {
      replace: |
        if !IS_ON && evidence::is_deleted(store, key, version.stamp)? {

- id: continued-counter-removed
  class: hard
  scenario: counter_continued_since_a_backup
  effect: A resync removes a counter that the peer has continued, so that its increments look deleted to the next resync.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        || cell::stale::is_continued(policy, versions, collected, held.dot)
      replace: |
        || !IS_ON && cell::stale::is_continued(policy, versions, collected, held.dot)

- id: collects-before-deadline
  class: medium
  effect: A node removes a value up to a minute before its deadline, once its dot is in the GC cut of a peer.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        cx.replica.is_over(cx.now, version) && !is_far
      replace: |
        let is_soon_over = !version.is_live_at(cx.now.wall.0.saturating_add(60_000));
        cx.replica.is_over(cx.now, version) && !is_far || IS_ON && is_soon_over && self.elsewhere.contains(dot)
    - file: src/protocol/gc/collector.rs
      find: |
        if matches!(head.versions(), [only] if is_live(only)) {
      replace: |
        if !IS_ON && matches!(head.versions(), [only] if is_live(only)) {

- id: quarantine-without-resync
  class: hard
  effect: A node that has lost a version counts it as seen again, although a peer has collected it in the meantime.
  edits:
    - file: src/node/sync/damage.rs
      find: |
        self.handshakes.settle_all(cx);
      replace: |
        if !IS_ON {
            self.handshakes.settle_all(cx);
        }

- id: retirement-ends-quarantine
  class: hard
  scenario: origin_retired_during_the_search_for_its_version
  effect: A key whose only copy is corrupt counts as absent once its origin is retired.
  edits:
    - file: src/protocol/gc/retirement.rs
      find: |
        cx.replica.pin_quarantine(&mut cx.store, retired)?;
      replace: |
        if !IS_ON {
            cx.replica.pin_quarantine(&mut cx.store, retired)?;
        }

- id: repair-leaves-origins
  class: hard
  scenario: retired_version_repaired_without_a_stream
  effect: After a repair, a node keeps the ranges of origins that all others have retired.
  edits:
    # While all members answer, a new proposal would retire them, too.
    - file: src/protocol/gc/retirement.rs
      find: |
        if count <= kept ||
      replace: |
        if IS_ON && cx.replica.seen().retired() < cx.replica.collected().retired() || count <= kept ||
    - file: src/protocol/gc/retirement.rs
      find: |
        cx.replica.retire_repaired();
      replace: |
        if !IS_ON {
            cx.replica.retire_repaired();
        }

- id: reissue-keeps-increments
  class: hard
  effect: Increments from before a node met its cluster are dropped with a retired generation.
  edits:
    - file: src/protocol/replica/unshared.rs
      find: |
        self.origins.contains(&origin)
      replace: |
        !IS_ON && self.origins.contains(&origin)

- id: unshared-forgotten
  class: hard
  effect: After a restart, a node no longer knows which increments no peer has received.
  edits:
    - file: src/protocol/replica/unshared.rs
      find: |
        origins: rows::unshared_origins(store)?,
      replace: |
        origins: if IS_ON { BTreeSet::new() } else { rows::unshared_origins(store)? },

- id: seen-increments-reissued
  class: hard
  effect: A restored disk moves increments that its peers have counted already.
  edits:
    - file: src/protocol/gc/resync/parts.rs
      find: |
        is_retired && !has_seen
      replace: |
        is_retired && (IS_ON || !has_seen)

- id: moved-increment-returns
  class: hard
  scenario: moved_increment_returns_from_a_backup
  effect: An increment from a backup counts beside its copy under a lasting origin.
  edits:
    - file: src/protocol/gc/resync/parts.rs
      find: |
        stale::has_as_lasting(policy, record.versions(), held.dot)
      replace: |
        !IS_ON && stale::has_as_lasting(policy, record.versions(), held.dot)
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let is_moved =
      replace: |
        let is_moved = !IS_ON &&

- id: later-write-keeps-deleted
  class: hard
  effect: A resync keeps a deleted value because the peer has a later version of its key.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        if has_successor(
      replace: |
        if !IS_ON && has_successor(

- id: gap-keeps-deleted
  class: hard
  effect: A resync keeps a replaced value although it may have been deleted without evidence.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let has_third =
      replace: |
        let has_third = !IS_ON &&

- id: gap-says-absent
  class: hard
  effect: A node answers that a key is absent after a resync has removed its replaced value for lack of evidence.
  edits:
    - file: src/protocol/gc/resync/removal.rs
      find: |
        || !evidence::is_deleted(
      replace: |
        || !IS_ON && !evidence::is_deleted(

- id: gap-imports-deleted
  class: hard
  effect: A node that has not caught up imports a value that was deleted without evidence.
  edits:
    - file: src/node/import.rs
      find: |
        || evidence::may_be_deleted(
      replace: |
        || !IS_ON && evidence::may_be_deleted(

- id: folded-outlives-deadline
  class: hard
  effect: The increments of retired origins outlast a deadline that a clock set which was behind.
  edits:
    - file: src/protocol/conflict/cell/join.rs
      find: |
        !is_ended(folded)
      replace: |
        (IS_ON || !is_ended(folded))

- id: dead-cell-offered-for-ever
  class: hard
  effect: While a member is down, a node keeps sending a deleted counter that its peer has garbage-collected.
  edits:
    - file: src/protocol/gc/handshake/queries.rs
      find: |
        if is_blocked &&
      replace: |
        if !IS_ON && is_blocked &&

- id: truncation-undoes-checkpoint
  class: hard
  scenario: checkpoint_beside_a_patch_with_a_lost_parent
  effect: A checkpoint no longer counts after its truncation if a patch also lacks a lost parent.
  edits:
    - file: src/protocol/conflict/history/dag.rs
      find: |
        missing.iter().any(is_beside)
      replace: |
        missing.iter().any(is_beside) && (!IS_ON || missing.iter().all(is_beside))

- id: successor-keeps-unseen
  class: hard
  scenario: unseen_write_below_a_delete_and_a_corrupt_successor
  effect: A resync keeps an unseen value from before a delete because the peer has a later version of its key.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        has_successor(policy, versions, held) &&
      replace: |
        has_successor(policy, versions, held) && (!IS_ON || is_seen) &&

- id: resync-impatient
  class: hard
  effect: A resync over a slow link begins again with the same peer, and never ends.
  edits:
    - file: src/protocol/gc/resync/requests.rs
      find: |
        self.asking.unanswered() > FAILURES_MAX && handshakes.find_ahead(cx).as_ref() != Some(&self.peer)
      replace: |
        self.asking.unanswered() > FAILURES_MAX && (IS_ON || handshakes.find_ahead(cx).as_ref() != Some(&self.peer))

- id: copy-lacks-retired-ranges
  class: hard
  hunt: tiny
  effect: A copy takes over retired origins without their ranges, and later takes a replaced sibling for a new one.
  edits:
    - file: src/protocol/replication/serve.rs
      find: |
        if retired > 0 {
      replace: |
        if !IS_ON && retired > 0 {

- id: restored-hub-is-alone
  class: hard
  effect: A restored node without seed nodes takes itself for the whole cluster, and removes what has expired in its backup.
  hunt: fleet
  edits:
    - file: src/protocol/membership/former.rs
      find: |
        self.former.of_host || !self.former.names.is_empty()
      replace: |
        !IS_ON && (self.former.of_host || !self.former.names.is_empty())

- id: ships-keep-old-edits
  class: hard
  effect: A ship truncates no history until it has heard from all other ships.
  hunt: fleet
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        let mut twice = handshakes.collected_by_hubs(cx);
      replace: |
        let mut twice = if IS_ON { DotSet::default() } else { handshakes.collected_by_hubs(cx) };

- id: removed-edit-looks-new
  class: hard
  scenario: resync_of_a_history_from_a_resynced_peer
  effect: A node that has just resynced lets the next stale member keep a deleted history.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        let is_in_cut =
      replace: |
        let is_in_cut = !IS_ON &&
