about: >
  A new disk takes a write that is older than a collected delete. The peer has a later value, and then loses it. The resync must
  not have kept the older one.
seed: 1

cluster:
  nodes: [a, b, c]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 150ms
    tombstone_grace: 1s
clocks: { compared: false }

timeline:
  - 0s jump c +10s
  - 1s delete c k1
  - 3s crash b
  - 3s wipe b
  - 3.01s restart b
  - 3.01s set delay 47.3ms..1.0191s
  - 3.01s put b k1 v1
  - 3.01s put c k1 v2
  - 3.01s isolate a
  - 8.01s corrupt c
