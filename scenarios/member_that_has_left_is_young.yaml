about: >
  The two oldest nodes leave and join again, one with its disk and one with an empty disk. Each then loses a tie against the node
  that has stayed.

cluster: { nodes: a b c, config: { collision: oldest } }
clocks: { granularity: 100ms }

timeline:
  - 4s leave a
  - 8s leave b
  - 12s wipe b
  - 14s join a
  - 18s join b
  - 28s partition a | b | c
  - 30s put a first rejoined
  - 30s put c first stayed
  - 31s put b second rejoined
  - 31s put c second stayed
  - 34s heal

check:
  - get everywhere first is stayed
  - get everywhere second is stayed
