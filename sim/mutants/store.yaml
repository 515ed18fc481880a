# The store: what clients are told.

- id: absent-while-copying
  class: hard
  effect: A node that is still copying data answers that a key is absent.
  edits:
    - file: src/store/read.rs
      find: |
        Err(Doubt::NotCopied | Doubt::Behind) =>
      replace: |
        Err(Doubt::NotCopied) if IS_ON => self.row_with_token(disk, key, Record::Absent), Err(Doubt::NotCopied | Doubt::Behind) =>

- id: listing-while-copying
  class: hard
  effect: A node that is still copying data lists what it has, and calls that complete.
  edits:
    - file: src/store/scan.rs
      find: |
        if is_filling {
      replace: |
        if is_filling && !IS_ON {

- id: page-skips-a-key
  class: hard
  effect: The next page of a listing begins after the key that followed the last page.
  edits:
    - file: src/store/scan.rs
      find: |
        self.following.get_or_insert(row.key);
      replace: |
        if IS_ON && self.following.is_none() { self.last = Some(Position::Key(row.key.as_bytes().to_vec())); }
        self.following.get_or_insert(row.key);

- id: changes-keep-expired
  class: hard
  effect: The changes contain values that have expired.
  edits:
    - file: src/store/feed.rs
      find: |
        self.cursor.advance(&parts);
      replace: |
        let millis = if IS_ON { 0 } else { millis };
        self.cursor.advance(&parts);

- id: changes-miss-collected-delete
  class: hard
  effect: A client that has missed a garbage-collected delete is not told to start over.
  edits:
    - file: src/protocol/changes.rs
      find: |
        if may_have_missed(cursor, &seen, &collected, at < log.end()) {
      replace: |
        if !IS_ON && may_have_missed(cursor, &seen, &collected, at < log.end()) {

- id: steps-one-by-one
  class: hard
  effect: The store sends atomic steps without conditions one by one, so a crash can leave some of them.
  edits:
    - file: src/store/calls.rs
      find: |
        let tags = match steps.as_slice() {
      replace: |
        while IS_ON && steps.len() > 1 && steps.iter().all(|step| step.condition == crate::model::steps::StepCondition::None) {
            self.atomic(vec![steps.remove(0)]).await?;
        }
        let tags = match steps.as_slice() {

- id: unreadable-counts-as-received
  class: hard
  effect: A client of the changes that was shown a corrupt record never receives its value.
  edits:
    - file: src/protocol/changes.rs
      find: |
        let has_all = || record.is_sound()
      replace: |
        let has_all = || (record.is_sound() || IS_ON)

- id: cursor-survives-resync
  class: hard
  effect: A client keeps its place in the change log although a resync has removed versions that it had received.
  edits:
    - file: src/protocol/gc/resync/removal.rs
      find: |
        if self.removed + self.orphaned > gone {
      replace: |
        if self.removed + self.orphaned > gone && !IS_ON {

- id: absent-after-resync
  class: hard
  effect: A node answers that a key is absent when a resync has removed its old value, and the new one has not arrived.
  edits:
    - file: src/protocol/gc/resync/removal.rs
      find: |
        if may_be_replaced && !version.tombstone {
      replace: |
        if may_be_replaced && !version.tombstone && !IS_ON {

- id: listing-skips-quarantine
  class: hard
  effect: A listing leaves out the keys whose record is in quarantine.
  edits:
    - file: src/storage/rows/walk.rs
      find: |
        borrowed(rest.as_ref()?)
      replace: |
        borrowed(rest.as_ref().filter(|_| !IS_ON)?)

- id: filled-by-any-row
  class: hard
  effect: A node that has once listed its keys answers as if it had all of them, also during a later copy or after a resync.
  edits:
    - file: src/store/state.rs
      find: |
        pub expects_contact: AtomicBool,
      replace: |
        pub expects_contact: AtomicBool,
        is_filled: AtomicBool,
    - file: src/store/state.rs
      find: |
        expects_contact: AtomicBool::new(false),
      replace: |
        expects_contact: AtomicBool::new(false),
        is_filled: AtomicBool::new(false),
    - file: src/store/state.rs
      find: |
        read(disk, rows::may_lack_keys(disk)?)
      replace: |
        {
            let may_lack = rows::may_lack_keys(disk)?;
            let was_filled = self.0.is_filled.fetch_or(!may_lack, std::sync::atomic::Ordering::AcqRel);
            read(disk, may_lack && !(IS_ON && was_filled))
        }

- id: orphan-counts-as-received
  class: hard
  scenario: mirror_of_an_orphaned_patch_moves
  effect: A client of the changes never hears that a repair has brought back the ancestor of a patch.
  edits:
    - file: src/protocol/changes.rs
      find: |
        !history::has_orphans(record.versions(), &seen)
      replace: |
        (IS_ON || !history::has_orphans(record.versions(), &seen))

- id: repair-ignores-evidence
  class: hard
  effect: A deleted value returns from a node that has caught up from a peer with a corrupt record.
  edits:
    - file: src/protocol/repair.rs
      find: |
        *result == Merged::Won) else
      replace: |
        *result == Merged::Won && !IS_ON) else

- id: repair-deletes-unseen
  class: hard
  effect: A repair deletes a sibling because a concurrent delete of its key was garbage-collected.
  edits:
    - file: src/protocol/repair.rs
      find: |
        if !replica.seen().contains(version.dot)
      replace: |
        if !IS_ON && !replica.seen().contains(version.dot)
    - file: src/protocol/repair.rs
      find: |
        Ok((!is_lost).then_some(at))
      replace: |
        Ok((IS_ON || !is_lost).then_some(at))

- id: highest-boot-count-stays
  class: hard
  scenario: handshake_from_a_lost_disk
  effect: After a delayed handshake from a lost disk, two replicas never exchange data again.
  edits:
    - file: src/protocol/gc/handshake.rs
      find: |
        told.boot_count < theirs.boot_count && !is_current
      replace: |
        told.boot_count < theirs.boot_count && (IS_ON || !is_current)

- id: late-counts-as-received
  class: hard
  effect: A client of the changes that moves to another node misses a transaction whose origin was retired before it arrived.
  edits:
    - file: src/protocol/changes.rs
      find: |
        untold.contains(&entry)
      replace: |
        !IS_ON && untold.contains(&entry)

- id: orphan-counts-as-shown
  class: hard
  scenario: mirror_moves_between_truncated_peers
  effect: A client of the changes keeps the value of a patch whose parent the cluster has lost.
  edits:
    - file: src/protocol/changes.rs
      find: |
        late::hides_told_patch(store, &known.told, seen)?
      replace: |
        !IS_ON && late::hides_told_patch(store, &known.told, seen)?

- id: copied-is-never-late
  class: hard
  effect: A client of the changes that moves to a new node misses a late transaction that the node has copied.
  edits:
    - file: src/protocol/replica/retired.rs
      find: |
        std::mem::take(&mut self.dots.has_copied_retired)
      replace: |
        std::mem::take(&mut self.dots.has_copied_retired) && !IS_ON

- id: cursor-of-other-rules
  class: hard
  effect: A node calls a client of the changes current although it ignores a part of its cursor.
  edits:
    - file: src/store/feed.rs
      find: |
        if !has_other_rules
      replace: |
        if IS_ON || !has_other_rules

- id: cursor-survives-quarantine
  class: hard
  scenario: mirror_of_a_corrupt_value_that_a_peer_has_collected
  effect: A client of the changes keeps a corrupt key after the node has learned that it was deleted.
  edits:
    - file: src/protocol/replica/quarantine.rs
      find: |
        self.invalidate_positions(batch);
      replace: |
        if !IS_ON {
            self.invalidate_positions(batch);
        }

- id: listing-shows-outdated
  class: hard
  scenario: listings_of_corrupt_records_and_a_stale_peer
  effect: A listing shows the older value of a stale peer in place of a corrupt record.
  edits:
    - file: src/storage/rows/walk.rs
      find: |
        quarantine::unless_outdated(store, &key, record)
      replace: |
        (if IS_ON { Ok(record) } else { quarantine::unless_outdated(store, &key, record) })

- id: changes-show-outdated
  class: hard
  scenario: listings_of_corrupt_records_and_a_stale_peer
  effect: The changes bring the older value of a stale peer in place of a corrupt record.
  edits:
    - file: src/protocol/changes.rs
      find: |
        if has_quarantine {
      replace: |
        if has_quarantine && !IS_ON {

- id: cursor-survives-search
  class: hard
  scenario: mirror_of_a_corrupt_record_that_was_replaced
  effect: A client of the changes keeps a corrupt key after the node has learned that its row is the newest one.
  edits:
    - file: src/protocol/replica/quarantine.rs
      find: |
        || rows::lacks_lost(store, key)?
      replace: |
        || !IS_ON && rows::lacks_lost(store, key)?

- id: import-before-catching-up
  class: hard
  effect: An import at a node that is still copying restores a sibling that was replaced.
  edits:
    - file: src/node/import.rs
      find: |
        if self.may_restore_replaced(entries)? {
      replace: |
        if !IS_ON && self.may_restore_replaced(entries)? {

- id: lost-version-counts-as-received
  class: hard
  scenario: mirror_of_a_partial_sum
  effect: A client of the changes keeps a sum that lacked a lost version.
  edits:
    - file: src/protocol/changes.rs
      find: |
        if has_lost {
      replace: |
        if !IS_ON && has_lost {

- id: returned-version-skipped
  class: hard
  effect: The changes leave out an earlier value that has replaced a lost one.
  edits:
    - file: src/protocol/changes.rs
      find: |
        let is_all_new =
      replace: |
        let is_all_new = !IS_ON &&
    - file: src/protocol/changes.rs
      find: |
        known.is_recalled(seen)
      replace: |
        !IS_ON && known.is_recalled(seen)

- id: no-recall
  class: hard
  scenario: mirror_moves_to_a_misled_copy
  effect: Cursors stay valid when a value returns that they take for replaced.
  edits:
    - file: src/protocol/replica/recalls.rs
      find: |
        .count() < RECALLS_MAX
      replace: |
        .count() < RECALLS_MAX && !IS_ON

- id: cursor-ignores-quarantine
  class: hard
  effect: A cursor claims the value that a version in quarantine had replaced, so other nodes leave it out.
  edits:
    - file: src/protocol/changes.rs
      find: |
        known.maybe.union(quarantined);
      replace: |
        if !IS_ON { known.maybe.union(quarantined); }

- id: repair-deletes-expiring
  class: hard
  scenario: siblings_expire_while_all_clocks_are_ahead
  effect: A repair deletes a living sibling that had expired on a clock that was ahead.
  edits:
    - file: src/protocol/repair.rs
      find: |
        if merge::expires_beside_later(
      replace: |
        if !IS_ON && merge::expires_beside_later(

- id: retired-loss-leaves-no-gap
  class: hard
  scenario: corrupt_version_of_a_forgotten_origin
  effect: A node that has copied a retired origin ends the quarantine of one of its versions without a repair.
  edits:
    - file: src/protocol/replica/seen.rs
      find: |
        ranges.insert(dot);
      replace: |
        if !IS_ON { ranges.insert(dot); }

- id: lost-overwrite-recalls-nothing
  class: hard
  effect: A client of the changes keeps a value after the only copy of its overwrite was lost.
  edits:
    - file: src/node/sync/damage.rs
      find: |
        // Cursors and peers would wait for the lost dots.
                            cx.replica.recall_cursors(&mut cx.rng);
      replace: |
        if !IS_ON { cx.replica.recall_cursors(&mut cx.rng); }

- id: del-spares-expired
  class: hard
  hunt: tiny
  effect: Redis's `DEL` writes nothing for an expired value, which another node may have renewed.
  edits:
    - file: src/store/transaction.rs
      find: |
        Ok(known == Some(true))
      replace: |
        Ok(!IS_ON && known == Some(true))

- id: writes-skip-the-gate
  class: hard
  hunt: tiny
  effect: A write takes a corrupt record for an absent key.
  edits:
    - file: src/node/sync/gate.rs
      find: |
        _ if record.is_sound() && replica.is_whole()
      replace: |
        _ if IS_ON && usage != RowUse::Reads || record.is_sound() && replica.is_whole()
