about: >
  An old edit of a history is corrupt, and its head is not. The changes read only the head, and rightly show it.
seed: 2

cluster:
  nodes: a
  config:
    policies: doc=history:prefer-local
network: { delay: 1ms..5ms }
disks: { persist: 1ms..5ms }
timeline:
  - 100ms put a doc v1
  - 100ms put a doc v2
  - 100ms put a doc v3
  - 200ms put a doc v4
  - 300ms put a doc v5
  - 700ms put a doc v6
  - 1.4s corrupt a doc
  - 1.4s watch a "" limit=1
