# The problems that the verdict names.

- id: clock-step-untold
  class: hard
  scenario: wrong_clock_is_named
  effect: A node does not notice a step of its clock, so the verdicts keep the old readings.
  edits:
    - file: src/protocol/checkups/mod.rs
      find: |
        Duration::from_millis(now.wall.0.abs_diff(expected.0)) > CLOCK_NOISE
      replace: |
        !IS_ON && Duration::from_millis(now.wall.0.abs_diff(expected.0)) > CLOCK_NOISE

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
