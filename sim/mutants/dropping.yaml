# Data that goes although no client has deleted it: expiry, sweeps, eviction and orphans.

- id: sweep-trusts-the-clock
  class: hard
  hunt: mixed
  effect: A sweeper whose clock is ahead removes living collections for all.
  edits:
    - file: src/node/collections/sweep.rs
      find: |
        now.min(*passed)
      replace: |
        if IS_ON { now } else { now.min(*passed) }

- id: collector-trusts-the-clock
  class: hard
  scenario: only_copy_with_a_clock_ahead
  effect: A node whose clock is ahead garbage-collects the only copy of a living value.
  edits:
    - file: src/protocol/gc/collector.rs
      find: |
        unconfirmed.contains(&end.0)
      replace: |
        !IS_ON && unconfirmed.contains(&end.0)

- id: element-moves-the-floor
  class: hard
  scenario: sweeper_with_a_clock_ahead
  effect: One write from a clock that is ahead blocks its collection at the other nodes.
  edits:
    - file: src/collections/index.rs
      find: |
        time.min(self.now)
      replace: |
        if IS_ON { time } else { time.min(self.now) }
    - file: src/collections/upkeep.rs
      find: |
        summary.floor <= now,
      replace: |
        IS_ON || summary.floor <= now,

- id: eviction-deletes
  class: hard
  hunt: mixed
  effect: An eviction is a delete with a new timestamp, and beats writes that its node has not seen.
  edits:
    - file: src/store/transaction/evict.rs
      find: |
        if !cell::has_cells(
      replace: |
        if IS_ON || !cell::has_cells(

- id: marker-beats-renewal
  class: hard
  hunt: mixed
  effect: A member that has renewed a collection loses the elements that others have dropped.
  edits:
    - file: src/node/space/dropping.rs
      find: |
        if is_renewed &&
      replace: |
        if !IS_ON && is_renewed &&

- id: expired-elements-stay
  class: hard
  hunt: mixed
  effect: Expired collections keep their space while a member is away.
  edits:
    - file: src/node/space/survey.rs
      find: |
        && self.may_drop()
      replace: |
        && !IS_ON && self.may_drop()

- id: gap-orphans-unseen-writes
  class: hard
  scenario: job_of_a_removed_member_outlasts_the_evidence
  effect: The job of a removed member is orphaned once its queue has used up its evidence.
  edits:
    - file: src/protocol/gc/resync/answers.rs
      find: |
        remembered.contains(&held.dot.origin)
      replace: |
        !IS_ON && remembered.contains(&held.dot.origin)
