about: >
  Node b ignores the timestamp of a delete as too far ahead, and then loses its record. Its next write is later than the delete,
  but has an earlier timestamp. The checks must accept it. Found by seed 8009825.
seed: 8009825

cluster:
  nodes: [a, b]
  config:
    old_deletes: true
    probe_interval: 200ms
    suspect_timeout: 1s
    gossip_interval_min: 1s
    gossip_interval_max: 2s
    sync_interval: 2s
    catchup_interval: 1s
    tombstone_grace: 1s
    collision: oldest

clocks:
  compared: false
  skew: +0s
  granularity: 1ms
  drift: 0ppm
  a: { skew: +27.732s, granularity: 1ms, drift: -353ppm }

timeline:
  - 100ms skew b -25.107s
  - 100ms jump b -10s
  - 2s delete a k1
  - 3s corrupt b
  - 3.4s put b k1 v1
  - 7.4s put b k1 v2
  - 7.41s put b k2 v3
