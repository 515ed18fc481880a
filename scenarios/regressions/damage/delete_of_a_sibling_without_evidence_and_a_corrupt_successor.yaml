about: >
  A sibling is deleted without evidence. Node a returns from a snapshot with it, and resyncs from b, whose later record is
  corrupt. The sibling must not come back. Found by a variation.
seed: 1002

cluster:
  nodes: [a, b, c]
  config:
    old_deletes: true
    policies: k1=siblings

timeline:
  - 1.2s put b k1 v1
  - 1.21s snapshot a
  - 1.21s delete c k1
  - 6.21s crash a
  - 6.21s restore a
  - 6.21s delete b k1
  - 6.217s corrupt b k1
