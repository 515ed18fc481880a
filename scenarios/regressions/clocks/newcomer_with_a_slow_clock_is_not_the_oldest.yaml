about: >
  A node joins with a clock that is an hour behind, which is corrected later. It is still the younger author in the tie of a fork.

cluster: { nodes: a, later: b, config: { policies: doc=history:prefer-network } }
clocks: { compared: false }

timeline:
  - 4s skew b -1h
  - 5s join b
  - 10s skew b +0s
  - 12s put a doc first ack=2
  - 13s isolate b
  - 14s put a doc founder
  - 14s put b doc newcomer
  - 20s heal

check:
  - get everywhere doc is founder
