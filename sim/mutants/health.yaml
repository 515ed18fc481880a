# The problems that the verdict names.

- id: clock-step-untold
  class: hard
  scenario: wrong_clock_is_named
  effect: A node does not notice a step of its clock, so the verdicts keep the old readings.
  edits:
    - file: src/protocol/checkups/mod.rs
      find: |
        now.wall.0.abs_diff(expected.0) > TIME_SLACK_MILLIS
      replace: |
        !IS_ON && now.wall.0.abs_diff(expected.0) > TIME_SLACK_MILLIS

- id: damage-untold
  class: hard
  scenario: lost_record_is_named
  effect: A node does not tell the other members of its lost records.
  edits:
    - file: src/protocol/checkups/mod.rs
      find: |
        damage: self.damage,
      replace: |
        damage: if IS_ON { RowDamage::default() } else { self.damage },

- id: time-never-moves
  class: hard
  scenario: wrong_clock_follows_its_cluster
  effect: A node compares its clock with the others, but goes by its own.
  edits:
    - file: src/protocol/checkups/time_vote.rs
      find: |
        let wanted = if is_own_clock_right {
      replace: |
        let wanted = if IS_ON || is_own_clock_right {

- id: time-follows-a-step
  class: hard
  scenario: wrong_clock_follows_its_cluster
  effect: A node that is cut off follows a step of its clock.
  edits:
    - file: src/protocol/checkups/own_time.rs
      find: |
        if !self.is_checked && is_possible(clock.wall) {
      replace: |
        if (!self.is_checked || IS_ON && self.correction() != 0 && self.is_doubted()) && is_possible(clock.wall) {

- id: shops-vote
  class: hard
  scenario: shops_from_one_image
  effect: All clocks have a vote, so shops from one image move the time of their hub.
  edits:
    - file: src/protocol/checkups/time_vote.rs
      find: |
        false => it.facts.is_server ||
      replace: |
        false => IS_ON || it.facts.is_server ||

- id: absent-servers-abstain
  class: hard
  scenario: two_wrong_clocks_of_five
  effect: Servers that are down do not count, so two wrong clocks of five can have a majority.
  edits:
    - file: src/protocol/checkups/time_vote.rs
      find: |
        let count = voters.len() + absent;
      replace: |
        let count = voters.len() + if IS_ON { 0 } else { absent };

- id: single-voter-leads
  class: hard
  scenario: only_synchronized_clock_leaps
  effect: A steady node follows the only synchronized clock, however far that leaps.
  edits:
    - file: src/protocol/checkups/time_vote.rs
      find: |
        self.me.is_steady(self.drift_max)
      replace: |
        !IS_ON && self.me.is_steady(self.drift_max)

- id: keeper-decides-unchecked
  class: hard
  scenario: keeper_restarts_with_a_clock_ahead
  effect: A keeper that has just started decides conditions by its own clock, although its peers are about to tell it the time.
  edits:
    - file: src/node/health.rs
      find: |
        let takes_part = |peer: &NodeId|
      replace: |
        if IS_ON { return false; }
        let takes_part = |peer: &NodeId|

- id: lock-counts-from-wrong-time
  class: hard
  scenario: keeper_restarts_with_a_clock_behind
  effect: A write for a majority takes its timestamp before its node has the time of the cluster.
  edits:
    - file: src/node/sync/reserved_writes.rs
      find: |
        if self.lacks_time() {
      replace: |
        if !IS_ON && self.lacks_time() {
