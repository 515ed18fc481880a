about: >
  A peer writes more members of a set than b can hold, and deletes them while b is away. Not even their tombstones fit, and a
  later value comes before them. So b takes the deletes of its own rows first, which lie
  scattered among the others, and catches up in several rounds.
cluster:
  nodes: a b
  config: { disk_size: 30000, small_disk: b, stream_credit: 1000, tombstone_grace: 1h }
timeline:
  - repeat 160 every 25ms:
      - 5s redis a SADD big {n}mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm is 1
  - 10s put b more v expect 503
  - 11s isolate b
  - 12s put a later v size=2000
  - 13s redis a DEL big is 1
  - 13500ms redis b DEL big is 1
  - 14s heal
  - 70s redis b SADD set m is 1
check:
  - count everywhere later is 1
