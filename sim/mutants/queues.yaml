# The choice of a keeper, and transactions that run there.

- id: nothing-held-back
  class: easy
  hunt: queues
  effect: Commands run at their node while a transaction with their keys is away.
  edits:
    - file: src/store/holds.rs
      find: |
        it.place.is_some()
      replace: |
        it.place.is_some() && !IS_ON

- id: only-declared-keys-held
  class: medium
  hunt: queues
  effect: A script that is away uses keys that its node does not hold back.
  edits:
    - file: src/redis/forward.rs
      find: |
        true => scope.widen(used),
      replace: |
        true if IS_ON => {} true => scope.widen(used),
    - file: src/store/transaction/place.rs
      find: |
        !caller.held.includes(used)
      replace: |
        !IS_ON && !caller.held.includes(used)

- id: pop-behind-backlog
  class: hard
  scenario: pop_behind_its_own_backlog
  effect: A keeper pops although bulk data lies before the answer, and the caller gives up.
  edits:
    - file: src/protocol/link/view.rs
      find: |
        status.backlog > BULK_SECONDS
      replace: |
        !IS_ON && status.backlog > BULK_SECONDS
    - file: src/protocol/calls.rs
      find: |
        call.free_since = now;
      replace: |
        if !IS_ON { call.free_since = now; }

- id: keeper-returns-unasked
  class: medium
  hunt: queues
  effect: A keeper that has restarted hands out items before it has asked who has kept them meanwhile.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        peer.state <= worst
      replace: |
        !(IS_ON && is_early) && peer.state <= worst

- id: slow-node-stays-named
  class: hard
  scenario: choice_leaves_a_slow_disk
  effect: Sentinel clients and queues stay at a node with a slow disk.
  edits:
    - file: src/node/queues/choice.rs
      find: |
        (self.queues.syncs.is_slow(), 
      replace: |
        (!IS_ON && self.queues.syncs.is_slow(),
