about: >
  Node c is forgotten, and writes under an origin that the others retire. It returns while it reaches only b, which has a
  new disk and is still copying. b cannot tell that the writes need new dots, so c must wait for a. Otherwise all nodes
  take them as seen, and c collects its delete before anybody has it. From seed 16020398.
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
  - 84s heal

check:
  - get everywhere late is yes
  - get everywhere first is absent
