about: >
  A write waits for a majority, is replaced, and the only copy of its successor becomes corrupt. The peer then counts its dot as seen,
  but holds nothing, so the client must not get a confirmation.
seed: 1000
last_phase: hold

cluster:
  nodes: [a, b]

timeline:
  - 100ms delay 1st handshake a -> b by 50ms
  - 100ms delay 1st member-table a -> b by 50ms
  - 100ms put b k1 v1 ack=majority
  - 100ms put b k1 v2
  - 110ms corrupt b
