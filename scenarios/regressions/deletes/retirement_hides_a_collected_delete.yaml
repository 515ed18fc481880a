about: >
  Both sides of a partition forget each other. Node d deletes a key and collects the tombstone, while the others retire
  the origin of that delete. They took all dots of a retired origin as seen, so none of them resynced, and the key returned.
  Hazards: D19.

cluster:
  nodes: d
  later: a b c
  config: { forget_after: 8s, tombstone_grace: 1s, sync_interval: 1s, gossip_interval: 500ms, stream_credit: 64 }

timeline:
  - 10s join a
  - 10s join b
  - 10s join c
  - 11s put a k v
  - 12s put d first yes
  - 13s isolate d
  - 15s delete d k
  - repeat 16 every 4s:
      - 27s put a color red
      - 28s crash b
      - 29s restart b
      - 30s put b shape round
  - 95s heal

check:
  - get everywhere k is absent
  - get everywhere first is yes
  - get everywhere color is red
  - get everywhere shape is round
