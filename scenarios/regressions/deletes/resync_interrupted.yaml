about: >
  Nodes c and d return from backups. Only c has the tombstone of k, and d still has the value. Node c loses its peer in
  the middle of its resync, and meets d. It had already removed the tombstone, but had not yet adopted the GC cut, so it
  took the value from d again.
  Hazards: D18.

cluster:
  nodes: a c d
  config: { sync_interval: 1s, gossip_interval: 500ms, tombstone_grace: 4s }

network: { delay: 50ms }

timeline:
  - 2s  put a k old
  - 3s  snapshot d
  - 4s  delete a k
  - 4s  put a filler/1..2500        # ten requests of a resync
  - 7s  snapshot c
  - 8s  delete a other
  - 25s crash c
  - 25s crash d
  - 26s restore c
  - 26s restore d
  - 27s restart c
  - 28s partition a | c
  - 29s restart d
  - 29s partition a | c d
  - 45s expect get c k is absent
  - 46s heal

check:
  - get everywhere k is absent
  - count everywhere filler/ is 2500
