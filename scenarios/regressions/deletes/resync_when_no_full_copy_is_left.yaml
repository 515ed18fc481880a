about: >
  Node c returns with writes under a retired origin, and waits for a, because b is still copying. a has lost its disk, too.
  No member can then know more than b, so c must stop waiting.
  Hazards: D24.

cluster:
  nodes: a b c
  config: { forget_after: 20s, tombstone_grace: 1s, sync_interval: 1h, gossip_interval: 500ms, stream_credit: 64 }

network: { delay: 20ms..21ms }

timeline:
  - 1s  put a k/1..100
  - 2s  put c first yes
  - 8s  isolate c
  - 9s  put c late yes
  - 9s  delete c first
  - 10s crash c
  - repeat 8 every 4s:
      - 37s put a color red
      - 38s crash b
      - 39s restart b
      - 40s put b shape round
  - 75s crash b
  - 75s wipe b
  - 76s restart b
  - 77.5s heal
  - 77.5s isolate a
  - 78s restart c
  - 80s crash a
  - 80s wipe a
  - 84s heal
  - 84s restart a

check:
  - get everywhere late is yes
  - get everywhere first is absent
  - count everywhere k/ is 100
