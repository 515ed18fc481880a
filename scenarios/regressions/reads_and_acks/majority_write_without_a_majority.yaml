about: >
  A node that is cut off cannot read from a majority. Its write times out, holds no other request back, and stays as an ordinary edit.
  It is later than the confirmed write of the other side, and still loses to it.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }

timeline:
  - 3s put a doc first ack=3
  - 4s isolate a
  - 5s put b doc confirmed ack=majority expect 200
  - 6s put a doc unconfirmed ack=majority
  - 7s get a doc is first
  - 20s get a doc is unconfirmed
  - 21s crash c
  - 22s heal
  - 30s get a doc is confirmed

check:
  - get everywhere doc is confirmed
