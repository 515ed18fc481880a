about: >
  The members of a set take three times as much space on a disk as in a transfer. Node b looked at its room only before each
  step, and one step took more than its whole reserve. From seed 2050.
cluster:
  nodes: a b
  config: { disk_size: 30000, small_disk: b, stream_credit: 4000, tombstone_grace: 1h }
timeline:
  - 3s put a first v size=2500
  - 4s isolate b
  - repeat 60 every 10ms:
      - 4500ms redis a SADD big {n}mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm
  - 6s heal
  - 8s redis a DEL big
  # The set never fits, so a variation that loses one delete needs another.
  - 12s redis a DEL big
