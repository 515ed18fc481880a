about: >
  A mirror is told that a record is unreadable. The peer has collected that value, so no repair comes. The mirror must not keep
  the key.
seed: 45

cluster:
  nodes: [a, b]
  config:
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 8s
    collision: oldest

timeline:
  - 0s crash b
  - 0s restart b
  - 0s put a f/21 v1 ttl=4.0327s
  - 8s corrupt a
  - 8s watch a "" limit=15
  - 10s watch a "" limit=15
