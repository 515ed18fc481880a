# The repair of a damaged store.

- id: lost-keys-are-absent
  class: hard
  hunt: damage
  effect: A repair does not mark the keys that it has lost, so the node calls them absent.
  edits:
    - file: src/storage/mending.rs
      find: |
        self.mark_as_lost(&key, &dots)?;
      replace: |
        if !IS_ON { self.mark_as_lost(&key, &dots)?; }

- id: repair-keeps-seen
  class: hard
  hunt: damage
  effect: A replica that cannot tell what it has lost goes on as a complete one.
  edits:
    - file: src/storage/mending.rs
      find: |
        self.begin_copy(&held, &mut batch)?;
      replace: |
        if !IS_ON { self.begin_copy(&held, &mut batch)?; }
