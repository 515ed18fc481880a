about: >
  A handshake of b is delayed until both disks are new. Its boot count is higher than the one that b has now, and no member
  remembers it. a must not discard all later handshakes of b as late.
seed: 1

cluster:
  nodes: a b
  config: { placement: =1x2, tombstone_grace: 1s }

timeline:
  - 2s     crash b
  - 2100ms restart b
  - 3s     crash b
  - 3100ms restart b
  - 5s     delete b gone
  - 5s delay 1st handshake b -> a by 4.5s
  - 8s     crash a
  - 8s     crash b
  - 9s     wipe a
  - 9s     wipe b
  - 10s    restart a
  - 10s    restart b
  - 12s put a first v
  - 40s    put b k v
check:
  - get everywhere k is v
