about: >
  A key is deleted without evidence. Node a returns from a snapshot with the value, and resyncs
  from b, whose later tombstone is corrupt. The value must not come back. Found by seed 9007954.
seed: 5

cluster:
  nodes: [a, b, c]
  config: { old_deletes: true }

timeline:
  - 1.1s put b k1 v1
  - 1.2s snapshot a
  - 1.2s delete c k1
  - 6.2s crash a
  - 6.2s restore a
  - 6.2s delete b k1
  - 6.207s corrupt b k1
