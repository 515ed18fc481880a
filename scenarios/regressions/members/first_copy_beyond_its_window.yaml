about: >
  A new node must also copy the writes that are older than its `bootstrap_window`.
seed: 2

cluster:
  nodes: [a, b]
  later: [c]
  config:
    probe_interval: 5s
    gossip_interval_min: 200ms
    gossip_interval_max: 200ms
    tombstone_grace: 200ms
    bootstrap_window: 1s
    rules_wait: "true"

timeline:
  - 110ms delay 1st pull a -> b by 100ms
  - 110ms put b k1 v1
  - 1.11s join c
  - 2.12s place =2x2
