about: >
  Node b returns with an empty disk that cannot hold the set of its peer. The set is then deleted, but its tombstones take as much
  room as its members. A node that was still copying collected no garbage, so b never finished. From seed 9121199.
cluster:
  nodes: a b
  config: { disk_size: 30000, small_disk: b, stream_credit: 1000, tombstone_grace: 1h }
timeline:
  - 4s crash b
  - 4s wipe b
  - repeat 60 every 10ms:
      - 5s redis a SADD big {n}mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm
  - 6s restart b
  - 8s redis a DEL big is 1
  # The set never fits, so a variation that loses one delete needs another.
  - 12s redis a DEL big
  - 40s redis b SADD set m is 1
