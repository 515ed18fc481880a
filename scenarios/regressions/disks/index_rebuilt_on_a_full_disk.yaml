about: >
  A member of a set is corrupt on the full disk of b, and a read makes b rebuild the index of that set. It wrote all new
  entries before it removed the old ones, and had no room for both. From seed 7006865.
cluster:
  nodes: a b
  config: { disk_size: 30000, small_disk: b, stream_credit: 1000, tombstone_grace: 1h }
timeline:
  - repeat 45 every 25ms:
      - 5s redis a SADD big {n}mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm
  - 7900ms redis b PEXPIRE big 100000
  - 8s corrupt b big%00%01s2mmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmmm
  - 8010ms redis b SMEMBERS big
  - 13s redis a DEL big
  # The set never fits, so a variation that loses one delete needs another.
  - 17s redis a DEL big
