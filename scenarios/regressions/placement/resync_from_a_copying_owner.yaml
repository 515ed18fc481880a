about: >
  The case of resync_from_a_node_that_is_copying in a partition: c returns with writes under a retired origin, and reaches
  only b, which is still copying. It must wait for a.

cluster:
  nodes: a b c
  config: { forget_after: 20s, tombstone_grace: 1s, sync_interval: 1h, gossip_interval: 500ms, stream_credit: 64, placement: [=1x3] }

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
  - 76.7s heal
  - 76.7s isolate a
  - 78s restart c
  - 84s heal

check:
  - get everywhere late is yes
  - get everywhere first is absent
