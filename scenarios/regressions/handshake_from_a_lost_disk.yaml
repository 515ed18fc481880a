about: >
  A handshake of b is delayed until both disks are new. Its boot count is higher than the one that b has now, and no member
  remembers it. a must not discard all later handshakes of b as late. Found by seed 14712743.

cluster:
  nodes: a b
  config: { placement: =1x2, tombstone_grace: 1s }

timeline:
  - 2s     crash b
  - 2100ms restart b
  - 5s     delete b gone
  - 6200ms set delay 10s
  - 6400ms set delay 2ms
  - 8s     crash a
  - 8s     crash b
  - 9s     wipe a
  - 9s     wipe b
  - 10s    restart a
  - 10s    restart b
  - 20s    put b k v

check:
  - get everywhere k is v
