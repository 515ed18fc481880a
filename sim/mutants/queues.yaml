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

- id: every-node-decides
  class: hard
  hunt: tiny
  effect: Each node decides the conditions of its own clients.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        rivals().next().is_none() || self.claim_state
      replace: |
        IS_ON || rivals().next().is_none() || self.claim_state

- id: only-writing-runs-forwarded
  class: hard
  scenario: release_at_a_node_that_lacks_the_lock
  effect: A script that finds nothing to write stays at its node, so it does not release a lock that has yet to arrive.
  edits:
    - file: src/store/transaction/place.rs
      find: |
        reader.undecided(&self.used, role)
      replace: |
        reader.undecided(&self.used, role).filter(|_| !(IS_ON && self.edits.is_empty()))

- id: condition-without-hold
  class: hard
  scenario: delete_while_a_condition_is_away
  effect: A delete passes a conditional write that is at the keeper, and the value returns.
  edits:
    - file: src/store/remote_call.rs
      find: |
        self.0.holds.hold(scope.clone(), Some(to.clone())
      replace: |
        self.0.holds.hold(if IS_ON { KeyScope::default() } else { scope.clone() }, Some(to.clone())

- id: far-site-stops-conditions
  class: hard
  scenario: conditions_of_a_hub_and_its_silent_shop
  effect: The keeper of a condition also claims from far sites.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        role == KeeperRole::Queues ||
      replace: |
        IS_ON || role == KeeperRole::Queues ||

- id: both-sides-number
  class: hard
  hunt: tiny
  effect: A keeper gives plain numbers without the grants of the members that are down.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        .filter(|peer| peer.state <= MemberState::Down).map(|peer| &peer.id)
      replace: |
        .filter(|peer| peer.state <= MemberState::Down && !(IS_ON && peer.state == MemberState::Down)).map(|peer| &peer.id)

- id: former-keeper-numbers
  class: hard
  scenario: ids_of_a_former_keeper
  effect: A keeper that has granted its role gives plain numbers again once it is cut off.
  edits:
    - file: src/node/queues/claims.rs
      find: |
        self.queues.grants.remove(from);
      replace: |
        if !IS_ON { self.queues.grants.remove(from); }

- id: timestamp-not-reserved
  class: hard
  scenario: deposed_keeper_stores_its_write
  effect: A write for a majority reads from one, but the replicas remember no timestamp. A write that nobody confirms replaces a confirmed one.
  edits:
    - file: src/node/sync/reserving.rs
      find: |
        let is_reserved = cx
      replace: |
        let is_reserved = IS_ON || cx

- id: restart-forgets-reservations
  class: hard
  scenario: reservation_outlasts_a_restart
  effect: A replica forgets its reservations when it restarts.
  edits:
    - file: src/protocol/replica/reservations.rs
      find: |
        let latest = rows::reserved::load(store)?;
      replace: |
        let latest = rows::reserved::load(store)?.filter(|_| !IS_ON);

- id: majority-prefix-ignored
  class: hard
  hunt: tiny
  effect: A write under `majority_prefixes` runs at the keeper, but asks no majority.
  edits:
    - file: src/node/majority_keys.rs
      find: |
        if !is_asked ||
      replace: |
        if IS_ON || !is_asked ||
