about: >
  The replicas of partitions ignored a node's small stream credit, so one step took more than the reserve of a small disk.
cluster:
  nodes: a b
  config: { disk_size: 30000, small_disk: b, stream_credit: 1000, tombstone_grace: 1h }
timeline:
  - 1s place =2x2
  - 1s crash a
  - 1s crash b
  - 1s restart a
  - 1s restart b
  - 2s redis a SADD big first
  - 4s isolate b
  - repeat 100 every 10ms:
      - 4500ms redis a SADD big {n}mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm
  - 6s heal
  - 20s redis a DEL big
