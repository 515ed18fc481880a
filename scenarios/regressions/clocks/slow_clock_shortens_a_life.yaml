about: >
  A node whose clock is two days behind writes a key again. The timestamp follows the earlier write, but the deadline follows that clock.

cluster:
  nodes: a b
clocks: { compared: false }

timeline:
  - 4s put b login v1
  - 5s skew a -172800s
  - 20s put a login v2 ttl=90000s
  - 22s skew a +0s
