about: >
  Two keys are deleted without evidence. Node a returns from a backup with their values, and
  resyncs from b, which has later versions. Then b loses its disk before a has those. Node c must not get the deleted values back.

cluster:
  nodes: a b c
  config: { old_deletes: true, tombstone_grace: 200ms }

network: { delay: 20ms..21ms }

timeline:
  - 2s put b k/1..2
  - 3s snapshot a
  - 4s delete c k/1..2
  - 10s crash c
  - 10s crash a
  - 10s restore a
  - 11s delete b k/1
  - 11s put b k/2 new
  - 15s isolate a on pull
  - 15s restart a
  - 17s crash b
  - 17s wipe b
  - 18s heal

check:
  - get everywhere k/1 is absent
