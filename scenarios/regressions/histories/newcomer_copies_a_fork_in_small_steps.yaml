about: >
  A fork is a tie, which the older author wins. A new node copies it one version at a time, the younger branch first. The notes
  come ahead, so it knows that it has no side.

cluster: { nodes: a b, later: c, config: { policies: doc=history:prefer-network, stream_credit: 1 } }

timeline:
  - 3s put a doc first ack=2
  - 4s isolate b
  - 5s put a doc older
  - 5s put b doc younger
  - 12s heal
  - 16s crash a
  - 17s join c
  - 30s restart a

check:
  - get everywhere doc is older
