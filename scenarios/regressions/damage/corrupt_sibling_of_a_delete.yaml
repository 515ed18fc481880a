about: >
  A value has outlived a later, concurrent delete, whose tombstone is collected. Then its record becomes corrupt on one node.
  The repair must not take the evidence of that delete as a reason to delete the value.

cluster:
  nodes: a b
  config: { tombstone_grace: 1s, policies: k=siblings }

timeline:
  - 3s  crash b
  - 4s  put a k kept
  - 5s  crash a
  - 6s  restart b
  - 7s  delete b k
  - 8s  restart a
  - 20s corrupt b k
  - 20s get b k

check:
  - count everywhere k is 1
