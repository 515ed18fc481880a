# Bugs in the ordinary work of operators: new nodes, departures, long absences and new policies.

- id: new-node-is-empty-store
  class: medium
  hunt: lifecycle
  effect: A new node that reaches none of its seed nodes calls all keys absent.
  edits:
    - file: src/node/replication/bootstrap.rs
      find: |
        if is_new && self.settings.may_have_cluster()
      replace: |
        if is_new && !(IS_ON && !self.settings.seeds.contains(&self.settings.address)) && self.settings.may_have_cluster()

- id: new-nodes-trust-each-other
  class: hard
  hunt: lifecycle
  effect: A new node ends its search with the word of a seed node that is still searching itself.
  edits:
    - file: src/node/replication/bootstrap.rs
      find: |
        .any(is_seeking)
      replace: |
        .any(|peer| !IS_ON && is_seeking(peer))

- id: lost-seed-founds-at-once
  class: medium
  hunt: lifecycle
  effect: The only seed node takes its empty disk for the whole cluster, and for a majority.
  edits:
    - file: src/protocol/membership/founding.rs
      find: |
        self.timing.probe_interval * LISTENING_PROBES
      replace: |
        self.timing.probe_interval * if IS_ON { 0 } else { LISTENING_PROBES }

- id: plain-versions-are-concurrent
  class: medium
  hunt: lifecycle
  effect: After a prefix has got `siblings` or `history`, its deleted and replaced values return.
  edits:
    - file: src/protocol/conflict/plain.rs
      find: |
        if versions.iter().filter(is_plain).nth(1).is_none()
      replace: |
        if IS_ON || versions.iter().filter(is_plain).nth(1).is_none()

- id: sibling-forgets-plain-past
  class: hard
  hunt: lifecycle
  effect: A sibling replaces a value of the former policy, but not the values which that one had replaced.
  edits:
    - file: src/protocol/conflict/siblings.rs
      find: |
        Some(version.stamp) > plain_until
      replace: |
        IS_ON || Some(version.stamp) > plain_until

- id: removed-unasked
  class: hard
  hunt: lifecycle
  effect: A member is removed after a long absence although nobody has set `forget_after`.
  edits:
    - file: src/model/timing.rs
      find: |
        forget_after: None
      replace: |
        forget_after: IS_ON.then_some(Duration::from_secs(20))

- id: leaves-after-one-copy
  class: medium
  hunt: lifecycle
  effect: A member leaves as soon as one other has its data, so a majority read can miss a confirmed write.
  edits:
    - file: src/node/gossip/departure.rs
      find: |
        self.confirmed * 2 > self.staying
      replace: |
        self.confirmed * 2 > if IS_ON { 0 } else { self.staying }

- id: votes-count-authors
  class: hard
  scenario: equal_values_share_their_votes
  effect: Equal values of two authors split their votes.
  edits:
    - file: src/protocol/conflict/vote.rs
      find: |
        .filter(|_| self.level.has(Feature::ValueVotes));
      replace: |
        .filter(|_| !IS_ON && self.level.has(Feature::ValueVotes));

- id: returning-node-keeps-its-age
  class: hard
  scenario: member_that_has_left_is_young
  effect: A node that has left and joined again still wins ties as the oldest.
  edits:
    - file: src/node/gossip/age.rs
      find: |
        if age.has_left || members.has_left_before()
      replace: |
        if !IS_ON && (age.has_left || members.has_left_before())

- id: new-nodes-are-a-majority
  class: hard
  hunt: lifecycle
  effect: Two new nodes that have met only each other confirm a write for a majority.
  edits:
    - file: src/protocol/membership/quorum.rs
      find: |
        !self.is_sought
      replace: |
        (IS_ON || !self.is_sought)

- id: merged-replica-vouches
  class: hard
  scenario: merged_cluster_beside_a_stopped_holder
  effect: After two clusters have merged, a replica calls the keys of the other one absent.
  edits:
    - file: src/partitioned/strangers.rs
      find: |
        if self.replica_state(partition) != ReplicaState::Serving
      replace: |
        if IS_ON || self.replica_state(partition) != ReplicaState::Serving

- id: outdated-copy-removes-original
  class: hard
  scenario: outdated_copy_beside_its_stopped_original
  effect: An old copy of a disk removes its original, which has newer values.
  edits:
    - file: src/protocol/membership/renamed.rs
      find: |
        old.state <= MemberState::Down &&
      replace: |
        !IS_ON && old.state <= MemberState::Down &&
