about: >
  A node restarts with a member table that calls its peer down. The peer's handshake arrives before the news that it is
  back. The node still asks that peer before it calls a key absent.

seed: 21

cluster:
  nodes: a b

network: { delay: 5ms..60ms }

timeline:
  - 3s put a old value
  - 4s isolate a
  - 9s crash a
  - 9s heal
  - 9s put b missed value
  - 9500ms restart a
  - 9520ms read a missed is value
