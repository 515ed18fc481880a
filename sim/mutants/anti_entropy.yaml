# Sync sessions: nodes compare range digests and repair what differs.

- id: stale-summary
  class: medium
  effect: Range digests do not change when a record is replaced.
  edits:
    - file: src/protocol/anti_entropy/chunks.rs
      find: |
        let is_start = self.replace_row(key, before, after);
      replace: |
        if IS_ON && !before.is_empty() {
            return Ok(());
        }
        let is_start = self.replace_row(key, before, after);

- id: session-silent
  class: hard
  effect: A sync session finds the rows that differ but sends none of them.
  edits:
    - file: src/protocol/anti_entropy/reconciler.rs
      find: |
        if self.is_dry {
      replace: |
        if self.is_dry || IS_ON {

- id: session-blind
  class: hard
  effect: A node answers every sync request with "in sync".
  edits:
    - file: src/protocol/anti_entropy/scheduler.rs
      find: |
        if reconciler.fingerprint(&cx.store, cx.replica.chunks(), &scope.range())? == fingerprint {
      replace: |
        if reconciler.fingerprint(&cx.store, cx.replica.chunks(), &scope.range())? == fingerprint || IS_ON {

- id: tombstones-compared
  class: hard
  scenario: collection_beside_an_unheard_departure
  effect: Sync sessions compare tombstones that one of the two nodes has garbage-collected, and restore them.
  edits:
    - file: src/protocol/anti_entropy/scheduler.rs
      find: |
        Reconciler::new(handshakes.has_collected_alike(peer, &cx.replica), scope.dry_run)
      replace: |
        Reconciler::new(IS_ON || handshakes.has_collected_alike(peer, &cx.replica), scope.dry_run)
    - file: src/protocol/replica/merging.rs
      find: |
        let is_collected = self.dots.collected.contains(version.dot);
      replace: |
        let is_collected = self.dots.collected.contains(version.dot) && !IS_ON;

- id: repair-overwrites
  class: medium
  effect: A repaired record replaces the local one, even if the local one is later.
  edits:
    - file: src/protocol/replica/merging.rs
      find: |
        let was_lost = match current.is_sound() {
      replace: |
        if IS_ON {
            self.set_row(store, &entry.key, &Row::one(version.clone()), current.versions())?;
            return Ok(Merged::Won);
        }
        let was_lost = match current.is_sound() {
