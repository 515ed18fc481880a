about: >
  The disk of node c is replaced with a copy of the disk of node a that predates a collected delete. Node c
  keeps its own name, writes under a new origin, resyncs with the others and brings no deleted key back.
  Hazards: C15.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

timeline:
  - 1s  put a k/1..10
  - 2s  crash c
  - 3s  clone a c
  - 3s  snapshot c
  - 4s  restart c
  - 6s  delete b k/1..5
  - 12s crash c
  - 13s restore c
  - 14s restart c
  - 16s put c late yes

check:
  - replicas agree within 30s
  - count everywhere k/ is 5
  - get everywhere late is yes
