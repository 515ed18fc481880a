about: New keys split the chunk that has large values. The node knows the hashes of these values, and does not read them.
cluster:
  nodes: a
  config: { disk_size: 100000000 }
timeline:
  - 3s put a film/1..12 size=1000000
  - 4s put a actor/1..900
check:
  - count a film/ is 12
