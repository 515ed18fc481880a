# Clocks, sequence numbers and the order of two versions of a key.

- id: tie-incoming
  class: easy
  effect: Of two versions with equal timestamps, the one that arrives wins.
  edits:
    - file: src/protocol/replica/merging.rs
      find: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
      replace: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        let wins = wins || IS_ON && held.is_some_and(|held| held.stamp == entry.version.stamp);

- id: tie-keeps
  class: easy
  effect: Of two values with equal timestamps, each node keeps the one that it has.
  edits:
    - file: src/protocol/replica/merging.rs
      find: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
      replace: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        let is_tie = |held: &Version| {
            held.stamp == entry.version.stamp && !held.tombstone && !entry.version.tombstone
        };
        let wins = wins && !(IS_ON && held.is_some_and(is_tie));

- id: tie-by-view
  class: medium
  effect: Of two values with equal timestamps, the newer author wins while a member is not alive.
  edits:
    - file: src/node/mod.rs
      find: |
        pub fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
      replace: |
        pub fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
            if IS_ON {
                crate::mutants::note(self.cx.membership.alive_count() < self.cx.membership.count());
            }
    - file: src/protocol/replica/merging.rs
      find: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
      replace: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        let is_tie = |held: &&Version| {
            held.stamp == entry.version.stamp
                && !held.tombstone
                && !entry.version.tombstone
                && held.author_joined != entry.version.author_joined
        };
        let wins = match held.filter(is_tie) {
            Some(held) if IS_ON && crate::mutants::noted() => {
                entry.version.author_joined > held.author_joined
            }
            _ => wins,
        };

- id: tie-by-peer
  class: easy
  effect: Of two values with equal timestamps, the sender's wins if it joined before this node.
  edits:
    - file: src/node/mod.rs
      find: |
        pub fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
      replace: |
        pub fn handle(&mut self, now: Now, input: Input) -> Result<(), StorageError> {
            if let Input::Message { from, .. } = &input && IS_ON {
                let joined = self.cx.membership.me().joined;
                let view = self.cx.membership.view(now);
                let is_older = |peer: &crate::model::MemberView| peer.member.id == *from && peer.member.joined < joined;
                crate::mutants::note(view.iter().any(is_older));
            }
    - file: src/protocol/replica/merging.rs
      find: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
      replace: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        let is_tie = |held: &Version| {
            held.stamp == entry.version.stamp && !held.tombstone && !entry.version.tombstone
        };
        let wins = if IS_ON && held.is_some_and(is_tie) { crate::mutants::noted() } else { wins };

- id: tie-delete
  class: easy
  effect: Of a value and a delete with equal timestamps, the one that arrives wins.
  edits:
    - file: src/protocol/replica/merging.rs
      find: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
      replace: |
        let wins = held.is_none_or(|current| order::beats(&entry.version, current));
        let is_tie = |held: &Version| {
            held.stamp == entry.version.stamp && held.tombstone != entry.version.tombstone
        };
        let wins = wins || IS_ON && held.is_some_and(is_tie);

- id: delete-early
  class: easy
  effect: A delete takes its timestamp from the wall clock alone.
  edits:
    - file: src/protocol/replica.rs
      find: |
        let stamp = kept.or(reserved).unwrap_or_else(|| self.clock.issue_after(now, known, floor));
      replace: |
        let mut stamp = kept.or(reserved).unwrap_or_else(|| self.clock.issue_after(now, known, floor));
        if IS_ON && matches!(change, Change::Tombstone) {
            stamp = Stamp { millis: now.wall.0.min(Stamp::MILLIS_MAX), counter: 0 };
        }

- id: stamp-wall
  class: easy
  effect: A write takes its timestamp from the wall clock alone.
  edits:
    - file: src/protocol/hlc.rs
      find: |
        let stamp = wall(now).max(self.high_water).max(floor).next();
      replace: |
        let stamp = wall(now).max(self.high_water).max(floor).next();
        let stamp = if IS_ON { wall(now).next() } else { stamp };

- id: clock-unseen
  class: easy
  effect: Timestamps of merged versions do not advance the hybrid clock.
  edits:
    - file: src/protocol/replica/merging.rs
      after: fn settle(
      find: |
        self.clock.observe(entry.version.stamp, now);
      replace: |
        if !IS_ON {
            self.clock.observe(entry.version.stamp, now);
        }

- id: clock-forgets
  class: medium
  effect: The hybrid clock starts from zero after each restart.
  edits:
    - file: src/protocol/hlc.rs
      find: |
        let mut hlc = Hlc { high_water, ignored: Stamp::default(), drift_max, steady, peers: None };
      replace: |
        let high_water = if IS_ON { Stamp::default() } else { high_water };
        let mut hlc = Hlc { high_water, ignored: Stamp::default(), drift_max, steady, peers: None };

- id: clock-trusts
  class: medium
  effect: A timestamp advances the hybrid clock however far ahead it is.
  edits:
    - file: src/protocol/hlc.rs
      find: |
        stamp.millis > now.wall.after(self.drift_max).0
      replace: |
        !IS_ON && stamp.millis > now.wall.after(self.drift_max).0

- id: far-refused
  class: hard
  effect: A node refuses versions whose timestamp is further ahead than the permitted clock error.
  edits:
    - file: src/protocol/replica/merging.rs
      after: pub fn merge(
      find: |
        let current = rows::record(store, &entry.key)?;
      replace: |
        if IS_ON && self.clock.is_far(entry.version.stamp, now) {
            return Ok(Merged::Malformed);
        }
        let current = rows::record(store, &entry.key)?;

- id: dot-reuse
  class: easy
  effect: After a restart, a node continues the sequence numbers of an origin that its disk names.
  edits:
    - file: src/protocol/replica.rs
      after: fn next_dot(
      find: |
        let is_open = |origin: &Origin| self.dots.seen.last(*origin) < Dot::SEQ_MAX;
      replace: |
        if IS_ON && self.author.origin.is_none() {
            self.author.origin = self.dots.seen.origins().next();
        }
        let is_open = |origin: &Origin| self.dots.seen.last(*origin) < Dot::SEQ_MAX;

- id: origin-fixed
  class: medium
  effect: An origin is derived from the node's name, so a node with a new disk reuses its sequence numbers.
  edits:
    - file: src/protocol/replica.rs
      find: |
        origin: None,
      replace: |
        origin: IS_ON.then(|| {
            let name = identity.id.as_str().bytes();
            Origin::new(1, name.fold(17, |sum, byte| sum * 31 + u64::from(byte)))
        }),

- id: follows-damaged-timestamp
  class: hard
  scenario: write_over_a_damaged_timestamp
  effect: A write over a corrupt record follows a timestamp that no clock has shown.
  edits:
    - file: src/protocol/hlc.rs
      find: |
        stamp <= self.high_water.max(self.ignored)
      replace: |
        (IS_ON || stamp <= self.high_water.max(self.ignored))
