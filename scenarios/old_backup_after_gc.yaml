about: >
  Every node has seen a delete, and nodes a and b have collected its tombstone. Then node c is restored from a
  backup that predates the delete. The deleted keys stay deleted, and no other write is lost. Hazards: K30,
  M39, D3.

cluster:
  nodes: a b c
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 1s }

network: { delay: 1ms..10ms }

timeline:
  - 1s  put a color red
  - 1s  put a size large
  - 1s  put a k/1..20
  - 2s  snapshot c
  - 3s  delete b color
  - 3s  put b size small
  - 3s  delete b k/1..10
  - 8s  crash c
  - 9s  restore c
  - 10s restart c
  - 12s put c late yes

check:
  - replicas agree within 20s
  - get everywhere color is absent
  - get everywhere size is small
  - count everywhere k/ is 10
  - get everywhere late is yes
