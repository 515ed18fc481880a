# What a node writes to its disk, and what it reads back.

- id: no-persist
  class: easy
  effect: A node sends its replies and messages without syncing the disk first.
  edits:
    - file: src/node/mod.rs
      find: |
        self.cx.store.persist()?
      replace: |
        if IS_ON { std::time::Duration::ZERO } else { self.cx.store.persist()? }

- id: delete-removes
  class: easy
  effect: A delete removes the row instead of writing a tombstone.
  edits:
    - file: src/protocol/replica.rs
      find: |
        self.set_row(store, &key, &row, replaced)?;
      replace: |
        let stored = if IS_ON && row.versions[0].tombstone { Row::default() } else { row.clone() };
        self.set_row(store, &key, &stored, replaced)?;

- id: tombstone-unlogged
  class: medium
  effect: A tombstone is missing from the log that streams read.
  edits:
    - file: src/storage/rows.rs
      find: |
        log.append(batch, version.dot, key);
      replace: |
        if !(IS_ON && version.tombstone) {
            log.append(batch, version.dot, key);
        }

- id: index-leak
  class: easy
  effect: A replaced version keeps its entry in the log.
  edits:
    - file: src/storage/rows.rs
      find: |
        if kept != Some(old) {
      replace: |
        if kept != Some(old) && !IS_ON {

- id: corrupt-is-absent
  class: medium
  effect: A record that fails its checksum counts as absent.
  edits:
    - file: src/storage/rows.rs
      find: |
        decode_single(key, bytes).map_or(Record::Corrupt, |version| Record::Row(Row::one(version)))
      replace: |
        let corrupt = if IS_ON { Record::Absent } else { Record::Corrupt };
        decode_single(key, bytes).map_or(corrupt, |version| Record::Row(Row::one(version)))

- id: ttl-rearmed
  class: easy
  effect: A time to live counts from the arrival of a version, not from its timestamp.
  edits:
    - file: src/protocol/replica/merging.rs
      after: fn settle(
      find: |
        self.set_row(store, &entry.key, &Row::one(entry.version.clone()), current.versions())?;
      replace: |
        let mut entry = entry.clone();
        if IS_ON && let Some(deadline) = &mut entry.version.expires_at {
            let ttl = deadline.0.saturating_sub(entry.version.stamp.millis);
            *deadline = now.wall.after(Duration::from_millis(ttl));
        }
        self.set_row(store, &entry.key, &Row::one(entry.version.clone()), current.versions())?;

- id: checksum-off
  class: easy
  effect: A node accepts messages whose checksum is wrong.
  edits:
    - file: src/protocol/wire/codec.rs
      find: |
        if sum != checksum(&frame) {
      replace: |
        if sum != checksum(&frame) && !IS_ON {

- id: wire-drops
  class: easy
  effect: Decoding a message loses the time at which the author of a version joined.
  edits:
    - file: src/protocol/wire/codec.rs
      find: |
        if kind(&message) != kind_byte {
      replace: |
        let mut message = message;
        let mut inner = &mut message;
        while let Message::Data(data) | Message::TestifiedData(data, _) = inner {
            inner = &mut *data.data;
        }
        let entries = match inner {
            Message::Push(push) if IS_ON => push.entries.iter_mut(),
            Message::Step(step) if IS_ON => step.entries.iter_mut(),
            _ => Default::default(),
        };
        entries.for_each(|entry| entry.version.author_joined.0 = 0);
        if kind(&message) != kind_byte {

- id: log-visible-early
  class: easy
  hunt: storage
  effect: Readers see a turn before it is durable.
  edits:
    - file: src/storage/engine/write_ahead.rs
      find: |
        self.log.append(&turn)?;
      replace: |
        if IS_ON {
            store.add_turn(self.log.last_turn() + 1, turn.clone());
        }
        self.log.append(&turn)?;

- id: log-freed-early
  class: easy
  hunt: storage
  effect: The log is overwritten before redb holds its turns.
  edits:
    - file: src/storage/engine/write_ahead.rs
      find: |
        self.log.switch()
      replace: |
        if IS_ON {
            self.log.switch()?;
        }
        self.log.switch()

- id: log-accepts-torn
  class: easy
  hunt: storage
  effect: A record of the log that was written in part counts as complete.
  edits:
    - file: src/storage/engine/log/record.rs
      find: |
        is_intact.then(
      replace: |
        (is_intact || IS_ON).then(

- id: log-damage-is-torn
  class: easy
  hunt: storage
  effect: A damaged last record of the log passes for a torn write, so its turn is undone.
  edits:
    - file: src/storage/engine/log.rs
      find: |
        if tail.is_damaged(&contents) {
      replace: |
        if tail.is_damaged(&contents) && !IS_ON {

- id: log-keeps-plain-remains
  class: easy
  hunt: storage
  effect: Checked records overwrite plain ones, so a torn write looks like damage.
  edits:
    - file: src/storage/engine/log.rs
      find: |
        if behind < foreign_end {
      replace: |
        if behind < foreign_end && !IS_ON {

- id: flush-out-of-order
  class: easy
  hunt: storage
  effect: A flush writes the newest turns to redb instead of the oldest.
  edits:
    - file: src/storage/engine/snapshot.rs
      find: |
        self.write(&layers[0],
      replace: |
        self.write(&layers[if IS_ON { layers.len() - 1 } else { 0 }],

- id: flush-ends-early
  class: easy
  hunt: storage
  effect: The first transaction of a flush marks all turns of the layer as flushed.
  edits:
    - file: src/storage/engine/layer_writer.rs
      find: |
        flushed.filter(|_| self.parts.is_empty())
      replace: |
        flushed.filter(|_| self.parts.is_empty() || IS_ON)

- id: log-shrinks-early
  class: easy
  hunt: storage
  effect: The log file of an old layer shrinks before redb holds its turns.
  edits:
    - file: src/storage/engine/write_ahead.rs
      find: |
        self.is_quiet = is_quiet;
      replace: |
        self.is_quiet = is_quiet;
        if IS_ON {
            self.log.shrink_inactive(self.file_bytes_max)?;
        }

- id: commit-in-one-phase
  class: easy
  hunt: storage
  effect: The header of redb names pages before their sync. After it fails, a node reads them from the page cache.
  edits:
    - file: src/storage/engine/database.rs
      find: |
        write.set_quick_repair(true);
      replace: |
        write.set_quick_repair(!IS_ON);

- id: copy-misses-flush
  class: easy
  hunt: storage
  effect: A flush during a compaction is written only to the old file.
  edits:
    - file: src/storage/engine/compaction.rs
      find: |
        match (&self.copy, flushed) {
      replace: |
        match (&self.copy, flushed.filter(|_| !IS_ON)) {

- id: log-loss-unnoticed
  class: easy
  hunt: storage
  effect: A log that has lost its last records after an orderly stop passes for a shorter one.
  edits:
    - file: src/storage/engine/log.rs
      find: |
        if self.last_turn < logged {
      replace: |
        if self.last_turn < logged && !IS_ON {

- id: lost-store-recreated
  class: easy
  hunt: storage
  effect: A node whose store file is missing starts with an empty one.
  edits:
    - file: src/storage/engine/open.rs
      find: |
        if has_log {
      replace: |
        if has_log && !IS_ON {
    - file: src/storage/engine/open.rs
      find: |
        for number in 0..2 {
      replace: |
        for number in (0..2).filter(|_| !IS_ON) {
    - file: src/storage/engine/log.rs
      find: |
        if let Some((expected, _)) = missing {
      replace: |
        if let Some((expected, _)) = missing.filter(|_| !IS_ON) {

- id: state-unchecked
  class: easy
  hunt: storage
  effect: A node reads its own state without verifying the checksums of its block and its page.
  edits:
    - file: src/storage/engine/block/checksum.rs
      find: |
        if is_intact {
      replace: |
        if is_intact || IS_ON {
    - file: src/storage/engine/verified_file.rs
      find: |
        if page.checksum().map(PageExpectation::short) != Some(checksum) {
      replace: |
        if !IS_ON && page.checksum().map(PageExpectation::short) != Some(checksum) {

- id: merged-rows-stay-valid
  class: hard
  hunt: storage
  effect: A run still answers for rows that a merge has taken from it.
  edits:
    - file: src/storage/engine/run.rs
      find: |
        self.from = [last, &[0]].concat()
      replace: |
        self.from = [if IS_ON { &[] } else { last }, &[0]].concat()

- id: scrub-ignores-bytes
  class: hard
  effect: The scrub reads a whole chunk of large values in one turn.
  edits:
    - file: src/protocol/anti_entropy/chunks/scrub.rs
      find: |
        if *bytes_left == 0 {
      replace: |
        if !IS_ON && *bytes_left == 0 {

- id: renewal-rewrites-value
  class: hard
  effect: A new deadline writes its large value again.
  edits:
    - file: src/storage/rows/apart.rs
      find: |
        stored.is_none_or(
      replace: |
        IS_ON || stored.is_none_or(

- id: empty-values-fill-the-reserve
  class: hard
  hunt: service
  effect: A full node takes each entry without a value, such as the members of sets.
  edits:
    - file: src/node/space/growth.rs
      find: |
        if self.fits_in_place(&entry)? {
      replace: |
        if IS_ON && entry.version.value.is_empty() || self.fits_in_place(&entry)? {

- id: full-node-never-collects
  class: hard
  scenario: small_disk_fills_with_members
  effect: A node that is too full to catch up keeps its tombstones until it has caught up.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        = (may_join, is_urgent);
      replace: |
        = (may_join, is_urgent && !IS_ON);

- id: full-node-only-deletes
  class: hard
  scenario: full_disk_takes_what_shrinks
  effect: A full node refuses to trim a stream, because that also writes a row.
  edits:
    - file: src/node/space/growth.rs
      find: |
        Ok(Growth { added, freed })
      replace: |
        Ok(if IS_ON { Growth { added: usize::from(!matches!(change, Change::Tombstone)), freed: 0 } } else { Growth { added, freed } })

- id: copy-takes-no-collections
  class: hard
  hunt: service
  effect: A node that is cut off while it copies refuses all writes to collections.
  edits:
    - file: src/store/transaction/partial.rs
      find: |
        ElementNeed::None => is_cut_off(),
      replace: |
        ElementNeed::None => !IS_ON && is_cut_off(),

- id: sentinel-names-a-full-node
  class: hard
  scenario: sentinel_leaves_a_full_node
  effect: Sentinel clients stay at a node that refuses all values.
  edits:
    - file: src/redis/sentinel/task.rs
      find: |
        && table.has_peer_with_room;
      replace: |
        && table.has_peer_with_room && !IS_ON;

- id: idle-node-saves-time
  class: hard
  effect: A node with an expired key writes every five seconds.
  edits:
    - file: src/protocol/anti_entropy/chunks/surveys.rs
      find: |
        Some(count) == it.expired_at(later)
      replace: |
        !IS_ON && Some(count) == it.expired_at(later)

- id: expired-values-stay
  class: hard
  effect: Expired values keep their space on a full disk.
  edits:
    - file: src/node/space/dropping.rs
      find: |
        _ if !self.may_drop() => None,
      replace: |
        _ if IS_ON || !self.may_drop() => None,

- id: drop-trusts-the-clock
  class: hard
  effect: A node whose clock is ahead drops living values for all.
  edits:
    - file: src/node/space/dropping.rs
      find: |
        if !self.has_own_deadline(version, deadline) {
      replace: |
        if !IS_ON && !self.has_own_deadline(version, deadline) {

- id: key-order-skips-writes
  class: hard
  effect: A copy in key order misses the writes behind its position.
  edits:
    - file: src/protocol/replication/serve/bookmarks.rs
      find: |
        if is_end { mark.covers.at }
      replace: |
        if is_end { if IS_ON { cx.replica.log().end() } else { mark.covers.at } }
