about: >
  A majority write reads from a majority, and is cut off before its copies arrive. Its node writes again, and the others confirm a write
  of their own afterwards. The write that timed out overlaps that one, so its whole branch may stay. Its clock makes it the later one.

cluster: { nodes: a b c, config: { policies: doc=history:prefer-network } }
network: { delay: 40ms }
clocks: { compared: false }

timeline:
  - 3s put a doc first ack=3
  - 4s skew a +5s
  - 5s put a doc unconfirmed ack=majority
  - 5100ms isolate a
  - 5500ms put a doc on-top
  - 6s put b doc confirmed ack=majority expect 200
  - 30s heal

check:
  - get everywhere doc is on-top
