about: >
  b collects a tombstone before it has ever heard of c, and has nobody to tell. Its first handshake after that goes to c,
  in the turn in which c joins its table. c was no member at the collection, so `SAFE-GC` must not demand that it saw the delete.
name: member_joins_after_a_collection
seed: 1

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    sync_interval: 300ms
    tombstone_grace: 8s

timeline:
  - 0s partition a b | c
  - 1s put b k v1
  - 1.2s delete b k
  - 5s crash a
  - 20s heal
  - 30s restart a
