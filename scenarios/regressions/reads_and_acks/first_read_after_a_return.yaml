about: >
  A node restarts after it has missed writes, and clients read them before its first handshake. It asks its peers before it calls
  a key absent. Without a running peer, it answers by itself.

seed: 1

cluster:
  nodes: a b c

network: { delay: 15ms..20ms }

timeline:
  - 8s put a k/1..20
  - 10s crash c
  - 11s put a late value
  - 11s redis a HSET hash field value
  - 20s restart c
  - 20050ms read c late is value
  - 20050ms redis c GET late is value
  - 20050ms redis c HGET hash field is value
  - 20050ms read c never is absent
  - 30s crash a
  - 30s crash b
  - 31s crash c
  - 32s restart c
  - 32050ms read c never is absent
  - 35s restart a
  - 35s restart b
