# The budget of a turn, and long transactions.

- id: turn-without-budget
  class: easy
  hunt: turns
  effect: A turn runs all requests that have arrived, whatever they cost.
  edits:
    - file: src/model/turn_budget.rs
      find: |
        self.spent() - self.renewed() >= self.rows_max
      replace: |
        !IS_ON && self.spent() - self.renewed() >= self.rows_max

- id: pipeline-not-put-back
  class: medium
  hunt: turns
  effect: Other clients wait for the whole of a long pipeline.
  edits:
    - file: src/node/request_queue.rs
      find: |
        pipeline_of(request) == Some(pipeline)
      replace: |
        !IS_ON && pipeline_of(request) == Some(pipeline)

- id: no-pulse
  class: easy
  hunt: turns
  effect: A node is silent during a long transaction.
  edits:
    - file: src/node/pulse.rs
      find: |
        Pulse { interval: timing.probe_interval / 2, frames }
      replace: |
        Pulse { interval: timing.probe_interval / 2, frames: if IS_ON { Vec::new() } else { frames } }
