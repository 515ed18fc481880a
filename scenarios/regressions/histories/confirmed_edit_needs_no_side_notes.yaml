about: >
  The oldest node returns with a stale write while one of the two that confirmed a later write is down. The sides are even, but
  the confirmed write still wins, and so does the local write on top of it.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }

timeline:
  - 3s put a doc first ack=3
  - 4s isolate a
  - 5s put a doc stale
  - 9s put b doc confirmed ack=majority expect 200
  - 10s put b doc later
  - 11s crash c
  - 12s heal
  - 20s get a doc is later
  - 20s get b doc is later

check:
  - get everywhere doc is later
